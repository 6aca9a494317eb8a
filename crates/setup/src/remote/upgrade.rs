//! `rustchat setup upgrade`: installs this version on one server after the other.

use super::cluster::Cluster;
use super::host::Host;
use super::proposal::{Proposal, interrupted};
use super::waiting::START_TIME;
use super::{checks, rolling};
use crate::args::UpgradeArgs;
use crate::directory::ClusterDirectory;
use crate::protocol::{ClusterView, HostState, Request, ServerView, VERSION};
use rustchat_cli_core::console::output::print_text;
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use std::slice;

pub(crate) async fn run(args: &UpgradeArgs) -> Outcome {
    let dir = ClusterDirectory::find(args.dir.as_deref())?;
    let mut cluster = Cluster::connect(dir, &args.remote, &[]).await?;
    let mut proposal = Proposal::default();
    let selected = cluster.select(&args.node_ids, &mut proposal)?;
    cluster.check_backup_key(&mut proposal);
    let view = cluster.view.clone();
    let is_selected = |host: &Host| selected.contains(&host.node.node_id);
    let hosts = cluster.front(is_selected);
    check(hosts, &mut proposal).await?;
    rolling::sort(hosts, &view);
    if !hosts.iter().any(|host| needs_upgrade(host, &view)) {
        proposal.print_warnings();
        if !args.remote.dry_run {
            cluster.save().await?;
        }
        return print_text(&format!("Nothing to do: they run this program, version {VERSION}."));
    }
    let backup = hosts.iter().position(|host| !args.no_backup && view.is_ready(host.node.node_id));
    if backup.is_none() && !args.no_backup {
        let text = "none of these servers can make a backup: make one, and add --no-backup";
        proposal.refusals.push(text.to_owned());
    }
    describe(hosts, backup, &view, &mut proposal);
    if !proposal.confirm(&args.remote).await? {
        return Ok(End::Done);
    }
    cluster.save().await?;
    let hosts = cluster.front(is_selected);
    if let Some(index) = backup {
        hosts[index].report("backing up")?;
        hosts[index].execute(Request::BackUp).await.map_err(|why| {
            Failure::text(why.kind, format!("{why}\nCorrect that, or add --no-backup."))
        })?;
    }
    for host in hosts.iter_mut().filter(|host| needs_upgrade(host, &view)) {
        let planned = view.server(host.node.node_id);
        upgrade(host, planned).await.map_err(interrupted)?;
    }
    print_text(&format!("\n{}", hosts[0].survey().await?.table))
}

fn needs_upgrade(Host { node, state, .. }: &Host, view: &ClusterView) -> bool {
    !(state.is_program_installed
        && state.is_program_running
        && rolling::is_back(view, node.node_id))
}

async fn check(hosts: &mut [Host], proposal: &mut Proposal) -> Result<(), Failure> {
    for host in hosts {
        checks::program(host, proposal);
        if let Err(why) = host.rustchat("config check").await {
            proposal.failed_checks.push(why.to_string());
        }
    }
    proposal.check()
}

fn describe(hosts: &[Host], backup: Option<usize>, view: &ClusterView, proposal: &mut Proposal) {
    let back_up = |index: usize| format!("Run the nightly backup on {}.", hosts[index].node.host);
    proposal.steps.extend(backup.map(back_up));
    let outdated: Vec<_> = hosts.iter().filter(|host| needs_upgrade(host, view)).collect();
    rolling::check(&outdated, view, proposal);
    for Host { node, .. } in outdated {
        let old = view.server(node.node_id).map_or("stopped", |server| &server.version);
        let action = format!("install {VERSION}, restart it, and wait for it");
        proposal.steps.push(format!("{} ({old}): {action}.", node.host));
    }
    if view.servers.iter().any(|server| server.version != VERSION) {
        let text = "after the last server, only a backup leads back: read docs/admin/upgrades.md";
        proposal.warnings.push(text.to_owned());
    }
}

/// `planned` is the server as it was when the administrator confirmed.
async fn upgrade(host: &mut Host, planned: Option<&ServerView>) -> Result<(), Failure> {
    let node_id = host.node.node_id;
    // The installation comes first, so that its failure does not leave a drained server.
    host.report("installing")?;
    host.execute(Request::InstallProgram).await?;
    rolling::drain(host, planned).await?;
    rolling::restart(slice::from_mut(host), START_TIME).await?;
    if !host.ask::<HostState>(Request::Inspect { node_id }).await?.is_program_running {
        let advice = "see ExecStart in `systemctl cat rustchat`";
        let text = format!("{} has started another program: {advice}", host.node.host);
        return Err(Failure::config(text));
    }
    Ok(())
}
