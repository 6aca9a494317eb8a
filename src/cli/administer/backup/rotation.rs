//! Backups in a directory, named by cluster and time, of which only the newest are kept.

use jiff::Timestamp;
use jiff::civil::DateTime;
use rustchat_backup::peek_header;
use rustchat_cli_core::backup_file::{self, Omissions};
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
    /// Backups that were due for deletion, oldest first.
    pub spared: Vec<(PathBuf, Spared)>,
}

/// The reason why a backup is kept although it is due for deletion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spared {
    /// It may have messages that are missing from all later backups.
    Messages,
    /// It has files that are missing from all later backups.
    Files,
    /// It is encrypted, and does not say what it lacks.
    Unknown,
}

/// Why a backup must stay, given what the later ones lack.
fn reason_to_spare(backup: Omissions, later: &[Omissions]) -> Option<Spared> {
    let mut replacements = later.iter().filter(|one| one.has_messages_of(backup)).peekable();
    if replacements.peek().is_none() {
        return Some(Spared::Messages);
    }
    let has_last_files = !backup.without_files && replacements.all(|one| one.without_files);
    has_last_files.then_some(Spared::Files)
}

/// Deletes the oldest backups until `keep` are left. `new` stays even if the clock went back, and
/// so does a backup that may have more than all later ones.
pub(super) fn prune(dir: &Path, prefix: &str, new: &Path, keep: usize) -> Result<Pruned, Failure> {
    let mut backups = list(dir, |name| name.strip_prefix(prefix).and_then(time_in).is_some())?;
    backups.retain(|file| file != new);
    backups.sort();
    backups.push(new.to_owned());
    let mut later = Vec::new();
    let mut due = Vec::new();
    let mut spared = Vec::new();
    for (age, backup) in backups.into_iter().rev().enumerate() {
        let omissions = omissions(&backup);
        let reason = match omissions {
            Some(omissions) => reason_to_spare(omissions, &later),
            // An unencrypted backup without a readable header cannot be restored.
            None if !is_encrypted(&backup) || later.contains(&Omissions::default()) => None,
            None => Some(Spared::Unknown),
        };
        later.extend(omissions);
        match reason {
            _ if age < keep => {}
            Some(reason) => spared.insert(0, (backup, reason)),
            None => due.insert(0, backup),
        }
    }
    Ok(Pruned { deleted: delete(due)?, spared })
}

fn is_encrypted(backup: &Path) -> bool {
    backup.to_string_lossy().ends_with(ENCRYPTED)
}

/// `None` if the backup is unreadable, or is encrypted and does not say.
fn omissions(backup: &Path) -> Option<Omissions> {
    if is_encrypted(backup) {
        return Omissions::of_encrypted(backup);
    }
    let mut reader = backup_file::open(backup, &[]).ok()?;
    let mut start = Vec::new();
    while reader.by_ref().take(1 << 16).read_to_end(&mut start).ok()? > 0 {
        if let Some(header) = peek_header(&start).ok()? {
            return Some(Omissions::of(&header));
        }
    }
    None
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
    use rustchat_chat::shards::Slots;

    const FULL: Omissions =
        Omissions { without_files: false, slots: Slots::NONE, incomplete_version: None };
    const TEXTS: Omissions = Omissions { without_files: true, ..FULL };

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
        encrypt(&new, FULL);
        assert_eq!(prune(dir.path(), &own, &new, 3).unwrap().deleted, [oldest]);
        assert_eq!(delete_abandoned(dir.path()).unwrap(), [abandoned_file]);
        assert_eq!(prune(dir.path(), &own, &new, 1).unwrap().deleted.len(), 2);
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 4);
        assert!(new.exists());
    }

    /// Writes a backup that is encrypted to a new key.
    fn encrypt(path: &Path, omissions: Omissions) {
        let recipient = age::pq::Identity::generate().to_public().to_string();
        let file = fs::File::create(path).unwrap();
        backup_file::Encrypter::new(&[recipient], omissions, file).unwrap().finish().unwrap();
    }

    fn encrypted_at(dir: &Path, second: i64) -> PathBuf {
        let encoding = Encoding { is_compressed: true, is_encrypted: true };
        dir.join(name("west-", Timestamp::from_second(second).unwrap(), encoding))
    }

    /// Adds a backup and keeps two. Returns the times of the deleted and the spared backups.
    fn rotate(dir: &Path, second: i64, omissions: Omissions) -> (Vec<i64>, Vec<(i64, Spared)>) {
        let new = encrypted_at(dir, second);
        encrypt(&new, omissions);
        let Pruned { deleted, spared } = prune(dir, "west-", &new, 2).unwrap();
        let time = |file: PathBuf| (0..second).find(|at| encrypted_at(dir, *at) == file).unwrap();
        let spared = spared.into_iter().map(|(file, reason)| (time(file), reason));
        (deleted.into_iter().map(time).collect(), spared.collect())
    }

    #[test]
    fn the_last_encrypted_backup_with_files_outlasts_those_without() {
        let dir = tempfile::tempdir().unwrap();
        rotate(dir.path(), 0, FULL);
        rotate(dir.path(), 1, TEXTS);
        assert_eq!(rotate(dir.path(), 2, TEXTS), (vec![], vec![(0, Spared::Files)]));
        assert_eq!(rotate(dir.path(), 3, TEXTS), (vec![1], vec![(0, Spared::Files)]));
        assert_eq!(rotate(dir.path(), 4, FULL), (vec![0, 2], vec![]));
    }

    fn after_loss(version: u64) -> Omissions {
        Omissions { slots: (0..64).collect(), incomplete_version: Some(version), ..FULL }
    }

    #[test]
    fn the_last_backup_from_before_a_second_loss_of_the_same_slots_stays() {
        let dir = tempfile::tempdir().unwrap();
        for (second, version) in (0..).zip([7, 7, 9, 9]) {
            rotate(dir.path(), second, after_loss(version));
        }
        assert_eq!(rotate(dir.path(), 4, after_loss(9)), (vec![2], vec![(1, Spared::Messages)]));
        assert_eq!(rotate(dir.path(), 5, FULL), (vec![1, 3], vec![]));
    }

    #[test]
    fn a_partial_backup_does_not_replace_one_with_other_slots() {
        let dir = tempfile::tempdir().unwrap();
        let lacking = |slot| Omissions { slots: Slots::from_iter([slot]), ..FULL };
        rotate(dir.path(), 0, lacking(1));
        rotate(dir.path(), 1, lacking(2));
        assert_eq!(rotate(dir.path(), 2, lacking(2)), (vec![], vec![(0, Spared::Messages)]));
        assert_eq!(rotate(dir.path(), 3, lacking(1)), (vec![0, 1], vec![]));
    }

    #[test]
    fn the_last_messages_and_files_from_before_a_loss_outlast_later_backups() {
        let dir = tempfile::tempdir().unwrap();
        let after_loss = after_loss(7);
        for (second, omissions) in (0..).zip([FULL, FULL, TEXTS, after_loss, after_loss]) {
            rotate(dir.path(), second, omissions);
        }
        let spared = vec![(1, Spared::Files), (2, Spared::Messages)];
        assert_eq!(rotate(dir.path(), 5, after_loss), (vec![3], spared));
    }

    #[test]
    fn encrypted_backups_of_earlier_versions_stay_until_a_later_one_is_complete() {
        let dir = tempfile::tempdir().unwrap();
        for second in 0..4 {
            fs::write(encrypted_at(dir.path(), second), "age-encryption.org/v1\n").unwrap();
        }
        encrypt(&encrypted_at(dir.path(), 1), FULL);
        let spared = vec![(1, Spared::Files), (2, Spared::Unknown)];
        assert_eq!(rotate(dir.path(), 4, TEXTS), (vec![0], spared));
        assert_eq!(rotate(dir.path(), 5, FULL), (vec![1, 2, 3], vec![]));
    }
}
