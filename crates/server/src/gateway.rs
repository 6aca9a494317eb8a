//! The sockets for the gateways: IRC, webhooks and browsers.

mod check;
mod hook_ports;
mod reporter;

pub use check::GatewayCheck;
pub(crate) use reporter::GatewayReporter;

use super::bind::bind;
use super::config::{ServeError, ServerConfig};
use super::listener::ClientListener;
use super::liveness::Liveness;
use hook_ports::HookPorts;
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
    /// The one of `rustchat keys web`. With `tls_cert`, only for IP addresses.
    Browsers,
    /// No TLS; only on loopback.
    Plain,
}

/// One value for each gateway that has a port of its own.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Gateways<T> {
    pub irc: Option<T>,
    pub hooks: Option<T>,
    pub web: Option<T>,
}

pub(crate) fn hook_ports(config: &ServerConfig) -> HookPorts {
    let has_tls_cert = config.public_certificate.is_some();
    HookPorts::new(config.hooks_listen, config.web.as_deref(), &config.gateways_off, has_tls_cert)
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
        let web = config.web.as_ref().map(|web| match web.certificate {
            Some(_) => GatewayAddress { listen: web.listen, tls: GatewayTls::Browsers },
            None => address(web.listen),
        });
        Self {
            irc: config.irc_listen.map(address),
            hooks: hook_ports(config).own.map(address),
            web,
        }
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
        let mut open = Self { irc: None, hooks: None, web: None };
        for certificate in config.public_certificates() {
            // Loaded now so that the first client gets it. `certificate_renewal` reports a failure
            // and retries.
            drop(certificate.load(rustchat_os::clock::system_time()));
        }
        for (what, address, listener) in [
            ("IRC clients", configured.irc, &mut open.irc),
            ("webhooks", configured.hooks, &mut open.hooks),
            ("browsers", configured.web, &mut open.web),
        ] {
            let Some(address) = address else { continue };
            let tls = endpoint(config, address)?;
            let Some(socket) = bind(what, &address.listen.into(), stop, liveness).await? else {
                return Ok(None);
            };
            *listener = Some(ClientListener::new(socket).with_tls(tls));
        }
        Ok(Some(open))
    }

    /// Closes or reopens the ports. While they are closed, clients of a shared host name use its
    /// other addresses.
    pub(super) fn set_closed(&self, is_closed: bool) {
        for listener in [&self.irc, &self.hooks, &self.web].into_iter().flatten() {
            let port = listener.port();
            let address = port.address();
            match (port.set_closed(is_closed), is_closed) {
                (true, true) => {
                    tracing::warn!(%address, "gateway closed until this server recovers")
                }
                (true, false) => tracing::info!(%address, "gateway reopened"),
                (false, _) => {}
            }
        }
    }
}

fn endpoint(
    config: &ServerConfig,
    address: GatewayAddress,
) -> Result<Option<tls::Server>, ServeError> {
    let for_browsers = match address.tls {
        GatewayTls::Plain => return Ok(None),
        GatewayTls::Browsers => config.web.as_ref().and_then(|web| web.certificate.clone()),
        GatewayTls::Public | GatewayTls::Node => None,
    };
    let made = match (config.public_certificate.clone(), for_browsers, &config.keys) {
        (Some(by_name), Some(by_address), _) => {
            tls::Server::public(Arc::new(tls::ByNameOrAddress { by_name, by_address }))
        }
        (Some(certificate), None, _) | (None, Some(certificate), _) => {
            tls::Server::public(certificate)
        }
        (None, None, Some(identity)) => tls::Server::public(Arc::clone(identity) as Arc<_>),
        (None, None, None) => {
            let text = format!("{} needs TLS: set tls_cert and tls_key", address.listen);
            return Err(ServeError::Config(text));
        }
    };
    made.map(Some).map_err(|error| ServeError::Failed(format!("TLS cannot be set up: {error}")))
}
