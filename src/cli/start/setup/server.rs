//! The configuration of one server: its table in `nodes.conf`, its settings, and its archive.

use super::files::{AUTHORITY, NODES, SETTINGS};
use super::invitations;
use super::values::{is_loopback, quoted};
use super::web::WebPlan;
use crate::cli::machine::archive::{Files, failed};
use crate::cli::outcome::Failure;
use crate::config::{Nodes, SINGLE_ADMIN_PORT, SINGLE_CLIENT_PORT, SINGLE_PEER_PORT};
use rustchat_chat::ids::NodeId;
use rustchat_net::tls::WEB_FILE;
use std::net::IpAddr;
use std::path::Path;

/// Ends a generated `nodes.conf`. Its empty line separates appended settings from the last server.
pub(super) const NODES_END: &str =
    "\n# Settings of the whole cluster, such as store, may follow.\n";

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
    nodes: &Nodes,
    node_id: NodeId,
    data: &Path,
    web: &WebPlan,
) -> Result<Files, Failure> {
    let data = data.join(&nodes.cluster).join(node_id.to_string());
    let mut values = web.settings(nodes, node_id);
    values.extend([("node", node_id.0.into()), ("data", quoted(&data.to_string_lossy()))]);
    let mut files = Files::from([(SETTINGS.to_owned(), settings(&values).into_bytes())]);
    let optional = [invitations::FILE, WEB_FILE].map(|name| format!("keys/{name}"));
    let optional = optional.into_iter().filter(|name| dir.join(name).exists());
    let names = [NODES.to_owned(), AUTHORITY.to_owned(), format!("keys/node-{node_id}.pem")];
    for name in names.into_iter().chain(optional) {
        let path = dir.join(&name);
        files.insert(name, std::fs::read(&path).map_err(|why| failed(&path, &why))?);
    }
    Ok(files)
}

/// The commented example, with this server's values.
fn settings(values: &[(&str, toml::Value)]) -> String {
    let line = |line: &str| match values
        .iter()
        .find(|(key, _)| line.starts_with(&format!("# {key} = ")))
    {
        Some((key, value)) => format!("{key} = {value}\n"),
        None => format!("{line}\n"),
    };
    include_str!("../../../../assets/rustchat.toml").lines().map(line).collect()
}
