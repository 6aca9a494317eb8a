//! One conversation of the chat screen: each feature keeps its state in a type of its own.
//! `alerts`, `edits`, `loading`, `pages` and `replies` have the rules that concern several of them.

mod alerts;
mod attention;
pub(crate) mod bundles;
pub(crate) mod draft;
pub(crate) mod edits;
pub(crate) mod loaded;
mod loading;
pub(crate) mod message;
pub(crate) mod notices;
pub(crate) mod own;
mod pages;
pub(crate) mod paging;
mod pins;
pub(crate) mod preview;
mod previewing;
pub(crate) mod read_state;
mod replies;
pub(super) mod reply_counts;
pub(crate) mod room;
mod roster;
pub(crate) mod seen;
mod synced;
pub(crate) mod tray;
pub(crate) mod viewport;

use attention::Attention;
use draft::Draft;
use loaded::Loaded;
use message::{Message, MessageState, Reach};
use notices::Notices;
use own::{OwnMessages, UnsentCounts};
use paging::Paging;
use pins::Pins;
use preview::Preview;
use read_state::ReadState;
use reply_counts::ThreadSizes;
use room::Room;
use roster::Roster;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::rows::{Notify, RoomRole};
use rustchat_client_core::Recipient;
use rustchat_wire::message::Member;
use std::collections::BTreeSet;
use std::ops::{Range, RangeBounds};
use synced::Synced;
use viewport::Viewport;

/// A message that waited longer than this for the servers shows when it was written, in
/// milliseconds.
const WAITED_MS: u64 = 60_000;

/// Identifies a conversation on this screen, even before it has a conversation ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ChatKey(pub u32);

/// A user or room known only by name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnresolvedName {
    /// In lower case; a room's begins with `#`.
    pub name: String,
    /// A lookup of the name is in progress.
    pub asked: bool,
    /// No user or room has this name.
    pub missing: bool,
}

impl UnresolvedName {
    pub(crate) fn new(name: &str) -> Self {
        Self { name: name.to_owned(), asked: false, missing: false }
    }
}

/// The progress of a group that the user has asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum NewGroup {
    Requested {
        /// The command to return to the input if the group is not opened.
        command: String,
    },
    /// The servers have it, and its description is on its way.
    Created {
        /// The other people.
        users: BTreeSet<UserId>,
        /// The first messages.
        texts: Vec<String>,
        /// The command to return to the input if the group has not arrived by `until_ms`.
        command: String,
        until_ms: u64,
    },
    Failed,
}

/// How a conversation appears in the list.
#[derive(Clone, Debug, Default)]
pub(crate) struct Listing {
    /// The user wants it at the top of the list.
    pub favourite: Synced<bool>,
    /// The user has taken it off the list, until there is something new.
    pub is_closed: bool,
    /// Whether the title is a placeholder, because only the ID is known.
    pub is_untitled: bool,
    /// The room name of a group, with the `#`. Its title has the names of its people.
    pub group_room: Option<String>,
    /// Set while this is a placeholder for a group.
    pub new_group: Option<NewGroup>,
    /// When the newest message arrived or was written. Unix time in milliseconds.
    pub latest_ms: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Chat {
    pub key: ChatKey,
    /// `None` until the first message is committed.
    pub id: Option<ConversationId>,
    /// The ID that a direct conversation had before a restore. Queued messages still have it.
    pub former_id: Option<ConversationId>,
    /// The other member of a direct conversation.
    pub peer: Option<UserId>,
    /// `None` for a direct conversation.
    pub room: Option<Room>,
    /// Set while the user reads the room without having joined it.
    pub preview: Option<Preview>,
    /// The name of the other member or the room, while nothing else is known.
    pub unresolved: Option<UnresolvedName>,
    /// Untrusted text: make it printable before it is shown.
    pub title: String,
    /// Sequence number of the last message.
    pub last_seq: Seq,
    pub messages: Loaded,
    pub paging: Paging,
    pub own: OwnMessages,
    pub notices: Notices,
    pub roster: Roster,
    pub pins: Pins,
    pub thread_sizes: ThreadSizes,
    pub read: ReadState,
    pub attention: Attention,
    pub listing: Listing,
    pub viewport: Viewport,
    pub draft: Draft,
}

impl Chat {
    /// Whether the conversation is known only by this name.
    pub(crate) fn is_unresolved_as(&self, name: &str) -> bool {
        self.unresolved.as_ref().is_some_and(|unresolved| unresolved.name == name)
    }

    /// The name by which the servers know the conversation: the title, except for a group.
    pub(crate) fn name(&self) -> &str {
        self.listing.group_room.as_deref().unwrap_or(&self.title)
    }

    pub(crate) const fn is_group(&self) -> bool {
        self.listing.group_room.is_some()
    }

    /// The unsent text of a group's placeholder: the command that creates the group, with its first
    /// message, and then what the user has typed since. `None` for any other conversation.
    pub(crate) fn new_group_draft(&self) -> Option<String> {
        let typed = self.draft.editor.draft();
        match self.listing.new_group.as_ref()? {
            NewGroup::Requested { command } | NewGroup::Created { command, .. } => {
                Some(if typed.is_empty() { command.clone() } else { format!("{command}\n{typed}") })
            }
            // The command is back in the input.
            NewGroup::Failed => Some(typed),
        }
    }

    /// Whether it was started with a name that no user or room has.
    pub(crate) fn is_missing(&self) -> bool {
        self.unresolved.as_ref().is_some_and(|unresolved| unresolved.missing)
    }

    /// Drops the messages. The draft and unsent messages stay.
    pub(crate) fn forget(&mut self) {
        // A direct conversation is found again by its peer. Its ID may now belong to another
        // conversation.
        if self.peer.is_some() {
            self.former_id = self.id.take().or(self.former_id);
        }
        if let Some(room) = &mut self.room {
            room.forget_counts();
        }
        self.last_seq = Seq::ZERO;
        self.unload(Seq::MAX);
        self.paging.removed_upto = Seq::ZERO;
        self.paging.backfill = None;
        self.paging.end_page();
        self.own.forget_committed();
        self.notices.clear();
        self.pins = Pins::default();
        self.thread_sizes = ThreadSizes::default();
        self.read = ReadState::default();
        self.attention.forget();
        self.viewport.forget();
        self.draft.forget_intent();
        self.draft.targets_upto = None;
    }

    /// Messages from others that the user has not read.
    pub(crate) const fn unread(&self) -> u64 {
        if self.is_preview() {
            return 0;
        }
        let above = self.last_seq.since(self.read.upto).saturating_sub(self.read.quiet);
        above.saturating_add(self.read.mark.get().count)
    }

    /// Sequence number of the first message that the user may see.
    pub(crate) fn first(&self) -> Seq {
        let visible = self.room.as_ref().map_or(Seq::FIRST, |room| room.info.visible_from);
        visible.max(self.paging.removed_upto.saturating_add(1))
    }

    /// Drops the messages that retention has removed.
    pub(crate) fn remove_upto(&mut self, me: Option<UserId>, seq: Seq) {
        self.paging.removed_upto = self.paging.removed_upto.max(seq.min(self.last_seq));
        self.unload_hidden();
        self.set_read(me, self.paging.removed_upto);
    }

    /// Whether the user gets the messages: as a member, with an invitation that allows that, or in
    /// a preview.
    pub(crate) fn is_readable(&self) -> bool {
        self.is_live() || self.is_preview()
    }

    /// Whether the user may pin messages. Old servers do not report that, so any member may try.
    pub(crate) fn may_pin(&self) -> bool {
        self.room
            .as_ref()
            .is_some_and(|room| room.info.role.is_present() && room.info.may_pin != Some(false))
    }

    /// Such as `ann invited you`; `None` unless the user is invited.
    pub(crate) fn invitation_text(&self) -> Option<String> {
        let info = &self.room.as_ref().filter(|room| room.info.role == RoomRole::Invited)?.info;
        Some(match info.invitation.as_ref().filter(|it| !it.by.is_empty()) {
            Some(invitation) => format!("{} invited you", invitation.by),
            None => "You are invited".to_owned(),
        })
    }

    /// Whether the user is a member: always, except in rooms that they have left or are only
    /// invited to.
    pub(crate) fn is_joined(&self) -> bool {
        self.role().is_none_or(RoomRole::is_present)
    }

    /// The user's role in a room.
    pub(crate) fn role(&self) -> Option<RoomRole> {
        self.room.as_ref().map(|room| room.info.role)
    }

    pub(crate) fn is_muted(&self) -> bool {
        let is_quiet = self.room.as_ref().is_some_and(|room| room.info.notify == Notify::Nothing);
        is_quiet || self.attention.mute_end_ms().is_some()
    }

    /// Whether every message that the user may see is loaded.
    pub(crate) fn is_fully_loaded(&self) -> bool {
        let visible = (self.last_seq + 1).since(self.first());
        !self.is_readable() || u64::try_from(self.messages.len()).is_ok_and(|n| n >= visible)
    }

    pub(crate) fn recipient(&self) -> Option<Recipient> {
        if self.is_preview() {
            return None;
        }
        if !self.is_joined() {
            // The client joins a room that it knows by name.
            return Some(Recipient::Named(self.name().to_owned()));
        }
        let target = self.id.map(Target::Conversation).or(self.peer.map(Target::User));
        let named =
            || self.unresolved.as_ref().map(|unresolved| Recipient::Named(unresolved.name.clone()));
        target.map(Recipient::Known).or_else(named)
    }

    /// Whether it has neither committed nor unsent messages.
    pub(crate) fn is_empty(&self) -> bool {
        self.last_seq == Seq::ZERO && self.own.pending.is_empty()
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
        let alone = !self.roster.readers().any(|m| Some(m.user) != me);
        // In rooms, read markers of users of other clusters are not available.
        let tells = |m: &&Member| self.room.is_none() || !m.name.contains('@');
        let marks = || self.roster.readers().filter(tells).filter(|m| alone || Some(m.user) != me);
        let reach = Reach {
            delivered: marks().filter(|m| m.has_received(seq)).count(),
            read: marks().filter(|m| m.has_read(seq)).count(),
            others: marks().count(),
        };
        (reach.others > 0).then_some(reach)
    }

    pub(crate) fn unsent(&self) -> UnsentCounts {
        let failed = self.own.pending.values().filter(|p| p.refused.is_some()).count();
        let waits = self.own.pending.values().filter(|p| p.refused.is_none() && !p.accepted);
        let uploads = &self.draft.tray.uploads;
        let reading = uploads.iter().filter(|upload| upload.failure.is_none()).count();
        UnsentCounts { waiting: waits.count() + reading, failed: failed + uploads.len() - reading }
    }

    /// When a message was written, if it was delayed for at least [`WAITED_MS`]. With old servers,
    /// only its sender knows.
    pub(crate) fn waited_since(&self, seq: Seq) -> Option<u64> {
        let message = self.messages.get(&seq)?;
        let stored = message.metadata.as_ref().and_then(|metadata| metadata.written_at_ms);
        let written_ms = stored.or_else(|| self.own.written_ms(seq))?;
        (message.at_ms.saturating_sub(written_ms) >= WAITED_MS).then_some(written_ms)
    }

    /// The messages of a range that the timeline shows.
    pub(crate) fn in_view(
        &self,
        seqs: impl RangeBounds<Seq>,
    ) -> impl DoubleEndedIterator<Item = (&Seq, &Message)> {
        self.messages.among(self.viewport.thread_seqs(), seqs)
    }

    /// The parts of a range that the timeline shows as not loaded.
    pub(crate) fn gaps_in_view(&self, seqs: Range<Seq>) -> Vec<Range<Seq>> {
        if self.viewport.thread.is_some() { Vec::new() } else { self.messages.gaps(seqs) }
    }

    pub(crate) fn has_all_members(&self) -> bool {
        let count = self.room.as_ref().map_or(0, |room| room.info.members);
        self.roster.members.len() >= count as usize
    }
}
