//! The state of the chat screen, and the rules that keep it consistent. It imports nothing from
//! `input`, `view` or `effects`.

pub(super) mod activity;
pub(super) mod attention;
pub(super) mod bundles;
pub(super) mod commands;
mod conversation;
mod edits;
pub(super) mod export;
pub(super) mod files;
pub(super) mod filter;
pub(super) mod intent;
pub(super) mod letters;
pub(super) mod list;
pub(super) mod loaded;
mod loading;
pub(super) mod memory;
mod message;
pub(super) mod message_keys;
pub(super) mod network;
pub(super) mod notices;
pub(super) mod outage;
pub(super) mod overlay;
pub(super) mod pager;
mod pages;
mod parts;
pub(super) mod people;
mod recall;
pub(super) mod room;
pub(super) mod runs;
pub(super) mod search;
pub(super) mod selection;
pub(super) mod targets;
mod thread;
pub(super) mod timers;
pub(super) mod tray;
pub(super) mod unread;
pub(super) mod viewer;

pub(crate) use conversation::Chat;
pub(crate) use message::{At, Change, Content, Message, MessageState, Pending, Reach};
pub(crate) use parts::{
    ChatKey, Intent, IntentKind, Notice, Notified, PageRequest, QuoteRequest, RetentionCheck,
    Scroll, Selection, UnreadLine, UnresolvedName, UnsentCounts,
};

use super::settings::{Graphics, Settings};
use super::text::lines::LineCache;
use crate::editor::Editor;
use activity::{Activity, Notifier};
use files::Download;
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use letters::Letters;
use list::{Entry, QueuedMessage, SidebarScroll};
use memory::Memory;
use network::Network;
use overlay::{Layer, Overlays};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, UserId};
use rustchat_client_core::{
    Connection, Details, LocalId, Person, Presence, Recipient, WaitingFile,
};
use search::Search;
use std::collections::BTreeMap;

/// How long a hint or an error is shown.
const FLASH_MS: u64 = 8_000;

/// A message that is shown as soon as it is loaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Jump {
    pub chat: ChatKey,
    pub seq: Seq,
}

/// A temporary hint or error below the messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StatusMessage {
    pub text: String,
    /// An error stays until it expires; a hint also disappears with the next key.
    pub error: bool,
    /// Unix time in milliseconds.
    pub until_ms: u64,
}

/// The draft that a command replaced in plain mode.
#[derive(Debug)]
pub(crate) struct SetAside {
    pub chat: Option<ChatKey>,
    pub draft: String,
    pub intent: Option<Intent>,
}

/// The times of the first and the last change since the state was last saved.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Unsaved {
    first_ms: u64,
    last_ms: u64,
}

/// Everything the chat screen shows.
#[derive(Debug)]
pub(crate) struct Model {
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
    pub network: Network,
    /// Who else is online and who is writing.
    pub presence: Presence,
    /// The cluster's users; empty until a server that has a directory has answered.
    pub people: BTreeMap<UserId, Person>,
    /// `None` until a server that reports details has answered.
    pub details: Option<BTreeMap<ConversationId, Details>>,
    /// In the order of the list.
    pub chats: Vec<Chat>,
    pub sidebar: SidebarScroll,
    pub open: Option<ChatKey>,
    /// The conversation that was open before.
    pub last: Option<ChatKey>,
    /// The input while no conversation is open.
    pub home: Editor,
    pub aside: Option<SetAside>,
    /// The text cut last, from any conversation.
    pub cut: String,
    pub flash: Option<StatusMessage>,
    /// The message to go to once it is loaded.
    pub jump: Option<Jump>,
    pub overlays: Overlays,
    pub letters: Letters,
    /// The messages that `/queue` listed last. Their numbers stay valid while others are sent.
    pub queue_listed: Vec<QueuedMessage>,
    pub search: Search,
    /// The unsent messages that have a file.
    pub uploads: BTreeMap<LocalId, WaitingFile>,
    pub last_upload_id: u64,
    pub downloads: BTreeMap<MessageId, Download>,
    pub loading_for_viewer: Option<MessageId>,
    /// What the terminal is known to show.
    pub graphics: Graphics,
    /// Rooms for a user without conversations; `None` until they were requested.
    pub offers: Option<Vec<Entry>>,
    pub activity: Activity,
    pub notifier: Notifier,
    /// State saved by earlier processes that no conversation has taken over yet.
    pub memory: Memory,
    /// The state as it was loaded, until the user's ID shows whether it is theirs.
    restored: Memory,
    pub unsaved: Option<Unsaved>,
    /// Keys and commands change these until the program ends.
    pub settings: Settings,
    /// Only lines are written, one for each event, instead of a screen.
    pub is_plain: bool,
    /// The chat chooses the open conversation until the first login or the first input.
    pub is_starting: bool,
    next_key: u32,
}

impl Model {
    pub(super) fn new(name: String, zone: TimeZone, size: (u16, u16), now_ms: u64) -> Self {
        Self {
            name,
            me: None,
            now_ms,
            zone,
            size,
            is_composing: false,
            lines: LineCache::default(),
            network: Network::new(now_ms),
            presence: Presence::default(),
            people: BTreeMap::new(),
            details: None,
            chats: Vec::new(),
            sidebar: SidebarScroll::default(),
            open: None,
            last: None,
            home: Editor::default(),
            aside: None,
            cut: String::new(),
            flash: None,
            jump: None,
            overlays: Overlays::default(),
            letters: Letters::default(),
            queue_listed: Vec::new(),
            search: Search::default(),
            uploads: BTreeMap::new(),
            last_upload_id: 0,
            downloads: BTreeMap::new(),
            loading_for_viewer: None,
            graphics: Graphics::default(),
            offers: None,
            activity: Activity::new(now_ms),
            notifier: Notifier::default(),
            memory: Memory::default(),
            restored: Memory::default(),
            unsaved: None,
            settings: Settings::default(),
            is_plain: false,
            is_starting: false,
            next_key: 0,
        }
    }

    /// Sets the user's ID, and recomputes what depends on it.
    pub(super) fn identify(&mut self, me: UserId) {
        if self.me == Some(me) {
            return;
        }
        self.me = Some(me);
        self.take_memory_of(me);
        self.chats.iter_mut().for_each(|chat| chat.identify(me));
        // The key of a room's saved state depends on the user's cluster.
        let rooms = self.chats.iter().filter(|chat| chat.room.is_some()).map(|chat| chat.key);
        rooms.collect::<Vec<_>>().into_iter().for_each(|key| self.recall(key));
    }

    pub(super) fn current(&self) -> Option<&Chat> {
        self.open.and_then(|key| self.chats.iter().find(|c| c.key == key))
    }

    pub(super) fn current_mut(&mut self) -> Option<&mut Chat> {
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
                    chat.unresolved = Some(UnresolvedName { name, asked: false, missing: false });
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
            self.chat_mut(key).filter(|chat| chat.is_empty() && chat.unresolved.is_none())
            && (chat.members.is_empty() && chat.room.is_none())
            && (is_ready || chat.id.is_none())
        {
            chat.id = None;
            chat.peer = None;
            chat.unresolved =
                Some(UnresolvedName { name: name.to_owned(), asked: false, missing: false });
        }
        key
    }

    /// Adds a conversation of which only the ID is known.
    pub(super) fn add_untitled(&mut self, id: ConversationId) -> ChatKey {
        let key = self.add("…".to_owned());
        if let Some(chat) = self.chat_mut(key) {
            chat.id = Some(id);
            chat.untitled = true;
        }
        key
    }

    /// The room of this name (with the `#`), or the direct conversation with the user.
    fn by_name(&self, name: &str) -> Option<ChatKey> {
        let is = |c: &&Chat| match (&c.unresolved, c.peer) {
            (Some(unresolved), _) => unresolved.name == name,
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
        if from == into {
            return;
        }
        let Some(at) = self.chats.iter().position(|c| c.key == from) else {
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
        chat.tray.append(from.tray);
        if chat.editor.is_empty() {
            chat.editor = from.editor;
        } else if !from.editor.is_empty() {
            chat.editor.set(&format!("{}\n{}", chat.editor.text(), from.editor.text()));
        }
        for slot in [&mut self.open, &mut self.last] {
            *slot = slot.map(|key| if key == from.key { into } else { key });
        }
    }

    /// Sorts the conversations by section and name, so that messages never move one.
    pub(super) fn arrange(&mut self) {
        for chat in self.chats.iter_mut().filter(|chat| chat.is_closed) {
            chat.is_closed =
                chat.unread() == 0 && chat.pending.is_empty() && Some(chat.key) != self.open;
        }
        let place = |chat: &Chat| (chat.is_closed, chat.section());
        self.chats.sort_by(|a, b| (place(a), &a.title).cmp(&(place(b), &b.title)));
    }

    /// The conversations of the list.
    pub(super) fn listed(&self) -> &[Chat] {
        &self.chats[..self.chats.iter().rposition(|chat| !chat.is_closed).map_or(0, |at| at + 1)]
    }

    /// The conversation at this position of the list, from 1.
    pub(super) fn nth(&self, number: usize) -> Option<&Chat> {
        self.listed().get(number.checked_sub(1)?)
    }

    /// The input of the open conversation, or of the search.
    pub(super) fn editor(&self) -> &Editor {
        if self.overlays.has(Layer::Search) {
            return &self.search.query;
        }
        self.current().map_or(&self.home, |chat| &chat.editor)
    }

    pub(super) fn editor_mut(&mut self) -> &mut Editor {
        if self.overlays.has(Layer::Search) {
            return &mut self.search.query;
        }
        let open = self.open;
        let chat = self.chats.iter_mut().find(|c| Some(c.key) == open);
        chat.map_or(&mut self.home, |chat| &mut chat.editor)
    }

    /// Unread messages that match the user's notification settings, in all conversations.
    pub(super) fn unread(&self) -> u64 {
        self.chats.iter().map(Chat::alerts).sum()
    }

    /// Own messages in all conversations that are not committed.
    pub(crate) fn unsent(&self) -> UnsentCounts {
        let add = |a: UnsentCounts, b: UnsentCounts| UnsentCounts {
            waiting: a.waiting + b.waiting,
            failed: a.failed + b.failed,
        };
        self.chats.iter().map(Chat::unsent).fold(UnsentCounts::default(), add)
    }

    /// Whether the client is logged in.
    pub(super) const fn ready(&self) -> bool {
        matches!(self.network.connection, Connection::Ready { .. })
    }

    /// For requests that, unlike messages, are not queued.
    pub(super) fn check_ready(&self) -> Result<(), String> {
        let why = match (self.ready(), self.network.cluster.is_none_or(network::quorum)) {
            (true, true) => return Ok(()),
            (true, false) => "This needs a majority of the servers",
            (false, _) => "No server answers now",
        };
        Err(format!("{why}. Enter tries again"))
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

    /// Uses these settings, and shows their warnings.
    pub(super) fn use_settings(&mut self, settings: Settings) {
        self.flash = None;
        if !settings.warnings.is_empty() {
            self.show_error(settings.warnings.join("; "));
        }
        self.settings = settings;
    }

    /// Converts milliseconds of Unix time to the user's time zone.
    pub(super) fn local(&self, ms: u64) -> Zoned {
        let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        at.unwrap_or(Timestamp::UNIX_EPOCH).to_zoned(self.zone.clone())
    }
}
