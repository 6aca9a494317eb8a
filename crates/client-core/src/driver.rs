//! Runs a client: connects the session, which does no I/O, to sockets, timers, files and the event
//! channel.

use super::backoff::Backoff;
use super::connecting::{LinkEvent, LinkState};
use super::device::LastCluster;
use super::event_queue::EventQueue;
use super::guest_access::lacks_certificate;
use super::move_timers::{NearChecks, Silence};
use super::outbox::{RoomOutcome, log_failure};
use super::presence::PresenceRequests;
use super::reachability::Reachability;
use super::server_finder::{ServerFinder, Survivor, address};
use super::server_selector::ServerSelector;
use super::session::{self, Output, RoomOutcomes, Session, SessionIdentity};
use super::shared::{AnswerSender, ClientShared, OwnServer, PendingQuestion};
use super::sites::{Alternative, Standby};
use super::timer::until;
use super::{ClientConfig, ClientError, ClientEvent, Connection, StartOptions};
use bytes::Bytes;
use futures::future::BoxFuture;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::Seq;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::MarkerPair;
use rustchat_net::connection::{Arrival, ConnError};
use rustchat_net::dial::{Conn, Patience};
use rustchat_net::security::Security;
use rustchat_net::tls::{Fingerprint, KeyChanged};
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::message::{OutcomeRun, Request};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::io::ErrorKind::{ConnectionRefused, ConnectionReset, UnexpectedEof};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;

mod fallback;
mod found;
mod guest_access;
mod leader_search;
mod near;
mod outage;
mod reconnect;

/// Frames handled in a row before other events get their turn.
const FRAMES_AT_ONCE: usize = 32;
/// Delay between a write to the outbox and its sync.
const SYNC_AFTER: Duration = Duration::from_millis(100);
/// Time limit for sending the last frames on close.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// The task of a running client.
pub(super) struct Driver<E> {
    shared: Arc<ClientShared>,
    session: Session,
    options: StartOptions,
    /// Changes of the waiting messages that are not reported yet.
    waiting_changes: watch::Receiver<u64>,
    finder: ServerFinder,
    state_dir: Option<PathBuf>,
    link: LinkState,
    /// The key that the server must prove.
    security: Security,
    /// Key of the connected cluster.
    authority: Option<Fingerprint>,
    /// The connection leads to another cluster, which relays it to the user's home cluster.
    guest_pending: bool,
    events: EventQueue<E>,
    questions: mpsc::Receiver<PendingQuestion>,
    replies: BTreeMap<u64, AnswerSender>,
    asked: u64,
    backoff: Backoff,
    /// Selects a server without a search.
    selector: ServerSelector,
    leader_search: leader_search::LeaderSearch,
    nearness: Nearness,
    fallback: Fallback,
    outage: OutageReading,
    /// Which addresses of the servers work from here.
    reachability: Reachability,
    /// Why the client waits, whatever other servers say until the next search: another cluster
    /// answers in place of the known one, or a server without a leader does not let it read.
    lasting_reason: Option<String>,
    begin: Instant,
    sync_at: Option<Instant>,
    syncing: Option<JoinHandle<io::Result<()>>>,
}

/// The search for a server that lets the client read without a leader.
#[derive(Debug, Default)]
struct OutageReading {
    /// The search was repeated with more servers since the client last waited.
    has_widened: bool,
    /// The servers that are asked before the client waits, the most recent state first.
    untried: VecDeque<Survivor>,
    /// The last warning since the client was connected.
    warned: String,
}

/// The search for a near server, and for a better one than the present.
#[derive(Default)]
struct Nearness {
    has_measured: bool,
    /// Until the first login: the untried ones of several servers that are nearer than the rest.
    near: Vec<String>,
    checks: NearChecks,
    silence: Silence,
    search: Option<BoxFuture<'static, Alternative>>,
    /// The last search was started because the server is silent.
    is_suspicious: bool,
}

/// The search for another server while a connection attempt makes no progress.
#[derive(Default)]
struct Fallback {
    /// The server of that attempt, and whether it has welcomed the client.
    attempt: Option<(String, bool)>,
    search: Option<BoxFuture<'static, Option<Standby>>>,
    ping_at: Option<u64>,
    pinged_at: Option<u64>,
    /// The time of the ping before the last one.
    overdue_ping: Option<u64>,
}

impl<E> Driver<E> {
    pub(super) fn new(
        config: ClientConfig,
        options: &StartOptions,
        shared: Arc<ClientShared>,
        finder: ServerFinder,
        events: EventQueue<E>,
        questions: mpsc::Receiver<PendingQuestion>,
    ) -> Self {
        let device = shared.device();
        let identity = SessionIdentity {
            account: config.account,
            device: device.id,
            token: device.token.clone(),
            key: device.key.clone(),
            cluster: device.cluster,
            generation: device.generation,
            done: shared.queue().outbox().done(),
            positions: device.with_read_elsewhere(device.positions.clone()),
        };
        drop(device);
        let mut waiting_changes = shared.queue().changes();
        waiting_changes.mark_changed();
        Self {
            session: Session::new(identity)
                .starting_at(shared.take_start_positions())
                .for_screen(shared.recent.is_some())
                .recording_into(shared.log_entries.clone())
                .newest_first(options.is_newest_first)
                .reading_public_rooms(options.reads_public_rooms)
                .reading_invitations(options.reads_invitations)
                .with_factor(options.factor.clone())
                .watching_security(options.watches_security)
                .naming_device(options.device_name.clone()),
            options: options.clone(),
            waiting_changes,
            shared,
            security: finder.finding.security,
            authority: None,
            guest_pending: false,
            finder,
            state_dir: config.state_dir,
            link: LinkState::Waiting(Instant::now()),
            events,
            questions,
            replies: BTreeMap::new(),
            asked: 0,
            backoff: Backoff::default(),
            selector: ServerSelector::default(),
            leader_search: leader_search::LeaderSearch::default(),
            nearness: Nearness::default(),
            fallback: Fallback::default(),
            outage: OutageReading::default(),
            reachability: Reachability::default(),
            lasting_reason: None,
            begin: Instant::now(),
            sync_at: None,
            syncing: None,
        }
    }

    /// Runs until the program closes the client or an error is final.
    pub(super) async fn run(mut self) {
        let failed = loop {
            if let Err(why) = self.step().await {
                break why;
            }
            if self.shared.stop.is_cancelled() {
                break ClientError::Closed;
            }
        };
        self.end(failed).await;
    }

    /// Does all pending work, then waits for the next event.
    async fn step(&mut self) -> Result<(), ClientError> {
        self.absorb();
        self.tick()?;
        self.act()?;
        self.report_presence();
        self.shared.release_files(&mut self.session);
        self.deliver_events();
        self.look_around();
        self.ping_during_login();
        // There may be new delivery markers or a ping to send.
        self.act()?;
        self.watch_attempt();
        self.start_sync();
        let read = self.events.has_capacity();
        if !read {
            self.session.on_reading_paused(self.now());
        }
        let shared = self.shared.clone();
        let wakes = [
            self.session.wake(),
            self.nearness.checks.wake(),
            self.nearness.silence.wake(),
            self.fallback.ping_at,
        ];
        let wake =
            wakes.into_iter().flatten().min().map(|ms| self.begin + Duration::from_millis(ms));
        let sync_at = self.sync_at;
        let has_messages =
            !self.session.takes_messages() && shared.queue().outbox().unfinished() > 0;
        // A login, too, waits in vain at a server without a leader.
        let is_welcomed = self.session.is_up() && !self.session.is_greeting();
        tokio::select! {
            step = self.link.step(read) => self.on_step(step),
            found = self.leader_search.find(&self.finder, has_messages), if is_welcomed => {
                self.on_better(found);
            }
            () = shared.stop.cancelled() => {}
            found = self.nearness.alternative() => self.on_alternative(found),
            found = self.fallback.found() => self.on_fallback(found),
            () = shared.wake.notified() => {}
            Some(asked) = self.questions.recv() => self.on_asked(asked),
            () = self.events.progress() => {}
            () = until(wake) => {}
            () = until(sync_at), if self.syncing.is_none() => {}
            result = synced(&mut self.syncing) => {
                self.syncing = None;
                return result.map_err(outbox_failed);
            }
        }
        Ok(())
    }

    /// Handles the session's deadlines. Without TLS, a stalled address shows only here: it accepts
    /// the connection, and does not answer the hello.
    fn tick(&mut self) -> Result<(), ClientError> {
        let was_greeting = self.session.is_greeting();
        self.session.on_tick(self.now());
        if was_greeting
            && !self.session.is_up()
            && let Some(referrer) = self.reachability.stayed_silent()
        {
            self.act()?;
            self.dial(referrer, true);
        }
        Ok(())
    }

    fn now(&self) -> u64 {
        u64::try_from(self.begin.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Takes messages, markers and other requests from the shared state, and drops questions whose
    /// answers are no longer needed.
    fn absorb(&mut self) {
        self.shared.line.set_route(self.session.route());
        let gone: Vec<u64> =
            self.replies.iter().filter(|(_, r)| r.is_closed()).map(|(id, _)| *id).collect();
        for id in gone {
            self.replies.remove(&id);
            self.session.forget(id);
        }
        let now = self.now();
        let fresh = self.shared.take_messages(&mut self.session);
        if !fresh.is_empty() {
            self.sync_at.get_or_insert_with(|| Instant::now() + SYNC_AFTER);
            self.session.queue(now, fresh);
        }
        for (id, markers) in self.shared.take_marks() {
            self.session.set_markers(now, id, markers);
        }
        let PresenceRequests { settings, writing } = self.shared.take_presence_requests();
        if let Some(settings) = settings {
            self.session.set_presence(settings);
        }
        if let Some(conversation) = writing {
            self.session.on_writing(now, conversation);
        }
        if self.shared.wants_people.load(Ordering::Relaxed) {
            self.session.watch_people();
        }
        if self.shared.reconnect.swap(false, Ordering::Relaxed) {
            self.session.on_lost();
            self.backoff.reset();
            self.find();
        }
    }

    fn on_asked(&mut self, asked: PendingQuestion) {
        if asked.answer.is_closed() {
            return;
        }
        self.asked += 1;
        self.replies.insert(self.asked, asked.answer);
        self.session.ask(self.now(), self.asked, asked.question);
    }

    fn on_step(&mut self, step: LinkEvent) {
        match step {
            LinkEvent::Waited => self.retry_now(),
            LinkEvent::Found(Ok(found)) => self.on_found(found, None),
            LinkEvent::Found(Err(lost)) => self.on_no_leader(lost),
            LinkEvent::Measured { leader, nearest } => self.on_measured(leader, nearest),
            LinkEvent::Dialled { to, no_redirect, conn: Ok(conn) } => {
                self.on_dialled(to, no_redirect, conn)
            }
            LinkEvent::Dialled { to, no_redirect, conn: Err(why) } => {
                self.on_not_dialled(to, no_redirect, &why)
            }
            LinkEvent::Visited { to, no_redirect, relayed } => {
                self.on_guest_answer(to, no_redirect, relayed)
            }
            LinkEvent::Read(Ok(Arrival::Frame(frame))) => self.on_frames(frame),
            LinkEvent::Read(Ok(Arrival::Partial)) => {
                self.session.on_partial_frame(self.now());
                self.shared.line.on_partial_frame();
            }
            LinkEvent::Read(Ok(Arrival::End)) => {
                self.cut("the server closed the connection".into())
            }
            LinkEvent::Read(Err(why)) => self.cut(why.to_string()),
            LinkEvent::Wrote(Ok(_)) => {}
            LinkEvent::Wrote(Err(why)) => self.lost(why.to_string()),
        }
    }

    /// Checks the server's key before anything is sent.
    fn on_dialled(&mut self, to: String, no_redirect: bool, conn: Conn) {
        self.reachability.connected(&to, no_redirect);
        self.authority = conn.authority;
        // Redirects must lead to a server of the same cluster.
        self.security = self.security.expecting(conn.authority);
        match conn.authority {
            Some(key) if !self.is_trusted(key, &to) => {
                let error = ClientError::NewCluster { server: to, key };
                // A client that was connected before keeps trying if an unknown cluster answers.
                match self.guest_pending && self.session.has_been_live() {
                    true => self.wait(None, error.to_string()),
                    false => self.session.on_fatal_error(error),
                }
            }
            _ if self.guest_pending => self.connect_as_guest(to, no_redirect, conn),
            _ => {
                self.session.set_relay(None);
                self.link = LinkState::Up(Box::new(conn));
                self.session.on_connected(self.now(), to, no_redirect);
            }
        }
    }

    /// Handles a failed connection. If the server shows another key than the named or remembered
    /// one, the client ends so that the user notices, unless it was connected before.
    fn on_not_dialled(&mut self, to: String, no_redirect: bool, why: &io::Error) {
        if let Some(back) = self.reachability.failed(&to) {
            return self.dial(back, true);
        }
        match KeyChanged::of(why) {
            Some(KeyChanged { expected, found })
                if !self.session.has_been_live() && self.is_named(expected) =>
            {
                self.session.on_fatal_error(ClientError::KeyChanged {
                    server: to,
                    expected,
                    found,
                });
            }
            _ => {
                if let Some(referrer) = self.reachability.take_referrer() {
                    return self.dial(referrer, true);
                }
                match why.kind() {
                    // This costs no server anything, so it is no reason to wait.
                    ConnectionRefused if self.selector.tries_lost() => return self.retry_now(),
                    io::ErrorKind::TimedOut => self.selector.failed(),
                    // Closed right after the connection was accepted: the server is most likely
                    // full.
                    UnexpectedEof | ConnectionReset => {
                        self.on_server_full();
                        if self.backoff.queues_again(self.now()) {
                            return self.dial_with(to, no_redirect, Patience::Long);
                        }
                    }
                    _ => self.selector.set_all_up(false),
                }
                self.wait(None, format!("{to}: {why}"));
            }
        }
    }

    fn is_named(&self, key: Fingerprint) -> bool {
        self.finder.finding.security.expected == Some(key) || self.finder.pins.has(key)
    }

    /// True if the key was named or remembered, the server runs on this machine, or the user
    /// accepts new keys.
    fn is_trusted(&self, key: Fingerprint, server: &str) -> bool {
        let given = self.finder.finding.security;
        let named = self.is_named(key);
        let (host, _) = server.rsplit_once(':').unwrap_or((server, ""));
        let host = host.trim_start_matches('[').trim_end_matches(']');
        let here = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        named || given.trust_new || here
    }

    /// Handles a frame and those already received after it.
    fn on_frames(&mut self, frame: Bytes) {
        let now = self.now();
        let mut next = Some(frame);
        let mut left = FRAMES_AT_ONCE;
        while let Some(frame) = next.take() {
            match decode_reply(frame) {
                Ok(reply) => self.session.on_reply(now, reply),
                Err(why) => return self.lost(why.to_string()),
            }
            left -= 1;
            let buffered = match self.link.conn() {
                Some(conn) if left > 0 && self.session.is_up() => conn.reader.buffered(),
                _ => Ok(None),
            };
            match buffered {
                Ok(frame) => next = frame,
                Err(why) => return self.lost(why.to_string()),
            }
        }
    }

    /// Carries out the session's outputs.
    fn act(&mut self) -> Result<(), ClientError> {
        if self.session.is_live() {
            self.shared.has_paging.store(self.session.has_paging(), Ordering::Relaxed);
            self.shared.has_threads.store(self.session.has_threads(), Ordering::Relaxed);
        }
        while let Some(output) = self.session.pop() {
            match output {
                Output::Send(mut request) => {
                    if let Request::Send { runs, .. } = &mut request
                        && self.options.reports_delays
                        && self.session.has_threads()
                    {
                        // By the wall clock: the session's clock stops while the machine sleeps.
                        self.shared.queue().outbox().add_delays(runs, rustchat_os::clock::now_ms());
                    }
                    if let Some(conn) = self.link.conn() {
                        conn.writer.push(&encode_request(&request));
                    }
                }
                Output::Event(event) => self.on_event(event),
                Output::Confirmed(upto) => {
                    log_failure(self.shared.queue().change().confirm(upto));
                    self.shared.moved.notify_waiters();
                }
                Output::Refused { number, refusal } => {
                    self.shared.queue().change().refuse(number, refusal)
                }
                Output::Accepted { first_number, count } => {
                    self.shared.queue().change().accept(first_number, count)
                }
                Output::RoomOutcomes(outcomes) => {
                    self.shared
                        .queue()
                        .record_room_outcomes(|number| room_outcome(&outcomes, number));
                }
                Output::SaveStartPositions(at) => self.shared.device().begin_at(at),
                Output::Settle(last) => {
                    self.shared.settle(last, &mut self.session)?;
                    self.shared.moved.notify_waiters();
                    if lacks_certificate(&self.shared.device()) {
                        self.session.certify(self.now());
                    }
                }
                Output::SaveToken(token) => {
                    // The token is deleted only when the cluster has rejected it.
                    if token.is_none() {
                        self.shared.device().erase_recent();
                    }
                    self.shared.device().set_token(token).map_err(state_failed)?;
                }
                Output::CheckKey { cluster, name } => {
                    self.finder.check_key(self.session.server(), cluster, &name, self.authority)?;
                }
                Output::SaveCertificate(certificate) => {
                    self.shared.device().set_certificate(certificate)
                }
                Output::SaveCluster(cluster) => self.remember(&cluster)?,
                Output::WrongCluster => self.selector.failed(),
                Output::Restored { backup, began_ms } => {
                    self.shared.device().record_restore(began_ms).map_err(state_failed)?;
                    self.session.set_last_overdue(self.shared.last_overdue_in_flight());
                    let positions = self.shared.device().positions.clone();
                    self.events.push(ClientEvent::Restored { backup, began_ms, positions });
                }
                Output::ClearPositions => {
                    self.shared.device().save_positions(BTreeMap::new()).map_err(state_failed)?;
                }
                Output::ReplaceDevice => self.replace_device()?,
                Output::Answer(handle, result) => {
                    let reply = self.replies.remove(&handle);
                    if let Some(reply) = reply.and_then(|reply| reply.send(result)) {
                        self.replies.insert(handle, reply);
                    }
                }
                // The home cluster serves its guests itself, so it never redirects them.
                Output::Redirect(_) if self.guest_pending => {
                    self.lost("the home cluster sent a redirect".into());
                }
                Output::Redirect(to) => self.on_redirect(address(&to)),
                Output::Close { retry_ms, why } => self.on_session_closed(retry_ms, why),
                Output::ServerFull => self.on_server_full(),
                Output::Failed(why) => return Err(why),
            }
        }
        Ok(())
    }

    /// Passes events to the program, and marks messages that it has taken as delivered.
    fn deliver_events(&mut self) {
        let now = self.now();
        for delivery in self.events.take_deliveries() {
            let markers = MarkerPair { delivered: delivery.last_seq, read: Seq::ZERO };
            self.session.set_markers(now, delivery.conversation, markers);
        }
        if !self.events.has_unread_list() {
            self.report_waiting();
        }
        let by_hand = self.shared.marks_by_hand.load(Ordering::Relaxed);
        self.events.send(|delivery| !by_hand && delivery.sender != self.session.user());
    }

    fn report_presence(&mut self) {
        if let Some(presence) = self.session.take_presence() {
            self.events.push(ClientEvent::Presence(presence));
        }
    }

    fn report_waiting(&mut self) {
        if !self.options.reports_waiting || !self.waiting_changes.borrow_and_update().has_changed()
        {
            return;
        }
        // Under one lock, so that a failed message finds the reason with its file.
        let queue = self.shared.queue();
        let outbox = queue.outbox();
        let event = ClientEvent::Waiting {
            messages: outbox.waiting(),
            files: outbox.waiting_files(),
            overdue: queue.overdue(),
        };
        drop(queue);
        self.events.push(event);
    }

    fn find(&mut self) {
        self.events.push(ClientEvent::Connection(Connection::Discovering));
        if !self.finder.known_sites().is_some_and(|sites| self.measure(sites, None)) {
            self.link = LinkState::find(self.finder.clone());
        }
    }

    fn dial(&mut self, to: String, no_redirect: bool) {
        self.dial_with(to, no_redirect, Patience::Short);
    }

    fn dial_with(&mut self, to: String, no_redirect: bool, patience: Patience) {
        let connecting = Connection::Connecting { to: to.clone() };
        self.events.push(ClientEvent::Connection(connecting));
        self.backoff.on_dial(self.now(), patience);
        self.session.asks_read_only = false;
        let from = self.finder.finding.from;
        self.link = LinkState::dial(to, no_redirect, from, self.security, patience);
    }

    /// Remembers a cluster, its key and its servers.
    fn remember(&mut self, described: &session::ClusterDescription) -> Result<(), ClientError> {
        self.shared.set_server((!self.guest_pending).then(|| OwnServer {
            cluster: described.cluster,
            address: self.session.server().to_owned(),
            security: self.security,
        }));
        if let Some(found) = self.authority {
            self.finder
                .pins
                .add(described.cluster, &described.name, found)
                .map_err(state_failed)?;
        }
        let mut device = self.shared.device();
        let bound = (device.cluster, device.generation);
        if bound != (Some(described.cluster), Some(described.generation)) {
            device
                .bind(described.cluster, described.generation, &described.name)
                .map_err(state_failed)?;
        }
        self.finder.learned = described.servers.iter().map(address).collect();
        self.finder.far_apart = self.session.is_far_apart().unwrap_or(self.finder.far_apart);
        device.save_sites(&self.finder.learned, self.finder.far_apart).map_err(state_failed)?;
        let is_aside = device.is_aside();
        drop(device);
        if !self.guest_pending {
            self.selector.set_servers(&described.servers);
        }
        self.finder.bound = Some(described.cluster);
        self.finder.last = Some(described.cluster);
        self.finder.known_name.clone_from(&described.name);
        if !is_aside && let Some(state) = &self.state_dir {
            let last = LastCluster {
                cluster: described.cluster.to_string(),
                name: described.name.clone(),
                servers: self.finder.learned.clone(),
            };
            last.save_or_log(state, self.session.user_name());
        }
        Ok(())
    }

    /// Gives the device a new identity and renumbers the messages without an outcome.
    fn replace_device(&mut self) -> Result<(), ClientError> {
        let mut device = self.shared.device();
        // Older clusters would leave the old ID valid, so the key would survive a revocation.
        let keeps_key = self.session.recognizes_keys();
        if keeps_key { device.renew_id() } else { device.renew() }.map_err(state_failed)?;
        self.session.replace_device_keeping_messages(device.id, device.key.clone());
        drop(device);
        self.shared.renumber_messages().map_err(outbox_failed)?;
        self.find();
        Ok(())
    }

    /// Starts to sync the outbox in the background if a sync is due.
    fn start_sync(&mut self) {
        if self.syncing.is_none() && self.sync_at.is_some_and(|at| Instant::now() >= at) {
            self.sync_at = None;
            let file = self.shared.queue().unsynced();
            self.syncing =
                file.map(|file| rustchat_os::threads::spawn_blocking(move || file.sync_data()));
        }
    }

    /// Closes the connection, releases the device and reports the reason.
    async fn end(mut self, why: ClientError) {
        self.shared.release_files(&mut self.session);
        // The outputs behind a failed one rely on it: the password follows the check of the key.
        if why == ClientError::Closed
            && let Err(error) = self.last_marks()
        {
            tracing::warn!(event = "client.end", %error, "cannot send the read markers");
        }
        if let Some(conn) = self.link.conn() {
            drop(tokio::time::timeout(CLOSE_TIMEOUT, close(conn)).await);
        }
        if why == ClientError::Refused(Refusal::Disabled) {
            self.shared.device().erase_recent();
        }
        self.shared.queue().close();
        self.shared.device().release();
        if why != ClientError::Closed {
            self.shared.fail(why.clone());
        }
        self.session.on_lost();
        self.report_presence();
        self.report_waiting();
        self.shared.ended.cancel();
        for (_, reply) in std::mem::take(&mut self.replies) {
            drop(reply.send(Err(why.clone())));
        }
        self.questions.close();
        if why != ClientError::Closed {
            self.events.push(ClientEvent::Connection(Connection::Failed(why)));
        }
        tokio::select! {
            () = self.events.drain() => {}
            () = self.shared.stop.cancelled() => {}
        }
        drop(tokio::time::timeout(CLOSE_TIMEOUT, self.events.drain_warnings()).await);
    }
}

/// Sends pending frames and reads until the server closes. Closing while the server still sends
/// could lose the last markers.
async fn close(conn: &mut Conn) -> Result<(), ConnError> {
    conn.writer.finish().await?;
    while conn.reader.next().await?.is_some() {}
    Ok(())
}

/// The state of an accepted message, as the server reports it.
fn room_outcome(reported: &RoomOutcomes, number: u64) -> RoomOutcome {
    let has = |run: &&OutcomeRun| {
        (run.first_number..run.first_number + u64::from(run.count)).contains(&number)
    };
    // The ranges of refused messages come first, and may have others between them.
    match reported.outcomes.iter().rfind(has).map(|run| run.outcome) {
        Some(Outcome::Refused(refusal)) => RoomOutcome::Refused(refusal),
        Some(Outcome::Committed { .. }) => RoomOutcome::Appended,
        None if reported.is_complete => RoomOutcome::Appended,
        _ => RoomOutcome::Unknown,
    }
}

fn outbox_failed(why: io::Error) -> ClientError {
    ClientError::State(format!("cannot write the outbox: {why}"))
}

fn state_failed(why: io::Error) -> ClientError {
    ClientError::State(format!("cannot write to the state directory: {why}"))
}

/// Waits for the running sync; pending forever if there is none.
async fn synced(syncing: &mut Option<JoinHandle<io::Result<()>>>) -> io::Result<()> {
    match syncing {
        Some(task) => task.await.unwrap_or_else(|error| Err(io::Error::other(error))),
        None => std::future::pending().await,
    }
}
