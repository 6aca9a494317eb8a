//! `rustchat setup replace` and `setup add --ssh`: installs a server like the others, and lets it
//! join their cluster.

use super::cluster::Cluster;
use super::host::Host;
use super::inherit::{Overrides, inherit};
use super::newcomer::{self, Newcomer};
use super::proposal::{Proposal, interrupted, warn_lines};
use super::{checks, waiting};
use crate::args::{AddServerArgs, JoinArgs, ReplaceArgs};
use crate::configuration::Installation;
use crate::directory::ClusterDirectory;
use crate::given_files::read_store_url;
use crate::nodes_text;
use crate::protocol::{ClusterView, Gateways, ServerView, VERSION};
use crate::values::COPY_SETTING;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::console::output::{print_text, warn};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_net::tls;

pub(crate) async fn replace(args: &ReplaceArgs) -> Outcome {
    let dir = ClusterDirectory::find(args.dir.as_deref())?;
    let overrides = overrides(&args.join)?;
    let node_id = args.node_id;
    args.host.iter().try_for_each(|host| dir.web.check_host(host))?;
    let moves = Vec::from_iter(args.host.clone().map(|host| (node_id, host)));
    let cluster = Cluster::connect(dir, &args.join.remote, &moves).await?;
    if !cluster.is_known(node_id) {
        let text = format!("the cluster has no server {node_id}: see `rustchat status`");
        return Err(Failure::usage(text));
    }
    run(cluster, node_id, &overrides, &args.join).await
}

pub(crate) async fn add(args: &AddServerArgs) -> Outcome {
    let dir = ClusterDirectory::find(args.dir.as_deref())?;
    let overrides = overrides(&args.join)?;
    dir.web.check_host(&args.host)?;
    let listed = |dir: &ClusterDirectory| {
        dir.nodes.nodes.iter().find(|node| node.host == args.host).map(|node| node.node_id)
    };
    // An interrupted run may have listed the server here, and nowhere else.
    let earlier = listed(&dir);
    let mut cluster = Cluster::connect(dir, &args.join.remote, &[]).await?;
    let earlier = earlier.filter(|node_id| cluster.dir.node(*node_id).is_err());
    let node_id = args.node.or(listed(&cluster.dir)).or(earlier);
    let node_id = node_id.unwrap_or_else(|| unused_id(&cluster.dir));
    // Rejects the ID of another host.
    nodes_text::with_server(&cluster.dir.text, node_id, &args.host)?;
    cluster.update(&[(node_id, args.host.clone())]).await?;
    run(cluster, node_id, &overrides, &args.join).await
}

/// A removed server still has the key for its ID.
fn unused_id(dir: &ClusterDirectory) -> NodeId {
    let mut node_id = dir.next_id();
    while tls::node_file(&dir.path.join("keys"), node_id).exists() {
        node_id.0 += 1;
    }
    node_id
}

fn overrides(args: &JoinArgs) -> Result<Overrides, Failure> {
    let store = args.store_file.as_deref().map(read_store_url).transpose()?;
    Ok(Overrides { settings: args.set.iter().cloned().collect(), store })
}

async fn run(
    mut cluster: Cluster,
    node_id: NodeId,
    overrides: &Overrides,
    args: &JoinArgs,
) -> Outcome {
    let mut proposal = Proposal::default();
    let node = cluster.host(node_id)?.node.clone();
    cluster.check_identities(&mut proposal)?;
    cluster.check_stopped_servers().await;
    let old = cluster.old_servers();
    let is_peer = |Host { node, state, .. }: &Host| {
        node.node_id != node_id && state.is_running && !old.contains(&node.node_id)
    };
    let peers = cluster.hosts.iter().filter(|host| is_peer(host));
    let others: Vec<_> = peers.filter_map(|host| host.installation.clone()).collect();
    let member = others.iter().map(|it| it.node_id).find(|id| cluster.view.is_ready(*id));
    let (Some(member), Some(_)) = (member, cluster.view.leader) else {
        let advice = "start the other servers, or run `rustchat setup recover`";
        let text = format!("no leader was found, so no server can join: {advice}");
        return Err(Failure::text(Kind::Unavailable, format!("{text}\n{}", cluster.view.table)));
    };
    for (_, why) in &cluster.absent {
        proposal.warnings.push(format!("{why}. Copy nodes.conf to it before it returns"));
    }
    let is_running = cluster.host(node_id)?.state.is_running;
    check_cluster(&cluster.view, node_id, is_running, &mut proposal);
    let inherited = inherit(&others, &node, overrides);
    let new = [Newcomer::check(&mut cluster, node_id, inherited, overrides, &mut proposal).await?];
    newcomer::check_network(&mut cluster, &new, is_peer, &mut proposal).await?;

    let host = &node.host;
    newcomer::describe_stop(&old, &mut proposal);
    if new[0].announcement(&cluster.view).is_some() {
        let step =
            format!("List {host} as server {node_id}, in the cluster and in each nodes.conf.");
        proposal.steps.push(step);
    }
    let last = "Start it, and wait until it has its part of the history and votes.";
    proposal.steps.extend([new[0].step(), last.to_owned()]);
    if !proposal.confirm(&args.remote).await? {
        return Ok(End::Done);
    }
    cluster.save().await?;
    newcomer::stop(&mut cluster, &old).await?;
    let with_backups = others.iter().any(|other| other.has_backup_timer);
    newcomer::admit(&mut cluster, &new, member, with_backups).await.map_err(interrupted)?;
    cluster.save().await?;
    waiting::for_gateways(cluster.front(|host| host.node.node_id == node_id)).await?;
    newcomer::name_problems(&cluster).await.iter().for_each(|problem| warn(problem));
    print_text(&format!("\nServer {node_id} runs on {host}, and votes."))?;
    test_backup_copy(cluster.host(node_id)?).await
}

/// The copy command may need a program that the new host lacks.
async fn test_backup_copy(host: &mut Host) -> Outcome {
    let copies = |it: &Installation| it.has_backup_timer && it.settings.contains_key(COPY_SETTING);
    if host.installation.as_ref().is_some_and(copies)
        && let Err(why) = host.test_backup().await
    {
        warn_lines(&format!("still to do: {why}"));
        return Ok(End::Degraded);
    }
    Ok(End::Done)
}

fn check_cluster(view: &ClusterView, node_id: NodeId, is_running: bool, proposal: &mut Proposal) {
    // An interrupted run leaves a server that answers, but is not finished.
    let is_finished = |server: &ServerView| {
        server.is_voter && view.is_settled && server.gateways == Gateways::Usable
    };
    if view.server(node_id).is_some_and(|server| is_finished(server) || !is_running) {
        proposal.refusals.push(format!(
            "server {node_id} runs. To replace it, first run `systemctl disable --now \
             rustchat` on its host"
        ));
    }
    if view.is_upgrading {
        let text = "this may finish an upgrade, from which only an earlier backup leads back";
        proposal.warnings.push(text.to_owned());
    }
    for server in view.servers.iter().filter(|server| server.version != VERSION) {
        let text = format!("server {} has version {}", server.node_id, server.version);
        match checks::is_newer(&server.version) {
            true => proposal.refusals.push(format!("{text}: run this with that version")),
            false => proposal.warnings.push(format!("{text}: see `rustchat setup upgrade`")),
        }
    }
}
