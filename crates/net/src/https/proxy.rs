//! The settings of an outbound proxy.

use super::url::host_port;
use crate::dns;
use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::Uri;
use percent_encoding::percent_decode_str;
use rustchat_chat::push::Secret;
use rustls::pki_types::ServerName;
use std::fmt;

/// No error quotes the setting, which may contain a password.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProxyError {
    #[error("write it like \"http://proxy.example:3128\", and percent-encode any login")]
    Url,
    #[error("write entry {0} like ntfy.example.org, *.example.org or 10.0.0.5:8443")]
    Exception(usize),
}

/// An HTTP proxy that allows `CONNECT`. Neither `Debug` nor `Display` shows its login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proxy {
    pub(super) host_port: String,
    authorization: Option<Secret<String>>,
    exceptions: ProxyExceptions,
}

impl Proxy {
    /// Parses `http://[USER:PASSWORD@]HOST[:PORT]`. The login may be percent-encoded.
    pub fn parse(text: &str) -> Result<Self, ProxyError> {
        let (scheme, rest) = text.split_once("://").ok_or(ProxyError::Url)?;
        let (login, address) = rest.rsplit_once('@').unwrap_or(("", rest));
        // Redaction finds a login by the scheme in lower case, and stops at the next space.
        if !login.is_empty() && (scheme != "http" || login.contains(' ')) {
            return Err(ProxyError::Url);
        }
        let url: Uri = format!("{scheme}://{address}").parse().map_err(|_| ProxyError::Url)?;
        let host_port = host_port(&url, "http", 80).filter(|_| url.path() == "/");
        let authorization = (!login.is_empty()).then(|| {
            let (user, password) = login.split_once(':').unwrap_or((login, ""));
            let login: Vec<u8> = percent_decode_str(&format!("{user}:{password}")).collect();
            Secret(format!("Basic {}", BASE64_STANDARD.encode(login)))
        });
        Ok(Self {
            host_port: host_port.ok_or(ProxyError::Url)?,
            authorization,
            exceptions: ProxyExceptions::default(),
        })
    }

    #[must_use]
    pub fn except(self, exceptions: ProxyExceptions) -> Self {
        Self { exceptions, ..self }
    }

    /// The value of the `Proxy-Authorization` header, which is a secret.
    pub fn authorization(&self) -> Option<&str> {
        self.authorization.as_ref().map(|secret| secret.0.as_str())
    }

    /// Whether connections to this `host:port` go through the proxy.
    pub(super) fn is_used_for(&self, target: &str) -> bool {
        let target = target.to_ascii_lowercase();
        let host = target.rsplit_once(':').map_or("", |(host, _)| host);
        !self.exceptions.0.iter().any(|entry| match entry.strip_prefix('*') {
            Some(suffix) => target.ends_with(suffix) || host.ends_with(suffix),
            None => *entry == target || entry == host,
        })
    }
}

impl fmt::Display for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let login = if self.authorization.is_some() { "…@" } else { "" };
        write!(f, "http://{login}{}", self.host_port)
    }
}

/// The hosts that are reached without the proxy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProxyExceptions(Vec<String>);

impl ProxyExceptions {
    /// An entry is `host` or `*.host`. Without a port, it matches all ports.
    pub fn parse(entries: impl IntoIterator<Item: AsRef<str>>) -> Result<Self, ProxyError> {
        let checked = (1..).zip(entries).map(|(position, entry)| {
            let entry = entry.as_ref().trim().to_ascii_lowercase();
            let is_valid = is_host(entry.strip_prefix("*.").unwrap_or(&entry));
            is_valid.then_some(entry).ok_or(ProxyError::Exception(position))
        });
        checked.collect::<Result<_, _>>().map(Self)
    }

    pub fn entries(&self) -> &[String] {
        &self.0
    }
}

fn is_host(text: &str) -> bool {
    let url = format!("https://{text}").parse().ok();
    let target = url.and_then(|url| host_port(&url, "https", 443)).unwrap_or_default();
    target.starts_with(text)
        && dns::split(&target).is_some_and(|(name, _)| ServerName::try_from(name).is_ok())
}
