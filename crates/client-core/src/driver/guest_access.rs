//! Guest connections: whether the device can be a guest of another cluster, and what happens with
//! the relayed connection to the home cluster.

use super::Driver;
use crate::connecting::LinkState;
use crate::guest_access::{GuestError, GuestPass, HomeConnection};
use crate::server_finder::address;
use crate::{ClientError, ClientEvent, Connection};
use rustchat_net::dial::Conn;

impl<E> Driver<E> {
    /// The credentials that this device shows to another cluster. `None` if it has no token,
    /// certificate or remembered key of its home cluster.
    fn guest_pass(&self) -> Option<GuestPass> {
        let device = self.shared.device();
        device.token.as_ref()?;
        let home = device.cluster?;
        Some(GuestPass {
            home,
            name: self.home(),
            key: self.finder.pins.of(home)?,
            certificate: device.valid_certificate()?.clone(),
            own: device.key.clone()?,
        })
    }

    fn home(&self) -> String {
        self.finder.finding.home.clone().unwrap_or_default()
    }

    /// Asks the other cluster, whose key is trusted, to relay the connection to the home cluster.
    pub(super) fn connect_as_guest(&mut self, to: String, no_redirect: bool, conn: Conn) {
        match self.guest_pass() {
            Some(pass) => {
                let finder = self.finder.clone();
                self.link = LinkState::visit(to, no_redirect, conn, pass, finder);
            }
            None => {
                let user = self.session.user_name().to_owned();
                let home = self.home();
                self.session.on_fatal_error(ClientError::NoCertificate { user, home });
            }
        }
    }

    pub(super) fn on_guest_answer(
        &mut self,
        to: String,
        no_redirect: bool,
        relayed: Result<HomeConnection, GuestError>,
    ) {
        match relayed {
            Ok(relayed) => self.on_home_connected(to, relayed),
            Err(GuestError::Redirect(to)) if !no_redirect => self.dial(address(&to), true),
            Err(GuestError::Redirect(_)) => self.wait(None, format!("{to} redirects guests again")),
            Err(GuestError::Lost(why)) => self.wait(None, format!("{to}: {why}")),
            Err(GuestError::Away(via)) => self.retry_home_later(via),
            // A client that was connected before may be admitted again.
            Err(GuestError::Fatal(error)) if self.session.has_been_live() => {
                self.wait(None, error.to_string());
            }
            Err(GuestError::Fatal(error)) => self.session.on_fatal_error(error),
        }
    }

    fn on_home_connected(&mut self, to: String, relayed: HomeConnection) {
        let HomeConnection { conn, via, cluster, key, servers } = relayed;
        if let Some(key) = key
            && let Err(error) = self.finder.pins.add(cluster, &via.cluster, key)
        {
            // Not fatal: the relayed connection to the home cluster does not depend on this key.
            tracing::warn!(event = "client.pins", %error, "cannot save the key of a cluster");
        }
        self.finder.away = Some((cluster, servers));
        // From here on the connection leads to the home cluster, which has proved its key.
        self.authority = conn.authority;
        self.session.set_relay(Some(via));
        self.link = LinkState::Up(Box::new(conn));
        self.session.on_connected(self.now(), to, true);
    }

    /// The other cluster cannot reach the home cluster: retries later.
    fn retry_home_later(&mut self, via: String) {
        let home = self.home();
        let retry_ms = self.backoff.next(rand::random());
        self.wait_for(retry_ms);
        tracing::debug!(event = "client.away", retry_ms, %home, %via, "home cluster unreachable");
        self.events.push(ClientEvent::Connection(Connection::Away { home, via, retry_ms }));
    }
}
