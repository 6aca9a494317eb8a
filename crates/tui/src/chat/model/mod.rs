//! The state of the chat screen, and the rules that keep it consistent. It imports nothing from
//! `input`, `view` or `effects`.

pub(super) mod activity;
mod backfill;
pub(super) mod banner;
pub(super) mod chats;
pub(super) mod commands;
pub(super) mod conversation;
pub(super) mod export;
pub(super) mod files;
pub(super) mod filter;
pub(super) mod input_state;
pub(super) mod list;
pub(super) mod memory;
pub(super) mod menu;
pub(super) mod navigation;
pub(super) mod network;
pub(super) mod notices;
pub(super) mod overlay;
pub(super) mod pager;
pub(super) mod people;
mod recall;
pub(super) mod runs;
pub(super) mod search;
mod security;
pub(super) mod selection;
pub(super) mod targets;
pub(super) mod teams;
pub(super) mod timers;
pub(super) mod transfers;
pub(super) mod unread;
pub(super) mod urgent;
pub(super) mod viewer;

pub(crate) use conversation::draft::{Answered, IntentKind};
pub(crate) use conversation::message::{At, Change, Content, Message, MessageState, Reach};
pub(crate) use conversation::notices::Notice;
pub(crate) use conversation::own::{Pending, UnsentCounts};
pub(crate) use conversation::paging::{PageRequest, RetentionCheck};
pub(crate) use conversation::read_state::{UnreadAgain, UnreadLine};
pub(crate) use conversation::room::Room;
pub(crate) use conversation::viewport::{Scroll, Selection, ThreadState};
pub(crate) use conversation::{Chat, ChatKey, NewGroup};

use super::settings::{Graphics, Settings};
use super::text::lines::LineCache;
use super::text::off_duty;
use crate::editor::Editor;
use activity::{Activity, Notifier};
use backfill::Backfill;
use banner::Banner;
use chats::Chats;
use conversation::UnresolvedName;
use conversation::edits::headline;
use conversation::reply_counts::ReplyCount;
use input_state::InputState;
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use memory::SavedState;
use navigation::Navigation;
use network::Network;
use overlay::{Layer, Overlays};
use people::People;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{MessageId, Seq, UserId};
use rustchat_client_core::Recipient;
use rustchat_wire::message::{Person, Security};
use search::Search;
use teams::Teams;
use transfers::Transfers;

pub(crate) const IN_THREAD: &str = "in thread";

/// How long a hint or an error is shown.
const FLASH_MS: u64 = 8_000;

/// A temporary hint or error below the messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StatusMessage {
    pub text: String,
    /// An error stays until it expires; a hint also disappears with the next key.
    pub error: bool,
    /// Unix time in milliseconds.
    pub until_ms: u64,
}

#[derive(Debug, Default)]
pub(crate) struct TerminalState {
    /// Columns and rows of the terminal.
    pub size: (u16, u16),
    /// Only lines are written, one for each event, instead of a screen.
    pub is_plain: bool,
    /// The user's editor has the terminal, and nothing is drawn.
    pub is_composing: bool,
    /// The program can lend the terminal to the setup of a second factor.
    pub offers_factor_setup: bool,
    /// The chat ends for that setup, and opens again afterwards.
    pub wants_factor_setup: bool,
    /// The kind of images that the terminal is known to show.
    pub graphics: Graphics,
    /// Lines of the messages shown last.
    pub lines: LineCache,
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
    /// Keys and commands change these until the program ends.
    pub settings: Settings,
    pub terminal: TerminalState,
    pub network: Network,
    pub activity: Activity,
    pub flash: Option<StatusMessage>,
    pub chats: Chats,
    pub people: People,
    pub teams: Teams,
    pub banner: Banner,
    pub security: Security,
    pub backfill: Backfill,
    /// See [`rustchat_client_core::Client::has_paging`].
    pub has_paging: bool,
    /// See [`rustchat_client_core::Client::has_threads`].
    pub has_threads: bool,
    pub navigation: Navigation,
    pub input: InputState,
    pub overlays: Overlays,
    pub search: Search,
    pub transfers: Transfers,
    pub notifier: Notifier,
    pub saved: SavedState,
}

impl Model {
    pub(super) fn new(name: String, zone: TimeZone, size: (u16, u16), now_ms: u64) -> Self {
        Self {
            name,
            me: None,
            now_ms,
            zone,
            settings: Settings::default(),
            terminal: TerminalState { size, ..TerminalState::default() },
            network: Network::new(now_ms),
            activity: Activity::new(now_ms),
            flash: None,
            chats: Chats::default(),
            people: People::default(),
            teams: Teams::default(),
            banner: Banner::default(),
            security: Security::default(),
            backfill: Backfill::default(),
            has_paging: false,
            has_threads: false,
            navigation: Navigation::default(),
            input: InputState::default(),
            overlays: Overlays::default(),
            search: Search::default(),
            transfers: Transfers::default(),
            notifier: Notifier::default(),
            saved: SavedState::default(),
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

    /// Returns false if no thread was open.
    pub(super) fn close_thread(&mut self) -> bool {
        self.chats.current_mut().is_some_and(|chat| chat.viewport.close_thread())
    }

    /// The conversation for messages to this recipient. Adds one if there is none.
    pub(super) fn chat_for(&mut self, to: &Recipient) -> ChatKey {
        let found = match to {
            Recipient::Known(Target::Conversation(id)) => {
                let former = || self.chats.iter().find(|chat| chat.former_id == Some(*id));
                self.chats.by_id(*id).or_else(former).map(|chat| chat.key)
            }
            Recipient::Known(Target::User(peer)) => {
                self.chats.iter().find(|c| c.peer == Some(*peer)).map(|chat| chat.key)
            }
            Recipient::Named(name) => self.chats.by_name(name),
        };
        if let Some(key) = found.or_else(|| self.remembered(to)) {
            return key;
        }
        match to {
            Recipient::Known(Target::Conversation(id)) => self.chats.add_untitled(*id),
            Recipient::Known(Target::User(peer)) => {
                let chat = self.chats.add(format!("user {}", peer.number));
                chat.peer = Some(*peer);
                chat.key
            }
            Recipient::Named(name) => {
                let chat = self.chats.add(name.clone());
                chat.unresolved = Some(UnresolvedName::new(name));
                chat.key
            }
        }
    }

    /// The conversation for a name that the user has typed. Servers report renames only for the
    /// conversations that they list, so for any other the name is looked up again.
    pub(super) fn chat_named(&mut self, name: &str) -> ChatKey {
        let key = self.chat_for(&Recipient::Named(name.to_owned()));
        let is_ready = self.ready();
        if let Some(chat) =
            self.chats.by_key_mut(key).filter(|chat| chat.is_empty() && chat.unresolved.is_none())
            && (chat.roster.members.is_empty() && chat.room.is_none())
            && (is_ready || chat.id.is_none())
        {
            chat.id = None;
            chat.peer = None;
            chat.unresolved = Some(UnresolvedName::new(name));
        }
        key
    }

    /// The input of the open conversation, or of the search.
    pub(super) fn editor(&self) -> &Editor {
        if self.overlays.has(Layer::Search) {
            return &self.search.query;
        }
        self.chats.current().map_or(&self.input.home, |chat| &chat.draft.editor)
    }

    pub(super) fn editor_mut(&mut self) -> &mut Editor {
        if self.overlays.has(Layer::Search) {
            return &mut self.search.query;
        }
        self.chats.current_mut().map_or(&mut self.input.home, |chat| &mut chat.draft.editor)
    }

    /// Whether the client is logged in.
    pub(super) const fn ready(&self) -> bool {
        self.network.is_ready()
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

    /// Shows the status text of an operation unless it is empty, or why the operation failed.
    pub(super) fn show_outcome(&mut self, outcome: Result<String, String>) {
        match outcome {
            Ok(done) if done.is_empty() => {}
            Ok(done) => self.show_info(done),
            Err(why) => self.show_error(why),
        }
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

    /// The users to whom the user can write, in no order.
    pub(crate) fn colleagues(&self) -> impl Iterator<Item = &Person> {
        self.people.all().filter(|person| !person.is_disabled && Some(person.user) != self.me)
    }

    /// Users of other clusters are not in the directory, but may be in a conversation.
    pub(crate) fn user_named(&self, name: &str) -> Option<UserId> {
        let people = self.people.all().map(|person| (&person.name, person.user));
        let members =
            self.chats.iter().flat_map(|it| &it.roster.members).map(|it| (&it.name, it.user));
        people.chain(members).find(|(other, _)| *other == name).map(|(_, user)| user)
    }

    /// Why the user is away, if they are.
    pub(crate) fn away(&self) -> Option<&str> {
        Some(self.people.get(self.me?)?.away.as_str()).filter(|text| !text.is_empty())
    }

    /// The time until which a user is not paged, if they are off duty now.
    pub(crate) fn off_duty_until(&self, user: Option<UserId>) -> Option<u64> {
        self.people.get(user?)?.away_until_ms.filter(|until_ms| *until_ms > self.now_ms)
    }

    /// Such as `until 17:00`.
    pub(crate) fn until(&self, until_ms: u64) -> String {
        format!("until {}", off_duty::end_text(until_ms, self.now_ms, &self.zone))
    }

    /// The facts that stand beside a user's name. All of them are untrusted.
    pub(crate) fn about(&self, user: Option<UserId>) -> Vec<String> {
        let mut facts = self.people.about(user);
        facts.extend(self.off_duty_until(user).map(|ms| format!("away {}", self.until(ms))));
        facts
    }

    pub(crate) fn author(&self, chat: &Chat, message: &Message) -> String {
        match message.sender {
            sender if Some(sender) == self.me => self.name.clone(),
            sender => chat.roster.name_of(sender),
        }
    }

    /// As [`Model::author`], for the timeline, where a note may have no user.
    pub(crate) fn signature(&self, chat: &Chat, message: &Message) -> String {
        if message.is_note() && message.sender.number == 0 {
            return "an administrator".to_owned();
        }
        self.author(chat, message)
    }

    /// The beginning of a message that another one answers, such as `bob: deploy is out`.
    pub(crate) fn quoted(&self, chat: &Chat, id: MessageId) -> String {
        let message = chat.messages.by_id(id);
        let text = message.and_then(|m| chat.text_of(m).or_else(|| chat.topic_of(m)));
        let Some((message, text)) = message.zip(text) else {
            return "an earlier message".to_owned();
        };
        let author = self.author(chat, message);
        format!("{author}: {}", headline(text))
    }

    /// The count to show with a message; `None` unless it is known to have replies.
    pub(crate) fn reply_count(
        &self,
        chat: &Chat,
        seq: Seq,
        message: &Message,
    ) -> Option<ReplyCount> {
        let ReplyCount { replies, is_exact } = chat.reply_count(seq, message);
        // Without a server, there may be replies that this client has not heard of.
        (replies > 0).then(|| ReplyCount { replies, is_exact: is_exact && self.ready() })
    }

    /// Marks a reply that quotes nothing. It names the thread unless the message above is in it,
    /// since the reply would read as an answer to that message.
    pub(crate) fn thread_marker(&self, chat: &Chat, seq: Seq, message: &Message) -> Option<String> {
        const ROOT_CELLS: usize = 40;
        if !message.is_unquoted() {
            return None;
        }
        let root = chat.messages.root_of(message.thread_parent()?);
        let above = chat.messages.shown(..seq).next_back();
        if above.is_some_and(|(_, above)| chat.messages.root_of(above.id) == root) {
            return Some(IN_THREAD.to_owned());
        }
        let root = crate::cells::clip(&self.quoted(chat, root), ROOT_CELLS);
        Some(format!("{IN_THREAD} \"{root}\""))
    }
}
