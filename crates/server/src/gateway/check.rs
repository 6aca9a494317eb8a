//! Judges a server's gateways by their settings and certificates, for its status and for
//! `config check`.

use crate::web::config::WebConfig;
use rustchat_net::tls::PublicCertificate;
use rustchat_net::tls::web_authority::Host;
use rustchat_wire::code::{GatewayFault, GatewayKind, GatewayState};
use rustchat_wire::status::{GatewayProblem, GatewayStatus};
use std::net::SocketAddr;
use std::sync::Arc;

pub struct GatewayCheck {
    pub web: Option<Arc<WebConfig>>,
    pub hooks: Option<SocketAddr>,
    pub irc: Option<SocketAddr>,
    /// The gateways whose setting is `off`.
    pub off: Vec<GatewayKind>,
    pub tls_cert: Option<Arc<PublicCertificate>>,
}

impl GatewayCheck {
    /// All gateways of the server at `host`, with the certificates as they were last loaded.
    pub fn statuses(&self, host: Option<&str>, now_s: u64) -> Vec<GatewayStatus> {
        GatewayKind::ALL.map(|kind| self.status(kind, host, now_s)).into()
    }

    /// The certificates that a gateway shows if it is on.
    pub fn certificates(&self, kind: GatewayKind) -> impl Iterator<Item = &Arc<PublicCertificate>> {
        let web = if kind == GatewayKind::Web { self.web.as_ref() } else { None };
        self.tls_cert.iter().chain(web.and_then(|web| web.certificate.as_ref()))
    }

    fn status(&self, kind: GatewayKind, host: Option<&str>, now_s: u64) -> GatewayStatus {
        let listen = match kind {
            GatewayKind::Web => self.web.as_ref().map(|web| web.listen),
            GatewayKind::Hooks => self.hooks,
            GatewayKind::Irc => self.irc,
        };
        let Some(listen) = listen else {
            let is_off = self.off.contains(&kind);
            let state = if is_off { GatewayState::Off } else { GatewayState::Unset };
            return GatewayStatus { kind: kind.into(), state: state.into(), ..Default::default() };
        };
        let until_s = self.certificates(kind).filter_map(|it| it.expires_at_s()).min();
        let mut status = GatewayStatus {
            kind: kind.into(),
            state: GatewayState::On.into(),
            listen: Some(listen.to_string()),
            certificate_until_ms: until_s.map(|until_s| until_s.saturating_mul(1000)),
            problems: self.certificates(kind).filter_map(|it| it.problem(now_s)).collect(),
        };
        if let (GatewayKind::Web, Some(web)) = (kind, &self.web) {
            status.problems.extend(self.missing_names(web, host));
        }
        if status.has(GatewayFault::CertificateUnusable) || status.has(GatewayFault::NameMissing) {
            status.state = GatewayState::Unusable.into();
        }
        status
    }

    /// Only the page has settings with the names under which it is reached.
    fn missing_names(&self, web: &WebConfig, own_host: Option<&str>) -> Vec<GatewayProblem> {
        let urls = web.own_urls("https", own_host);
        let direct = urls.iter().filter(|url| !web.is_proxied(url));
        let problems = direct.filter_map(|url| {
            let host = url.host()?;
            let shown = match host {
                Host::Name(_) => self.tls_cert.as_ref().or(web.certificate.as_ref()),
                Host::Address(_) => web.certificate.as_ref().or(self.tls_cert.as_ref()),
            };
            let file = shown.filter(|shown| shown.lacks(&host))?.file().display();
            let text = format!("{file} is not valid for {url}: add that host, or change web_urls");
            Some(GatewayProblem { cause: GatewayFault::NameMissing.into(), text })
        });
        problems.collect()
    }
}
