//! A server's own settings. Flags override the environment, which overrides the configuration file,
//! which overrides the defaults. Every value remembers its origin.

mod backup;
mod layers;
mod level;
mod push;
mod sources;

use super::error::ConfigError;
pub use super::error::{Given, Origin};
use super::store_url::StoreUrl;
pub use super::values::flag;
pub use super::values::variable;
use super::values::{list, switch};
pub use backup::BackupSettings;
use ipnet::IpNet;
pub use layers::KEYS;
use layers::Layers;
pub use layers::typed;
pub use push::PushSettings;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_chat::text::units;
use rustchat_net::acme::Directory;
use rustchat_net::https::{Proxy, ProxyExceptions};
use rustchat_server::web;
pub use sources::{DEFAULT_FILE, Sources};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The systemd credential with the database URL.
pub(crate) const STORE_CREDENTIAL: &str = "store";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LogFormat {
    /// Text on a terminal, else JSON.
    #[default]
    Auto,
    Text,
    /// One JSON object per line.
    Json,
}

impl LogFormat {
    /// The name in the configuration file.
    pub fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Text => "text",
            Self::Json => "json",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogSettings {
    /// A level, or filters in the syntax of `RUSTCHAT_LOG`.
    pub level: Given<String>,
    pub format: Given<LogFormat>,
    /// Directory for log files. The log also goes to standard error.
    pub dir: Option<Given<PathBuf>>,
    /// Number of days to keep log files, 1 to 3650.
    pub keep: Given<usize>,
}

/// The settings of one server. `None` means that `nodes.conf` or the system decides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The configuration file that was read.
    pub file: Option<PathBuf>,
    /// Node ID, 1 to 999.
    pub node: Option<Given<NodeId>>,
    /// Path of `nodes.conf`.
    pub nodes: Option<Given<PathBuf>>,
    pub data: Option<Given<PathBuf>>,
    pub store: Option<Given<StoreUrl>>,
    pub keys: Option<Given<PathBuf>>,
    /// Turns off TLS.
    pub insecure_plain: Given<bool>,
    /// Address for probes and metrics; `Some` with the value `None` turns it off.
    pub admin: Option<Given<Option<SocketAddr>>>,
    /// Address for IRC clients; `None` turns it off.
    pub irc: Given<Option<SocketAddr>>,
    /// The server's name in IRC replies.
    pub irc_name: Option<Given<String>>,
    /// Address for webhooks. `None` turns them off, but as the default leaves them to the page.
    pub hooks: Given<Option<SocketAddr>>,
    /// Address for browsers; `None` turns the page off.
    pub web: Given<Option<SocketAddr>>,
    /// The addresses at which browsers reach this server; empty: its host and port.
    pub web_urls: Given<Vec<web::Origin>>,
    /// The proxies that report a browser's address.
    pub web_proxies: Given<Vec<IpNet>>,
    /// Certificate chain for the gateways. It is set together with `tls_key`.
    pub tls_cert: Option<Given<PathBuf>>,
    pub tls_key: Option<Given<PathBuf>>,
    /// The authority from which the server orders that certificate; `None` turns it off.
    pub acme: Given<Option<Directory>>,
    pub acme_email: Given<Option<String>>,
    /// Further roots for connections to the authority and to push services.
    pub https_roots: Option<Given<PathBuf>>,
    pub https_proxy: Given<Option<Proxy>>,
    pub no_proxy: Given<ProxyExceptions>,
    pub push: PushSettings,
    /// Number of days to keep the audit trail, 1 to 3650.
    pub audit_days: Given<u32>,
    /// Servers of other clusters, as `host:port`; at most [`limits::LINKS`].
    pub links: Given<Vec<String>>,
    /// Trust other clusters at first contact.
    pub trust_new_links: Given<bool>,
    /// The leadership returns to this server.
    pub preferred_leader: Given<bool>,
    /// Time limit for an orderly shutdown.
    pub shutdown_grace: Given<Duration>,
    /// Size of the log since the last snapshot at which the next one is taken.
    pub snapshot_log_bytes: Given<u64>,
    /// This server's share of the history, relative to the others'.
    pub capacity: Given<u32>,
    /// Number of servers that hold each part of the history.
    pub copies: Given<u32>,
    /// How long a server is down before others take over its history.
    pub repair_after: Given<Duration>,
    /// Bytes a second at which this server copies history.
    pub move_rate: Given<u64>,
    /// Bytes a second at which this server accepts files.
    pub file_rate: Given<u64>,
    pub backup: BackupSettings,
    pub log: LogSettings,
    /// Problems that are not errors, such as unknown variables.
    pub warnings: Vec<String>,
}

impl Sources {
    /// The path of `nodes.conf`, even if other settings are invalid.
    pub fn nodes(&self) -> Option<Given<PathBuf>> {
        Layers::gather(self).path("nodes")
    }

    /// Reads and checks all settings. Returns all errors, each with its file and line, variable or
    /// flag.
    pub fn load(&self) -> Result<Settings, Vec<ConfigError>> {
        let (settings, errors) = self.load_valid();
        if errors.is_empty() { Ok(settings) } else { Err(errors) }
    }

    /// The settings with defaults in place of the invalid ones, and the errors.
    pub(crate) fn load_valid(&self) -> (Settings, Vec<ConfigError>) {
        let mut layers = Layers::gather(self);
        let settings = read(&mut layers, self);
        check_gateways(&mut layers, &settings);
        let mut errors = layers.errors;
        errors.dedup();
        (settings, errors)
    }
}

fn read(layers: &mut Layers, sources: &Sources) -> Settings {
    let level = layers.take("log.level", |text| level::check(text).map(|()| text.to_owned()));
    let usual = || Given::default_of("info".to_owned());
    Settings {
        file: sources.file(),
        node: layers.take("node", node_id),
        nodes: layers.path("nodes"),
        data: layers.path("data"),
        store: store(layers, sources),
        keys: layers.path("keys"),
        insecure_plain: layers
            .take("insecure_plain", switch)
            .unwrap_or_else(|| Given::default_of(false)),
        admin: layers.take("admin", admin),
        irc: layers.take("irc", irc).unwrap_or_else(|| Given::default_of(None)),
        irc_name: layers.take("irc_name", irc_name),
        hooks: layers.take("hooks", hooks).unwrap_or_else(|| Given::default_of(None)),
        web: layers.take("web", web).unwrap_or_else(|| Given::default_of(None)),
        web_urls: layers
            .take("web_urls", web_urls)
            .unwrap_or_else(|| Given::default_of(Vec::new())),
        web_proxies: layers
            .take("web_proxies", web_proxies)
            .unwrap_or_else(|| Given::default_of(Vec::new())),
        tls_cert: layers.path("tls_cert"),
        tls_key: layers.path("tls_key"),
        acme: layers.take("acme", acme).unwrap_or_else(|| Given::default_of(None)),
        acme_email: layers.take("acme_email", email).unwrap_or_else(|| Given::default_of(None)),
        https_roots: layers.path("https_roots"),
        https_proxy: layers.take("https_proxy", proxy).unwrap_or_else(|| Given::default_of(None)),
        no_proxy: layers
            .take("no_proxy", no_proxy)
            .unwrap_or_else(|| Given::default_of(ProxyExceptions::default())),
        push: push::read(layers),
        audit_days: layers
            .take("audit_days", days)
            .unwrap_or_else(|| Given::default_of(limits::AUDIT_DAYS)),
        links: layers.take("links", links).unwrap_or_else(|| Given::default_of(Vec::new())),
        trust_new_links: layers
            .take("trust_new_links", switch)
            .unwrap_or_else(|| Given::default_of(false)),
        preferred_leader: layers
            .take("preferred_leader", switch)
            .unwrap_or_else(|| Given::default_of(false)),
        shutdown_grace: layers
            .take("shutdown_grace", units::duration)
            .unwrap_or_else(|| Given::default_of(limits::SHUTDOWN_GRACE)),
        snapshot_log_bytes: layers
            .take("snapshot_log_bytes", units::size)
            .unwrap_or_else(|| Given::default_of(limits::SNAPSHOT_LOG_BYTES)),
        capacity: layers.take("capacity", capacity).unwrap_or_else(|| Given::default_of(1)),
        copies: layers.take("copies", copies).unwrap_or_else(|| Given::default_of(limits::COPIES)),
        repair_after: layers
            .take("repair_after", repair_after)
            .unwrap_or_else(|| Given::default_of(limits::REPAIR_AFTER)),
        move_rate: layers
            .take("move_rate", rate)
            .unwrap_or_else(|| Given::default_of(limits::MOVE_RATE)),
        file_rate: layers
            .take("file_rate", rate)
            .unwrap_or_else(|| Given::default_of(limits::FILE_RATE)),
        backup: backup::read(layers),
        log: LogSettings {
            level: level.unwrap_or_else(usual),
            format: layers
                .take("log.format", format)
                .unwrap_or_else(|| Given::default_of(LogFormat::Auto)),
            dir: layers.path("log.dir"),
            keep: layers
                .take("log.keep", days)
                .unwrap_or_else(|| Given::default_of(limits::LOG_FILES)),
        },
        warnings: layers.misspelled_variables(sources),
    }
}

/// Checks the settings of the gateways against each other.
fn check_gateways(layers: &mut Layers, settings: &Settings) {
    for (key, other) in [("tls_cert", "tls_key"), ("tls_key", "tls_cert")] {
        if layers.rank(key).is_some() && layers.rank(other).is_none() {
            layers.complain(key, &format!("{key:?} is set without {other:?}; set both"));
        }
    }
    let has_acme = settings.acme.value.is_some();
    if has_acme && settings.tls_cert.is_some() {
        layers.complain("acme", "\"acme\" and \"tls_cert\" are both set; leave one out");
    }
    if has_acme && settings.web.value.is_none() {
        let text = "\"acme\" is validated on the page's port; set \"web\", or turn \"acme\" off";
        layers.complain("acme", text);
    }
    let no_certificate = settings.insecure_plain.value && settings.tls_cert.is_none() && !has_acme;
    let hook_port = settings.hooks.value.filter(|address| Some(*address) != settings.web.value);
    for (key, address) in [("irc", settings.irc.value), ("hooks", hook_port)] {
        if no_certificate && address.is_some_and(|address| !address.ip().is_loopback()) {
            let text = "works without TLS only on loopback; set tls_cert and tls_key";
            layers.complain(key, &format!("{key:?} {text}"));
        }
    }
    let all = [("irc", settings.irc.value), ("hooks", hook_port), ("web", settings.web.value)];
    for (at, (key, address)) in all.iter().enumerate() {
        let Some(address) = *address else { continue };
        let same = all[..at].iter().find(|(_, other)| other.is_some_and(|it| overlap(it, address)));
        if let Some((other, _)) = same {
            let text = format!("{other:?} and {key:?} have the same address; change one port");
            layers.complain(key, &text);
        }
    }
}

/// Whether no two sockets can listen on these addresses.
fn overlap(a: SocketAddr, b: SocketAddr) -> bool {
    let has_wildcard = a.ip().is_unspecified() || b.ip().is_unspecified();
    a == b || (has_wildcard && a.port() == b.port() && a.is_ipv4() == b.is_ipv4())
}

/// The database URL from `store`, the first line of `store_file`, or the systemd credential.
fn store(layers: &mut Layers, sources: &Sources) -> Option<Given<StoreUrl>> {
    let url = layers.rank("store");
    let file = layers.rank("store_file");
    if url.is_some() && url == file {
        let text = "\"store\" and \"store_file\" are both set; leave one out";
        layers.complain("store_file", text);
        return None;
    }
    if url > file {
        return layers.take("store", StoreUrl::parse);
    }
    if let Some(Given { value, origin }) = layers.path("store_file") {
        return secret(layers, &value, origin);
    }
    let path = match sources.variable("CREDENTIALS_DIRECTORY") {
        Some(dir) => Some(Path::new(dir).join(STORE_CREDENTIAL)).filter(|path| path.is_file()),
        None => sources.unit_credential.clone(),
    };
    secret(layers, &path?, Origin::Credential(STORE_CREDENTIAL.to_owned()))
}

/// Reads the database URL from the first line of a file. Errors never contain its secrets.
fn secret(layers: &mut Layers, file: &Path, origin: Origin) -> Option<Given<StoreUrl>> {
    let read = std::fs::read(file).map_err(|why| why.to_string());
    let parsed = read.and_then(|bytes| {
        let (text, _, _) = encoding_rs::UTF_8.decode(&bytes);
        let url = text.lines().next().unwrap_or("").trim();
        // Another text may be a bare password.
        StoreUrl::parse(url).map_err(|why| {
            match url.starts_with("mongodb") && url.contains("://") {
                true => why,
                false => "its first line must be the URL of a store".to_owned(),
            }
        })
    });
    match parsed {
        Ok(value) => Some(Given { value, origin }),
        Err(why) => {
            layers.errors.push(origin.error(format!("{}: {why}", file.display())));
            None
        }
    }
}

fn node_id(text: &str) -> Result<NodeId, String> {
    let node_id = text.parse().ok().filter(|node_id| (1..=limits::MAX_NODE_ID).contains(node_id));
    node_id.map(NodeId).ok_or_else(|| {
        format!("{text:?} is not a node ID; write a number from 1 to {}", limits::MAX_NODE_ID)
    })
}

fn days<T: From<u16>>(text: &str) -> Result<T, String> {
    const DAY_MS: u128 = 24 * 3600 * 1000;
    let days = match units::duration_with_unit(text).map(|time| time.as_millis()) {
        Some(ms) if ms.is_multiple_of(DAY_MS) => u16::try_from(ms / DAY_MS).ok(),
        _ => text.parse().ok(),
    };
    let days = days.filter(|days| (1..=3650).contains(days)).map(T::from);
    days.ok_or_else(|| format!("{text:?} is not a number of days; write 1 to 3650"))
}

fn capacity(text: &str) -> Result<u32, String> {
    let most = limits::MAX_CAPACITY;
    text.parse().ok().filter(|capacity| *capacity <= most).ok_or_else(|| {
        format!("{text:?} is not a capacity; write 0 to {most}, relative to the other servers")
    })
}

fn copies(text: &str) -> Result<u32, String> {
    let most = limits::NODES;
    let copies = text.parse::<u32>().ok().filter(|copies| (1..=most).contains(&(*copies as usize)));
    copies.ok_or_else(|| format!("{text:?} is not a number of copies; write 1 to {most}"))
}

/// 0 is refused because it could mean "never" as well as "at once".
fn repair_after(text: &str) -> Result<Duration, String> {
    let time = Some(units::duration(text)?).filter(|t| (1..=365 * 86_400).contains(&t.as_secs()));
    time.ok_or_else(|| format!("{text:?} is out of range; write 1s to 365d"))
}

/// The minimum catches a forgotten unit.
fn rate(text: &str) -> Result<u64, String> {
    let rate = units::size(text.strip_suffix("/s").unwrap_or(text)).ok().filter(|n| *n >= 1024);
    rate.ok_or_else(|| format!("{text:?} is not a rate; write it like 8MiB/s, at least 1KiB/s"))
}

fn admin(text: &str) -> Result<Option<SocketAddr>, String> {
    listener(text, "127.0.0.1:7301")
}

fn irc(text: &str) -> Result<Option<SocketAddr>, String> {
    listener(text, "0.0.0.0:6697")
}

/// A dot is required, because IRC clients use it to distinguish servers from users.
fn irc_name(text: &str) -> Result<String, String> {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    match text.len() < 64 && text.contains('.') && text.split('.').all(is_label) {
        true => Ok(text.to_owned()),
        false => Err(format!("{text:?} is not a host name with a dot, such as \"chat.example\"")),
    }
}

fn hooks(text: &str) -> Result<Option<SocketAddr>, String> {
    listener(text, "0.0.0.0:7443")
}

fn web(text: &str) -> Result<Option<SocketAddr>, String> {
    listener(text, "0.0.0.0:443")
}

fn web_urls(text: &str) -> Result<Vec<web::Origin>, String> {
    let url = |url| web::Origin::parse(url).map_err(|why| format!("{url:?}: {why}"));
    match list(text).count() {
        0..=limits::WEB_URLS => list(text).map(url).collect(),
        many => Err(format!("{many} addresses are too many; write at most {}", limits::WEB_URLS)),
    }
}

fn web_proxies(text: &str) -> Result<Vec<IpNet>, String> {
    let network = |text: &str| {
        let parsed = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
        parsed.map_err(|_| format!("{text:?} is not an address; write 127.0.0.1 or 10.0.0.0/24"))
    };
    list(text).map(network).collect()
}

pub fn acme(text: &str) -> Result<Option<Directory>, String> {
    const ADVICE: &str =
        "write \"letsencrypt\", \"letsencrypt-staging\", a directory's https URL, or \"off\"";
    match text {
        "off" => Ok(None),
        _ => Directory::parse(text).map(Some).ok_or_else(|| ADVICE.to_owned()),
    }
}

fn email(text: &str) -> Result<Option<String>, String> {
    let is_part = |part: &str| {
        !part.is_empty() && part.chars().all(|c| c.is_ascii_graphic() && !"@,:<>?".contains(c))
    };
    match text.split_once('@') {
        Some((user, domain)) if is_part(user) && is_part(domain) => Ok(Some(text.to_owned())),
        None if text.is_empty() => Ok(None),
        _ => Err(format!("{text:?} is not one mail address, such as \"ops@chat.example\"")),
    }
}

/// The error does not quote the text, which may hold a password.
fn no_proxy(text: &str) -> Result<ProxyExceptions, String> {
    ProxyExceptions::parse(list(text)).map_err(|why| why.to_string())
}

fn proxy(text: &str) -> Result<Option<Proxy>, String> {
    match text {
        "off" => Ok(None),
        _ => Proxy::parse(text).map(Some).map_err(|why| why.to_string()),
    }
}

fn listener(text: &str, example: &str) -> Result<Option<SocketAddr>, String> {
    match text {
        "off" => Ok(None),
        _ => text.parse().map(Some).map_err(|_| {
            format!("{text:?} is not an address; write {example:?}, or \"off\" for no listener")
        }),
    }
}

fn links(text: &str) -> Result<Vec<String>, String> {
    let all: Vec<String> = list(text).map(str::to_owned).collect();
    let is_address = |text: &str| {
        let parts = text.rsplit_once(':').filter(|(host, _)| !host.is_empty());
        parts.is_some_and(|(_, port)| port.parse::<u16>().is_ok_and(|port| port > 0))
    };
    if let Some(invalid) = all.iter().find(|address| !is_address(address)) {
        let text = "a server of another cluster is written HOST:PORT, with its port for clients";
        return Err(format!("{invalid:?}: {text}"));
    }
    match all.len() {
        0..=limits::LINKS => Ok(all),
        many => Err(format!("{many} addresses are too many; write at most {}", limits::LINKS)),
    }
}

fn format(text: &str) -> Result<LogFormat, String> {
    match text {
        "auto" => Ok(LogFormat::Auto),
        "text" => Ok(LogFormat::Text),
        "json" => Ok(LogFormat::Json),
        _ => Err(format!("{text:?} is not a format; write \"auto\", \"text\" or \"json\"")),
    }
}

/// Checks whether `text` is a valid value for `key`, for flags.
pub fn check(key: &str, text: &str) -> Result<(), String> {
    match key {
        "node" => node_id(text).map(drop),
        "admin" => admin(text).map(drop),
        "links" => links(text).map(drop),
        "shutdown_grace" => units::duration(text).map(drop),
        "snapshot_log_bytes" => units::size(text).map(drop),
        "capacity" => capacity(text).map(drop),
        "copies" => copies(text).map(drop),
        "repair_after" => repair_after(text).map(drop),
        "move_rate" | "file_rate" => rate(text).map(drop),
        "log.level" => level::check(text),
        "log.format" => format(text).map(drop),
        "log.keep" | "audit_days" => days::<u16>(text).map(drop),
        "irc" => irc(text).map(drop),
        "irc_name" => irc_name(text).map(drop),
        "hooks" => hooks(text).map(drop),
        "web" => web(text).map(drop),
        "web_urls" => web_urls(text).map(drop),
        "web_proxies" => web_proxies(text).map(drop),
        "acme" => acme(text).map(drop),
        "acme_email" => email(text).map(drop),
        "no_proxy" => no_proxy(text).map(drop),
        "push_hosts" | "push_unlimited" => push::hosts(text).map(drop),
        "push_contact" => push::contact(text).map(drop),
        "push_delay" | "urgent_interval" => push::wait(text).map(drop),
        "backup_recipients" => backup::recipients(text).map(drop),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests;
