//! Running a cluster: probes and metrics, members that are added and removed, leadership transfers,
//! drained servers, and a rolling restart under load.

mod gray_failures;
mod history;
mod leaders;
mod members;
mod moves;
mod nat;
pub mod probes;
mod remote;
pub mod rolling;
mod verify;

use crate::harness::Cluster;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

/// The status code and the body of `GET path`.
pub fn get(address: SocketAddr, path: &str) -> std::io::Result<(u16, String)> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n")?;
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    let (head, body) = text.split_once("\r\n\r\n").unwrap_or((&text, ""));
    let code = head.split(' ').nth(1).and_then(|code| code.parse().ok()).unwrap_or(0);
    Ok((code, body.to_owned()))
}

/// The node ID of a follower.
fn follower(cluster: &Cluster) -> u32 {
    let leader = cluster.leader().node_id;
    cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap()
}
