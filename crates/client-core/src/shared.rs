//! The state that a client's handle and its driver share: data behind locks, and channels for
//! questions and answers.

use crate::device::Device;
use crate::feeds::AllDetails;
use crate::files::{Line, Permit, Spool};
use crate::inbox::StartPositions;
use crate::log_entries::LogEntries;
use crate::presence::PresenceRequests;
use crate::recent::RecentCache;
use crate::requests::{Answer, Question, SearchPart};
use crate::send_queue::SendQueue;
use crate::session::Session;
use crate::{ClientError, Outgoing};
use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::ids::{ClusterId, ConversationId};
use rustchat_chat::limits;
use rustchat_chat::rows::MarkerPair;
use rustchat_net::security::Security;
use rustchat_os::clock::now_ms;
use rustchat_wire::message::ClusterState;
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::{Notify, mpsc, oneshot};
use tokio_util::sync::CancellationToken;

/// State shared by the handle and the driver.
pub(super) struct ClientShared {
    pub queue: Mutex<SendQueue>,
    pub device: Mutex<Device>,
    pub spool: Arc<Spool>,
    pub line: Line,
    /// To the task that frees their space.
    pub removed_copies: mpsc::Sender<File>,
    /// Delivery and read markers that the driver has not taken yet.
    pub marks: Mutex<BTreeMap<ConversationId, MarkerPair>>,
    /// Positions at which messages continue, until the driver has taken them.
    pub start_positions: Mutex<Option<StartPositions>>,
    /// Presence changes that the driver has not taken yet.
    pub presence_requests: Mutex<PresenceRequests>,
    /// Cache of the recent conversations, if enabled.
    pub recent: Option<RecentCache>,
    pub log_entries: LogEntries,
    pub details: Mutex<AllDetails>,
    pub wants_people: AtomicBool,
    /// See [`crate::Client::has_paging`].
    pub has_paging: AtomicBool,
    /// See [`crate::Client::has_threads`].
    pub has_threads: AtomicBool,
    /// The server of the last connection; `None` for a guest.
    pub server: Mutex<Option<OwnServer>>,
    /// The cluster's state, as a server last reported it.
    pub cluster: Mutex<ClusterState>,
    /// Why the client ended.
    pub failure: Mutex<Option<ClientError>>,
    /// Wakes the driver.
    pub wake: Notify,
    /// Notified when messages get an outcome, or when the outbox opens.
    pub moved: Notify,
    pub file_written: Notify,
    pub reconnect: AtomicBool,
    /// The latest connection that became ready is read-only.
    pub is_read_only: AtomicBool,
    /// If set, only `Client::mark` marks received messages as delivered.
    pub marks_by_hand: AtomicBool,
    /// Cancelled when the program closes the client.
    pub stop: CancellationToken,
    /// Cancelled when the driver has ended.
    pub ended: CancellationToken,
}

/// The server of this connection.
#[derive(Clone, Debug)]
pub(super) struct OwnServer {
    pub cluster: ClusterId,
    /// `host:port`.
    pub address: String,
    pub security: Security,
}

/// A question to the driver, and the channel for its answer.
pub(super) struct PendingQuestion {
    pub question: Question,
    pub answer: AnswerSender,
}

/// The channel for the answers to a question.
pub(super) enum AnswerSender {
    Once(oneshot::Sender<Result<Answer, ClientError>>),
    /// For a part of a file. It is dropped with its connection.
    Part(oneshot::Sender<Result<Answer, ClientError>>, Permit),
    /// For a search, which has several answers.
    Each(mpsc::Sender<Result<Answer, ClientError>>),
}

impl AnswerSender {
    /// True if the program no longer waits for an answer.
    pub(super) fn is_closed(&self) -> bool {
        match self {
            Self::Once(answer) => answer.is_closed(),
            Self::Part(answer, permit) => answer.is_closed() || permit.is_outdated(),
            Self::Each(answers) => answers.is_closed(),
        }
    }

    /// Sends an answer. Returns the channel if others follow. Ignores a program that has stopped
    /// waiting.
    pub(super) fn send(self, result: Result<Answer, ClientError>) -> Option<Self> {
        let answers = match self {
            Self::Once(answer) => {
                drop(answer.send(result));
                return None;
            }
            Self::Part(answer, mut permit) => {
                match &result {
                    Ok(Answer::File(part)) if (part.data.len() as u64) < permit.length() => {}
                    Ok(Answer::File(_) | Answer::Uploaded(Ok(_))) => permit.on_arrived(),
                    _ => {}
                }
                drop(permit);
                return Self::Once(answer).send(result);
            }
            Self::Each(answers) => answers,
        };
        let Ok(Answer::Search(SearchPart::Found { runs, .. })) = &result else {
            drop(answers.try_send(result));
            return None;
        };
        // Drop a mere progress report unless the channel has space for all results and the end.
        if !runs.is_empty() || answers.capacity() > limits::SEARCH_RESULTS + 1 {
            drop(answers.try_send(result));
        }
        Some(Self::Each(answers))
    }
}

impl ClientShared {
    pub(super) fn queue(&self) -> MutexGuard<'_, SendQueue> {
        self.queue.lock()
    }

    pub(super) fn device(&self) -> MutexGuard<'_, Device> {
        self.device.lock()
    }

    pub(super) fn set_server(&self, server: Option<OwnServer>) {
        *self.server.lock() = server;
    }

    pub(super) fn set_read_only(&self, is_read_only: bool) {
        self.is_read_only.store(is_read_only, Ordering::Relaxed);
    }

    /// Takes the markers set since the last call.
    pub(super) fn take_marks(&self) -> BTreeMap<ConversationId, MarkerPair> {
        std::mem::take(&mut *self.marks.lock())
    }

    /// Takes the program's presence changes since the last call.
    pub(super) fn take_presence_requests(&self) -> PresenceRequests {
        std::mem::take(&mut *self.presence_requests.lock())
    }

    /// Takes the positions at which messages continue. `None` if they begin at the user's read
    /// markers.
    pub(super) fn take_start_positions(&self) -> Option<StartPositions> {
        self.start_positions.lock().take()
    }

    /// Takes the messages that got a send number since the last call.
    pub(super) fn take_messages(&self, session: &mut Session) -> Vec<Outgoing> {
        let mut queue = self.queue();
        queue.set_edits(session.has_edits());
        queue.mark_overdue(now_ms());
        let fresh = queue.take(session.takes_messages());
        session.hold(queue.holds());
        fresh
    }

    /// Removes the copies of the files that have left the outbox, and ends their uploads.
    pub(super) fn release_files(&self, session: &mut Session) {
        let removed = self.queue().take_removed_files();
        for file in removed {
            if let Some(copy) = self.spool.remove(file.upload) {
                // If too many wait, it is freed at once.
                drop(self.removed_copies.try_send(copy));
            }
            if file.is_withdrawn {
                session.cancel_upload(file.upload);
            }
        }
    }

    /// See [`SendQueue::last_overdue_in_flight`].
    pub(super) fn last_overdue_in_flight(&self) -> u64 {
        self.queue().last_overdue_in_flight(now_ms())
    }

    /// Adjusts the outbox to the server, which knows `last` send numbers of this device. Waiting
    /// messages get the next numbers before the program learns of the connection.
    pub(super) fn settle(&self, last: u64, session: &mut Session) -> Result<(), ClientError> {
        let mut queue = self.queue();
        queue.change().settle(last)?;
        if let Some(first) = queue.hold_overdue_in_flight(last, now_ms()) {
            session.unqueue_from(first);
            // The driver must take the messages that get new numbers below.
            self.wake.notify_one();
        }
        queue.set_edits(session.has_edits());
        queue.mark_overdue(now_ms());
        queue.set_accepting(session.takes_messages());
        Ok(())
    }

    /// Starts the outbox over for the new device. No messages are waiting.
    pub(super) fn restart_messages(&self) -> io::Result<()> {
        let device = self.device().id;
        self.queue().change_device(device).restart()
    }

    /// Gives the waiting messages new numbers for the new device.
    pub(super) fn renumber_messages(&self) -> io::Result<()> {
        let device = self.device().id;
        self.queue().change_device(device).renumber(0)
    }

    pub(super) fn fail(&self, why: ClientError) {
        *self.failure.lock() = Some(why);
    }

    pub(super) fn check_running(&self) -> Result<(), ClientError> {
        if self.ended.is_cancelled() { Err(self.why_ended()) } else { Ok(()) }
    }

    pub(super) fn why_ended(&self) -> ClientError {
        self.failure.lock().clone().unwrap_or(ClientError::Closed)
    }
}
