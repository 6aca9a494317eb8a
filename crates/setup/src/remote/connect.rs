//! `rustchat setup connect`: creates or updates a cluster directory from one of the hosts.

use super::cluster::Cluster;
use super::host::Host;
use super::program::Program;
use super::proposal::Proposal;
use crate::args::ConnectArgs;
use crate::configuration::Installation;
use crate::directory::{self, ClusterDirectory};
use crate::files::{AUTHORITY, NODES, PUBLIC};
use crate::nodes_text;
use crate::protocol::Request;
use rustchat_cli_core::config::{self, Node};
use rustchat_cli_core::console::output::print_text;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::archive::{PRIVATE, failed, write_new};
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

pub(crate) async fn run(args: &ConnectArgs) -> Outcome {
    let remote = args.remote();
    let here = args.dir.as_deref().unwrap_or(Path::new("."));
    let programs = Program::read_all(&remote.program)?;
    let node = Node { host: args.host.clone(), ..config::single().nodes.remove(0) };
    let mut host = Host::connect(&node, &remote.login(here)?, &programs).await?;
    if !host.state.has_settings {
        let text = format!("{} has no server: name another host of the cluster", args.host);
        return Err(Failure::text(Kind::Refused, text));
    }
    let installation: Installation = host.ask(Request::Export).await?;
    let name = nodes_text::parse(&installation.nodes)?.cluster;
    let path = args.dir.clone().unwrap_or_else(|| directory::default_path(&name));
    if !path.join(NODES).exists() {
        let authority: String = host.ask(Request::Authority).await?;
        create(&path, &authority, &installation.nodes)?;
    }
    let mut dir = ClusterDirectory::find(Some(&path))?;
    if Some(dir.cluster_key()?) != installation.cluster_key {
        let text = format!(
            "{} has the keys of another cluster, or from before a CA rotation: choose a new \
             directory with --dir",
            shell::path(&path)
        );
        return Err(Failure::text(Kind::Refused, text));
    }
    dir.learn(&installation)?;
    let mut cluster = Cluster::connect(dir, &remote, &[]).await?;
    cluster.save().await?;

    let mut proposal = Proposal::default();
    proposal.warnings.extend(cluster.absent.iter().map(|(_, why)| why.to_string()));
    cluster.check_backup_key(&mut proposal);
    if !cluster.dir.has_private_key() {
        let text = "without keys/cluster.key, you cannot add or replace servers, or renew their \
                    certificates: see docs/admin/lost-laptop.md";
        proposal.warnings.push(text.to_owned());
    }
    proposal.print_warnings();
    let path = shell::path(&path);
    print_text(&format!("\n{}\nRun admin commands in {path}.", cluster.view.table))
}

fn create(path: &Path, authority: &str, nodes: &str) -> Result<(), Failure> {
    let keys = path.join("keys");
    let created = DirBuilder::new().recursive(true).mode(0o700).create(&keys);
    created.map_err(|why| failed(&keys, &why))?;
    if !path.join(AUTHORITY).exists() {
        write_new(&path.join(AUTHORITY), authority.as_bytes(), PUBLIC)?;
    }
    write_new(&path.join(NODES), nodes.as_bytes(), PRIVATE).map(drop)
}
