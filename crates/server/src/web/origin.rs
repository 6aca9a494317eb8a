//! An address of the page, in the form in which browsers send it.

use hyper::Uri;
use rustchat_net::tls::web_authority::Host;
use std::fmt;
use std::net::IpAddr;

/// Scheme, host and port, in lower case and without the default port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    text: String,
    host: String,
    port: u16,
    is_local: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OriginError {
    #[error("write it like https://chat.example or https://10.0.0.1:8443")]
    Malformed,
    #[error("the page cannot have a path: give it a host name or a port of its own")]
    HasPath,
    #[error("browsers need https, except on this machine")]
    Insecure,
}

impl Origin {
    pub fn parse(text: &str) -> Result<Self, OriginError> {
        let uri: Uri = text.to_ascii_lowercase().parse().map_err(|_| OriginError::Malformed)?;
        let (Some(scheme), Some(authority)) = (uri.scheme_str(), uri.authority()) else {
            return Err(OriginError::Malformed);
        };
        let usual_port = match scheme {
            "https" => 443,
            "http" => 80,
            _ => return Err(OriginError::Malformed),
        };
        let host = authority.host();
        let port = authority.port_u16();
        let whole = port.map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"));
        if host.is_empty() || host.contains('*') || whole != authority.as_str() {
            return Err(OriginError::Malformed);
        }
        if uri.path() != "/" || text.contains(['?', '#']) {
            return Err(OriginError::HasPath);
        }
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        let is_local = host == "localhost" || address.is_ok_and(|address| address.is_loopback());
        if scheme == "http" && !is_local {
            return Err(OriginError::Insecure);
        }
        let shown = if port == Some(usual_port) { host } else { &whole };
        let text = format!("{scheme}://{shown}");
        Ok(Self { text, host: host.to_owned(), port: port.unwrap_or(usual_port), is_local })
    }

    /// `None` if it is neither an IP address nor a name that DNS allows.
    pub(crate) fn host(&self) -> Option<Host> {
        Host::parse(&self.host)
    }

    pub(super) const fn port(&self) -> u16 {
        self.port
    }

    /// Whether it leads to the browser's own machine.
    pub const fn is_local(&self) -> bool {
        self.is_local
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::OriginError::{HasPath, Insecure, Malformed};
    use super::*;

    #[test]
    fn an_address_gets_the_form_that_browsers_send() {
        for (text, expected) in [
            ("HTTPS://Chat.Example:443/", Ok("https://chat.example")),
            ("https://[fd00::1]:8443", Ok("https://[fd00::1]:8443")),
            ("http://localhost:80", Ok("http://localhost")),
            ("http://127.0.0.2:8080", Ok("http://127.0.0.2:8080")),
            ("http://chat.example", Err(Insecure)),
            ("http://localhost.example", Err(Insecure)),
            ("https://example.org/chat", Err(HasPath)),
            ("https://example.org/#a", Err(HasPath)),
            ("chat.example", Err(Malformed)),
            ("wss://chat.example", Err(Malformed)),
            ("https://bob@chat.example", Err(Malformed)),
            ("https://chat.example:99999", Err(Malformed)),
            ("https://*.example", Err(Malformed)),
            ("null", Err(Malformed)),
        ] {
            let found = Origin::parse(text).map(|origin| origin.to_string());
            assert_eq!(found, expected.map(str::to_owned), "{text}");
        }
    }
}
