//! Handles the result of a search for the leader: connects with a device of that cluster, by an
//! address that works, or waits for the known cluster.

use super::{Driver, outbox_failed, state_failed};
use crate::server_finder::{FindError, FoundServer, Survivor, address};
use crate::{ClientError, ClientEvent};
use rustchat_chat::text::printable;
use rustchat_wire::message::ClusterState;

impl<E> Driver<E> {
    /// Connects to `follower` if there is one, and otherwise lets the leader choose a server.
    pub(super) fn on_found(&mut self, found: FoundServer, follower: Option<String>) {
        self.lasting_reason = None;
        match self.check_device(&found) {
            Ok(true) => {}
            Ok(false) => return self.find(),
            Err(error) => return self.session.on_fatal_error(error),
        }
        self.security = found.security;
        self.guest_pending = found.visit;
        self.selector.found(self.now(), found.leader.node_id, &found.servers);
        let reported: Vec<_> = found.servers.iter().map(address).collect();
        let (to, no_redirect) =
            self.reachability.route(found.asked, address(&found.leader), &reported);
        if let Some(follower) = follower {
            return self.dial(follower, true);
        }
        if found.visit || no_redirect {
            self.nearness.near.clear();
        } else if found.far_apart && self.measure(self.sites(reported), Some(to.clone())) {
            return;
        }
        self.dial_near(to, no_redirect);
    }

    /// Handles a search that found no leader of the expected cluster.
    pub(super) fn on_no_leader(&mut self, lost: FindError) {
        if self.search_wider(&lost) {
            return;
        }
        match lost {
            FindError::NoLeader(why) => {
                self.lasting_reason = None;
                self.wait(None, why);
            }
            FindError::Leaderless(survivors) => {
                self.lasting_reason = None;
                let state = survivors.first().map(Survivor::state).unwrap_or_default();
                self.events.push(ClientEvent::Cluster(state));
                self.plan_reading(survivors);
                self.wait(None, no_leader(state));
            }
            FindError::Instead(stand_in) => {
                let why = stand_in.to_string();
                self.lasting_reason = Some(why.clone());
                self.wait(None, why);
            }
            // A client that was connected before may find its cluster again.
            FindError::Changed(error) if self.session.has_been_live() => {
                self.wait(None, error.to_string());
            }
            FindError::Choose(error) | FindError::Changed(error) => {
                self.session.on_fatal_error(error)
            }
        }
    }

    /// Ensures that tokens and messages of one cluster are never sent to another. Returns false if
    /// the search must be repeated as a new device.
    fn check_device(&mut self, found: &FoundServer) -> Result<bool, ClientError> {
        let mut device = self.shared.device();
        if found.successor
            && device.cluster.is_none()
            && let Some(home) = self.finder.home
        {
            device.follow(home);
        }
        if !found.needs_another(device.cluster) {
            return Ok(true);
        }
        if device.is_persistent() || self.session.has_unsent() {
            let own = printable(&self.finder.known_name);
            let other = printable(&found.name);
            return Err(ClientError::State(format!(
                "this device belongs to cluster {own}, but the server to {other}: start \
                 again with --cluster {}",
                found.cluster
            )));
        }
        device.renew().map_err(state_failed)?;
        self.session.replace_device(device.id, device.key.clone());
        drop(device);
        self.shared.restart_messages().map_err(outbox_failed)?;
        self.finder.bound = None;
        Ok(false)
    }
}

/// Describes a cluster without a leader, for the user.
pub(super) fn no_leader(state: ClusterState) -> String {
    let ClusterState { live, voters, .. } = state;
    if live <= voters / 2 {
        return format!("no majority ({live} of {voters} servers up)");
    }
    "the servers have no leader".to_owned()
}
