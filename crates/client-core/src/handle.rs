//! Handle of a running client, with everything that a program can ask of it. Its methods change
//! shared state or wait for the driver; they never use the network themselves.

mod attributes;
mod catch_up;
mod downloads;
mod edits;
mod gateways;
mod history;
mod lookup;
mod parts;
mod presence;
mod rooms;
mod saved;
mod search;
mod security;
mod start;
mod threads;
mod uploads;
mod writing;

pub use downloads::Download;
pub use saved::Saved;
pub use search::{Search, SearchError};

use super::device::{PrintedBefore, merge};
use super::marks::advance;
use super::requests::{Answer, NewPassword, Question};
use super::shared::{AnswerSender, ClientShared, OwnServer, PendingQuestion};
use super::{ClientError, FoundUser};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::MarkerPair;
use rustchat_chat::users::password::prepared;
use rustchat_wire::message::DeviceInfo;
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio_util::sync::DropGuard;
use tokio_util::task::TaskTracker;

/// Time limit for an answer, with or without a connection.
const ANSWER: Duration = Duration::from_secs(30);

/// Sends questions to the driver.
#[derive(Clone)]
struct QuestionSender {
    shared: Arc<ClientShared>,
    asked: mpsc::Sender<PendingQuestion>,
    turns: Arc<Semaphore>,
}

/// Handle of a running client. Cheap to clone; the client ends when the last clone is dropped.
#[derive(Clone)]
pub struct Client {
    shared: Arc<ClientShared>,
    questions: QuestionSender,
    tasks: TaskTracker,
    _end: Arc<DropGuard>,
}

impl QuestionSender {
    async fn ask(&self, question: Question) -> Result<Answer, ClientError> {
        let (answer, receiver) = oneshot::channel();
        let asking = async {
            let _turn = self.turns.acquire().await.map_err(|_| ClientError::Closed)?;
            let answer = AnswerSender::Once(answer);
            let sent = self.asked.send(PendingQuestion { question, answer }).await;
            sent.map_err(|_| self.shared.why_ended())?;
            receiver.await.unwrap_or_else(|_| Err(self.shared.why_ended()))
        };
        tokio::time::timeout(ANSWER, asking).await.unwrap_or(Err(ClientError::Timeout))
    }

    async fn lookup(&self, name: &str) -> Result<FoundUser, ClientError> {
        match self.ask(Question::Lookup(name.to_owned())).await? {
            Answer::Found(user) => Ok(user),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }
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
        self.send_many(to, vec![body]).await
    }

    /// Like [`Client::send`], for several messages to one target. Returns the number of the first.
    ///
    /// # Errors
    /// As for [`Client::send`]. No message was taken then.
    pub async fn send_many(&self, to: Target, bodies: Vec<Body>) -> Result<u64, ClientError> {
        check_sizes(&bodies)?;
        loop {
            let mut moved = pin!(self.shared.moved.notified());
            moved.as_mut().enable();
            self.shared.check_running()?;
            if self.shared.queue().outbox().can_number() {
                break;
            }
            tokio::select! {
                () = moved => {}
                () = self.shared.ended.cancelled() => {}
            }
        }
        let first = {
            let mut queue = self.shared.queue();
            if !queue.may_append(&bodies) {
                return Err(ClientError::Refused(Refusal::NoEditsYet));
            }
            queue.change().append(to, bodies)
        };
        self.shared.wake.notify_one();
        first.map_err(|why| ClientError::State(format!("cannot write the outbox: {why}")))
    }

    /// Finds a user by name. Waits for a connection.
    ///
    /// # Errors
    /// There is no such user, no answer in time, or the client has ended.
    pub async fn lookup(&self, name: &str) -> Result<FoundUser, ClientError> {
        self.questions.lookup(name).await
    }

    /// Lists the user's devices, those in use first.
    ///
    /// # Errors
    /// No answer in time, or the client has ended.
    pub async fn devices(&self) -> Result<Vec<DeviceInfo>, ClientError> {
        match self.ask(Question::Devices).await? {
            Answer::Devices(devices) => Ok(devices),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    /// Revokes a device of the user, which invalidates its token. If it is this device, the client
    /// ends soon afterwards.
    ///
    /// # Errors
    /// The user has no such device, no answer in time, or the client has ended.
    pub async fn revoke(&self, device: DeviceId) -> Result<(), ClientError> {
        self.ask(Question::Revoke(device)).await.map(drop)
    }

    /// Changes the user's password.
    ///
    /// # Errors
    /// The old password is wrong, no answer in time, or the client has ended.
    pub async fn change_password(&self, change: NewPassword) -> Result<(), ClientError> {
        let NewPassword { old, new, keep_devices } = change;
        let question =
            |old| Question::ChangePassword(NewPassword { old, new: prepared(&new), keep_devices });
        self.ask_with_password(&old, question).await
    }

    async fn ask(&self, question: Question) -> Result<Answer, ClientError> {
        self.questions.ask(question).await
    }

    /// Marks a conversation as delivered up to `delivered` and read up to `read` (sequence
    /// numbers). Markers never move back.
    pub fn mark(&self, conversation: ConversationId, delivered: Seq, read: Seq) {
        if let Some(recent) = &self.shared.recent {
            recent.record_markers(conversation, delivered, read);
        }
        if read > Seq::ZERO {
            self.shared.device().record_read(conversation, read);
        }
        let markers = MarkerPair { delivered, read };
        advance(self.shared.marks.lock().entry(conversation).or_default(), markers);
        self.shared.wake.notify_one();
    }

    /// From now on only [`Client::mark`] marks messages as delivered. For programs that do not
    /// store what they receive.
    pub fn mark_by_hand(&self) {
        self.shared.marks_by_hand.store(true, Ordering::Relaxed);
    }

    /// The latest [`ClientEvent::Cluster`](crate::ClientEvent::Cluster), for a program that reads
    /// no events.
    pub fn cluster_state(&self) -> rustchat_wire::message::ClusterState {
        *self.shared.cluster.lock()
    }

    /// Whether the latest [`Connection::Ready`](crate::Connection::Ready) is of a server without a
    /// leader, which [`StartOptions::read_in_outage`](crate::StartOptions::read_in_outage) allows.
    /// Its answers may be outdated. Messages, markers and changes wait until the client has
    /// connected again, which it does by itself when there is a leader.
    pub fn is_read_only(&self) -> bool {
        self.shared.is_read_only.load(Ordering::Relaxed)
    }

    /// Whether the device has no login token yet. Without a majority, it cannot even log in to read.
    pub fn is_new_device(&self) -> bool {
        self.shared.device().token.is_none()
    }

    /// The server of the latest connection; `None` for a guest of another cluster.
    pub(super) fn served_by(&self) -> Option<OwnServer> {
        self.shared.server.lock().clone()
    }

    /// The ID of this device.
    pub fn device(&self) -> DeviceId {
        self.shared.device().id
    }

    /// Saves, per conversation, the sequence number up to which the program has handled messages.
    /// The next process continues after it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save_positions(
        &self,
        positions: &BTreeMap<ConversationId, Seq>,
    ) -> Result<(), ClientError> {
        let mut device = self.shared.device();
        let mut saved = device.positions.clone();
        merge(&mut saved, positions);
        device
            .save_positions(saved)
            .map_err(|why| ClientError::State(format!("cannot write {why}")))
    }

    /// Resets the positions saved by [`Client::save_positions`], because they belong to an earlier
    /// generation of the cluster. Call it after [`crate::ClientEvent::Restored`].
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn reset_positions(&self) -> Result<(), ClientError> {
        let forgotten = self.shared.device().reset_positions();
        forgotten.map_err(|why| ClientError::State(format!("cannot write {why}")))
    }

    /// What the device had printed when it learned of a restore. For a device with its own
    /// position, this outlasts the process, until [`Client::rewind_positions`] is called.
    pub fn printed_before_restore(&self) -> Option<PrintedBefore> {
        self.shared.device().printed_before()
    }

    /// Replaces the saved positions with the last printed messages that have survived a restore.
    /// The next process starts other conversations at their first message.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn rewind_positions(
        &self,
        positions: BTreeMap<ConversationId, Seq>,
    ) -> Result<(), ClientError> {
        let saved = self.shared.device().rewind_positions(positions);
        saved.map_err(|why| ClientError::State(format!("cannot write {why}")))
    }

    /// Send number of the newest message of this device; 0 before the first.
    pub fn last_number(&self) -> u64 {
        self.shared.queue().outbox().last()
    }

    /// Number of messages without an outcome, including those of earlier processes.
    pub fn unfinished(&self) -> u64 {
        self.shared.queue().outbox().unfinished()
    }

    /// Waits until every message has an outcome, or the client has ended.
    pub async fn flushed(&self) {
        loop {
            let mut moved = pin!(self.shared.moved.notified());
            moved.as_mut().enable();
            if self.unfinished() == 0 || self.shared.ended.is_cancelled() {
                return;
            }
            tokio::select! {
                () = moved => {}
                () = self.shared.ended.cancelled() => {}
            }
        }
    }

    /// Drops the connection and searches for the leader again.
    #[expect(clippy::unused_async, reason = "asking the driver may have to wait one day")]
    pub async fn reconnect(&self) {
        self.shared.reconnect.store(true, Ordering::Relaxed);
        self.shared.wake.notify_one();
    }

    /// Revokes this device, ends the client and deletes the device's directory.
    ///
    /// # Errors
    /// The revocation is not confirmed: the client ends, but the directory stays. Or the directory
    /// cannot be deleted.
    pub async fn log_out(self) -> Result<(), ClientError> {
        let shared = self.shared.clone();
        // Set before the request, because the server ends the session together with the answer.
        shared.device().set_delete_on_release(true);
        let revoked = self.revoke(self.device()).await;
        if revoked.is_err() {
            shared.device().set_delete_on_release(false);
        }
        self.close().await;
        revoked?;
        let failure = shared.device().delete_error().map(ToString::to_string);
        failure.map_or(Ok(()), |why| Err(ClientError::State(why)))
    }

    /// Ends the client and releases its device.
    pub async fn close(self) {
        self.shared.stop.cancel();
        self.tasks.wait().await;
    }
}

fn check_sizes(bodies: &[Body]) -> Result<(), ClientError> {
    let fits = |body: &Body| (1..=limits::BODY_BYTES).contains(&body.data().len());
    if bodies.iter().all(fits) { Ok(()) } else { Err(ClientError::Refused(Refusal::BodySize)) }
}
