//! Tracks what a session has pushed in each conversation. New messages are pushed as they arrive.
//! After a gap, messages are read from the store, page by page, as fast as the client reads them.
//! For an interactive client, the older part of a long backlog is skipped. Sans-IO.

use super::backlog::{Gap, fair_share, keep_newest};
use super::describe::{Viewer, describe, info, with_start};
use crate::history::{PageRequest, Pushes};
use crate::hub::Posted;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq, SeqRange, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::Visibility;
use rustchat_chat::rooms::ListedRoom;
use rustchat_chat::rows::{MarkerPair, RoomRole};
use rustchat_chat::state::{ConversationState, Listed, State};
use rustchat_wire::message::{ConversationInfo, MarkEntry};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// Failed reads of a page after which the client is warned. They take longer than a failover.
const READS_BEFORE_WARNING: u32 = 6;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct PushPosition {
    /// All messages up to this seq were pushed, or are not needed.
    sent: Seq,
    /// The last seq of the conversation, as far as the session knows.
    last: Seq,
    /// Up to this seq the device's own messages are pushed too: the client may lack them.
    echo: Seq,
    visibility: Visibility,
    /// The last seq in the room's last description. `None` in a direct conversation.
    described: Option<Seq>,
    /// How often in a row the next page could not be read, because its replicas did not answer.
    failed_reads: u32,
}

impl PushPosition {
    const fn new(sent: Seq, last: Seq, echo: Seq) -> Self {
        Self { sent, last, echo, visibility: Visibility::All, described: None, failed_reads: 0 }
    }

    fn gap(&self) -> Gap {
        Gap { messages: self.last.since(self.sent), is_direct: self.described.is_none() }
    }

    /// Notes that the client is sent a description of the room, and skips what the member may not
    /// see. They may have left and joined again without this session noticing.
    fn on_described(&mut self, listed: ListedRoom<'_>) {
        self.described = Some(listed.room.row.last_seq);
        self.visibility = Listed::Room(listed).visibility();
        self.sent = self.sent.max(self.visibility.first_seq() - 1);
    }
}

/// The seq after which a room is pushed to a user who has just joined it, or was just invited.
fn before_arrival(ListedRoom { room, member }: ListedRoom<'_>) -> Seq {
    // The first message after joining is the system message about it.
    let before_joining = member.since.previous();
    let before_unread = member.read.max(room.row.last_seq.saturating_sub(limits::ROOM_BACKLOG));
    match member.attention().invitation {
        None => before_joining,
        Some(_) if member.open_invitation().is_some() => before_unread,
        // The read marker may already have passed new messages, which this device still needs.
        Some(_) => before_unread.min(before_joining),
    }
}

/// The listing of the user's conversations, a frame at a time.
#[derive(Clone, Debug, Default)]
struct ConversationScan {
    /// The last conversation that was listed.
    after: Option<ConversationId>,
}

/// Messages that will not be pushed. The client must be told before the next push.
#[derive(Clone, Copy, Debug)]
pub(super) struct Skip {
    pub conversation: ConversationId,
    pub seqs: SeqRange,
    /// The conversation is a room whose last description has not counted all of these messages.
    pub needs_description: bool,
}

/// The progress of one session's pushes.
#[derive(Debug, Default)]
pub(super) struct Delivery {
    user: UserId,
    device: DeviceId,
    /// The client supports rooms; otherwise they are left out.
    with_rooms: bool,
    /// The client reads the rooms to which the user is invited.
    pub with_invitations: bool,
    /// The client wants the newest messages first, and fetches skipped ones on demand.
    pub is_newest_first: bool,
    skips: Vec<Skip>,
    /// The backlog has grown since it was last shortened.
    has_grown: bool,
    /// The most messages that the shortened backlog has had since the client was last up to date.
    /// They share [`limits::CATCH_UP_BYTES`].
    peak_backlog: u64,
    received: BTreeMap<ConversationId, Seq>,
    positions: BTreeMap<ConversationId, PushPosition>,
    /// Conversations with messages that were not pushed.
    lagging: BTreeSet<ConversationId>,
    /// Lagging conversations whose next page is not in the store yet.
    unwritten: BTreeSet<ConversationId>,
    /// Lagging conversations whose next page is on servers that do not answer.
    unreachable: BTreeSet<ConversationId>,
    /// The page that is being read. `turn` is where the round robin continues.
    reading: Option<PageRequest>,
    turn: ConversationId,
    scan: Option<ConversationScan>,
    /// Changed markers to send, merged: up to which seq a user has received and read.
    marks: BTreeMap<(ConversationId, UserId), MarkerPair>,
    /// The first listing is complete: conversations that appear later are new.
    started: bool,
}

impl Delivery {
    /// Starts after the messages that the client has, given by `received`, or after those its user
    /// has read.
    pub(super) fn new(
        user: UserId,
        device: DeviceId,
        received: BTreeMap<ConversationId, Seq>,
        with_rooms: bool,
    ) -> Self {
        Self {
            user,
            device,
            with_rooms,
            received,
            scan: Some(ConversationScan::default()),
            ..Self::default()
        }
    }

    /// Lists the conversations again and looks for missing messages, because events may have been
    /// dropped.
    pub(super) fn catch_up(&mut self) {
        self.scan = Some(ConversationScan::default());
        self.unwritten.clear();
    }

    /// Whether conversations are still being listed.
    pub(super) fn is_scanning(&self) -> bool {
        self.scan.is_some()
    }

    /// Returns the next conversations to list. Fewer than a frame's worth end the listing.
    pub(super) fn step(&mut self, state: &State) -> Vec<ConversationInfo> {
        let Some(scan) = &mut self.scan else { return Vec::new() };
        let after = scan.after.map_or(Bound::Unbounded, Bound::Excluded);
        let listed = state.listed_after(self.user, after);
        let listed: Vec<Listed<'_>> = listed.take(limits::CONVERSATIONS_PER_FRAME).collect();
        scan.after = listed.last().map(Listed::id);
        let is_last = listed.len() < limits::CONVERSATIONS_PER_FRAME;
        let infos = listed.into_iter().filter_map(|one| match one {
            Listed::Direct(direct) => {
                self.add_direct(direct);
                Some(info(state, direct))
            }
            Listed::Room(_) if !self.with_rooms => None,
            Listed::Room(room) => {
                let pushed_from = self.add_room(room);
                Some(with_start(describe(state, room.room, self.viewer(), true), pushed_from))
            }
        });
        let mut infos: Vec<ConversationInfo> = infos.collect();
        if is_last {
            infos.extend(self.forget_left_rooms(state));
            self.scan = None;
            self.started = true;
            self.received.clear();
        }
        infos
    }

    fn add_direct(&mut self, direct: &ConversationState) {
        let id = direct.row.id;
        let last = direct.row.last_seq;
        let read = direct.marks.get(&self.user).map_or(Seq::ZERO, |marks| marks.read);
        let received =
            if self.started { Seq::ZERO } else { self.received.get(&id).copied().unwrap_or(read) };
        self.track(id, received, last);
    }

    pub(super) const fn viewer(&self) -> Viewer {
        Viewer { user: self.user, with_invitations: self.with_invitations }
    }

    /// Returns the first seq of the room to push.
    fn add_room(&mut self, listed: ListedRoom<'_>) -> Seq {
        let row = &listed.room.row;
        let member = listed.member;
        if !self.viewer().reads(member) {
            self.forget(row.id);
            return row.last_seq + 1;
        }
        let recent = row.last_seq.saturating_sub(limits::ROOM_BACKLOG);
        let start = match self.received.get(&row.id) {
            Some(received) if !self.started => *received,
            _ if self.started => before_arrival(listed),
            _ => member.read.max(recent),
        };
        let hidden = Listed::Room(listed).visibility().first_seq() - 1;
        self.track(row.id, start.max(hidden), row.last_seq);
        let Some(position) = self.positions.get_mut(&row.id) else { return row.last_seq + 1 };
        if row.original.is_some() {
            // The client learns the seqs of its own messages from the push.
            position.echo = Seq::MAX;
        }
        position.on_described(listed);
        position.sent + 1
    }

    fn track(&mut self, id: ConversationId, received: Seq, last: Seq) {
        let fresh = PushPosition::new(received.min(last), last, last);
        let position = self.positions.entry(id).or_insert(fresh);
        position.last = position.last.max(last);
        if position.sent < position.last {
            self.fall_behind(id);
        }
    }

    fn fall_behind(&mut self, id: ConversationId) {
        if self.lagging.is_empty() {
            self.peak_backlog = 0;
        }
        self.lagging.insert(id);
        self.has_grown = true;
    }

    /// Skips the oldest messages of an interactive client's backlog, until the rest fits the budget.
    pub(super) fn shorten_backlog(&mut self) {
        let may_skip = self.is_newest_first && self.reading.is_none();
        if !may_skip || !std::mem::take(&mut self.has_grown) {
            return;
        }
        let lagging = self.lagging.iter().filter_map(|id| Some((*id, *self.positions.get(id)?)));
        let lagging: Vec<_> = lagging.collect();
        let gaps: Vec<Gap> = lagging.iter().map(|(_, position)| position.gap()).collect();
        let share = fair_share(&gaps);
        for (id, position) in lagging {
            self.skip_to(id, position.last.saturating_sub(position.gap().kept(share)));
        }
        self.peak_backlog = self.peak_backlog.max(gaps.iter().map(|gap| gap.kept(share)).sum());
    }

    /// Skips the messages up to this seq that were not pushed yet.
    fn skip_to(&mut self, conversation: ConversationId, to: Seq) {
        let Some(position) = self.positions.get_mut(&conversation).filter(|it| it.sent < to) else {
            return;
        };
        let seqs = SeqRange::new(position.sent + 1, to);
        let needs_description = position.described.is_some_and(|described| described < to);
        position.sent = to;
        self.skips.push(Skip { conversation, seqs, needs_description });
    }

    pub(super) fn take_skips(&mut self) -> Vec<Skip> {
        std::mem::take(&mut self.skips)
    }

    /// Handles a changed room. Returns the first seq to push if the room must be sent to the client
    /// now; `None` if the listing will cover it, or the client need not know.
    pub(super) fn on_room(&mut self, listed: ListedRoom<'_>, is_own_role: bool) -> Option<Seq> {
        let id = listed.id();
        let member = listed.member;
        let is_listed_later = |scan: &ConversationScan| scan.after.is_none_or(|after| after < id);
        if !self.with_rooms || self.scan.as_ref().is_some_and(is_listed_later) {
            return None;
        }
        if !self.viewer().reads(member) {
            self.forget(id);
            let concerns = is_own_role || member.role == RoomRole::Invited;
            return concerns.then_some(listed.room.row.last_seq + 1);
        }
        let first = before_arrival(listed);
        let echo = if listed.room.row.original.is_some() { Seq::MAX } else { first };
        let position = self.positions.entry(id).or_insert(PushPosition::new(first, first, echo));
        position.on_described(listed);
        // Messages since the user joined follow as events. An invitee may have earlier ones to read.
        let earlier = member.attention().invitation.as_ref().map(|_| listed.room.row.last_seq);
        position.last = position.last.max(position.sent).max(earlier.unwrap_or_default());
        let PushPosition { sent, last, .. } = *position;
        if sent < last {
            self.fall_behind(id);
        }
        Some(sent + 1)
    }

    /// Stops pushing the rooms that the user has left without this session noticing. Returns them.
    fn forget_left_rooms(&mut self, state: &State) -> Vec<ConversationInfo> {
        let viewer = self.viewer();
        let rooms = self.positions.keys().filter_map(|id| state.room(*id));
        let left: Vec<_> = rooms
            .filter(|room| !room.member(viewer.user).is_some_and(|own| viewer.reads(own)))
            .collect();
        left.iter().for_each(|room| self.forget(room.row.id));
        left.into_iter().map(|room| describe(state, room, viewer, false)).collect()
    }

    /// Stops pushing a room that the user has left.
    fn forget(&mut self, id: ConversationId) {
        self.positions.remove(&id);
        self.clear_backlog(id);
    }

    fn clear_backlog(&mut self, id: ConversationId) {
        self.lagging.remove(&id);
        self.unwritten.remove(&id);
        self.unreachable.remove(&id);
    }

    /// Handles a new conversation. Returns it if the client does not know it yet.
    pub(super) fn on_opened(
        &mut self,
        state: &State,
        id: ConversationId,
    ) -> Option<ConversationInfo> {
        let direct = state.conversation(id)?;
        if self.scan.is_some() || self.positions.contains_key(&id) {
            return None;
        }
        self.positions.insert(id, PushPosition::new(Seq::ZERO, Seq::ZERO, Seq::ZERO));
        Some(info(state, direct))
    }

    /// A direct conversation, if it was listed already.
    pub(super) fn listed_direct(
        &self,
        state: &State,
        id: ConversationId,
    ) -> Option<ConversationInfo> {
        if !self.positions.contains_key(&id) {
            return None;
        }
        Some(info(state, state.conversation(id)?))
    }

    /// Handles new messages. Returns the push if it directly follows the last one, and the user may
    /// see all of it.
    pub(super) fn on_posted(&mut self, posted: Posted) -> Option<Bytes> {
        self.bypass_blocked(&posted);
        // If the conversation is not listed yet, the listing will find these messages in the state.
        let position = self.positions.get_mut(&posted.conversation)?;
        position.last = position.last.max(posted.last_seq);
        if posted.last_seq <= position.sent {
            return None;
        }
        self.unwritten.remove(&posted.conversation);
        let follows = posted.first_seq == position.sent + 1 && self.scan.is_none();
        if follows && !self.lagging.contains(&posted.conversation) {
            if posted.only == Some(self.device) {
                position.sent = posted.last_seq;
                return None;
            }
            let sees_all = posted.oldest_subject.is_none_or(|it| position.visibility.reaches(it));
            if posted.push.is_some() && sees_all {
                position.sent = posted.last_seq;
                return posted.push;
            }
        }
        self.fall_behind(posted.conversation);
        None
    }

    /// An interactive client's new messages do not wait for a backlog whose replicas are down.
    fn bypass_blocked(&mut self, posted: &Posted) {
        let id = posted.conversation;
        if self.is_newest_first
            && self.scan.is_none()
            && let Some(position) = self.positions.get_mut(&id)
            && position.failed_reads > 0
            && position.last < posted.first_seq
        {
            position.failed_reads = 0;
            self.skip_to(id, posted.first_seq.previous());
            self.clear_backlog(id);
        }
    }

    /// Handles delivered and read markers that moved.
    pub(super) fn on_marked(
        &mut self,
        conversation: ConversationId,
        user: UserId,
        delivered: Seq,
        read: Seq,
    ) {
        // The client may not know the conversation: a room that the user has left, or any room.
        if !self.positions.contains_key(&conversation) {
            return;
        }
        let mark = self.marks.entry((conversation, user)).or_default();
        mark.delivered = mark.delivered.max(delivered);
        mark.read = mark.read.max(read);
    }

    /// Takes the changed markers to send. There are none while conversations are being listed,
    /// because the client must know a conversation first.
    pub(super) fn take_marks(&mut self) -> Vec<MarkEntry> {
        if self.scan.is_some() {
            return Vec::new();
        }
        let marks = std::mem::take(&mut self.marks).into_iter();
        let marks = marks.map(|((conversation, user), marks)| MarkEntry {
            conversation,
            user: Some(user),
            delivered: marks.delivered,
            read: marks.read,
        });
        marks.collect()
    }

    /// The next page to read, one at a time.
    pub(super) fn page(&mut self) -> Option<PageRequest> {
        if self.reading.is_some() || self.scan.is_some() {
            return None;
        }
        let able =
            |id: &&ConversationId| !self.unwritten.contains(id) && !self.unreachable.contains(id);
        let after = (Bound::Excluded(self.turn), Bound::Unbounded);
        let next = self.lagging.range(after).find(able);
        let id = *next.or_else(|| self.lagging.iter().find(able))?;
        let position = self.positions.get(&id)?;
        self.turn = id;
        self.reading = Some(PageRequest {
            conversation: id,
            from: position.sent + 1,
            to: position.last,
            device: self.device,
            echo: position.echo,
            visibility: position.visibility,
        });
        self.reading
    }

    /// Ends the running read. Returns its request, unless its conversation has moved on meanwhile,
    /// or the user has left the room.
    fn end_read(&mut self) -> Option<PageRequest> {
        let request = self.reading.take()?;
        let position = self.positions.get(&request.conversation)?;
        (position.sent + 1 == request.from).then_some(request)
    }

    /// Handles a page that was read, and removes from it what an interactive client skips. Returns
    /// how many seqs are to be sent; if 0, the page is to be dropped.
    pub(super) fn on_page(&mut self, page: &mut Pushes) -> u64 {
        let Some(request) = self.end_read() else { return 0 };
        let conversation = request.conversation;
        let upto = page.upto;
        if upto < request.from {
            // The messages are applied, but not in the store yet. `Posted` follows when they are.
            self.unwritten.insert(conversation);
            return 0;
        }
        if self.is_newest_first {
            self.shorten_page(request, page);
        }
        let Some(position) = self.positions.get_mut(&conversation) else { return 0 };
        position.failed_reads = 0;
        let seqs = upto.since(position.sent);
        position.sent = upto;
        position.last = position.last.max(upto);
        if position.sent == position.last {
            self.lagging.remove(&conversation);
        }
        seqs
    }

    /// Skips the oldest messages of a page that exceeds its conversation's share of the bytes.
    fn shorten_page(&mut self, request: PageRequest, page: &mut Pushes) {
        let messages = request.to.next().since(request.from);
        let share = limits::CATCH_UP_BYTES as u64 * messages / self.peak_backlog.max(messages);
        let share = usize::try_from(share).unwrap_or(usize::MAX);
        if let Some(first_kept) = keep_newest(&mut page.encoded, share) {
            // If the page was full, the share is left to the newer messages of the next one.
            let skipped = if page.upto < request.to { page.upto } else { first_kept.previous() };
            self.skip_to(request.conversation, skipped);
        }
    }

    /// Whether a page was not in the store yet.
    pub(super) fn has_unwritten(&self) -> bool {
        !self.unwritten.is_empty()
    }

    /// Allows another attempt for pages that were not in the store yet.
    pub(super) fn retry(&mut self) {
        self.unwritten.clear();
    }

    /// Sets a conversation aside, because no server that holds its next page answers. Returns
    /// whether the client is to be warned now. An interactive client is not, since it skips to new
    /// messages and shows the gap.
    pub(super) fn on_unreachable(&mut self, conversation: ConversationId) -> bool {
        let position = self.end_read().and_then(|_| self.positions.get_mut(&conversation));
        let Some(position) = position else { return false };
        position.failed_reads = position.failed_reads.saturating_add(1);
        self.unreachable.insert(conversation);
        position.failed_reads == READS_BEFORE_WARNING && !self.is_newest_first
    }

    /// Allows another attempt for the conversations that were set aside.
    pub(super) fn retry_unreachable(&mut self) {
        self.unreachable.clear();
    }

    /// Whether everything known was pushed, apart from the conversations that were set aside.
    pub(super) fn has_pushed_reachable(&self) -> bool {
        self.scan.is_none() && self.lagging.is_subset(&self.unreachable)
    }

    /// Whether everything known was pushed.
    pub(super) fn is_caught_up(&self) -> bool {
        self.scan.is_none() && self.lagging.is_empty()
    }
}
