//! Backups in a directory, named by cluster and time, of which only the newest are kept.

use jiff::Timestamp;
use jiff::civil::DateTime;
use rustchat_backup::{Header, peek_header};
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
    /// The last backup with files, if it was due for deletion.
    pub spared: Option<PathBuf>,
    /// Backups that were due for deletion, but may be the last with files.
    pub unknown: Vec<PathBuf>,
}

/// Deletes the oldest backups until `keep` are left. `new` stays even if the clock went back, and
/// so does the last backup with files.
pub(super) fn prune(dir: &Path, prefix: &str, new: &Path, keep: usize) -> Result<Pruned, Failure> {
    let mut backups = list(dir, |name| name.strip_prefix(prefix).and_then(time_in).is_some())?;
    backups.retain(|file| file != new);
    backups.sort();
    let kept = backups.split_off((backups.len() + 1).saturating_sub(keep));
    let is_full = |file: &Path| has_files(file) == Some(true);
    let (mut spared, mut unknown) = (None, Vec::new());
    if !is_full(new) && !kept.iter().any(|file| is_full(file)) {
        let last = backups.iter().rposition(|file| is_full(file));
        spared = last.map(|at| backups.remove(at));
        unknown.extend(backups.extract_if(last.unwrap_or(0).., |file| has_files(file).is_none()));
    }
    Ok(Pruned { deleted: delete(backups)?, spared, unknown })
}

/// Whether a backup has the files of all shards.
pub(super) fn has_all_files(header: &Header) -> bool {
    !header.without_files && header.missing_slots.is_empty()
}

/// The same for a file. `None` if it is encrypted and does not say.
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
    Some(header().is_some_and(|header| has_all_files(&header)))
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

    /// Adds a backup and keeps two. Returns the times of the deleted, spared and unknown backups.
    fn rotate(dir: &Path, second: i64, has_files: bool) -> [Vec<i64>; 3] {
        let new = encrypted_at(dir, second);
        encrypt(&new, has_files);
        let Pruned { deleted, spared, unknown } = prune(dir, "west-", &new, 2).unwrap();
        let time = |file: PathBuf| (0..second).find(|at| encrypted_at(dir, *at) == file).unwrap();
        [deleted, Vec::from_iter(spared), unknown]
            .map(|files| files.into_iter().map(time).collect())
    }

    #[test]
    fn the_last_encrypted_backup_with_files_outlasts_those_without() {
        let dir = tempfile::tempdir().unwrap();
        rotate(dir.path(), 0, true);
        rotate(dir.path(), 1, false);
        assert_eq!(rotate(dir.path(), 2, false), [vec![], vec![0], vec![]]);
        assert_eq!(rotate(dir.path(), 3, false), [vec![1], vec![0], vec![]]);
        assert_eq!(rotate(dir.path(), 4, true), [vec![0, 2], vec![], vec![]]);
    }

    #[test]
    fn encrypted_backups_of_earlier_versions_stay_until_a_later_one_has_files() {
        let dir = tempfile::tempdir().unwrap();
        for second in 0..5 {
            fs::write(encrypted_at(dir.path(), second), "age-encryption.org/v1\n").unwrap();
        }
        encrypt(&encrypted_at(dir.path(), 1), true);
        assert_eq!(rotate(dir.path(), 5, false), [vec![0], vec![1], vec![2, 3]]);
        assert_eq!(rotate(dir.path(), 6, true), [vec![1, 2, 3, 4], vec![], vec![]]);
    }
}
