//! Keeps commands that write much from taking the disk space that a server needs for messages.

use super::installed::Machine;
use crate::config::founded::absolute;
use crate::outcome::{Failure, Kind};
use crate::stores;
use rustchat_chat::text::units::size_in_words;
use rustchat_store::check::DataLocation;
use rustchat_store::disk::Disk;
use rustchat_store::location::DatabaseLocation;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How often the disk is measured during writes of unknown size.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Two measurements of one pool's free space differ by less than this many bytes.
const SAME_POOL: u64 = 1 << 20;

#[derive(Debug, thiserror::Error)]
#[error(
    "the disk of {location} is too full: {} are free, {} must stay free for a server's messages, \
     and this needs at least {}. Free space there, or use another disk",
    size_in_words(.disk.free), size_in_words(.disk.kept_from_copies()), size_in_words(*.needed)
)]
pub struct NoSpace {
    location: String,
    needed: u64,
    disk: Disk,
}

impl NoSpace {
    /// The figures as they were before the command wrote this many bytes.
    pub const fn before(mut self, written: u64) -> Self {
        self.needed += written;
        self.disk.free += written;
        self
    }
}

impl From<NoSpace> for Failure {
    fn from(error: NoSpace) -> Self {
        Self::new(Kind::Refused, error)
    }
}

fn check(disk: Disk, needed: u64, location: impl ToString) -> Result<(), NoSpace> {
    match disk.free.checked_sub(needed) {
        Some(left) if left >= disk.kept_from_copies() => Ok(()),
        _ => Err(NoSpace { location: location.to_string(), needed, disk }),
    }
}

/// Checks the disk of a database, if that reports it. `needed` gets the size of its documents.
pub async fn check_database(
    database: &DatabaseLocation,
    needed: impl FnOnce(u64) -> u64,
) -> Result<(), Failure> {
    // An invalid URL is reported when the database is opened.
    let Ok(driver) = stores::mongo() else { return Ok(()) };
    let Ok(Some(space)) = driver.disk_space(database).await else { return Ok(()) };
    Ok(check(space.disk, needed(space.data_bytes), "the database")?)
}

/// The reserve on the disk that a command writes to. By default there is none.
#[derive(Clone, Default)]
pub struct Reserve(Option<PathBuf>);

impl Reserve {
    pub fn on(path: &Path) -> Self {
        Self(Some(absolute(path)))
    }

    /// None, unless `path` is on the disk of one of these data directories.
    pub fn if_beside(path: &Path, data: &[PathBuf]) -> Self {
        let path = absolute(path);
        let is_shared = data.iter().any(|dir| share_space(&path, &absolute(dir)));
        Self(is_shared.then_some(path))
    }

    /// None, unless `path` is on the disk of this machine's server.
    pub fn if_beside_server(path: &Path) -> Self {
        Self::if_beside(path, &local_data(None))
    }

    /// None for a database: see [`check_database`].
    pub fn of_store(location: &DataLocation) -> Self {
        match location {
            DataLocation::Directory(dir) => Self::on(dir),
            DataLocation::Database(_) => Self::default(),
        }
    }

    pub fn check(&self, needed: u64) -> Result<(), NoSpace> {
        let Some(path) = &self.0 else { return Ok(()) };
        disk_of(path).map_or(Ok(()), |disk| check(disk, needed, path.display()))
    }

    /// Resolves when nothing more may be written.
    pub async fn reached(&self) -> NoSpace {
        loop {
            if let Err(error) = self.check(1) {
                return error;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Makes reads fail with `StorageFull` once their bytes no longer fit.
    pub fn limit<R: Read>(&self, from: R) -> Limited<R> {
        Limited { from, reserve: self.clone() }
    }
}

pub struct Limited<R> {
    from: R,
    reserve: Reserve,
}

impl<R: Read> Read for Limited<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.from.read(buffer)?;
        let checked = self.reserve.check(count as u64);
        checked.map(|()| count).map_err(|why| io::Error::new(io::ErrorKind::StorageFull, why))
    }
}

/// The data directories on this machine, as far as settings and the servers' records name them.
/// `given` is the value of `--nodes`.
pub fn local_data(given: Option<&Path>) -> Vec<PathBuf> {
    let mut dirs = Vec::new();
    for machine in [Machine::find(given), Machine::of_server(None, None)].into_iter().flatten() {
        let Ok(nodes) = machine.nodes() else { continue };
        for node in &nodes.nodes {
            dirs.extend(machine.data(&nodes, node.node_id).ok());
            dirs.extend(machine.last_data(&nodes, node.node_id));
        }
    }
    // Other users cannot look into the service's directory.
    dirs.retain(|dir| dir.try_exists().unwrap_or(true));
    dirs
}

/// The disk that an absolute path is on, or would be created on.
fn disk_of(path: &Path) -> Option<Disk> {
    path.ancestors().find_map(Disk::of).filter(|disk| disk.total > 0)
}

fn share_space(one: &Path, other: &Path) -> bool {
    let device = |path: &Path| path.ancestors().find_map(|dir| Some(dir.metadata().ok()?.dev()));
    // The volumes of one Btrfs or ZFS pool are different devices.
    let disks = disk_of(one).zip(disk_of(other));
    device(one) == device(other) || disks.is_some_and(|(a, b)| a.free.abs_diff(b.free) < SAME_POOL)
}
