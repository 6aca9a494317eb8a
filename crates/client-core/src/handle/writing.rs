//! Messages that are stored on disk until a server accepts them.

use super::{Client, check_sizes};
use crate::ClientError;
use crate::send_queue::SendQueue;
use crate::waiting::{LocalId, Recipient, WaitingMessage, WaitingState, Withdrawal};
use rustchat_chat::messages::Body;
use rustchat_chat::name::{FullName, RoomName};
use rustchat_chat::refusal::Refusal;
use rustchat_os::clock::now_ms;
use tokio::sync::watch;

/// The recipient in the form in which it is stored.
pub(super) fn folded(to: Recipient) -> Result<Recipient, ClientError> {
    let Recipient::Named(name) = &to else { return Ok(to) };
    let folded = if name.starts_with('#') {
        RoomName::fold(name).map(|room| room.to_string()).map_err(|_| Refusal::RoomNameInvalid)
    } else {
        FullName::fold(name).map(|user| user.to_string()).map_err(|_| Refusal::NameInvalid)
    };
    folded.map(Recipient::Named).map_err(ClientError::Refused)
}

impl Client {
    /// Stores a message on disk and sends it as soon as a server accepts it, if necessary from a
    /// later process. Needs no connection: `to` may be a name that was never looked up (`"bob"`,
    /// `"bob@east"`, `"#ops"`). Messages are sent in the order in which they were written, each
    /// exactly once.
    ///
    /// When the message is sent, [`ClientEvent::Queued`](crate::ClientEvent::Queued)
    /// reports its send number, which [`Client::local_id`] maps back to the returned ID. If the
    /// name does not exist or a server refuses the message, it stays in [`Client::waiting`] as
    /// [`WaitingState::Failed`].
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
        let ids = self.write_many(to, vec![body]).await?;
        ids.first().copied().ok_or(ClientError::Closed)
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
        let to = folded(to.into())?;
        check_sizes(&bodies)?;
        self.on_disk(move |queue| queue.write(&to, bodies, now_ms())).await
    }

    /// Runs work that blocks on the disk outside the async threads.
    pub(super) async fn on_disk<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut SendQueue) -> Result<T, ClientError> + Send + 'static,
    ) -> Result<T, ClientError> {
        self.shared.check_running()?;
        let shared = self.shared.clone();
        let done = rustchat_os::threads::spawn_blocking(move || work(&mut shared.queue()));
        let done = done.await.unwrap_or(Err(ClientError::Closed));
        self.shared.wake.notify_one();
        self.shared.moved.notify_waiters();
        done
    }

    /// Waits until [`Client::write`] accepts more messages, or the client has ended.
    pub async fn wait_for_capacity(&self) {
        let mut changes = self.changes();
        while !self.shared.queue().outbox().has_capacity() {
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                () = self.shared.ended.cancelled() => return,
            }
        }
    }

    /// Lists the messages of this device that have no outcome yet or that failed, including those
    /// of earlier processes: first the sent ones, then the others in the order written.
    pub fn waiting(&self) -> Vec<WaitingMessage> {
        self.shared.queue().outbox().waiting()
    }

    /// Counts the waiting messages per recipient, for a notice when the program quits. The user's
    /// next client on this machine sends them. Failed messages do not count.
    pub fn waiting_for(&self) -> Vec<(Recipient, u64)> {
        let mut all: Vec<(Recipient, u64)> = Vec::new();
        for message in self.waiting() {
            if matches!(message.state, WaitingState::Failed(_) | WaitingState::Accepted { .. }) {
                continue;
            }
            match all.iter_mut().find(|(to, _)| *to == message.to) {
                Some((_, count)) => *count += 1,
                None => all.push((message.to, 1)),
            }
        }
        all
    }

    /// A version number of [`Client::waiting`] that grows with every change.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.shared.queue().changes()
    }

    /// Returns the ID that [`Client::write`] gave to the message with this send number. Send
    /// numbers appear in [`ClientEvent::Queued`](crate::ClientEvent::Queued),
    /// [`Committed`](crate::ClientEvent::Committed) and
    /// [`Refused`](crate::ClientEvent::Refused).
    pub fn local_id(&self, number: u64) -> LocalId {
        self.shared.queue().outbox().by_number(number)
    }

    /// Withdraws a message that no server has yet, or that failed.
    ///
    /// # Errors
    /// The disk write fails, or the client has ended. The message still waits then.
    pub async fn withdraw(&self, id: LocalId) -> Result<Withdrawal, ClientError> {
        self.on_disk(move |queue| queue.withdraw(id)).await
    }

    /// Sends a failed or [overdue](crate::StartOptions::confirm_after) message. Returns false if
    /// the message is neither.
    ///
    /// # Errors
    /// The disk write fails, or the client has ended.
    pub async fn retry(&self, id: LocalId) -> Result<bool, ClientError> {
        self.on_disk(move |queue| Ok(queue.confirm(id, now_ms()) || queue.retry(id)?)).await
    }
}
