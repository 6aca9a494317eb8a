//! Hosts and other texts in the configuration files.

use std::net::IpAddr;

pub(super) fn quoted(text: &str) -> toml::Value {
    toml::Value::String(text.to_owned())
}

pub(super) fn is_loopback(host: &str) -> bool {
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
