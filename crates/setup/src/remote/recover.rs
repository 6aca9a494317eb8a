//! `rustchat setup recover`: continues a cluster that has lost its majority from the servers that
//! are left, and brings the others back.

use super::cluster::Cluster;
use super::host::Host;
use super::latest::Known;
use super::newcomer::{self, Newcomer};
use super::proposal::{Proposal, interrupted};
use super::rebuild::{self, Consequences};
use super::survivors::{self, Survivors, is_merging};
use super::waiting::{self, START_TIME};
use crate::args::RecoverArgs;
use crate::directory::ClusterDirectory;
use crate::protocol::{Chunk, ClusterView, Repair, Request, VERSION};
use rustchat_backup::recovery::choice::{choose, chosen};
use rustchat_backup::recovery::history;
use rustchat_backup::recovery::plan::{MergedPlans, Plan, SCHEMA};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::console::output::{print_text, warn};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use serde::Deserialize;

pub(crate) async fn run(args: &RecoverArgs) -> Outcome {
    let dir = ClusterDirectory::find(args.dir.as_deref())?;
    for file in &args.merge {
        rebuild::verify(&dir.path, file, &args.rebuild)?;
    }
    let mut cluster = Cluster::connect(dir, &args.rebuild.remote, &args.rebuild.host).await?;
    let mut proposal = Proposal::default();
    cluster.check_identities(&mut proposal)?;
    cluster.check_stopped_servers().await;
    // A recovered server may have been started before it had the other survivors' shards.
    let is_alone = cluster.view.members.iter().filter(|member| member.is_voter).count() == 1;
    let needs_recovery =
        cluster.view.leader.is_none() || (is_alone && cluster.hosts.iter().any(is_merging));
    let survivors = match needs_recovery {
        true => Some(Survivors::check(&mut cluster, args, &mut proposal).await?),
        false => None,
    };
    let has_data = |node_id: &NodeId| match &survivors {
        Some(survivors) => survivors.node_ids.contains(node_id),
        None => votes(&cluster.view, *node_id),
    };
    // After a restore, the servers that were left behind are no members.
    let belongs = |host: &Host| {
        needs_recovery
            || cluster.view.member(host.node.node_id).is_some()
            || cluster.is_left_behind(host)
    };
    let lost = cluster.hosts.iter().filter(|host| !has_data(&host.node.node_id) && belongs(host));
    let lost: Vec<_> = lost.map(|host| host.node.node_id).collect();
    let old = cluster.old_servers();
    let left_behind = cluster.hosts.iter().filter(|host| cluster.is_left_behind(host));
    let left_behind: Vec<_> = left_behind.map(|host| host.node.node_id).collect();
    // This is no error, since an interrupted run may have merged the backups already.
    if !args.merge.is_empty() && !survivors.as_ref().is_some_and(Survivors::can_merge) {
        let text = "--merge has no effect, because the cluster has a majority. If `rustchat status` \
                    reports lost history, see \"Merge backups\" in docs/admin/recovery.md";
        proposal.warnings.push(text.to_owned());
    }
    let sources = cluster.installations();
    let current: Vec<_> = sources.iter().filter(|it| has_data(&it.node_id)).cloned().collect();
    let Some(first_voter) = current.first().map(|it| it.node_id) else {
        let text = "the cluster has a leader, but none of its voters can be reached over SSH";
        return Err(Failure::text(Kind::Again, text));
    };
    let with_backups = current.iter().any(|it| it.has_backup_timer);
    let known = Known { current, saved: cluster.dir.saved.servers.clone() };
    let new = rebuild::newcomers(&mut cluster, &lost, &known, &args.rebuild, &mut proposal).await?;
    if !needs_recovery && new.is_empty() && cluster.absent.is_empty() && is_complete(&cluster) {
        proposal.print_warnings();
        return print_text(&format!("{}\nNothing to do: all servers vote.", cluster.view.table));
    }
    for Newcomer { node, .. } in &new {
        if cluster.view.server(node.node_id).is_some()
            && !cluster.host(node.node_id)?.state.is_running
        {
            let advice = "first run `systemctl disable --now rustchat` on its old host";
            proposal.refusals.push(format!("server {} runs: {advice}", node.node_id));
        }
    }
    rebuild::warn_of_absent(&cluster, &mut proposal);
    newcomer::check_network(&mut cluster, &new, |_| true, &mut proposal).await?;
    newcomer::describe_stop(&old, &mut proposal);
    proposal.steps.extend(new.iter().map(Newcomer::step));
    proposal.steps.push("Let the other servers join, and wait until they vote.".to_owned());
    proposal.steps.push(rebuild::FINAL_STEP.to_owned());
    if !proposal.confirm(&args.rebuild.remote).await? {
        return Ok(End::Done);
    }
    cluster.save().await?;
    newcomer::stop(&mut cluster, &old).await?;
    let voter = match &survivors {
        Some(survivors) => restore_quorum(&mut cluster, survivors, args).await?,
        None => first_voter,
    };
    let all = bring_back(&mut cluster, voter, new, &left_behind, with_backups)
        .await
        .map_err(interrupted)?;
    let end = rebuild::finish(&mut cluster, &all, Vec::new()).await.map_err(interrupted)?;
    if survivors.as_ref().is_some_and(Survivors::can_merge) {
        warn(rebuild::ACCESS_REMINDER);
        warn(rebuild::PAGING_REMINDER);
    }
    Ok(end)
}

fn votes(view: &ClusterView, node_id: NodeId) -> bool {
    view.server(node_id).is_some_and(|server| server.is_voter && server.has_leader)
}

/// Whether the last step, which orders the certificates, has succeeded.
fn is_complete(cluster: &Cluster) -> bool {
    cluster.hosts.iter().all(|host| cluster.view.has_usable_gateways(host.node.node_id))
}

/// Ends with a leader. Returns the server with the newest data.
async fn restore_quorum(
    cluster: &mut Cluster,
    survivors: &Survivors,
    args: &RecoverArgs,
) -> Result<NodeId, Failure> {
    let plans = match stop_and_compare(cluster, survivors, args).await {
        Ok(plans) => plans,
        Err(why) => return Err(Failure::text(why.kind, format!("{why}\nNo data was changed."))),
    };
    let choice = choose(&plans)?;
    let best = chosen(&plans, &choice)?;
    let best_id = best.node_id()?;
    let recover = async {
        if !choice.majority {
            let donors = history::donors(&plans, best).into_iter().map(Plan::node_id);
            let repair = Repair::Merge { donors: donors.collect::<Result<_, _>>()? };
            let host = cluster.host(best_id)?;
            host.report("recovering")?;
            if host.state.installed_version.as_deref() != Some(VERSION) {
                host.execute(Request::InstallProgram).await?;
            }
            host.execute(Request::RecordRepair(Some(repair.clone()))).await?;
            host.state.repair = Some(repair);
            let merged = MergedPlans { plans: plans.clone(), schema: SCHEMA };
            let request = Request::Recover { plans: merged, cluster: best.cluster.clone() };
            host.ask::<Consequences>(request).await?.print();
        }
        let generation = best.generation + u64::from(!choice.majority);
        let is_alone =
            !choice.majority || best.voters.iter().flatten().all(|id| *id == best.raft_id);
        if is_alone && generation > 1 {
            cluster.note_lineage(&best.cluster, generation, best_id)?;
        }
        if is_alone {
            merge(cluster, best_id, args).await?;
        }
        newcomer::spread_nodes(cluster).await?;
        // After a recovery, the other survivors are of an earlier generation, and must rejoin.
        let is_peer = |plan: &&Plan| choice.majority && plan.generation == best.generation;
        let peers = plans.iter().filter(is_peer).filter(|plan| plan.id != best.id);
        let peers = peers.map(Plan::node_id).collect::<Result<Vec<_>, _>>()?;
        for &peer in &peers {
            cluster.host(peer)?.start(false).await?;
        }
        rebuild::start_first(cluster.host(best_id)?, false).await?;
        let answer = |view: &ClusterView| peers.iter().all(|peer| view.server(*peer).is_some());
        let hosts = cluster.front(|host| host.state.is_running);
        waiting::until(hosts, "all are started", START_TIME, &answer).await.map(drop)
    };
    recover.await.map(|()| best_id).map_err(interrupted)
}

/// Returns the plans of the survivors. If they show a loss that the administrator has not
/// confirmed, it starts the servers again and fails.
async fn stop_and_compare(
    cluster: &mut Cluster,
    survivors: &Survivors,
    args: &RecoverArgs,
) -> Result<Vec<Plan>, Failure> {
    let mut plans = Vec::new();
    let mut were_running = Vec::new();
    let mut problem = None;
    for host in cluster.hosts.iter_mut().filter(|host| host.installation.is_some()) {
        let node_id = host.node.node_id;
        let was_running = host.state.is_running;
        host.stop().await?;
        match host.ask::<Plan>(Request::Plan).await {
            Ok(plan) if plan.voters.iter().all(Vec::is_empty) => {}
            Ok(plan) => {
                plans.push(plan);
                were_running.extend(was_running.then_some(node_id));
            }
            Err(why) if survivors.node_ids.contains(&node_id) => {
                problem = Some(format!("{why}\nRun the command again to recover without it."));
            }
            Err(_) => {}
        }
    }
    let problem = match problem {
        None => {
            unconfirmed_loss(&plans, survivors, args).unwrap_or_else(|why| Some(why.to_string()))
        }
        problem => problem,
    };
    let Some(problem) = problem else { return Ok(plans) };
    for node_id in were_running {
        cluster.host(node_id)?.start(false).await?;
    }
    Err(Failure::text(Kind::Refused, problem))
}

fn unconfirmed_loss(
    plans: &[Plan],
    survivors: &Survivors,
    args: &RecoverArgs,
) -> Result<Option<String>, Failure> {
    let choice = choose(plans)?;
    let best = chosen(plans, &choice)?;
    if choice.majority {
        return Ok(None);
    }
    if survivors.are_majority() {
        return Ok(Some(
            "the stopped servers turn out not to be a majority: run the command again".into(),
        ));
    }
    Ok(survivors::reject_shard_loss(history::lost(plans, best), args))
}

#[derive(Deserialize)]
struct Merged {
    missing: u64,
    missing_files: u64,
}

/// Copies the shards of the other survivors and of the given backups to the recovered server. This
/// is possible only until another server joins.
async fn merge(cluster: &mut Cluster, best: NodeId, args: &RecoverArgs) -> Result<(), Failure> {
    let Some(Repair::Merge { donors }) = cluster.host(best)?.state.repair.take() else {
        return Ok(());
    };
    for &donor in &donors {
        cluster.host(donor)?.report("sending its part of the history")?;
        cluster.host(donor)?.execute(Request::BeginSending).await?;
        cluster.host(best)?.execute(Request::BeginReceiving).await?;
        loop {
            let chunk: Chunk = cluster.host(donor)?.ask(Request::Send).await?;
            if chunk.0.is_empty() {
                break;
            }
            cluster.host(best)?.execute(Request::Receive(chunk)).await?;
        }
    }
    let identities = rebuild::identities(&cluster.dir.path, &args.rebuild);
    let host = cluster.host(best)?;
    for file in &args.merge {
        rebuild::send_backup(host, file, &identities).await?;
    }
    if !donors.is_empty() || !args.merge.is_empty() {
        host.report("merging the history")?;
        let Merged { missing, missing_files } =
            host.ask(Request::Consume(vec!["merge".into()])).await?;
        let text = format!("{missing} messages and {missing_files} files are still missing");
        if missing + missing_files > 0 && !args.rebuild.partial_ok {
            let advice =
                "name a newer backup with --merge FILE, or give them up for good with --partial-ok";
            return Err(Failure::text(Kind::Refused, format!("{text}: {advice}")));
        } else if missing + missing_files > 0 {
            warn(&format!("warning: {text}"));
        }
    }
    host.execute(Request::RecordRepair(None)).await
}

/// Lets every member join that does not vote. Returns the IDs of all servers that run.
async fn bring_back(
    cluster: &mut Cluster,
    member: NodeId,
    mut planned: Vec<Newcomer>,
    left_behind: &[NodeId],
    with_backups: bool,
) -> Result<Vec<NodeId>, Failure> {
    let view = cluster.host(member)?.survey().await?;
    if !votes(&view, member) {
        return Err(Failure::text(Kind::Again, "the cluster has lost its leader again"));
    }
    let mut all = Vec::new();
    let mut newcomers = Vec::new();
    for Host { node, .. } in &cluster.hosts {
        if view.member(node.node_id).is_none() && !left_behind.contains(&node.node_id) {
            warn(&format!("{} is skipped: server {} is no member", node.host, node.node_id));
            continue;
        }
        all.push(node.node_id);
        if votes(&view, node.node_id) {
            continue;
        }
        match planned.iter().position(|it| it.node.node_id == node.node_id) {
            Some(index) => newcomers.push(planned.swap_remove(index)),
            // A survivor that the recovery has left behind.
            None => newcomers.push(Newcomer { node: node.clone(), inherited: None }),
        }
    }
    newcomer::admit(cluster, &newcomers, member, with_backups).await?;
    Ok(all)
}
