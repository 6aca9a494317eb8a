//! One conversation of the chat screen: its messages, unsent messages and draft.

use super::attention::UnreadAgain;
use super::edits::Change;
use super::intent::Intent;
use super::memory::SavedChat;
use super::pages::{PageRequest, QuoteRequest};
use super::rooms::Room;
use super::selection::{At, Selection};
use crate::editor::Editor;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, MessageId, UserId};
use rustchat_chat::note::Note;
use rustchat_chat::write::{Notify, RoomRole};
use rustchat_client::{LocalId, Recipient};
use rustchat_wire::message::Member;
use std::collections::{BTreeMap, BTreeSet};

/// Messages kept per conversation. Beyond this, the oldest are unloaded and fetched again when
/// needed.
const LOADED: usize = 20_000;
/// Messages unloaded at once.
const UNLOADED: usize = 5_000;

/// Identifies a conversation on this screen, even before it has a conversation ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChatKey(pub u32);

/// A committed message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    pub id: MessageId,
    /// Unix time in milliseconds.
    pub at_ms: u64,
    pub sender: UserId,
    /// The message that this one answers or changes.
    pub about: Option<MessageId>,
    pub content: Content,
}

/// The content of a message. All of it is untrusted: make it printable before it is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    Text(Box<str>),
    /// A text in a room that mentions the user.
    Mention(Box<str>),
    /// A change of the room; `None` if this version does not know it.
    Note(Option<Note>),
    /// A message that was deleted before it was loaded.
    Deleted,
    /// A change of another message, displayed with that message.
    Change(Change),
}

impl Message {
    #[must_use]
    pub(crate) const fn is_note(&self) -> bool {
        matches!(self.content, Content::Note(_))
    }

    #[must_use]
    pub const fn is_change(&self) -> bool {
        matches!(self.content, Content::Change(_))
    }

    /// Whether a server has removed its content.
    #[must_use]
    pub(crate) const fn is_tombstone(&self) -> bool {
        matches!(self.content, Content::Deleted | Content::Change(Change::Nothing))
    }

    /// The topic that this note has set, unless it is empty.
    #[must_use]
    pub fn topic(&self) -> Option<&str> {
        match &self.content {
            Content::Note(Some(Note::Topic(topic))) if !topic.is_empty() => Some(topic),
            _ => None,
        }
    }

    /// Whether the message never counts as unread, regardless of its sender.
    #[must_use]
    pub(crate) const fn is_quiet(&self) -> bool {
        self.is_note() || self.is_change()
    }

    /// True for ordinary messages from other users.
    #[must_use]
    pub(crate) fn can_be_unread(&self, me: Option<UserId>) -> bool {
        Some(self.sender) != me && !self.is_quiet()
    }

    /// The ID under which it is displayed: its target's for a change, else its own.
    pub(super) fn place(&self) -> MessageId {
        self.about.filter(|_| self.is_change()).unwrap_or(self.id)
    }
}

/// An own message that is not committed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pending {
    /// When it was written, by the local clock. Unix time in milliseconds.
    pub at_ms: u64,
    pub text: Box<str>,
    /// The message that this one answers or changes.
    pub about: Option<MessageId>,
    /// The message is an edit, deletion or reaction, so `text` only describes it.
    pub is_change: bool,
    /// A server may have received it, so it can no longer be withdrawn.
    pub sent: bool,
    /// The local cluster has committed it, and the cluster that owns the room has yet to order it.
    pub accepted: bool,
    /// Why it was refused.
    pub refused: Option<String>,
    /// When it left the outbox, while the event with its outcome is still to come.
    pub gone_ms: Option<u64>,
}

/// A user or room known only by name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnresolvedName {
    /// In lower case; a room's begins with `#`.
    pub name: String,
    /// A lookup of the name is in progress.
    pub asked: bool,
    /// No user or room has this name.
    pub missing: bool,
}

/// Delivery state of an own message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageState {
    /// Refused; it will not be delivered.
    Failed,
    /// In the outbox, on the local disk.
    Queued,
    /// On disk at a majority of servers.
    Committed,
    /// On a device of every other member.
    Delivered,
    /// Read by every other member.
    Read,
}

/// How many of the other members have a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reach {
    pub delivered: usize,
    pub read: usize,
    /// Number of the other members.
    pub others: usize,
}

impl Reach {
    /// The counts as text; `None` if only the servers have the message.
    #[must_use]
    pub fn words(self) -> Option<String> {
        let Self { delivered, read, others } = self;
        match (read, delivered) {
            (0, 0) => None,
            (0, _) => Some(format!("delivered to {delivered} of {others}")),
            _ if read == others => Some("read by all".to_owned()),
            _ => Some(format!("read by {read} of {others}")),
        }
    }
}

/// A line from the program in a conversation, such as a failover or the answer to a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// Sequence number of the message it follows.
    pub after: u64,
    /// The newest unsent own message at that time; the notice stays below it, too.
    pub below: Option<LocalId>,
    /// When the last part was added. Unix time in milliseconds.
    pub at_ms: u64,
    /// Later related events are appended here.
    pub parts: Vec<String>,
    /// Whether later events may be appended.
    pub folds: bool,
}

/// Scroll position of the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scroll {
    /// Follows the last message.
    Bottom,
    /// The first visible line is `line` lines below the first line of message `seq`; negative means
    /// above.
    At {
        /// Sequence number of a message, or [`super::timeline::TAIL`].
        seq: u64,
        line: i64,
    },
}

#[derive(Clone, Debug)]
pub struct Chat {
    pub key: ChatKey,
    /// `None` until the first message is committed.
    pub id: Option<ConversationId>,
    /// The other member of a direct conversation.
    pub peer: Option<UserId>,
    /// `None` for a direct conversation.
    pub room: Option<Room>,
    /// The name of the other member or the room, while nothing else is known.
    pub wanted: Option<UnresolvedName>,
    /// Number in the list, for Alt+1 to Alt+9 and `/switch`; 0 while it has none.
    pub number: u32,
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
    pub last_seq: u64,
    /// The user has read up to this sequence number.
    pub read: u64,
    /// Loaded messages by sequence number. There may be gaps.
    pub messages: BTreeMap<u64, Message>,
    /// Quoted messages and changes of messages whose own place in the timeline is not loaded.
    pub detached: BTreeMap<u64, Message>,
    /// For messages that came in an answer: the sequence number up to which their changes are known.
    pub current_to: BTreeMap<u64, u64>,
    /// The sequence number of each loaded or detached message by its ID, and those of its changes.
    pub seqs_by_id: BTreeSet<(MessageId, u64)>,
    /// Messages above `read` that do not count as unread: own ones, notes and changes.
    pub quiet: u64,
    /// Messages above `read` that mention the user.
    pub mentions: u64,
    /// Sequence number of the last own message among the loaded ones.
    pub last_own: u64,
    /// Own messages that are not committed yet, in the order they were written.
    pub pending: BTreeMap<LocalId, Pending>,
    /// Oldest first.
    pub notices: Vec<Notice>,
    /// The line `── n new ──`: sequence number of the message below it, and n.
    pub marker: Option<(u64, u64)>,
    pub scroll: Scroll,
    /// The selected message. Typed characters are commands for it.
    pub selection: Option<Selection>,
    /// Long messages that the user has unfolded.
    pub unfolded: BTreeSet<At>,
    pub editor: Editor,
    /// Set while the input holds a reply, an edit or a reaction.
    pub intent: Option<Intent>,
    /// While the input holds a command: the last message when it was begun. Later messages of others
    /// are not its targets.
    pub targets_upto: Option<u64>,
    /// When a message last arrived from another user. Unix time in milliseconds.
    pub arrived_ms: u64,
    /// Retention has removed the messages up to this sequence number, as far as pages have shown.
    pub removed_upto: u64,
    pub fetching: Option<PageRequest>,
    pub quote_requests: BTreeMap<MessageId, QuoteRequest>,
    /// No page is requested before this time. Unix time in milliseconds.
    pub fetch_after_ms: u64,
    /// Consecutive page requests that failed.
    pub fetch_failures: u32,
    /// Unix time in milliseconds; 0 if not muted.
    pub muted_until_ms: u64,
    pub unread_again: UnreadAgain,
    /// Number of messages that the user was notified of, and the last sequence number at that time.
    pub notified: (u64, u64),
    /// The time at which each committed own message was written, by sequence number.
    pub written: BTreeMap<u64, u64>,
}

impl Chat {
    pub(super) fn new(key: ChatKey, title: String) -> Self {
        Self {
            key,
            id: None,
            peer: None,
            room: None,
            wanted: None,
            number: 0,
            latest_ms: 0,
            title,
            untitled: false,
            members: Vec::new(),
            names: BTreeMap::new(),
            last_seq: 0,
            read: 0,
            messages: BTreeMap::new(),
            detached: BTreeMap::new(),
            current_to: BTreeMap::new(),
            seqs_by_id: BTreeSet::new(),
            quiet: 0,
            mentions: 0,
            last_own: 0,
            pending: BTreeMap::new(),
            notices: Vec::new(),
            marker: None,
            scroll: Scroll::Bottom,
            selection: None,
            unfolded: BTreeSet::new(),
            editor: Editor::default(),
            intent: None,
            targets_upto: None,
            arrived_ms: 0,
            removed_upto: 0,
            fetching: None,
            quote_requests: BTreeMap::new(),
            fetch_after_ms: 0,
            fetch_failures: 0,
            muted_until_ms: 0,
            unread_again: UnreadAgain::default(),
            notified: (0, 0),
            written: BTreeMap::new(),
        }
    }

    /// Drops the messages. The draft and unsent messages stay.
    pub(super) fn forget(&mut self) {
        // A direct conversation is found again by its peer. Its ID may now belong to another
        // conversation.
        self.id = self.id.filter(|_| self.peer.is_none());
        if let Some(room) = &mut self.room {
            room.forget_counts();
        }
        (self.last_seq, self.read, self.last_own) = (0, 0, 0);
        (self.quiet, self.mentions, self.removed_upto) = (0, 0, 0);
        (self.unread_again, self.notified) = (UnreadAgain::default(), (0, 0));
        self.written.clear();
        self.unload(u64::MAX);
        self.notices.clear();
        self.marker = None;
        self.scroll = Scroll::Bottom;
        self.selection = None;
        self.forget_intent();
        self.unfolded.clear();
        self.fetching = None;
        self.targets_upto = None;
    }

    /// Messages from others that the user has not read.
    #[must_use]
    pub const fn unread(&self) -> u64 {
        let above = self.last_seq.saturating_sub(self.read).saturating_sub(self.quiet);
        above.saturating_add(self.unread_again.count)
    }

    /// Unread messages that match the user's notification settings.
    #[must_use]
    pub(crate) fn alerts(&self) -> u64 {
        match self.room.as_ref().map(|room| room.info.notify) {
            _ if self.muted_until_ms > 0 => 0,
            None | Some(Notify::All) => self.unread(),
            Some(Notify::Mentions) => self.mentions.saturating_add(self.unread_again.count),
            Some(Notify::Nothing) => 0,
        }
    }

    /// Sequence number of the first message that the user may see.
    #[must_use]
    pub fn first(&self) -> u64 {
        let visible = self.room.as_ref().map_or(1, |room| room.info.visible_from);
        visible.max(self.removed_upto.saturating_add(1))
    }

    /// Drops the messages that retention has removed.
    pub(super) fn remove_upto(&mut self, me: Option<UserId>, seq: u64) {
        self.removed_upto = self.removed_upto.max(seq.min(self.last_seq));
        self.unload(self.first());
        self.set_read(me, self.removed_upto);
    }

    /// Whether the user may read and write here: always, except in rooms that they have left or are
    /// only invited to.
    #[must_use]
    pub(crate) fn is_joined(&self) -> bool {
        self.role().is_none_or(RoomRole::is_present)
    }

    /// The user's role in a room.
    #[must_use]
    pub fn role(&self) -> Option<RoomRole> {
        self.room.as_ref().map(|room| room.info.role)
    }

    #[must_use]
    pub(crate) fn is_muted(&self) -> bool {
        let is_quiet = self.room.as_ref().is_some_and(|room| room.info.notify == Notify::Nothing);
        is_quiet || self.muted_until_ms > 0
    }

    /// Whether every message that the user may see is loaded.
    #[must_use]
    pub(crate) fn is_fully_loaded(&self) -> bool {
        let visible = (self.last_seq + 1).saturating_sub(self.first());
        !self.is_joined() || u64::try_from(self.messages.len()).is_ok_and(|n| n >= visible)
    }

    #[must_use]
    pub fn recipient(&self) -> Option<Recipient> {
        if !self.is_joined() {
            // The client joins a room that it knows by name.
            return Some(Recipient::Named(self.title.clone()));
        }
        let known = self.id.map(Target::Conversation).or(self.peer.map(Target::User));
        let named = || self.wanted.as_ref().map(|wanted| Recipient::Named(wanted.name.clone()));
        known.map(Recipient::Known).or_else(named)
    }

    /// Whether it has neither committed nor unsent messages.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.last_seq == 0 && self.pending.is_empty()
    }

    /// The state to save for the next start.
    #[must_use]
    pub fn kept(&self) -> SavedChat {
        let (draft, answers) = self.draft();
        SavedChat {
            title: self.title.clone(),
            id: self.id.map(|id| id.to_string()).unwrap_or_default(),
            number: self.number,
            latest_ms: self.latest_ms,
            draft,
            answers: answers.map(|id| id.to_string()).unwrap_or_default(),
            sent: self.editor.history().to_vec(),
            muted_until_ms: self.muted_until_ms,
            unread_again: self.unread_again,
        }
    }

    /// Delivery state of own message `seq`.
    #[must_use]
    pub fn state(&self, me: Option<UserId>, seq: u64) -> MessageState {
        match self.reach(me, seq) {
            Some(reach) if reach.read == reach.others => MessageState::Read,
            Some(reach) if reach.delivered == reach.others => MessageState::Delivered,
            _ => MessageState::Committed,
        }
    }

    /// How many of the others have own message `seq`; `None` if unknown, as in large rooms.
    #[must_use]
    pub(crate) fn reach(&self, me: Option<UserId>, seq: u64) -> Option<Reach> {
        if self.room.as_ref().is_some_and(|room| !room.shares_markers()) {
            return None;
        }
        // A conversation with oneself has no markers but one's own.
        let alone = !self.members.iter().any(|m| Some(m.user) != me);
        // In rooms, read markers of users of other clusters are not available.
        let tells = |m: &&Member| self.room.is_none() || !m.name.contains('@');
        let marks = || self.members.iter().filter(tells).filter(|m| alone || Some(m.user) != me);
        let reach = Reach {
            delivered: marks().filter(|m| m.delivered.max(m.read) >= seq).count(),
            read: marks().filter(|m| m.read >= seq).count(),
            others: marks().count(),
        };
        (reach.others > 0).then_some(reach)
    }

    /// Name of a member, or `user N` if unknown.
    #[must_use]
    pub fn name_of(&self, user: UserId) -> String {
        let member = self.members.iter().find(|m| m.user == user).map(|m| &m.name);
        let name = member.or_else(|| self.names.get(&user));
        name.map_or_else(|| format!("user {}", user.number), String::clone)
    }

    /// Counts of own messages: those that wait, and those that failed.
    #[must_use]
    pub fn waiting(&self) -> (usize, usize) {
        let failed = self.pending.values().filter(|p| p.refused.is_some()).count();
        let waits = self.pending.values().filter(|p| p.refused.is_none() && !p.accepted);
        (waits.count(), failed)
    }

    /// A loaded or detached message.
    #[must_use]
    pub(super) fn known(&self, seq: u64) -> Option<&Message> {
        self.messages.get(&seq).or_else(|| self.detached.get(&seq))
    }

    /// Adds a message, or replaces it with its tombstone. Returns false if it was loaded already.
    pub(super) fn put(&mut self, me: Option<UserId>, seq: u64, message: Message) -> bool {
        if let Some(known) = self.messages.get_mut(&seq) {
            if message.is_tombstone() && !known.is_tombstone() {
                *known = message;
                self.recount(me);
            }
            return false;
        }
        if seq < self.first() {
            return false;
        }
        self.detached.remove(&seq);
        if let (Content::Change(Change::Deletion), Some(id)) = (&message.content, message.about) {
            self.on_deletion(id);
        }
        if Some(message.sender) == me && !message.is_quiet() {
            self.last_own = self.last_own.max(seq);
        }
        if seq > self.read {
            self.count(me, seq, &message);
        }
        self.seqs_by_id.insert((message.place(), seq));
        self.messages.insert(seq, message);
        self.last_seq = self.last_seq.max(seq);
        true
    }

    /// Counts a message above `read`. In a room, notes and mentions up to `counted_to` are skipped,
    /// because the server has counted them.
    fn count(&mut self, me: Option<UserId>, seq: u64, message: &Message) {
        let is_new = self.room.as_ref().is_none_or(|room| seq > room.counted_to);
        let is_own = Some(message.sender) == me;
        let (quiet, mention) = match message.content {
            Content::Note(_) | Content::Change(_) => (is_new, false),
            Content::Text(_) | Content::Deleted => (is_own, false),
            Content::Mention(_) => (is_own, is_new && !is_own),
        };
        self.quiet += u64::from(quiet);
        self.mentions += u64::from(mention);
    }

    pub(super) fn set_read(&mut self, me: Option<UserId>, read: u64) {
        if read <= self.read {
            return;
        }
        if let Some(room) = &mut self.room {
            room.subtract_read(self.messages.range(self.read + 1..=read), read);
        }
        self.read = read;
        self.recount(me);
    }

    /// Recomputes what depends on the user's ID.
    pub(super) fn identify(&mut self, me: UserId) {
        let own = |(_, m): &(&u64, &Message)| m.sender == me && !m.is_quiet();
        self.last_own = self.messages.iter().rev().find(own).map_or(0, |(&seq, _)| seq);
        self.recount(Some(me));
    }

    /// Recomputes `quiet` and `mentions`.
    pub(super) fn recount(&mut self, me: Option<UserId>) {
        let counted = self.room.as_ref().map(|room| (room.notes, room.mentions));
        (self.quiet, self.mentions) = counted.unwrap_or_default();
        let messages = std::mem::take(&mut self.messages);
        for (&seq, message) in messages.range(self.read + 1..) {
            self.count(me, seq, message);
        }
        self.messages = messages;
    }

    /// Unloads the oldest messages above the limit, unless the user has scrolled up.
    pub(super) fn trim(&mut self, me: Option<UserId>) {
        if self.messages.len() > LOADED
            && self.scroll == Scroll::Bottom
            && let Some(&keep) = self.messages.keys().nth(UNLOADED)
        {
            self.unload(keep);
            self.recount(me);
        }
    }

    /// Drops the messages before a sequence number.
    pub(super) fn unload(&mut self, first: u64) {
        self.messages = self.messages.split_off(&first);
        self.detached = self.detached.split_off(&first);
        self.current_to = self.current_to.split_off(&first);
        self.quote_requests.clear();
        self.seqs_by_id.retain(|(_, seq)| *seq >= first);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reach_reads_as_part_of_a_sentence() {
        let words = |delivered, read| Reach { delivered, read, others: 3 }.words();
        assert_eq!(words(0, 0), None);
        assert_eq!(words(3, 0).as_deref(), Some("delivered to 3 of 3"));
        assert_eq!(words(3, 2).as_deref(), Some("read by 2 of 3"));
        assert_eq!(words(3, 3).as_deref(), Some("read by all"));
    }
}
