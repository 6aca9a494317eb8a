//! The configuration of one server: its table in `nodes.conf`, its settings, and its archive.

use super::files::{AUTHORITY, NODES, SETTINGS};
use super::invitations;
use crate::cli::archive::{Files, failed};
use crate::cli::outcome::Failure;
use crate::config::{SINGLE_ADMIN_PORT, SINGLE_CLIENT_PORT, SINGLE_PEER_PORT};
use rustchat_chat::ids::NodeId;
use std::net::IpAddr;
use std::path::Path;

/// Ends a generated `nodes.conf`. Its empty line separates appended settings from the last server.
pub(super) const NODES_END: &str =
    "\n# Settings of the whole cluster, such as store, may follow.\n";

pub(super) fn quoted(text: &str) -> toml::Value {
    toml::Value::String(text.to_owned())
}

pub(super) fn is_loopback(host: &str) -> bool {
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

/// Refuses servers of which only some have a loopback address.
pub(super) fn check_reachable(hosts: &[String]) -> Result<(), String> {
    match hosts.iter().find(|host| is_loopback(host)) {
        Some(local) if !hosts.iter().all(|host| is_loopback(host)) => {
            Err(format!("the other servers cannot reach {local}: write its address on the network"))
        }
        _ => Ok(()),
    }
}

pub(super) fn check_data(data: &Path) -> Result<(), Failure> {
    match data.is_absolute() {
        true => Ok(()),
        false => Err(Failure::usage("--data is a directory on the servers: begin it with /")),
    }
}

/// Servers that share a host get the next ports, so this needs the hosts of those before it.
pub(super) fn node_table(node_id: NodeId, host: &str, earlier_hosts: &[String]) -> String {
    let mut text = format!("\n[[node]]\nid = {node_id}\nhost = {}\n", quoted(host));
    // On its own machine, a host name often resolves to a loopback address.
    if host.parse::<IpAddr>().is_err() && !is_loopback(host) {
        text += "listen = \"0.0.0.0\"\n";
    }
    let before = earlier_hosts.iter().filter(|other| *other == host).count();
    let [client, peer, admin] = [SINGLE_CLIENT_PORT, SINGLE_PEER_PORT, SINGLE_ADMIN_PORT]
        .map(|port| usize::from(port) + before);
    text + &format!("client = {client}\npeer = {peer}\nadmin = {admin}\n")
}

pub(super) fn archive_name(cluster: &str, node_id: NodeId) -> String {
    format!("{cluster}-{node_id}.tar.gz")
}

/// The contents of a server's archive, from the cluster's directory `dir`. The server keeps its
/// data below `data`.
pub(super) fn files(
    dir: &Path,
    cluster: &str,
    node_id: NodeId,
    data: &Path,
) -> Result<Files, Failure> {
    let settings = settings(node_id, &data.join(cluster).join(node_id.to_string()));
    let mut files = Files::from([(SETTINGS.to_owned(), settings.into_bytes())]);
    let invitations =
        Some(format!("keys/{}", invitations::FILE)).filter(|name| dir.join(name).exists());
    let names = [NODES.to_owned(), AUTHORITY.to_owned(), format!("keys/node-{node_id}.pem")];
    for name in names.into_iter().chain(invitations) {
        let path = dir.join(&name);
        files.insert(name, std::fs::read(&path).map_err(|why| failed(&path, &why))?);
    }
    Ok(files)
}

/// The commented example, with this server's values.
fn settings(node_id: NodeId, data: &Path) -> String {
    let line = |line: &str| match line.split_once(" = ") {
        Some(("# node", _)) => format!("node = {node_id}\n"),
        Some(("# data", _)) => format!("data = {}\n", quoted(&data.to_string_lossy())),
        _ => format!("{line}\n"),
    };
    include_str!("../../../assets/rustchat.toml").lines().map(line).collect()
}
