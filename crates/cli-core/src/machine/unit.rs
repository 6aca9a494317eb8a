//! Reads the installed systemd unit of the server, with the changes that `systemctl edit` has made.

use crate::config::settings::STORE_CREDENTIAL;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Directories of units, in the order of their precedence.
const DIRECTORIES: [&str; 4] = [
    "/etc/systemd/system",
    "/run/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
];
/// systemd looks here for a credential that has no absolute path.
const CREDENTIALS: &str = "/etc/credstore";

/// The text of the unit, followed by that of its drop-ins.
#[derive(Default)]
pub struct Unit(pub String);

impl Unit {
    pub fn installed() -> Option<Self> {
        let directories = DIRECTORIES.map(Path::new);
        let read = |dir: &&Path| fs::read_to_string(dir.join("rustchat.service")).ok();
        let mut texts = vec![directories.iter().find_map(read)?];
        let mut drop_ins = BTreeMap::new();
        for dir in directories {
            for entry in
                fs::read_dir(dir.join("rustchat.service.d")).into_iter().flatten().flatten()
            {
                drop_ins.entry(entry.file_name()).or_insert(entry.path());
            }
        }
        let files = drop_ins.values().filter(|file| file.extension() == Some("conf".as_ref()));
        texts.extend(files.filter_map(|file| fs::read_to_string(file).ok()));
        Some(Self(texts.join("\n")))
    }

    /// The values of a directive, the last one first. An empty value cancels those before it.
    fn values(&self, directive: &'static str) -> impl Iterator<Item = &str> {
        let lines = self.0.lines().rev().filter_map(|line| line.split_once('='));
        let own = lines.filter(move |(name, _)| name.trim() == directive);
        own.map(|(_, value)| value.trim()).take_while(|value| !value.is_empty())
    }

    pub fn user(&self) -> Option<&str> {
        self.values("User").next()
    }

    pub fn group(&self) -> Option<&str> {
        self.values("Group").next()
    }

    pub(crate) fn supplementary_groups(&self) -> impl Iterator<Item = &str> {
        self.values("SupplementaryGroups").flat_map(str::split_whitespace)
    }

    /// The file with the store's URL, which systemd reads for the service.
    pub fn store_credential(&self) -> Option<PathBuf> {
        self.credentials().find(|(name, _)| *name == STORE_CREDENTIAL).map(|(_, file)| file)
    }

    /// The files of credentials and variables.
    pub fn files(&self) -> Vec<PathBuf> {
        let variables = self.values("EnvironmentFile").map(|file| file.trim_start_matches('-'));
        self.credentials().map(|(_, file)| file).chain(variables.map(PathBuf::from)).collect()
    }

    fn credentials(&self) -> impl Iterator<Item = (&str, PathBuf)> {
        self.values("LoadCredential").map(|value| {
            let (name, file) = value.split_once(':').unwrap_or((value, value));
            (name, Path::new(CREDENTIALS).join(file))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_lines_override_and_cancel_earlier_ones() {
        let shipped = include_str!("../../../../assets/rustchat.service");
        let with = |lines: &str| Unit(format!("{shipped}\n[Service]\n{lines}"));
        assert_eq!(with("").user(), Some("rustchat"));
        assert_eq!(with("User=chat").user(), Some("chat"));
        for (lines, file) in [
            ("", None),
            ("LoadCredential = store:/a\nLoadCredential=key:/b", Some("/a")),
            ("LoadCredential=store:/a\nLoadCredential=", None),
            ("LoadCredential=store", Some("/etc/credstore/store")),
        ] {
            assert_eq!(with(lines).store_credential(), file.map(PathBuf::from), "{lines}");
        }
    }
}
