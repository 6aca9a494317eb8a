//! All conversations of the screen, and which of them is open.

use super::conversation::own::UnsentCounts;
use super::conversation::{Chat, ChatKey};
use rustchat_chat::ids::ConversationId;
use rustchat_client_core::{AllDetails, DetailsUpdate};
use rustchat_wire::message::Details;
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

/// The parts of the list of conversations, from top to bottom.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Section {
    Favourites,
    Rooms,
    People,
}

impl Chat {
    pub(crate) fn section(&self) -> Section {
        match (self.listing.favourite.get(), self.title.starts_with('#')) {
            (true, _) => Section::Favourites,
            (false, true) => Section::Rooms,
            (false, false) => Section::People,
        }
    }
}

/// Keys are never used twice, and a conversation that is removed is neither open nor previous.
#[derive(Debug, Default)]
pub(crate) struct Chats {
    /// In the order of the list.
    all: Vec<Chat>,
    open: Option<ChatKey>,
    /// The conversation that was open before.
    previous: Option<ChatKey>,
    /// `None` until a server that reports details has answered.
    details: AllDetails,
    next_key: u32,
}

impl Chats {
    pub(crate) fn by_key(&self, key: ChatKey) -> Option<&Chat> {
        self.all.iter().find(|chat| chat.key == key)
    }

    pub(crate) fn by_key_mut(&mut self, key: ChatKey) -> Option<&mut Chat> {
        self.all.iter_mut().find(|chat| chat.key == key)
    }

    pub(crate) fn by_id(&self, id: ConversationId) -> Option<&Chat> {
        self.all.iter().find(|chat| chat.id == Some(id))
    }

    pub(crate) fn by_id_mut(&mut self, id: ConversationId) -> Option<&mut Chat> {
        self.all.iter_mut().find(|chat| chat.id == Some(id))
    }

    pub(crate) fn current(&self) -> Option<&Chat> {
        self.by_key(self.open?)
    }

    pub(crate) fn current_mut(&mut self) -> Option<&mut Chat> {
        self.by_key_mut(self.open?)
    }

    pub(crate) const fn open_key(&self) -> Option<ChatKey> {
        self.open
    }

    pub(crate) fn is_open(&self, key: ChatKey) -> bool {
        self.open == Some(key)
    }

    pub(crate) const fn previous(&self) -> Option<ChatKey> {
        self.previous
    }

    pub(super) const fn forget_previous(&mut self) {
        self.previous = None;
    }

    pub(crate) const fn switch_to(&mut self, key: Option<ChatKey>) {
        self.previous = self.open;
        self.open = key;
    }

    /// Unlike [`Chats::switch_to`], this keeps the previous conversation.
    pub(crate) const fn return_to(&mut self, key: Option<ChatKey>) {
        self.open = key;
    }

    pub(crate) fn add(&mut self, title: String) -> &mut Chat {
        let at = self.all.len();
        self.all.push(Chat { key: ChatKey(self.next_key), title, ..Chat::default() });
        self.next_key += 1;
        &mut self.all[at]
    }

    /// Adds a conversation of which only the ID is known.
    pub(crate) fn add_untitled(&mut self, id: ConversationId) -> ChatKey {
        let chat = self.add("…".to_owned());
        chat.id = Some(id);
        chat.listing.is_untitled = true;
        chat.key
    }

    pub(crate) fn retain(&mut self, keep: impl FnMut(&mut Chat) -> bool) {
        self.all.retain_mut(keep);
        self.open = self.open.filter(|key| self.by_key(*key).is_some());
        self.previous = self.previous.filter(|key| self.by_key(*key).is_some());
    }

    /// The room of this name (with the `#`), or the direct conversation with the user.
    pub(super) fn by_name(&self, name: &str) -> Option<ChatKey> {
        let is = |c: &&Chat| match (&c.unresolved, c.peer) {
            (Some(unresolved), _) => unresolved.name == name,
            (None, Some(peer)) => {
                c.roster.name_of(peer) == name || c.roster.members.is_empty() && c.title == name
            }
            (None, None) => name.starts_with('#') && c.name() == name,
        };
        // The name of a conversation that no server lists may be out of date.
        let is_listed =
            |c: &Chat| c.is_joined() && (c.room.is_some() || !c.roster.members.is_empty());
        self.all.iter().filter(is).min_by_key(|chat| !is_listed(chat)).map(|chat| chat.key)
    }

    /// Merges a conversation that was started by name into the existing one with the same user.
    pub(crate) fn merge(&mut self, from: ChatKey, into: ChatKey) {
        if from == into {
            return;
        }
        let Some(at) = self.all.iter().position(|c| c.key == from) else {
            return;
        };
        let from = self.all.remove(at);
        let is_open = self.open == Some(from.key);
        let Some(chat) = self.by_key_mut(into) else { return };
        if is_open {
            // The merged draft must not become part of an edit in progress.
            chat.draft.cancel_change();
        }
        chat.own.pending.extend(from.own.pending);
        chat.draft.append(from.draft);
        for slot in [&mut self.open, &mut self.previous] {
            *slot = slot.map(|key| if key == from.key { into } else { key });
        }
    }

    /// Sorts the conversations by section and name, so that messages never move one.
    pub(crate) fn arrange(&mut self) {
        for chat in self.all.iter_mut().filter(|chat| chat.listing.is_closed) {
            chat.listing.is_closed =
                chat.unread() == 0 && chat.own.pending.is_empty() && Some(chat.key) != self.open;
        }
        let order = |chat: &Chat| (chat.listing.is_closed, chat.section());
        self.all.sort_by(|a, b| (order(a), &a.title).cmp(&(order(b), &b.title)));
    }

    /// The conversations of the list.
    pub(crate) fn listed(&self) -> &[Chat] {
        &self.all
            [..self.all.iter().rposition(|chat| !chat.listing.is_closed).map_or(0, |at| at + 1)]
    }

    /// The conversation at this position of the list, from 1.
    pub(crate) fn nth(&self, number: usize) -> Option<&Chat> {
        self.listed().get(number.checked_sub(1)?)
    }

    /// Unread messages that match the user's notification settings, in all conversations.
    pub(crate) fn unread(&self) -> u64 {
        self.all.iter().map(Chat::alerts).sum()
    }

    /// Own messages in all conversations that are not committed.
    pub(crate) fn unsent(&self) -> UnsentCounts {
        let add = |a: UnsentCounts, b: UnsentCounts| UnsentCounts {
            waiting: a.waiting + b.waiting,
            failed: a.failed + b.failed,
        };
        self.all.iter().map(Chat::unsent).fold(UnsentCounts::default(), add)
    }

    pub(crate) const fn details(&self) -> Option<&BTreeMap<ConversationId, Details>> {
        self.details.as_ref()
    }

    /// Returns the conversations whose details have changed.
    pub(crate) fn update_details(&mut self, update: DetailsUpdate, now_ms: u64) -> Vec<ChatKey> {
        let before = self.details.clone();
        update.apply_to(&mut self.details);
        let differs =
            |id| before.as_ref().map(|all| all.get(&id)) != self.details().map(|all| all.get(&id));
        let changed = self.all.iter().filter(|chat| chat.id.is_some_and(differs));
        let changed: Vec<_> = changed.map(|chat| chat.key).collect();
        changed.iter().for_each(|key| self.apply_details(*key, now_ms));
        changed
    }

    /// Applies the details that the server has sent for this conversation.
    pub(crate) fn apply_details(&mut self, key: ChatKey, now_ms: u64) {
        let Some(chat) = self.all.iter_mut().find(|chat| chat.key == key) else { return };
        chat.attention.has_details = self.details.is_some();
        if let Some((all, id)) = self.details.as_ref().zip(chat.id) {
            chat.set_details(all.get(&id).unwrap_or(&Details::default()), now_ms);
        }
    }
}

impl Deref for Chats {
    type Target = [Chat];

    fn deref(&self) -> &[Chat] {
        &self.all
    }
}

impl DerefMut for Chats {
    fn deref_mut(&mut self) -> &mut [Chat] {
        &mut self.all
    }
}
