//! The outbox: messages of this device that have a send number but no outcome yet. A message is in
//! the file before it is sent, so that the next process of the device can finish it.
//!
//! The outbox assigns the send numbers, and never assigns one twice. After a power failure the
//! newest records may be missing although the cluster has their messages. Therefore a file that was
//! neither closed properly nor written since the machine booted is *unsettled*: no numbers are
//! assigned until the server has reported the last one that it knows.

use super::outbox_file::{self as file, Record};
use super::{ClientError, Outgoing};
use rustchat_chat::command::Target;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::message::Body;
use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

/// Placeholder ID for a previous identity of the device.
const OTHER: DeviceId = DeviceId([0xff; 16]);

/// Messages without an outcome, in order of their send numbers.
#[derive(Debug)]
pub struct Outbox {
    /// Path of the file; `None` keeps the messages in memory.
    path: Option<PathBuf>,
    /// The open file. `None` if it is out of date and must be rewritten before a message is added.
    file: Option<File>,
    /// Bytes in the file.
    length: u64,
    /// Written since the last sync.
    dirty: bool,
    /// Messages without an outcome. The first has the number `done + 1`.
    pending: VecDeque<Outgoing>,
    /// Bytes of their bodies.
    bytes: usize,
    /// How many of `pending`, from the front, the driver has taken.
    taken: usize,
    /// Every number up to this one has its outcome.
    done: u64,
    /// The last number of earlier processes, until the server has reported how many it knows.
    inherited: Option<u64>,
    settled: bool,
    /// The device that the numbers belong to, as noted in the file; all zeros if not noted.
    device: DeviceId,
    /// The numbers in the file belong to the device's previous identity.
    foreign: bool,
    /// Messages of a damaged file that come after a gap in the numbers.
    behind: Vec<Outgoing>,
}

impl Outbox {
    /// An in-memory outbox. `fresh` means that no other process ever used the device.
    #[must_use]
    pub const fn memory(fresh: bool) -> Self {
        Self {
            path: None,
            file: None,
            length: 0,
            dirty: false,
            pending: VecDeque::new(),
            bytes: 0,
            taken: 0,
            done: 0,
            inherited: Some(0),
            settled: fresh,
            device: DeviceId([0; 16]),
            foreign: false,
            behind: Vec::new(),
        }
    }

    /// Opens the outbox of a device. Damaged records are skipped, and a copy of the file is kept.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn open(path: &Path) -> io::Result<Self> {
        Self::open_of(path, DeviceId::default())
    }

    /// Returns the last number in a file, and its number of messages without an outcome.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn peek(path: &Path) -> io::Result<(u64, u64)> {
        let found = file::read(path)?.unwrap_or_default();
        let pending = found.pending.len() as u64;
        Ok((found.done + pending, pending + found.behind.len() as u64))
    }

    /// Returns the messages without an outcome from a file whose device ID is lost.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn left_in(path: &Path) -> io::Result<Vec<Outgoing>> {
        let found = file::read(path)?.unwrap_or_default();
        Ok(found.pending.into_iter().chain(found.behind).collect())
    }

    /// Like [`Outbox::open`], for a device with this ID.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn open_of(path: &Path, device: DeviceId) -> io::Result<Self> {
        let mut outbox = Self::memory(true);
        outbox.device = device;
        if let Some(found) = file::read(path)? {
            if !found.trusted {
                // For manual inspection.
                drop(fs::copy(path, path.with_extension("unsettled")));
            }
            let noted = DeviceId::default() != found.device;
            outbox.foreign = noted && found.device != device && device != DeviceId::default();
            outbox.behind = found.behind;
            outbox.done = found.done;
            outbox.bytes = found.pending.iter().map(|m| m.body.data.len()).sum();
            outbox.pending = found.pending;
            outbox.settled = found.trusted;
        }
        outbox.inherited = Some(outbox.last());
        outbox.path = Some(path.to_path_buf());
        // The messages in `behind` must be saved elsewhere before the file is rewritten. A full
        // disk is no error here: the client can still read, and sending fails later.
        if outbox.behind.is_empty()
            && let Err(error) = outbox.rewrite()
        {
            tracing::warn!(event = "client.outbox", %error, "cannot write the outbox");
        }
        Ok(outbox)
    }

    /// True if the numbers belong to the device's previous identity, because its process ended
    /// before [`Outbox::renumber`].
    pub(super) const fn is_foreign(&self) -> bool {
        self.foreign
    }

    /// Takes the messages of a damaged file that come after a gap in the numbers.
    pub(super) fn take_behind(&mut self) -> Vec<Outgoing> {
        std::mem::take(&mut self.behind)
    }

    /// The device that the numbers belong to.
    pub(super) const fn device(&self) -> DeviceId {
        self.device
    }

    /// Records that the numbers belong to `device` from now on.
    pub(super) const fn belongs_to(&mut self, device: DeviceId) {
        self.device = device;
        self.foreign = false;
    }

    /// True if every number that was ever assigned is known.
    #[must_use]
    pub const fn is_settled(&self) -> bool {
        self.settled
    }

    /// Bytes of the messages without an outcome.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// The messages without an outcome.
    pub fn messages(&self) -> impl Iterator<Item = &Outgoing> {
        self.pending.iter()
    }

    /// Send number of the newest message.
    #[must_use]
    pub fn last(&self) -> u64 {
        self.done + self.pending.len() as u64
    }

    /// Every number up to this one has its outcome.
    #[must_use]
    pub const fn done(&self) -> u64 {
        self.done
    }

    /// Number of messages without an outcome.
    #[must_use]
    pub fn pending(&self) -> u64 {
        self.pending.len() as u64
    }

    /// True if there is room for a message and its number is known.
    #[must_use]
    pub fn has_room(&self) -> bool {
        self.settled
            && self.pending() < limits::OUTBOX_MESSAGES
            && self.bytes < limits::OUTBOX_BYTES
    }

    /// Adds messages, writes them to the file and returns the number of the first.
    ///
    /// # Errors
    /// The file cannot be written. No message was added then.
    pub fn append(&mut self, to: Target, bodies: Vec<Body>) -> io::Result<u64> {
        let first = self.last() + 1;
        let numbered = (first..).zip(bodies);
        let messages: Vec<_> =
            numbered.map(|(number, body)| Outgoing { number, to, body }).collect();
        if self.path.is_some() {
            if self.file.is_none() {
                self.rewrite()?;
            }
            let mut out = Vec::new();
            messages.iter().for_each(|m| file::put(&mut out, &Record::Message(m.clone())));
            self.write(&out)?;
        }
        self.bytes += messages.iter().map(|m| m.body.data.len()).sum::<usize>();
        self.pending.extend(messages);
        Ok(first)
    }

    /// Returns the messages added since the last call. The first call includes those of earlier
    /// processes.
    pub fn take(&mut self) -> Vec<Outgoing> {
        let fresh = self.pending.range(self.taken.min(self.pending.len())..).cloned().collect();
        self.taken = self.pending.len();
        fresh
    }

    /// Records that every number up to `upto` has its outcome.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn confirm(&mut self, upto: u64) -> io::Result<()> {
        let before = self.done;
        while self.done < upto
            && let Some(message) = self.pending.pop_front()
        {
            self.bytes -= message.body.data.len();
            self.taken = self.taken.saturating_sub(1);
            self.done += 1;
        }
        if self.done == before || self.file.is_none() {
            return Ok(());
        }
        if self.length > limits::OUTBOX_FILE && self.bytes < limits::OUTBOX_BYTES / 8 {
            return self.rewrite();
        }
        let mut out = Vec::new();
        file::put(&mut out, &Record::Done(self.done));
        self.write(&out)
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
        let lost = self.inherited.take().is_some_and(|known| known == self.last());
        if last > self.last() && !lost {
            return Err(ClientError::State(format!(
                "the cluster has {last} messages of this device, but its outbox only {}: \
                 the device's directory is a copy from an earlier time, or used twice",
                self.last()
            )));
        }
        if last > self.last() {
            // A power failure lost records. All of their messages have an outcome already.
            self.pending.clear();
            self.bytes = 0;
            self.taken = 0;
            self.done = last;
        }
        if !std::mem::replace(&mut self.settled, true)
            && let Err(error) = self.rewrite()
        {
            // The next process asks the server again.
            tracing::warn!(event = "client.outbox", %error, "cannot write the outbox");
        }
        Ok(())
    }

    /// Returns a handle to sync, if something was written since the last call.
    pub fn to_sync(&mut self) -> Option<File> {
        if !std::mem::take(&mut self.dirty) {
            return None;
        }
        self.file.as_ref().and_then(|file| file.try_clone().ok())
    }

    /// Marks the file as complete, and syncs it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn close(&mut self) -> io::Result<()> {
        if self.path.is_none() {
            return Ok(());
        }
        self.rewrite()?;
        if self.settled {
            let mut out = Vec::new();
            file::put(&mut out, &Record::Closed);
            self.write(&out)?;
        }
        if let Some(file) = &self.file {
            file.sync_data()?;
        }
        Ok(())
    }

    /// Renumbers the messages without an outcome, starting after `done`: the cluster was restored
    /// from a backup and knows no more numbers, or the device has a new identity.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn renumber(&mut self, done: u64) -> io::Result<()> {
        self.done = done;
        for (message, number) in self.pending.iter_mut().zip(done + 1..) {
            message.number = number;
        }
        self.inherited = Some(self.last());
        self.settled = true;
        self.rewrite()
    }

    /// Starts over as a new device, with an empty outbox.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn restart(&mut self) -> io::Result<()> {
        let path = self.path.take();
        *self = Self { path, device: self.device, ..Self::memory(true) };
        self.rewrite()
    }

    /// Atomically replaces the file by one with only the pending messages.
    fn rewrite(&mut self) -> io::Result<()> {
        let Some(path) = &self.path else { return Ok(()) };
        self.file = None;
        // Numbers of another device stay marked as such until they are reassigned.
        let device = if self.foreign { OTHER } else { self.device };
        let file = file::create(path, device, self.done, self.settled, &self.pending)?;
        self.length = file.metadata()?.len();
        self.dirty = false;
        self.file = Some(file);
        Ok(())
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        let Some(file) = &mut self.file else { return Ok(()) };
        if let Err(why) = file.write_all(bytes) {
            // A partial record would hide those after it.
            let cut = file.set_len(self.length);
            if cut.and_then(|()| file.seek(SeekFrom::Start(self.length))).is_err() {
                self.file = None;
            }
            return Err(why);
        }
        self.length += bytes.len() as u64;
        self.dirty = true;
        Ok(())
    }
}
