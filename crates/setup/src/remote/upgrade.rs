//! `rustchat setup upgrade`: installs this version on one server after the other.

use super::checks;
use super::host::Host;
use super::program::Program;
use super::proposal::{Proposal, interrupted};
use super::waiting::{self, START_TIME};
use crate::args::UpgradeArgs;
use crate::directory::ClusterDirectory;
use crate::files::SERVICE;
use crate::protocol::{ClusterView, HostState, Request, ServerView, VERSION};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::console::output::print_text;
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use std::slice;

pub(crate) async fn run(args: &UpgradeArgs) -> Outcome {
    let dir = ClusterDirectory::find(args.dir.as_deref())?;
    args.node_ids.iter().try_for_each(|node_id| dir.node(*node_id).map(drop))?;
    let mut nodes = dir.nodes.nodes.clone();
    nodes.retain(|node| args.node_ids.is_empty() || args.node_ids.contains(&node.node_id));
    let login = args.remote.login(&dir.path)?;
    let programs = Program::read_all(&args.remote.program)?;
    let mut hosts = Host::connect_all(&nodes, &login, &programs).await?;
    let mut proposal = check(&dir, &mut hosts).await?;
    let view = hosts[0].survey().await?;
    checks::listing(&dir.nodes.nodes, &view, &mut proposal);
    for node in
        nodes.iter().filter(|node| view.leader.is_some() && view.member(node.node_id).is_none())
    {
        let advice = "delete it from nodes.conf in this directory";
        proposal.refusals.push(format!("server {} is no member: {advice}", node.node_id));
    }
    proposal.check()?;
    // A server that an earlier run has left drained or stopped comes first, and the leader last.
    hosts.sort_by_key(|Host { node, .. }| {
        (view.is_ready(node.node_id), view.leader == Some(node.node_id))
    });
    let Some(first) = hosts.iter().find(|host| needs_upgrade(host, &view)) else {
        if !args.remote.dry_run {
            login.save(&dir.path)?;
        }
        return print_text(&format!("Nothing to do: they run this program, version {VERSION}."));
    };
    proposal.refusals.extend(obstacles(&view, first.node.node_id));
    let backup = hosts.iter().position(|host| !args.no_backup && view.is_ready(host.node.node_id));
    if backup.is_none() && !args.no_backup {
        let text = "none of these servers can make a backup: make one, and add --no-backup";
        proposal.refusals.push(text.to_owned());
    }
    describe(&hosts, backup, &view, &mut proposal);
    if !proposal.confirm(&args.remote).await? {
        return Ok(End::Done);
    }
    login.save(&dir.path)?;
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
    !(state.is_program_installed && state.is_program_running && is_back(view, node.node_id))
}

fn is_back(view: &ClusterView, node_id: NodeId) -> bool {
    let is_learner = |own: &ServerView| own.has_joined && !own.is_voter;
    view.is_ready(node_id) || view.server(node_id).is_some_and(is_learner)
}

async fn check(dir: &ClusterDirectory, hosts: &mut [Host]) -> Result<Proposal, Failure> {
    let mut proposal = Proposal::default();
    for host in hosts {
        checks::identity(host, Some(&dir.cluster_key()?), &mut proposal);
        checks::program(host, &mut proposal);
        if !host.state.has_settings {
            let advice = format!("run `rustchat setup replace {}`", host.node.node_id);
            proposal.refusals.push(format!("{} has no server: {advice}", host.node.host));
        } else if let Err(why) = host.rustchat("config check").await {
            proposal.failed_checks.push(why.to_string());
        }
    }
    proposal.check().map(|()| proposal)
}

fn describe(hosts: &[Host], backup: Option<usize>, view: &ClusterView, proposal: &mut Proposal) {
    let back_up = |index: usize| format!("Run the nightly backup on {}.", hosts[index].node.host);
    proposal.steps.extend(backup.map(back_up));
    for Host { node, .. } in hosts.iter().filter(|host| needs_upgrade(host, view)) {
        if view.server(node.node_id).is_some_and(|server| server.has_last_copy) {
            let text = format!("some history cannot be read while {} restarts", node.host);
            proposal.warnings.push(text);
        }
        let old = view.server(node.node_id).map_or("stopped", |server| &server.version);
        let action = format!("install {VERSION}, restart it, and wait for it");
        proposal.steps.push(format!("{} ({old}): {action}.", node.host));
    }
    if !can_spare_one(view) {
        let text = "with fewer than three servers, each restart pauses the chat";
        proposal.warnings.push(text.to_owned());
    }
    if view.servers.iter().any(|server| server.version != VERSION) {
        let text = "after the last server, only a backup leads back: read docs/admin/upgrades.md";
        proposal.warnings.push(text.to_owned());
    }
}

fn can_spare_one(view: &ClusterView) -> bool {
    view.members.iter().filter(|member| member.is_voter).count() >= 3
}

/// The reasons why this server must not be stopped yet.
fn obstacles(view: &ClusterView, node_id: NodeId) -> Vec<String> {
    let Some(own) = view.server(node_id) else { return Vec::new() };
    let others = view.members.iter().filter(|member| member.is_voter && member.node_id != node_id);
    let mut all = Vec::new();
    for other in others.map(|member| member.node_id).filter(|other| !view.is_ready(*other)) {
        let why = view.server(other).map_or("no answer".to_owned(), |it| it.obstacles.join(", "));
        all.push(format!("server {other} is not ready ({why}): see `rustchat status`"));
    }
    if view.leader.is_none() {
        all.push("the cluster has no leader: see `rustchat status`".to_owned());
    } else if !own.has_all_copies {
        all.push("the history lacks copies: see `rustchat status --wait settled`".to_owned());
    }
    all
}

/// `planned` is the server as it was when the administrator confirmed.
async fn upgrade(host: &mut Host, planned: Option<&ServerView>) -> Result<(), Failure> {
    let node_id = host.node.node_id;
    // One lost answer of a running server must not count as a stop.
    let may_stop = |view: &ClusterView| {
        obstacles(view, node_id).is_empty() && (planned.is_none() || view.server(node_id).is_some())
    };
    let view =
        waiting::until(slice::from_mut(host), "all are ready", START_TIME, &may_stop).await?;
    host.report("installing")?;
    host.execute(Request::InstallProgram).await?;
    if view.server(node_id).is_some() && can_spare_one(&view) {
        let yes = if planned.is_some_and(|own| own.has_last_copy) { " --yes" } else { "" };
        host.rustchat(&format!("drain {node_id}{yes}")).await?;
        let is_drained = |view: &ClusterView| {
            may_stop(view) && view.server(node_id).is_some_and(|own| own.is_drained)
        };
        waiting::until(slice::from_mut(host), "it is drained", START_TIME, &is_drained).await?;
    }
    host.report("restarting")?;
    let restarted = host.systemctl(&["restart", SERVICE]).await;
    host.execute(Request::CheckService).await.and(restarted)?;
    let has_returned = |view: &ClusterView| is_back(view, node_id);
    waiting::until(slice::from_mut(host), "it is back", START_TIME, &has_returned).await?;
    if !host.ask::<HostState>(Request::Inspect { node_id }).await?.is_program_running {
        let advice = "see ExecStart in `systemctl cat rustchat`";
        let text = format!("{} has started another program: {advice}", host.node.host);
        return Err(Failure::config(text));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::{Gateways, Member};

    #[test]
    fn a_server_is_stopped_only_while_all_others_are_ready() {
        let member = |id| Member { node_id: NodeId(id), host: String::new(), is_voter: true };
        let server = |id| ServerView {
            node_id: NodeId(id),
            version: VERSION.to_owned(),
            has_joined: true,
            has_leader: true,
            is_voter: true,
            obstacles: Vec::new(),
            has_all_copies: true,
            has_last_copy: false,
            is_drained: false,
            gateways: Gateways::Usable,
        };
        let may_stop = |change: fn(&mut ClusterView)| {
            let mut view = ClusterView {
                leader: Some(NodeId(1)),
                members: [1, 2, 3].map(member).into(),
                servers: [1, 2, 3].map(server).into(),
                ..ClusterView::default()
            };
            change(&mut view);
            [2, 3].map(|id| obstacles(&view, NodeId(id)).is_empty())
        };
        assert_eq!(may_stop(|_| ()), [true, true]);
        assert_eq!(may_stop(|view| view.servers.truncate(2)), [false, true]);
        assert_eq!(
            may_stop(|view| view.servers[2].obstacles.push("drained".into())),
            [false, true]
        );
        assert_eq!(may_stop(|view| view.servers[1].has_all_copies = false), [false, true]);
        assert_eq!(may_stop(|view| view.leader = None), [false, false]);
    }
}
