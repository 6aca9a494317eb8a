//! Messages written with [`Client::write`](super::Client::write), until they have an outcome. They
//! are on disk before the call returns, whether or not a server can be reached.
//!
//! A message gets its send number only when a server can accept it. The number is on disk here
//! before the outbox has the message. After a crash at any point it is therefore known whether the
//! outbox or the cluster may already have the message.

use super::Outgoing;
use super::journal::{Journal, Records};
use super::unsent_file::{Record, parse, put_gone, put_message, put_start, put_state};
use super::waiting::{LocalId, Recipient, WaitingMessage, WaitingState, Withdrawal};
use rustchat_chat::command::Target;
use rustchat_chat::limits;
use rustchat_chat::message::Body;
use rustchat_chat::refusal::Refusal;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::Path;

/// Send numbers whose messages can still be identified after their outcome.
const REMEMBERED_NUMBERS: u64 = 2 * limits::WINDOW_MESSAGES as u64;
/// A file without waiting messages is rewritten if it is longer than this, in bytes.
const COMPACT_BYTES: u64 = 256 * 1024;

/// The final outcome of a message that was accepted for a room of another cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RoomOutcome {
    /// Nothing new is known.
    Unknown,
    /// It was appended to the room.
    Appended,
    /// It was refused there.
    Refused(Refusal),
}

/// The lookup of a name. Names pass to other users and rooms, so its result is valid only for the
/// messages that were written before it began.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lookup {
    pub name: String,
    /// The name's owner at the last lookup.
    pub previous: Option<Target>,
    /// ID of the last message that was written before.
    upto: u64,
}

/// A message that can get its send number, because its target is known.
pub(super) struct ReadyMessage {
    pub id: u64,
    pub to: Target,
    pub body: Body,
}

/// The written messages of a device.
#[derive(Debug, Default)]
pub(super) struct Unsent {
    /// `None` keeps them in memory.
    journal: Option<Journal>,
    messages: BTreeMap<u64, WaitingMessage>,
    /// IDs of the messages that no server has.
    held: BTreeSet<u64>,
    /// Send numbers of the messages that other clusters have yet to append to their rooms, by ID.
    accepted: BTreeMap<u64, u64>,
    /// Bytes of all bodies.
    bytes: usize,
    /// The last ID that was assigned.
    last: u64,
    /// IDs of the messages by send number.
    numbers: BTreeMap<u64, u64>,
    /// The last result for each name, and [`Lookup::upto`].
    known: BTreeMap<String, (Target, u64)>,
    /// A room that gets the messages to this name while no other room has it.
    followed: Option<(String, Target)>,
    /// Names that cannot be looked up now. Messages to other recipients overtake theirs.
    away: BTreeSet<String>,
    /// The file is out of date and must be rewritten.
    stale: bool,
}

impl Unsent {
    /// Opens the file of a device, which need not exist.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let (journal, records) = Journal::open(path)?;
        if records.gap {
            // For manual inspection: the intact messages are used, others may be damaged.
            drop(fs::copy(path, path.with_extension("damaged")));
        }
        let mut unsent = Self { stale: records.damaged > 0, ..Self::default() };
        unsent.replay(records);
        unsent.journal = Some(journal);
        Ok(unsent)
    }

    /// Counts the messages in the file at `path` that wait to be sent and are not in the outbox,
    /// which has those up to `last`.
    #[must_use]
    pub(super) fn count(path: &Path, last: u64) -> u64 {
        let waits = |m: &&WaitingMessage| match m.state {
            WaitingState::Held => true,
            WaitingState::Sent { number } => number > last,
            WaitingState::Accepted { .. } | WaitingState::Failed(_) => false,
        };
        Journal::open(path).map_or(0, |(_, records)| {
            let mut unsent = Self::default();
            unsent.replay(records);
            unsent.messages.values().filter(waits).count() as u64
        })
    }

    /// Marks these messages, and all others that had a number, as failed: the device's ID is lost,
    /// so nobody can tell whether they were sent. Their texts are kept.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub(super) fn fail_all(path: &Path, left: Vec<Outgoing>) -> io::Result<()> {
        let mut unsent = Self::open(path)?;
        unsent.adopt(left)?;
        for id in std::mem::take(&mut unsent.numbers).into_values() {
            unsent.set(id, WaitingState::Failed(Refusal::UnknownDevice));
        }
        if unsent.messages.is_empty() { Ok(()) } else { unsent.rewrite(|_| true) }
    }

    /// Adds those messages of the outbox that are missing here, with their numbers.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(super) fn adopt(&mut self, messages: Vec<Outgoing>) -> io::Result<()> {
        for Outgoing { number, to, body } in messages {
            if !self.numbers.contains_key(&number) {
                self.write(&Recipient::Known(to), vec![body], 0, Some(number))?;
            }
        }
        Ok(())
    }

    fn replay(&mut self, records: Records) {
        for record in records.payloads.into_iter().filter_map(parse) {
            match record {
                Record::Start { last } => self.last = self.last.max(last),
                Record::Written(message) => self.insert(message),
                Record::Became(id, state) => self.set(id, state),
                Record::Gone(id) => drop(self.remove(id)),
            }
        }
    }

    fn insert(&mut self, message: WaitingMessage) {
        let id = message.id.0;
        self.last = self.last.max(id);
        self.bytes += message.body.data.len();
        let state = message.state;
        self.messages.insert(id, message);
        self.set(id, state);
    }

    fn set(&mut self, id: u64, state: WaitingState) {
        let Some(message) = self.messages.get_mut(&id) else { return };
        let before = std::mem::replace(&mut message.state, state);
        self.held.remove(&id);
        self.accepted.remove(&id);
        match (before, state) {
            (_, WaitingState::Sent { number }) => drop(self.numbers.insert(number, id)),
            (_, WaitingState::Accepted { number }) => {
                self.numbers.insert(number, id);
                self.accepted.insert(id, number);
            }
            (_, WaitingState::Failed(_)) => {}
            (before, WaitingState::Held) => {
                self.held.insert(id);
                if let WaitingState::Sent { number } = before {
                    self.numbers.remove(&number);
                }
            }
        }
    }

    fn remove(&mut self, id: u64) -> Option<WaitingMessage> {
        self.held.remove(&id);
        self.accepted.remove(&id);
        let message = self.messages.remove(&id)?;
        self.bytes -= message.body.data.len();
        Some(message)
    }

    /// Compares with the outbox, which has messages up to `last`; those up to `done` have an
    /// outcome. `complete` means that no other message has a number.
    pub(super) fn reconcile(&mut self, done: u64, last: u64, complete: bool) {
        let sent = |m: &WaitingMessage| match m.state {
            WaitingState::Sent { number } => Some((m.id.0, number)),
            _ => None,
        };
        let sent: Vec<_> = self.messages.values().filter_map(sent).collect();
        for (id, number) in sent {
            if number <= done {
                self.remove(id);
            } else if number > last && complete {
                // The process ended after it saved the number, and before the outbox had the
                // message.
                self.set(id, WaitingState::Held);
                self.stale = true;
            }
        }
        self.repair_later();
    }

    /// All messages that have no outcome, or that failed.
    pub(super) fn all(&self) -> impl Iterator<Item = &WaitingMessage> {
        self.messages.values()
    }

    /// Number of messages that no server has yet.
    #[must_use]
    pub(super) fn held(&self) -> u64 {
        self.held.len() as u64
    }

    /// Bytes of bodies.
    #[must_use]
    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// ID of the message with this send number.
    #[must_use]
    pub(super) fn by_number(&self, number: u64) -> Option<LocalId> {
        self.numbers.get(&number).copied().map(LocalId)
    }

    #[must_use]
    pub(super) fn get(&self, id: LocalId) -> Option<&WaitingMessage> {
        self.messages.get(&id.0)
    }

    /// Where a message goes; `None` if its name was not looked up since it was written.
    fn target(&self, message: &WaitingMessage) -> Option<Target> {
        match &message.to {
            Recipient::Known(target) => Some(*target),
            Recipient::Named(name) => {
                let (target, upto) = *self.known.get(name)?;
                (message.id.0 <= upto).then_some(target)
            }
        }
    }

    /// Adds messages. They are on disk when this returns. With `first_number` they get that send
    /// number and the following ones.
    ///
    /// # Errors
    /// The file cannot be written. No message was added then.
    pub(super) fn write(
        &mut self,
        to: &Recipient,
        bodies: Vec<Body>,
        written_ms: u64,
        first_number: Option<u64>,
    ) -> io::Result<Vec<LocalId>> {
        self.repair()?;
        let mut numbers = first_number.map(|first| first..);
        let message = |(id, body)| {
            let number = numbers.as_mut().and_then(Iterator::next);
            let state = number.map_or(WaitingState::Held, |number| WaitingState::Sent { number });
            WaitingMessage { id: LocalId(id), to: to.clone(), body, written_ms, state }
        };
        let messages: Vec<_> = (self.last + 1..).zip(bodies).map(message).collect();
        self.append(true, |out| messages.iter().for_each(|m| put_message(out, m)))?;
        let ids = messages.iter().map(|m| m.id).collect();
        messages.into_iter().for_each(|m| self.insert(m));
        Ok(ids)
    }

    /// Returns up to `limit` held messages with a known target, in the order in which they were
    /// written. Stops at the first message whose name is still being looked up.
    #[must_use]
    pub(super) fn ready(&self, limit: usize) -> Vec<ReadyMessage> {
        let held = self.held.iter().filter_map(|id| self.messages.get(id));
        let passable = |m: &&WaitingMessage| match &m.to {
            Recipient::Known(_) => true,
            Recipient::Named(name) => self.target(m).is_some() || !self.away.contains(name),
        };
        held.filter(passable)
            .map_while(|m| {
                Some(ReadyMessage { id: m.id.0, to: self.target(m)?, body: m.body.clone() })
            })
            .take(limit)
            .collect()
    }

    /// Saves that these messages have the send numbers from `first` on.
    ///
    /// # Errors
    /// The file cannot be written. The messages have no numbers then.
    pub(super) fn number(&mut self, ids: &[u64], first: u64) -> io::Result<()> {
        self.repair()?;
        let sent = |number| WaitingState::Sent { number };
        let states: Vec<_> = ids.iter().copied().zip((first..).map(sent)).collect();
        self.append(true, |out| states.iter().for_each(|(id, s)| put_state(out, *id, *s)))?;
        states.into_iter().for_each(|(id, state)| self.set(id, state));
        Ok(())
    }

    /// Removes the numbers of these messages, because the outbox did not accept them.
    pub(super) fn take_back(&mut self, numbers: impl IntoIterator<Item = u64>) {
        for number in numbers {
            if let Some(id) = self.numbers.get(&number).copied() {
                self.set(id, WaitingState::Held);
                self.stale = true;
            }
        }
    }

    /// The held messages that wait for a lookup, each with its name.
    fn unresolved(&self) -> impl Iterator<Item = (u64, &String)> {
        let held = self.held.iter().filter_map(|id| self.messages.get(id));
        held.filter_map(|m| match &m.to {
            Recipient::Named(name) if self.target(m).is_none() => Some((m.id.0, name)),
            _ => None,
        })
    }

    /// The lookups that the held messages wait for.
    #[must_use]
    pub(super) fn lookups(&self) -> Vec<Lookup> {
        let names: BTreeSet<&String> = self.unresolved().map(|(_, name)| name).collect();
        let lookup = |name: &String| {
            let previous = self.known.get(name).map(|(target, _)| *target);
            Lookup { name: name.clone(), previous, upto: self.last }
        };
        names.into_iter().map(lookup).collect()
    }

    /// Forgets the last lookup of a name.
    pub(super) fn forget(&mut self, name: &str) {
        self.known.remove(name);
    }

    /// Lets messages to this name follow the room if it is renamed, until another room takes it.
    pub(super) fn follow(&mut self, name: &str, room: Target) {
        self.known.entry(name.to_owned()).or_insert((room, 0));
        self.followed = Some((name.to_owned(), room));
    }

    /// Records the result of a name lookup.
    pub(super) fn named(&mut self, lookup: &Lookup, result: Result<Target, Refusal>) {
        let Lookup { name, upto, .. } = lookup;
        self.away.remove(name);
        let result = match (result, self.followed.as_mut().filter(|(own, _)| own == name)) {
            (Err(Refusal::NoSuchConversation), Some((_, room))) => Ok(*room),
            (Ok(target), Some((_, room))) => {
                *room = target;
                Ok(target)
            }
            (result, _) => result,
        };
        match result {
            Ok(target) => {
                self.known.insert(name.clone(), (target, *upto));
            }
            Err(Refusal::Unreachable) => {
                self.away.insert(name.clone());
            }
            Err(refusal) => {
                let asked = self.unresolved().filter(|(id, to)| id <= upto && *to == name);
                let ids: Vec<u64> = asked.map(|(id, _)| id).collect();
                self.change(&ids, WaitingState::Failed(refusal));
            }
        }
    }

    /// Fails the held edits, deletions and reactions, because not all servers know them yet.
    pub(super) fn refuse_changes(&mut self) {
        let is_change = |id: &&u64| self.messages.get(id).is_some_and(|m| m.body.is_change());
        let ids: Vec<u64> = self.held.iter().filter(is_change).copied().collect();
        if !ids.is_empty() {
            self.change(&ids, WaitingState::Failed(Refusal::NoEditsYet));
        }
    }

    /// Records that the message with this send number was refused.
    pub(super) fn refuse(&mut self, number: u64, refusal: Refusal) {
        if let Some(id) = self.numbers.get(&number).copied() {
            self.change(&[id], WaitingState::Failed(refusal));
        }
    }

    /// Records that the cluster has accepted messages for a room of another one.
    pub(super) fn accept(&mut self, numbers: impl IntoIterator<Item = u64>) {
        let accepted =
            |number: u64| Some((*self.numbers.get(&number)?, WaitingState::Accepted { number }));
        let states: Vec<_> = numbers.into_iter().filter_map(accepted).collect();
        // If this write fails, the next process learns the outcome from the outbox.
        drop(self.append(false, |out| states.iter().for_each(|(id, s)| put_state(out, *id, *s))));
        states.into_iter().for_each(|(id, state)| self.set(id, state));
    }

    /// Records the outcomes of accepted messages, by their send numbers. Returns true if any is
    /// new.
    pub(super) fn record_room_outcomes(&mut self, result: impl Fn(u64) -> RoomOutcome) -> bool {
        let outcomes = self.accepted.iter().map(|(id, number)| (*id, result(*number)));
        let outcomes: Vec<_> =
            outcomes.filter(|(_, outcome)| *outcome != RoomOutcome::Unknown).collect();
        if outcomes.is_empty() {
            return false;
        }
        // If this write fails, the next process finds out again.
        drop(self.append(false, |out| {
            for (id, outcome) in &outcomes {
                match outcome {
                    RoomOutcome::Refused(why) => put_state(out, *id, WaitingState::Failed(*why)),
                    RoomOutcome::Appended | RoomOutcome::Unknown => put_gone(out, *id),
                }
            }
        }));
        for (id, outcome) in outcomes {
            match outcome {
                RoomOutcome::Refused(why) => self.set(id, WaitingState::Failed(why)),
                RoomOutcome::Appended | RoomOutcome::Unknown => drop(self.remove(id)),
            }
        }
        true
    }

    /// Records that every send number up to `upto` has its outcome.
    pub(super) fn finish(&mut self, done: u64, upto: u64) {
        if upto <= done || self.numbers.is_empty() {
            return;
        }
        let is_sent = |id: &u64| {
            let state = self.messages.get(id).map(|m| m.state);
            matches!(state, Some(WaitingState::Sent { .. }))
        };
        let ids = self.numbers.range(done + 1..=upto).map(|(_, id)| *id);
        let ids: Vec<u64> = ids.filter(is_sent).collect();
        if !ids.is_empty() {
            // If this write fails, the next process learns the outcome from the outbox.
            let gone = |out: &mut Vec<u8>| ids.iter().for_each(|id| put_gone(out, *id));
            drop(self.append(false, gone));
        }
        for id in ids {
            self.remove(id);
        }
        self.numbers = self.numbers.split_off(&upto.saturating_sub(REMEMBERED_NUMBERS));
        let length = self.journal.as_ref().map_or(0, Journal::length);
        let most = if self.messages.is_empty() { COMPACT_BYTES } else { limits::OUTBOX_FILE };
        if length > most && self.bytes < limits::OUTBOX_BYTES / 8 {
            self.stale = true;
            self.repair_later();
        }
    }

    /// Withdraws a message that no server has.
    ///
    /// # Errors
    /// The file cannot be written. The message still waits then.
    pub(super) fn withdraw(&mut self, id: LocalId) -> io::Result<Withdrawal> {
        match self.get(id).map(|m| m.state) {
            None | Some(WaitingState::Sent { .. } | WaitingState::Accepted { .. }) => {
                return Ok(Withdrawal::TooLate);
            }
            Some(WaitingState::Held | WaitingState::Failed(_)) => {}
        }
        self.append(true, |out| put_gone(out, id.0))?;
        Ok(self.remove(id.0).map_or(Withdrawal::TooLate, Withdrawal::Withdrawn))
    }

    /// Fails the messages that are addressed by ID, because the device moves to another cluster,
    /// where the same IDs refer to other users and rooms.
    pub(super) fn leave_cluster(&mut self) {
        let known = |m: &&WaitingMessage| matches!(m.to, Recipient::Known(_));
        let ids: Vec<u64> = self.messages.values().filter(known).map(|m| m.id.0).collect();
        self.change(&ids, WaitingState::Failed(Refusal::WrongCluster));
    }

    /// Sends a failed message again. Returns false if it has not failed, or is for another cluster.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(super) fn retry(&mut self, id: LocalId) -> io::Result<bool> {
        let may = |m: &WaitingMessage| match (&m.to, m.state) {
            (Recipient::Known(_), WaitingState::Failed(why)) => why != Refusal::WrongCluster,
            (Recipient::Named(_), WaitingState::Failed(_)) => true,
            _ => false,
        };
        if !self.get(id).is_some_and(may) {
            return Ok(false);
        }
        self.append(true, |out| put_state(out, id.0, WaitingState::Held))?;
        self.set(id.0, WaitingState::Held);
        if let Some(Recipient::Named(name)) = self.messages.get(&id.0).map(|m| &m.to) {
            // Somebody else may have the name by now.
            self.known.remove(name);
        }
        Ok(true)
    }

    /// Follows a renumbering of the outbox: the numbers after `done` now start after `now_done`.
    /// The outbox has everything up to `last` on disk, so these messages are removed from this
    /// file.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(super) fn renumber(&mut self, done: u64, last: u64, now_done: u64) -> io::Result<()> {
        self.known.clear();
        self.followed = None;
        self.away.clear();
        self.reconcile(done, last, true);
        for id in self.accepted.clone().into_keys() {
            // It is no longer possible to tell whether the messages reached their rooms.
            self.set(id, WaitingState::Failed(Refusal::UnknownDevice));
        }
        let sent: Vec<_> = std::mem::take(&mut self.numbers).into_iter().collect();
        for (number, id) in sent.into_iter().filter(|(number, _)| *number > done) {
            let state = self.messages.get(&id).map(|m| m.state);
            if matches!(state, Some(WaitingState::Sent { .. })) {
                self.set(id, WaitingState::Sent { number: number - done + now_done });
            }
        }
        self.rewrite(|message| !matches!(message.state, WaitingState::Sent { .. }))
    }

    /// Saves all messages again after [`Unsent::renumber`].
    pub(super) fn keep_all(&mut self) {
        self.stale = true;
        self.repair_later();
    }

    fn change(&mut self, ids: &[u64], state: WaitingState) {
        // If this write fails, the next process finds out again.
        drop(self.append(false, |out| ids.iter().for_each(|id| put_state(out, *id, state))));
        ids.iter().for_each(|id| self.set(*id, state));
    }

    fn append(&mut self, sync: bool, fill: impl FnOnce(&mut Vec<u8>)) -> io::Result<()> {
        let Some(journal) = &mut self.journal else { return Ok(()) };
        let mut out = Vec::new();
        fill(&mut out);
        journal.append(&out, sync)
    }

    /// Rewrites the file if it is out of date. Required before a send number is assigned.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(super) fn repair(&mut self) -> io::Result<()> {
        if self.stale { self.rewrite(|_| true) } else { Ok(()) }
    }

    /// Like [`Unsent::repair`], but only logs errors: the rewrite can wait until a number is
    /// assigned.
    fn repair_later(&mut self) {
        if let Err(error) = self.repair() {
            tracing::warn!(event = "client.unsent", %error, "cannot rewrite the unsent messages");
        }
    }

    fn rewrite(&mut self, include: impl Fn(&&WaitingMessage) -> bool) -> io::Result<()> {
        if let Some(journal) = &mut self.journal {
            let mut out = Vec::new();
            put_start(&mut out, self.last);
            self.messages.values().filter(include).for_each(|m| put_message(&mut out, m));
            journal.replace(&out)?;
        }
        self.stale = false;
        Ok(())
    }
}
