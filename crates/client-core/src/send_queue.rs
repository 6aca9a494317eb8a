//! Decides when the held messages of the outbox get their send numbers: a server accepts messages,
//! the window has space, their names were looked up, their files are uploaded, and they are not
//! overdue.

use super::outbox::{Outbox, RemovedFile, RoomOutcome, SpooledFile, log_failure};
use super::waiting::{LocalId, Recipient, WaitingMessage, Withdrawal};
use super::{ClientError, Outgoing};
use rustchat_chat::command::Target;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::time::Duration;
use tokio::sync::watch;

/// Maximum number of messages that get their numbers together, with one sync.
const NUMBERING_BATCH: u64 = 512;

/// The lookup of a name. Names pass to other users and rooms, so its result is valid only for the
/// messages that were written before it began.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lookup {
    pub name: String,
    /// The name's owner at the last lookup.
    pub previous: Option<Target>,
    /// The last message that was written before.
    upto: LocalId,
}

/// The file whose turn it is.
#[derive(Debug)]
pub(super) struct DueUpload {
    pub id: LocalId,
    pub to: Target,
    pub file: SpooledFile,
}

/// The result of the last lookup of a name.
#[derive(Debug)]
struct NameOwner {
    target: Target,
    /// See [`Lookup::upto`].
    upto: LocalId,
}

/// The results of the lookups in one cluster.
#[derive(Debug, Default)]
struct Names {
    owners: BTreeMap<String, NameOwner>,
    /// A room that gets the messages to this name while no other room has it.
    followed: Option<(String, Target)>,
    /// Names that cannot be looked up now. Messages to other recipients overtake theirs.
    unreachable: BTreeSet<String>,
}

impl Names {
    /// The target of a message, or the name that was not looked up since it was written.
    fn target<'a>(&self, message: &'a WaitingMessage) -> Result<Target, &'a String> {
        match &message.to {
            Recipient::Known(target) => Ok(*target),
            Recipient::Named(name) => match self.owners.get(name) {
                Some(owner) if message.id <= owner.upto => Ok(owner.target),
                _ => Err(name),
            },
        }
    }
}

/// The outbox of a running client.
#[derive(Debug)]
pub(super) struct SendQueue {
    outbox: Outbox,
    names: Names,
    /// A server accepts messages now.
    is_accepting: bool,
    /// The servers accept edits, deletions and reactions.
    has_edits: bool,
    /// The device is about to be released.
    closed: bool,
    changes: watch::Sender<u64>,
    /// See [`crate::StartOptions::confirm_after`].
    confirm_after: Option<Duration>,
    /// Held messages that wait for the user's confirmation.
    overdue: BTreeSet<LocalId>,
    /// When the user last confirmed or retried a message. Its age counts from then.
    confirmed_ms: BTreeMap<LocalId, u64>,
}

impl SendQueue {
    pub(super) fn new(outbox: Outbox) -> Self {
        Self {
            outbox,
            names: Names::default(),
            is_accepting: false,
            has_edits: false,
            closed: false,
            changes: watch::Sender::new(0),
            confirm_after: None,
            overdue: BTreeSet::new(),
            confirmed_ms: BTreeMap::new(),
        }
    }

    pub(super) const fn confirm_after(mut self, age: Option<Duration>) -> Self {
        self.confirm_after = age;
        self
    }

    /// Whether a message needs the user's confirmation. `written_ms` is 0 if the time is unknown,
    /// which counts as old. The outbox's file times cannot help: every start rewrites the file.
    fn is_overdue(&self, id: LocalId, written_ms: u64, now_ms: u64) -> bool {
        let since_ms = self.confirmed_ms.get(&id).copied().unwrap_or(written_ms);
        let waited = Duration::from_millis(now_ms.saturating_sub(since_ms));
        self.confirm_after.is_some_and(|age| since_ms == 0 || waited > age)
    }

    /// The send number of the last overdue message that has no outcome; 0 if there is none.
    pub(super) fn last_overdue_in_flight(&self, now_ms: u64) -> u64 {
        let in_flight = self.outbox.sent_after(0);
        let overdue =
            in_flight.filter(|&(_, id, written_ms)| self.is_overdue(id, written_ms, now_ms));
        overdue.last().map_or(0, |(number, ..)| number)
    }

    /// Holds the overdue messages that were sent but have not reached the cluster. Returns the
    /// first send number that is free again.
    ///
    /// `last` is the last number that the cluster has, and must come from the current login. That
    /// login has raised the device's epoch, so no copy from an earlier connection can be committed.
    pub(super) fn hold_overdue_in_flight(&mut self, last: u64, now_ms: u64) -> Option<u64> {
        self.confirm_after?;
        let (first, ..) = self
            .outbox
            .sent_after(last)
            .find(|&(_, id, written_ms)| self.is_overdue(id, written_ms, now_ms))?;
        // Send numbers have no gaps, so the later messages need new numbers too.
        self.change().hold_from(first);
        Some(first)
    }

    /// Finds the overdue ones among the held messages. Call it before messages get their numbers.
    pub(super) fn mark_overdue(&mut self, now_ms: u64) {
        let Some(age) = self.confirm_after else { return };
        let overdue = self.outbox.held().filter(|m| self.is_overdue(m.id, m.written_ms, now_ms));
        let overdue = overdue.map(|m| m.id).collect();
        self.confirmed_ms
            .retain(|_, at_ms| Duration::from_millis(now_ms.saturating_sub(*at_ms)) <= age);
        if overdue != self.overdue {
            self.overdue = overdue;
            self.changed();
        }
    }

    pub(super) fn overdue(&self) -> Vec<LocalId> {
        self.overdue.iter().copied().collect()
    }

    /// Records that the user wants a message sent, however old it is. Returns whether it was
    /// overdue.
    pub(super) fn confirm(&mut self, id: LocalId, now_ms: u64) -> bool {
        if self.confirm_after.is_some() {
            self.confirmed_ms.insert(id, now_ms);
        }
        if !self.overdue.remove(&id) {
            return false;
        }
        let to = self.outbox.held().find(|m| m.id == id).map(|m| m.to.clone());
        if let Some(Recipient::Named(name)) = to {
            // Somebody else may have the name by now.
            self.forget(&name);
        }
        self.changed();
        true
    }

    pub(super) const fn outbox(&self) -> &Outbox {
        &self.outbox
    }

    /// The outbox, for a change. Watchers need the queue's lock, so they see its result.
    pub(super) fn change(&mut self) -> &mut Outbox {
        self.changed();
        &mut self.outbox
    }

    /// Like [`SendQueue::change`], for a new device, which looks all names up again.
    pub(super) fn change_device(&mut self, device: DeviceId) -> &mut Outbox {
        self.names = Names::default();
        self.change().belongs_to(device)
    }

    /// Changes whenever a message is written or makes progress.
    pub(super) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    fn changed(&self) {
        self.changes.send_modify(|version| *version += 1);
    }

    /// Whether a server accepts messages now.
    pub(super) const fn is_accepting(&self) -> bool {
        self.is_accepting
    }

    /// True while there are messages that no server has.
    pub(super) fn holds(&self) -> bool {
        self.outbox.held().len() > 0
    }

    /// Adds messages. They are on disk when this returns; after an error none was added.
    pub(super) fn write(
        &mut self,
        to: &Recipient,
        bodies: Vec<Body>,
        written_ms: u64,
    ) -> Result<Vec<LocalId>, ClientError> {
        self.check_capacity()?;
        let can_number_now = self.is_accepting
            && !self.holds()
            && self.outbox.can_number()
            && self.may_append(&bodies);
        let target = match to {
            Recipient::Known(target) if can_number_now => Some(*target),
            _ => None,
        };
        self.for_program(|outbox| outbox.write(to, bodies, written_ms, target))
    }

    /// Like [`SendQueue::write`], for a message with a file.
    pub(super) fn write_file(
        &mut self,
        to: Recipient,
        text: Body,
        written_ms: u64,
        file: SpooledFile,
    ) -> Result<LocalId, ClientError> {
        self.check_capacity()?;
        self.for_program(|outbox| outbox.write_file(to, text, written_ms, file))
    }

    fn check_capacity(&self) -> Result<(), ClientError> {
        if self.closed || self.outbox.has_capacity() {
            return Ok(());
        }
        let count = self.outbox.unfinished();
        Err(ClientError::State(format!("{count} messages are waiting already: the outbox is full")))
    }

    /// Withdraws a message that no server has. After an error it still waits.
    pub(super) fn withdraw(&mut self, id: LocalId) -> Result<Withdrawal, ClientError> {
        self.for_program(|outbox| outbox.withdraw(id))
    }

    /// Sends a failed message again. Returns false if it has not failed.
    pub(super) fn retry(&mut self, id: LocalId) -> Result<bool, ClientError> {
        let to = self.for_program(|outbox| outbox.retry(id))?;
        if let Some(Recipient::Named(name)) = &to {
            // Somebody else may have the name by now.
            self.forget(name);
        }
        Ok(to.is_some())
    }

    /// Makes a change that the program has asked for, unless the device is released.
    fn for_program<T>(
        &mut self,
        change: impl FnOnce(&mut Outbox) -> io::Result<T>,
    ) -> Result<T, ClientError> {
        if self.closed {
            return Err(ClientError::Closed);
        }
        change(self.change()).map_err(not_written)
    }

    /// Sets whether the servers accept edits, deletions and reactions. [`SendQueue::set_accepting`]
    /// marks waiting ones as failed if they do not.
    pub(super) const fn set_edits(&mut self, has_edits: bool) {
        self.has_edits = has_edits;
    }

    /// Whether these messages may get numbers: servers that are not upgraded would store an edit as
    /// an ordinary message.
    pub(super) fn may_append(&self, bodies: &[Body]) -> bool {
        self.has_edits || !bodies.iter().any(Body::is_change)
    }

    /// Returns the messages that got a number since the last call. `is_accepting` says whether a
    /// server accepts messages; if so, waiting messages get their numbers first.
    pub(super) fn take(&mut self, is_accepting: bool) -> Vec<Outgoing> {
        self.set_accepting(is_accepting);
        self.outbox.take()
    }

    /// Sets whether a server accepts messages. If so, waiting messages get their numbers.
    pub(super) fn set_accepting(&mut self, is_accepting: bool) {
        if std::mem::replace(&mut self.is_accepting, is_accepting) != is_accepting {
            self.changed();
        }
        if is_accepting && !self.has_edits && self.outbox.held().any(|m| m.body.is_change()) {
            self.change().fail_held(Refusal::NoEditsYet, |m| m.body.is_change());
        }
        let ready: Vec<_> = self.ready().collect();
        if !ready.is_empty()
            && let Err(error) = self.outbox.number(ready).map(|()| self.changed())
        {
            tracing::warn!(event = "client.outbox", %error, "cannot number the unsent messages");
        }
    }

    /// True if waiting messages could get numbers now.
    pub(super) fn is_due(&self) -> bool {
        self.ready().next().is_some()
    }

    /// The held messages that can get numbers now. Those beyond the window stay held, so they can
    /// be withdrawn.
    fn ready(&self) -> impl Iterator<Item = (LocalId, Target)> {
        let free = u64::from(limits::WINDOW_MESSAGES).saturating_sub(self.outbox.pending());
        let most = if self.is_accepting && self.outbox.can_number() { free } else { 0 };
        self.addressed(|id| !self.outbox.needs_upload(id)).take(most.min(NUMBERING_BATCH) as usize)
    }

    /// The first file that needs an upload, if a server accepts it now.
    pub(super) fn due_upload(&self) -> Option<DueUpload> {
        if !self.is_accepting {
            return None;
        }
        let (id, to) = self.addressed(|id| self.outbox.needs_upload(id)).next()?;
        Some(DueUpload { id, to, file: self.outbox.file(id)?.clone() })
    }

    /// The held messages that `select` picks, up to the first whose name is being looked up.
    fn addressed(
        &self,
        select: impl Fn(LocalId) -> bool,
    ) -> impl Iterator<Item = (LocalId, Target)> {
        let held =
            self.outbox.held().filter(move |m| select(m.id) && !self.overdue.contains(&m.id));
        held.map(|m| (m.id, self.names.target(m)))
            .filter(|(_, target)| !target.is_err_and(|name| self.names.unreachable.contains(name)))
            .map_while(|(id, target)| Some((id, target.ok()?)))
    }

    /// See [`Outbox::take_removed_files`].
    pub(super) fn take_removed_files(&mut self) -> Vec<RemovedFile> {
        self.outbox.take_removed_files()
    }

    /// See [`Outbox::record_room_outcomes`].
    pub(super) fn record_room_outcomes(&mut self, outcome: impl Fn(u64) -> RoomOutcome) {
        if self.outbox.record_room_outcomes(outcome) {
            self.changed();
        }
    }

    /// See [`Outbox::to_sync`].
    pub(super) fn unsynced(&mut self) -> Option<File> {
        self.outbox.to_sync()
    }

    /// Closes the outbox. No more messages are accepted.
    pub(super) fn close(&mut self) {
        self.closed = true;
        log_failure(self.outbox.close());
    }

    /// The lookups that the held messages wait for, if a server can answer them.
    pub(super) fn lookups(&self) -> Vec<Lookup> {
        if !self.is_accepting {
            return Vec::new();
        }
        let names: BTreeSet<_> =
            self.outbox.held().filter_map(|m| self.names.target(m).err()).collect();
        let lookup = |name: &String| {
            let previous = self.names.owners.get(name).map(|owner| owner.target);
            Lookup { name: name.clone(), previous, upto: self.outbox.last_id() }
        };
        names.into_iter().map(lookup).collect()
    }

    /// Forgets the last lookup of a name.
    pub(super) fn forget(&mut self, name: &str) {
        self.names.owners.remove(name);
        self.changed();
    }

    /// Lets messages to this name follow the room if it is renamed, until another room takes it.
    pub(super) fn follow(&mut self, name: &str, room: Target) {
        self.names
            .owners
            .entry(name.to_owned())
            .or_insert(NameOwner { target: room, upto: LocalId(0) });
        self.names.followed = Some((name.to_owned(), room));
    }

    /// Records the result of a name lookup.
    pub(super) fn on_lookup(&mut self, lookup: &Lookup, mut result: Result<Target, Refusal>) {
        let Lookup { name, upto, .. } = lookup;
        self.names.unreachable.remove(name);
        if let Some((_, room)) = self.names.followed.as_mut().filter(|(own, _)| own == name) {
            match result {
                Ok(target) => *room = target,
                Err(Refusal::NoSuchConversation) => result = Ok(*room),
                Err(_) => {}
            }
        }
        match result {
            Ok(target) => {
                self.names.owners.insert(name.clone(), NameOwner { target, upto: *upto });
            }
            Err(Refusal::Unreachable) => drop(self.names.unreachable.insert(name.clone())),
            Err(why) => {
                self.outbox.fail_held(why, |m| m.id <= *upto && self.names.target(m) == Err(name));
            }
        }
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
