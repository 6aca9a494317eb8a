//! Converts between the model and the state that is saved for the next start.

use super::conversation::UnresolvedName;
use super::conversation::tray::Tray;
use super::memory::{HOME, Memory, SavedChat};
use super::{Answered, Chat, ChatKey, Model};
use crate::chat::text::{bundle, long};
use crate::editor::{Editor, is_command, unescaped};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, UserId};
use rustchat_client_core::Recipient;
use std::collections::BTreeMap;

/// A key for the conversation that stays the same after a restart.
fn key_of(chat: &Chat, me: Option<UserId>) -> Option<String> {
    match (chat.peer, &chat.unresolved, chat.id) {
        (Some(peer), _, _) => Some(format!("user {peer}")),
        (None, Some(unresolved), _) => Some(format!("name {}", unresolved.name)),
        (None, None, Some(id)) => Some(format!("room {}/{id}", me?.cluster)),
        (None, None, None) => None,
    }
}

impl Model {
    /// Loads what earlier processes saved. Conversations with a draft are shown at once.
    pub(crate) fn restore(&mut self, memory: Memory) {
        self.saved.restored = memory.clone();
        self.load(memory);
    }

    fn load(&mut self, memory: Memory) {
        self.saved.memory = Memory { namesakes: BTreeMap::new(), ..memory };
        if let Some(home) = self.saved.memory.conversations.remove(HOME) {
            let draft =
                if self.input.home.is_empty() { home.draft } else { self.input.home.draft() };
            self.input.home = Editor::restored(&draft, home.sent);
        }
        let listed: Vec<_> = self.chats.iter().map(|chat| chat.key).collect();
        listed.into_iter().for_each(|key| self.recall(key));
        let drafts = self.saved.memory.conversations.iter().filter(|(_, saved)| saved.has_draft());
        let drafts: Vec<_> = drafts.map(|(key, _)| key.clone()).collect();
        for key in &drafts {
            self.revive(key);
        }
    }

    /// Replaces the restored state if it is that of another user with the same name.
    pub(super) fn take_memory_of(&mut self, me: UserId) {
        let mut restored = std::mem::take(&mut self.saved.restored);
        self.saved.memory.user = me.to_string();
        let Some(other) = parse_user(&restored.user).filter(|user| *user != me) else { return };
        self.chats.retain(|chat| {
            let key = key_of(chat, Some(other));
            if key.is_none_or(|key| !restored.conversations.contains_key(&key)) {
                return true;
            }
            chat.draft.editor = Editor::default();
            chat.draft.intent = None;
            chat.draft.tray = Tray::default();
            chat.room.is_some() || !chat.own.pending.is_empty()
        });
        self.chats.forget_previous();
        if let Some(home) = restored.conversations.get(HOME) {
            let text = self.input.home.draft();
            let typed = text.strip_prefix(home.draft.trim_end_matches('\n')).unwrap_or(&text);
            self.input.home = Editor::restored(typed, Vec::new());
        }
        restored.switch_to(&self.saved.memory.user);
        self.load(restored);
        self.mark_unsaved();
    }

    /// Shows the saved conversation with this recipient again, if there is one.
    pub(super) fn remembered(&mut self, to: &Recipient) -> Option<ChatKey> {
        let mut all = self.saved.memory.conversations.iter();
        let found = match to {
            Recipient::Known(Target::Conversation(id)) => {
                let text = id.to_string();
                all.find(|(_, saved)| saved.id == text || saved.former_id == Some(id.0))
            }
            Recipient::Known(Target::User(user)) => {
                let name = format!("user {user}");
                all.find(|(key, _)| **key == name)
            }
            Recipient::Named(name) => all.find(|(_, saved)| saved.title == *name),
        };
        let key = found.map(|(key, _)| key.clone())?;
        self.revive(&key)
    }

    fn revive(&mut self, name: &str) -> Option<ChatKey> {
        let saved = self.saved.memory.conversations.get(name)?;
        let id = u64::from_str_radix(&saved.id, 16).ok().map(ConversationId);
        let mut peer = None;
        let mut unresolved = None;
        match name.split_once(' ')? {
            ("user", user) => peer = Some(parse_user(user)?),
            ("name", name) => unresolved = Some(UnresolvedName::new(name)),
            _ if id.is_some() => {}
            _ => return None,
        }
        let chat = self.chats.add(saved.title.clone());
        chat.id = id;
        chat.peer = peer;
        chat.unresolved = unresolved;
        let key = chat.key;
        self.recall_from(key, name);
        Some(key)
    }

    /// Restores the saved state of a conversation.
    pub(crate) fn recall(&mut self, key: ChatKey) {
        let me = self.me;
        let name = self.chats.by_key(key).and_then(|chat| key_of(chat, me));
        if let Some(name) = name {
            self.recall_from(key, &name);
        }
    }

    fn recall_from(&mut self, key: ChatKey, name: &str) {
        let Some(saved) = self.saved.memory.conversations.remove(name) else { return };
        let Some(chat) = self.chats.by_key_mut(key) else { return };
        chat.former_id = chat.former_id.or(saved.former_id.map(ConversationId));
        chat.draft.tray.append(saved.tray);
        chat.attention
            .seen
            .add(saved.seen_mentions.into_iter().filter(|seq| *seq > chat.read.upto));
        if !chat.attention.has_details {
            saved.unread_mentions.into_iter().for_each(|seq| chat.attention.guess_mention(seq));
            chat.attention.synced_mute_ms = saved.synced_mute_ms;
            chat.listing.favourite.on_reported(saved.starred_on_servers, self.now_ms);
        }
        if saved.starred != saved.starred_on_servers {
            chat.listing.favourite.set(saved.starred);
        }
        chat.listing.is_closed = saved.closed;
        chat.listing.latest_ms = chat.listing.latest_ms.max(saved.latest_ms);
        chat.attention.muted_until_ms = saved.muted_until_ms;
        if saved.unread_again.count > 0 {
            chat.read.mark.set(saved.unread_again);
        }
        if chat.draft.editor.is_empty() && chat.draft.editor.history().is_empty() {
            chat.draft.editor = Editor::restored(&saved.draft, saved.sent);
            chat.draft.restore_reply(Answered::parse(&saved.answers, saved.is_unquoted));
        }
    }

    /// The conversation that an earlier process had open last, once it is known.
    pub(crate) fn last_open(&self) -> Option<&Chat> {
        let open = &self.saved.memory.open;
        self.chats.iter().find(|chat| key_of(chat, self.me).as_ref() == Some(open))
    }

    /// Everything to be saved.
    pub(crate) fn memory(&self) -> Memory {
        let mut memory = self.saved.memory.clone();
        let chats =
            self.chats.iter().filter(|chat| !chat.is_missing() || !chat.draft.tray.is_empty());
        // Without a server the user may stay unknown, and the keys of rooms need the cluster.
        let me = self.me.or_else(|| parse_user(&memory.user));
        let each = chats.filter_map(|chat| Some((key_of(chat, me)?, chat.saved())));
        memory.conversations.extend(each);
        if let Some(open) = self.chats.current().and_then(|chat| key_of(chat, self.me)) {
            memory.open = open;
        }
        // A group that has not arrived has no key, so its text is kept in the first screen's input.
        // Texts for different recipients must not be joined: all but one go into the history.
        let new_groups = self.chats.iter().filter_map(Chat::new_group_draft);
        let mut drafts = new_groups.chain([self.input.home.draft()]).filter(|it| !it.is_empty());
        let draft = drafts.next().unwrap_or_default();
        let sent: Vec<_> = self.input.home.history().iter().cloned().chain(drafts).collect();
        if !draft.is_empty() || !sent.is_empty() {
            memory
                .conversations
                .insert(HOME.to_owned(), SavedChat { draft, sent, ..SavedChat::default() });
        }
        memory
    }

    /// Removes the texts of a deleted message from the history of every input, and from the file.
    pub(crate) fn forget_sent(&mut self, texts: &[String]) {
        if texts.is_empty() {
            return;
        }
        let is_meant = |typed: &str| texts.iter().any(|text| has_sent(typed, text));
        let editors = self.chats.iter_mut().map(|chat| &mut chat.draft.editor);
        editors.chain([&mut self.input.home]).for_each(|editor| editor.forget(is_meant));
        for saved in self.saved.memory.conversations.values_mut() {
            saved.sent.retain(|typed| !is_meant(typed));
        }
        self.mark_unsaved();
    }

    pub(crate) fn mark_unsaved(&mut self) {
        self.saved.on_change(self.now_ms);
    }
}

/// Whether an entry of the input history has sent this text: alone, after a command such as `/msg`,
/// or as one of several parts.
fn has_sent(typed: &str, text: &str) -> bool {
    if !long::fits(typed) {
        let part = bundle::part(text).and_then(|_| text.split_once('\n'));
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

impl Chat {
    /// The state to save for the next start.
    fn saved(&self) -> SavedChat {
        let (draft, answered) = self.draft.saved();
        // The next start opens no thread, so the draft must remember it.
        let thread = if draft.is_empty() { None } else { self.viewport.thread.as_ref() };
        let (answers, is_unquoted) =
            Answered::fields(answered.or(thread.map(|it| Answered::Thread(it.root))));
        let favourite = &self.listing.favourite;
        SavedChat {
            title: self.title.clone(),
            id: self.id.map(|id| id.to_string()).unwrap_or_default(),
            former_id: self.former_id.map(|id| id.0),
            starred: favourite.get(),
            starred_on_servers: favourite.unsent().map_or(favourite.get(), |on| !on),
            closed: self.listing.is_closed,
            latest_ms: self.listing.latest_ms,
            draft,
            tray: self.draft.tray.saved(),
            answers,
            is_unquoted,
            sent: self.draft.editor.history().to_vec(),
            muted_until_ms: self.attention.muted_until_ms,
            synced_mute_ms: self.attention.synced_mute_ms,
            unread_again: self.read.mark.unsent().unwrap_or_default(),
            unread_mentions: self.unread_mentions().collect(),
            seen_mentions: self.attention.seen.unsent().iter().copied().collect(),
        }
    }
}
