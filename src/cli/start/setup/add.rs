//! `rustchat setup add`: lists a further server in the cluster's `nodes.conf`, and makes its key
//! and its archive.

use super::args::AddServerArgs;
use super::files::{ADDED_LATER, NODES, PUBLIC};
use super::server::{self, NODES_END};
use super::web::{Certificate, WebPlan};
use crate::cli::console::json::print_json_line;
use crate::cli::console::output::{print_lines, warn};
use crate::cli::console::shell;
use crate::cli::machine::archive::{self, already_exists, failed};
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::start::keys::web_keys;
use crate::config::{self, ConfigError, Node, Nodes, SINGLE_CLIENT_PORT, SINGLE_PEER_PORT};
use rustchat_chat::ids::NodeId;
use rustchat_net::tls::{self, KeysError};
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const CLUSTER_KEY: &str = "keys/cluster.key";

pub(super) fn run(args: &AddServerArgs) -> Outcome {
    server::check_data(&args.data)?;
    let dir = directory(args.dir.as_deref())?;
    let file = dir.join(NODES);
    let mut nodes = config::read(&file)?;
    let web = WebPlan::read(&dir)?;
    let node_id = node_id(args, &nodes, &dir)?;
    let archive = dir.join(server::archive_name(&nodes.cluster, node_id));
    if archive.exists() {
        return Err(already_exists(&archive));
    }
    let (text, node) = with_server(&file, &nodes, node_id, &args.host)?;
    nodes.nodes.push(node.clone());
    // This may fail for want of a key, and must then leave the list of servers as it was.
    if let Some(warning) = web.issue(&dir, &nodes)?.as_ref().and_then(web_keys::left_out) {
        warn(&warning);
    }
    match tls::make_node(&dir.join("keys"), node_id, false, SystemTime::now()) {
        Ok(_) | Err(KeysError::Exists(_)) => {}
        Err(why) => return Err(why.into()),
    }
    rustchat_os::files::replace(&file, text.as_bytes(), PUBLIC)
        .map_err(|why| failed(&file, &why))?;
    let mut files = server::files(&dir, &nodes, node_id, &args.data, &web)?;
    let note =
        "This server joins its cluster at its first start, as with `rustchat serve --rejoin`.\n";
    files.insert(format!("keys/{ADDED_LATER}"), note.into());
    archive::write(&archive, &files)?;
    report(&node, &archive, &file, &web, args.json)
}

/// The directory that was given, else the only one here that has a cluster's key.
fn directory(given: Option<&Path>) -> Result<PathBuf, Failure> {
    let has_key = |dir: &PathBuf| dir.join(CLUSTER_KEY).is_file();
    let here = given.unwrap_or(Path::new(".")).to_path_buf();
    if has_key(&here) {
        return Ok(here);
    }
    let entries = fs::read_dir(&here).into_iter().flatten().flatten();
    let below: Vec<_> = entries.map(|entry| entry.path()).filter(has_key).collect();
    match below.as_slice() {
        [only] if given.is_none() => Ok(only.clone()),
        _ => Err(Failure::usage(format!(
            "{} has no {CLUSTER_KEY}: name the directory that `rustchat setup` made with --dir",
            shell::path(&here)
        ))),
    }
}

/// The ID that was given, else the first above all that are listed or that an archive had.
fn node_id(args: &AddServerArgs, nodes: &Nodes, dir: &Path) -> Result<NodeId, Failure> {
    if let Some(given) = args.node {
        return Ok(given);
    }
    if let Some(same) = nodes.nodes.iter().find(|node| node.host == args.host) {
        let text = format!(
            "{} is server {} already. For a second server there, give its ID with --node",
            same.host, same.node_id
        );
        return Err(Failure::text(Kind::Refused, text));
    }
    let mut next = nodes.nodes.iter().map(|node| node.node_id.0).max().unwrap_or(0) + 1;
    while dir.join(server::archive_name(&nodes.cluster, NodeId(next))).exists() {
        next += 1;
    }
    Ok(NodeId(next))
}

/// The text of `nodes.conf` with this server, and its entry. It may be listed already.
fn with_server(
    file: &Path,
    nodes: &Nodes,
    node_id: NodeId,
    host: &str,
) -> Result<(String, Node), Failure> {
    let mut text = fs::read_to_string(file).map_err(|why| failed(file, &why))?;
    if !nodes.nodes.iter().any(|node| node.node_id == node_id && node.host == host) {
        let mut hosts: Vec<_> = nodes.nodes.iter().map(|node| node.host.clone()).collect();
        let table = server::node_table(node_id, host, &hosts);
        hosts.push(host.to_owned());
        server::check_reachable(&hosts).map_err(Failure::usage)?;
        // Before the settings that were appended, which must stay at the end.
        text.insert_str(text.find(NODES_END).unwrap_or(text.len()), &table);
    }
    let parsed = config::parse(NODES, text.trim_start_matches('\u{feff}')).map_err(|errors| {
        let without_line = |why: ConfigError| match why {
            ConfigError::Line { text, .. } => text,
            other => other.to_string(),
        };
        let errors: Vec<_> = errors.into_iter().map(without_line).collect();
        Failure::usage(format!("{} cannot get this server: {}", file.display(), errors.join("; ")))
    })?;
    let node = parsed.nodes.into_iter().find(|node| node.node_id == node_id);
    Ok((text, node.ok_or_else(|| Failure::text(Kind::Bug, "the new server is not listed"))?))
}

fn report(node: &Node, archive: &Path, nodes: &Path, web: &WebPlan, as_json: bool) -> Outcome {
    let Node { node_id, host, client, peer, .. } = node;
    let mut add = format!("rustchat member add {node_id} {}", shell::word(host));
    if (*client, *peer) != (SINGLE_CLIENT_PORT, SINGLE_PEER_PORT) {
        add += &format!(" --client {client} --peer {peer}");
    }
    let name = archive.file_name().unwrap_or_default().display();
    let install = format!("rustchat setup install {name}");
    let promote = format!("rustchat member promote {node_id}");
    if as_json {
        return print_json_line(json!({
            "archive": archive.display().to_string(), "commands": [add, install, promote],
            "host": host, "id": node_id.to_string(), "nodes": nodes.display().to_string(),
        }));
    }
    print_lines(&format!(
        "The archive of server {node_id} is {}.\n\n\
         1. On a server of the cluster:\n     {add}\n\n\
         2. Copy the archive to {host}, run there as root, and start the \
         server:\n     {install}\n\n\
         3. On a server of the cluster, once the new one has caught up:\n     {promote}\n\n\
         4. Copy {} to the other servers, which read it at their next start.",
        shell::path(archive),
        shell::path(nodes)
    ))?;
    print_lines("\nBefore its start, repeat there the settings that you gave the other servers.")?;
    if web.certificate == Certificate::Public {
        print_lines(&format!(
            "It also needs fullchain.pem and privkey.pem, valid for {host}, too."
        ))?;
    }
    if let Some(name) = &web.name {
        print_lines(&format!("Once it runs, add its address to {name} in DNS."))?;
    }
    Ok(End::Done)
}
