//! One client's session, sans-IO: it turns frames, events and answers into outputs. It reads the
//! replicated state directly, and sends a query for everything that takes time.

mod account;
mod annotate;
mod audit;
mod audit_note;
mod backlog;
mod change_audit;
mod delivery;
mod describe;
mod details;
mod early_requests;
mod factor;
mod feeds;
mod files;
mod futile;
mod live;
mod login;
mod login_attempt;
mod outcomes;
mod output;
mod pairing;
mod password_link;
mod pending_sends;
mod phase;
mod pieces;
mod presence;
mod presence_feed;
mod preview;
mod push;
pub(super) mod queries;
mod read_only;
mod redirect;
mod room_list;
mod rooms;
mod search;
mod security;
mod send_window;
pub(super) mod services;
pub(super) mod signature;
mod skips;
mod subscriptions;
pub(super) mod task;
#[cfg(test)]
mod tests;
mod threads;
mod unanswered;
mod warnings;

pub(crate) use audit_note::AuditNote;
pub(crate) use output::Failure;
pub(crate) use output::{Output, PasswordChange, PeerKind, Query, QueryResult, Verified};

use super::cluster_clock::ClusterClock;
use super::hub::{Ending, SessionEvent, SessionEvents};
use super::presence::Presence;
use super::push::PushConfig;
use super::read_limit::ReadLimit;
use super::state_reader::StateReader;
use bytes::Bytes;
use pending_sends::unplaced;
use phase::{PendingChange, Phase};
use presence_feed::PresenceFeed;
use rustchat_chat::command::Command;
use rustchat_chat::event::Event;
use rustchat_chat::ids::{ChangeId, ClusterId, LogIndex, NodeId, ONLY_GROUP, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_raft::SubmitError;
use rustchat_wire::client::{for_older_client, with_older_refusals};
use rustchat_wire::message::{
    ClientFeatures, ClusterState, OutcomeRun, Reply, Request, ServerAddress, ServerFeatures,
};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use subscriptions::Feeds;
use tokio::time::Instant;

/// Delay before a rejected client retries, in milliseconds.
const RETRY_AFTER_MS: u32 = 300;
/// Delay before the next submission after Raft rejected one.
const SUBMIT_PAUSE: Duration = Duration::from_millis(100);

/// The data that all sessions of a server share.
#[derive(Clone, Debug)]
pub(crate) struct SessionContext {
    pub cluster_name: String,
    pub node_id: NodeId,
    pub servers: Vec<ServerAddress>,
    /// Feature flags of the welcome.
    pub features: ServerFeatures,
    pub state: StateReader,
    pub presence: Presence,
    pub read_limit: ReadLimit,
    pub push: PushConfig,
    pub clock: ClusterClock,
}

/// How a client has reached this server. Only the client port serves other purposes than chat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Entrance {
    ClientPort,
    Web,
    /// Another cluster relays the client, which must be a device of this user.
    RelayedFor(UserId),
}

#[derive(Debug)]
pub(crate) struct Session {
    context: Arc<SessionContext>,
    /// Random and secret. Everything random that the session sends is derived from it.
    seed: [u8; 32],
    /// How many IDs were derived from the seed.
    derived_ids: u64,
    phase: Phase,
    entrance: Entrance,
    cluster: ClusterState,
    /// Number of unanswered requests. `changes` has those that wait for the log.
    requests: usize,
    changes: BTreeMap<ChangeId, PendingChange>,
    client_features: ClientFeatures,
    /// The login was no log entry, and nothing else of this session becomes one.
    is_read_only: bool,
    /// When to check whether the state may still be read; `None` while there is a leader.
    read_limit_at: Option<Instant>,
    /// The name in the login that is in progress.
    claimed_name: Option<UserName>,
    audit_notes: Vec<AuditNote>,
    /// Feature flags last sent to the client.
    sent_features: ServerFeatures,
    /// The cluster's ID and generation in the welcome.
    welcome_identity: Option<(ClusterId, u64)>,
    presence: PresenceFeed,
    feeds: Feeds,
    pieces: pieces::Pieces,
    /// Messages pushed since [`Session::take_pushed`].
    pushed: u64,
    /// Deadline of the login.
    deadline: Instant,
    has_sent_password: bool,
    /// `None` before the first attempt to log in.
    early_requests: Option<VecDeque<Request>>,
    out: Vec<Output>,
}

impl Session {
    /// A session for a new connection. `seed` must be random.
    pub(crate) fn new(
        context: Arc<SessionContext>,
        cluster: ClusterState,
        seed: [u8; 32],
        now: Instant,
    ) -> Self {
        Self {
            context,
            seed,
            derived_ids: 0,
            phase: Phase::Hello,
            entrance: Entrance::ClientPort,
            cluster,
            requests: 0,
            pieces: pieces::Pieces::default(),
            changes: BTreeMap::new(),
            client_features: ClientFeatures::empty(),
            is_read_only: false,
            read_limit_at: None,
            claimed_name: None,
            audit_notes: Vec::new(),
            sent_features: ServerFeatures::empty(),
            welcome_identity: None,
            presence: PresenceFeed::new(now),
            feeds: Feeds::default(),
            pushed: 0,
            deadline: now + limits::LOGIN_TIME,
            has_sent_password: false,
            early_requests: None,
            out: Vec::new(),
        }
    }

    pub(crate) fn through(self, entrance: Entrance) -> Self {
        Self { entrance, ..self }
    }

    const fn relayed_for(&self) -> Option<UserId> {
        match self.entrance {
            Entrance::RelayedFor(user) => Some(user),
            Entrance::ClientPort | Entrance::Web => None,
        }
    }

    const fn knows(&self, feature: ClientFeatures) -> bool {
        self.client_features.contains(feature)
    }

    /// Takes what the driver must do. Call it after every input.
    pub(crate) fn outputs(&mut self) -> Vec<Output> {
        self.drop_writes();
        std::mem::take(&mut self.out)
    }

    /// Whether the client is logged in.
    pub(crate) fn is_logged_in(&self) -> bool {
        self.phase.account().is_some()
    }

    #[cfg(test)]
    pub(crate) fn is_closed(&self) -> bool {
        matches!(self.phase, Phase::Closed)
    }

    /// Whether everything known was pushed.
    pub(crate) fn is_caught_up(&self) -> bool {
        matches!(&self.phase, Phase::Live(live) if live.delivery.is_caught_up())
    }

    /// The same, apart from messages whose holders do not answer.
    pub(crate) fn has_pushed_reachable(&self) -> bool {
        matches!(&self.phase, Phase::Live(live) if live.delivery.has_pushed_reachable())
    }

    /// Whether everything known was pushed and acknowledged.
    #[cfg(test)]
    pub(crate) fn is_idle(&self) -> bool {
        match &self.phase {
            Phase::Live(live) => live.sends.is_idle() && live.delivery.is_caught_up(),
            _ => false,
        }
    }

    /// Takes the number of messages pushed since the last call.
    pub(crate) const fn take_pushed(&mut self) -> u64 {
        std::mem::replace(&mut self.pushed, 0)
    }

    /// Bytes of message bodies that wait to be committed.
    pub(crate) fn pending_bytes(&self) -> usize {
        match &self.phase {
            Phase::Live(live) => live.sends.bytes(),
            _ => 0,
        }
    }

    /// Handles a message from the client.
    pub(crate) fn on_frame(&mut self, message: Request, now: Instant) {
        if let Request::Ping(token) = message {
            self.send(Reply::Pong(token));
            if matches!(self.phase, Phase::Live(_)) {
                self.send_features();
                self.confirm_security_warnings();
            }
            return;
        }
        if let Some(message) = self.hold_if_early(message) {
            self.on_request(message, now);
        }
    }

    fn on_request(&mut self, message: Request, now: Instant) {
        let account = match &self.phase {
            Phase::Closed => return,
            Phase::Hello
            | Phase::Locating { .. }
            | Phase::Login { .. }
            | Phase::Authenticated(_) => return self.on_login_message(message, now),
            Phase::Waiting { account, .. } | Phase::Starting { account, .. } => *account,
            Phase::Live(live) => live.account,
        };
        self.send_features();
        self.on_live_message(account, message, now);
    }

    /// Handles the answer to a query.
    pub(crate) fn on_answer(&mut self, answer: QueryResult, now: Instant) {
        match answer {
            QueryResult::Destination(destination, address) => {
                self.on_destination(destination, address, now)
            }
            QueryResult::Message(message) => self.send_encoded(message),
            QueryResult::Hashed(result) => self.on_hashed(result, now),
            QueryResult::Verified(result) => self.on_verified(result, now),
            QueryResult::Barrier(result) => self.on_barrier(result, now),
            QueryResult::Applied(true) => self.on_caught_up(),
            QueryResult::Applied(false) => {
                self.close_with("this server is behind: try another one")
            }
            QueryResult::Page(conversation, result) => self.on_page(conversation, result, now),
            QueryResult::UnansweredReports(Some(push)) => self.send_encoded(push),
            QueryResult::UnansweredReports(None) => {}
            QueryResult::Outcomes(result) => self.on_outcomes(result, now),
            QueryResult::Futile(result) => self.on_futile(result, now),
            QueryResult::NewPassword { request, keep_devices, result } => {
                self.on_new_password(request, keep_devices, result, now);
            }
            QueryResult::FactorPassword { request, command, result } => {
                self.on_factor_password(request, *command, result, now);
            }
            QueryResult::NoHolder { request } => {
                self.requests = self.requests.saturating_sub(1);
                let refusal = Refusal::HistoryUnavailable;
                self.refuse(request, refusal, refusal.to_string());
            }
            QueryResult::Request(message) => {
                self.requests = self.requests.saturating_sub(1);
                self.send_encoded(message);
            }
        }
    }

    /// Handles the events of an applied entry.
    pub(crate) fn on_events(&mut self, delivery: SessionEvents, now: Instant) {
        for event in delivery.events {
            match event {
                SessionEvent::Posted(posted) => {
                    let messages = posted.last_seq.next().since(posted.first_seq);
                    let push =
                        self.phase.delivery().and_then(|delivery| delivery.on_posted(posted));
                    self.send_skips();
                    if let Some(push) = push {
                        self.pushed += messages;
                        self.send_encoded(push);
                    }
                }
                SessionEvent::Event(event) => self.on_event(event, delivery.index, now),
            }
        }
        self.send_marks();
        self.pump(now);
    }

    fn on_event(&mut self, event: Event, index: LogIndex, now: Instant) {
        match event {
            Event::Attached { session, user, epoch, .. } => self.on_attached(session, user, epoch),
            Event::DeviceRefused { session, refusal, .. } => {
                self.on_device_refused(session, refusal);
            }
            Event::Outcome { first_number, count, outcome, .. } => {
                let count = u32::try_from(count).unwrap_or(u32::MAX);
                if let Phase::Live(live) = &mut self.phase {
                    live.sends.on_outcome(OutcomeRun { first_number, count, outcome }, index, now);
                }
            }
            Event::Repeated { first_number, count, .. } => {
                if let Phase::Live(live) = &mut self.phase {
                    live.sends.on_state((first_number + count).saturating_sub(1), index, now);
                }
            }
            Event::Answered { first_number, count, outcome, .. } => {
                let count = u32::try_from(count).unwrap_or(u32::MAX);
                // Acknowledge their acceptance first.
                self.pump(now);
                self.send_unplaced(vec![OutcomeRun { first_number, count, outcome }], index);
            }
            Event::Expected { next, .. } => self.on_expected(next, index, now),
            Event::Opened { conversation } => self.on_opened(conversation),
            Event::Truncated { conversation } => self.describe_again(conversation),
            Event::Renamed(rename) => self.on_renamed(rename.user),
            Event::Marked { conversation, user, delivered, read } => {
                if let Some(delivery) = self.phase.delivery() {
                    delivery.on_marked(conversation, user, delivered, read);
                }
            }
            Event::Changed { change, result, .. } => self.on_changed(change, result),
            Event::RoomChanged { room } => self.on_room_changed(room, None),
            Event::RoleChanged { room, user } => self.on_room_changed(room, Some(user)),
            Event::DetailsChanged { conversation, .. } => {
                self.on_details_changed(conversation, now)
            }
            Event::PersonChanged { user } => self.on_person_changed(user),
            Event::SecurityChanged { .. } => self.send_security(),
            Event::AllIgnored { .. } => self.warn_of_ignored_all(),
            Event::UrgentIgnored { why, .. } => self.warn_of_ignored_urgent(why),
            Event::PagingWarning { ref warning, .. } => self.warn_about_paging(warning),
            Event::Unnotified { conversation, names, .. } => {
                self.warn_of_unnotified(conversation, &names)
            }
            // Only IRC clients are told of these.
            Event::ReadTime { .. } | Event::ProfileChanged { .. } => {}
            // The hub has handled it already.
            Event::Revoked { .. }
            | Event::Founded
            | Event::Posted { .. }
            | Event::Linked { .. } => {}
        }
    }

    /// Catches up from the state after events were dropped.
    pub(crate) fn on_behind(&mut self, now: Instant) {
        self.check_login();
        self.check_changes();
        self.check_epoch();
        if let Phase::Live(live) = &mut self.phase {
            let device = live.account.device;
            let (last, unplaced, applied) = self.context.state.read(|r| {
                let sent = r.state.sent(device, ONLY_GROUP);
                let unplaced = sent.map_or_else(Vec::new, |sent| unplaced(sent, 0, u64::MAX));
                (sent.map_or(0, |sent| sent.last_number), unplaced, r.applied)
            });
            live.sends.on_state(last, applied, now);
            self.send_unplaced(unplaced, applied);
        }
        if let Some(delivery) = self.phase.delivery() {
            delivery.catch_up();
        }
        self.scan_directory();
        self.send_security();
        self.pump(now);
    }

    /// Handles a change of the leader or quorum.
    pub(crate) fn on_cluster(&mut self, cluster: ClusterState, now: Instant) {
        let before = std::mem::replace(&mut self.cluster, cluster);
        if before == cluster || matches!(self.phase, Phase::Hello | Phase::Closed) {
            return;
        }
        self.send(Reply::Cluster(cluster));
        self.follow_leader(now);
        let is_new = (before.leader, before.term) != (cluster.leader, cluster.term);
        if cluster.leader.is_some() && (is_new || cluster.live > before.live) {
            // Commands are lost if the old leader had not committed them, or if a connection broke.
            if let Phase::Live(live) = &mut self.phase {
                live.paused_until = None;
                live.sends.resubmit_all();
            }
            self.submit_login_at(now);
            self.submit_login(now);
            self.submit_changes_at(now);
            self.submit_changes(now);
        }
        self.pump(now);
    }

    /// Handles a command that Raft rejected.
    pub(crate) fn on_submit_failed(&mut self, command: &Command, error: SubmitError, now: Instant) {
        match (command, error) {
            (_, SubmitError::Stopped) => self.close_with("this server is stopping"),
            (Command::Send(send), SubmitError::Busy) => {
                if let Phase::Live(live) = &mut self.phase {
                    live.sends.drop_from(send.first_number);
                }
                self.send(Reply::Busy { retry_after_ms: RETRY_AFTER_MS });
            }
            (Command::Send(send), SubmitError::NoLeader) => {
                if let Phase::Live(live) = &mut self.phase {
                    live.paused_until = Some(now + SUBMIT_PAUSE);
                    live.sends.resubmit_from(send.first_number);
                }
            }
            _ => {
                self.submit_login_at(now + SUBMIT_PAUSE);
                self.submit_changes_at(now + SUBMIT_PAUSE);
            }
        }
    }

    /// Handles timers.
    pub(crate) fn on_tick(&mut self, now: Instant) {
        if self.login_deadline().is_some_and(|at| now >= at) {
            self.close_with("the login took too long");
            return;
        }
        if self.read_limit_at.is_some_and(|at| now >= at) && self.check_read_limit(now).is_err() {
            return;
        }
        self.check_login();
        self.submit_login(now);
        self.submit_changes(now);
        if let Phase::Live(live) = &mut self.phase {
            if live.read_again.take_if(|at| now >= *at).is_some() {
                live.delivery.retry();
            }
            if live.ask_holders_again.take_if(|at| now >= *at).is_some() {
                live.delivery.retry_unreachable();
            }
        }
        self.send_presence(now);
        self.send_due_details(now);
        self.pump(now);
    }

    /// When [`Session::on_tick`] must be called next.
    pub(crate) fn next_tick(&self) -> Option<Instant> {
        let live = match &self.phase {
            Phase::Live(live) => live.next_tick(),
            _ => None,
        };
        let presence = self.presence_tick();
        [self.login_deadline(), self.login_tick(), self.changes_tick(), presence, live]
            .into_iter()
            .flatten()
            .chain(self.read_limit_at)
            .chain(self.details_tick())
            .min()
    }

    /// The time by which the client must have logged in and resumed, if it has not.
    fn login_deadline(&self) -> Option<Instant> {
        let in_time = matches!(self.phase, Phase::Starting { .. } | Phase::Live(_) | Phase::Closed);
        (!in_time).then_some(self.deadline)
    }

    pub(crate) fn on_shutdown(&mut self) {
        self.close_with("this server is stopping");
    }

    /// Ends the session if the state shows a newer login of the device, or that it was revoked.
    fn check_epoch(&mut self) {
        let Some(own) = self.phase.account() else { return };
        let device = self.context.state.read(|r| {
            r.state.device(own.device).map(|device| (device.row.epoch, device.row.revoked))
        });
        match device {
            Some((epoch, false)) if epoch == own.epoch => {}
            Some((_, false)) => self.on_replaced(),
            // If the device is unknown, the state is that of another cluster.
            Some((_, true)) | None => self.on_revoked(),
        }
    }

    pub(crate) fn on_ending(&mut self, why: Ending) {
        match why {
            Ending::Revoked => self.on_revoked(),
            Ending::Replaced => self.on_replaced(),
            Ending::MissedRename => {
                let text = "nicks have changed while this connection was behind: reconnect, and \
                            check who has a nick before you write to it";
                self.end(Reply::GoAway { retry_after_ms: 0, text: text.to_owned() });
            }
        }
    }

    fn on_revoked(&mut self) {
        // The client may have requested the revocation itself, and gets its answer first.
        self.check_changes();
        let text = "this device was logged out".to_owned();
        self.end(Reply::SessionRefused { refusal: Refusal::UnknownDevice, text });
    }

    /// Derives random bytes from the seed, different ones each time.
    fn unique(&mut self) -> [u8; 16] {
        self.derived_ids += 1;
        let hash = blake3::keyed_hash(&self.seed, &self.derived_ids.to_be_bytes());
        let mut id = [0; 16];
        id.iter_mut().zip(hash.as_bytes()).for_each(|(to, from)| *to = *from);
        id
    }

    /// Ends the session, because a newer connection of the device has replaced it.
    fn on_replaced(&mut self) {
        let text = "this device has connected again".to_owned();
        // The delay keeps two copies of a device from replacing each other all the time.
        let retry_after_ms = if self.is_overtaken_by_commit() { 0 } else { 10_000 };
        self.end(Reply::GoAway { retry_after_ms, text });
    }

    /// Ends the session, because its user has too many on this server.
    pub(crate) fn on_too_many(&mut self) {
        let text = format!("this account has {} connections here already", limits::USER_SESSIONS);
        self.end(Reply::GoAway { retry_after_ms: 10_000, text });
    }

    fn send(&mut self, message: Reply) {
        let message = with_older_refusals(message, self.client_features);
        self.out.push(Output::Send(message));
    }

    /// Sends an encoded push or answer.
    fn send_encoded(&mut self, message: Bytes) {
        let message =
            if self.knows(ClientFeatures::EDITS) { message } else { for_older_client(message) };
        self.out.push(Output::Encoded(message));
    }

    fn ask(&mut self, query: Query) {
        self.out.push(Output::Ask(query));
    }

    fn refuse(&mut self, request: u32, refusal: Refusal, text: impl Into<String>) {
        let text = self.explain(refusal, text.into());
        self.send(Reply::RequestRefused { request, refusal, text });
    }

    /// Refuses a message that breaks the protocol, and closes the connection.
    fn reject(&mut self, text: &str) {
        self.end(Reply::SessionRefused { refusal: Refusal::Protocol, text: text.to_owned() });
    }

    fn reject_unexpected(&mut self) {
        self.reject("this message is not allowed at this point");
    }

    fn close_with(&mut self, text: &str) {
        self.end(Reply::GoAway { retry_after_ms: RETRY_AFTER_MS, text: text.to_owned() });
    }

    fn end(&mut self, last: Reply) {
        if matches!(self.phase, Phase::Closed) {
            return;
        }
        self.send(last);
        self.out.push(Output::Close);
        self.phase = Phase::Closed;
    }
}
