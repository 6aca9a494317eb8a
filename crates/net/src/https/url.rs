//! Finds the address in a URL.

use hyper::Uri;

/// `None` for another scheme, an invalid port, or a URL with a user.
pub(super) fn host_port(url: &Uri, scheme: &str, usual_port: u16) -> Option<String> {
    let host = url.host()?;
    let whole = format!("{host}:{}", url.port_u16().unwrap_or(usual_port));
    let is_plain = [host, &whole].contains(&url.authority()?.as_str());
    (url.scheme_str() == Some(scheme) && !host.is_empty() && is_plain).then_some(whole)
}
