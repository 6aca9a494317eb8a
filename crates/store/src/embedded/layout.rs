//! Finds misplaced directories among the state's files. `fjall` panics on them while it holds a
//! lock, and again when it unwinds, which aborts the process without advice.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// A directory among the keyspaces that is not one, or in the place of a table or a blob file.
pub(super) fn misplaced_directory(state: &Path) -> io::Result<Option<PathBuf>> {
    for keyspace in directories(&state.join("keyspaces"))? {
        if !is_numbered(&keyspace) {
            return Ok(Some(keyspace));
        }
        for folder in ["tables", "blobs"] {
            let mut found = directories(&keyspace.join(folder))?.into_iter();
            if let Some(path) = found.find(|path| is_numbered(path)) {
                return Ok(Some(path));
            }
        }
    }
    Ok(None)
}

fn is_numbered(path: &Path) -> bool {
    path.file_name().and_then(|name| name.to_str()?.parse::<u64>().ok()).is_some()
}

/// The directories in `dir`; none if `dir` is not one, which `fjall` handles itself.
fn directories(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = match fs::read_dir(dir) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(Vec::new());
        }
        entries => entries?,
    };
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| path.is_dir());
    Ok(paths)
}
