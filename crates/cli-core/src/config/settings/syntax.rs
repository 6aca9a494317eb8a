//! The types of values that settings have: how each is parsed and shown.

use super::declaration::{Declaration, SettingRow};
use super::layers::Layers;
use super::{level, store};
use crate::config::error::{Given, Origin};
use crate::config::secrets::HIDDEN;
use crate::config::store_url::StoreUrl;
use crate::config::values::{Kind, list, switch};
use ipnet::IpNet;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_chat::text::units;
use rustchat_net::acme::Directory;
use rustchat_net::https::{Proxy, ProxyExceptions};
use rustchat_net::push::{Contact, Hosts};
use rustchat_server::web;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

type Parse<T> = fn(&str) -> Result<T, String>;
type Show<T> = fn(&T) -> String;
/// Finds the value of a key, and records its errors.
type Read<T> = fn(&mut Layers<'_>, &str) -> Option<Given<T>>;

/// Parses and shows the values of one type.
pub(super) struct Syntax<T> {
    pub kind: Kind,
    /// The name of the value in the help of a flag.
    pub value_name: &'static str,
    /// Without a parser, `read` does the parsing, and a flag accepts any text. That keeps secrets
    /// out of clap's errors, which quote the text.
    parse: Option<Parse<T>>,
    /// Replaces `parse` when the settings are read.
    read: Option<Read<T>>,
    /// Leaves out secrets.
    pub show: Show<T>,
    /// The value with its secrets, for comparisons.
    pub secret: Option<Show<T>>,
    /// The value spelled out for people.
    words: Option<Show<T>>,
}

impl<T> Syntax<T> {
    const fn new(kind: Kind, value_name: &'static str, parse: Parse<T>, show: Show<T>) -> Self {
        Self { kind, value_name, parse: Some(parse), read: None, show, secret: None, words: None }
    }

    /// A text that is checked only when the settings are read.
    const fn read_by(value_name: &'static str, read: Read<T>, show: Show<T>) -> Self {
        let kind = Kind::Text;
        Self { kind, value_name, parse: None, read: Some(read), show, secret: None, words: None }
    }

    pub(super) fn check(&self, text: &str) -> Result<(), String> {
        self.parse.map_or(Ok(()), |parse| parse(text).map(drop))
    }

    pub(super) fn read(&self, layers: &mut Layers<'_>, key: &str) -> Option<Given<T>> {
        match self.read {
            Some(read) => read(layers, key),
            None => layers.take(key, self.parse?),
        }
    }

    pub(super) fn row(&self, setting: &Declaration, given: Option<&Given<T>>) -> SettingRow {
        let text = |show: Option<Show<T>>| Some(show?(&given?.value));
        let shown = text(Some(self.show)).unwrap_or_else(|| "none".to_owned());
        SettingRow {
            key: setting.key.to_owned(),
            whole: text(self.secret).unwrap_or_else(|| shown.clone()),
            shown,
            words: text(self.words),
            origin: given.map_or(Origin::Default, |given| given.origin.clone()),
            applies: setting.applies,
        }
    }
}

fn or_off(value: Option<impl ToString>) -> String {
    value.map_or("off".to_owned(), |value| value.to_string())
}

fn joined(items: &[impl ToString]) -> String {
    let items: Vec<_> = items.iter().map(ToString::to_string).collect();
    if items.is_empty() { "none".to_owned() } else { items.join(",") }
}

pub(super) const SWITCH: Syntax<bool> = Syntax::new(Kind::Switch, "", switch, bool::to_string);

/// A switch whose variable accepts any text, like clap's `FalseyValueParser`.
pub(super) const LENIENT_SWITCH: Syntax<bool> = Syntax {
    read: Some(|layers, key| {
        layers.of_variable(key, is_truthy).or_else(|| layers.take(key, switch))
    }),
    ..SWITCH
};

fn is_truthy(text: &str) -> bool {
    !["n", "no", "f", "false", "off", "0"].contains(&text.to_lowercase().as_str())
}

pub(super) const FILE: Syntax<PathBuf> =
    Syntax::read_by("FILE", |layers, key| layers.path(key), |path| path.display().to_string());

pub(super) const DIRECTORY: Syntax<PathBuf> = Syntax { value_name: "DIR", ..FILE };

pub(super) const STORE_FILE: Syntax<PathBuf> =
    Syntax { read: Some(|layers, _| store::file_in_use(layers)), ..FILE };

pub(super) const STORE: Syntax<StoreUrl> = Syntax {
    secret: Some(|store| match store {
        StoreUrl::Mongo(url) => url.clone(),
        StoreUrl::Embedded => store.to_string(),
    }),
    ..Syntax::read_by("STORE", |layers, _| store::url(layers), StoreUrl::to_string)
};

pub(super) const NODE_ID: Syntax<NodeId> =
    Syntax::new(Kind::Number, "ID", node_id, NodeId::to_string);

fn node_id(text: &str) -> Result<NodeId, String> {
    let node_id = text.parse().ok().filter(|node_id| (1..=limits::MAX_NODE_ID).contains(node_id));
    node_id.map(NodeId).ok_or_else(|| {
        format!("{text:?} is not a node ID; write a number from 1 to {}", limits::MAX_NODE_ID)
    })
}

pub(super) const fn days<T: From<u16> + ToString>() -> Syntax<T> {
    Syntax::new(Kind::Amount, "DAYS", whole_days, T::to_string)
}

fn whole_days<T: From<u16>>(text: &str) -> Result<T, String> {
    let days = number_of_days(text).filter(|days| (1..=3650).contains(days)).map(T::from);
    days.ok_or_else(|| format!("{text:?} is not a number of days; write 1 to 3650"))
}

fn number_of_days(text: &str) -> Option<u16> {
    const DAY_MS: u128 = 24 * 3600 * 1000;
    match units::duration_with_unit(text).map(|time| time.as_millis()) {
        Some(ms) if ms.is_multiple_of(DAY_MS) => u16::try_from(ms / DAY_MS).ok(),
        _ => text.parse().ok(),
    }
}

pub(super) const HSTS: Syntax<Option<u16>> =
    Syntax::new(Kind::Amount, "DAYS", hsts, |days| or_off(*days));

/// The maximum catches a number of seconds, which would bind browsers for a lifetime.
fn hsts(text: &str) -> Result<Option<u16>, String> {
    match number_of_days(text) {
        Some(days @ 0..=730) => Ok(Some(days)),
        _ if text == "off" => Ok(None),
        _ => Err(format!("{text:?} is not a number of days; write 0 to 730, or \"off\"")),
    }
}

pub(super) const CAPACITY: Syntax<u32> = Syntax::new(Kind::Number, "N", capacity, u32::to_string);

fn capacity(text: &str) -> Result<u32, String> {
    let most = limits::MAX_CAPACITY;
    text.parse().ok().filter(|capacity| *capacity <= most).ok_or_else(|| {
        format!("{text:?} is not a capacity; write 0 to {most}, relative to the other servers")
    })
}

pub(super) const COPIES: Syntax<u32> = Syntax::new(Kind::Number, "N", copies, u32::to_string);

fn copies(text: &str) -> Result<u32, String> {
    let most = limits::NODES;
    let copies = text.parse::<u32>().ok().filter(|copies| (1..=most).contains(&(*copies as usize)));
    copies.ok_or_else(|| format!("{text:?} is not a number of copies; write 1 to {most}"))
}

pub(super) const DURATION: Syntax<Duration> = Syntax {
    words: Some(|time| units::in_words(*time)),
    ..Syntax::new(Kind::Amount, "TIME", units::duration, |time| units::show_duration(*time))
};

pub(super) const REPAIR_DELAY: Syntax<Duration> = Syntax { parse: Some(repair_delay), ..DURATION };

/// 0 is refused because it could mean "never" as well as "at once".
fn repair_delay(text: &str) -> Result<Duration, String> {
    let time = Some(units::duration(text)?).filter(|t| (1..=365 * 86_400).contains(&t.as_secs()));
    time.ok_or_else(|| format!("{text:?} is out of range; write 1s to 365d"))
}

pub(super) const PUSH_WAIT: Syntax<Duration> =
    Syntax { parse: Some(push_wait), words: None, ..DURATION };

fn push_wait(text: &str) -> Result<Duration, String> {
    /// 0 could mean "never" as well as "at once".
    const SHORTEST: Duration = Duration::from_millis(10);
    /// A longer wait would notify people when it is too late.
    const LONGEST: Duration = Duration::from_secs(3600);
    let time = units::duration(text)?;
    if (SHORTEST..=LONGEST).contains(&time) {
        return Ok(time);
    }
    let [least, most] = [SHORTEST, LONGEST].map(units::show_duration);
    Err(format!("{text:?} is out of range; write {least} to {most}"))
}

pub(super) const SIZE: Syntax<u64> =
    Syntax::new(Kind::Amount, "SIZE", units::size, |bytes| units::show_size(*bytes));

pub(super) const RATE: Syntax<u64> =
    Syntax::new(Kind::Amount, "RATE", rate, |bytes| units::show_size(*bytes) + "/s");

/// The minimum catches a forgotten unit.
fn rate(text: &str) -> Result<u64, String> {
    let rate = units::size(text.strip_suffix("/s").unwrap_or(text)).ok().filter(|n| *n >= 1024);
    rate.ok_or_else(|| format!("{text:?} is not a rate; write it like 8MiB/s, at least 1KiB/s"))
}

/// A listen address, or `off`. `parse` calls [`address`] with an example for its error.
pub(super) const fn listener(parse: Parse<Option<SocketAddr>>) -> Syntax<Option<SocketAddr>> {
    Syntax::new(Kind::Text, "ADDRESS", parse, |address| or_off(*address))
}

pub(super) fn address(text: &str, example: &str) -> Result<Option<SocketAddr>, String> {
    match text {
        "off" => Ok(None),
        _ => text.parse().map(Some).map_err(|_| {
            format!("{text:?} is not an address; write {example:?}, or \"off\" for no listener")
        }),
    }
}

pub(super) const IRC_NAME: Syntax<String> =
    Syntax::new(Kind::Text, "HOST", irc_name, String::clone);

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

pub(super) const WEB_URLS: Syntax<Vec<web::Origin>> =
    Syntax::new(Kind::List, "URL,…", web_urls, |urls| joined(urls));

fn web_urls(text: &str) -> Result<Vec<web::Origin>, String> {
    let url = |url| web::Origin::parse(url).map_err(|why| format!("{url:?}: {why}"));
    match list(text).count() {
        0..=limits::WEB_URLS => list(text).map(url).collect(),
        many => Err(format!("{many} addresses are too many; write at most {}", limits::WEB_URLS)),
    }
}

pub(super) const NETWORKS: Syntax<Vec<IpNet>> =
    Syntax::new(Kind::List, "NETWORK,…", networks, |networks| joined(networks));

fn networks(text: &str) -> Result<Vec<IpNet>, String> {
    let network = |text: &str| {
        let parsed = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
        parsed.map_err(|_| format!("{text:?} is not an address; write 127.0.0.1 or 10.0.0.0/24"))
    };
    list(text).map(network).collect()
}

pub(super) const ACME: Syntax<Option<Directory>> =
    Syntax::new(Kind::Text, "AUTHORITY", acme, |directory| or_off(directory.as_ref()));

fn acme(text: &str) -> Result<Option<Directory>, String> {
    const ADVICE: &str =
        "write \"letsencrypt\", \"letsencrypt-staging\", a directory's https URL, or \"off\"";
    match text {
        "off" => Ok(None),
        _ => Directory::parse(text).map(Some).ok_or_else(|| ADVICE.to_owned()),
    }
}

pub(super) const EMAIL: Syntax<Option<String>> =
    Syntax::new(Kind::Text, "ADDRESS", email, |address| joined(address.as_slice()));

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

pub(super) const PROXY: Syntax<Option<Proxy>> = Syntax {
    secret: Some(|proxy| {
        or_off(proxy.as_ref()) + proxy.as_ref().and_then(Proxy::authorization).unwrap_or_default()
    }),
    ..Syntax::read_by("URL", |layers, key| layers.take(key, proxy), |proxy| or_off(proxy.as_ref()))
};

/// The error does not quote the text, which may hold a password.
fn proxy(text: &str) -> Result<Option<Proxy>, String> {
    match text {
        "off" => Ok(None),
        _ => Proxy::parse(text).map(Some).map_err(|why| why.to_string()),
    }
}

pub(super) const PROXY_EXCEPTIONS: Syntax<ProxyExceptions> = Syntax::new(
    Kind::List,
    "HOST,…",
    |text| ProxyExceptions::parse(list(text)).map_err(|why| why.to_string()),
    |hosts| joined(hosts.entries()),
);

pub(super) const PUSH_HOSTS: Syntax<Hosts> = Syntax::new(
    Kind::List,
    "HOST,…",
    |text| Hosts::parse(list(text)).map_err(|why| why.to_string()),
    |hosts| joined(&hosts.entries()),
);

pub(super) const PUSH_ALLOWLIST: Syntax<Hosts> = Syntax {
    // The whole list would push the origins of all settings off the screen.
    show: |hosts| match *hosts == Hosts::default() {
        true => "default".to_owned(),
        false => joined(&hosts.entries()),
    },
    ..PUSH_HOSTS
};

pub(super) const CONTACT: Syntax<Contact> = Syntax::new(
    Kind::Text,
    "URL",
    |text| Contact::parse(text).map_err(|why| why.to_string()),
    Contact::to_string,
);

pub(super) const LINKS: Syntax<Vec<String>> =
    Syntax::new(Kind::List, "HOST:PORT,…", links, |addresses| joined(addresses));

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

/// Public age keys. Those in the variable are passed on unchecked: a mistake there must not stop
/// the server, and must make `backup create` fail rather than write an unencrypted backup.
pub(super) const RECIPIENTS: Syntax<Vec<String>> = Syntax {
    read: Some(|layers, key| {
        layers.of_variable(key, keys).or_else(|| layers.take(key, public_keys))
    }),
    ..Syntax::new(Kind::List, "KEY,…", public_keys, |keys| {
        // Any other text may be the private key.
        joined(&Vec::from_iter(keys.iter().map(|key| if is_public(key) { key } else { HIDDEN })))
    })
};

fn keys(text: &str) -> Vec<String> {
    text.replace(',', " ").split_whitespace().map(str::to_owned).collect()
}

fn is_public(key: &str) -> bool {
    key.to_lowercase().starts_with("age1")
}

fn public_keys(text: &str) -> Result<Vec<String>, String> {
    let all = Some(keys(text)).filter(|all| all.iter().all(|key| is_public(key)));
    all.ok_or_else(|| "write public keys from `age-keygen`, which begin with \"age1\"".to_owned())
}

/// A shell command, or `off`. Any of its words may be a secret.
pub(super) const COMMAND: Syntax<Option<String>> = Syntax {
    secret: Some(|command| or_off(command.as_ref())),
    ..Syntax::new(Kind::Text, "COMMAND", command, |command| {
        or_off(command.as_ref().map(|_| HIDDEN))
    })
};

fn command(text: &str) -> Result<Option<String>, String> {
    Ok(Some(text.to_owned()).filter(|text| !matches!(text.trim(), "" | "off")))
}

pub(super) const LOG_LEVEL: Syntax<String> = Syntax::new(
    Kind::Text,
    "LEVEL",
    |text| level::check(text).map(|()| text.to_owned()),
    String::clone,
);

pub(super) const LOG_FORMAT: Syntax<LogFormat> =
    Syntax::new(Kind::Text, "FORMAT", log_format, |format| format.name().to_owned());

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

fn log_format(text: &str) -> Result<LogFormat, String> {
    match text {
        "auto" => Ok(LogFormat::Auto),
        "text" => Ok(LogFormat::Text),
        "json" => Ok(LogFormat::Json),
        _ => Err(format!("{text:?} is not a format; write \"auto\", \"text\" or \"json\"")),
    }
}
