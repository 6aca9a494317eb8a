//! Reads from a server without a leader, if the program allows that. Only a search that finds no
//! leader leads there, so an ordinary failover never does.

use super::{Driver, OutageReading};
use crate::ClientEvent;
use crate::server_finder::{FindError, Survivor, address};
use rustchat_chat::ids::ClusterId;

/// While a majority is up, an election gets this long before the client reads without a leader. In
/// milliseconds.
const ELECTION_MS: u64 = 3000;

impl<E> Driver<E> {
    /// Repeats a search that found no leader, if it left out servers of the device's cluster: they
    /// may have a leader, or be the only survivors.
    pub(super) fn search_wider(&mut self, lost: &FindError) -> bool {
        let survivors = match lost {
            FindError::Leaderless(survivors) => survivors.as_slice(),
            FindError::NoLeader(_) => &[],
            _ => return false,
        };
        let readable = self.readable_cluster();
        // A server that reaches a majority but has no leader may be the only one that is stuck.
        let is_useful = |Survivor { status, .. }: &&Survivor| {
            Some(status.cluster) == readable || status.live > status.voters / 2
        };
        let mut useful = survivors.iter().filter(is_useful).peekable();
        let is_wider = (readable.is_some() || useful.peek().is_some())
            && !self.outage.has_widened
            && self.finder.widen(useful.flat_map(|one| &one.status.servers).map(address));
        if is_wider {
            self.outage.has_widened = true;
            self.find();
        }
        is_wider
    }

    fn readable_cluster(&self) -> Option<ClusterId> {
        if self.options.reads_in_outage { self.session.readable_cluster() } else { None }
    }

    /// Chooses the servers for [`Driver::read_next`].
    pub(super) fn plan_reading(&mut self, survivors: Vec<Survivor>) {
        let cluster = self.readable_cluster();
        let is_of_use = |Survivor { status, .. }: &Survivor| {
            let leaderless_ms = status.elections.leaderless_ms.unwrap_or_default();
            let is_outage = status.live <= status.voters / 2 || leaderless_ms >= ELECTION_MS;
            is_outage && Some(status.cluster) == cluster
        };
        self.outage.untried = survivors.into_iter().filter(is_of_use).collect();
    }

    /// After a failed attempt, asks the next server for a read-only session. Returns false if none
    /// is left.
    pub(super) fn read_next(&mut self) -> bool {
        let Some(survivor) = self.outage.untried.pop_front() else {
            self.outage.has_widened = false;
            return false;
        };
        self.security = survivor.security;
        self.guest_pending = false;
        self.dial(survivor.address, true);
        self.session.asks_read_only = true;
        true
    }

    /// Waits for the next attempt. Tells the program once why the last of the servers without a
    /// leader lets it read no more.
    pub(super) fn on_session_closed(&mut self, retry_ms: Option<u64>, why: String) {
        let is_last = self.session.asks_read_only && self.outage.untried.is_empty();
        self.selector.on_rejected(self.session.server());
        self.wait(retry_ms, why.clone());
        if is_last && self.outage.warned != why {
            self.outage.warned.clone_from(&why);
            self.events.push(ClientEvent::Warning(why));
        }
    }

    /// Handles a failed attempt. After one as a guest, the next search prefers servers of the home
    /// cluster even if they have no leader.
    pub(super) const fn prefer_home(&mut self) {
        self.finder.stays_home = self.options.reads_in_outage && self.guest_pending;
    }

    /// Handles a connection that has become ready.
    pub(super) fn end_outage_search(&mut self) {
        self.outage = OutageReading::default();
        self.shared.set_read_only(self.session.is_read_only);
    }

    /// Leaves a read-only session, because its server has a leader again.
    pub(super) fn log_in_again(&mut self) {
        self.selector.lost(self.now());
        self.dial(self.session.server().to_owned(), false);
    }
}
