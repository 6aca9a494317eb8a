//! Turns received messages into one stream per conversation: ordered, without gaps or duplicates.
//! Missing messages are fetched after a short wait. Those that retention has removed are skipped,
//! and so is a backlog that the server leaves out for an interactive client.

use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_wire::client::cut;
use std::collections::{BTreeMap, BTreeSet};

/// How long a message waits for earlier ones that are missing, in milliseconds: an outcome may
/// overtake the push of the same entry.
const GAP_MS: u64 = 100;
/// Messages that are known to exist are fetched if nothing arrives for this long, in milliseconds.
const QUIET_MS: u64 = 1500;
/// Delay before a fetch that returned nothing is repeated, in milliseconds.
const RETRY_DELAY_MS: u64 = 500;
/// Maximum number of concurrent fetches.
const FETCHES: usize = 4;

/// A range of missing messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Missing {
    pub conversation: ConversationId,
    pub seqs: SeqRange,
}

#[derive(Debug)]
struct Stream {
    /// Sequence number of the next message to pass on.
    next: Seq,
    /// Highest sequence number that is known to exist.
    top: Seq,
    /// Messages that wait for missing earlier ones, by first sequence number. All above `next`.
    early: BTreeMap<Seq, Run>,
    /// The last sequence number that the server has skipped.
    skipped_to: Seq,
    /// Since when messages are missing.
    since: u64,
    /// Set after a fetch that left a gap: the next one is due at `since`, without the usual delay.
    eager: bool,
}

/// Sequence numbers at which the messages of a conversation may begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct StartSeqs {
    /// The first unread message.
    pub unread: Seq,
    /// The first message for a device that must miss nothing of a new conversation.
    pub new: Seq,
    /// The first message that the user may see.
    pub visible: Seq,
}

impl Default for StartSeqs {
    fn default() -> Self {
        Self { unread: Seq::FIRST, new: Seq::FIRST, visible: Seq::FIRST }
    }
}

impl StartSeqs {
    /// The start positions of a direct conversation that the user has read up to `read`.
    pub(super) fn after(read: Seq) -> Self {
        Self { unread: read + 1, ..Self::default() }
    }
}

/// Positions at which a device continues, regardless of what the user has read elsewhere.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartPositions {
    /// The last sequence number that the device has, per conversation.
    pub at: BTreeMap<ConversationId, Seq>,
    /// `at` covers all conversations, so any other is new and starts at its first message. If
    /// false, other conversations start with their unread messages.
    pub complete: bool,
}

/// Received messages of all conversations.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    streams: BTreeMap<ConversationId, Stream>,
    /// The positions of an earlier process. Unread messages begin after them.
    handled: BTreeMap<ConversationId, Seq>,
    /// Exact positions at which to continue, if given.
    start: Option<StartPositions>,
    /// The program shows the latest messages, and loads earlier ones on demand. Other programs get
    /// all unread messages.
    pub(super) is_for_screen: bool,
    /// The positions are from another generation, so later messages may have been replaced.
    replaced: bool,
    /// Conversations with missing messages.
    gaps: BTreeSet<ConversationId>,
    /// Set after the first login: a conversation that appears now is new and starts at its first
    /// message.
    live: bool,
    early_bytes: usize,
    heard_at: u64,
    /// Conversations with a running fetch.
    fetching: BTreeSet<ConversationId>,
}

impl Inbox {
    /// Creates an inbox for a device that already has the messages up to these positions.
    pub(super) fn new(handled: BTreeMap<ConversationId, Seq>) -> Self {
        Self { handled, ..Self::default() }
    }

    /// Creates an inbox that continues where the device stopped.
    pub(super) fn resuming(start: StartPositions) -> Self {
        Self { start: Some(start), ..Self::default() }
    }

    /// True if messages of an earlier process were shown and the streams continue after them.
    pub(super) fn was_shown(&self) -> bool {
        self.start.as_ref().is_some_and(|start| !start.complete && !start.at.is_empty())
    }

    /// Returns the inbox for another generation of the cluster. A device with its own positions
    /// continues before the first message that may have been replaced.
    pub(super) fn begin_again(&self) -> Self {
        let Some(start) = self.start.as_ref().filter(|start| start.complete) else {
            let start = self.start.as_ref().map(|_| StartPositions::default());
            return Self { start, is_for_screen: self.is_for_screen, ..Self::default() };
        };
        let mut at = start.at.clone();
        at.extend(self.positions());
        let start = Some(StartPositions { at, complete: true });
        Self { start, replaced: true, ..Self::default() }
    }

    /// The last sequence number passed on, per conversation.
    pub(super) fn positions(&self) -> BTreeMap<ConversationId, Seq> {
        self.streams.iter().map(|(id, stream)| (*id, stream.next - 1)).collect()
    }

    /// Adds a conversation of the user. Its last message is `last`.
    pub(super) fn add_conversation(
        &mut self,
        now: u64,
        id: ConversationId,
        begin: StartSeqs,
        last: Seq,
    ) {
        let stream = self.stream(now, id, begin);
        // Invisible messages never arrive: the user was not in the room then.
        stream.next = stream.next.max(begin.visible);
        stream.top = stream.top.max(last).max(stream.next - 1);
        self.check(now, id);
    }

    /// Removes a room that the user has left.
    pub(super) fn forget(&mut self, id: ConversationId) {
        self.pause(id);
        self.streams.remove(&id);
    }

    /// Stops fetching a room's missing messages, but keeps its position.
    pub(super) fn pause(&mut self, id: ConversationId) {
        if let Some(stream) = self.streams.get_mut(&id) {
            self.early_bytes -= stream.early.values().map(memory_of).sum::<usize>();
            stream.early.clear();
        }
        self.fetching.remove(&id);
        self.gaps.remove(&id);
    }

    /// Ends the initial synchronization: messages from now on are live.
    pub(super) fn ready(&mut self, now: u64) {
        self.live = true;
        self.heard_at = now;
    }

    /// Handles the loss of the connection, which also ends the running fetches.
    pub(super) fn lost(&mut self) {
        self.fetching.clear();
    }

    /// Positions to report to the server: the last sequence number passed on, per conversation.
    /// Only those that the server cannot derive from the user's read markers.
    pub(super) fn resume_positions(&self) -> Vec<(ConversationId, Seq)> {
        let rows = match &self.start {
            _ if self.live => self.positions(),
            Some(start) if !self.replaced => start.at.clone(),
            _ => BTreeMap::new(),
        };
        rows.into_iter().take(limits::RESUME_CONVERSATIONS).collect()
    }

    /// Adds received messages, and appends those that can be passed on now to `out`.
    pub(super) fn insert(&mut self, now: u64, run: Run, out: &mut Vec<Run>) {
        self.heard_at = now;
        let id = run.conversation;
        let first = run.first_seq;
        let stream = self.stream(now, id, StartSeqs { unread: first, ..StartSeqs::default() });
        stream.top = stream.top.max(run.last_seq());
        if run.is_placeholder() {
            stream.next = stream.next.max(run.last_seq().next());
        }
        if first <= stream.next {
            emit(stream, run, out);
            self.early_bytes -= emit_early(stream, out);
        } else if self.early_bytes + memory_of(&run) <= limits::CLIENT_REORDER_BYTES
            && let Some(stream) = self.streams.get_mut(&id)
            && stream.early.get(&first).is_none_or(|held| held.count() < run.count())
        {
            self.early_bytes += memory_of(&run);
            if let Some(shorter) = stream.early.insert(first, run) {
                self.early_bytes -= memory_of(&shorter);
            }
        }
        self.check(now, id);
    }

    /// Continues after `to`, and appends the messages that have waited for that to `out`. Returns the
    /// range that is left out, if any.
    pub(super) fn skip(
        &mut self,
        now: u64,
        id: ConversationId,
        to: Seq,
        out: &mut Vec<Run>,
    ) -> Option<SeqRange> {
        self.heard_at = now;
        let stream = self.streams.get_mut(&id).filter(|it| (it.next..Seq::MAX).contains(&to))?;
        let skipped = SeqRange::new(stream.next, to);
        stream.next = to.next();
        stream.top = stream.top.max(to);
        stream.skipped_to = to;
        self.early_bytes -= emit_early(stream, out);
        // The wait for messages that are still missing begins anew.
        self.gaps.remove(&id);
        self.check(now, id);
        Some(skipped)
    }

    /// Whether this message is in or before the last range that was skipped.
    pub(super) fn was_skipped(&self, id: ConversationId, seq: Seq) -> bool {
        self.streams.get(&id).is_some_and(|stream| (Seq::FIRST..=stream.skipped_to).contains(&seq))
    }

    /// Handles the answer to a fetch, after its messages were inserted. `progress` says whether any
    /// of them could be passed on.
    pub(super) fn fetched(&mut self, now: u64, id: ConversationId, progress: bool) {
        self.fetching.remove(&id);
        if let Some(stream) = self.streams.get_mut(&id) {
            stream.eager = true;
            stream.since = if progress { now } else { now + RETRY_DELAY_MS };
        }
    }

    /// Sequence number of the next message to pass on in a conversation.
    pub(super) fn next(&self, id: ConversationId) -> Option<Seq> {
        self.streams.get(&id).map(|s| s.next)
    }

    /// Returns the ranges to fetch now.
    pub(super) fn tick(&mut self, now: u64) -> Vec<Missing> {
        let mut missing = Vec::new();
        for id in &self.gaps {
            let Some(stream) = self.streams.get(id) else { continue };
            if !self.may_fetch(*id) || now < due(stream, self.heard_at) {
                continue;
            }
            let before = stream.early.keys().next().map_or(stream.top, |first| *first - 1);
            let to = before.min(stream.next + limits::FETCH_MESSAGES - 1);
            missing.push(Missing { conversation: *id, seqs: SeqRange::new(stream.next, to) });
            self.fetching.insert(*id);
        }
        missing
    }

    /// When [`Inbox::tick`] has something to do next.
    pub(super) fn wake(&self) -> Option<u64> {
        let open = self.gaps.iter().filter(|id| self.may_fetch(**id));
        open.filter_map(|id| self.streams.get(id)).map(|s| due(s, self.heard_at)).min()
    }

    fn may_fetch(&self, id: ConversationId) -> bool {
        self.fetching.len() < FETCHES && !self.fetching.contains(&id)
    }

    /// Bytes held back because earlier messages are missing.
    pub(super) const fn early_bytes(&self) -> usize {
        self.early_bytes
    }

    /// The first message of a conversation that the program gets.
    fn first_seq(&self, id: ConversationId, begin: StartSeqs) -> Seq {
        if let Some(resumed) = self.resumed_seq(id, begin) {
            return resumed;
        }
        // A conversation that appears while the client runs is shown from its beginning.
        let first = if self.live { begin.new } else { begin.unread };
        self.handled.get(&id).map_or(first, |handled| first.max(handled.next()))
    }

    /// The same for a device with positions of its own, as far as they decide.
    fn resumed_seq(&self, id: ConversationId, begin: StartSeqs) -> Option<Seq> {
        let start = self.start.as_ref()?;
        match start.at.get(&id) {
            // After a restore, unread messages may have seqs that the device has seen.
            Some(last) if self.replaced => Some(begin.unread.min(last.next())),
            Some(last) => Some(last.next()),
            None => start.complete.then_some(begin.new),
        }
    }

    fn stream(&mut self, now: u64, id: ConversationId, begin: StartSeqs) -> &mut Stream {
        // A server may name any position.
        let next = self.first_seq(id, begin).max(Seq::FIRST);
        self.streams.entry(id).or_insert_with(|| Stream {
            next,
            top: next - 1,
            early: BTreeMap::new(),
            skipped_to: Seq::ZERO,
            since: now,
            eager: false,
        })
    }

    /// Updates whether messages are missing, and since when.
    fn check(&mut self, now: u64, id: ConversationId) {
        let Some(stream) = self.streams.get_mut(&id) else { return };
        if stream.top < stream.next {
            self.gaps.remove(&id);
        } else if self.gaps.insert(id) {
            stream.since = now;
            stream.eager = false;
        }
    }
}

fn due(stream: &Stream, heard_at: u64) -> u64 {
    if stream.eager {
        stream.since
    } else if stream.early.is_empty() {
        stream.since.max(heard_at) + QUIET_MS
    } else {
        stream.since + GAP_MS
    }
}

/// Passes on the new part of a run that starts at or before `next`.
fn emit(stream: &mut Stream, run: Run, out: &mut Vec<Run>) {
    if let Some(new) = cut(run, stream.next, Seq::MAX) {
        stream.next = new.last_seq() + 1;
        out.push(new);
    }
}

/// Passes on the waiting messages whose turn has come. Returns the memory that this frees.
fn emit_early(stream: &mut Stream, out: &mut Vec<Run>) -> usize {
    let mut freed = 0;
    while let Some(entry) = stream.early.first_entry()
        && *entry.key() <= stream.next
    {
        let run = entry.remove();
        freed += memory_of(&run);
        emit(stream, run, out);
    }
    freed
}

/// The bytes that the bodies take in memory.
pub(super) fn memory_of(run: &Run) -> usize {
    run.bodies.iter().map(|body| body.data().len() + size_of_val(body)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rooms_that_are_left_during_their_fetches_free_their_turns_once() {
        let rooms = Vec::from_iter((1..=8).map(ConversationId));
        let mut inbox = Inbox::default();
        rooms
            .iter()
            .for_each(|id| inbox.add_conversation(0, *id, StartSeqs::default(), Seq::FIRST));
        let fetches = |inbox: &mut Inbox| {
            Vec::from_iter(inbox.tick(QUIET_MS).iter().map(|missing| missing.conversation))
        };
        assert_eq!(fetches(&mut inbox), rooms[..FETCHES]);

        inbox.forget(rooms[0]);
        inbox.fetched(QUIET_MS, rooms[0], false);
        assert_eq!(fetches(&mut inbox), [rooms[FETCHES]]);

        rooms[1..=FETCHES].iter().for_each(|id| inbox.forget(*id));
        assert_eq!(fetches(&mut inbox), rooms[FETCHES + 1..]);
    }
}
