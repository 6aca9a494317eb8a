//! The sockets for the IRC and webhook gateways.

use super::bind::bind;
use super::config::{ServeError, ServerConfig};
use super::listener::ClientListener;
use super::liveness::Liveness;
use rustchat_net::tls;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GatewayAddress {
    pub listen: SocketAddr,
    pub tls: GatewayTls,
}

/// The certificate that a gateway shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GatewayTls {
    /// The certificate in `tls_cert`.
    Public,
    /// The server's own, which clients must pin.
    Node,
    /// No TLS; only on loopback.
    Plain,
}

/// One value for each gateway that is turned on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Gateways<T> {
    pub irc: Option<T>,
    pub hooks: Option<T>,
}

impl Gateways<GatewayAddress> {
    pub(super) fn of(config: &ServerConfig) -> Self {
        let address = |listen: SocketAddr| {
            let tls = match config.public_certificate {
                Some(_) => GatewayTls::Public,
                None if listen.ip().is_loopback() => GatewayTls::Plain,
                None => GatewayTls::Node,
            };
            GatewayAddress { listen, tls }
        };
        Self { irc: config.irc_listen.map(address), hooks: config.hooks_listen.map(address) }
    }
}

impl Gateways<ClientListener> {
    /// Opens the sockets. `None` if the server is stopped first.
    pub(super) async fn open(
        config: &ServerConfig,
        stop: &CancellationToken,
        liveness: &watch::Sender<Liveness>,
    ) -> Result<Option<Self>, ServeError> {
        let configured = Gateways::of(config);
        let mut open = Self { irc: None, hooks: None };
        if let Some(certificate) = &config.public_certificate {
            // Loaded now so that the first client gets it. `certificate_renewal` reports a failure
            // and retries.
            drop(certificate.load(rustchat_os::clock::system_time()));
        }
        for (what, address, listener) in [
            ("IRC clients", configured.irc, &mut open.irc),
            ("webhooks", configured.hooks, &mut open.hooks),
        ] {
            let Some(address) = address else { continue };
            let tls = endpoint(config, address)?;
            let Some(socket) = bind(what, address.listen, stop, liveness).await? else {
                return Ok(None);
            };
            *listener = Some(ClientListener::new(socket).with_tls(tls));
        }
        Ok(Some(open))
    }

    /// Closes new connections while `work` runs, so that their clients try another server at once.
    pub(super) async fn refuse_during<T>(&self, work: impl Future<Output = T>) -> T {
        tokio::select! {
            done = work => done,
            never = refuse(self.irc.as_ref()) => never,
            never = refuse(self.hooks.as_ref()) => never,
        }
    }
}

async fn refuse<T>(listener: Option<&ClientListener>) -> T {
    let Some(listener) = listener else { return std::future::pending().await };
    loop {
        drop(listener.accept().await);
    }
}

fn endpoint(
    config: &ServerConfig,
    address: GatewayAddress,
) -> Result<Option<tls::Server>, ServeError> {
    let made = match (address.tls, &config.public_certificate, &config.keys) {
        (GatewayTls::Plain, ..) => return Ok(None),
        (_, Some(certificate), _) => tls::Server::public(Arc::clone(certificate) as Arc<_>),
        (_, None, Some(identity)) => tls::Server::public(Arc::clone(identity) as Arc<_>),
        (_, None, None) => {
            let text = format!("{} needs TLS: set tls_cert and tls_key", address.listen);
            return Err(ServeError::Config(text));
        }
    };
    made.map(Some).map_err(|error| ServeError::Failed(format!("TLS cannot be set up: {error}")))
}
