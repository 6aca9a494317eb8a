//! Finds out what is left of a cluster without a leader, and tells the administrator what a recovery
//! would lose. Stops no server.

use super::cluster::Cluster;
use super::host::Host;
use super::proposal::Proposal;
use super::{checks, rebuild};
use crate::args::RecoverArgs;
use crate::protocol::{ClusterView, Repair, Request, VERSION};
use rustchat_backup::recovery::history;
use rustchat_backup::recovery::plan::Plan;
use rustchat_chat::ids::NodeId;
use rustchat_chat::shards::{SLOTS, Slots};
use rustchat_cli_core::outcome::Failure;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The servers with usable data of the latest generation.
pub(super) struct Survivors {
    pub node_ids: BTreeSet<NodeId>,
    /// An interrupted run has recovered one server, and has not started it.
    pub is_resumed: bool,
    generation: u64,
    voters: BTreeSet<NodeId>,
    shards: Slots,
}

/// One server's data.
struct Data {
    node_id: NodeId,
    generation: u64,
    voters: Vec<NodeId>,
    shards: Slots,
}

pub(super) const fn is_merging(host: &Host) -> bool {
    matches!(host.state.repair, Some(Repair::Merge { .. }))
}

impl Survivors {
    pub(super) async fn check(
        cluster: &mut Cluster,
        args: &RecoverArgs,
        proposal: &mut Proposal,
    ) -> Result<Self, Failure> {
        let mut all = Vec::new();
        for host in cluster.hosts.iter_mut().filter(|host| host.installation.is_some()) {
            match data(host, &cluster.view).await {
                Ok(data) => all.extend(data.filter(|data| !data.voters.is_empty())),
                Err(why) => proposal.warnings.push(format!("no usable data on {why}")),
            }
        }
        let generation = all.iter().map(|data| data.generation).max().unwrap_or_default();
        all.retain(|data| data.generation == generation);
        if all.is_empty() {
            let reasons = cluster.absent.iter().map(|(_, why)| why.to_string());
            proposal.refusals.extend(reasons.chain(proposal.warnings.drain(..)));
            let advice = "restore a backup with `rustchat setup restore FILE`";
            proposal
                .refusals
                .push(format!("no server that can be reached has the cluster's data: {advice}"));
        } else if cluster.lineage.as_ref().is_some_and(|lineage| lineage.generation > generation) {
            let advice = "bring back the recovered server, or restore a backup";
            proposal
                .refusals
                .push(format!("these servers have data from before the last recovery: {advice}"));
        }
        proposal.check()?;
        let survivors = Self {
            node_ids: all.iter().map(|data| data.node_id).collect(),
            is_resumed: all.len() == 1 && cluster.hosts.iter().any(is_merging),
            generation,
            voters: all.iter().flat_map(|data| data.voters.iter().copied()).collect(),
            shards: all.iter().fold(Slots::NONE, |shards, data| shards | data.shards),
        };
        match survivors.are_majority() {
            true => survivors.describe_start(&cluster.view, proposal),
            false => survivors.describe_recovery(cluster, args, proposal).await?,
        }
        if survivors.can_merge() {
            let merge = |file: &PathBuf| format!("Add missing history from {}.", file.display());
            proposal.steps.extend(args.merge.iter().map(merge));
        }
        Ok(survivors)
    }

    pub(super) fn are_majority(&self) -> bool {
        2 * self.voters.intersection(&self.node_ids).count() > self.voters.len()
    }

    pub(super) fn can_merge(&self) -> bool {
        self.is_resumed || !self.are_majority()
    }

    fn describe_start(&self, view: &ClusterView, proposal: &mut Proposal) {
        let answering = self.voters.iter().filter(|id| view.server(**id).is_some());
        if view.leader.is_none() && 2 * answering.count() > self.voters.len() {
            proposal.refusals.push(format!(
                "a majority runs and has its data, so no recovery is needed: check the network \
                 between the servers, and see docs/admin/outage.md\n{}",
                view.table
            ));
        }
        let left = listed(&self.node_ids);
        proposal.steps.push(
            match (self.is_resumed, self.generation > 1 && self.voters.len() == 1) {
                (true, _) => format!(
                    "Finish the interrupted recovery of {left}: merge the history, and start it."
                ),
                (false, true) => format!("Start {left}, which has the data of the last recovery."),
                (false, false) => {
                    format!("Start {left}. A majority has its data, so nothing is lost.")
                }
            },
        );
    }

    async fn describe_recovery(
        &self,
        cluster: &Cluster,
        args: &RecoverArgs,
        proposal: &mut Proposal,
    ) -> Result<(), Failure> {
        let from_here = rebuild::view_from_here(cluster).await?;
        if from_here.leader.is_some() && from_here.generation >= self.generation {
            proposal.refusals.push(format!(
                "the other servers still have a leader, and a recovery would split the cluster: \
                 repair the network or stop them\n{}",
                from_here.table
            ));
        }
        proposal.warnings.push(format!(
            "you lose every message and change that only {} had. That can include messages shown as \
             sent, and revoked access. If one of those disks can still be read, bring it back instead",
            listed(self.voters.difference(&self.node_ids))
        ));
        let saved = cluster.dir.saved.servers.iter();
        rebuild::check_databases(saved.filter(|it| !self.node_ids.contains(&it.node_id)), proposal);
        let lost_shards = !self.shards;
        proposal.refusals.extend(reject_shard_loss(lost_shards, args));
        if !lost_shards.is_empty() {
            proposal.warnings.push(format!(
                "{}. Their messages are lost, except those in a backup that you merge",
                describe_loss(lost_shards)
            ));
        }
        for host in cluster.hosts.iter().filter(|host| self.node_ids.contains(&host.node.node_id)) {
            if host.state.installed_version.as_deref() != Some(VERSION) {
                checks::program(host, proposal);
                proposal.warnings.push(format!("this also upgrades the cluster to {VERSION}"));
            }
        }
        let left = listed(&self.node_ids);
        proposal
            .steps
            .push(format!("Stop {left}, keep a copy of the newest data, and continue from it."));
        if self.node_ids.len() > 1 {
            proposal
                .steps
                .push("Move the data of the other survivors aside, for them to rejoin.".to_owned());
        }
        Ok(())
    }
}

/// The error for a loss of shards that the options neither repair nor accept.
pub(super) fn reject_shard_loss(lost: Slots, args: &RecoverArgs) -> Option<String> {
    let is_accepted = lost.is_empty() || args.rebuild.partial_ok || !args.merge.is_empty();
    let advice =
        "name the newest backup with --merge FILE, or give them up for good with --partial-ok";
    (!is_accepted).then(|| format!("{}: {advice}", describe_loss(lost)))
}

fn describe_loss(lost: Slots) -> String {
    format!("{} of {SLOTS} shards of the history were only on the lost servers", lost.len())
}

/// A running server's data is known only from its status.
async fn data(host: &mut Host, view: &ClusterView) -> Result<Option<Data>, Failure> {
    let node_id = host.node.node_id;
    if host.state.is_running {
        return Ok(view.server(node_id).map(|server| Data {
            node_id,
            generation: view.generation,
            voters: server.voters.clone(),
            shards: server
                .shards
                .as_ref()
                .map_or(Slots::ALL, |held| held.iter().copied().collect()),
        }));
    }
    let plan: Plan = host.ask(Request::Plan).await?;
    let voters = plan.voters.iter().flatten().map(|id| id.node_id()).collect();
    Ok(Some(Data {
        node_id,
        generation: plan.generation,
        voters,
        shards: history::held_slots(&plan),
    }))
}

fn listed<'a>(node_ids: impl IntoIterator<Item = &'a NodeId>) -> String {
    let all: Vec<_> = node_ids.into_iter().map(ToString::to_string).collect();
    format!("{} {}", if all.len() == 1 { "server" } else { "servers" }, all.join(", "))
}
