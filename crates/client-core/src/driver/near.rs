//! Begins at a near server, and moves to another one without a pause: to a nearer one, or away from
//! one that the others have lost.

use super::{Driver, Nearness};
use crate::connecting::LinkState;
use crate::move_timers::{Silence, Suspicion};
use crate::server_finder::address;
use crate::sites::{Alternative, Nearest, Sites, Standby};
use crate::{ClientEvent, Connection};
use rustchat_wire::message::Reply;

/// At one site, the followers have too many clients for each to ask others about a short delay.
/// Added to the round trip, this makes them wait for 2 s.
const CROWD_ALLOWANCE_MS: u64 = 400;

impl Nearness {
    /// The result of the running search; pending if there is none. Cancel-safe.
    pub(super) async fn alternative(&mut self) -> Alternative {
        let Some(search) = &mut self.search else { return std::future::pending().await };
        let found = search.await;
        self.search = None;
        found
    }

    /// A near server, if `server` is not one. Each is returned once.
    fn instead_of(&mut self, server: &str) -> Option<String> {
        if self.near.is_empty() || self.near.iter().any(|near| near == server) {
            return None;
        }
        Some(self.near.swap_remove(rand::random_range(0..self.near.len())))
    }
}

impl<E> Driver<E> {
    /// Measures the distances of the servers. Only the first attempt does: after a failure any
    /// server will do, and the client moves later. Returns false for the other attempts.
    pub(super) fn measure(&mut self, sites: Sites, leader: Option<String>) -> bool {
        if std::mem::replace(&mut self.nearness.has_measured, true) || self.session.has_been_live()
        {
            return false;
        }
        self.link = LinkState::Measuring { leader, nearest: Box::pin(sites.nearest()) };
        true
    }

    pub(super) fn on_measured(&mut self, leader: Option<String>, nearest: Nearest) {
        match nearest {
            Nearest::One(to, conn) => {
                self.events
                    .push(ClientEvent::Connection(Connection::Connecting { to: to.clone() }));
                return self.on_dialled(to, true, *conn);
            }
            Nearest::Several(near) => self.nearness.near = near,
        }
        if let Some(leader) = leader {
            return self.dial_near(leader, false);
        }
        self.finder.learned.extend_from_slice(&self.nearness.near);
        self.link = LinkState::find(self.finder.clone());
    }

    /// Connects to this server, unless others are clearly nearer.
    pub(super) fn dial_near(&mut self, to: String, no_redirect: bool) {
        match self.nearness.instead_of(&to) {
            Some(near) => self.dial(near, true),
            None => self.dial(to, no_redirect),
        }
    }

    pub(super) fn on_redirect(&mut self, to: String) {
        self.nearness.near.retain(|near| near != self.session.server());
        self.dial_near(to, true);
    }

    pub(super) const fn sites(&self, servers: Vec<String>) -> Sites {
        Sites { servers, from: self.finder.finding.from, security: self.security }
    }

    pub(super) fn check_for_nearer_soon(&mut self) {
        self.nearness.checks.restart(self.now(), rand::random());
    }

    /// Starts and ends the searches for a better server.
    pub(super) fn look_around(&mut self) {
        let now = self.now();
        let state = self.session.cluster_state;
        let can_move = self.session.takes_messages()
            && state.live.max(state.voters) > 1
            && !self.guest_pending
            && !self.reachability.is_limited();
        if !can_move {
            self.nearness.search = None;
        }
        if !can_move || state.live <= 1 || !self.finder.far_apart {
            self.nearness.checks.stop();
        }
        let heard_at = if can_move { self.session.heard_while_waiting() } else { None };
        let mut round_trip_ms =
            self.session.route().and_then(|route| route.round_trip_ms).unwrap_or_default();
        if !self.finder.far_apart && state.leader != Some(self.session.node_id) {
            round_trip_ms += CROWD_ALLOWANCE_MS;
        }
        match self.nearness.silence.poll(now, heard_at, round_trip_ms) {
            Some(Suspicion::Pinged) => self.session.ping(),
            Some(Suspicion::Raised) => self.start_search(true),
            Some(Suspicion::None) if self.nearness.is_suspicious => self.nearness.search = None,
            Some(Suspicion::None) | None => {}
        }
        if self.nearness.checks.poll(now, rand::random()) && self.nearness.search.is_none() {
            self.start_search(false);
        }
    }

    fn start_search(&mut self, is_suspicious: bool) {
        let sites = self.sites(self.finder.learned.clone());
        let own = self.session.server().to_owned();
        let hello = self.session.hello(true);
        self.nearness.is_suspicious = is_suspicious;
        self.nearness.search = Some(if is_suspicious {
            Box::pin(sites.witness(own, self.session.cluster_state, hello))
        } else {
            Box::pin(sites.nearer(own, self.selector.leader().map(address), hello))
        });
    }

    pub(super) fn on_alternative(&mut self, alternative: Alternative) {
        // A move repeats the open requests, and a repeated change may be refused.
        let is_good_time = self.nearness.is_suspicious || self.session.can_repeat_requests();
        match alternative {
            Alternative::Found(standby)
                if is_good_time && self.session.can_continue(&standby.hello, &standby.welcome) =>
            {
                if !self.nearness.is_suspicious {
                    self.nearness.checks.on_moved(self.now());
                }
                self.move_to(*standby);
            }
            Alternative::Found(_) | Alternative::Refused => {
                self.nearness.checks.on_refused(self.now(), rand::random());
            }
            Alternative::None => {}
        }
    }

    pub(super) fn move_to(&mut self, Standby { server, conn, welcome, round_trip, .. }: Standby) {
        tracing::debug!(
            event = "client.leaves",
            seat = self.session.node_id.0,
            "moving to {server}"
        );
        let now = self.now();

        self.nearness.silence = Silence::default();
        self.session.on_lost();
        self.selector.lost(now);
        self.events.push(ClientEvent::Connection(Connection::Connecting { to: server.clone() }));
        self.reachability.connected(&server, true);
        self.authority = conn.authority;
        self.link = LinkState::Up(Box::new(conn));
        let round_trip_ms = u64::try_from(round_trip.as_millis()).unwrap_or_default();
        self.session.on_hello_sent(now.saturating_sub(round_trip_ms), server, true);
        self.session.on_reply(now, Reply::Welcome(welcome));
    }
}
