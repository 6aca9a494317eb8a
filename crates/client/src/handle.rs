//! Handle of a running client, with everything that a program can ask of it. Its methods change
//! shared state or wait for the driver; they never use the network themselves.

mod begin;
mod edits;
mod history;
mod irc;
mod lookup;
mod presence;
mod rooms;
mod saved;
mod search;
mod warnings;
mod writing;

pub(super) use saved::OwnServer;
pub use saved::Saved;
pub use search::{Search, SearchError};

use super::device::Device;
use super::driver::Driver;
use super::event_queue::EventQueue;
use super::inbox::StartPositions;
use super::log_places::LogPlaces;
use super::presence::PresenceRequests;
use super::recent::Recent;
use super::requests::{Answer, NewPassword, Question, SearchPart};
use super::send_queue::SendQueue;
use super::server_finder::ServerFinder;
use super::session::Session;
use super::{
    ClientConfig, ClientError, ClientEvent, DeviceInfo, FoundUser, Outgoing, Presence, StartOptions,
};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, DeviceId};
use rustchat_chat::limits;
use rustchat_chat::message::Body;
use rustchat_chat::password::prepared;
use rustchat_chat::refusal::Refusal;
use rustchat_net::security::Security;
use std::collections::BTreeMap;
use std::io;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, mpsc, oneshot, watch};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

/// Time limit for an answer, with or without a connection.
const ANSWER: Duration = Duration::from_secs(30);

/// State shared by the handle and the driver.
pub(super) struct ClientShared {
    outbox: Mutex<SendQueue>,
    device: Mutex<Device>,
    /// Delivery and read markers that the driver has not taken yet.
    marks: Mutex<BTreeMap<ConversationId, (u64, u64)>>,
    /// Positions at which messages continue, until the driver has taken them.
    places: Mutex<Option<StartPositions>>,
    /// Presence changes that the driver has not taken yet.
    presence_wishes: Mutex<PresenceRequests>,
    warnings: Mutex<Vec<String>>,
    /// Who is online and who is writing.
    pub presence: watch::Sender<Presence>,
    /// Cache of the recent conversations, if enabled.
    pub recent: Option<Recent>,
    pub log_places: LogPlaces,
    /// The server of the last connection; `None` for a guest.
    server: Mutex<Option<OwnServer>>,
    /// Why the client ended.
    failure: Mutex<Option<ClientError>>,
    /// Wakes the driver.
    pub wake: Notify,
    /// Notified when messages get an outcome, or when the outbox opens.
    pub moved: Notify,
    pub reconnect: AtomicBool,
    /// If set, only `Client::mark` marks received messages as delivered.
    pub marks_by_hand: AtomicBool,
    /// Cancelled when the program closes the client.
    pub stop: CancellationToken,
    /// Cancelled when the driver has ended.
    pub ended: CancellationToken,
}

/// A question to the driver, and the channel for its answer.
pub(super) struct PendingQuestion {
    pub question: Question,
    pub answer: AnswerSender,
}

/// The channel for the answers to a question.
pub(super) enum AnswerSender {
    Once(oneshot::Sender<Result<Answer, ClientError>>),
    /// For a search, which has several answers.
    Each(mpsc::Sender<Result<Answer, ClientError>>),
}

impl AnswerSender {
    /// True if the program no longer waits for an answer.
    pub(super) fn is_closed(&self) -> bool {
        match self {
            Self::Once(answer) => answer.is_closed(),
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
            Self::Each(answers) => answers,
        };
        let Ok(Answer::Search(SearchPart::Found { runs, .. })) = &result else {
            drop(answers.try_send(result));
            return None;
        };
        // Drop a mere progress report unless the channel keeps room for all results and the end.
        if !runs.is_empty() || answers.capacity() > limits::SEARCH_RESULTS + 1 {
            drop(answers.try_send(result));
        }
        Some(Self::Each(answers))
    }
}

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

/// Ignores poisoning: the data stays usable if another thread panics while it holds the lock.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl ClientShared {
    pub(super) fn outbox(&self) -> MutexGuard<'_, SendQueue> {
        lock(&self.outbox)
    }

    pub(super) fn device(&self) -> MutexGuard<'_, Device> {
        lock(&self.device)
    }

    pub(super) fn set_server(&self, server: Option<OwnServer>) {
        *lock(&self.server) = server;
    }

    /// Takes the markers set since the last call.
    pub(super) fn take_marks(&self) -> BTreeMap<ConversationId, (u64, u64)> {
        std::mem::take(&mut *lock(&self.marks))
    }

    /// Takes the program's presence changes since the last call.
    pub(super) fn take_presence_wishes(&self) -> PresenceRequests {
        std::mem::take(&mut *lock(&self.presence_wishes))
    }

    /// Takes the positions at which messages continue. `None` if they begin at the user's read
    /// markers.
    pub(super) fn take_places(&self) -> Option<StartPositions> {
        lock(&self.places).take()
    }

    /// Takes the messages that got a send number since the last call.
    pub(super) fn take_messages(&self, session: &mut Session) -> Vec<Outgoing> {
        let mut outbox = self.outbox();
        outbox.set_edits(session.has_edits());
        let fresh = outbox.take(session.takes_messages());
        session.hold(outbox.holds());
        fresh
    }

    /// Adjusts the outbox to the server, which knows `last` send numbers of this device. Waiting
    /// messages get the next numbers before the program learns of the connection.
    pub(super) fn settle(&self, last: u64, session: &Session) -> Result<(), ClientError> {
        let mut outbox = self.outbox();
        outbox.settle(last)?;
        outbox.set_edits(session.has_edits());
        outbox.open(session.takes_messages());
        Ok(())
    }

    /// Starts the outbox over for the new device. No messages are waiting.
    pub(super) fn restart_messages(&self) -> io::Result<()> {
        let device = self.device().id;
        self.outbox().restart(device)
    }

    /// Gives the waiting messages new numbers for the new device.
    pub(super) fn renumber_messages(&self) -> io::Result<()> {
        let device = self.device().id;
        self.outbox().renumber(0, Some(device))
    }

    pub(super) fn fail(&self, why: ClientError) {
        *lock(&self.failure) = Some(why);
    }

    fn why_ended(&self) -> ClientError {
        lock(&self.failure).clone().unwrap_or(ClientError::Closed)
    }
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
    /// Takes a device and starts to connect. Needs a tokio runtime.
    ///
    /// The program must receive the events: while the channel is full, the client reads nothing
    /// more from its server.
    ///
    /// # Errors
    /// The state directory cannot be used.
    pub fn start(config: ClientConfig) -> Result<(Self, mpsc::Receiver<ClientEvent>), ClientError> {
        Self::start_with(config, &StartOptions::new())
    }

    /// Like [`Client::start`], with options.
    ///
    /// # Errors
    /// The state directory cannot be used.
    pub fn start_with(
        config: ClientConfig,
        options: &StartOptions,
    ) -> Result<(Self, mpsc::Receiver<ClientEvent>), ClientError> {
        let user = config.account.name.clone();
        let (mut device, outbox) = match &config.state_dir {
            Some(state) => {
                let finding = &config.finding;
                let cluster = finding.home.as_deref().or(finding.cluster.as_deref());
                Device::take_for(state, &user, cluster, options.reader.as_deref())?
            }
            None => Device::memory(config.device),
        };
        let finder = ServerFinder::new(&config, device.cluster)?;
        let unsent = device.unsent_file();
        let outbox = SendQueue::new(outbox, unsent.as_deref()).map_err(|why| {
            let file = unsent.unwrap_or_default();
            ClientError::State(format!("{}: {why}", file.display()))
        })?;
        let (places, recent) = begin::places(&config, &mut device, options)?;
        let is_kept = device.is_kept();
        let wishes = PresenceRequests { settings: Some(options.presence), writing: None };
        let shared = Arc::new(ClientShared {
            recent,
            log_places: LogPlaces::default(),
            places: Mutex::new(places),
            outbox: Mutex::new(outbox),
            device: Mutex::new(device),
            marks: Mutex::default(),
            server: Mutex::default(),
            presence_wishes: Mutex::new(wishes),
            warnings: Mutex::default(),
            presence: watch::Sender::default(),
            failure: Mutex::default(),
            wake: Notify::new(),
            moved: Notify::new(),
            reconnect: AtomicBool::new(false),
            marks_by_hand: AtomicBool::new(false),
            stop: CancellationToken::new(),
            ended: CancellationToken::new(),
        });
        let (events, receiver) = mpsc::channel(limits::CLIENT_EVENTS);
        let (asked, questions) = mpsc::channel(limits::CLIENT_REQUESTS);
        let tasks = TaskTracker::new();
        let end = Arc::new(shared.stop.clone().drop_guard());
        let events = EventQueue::new(events, shared.recent.clone());
        tasks.spawn(Driver::new(config, shared.clone(), finder, events, questions).run());
        let turns = Arc::new(Semaphore::new(limits::CLIENT_REQUESTS));
        let questions = QuestionSender { shared: shared.clone(), asked, turns };
        tasks.spawn(lookup::run(questions.clone()));
        if is_kept {
            tasks.spawn(begin::keep_up(shared.clone()));
        }
        tasks.close();
        Ok((Self { shared, questions, tasks, _end: end }, receiver))
    }

    /// Puts a message into the outbox and returns its send number. Waits until there is room and
    /// the device's last send number is known. The outcome arrives as an event.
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
        let fits = |body: &Body| (1..=limits::BODY_BYTES).contains(&body.data.len());
        if !bodies.iter().all(fits) {
            return Err(ClientError::Refused(Refusal::BodySize));
        }
        loop {
            let mut moved = pin!(self.shared.moved.notified());
            moved.as_mut().enable();
            if self.shared.ended.is_cancelled() {
                return Err(self.shared.why_ended());
            }
            if self.shared.outbox().can_append() {
                break;
            }
            tokio::select! {
                () = moved => {}
                () = self.shared.ended.cancelled() => {}
            }
        }
        let first = {
            let mut outbox = self.shared.outbox();
            if !outbox.may_append(&bodies) {
                return Err(ClientError::Refused(Refusal::NoEditsYet));
            }
            outbox.append(to, bodies)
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
    pub async fn change_password(&self, wanted: NewPassword) -> Result<(), ClientError> {
        let given = NewPassword { new: prepared(&wanted.new), ..wanted };
        let usual = NewPassword { old: prepared(&given.old), ..given.clone() };
        let other = (usual.old != given.old).then_some(given);
        match (self.ask(Question::ChangePassword(usual)).await, other) {
            // An older server may have hashed the password without normalizing it.
            (Err(ClientError::Refused(Refusal::BadCredentials)), Some(given)) => {
                self.ask(Question::ChangePassword(given)).await.map(drop)
            }
            (result, _) => result.map(drop),
        }
    }

    async fn ask(&self, question: Question) -> Result<Answer, ClientError> {
        self.questions.ask(question).await
    }

    /// Marks a conversation as delivered up to `delivered` and read up to `read` (sequence
    /// numbers). Markers never move back.
    pub fn mark(&self, conversation: ConversationId, delivered: u64, read: u64) {
        if let Some(recent) = &self.shared.recent {
            recent.note_marks(conversation, delivered, read);
        }
        if read > 0 {
            self.shared.device().see(conversation, read);
        }
        let mut marks = lock(&self.shared.marks);
        let mark = marks.entry(conversation).or_default();
        *mark = (mark.0.max(delivered), mark.1.max(read));
        drop(marks);
        self.shared.wake.notify_one();
    }

    /// From now on only [`Client::mark`] marks messages as delivered. For programs that do not
    /// store what they receive.
    pub fn mark_by_hand(&self) {
        self.shared.marks_by_hand.store(true, Ordering::Relaxed);
    }

    /// The server of the latest connection as `host:port`, and the key that it must have. `None`
    /// for a guest of another cluster.
    pub(super) fn served_by(&self) -> Option<(String, Security)> {
        lock(&self.shared.server).as_ref().map(|own| (own.address.clone(), own.security))
    }

    #[must_use]
    pub fn device(&self) -> DeviceId {
        self.shared.device().id
    }

    /// Saves, per conversation, the sequence number up to which the program has handled messages.
    /// The next process continues after it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn keep_have(&self, news: &BTreeMap<ConversationId, u64>) -> Result<(), ClientError> {
        let mut device = self.shared.device();
        let mut have = device.have.clone();
        for (id, seq) in news {
            let known = have.entry(*id).or_default();
            *known = (*known).max(*seq);
        }
        device.save_have(have).map_err(|why| ClientError::State(format!("cannot write {why}")))
    }

    /// Resets the positions saved by [`Client::keep_have`], because they belong to an earlier
    /// generation of the cluster. Call it after [`ClientEvent::Restored`].
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn forget_have(&self) -> Result<(), ClientError> {
        let forgotten = self.shared.device().forget_printed();
        forgotten.map_err(|why| ClientError::State(format!("cannot write {why}")))
    }

    /// Send number of the newest message of this device; 0 before the first.
    #[must_use]
    pub fn last_number(&self) -> u64 {
        self.shared.outbox().last()
    }

    /// Number of messages without an outcome, including those of earlier processes.
    #[must_use]
    pub fn unfinished(&self) -> u64 {
        self.shared.outbox().pending()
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
        let left = shared.device().left().map(ToString::to_string);
        left.map_or(Ok(()), |why| Err(ClientError::State(why)))
    }

    /// Ends the client and releases its device.
    pub async fn close(self) {
        self.shared.stop.cancel();
        self.tasks.wait().await;
    }
}
