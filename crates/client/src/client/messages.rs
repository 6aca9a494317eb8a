//! Sends messages and files, and follows them until they are committed.

use super::Client;
use crate::convert::Convert;
use crate::error::ClientError;
use crate::files::{FileError, NewFile};
use crate::messages::{Body, Target};
use crate::shared::{LocalId, MessageId};
use crate::waiting::{Recipient, WaitingFile, WaitingMessage, Withdrawal, WrittenFile};
use rustchat_client_core as inner;
use std::path::{Path, PathBuf};
use tokio::sync::watch;

fn recipient(to: impl Into<Recipient>) -> inner::Recipient {
    to.into().convert()
}

impl Client {
    /// Puts a message into the outbox and returns its send number. Waits until it has capacity
    /// and the device's last send number is known. The outcome arrives as an event.
    ///
    /// # Errors
    /// The body is empty or too long, the outbox cannot be written, or the client has ended. Also
    /// if the body changes another message, and no server was connected yet that knows such bodies:
    /// [`Client::edit`] and the like wait for one.
    pub async fn send(&self, to: Target, body: Body) -> Result<u64, ClientError> {
        self.inner.send(to.convert(), body.convert()).await.convert()
    }

    /// Like [`Client::send`], for several messages to one target. Returns the number of the first.
    ///
    /// # Errors
    /// As for [`Client::send`]. No message was taken then.
    pub async fn send_many(&self, to: Target, bodies: Vec<Body>) -> Result<u64, ClientError> {
        self.inner.send_many(to.convert(), bodies.convert()).await.convert()
    }

    /// Send number of the newest message of this device; 0 before the first.
    #[must_use]
    pub fn last_number(&self) -> u64 {
        self.inner.last_number()
    }

    /// Number of messages without an outcome, including those of earlier processes.
    #[must_use]
    pub fn unfinished(&self) -> u64 {
        self.inner.unfinished()
    }

    /// Waits until every message has an outcome, or the client has ended.
    pub async fn flushed(&self) {
        self.inner.flushed().await;
    }

    /// Stores a message on disk and sends it as soon as a server accepts it, if necessary from a
    /// later process. Needs no connection: `to` may be a name that was never looked up (`"bob"`,
    /// `"bob@east"`, `"#ops"`). Messages are sent in the order in which they were written, each
    /// exactly once.
    ///
    /// When the message is sent, [`ClientEvent::Queued`](crate::ClientEvent::Queued)
    /// reports its send number, which [`Client::local_id`] maps back to the returned ID. If the
    /// name does not exist or a server refuses the message, it stays in [`Client::waiting`] as
    /// [`crate::WaitingState::Failed`].
    ///
    /// A client with an in-memory device keeps the message in memory.
    ///
    /// # Errors
    /// The size or the name is invalid, the disk write fails, too many messages are waiting (see
    /// [`Client::wait_for_capacity`]), or the client has ended. The message is not sent then.
    pub async fn write(
        &self,
        to: impl Into<Recipient>,
        body: Body,
    ) -> Result<LocalId, ClientError> {
        self.inner.write(recipient(to), body.convert()).await.convert()
    }

    /// Like [`Client::write`], for several messages to one recipient: either all are stored or
    /// none.
    ///
    /// # Errors
    /// As for [`Client::write`].
    pub async fn write_many(
        &self,
        to: impl Into<Recipient>,
        bodies: Vec<Body>,
    ) -> Result<Vec<LocalId>, ClientError> {
        self.inner.write_many(recipient(to), bodies.convert()).await.convert()
    }

    /// Waits until [`Client::write`] accepts more messages, or the client has ended.
    pub async fn wait_for_capacity(&self) {
        self.inner.wait_for_capacity().await;
    }

    /// Lists the messages of this device that have no outcome yet or that failed, including those
    /// of earlier processes: first the sent ones, then the others in the order written.
    #[must_use]
    pub fn waiting(&self) -> Vec<WaitingMessage> {
        self.inner.waiting().convert()
    }

    /// Counts the waiting messages per recipient, for a notice when the program quits. The user's
    /// next client on this machine sends them. Failed messages do not count.
    #[must_use]
    pub fn waiting_for(&self) -> Vec<(Recipient, u64)> {
        self.inner.waiting_for().convert()
    }

    /// A version number of [`Client::waiting`] that grows with every change.
    #[must_use]
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.inner.changes()
    }

    /// Returns the ID that [`Client::write`] gave to the message with this send number. Send
    /// numbers appear in [`ClientEvent::Queued`](crate::ClientEvent::Queued),
    /// [`Committed`](crate::ClientEvent::Committed) and
    /// [`Refused`](crate::ClientEvent::Refused).
    #[must_use]
    pub fn local_id(&self, number: u64) -> LocalId {
        self.inner.local_id(number)
    }

    /// Withdraws a message that no server has yet, or that failed.
    ///
    /// # Errors
    /// The disk write fails, or the client has ended. The message still waits then.
    pub async fn withdraw(&self, id: LocalId) -> Result<Withdrawal, ClientError> {
        self.inner.withdraw(id).await.convert()
    }

    /// Sends a failed message again. Returns false if the message has not failed.
    ///
    /// # Errors
    /// The disk write fails, or the client has ended.
    pub async fn retry(&self, id: LocalId) -> Result<bool, ClientError> {
        self.inner.retry(id).await.convert()
    }

    /// Replies to a message. `to` is its conversation, or the other user of a direct one. The reply
    /// counts as a message.
    ///
    /// # Errors
    /// As for [`Client::write`].
    pub async fn reply(
        &self,
        to: impl Into<Recipient>,
        message: MessageId,
        text: &str,
    ) -> Result<LocalId, ClientError> {
        self.inner.reply(recipient(to), message, text).await.convert()
    }

    /// Replaces the text of a message of this user, sent from any device.
    ///
    /// If the cluster does not accept it, it ends as
    /// [`WaitingState::Failed`](crate::WaitingState::Failed): if the message is somebody
    /// else's, or if some servers are not upgraded yet. The same holds for [`Client::delete`] and
    /// [`Client::react`].
    ///
    /// # Errors
    /// As for [`Client::write`].
    pub async fn edit(
        &self,
        to: impl Into<Recipient>,
        message: MessageId,
        text: &str,
    ) -> Result<LocalId, ClientError> {
        self.inner.edit(recipient(to), message, text).await.convert()
    }

    /// Deletes a message of this user. Moderators of a room may delete all messages there. If
    /// `message` is an edit or a reaction, undoes it.
    ///
    /// # Errors
    /// As for [`Client::write`].
    pub async fn delete(
        &self,
        to: impl Into<Recipient>,
        message: MessageId,
    ) -> Result<LocalId, ClientError> {
        self.inner.delete(recipient(to), message).await.convert()
    }

    /// Reacts to a message with a short text, such as 👍.
    ///
    /// # Errors
    /// As for [`Client::write`]. The text has more than 64 bytes.
    pub async fn react(
        &self,
        to: impl Into<Recipient>,
        message: MessageId,
        reaction: &str,
    ) -> Result<LocalId, ClientError> {
        self.inner.react(recipient(to), message, reaction).await.convert()
    }

    /// Copies a file to the device's directory, and sends it like a text of [`Client::write`]:
    /// exactly once, if necessary from a later process. Texts that are written later do not wait
    /// for it. A photo is sent without the position at which it was taken. Archives and some
    /// videos keep their GPS data.
    ///
    /// In [`Client::waiting`] and in events, its message is a text whose last line names the file.
    /// [`Client::uploads`] says how far it is, or why it was refused.
    ///
    /// # Errors
    /// The file cannot be read or copied, is empty or larger than 1 GiB, or as for
    /// [`Client::write`]. It is not sent then.
    pub async fn write_file(
        &self,
        to: impl Into<Recipient>,
        file: NewFile,
    ) -> Result<WrittenFile, FileError> {
        self.inner.write_file(recipient(to), file.convert()).await.convert()
    }

    /// The files among [`Client::waiting`], in the order written. [`Client::changes`] also reports
    /// their progress.
    #[must_use]
    pub fn uploads(&self) -> Vec<WaitingFile> {
        self.inner.uploads().convert()
    }

    /// Saves one of [`Client::uploads`] like [`Client::save_file`]. The device keeps a refused file
    /// until it is withdrawn, and that may be the only copy.
    ///
    /// # Errors
    /// No such file waits, or it cannot be written.
    pub async fn save_waiting_file(&self, id: LocalId, path: &Path) -> Result<PathBuf, FileError> {
        self.inner.save_waiting_file(id, path).await.convert()
    }

    /// Takes the warnings about committed messages, such as that their recipient is disabled. Each
    /// is here before its message's [`Committed`](crate::ClientEvent::Committed). With
    /// [`read_in_outage`](crate::StartOptions::read_in_outage), they also say why a server without
    /// a leader refuses the device. They are untrusted texts for people.
    #[must_use]
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut *self.watched.warnings.lock())
    }
}
