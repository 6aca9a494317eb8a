//! The choices about the page and push, and each server's settings for them. The cluster's
//! directory keeps the choices, so that `setup add` can repeat them.

use super::configuration::Installation;
use super::files::{HTTPS_ROOTS, TLS_CERT, TLS_KEY};
use super::values::{Values, is_loopback, quoted};
use clap::ValueEnum;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::Nodes;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::installed::CONFIG_DIR;
use rustchat_cli_core::machine::toml_file;
use rustchat_cli_core::machine::web_certificate;
use rustchat_cli_core::outcome::Failure;
use rustchat_net::acme::Directory;
use rustchat_net::tls::web_authority::{Host, Issued};
use rustchat_server::web::Origin;
use rustchat_wire::message::host_port;
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, SocketAddr};
use std::path::Path;

pub(crate) const FILE: &str = "web.toml";
const PORT: u16 = 443;
/// Servers that share a host get the ports from this one on. So do those on loopback, which
/// ordinary users start.
const OTHER_PORTS: u16 = 8443;
/// The port on loopback for the first server behind a proxy.
const PROXIED_PORT: u16 = 8080;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Certificate {
    /// Disable the web UI
    #[default]
    Off,
    /// The servers obtain and renew certificates automatically. Requires public DNS names and port
    /// 443
    Acme,
    /// Generate a certificate signed by a private CA, which users import once
    Own,
    /// Use your own certificate from a public CA
    Public,
    /// Your reverse proxy (nginx or Caddy) terminates TLS on each server
    Proxy,
}

impl Certificate {
    /// The choice that these settings amount to.
    pub(crate) fn of(settings: &Values) -> Self {
        let is_on = |key| crate::values::is_on(settings, key);
        let web = settings.get("web").and_then(|it| it.as_str()?.parse::<SocketAddr>().ok());
        match web {
            None => Self::Off,
            Some(_) if is_on("acme") => Self::Acme,
            Some(_) if is_on("tls_cert") => Self::Public,
            Some(web) if web.ip().is_loopback() && is_on("web_proxies") => Self::Proxy,
            Some(_) => Self::Own,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) struct WebPlan {
    pub certificate: Certificate,
    /// The host name with the addresses of all servers.
    pub name: Option<String>,
    pub acme: Option<String>,
    pub acme_email: Option<String>,
    /// The certificates themselves, as PEM.
    pub https_roots: Option<String>,
    /// Push also works without a page, for ntfy and IRC.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub push: bool,
}

impl WebPlan {
    /// Off for a directory without the file.
    pub(crate) fn read(dir: &Path) -> Result<Self, Failure> {
        Ok(toml_file::read(&dir.join(FILE))?.unwrap_or_default())
    }

    /// The choices that an installed server's settings amount to.
    pub(crate) fn of(installation: &Installation) -> Self {
        let Installation { settings, files, host, .. } = installation;
        let certificate = Certificate::of(settings);
        let of_acme = |key| match certificate {
            Certificate::Acme => Some(settings.get(key)?.as_str()?.to_owned()),
            _ => None,
        };
        let roots =
            of_acme("https_roots").and_then(|name| files.get(&Path::new(CONFIG_DIR).join(name)));
        let is_shared = |name: &String| {
            certificate != Certificate::Off
                && has_own_url(installation)
                && !name.eq_ignore_ascii_case(host)
        };
        Self {
            certificate,
            name: url_hosts(settings).next().filter(is_shared),
            acme: of_acme("acme"),
            acme_email: of_acme("acme_email"),
            https_roots: roots.map(|file| String::from_utf8_lossy(&file.bytes).into_owned()),
            push: settings.get("push").and_then(toml::Value::as_bool).unwrap_or_default(),
        }
    }

    /// The options of `setup set` that lead from `old` to these choices; `None` if they are equal.
    pub(crate) fn options_to_change(&self, old: &Self) -> Option<String> {
        let mut options = Vec::new();
        if self.certificate != old.certificate {
            options.extend(
                self.certificate.to_possible_value().map(|it| format!("--web {}", it.get_name())),
            );
            let files = "--tls-cert FILE --tls-key FILE".to_owned();
            options.extend((self.certificate == Certificate::Public).then_some(files));
        }
        let has_acme = self.certificate == Certificate::Acme;
        for (option, new, old, applies) in [
            ("--web-name", &self.name, &old.name, self.certificate != Certificate::Off),
            ("--acme", &self.acme, &old.acme, has_acme),
            ("--acme-email", &self.acme_email, &old.acme_email, has_acme),
        ] {
            let value = shell::word(new.as_deref().unwrap_or_default());
            options.extend((applies && new != old).then(|| format!("{option} {value}")));
        }
        if self.https_roots.is_some() && self.https_roots != old.https_roots {
            options.push("--https-roots FILE".to_owned());
        }
        if self.push != old.push {
            options.push(format!("--push {}", if self.push { "on" } else { "off" }));
        }
        (!options.is_empty()).then(|| options.join(" "))
    }

    /// Refuses a host for which no authority would issue a certificate.
    pub(crate) fn check_host(&self, host: &str) -> Result<(), Failure> {
        let authority = Directory::parse(self.acme.as_deref().unwrap_or("letsencrypt"));
        let is_refused = authority.is_some_and(|authority| authority.refuses(host));
        let is_public_name = host.contains('.') && host.parse::<IpAddr>().is_err() && !is_refused;
        if self.certificate != Certificate::Acme || is_public_name {
            return Ok(());
        }
        Err(Failure::usage(format!(
            "--web acme needs whole DNS names that are public, such as n1.chat.example.org, and \
             {host} is none. --web own works without"
        )))
    }

    /// Writes the certificate for all servers, if the cluster makes its own.
    pub(crate) fn issue(&self, dir: &Path, nodes: &Nodes) -> Result<Option<Issued>, Failure> {
        let name = self.name.as_deref().and_then(Host::parse);
        let issue = || web_certificate::issue(&dir.join("keys"), nodes, name.as_slice(), false);
        (self.certificate == Certificate::Own).then(issue).transpose()
    }

    /// A server's addresses for browsers, the shared one first.
    pub(crate) fn urls(&self, nodes: &Nodes, node_id: NodeId) -> Vec<String> {
        let Some((host, port)) = self.address(nodes, node_id) else { return Vec::new() };
        let hosts = self.name.as_deref().into_iter().chain([host]);
        let urls = hosts.map(|host| Origin::parse(&format!("https://{}", host_port(host, port))));
        let mut urls: Vec<_> = urls.flatten().map(|url| url.to_string()).collect();
        urls.dedup();
        urls
    }

    pub(crate) fn settings(&self, nodes: &Nodes, node_id: NodeId) -> Values {
        let mut values = Values::from_iter(self.push.then(|| ("push".to_owned(), true.into())));
        let Some((host, port)) = self.address(nodes, node_id) else { return values };
        let has_ipv6 = nodes.nodes.iter().any(|it| it.node_id == node_id && it.listen == "::");
        let listen = match Host::parse(host) {
            Some(Host::Address(address)) if address.is_loopback() => host,
            Some(Host::Address(address)) if address.is_ipv6() => "::",
            _ if is_loopback(host) => "127.0.0.1",
            _ if has_ipv6 => "::",
            _ => "0.0.0.0",
        };
        let mut set = |key: &str, value| drop(values.insert(key.to_owned(), value));
        set("web", quoted(&host_port(listen, port)));
        set("web_urls", self.urls(nodes, node_id).into());
        match self.certificate {
            Certificate::Off | Certificate::Own => {}
            Certificate::Public => {
                set("tls_cert", quoted(TLS_CERT));
                set("tls_key", quoted(TLS_KEY));
            }
            Certificate::Proxy => {
                let port = PROXIED_PORT + port.saturating_sub(OTHER_PORTS);
                set("web", quoted(&host_port("127.0.0.1", port)));
                set("web_proxies", vec!["127.0.0.1"].into());
            }
            Certificate::Acme => {
                for (key, value) in [
                    ("acme", self.acme.as_deref()),
                    ("acme_email", self.acme_email.as_deref()),
                    ("https_roots", self.https_roots.is_some().then_some(HTTPS_ROOTS)),
                ] {
                    if let Some(value) = value {
                        set(key, quoted(value));
                    }
                }
            }
        }
        values
    }

    fn address<'a>(&self, nodes: &'a Nodes, node_id: NodeId) -> Option<(&'a str, u16)> {
        if self.certificate == Certificate::Off {
            return None;
        }
        let host = &nodes.nodes.iter().find(|node| node.node_id == node_id)?.host;
        let mut on_host = nodes.nodes.iter().filter(|node| node.host == *host);
        let before = u16::try_from(on_host.position(|node| node.node_id == node_id)?).ok()?;
        let port = if before == 0 && !is_loopback(host) { PORT } else { OTHER_PORTS + before };
        Some((host, port))
    }
}

/// Whether browsers use the host name from `nodes.conf`, as `setup` arranges it.
pub(crate) fn has_own_url(installation: &Installation) -> bool {
    url_hosts(&installation.settings).any(|host| host.eq_ignore_ascii_case(&installation.host))
}

fn url_hosts(settings: &Values) -> impl Iterator<Item = String> {
    let urls = settings.get("web_urls").and_then(toml::Value::as_array).into_iter().flatten();
    let host = |url: &toml::Value| {
        let address = url.as_str()?.split_once("://")?.1.trim_end_matches('/');
        let without_port = address.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
        Some(Host::parse(without_port.map_or(address, |(host, _)| host))?.to_string())
    };
    urls.filter_map(host)
}

pub(crate) fn parse_certificate(text: &str) -> Result<Certificate, String> {
    Certificate::from_str(text, true)
        .map_err(|_| "write off, acme, own, public or proxy".to_owned())
}

pub(crate) fn parse_name(text: &str) -> Result<String, String> {
    if text.is_empty() { Ok(String::new()) } else { Ok(web_certificate::host(text)?.to_string()) }
}
