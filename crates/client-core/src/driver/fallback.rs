//! Tries the other servers while a connection attempt makes no progress. The attempt continues
//! meanwhile, because its server may only be busy, or the client's own network slow.

use super::{Driver, Fallback};
use crate::connecting::LinkState;
use crate::server_finder::address;
use crate::sites::{Standby, confirms_loss};
use std::time::Duration;

/// The head start of an attempt until the server's welcome.
const WELCOME_TIME: Duration = Duration::from_secs(1);
/// The head start of a login. By then, the other servers know if that server has failed.
const LOGIN_TIME: Duration = Duration::from_secs(2);
/// A server is pinged during a slow login, to find out whether it is busy or unreachable.
const PING_INTERVAL_MS: u64 = 900;

impl Fallback {
    /// Another server that has welcomed the client; pending if there is none. Cancel-safe.
    pub(super) async fn found(&mut self) -> Option<Standby> {
        let Some(search) = &mut self.search else { return std::future::pending().await };
        let found = search.await;
        self.search = None;
        found
    }
}

impl<E> Driver<E> {
    /// The server of the attempt in progress, and whether it has welcomed the client.
    fn attempt(&self) -> Option<(String, bool)> {
        if self.guest_pending || self.reachability.is_limited() || self.session.asks_read_only {
            return None;
        }
        match &self.link {
            LinkState::Dialling { to, .. } => Some((to.clone(), false)),
            LinkState::Up(_) if !self.session.is_live() => {
                Some((self.session.server().to_owned(), !self.session.is_greeting()))
            }
            _ => None,
        }
    }

    /// Starts one search for each stage of an attempt.
    pub(super) fn watch_attempt(&mut self) {
        let attempt = self.attempt();
        if attempt == self.fallback.attempt {
            return;
        }
        let is_welcomed = matches!(attempt, Some((_, true)));
        let ping_at = is_welcomed.then(|| self.now() + PING_INTERVAL_MS);
        self.fallback = Fallback { attempt, ping_at, ..Fallback::default() };
        self.search_others(if is_welcomed { LOGIN_TIME } else { WELCOME_TIME });
    }

    fn search_others(&mut self, delay: Duration) {
        let Some((own, _)) = &self.fallback.attempt else { return };
        let is_trusted = |server: &str| match self.security.expected {
            Some(key) => self.is_trusted(key, server),
            None => self.security.plain,
        };
        let mut others = Vec::from_iter(self.selector.servers().iter().map(address));
        // A client that goes straight to the nearest server has not searched yet.
        if others.is_empty()
            && let Some(known) = self.finder.known_sites()
        {
            others = known.servers;
        }
        others.retain(|server| server != own && is_trusted(server));
        let search = self.sites(others).first_with_leader(delay, self.session.hello(true));
        self.fallback.search = Some(Box::pin(search));
    }

    pub(super) fn ping_during_login(&mut self) {
        let now = self.now();
        let is_due = self.fallback.ping_at.take_if(|at| now >= *at).is_some();
        if !is_due || self.attempt() != self.fallback.attempt {
            return;
        }
        self.fallback.ping_at = Some(now + PING_INTERVAL_MS);
        self.fallback.overdue_ping = self.fallback.pinged_at.replace(now);
        self.session.ping();
        if self.fallback.search.is_none() && self.is_attempt_silent() {
            self.search_others(Duration::ZERO);
        }
    }

    /// Whether the server has sent no welcome, or has been silent for a whole ping interval.
    fn is_attempt_silent(&self) -> bool {
        self.fallback.overdue_ping.is_none_or(|at| self.session.heard_at() < at)
    }

    pub(super) fn on_fallback(&mut self, standby: Option<Standby>) {
        let is_silent = self.is_attempt_silent();
        let Some(standby) = standby else {
            if is_silent {
                // Search again, because the other servers may come back before the attempt times out.
                self.search_others(WELCOME_TIME);
            }
            return;
        };
        // A login may be waiting for its password check, which would start over elsewhere.
        let is_better =
            is_silent || confirms_loss(self.session.cluster_state, standby.welcome.state);
        if is_better && self.session.can_continue(&standby.hello, &standby.welcome) {
            self.session.set_relay(None);
            self.move_to(standby);
        }
    }
}
