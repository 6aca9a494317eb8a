//! Writes the directory of a new cluster: `nodes.conf`, keys, invitations and server archives.

use super::files::{AUTHORITY, NODES, PUBLIC, SETTINGS};
use super::invitations;
use super::plan::Plan;
use crate::cli::archive::{self, Files, PRIVATE, failed, write_new};
use crate::cli::operate::codes::new_code;
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::output::output;
use crate::cli::shell;
use crate::config::SINGLE_CLIENT_PORT;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_net::tls::{self, Fingerprint};
use rustchat_os::clock::now_ms;
use rustchat_wire::message::host_port;
use std::fs::{self, DirBuilder};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::time::SystemTime;

const CODES: &str = "invitations.txt";

pub(super) fn run(plan: &Plan) -> Outcome {
    DirBuilder::new().mode(0o700).create(&plan.out).map_err(|why| failed(&plan.out, &why))?;
    // An incomplete directory would be in the way of the next attempt.
    let key = write(plan).inspect_err(|_| drop(fs::remove_dir_all(&plan.out)))?;
    report(plan, key)?;
    Ok(End::Done)
}

fn archive_name(plan: &Plan, node_id: NodeId) -> String {
    format!("{}-{node_id}.tar.gz", plan.cluster)
}

fn write(plan: &Plan) -> Result<Fingerprint, Failure> {
    let keys = plan.out.join("keys");
    let now = SystemTime::now();
    let key = tls::make_keys(&keys, &plan.cluster, now)?;
    let origin = tls::origin_of(&keys);
    let origin = origin.ok_or_else(|| Failure::text(Kind::Bug, "the new keys name no cluster"))?;
    let nodes = plan.nodes_conf(ClusterId(origin.cluster)).into_bytes();
    write_new(&plan.out.join(NODES), &nodes, PUBLIC)?;
    let authority = fs::read(plan.out.join(AUTHORITY))?;
    let mut shared = Files::from([(NODES.to_owned(), nodes), (AUTHORITY.to_owned(), authority)]);
    if plan.invitations > 0 {
        let codes: Vec<String> = (0..plan.invitations).map(|_| new_code()).collect();
        write_new(&plan.out.join(CODES), (codes.join("\n") + "\n").as_bytes(), PRIVATE)?;
        let hashes = invitations::text(&codes, now_ms()).into_bytes();
        write_new(&keys.join(invitations::FILE), &hashes, PRIVATE)?;
        shared.insert(format!("keys/{}", invitations::FILE), hashes);
    }
    for node_id in (1..).map(NodeId).take(plan.hosts.len()) {
        let mut files = shared.clone();
        let own = fs::read(tls::make_node(&keys, node_id, false, now)?)?;
        files.insert(format!("keys/node-{node_id}.pem"), own);
        files.insert(SETTINGS.to_owned(), plan.settings(node_id).into_bytes());
        archive::write(&plan.out.join(archive_name(plan, node_id)), &files)?;
    }
    Ok(key)
}

fn report(plan: &Plan, key: Fingerprint) -> io::Result<()> {
    let mut out = output();
    let file = |name: &str| shell::path(&plan.out.join(name));
    let servers = plan.hosts.len();
    writeln!(out, "The files of cluster {:?} are in {}.", plan.cluster, shell::path(&plan.out))?;
    writeln!(out, "{} of {servers} servers may fail.", servers.saturating_sub(1) / 2)?;
    writeln!(out, "\n1. Copy each archive to its server, and run there as root:")?;
    for (node_id, host) in (1..).map(NodeId).zip(&plan.hosts) {
        writeln!(out, "     rustchat setup install {}   # {host}", archive_name(plan, node_id))?;
    }
    writeln!(out, "   The cluster begins once all of its servers have started.")?;
    writeln!(out, "\n2. People connect with:")?;
    let first =
        plan.hosts.first().map(|host| host_port(host, SINGLE_CLIENT_PORT)).unwrap_or_default();
    writeln!(out, "     rustchat chat --server {} --fingerprint {key}", shell::word(&first))?;
    if plan.invitations == 0 {
        writeln!(out, "   Anybody may register until you run `rustchat registration invite`.")?;
    } else {
        let days = invitations::VALID_DAYS;
        writeln!(out, "   Each of them needs a code from {}.", file(CODES))?;
        writeln!(out, "   The codes are valid for {days} days; `rustchat invite` makes more.")?;
    }
    writeln!(out, "\n3. Keep the directory in a safe place, off the servers.")?;
    writeln!(out, "   Its keys/cluster.key adds servers and renews their keys; no backup has it.")
}
