//! Sliding window of the device's messages: which to send now, which to send again, and their
//! outcomes, each reported once and in order.

use super::Outgoing;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, ONLY_GROUP, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{Ack, OutcomeRun, Request, SendRun};
use std::collections::{BTreeMap, VecDeque};

/// Messages in flight are sent again if nothing is heard for this long, in milliseconds. Doubles
/// with each repetition.
const RESEND_MS: u64 = 2000;
/// Upper limit of that time, in milliseconds.
const RESEND_MAX_MS: u64 = 8000;
/// A gap that is reported again within this time stems from frames that were already on their way.
/// In milliseconds.
const SAME_GAP_MS: u64 = 500;
/// Pause after a temporary refusal, in milliseconds.
const UNDECIDED_MS: u64 = 500;
/// Maximum size of the message bodies in one frame, in bytes.
const FRAME_BODIES: usize = 128 * 1024;

/// Outcome of messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Settled {
    /// The messages are committed. Sender, origin and device are not filled in.
    Committed(Run),
    /// The messages are accepted for a room of another cluster, which orders them.
    Accepted { first_number: u64, count: u64, conversation: ConversationId, at_ms: u64 },
    /// The message with this number was refused.
    Refused(u64, Refusal),
}

/// A message as the cluster stores it, and as programs see it: that of a file is a text.
pub(super) fn as_shown(message: Outgoing) -> Outgoing {
    match message.body.upload() {
        Some((_, body)) => Outgoing { body, ..message },
        None => message,
    }
}

/// A lost message and a dropped upload have one code. In both cases a file must be uploaded again.
fn meaning_for(body: &Body, refusal: Refusal) -> Refusal {
    if refusal == Refusal::MessageLost && body.kind == BodyKind::File {
        Refusal::UploadGone
    } else {
        refusal
    }
}

/// How much may be in flight.
#[derive(Clone, Copy, Debug)]
struct Window {
    messages: u64,
    bytes: usize,
}

/// A server's report that it lacks messages.
#[derive(Clone, Copy, Debug)]
struct Gap {
    /// The send number that the server expects next.
    expected: u64,
    reported_at: u64,
}

/// The device's messages in group 0, the only group.
#[derive(Debug)]
pub(super) struct PendingSends {
    /// Messages without an outcome. The first has the number `acked + 1`.
    pending: VecDeque<Outgoing>,
    acked: u64,
    /// The next number to send on this connection.
    next: u64,
    /// Bytes of the bodies in flight, which have the numbers `acked + 1` to `next - 1`.
    in_flight_bytes: usize,
    /// Outcomes that arrived before those of smaller numbers.
    early: BTreeMap<u64, OutcomeRun>,
    /// `None` while not connected.
    window: Option<Window>,
    paused_until: u64,
    progress_at: u64,
    time_limit: u64,
    /// The last reported gap.
    gap: Option<Gap>,
}

impl PendingSends {
    /// Creates the state for a device whose numbers up to `acked` have their outcome.
    pub(super) const fn new(acked: u64) -> Self {
        Self {
            pending: VecDeque::new(),
            acked,
            next: acked + 1,
            in_flight_bytes: 0,
            early: BTreeMap::new(),
            window: None,
            paused_until: 0,
            progress_at: 0,
            time_limit: RESEND_MS,
            gap: None,
        }
    }

    /// Every number up to this one has its outcome.
    pub(super) const fn acked(&self) -> u64 {
        self.acked
    }

    /// The highest number that was queued.
    pub(super) fn last(&self) -> u64 {
        self.acked + self.pending.len() as u64
    }

    /// Moves the messages without an outcome to a new state, numbered from `acked + 1` on.
    pub(super) fn renumbered(&mut self, acked: u64) -> Self {
        let mut sends = Self::new(acked);
        for message in std::mem::take(&mut self.pending) {
            sends.queue(Outgoing { number: sends.last() + 1, ..message });
        }
        sends
    }

    /// Returns the messages without an outcome, as programs see them.
    pub(super) fn pending(&self) -> Vec<Outgoing> {
        self.pending.iter().cloned().map(as_shown).collect()
    }

    /// True while a message has no outcome.
    pub(super) fn is_waiting(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Adds a message. Its number must be the next one.
    pub(super) fn queue(&mut self, message: Outgoing) {
        if message.number == self.last() + 1 {
            self.pending.push_back(message);
        }
    }

    /// Removes the messages from number `first` on, and counts the others as not sent.
    pub(super) fn unqueue_from(&mut self, first: u64) {
        self.pending.retain(|message| message.number < first);
        self.early.retain(|number, _| *number < first);
        self.rewind(self.progress_at);
    }

    /// Starts sending on a new connection. `last` is the highest number that the server knows.
    pub(super) fn ready(&mut self, now: u64, last: u64, window: u32, bytes: u32) {
        if last > self.last() {
            // An earlier process has sent these, and its outbox lost them. The outbox checks this
            // case.
            self.pending.clear();
            self.early.clear();
            self.acked = last;
        }
        self.window = Some(Window { messages: u64::from(window.max(1)), bytes: bytes as usize });
        self.paused_until = 0;
        self.time_limit = RESEND_MS;
        self.gap = None;
        self.rewind(now);
    }

    pub(super) fn lost(&mut self) {
        self.window = None;
    }

    /// Pauses for `ms` milliseconds, then resends: the latest messages may not have been accepted.
    pub(super) fn busy(&mut self, now: u64, ms: u64) {
        self.rewind(now);
        self.paused_until = now + ms.max(1);
    }

    /// Continues after the last outcome.
    fn rewind(&mut self, now: u64) {
        self.next = self.acked + 1;
        self.in_flight_bytes = 0;
        self.progress_at = now;
    }

    /// Returns the frames that may be sent now.
    pub(super) fn pump(&mut self, now: u64) -> Vec<Request> {
        let mut frames = Vec::new();
        if now < self.paused_until {
            return frames;
        }
        while let Some(frame) = self.frame(now) {
            frames.push(frame);
        }
        frames
    }

    fn frame(&mut self, now: u64) -> Option<Request> {
        let Window { messages, bytes } = self.window?;
        let mut runs: Vec<SendRun> = Vec::new();
        let mut count = 0;
        let mut size = 0;
        let start = usize::try_from(self.next - self.acked - 1).ok()?;
        for message in self.pending.range(start.min(self.pending.len())..) {
            let in_flight = self.next - self.acked - 1;
            let length = message.body.data().len();
            let fits = in_flight < messages && self.in_flight_bytes + length <= bytes;
            let frame_full = count == limits::ENTRY_MESSAGES || size + length > FRAME_BODIES;
            if (in_flight > 0 && !fits) || (count > 0 && frame_full) {
                break;
            }
            match runs.last_mut() {
                Some(run) if run.to == message.to => run.bodies.push(message.body.clone()),
                _ => runs.push(SendRun {
                    group: ONLY_GROUP,
                    first_number: message.number,
                    to: message.to,
                    bodies: vec![message.body.clone()],
                }),
            }
            if in_flight == 0 {
                self.progress_at = now;
            }
            self.next += 1;
            self.in_flight_bytes += length;
            count += 1;
            size += length;
        }
        (count > 0).then_some(Request::Send { runs, confirmed: self.acked })
    }

    /// Handles an acknowledgement and returns the new outcomes.
    pub(super) fn ack(&mut self, now: u64, ack: &Ack) -> Vec<Settled> {
        let mut settled = Vec::new();
        if ack.group != ONLY_GROUP {
            return settled;
        }
        for run in &ack.outcomes {
            match run.outcome {
                // A temporary refusal is no outcome: the message is sent again.
                Outcome::Refused(why) if why.is_temporary() || why == Refusal::UnknownDevice => {
                    self.busy(now, UNDECIDED_MS);
                }
                _ => self.settle(now, *run, &mut settled),
            }
        }
        if let Some(next) = ack.expected
            && next > self.acked
            && self
                .gap
                .is_none_or(|gap| gap.expected != next || now >= gap.reported_at + SAME_GAP_MS)
        {
            self.gap = Some(Gap { expected: next, reported_at: now });
            self.rewind(now);
        }
        settled
    }

    /// Handles messages of this device found in a conversation, which proves that they are
    /// committed. Returns false if smaller numbers must have their outcome first.
    pub(super) fn seen(&mut self, now: u64, run: &Run, settled: &mut Vec<Settled>) -> bool {
        if run.first_number + run.count() - 1 <= self.acked || run.first_number > self.last() {
            return true;
        }
        if run.first_number > self.acked + 1 {
            return false;
        }
        let Run { conversation, first_seq, at_ms, first_number, .. } = *run;
        let outcome = Outcome::Committed { conversation, first_seq, at_ms };
        let count = u32::try_from(run.count()).unwrap_or(u32::MAX);
        self.settle(now, OutcomeRun { first_number, count, outcome }, settled);
        true
    }

    fn settle(&mut self, now: u64, outcome: OutcomeRun, settled: &mut Vec<Settled>) {
        let first = outcome.first_number;
        let end = first.saturating_add(u64::from(outcome.count));
        if first == 0 || end <= self.acked + 1 || first > self.last() {
            return;
        }
        let has_capacity = self.early.len() < limits::WINDOW_MESSAGES as usize;
        let longer = self.early.get(&first).is_none_or(|held| held.count < outcome.count);
        if longer && (has_capacity || first <= self.acked + 1) {
            self.early.insert(first, outcome);
        }
        while let Some(entry) = self.early.first_entry()
            && *entry.key() <= self.acked + 1
        {
            let outcome = entry.remove();
            self.finish(now, outcome, settled);
        }
    }

    /// Settles the messages at the front of the queue.
    fn finish(&mut self, now: u64, outcome: OutcomeRun, settled: &mut Vec<Settled>) {
        let skip = self.acked + 1 - outcome.first_number;
        let first_number = self.acked + 1;
        let count = u64::from(outcome.count).saturating_sub(skip).min(self.pending.len() as u64);
        let mut bodies: Vec<Body> = Vec::new();
        for _ in 0..count {
            let Some(message) = self.pending.pop_front() else { break };
            self.acked += 1;
            if self.next > self.acked {
                self.in_flight_bytes -= message.body.data().len();
            }
            if let Outcome::Refused(refusal) = outcome.outcome {
                settled.push(Settled::Refused(message.number, meaning_for(&message.body, refusal)));
            }
            bodies.push(as_shown(message).body);
        }
        self.next = self.next.max(self.acked + 1);
        self.progress_at = now;
        self.time_limit = RESEND_MS;
        if let Outcome::Accepted { conversation, at_ms } = outcome.outcome
            && count > 0
        {
            settled.push(Settled::Accepted { first_number, count, conversation, at_ms });
        }
        if let Outcome::Committed { conversation, first_seq, at_ms } = outcome.outcome
            && !bodies.is_empty()
        {
            settled.push(Settled::Committed(Run {
                conversation,
                first_seq: first_seq + skip,
                at_ms,
                sender: UserId::default(),
                sender_name: String::new(),
                origin: ClusterId::default(),
                device: DeviceId::default(),
                group: ONLY_GROUP,
                first_number,
                bodies,
            }));
        }
    }

    /// Resends messages that have been in flight for too long.
    pub(super) fn tick(&mut self, now: u64) {
        if self.next > self.acked + 1 && now >= self.progress_at + self.time_limit {
            self.time_limit = (self.time_limit * 2).min(RESEND_MAX_MS);
            self.rewind(now);
        }
    }

    /// When [`PendingSends::tick`] or [`PendingSends::pump`] has something to do next.
    pub(super) fn wake(&self) -> Option<u64> {
        self.window?;
        if !self.is_waiting() {
            return None;
        }
        let paused = self.next == self.acked + 1;
        Some(if paused { self.paused_until } else { self.progress_at + self.time_limit })
    }
}
