//! Finds out whether a name and a port lead to the host that is meant, before a server runs there.

use super::protocol::Probe;
use futures::future::{join_all, select_ok};
use rustchat_cli_core::connection::http::DNS_TIMEOUT;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, lookup_host};
use tokio::time::timeout;

/// Allows for two lost packets.
const TIME_LIMIT: Duration = Duration::from_secs(6);

pub(crate) async fn listen(host: &str, port: u16) -> Result<TcpListener, String> {
    TcpListener::bind((host, port)).await.map_err(|why| match why.kind() {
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

/// Fails unless the name has an address.
pub(crate) async fn look_up(host: &str, port: u16) -> Result<Vec<SocketAddr>, String> {
    let found = timeout(DNS_TIMEOUT, lookup_host((host, port))).await;
    let addresses: Vec<_> = found.into_iter().flatten().flatten().collect();
    if addresses.is_empty() {
        return Err(format!("the name {host} cannot be looked up: add it to DNS"));
    }
    Ok(addresses)
}

/// The cause of each failure, with advice.
pub(crate) async fn failures(probes: &[Probe]) -> Vec<String> {
    let results = join_all(probes.iter().map(try_all_addresses)).await;
    let mut failures: Vec<_> = results.into_iter().filter_map(Result::err).collect();
    failures.dedup();
    failures
}

async fn try_all_addresses(probe: &Probe) -> Result<(), String> {
    let addresses = look_up(&probe.host, probe.port).await?;
    let tries = addresses.into_iter().map(|address| Box::pin(try_address(probe, address)));
    select_ok(tries).await.map(drop)
}

async fn try_address(probe: &Probe, address: SocketAddr) -> Result<(), String> {
    let target = format!("port {} of {} ({})", probe.port, probe.host, address.ip());
    let Ok(Ok(mut stream)) = timeout(TIME_LIMIT, TcpStream::connect(address)).await else {
        return Err(format!("{target} cannot be reached: check the firewall, and the address"));
    };
    let Some(greeting) = &probe.greeting else { return Ok(()) };
    let mut received = vec![0; greeting.len()];
    match timeout(TIME_LIMIT, stream.read_exact(&mut received)).await {
        Ok(Ok(_)) if received == greeting.as_bytes() => Ok(()),
        _ => Err(format!("{target} is another machine than ssh reaches: correct the name in DNS")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_probe_tells_its_host_from_another_one() {
        let host = "127.0.0.1";
        let listener = listen(host, 0).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(greet_all(listener, "one".to_owned()));
        assert!(listen(host, port).await.unwrap_err().contains("is in use"));
        let probe = |text: &str| Probe { host: host.into(), port, greeting: Some(text.into()) };
        assert!(failures(&[probe("one")]).await.is_empty());
        assert!(failures(&[probe("two")]).await[0].contains("another machine"));
    }
}
