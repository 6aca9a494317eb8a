//! The small files of a device. Each is replaced atomically.

use crate::key::DeviceKey;
use bytes::Bytes;
use rustchat_chat::ids::ConversationId;
use rustchat_wire::client::decode_server;
use rustchat_wire::message::{DeviceCertificate, ServerMsg};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;

/// Extra key in `have.json`: the file covers all conversations that existed.
const COMPLETE: &str = "complete";

pub(super) fn hex(bytes: &[u8]) -> Vec<u8> {
    bytes.iter().flat_map(|b| format!("{b:02x}").into_bytes()).collect()
}

pub(super) fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec_pretty(value).unwrap_or_default()
}

/// Reads a JSON file. A damaged one counts as missing.
pub(super) fn read_json<T: for<'de> Deserialize<'de>>(path: &Path) -> io::Result<Option<T>> {
    Ok(read(path)?.and_then(|bytes| serde_json::from_slice(&bytes).ok()))
}

pub(super) fn read_token(path: &Path) -> io::Result<Option<Bytes>> {
    let Some(text) = read(path)? else { return Ok(None) };
    let digits = text.trim_ascii();
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok();
    let token: Option<Vec<u8>> = digits.chunks(2).map(byte).collect();
    Ok(token.filter(|t| !t.is_empty()).map(Bytes::from))
}

/// Reads the device key. If there is none, creates one and saves it before it is used.
pub(super) fn read_key(path: &Path) -> io::Result<DeviceKey> {
    if let Some(key) = read(path)?.and_then(|kept| DeviceKey::read(&kept)) {
        return Ok(key);
    }
    let key = DeviceKey::generate()?;
    replace(path, key.kept(), Durability::Synced)?;
    Ok(key)
}

/// A certificate that cannot be parsed counts as missing.
pub(super) fn parse_certificate(bytes: Vec<u8>) -> Option<DeviceCertificate> {
    match decode_server(bytes.into()).ok()? {
        ServerMsg::Certified { certificate, .. } => Some(certificate),
        _ => None,
    }
}

/// Reads the position in each conversation, and whether the file covers all conversations.
pub(super) fn read_have(path: &Path) -> io::Result<(BTreeMap<ConversationId, u64>, bool)> {
    let rows = read_json::<BTreeMap<String, u64>>(path)?.unwrap_or_default();
    let parse = |id: &str| u64::from_str_radix(id, 16).ok().map(ConversationId);
    let have = rows.iter().filter_map(|(id, seq)| Some((parse(id)?, *seq))).collect();
    Ok((have, rows.contains_key(COMPLETE)))
}

/// Writes what [`read_have`] reads.
pub(super) fn write_have(
    path: &Path,
    have: &BTreeMap<ConversationId, u64>,
    complete: bool,
) -> io::Result<()> {
    let rows = have.iter().map(|(id, seq)| (id.to_string(), *seq));
    let mark = complete.then(|| (COMPLETE.to_owned(), 1));
    replace(path, &json(&rows.chain(mark).collect::<BTreeMap<String, u64>>()), Durability::Written)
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
pub(super) fn replace(path: &Path, bytes: &[u8], keep: Durability) -> io::Result<()> {
    // A unique name, because other processes of the user write the same file and must not rename
    // this one while it is half-written.
    let new =
        path.with_extension(format!("{}-{:08x}.tmp", std::process::id(), rand::random::<u32>()));
    let mut options = OpenOptions::new();
    options.create(true).write(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let written = options.open(&new).and_then(|mut file| {
        file.write_all(bytes)?;
        if keep == Durability::Synced {
            file.sync_data()?;
        }
        fs::rename(&new, path)
    });
    written.map_err(|why| {
        // Delete the partial file, so that it does not take space on a full disk. It may not exist.
        drop(fs::remove_file(&new));
        io::Error::new(why.kind(), format!("{}: {why}", path.display()))
    })?;
    match path.parent() {
        Some(dir) if keep == Durability::Synced => File::open(dir)?.sync_all(),
        _ => Ok(()),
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
