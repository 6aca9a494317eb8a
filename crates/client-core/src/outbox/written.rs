//! The states of messages written with [`Client::write`](crate::Client::write).
//!
//! A message is held, then sent, then gone. For a room of another cluster it is accepted before it
//! is gone. It can fail in each state, and a retry holds it again.
//!
//! A message gets its send number only when a server can accept it, and the number is synced before
//! the message is sent. So a held message is never in the cluster. A sent message can be held again
//! after a login has shown that the cluster does not have it.
//!
//! A sent message is *stranded* if the records of smaller numbers are lost: the file is damaged, or
//! 0.2.0 ended between its two files. It is held again once it is certain that no server has it.

use super::record::Record;
use super::{Outbox, RemovedFile, log_failure};
use crate::Outgoing;
use crate::waiting::{LocalId, Recipient, WaitingMessage, WaitingState, Withdrawal};
use rustchat_chat::command::Target;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::SendRun;
use std::io;
use std::ops::RangeBounds;

/// Send numbers whose messages can still be identified after their outcome.
const REMEMBERED_NUMBERS: u64 = 2 * limits::WINDOW_MESSAGES as u64;
/// Marks the [`LocalId`] of a streamed message, which is only known by its send number.
const BY_NUMBER: u64 = 1 << 63;

/// The final outcome of a message that was accepted for a room of another cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RoomOutcome {
    /// Nothing new is known.
    Unknown,
    /// It was appended to the room.
    Appended,
    /// It was refused there.
    Refused(Refusal),
}

impl Outbox {
    /// The messages that no server has, in the order in which they were written.
    pub(crate) fn held(&self) -> impl ExactSizeIterator<Item = &WaitingMessage> {
        self.held.iter().map(|id| &self.written[id])
    }

    /// Number of messages without an outcome, with or without a send number.
    pub(crate) fn unfinished(&self) -> u64 {
        self.pending() + self.held.len() as u64
    }

    /// Like [`Outbox::unfinished`], with the stranded messages.
    pub(crate) fn unfinished_or_stranded(&self) -> u64 {
        self.unfinished() + self.sent(self.last() + 1..).len() as u64
    }

    pub(crate) fn has_capacity(&self) -> bool {
        self.unfinished() < limits::OUTBOX_MESSAGES
            && self.numbered_bytes + self.written_bytes < limits::OUTBOX_BYTES
    }

    /// ID of the message that was written last.
    pub(crate) const fn last_id(&self) -> LocalId {
        LocalId(self.last_id)
    }

    /// ID of the message that has, or had, this send number.
    pub(crate) fn by_number(&self, number: u64) -> LocalId {
        self.ids.get(&number).copied().unwrap_or(LocalId(BY_NUMBER | number))
    }

    /// Returns the messages without an outcome and the failed ones: first those with a number, then
    /// the others in the order written.
    pub(crate) fn waiting(&self) -> Vec<WaitingMessage> {
        let numbered = self.numbered.iter().filter_map(|m| match self.ids.get(&m.number) {
            Some(_) => self.with_number(m.number).cloned(),
            None => Some(as_waiting(self.by_number(m.number), m.clone())),
        });
        let numbers = self.done + 1..=self.last();
        let is_other = |m: &&WaitingMessage| !number_of(m).is_some_and(|n| numbers.contains(&n));
        numbered.chain(self.written.values().filter(is_other).cloned()).collect()
    }

    /// Adds messages, which are on disk when this returns. With `target` they get their numbers.
    pub(crate) fn write(
        &mut self,
        to: &Recipient,
        bodies: Vec<Body>,
        written_ms: u64,
        target: Option<Target>,
    ) -> io::Result<Vec<LocalId>> {
        let ids: Vec<_> = (self.last_id + 1..).take(bodies.len()).map(LocalId).collect();
        let state = WaitingState::Held;
        let message = |(&id, body)| WaitingMessage { id, to: to.clone(), body, written_ms, state };
        let written = ids.iter().zip(bodies).map(message).map(Record::Written);
        let numbers = self.numbering(ids.iter().filter_map(|id| Some((*id, target?))));
        self.commit(written.chain(numbers).collect(), true)?;
        Ok(ids)
    }

    /// Gives held messages their targets and the next send numbers.
    pub(crate) fn number(&mut self, messages: Vec<(LocalId, Target)>) -> io::Result<()> {
        self.commit(self.numbering(messages.into_iter()), true)
    }

    fn numbering(&self, messages: impl Iterator<Item = (LocalId, Target)>) -> Vec<Record> {
        let numbers = messages.zip(self.last() + 1..);
        numbers.map(|((id, to), number)| Record::Numbered { id, number, to }).collect()
    }

    /// Fails the held messages that `select` picks.
    pub(crate) fn fail_held(&mut self, why: Refusal, select: impl Fn(&WaitingMessage) -> bool) {
        let failed = |m: &WaitingMessage| Record::Became(m.id, WaitingState::Failed(why));
        self.note_states(self.held().filter(|m| select(m)).map(failed).collect());
    }

    /// Records that the message with this send number was refused. Its text is kept. A file whose
    /// upload the cluster no longer has is uploaded again.
    pub(crate) fn refuse(&mut self, number: u64, why: Refusal) {
        let Some(id) = self.with_number(number).map(|message| message.id) else { return };
        let is_upload_gone = why == Refusal::UploadGone && self.files.contains_key(&id);
        let state = if is_upload_gone { WaitingState::Held } else { WaitingState::Failed(why) };
        self.note_states(vec![Record::Became(id, state)]);
    }

    /// Records that the cluster has accepted messages for a room of another one. They stay here
    /// until that cluster has appended them to the room.
    pub(crate) fn accept(&mut self, first: u64, count: u64) {
        let accepted = |(number, id)| Record::Became(id, WaitingState::Accepted { number });
        let sent = self.sent(first..first.saturating_add(count));
        self.note_states(sent.into_iter().map(accepted).collect());
    }

    /// Records the outcomes of accepted messages, by their send numbers. True if any is new.
    pub(crate) fn record_room_outcomes(&mut self, outcome: impl Fn(u64) -> RoomOutcome) -> bool {
        let records = self.accepted.iter().filter_map(|(&id, &number)| match outcome(number) {
            RoomOutcome::Unknown => None,
            RoomOutcome::Appended => Some(Record::Gone(id)),
            RoomOutcome::Refused(why) => Some(Record::Became(id, WaitingState::Failed(why))),
        });
        let before = self.accepted.len();
        self.note_states(records.collect());
        self.accepted.len() < before
    }

    pub(super) fn note_states(&mut self, records: Vec<Record>) {
        if !records.is_empty() {
            log_failure(self.note(records));
        }
    }

    /// Withdraws a message that no server has.
    pub(crate) fn withdraw(&mut self, id: LocalId) -> io::Result<Withdrawal> {
        let Some(message) = self.written.get(&id).filter(|m| number_of(m).is_none()).cloned()
        else {
            return Ok(Withdrawal::TooLate);
        };
        self.commit(vec![Record::Gone(id)], true)?;
        Ok(Withdrawal::Withdrawn(message))
    }

    /// Holds a failed message again, and returns its recipient. `None` if it has not failed, or is
    /// for another cluster.
    pub(crate) fn retry(&mut self, id: LocalId) -> io::Result<Option<Recipient>> {
        let to = match self.written.get(&id).map(|m| (&m.to, m.state)) {
            Some((Recipient::Known(_), WaitingState::Failed(Refusal::WrongCluster))) => None,
            Some((to, WaitingState::Failed(_))) => Some(to.clone()),
            _ => None,
        };
        if to.is_some() {
            self.commit(vec![Record::Became(id, WaitingState::Held)], true)?;
        }
        Ok(to)
    }

    /// The send number, ID and time of writing of each message whose number is above `last`.
    pub(crate) fn sent_after(&self, last: u64) -> impl Iterator<Item = (u64, LocalId, u64)> {
        self.numbered.iter().skip_while(move |m| m.number <= last).map(|m| {
            let written_ms = self.with_number(m.number).map_or(0, |written| written.written_ms);
            (m.number, self.by_number(m.number), written_ms)
        })
    }

    /// Holds the messages from send number `first` on again, and frees their numbers. The caller
    /// must know that the cluster has none of them, and can no longer commit any.
    pub(crate) fn hold_from(&mut self, first: u64) {
        let kept = self.numbered.partition_point(|m| m.number < first);
        self.strand(kept);
        self.taken = self.taken.min(kept);
        self.hold_stranded();
        // After a failure, the file is rewritten before any number is assigned again.
        log_failure(self.rewrite(false));
    }

    /// Records in the messages of a frame how long ago they were written.
    pub(crate) fn add_delays(&self, runs: &mut [SendRun], now_ms: u64) {
        let numbered = runs.iter_mut().flat_map(|run| (run.first_number..).zip(&mut run.bodies));
        for (number, body) in numbered.filter(|(_, body)| !body.is_change()) {
            // The time of writing is 0 if it is unknown.
            if let Some(message) = self.with_number(number).filter(|it| it.written_ms > 0) {
                let waited_ms = now_ms.saturating_sub(message.written_ms);
                body.edit_metadata(|metadata| metadata.waited_ms = Some(waited_ms));
            }
        }
    }

    /// The written message that has this number now.
    fn with_number(&self, number: u64) -> Option<&WaitingMessage> {
        self.written.get(self.ids.get(&number)?).filter(|m| number_of(m) == Some(number))
    }

    /// The written messages that are sent under these numbers.
    fn sent(&self, numbers: impl RangeBounds<u64>) -> Vec<(u64, LocalId)> {
        let is_sent = |&(number, id): &(u64, LocalId)| {
            self.written.get(&id).is_some_and(|m| m.state == WaitingState::Sent { number })
        };
        self.ids.range(numbers).map(|(number, id)| (*number, *id)).filter(is_sent).collect()
    }

    /// Removes the sent messages whose numbers up to `upto` get their outcome.
    pub(super) fn remove_sent(&mut self, upto: u64) {
        if !self.ids.is_empty() {
            self.sent(self.done + 1..=upto).into_iter().for_each(|(_, id)| self.remove(id));
            self.ids = self.ids.split_off(&upto.saturating_sub(REMEMBERED_NUMBERS));
        }
    }

    /// Strands the messages with a number, except the first `kept`.
    pub(super) fn strand(&mut self, kept: usize) {
        for message in self.numbered.split_off(kept) {
            self.numbered_bytes -= message.body.data().len();
            if message.number > self.last() && !self.ids.contains_key(&message.number) {
                self.insert(as_waiting(LocalId(self.last_id + 1), message));
            }
        }
    }

    pub(super) fn hold_stranded(&mut self) {
        let free = self.last() + 1;
        self.sent(free..).into_iter().for_each(|(_, id)| self.set(id, WaitingState::Held));
        self.ids.split_off(&free);
    }

    pub(super) fn insert(&mut self, message: WaitingMessage) {
        let WaitingMessage { id, state, .. } = message;
        self.remove(id);
        self.written_bytes += message.body.data().len();
        self.written.insert(id, message);
        self.set(id, state);
    }

    pub(super) fn set(&mut self, id: LocalId, state: WaitingState) {
        let Some(message) = self.written.get_mut(&id) else { return };
        message.state = state;
        if let Some(file) = self.files.get_mut(&id) {
            file.stored = 0;
            file.refusal = None;
        }
        self.ids.extend(number_of(message).map(|number| (number, id)));
        self.held.remove(&id);
        self.accepted.remove(&id);
        match state {
            WaitingState::Held => drop(self.held.insert(id)),
            WaitingState::Accepted { number } => drop(self.accepted.insert(id, number)),
            WaitingState::Sent { .. } | WaitingState::Failed(_) => {}
        }
    }

    /// Removes a message. Its ID is never assigned again.
    pub(super) fn remove(&mut self, id: LocalId) {
        self.last_id = self.last_id.max(id.0);
        self.held.remove(&id);
        self.accepted.remove(&id);
        let Some(message) = self.written.remove(&id) else { return };
        self.written_bytes -= message.body.data().len();
        if let Some(file) = self.files.remove(&id) {
            let is_withdrawn = number_of(&message).is_none();
            self.removed_files.push(RemovedFile { upload: file.upload, is_withdrawn });
        }
    }
}

const fn number_of(message: &WaitingMessage) -> Option<u64> {
    match message.state {
        WaitingState::Sent { number } | WaitingState::Accepted { number } => Some(number),
        WaitingState::Held | WaitingState::Failed(_) => None,
    }
}

fn as_waiting(id: LocalId, Outgoing { number, to, body }: Outgoing) -> WaitingMessage {
    let state = WaitingState::Sent { number };
    WaitingMessage { id, to: Recipient::Known(to), body, written_ms: 0, state }
}
