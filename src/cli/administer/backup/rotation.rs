//! Backups in a directory, named by cluster and time, of which only the newest are kept.

use jiff::Timestamp;
use jiff::civil::DateTime;
use rustchat_backup::peek_header;
use rustchat_cli_core::backup_file;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::outcome::Failure;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Sorts by time, and is safe in file names and shells.
const TIME: &str = "%Y%m%dT%H%M%S%.3fZ";
/// Follows the name of a compressed backup.
const COMPRESSED: &str = ".zst";
/// Ends the name of an encrypted backup.
const ENCRYPTED: &str = ".age";
/// The base of a temporary file's name while the cluster is unknown.
pub(super) const UNNAMED: &str = ".rustchat-backup";
/// A temporary file that was not written for this long belongs to a process that was killed.
const ABANDONED: Duration = Duration::from_secs(12 * 3600);

/// How a backup is stored in its file.
#[derive(Clone, Copy)]
pub(super) struct Encoding {
    pub is_compressed: bool,
    pub is_encrypted: bool,
}

/// The start of the names of a cluster's backups. With the ID in it, a new cluster of the same name
/// never deletes the backups of a lost one.
pub(super) fn prefix(name: &str, id: &str) -> String {
    let text = format!("{name}-{id:.8}-");
    text.replace(|c: char| !c.is_ascii_alphanumeric() && !"._-".contains(c), "_")
}

pub(super) fn name(prefix: &str, now: Timestamp, encoding: Encoding) -> String {
    let compressed = if encoding.is_compressed { COMPRESSED } else { "" };
    let encrypted = if encoding.is_encrypted { ENCRYPTED } else { "" };
    format!("{prefix}{}.backup{compressed}{encrypted}", now.strftime(TIME))
}

/// The result of [`prune`].
pub(super) struct Pruned {
    pub deleted: Vec<PathBuf>,
    pub spared: Option<Spared>,
}

/// A backup that stays whatever its age, because no other one is known to have files.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Spared {
    /// It was due for deletion.
    LastWithFiles(PathBuf),
    /// Of the backups that may have files, it is the most likely to.
    LargestUnknown(PathBuf),
}

/// Deletes the oldest backups until `keep` are left. `new` stays even if the clock went back, and
/// so does the last backup with files.
pub(super) fn prune(dir: &Path, prefix: &str, new: &Path, keep: usize) -> Result<Pruned, Failure> {
    let mut backups = list(dir, |name| name.strip_prefix(prefix).and_then(time_in).is_some())?;
    backups.retain(|file| file != new);
    backups.sort();
    let mut kept = backups.split_off((backups.len() + 1).saturating_sub(keep));
    kept.push(new.to_owned());
    let spared = to_spare(&backups, &kept);
    if let Some(Spared::LastWithFiles(spared) | Spared::LargestUnknown(spared)) = &spared {
        backups.retain(|file| file != spared);
    }
    Ok(Pruned { deleted: delete(backups)?, spared })
}

fn to_spare(due: &[PathBuf], kept: &[PathBuf]) -> Option<Spared> {
    if kept.iter().rev().any(|file| has_files(file) == Some(true)) {
        return None;
    }
    if let Some(last) = due.iter().rfind(|file| has_files(file) == Some(true)) {
        return Some(Spared::LastWithFiles(last.clone()));
    }
    let unknown = due.iter().chain(kept).filter(|file| has_files(file).is_none());
    let largest = unknown.max_by_key(|file| file.metadata().map_or(0, |it| it.len()));
    largest.cloned().map(Spared::LargestUnknown)
}

/// Whether a backup was made without `--without-files`. `None` if it is encrypted and does not say.
fn has_files(backup: &Path) -> Option<bool> {
    if backup.to_string_lossy().ends_with(ENCRYPTED) {
        return backup_file::has_files_by_label(backup);
    }
    let header = || {
        let mut reader = backup_file::open(backup, &[]).ok()?;
        let mut start = Vec::new();
        while reader.by_ref().take(1 << 16).read_to_end(&mut start).ok()? > 0 {
            if let Some(header) = peek_header(&start).ok()? {
                return Some(header);
            }
        }
        None
    };
    Some(header().is_some_and(|header| !header.without_files))
}

/// The time in the part of a backup's name that follows the prefix.
fn time_in(rest: &str) -> Option<DateTime> {
    let plain = rest.strip_suffix(ENCRYPTED).unwrap_or(rest);
    let plain = plain.strip_suffix(COMPRESSED).unwrap_or(plain);
    DateTime::strptime(TIME, plain.strip_suffix(".backup")?).ok()
}

/// The newest backup of a cluster of this name, if it is encrypted. A restore changes the ID.
pub(super) fn newest_if_encrypted(dir: &Path, cluster: &str) -> Result<Option<PathBuf>, Failure> {
    let without_id = prefix(cluster, "");
    let start = without_id.strip_suffix('-').unwrap_or_default();
    let time = |name: &str| time_in(name.strip_prefix(start)?.split_once('-')?.1);
    let backups = list(dir, |name| time(name).is_some())?;
    let newest = backups.into_iter().max_by_key(|file| time(file.file_name()?.to_str()?));
    Ok(newest.filter(|file| file.to_string_lossy().ends_with(ENCRYPTED)))
}

pub(super) fn delete_abandoned(dir: &Path) -> Result<Vec<PathBuf>, Failure> {
    let mut parts = list(dir, |name| name.starts_with(UNNAMED) && name.ends_with(".part"))?;
    let age = |file: &Path| file.symlink_metadata().ok()?.modified().ok()?.elapsed().ok();
    parts.retain(|file| age(file) > Some(ABANDONED));
    delete(parts)
}

fn list(dir: &Path, matches: impl Fn(&str) -> bool) -> Result<Vec<PathBuf>, Failure> {
    let mut files = Vec::new();
    for entry in fs::read_dir(dir).map_err(|why| failed(dir, &why))? {
        let entry = entry.map_err(|why| failed(dir, &why))?;
        if matches(&entry.file_name().to_string_lossy()) {
            files.push(entry.path());
        }
    }
    Ok(files)
}

fn delete(files: Vec<PathBuf>) -> Result<Vec<PathBuf>, Failure> {
    for file in &files {
        fs::remove_file(file).map_err(|why| failed(file, &why))?;
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_oldest_backups_of_the_same_cluster_are_deleted() {
        let dir = tempfile::tempdir().unwrap();
        let create = |name: &str| {
            let path = dir.path().join(name);
            fs::write(&path, "").unwrap();
            path
        };
        let at = |prefix: &str, second| {
            let encoding = Encoding { is_compressed: second < 4, is_encrypted: second != 3 };
            create(&name(prefix, Timestamp::from_second(second).unwrap(), encoding))
        };
        let own = prefix("west", "0123456789abcdef");
        let [new, oldest, _, _] = [1, 2, 3, 4].map(|second| at(&own, second));
        at(&prefix("west", "fedcba9876543210"), 0);
        create(&format!("{own}before-upgrade.backup"));
        create(&format!("{UNNAMED}.1.part"));
        let abandoned_file = create(&format!("{UNNAMED}.2.part"));
        fs::File::open(&abandoned_file).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
        let newest = |cluster| newest_if_encrypted(dir.path(), cluster).unwrap();
        assert!(newest("west").unwrap().to_string_lossy().ends_with("04.000Z.backup.age"));
        assert_eq!(newest("we"), None);
        encrypt(&new, true);
        assert_eq!(prune(dir.path(), &own, &new, 3).unwrap().deleted, [oldest]);
        assert_eq!(delete_abandoned(dir.path()).unwrap(), [abandoned_file]);
        assert_eq!(prune(dir.path(), &own, &new, 1).unwrap().deleted.len(), 2);
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 4);
        assert!(new.exists());
    }

    /// Writes a backup that is encrypted to a new key.
    fn encrypt(path: &Path, has_files: bool) {
        let recipient = age::pq::Identity::generate().to_public().to_string();
        let file = fs::File::create(path).unwrap();
        backup_file::Encrypter::new(&[recipient], has_files, file).unwrap().finish().unwrap();
    }

    fn encrypted_at(dir: &Path, second: i64) -> PathBuf {
        let encoding = Encoding { is_compressed: true, is_encrypted: true };
        dir.join(name("west-", Timestamp::from_second(second).unwrap(), encoding))
    }

    #[test]
    fn the_last_encrypted_backup_with_files_outlasts_those_without() {
        let dir = tempfile::tempdir().unwrap();
        let at = |second| encrypted_at(dir.path(), second);
        let add = |second, has_files| {
            encrypt(&at(second), has_files);
            let Pruned { deleted, spared } = prune(dir.path(), "west-", &at(second), 2).unwrap();
            (deleted, spared)
        };
        let first = || Some(Spared::LastWithFiles(at(0)));
        assert_eq!([add(0, true), add(1, false)], [(vec![], None), (vec![], None)]);
        assert_eq!(add(2, false), (vec![], first()));
        assert_eq!(add(3, false), (vec![at(1)], first()));
        assert_eq!(add(4, true), (vec![at(0), at(2)], None));
    }

    #[test]
    fn the_largest_encrypted_backup_of_an_earlier_version_stays_until_one_has_files() {
        let dir = tempfile::tempdir().unwrap();
        let at = |second| encrypted_at(dir.path(), second);
        for (second, bytes) in (0..).zip([10, 500, 20, 30]) {
            fs::write(at(second), vec![b'x'; bytes]).unwrap();
        }
        let add = |second, has_files| {
            encrypt(&at(second), has_files);
            let Pruned { deleted, spared } = prune(dir.path(), "west-", &at(second), 2).unwrap();
            (deleted, spared)
        };
        assert_eq!(add(4, false), (vec![at(0), at(2)], Some(Spared::LargestUnknown(at(1)))));
        assert_eq!(add(5, true), (vec![at(1), at(3)], None));
    }
}
