//! Names and finds the directories with old data beside a data directory: `DIR.damaged-N` and
//! `DIR.before-recovery-N`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::{fs, io};

pub(super) const DAMAGED: &str = ".damaged-";
pub(super) const BEFORE_RECOVERY: &str = ".before-recovery-";

/// The parent of a directory, and the directory's name there.
fn split(dir: &Path) -> io::Result<(PathBuf, OsString)> {
    let dir = std::path::absolute(dir)?;
    let dir = if dir.file_name().is_some() { dir } else { dir.canonicalize()? };
    let parts = dir.parent().zip(dir.file_name());
    let (parent, name) = parts.ok_or_else(|| io::Error::other("/ cannot be a data directory"))?;
    Ok((parent.to_owned(), name.to_owned()))
}

/// The first unused path with this infix.
pub(super) fn free_path(dir: &Path, infix: &str) -> io::Result<PathBuf> {
    let (parent, name) = split(dir)?;
    let mut number = 1_u32;
    loop {
        let mut name = name.clone();
        name.push(format!("{infix}{number}"));
        let path = parent.join(name);
        if !path.try_exists()? {
            return Ok(path);
        }
        number += 1;
    }
}

/// The paths that exist, sorted. Blocks.
pub fn list_aside(dir: &Path) -> io::Result<Vec<String>> {
    let (parent, name) = split(dir)?;
    let prefixes = [DAMAGED, BEFORE_RECOVERY].map(|infix| format!("{}{infix}", name.display()));
    let mut found = Vec::new();
    for entry in fs::read_dir(parent)? {
        let entry = entry?;
        if prefixes.iter().any(|prefix| entry.file_name().to_string_lossy().starts_with(prefix)) {
            found.push(entry.path().display().to_string());
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_data_lies_beside_its_own_directory() {
        let temp = tempfile::tempdir().unwrap();
        let made = [("1", DAMAGED), ("1/", DAMAGED), ("1/.", BEFORE_RECOVERY), ("11", DAMAGED)];
        for (dir, infix) in made {
            fs::create_dir(free_path(&temp.path().join(dir), infix).unwrap()).unwrap();
        }
        let expected = ["1.before-recovery-1", "1.damaged-1", "1.damaged-2"];
        let expected = expected.map(|name| temp.path().join(name).display().to_string());
        assert_eq!(list_aside(&temp.path().join("1/")).unwrap(), expected);
    }
}
