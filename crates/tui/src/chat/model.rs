//! The state of the chat screen: conversations, input and connection.

pub use super::conversation::Chat;
pub(crate) use super::conversation::{
    ChatKey, Content, Message, MessageState, Notice, Pending, Reach, Scroll, UnresolvedName,
};

use super::choice::Choice;
use super::intent::Intent;
use super::jump::Jump;
use super::lines::LineCache;
use super::list::{Entry, List};
use super::memory::Memory;
use super::queue::Waiting;
use super::search::Search;
use super::settings::Settings;
use super::status::Outage;
use crate::editor::Editor;
use jiff::tz::TimeZone;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_client::{Connection, Presence, Recipient, Via};
use rustchat_wire::message::{ClusterState, Member};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The end of a conversation counts as read after being visible for this long.
const SEEN_MS: u64 = 1_500;
/// Conversations get their numbers at login, or after this time without one.
const NUMBERS_MS: u64 = 2_000;
/// Where the terminal reports no focus, a key press counts as presence for this long.
const PRESENT_MS: u64 = 60_000;
/// How long a hint or an error is shown.
const FLASH_MS: u64 = 8_000;

/// A temporary hint or error below the messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatusMessage {
    pub text: String,
    /// An error stays until it expires; a hint also disappears with the next key.
    pub error: bool,
    /// Unix time in milliseconds.
    pub until_ms: u64,
}

/// Why a text needs a second Enter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Confirmation {
    /// It may be a mistyped command.
    Command,
    /// It is too long for one message.
    Long,
    /// The user would need an invitation to come back.
    Leave,
    /// It deletes a message for everybody, or discards an unsent one.
    Delete,
}

/// Everything the chat screen shows.
#[derive(Debug)]
pub struct Model {
    pub name: String,
    /// The user's ID; known from the first conversation or login on.
    pub me: Option<UserId>,
    /// The local clock: Unix time in milliseconds.
    pub now_ms: u64,
    pub zone: TimeZone,
    /// Columns and rows of the terminal.
    pub size: (u16, u16),
    /// The user's editor has the terminal, and nothing is drawn.
    pub is_composing: bool,
    /// Lines of the messages shown last.
    pub lines: LineCache,
    pub connection: Connection,
    /// Why messages wait; `None` while they do not.
    pub outage: Option<Outage>,
    /// The next value of `outage`, and since when it applies. It is shown once it has lasted long
    /// enough.
    pub pending_outage: Option<(Option<Outage>, u64)>,
    /// When the connection was last up. Unix time in milliseconds.
    pub offline_ms: u64,
    /// When a server last reported the state of the cluster.
    pub heard_ms: u64,
    /// Why the last connection attempt failed, for `/status`.
    pub why: String,
    /// Node ID of the current or last server; `None` before the first login.
    pub node_id: Option<u32>,
    /// Address of that server.
    pub server: String,
    pub cluster_name: String,
    /// For a guest: the server of another cluster that relays the connection.
    pub via: Option<Via>,
    /// The last reported state of the cluster.
    pub cluster: Option<ClusterState>,
    /// Who else is online and who is writing.
    pub presence: Presence,
    /// When the connection or the leader was lost, to report how long the failover took.
    pub lost_at_ms: Option<u64>,
    /// In the order of the list.
    pub chats: Vec<Chat>,
    pub open: Option<ChatKey>,
    /// The conversation that was open before.
    pub last: Option<ChatKey>,
    /// The input while no conversation is open.
    pub home: Editor,
    /// The draft that a command replaced in plain mode: its conversation, its text and the message
    /// that it answers.
    pub aside: Option<(Option<ChatKey>, String, Option<Intent>)>,
    /// The text cut last, from any conversation.
    pub cut: String,
    pub flash: Option<StatusMessage>,
    /// The message to go to once it is loaded.
    pub jump: Option<Jump>,
    /// First visible line of the help; `None` while it is closed.
    pub help: Option<u16>,
    /// The open list of words for the input.
    pub choice: Option<Choice>,
    /// The open list of rooms, members, conversations or waiting messages.
    pub list: Option<List>,
    /// The messages that `/queue` listed last. Their numbers stay valid while others are sent.
    pub queue_listed: Vec<Waiting>,
    pub search: Search,
    /// Rooms for a user without conversations; `None` until they were requested.
    pub offers: Option<Vec<Entry>>,
    /// Whether the terminal has focus; `None` if it never reported that.
    pub focus: Option<bool>,
    pub key_at_ms: u64,
    /// Until when a second Ctrl+C quits.
    pub quit_until_ms: u64,
    /// The open question, and what it is about. Only the next key or line can answer it.
    pub confirmation: Option<(Confirmation, String)>,
    /// The conversation whose end is in view, and since when.
    pub viewing: Option<(ChatKey, u64)>,
    /// A key was pressed in the open conversation since the last [`super::update::settle`].
    pub touched: bool,
    /// State saved by earlier processes that no conversation has taken over yet.
    pub memory: Memory,
    /// Times of the first and the last change since the state was last saved.
    pub unsaved: Option<(u64, u64)>,
    /// Keys and commands change these until the program ends.
    pub settings: Settings,
    /// Only lines are written, one for each event, instead of a screen.
    pub is_plain: bool,
    /// The title set on the terminal; empty if its original title is shown.
    pub title: String,
    /// Since when a notification is pending.
    pub notify_pending_ms: Option<u64>,
    /// Time of the last notification.
    pub notified_ms: u64,
    started_ms: u64,
    pub(super) next_key: u32,
}

impl Model {
    #[must_use]
    pub fn new(name: String, zone: TimeZone, size: (u16, u16), now_ms: u64) -> Self {
        Self {
            name,
            me: None,
            now_ms,
            zone,
            size,
            is_composing: false,
            lines: LineCache::default(),
            connection: Connection::Discovering,
            outage: Some(Outage::Looking),
            pending_outage: None,
            offline_ms: now_ms,
            heard_ms: 0,
            why: String::new(),
            node_id: None,
            server: String::new(),
            cluster_name: String::new(),
            via: None,
            cluster: None,
            presence: Presence::default(),
            lost_at_ms: None,
            chats: Vec::new(),
            open: None,
            last: None,
            home: Editor::default(),
            aside: None,
            cut: String::new(),
            flash: None,
            jump: None,
            help: None,
            choice: None,
            list: None,
            queue_listed: Vec::new(),
            search: Search::default(),
            offers: None,
            focus: None,
            // Starting the program counts as a key press.
            key_at_ms: now_ms,
            quit_until_ms: 0,
            confirmation: None,
            viewing: None,
            touched: false,
            memory: Memory::default(),
            unsaved: None,
            settings: Settings::default(),
            is_plain: false,
            title: String::new(),
            notify_pending_ms: None,
            notified_ms: 0,
            started_ms: now_ms,
            next_key: 0,
        }
    }

    /// Sets the user's ID, and recomputes what depends on it.
    pub(super) fn identify(&mut self, me: UserId) {
        if self.me == Some(me) {
            return;
        }
        self.me = Some(me);
        self.chats.iter_mut().for_each(|chat| chat.identify(me));
        // The key of a room's saved state depends on the user's cluster.
        let rooms = self.chats.iter().filter(|chat| chat.room.is_some()).map(|chat| chat.key);
        rooms.collect::<Vec<_>>().into_iter().for_each(|key| self.recall(key));
    }

    #[must_use]
    pub fn current(&self) -> Option<&Chat> {
        self.open.and_then(|key| self.chats.iter().find(|c| c.key == key))
    }

    pub(crate) fn current_mut(&mut self) -> Option<&mut Chat> {
        let key = self.open?;
        self.chat_mut(key)
    }

    pub(super) fn chat_mut(&mut self, key: ChatKey) -> Option<&mut Chat> {
        self.chats.iter_mut().find(|c| c.key == key)
    }

    pub(super) fn by_id(&mut self, id: ConversationId) -> Option<&mut Chat> {
        self.chats.iter_mut().find(|c| c.id == Some(id))
    }

    /// The conversation for messages to this recipient. Adds one if there is none.
    pub(super) fn chat_for(&mut self, to: &Recipient) -> ChatKey {
        let found = match to {
            Recipient::Known(Target::Conversation(id)) => self.by_id(*id).map(|chat| chat.key),
            Recipient::Known(Target::User(peer)) => {
                self.chats.iter().find(|c| c.peer == Some(*peer)).map(|chat| chat.key)
            }
            Recipient::Named(name) => self.by_name(name),
        };
        if let Some(key) = found.or_else(|| self.remembered(to)) {
            return key;
        }
        match to {
            Recipient::Known(Target::Conversation(id)) => self.add_untitled(*id),
            Recipient::Known(Target::User(peer)) => {
                let key = self.add(format!("user {}", peer.number));
                if let Some(chat) = self.chat_mut(key) {
                    chat.peer = Some(*peer);
                }
                key
            }
            Recipient::Named(name) => {
                let key = self.add(name.clone());
                if let Some(chat) = self.chat_mut(key) {
                    let name = name.clone();
                    chat.wanted = Some(UnresolvedName { name, asked: false, missing: false });
                }
                key
            }
        }
    }

    /// The conversation for a name that the user has typed. Servers report renames only for the
    /// conversations that they list, so for any other the name is looked up again.
    pub(super) fn chat_named(&mut self, name: &str) -> ChatKey {
        let key = self.chat_for(&Recipient::Named(name.to_owned()));
        let is_ready = self.ready();
        if let Some(chat) =
            self.chat_mut(key).filter(|chat| chat.is_empty() && chat.wanted.is_none())
            && (chat.members.is_empty() && chat.room.is_none())
            && (is_ready || chat.id.is_none())
        {
            (chat.id, chat.peer) = (None, None);
            chat.wanted =
                Some(UnresolvedName { name: name.to_owned(), asked: false, missing: false });
        }
        key
    }

    /// Adds a conversation of which only the ID is known.
    pub(super) fn add_untitled(&mut self, id: ConversationId) -> ChatKey {
        let key = self.add("…".to_owned());
        if let Some(chat) = self.chat_mut(key) {
            (chat.id, chat.untitled) = (Some(id), true);
        }
        key
    }

    /// The room of this name (with the `#`), or the direct conversation with the user.
    fn by_name(&self, name: &str) -> Option<ChatKey> {
        let is = |c: &&Chat| match (&c.wanted, c.peer) {
            (Some(wanted), _) => wanted.name == name,
            (None, Some(peer)) => {
                c.name_of(peer) == name || c.members.is_empty() && c.title == name
            }
            (None, None) => name.starts_with('#') && c.title == name,
        };
        // The name of a conversation that no server lists may be out of date.
        let is_listed = |c: &Chat| c.is_joined() && (c.room.is_some() || !c.members.is_empty());
        self.chats.iter().filter(is).min_by_key(|chat| !is_listed(chat)).map(|chat| chat.key)
    }

    pub(super) fn add(&mut self, title: String) -> ChatKey {
        let key = ChatKey(self.next_key);
        self.next_key += 1;
        self.chats.push(Chat::new(key, title));
        key
    }

    /// Merges a conversation that was started by name into the existing one with the same user.
    pub(super) fn merge(&mut self, from: ChatKey, into: ChatKey) {
        let Some(at) = self.chats.iter().position(|c| c.key == from).filter(|_| from != into)
        else {
            return;
        };
        let from = self.chats.remove(at);
        let is_open = self.open == Some(from.key);
        let Some(chat) = self.chat_mut(into) else { return };
        if is_open {
            // The merged draft must not become part of an edit in progress.
            chat.cancel_change();
        }
        chat.pending.extend(from.pending);
        if chat.editor.is_empty() {
            chat.editor = from.editor;
        } else if !from.editor.is_empty() {
            chat.editor.set(&format!("{}\n{}", chat.editor.text(), from.editor.text()));
        }
        for slot in [&mut self.open, &mut self.last] {
            *slot = slot.map(|key| if key == from.key { into } else { key });
        }
    }

    /// Sorts the newest conversations first, and gives new ones a number, which never changes.
    pub(super) fn arrange(&mut self) {
        // Without a time, the later ID is the newer conversation.
        let unnumbered = |c: &Chat| (c.number == 0, c.number, Reverse(c.id));
        self.chats.sort_by_key(|c| (Reverse(c.latest_ms), unnumbered(c), c.key));
        let known = |c: &Chat| c.peer.is_some() || c.room.is_some() || !c.members.is_empty();
        let early =
            self.node_id.is_none() && self.now_ms.saturating_sub(self.started_ms) < NUMBERS_MS;
        if early || !self.chats.iter().any(|c| c.number == 0 && known(c)) {
            return;
        }
        let mut taken: BTreeSet<u32> = self.memory.numbers().collect();
        taken.extend(self.chats.iter().map(|c| c.number));
        let mut free = (1..).filter(|n| !taken.contains(n));
        for chat in self.chats.iter_mut().filter(|c| c.number == 0 && known(c)) {
            chat.number = free.next().unwrap_or(0);
        }
        self.change();
    }

    /// The input of the open conversation, or of the search.
    #[must_use]
    pub(crate) fn editor(&self) -> &Editor {
        if self.search.is_open {
            return &self.search.query;
        }
        self.current().map_or(&self.home, |chat| &chat.editor)
    }

    pub(super) fn editor_mut(&mut self) -> (&mut Editor, &mut String) {
        if self.search.is_open {
            return (&mut self.search.query, &mut self.cut);
        }
        let open = self.open;
        let chat = self.chats.iter_mut().find(|c| Some(c.key) == open);
        (chat.map_or(&mut self.home, |chat| &mut chat.editor), &mut self.cut)
    }

    /// Unread messages that match the user's notification settings, in all conversations.
    #[must_use]
    pub fn unread(&self) -> u64 {
        self.chats.iter().map(Chat::alerts).sum()
    }

    /// Counts of own messages in all conversations: those that wait, and those that failed.
    #[must_use]
    pub fn waiting(&self) -> (usize, usize) {
        let add = |a: (usize, usize), b: (usize, usize)| (a.0 + b.0, a.1 + b.1);
        self.chats.iter().map(Chat::waiting).fold((0, 0), add)
    }

    /// Whether somebody is at the screen, judged by focus or the last key.
    #[must_use]
    pub(crate) fn watched(&self) -> bool {
        self.focus.unwrap_or(self.now_ms.saturating_sub(self.key_at_ms) < PRESENT_MS)
    }

    /// Whether the end of this conversation counts as read: it was in view for long enough, or a
    /// key was pressed there.
    #[must_use]
    pub(crate) fn has_seen(&self, key: ChatKey) -> bool {
        let long = |since: u64| self.now_ms.saturating_sub(since) >= SEEN_MS;
        self.viewing.is_some_and(|(at, since)| at == key && long(since))
    }

    /// Whether the client is logged in.
    #[must_use]
    pub const fn ready(&self) -> bool {
        matches!(self.connection, Connection::Ready { .. })
    }

    pub(super) fn show_info(&mut self, text: impl Into<String>) {
        self.show(text.into(), false, FLASH_MS);
    }

    pub(super) fn show_error(&mut self, text: impl Into<String>) {
        self.show(text.into(), true, FLASH_MS);
    }

    pub(super) fn show(&mut self, text: String, error: bool, for_ms: u64) {
        self.flash = Some(StatusMessage { text, error, until_ms: self.now_ms + for_ms });
    }
}

/// The title of a direct conversation: the other member's name.
#[must_use]
pub(crate) fn title(members: &[Member], me: Option<UserId>) -> String {
    let other = members.iter().find(|m| Some(m.user) != me);
    match (other, members.first()) {
        (Some(other), _) => other.name.clone(),
        (None, Some(me)) => format!("{} (you)", me.name),
        (None, None) => "nobody".to_owned(),
    }
}
