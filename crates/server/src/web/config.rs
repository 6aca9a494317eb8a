//! The settings of the gateway for browsers.

use super::hsts::Hsts;
use super::origin::Origin;
use super::page::Page;
use crate::acme::config::AcmeConfig;
use ipnet::IpNet;
use rustchat_net::tls::PublicCertificate;
use rustchat_net::tls::web_authority::Host;
use rustchat_wire::message::host_port;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

pub struct WebConfig {
    pub listen: SocketAddr,
    /// The addresses at which browsers reach this server; empty: its host and port.
    pub urls: Vec<Origin>,
    /// The proxies whose `X-Forwarded-For` is believed.
    pub proxies: Vec<IpNet>,
    /// The certificate of `rustchat keys web`.
    pub certificate: Option<Arc<PublicCertificate>>,
    /// Orders the certificate of all gateways, which is validated on this port.
    pub acme: Option<AcmeConfig>,
    pub hsts: Option<Hsts>,
    pub page: Page,
}

impl WebConfig {
    /// The addresses at which browsers reach this server, which has `host` in its cluster.
    pub(crate) fn own_urls(&self, scheme: &str, host: Option<&str>) -> Vec<Origin> {
        if !self.urls.is_empty() {
            return self.urls.clone();
        }
        let host = match host {
            Some(host) if self.listen.ip().is_unspecified() => host.to_owned(),
            _ => self.listen.ip().to_string(),
        };
        let url = format!("{scheme}://{}", host_port(&host, self.listen.port()));
        Origin::parse(&url).into_iter().collect()
    }

    /// The DNS names among these addresses.
    pub fn own_names(&self, host: &str) -> BTreeSet<String> {
        let name = |url: Origin| match url.host()? {
            Host::Name(name) => Some(name),
            Host::Address(_) => None,
        };
        self.own_urls("https", Some(host)).into_iter().filter_map(name).collect()
    }

    /// Whether browsers see a proxy's certificate at this URL. Another port alone does not tell,
    /// since routers and containers forward ports; but they forward none to loopback.
    pub(crate) fn is_proxied(&self, url: &Origin) -> bool {
        let has_other_port = url.port() != self.listen.port();
        !self.proxies.is_empty() || (self.listen.ip().is_loopback() && has_other_port)
    }
}
