//! The effective configuration of a server: settings, `nodes.conf` and this machine combined. Also
//! as rows, to show or compare them.

use super::installed::given_or_here;
use super::last_store::Server;
use crate::config::dirs::{keys_beside, keys_of_data};
pub use crate::config::settings::SettingRow;
use crate::config::settings::{Given, Origin, Settings, Sources};
use crate::config::{self, ConfigError, Node, Nodes, StoreUrl, own_node};
use crate::outcome::Failure;
use rustchat_net::https::Proxy;
use rustchat_net::listener::loopback_for;
use rustchat_net::tls;
use rustchat_server::push::PushConfig;
use rustchat_server::web::{Hsts, Page, WebConfig};
use rustchat_server::{AcmeConfig, AcmeFiles, ShardSettings};
use rustchat_wire::code::GatewayKind;
use serde_json::{Map, Value, json};
use std::net::{SocketAddr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The resolved configuration of a server.
#[derive(Clone, Debug)]
pub struct Effective {
    pub settings: Settings,
    /// The `nodes.conf` in use, if any.
    pub file: Option<Given<PathBuf>>,
    pub nodes: Nodes,
    /// This server's entry in `nodes`.
    pub own: Node,
    pub client_listen: SocketAddr,
    pub peer_listen: SocketAddr,
    /// Address for probes and metrics; `None` turns it off.
    pub admin: Given<Option<SocketAddr>>,
    pub data: Given<PathBuf>,
    pub store: Given<StoreUrl>,
    pub keys: Given<PathBuf>,
}

impl Effective {
    /// Reads and checks everything that a server needs before it starts. Returns all errors, not
    /// only the first.
    pub fn load(sources: &Sources) -> Result<Self, Vec<ConfigError>> {
        let (settings, mut errors) = match sources.load() {
            Ok(settings) => (Some(settings), Vec::new()),
            Err(errors) => (None, errors),
        };
        // Check nodes.conf even if the settings are invalid, to report all errors at once.
        let named = match &settings {
            Some(settings) => settings.nodes.clone(),
            None => sources.nodes(),
        };
        let file = given_or_here(named.as_ref().map(|given| given.value.clone()));
        let file = file.map(|value| Given {
            value,
            origin: named.map_or(Origin::Default, |given| given.origin),
        });
        let nodes = match &file {
            Some(file) => config::read_with_all_errors(&file.value),
            None => Ok(config::single()),
        };
        let nodes = nodes.map_err(|more| errors.extend(more)).ok();
        let (Some(settings), Some(nodes)) = (settings, nodes) else { return Err(errors) };
        resolve(settings, file, nodes)
    }

    /// All settings, with the defaults that depend on the machine, the cluster or other settings.
    pub fn rows(&self) -> Vec<SettingRow> {
        let mut settings = self.settings.clone();
        let origin = settings.node.map_or(Origin::Default, |node| node.origin);
        settings.node = Some(Given { value: self.own.node_id, origin });
        settings.nodes = self.file.clone();
        settings.data = Some(self.data.clone());
        settings.store = Some(self.store.clone());
        settings.keys = Some(self.keys.clone());
        settings.admin = Some(self.admin.clone());
        settings.irc_name = Some(self.irc_name());
        if settings.hooks.origin == Origin::Default {
            settings.hooks.value = settings.web.value;
        }
        settings.rows()
    }

    /// Returns a warning if the store is not the one that this server last ran with. Fails if that
    /// was a database, and nothing names a store now.
    pub fn compare_store(&self) -> Result<Option<String>, Failure> {
        let server = Server {
            cluster: &self.nodes.cluster,
            node_id: self.own.node_id,
            data: &self.data.value,
            keys: Some(&self.keys.value),
        };
        server.compare(&self.store)
    }

    pub fn irc_name(&self) -> Given<String> {
        let usual = || Given::default_of(format!("{}.rustchat", self.nodes.cluster));
        self.settings.irc_name.clone().unwrap_or_else(usual)
    }

    pub const fn shards(&self) -> ShardSettings {
        ShardSettings {
            capacity: self.settings.capacity.value,
            copies: self.settings.copies.value,
            repair_after: self.settings.repair_after.value,
            move_rate: self.settings.move_rate.value,
        }
    }

    /// The certificate in `tls_cert` or from `acme`, not yet loaded.
    pub fn public_certificate(&self) -> Option<tls::PublicCertificate> {
        if self.settings.acme.value.is_some() {
            let file = AcmeFiles::in_data(&self.data.value).certificate();
            return Some(tls::PublicCertificate::by_acme(file));
        }
        let chain = self.settings.tls_cert.clone()?;
        let key = self.settings.tls_key.clone()?;
        Some(tls::PublicCertificate::new(chain.value, key.value))
    }

    /// The gateways that a setting turns off, rather than the default.
    pub fn gateways_off(&self) -> Vec<GatewayKind> {
        let Settings { web, hooks, irc, .. } = &self.settings;
        [(GatewayKind::Web, web), (GatewayKind::Hooks, hooks), (GatewayKind::Irc, irc)]
            .into_iter()
            .filter(|(_, given)| given.value.is_none() && given.origin != Origin::Default)
            .map(|(kind, _)| kind)
            .collect()
    }

    /// The gateway for browsers, if it is turned on. `page` builds the web UI's files.
    pub fn web<E: std::fmt::Display>(
        &self,
        page: impl FnOnce() -> Result<Page, E>,
    ) -> Result<Option<WebConfig>, ConfigError> {
        let Settings { web, web_urls, web_proxies, .. } = &self.settings;
        let Some(listen) = web.value else { return Ok(None) };
        let certificate = tls::PublicCertificate::for_browsers(&self.keys.value).map(Arc::new);
        let has_certificate = certificate.is_some() || self.public_certificate().is_some();
        if !has_certificate && !listen.ip().is_loopback() {
            return Err(web.origin.error(format!(
                "\"web\" needs a certificate that browsers accept, except on loopback: set acme, set \
                 tls_cert and tls_key, or run `rustchat keys web` and copy its {} into {}",
                tls::WEB_FILE,
                self.keys.value.display()
            )));
        }
        let urls = web_urls.value.clone();
        let proxies = web_proxies.value.clone();
        let page = page().map_err(|error| {
            web.origin.error(format!("this program was built with a faulty page: {error}"))
        })?;
        let web = WebConfig { listen, urls, proxies, certificate, acme: None, hsts: None, page };
        let acme = self.acme(&web)?;
        let hsts = self.hsts(&web, has_certificate)?;
        Ok(Some(WebConfig { acme, hsts, ..web }))
    }

    fn hsts(&self, web: &WebConfig, has_certificate: bool) -> Result<Option<Hsts>, ConfigError> {
        let Given { value: Some(days), origin } = &self.settings.web_hsts else { return Ok(None) };
        let has_https = has_certificate || !web.proxies.is_empty();
        let hsts = Hsts::new(*days, web.own_names(&self.own.host), has_https);
        hsts.map(Some).map_err(|why| origin.error(why.to_string()))
    }

    /// Returns a warning if HSTS applies to names whose certificate is from the private CA.
    pub fn hsts_warning(&self, web: &WebConfig) -> Option<String> {
        let shows_private_ca = self.public_certificate().is_none() && web.proxies.is_empty();
        if shows_private_ca { web.hsts.as_ref()?.private_ca_warning() } else { None }
    }

    fn acme(&self, web: &WebConfig) -> Result<Option<AcmeConfig>, ConfigError> {
        let Settings { acme, acme_email, https_roots, .. } = &self.settings;
        let Some(directory) = acme.value.clone() else { return Ok(None) };
        let names = Vec::from_iter(web.own_names(&self.own.host));
        if names.is_empty() {
            let text = "\"acme\" needs a DNS name in web_urls, such as https://chat.example";
            return Err(acme.origin.error(text));
        }
        Ok(Some(AcmeConfig {
            directory,
            names,
            email: acme_email.value.clone(),
            roots: https_roots.clone().map(|given| given.value),
            proxy: self.proxy(),
            files: AcmeFiles::in_data(&self.data.value),
        }))
    }

    fn proxy(&self) -> Option<Proxy> {
        let Settings { https_proxy, no_proxy, .. } = &self.settings;
        Some(https_proxy.value.clone()?.except(no_proxy.value.clone()))
    }

    pub fn push(&self) -> PushConfig {
        let Settings { push, https_roots, .. } = self.settings.clone();
        PushConfig {
            is_on: push.is_on.value,
            hosts: push.hosts.value,
            unlimited: push.unlimited.value,
            contact: push.contact.value,
            delay: push.delay.value,
            urgent_interval: push.urgent_interval.value,
            roots: https_roots.map(|given| given.value),
            proxy: self.proxy(),
        }
    }

    /// All settings on one line, for the log.
    pub fn line(&self) -> String {
        let words = self.rows().into_iter().map(|row| format!("{}={}", row.key, row.shown));
        words.collect::<Vec<_>>().join(" ")
    }

    /// The contents of `nodes.conf` as rows. (Its store is among the settings.)
    pub fn nodes_rows(&self) -> Vec<(String, String)> {
        let nodes = &self.nodes;
        let id = nodes.cluster_id.map(hex::encode);
        let mut rows = vec![
            ("cluster".to_owned(), nodes.cluster.clone()),
            ("cluster_id".to_owned(), id.unwrap_or_else(|| "none".to_owned())),
            ("discovery".to_owned(), nodes.discovery.to_string()),
        ];
        for node in &nodes.nodes {
            let Node { node_id, host, listen, client, peer, admin } = node;
            let mut row =
                |key: &str, text: String| rows.push((format!("node {node_id} {key}"), text));
            row("host", host.clone());
            row("listen", listen.clone());
            row("client", client.to_string());
            row("peer", peer.to_string());
            row("admin", admin.map_or("none".to_owned(), |port| port.to_string()));
        }
        rows
    }
}

fn resolve(
    settings: Settings,
    file: Option<Given<PathBuf>>,
    nodes: Nodes,
) -> Result<Effective, Vec<ConfigError>> {
    let mut errors = Vec::new();
    let node_id = settings.node.as_ref().map(|node| node.value);
    let path = file.as_ref().map(|given| given.value.as_path());
    let own = match own_node::find(&nodes, node_id, &own_node::System) {
        Err(ConfigError::Elsewhere(why)) if was_set_up(&settings, path, &nodes) => {
            Err(ConfigError::Unresolved(why))
        }
        found => found,
    };
    let Some(own) = or_record(&mut errors, own).cloned() else { return Err(errors) };
    let data = match &settings.data {
        Some(data) => Some(data.clone()),
        None => or_record(&mut errors, config::dirs::data(&nodes.cluster, own.node_id))
            .map(Given::default_of),
    };
    let client_listen = or_record(&mut errors, listen(&own, own.client));
    let peer_listen = or_record(&mut errors, listen(&own, own.peer));
    let (Some(data), Some(client_listen), Some(peer_listen)) = (data, client_listen, peer_listen)
    else {
        return Err(errors);
    };
    if !errors.is_empty() {
        return Err(errors);
    }
    let admin = settings.admin.clone().unwrap_or_else(|| admin(path, &own, client_listen));
    let store = settings.store.clone().unwrap_or_else(|| Given {
        value: nodes.store.clone(),
        origin: config::nodes_origin(path, None, "store"),
    });
    let keys =
        settings.keys.clone().unwrap_or_else(|| Given::default_of(keys_dir(path, &data.value)));
    Ok(Effective {
        settings,
        file,
        nodes,
        own,
        client_listen,
        peer_listen,
        admin,
        data,
        store,
        keys,
    })
}

/// Whether this machine has keys or data of a server in `nodes.conf`. If so, it is one of these
/// servers, and its network address may just not be up yet.
fn was_set_up(settings: &Settings, file: Option<&Path>, nodes: &Nodes) -> bool {
    let keys = settings.keys.as_ref().map(|keys| keys.value.clone());
    let keys = keys.or_else(|| file.map(keys_beside));
    let data = settings.data.as_ref().is_some_and(|data| data.value.is_dir());
    let has = |node: &Node| {
        keys.as_ref().is_some_and(|keys| tls::node_file(keys, node.node_id).exists())
            || config::dirs::data(&nodes.cluster, node.node_id).is_ok_and(|data| data.is_dir())
    };
    data || nodes.nodes.iter().any(has)
}

fn or_record<T>(errors: &mut Vec<ConfigError>, read: Result<T, ConfigError>) -> Option<T> {
    read.map_err(|why| errors.push(why)).ok()
}

/// The default admin address is reachable from this machine only: the server's own address if it is
/// a loopback one, so that several servers on one machine do not collide, else 127.0.0.1.
fn admin(file: Option<&Path>, own: &Node, listens: SocketAddr) -> Given<Option<SocketAddr>> {
    let ip = loopback_for(listens.ip());
    Given {
        value: own.admin.map(|port| SocketAddr::new(ip, port)),
        origin: config::nodes_origin(file, Some(own.node_id), "admin"),
    }
}

/// The default key directory: beside `nodes.conf`, else beside the data directory. Not inside it,
/// since that may be moved aside.
fn keys_dir(nodes: Option<&Path>, data: &Path) -> PathBuf {
    match nodes {
        Some(file) => keys_beside(file),
        None => keys_of_data(data),
    }
}

fn listen(own: &Node, port: u16) -> Result<SocketAddr, ConfigError> {
    let unresolved = |why: &str| {
        ConfigError::Unresolved(format!("server {}: {}: {why}", own.node_id, own.listen))
    };
    let mut found = (own.listen.as_str(), port)
        .to_socket_addrs()
        .map_err(|why| unresolved(&why.to_string()))?;
    found.next().ok_or_else(|| unresolved("the name has no address"))
}

pub fn document(effective: &Effective) -> Value {
    let settings = effective.rows().into_iter().map(|row| {
        let value = json!({ "value": row.shown, "origin": row.origin.to_string() });
        (row.key, value)
    });
    let file = effective.settings.file.as_ref().map(|file| file.display().to_string());
    json!({
        "schema": 1,
        "file": file,
        "settings": settings.collect::<Map<_, _>>(),
        "nodes": effective.nodes_rows().into_iter().collect::<std::collections::BTreeMap<_, _>>(),
    })
}
