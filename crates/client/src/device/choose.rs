//! Chooses a device for a new process among the user's devices on this machine.

use super::files::{self, Durability, private_dir, read, read_json, replace};
use super::home::ClusterChoice;
use super::{Device, DeviceDirectory, Found, Identity, UNSENT, merge};
use crate::outbox::Outbox;
use crate::unsent::Unsent;
use rustchat_chat::limits;
use std::cmp::Reverse;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

/// The file that names the reader of a device.
const READER: &str = "reader";
/// How long to wait while another process chooses a device. A suspended process must not block
/// others.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);

/// A device that this process has locked.
#[derive(Debug)]
pub(super) struct Candidate {
    pub(super) place: DeviceDirectory,
    pub(super) identity: Option<Identity>,
    /// Number of messages without an outcome.
    waiting: u64,
    reader: Option<String>,
}

impl Candidate {
    /// Locks a device, which is created if it does not exist. `None` if another process holds it.
    pub(super) fn lock(dir: &Path) -> io::Result<Option<Self>> {
        let at = |why| named(dir, &why);
        private_dir(dir).map_err(at)?;
        let path = dir.join("lock");
        let Some(lock) = lock(&path).map_err(|why| named(&path, &why))? else { return Ok(None) };
        let identity = match read_json::<Identity>(&dir.join("device.json")).map_err(at)? {
            None => read_json(&dir.join("device.bak")).map_err(at)?,
            known => known,
        };
        let reader = read(&dir.join(READER)).map_err(at)?;
        let reader = reader.and_then(|name| String::from_utf8(name).ok());
        let (last, pending) = Outbox::peek(&dir.join("outbox")).map_err(at)?;
        let waiting = pending + Unsent::count(&dir.join(UNSENT), last);
        let place = DeviceDirectory { dir: dir.to_path_buf(), lock };
        Ok(Some(Self { place, identity, waiting, reader }))
    }

    /// Suitability for a process with this `reader`, or with none. Higher is better.
    fn suitability(&self, reader: Option<&str>) -> u32 {
        let known = self.identity.as_ref().is_some_and(|identity| identity.cluster.is_some());
        match (reader, self.reader.as_deref()) {
            (Some(reader), Some(own)) if reader == own => 6,
            // The device's own reader would lose its position.
            (Some(_), Some(_)) => 0,
            (None, _) if self.waiting > 0 => 5,
            (_, None) if known => 4,
            (_, Some(_)) if known => 3,
            (_, None) => 2,
            (_, Some(_)) => 1,
        }
    }
}

/// Takes the most suitable device, or a new one if none is suitable.
pub(super) fn take(
    devices: &Path,
    cluster: Option<&str>,
    reader: Option<&str>,
) -> io::Result<(Device, Outbox)> {
    private_dir(devices).map_err(|why| named(devices, &why))?;
    // Without this lock, processes that start together would find each other's candidates locked
    // and create new devices.
    let _turn = lock_choice(&devices.join("lock"));
    let wanted = ClusterChoice::new(devices, cluster);
    let mut free = Vec::new();
    let existing = numbers(devices)?;
    for n in &existing {
        let Some(found) = Candidate::lock(&devices.join(n.to_string()))? else { continue };
        if wanted.fits(found.identity.as_ref(), found.waiting) {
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
    let dir = chosen.place.dir.clone();
    let at = |why| named(&dir, &why);
    if let Some(reader) = reader.filter(|reader| chosen.reader.as_deref() != Some(*reader)) {
        replace(&dir.join(READER), reader.as_bytes(), Durability::Synced).map_err(at)?;
    }
    let (mut device, outbox) = Device::open(chosen).map_err(at)?;
    for other in existing.iter().map(|n| devices.join(n.to_string())).filter(|other| *other != dir)
    {
        if let Ok(Some(identity)) = read_json::<Identity>(&other.join("device.json"))
            && identity.cluster.is_some()
            && identity.cluster == device.cluster.map(|cluster| cluster.to_string())
            && identity.generation == device.generation
            && let Ok((have, _)) = files::read_have(&other.join("have.json"))
        {
            merge(&mut device.elsewhere, &have);
        }
    }
    Ok((device, outbox))
}

/// Lists the devices without taking any.
pub(super) fn look(devices: &Path) -> io::Result<Vec<Found>> {
    if !devices.is_dir() {
        return Ok(Vec::new());
    }
    let _turn = lock_choice(&devices.join("lock"));
    let found = |n: u32| {
        let dir = devices.join(n.to_string());
        Ok(match Candidate::lock(&dir)? {
            None => Found { dir, held: true, known: true, unsent: 0 },
            Some(found) => {
                let known = files::read_token(&dir.join("token"))?.is_some();
                Found { dir, held: false, known, unsent: found.waiting }
            }
        })
    };
    numbers(devices)?.into_iter().map(found).collect()
}

/// Copies the file that another device wrote last to `path`, which does not exist yet.
pub(super) fn copy_newest(path: &Path) {
    let copied = || {
        let dir = path.parent()?;
        let name = path.file_name()?;
        let others = fs::read_dir(dir.parent()?).ok()?.filter_map(|entry| {
            let file = entry.ok()?.path().join(name);
            Some((fs::metadata(&file).ok()?.modified().ok()?, file))
        });
        let (_, newest) = others.max()?;
        replace(path, &fs::read(newest).ok()?, Durability::Written).ok()
    };
    copied();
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
    let place = path.display().to_string();
    let place = if text.contains(&place) { String::new() } else { format!("{place}: ") };
    let advice = if text.ends_with(advice) { "" } else { advice };
    io::Error::new(why.kind(), format!("{place}{text}{advice}"))
}
