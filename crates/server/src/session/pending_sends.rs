//! A session's part in exactly-once delivery. It keeps the client's messages until this server has
//! applied them, submits them again if they seem lost, and acknowledges them in order. Submitting
//! again is safe, because apply detects repeats. Sans-IO.

use super::futile::{Change, Checked, checked_reference, void};
use super::send_window::{Flight, SendWindow};
use crate::disk_full::has_deletion;
use rustchat_chat::command::{Send, Target};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{DeviceId, LogIndex};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::rows::{Sent, Unplaced};
use rustchat_raft::Submission;
use rustchat_wire::message::{Ack, OutcomeRun, SendRun};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// Commands without an outcome after this time are submitted again, unless they are in flight. The
/// time doubles up to [`RESUBMIT_MAX`] while there is no progress.
const RESUBMIT: Duration = Duration::from_secs(1);
const RESUBMIT_MAX: Duration = Duration::from_secs(8);
/// A gap that is reported again within this time is the one that was just filled.
const GAP_PAUSE: Duration = Duration::from_millis(200);
/// After this many attempts to fill a gap, the client must send again.
const GAP_TRIES: u32 = 3;

/// Limit for pending acknowledgements: twice a window of single messages, because a client may know
/// outcomes before they are acknowledged.
const PENDING_ACKS: usize = 2 * limits::WINDOW_MESSAGES as usize;

/// About the bytes that a message takes in the log besides its body.
const MESSAGE_OVERHEAD: usize = 8;

/// Metadata that this server may add to the messages of one command. They must still fit into a
/// frame for their readers.
const ADDED_BYTES: usize = 32 * 1024;

/// The client sent more than the window allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct WindowExceeded;

/// The check whether the changes in a send have an effect. It is submitted only afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ChangeCheck {
    Due,
    Running,
    Done,
}

#[derive(Clone, Debug)]
struct PendingSend {
    send: Send,
    check: ChangeCheck,
    /// Set if it was submitted to Raft, and is not known to be lost.
    flight: Option<Flight>,
    /// An outcome may belong to any submission, so commits are timed from the first one.
    first_submitted: Option<Instant>,
    submission: Submission,
}

impl PendingSend {
    fn last(&self) -> u64 {
        self.send.first_number + self.send.bodies.len() as u64 - 1
    }

    fn bytes(&self) -> usize {
        self.send.bodies.iter().map(|body| body.data().len()).sum()
    }

    /// Its part of the send window.
    fn cost(&self) -> usize {
        self.bytes() + self.send.bodies.len() * MESSAGE_OVERHEAD
    }

    /// Keeps the messages that fit into `limit`, but at least one, and returns the rest.
    fn split_off(&mut self, limit: usize) -> Option<Self> {
        let mut cost = 0;
        let fitting = self.send.bodies.iter().take_while(|body| {
            cost += body.data().len() + MESSAGE_OVERHEAD;
            cost <= limit
        });
        let count = fitting.count().max(1);
        let bodies = self.send.bodies.split_off(count);
        let send = Send { first_number: self.last() + 1, bodies, ..self.send.clone() };
        (!send.bodies.is_empty()).then(|| Self {
            send,
            check: self.check,
            flight: None,
            first_submitted: self.first_submitted,
            submission: Submission::default(),
        })
    }
}

/// A pending acknowledgement. They are kept in order of message numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
enum PendingAck {
    Decided(OutcomeRun),
    /// The outcome must be looked up in the store.
    Lookup {
        from: u64,
        to: u64,
        target: Target,
    },
}

impl PendingAck {
    fn range(&self) -> (u64, u64) {
        match self {
            Self::Decided(run) => (run.first_number, last(run)),
            Self::Lookup { from, to, .. } => (*from, *to),
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Gap {
    next: u64,
    tries: u32,
    at: Instant,
}

/// The messages of one device in one group.
#[derive(Debug)]
pub(super) struct PendingSends {
    device: DeviceId,
    epoch: u64,
    /// By first number. They do not overlap.
    pending: BTreeMap<u64, PendingSend>,
    messages: u64,
    bytes: usize,
    confirmed: u64,
    /// All messages up to this number have an outcome.
    decided_upto: u64,
    acks: VecDeque<PendingAck>,
    is_looking_up: bool,
    is_checking: bool,
    acked_upto: u64,
    index: LogIndex,
    expected: Option<u64>,
    gap: Option<Gap>,
    last_progress: Instant,
    resubmit_after: Duration,
    window: SendWindow,
}

impl PendingSends {
    /// Starts with nothing pending or acknowledged, for a login with this epoch. All messages up to
    /// `decided_upto` have an outcome.
    pub(super) fn new(device: DeviceId, epoch: u64, decided_upto: u64, now: Instant) -> Self {
        Self {
            device,
            epoch,
            pending: BTreeMap::new(),
            messages: 0,
            bytes: 0,
            confirmed: 0,
            decided_upto,
            acks: VecDeque::new(),
            is_looking_up: false,
            is_checking: false,
            acked_upto: 0,
            index: LogIndex::ZERO,
            expected: None,
            gap: None,
            last_progress: now,
            resubmit_after: RESUBMIT,
            window: SendWindow::new(now),
        }
    }

    /// Bytes of the message bodies held.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Accepts runs from the client. Messages that are already pending are skipped. If a message
    /// already has an outcome, that is looked up, and the message does not count towards the
    /// window: the client may know the outcome by now and send a full window of new messages.
    ///
    /// # Errors
    /// More is pending than the window allows.
    pub(super) fn take(
        &mut self,
        runs: Vec<SendRun>,
        confirmed: u64,
        now: Instant,
    ) -> Result<(), WindowExceeded> {
        self.confirmed = self.confirmed.max(confirmed);
        if self.pending.is_empty() {
            self.last_progress = now;
            self.resubmit_after = RESUBMIT;
        }
        for run in runs {
            self.take_run(run);
            let is_full = self.messages > u64::from(limits::WINDOW_MESSAGES)
                || self.bytes > limits::WINDOW_BYTES as usize
                || self.acks.len() > PENDING_ACKS;
            if is_full {
                return Err(WindowExceeded);
            }
        }
        Ok(())
    }

    fn take_run(&mut self, run: SendRun) {
        let mut number = run.first_number;
        let mut bodies = run.bodies;
        while !bodies.is_empty() {
            if let Some(covered) = self.covered(number) {
                let skip = usize::try_from(covered - number + 1).unwrap_or(usize::MAX);
                bodies.drain(..skip.min(bodies.len()));
                number = covered + 1;
                continue;
            }
            if number <= self.decided_upto {
                let last = self.decided_upto.min(number.saturating_add(bodies.len() as u64 - 1));
                self.request_outcomes(number, last, run.to);
                continue;
            }
            let until_pending =
                self.pending.range(number..).next().map_or(u64::MAX, |(n, _)| n - number);
            let until_pending = usize::try_from(until_pending).unwrap_or(usize::MAX);
            let rest =
                bodies.split_off(independent(self.device, number, &bodies).min(until_pending));
            let count = bodies.len() as u64;
            let has_changes = bodies.iter().any(|body| checked_reference(body).is_some());
            let check = if has_changes { ChangeCheck::Due } else { ChangeCheck::Done };
            self.insert(PendingSend {
                send: Send {
                    device: self.device,
                    epoch: self.epoch,
                    group: run.group,
                    first_number: number,
                    confirmed: 0,
                    to: run.to,
                    bodies,
                },
                check,
                flight: None,
                first_submitted: None,
                submission: Submission::default(),
            });
            bodies = rest;
            number = number.saturating_add(count);
        }
    }

    /// The last number of the run around `number` that needs no more work: it is pending, about to
    /// be acknowledged, or known to the client.
    fn covered(&self, number: u64) -> Option<u64> {
        let pending = self.pending.range(..=number).next_back().map(|(_, p)| p.last());
        let answered = self.acks.iter().map(PendingAck::range);
        let answered = answered.filter(|(from, _)| *from <= number).map(|(_, to)| to);
        answered.chain(pending).chain([self.confirmed]).max().filter(|last| *last >= number)
    }

    fn insert(&mut self, pending: PendingSend) {
        self.messages += pending.send.bodies.len() as u64;
        self.bytes += pending.bytes();
        self.pending.insert(pending.send.first_number, pending);
    }

    fn remove(&mut self, first: u64) -> Option<PendingSend> {
        let pending = self.pending.remove(&first)?;
        self.messages -= pending.send.bodies.len() as u64;
        self.bytes -= pending.bytes();
        Some(pending)
    }

    /// Takes the changes to check now, unless a check is running. A change of one of the device's
    /// own messages waits for that message's outcome.
    pub(super) fn unchecked(&mut self) -> Vec<Change> {
        let mut all = Vec::new();
        if self.is_checking {
            return all;
        }
        for pending in self.pending.values_mut().filter(|p| p.check == ChangeCheck::Due) {
            let open = self.decided_upto + 1..pending.send.first_number;
            let is_open =
                |it: Change| it.message.device == self.device && open.contains(&it.message.number);
            if Change::all_in(&pending.send).any(is_open) {
                break;
            }
            pending.check = ChangeCheck::Running;
            all.extend(Change::all_in(&pending.send));
        }
        self.is_checking = !all.is_empty();
        all
    }

    /// Ends the running check. Futile changes will be refused, and replies get their threads.
    pub(super) fn on_checked(&mut self, Checked { futile, placed, edited, .. }: &Checked) {
        self.is_checking = false;
        for pending in self.pending.values_mut().filter(|p| p.check == ChangeCheck::Running) {
            pending.check = ChangeCheck::Done;
            for (body, number) in pending.send.bodies.iter_mut().zip(pending.send.first_number..) {
                if futile.binary_search_by_key(&number, |change| change.number).is_ok() {
                    void(body);
                } else if let Ok(at) = placed.binary_search_by_key(&number, |it| it.number) {
                    body.edit_metadata(|metadata| {
                        metadata.thread = Some(placed[at].root);
                        metadata.thread_writers.clone_from(&placed[at].writers);
                    });
                } else if let Ok(at) = edited.binary_search_by_key(&number, |(number, _)| *number) {
                    body.mark_added_mentions(edited[at].1.as_ref());
                }
            }
        }
    }

    /// Ends the running check without a result.
    pub(super) fn check_again(&mut self) {
        self.is_checking = false;
        let running = self.pending.values_mut().filter(|p| p.check == ChangeCheck::Running);
        running.for_each(|p| p.check = ChangeCheck::Due);
    }

    /// Takes the commands to submit now, in order.
    pub(super) fn submissions(&mut self, now: Instant) -> Vec<Send> {
        if !self.pending.is_empty() && now >= self.last_progress + self.resubmit_after {
            if !self.is_in_flight() {
                self.resubmit_after = (self.resubmit_after * 2).min(RESUBMIT_MAX);
            }
            self.resubmit_all();
            self.last_progress = now;
        }
        let size = self.window.size(now);
        let mut load = 0;
        let mut sends = Vec::new();
        let mut rest = None;
        for pending in self.pending.values_mut().take_while(|p| p.check == ChangeCheck::Done) {
            if let Some(flight) = pending.flight {
                load += flight.bytes;
                continue;
            }
            if load + pending.cost() > size {
                // Waiting for more room avoids ever smaller pieces.
                if 2 * load > size {
                    break;
                }
                rest = pending.split_off(size - load);
            }
            let bytes = pending.cost();
            load += bytes;
            let since = *pending.first_submitted.get_or_insert(now);
            pending.flight = Some(Flight { bytes, load, since });
            sends.push(Send { confirmed: self.confirmed, ..pending.send.clone() });
            if rest.is_some() {
                break;
            }
        }
        self.pending.extend(rest.map(|rest| (rest.send.first_number, rest)));
        sends
    }

    pub(super) fn on_submitted(
        &mut self,
        number: u64,
        submission: Submission,
        idle_commit: Duration,
    ) {
        self.window.idle_commit = idle_commit;
        if let Some(pending) = self.pending.get_mut(&number) {
            pending.submission = submission;
        }
    }

    /// Tries to grow the window if it holds messages back. See [`SendWindow::burst`].
    pub(super) fn burst(&mut self, now: Instant, may_burst: impl FnOnce() -> bool) -> bool {
        self.pending.values().next_back().is_some_and(|newest| newest.flight.is_none())
            && self.window.burst(now, may_burst)
    }

    /// Whether the oldest pending message is on its way through the log.
    fn is_in_flight(&self) -> bool {
        self.pending.values().next().is_some_and(|oldest| oldest.submission.is_in_flight())
    }

    /// Marks everything pending for another submission, unless it is still in flight.
    pub(super) fn resubmit_all(&mut self) {
        if !self.is_in_flight() {
            self.resubmit_from(0);
        }
    }

    /// Marks messages from this number on for another submission, because Raft rejected them for
    /// now.
    pub(super) fn resubmit_from(&mut self, number: u64) {
        self.pending.range_mut(number..).for_each(|(_, p)| p.flight = None);
    }

    pub(super) fn has_deletion_from(&self, number: u64) -> bool {
        self.pending.range(number..).rev().any(|(_, p)| has_deletion(&p.send.bodies))
    }

    /// Drops pending messages from this number on. The client sends them again.
    pub(super) fn drop_from(&mut self, number: u64) {
        let firsts: Vec<u64> = self.pending.range(number..).map(|(first, _)| *first).collect();
        for first in firsts {
            self.remove(first);
        }
    }

    /// Handles an outcome. All earlier messages have an outcome, too.
    pub(super) fn on_outcome(&mut self, run: OutcomeRun, index: LogIndex, now: Instant) {
        self.on_state(run.first_number.saturating_sub(1), index, now);
        for (from, to, _) in self.settle(run.first_number, u64::from(run.count), now) {
            self.acks.push_back(PendingAck::Decided(part(run, from, to)));
        }
        self.decided_upto = self.decided_upto.max(last(&run));
        self.index = self.index.max(index);
    }

    /// Notes that all messages up to this number have an outcome. Those still pending are looked
    /// up.
    pub(super) fn on_state(&mut self, last_number: u64, index: LogIndex, now: Instant) {
        for (from, to, target) in self.settle(0, last_number.saturating_add(1), now) {
            self.request_outcomes(from, to, target);
        }
        self.decided_upto = self.decided_upto.max(last_number);
        self.index = self.index.max(index);
    }

    fn request_outcomes(&mut self, from: u64, to: u64, target: Target) {
        match self.acks.back_mut() {
            // Not extended during a lookup, which may be using its current bounds.
            Some(PendingAck::Lookup { to: last, target: earlier, .. })
                if *last + 1 == from && *earlier == target && !self.is_looking_up =>
            {
                *last = to
            }
            _ => self.acks.push_back(PendingAck::Lookup { from, to, target }),
        }
    }

    /// Handles a command that apply ignored because it expected `next`. Either an earlier command
    /// was lost or, if the device's list of refusals `is_full`, the client must confirm some first.
    pub(super) fn on_expected(&mut self, next: u64, is_full: bool, index: LogIndex, now: Instant) {
        self.on_state(next.saturating_sub(1), index, now);
        let Some(first) = self.pending.keys().next().copied() else { return };
        // The ignored command was ahead of the resubmission that fills this gap.
        if first == next && !is_full && self.is_in_flight() {
            return;
        }
        let gap = self.gap.filter(|gap| gap.next == next);
        let tries = gap.map_or(0, |gap| gap.tries);
        if first > next || is_full || tries >= GAP_TRIES {
            self.gap = None;
            self.drop_from(next);
            self.expected = Some(next);
        } else if gap.is_none_or(|gap| now >= gap.at + GAP_PAUSE) {
            self.gap = Some(Gap { next, tries: tries + 1, at: now });
            self.resubmit_all();
        }
    }

    /// Removes a range of messages from those pending. Returns the parts that were pending.
    fn settle(&mut self, first: u64, count: u64, now: Instant) -> Vec<(u64, u64, Target)> {
        let last = first.saturating_add(count).saturating_sub(1);
        let before = self.pending.range(..first).next_back().map(|(n, _)| *n);
        let within = self.pending.range(first..=last.max(first)).map(|(n, _)| *n);
        let touched: Vec<u64> = before.into_iter().chain(within).collect();
        let mut parts = Vec::new();
        for key in touched {
            let Some(pending) = self.pending.get(&key) else { continue };
            let from = key.max(first);
            let to = pending.last().min(last);
            if count == 0 || from > to {
                continue;
            }
            let Some(pending) = self.remove(key) else { continue };
            if let Some(flight) = pending.flight {
                self.window.on_commit(flight, now);
            }
            parts.push((from, to, pending.send.to));
            self.keep_rest(pending, from, to);
        }
        if !parts.is_empty() {
            self.last_progress = now;
            self.resubmit_after = RESUBMIT;
            self.gap = None;
        }
        parts
    }

    fn keep_rest(&mut self, pending: PendingSend, from: u64, to: u64) {
        let first = pending.send.first_number;
        let mut bodies = pending.send.bodies.clone();
        let at = |number: u64| usize::try_from(number - first).unwrap_or(usize::MAX);
        let tail = bodies.split_off(bodies.len().min(at(to + 1)));
        bodies.truncate(at(from));
        for (number, bodies) in [(first, bodies), (to + 1, tail)] {
            if !bodies.is_empty() {
                let send = Send { first_number: number, bodies, ..pending.send.clone() };
                let has_changes = send.bodies.iter().any(|body| checked_reference(body).is_some());
                let check = if has_changes { pending.check } else { ChangeCheck::Done };
                self.insert(PendingSend {
                    send,
                    check,
                    flight: pending.flight,
                    first_submitted: pending.first_submitted,
                    submission: pending.submission.clone(),
                });
            }
        }
    }

    /// Takes the next range whose outcomes must be looked up. Returns each range once.
    pub(super) fn next_lookup(&mut self) -> Option<(u64, u64, Target)> {
        // Skips outcomes that the client knows: the record of a confirmed refusal may be gone.
        while !self.is_looking_up
            && let Some(PendingAck::Lookup { from, to, .. }) = self.acks.front_mut()
            && *from <= self.confirmed
        {
            *from = self.confirmed + 1;
            if *from > *to {
                self.acks.pop_front();
            }
        }
        let Some(PendingAck::Lookup { from, to, target }) = self.acks.front() else { return None };
        if self.is_looking_up {
            return None;
        }
        self.is_looking_up = true;
        Some((*from, *to, *target))
    }

    /// Handles outcomes from a lookup, in order from the first requested number up to `covered`.
    /// The rest is looked up again. Returns false if nothing was found.
    pub(super) fn on_looked_up(
        &mut self,
        runs: Vec<OutcomeRun>,
        covered: u64,
        index: LogIndex,
    ) -> bool {
        self.is_looking_up = false;
        let Some(&PendingAck::Lookup { from, to, target }) = self.acks.front() else { return true };
        self.index = self.index.max(index);
        if covered < from {
            return false;
        }
        self.acks.pop_front();
        if covered < to {
            self.acks.push_front(PendingAck::Lookup { from: covered + 1, to, target });
        }
        self.acked_upto = self.acked_upto.max(covered.min(to));
        for run in runs.into_iter().rev() {
            self.acks.push_front(PendingAck::Decided(run));
        }
        true
    }

    /// Takes the next acknowledgement, if there is one.
    pub(super) fn ack(&mut self, group: rustchat_chat::ids::Group) -> Option<Ack> {
        let mut outcomes: Vec<OutcomeRun> = Vec::new();
        while let Some(&PendingAck::Decided(run)) = self.acks.front() {
            self.acks.pop_front();
            self.acked_upto = self.acked_upto.max(last(&run));
            match outcomes.last_mut().and_then(|last| joined(*last, run).map(|j| (last, j))) {
                Some((last, joined)) => *last = joined,
                None => outcomes.push(run),
            }
        }
        let expected = self.expected.take();
        if outcomes.is_empty() && expected.is_none() {
            return None;
        }
        Some(Ack { group, upto: self.acked_upto, outcomes, expected, index: self.index })
    }

    /// When [`PendingSends::submissions`] must be called next, if nothing happens before.
    pub(super) fn next(&self) -> Option<Instant> {
        (!self.pending.is_empty()).then(|| self.last_progress + self.resubmit_after)
    }

    /// Whether nothing waits for an outcome or an acknowledgement.
    #[cfg(test)]
    pub(super) fn is_idle(&self) -> bool {
        self.pending.is_empty() && self.acks.is_empty()
    }
}

/// The number of bodies before the first that changes an earlier one of them.
fn independent(device: DeviceId, first_number: u64, bodies: &[Body]) -> usize {
    let mut added = 0;
    let depends = |(body, number): (&Body, u64)| {
        added += body.size() - body.data().len();
        let own = checked_reference(body).filter(|id| id.device == device);
        added > ADDED_BYTES || own.is_some_and(|id| (first_number..number).contains(&id.number))
    };
    bodies.iter().zip(first_number..).position(depends).unwrap_or(bodies.len())
}

/// The last message number of a run.
fn last(run: &OutcomeRun) -> u64 {
    (run.first_number + u64::from(run.count)).saturating_sub(1)
}

/// The part `from..=to` of a run, which must contain it.
fn part(run: OutcomeRun, from: u64, to: u64) -> OutcomeRun {
    let skip = from - run.first_number;
    let outcome = match run.outcome {
        Outcome::Committed { conversation, first_seq, at_ms } => {
            Outcome::Committed { conversation, first_seq: first_seq + skip, at_ms }
        }
        other @ (Outcome::Accepted { .. } | Outcome::Refused(_)) => other,
    };
    let count = u32::try_from(to - from + 1).unwrap_or(u32::MAX);
    OutcomeRun { first_number: from, count, outcome }
}

/// Joins two runs, if the second directly continues the first.
fn joined(a: OutcomeRun, b: OutcomeRun) -> Option<OutcomeRun> {
    let count = u64::from(a.count);
    let same = match (a.outcome, b.outcome) {
        (a @ Outcome::Accepted { .. }, b) => a == b,
        (Outcome::Refused(a), Outcome::Refused(b)) => a == b,
        (
            Outcome::Committed { conversation, first_seq, at_ms },
            Outcome::Committed { conversation: other, first_seq: next, at_ms: then },
        ) => conversation == other && first_seq + count == next && at_ms == then,
        _ => false,
    };
    let count = a.count.checked_add(b.count)?;
    let follows = a.first_number + u64::from(a.count) == b.first_number;
    (same && follows).then_some(OutcomeRun { count, ..a })
}

/// The outcomes of the messages in `from..=to` that were sent to a room of another cluster, and
/// have no seq there: they are still pending, or were refused.
pub(crate) fn unplaced(sent: &Sent, from: u64, to: u64) -> Vec<OutcomeRun> {
    let part = |u: &Unplaced| {
        let first = u.first_number.max(from);
        let last = (u.first_number + u.count - 1).min(to);
        let Unplaced { room: conversation, at_ms, .. } = *u;
        let outcome = u.refusal.map_or(Outcome::Accepted { conversation, at_ms }, Outcome::Refused);
        let count = u32::try_from((last + 1).saturating_sub(first)).unwrap_or(u32::MAX);
        (count > 0).then_some(OutcomeRun { first_number: first, count, outcome })
    };
    sent.unplaced.iter().filter_map(part).collect()
}

/// The refusals in `from..=to` that the state still remembers.
pub(crate) fn refused(sent: &Sent, from: u64, to: u64) -> Vec<OutcomeRun> {
    let within = sent.refusals.iter().filter(|(number, _)| (from..=to).contains(number));
    within
        .map(|(number, refusal)| OutcomeRun {
            first_number: *number,
            count: 1,
            outcome: Outcome::Refused(*refusal),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::{ConversationId, Group};
    use std::sync::Arc;

    fn pending(messages: usize, now: Instant) -> PendingSends {
        let mut sends = PendingSends::new(DeviceId::default(), 1, 0, now);
        let run = SendRun {
            group: Group::default(),
            first_number: 1,
            to: Target::Conversation(ConversationId(1)),
            bodies: vec![Body::text("x".repeat(1000)); messages],
        };
        sends.take(vec![run], 0, now).unwrap();
        sends
    }

    #[test]
    fn a_message_is_resubmitted_only_after_its_flight_has_ended() {
        let now = Instant::now();
        let mut sends = pending(1, now);
        let first = sends.submissions(now);
        assert_eq!(first.len(), 1);
        let tracked = Arc::new(());
        sends.on_submitted(1, Submission::of(&tracked), Duration::ZERO);
        sends.resubmit_all();
        assert_eq!(sends.submissions(now + RESUBMIT_MAX), []);
        drop(tracked);
        assert_eq!(sends.submissions(now + RESUBMIT_MAX + RESUBMIT), first);
    }

    #[test]
    fn an_outcome_right_after_a_resubmission_does_not_count_as_a_quick_commit() {
        let mut now = Instant::now();
        let mut sends = pending(500, now);
        let first = sends.submissions(now);
        now += RESUBMIT;
        assert_eq!(sends.submissions(now), first);
        sends.on_state(first[0].bodies.len() as u64, LogIndex(1), now);
        let count: usize = sends.submissions(now).iter().map(|send| send.bodies.len()).sum();
        assert!((1..=21).contains(&count), "{count}");
    }

    #[test]
    fn a_backlog_is_submitted_in_small_parts_while_commits_are_slow() {
        let mut now = Instant::now();
        let mut sends = pending(500, now);
        let mut next = 1;
        while next <= 500 {
            let [send] = sends.submissions(now).try_into().unwrap();
            assert_eq!(send.first_number, next);
            assert!(send.bodies.len() <= 21, "{}", send.bodies.len());
            assert_eq!(sends.submissions(now), []);
            next += send.bodies.len() as u64;
            now += Duration::from_secs(1);
            sends.on_state(next - 1, LogIndex(next), now);
        }
        assert_eq!(sends.bytes(), 0);
    }
}
