//! `rustchat setup add`: lists a further server in the cluster's `nodes.conf`, and makes its key
//! and its archive.

use super::args::AddServerArgs;
use super::directory::ClusterDirectory;
use super::files::NODES;
use super::values::Values;
use super::web::{Certificate, WebPlan};
use super::{nodes_text, server};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::{Node, SINGLE_CLIENT_PORT, SINGLE_PEER_PORT};
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::print_lines;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::archive::{self, already_exists};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use serde_json::json;
use std::path::Path;

pub(crate) fn run(args: &AddServerArgs) -> Outcome {
    server::check_data(&args.data)?;
    let mut dir = ClusterDirectory::find(args.dir.as_deref())?;
    let node_id = node_id(args, &dir)?;
    let archive = dir.archive(node_id);
    if archive.exists() {
        return Err(already_exists(&archive));
    }
    dir.web.check_host(&args.host)?;
    dir.set_text(nodes_text::with_server(&dir.text, node_id, &args.host)?)?;
    dir.save_with_keys(node_id)?;
    let mut files =
        server::files(&dir.path, &dir.nodes, node_id, &args.data, &dir.web, Values::new())?;
    server::mark_as_added(&mut files);
    archive::write(&archive, &files)?;
    report(dir.node(node_id)?, &archive, &dir.path.join(NODES), &dir.web, args.json)
}

fn node_id(args: &AddServerArgs, dir: &ClusterDirectory) -> Result<NodeId, Failure> {
    if let Some(given) = args.node {
        return Ok(given);
    }
    if let Some(same) = dir.nodes.nodes.iter().find(|node| node.host == args.host) {
        let text = format!(
            "{} is server {} already. For a second server there, give its ID with --node",
            same.host, same.node_id
        );
        return Err(Failure::text(Kind::Refused, text));
    }
    Ok(dir.next_id())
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
