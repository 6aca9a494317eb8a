//! Connects a session to the rest of its server, whichever protocol the client speaks.

use super::change_records::ChangeRecords;
use crate::audit::Entry;
use crate::hub::Mailbox;
use crate::listener::Permits;
use crate::presence::VisibleSession;
use crate::session::AuditNote;
use crate::session::services::SessionServices;
use crate::session::{Output, QueryResult, Session, queries};
use crate::shares::Share;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use rustchat_chat::command::Command;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::limits;
use rustchat_raft::SubmitError;
use rustchat_store::disk::DiskSpace;
use rustchat_wire::message::Reply;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tokio::time::Instant;

pub(crate) struct Driver {
    sessions: Arc<SessionServices>,
    peer: SocketAddr,
    /// The protocol, for the audit trail.
    via: &'static str,
    change_records: ChangeRecords,
    pub mailbox: Mailbox,
    pub queries: FuturesUnordered<BoxFuture<'static, QueryResult>>,
    pub permits: Permits,
    /// Set at the login.
    pub device: Option<DeviceId>,
    /// The bytes of this session's messages that wait to be committed. Set at the login.
    pub pending_bytes: Option<Share>,
    /// Counts the session against its user's limit.
    session_share: Option<Share>,
    /// Shows the user as online.
    visible: Option<VisibleSession>,
}

impl Driver {
    pub(crate) fn new(
        sessions: Arc<SessionServices>,
        peer: SocketAddr,
        via: &'static str,
        permits: Permits,
    ) -> Self {
        let mailbox = sessions.hub.attach();
        Self {
            change_records: ChangeRecords::new(Arc::clone(&sessions.audit)),
            sessions,
            peer,
            via,
            mailbox,
            queries: FuturesUnordered::new(),
            permits,
            device: None,
            pending_bytes: None,
            session_share: None,
            visible: None,
        }
    }

    /// Executes the session's outputs. Returns those that concern its connection.
    pub(crate) fn execute(&mut self, session: &mut Session) -> Vec<Output> {
        let pushed = session.take_pushed();
        if pushed > 0 {
            self.sessions.counts.delivered.fetch_add(pushed, Ordering::Relaxed);
        }
        let mut rest = Vec::new();
        loop {
            let outputs = session.outputs();
            let mut busy = false;
            if outputs.is_empty() {
                break;
            }
            let has_sends = outputs.iter().any(|it| matches!(it, Output::Submit(Command::Send(_))));
            for output in outputs {
                match output {
                    Output::Submit(command) => busy = self.submit(session, &command, busy),
                    other => rest.extend(self.execute_one(session, other)),
                }
            }
            if has_sends && !busy {
                session.burst(Instant::now(), || self.sessions.server.node.take_burst());
            }
        }
        session.take_audit_notes().into_iter().for_each(|note| self.record(note));
        if let Some(permit) = &mut self.permits.before_login {
            permit.set_busy(!self.queries.is_empty());
        }
        rest
    }

    fn record(&mut self, note: AuditNote) {
        let from = self.peer.ip();
        match note {
            AuditNote::Login(attempt) => self.sessions.audit.record(attempt.entry(from, self.via)),
            AuditNote::ChangeRequested { id, user, device, what } => {
                let entry = Entry::change(&user, from, self.via).with_device(Some(device));
                self.change_records.begin(id, entry, what);
            }
            AuditNote::ChangeSettled { id, result } => self.change_records.end(id, result),
        }
    }

    fn execute_one(&mut self, session: &mut Session, output: Output) -> Option<Output> {
        match output {
            Output::Send(ref message) => {
                self.count(message);
                if let Some(permit) = &mut self.permits.before_login {
                    permit.on_sent(message);
                }
                return Some(output);
            }
            Output::Ask(query) => {
                let queries = Arc::clone(&self.sessions.queries);
                let peer = self.peer.ip();
                let answer = queries::answer(queries, peer, query);
                self.queries.push(Box::pin(answer));
            }
            Output::BeginLogin(device) => self.mailbox.begin_login(device),
            Output::FinishLogin { user, device, epoch } => {
                self.mailbox.finish_login(user, device, epoch);
                self.device = Some(device);
                self.pending_bytes = Some(self.sessions.pending_bytes_by_user.open(user));
                self.session_share =
                    self.sessions.sessions_by_user.take_one(user, limits::USER_SESSIONS);
                if self.session_share.is_none() {
                    session.on_too_many();
                }
                drop(self.permits.before_login.take());
                return Some(output);
            }
            Output::Marks(advances) => self.sessions.markers.push(&advances),
            Output::WatchPresence(is_subscribed) => self.mailbox.watch_presence(is_subscribed),
            Output::WatchPeople => self.mailbox.watch_people(),
            Output::Show(user, visible) => self.show(user, visible),
            Output::Writing(writer) => self.sessions.presence.write(writer),
            other => return Some(other),
        }
        None
    }

    fn count(&self, message: &Reply) {
        if let Reply::Ack(ack) = message {
            let committed =
                ack.outcomes.iter().filter(|run| matches!(run.outcome, Outcome::Committed { .. }));
            let messages = committed.map(|run| u64::from(run.count)).sum();
            self.sessions.counts.accepted.fetch_add(messages, Ordering::Relaxed);
        }
    }

    /// Lets others see that the user is online, or not.
    fn show(&mut self, user: UserId, visible: bool) {
        if visible {
            self.visible.get_or_insert_with(|| self.sessions.presence.enter(user));
        } else if let Some(visible) = self.visible.take() {
            visible.hide();
        }
    }

    /// Submits a command to Raft. Returns whether Raft is too busy: further sends are skipped then,
    /// since they would only leave a gap.
    fn submit(&mut self, session: &mut Session, command: &Command, busy: bool) -> bool {
        if let Some(permit) = &mut self.permits.before_login {
            permit.begin_login();
        }
        if let Command::Send(send) = command {
            let is_full = self.sessions.server.node.disk_space() != DiskSpace::Enough;
            if busy || (is_full && session.hold_for_space(send.first_number, Instant::now())) {
                return true;
            }
        }
        let server = &self.sessions.server;
        let result = match command {
            Command::Send(send) => server.submit_in_order(command).map(|submission| {
                session.on_submitted(send.first_number, submission, server.node.idle_commit_time());
            }),
            _ => server.submit(command),
        };
        match result {
            Ok(()) => busy,
            Err(error) => {
                session.on_submit_failed(command, error, Instant::now());
                // Only a rejected send leaves a gap.
                busy || (error == SubmitError::Busy && matches!(command, Command::Send(_)))
            }
        }
    }
}
