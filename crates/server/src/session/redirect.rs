//! Chooses where a connection continues: here, at another server, or as a link or relay.

use super::phase::Phase;
use super::{Output, PeerKind, Session};
use crate::placement::{Destination, Dismissal};
use rustchat_wire::message::{ClientFeatures, Reply, ServerAddress};
use tokio::time::Instant;

impl Session {
    /// Gives up the connection, because it is not for chat.
    pub(super) fn hand_off(&mut self, to: PeerKind) {
        self.send_welcome(to == PeerKind::Cluster && self.knows(ClientFeatures::ALL_FORMER_IDS));
        self.phase = Phase::Closed;
        self.out.push(Output::HandOff { to, challenge: self.challenge() });
    }

    /// Whether a client of rustchat must leave now. Other connections, such as those of `status`,
    /// stay. So does a client whose server is behind and has no leader: it looks for a better one
    /// by itself.
    pub(super) fn must_leave(&self, why: Dismissal) -> bool {
        let logs_in = matches!(self.phase, Phase::Login { .. });
        match why {
            Dismissal::Drained => self.is_logged_in(),
            Dismissal::Slow => logs_in || self.is_logged_in(),
            Dismissal::Behind => (logs_in || self.is_logged_in()) && self.cluster.leader.is_some(),
        }
    }

    /// Sends the client to another server.
    pub(crate) fn dismiss(&mut self, why: Dismissal) {
        self.close_with(why.text());
    }

    pub(super) fn on_destination(
        &mut self,
        destination: Destination,
        address: Option<ServerAddress>,
        now: Instant,
    ) {
        let Phase::Locating { device } = self.phase else { return };
        match (destination, device, address) {
            // A guest needs only the relay to its home cluster, which works without a leader here.
            (Destination::Here | Destination::Elsewhere | Destination::Nowhere, None, _) => {
                self.hand_off(PeerKind::Guest)
            }
            (Destination::Here, Some(device), _) => self.welcome_device(device, now),
            (Destination::Elsewhere, ..) => self.dismiss(Dismissal::Behind),
            // A relayed client cannot be redirected: the other cluster knows only this server.
            (Destination::At(_), ..) if self.relayed_for().is_some() => {
                self.dismiss(Dismissal::Drained);
            }
            (Destination::At(_), _, Some(address)) => self.end(Reply::Redirect(address)),
            (Destination::At(_), _, None) | (Destination::Nowhere, ..) => {
                self.close_with(&self.waiting_for())
            }
        }
    }
}
