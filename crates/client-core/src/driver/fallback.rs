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
/// A server is pinged after this part of a login, to find out whether it is busy or unreachable.
const PING_AFTER_MS: u64 = 1000;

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
        self.fallback = Fallback::default();
        if let Some((own, is_welcomed)) = &attempt {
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
            let delay = if *is_welcomed { LOGIN_TIME } else { WELCOME_TIME };
            let search = self.sites(others).first_with_leader(delay, self.session.hello(true));
            self.fallback.search = Some(Box::pin(search));
            self.fallback.ping_at = is_welcomed.then(|| self.now() + PING_AFTER_MS);
        }
        self.fallback.attempt = attempt;
    }

    pub(super) fn ping_during_login(&mut self) {
        let now = self.now();
        let is_due = self.fallback.ping_at.take_if(|at| now >= *at).is_some();
        if is_due && self.attempt() == self.fallback.attempt {
            self.fallback.pinged_at = Some(now);
            self.session.ping();
        }
    }

    pub(super) fn on_fallback(&mut self, standby: Option<Standby>) {
        let is_silent = self.fallback.pinged_at.is_none_or(|at| self.session.heard_at() < at);
        let Some(standby) = standby else {
            if is_silent {
                // Search again, because the other servers may come back before the attempt times out.
                self.fallback.attempt = None;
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
