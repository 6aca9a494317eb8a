//! Client side of the protocol without I/O: messages and the current time go in, [`Output`]s come
//! out. A session outlives its connections: across reconnects, the user's messages keep their order
//! and conversations have no gaps.

mod live;
mod login;
mod output;
mod presence;

pub use super::inbox::StartPositions;
pub use super::requests::{Answer, Question};
pub use output::{ClusterDescription, Output, RoomOutcomes};

use super::inbox::Inbox;
use super::keepalive::{Keepalive, KeepaliveAction};
use super::key::DeviceKey;
use super::log_entries::LogEntries;
use super::marks::Marks;
use super::presence::PresenceTracker;
use super::requests::Requests;
use super::sends::{PendingSends, as_shown};
use super::{Account, ClientError, ClientEvent, LoginFactor, Outgoing, Via};
use crate::feeds::FeedTracker;
use crate::files::Route;
use bytes::Bytes;
use rustchat_chat::files::UploadId;
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, LogIndex, NodeId, ONLY_GROUP, Position, Seq, UserId,
};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::rows::MarkerPair;
use rustchat_wire::message::{
    Challenge, ClusterState, Cursor, FactorOffer, OutcomeRun, Reply, Request, ServerAddress,
    ServerFeatures,
};
use std::collections::{BTreeMap, VecDeque};

/// Identity and credentials of a client.
#[derive(Clone)]
pub struct SessionIdentity {
    /// Name, password, and whether to register.
    pub account: Account,
    pub device: DeviceId,
    /// The device's token, if it has one.
    pub token: Option<Bytes>,
    /// The device's key pair, if it has one.
    pub key: Option<DeviceKey>,
    /// The cluster that the device belongs to.
    pub cluster: Option<ClusterId>,
    /// Cluster generation in which the device was last used; `None` means the first.
    pub generation: Option<u64>,
    /// Every message up to this send number has its outcome.
    pub done: u64,
    /// Sequence numbers up to which earlier processes have handled messages.
    pub positions: BTreeMap<ConversationId, Seq>,
}

/// Progress of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Down,
    /// The hello is not answered yet.
    Hello,
    /// The token, login or registration is not answered yet.
    Login,
    /// The server is sending the list of conversations.
    Resuming,
    Live,
}

/// State machine for the client side of the protocol.
pub struct Session {
    identity: SessionIdentity,
    phase: Phase,
    /// Time by which the connection must be live.
    deadline: u64,
    /// `host:port`.
    server: String,
    pub(super) node_id: NodeId,
    cluster: ClusterId,
    cluster_name: String,
    generation: u64,
    /// Challenge of the server, to be signed with the device key.
    challenge: Challenge,
    /// Feature bits of the server.
    features: ServerFeatures,
    /// The other cluster that relays the connection, if the user is a guest.
    via: Option<Via>,
    /// The cluster was restored or recovered since the device knew it. Cleared once messages flow.
    is_restored: bool,
    /// See [`Session::set_last_overdue`].
    last_overdue: u64,
    /// The cluster to remember once messages flow.
    cluster_to_save: Option<ClusterDescription>,
    user: UserId,
    /// Highest log index seen in this `cluster` and `generation`.
    index: LogIndex,
    log_entries: LogEntries,
    redirects: u32,
    /// Registration was refused because the name is taken.
    name_was_taken: bool,
    /// Send the password without normalizing it: an older server may have hashed it that way.
    password_as_given: bool,
    /// The second factor of the next login with the password.
    factor: LoginFactor,
    /// The offer that precedes the refusal of a user who must enrol.
    offer: Option<Box<FactorOffer>>,
    /// Set once live. The cluster cannot change after that.
    was_live: bool,
    sends: PendingSends,
    /// Outcomes of messages for rooms of other clusters, received before `Ready`.
    room_outcomes: Vec<OutcomeRun>,
    /// Uploads whose cancellation waits for a server.
    cancelled_uploads: Vec<UploadId>,
    /// Messages are waiting that have no send number yet.
    holds: bool,
    /// The server knows a leader.
    has_leader: bool,
    /// The server's last report.
    pub(super) cluster_state: ClusterState,
    /// `Resume` was sent directly behind the login.
    has_resumed_early: bool,
    /// See [`crate::StartOptions::read_invitations`].
    reads_invitations: bool,
    /// See [`crate::StartOptions::newest_first`].
    is_newest_first: bool,
    /// See [`crate::StartOptions::read_public_rooms`].
    reads_public_rooms: bool,
    /// The next hello asks for a read-only session.
    pub(super) asks_read_only: bool,
    /// The latest hello got a read-only session.
    pub(super) is_read_only: bool,
    inbox: Inbox,
    marks: Marks,
    requests: Requests,
    feeds: FeedTracker,
    presence: PresenceTracker,
    keepalive: Keepalive,
    pings: u64,
    out: VecDeque<Output>,
}

impl Session {
    /// Creates a session without a connection.
    pub fn new(identity: SessionIdentity) -> Self {
        Self {
            sends: PendingSends::new(identity.done),
            room_outcomes: Vec::new(),
            inbox: Inbox::new(identity.positions.clone()),
            identity,
            phase: Phase::Down,
            deadline: 0,
            server: String::new(),
            node_id: NodeId::ZERO,
            cluster: ClusterId::default(),
            cluster_name: String::new(),
            generation: 0,
            challenge: Challenge::default(),
            features: ServerFeatures::empty(),
            via: None,
            is_restored: false,
            last_overdue: 0,
            cluster_to_save: None,
            user: UserId::default(),
            index: LogIndex::ZERO,
            log_entries: LogEntries::default(),
            redirects: 0,
            name_was_taken: false,
            password_as_given: false,
            factor: LoginFactor::default(),
            offer: None,
            was_live: false,
            cancelled_uploads: Vec::new(),
            holds: false,
            has_leader: false,
            cluster_state: ClusterState::default(),
            has_resumed_early: false,
            reads_invitations: false,
            is_newest_first: false,
            reads_public_rooms: false,
            asks_read_only: false,
            is_read_only: false,
            marks: Marks::default(),
            requests: Requests::default(),
            feeds: FeedTracker::default(),
            presence: PresenceTracker::default(),
            keepalive: Keepalive::new(0),
            pings: 0,
            out: VecDeque::new(),
        }
    }

    /// Messages continue at these positions instead of at the user's read markers. Only valid at
    /// the start.
    pub fn starting_at(mut self, positions: Option<StartPositions>) -> Self {
        if let Some(positions) = positions {
            self.inbox = Inbox::resuming(positions);
        }
        self
    }

    /// For a program that shows the latest messages and loads earlier ones on demand. Call it after
    /// [`Session::starting_at`].
    pub(super) const fn for_screen(mut self, is_for_screen: bool) -> Self {
        self.inbox.is_for_screen = is_for_screen;
        self
    }

    /// Records the log indices of messages in `entries`.
    pub(super) fn recording_into(mut self, entries: LogEntries) -> Self {
        self.log_entries = entries;
        self
    }

    /// Suggests this name for the device at the login.
    pub(super) fn naming_device(mut self, name: Option<String>) -> Self {
        self.feeds.device_name = name;
        self
    }

    /// See [`crate::StartOptions::factor`].
    pub fn with_factor(mut self, factor: LoginFactor) -> Self {
        self.factor = factor;
        self
    }

    /// See [`crate::StartOptions::watch_security`].
    pub(super) const fn watching_security(mut self, watches: bool) -> Self {
        self.feeds.wants_security = watches;
        self
    }

    /// See [`crate::StartOptions::read_invitations`].
    pub(super) const fn reading_invitations(mut self, reads: bool) -> Self {
        self.reads_invitations = reads;
        self
    }

    /// See [`crate::StartOptions::newest_first`].
    pub(super) const fn newest_first(mut self, is_on: bool) -> Self {
        self.is_newest_first = is_on;
        self
    }

    /// See [`crate::StartOptions::read_public_rooms`].
    pub(super) const fn reading_public_rooms(mut self, reads: bool) -> Self {
        self.reads_public_rooms = reads;
        self
    }

    /// Takes the next output.
    pub fn pop(&mut self) -> Option<Output> {
        self.out.pop_front()
    }

    /// True while messages flow.
    pub fn is_live(&self) -> bool {
        self.phase == Phase::Live
    }

    /// True while the server can commit messages. Messages written at other times stay on this
    /// device, where they can be withdrawn.
    pub fn takes_messages(&self) -> bool {
        self.is_live() && self.has_leader && !self.is_read_only
    }

    /// True if the server has said that the cluster accepts edits, deletions and reactions.
    pub const fn has_edits(&self) -> bool {
        self.features.contains(ServerFeatures::EDITS)
    }

    pub(crate) const fn has_paging(&self) -> bool {
        self.features.contains(ServerFeatures::PAGING)
    }

    pub(crate) const fn has_threads(&self) -> bool {
        self.features.contains(ServerFeatures::THREADS)
    }

    /// Sets whether messages are waiting that have no send number yet.
    pub const fn hold(&mut self, holds: bool) {
        self.holds = holds;
    }

    /// True if messages have flowed at any time.
    pub const fn has_been_live(&self) -> bool {
        self.was_live
    }

    pub fn user_name(&self) -> &str {
        &self.identity.account.name
    }

    /// Address (`host:port`) of the server.
    pub fn server(&self) -> &str {
        &self.server
    }

    /// True while there is a connection.
    pub fn is_up(&self) -> bool {
        self.phase != Phase::Down
    }

    /// True until the server has answered the hello.
    pub fn is_greeting(&self) -> bool {
        self.phase == Phase::Hello
    }

    /// Ends the client with an error that a retry would not fix.
    pub fn on_fatal_error(&mut self, error: ClientError) {
        self.out.push_back(Output::Failed(error));
    }

    /// Bytes of messages held back because earlier ones are missing.
    pub const fn held_bytes(&self) -> usize {
        self.inbox.early_bytes()
    }

    /// Sets the other cluster that relays the next connection; `None` for a direct one.
    pub fn set_relay(&mut self, via: Option<Via>) {
        self.via = via;
    }

    /// Requests a device certificate, if the server issues them.
    pub fn certify(&mut self, now: u64) {
        if self.features.contains(ServerFeatures::CERTIFIES) && self.identity.key.is_some() {
            self.requests.certify();
            self.pump(now);
        }
    }

    /// Starts the protocol on a new connection to `server` (`host:port`). With `no_redirect` the
    /// client asks to stay there, for example because a redirect led there.
    pub fn on_connected(&mut self, now: u64, server: String, no_redirect: bool) {
        self.on_hello_sent(now, server, no_redirect);
        self.out.push_back(Output::Send(Request::Hello(self.hello(no_redirect))));
    }

    /// Like [`Session::on_connected`], if the caller has sent [`Session::hello`] itself.
    pub(super) fn on_hello_sent(&mut self, now: u64, server: String, no_redirect: bool) {
        self.server = server;
        self.redirects = if no_redirect { self.redirects + 1 } else { 0 };
        self.keepalive = Keepalive::new(now);
        self.await_welcome(now);
    }

    /// Handles the loss of the connection.
    pub fn on_lost(&mut self) {
        self.phase = Phase::Down;
        self.sends.lost();
        self.inbox.lost();
        self.requests.lost();
        self.presence.lost();
    }

    /// Queues messages for sending, in order of their send numbers.
    pub fn queue(&mut self, now: u64, messages: Vec<Outgoing>) {
        for message in messages {
            self.sends.queue(message.clone());
            self.event(ClientEvent::Queued(as_shown(message)));
        }
        self.pump(now);
    }

    /// Sets the send number of the last overdue message, in response to [`Output::Restored`]. Such
    /// a message is not sent again unasked, so another one would get its number.
    pub(super) const fn set_last_overdue(&mut self, number: u64) {
        self.last_overdue = number;
    }

    /// Removes the messages from send number `first` on. Only valid while [`Output::Settle`] is
    /// handled, when this connection has not carried any message yet.
    pub(super) fn unqueue_from(&mut self, first: u64) {
        // The frames that follow `Settle` may contain them. The next tick sends the others again.
        self.out.retain(|output| !matches!(output, Output::Send(Request::Send { .. })));
        self.sends.unqueue_from(first);
    }

    /// Asks the server a question. The answer comes as [`Output::Answer`].
    pub fn ask(&mut self, now: u64, handle: u64, question: Question) {
        self.requests.ask(handle, question);
        self.pump(now);
    }

    /// Drops a question whose answer is no longer needed.
    pub fn forget(&mut self, handle: u64) {
        self.out.extend(self.requests.forget(handle).map(Output::Send));
    }

    /// Advances the user's own delivery and read markers.
    pub fn set_markers(&mut self, now: u64, id: ConversationId, markers: MarkerPair) {
        self.marks.set(id, markers);
        self.pump(now);
    }

    pub fn device(&self) -> DeviceId {
        self.identity.device
    }

    /// The user of the last login.
    pub const fn user(&self) -> UserId {
        self.user
    }

    /// Whether the run has send numbers of this device. Notes have those of another group.
    pub(super) fn has_sent(&self, run: &Run) -> bool {
        run.device == self.identity.device && run.is_from_device()
    }

    pub(super) const fn watch_people(&mut self) {
        self.feeds.wants_people = true;
    }

    /// Frees the space of an upload, as soon as a server can do that. If the request is lost, the
    /// upload expires.
    pub(super) fn cancel_upload(&mut self, upload: UploadId) {
        if self.cancelled_uploads.len() < limits::DEVICE_UPLOADS {
            self.cancelled_uploads.push(upload);
        }
        self.send_cancellations();
    }

    fn send_cancellations(&mut self) {
        if self.takes_messages() && self.features.contains(ServerFeatures::FILES) {
            let requests = self.cancelled_uploads.drain(..).map(Request::CancelUpload);
            self.out.extend(requests.map(Output::Send));
        }
    }

    /// `None` unless messages flow.
    pub(super) fn route(&self) -> Option<Route> {
        self.is_live().then(|| Route {
            has_pieces: self.features.contains(ServerFeatures::FILE_PIECES),
            round_trip_ms: self.keepalive.first_round_trip_ms(),
        })
    }

    /// Handles bytes that complete no frame: the server lives, and all answers wait behind them.
    pub(super) fn on_partial_frame(&mut self, now: u64) {
        self.keepalive.heard(now);
        self.requests.postpone_repeats(now);
    }

    /// Suspends the server timeout while the client is not reading from the socket.
    pub fn on_reading_paused(&mut self, now: u64) {
        self.keepalive.heard(now);
    }

    /// Sends pending markers at once, because the client ends.
    pub fn on_end(&mut self) {
        while self.phase == Phase::Live
            && let Some(marks) = self.marks.last()
        {
            self.out.push_back(Output::Send(Request::Mark(marks)));
        }
    }

    /// Handles everything that is due at the time `now`.
    pub fn on_tick(&mut self, now: u64) {
        match self.phase {
            Phase::Down => {}
            Phase::Live => {
                self.sends.tick(now);
                for missing in self.inbox.tick(now) {
                    self.requests.fetch(missing);
                }
                self.presence.tick(now);
                self.keep_alive(now);
                self.pump(now);
            }
            _ if now >= self.deadline => self.close(None, "the server does not answer"),
            _ => {}
        }
    }

    /// Time at which [`Session::on_tick`] has something to do.
    pub fn wake(&self) -> Option<u64> {
        match self.phase {
            Phase::Down => None,
            Phase::Live => {
                let waits = [
                    Some(self.keepalive.wake(self.outstanding())),
                    self.sends.wake(),
                    self.inbox.wake(),
                    self.marks.wake(),
                    self.requests.wake(),
                    self.presence.wake(),
                ];
                waits.into_iter().flatten().min()
            }
            _ => Some(self.deadline),
        }
    }

    fn outstanding(&self) -> bool {
        self.sends.is_waiting() || self.requests.is_waiting()
    }

    pub(super) fn can_repeat_requests(&self) -> bool {
        self.requests.are_short_reads()
    }

    /// The time of the server's last sign of life, if an answer is awaited.
    pub(super) fn heard_while_waiting(&self) -> Option<u64> {
        self.outstanding().then(|| self.keepalive.heard_at())
    }

    pub(super) const fn heard_at(&self) -> u64 {
        self.keepalive.heard_at()
    }

    pub(super) fn ping(&mut self) {
        self.pings += 1;
        self.out.push_back(Output::Send(Request::Ping(self.pings)));
    }

    fn keep_alive(&mut self, now: u64) {
        match self.keepalive.poll(now, self.outstanding()) {
            KeepaliveAction::Rest => {}
            KeepaliveAction::Ping => self.ping(),
            KeepaliveAction::Dead => self.close(None, "the server does not answer"),
        }
    }

    fn pump(&mut self, now: u64) {
        if self.phase != Phase::Live {
            return;
        }
        for (handle, refusal) in self.requests.drop_unknown(self.features) {
            self.out.push_back(Output::Answer(handle, Err(ClientError::Refused(refusal))));
        }
        let mut frames = self.sends.pump(now);
        frames.extend(self.marks.flush(now).map(Request::Mark));
        frames.extend(self.requests.pump(now));
        self.out.extend(frames.into_iter().map(Output::Send));
        self.send_presence();
        self.send_cancellations();
        self.out.extend(self.feeds.requests(self.features).into_iter().map(Output::Send));
    }

    /// Handles a message from the server.
    pub fn on_reply(&mut self, now: u64, message: Reply) {
        self.keepalive.heard(now);
        match (self.phase, message) {
            (Phase::Down, _) | (_, Reply::Pong(_)) => {}
            (_, Reply::GoAway { retry_after_ms, text }) => {
                self.close(Some(u64::from(retry_after_ms)), text);
            }
            (_, Reply::Cluster(state)) => self.on_cluster(state),
            (_, Reply::Features(features)) => self.features = features,
            (Phase::Hello, message) => self.on_greeting(now, message),
            (Phase::Login, message) => self.on_login_message(now, message),
            // Ignored until the conversations are known, because they define where messages begin.
            (Phase::Resuming, Reply::Ack(ack)) => self.room_outcomes.extend(ack.outcomes),
            (Phase::Resuming, Reply::Push { .. } | Reply::Skipped { .. }) => {}
            (_, message) => {
                self.on_live_message(now, message);
                self.pump(now);
            }
        }
    }

    fn on_redirect(&mut self, to: ServerAddress) {
        if self.redirects >= limits::REDIRECTS {
            return self.close(None, "too many redirects from server to server");
        }
        self.on_lost();
        self.out.push_back(Output::Redirect(to));
    }

    /// Forgets all positions after a recovery (new generation) or a restore (new cluster): other
    /// messages may now have the same sequence numbers.
    fn begin_again(&mut self, backup: bool, began_ms: u64) {
        self.index = LogIndex::ZERO;
        self.log_entries.clear();
        self.inbox = self.inbox.begin_again();
        self.marks = Marks::default();
        self.is_restored = true;
        self.feeds.is_outdated = true;
        self.out.push_back(Output::Restored { backup, began_ms });
    }

    /// The request for everything that this device lacks.
    fn resume(&self) -> Request {
        let have = self.inbox.resume_positions();
        let cursor = if self.was_live || !have.is_empty() {
            let positions = vec![Position::new(ONLY_GROUP, self.index)];
            Cursor { cluster: self.cluster, generation: self.generation, positions }
        } else {
            Cursor::default()
        };
        Request::Resume { cursor, have }
    }

    /// Drops the connection and schedules a retry.
    fn close(&mut self, retry_ms: Option<u64>, why: impl Into<String>) {
        self.on_lost();
        self.out.push_back(Output::Close { retry_ms, why: why.into() });
    }

    fn on_cluster(&mut self, state: ClusterState) {
        self.cluster_state = state;
        self.has_leader = state.leader.is_some() || state.voters == 0;
        if self.is_read_only && state.leader.is_some() {
            // The driver connects again at once, without waiting for the server to close.
            self.on_lost();
        }
        self.event(ClientEvent::Cluster(state));
    }

    fn event(&mut self, event: ClientEvent) {
        self.out.push_back(Output::Event(event));
    }

    /// The cluster of which a server without a leader may let this device read. A device that has
    /// learned of a restore needs a majority first, which says which of its messages are left.
    pub(super) fn readable_cluster(&self) -> Option<ClusterId> {
        let may_read = self.identity.token.is_some() && !self.is_restored;
        if may_read { self.identity.cluster } else { None }
    }

    /// Whether the cluster lets a new device ID replace an old one with the same key.
    pub(super) const fn recognizes_keys(&self) -> bool {
        self.features.contains(ServerFeatures::SECOND_FACTOR)
    }

    /// True while messages have no outcome.
    pub(super) fn has_unsent(&self) -> bool {
        self.holds || self.sends.is_waiting()
    }

    /// Switches to a new device identity and forgets everything about the previous cluster. Only
    /// valid before the session was live.
    pub fn replace_device(&mut self, device: DeviceId, key: Option<DeviceKey>) {
        if self.inbox.was_shown() {
            // The conversations shown before connecting belong to another cluster.
            self.event(ClientEvent::Restored {
                backup: false,
                began_ms: 0,
                positions: BTreeMap::new(),
            });
        }
        self.identity.device = device;
        self.identity.key = key;
        self.identity.token = None;
        self.identity.cluster = None;
        self.identity.generation = None;
        self.is_restored = false;
        self.feeds.is_outdated = true;
        self.cluster_to_save = None;
        self.sends = PendingSends::new(0);
        self.inbox = Inbox::new(BTreeMap::new());
        self.marks = Marks::default();
    }

    /// Like [`Session::replace_device`], but keeps the messages without an outcome.
    pub fn replace_device_keeping_messages(&mut self, device: DeviceId, key: Option<DeviceKey>) {
        let sends = self.sends.renumbered(0);
        self.replace_device(device, key);
        self.sends = sends;
        self.event(ClientEvent::Renumbered(self.sends.pending()));
    }
}
