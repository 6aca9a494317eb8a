//! Reacts to lost connections: decides when and where to reconnect.

use super::Driver;
use super::found::no_leader;
use crate::connecting::LinkState;
use crate::device::LocalDevice;
use crate::outbox::RoomOutcome;
use crate::server_finder::{FoundServer, address};
use crate::{ClientError, ClientEvent, Connection};
use rustchat_chat::messages::Run;
use rustchat_wire::message::{ClusterState, Security};
use std::time::Duration;
use tokio::time::Instant;

impl<E> Driver<E> {
    /// Passes on an event, and acts on those that concern the client itself.
    pub(super) fn on_event(&mut self, mut event: ClientEvent) {
        match &mut event {
            ClientEvent::Security(security) => self.omit_local_devices(security),
            ClientEvent::Cluster(state) => return self.on_cluster(*state),
            ClientEvent::Connection(Connection::Ready { .. }) => self.on_ready(),
            ClientEvent::Messages(run) if self.session.has_sent(run) => self.on_own_messages(run),
            ClientEvent::Details(update) => {
                update.clone().apply_to(&mut self.shared.details.lock());
                if !self.options.reports_details {
                    return;
                }
            }
            _ => {}
        }
        self.events.push(event);
    }

    /// One machine has a device for each window, and those are no news to its user.
    fn omit_local_devices(&self, security: &mut Security) {
        let Some(state) = &self.state_dir else { return };
        if security.new_devices.is_empty() {
            return;
        }
        let local = LocalDevice::all(state, self.session.user_name());
        security.new_devices.retain(|new| {
            !local.iter().any(|own| own.id == new.id && own.has_logged_in_at(new.added_at_ms))
        });
    }

    /// A message for a room of another cluster comes back once that cluster has appended it.
    fn on_own_messages(&self, run: &Run) {
        let numbers = run.first_number..run.first_number + run.count();
        self.shared.queue().record_room_outcomes(|number| {
            if numbers.contains(&number) { RoomOutcome::Appended } else { RoomOutcome::Unknown }
        });
    }

    fn on_cluster(&mut self, state: ClusterState) {
        *self.shared.cluster.lock() = state;
        self.events.push(ClientEvent::Cluster(state));
        self.selector.led_by(state.leader);
        self.check_for_nearer_soon();
        // A guest hears of its home cluster, but dials the servers of another.
        self.selector.set_all_up(state.live >= state.voters.max(1) && !self.guest_pending);
        // Guests do not search: the relaying server has no influence on the leader of their home
        // cluster.
        self.leader_search.on_leader(state.leader.is_some() || self.guest_pending, rand::random());
        if self.session.is_read_only {
            if state.leader.is_some() {
                self.log_in_again();
            }
        } else if state.leader.is_none()
            && state.live <= state.voters / 2
            && state.voters > 0
            && !self.session.is_live()
        {
            // Without a majority this server cannot complete a login. Another one may.
            self.selector.failed();
            self.lost(no_leader(state));
        }
    }

    fn on_ready(&mut self) {
        self.backoff.reset();
        self.lasting_reason = None;
        self.finder.settled = true;
        self.nearness.near.clear();
        self.check_for_nearer_soon();
        if !self.guest_pending {
            self.selector.served_by(self.session.node_id);
        }
        self.end_outage_search();
    }

    /// Leaves a server without a leader for one that has a leader.
    pub(super) fn on_better(&mut self, found: FoundServer) {
        tracing::debug!(
            event = "client.leaves",
            seat = self.session.node_id.0,
            "leaving a server without a leader"
        );
        self.session.on_lost();
        self.selector.lost(self.now());
        // The leader may be the sick server, so a follower that has just answered is the safer choice.
        let is_follower = |asked: &String| {
            *asked != address(&found.leader) && found.servers.iter().any(|it| address(it) == *asked)
        };
        let follower = if found.visit { None } else { found.asked.clone().filter(is_follower) };
        self.on_found(found, follower);
    }

    /// Connects to the next known server, or searches for the leader.
    pub(super) fn retry_now(&mut self) {
        // Nobody has sent the client where it goes next.
        drop(self.reachability.take_referrer());
        let to = self.selector.choose(self.now(), rand::random()).map(address);
        match to {
            Some(to) if !self.reachability.is_limited() => {
                self.dial_with(to, true, self.selector.patience())
            }
            _ => self.find(),
        }
    }

    /// Adapts the backoff to a server that is full.
    pub(super) fn on_server_full(&mut self) {
        self.backoff.on_server_full(self.now());
        // Guests keep searching every other time, to notice when their home cluster is back.
        if !self.guest_pending {
            self.selector.on_server_full(self.now());
        }
    }

    /// The server closed the connection. If it never answered the hello, it is most likely full.
    pub(super) fn cut(&mut self, why: String) {
        if self.session.is_greeting() {
            self.on_server_full();
        }
        self.lost(why);
    }

    /// Sends the last delivery and read markers.
    pub(super) fn last_marks(&mut self) -> Result<(), ClientError> {
        let now = self.now();
        for (id, markers) in self.shared.take_marks() {
            self.session.set_markers(now, id, markers);
        }
        self.session.on_end();
        self.act()
    }

    pub(super) fn lost(&mut self, why: String) {
        self.session.on_lost();
        self.wait(None, why);
    }

    pub(super) fn wait_for(&mut self, retry_ms: u64) {
        self.prefer_home();
        self.link = LinkState::Waiting(Instant::now() + Duration::from_millis(retry_ms));
    }

    /// Schedules the next attempt: after the backoff, but not before `retry_ms` if the server gave
    /// one. Servers without a leader that may let the client read are tried first.
    pub(super) fn wait(&mut self, retry_ms: Option<u64>, why: String) {
        if self.read_next() {
            return;
        }
        if std::mem::take(&mut self.session.asks_read_only) {
            self.lasting_reason = Some(why.clone());
        }
        let why = self.lasting_reason.clone().unwrap_or(why);
        self.selector.lost(self.now());
        let wait = self.backoff.next(rand::random());
        let retry_ms = retry_ms.map_or(wait, |ms| ms.max(wait).saturating_add(wait / 4));
        self.wait_for(retry_ms);
        tracing::debug!(event = "client.waiting", retry_ms, %why, "disconnected");
        self.events.push(ClientEvent::Connection(Connection::Waiting { retry_ms, why }));
    }
}
