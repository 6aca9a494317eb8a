//! One conversation of the chat screen: its messages, unsent messages and draft.

use super::attention::{MarkSync, UnreadAgain};
use super::edits::ChangesCache;
use super::loaded::Loaded;
use super::message::{At, Message, MessageState, Pending, Reach};
use super::parts::{
    ChatKey, Intent, Notice, Notified, PageRequest, QuoteRequest, RetentionCheck, Scroll,
    Selection, UnreadLine, UnresolvedName, UnsentCounts,
};
use super::room::Room;
use super::thread::Thread;
use super::tray::Tray;
use crate::editor::Editor;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, UserId};
use rustchat_chat::rows::{Notify, Pin, RoomRole};
use rustchat_client_core::{LocalId, Recipient};
use rustchat_wire::message::Member;
use std::collections::{BTreeMap, BTreeSet};

/// A message that waited longer than this for the servers shows when it was written, in
/// milliseconds.
const WAITED_MS: u64 = 60_000;
/// Maximum number of committed own messages per conversation whose time of writing is kept.
const WRITTEN: usize = 1_000;
#[derive(Clone, Debug)]
pub(crate) struct Chat {
    pub key: ChatKey,
    /// `None` until the first message is committed.
    pub id: Option<ConversationId>,
    /// The other member of a direct conversation.
    pub peer: Option<UserId>,
    /// `None` for a direct conversation.
    pub room: Option<Room>,
    /// The name of the other member or the room, while nothing else is known.
    pub unresolved: Option<UnresolvedName>,
    /// The user wants it at the top of the list.
    pub is_starred: bool,
    /// The user has taken it off the list, until there is something new.
    pub is_closed: bool,
    /// When the newest message arrived or was written. Unix time in milliseconds.
    pub latest_ms: u64,
    /// Untrusted text: make it printable before it is shown.
    pub title: String,
    /// Whether the title is a placeholder, because only the ID is known.
    pub untitled: bool,
    /// The members, with their markers. Those of a large room are loaded when it is opened.
    pub members: Vec<Member>,
    /// Names of senders in a room, who may have left it.
    pub names: BTreeMap<UserId, String>,
    /// Sequence number of the last message.
    pub last_seq: Seq,
    /// The user has read up to this sequence number.
    pub read: Seq,
    pub messages: Loaded,
    /// Quoted messages and changes of messages whose own part of the timeline is not loaded.
    pub detached: BTreeMap<Seq, Message>,
    /// For messages that came in an answer: the sequence number up to which their changes are known.
    pub current_to: BTreeMap<Seq, Seq>,
    /// The sequence number of each loaded or detached message by its ID, and those of its changes.
    pub seqs_by_id: BTreeSet<(MessageId, Seq)>,
    pub changes_cache: ChangesCache,
    /// Messages above `read` that do not count as unread: own and deleted ones, notes and changes.
    pub quiet: u64,
    /// The server reports mentions, pins and the unread mark.
    pub has_details: bool,
    /// The last messages that mention the user or answer them.
    pub mentioned: BTreeSet<Seq>,
    /// The newest last.
    pub pins: Vec<Pin>,
    /// Every member may use `@all`.
    pub has_open_mentions: bool,
    pub thread: Option<Thread>,
    /// Sequence number of the last own message among the loaded ones.
    pub last_own: Seq,
    /// Own messages that are not committed yet, in the order they were written.
    pub pending: BTreeMap<LocalId, Pending>,
    /// Oldest first.
    pub notices: Vec<Notice>,
    pub unread_line: Option<UnreadLine>,
    pub scroll: Scroll,
    /// How far blocks of code are scrolled sideways, in cells.
    pub code_column: usize,
    pub selection: Option<Selection>,
    /// Long messages that the user has unfolded.
    pub unfolded: BTreeSet<At>,
    pub editor: Editor,
    /// Set while the input holds a reply, an edit or a reaction.
    pub intent: Option<Intent>,
    pub tray: Tray,
    /// While the input holds a command: the message that was selected when it was begun.
    pub selected_before: Option<At>,
    /// While the input holds a command: the last message when it was begun. Later messages of others
    /// are not its targets.
    pub targets_upto: Option<Seq>,
    /// When a message last arrived from another user. Unix time in milliseconds.
    pub arrived_ms: u64,
    /// Retention has removed the messages up to this sequence number, as far as pages have shown.
    pub removed_upto: Seq,
    pub fetching: Option<PageRequest>,
    pub quote_requests: BTreeMap<MessageId, QuoteRequest>,
    pub retention_check: RetentionCheck,
    /// No page is requested before this time. Unix time in milliseconds.
    pub fetch_after_ms: u64,
    /// Consecutive page requests that failed.
    pub fetch_failures: u32,
    /// Unix time in milliseconds; 0 if not muted.
    pub muted_until_ms: u64,
    pub unread_again: UnreadAgain,
    pub mark_sync: MarkSync,
    pub notified: Notified,
    /// The time at which each committed own message was written, by sequence number.
    pub written: BTreeMap<Seq, u64>,
}

impl Chat {
    pub(crate) fn new(key: ChatKey, title: String) -> Self {
        Self {
            key,
            id: None,
            peer: None,
            room: None,
            unresolved: None,
            is_starred: false,
            is_closed: false,
            latest_ms: 0,
            title,
            untitled: false,
            members: Vec::new(),
            names: BTreeMap::new(),
            last_seq: Seq::ZERO,
            read: Seq::ZERO,
            messages: Loaded::default(),
            detached: BTreeMap::new(),
            current_to: BTreeMap::new(),
            seqs_by_id: BTreeSet::new(),
            changes_cache: ChangesCache::default(),
            quiet: 0,
            has_details: false,
            mentioned: BTreeSet::new(),
            pins: Vec::new(),
            has_open_mentions: false,
            thread: None,
            last_own: Seq::ZERO,
            pending: BTreeMap::new(),
            notices: Vec::new(),
            unread_line: None,
            scroll: Scroll::Bottom,
            code_column: 0,
            selection: None,
            unfolded: BTreeSet::new(),
            editor: Editor::default(),
            intent: None,
            tray: Tray::default(),
            selected_before: None,
            targets_upto: None,
            arrived_ms: 0,
            removed_upto: Seq::ZERO,
            fetching: None,
            quote_requests: BTreeMap::new(),
            retention_check: RetentionCheck::Unplanned,
            fetch_after_ms: 0,
            fetch_failures: 0,
            muted_until_ms: 0,
            unread_again: UnreadAgain::default(),
            mark_sync: MarkSync::default(),
            notified: Notified::default(),
            written: BTreeMap::new(),
        }
    }

    /// Drops the messages. The draft and unsent messages stay.
    pub(crate) fn forget(&mut self) {
        // A direct conversation is found again by its peer. Its ID may now belong to another
        // conversation.
        if self.peer.is_some() {
            self.id = None;
        }
        if let Some(room) = &mut self.room {
            room.forget_counts();
        }
        self.last_seq = Seq::ZERO;
        self.read = Seq::ZERO;
        self.last_own = Seq::ZERO;
        self.quiet = 0;
        self.mentioned.clear();
        self.pins.clear();
        self.thread = None;
        self.mark_sync = MarkSync::default();
        self.removed_upto = Seq::ZERO;
        self.unread_again = UnreadAgain::default();
        self.notified = Notified::default();
        self.written.clear();
        self.unload(Seq::MAX);
        self.notices.clear();
        self.unread_line = None;
        self.scroll = Scroll::Bottom;
        self.selection = None;
        self.forget_intent();
        self.unfolded.clear();
        self.fetching = None;
        self.targets_upto = None;
    }

    /// Messages from others that the user has not read.
    pub(crate) const fn unread(&self) -> u64 {
        let above = self.last_seq.since(self.read).saturating_sub(self.quiet);
        above.saturating_add(self.unread_again.count)
    }

    pub(crate) fn is_pinned(&self, seq: Seq) -> bool {
        self.pins.iter().any(|pin| pin.seq == seq)
    }

    /// Sequence number of the first message that the user may see.
    pub(crate) fn first(&self) -> Seq {
        let visible = self.room.as_ref().map_or(Seq::FIRST, |room| Seq(room.info.visible_from));
        visible.max(self.removed_upto.saturating_add(1))
    }

    /// Drops the messages that retention has removed.
    pub(crate) fn remove_upto(&mut self, me: Option<UserId>, seq: Seq) {
        self.removed_upto = self.removed_upto.max(seq.min(self.last_seq));
        self.unload(self.first());
        self.set_read(me, self.removed_upto);
    }

    /// Whether the user may read and write here: always, except in rooms that they have left or are
    /// only invited to.
    pub(crate) fn is_joined(&self) -> bool {
        self.role().is_none_or(RoomRole::is_present)
    }

    /// The user's role in a room.
    pub(crate) fn role(&self) -> Option<RoomRole> {
        self.room.as_ref().map(|room| room.info.role)
    }

    pub(crate) fn is_muted(&self) -> bool {
        let is_quiet = self.room.as_ref().is_some_and(|room| room.info.notify == Notify::Nothing);
        is_quiet || self.muted_until_ms > 0
    }

    /// Whether every message that the user may see is loaded.
    pub(crate) fn is_fully_loaded(&self) -> bool {
        let visible = (self.last_seq + 1).since(self.first());
        !self.is_joined() || u64::try_from(self.messages.len()).is_ok_and(|n| n >= visible)
    }

    pub(crate) fn recipient(&self) -> Option<Recipient> {
        if !self.is_joined() {
            // The client joins a room that it knows by name.
            return Some(Recipient::Named(self.title.clone()));
        }
        let known = self.id.map(Target::Conversation).or(self.peer.map(Target::User));
        let named =
            || self.unresolved.as_ref().map(|unresolved| Recipient::Named(unresolved.name.clone()));
        known.map(Recipient::Known).or_else(named)
    }

    /// Whether it has neither committed nor unsent messages.
    pub(crate) fn is_empty(&self) -> bool {
        self.last_seq == Seq::ZERO && self.pending.is_empty()
    }

    /// Delivery state of own message `seq`.
    pub(crate) fn state(&self, me: Option<UserId>, seq: Seq) -> MessageState {
        match self.reach(me, seq) {
            Some(reach) if reach.read == reach.others => MessageState::Read,
            Some(reach) if reach.delivered == reach.others => MessageState::Delivered,
            _ => MessageState::Committed,
        }
    }

    /// How many of the others have own message `seq`; `None` if unknown, as in large rooms.
    pub(crate) fn reach(&self, me: Option<UserId>, seq: Seq) -> Option<Reach> {
        if self.room.as_ref().is_some_and(|room| !room.shares_markers()) {
            return None;
        }
        // A conversation with oneself has no markers but one's own.
        let alone = !self.members.iter().any(|m| Some(m.user) != me);
        // In rooms, read markers of users of other clusters are not available.
        let tells = |m: &&Member| self.room.is_none() || !m.name.contains('@');
        let marks = || self.members.iter().filter(tells).filter(|m| alone || Some(m.user) != me);
        let reach = Reach {
            delivered: marks().filter(|m| m.delivered_seq().max(m.read_seq()) >= seq).count(),
            read: marks().filter(|m| m.read_seq() >= seq).count(),
            others: marks().count(),
        };
        (reach.others > 0).then_some(reach)
    }

    /// Name of a member, or `user N` if unknown.
    pub(crate) fn name_of(&self, user: UserId) -> String {
        let member = self.members.iter().find(|m| m.user == user).map(|m| &m.name);
        let name = member.or_else(|| self.names.get(&user));
        name.map_or_else(|| format!("user {}", user.number), String::clone)
    }

    pub(crate) fn unsent(&self) -> UnsentCounts {
        let failed = self.pending.values().filter(|p| p.refused.is_some()).count();
        let waits = self.pending.values().filter(|p| p.refused.is_none() && !p.accepted);
        let uploads = &self.tray.uploads;
        let reading = uploads.iter().filter(|upload| upload.failure.is_none()).count();
        UnsentCounts { waiting: waits.count() + reading, failed: failed + uploads.len() - reading }
    }

    /// Records the time of writing of an own message that was just committed.
    pub(crate) fn note_written(&mut self, seq: Seq, written_ms: u64) {
        self.written.insert(seq, written_ms);
        if self.written.len() > WRITTEN {
            self.written.pop_first();
        }
    }

    /// When own message `seq` was written, if it was queued for at least [`WAITED_MS`].
    pub(crate) fn waited_since(&self, seq: Seq) -> Option<u64> {
        let written_ms = *self.written.get(&seq)?;
        let message = self.messages.get(&seq)?;
        (message.at_ms.saturating_sub(written_ms) >= WAITED_MS).then_some(written_ms)
    }
}
