//! Reaches a server on this machine whose public address leads to a router that does not forward
//! connections from the inside (NAT without hairpinning).
//!
//! The routes belong to the process, since they are a fact about its machine. Callers keep using and
//! showing the public address.

use crate::dns;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

static LOCAL_ADDRESSES: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

/// Makes [`crate::dial`] try `local` too if `public` does not answer at once. Both are `host:port`.
pub fn add_local_address(public: String, local: String) {
    if public != local {
        LOCAL_ADDRESSES.lock().insert(public, local);
    }
}

/// The addresses to try for a server, in order.
pub(crate) async fn addresses(server: &str, time_limit: Duration) -> io::Result<Vec<SocketAddr>> {
    let mut addresses = dns::addresses(server, time_limit).await?;
    let local = LOCAL_ADDRESSES.lock().get(server).cloned();
    if let Some(local) = local {
        // One public address comes first, because the name may have moved to another machine.
        let second = addresses.len().min(1);
        let local = dns::addresses(&local, time_limit).await.unwrap_or_default();
        addresses.splice(second..second, local);
    }
    Ok(addresses)
}
