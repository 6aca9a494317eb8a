//! The messages of a device that have a send number and no outcome.

use crate::convert::Convert;
use crate::error::ClientError;
use crate::event::Outgoing;
use crate::messages::{Body, Target};
use rustchat_client_core as inner;
use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::OnceLock;

#[derive(Debug)]
pub struct Outbox {
    inner: inner::outbox::Outbox,
    /// Copies for [`Outbox::messages`] to lend, until the next change.
    messages: OnceLock<Vec<Outgoing>>,
}

impl Convert<Outbox> for inner::outbox::Outbox {
    fn convert(self) -> Outbox {
        Outbox { inner: self, messages: OnceLock::new() }
    }
}

impl Outbox {
    /// An in-memory outbox. `fresh` means that no other process ever used the device.
    #[must_use]
    pub const fn memory(fresh: bool) -> Self {
        Self { inner: inner::outbox::Outbox::memory(fresh), messages: OnceLock::new() }
    }

    /// Opens the outbox of a device. Damaged records are skipped, and a copy of the file is kept.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn open(path: &Path) -> io::Result<Self> {
        inner::outbox::Outbox::open(path).convert()
    }

    /// True if every number that was ever assigned is known.
    #[must_use]
    pub const fn is_settled(&self) -> bool {
        self.inner.is_settled()
    }

    /// Bytes of the messages without an outcome.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.inner.bytes()
    }

    /// Send number of the newest message.
    #[must_use]
    pub fn last(&self) -> u64 {
        self.inner.last()
    }

    /// Every number up to this one has its outcome.
    #[must_use]
    pub const fn done(&self) -> u64 {
        self.inner.done()
    }

    /// Number of messages without an outcome.
    #[must_use]
    pub fn pending(&self) -> u64 {
        self.inner.pending()
    }

    /// True if there is room for a message and its number is known.
    #[must_use]
    pub fn has_room(&self) -> bool {
        self.inner.can_number()
    }

    /// The messages without an outcome.
    pub fn messages(&self) -> impl Iterator<Item = &Outgoing> {
        self.messages
            .get_or_init(|| self.inner.messages().cloned().map(Convert::convert).collect())
            .iter()
    }

    /// Adds messages, writes them to the file and returns the number of the first.
    ///
    /// # Errors
    /// The file cannot be written. No message was added then.
    pub fn append(&mut self, to: Target, bodies: Vec<Body>) -> io::Result<u64> {
        self.change().append(to.convert(), bodies.convert())
    }

    /// Returns the messages added since the last call. The first call includes those of earlier
    /// processes.
    pub fn take(&mut self) -> Vec<Outgoing> {
        self.change().take().convert()
    }

    /// Records that every number up to `upto` has its outcome.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn confirm(&mut self, upto: u64) -> io::Result<()> {
        self.change().confirm(upto)
    }

    /// Compares the outbox with the server, which knows the device's numbers up to `last`.
    ///
    /// # Errors
    /// The server knows messages that this outbox never had, or fewer than it has confirmed. The
    /// device's directory or the cluster's data was restored from an earlier copy.
    pub fn settle(&mut self, last: u64) -> Result<(), ClientError> {
        self.change().settle(last).convert()
    }

    /// Returns a handle to sync, if something was written since the last call.
    pub fn to_sync(&mut self) -> Option<File> {
        self.change().to_sync()
    }

    /// Marks the file as complete, and syncs it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn close(&mut self) -> io::Result<()> {
        self.change().close()
    }

    /// Renumbers the messages without an outcome, starting after `done`: the cluster was restored
    /// from a backup and knows no more numbers, or the device has a new identity.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn renumber(&mut self, done: u64) -> io::Result<()> {
        self.change().renumber(done)
    }

    /// Starts over as a new device, without the messages that have a number. Written messages that
    /// are addressed by ID fail, because in another cluster IDs refer to other users and rooms.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn restart(&mut self) -> io::Result<()> {
        self.change().restart()
    }

    fn change(&mut self) -> &mut inner::outbox::Outbox {
        self.messages.take();
        &mut self.inner
    }
}
