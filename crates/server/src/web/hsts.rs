//! HTTP Strict Transport Security (RFC 6797): decides which responses get the header.

use hyper::HeaderMap;
use hyper::header::{HOST, HeaderValue};
use hyper::http::uri::Authority;
use std::collections::BTreeSet;

const DAY_S: u32 = 24 * 3600;

/// The setting `web_hsts`, with the names that it applies to.
pub struct Hsts {
    /// How long browsers remember the policy. 0 makes them forget it.
    days: u16,
    names: BTreeSet<String>,
}

/// Why no browser could receive the header.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HstsError {
    #[error(
        "\"web_hsts\" needs a DNS name in web_urls, such as https://chat.example: HSTS is not for \
         IP addresses or localhost"
    )]
    NoName,
    #[error(
        "\"web_hsts\" needs HTTPS: give the web UI a certificate, or list the reverse proxy that \
         terminates TLS in web_proxies"
    )]
    NoTls,
}

/// How a request has reached the server.
#[derive(Clone, Copy)]
pub(super) enum Transport {
    Plain,
    Tls,
    /// Through a trusted reverse proxy, which terminates TLS.
    Proxy,
}

impl Hsts {
    /// `names` are the server's DNS names. `has_https` is true if it has a certificate or a proxy.
    pub fn new(days: u16, mut names: BTreeSet<String>, has_https: bool) -> Result<Self, HstsError> {
        // The policy would apply to every other program that serves HTTP on the user's machine.
        names.remove("localhost");
        if names.is_empty() {
            return Err(HstsError::NoName);
        }
        if !has_https {
            return Err(HstsError::NoTls);
        }
        Ok(Self { days, names })
    }

    /// Returns the header for the response to a request with these headers, if it gets one.
    pub(super) fn header(&self, transport: Transport, request: &HeaderMap) -> Option<HeaderValue> {
        let applies = match transport {
            Transport::Plain => false,
            // A certificate may also be valid for a parent domain, whose other sites the policy
            // would then cover.
            Transport::Tls => host(request).is_some_and(|host| self.names.contains(&host)),
            // Proxies often replace the header `Host`. A browser on the proxy's machine has the same
            // address, but forwards nothing.
            Transport::Proxy => {
                request.contains_key("x-forwarded-for")
                    || host(request).is_none_or(|host| host != "localhost")
            }
        };
        if !applies {
            return None;
        }
        let max_age_s = u32::from(self.days) * DAY_S;
        HeaderValue::try_from(format!("max-age={max_age_s}; includeSubDomains")).ok()
    }

    /// The warning for a server whose names have a certificate from the private CA.
    pub fn private_ca_warning(&self) -> Option<String> {
        (self.days > 0).then(|| {
            format!(
                "with web_hsts, browsers cannot click through a certificate warning for {}: if you \
                 replace the private CA, users are locked out until they import the new one",
                Vec::from_iter(self.names.iter().map(String::as_str)).join(", ")
            )
        })
    }
}

fn host(request: &HeaderMap) -> Option<String> {
    let authority = Authority::try_from(request.get(HOST)?.as_bytes()).ok()?;
    Some(authority.host().to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_browser_on_the_proxys_machine_gets_no_policy_for_localhost() {
        let hsts = Hsts::new(1, ["chat.example".to_owned()].into(), true).unwrap();
        let mut request = HeaderMap::new();
        request.insert(HOST, HeaderValue::from_static("localhost:8443"));
        assert_eq!(hsts.header(Transport::Proxy, &request), None);
        request.insert("x-forwarded-for", HeaderValue::from_static("192.0.2.7"));
        assert!(hsts.header(Transport::Proxy, &request).is_some());
    }
}
