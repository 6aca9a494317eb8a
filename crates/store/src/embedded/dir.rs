//! The data directory: its lock, the identity file, and moving it aside.
//!
//! ```text
//! identity   the cluster and node that the data belongs to; written last at creation
//! lock       held by the process that uses the directory
//! guard      what this node must not forget (guard.rs)
//! log/       the Raft log (log_files.rs)
//! spare      space for when the disk is full (spare.rs)
//! state/     the applied state (state_tables.rs)
//! state.new/ and state.old/ exist while damaged files are replaced (salvage/)
//! ```

use super::aside;
use crate::files::{self, with_path};
use crate::{Identity, StoreError};
use rustchat_chat::ids::{ClusterId, DeviceId, NodeId};
use rustchat_os::files::{SHARED, replace};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

const IDENTITY: &str = "identity";
const LOCK: &str = "lock";
pub(super) const GUARD: &str = "guard";
pub(super) const LOG: &str = "log";
/// The file that holds disk space, and no data.
pub const SPARE: &str = "spare";
pub(super) const STATE: &str = "state";
/// The first line of the identity file, which ends with the format of the directory.
const TITLE: &str = "rustchat data directory, format ";
const FORMAT: u32 = 1;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MovedAside {
    /// The new path.
    pub to: PathBuf,
    /// The identity of the data, if it is still readable.
    pub identity: Option<Identity>,
}

/// The lock of a directory, released on drop.
#[derive(Debug)]
pub(crate) struct Lock(File);

impl Drop for Lock {
    fn drop(&mut self) {
        // Unlocks explicitly, because a child process being spawned may still hold a copy of the
        // file descriptor. If this fails, closing the file unlocks it.
        drop(self.0.unlock());
    }
}

/// The content of a directory.
#[derive(Debug)]
pub(super) enum DirectoryContents {
    /// No data, or only what an interrupted creation left.
    Nothing,
    Data(Identity),
}

/// The error for data that is less than, or different from, what this node acknowledged.
pub(super) fn corrupt(dir: &Path, what: impl std::fmt::Display) -> StoreError {
    StoreError::corrupt(format!(
        "{}: {what}. This server must not vote with this data. `rustchat serve --rejoin` moves the \
         directory aside and fetches everything from the other servers",
        dir.display()
    ))
}

pub(super) fn in_use(dir: &Path) -> StoreError {
    StoreError::NotOurs(format!(
        "{} is used by another rustchat process: stop that one, or name another directory with \
         --data",
        dir.display()
    ))
}

/// Locks the directory, creating it if necessary.
pub(super) fn lock(dir: &Path) -> Result<Lock, StoreError> {
    files::make_dir(dir)?;
    let path = dir.join(LOCK);
    let mut options = OpenOptions::new();
    options.create(true).truncate(false).write(true).mode(0o600);
    let file = match options.open(&path) {
        // The lock file is never written, so a directory in its place can be locked as well.
        Err(error) if error.kind() == io::ErrorKind::IsADirectory => File::open(&path),
        opened => opened,
    };
    let file = file.map_err(|error| with_path("open", &path, error))?;
    match file.try_lock() {
        Ok(()) => Ok(Lock(file)),
        Err(TryLockError::WouldBlock) => Err(in_use(dir)),
        Err(TryLockError::Error(error)) => Err(error.into()),
    }
}

/// Checks that no process holds the directory's lock. Changes nothing on disk.
///
/// # Errors
/// `NotOurs` if a process uses the directory.
pub fn check_unused(dir: &Path) -> Result<(), StoreError> {
    // Opening the store reports any other problem with the file.
    let Ok(file) = File::open(dir.join(LOCK)) else { return Ok(()) };
    let lock = Lock(file);
    match lock.0.try_lock() {
        Err(TryLockError::WouldBlock) => Err(in_use(dir)),
        _ => Ok(()),
    }
}

/// Whether the directory contains any data of a server, complete or not.
pub fn holds_data(dir: &Path) -> bool {
    [IDENTITY, GUARD, LOG].iter().any(|name| dir.join(name).exists())
}

/// Checks what the directory contains, without changing anything.
pub(super) fn inspect(dir: &Path) -> Result<DirectoryContents, StoreError> {
    let text = match fs::read_to_string(dir.join(IDENTITY)) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let interrupted = is_empty(&dir.join(LOG))? && is_empty(&dir.join(STATE))?;
            if interrupted {
                return Ok(DirectoryContents::Nothing);
            }
            return Err(corrupt(dir, "there is data, but no identity file"));
        }
        Err(error) if files::is_damage(&error) => {
            return Err(corrupt(dir, "the identity file is damaged"));
        }
        Err(error) => return Err(with_path("read", &dir.join(IDENTITY), error).into()),
    };
    if let Some((format, _)) = checked_lines(&text)
        && format > FORMAT
    {
        return Err(StoreError::NewerFormat(format!(
            "{} has format {format}, and this program knows formats up to {FORMAT}: run the newer \
             program",
            dir.display()
        )));
    }
    let identity = parse(&text).ok_or_else(|| corrupt(dir, "the identity file is damaged"))?;
    for (name, is_there) in [(GUARD, dir.join(GUARD).is_file()), (LOG, dir.join(LOG).is_dir())] {
        if !is_there {
            return Err(corrupt(dir, format_args!("`{name}` is missing")));
        }
    }
    Ok(DirectoryContents::Data(identity))
}

fn is_empty(dir: &Path) -> io::Result<bool> {
    match fs::read_dir(dir) {
        Ok(mut entries) => Ok(entries.next().is_none()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(true),
        Err(error) => Err(error),
    }
}

/// Creates the missing subdirectories.
pub(super) fn make(dir: &Path) -> io::Result<()> {
    for name in [LOG, STATE] {
        files::make_dir(&dir.join(name))?;
    }
    // The directory itself may have been created just before a power loss, so its parent is synced
    // too.
    dir.parent().map_or(Ok(()), files::sync)
}

/// Writes the identity file durably and atomically.
pub(super) fn save(dir: &Path, identity: &Identity) -> io::Result<()> {
    let path = dir.join(IDENTITY);
    replace(&path, print(identity).as_bytes(), SHARED)
        .map_err(|error| with_path("write", &path, error))
}

fn print(identity: &Identity) -> String {
    let cluster = identity.cluster.map_or_else(|| "-".to_owned(), |id| id.to_string());
    let text = format!(
        "{TITLE}{FORMAT}\ncluster = {cluster}\ngeneration = {}\nseat = {}\nraft_id = {}\n\
         incarnation = {}\n",
        identity.generation,
        identity.node_id,
        identity.raft_id,
        DeviceId(identity.incarnation),
    );
    let sum = crc32fast::hash(text.as_bytes());
    format!("{text}checksum = {sum:08x}\n")
}

/// The format and the other lines of an identity file, if its checksum is right.
fn checked_lines(text: &str) -> Option<(u32, std::str::Lines<'_>)> {
    let (body, sum) = text.split_at(text.find("checksum = ")?);
    let sum = sum.strip_prefix("checksum = ")?.trim_end();
    if u32::from_str_radix(sum, 16).ok()? != crc32fast::hash(body.as_bytes()) {
        return None;
    }
    let mut lines = body.lines();
    Some((lines.next()?.strip_prefix(TITLE)?.parse().ok()?, lines))
}

fn parse(text: &str) -> Option<Identity> {
    let (_, mut lines) = checked_lines(text).filter(|(format, _)| *format == FORMAT)?;
    let mut value = |name: &str| lines.next()?.strip_prefix(name)?.strip_prefix(" = ");
    let cluster = match value("cluster")? {
        "-" => None,
        id => Some(ClusterId::parse(id)?),
    };
    Some(Identity {
        cluster,
        generation: value("generation")?.parse().ok()?,
        node_id: value("seat")?.parse().ok()?,
        raft_id: value("raft_id")?.parse().ok()?,
        incarnation: DeviceId::parse(value("incarnation")?)?.0,
    })
}

/// Checks that the data belongs to this node ID and cluster.
pub(super) fn check_owner(
    dir: &Path,
    identity: &Identity,
    node_id: NodeId,
    cluster: Option<ClusterId>,
) -> Result<(), StoreError> {
    let dir = dir.display();
    if identity.node_id != node_id {
        return Err(StoreError::NotOurs(format!(
            "{dir} holds the data of server {}, but this is server {node_id}: name its own \
             directory with --data, or the right node ID with --node",
            identity.node_id
        )));
    }
    match (identity.cluster, cluster) {
        (Some(theirs), Some(ours)) if theirs != ours => Err(StoreError::NotOurs(format!(
            "{dir} holds the data of cluster {theirs}, but nodes.conf says {ours}: name another \
             directory with --data, or correct `cluster_id` in nodes.conf"
        ))),
        _ => Ok(()),
    }
}

fn has_fixed_files(dir: &Path) -> bool {
    dir.file_name().is_some_and(|name| name == "tables" || name == "blobs")
}

/// The disk space that a copy of a data directory takes on a file system with hard links.
pub fn bytes_to_copy(dir: &Path) -> io::Result<u64> {
    let mut bytes = 0;
    for file in fs::read_dir(dir)? {
        let file = file?;
        if file.file_type()?.is_dir() {
            bytes += bytes_to_copy(&file.path())?;
        } else if !has_fixed_files(dir) && file.file_name() != SPARE {
            bytes += file.metadata()?.len();
        }
    }
    Ok(bytes)
}

/// Copies a directory. Large files that never change are shared by `link`, unless that fails.
pub(super) fn copy(
    from: &Path,
    to: &Path,
    link: fn(&Path, &Path) -> io::Result<()>,
) -> io::Result<()> {
    files::make_dir(to)?;
    let fixed = has_fixed_files(from);
    for file in fs::read_dir(from)? {
        let file = file?;
        let from = file.path();
        let to = to.join(file.file_name());
        if file.file_type()?.is_dir() {
            copy(&from, &to, link)?;
        } else if file.file_name() != SPARE && (!fixed || link(&from, &to).is_err()) {
            fs::copy(&from, &to)?;
        }
    }
    Ok(())
}

/// Renames a damaged directory to `DIR.damaged-N`. The caller then creates a new store in `DIR`;
/// with the old identity it can ask to rejoin under the next Raft ID.
///
/// # Errors
/// `NotOurs` if a process uses the directory, `Io` if it cannot be moved.
pub fn move_aside(dir: &Path) -> Result<MovedAside, StoreError> {
    let lock = lock(dir)?;
    let text = fs::read_to_string(dir.join(IDENTITY));
    let identity = text.ok().and_then(|text| parse(&text));
    let to = aside::free_path(dir, aside::DAMAGED)?;
    fs::rename(dir, &to)?;
    // There may be none.
    drop(fs::remove_file(to.join(SPARE)));
    to.parent().map_or(Ok(()), files::sync)?;
    files::tighten(&to)?;
    drop(lock);
    Ok(MovedAside { to, identity })
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::RaftId;

    fn identity() -> Identity {
        Identity {
            cluster: Some(ClusterId([7; 16])),
            generation: 3,
            node_id: NodeId(2),
            raft_id: RaftId(1002),
            incarnation: [9; 16],
        }
    }

    #[test]
    fn an_identity_round_trips_and_rejects_changed_bytes() {
        for identity in [identity(), Identity::fresh(NodeId(5))] {
            let text = print(&identity);
            assert_eq!(parse(&text), Some(identity));
            for at in 0..text.len() - 1 {
                let mut bytes = text.clone().into_bytes();
                bytes[at] ^= 1;
                let Ok(bad) = String::from_utf8(bytes) else { continue };
                assert_eq!(parse(&bad), None, "byte {at}");
                assert_eq!(parse(&text[..at]), None, "cut at {at}");
            }
        }
    }

    #[test]
    fn a_directory_belongs_to_one_process_server_and_cluster() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("data");
        let first = lock(&dir).unwrap();
        assert!(matches!(lock(&dir), Err(StoreError::NotOurs(_))));
        drop(first);
        drop(lock(&dir).unwrap());
        let mine = Some(ClusterId([7; 16]));
        let other = Some(ClusterId([8; 16]));
        assert!(check_owner(&dir, &identity(), NodeId(2), mine).is_ok());
        assert!(check_owner(&dir, &identity(), NodeId(2), None).is_ok());
        assert!(matches!(
            check_owner(&dir, &identity(), NodeId(2), other),
            Err(StoreError::NotOurs(_))
        ));
        assert!(matches!(
            check_owner(&dir, &identity(), NodeId(1), mine),
            Err(StoreError::NotOurs(_))
        ));
    }

    #[test]
    fn missing_files_are_an_error_and_an_interrupted_start_is_not() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path();
        assert!(matches!(inspect(dir), Ok(DirectoryContents::Nothing)));
        make(dir).unwrap();
        assert!(matches!(inspect(dir), Ok(DirectoryContents::Nothing)));
        save(dir, &identity()).unwrap();
        assert!(matches!(inspect(dir), Err(StoreError::Corrupt(_))), "no guard");
        fs::write(dir.join(GUARD), "").unwrap();
        assert!(matches!(inspect(dir), Ok(DirectoryContents::Data(found)) if found == identity()));
        fs::write(dir.join(LOG).join("r-1.wal"), "").unwrap();
        fs::remove_file(dir.join(IDENTITY)).unwrap();
        assert!(matches!(inspect(dir), Err(StoreError::Corrupt(_))), "no identity");
    }

    #[test]
    fn a_directory_moved_aside_keeps_its_identity() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("data");
        for number in 1..3 {
            make(&dir).unwrap();
            save(&dir, &identity()).unwrap();
            let moved = move_aside(&dir).unwrap();
            assert_eq!(moved.identity, Some(identity()));
            assert_eq!(moved.to, temp.path().join(format!("data.damaged-{number}")));
            assert!(!dir.exists() && moved.to.join(IDENTITY).exists());
        }
    }

    #[test]
    fn a_newer_directory_is_told_from_a_damaged_one() {
        let dir = tempfile::tempdir().unwrap();
        let text = format!("{TITLE}2\nsomething = new\n");
        let sum = crc32fast::hash(text.as_bytes());
        for (sum, is_newer) in [(sum, true), (sum ^ 1, false)] {
            fs::write(dir.path().join(IDENTITY), format!("{text}checksum = {sum:08x}\n")).unwrap();
            let error = inspect(dir.path()).err().unwrap();
            assert_eq!(matches!(error, StoreError::NewerFormat(_)), is_newer, "{error}");
        }
    }
}
