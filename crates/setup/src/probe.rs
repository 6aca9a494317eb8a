//! Finds out whether a name and a port lead to the host that is meant, before a server runs there.

use super::protocol::Probe;
use futures::future::join_all;
use rustchat_cli_core::connection::http::DNS_TIMEOUT;
use rustchat_net::socket::{self, TcpListener};
use serde::{Deserialize, Serialize};
use std::fs;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::lookup_host;
use tokio::time::timeout;

/// Allows for two lost packets.
const TIME_LIMIT: Duration = Duration::from_secs(6);

/// A problem with one address of a probed port.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub(crate) struct Finding {
    /// The cause, with advice.
    pub text: String,
    /// `false` if the port can be used all the same.
    pub is_failure: bool,
}

#[derive(Clone, Copy)]
enum AddressError {
    /// This machine cannot even try it, usually because it lacks that address family.
    NoRoute,
    Unreachable,
    OtherMachine,
}

/// Listens as the server would.
pub(crate) async fn listen(host: &str, port: u16) -> Result<TcpListener, String> {
    let address = look_up(host, port).await?.swap_remove(0);
    socket::listen(address).map_err(|why| match why.kind() {
        ErrorKind::AddrInUse => {
            format!("port {port} is in use: `ss -ltnp` there names the program")
        }
        ErrorKind::AddrNotAvailable => {
            "that is no address of its own: behind NAT, give it a host name".to_owned()
        }
        _ => format!("cannot listen on port {port}: {why}"),
    })
}

pub(crate) async fn greet_all(listener: TcpListener, greeting: String) {
    while let Ok((mut stream, _)) = listener.accept().await {
        // The other end reports a failure.
        drop(stream.write_all(greeting.as_bytes()).await);
    }
}

/// Equal for two processes exactly if they share their network interfaces. `None` except on Linux.
pub(crate) fn network_id() -> Option<String> {
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    Some(format!("{} {}", boot.trim(), fs::read_link("/proc/self/ns/net").ok()?.display()))
}

/// Fails unless the name has an address.
pub(crate) async fn look_up(host: &str, port: u16) -> Result<Vec<SocketAddr>, String> {
    let found = timeout(DNS_TIMEOUT, lookup_host((host, port))).await;
    let addresses: Vec<_> = found.into_iter().flatten().flatten().collect();
    if addresses.is_empty() {
        return Err(format!("the name {host} cannot be looked up: add it to DNS"));
    }
    Ok(addresses)
}

/// Tries every address of each probe.
pub(crate) async fn findings(probes: &[Probe]) -> Vec<Finding> {
    let try_name = async |probe: &Probe| match look_up(&probe.host, probe.port).await {
        Ok(addresses) => try_addresses(probe, &addresses).await,
        Err(text) => vec![Finding { text, is_failure: true }],
    };
    let mut findings: Vec<_> =
        join_all(probes.iter().map(try_name)).await.into_iter().flatten().collect();
    findings.sort();
    findings.dedup();
    findings
}

async fn try_addresses(probe: &Probe, addresses: &[SocketAddr]) -> Vec<Finding> {
    let results = join_all(addresses.iter().map(|address| try_address(probe, *address))).await;
    let has_working = results.iter().any(Result::is_ok);
    let describe = |(address, result): (&SocketAddr, Result<(), _>)| {
        finding(probe, address.ip(), result.err()?, has_working)
    };
    addresses.iter().zip(results).filter_map(describe).collect()
}

async fn try_address(probe: &Probe, address: SocketAddr) -> Result<(), AddressError> {
    if !has_route(address) {
        return Err(AddressError::NoRoute);
    }
    let Ok(Ok(mut stream)) = timeout(TIME_LIMIT, socket::connect(None, address)).await else {
        return Err(AddressError::Unreachable);
    };
    let Some(greeting) = &probe.greeting else { return Ok(()) };
    let mut received = vec![0; greeting.len()];
    match timeout(TIME_LIMIT, stream.read_exact(&mut received)).await {
        Ok(Ok(_)) if received == greeting.as_bytes() => Ok(()),
        _ => Err(AddressError::OtherMachine),
    }
}

/// Connecting a UDP socket chooses a route, and sends nothing.
fn has_route(to: SocketAddr) -> bool {
    let any: IpAddr =
        if to.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    UdpSocket::bind((any, 0)).and_then(|socket| socket.connect(to)).is_ok()
}

/// `has_working` says whether another address of the name leads to the port.
fn finding(probe: &Probe, ip: IpAddr, error: AddressError, has_working: bool) -> Option<Finding> {
    let Probe { host, port, needs_every_address, .. } = probe;
    let (family, record) = if ip.is_ipv4() { ("IPv4", "A") } else { ("IPv6", "AAAA") };
    let address = format!("{host} ({family} address {ip})");
    let is_needed = *needs_every_address || !has_working;
    let (text, is_failure) = match (error, &probe.ipv6_setting) {
        (AddressError::NoRoute | AddressError::Unreachable, Some(setting)) if ip.is_ipv6() => {
            let advice = format!("set {setting}, or remove the AAAA record");
            (
                format!("{address} cannot be reached, as it listens only on IPv4: {advice}"),
                is_needed,
            )
        }
        // The client is another machine, which may have the route.
        (AddressError::NoRoute, _) if *needs_every_address => (
            format!("port {port} of {address} cannot be checked: there is no {family} route"),
            false,
        ),
        (AddressError::NoRoute, _) if has_working => return None,
        (AddressError::NoRoute, _) => {
            let advice = "enable that address family, or give the name an address of the other one";
            (format!("{address} cannot be reached, as there is no {family} route: {advice}"), true)
        }
        (AddressError::Unreachable, _) => {
            let advice = format!("check the firewall for {family}, and the {record} record");
            (format!("port {port} of {address} cannot be reached: {advice}"), is_needed)
        }
        (AddressError::OtherMachine, _) => {
            let advice = format!("correct the {record} record in DNS");
            (
                format!("port {port} of {address} is another machine than ssh reaches: {advice}"),
                true,
            )
        }
    };
    Some(Finding { text, is_failure })
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOST: &str = "127.0.0.1";

    /// A probe that succeeds.
    async fn open_port() -> Probe {
        let listener = listen(HOST, 0).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(greet_all(listener, "one".to_owned()));
        let greeting = Some("one".to_owned());
        Probe { host: HOST.into(), port, greeting, needs_every_address: false, ipv6_setting: None }
    }

    #[tokio::test]
    async fn a_probe_tells_its_host_from_another_one() {
        let probe = open_port().await;
        assert!(listen(HOST, probe.port).await.err().unwrap().contains("is in use"));
        assert_eq!(findings(std::slice::from_ref(&probe)).await, []);
        let found = findings(&[Probe { greeting: Some("two".into()), ..probe }]).await;
        assert!(found[0].is_failure && found[0].text.contains("another machine"), "{found:?}");
    }

    #[tokio::test]
    async fn a_dead_address_is_named_although_another_one_works() {
        let probe = open_port().await;
        let closed = tokio::net::TcpSocket::new_v4().unwrap();
        closed.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let addresses = [(Ipv4Addr::LOCALHOST, probe.port).into(), closed.local_addr().unwrap()];
        for needs_every_address in [false, true] {
            let probe = Probe { needs_every_address, ..probe.clone() };
            let found = try_addresses(&probe, &addresses).await;
            assert!(found[0].text.contains("(IPv4 address 127.0.0.1) cannot be reached"));
            assert_eq!((found.len(), found[0].is_failure), (1, needs_every_address));
        }
        assert!(try_addresses(&probe, &addresses[1..]).await[0].is_failure);
    }

    #[tokio::test]
    async fn a_missing_address_family_fails_only_a_client_without_an_alternative() {
        let probe = open_port().await;
        let ip = "2001:db8::1".parse().unwrap();
        let without_route = |probe, has_working| {
            finding(probe, ip, AddressError::NoRoute, has_working).map(|found| found.is_failure)
        };
        assert_eq!([without_route(&probe, true), without_route(&probe, false)], [None, Some(true)]);
        let of_authority = Probe { needs_every_address: true, ..probe.clone() };
        assert_eq!(without_route(&of_authority, false), Some(false));
        let ipv4_only = Probe { ipv6_setting: Some("web = X".into()), ..of_authority.clone() };
        assert_eq!(without_route(&ipv4_only, true), Some(true));
    }
}
