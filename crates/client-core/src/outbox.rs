//! The outbox: the messages of this device that have no outcome yet or that failed, in one journal.
//! Every change is a record, which a running process and the next one apply alike.
//!
//! A *streamed* message gets its send number at once, and is synced in the background. A *written*
//! message is synced first, and has an ID and a state: see `outbox/written.rs`.
//!
//! The outbox assigns the send numbers, and never assigns one twice. After a power failure the
//! newest records may be missing although the cluster has their messages. Therefore a file that was
//! neither closed properly nor written since the machine booted is *unsettled*: no numbers are
//! assigned until the server has reported the last one that it knows.

mod file;
mod files;
mod record;
mod written;

pub(crate) use record::SpooledFile;
pub(crate) use written::RoomOutcome;

use super::waiting::{LocalId, Recipient, WaitingMessage, WaitingState};
use super::{ClientError, Outgoing};
use file::OutboxFile;
use record::Record;
use rustchat_chat::command::Target;
use rustchat_chat::files::UploadId;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

/// Typical size of a message in the file without its body, in bytes.
const MESSAGE_OVERHEAD: usize = 64;
/// A long file is rewritten when it has this many times the size of its waiting messages.
const GROWTH: u64 = 8;

/// A file that has left the outbox.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RemovedFile {
    pub upload: UploadId,
    /// It has no message, so the cluster may still keep space for it.
    pub is_withdrawn: bool,
}

/// The messages of a device. The public methods concern those with a send number.
#[derive(Debug)]
pub struct Outbox {
    /// `None` keeps the messages in memory.
    file: Option<OutboxFile>,
    /// The device that the numbers belong to; all zeros if unknown.
    device: DeviceId,
    /// Every number up to this one has its outcome.
    done: u64,
    /// Messages with a number and without an outcome. The first has the number `done + 1`.
    numbered: VecDeque<Outgoing>,
    numbered_bytes: usize,
    /// How many of `numbered`, from the front, the driver has taken.
    taken: usize,
    /// The last number of earlier processes, until the server has reported how many it knows.
    inherited: Option<u64>,
    settled: bool,
    /// The written messages. Those with a number share their bodies with `numbered`.
    written: BTreeMap<LocalId, WaitingMessage>,
    written_bytes: usize,
    last_id: u64,
    /// Index of the held messages.
    held: BTreeSet<LocalId>,
    /// Index of the accepted messages, with their numbers.
    accepted: BTreeMap<LocalId, u64>,
    /// The written messages by the numbers that they have, or recently had.
    ids: BTreeMap<u64, LocalId>,
    /// The files of written messages.
    files: BTreeMap<LocalId, SpooledFile>,
    removed_files: Vec<RemovedFile>,
}

impl Outbox {
    /// An in-memory outbox. `fresh` means that no other process ever used the device.
    pub const fn memory(fresh: bool) -> Self {
        Self {
            file: None,
            device: DeviceId([0; 16]),
            done: 0,
            numbered: VecDeque::new(),
            numbered_bytes: 0,
            taken: 0,
            inherited: Some(0),
            settled: fresh,
            written: BTreeMap::new(),
            written_bytes: 0,
            last_id: 0,
            held: BTreeSet::new(),
            accepted: BTreeMap::new(),
            ids: BTreeMap::new(),
            files: BTreeMap::new(),
            removed_files: Vec::new(),
        }
    }

    /// Opens the outbox of a device. Damaged records are skipped, and a copy of the file is kept.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn open(path: &Path) -> io::Result<Self> {
        Ok(Self::read(path, None)?.resume(DeviceId::default()))
    }

    /// Reads an outbox and the file `unsent` of 0.2.0, without changing them.
    pub(super) fn read(path: &Path, unsent: Option<PathBuf>) -> io::Result<Self> {
        let (file, records, is_complete) = OutboxFile::read(path, unsent)?;
        let mut outbox = Self { file: Some(file), ..Self::memory(is_complete) };
        records.into_iter().for_each(|record| outbox.apply(record));
        let numbers = (outbox.done + 1..).zip(&outbox.numbered);
        let before_gap = numbers.take_while(|(number, m)| m.number == *number).count();
        outbox.settled &= before_gap == outbox.numbered.len();
        outbox.strand(before_gap);
        outbox.inherited = Some(outbox.last());
        Ok(outbox)
    }

    /// Begins to use an outbox that was read, as this device.
    pub(super) fn resume(mut self, device: DeviceId) -> Self {
        if self.settled {
            self.hold_stranded();
        } else if let Some(file) = &self.file {
            file.keep_copy("unsettled");
        }
        let noted = std::mem::replace(&mut self.device, device);
        // They differ if a process ended between getting a new identity and renumbering.
        let is_same = noted == device || [noted, device].contains(&DeviceId::default());
        // A full disk is no error here: the client can still read, and sending fails later.
        log_failure(if is_same { self.rewrite(false) } else { self.renumber(0) });
        self
    }

    /// Begins to use an outbox whose device ID is lost, as a new device. Nobody can tell whether
    /// the messages with a number were sent, so they fail.
    pub(super) fn orphan(mut self, device: DeviceId) -> io::Result<Self> {
        self.file.iter().for_each(|file| file.keep_copy("orphaned"));
        self.strand(0);
        for id in std::mem::take(&mut self.ids).into_values() {
            self.set(id, WaitingState::Failed(Refusal::UnknownDevice));
        }
        self.belongs_to(device).renumber(0)?;
        Ok(self)
    }

    /// Sets the device for the following [`Outbox::renumber`] or [`Outbox::restart`].
    pub(super) const fn belongs_to(&mut self, device: DeviceId) -> &mut Self {
        self.device = device;
        self
    }

    /// True if every number that was ever assigned is known.
    pub const fn is_settled(&self) -> bool {
        self.settled
    }

    /// Bytes of the messages without an outcome.
    pub const fn bytes(&self) -> usize {
        self.numbered_bytes
    }

    /// The messages without an outcome.
    pub fn messages(&self) -> impl Iterator<Item = &Outgoing> {
        self.numbered.iter()
    }

    /// Send number of the newest message.
    pub fn last(&self) -> u64 {
        self.done + self.pending()
    }

    /// Every number up to this one has its outcome.
    pub const fn done(&self) -> u64 {
        self.done
    }

    /// Number of messages without an outcome.
    pub fn pending(&self) -> u64 {
        self.numbered.len() as u64
    }

    /// True if there is room for a message and its number is known.
    pub fn can_number(&self) -> bool {
        self.settled
            && self.pending() < limits::OUTBOX_MESSAGES
            && self.numbered_bytes < limits::OUTBOX_BYTES
    }

    /// Adds messages, writes them to the file and returns the number of the first.
    ///
    /// # Errors
    /// The file cannot be written. No message was added then.
    pub fn append(&mut self, to: Target, bodies: Vec<Body>) -> io::Result<u64> {
        let first = self.last() + 1;
        let streamed = |(number, body)| Record::Streamed(Outgoing { number, to, body });
        self.commit((first..).zip(bodies).map(streamed).collect(), false)?;
        Ok(first)
    }

    /// Returns the messages added since the last call. The first call includes those of earlier
    /// processes.
    pub fn take(&mut self) -> Vec<Outgoing> {
        let taken = std::mem::replace(&mut self.taken, self.numbered.len());
        self.numbered.range(taken..).cloned().collect()
    }

    /// Records that every number up to `upto` has its outcome.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn confirm(&mut self, upto: u64) -> io::Result<()> {
        let upto = upto.min(self.last());
        if upto <= self.done { Ok(()) } else { self.note(vec![Record::Done(upto)]) }
    }

    /// Compares the outbox with the server, which knows the device's numbers up to `last`.
    ///
    /// # Errors
    /// The server knows messages that this outbox never had, or fewer than it has confirmed. The
    /// device's directory or the cluster's data was restored from an earlier copy.
    pub fn settle(&mut self, last: u64) -> Result<(), ClientError> {
        if last < self.done {
            return Err(ClientError::State(format!(
                "the cluster confirmed {} messages of this device but now has only {last}: \
                 its data was restored from an earlier copy",
                self.done
            )));
        }
        let is_unchanged = self.inherited.take() == Some(self.last());
        if last > self.last() {
            if !is_unchanged {
                return Err(ClientError::State(format!(
                    "the cluster has {last} messages of this device, but its outbox only {}: \
                     the device's directory is a copy from an earlier time, or used twice",
                    self.last()
                )));
            }
            // A power failure lost records. All of their messages have an outcome already.
            self.finish(last);
            self.settled = false;
        }
        if !std::mem::replace(&mut self.settled, true) {
            self.hold_stranded();
            // If this fails, the next process asks the server again.
            log_failure(self.rewrite(false));
        }
        Ok(())
    }

    /// Returns a handle to sync, if something was written since the last call.
    pub fn to_sync(&mut self) -> Option<File> {
        self.file.as_mut()?.journal.as_mut()?.take_unsynced()
    }

    /// Marks the file as complete, and syncs it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn close(&mut self) -> io::Result<()> {
        self.rewrite(false)?;
        if self.settled { self.commit(vec![Record::Closed], true) } else { Ok(()) }
    }

    /// Renumbers the messages without an outcome, starting after `done`: the cluster was restored
    /// from a backup and knows no more numbers, or the device has a new identity.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn renumber(&mut self, done: u64) -> io::Result<()> {
        self.hold_stranded();
        for id in std::mem::take(&mut self.accepted).into_keys() {
            // It is no longer possible to tell whether the message reached its room.
            self.set(id, WaitingState::Failed(Refusal::UnknownDevice));
        }
        for (number, id) in std::mem::take(&mut self.ids).split_off(&(self.done + 1)) {
            self.set(id, WaitingState::Sent { number: number - self.done + done });
        }
        for (message, number) in self.numbered.iter_mut().zip(done + 1..) {
            message.number = number;
        }
        self.done = done;
        self.inherited = Some(self.last());
        self.settled = true;
        self.rewrite(false)
    }

    /// Starts over as a new device, without the messages that have a number. Written messages that
    /// are addressed by ID fail, because in another cluster IDs refer to other users and rooms.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn restart(&mut self) -> io::Result<()> {
        let by_id = self.written.values().filter(|m| matches!(m.to, Recipient::Known(_)));
        for id in by_id.map(|m| m.id).collect::<Vec<_>>() {
            self.set(id, WaitingState::Failed(Refusal::WrongCluster));
        }
        self.numbered.clear();
        self.numbered_bytes = 0;
        self.taken = 0;
        self.renumber(0)
    }

    fn apply(&mut self, record: Record) {
        match record {
            Record::Start { done, device, last_id, .. } => {
                self.device = device;
                self.last_id = self.last_id.max(last_id);
                self.finish(done);
            }
            Record::Streamed(message) => {
                self.numbered_bytes += message.body.data().len();
                self.numbered.push_back(message);
            }
            Record::Done(upto) => self.finish(upto),
            Record::Closed => {}
            Record::Numbered { id, number, to } => {
                let Some(body) = self.body_to_send(id) else { return };
                self.apply(Record::Streamed(Outgoing { number, to, body }));
                self.set(id, WaitingState::Sent { number });
            }
            Record::Written(message) => self.insert(message),
            Record::Became(id, state) => self.set(id, state),
            Record::Gone(id) => self.remove(id),
            Record::File(message, file) => {
                let id = message.id;
                self.insert(message);
                self.files.insert(id, file);
            }
            Record::FileRefused(id, why) => self.refuse_file(id, why),
        }
    }

    fn finish(&mut self, upto: u64) {
        if upto <= self.done {
            return;
        }
        while let Some(message) = self.numbered.front().filter(|m| m.number <= upto) {
            self.numbered_bytes -= message.body.data().len();
            self.taken = self.taken.saturating_sub(1);
            self.numbered.pop_front();
        }
        self.remove_sent(upto);
        self.done = upto;
    }

    /// Makes changes that must be in the file first. After an error nothing has changed.
    fn commit(&mut self, records: Vec<Record>, sync: bool) -> io::Result<()> {
        let needs_guard = matches!(records.first(), Some(Record::Written(_) | Record::File(..)));
        let is_unfit = |f: &OutboxFile| f.journal.is_none() || (needs_guard && !f.is_guarded);
        if self.file.as_ref().is_some_and(is_unfit) || self.is_bloated() {
            self.rewrite(needs_guard)?;
        }
        self.save(&records, sync)?;
        records.into_iter().for_each(|record| self.apply(record));
        Ok(())
    }

    /// Records outcomes, even after an error: the next process would learn them from the server.
    fn note(&mut self, records: Vec<Record>) -> io::Result<()> {
        let saved = self.save(&records, false);
        records.into_iter().for_each(|record| self.apply(record));
        if self.is_bloated() { self.rewrite(false) } else { saved }
    }

    /// Appends to the file, unless it is out of date. It is so after an error.
    fn save(&mut self, records: &[Record], sync: bool) -> io::Result<()> {
        let Some(file) = &mut self.file else { return Ok(()) };
        let Some(journal) = &mut file.journal else { return Ok(()) };
        let mut out = Vec::new();
        records.iter().for_each(|record| record.put(&mut out));
        journal.append(&out, sync).inspect_err(|_| file.journal = None)
    }

    fn is_bloated(&self) -> bool {
        let count = self.numbered.len() + self.written.len();
        let needed = self.numbered_bytes + self.written_bytes + count * MESSAGE_OVERHEAD;
        let most = limits::OUTBOX_FILE.max(GROWTH * needed as u64);
        self.file.as_ref().and_then(|file| file.journal.as_ref()).is_some_and(|j| j.length() > most)
    }

    /// Replaces the file by one with only the present state.
    fn rewrite(&mut self, needs_guard: bool) -> io::Result<()> {
        let Self { done, device, last_id, .. } = *self;
        let Some(file) = &mut self.file else { return Ok(()) };
        let mut out = Vec::new();
        let boot = if self.settled { file::boot_id() } else { 0 };
        Record::Start { done, boot, device, last_id }.put(&mut out);
        for message in self.written.values().cloned() {
            match self.files.get(&message.id) {
                Some(file) => Record::File(message, file.clone()).put(&mut out),
                None => Record::Written(message).put(&mut out),
            }
        }
        for message @ &Outgoing { number, to, .. } in &self.numbered {
            match self.ids.get(&number).filter(|id| self.written.contains_key(id)) {
                Some(&id) => Record::Numbered { id, number, to }.put(&mut out),
                None => Record::Streamed(message.clone()).put(&mut out),
            }
        }
        for message in self.written.values() {
            match self.files.get(&message.id).and_then(|file| file.refusal) {
                Some(why) => Record::FileRefused(message.id, why).put(&mut out),
                None => Record::Became(message.id, message.state).put(&mut out),
            }
        }
        file.replace(&out, needs_guard || !self.written.is_empty())
    }
}

/// Logs a failed write that can be repeated before the next number is assigned.
pub(super) fn log_failure(written: io::Result<()>) {
    if let Err(error) = written {
        tracing::warn!(event = "client.outbox", %error, "cannot write the outbox");
    }
}
