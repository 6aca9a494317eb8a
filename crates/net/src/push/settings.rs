//! The hosts to which a server may post, and the contact that it gives them.

use crate::dns;
use crate::https::target_of;
use rustls::pki_types::{DnsName, ServerName};
use std::fmt;

/// The services of Apple, Google, Mozilla, Microsoft and ntfy, and that of the IRC app Goguma.
const DEFAULT_HOSTS: [&str; 7] = [
    "*.push.apple.com",
    "fcm.googleapis.com",
    // Chromium uses this host outside Chrome's stable channel.
    "jmt17.google.com",
    "updates.push.services.mozilla.com",
    "*.notify.windows.com",
    "ntfy.sh",
    "pushgarden.emersion.fr",
];
/// Apple refuses a contact whose domain cannot exist on the internet.
const PRIVATE_DOMAINS: [&str; 6] = ["localhost", "local", "internal", "invalid", "lan", "test"];

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum SettingError {
    /// It has the entry's position, because a URL in its place may hold a topic.
    #[error("write entry {0} like ntfy.example.org, *.example.org or ntfy.example.org:8443")]
    Host(usize),
    #[error(
        "write it like mailto:ops@example.org or https://example.org, with a public domain: \
         Apple refuses others"
    )]
    Contact,
}

/// The part of an endpoint that is no secret: its host in lower case, and any port but 443.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Host(String);

impl Host {
    /// `None` for a URL that the HTTPS client refuses.
    pub fn of(url: &str) -> Option<Self> {
        let target = target_of(&url.parse().ok()?).ok()?.to_ascii_lowercase();
        ServerName::try_from(dns::split(&target)?.0).ok()?;
        Some(Self(target.strip_suffix(":443").unwrap_or(&target).to_owned()))
    }

    /// Whether this is the ntfy project's own server, whose limits are published.
    pub fn is_public_ntfy(&self) -> bool {
        self.0 == "ntfy.sh"
    }

    fn is_name(&self) -> bool {
        DnsName::try_from(self.name()).is_ok()
    }

    fn name(&self) -> &str {
        dns::split(&self.0).map_or(&self.0, |(name, _)| name)
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

/// Users choose their endpoints, so without this list they could reach the servers' own network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hosts(Vec<String>);

impl Default for Hosts {
    fn default() -> Self {
        Self(DEFAULT_HOSTS.map(str::to_owned).into())
    }
}

impl Hosts {
    pub const NONE: Self = Self(Vec::new());

    /// An entry is `host` or `*.host`, with or without a port, or `default` for the default list.
    pub fn parse(entries: impl IntoIterator<Item: AsRef<str>>) -> Result<Self, SettingError> {
        let mut hosts = Vec::new();
        for (position, entry) in (1..).zip(entries) {
            match entry.as_ref().trim() {
                "default" => hosts.extend(Self::default().0),
                entry => hosts.push(pattern(entry).ok_or(SettingError::Host(position))?),
            }
        }
        Ok(Self(hosts))
    }

    pub fn entries(&self) -> Vec<String> {
        self.0.clone()
    }

    pub fn allows(&self, host: &Host) -> bool {
        self.0.iter().any(|entry| match entry.strip_prefix('*') {
            Some(suffix) => host.0.ends_with(suffix),
            None => *entry == host.0,
        })
    }
}

fn pattern(entry: &str) -> Option<String> {
    match entry.strip_prefix("*.") {
        Some(parent) => bare_host(parent).filter(Host::is_name).map(|host| format!("*.{host}")),
        None => bare_host(entry).map(|host| host.0),
    }
}

fn bare_host(text: &str) -> Option<Host> {
    if text.contains(['/', '?', '#']) {
        return None;
    }
    Host::of(&format!("https://{text}"))
}

/// The address at which a service can reach the operator: the subject of RFC 8292.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contact(String);

impl Default for Contact {
    /// The domain exists, and reveals nothing about the cluster.
    fn default() -> Self {
        Self("mailto:rustchat@example.com".to_owned())
    }
}

impl Contact {
    pub fn parse(text: &str) -> Result<Self, SettingError> {
        let host = match text.strip_prefix("mailto:").and_then(|mail| mail.split_once('@')) {
            Some(("", _)) => None,
            Some((_, domain)) => bare_host(domain),
            None => Host::of(text),
        };
        let is_public = host.filter(Host::is_name).is_some_and(|host| {
            host.name().rsplit_once('.').is_some_and(|(_, top)| !PRIVATE_DOMAINS.contains(&top))
        });
        let is_valid = is_public && text.bytes().all(|byte| byte.is_ascii_graphic());
        is_valid.then(|| Self(text.to_owned())).ok_or(SettingError::Contact)
    }
}

impl fmt::Display for Contact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}
