//! The configuration of one server: its table in `nodes.conf`, its settings, and its archive.

use super::files::{
    ADDED_LATER, AUTHORITY, HTTPS_ROOTS, HostFile, NODES, SERVICE, SETTINGS, UNIT_CHANGES,
};
use super::invitations;
use super::values::{Values, is_loopback, quoted};
use super::web::WebPlan;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::{Nodes, SINGLE_ADMIN_PORT, SINGLE_CLIENT_PORT, SINGLE_PEER_PORT};
use rustchat_cli_core::machine::archive::{Files, failed};
use rustchat_cli_core::machine::installed::STATE_DIR;
use rustchat_cli_core::outcome::Failure;
use rustchat_net::tls::WEB_FILE;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// Ends a generated `nodes.conf`. Its empty line separates appended settings from the last server.
pub(crate) const NODES_END: &str =
    "\n# Settings of the whole cluster, such as store, may follow.\n";

/// Refuses servers of which only some have a loopback address.
pub(crate) fn check_reachable(hosts: &[String]) -> Result<(), String> {
    match hosts.iter().find(|host| is_loopback(host)) {
        Some(local) if !hosts.iter().all(|host| is_loopback(host)) => {
            Err(format!("the other servers cannot reach {local}: write its address on the network"))
        }
        _ => Ok(()),
    }
}

pub(crate) fn check_data(data: &Path) -> Result<(), Failure> {
    match data.is_absolute() {
        true => Ok(()),
        false => Err(Failure::usage("--data is a directory on the servers: begin it with /")),
    }
}

/// Servers that share a host get the next ports, so this needs the hosts of those before it.
pub(crate) fn node_table(node_id: NodeId, host: &str, earlier_hosts: &[String]) -> String {
    let text = format!("\n[[node]]\nid = {node_id}\n{}", address_lines(host));
    let before = earlier_hosts.iter().filter(|other| *other == host).count();
    let [client, peer, admin] = [SINGLE_CLIENT_PORT, SINGLE_PEER_PORT, SINGLE_ADMIN_PORT]
        .map(|port| usize::from(port) + before);
    text + &format!("client = {client}\npeer = {peer}\nadmin = {admin}\n")
}

pub(crate) fn address_lines(host: &str) -> String {
    let mut text = format!("host = {}\n", quoted(host));
    // On its own machine, a host name often resolves to a loopback address. It may also have
    // addresses of both families, and `::` accepts both.
    if host.parse::<IpAddr>().is_err() && !is_loopback(host) {
        text += "listen = \"::\"\n";
    }
    text
}

pub(crate) fn data(below: &Path, nodes: &Nodes, node_id: NodeId) -> PathBuf {
    below.join(&nodes.cluster).join(node_id.to_string())
}

pub(crate) fn archive_name(cluster: &str, node_id: NodeId) -> String {
    format!("{cluster}-{node_id}.tar.gz")
}

/// The contents of a server's archive, from the cluster's directory `dir`. The server keeps its
/// data under `below`, and has the `further` settings.
pub(crate) fn files(
    dir: &Path,
    nodes: &Nodes,
    node_id: NodeId,
    below: &Path,
    web: &WebPlan,
    further: Values,
) -> Result<Files, Failure> {
    let mut values = web.settings(nodes, node_id);
    values.extend(further);
    values.insert("node".to_owned(), node_id.0.into());
    values.insert("data".to_owned(), quoted(&data(below, nodes, node_id).to_string_lossy()));
    let mut files = keys(dir, node_id)?;
    files.extend(read(dir, &[NODES], &format!("keys/{}", invitations::FILE))?);
    files.insert(SETTINGS.to_owned(), settings(&values).into_bytes());
    files.extend(web.https_roots.clone().map(|roots| (HTTPS_ROOTS.to_owned(), roots.into_bytes())));
    Ok(files)
}

pub(crate) fn keys(dir: &Path, node_id: NodeId) -> Result<Files, Failure> {
    read(dir, &[AUTHORITY, &format!("keys/node-{node_id}.pem")], &format!("keys/{WEB_FILE}"))
}

fn read(dir: &Path, needed: &[&str], optional: &str) -> Result<Files, Failure> {
    let mut files = Files::new();
    for name in needed.iter().copied().chain(dir.join(optional).exists().then_some(optional)) {
        let path = dir.join(name);
        files.insert(name.to_owned(), std::fs::read(&path).map_err(|why| failed(&path, &why))?);
    }
    Ok(files)
}

pub(crate) fn mark_as_added(files: &mut Files) {
    let note =
        "This server joins its cluster at its first start, as with `rustchat serve --rejoin`.\n";
    files.insert(format!("keys/{ADDED_LATER}"), note.into());
}

/// The commented example, with this server's values.
pub(crate) fn settings(values: &Values) -> String {
    let line = |line: &str| {
        let key = line.strip_prefix("# ").and_then(|rest| rest.split_once(" = "));
        match key.and_then(|(key, _)| values.get_key_value(key)) {
            Some((key, value)) => format!("{key} = {value}\n"),
            None => format!("{line}\n"),
        }
    };
    include_str!("../assets/rustchat.toml").lines().map(line).collect()
}

/// Lets the service write to a data directory outside its own.
pub(crate) fn data_drop_in(data: &Path) -> Option<(PathBuf, HostFile)> {
    // Sorts before the override.conf of `systemctl edit`, which then wins.
    let path = Path::new(UNIT_CHANGES).join(format!("{SERVICE}.d/10-setup.conf"));
    let text = format!("[Service]\nReadWritePaths=\"{}\"\n", data.display());
    (!data.starts_with(STATE_DIR)).then(|| (path, HostFile::public(text.into())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::dotted;
    use rustchat_cli_core::config::settings::KEYS;

    #[test]
    fn the_example_has_a_line_for_every_setting() {
        let values = Values::from(KEYS.map(|key| (key.to_owned(), quoted(NODES))));
        assert_eq!(dotted(settings(&values).parse().unwrap()), values);
    }
}
