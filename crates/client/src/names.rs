//! Looks up host names.

use crate::convert::{Convert, convert, error_like};
use rustchat_net as net;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

/// Why a name has no address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoAddress {
    /// The name does not exist.
    Unknown,
    /// The name servers do not answer, or report a temporary failure.
    Unavailable,
    /// The name servers are slow. The lookup continues.
    Slow,
}

convert!(enum NoAddress = net::dns::NoAddress {
    Unknown, Unavailable, Slow,
} from {
    _ => NoAddress::Unavailable,
});

error_like!(NoAddress, net::dns::NoAddress);

impl NoAddress {
    /// Extracts the reason from an error of [`addresses`].
    #[must_use]
    pub fn of(error: &io::Error) -> Option<Self> {
        net::dns::NoAddress::of(error).convert()
    }
}

impl From<NoAddress> for io::Error {
    fn from(why: NoAddress) -> Self {
        let why: net::dns::NoAddress = why.convert();
        why.into()
    }
}

/// Splits `host:port` and removes the brackets around an IPv6 address.
#[must_use]
pub fn split(server: &str) -> Option<(&str, u16)> {
    net::dns::split(server)
}

/// Resolves `server` (`host:port`) within `time_limit`.
///
/// # Errors
/// See [`NoAddress`]; or `server` is not of the form `host:port`.
pub async fn addresses(server: &str, time_limit: Duration) -> io::Result<Vec<SocketAddr>> {
    net::dns::addresses(server, time_limit).await
}

/// Checks whether a name has addresses. Blocks for up to `time_limit`.
///
/// # Errors
/// See [`NoAddress`].
pub fn check(host: &str, time_limit: Duration) -> Result<(), NoAddress> {
    net::dns::check(host, time_limit).convert()
}

/// The name of this machine; empty if it has none.
#[must_use]
pub fn host_name() -> String {
    net::dns::host_name()
}
