//! Saves drafts, sent texts and the numbers of conversations for the next start, in one file of the
//! user's state directory that all windows share.

use super::attention::UnreadAgain;
use super::model::{Chat, ChatKey, Model, UnresolvedName};
use super::{bundle, long};
use crate::editor::{Editor, is_command, unescaped};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, MessageId, UserId};
use rustchat_chat::limits;
use rustchat_client::Recipient;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Saves once typing has paused for this long.
const PAUSE_MS: u64 = 400;
/// Saves at least this often while typing goes on.
const TYPING_MS: u64 = 1_500;
/// Maximum number of conversations saved.
const CONVERSATIONS: usize = 4_096;
/// Maximum bytes of sent texts saved. The newest conversations come first.
const SENT_BYTES: usize = 16 * limits::BODY_BYTES;
/// Key of the text written while no conversation is open.
const HOME: &str = "home";

/// Saved state of one conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SavedChat {
    pub title: String,
    /// The conversation ID; empty before the first message.
    pub id: String,
    /// Number in the list; 0 while it has none.
    pub number: u32,
    /// When the newest message arrived. Unix time in milliseconds.
    pub latest_ms: u64,
    pub draft: String,
    /// ID of the message that the draft answers; empty if there is none.
    pub answers: String,
    /// Newest last.
    pub sent: Vec<String>,
    /// 0 if not muted.
    pub muted_until_ms: u64,
    pub unread_again: UnreadAgain,
}

/// Everything that is saved, by conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Memory {
    conversations: BTreeMap<String, SavedChat>,
    /// Others may not see that the user is online or writing.
    pub hides_presence: bool,
    /// The user does not want to see who is online or writing.
    pub ignores_presence: bool,
}

impl Memory {
    /// Numbers of the saved conversations.
    pub(crate) fn numbers(&self) -> impl Iterator<Item = u32> {
        self.conversations.values().map(|kept| kept.number)
    }

    /// Keeps texts that could not be sent. The Up key recalls them while no conversation is open.
    pub fn keep(&mut self, texts: Vec<String>) {
        self.conversations.entry(HOME.to_owned()).or_default().sent.extend(texts);
    }

    /// Drops the oldest entries, so that the file stays small. Drafts stay.
    fn trim(&mut self) {
        let mut order: Vec<_> = self.conversations.iter_mut().collect();
        order.sort_by_key(|(_, kept)| (kept.draft.is_empty(), Reverse(kept.latest_ms)));
        let gone: Vec<_> =
            order.iter().skip(CONVERSATIONS).map(|(key, _)| (*key).clone()).collect();
        let mut room = SENT_BYTES;
        for (_, kept) in order {
            let fits = kept.sent.iter().rev().take_while(|text| {
                let fits = text.len() <= room;
                room = if fits { room - text.len() } else { 0 };
                fits
            });
            let surplus = kept.sent.len() - fits.count();
            kept.sent.drain(..surplus);
        }
        gone.iter().for_each(|key| drop(self.conversations.remove(key)));
    }
}

/// The file of one user.
#[derive(Debug)]
pub(crate) struct MemoryFile {
    path: PathBuf,
    /// The content when this process last read or wrote it.
    known: Memory,
}

impl MemoryFile {
    /// Opens the file in a user's directory and reads it. A damaged file counts as empty.
    #[must_use]
    pub fn open(user_dir: &Path) -> (Self, Memory) {
        let path = user_dir.join("screen.json");
        let known = read(&path);
        (Self { path, known: known.clone() }, known)
    }

    /// Writes this process's changes, and keeps those that other windows made in the meantime.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(crate) fn save(&mut self, mut memory: Memory) -> io::Result<()> {
        memory.trim();
        if memory == self.known {
            return Ok(());
        }
        let lock = private(&self.path.with_extension("lock"))?;
        lock.lock()?;
        let mut all = read(&self.path);
        let keys = self.known.conversations.keys().chain(memory.conversations.keys());
        for key in keys {
            let old = self.known.conversations.get(key);
            let new = memory.conversations.get(key);
            match new {
                _ if old == new => {}
                Some(new) => drop(all.conversations.insert(key.clone(), new.clone())),
                None => drop(all.conversations.remove(key)),
            }
        }
        if memory.hides_presence != self.known.hides_presence {
            all.hides_presence = memory.hides_presence;
        }
        if memory.ignores_presence != self.known.ignores_presence {
            all.ignores_presence = memory.ignores_presence;
        }
        let new = self.path.with_extension("new");
        let mut file = private(&new)?;
        file.write_all(&serde_json::to_vec(&all)?)?;
        file.sync_data()?;
        fs::rename(&new, &self.path)?;
        self.known = memory;
        Ok(())
    }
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

/// A key for the conversation that stays the same after a restart.
fn key_of(chat: &Chat, me: Option<UserId>) -> Option<String> {
    match (chat.peer, &chat.wanted, chat.id) {
        (Some(peer), _, _) => Some(format!("user {peer}")),
        (None, Some(wanted), _) => Some(format!("name {}", wanted.name)),
        (None, None, Some(id)) => Some(format!("room {}/{id}", me?.cluster)),
        (None, None, None) => None,
    }
}

impl Model {
    /// Loads what earlier processes saved. Conversations with a draft are shown at once.
    pub fn restore(&mut self, memory: Memory) {
        self.memory = memory;
        if let Some(home) = self.memory.conversations.remove(HOME) {
            self.home = Editor::restored(&home.draft, home.sent);
        }
        let drafts = self.memory.conversations.iter().filter(|(_, kept)| !kept.draft.is_empty());
        let drafts: Vec<_> = drafts.map(|(key, _)| key.clone()).collect();
        for key in &drafts {
            self.revive(key);
        }
    }

    /// Shows the saved conversation with this recipient again, if there is one.
    pub(super) fn remembered(&mut self, to: &Recipient) -> Option<ChatKey> {
        let mut all = self.memory.conversations.iter();
        let found = match to {
            Recipient::Known(Target::Conversation(id)) => {
                let id = id.to_string();
                all.find(|(_, kept)| kept.id == id)
            }
            Recipient::Known(Target::User(user)) => {
                let name = format!("user {user}");
                all.find(|(key, _)| **key == name)
            }
            Recipient::Named(name) => all.find(|(_, kept)| kept.title == *name),
        };
        let key = found.map(|(key, _)| key.clone())?;
        self.revive(&key)
    }

    fn revive(&mut self, name: &str) -> Option<ChatKey> {
        let kept = self.memory.conversations.get(name)?;
        let id = u64::from_str_radix(&kept.id, 16).ok().map(ConversationId);
        let mut peer = None;
        let mut wanted = None;
        match name.split_once(' ')? {
            ("user", user) => peer = Some(parse_user(user)?),
            ("name", name) => {
                wanted =
                    Some(UnresolvedName { name: name.to_owned(), asked: false, missing: false });
            }
            _ if id.is_some() => {}
            _ => return None,
        }
        let title = kept.title.clone();
        let key = self.add(title);
        if let Some(chat) = self.chat_mut(key) {
            (chat.id, chat.peer, chat.wanted) = (id, peer, wanted);
        }
        self.recall_from(key, name);
        Some(key)
    }

    /// Restores the saved state of a conversation.
    pub(super) fn recall(&mut self, key: ChatKey) {
        let me = self.me;
        let name = self.chats.iter().find(|c| c.key == key).and_then(|chat| key_of(chat, me));
        if let Some(name) = name {
            self.recall_from(key, &name);
        }
    }

    fn recall_from(&mut self, key: ChatKey, name: &str) {
        let Some(kept) = self.memory.conversations.remove(name) else { return };
        let free = !self.chats.iter().any(|c| c.number == kept.number);
        let Some(chat) = self.chat_mut(key) else { return };
        if chat.number == 0 && free {
            chat.number = kept.number;
        }
        chat.latest_ms = chat.latest_ms.max(kept.latest_ms);
        (chat.muted_until_ms, chat.unread_again) = (kept.muted_until_ms, kept.unread_again);
        if chat.editor.is_empty() && chat.editor.history().is_empty() {
            chat.editor = Editor::restored(&kept.draft, kept.sent);
            chat.restore_reply(MessageId::parse(&kept.answers));
        }
    }

    /// Everything to be saved.
    #[must_use]
    pub(crate) fn memory(&self) -> Memory {
        let mut memory = self.memory.clone();
        let chats = self.chats.iter().filter(|c| !c.wanted.as_ref().is_some_and(|w| w.missing));
        let each = chats.filter_map(|chat| Some((key_of(chat, self.me)?, chat.kept())));
        memory.conversations.extend(each);
        let draft = self.home.draft();
        let sent = self.home.history().to_vec();
        if !draft.is_empty() || !sent.is_empty() {
            memory
                .conversations
                .insert(HOME.to_owned(), SavedChat { draft, sent, ..SavedChat::default() });
        }
        memory
    }

    /// Removes the texts of a deleted message from the history of every input, and from the file.
    pub(super) fn forget_sent(&mut self, texts: &[String]) {
        if texts.is_empty() {
            return;
        }
        let is_meant = |typed: &str| texts.iter().any(|text| has_sent(typed, text));
        let editors = self.chats.iter_mut().map(|chat| &mut chat.editor);
        editors.chain([&mut self.home]).for_each(|editor| editor.forget(is_meant));
        for kept in self.memory.conversations.values_mut() {
            kept.sent.retain(|typed| !is_meant(typed));
        }
        self.change();
    }

    /// Marks the state as unsaved.
    pub(super) fn change(&mut self) {
        let first = self.unsaved.map_or(self.now_ms, |(first, _)| first);
        self.unsaved = Some((first, self.now_ms));
    }

    /// Returns the state to save once typing has paused, and regularly while it goes on.
    pub(super) fn due(&mut self) -> Option<Memory> {
        let (first, last) = self.unsaved?;
        let now = self.now_ms;
        if now.saturating_sub(last) < PAUSE_MS && now.saturating_sub(first) < TYPING_MS {
            return None;
        }
        self.unsaved = None;
        Some(self.memory())
    }
}

/// Whether an entry of the input history has sent this text: alone, after a command such as `/msg`,
/// or as one of several parts.
fn has_sent(typed: &str, text: &str) -> bool {
    if !long::fits(typed) {
        let part = text.split_once('\n').filter(|_| bundle::part(text).is_some());
        return typed.contains(part.map_or(text, |(_, part)| part));
    }
    match unescaped(typed).trim().strip_suffix(text.trim()) {
        Some(before) => {
            before.is_empty() || is_command(typed) && before.ends_with(char::is_whitespace)
        }
        None => false,
    }
}

fn parse_user(text: &str) -> Option<UserId> {
    let (cluster, number) = text.split_once('/')?;
    Some(UserId { cluster: ClusterId::parse(cluster)?, number: number.parse().ok()? })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(draft: &str, latest_ms: u64, sent: &[&str]) -> SavedChat {
        let sent = sent.iter().map(|text| (*text).to_owned()).collect();
        SavedChat { draft: draft.into(), latest_ms, sent, ..SavedChat::default() }
    }

    fn memory(all: &[(&str, SavedChat)]) -> Memory {
        let conversations = all.iter().map(|(key, kept)| ((*key).to_owned(), kept.clone()));
        Memory { conversations: conversations.collect(), ..Memory::default() }
    }

    #[test]
    fn windows_keep_each_others_drafts() {
        let dir = tempfile::tempdir().unwrap();
        let (mut one, none) = MemoryFile::open(dir.path());
        assert_eq!(none, Memory::default());
        let bob = ("bob", kept("to bob", 1, &["hi"]));
        one.save(memory(std::slice::from_ref(&bob))).unwrap();
        let (mut other, seen) = MemoryFile::open(dir.path());
        assert_eq!(seen, memory(std::slice::from_ref(&bob)));
        let carol = ("carol", kept("to carol", 2, &[]));
        other.save(memory(&[bob.clone(), carol.clone()])).unwrap();
        // The first window sends its draft, and does not know of carol.
        let sent = ("bob", kept("", 3, &["hi", "to bob"]));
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
        file.save(super::tests::memory(&[("bob", kept("x", 1, &[]))])).unwrap();
        assert_eq!(MemoryFile::open(dir.path()).1.conversations.len(), 1);
    }

    #[test]
    fn old_texts_go_first_and_drafts_never() {
        let long = "x".repeat(SENT_BYTES / 2);
        let mut all = memory(&[
            ("old", kept("draft", 1, &["gone"])),
            ("new", kept("", 9, &["first", &long, &long])),
        ]);
        all.trim();
        assert_eq!(all.conversations["old"].draft, "draft");
        assert_eq!(all.conversations["new"].sent.len() + all.conversations["old"].sent.len(), 2);
    }
}
