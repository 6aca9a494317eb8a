//! Saves the state for the next start in one file of the user's state directory, which all windows
//! share. Attachments that are no files of the user's lie in a directory beside it.

use crate::chat::model::conversation::tray::{Blob, Tray};
use crate::chat::model::memory::Memory;
use rustchat_os::files;
use std::collections::BTreeSet;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

/// The file of one user.
#[derive(Debug)]
pub(crate) struct MemoryFile {
    path: PathBuf,
    blobs: PathBuf,
    /// The content when this process last read or wrote it.
    synced: Memory,
    /// An attachment of `synced` could not be written.
    lacks_blobs: bool,
}

impl MemoryFile {
    fn new(user_dir: &Path) -> Self {
        let path = user_dir.join("screen.json");
        let blobs = user_dir.join("attachments");
        Self { path, blobs, synced: Memory::default(), lacks_blobs: false }
    }

    /// Opens the file in a user's directory and reads it. A damaged file counts as empty.
    pub(crate) fn open(user_dir: &Path) -> (Self, Memory) {
        let file = Self::new(user_dir);
        let mut synced = read(&file.path);
        for blob in synced.blobs() {
            blob.data = fs::read(path_of(&file.blobs, blob)).unwrap_or_default().into();
        }
        (Self { synced: synced.clone(), ..file }, synced)
    }

    /// Writes this process's changes, and keeps those that other windows made in the meantime.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(crate) fn save(&mut self, mut memory: Memory) -> io::Result<()> {
        memory.trim();
        if memory == self.synced && !self.lacks_blobs {
            return Ok(());
        }
        let _lock = self.lock()?;
        // The texts are saved even if an attachment does not fit on the disk.
        let blobs_saved = memory.blobs().try_for_each(|blob| self.save_blob(blob));
        let mut all = read(&self.path);
        all.switch_to(&memory.user);
        self.synced.switch_to(&memory.user);
        let keys = self.synced.conversations.keys().chain(memory.conversations.keys());
        for key in keys {
            let old = self.synced.conversations.get(key);
            let new = memory.conversations.get(key);
            match new {
                _ if old == new => {}
                Some(new) => drop(all.conversations.insert(key.clone(), new.clone())),
                None => drop(all.conversations.remove(key)),
            }
        }
        if memory.open != self.synced.open {
            all.open.clone_from(&memory.open);
        }
        if memory.hides_presence != self.synced.hides_presence {
            all.hides_presence = memory.hides_presence;
        }
        if memory.ignores_presence != self.synced.ignores_presence {
            all.ignores_presence = memory.ignores_presence;
        }
        self.write(&mut all)?;
        self.synced = memory;
        self.lacks_blobs = blobs_saved.is_err();
        blobs_saved
    }

    fn lock(&self) -> io::Result<File> {
        let file = private(&self.path.with_extension("lock"))?;
        file.lock().map(|()| file)
    }

    /// Replaces the file, and removes the attachments that it does not name.
    fn write(&self, all: &mut Memory) -> io::Result<()> {
        files::replace(&self.path, &serde_json::to_vec(all)?, files::PRIVATE)?;
        let used: BTreeSet<_> = all.blobs().map(|blob| path_of(&self.blobs, blob)).collect();
        let found = fs::read_dir(&self.blobs).into_iter().flatten().flatten();
        for unused in found.map(|entry| entry.path()).filter(|path| !used.contains(path)) {
            // The next save tries again.
            drop(fs::remove_file(unused));
        }
        Ok(())
    }

    fn save_blob(&self, blob: &Blob) -> io::Result<()> {
        let path = path_of(&self.blobs, blob);
        if blob.data.is_empty() || path.exists() {
            return Ok(());
        }
        DirBuilder::new().recursive(true).mode(0o700).create(&self.blobs)?;
        files::replace(&path, &blob.data, files::PRIVATE)
    }
}

/// Erases the sent texts that are saved in a user's directory. Returns whether drafts remain.
///
/// # Errors
/// The file cannot be written.
pub fn erase_texts(user_dir: &Path, with_drafts: bool) -> io::Result<bool> {
    let file = MemoryFile::new(user_dir);
    if !file.path.exists() {
        return Ok(false);
    }
    let _lock = file.lock()?;
    let mut all = read(&file.path);
    for saved in all.all_chats() {
        saved.sent.clear();
        if with_drafts {
            saved.draft.clear();
            saved.answers.clear();
            saved.tray = Tray::default();
        }
    }
    file.write(&mut all)?;
    Ok(all.all_chats().any(|saved| saved.has_draft()))
}

fn path_of(blobs: &Path, blob: &Blob) -> PathBuf {
    blobs.join(format!("{:016x}", blob.hash))
}

fn read(path: &Path) -> Memory {
    fs::read(path).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}

/// Creates an empty file that only this user can read.
fn private(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.create(true).write(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::model::memory::{SENT_BYTES, SavedChat};

    fn saved(draft: &str, latest_ms: u64, sent: &[&str]) -> SavedChat {
        let sent = sent.iter().map(|text| (*text).to_owned()).collect();
        SavedChat { draft: draft.into(), latest_ms, sent, ..SavedChat::default() }
    }

    fn memory(all: &[(&str, SavedChat)]) -> Memory {
        let conversations = all.iter().map(|(key, saved)| ((*key).to_owned(), saved.clone()));
        Memory { conversations: conversations.collect(), ..Memory::default() }
    }

    #[test]
    fn windows_keep_each_others_drafts() {
        let dir = tempfile::tempdir().unwrap();
        let (mut one, none) = MemoryFile::open(dir.path());
        assert_eq!(none, Memory::default());
        let bob = ("bob", saved("to bob", 1, &["hi"]));
        one.save(memory(std::slice::from_ref(&bob))).unwrap();
        let (mut other, seen) = MemoryFile::open(dir.path());
        assert_eq!(seen, memory(std::slice::from_ref(&bob)));
        let carol = ("carol", saved("to carol", 2, &[]));
        other.save(memory(&[bob.clone(), carol.clone()])).unwrap();
        // The first window sends its draft, and does not know of carol.
        let sent = ("bob", saved("", 3, &["hi", "to bob"]));
        one.save(memory(std::slice::from_ref(&sent))).unwrap();
        assert_eq!(MemoryFile::open(dir.path()).1, memory(&[sent, carol]));
        #[cfg(unix)]
        for entry in fs::read_dir(dir.path()).unwrap() {
            use std::os::unix::fs::PermissionsExt;
            let mode = entry.unwrap().metadata().unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600);
        }
    }

    #[test]
    fn a_window_changes_only_its_own_choices() {
        let dir = tempfile::tempdir().unwrap();
        let (mut one, _) = MemoryFile::open(dir.path());
        let (mut other, _) = MemoryFile::open(dir.path());
        one.save(Memory { hides_presence: true, ..Memory::default() }).unwrap();
        other.save(Memory { ignores_presence: true, ..Memory::default() }).unwrap();
        let all = MemoryFile::open(dir.path()).1;
        assert_eq!((all.hides_presence, all.ignores_presence), (true, true));
    }

    #[test]
    fn a_damaged_file_is_no_reason_to_fail() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("screen.json"), "{\"conversations\": 7").unwrap();
        let (mut file, memory) = MemoryFile::open(dir.path());
        assert_eq!(memory, Memory::default());
        file.save(super::tests::memory(&[("bob", saved("x", 1, &[]))])).unwrap();
        assert_eq!(MemoryFile::open(dir.path()).1.conversations.len(), 1);
    }

    #[test]
    fn old_texts_go_first_and_drafts_never() {
        let long = "x".repeat(SENT_BYTES / 2);
        let mut all = memory(&[
            ("old", saved("draft", 1, &["gone"])),
            ("new", saved("", 9, &["first", &long, &long])),
        ]);
        all.trim();
        assert_eq!(all.conversations["old"].draft, "draft");
        assert_eq!(all.conversations["new"].sent.len() + all.conversations["old"].sent.len(), 2);
    }
}
