//! Chooses a device for a new process among the user's devices on this machine.

use super::files::{self, Durability, private_dir, read, read_json, replace};
use super::home::ClusterChoice;
use super::identity::StoredIdentity;
use super::{Device, DeviceDirectory, OUTBOX, POSITIONS, merge, random};
use crate::ClientError;
use crate::outbox::Outbox;
use rustchat_chat::ids::{ClusterId, DeviceId};
use rustchat_chat::limits;
use rustchat_wire::message::DeviceCertificate;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The file that names the reader of a device.
pub(super) const READER: &str = "reader";
/// How long to wait while another process chooses a device. A suspended process must not block
/// others.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);

/// A device of this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceSummary {
    pub dir: PathBuf,
    /// Another process holds the device. Its token and messages are unknown then.
    pub is_held: bool,
    /// The device has a token.
    pub has_token: bool,
    /// Number of messages without an outcome.
    pub unsent: u64,
}

impl Device {
    /// Takes a free device of `user` below `state`: the first with unfinished messages, otherwise
    /// the first, otherwise a new one. With `cluster` (a name or ID), only devices of that cluster.
    ///
    /// # Errors
    /// The directories cannot be used, or every device is in use.
    pub fn take(
        state: &Path,
        user: &str,
        cluster: Option<&str>,
    ) -> Result<(Self, Outbox), ClientError> {
        Self::take_for(state, user, cluster, None)
    }

    /// Like [`Device::take`]. A `reader` gets the device that it had last time. Other processes
    /// prefer a device without a reader.
    ///
    /// # Errors
    /// The directories cannot be used, or every device is in use.
    pub fn take_for(
        state: &Path,
        user: &str,
        cluster: Option<&str>,
        reader: Option<&str>,
    ) -> Result<(Self, Outbox), ClientError> {
        let devices = state.join(user).join("devices");
        take(&devices, cluster, reader).map_err(|why| ClientError::State(why.to_string()))
    }

    /// Opens a device that this process has locked.
    fn open(candidate: Candidate) -> io::Result<(Self, Outbox)> {
        let Candidate { directory, identity, .. } = candidate;
        let dir = directory.dir.clone();
        let id = identity.as_ref().and_then(|i| DeviceId::parse(&i.device));
        let (positions, complete) = files::read_positions(&dir.join(POSITIONS))?;
        let mut device = Self {
            id: id.unwrap_or_else(random),
            generation: identity.as_ref().and_then(|i| i.generation),
            binding: identity.as_ref().map(|i| i.binding.clone()).unwrap_or_default(),
            cluster: identity.and_then(|i| ClusterId::parse(&i.cluster?)),
            token: files::read_token(&dir.join("token"))?,
            key: Some(files::read_key(&dir.join("key"))?),
            certificate: read(&dir.join("certificate"))?
                .and_then(|bytes| DeviceCertificate::decode(bytes.into()).ok()),
            positions,
            complete,
            start: None,
            positions_changed: false,
            printed_before: None,
            elsewhere: BTreeMap::new(),
            recent: None,
            directory: Some(directory),
            delete_on_release: false,
            delete_error: None,
        };
        let outbox = read_outbox(&dir)?;
        if id.is_none() {
            // Send numbers belong to a device ID. Without the ID nobody can tell which messages
            // were sent.
            device.token = None;
            device.positions = BTreeMap::new();
            device.complete = false;
            let outbox = outbox.orphan(device.id)?;
            device.save_identity()?;
            return Ok((device, outbox));
        }
        let outbox = outbox.resume(device.id);
        Ok((device, outbox))
    }

    /// Deletes a device that no process holds.
    ///
    /// # Errors
    /// The device is in use, or cannot be deleted.
    pub fn remove(dir: &Path) -> Result<(), ClientError> {
        let failed = |why: String| ClientError::State(format!("{}: {why}", dir.display()));
        let found = Candidate::lock(dir).map_err(|why| failed(why.to_string()))?;
        let found = found.ok_or_else(|| failed("in use by another process".to_owned()))?;
        let (mut device, _) = Self::open(found).map_err(|why| failed(why.to_string()))?;
        device.set_delete_on_release(true);
        device.release();
        device.delete_error().map_or(Ok(()), |why| Err(failed(why.to_string())))
    }

    /// Lists the devices of `user` below `state` without taking any.
    ///
    /// # Errors
    /// The directories cannot be read.
    pub fn list(state: &Path, user: &str) -> Result<Vec<DeviceSummary>, ClientError> {
        list(&state.join(user).join("devices")).map_err(|why| ClientError::State(why.to_string()))
    }

    /// The readers that have a device of `user` below `state`. Takes no device.
    pub fn readers(state: &Path, user: &str) -> Vec<String> {
        let devices = state.join(user).join("devices");
        let reader = |n: u32| fs::read_to_string(devices.join(n.to_string()).join(READER)).ok();
        numbers(&devices).unwrap_or_default().into_iter().filter_map(reader).collect()
    }

    /// Leaves a cluster: from now on its free devices are used only if its ID is named.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn leave(state: &Path, user: &str, cluster: ClusterId) -> io::Result<()> {
        let devices = state.join(user).join("devices");
        let dirs = (1..=limits::DEVICES).map(|n| devices.join(n.to_string()));
        for dir in dirs.filter(|dir| dir.is_dir()) {
            let Some(found) = Candidate::lock(&dir)? else { continue };
            let (mut device, _) = Self::open(found)?;
            if device.cluster == Some(cluster) {
                device.binding.aside = true;
                device.save_identity()?;
            }
        }
        Ok(())
    }
}

/// A device that this process has locked.
#[derive(Debug)]
struct Candidate {
    directory: DeviceDirectory,
    identity: Option<StoredIdentity>,
    /// Number of messages without an outcome.
    waiting: u64,
    reader: Option<String>,
}

impl Candidate {
    /// Locks a device, which is created if it does not exist. `None` if another process holds it.
    fn lock(dir: &Path) -> io::Result<Option<Self>> {
        let at = |why| named(dir, &why);
        private_dir(dir).map_err(at)?;
        let path = dir.join("lock");
        let Some(lock) = lock(&path).map_err(|why| named(&path, &why))? else { return Ok(None) };
        let identity = match read_json::<StoredIdentity>(&dir.join("device.json")).map_err(at)? {
            None => read_json(&dir.join("device.bak")).map_err(at)?,
            identity => identity,
        };
        let reader = read(&dir.join(READER)).map_err(at)?;
        let reader = reader.and_then(|name| String::from_utf8(name).ok());
        let waiting = read_outbox(dir).map_err(at)?.unfinished_or_stranded();
        let directory = DeviceDirectory { dir: dir.to_path_buf(), lock };
        Ok(Some(Self { directory, identity, waiting, reader }))
    }

    /// Suitability for a process with this `reader`, or with none. Higher is better.
    fn suitability(&self, reader: Option<&str>) -> u32 {
        let has_cluster = self.identity.as_ref().is_some_and(|identity| identity.cluster.is_some());
        match (reader, self.reader.as_deref()) {
            (Some(reader), Some(own)) if reader == own => 6,
            // The device's own reader would lose its position.
            (Some(_), Some(_)) => 0,
            (None, _) if self.waiting > 0 => 5,
            (_, None) if has_cluster => 4,
            (_, Some(_)) if has_cluster => 3,
            (_, None) => 2,
            (_, Some(_)) => 1,
        }
    }
}

fn read_outbox(dir: &Path) -> io::Result<Outbox> {
    Outbox::read(&dir.join(OUTBOX), Some(dir.join("unsent")))
}

/// Takes the most suitable device, or a new one if none is suitable.
fn take(
    devices: &Path,
    cluster: Option<&str>,
    reader: Option<&str>,
) -> io::Result<(Device, Outbox)> {
    private_dir(devices).map_err(|why| named(devices, &why))?;
    // Without this lock, processes that start together would find each other's candidates locked
    // and create new devices.
    let _turn = lock_choice(&devices.join("lock"));
    let choice = ClusterChoice::new(devices, cluster);
    let mut free = Vec::new();
    let existing = numbers(devices)?;
    for n in &existing {
        let Some(found) = Candidate::lock(&devices.join(n.to_string()))? else { continue };
        if choice.fits(found.identity.as_ref(), found.waiting) {
            free.push(found);
        }
    }
    // The sort is stable, so the first of equals wins.
    free.sort_by_key(|found| Reverse(found.suitability(reader)));
    let new = (1..=limits::DEVICES).find(|n| !existing.contains(n));
    let best = free.into_iter().next().filter(|best| best.suitability(reader) > 0 || new.is_none());
    let chosen = match (best, new) {
        (Some(best), _) => Some(best),
        (None, Some(new)) => Candidate::lock(&devices.join(new.to_string()))?,
        (None, None) => None,
    };
    let Some(chosen) = chosen else {
        return Err(io::Error::other(format!("{}: every device is in use", devices.display())));
    };
    let dir = chosen.directory.dir.clone();
    let at = |why| named(&dir, &why);
    if let Some(reader) = reader.filter(|reader| chosen.reader.as_deref() != Some(*reader)) {
        replace(&dir.join(READER), reader.as_bytes(), Durability::Synced).map_err(at)?;
    }
    let (mut device, outbox) = Device::open(chosen).map_err(at)?;
    for other in existing.iter().map(|n| devices.join(n.to_string())).filter(|other| *other != dir)
    {
        if let Ok(Some(identity)) = read_json::<StoredIdentity>(&other.join("device.json"))
            && identity.cluster.is_some()
            && identity.cluster == device.cluster.map(|cluster| cluster.to_string())
            && identity.generation == device.generation
            && let Ok((positions, _)) = files::read_positions(&other.join(POSITIONS))
        {
            merge(&mut device.elsewhere, &positions);
        }
    }
    Ok((device, outbox))
}

/// Lists the devices without taking any.
fn list(devices: &Path) -> io::Result<Vec<DeviceSummary>> {
    if !devices.is_dir() {
        return Ok(Vec::new());
    }
    let _turn = lock_choice(&devices.join("lock"));
    let found = |n: u32| {
        let dir = devices.join(n.to_string());
        Ok(match Candidate::lock(&dir)? {
            None => DeviceSummary { dir, is_held: true, has_token: true, unsent: 0 },
            Some(found) => {
                let has_token = files::read_token(&dir.join("token"))?.is_some();
                DeviceSummary { dir, is_held: false, has_token, unsent: found.waiting }
            }
        })
    };
    numbers(devices)?.into_iter().map(found).collect()
}

/// Numbers of the existing devices, in order.
fn numbers(devices: &Path) -> io::Result<Vec<u32>> {
    let entries = fs::read_dir(devices).map_err(|why| named(devices, &why))?;
    let number = |entry: io::Result<fs::DirEntry>| entry.ok()?.file_name().to_str()?.parse().ok();
    let mut numbers: Vec<u32> =
        entries.filter_map(number).filter(|n| (1..=limits::DEVICES).contains(n)).collect();
    numbers.sort_unstable();
    Ok(numbers)
}

/// Waits until no other process chooses a device. If the file cannot be locked, the caller
/// continues without: each device has a lock of its own.
#[expect(clippy::disallowed_methods, reason = "nothing signals that a lock is free")]
fn lock_choice(path: &Path) -> Option<File> {
    let file = open_lock(path).ok()?;
    let begin = Instant::now();
    while matches!(file.try_lock(), Err(TryLockError::WouldBlock)) && begin.elapsed() < LOCK_TIMEOUT
    {
        std::thread::sleep(Duration::from_millis(2));
    }
    Some(file)
}

/// Locks a file, which is created if it does not exist. `None` if another process holds it.
fn lock(path: &Path) -> io::Result<Option<File>> {
    loop {
        let file = open_lock(path)?;
        match file.try_lock() {
            Ok(()) if is_at(&file, path) => return Ok(Some(file)),
            // The device was removed in the meantime, and may have been created again.
            Ok(()) => private_dir(path.parent().unwrap_or(path))?,
            Err(TryLockError::WouldBlock) => return Ok(None),
            Err(TryLockError::Error(why)) => return Err(why),
        }
    }
}

fn open_lock(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.create(true).truncate(false).write(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}

/// True if `path` still refers to this file.
fn is_at(file: &File, path: &Path) -> bool {
    #[cfg(unix)]
    {
        use std::os::unix::fs::MetadataExt;
        let same = |a: &fs::Metadata, b: &fs::Metadata| (a.dev(), a.ino()) == (b.dev(), b.ino());
        matches!((file.metadata(), fs::metadata(path)), (Ok(a), Ok(b)) if same(&a, &b))
    }
    #[cfg(not(unix))]
    {
        let _ = file;
        path.exists()
    }
}

/// Adds the path to an error and, where known, what to do.
fn named(path: &Path, why: &io::Error) -> io::Error {
    let advice = match why.kind() {
        io::ErrorKind::ReadOnlyFilesystem => ": name a directory that can be written with --state",
        io::ErrorKind::PermissionDenied => ": it must belong to the user who runs this program",
        io::ErrorKind::StorageFull => ": free some space first",
        _ => "",
    };
    let text = why.to_string();
    let name = path.display().to_string();
    let prefix = if text.contains(&name) { String::new() } else { format!("{name}: ") };
    let advice = if text.ends_with(advice) { "" } else { advice };
    io::Error::new(why.kind(), format!("{prefix}{text}{advice}"))
}
