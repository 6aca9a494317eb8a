//! The small files of a device. Each is replaced atomically.

use crate::key::DeviceKey;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_os::files::{PRIVATE, sync_directory};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// Extra key in `have.json`: the file covers all conversations that existed.
const COMPLETE: &str = "complete";

pub(super) fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec_pretty(value).unwrap_or_default()
}

/// Reads a JSON file. A damaged one counts as missing.
pub(super) fn read_json<T: for<'de> Deserialize<'de>>(path: &Path) -> io::Result<Option<T>> {
    Ok(read(path)?.and_then(|bytes| serde_json::from_slice(&bytes).ok()))
}

pub(super) fn read_token(path: &Path) -> io::Result<Option<Bytes>> {
    let Some(text) = read(path)? else { return Ok(None) };
    let token = hex::decode(text.trim_ascii()).ok();
    Ok(token.filter(|t| !t.is_empty()).map(Bytes::from))
}

/// Reads the device key. If there is none, creates one and saves it before it is used.
pub(super) fn read_key(path: &Path) -> io::Result<DeviceKey> {
    if let Some(key) = read(path)?.and_then(|pkcs8| DeviceKey::read(&pkcs8)) {
        return Ok(key);
    }
    let key = DeviceKey::generate()?;
    replace(path, key.pkcs8(), Durability::Synced)?;
    Ok(key)
}

/// Reads the position in each conversation, and whether the file covers all conversations.
pub(super) fn read_positions(path: &Path) -> io::Result<(BTreeMap<ConversationId, Seq>, bool)> {
    let rows = read_json::<BTreeMap<String, Seq>>(path)?.unwrap_or_default();
    let parse = |id: &str| u64::from_str_radix(id, 16).ok().map(ConversationId);
    let positions = rows.iter().filter_map(|(id, seq)| Some((parse(id)?, *seq))).collect();
    Ok((positions, rows.contains_key(COMPLETE)))
}

/// Writes what [`read_positions`] reads.
pub(super) fn write_positions(
    path: &Path,
    positions: &BTreeMap<ConversationId, Seq>,
    complete: bool,
) -> io::Result<()> {
    let rows = positions.iter().map(|(id, seq)| (id.to_string(), *seq));
    let mark = complete.then(|| (COMPLETE.to_owned(), Seq::FIRST));
    replace(path, &json(&rows.chain(mark).collect::<BTreeMap<String, Seq>>()), Durability::Written)
}

/// Reads a file; `None` if it does not exist.
pub(super) fn read(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Err(why) if why.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

/// Atomically replaces a JSON file. It survives a power failure.
pub(crate) fn write_json(path: &Path, value: &impl Serialize) -> io::Result<()> {
    private_dir(path.parent().unwrap_or(Path::new(".")))?;
    replace(path, &json(value), Durability::Synced)
}

/// Durability of a write.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Durability {
    /// Survives the end of the process.
    Written,
    /// Survives a power failure.
    Synced,
}

/// Atomically replaces a file, readable only by this user. Errors name the file.
pub(super) fn replace(path: &Path, bytes: &[u8], durability: Durability) -> io::Result<()> {
    let dir = path.parent().unwrap_or(Path::new("."));
    let create =
        |draft: &Path| File::options().write(true).create_new(true).mode(PRIVATE).open(draft);
    let write = || -> io::Result<()> {
        // A random name, because other processes of the user write the same file and must not
        // rename this one while it is half-written.
        let mut draft = tempfile::Builder::new().make_in(dir, create)?;
        draft.as_file_mut().write_all(bytes)?;
        if durability == Durability::Synced {
            draft.as_file().sync_data()?;
        }
        draft.persist(path)?;
        Ok(())
    };
    write().map_err(|why| io::Error::new(why.kind(), format!("{}: {why}", path.display())))?;
    match durability {
        Durability::Synced => sync_directory(dir),
        Durability::Written => Ok(()),
    }
}

/// Creates a directory and its parents, accessible only by this user.
pub(super) fn private_dir(path: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(path)
}

/// The files of this name that the devices have, the one written last first.
pub(super) fn newest_first(devices: &Path, name: impl AsRef<Path>) -> Vec<PathBuf> {
    let files = fs::read_dir(devices).into_iter().flatten().filter_map(|entry| {
        let file = entry.ok()?.path().join(&name);
        Some((fs::metadata(&file).ok()?.modified().ok()?, file))
    });
    let mut files: Vec<_> = files.collect();
    files.sort_unstable();
    files.into_iter().rev().map(|(_, file)| file).collect()
}

/// Copies the file that another device wrote last to `path`, which does not exist yet.
pub(super) fn copy_newest(path: &Path) {
    let copied = || {
        let newest =
            newest_first(path.parent()?.parent()?, path.file_name()?).into_iter().next()?;
        replace(path, &fs::read(newest).ok()?, Durability::Written).ok()
    };
    copied();
}
