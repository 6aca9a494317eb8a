//! All messages of a device on their way to a server: first without a send number, then in the
//! outbox.

use super::outbox::Outbox;
use super::unsent::{Lookup, ReadyMessage, RoomOutcome, Unsent};
use super::waiting::{LocalId, Recipient, WaitingMessage, WaitingState, Withdrawal};
use super::{ClientError, Outgoing};
use rustchat_chat::command::Target;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::message::Body;
use rustchat_chat::refusal::Refusal;
use std::fs::File;
use std::io;
use std::path::Path;
use tokio::sync::watch;

/// Maximum number of messages that get their numbers together, with one sync.
const NUMBERING_BATCH: usize = 512;
/// Marks the [`LocalId`] of a message that is only known by its send number.
const BY_NUMBER: u64 = 1 << 63;

/// The messages of a device that have no outcome.
#[derive(Debug)]
pub(super) struct SendQueue {
    outbox: Outbox,
    unsent: Unsent,
    /// A server accepts messages now.
    is_open: bool,
    /// The servers accept edits, deletions and reactions.
    has_edits: bool,
    /// The device is about to be released.
    closed: bool,
    changes: watch::Sender<u64>,
}

impl SendQueue {
    /// Loads the messages of a device: those in its outbox and, if the device is persistent, those
    /// in the file `unsent`.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn new(mut outbox: Outbox, unsent: Option<&Path>) -> io::Result<Self> {
        let mut unsent = unsent.map_or_else(|| Ok(Unsent::default()), Unsent::open)?;
        let behind = outbox.take_behind();
        if !behind.is_empty() {
            unsent.adopt(behind)?;
        }
        unsent.reconcile(outbox.done(), outbox.last(), outbox.is_settled());
        let mut queue = Self {
            outbox,
            unsent,
            is_open: false,
            has_edits: false,
            closed: false,
            changes: watch::Sender::new(0),
        };
        if queue.outbox.is_foreign() {
            queue.renumber(0, None)?;
        }
        Ok(queue)
    }

    /// Changes whenever a message is written or makes progress.
    #[must_use]
    pub(super) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    fn changed(&self) {
        self.changes.send_modify(|version| *version += 1);
    }

    #[must_use]
    pub(super) fn has_capacity(&self) -> bool {
        self.pending() < limits::OUTBOX_MESSAGES
            && self.outbox.bytes() + self.unsent.bytes() < limits::OUTBOX_BYTES
    }

    /// True if [`SendQueue::append`] has capacity and the next number is known.
    #[must_use]
    pub(super) fn can_append(&self) -> bool {
        self.outbox.has_room()
    }

    /// Number of messages without an outcome.
    #[must_use]
    pub(super) fn pending(&self) -> u64 {
        self.outbox.pending() + self.unsent.held()
    }

    /// The newest send number.
    #[must_use]
    pub(super) fn last(&self) -> u64 {
        self.outbox.last()
    }

    /// Every send number up to this one has its outcome.
    #[must_use]
    pub(super) const fn done(&self) -> u64 {
        self.outbox.done()
    }

    /// Whether a server accepts messages now.
    #[must_use]
    pub(super) const fn is_open(&self) -> bool {
        self.is_open
    }

    /// True while there are messages that no server has.
    #[must_use]
    pub(super) fn holds(&self) -> bool {
        self.unsent.held() > 0
    }

    /// Adds messages. They are on disk when this returns.
    ///
    /// # Errors
    /// The queue is full, the disk write fails, or the device is released. No message was added
    /// then.
    pub(super) fn write(
        &mut self,
        to: &Recipient,
        bodies: Vec<Body>,
        written_ms: u64,
    ) -> Result<Vec<LocalId>, ClientError> {
        if self.closed {
            return Err(ClientError::Closed);
        }
        if !self.has_capacity() {
            let text =
                format!("{} messages are waiting already: the outbox is full", self.pending());
            return Err(ClientError::State(text));
        }
        let can_number_now =
            self.is_open && !self.holds() && self.outbox.has_room() && self.may_append(&bodies);
        let ids = if can_number_now && let Recipient::Known(target) = to {
            let first = self.outbox.last() + 1;
            let written = self.unsent.write(to, bodies.clone(), written_ms, Some(first));
            let ids = written.map_err(not_written)?;
            if let Err(error) = self.outbox.append(*target, bodies) {
                tracing::warn!(event = "client.outbox", %error, "cannot write the outbox");
                self.unsent.take_back(first..first + ids.len() as u64);
            }
            ids
        } else {
            self.unsent.write(to, bodies, written_ms, None).map_err(not_written)?
        };
        self.changed();
        Ok(ids)
    }

    /// Sets whether the servers accept edits, deletions and reactions. [`SendQueue::open`] marks
    /// waiting ones as failed if they do not.
    pub(super) const fn set_edits(&mut self, has_edits: bool) {
        self.has_edits = has_edits;
    }

    /// Whether these messages may get numbers: servers that are not upgraded would store an edit as
    /// an ordinary message.
    #[must_use]
    pub(super) fn may_append(&self, bodies: &[Body]) -> bool {
        self.has_edits || !bodies.iter().any(Body::is_change)
    }

    /// Adds messages and assigns their send numbers at once.
    ///
    /// # Errors
    /// The disk write fails.
    pub(super) fn append(&mut self, to: Target, bodies: Vec<Body>) -> io::Result<u64> {
        self.unsent.repair()?;
        let first = self.outbox.append(to, bodies)?;
        self.changed();
        Ok(first)
    }

    /// Returns the messages that got a number since the last call. `open` says whether a server
    /// accepts messages; if so, waiting messages get their numbers first.
    pub(super) fn take(&mut self, open: bool) -> Vec<Outgoing> {
        self.open(open);
        self.outbox.take()
    }

    /// Sets whether a server accepts messages. If so, waiting messages get their numbers.
    pub(super) fn open(&mut self, open: bool) {
        if std::mem::replace(&mut self.is_open, open) != open {
            self.changed();
        }
        if open
            && self.holds()
            && let Err(error) = self.assign_numbers()
        {
            tracing::warn!(event = "client.outbox", %error, "cannot number the unsent messages");
        }
    }

    /// True if waiting messages could get numbers now.
    #[must_use]
    pub(super) fn is_due(&self) -> bool {
        self.is_open && self.holds() && self.free_window() > 0 && !self.unsent.ready(1).is_empty()
    }

    /// Number of messages that may still be given to the server. The others stay here, where they
    /// can be withdrawn.
    fn free_window(&self) -> usize {
        let window = u64::from(limits::WINDOW_MESSAGES);
        let free = window.saturating_sub(self.outbox.pending());
        if self.outbox.has_room() { usize::try_from(free).unwrap_or(NUMBERING_BATCH) } else { 0 }
    }

    fn assign_numbers(&mut self) -> io::Result<()> {
        if !self.has_edits {
            self.unsent.refuse_changes();
        }
        let ready = self.unsent.ready(self.free_window().min(NUMBERING_BATCH));
        if ready.is_empty() {
            return Ok(());
        }
        let ids: Vec<u64> = ready.iter().map(|message| message.id).collect();
        let first = self.outbox.last() + 1;
        self.unsent.number(&ids, first)?;
        self.changed();
        for ReadyMessage { to, body, .. } in ready {
            if let Err(error) = self.outbox.append(to, vec![body]) {
                let lacking = self.outbox.last() + 1..first + ids.len() as u64;
                self.unsent.take_back(lacking);
                return Err(error);
            }
        }
        Ok(())
    }

    /// Records that a message was refused. Its text is kept.
    pub(super) fn refuse(&mut self, number: u64, refusal: Refusal) {
        self.unsent.refuse(number, refusal);
        self.changed();
    }

    /// Records that the cluster has accepted messages for a room of another one. They stay here
    /// until that cluster has appended them to the room.
    pub(super) fn accept(&mut self, first_number: u64, count: u64) {
        self.unsent.accept(first_number..first_number.saturating_add(count));
        self.changed();
    }

    /// Records the final outcomes of accepted messages: see [`Unsent::record_room_outcomes`].
    pub(super) fn record_room_outcomes(&mut self, result: impl Fn(u64) -> RoomOutcome) {
        if self.unsent.record_room_outcomes(result) {
            self.changed();
        }
    }

    /// Records that every send number up to `upto` has its outcome.
    pub(super) fn confirm(&mut self, upto: u64) {
        let done = self.outbox.done();
        if let Err(error) = self.outbox.confirm(upto) {
            // The next process sends these again, and the cluster recognizes them by their numbers.
            tracing::warn!(event = "client.outbox", %error, "cannot save the outcome of a message");
        }
        self.unsent.finish(done, self.outbox.done());
        self.changed();
    }

    /// Compares the outbox with the server, which knows the device's numbers up to `last`.
    ///
    /// # Errors
    /// As [`Outbox::settle`].
    pub(super) fn settle(&mut self, last: u64) -> Result<(), ClientError> {
        self.outbox.settle(last)?;
        self.unsent.reconcile(self.outbox.done(), self.outbox.last(), true);
        self.changed();
        Ok(())
    }

    /// See [`Outbox::renumber`]. `device` is the new device, if it has changed.
    ///
    /// # Errors
    /// The files cannot be written.
    pub(super) fn renumber(&mut self, done: u64, device: Option<DeviceId>) -> io::Result<()> {
        if let Some(file) = self.outbox.to_sync() {
            file.sync_data()?;
        }
        self.unsent.renumber(self.outbox.done(), self.outbox.last(), done)?;
        self.outbox.belongs_to(device.unwrap_or(self.outbox.device()));
        self.outbox.renumber(done)?;
        self.unsent.keep_all();
        self.changed();
        Ok(())
    }

    /// Starts over as another device, with an empty outbox.
    ///
    /// # Errors
    /// The files cannot be written.
    pub(super) fn restart(&mut self, device: DeviceId) -> io::Result<()> {
        self.unsent.renumber(self.outbox.done(), self.outbox.last(), 0)?;
        self.unsent.leave_cluster();
        self.outbox.belongs_to(device);
        self.outbox.restart()
    }

    /// See [`Outbox::to_sync`].
    pub(super) fn unsynced(&mut self) -> Option<File> {
        self.outbox.to_sync()
    }

    /// Closes the outbox. No more messages are accepted.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(super) fn close(&mut self) -> io::Result<()> {
        self.closed = true;
        self.outbox.close()
    }

    /// Returns the messages without an outcome and the failed ones: first those with a number, then
    /// the others in the order written.
    #[must_use]
    pub(super) fn waiting(&self) -> Vec<WaitingMessage> {
        let written = |number| self.unsent.by_number(number).and_then(|id| self.unsent.get(id));
        let numbered = self.outbox.messages().map(|message| {
            let number = message.number;
            written(number).cloned().unwrap_or_else(|| WaitingMessage {
                id: LocalId(BY_NUMBER | number),
                to: Recipient::Known(message.to),
                body: message.body.clone(),
                written_ms: 0,
                state: WaitingState::Sent { number },
            })
        });
        // Until a server has answered, the outbox may lack messages that have a number.
        let done = self.outbox.done();
        let last = self.outbox.last();
        let is_in_outbox = |state| match state {
            WaitingState::Sent { number } => number <= last,
            WaitingState::Accepted { number } => (done + 1..=last).contains(&number),
            WaitingState::Held | WaitingState::Failed(_) => false,
        };
        numbered.chain(self.unsent.all().filter(|m| !is_in_outbox(m.state)).cloned()).collect()
    }

    /// ID of the message that has, or had, this send number.
    #[must_use]
    pub(super) fn by_number(&self, number: u64) -> LocalId {
        self.unsent.by_number(number).unwrap_or(LocalId(BY_NUMBER | number))
    }

    /// Withdraws a message that no server has.
    ///
    /// # Errors
    /// The disk write fails. The message still waits then.
    pub(super) fn withdraw(&mut self, id: LocalId) -> Result<Withdrawal, ClientError> {
        if self.closed {
            return Err(ClientError::Closed);
        }
        let result = self.unsent.withdraw(id).map_err(not_written)?;
        self.changed();
        Ok(result)
    }

    /// Sends a failed message again. Returns false if it has not failed.
    ///
    /// # Errors
    /// The disk write fails.
    pub(super) fn retry(&mut self, id: LocalId) -> Result<bool, ClientError> {
        if self.closed {
            return Err(ClientError::Closed);
        }
        let result = self.unsent.retry(id).map_err(not_written)?;
        self.changed();
        Ok(result)
    }

    /// Names to look up now.
    #[must_use]
    pub(super) fn lookups(&self) -> Vec<Lookup> {
        if self.is_open && self.holds() { self.unsent.lookups() } else { Vec::new() }
    }

    /// See [`Unsent::forget`].
    pub(super) fn forget(&mut self, name: &str) {
        self.unsent.forget(name);
        self.changed();
    }

    /// See [`Unsent::follow`].
    pub(super) fn follow(&mut self, name: &str, room: Target) {
        self.unsent.follow(name, room);
    }

    /// Records the result of a name lookup.
    pub(super) fn named(&mut self, lookup: &Lookup, result: Result<Target, Refusal>) {
        self.unsent.named(lookup, result);
        self.changed();
    }
}

fn not_written(why: io::Error) -> ClientError {
    let advice = match why.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
            "the disk is full: free some space, then send it again"
        }
        io::ErrorKind::ReadOnlyFilesystem => "the disk is read-only",
        _ => "it was not sent",
    };
    ClientError::State(format!("the message cannot be saved on this machine ({why}): {advice}"))
}
