//! Membership changes, which the leader makes one at a time. The leader records the incarnation of
//! every member's data directory, admits a new directory as a learner under the next Raft ID of its
//! node, and promotes that learner in place of its predecessor once it has caught up. Changes that
//! administrators order run in the same task.

use super::consensus::{Leader, Raft};
use super::context::NodeContext;
use super::membership_change::{CHANGE_TIME, MAX_LAG, first_raft_id};
use super::membership_requests::{MembershipRequest, MembershipRequests};
use super::orders;
use futures::FutureExt as _;
use openraft::ChangeMembers;
use openraft::async_runtime::watch::WatchReceiver as _;
use rustchat_chat::ids::{LogIndex, RaftId};
use rustchat_os::clock::now_ms;
use rustchat_wire::raft::{AdmitAnswer, Member};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// How often the leader checks the membership.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The task that handles the requests.
pub(super) struct MembershipTask {
    ctx: Arc<NodeContext>,
    queue: mpsc::Receiver<MembershipRequest>,
}

pub(super) fn membership_task(ctx: Arc<NodeContext>) -> (MembershipRequests, MembershipTask) {
    let (requests, queue) = MembershipRequests::channel();
    (requests, MembershipTask { ctx, queue })
}

impl MembershipTask {
    /// Runs for as long as the node does.
    pub(super) async fn run(mut self) {
        let mut tick = tokio::time::interval(POLL_INTERVAL);
        tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                request = self.queue.recv() => {
                    // A requester that no longer waits for its answer asks again.
                    match request {
                        None => return,
                        Some(MembershipRequest::Admit(member, reply_tx)) => {
                            drop(reply_tx.send(self.admit(member).await));
                        }
                        Some(MembershipRequest::Order(ordered, reply_tx)) => {
                            drop(reply_tx.send(orders::execute(&self.ctx, ordered).await));
                        }
                    }
                }
                _ = tick.tick() => self.maintain().await,
            }
        }
    }

    async fn admit(&self, member: Member) -> AdmitAnswer {
        match self.ctx.consensus.leader() {
            Leader::ThisNode => {}
            Leader::Other(node_id) => return AdmitAnswer::Leader(node_id),
            Leader::NotReady | Leader::None => {
                return AdmitAnswer::NotNow("there is no leader".into());
            }
        }
        let (Some(raft), Some(membership)) =
            (self.ctx.consensus.raft(), self.ctx.consensus.membership())
        else {
            return AdmitAnswer::NotNow("this server is not running yet".into());
        };
        let members: BTreeMap<RaftId, Member> =
            membership.nodes().map(|(id, node)| (*id, node.clone())).collect();
        let node_id = member.node_id;
        let configured = self.ctx.config().nodes.iter().any(|other| other.node_id == node_id);
        if !configured && !members.keys().any(|id| id.node_id() == node_id) {
            return AdmitAnswer::NotNow(format!(
                "server {node_id} is neither in nodes.conf nor a member: run `rustchat member add \
                 {node_id} {} --client {} --peer {}` on a member",
                member.host, member.client, member.peer
            ));
        }
        let node = Member { raft_id: RaftId::ZERO, ..member.clone() };
        let (id, change) = match next_id(&members, &member, now_ms()) {
            NextId::Existing(id) => return AdmitAnswer::Admitted(id),
            NextId::New { id, manual_promotion } => {
                let node = Member { manual_promotion, ..node };
                (id, raft.add_learner(id, node, false).boxed())
            }
            NextId::Reserved(id) => {
                let nodes = BTreeMap::from([(id, Member { manual_promotion: true, ..node })]);
                (id, raft.change_membership(ChangeMembers::SetNodes(nodes), true).boxed())
            }
        };
        match tokio::time::timeout(CHANGE_TIME, change).await {
            Ok(Ok(_)) => AdmitAnswer::Admitted(id),
            Ok(Err(error)) => {
                tracing::debug!(%error, seat = node_id.0, "server {node_id} was not admitted");
                AdmitAnswer::NotNow("the membership cannot change at this moment".into())
            }
            Err(_) => AdmitAnswer::NotNow("the membership change was not committed in time".into()),
        }
    }

    async fn maintain(&self) {
        if self.ctx.consensus.leader() != Leader::ThisNode {
            return;
        }
        let Some(raft) = self.ctx.consensus.raft() else { return };
        let Some((change, retain)) = self.due(raft) else { return };
        tracing::debug!(%change, "changing the membership");
        let changed = raft.change_membership(change, retain);
        match tokio::time::timeout(CHANGE_TIME, changed).await {
            Ok(Ok(_)) => {}
            Ok(Err(error)) => tracing::warn!(%error, "the membership was not changed"),
            Err(_) => tracing::warn!("the membership change was not committed in time"),
        }
    }

    /// The next change that is due, if any, and whether voters that it removes stay as learners.
    fn due(&self, raft: &Raft) -> Option<(ChangeMembers<RaftId, Member>, bool)> {
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        let membership = &metrics.membership_config;
        if membership.log_id() != metrics.committed_membership_config.log_id() {
            return None;
        }
        let configs = membership.get_joint_config();
        let voters = configs.last()?;
        if configs.len() > 1 {
            // A leader died between the two steps of a change: finish it.
            return Some((ChangeMembers::ReplaceAllVoters(voters.clone()), false));
        }
        let unknown: BTreeMap<RaftId, Member> = membership
            .nodes()
            // A member that an administrator added gets its incarnation when its server is
            // admitted.
            .filter(|(_, node)| node.incarnation.is_none() && !node.manual_promotion)
            .filter_map(|(id, node)| {
                let incarnation = Some(self.incarnation(*id)?);
                Some((*id, Member { incarnation, ..node.clone() }))
            })
            .collect();
        if !unknown.is_empty() {
            return Some((ChangeMembers::SetNodes(unknown), true));
        }
        let last = LogIndex(metrics.last_log_index.unwrap_or_default());
        let matched = metrics.replication.as_ref()?;
        let ready = |id: &RaftId| {
            let index = matched.get(id).copied().flatten().map(|id| LogIndex(id.index));
            index.is_some_and(|index| index + MAX_LAG >= last)
                && !self.ctx.conditions.lags(id.node_id())
        };
        let learners = || membership.nodes().filter(|(id, _)| !voters.contains(id));
        let replaced = replaced(voters, &learners().map(|(id, _)| *id).collect());
        if !replaced.is_empty() {
            return Some((ChangeMembers::RemoveNodes(replaced), true));
        }
        let learners = learners().filter(|(_, node)| !node.manual_promotion).map(|(id, _)| *id);
        let voters = promoted(voters, learners.filter(ready))?;
        Some((ChangeMembers::ReplaceAllVoters(voters), false))
    }

    fn incarnation(&self, id: RaftId) -> Option<[u8; 16]> {
        if id == self.ctx.consensus.raft_id() {
            return Some(self.ctx.config().incarnation);
        }
        let mesh = self.ctx.consensus.mesh()?;
        let peers = mesh.peers();
        let peers = peers.borrow();
        let hello = peers.get(&id.node_id())?;
        (hello.raft_id == id && !hello.rejoin).then_some(hello.incarnation)
    }
}

/// The Raft ID for a data directory.
#[derive(Debug, PartialEq, Eq)]
enum NextId {
    /// The directory was admitted before.
    Existing(RaftId),
    /// An administrator added this member, and no server has used it yet.
    Reserved(RaftId),
    /// The next unused Raft ID of this node. `manual_promotion`: it stays a learner until an
    /// administrator promotes it.
    New { id: RaftId, manual_promotion: bool },
}

fn next_id(members: &BTreeMap<RaftId, Member>, new: &Member, now_ms: u64) -> NextId {
    let with_node_id = || members.iter().filter(|(id, _)| id.node_id() == new.node_id);
    let same = |node: &Member| new.incarnation.is_some() && node.incarnation == new.incarnation;
    if let Some((id, _)) = with_node_id().find(|(_, node)| same(node)) {
        return NextId::Existing(*id);
    }
    match with_node_id().max_by_key(|(id, _)| **id) {
        Some((id, node)) if node.manual_promotion && node.incarnation.is_none() => {
            NextId::Reserved(*id)
        }
        Some((id, node)) => NextId::New {
            id: RaftId::new(new.node_id, id.ordinal() + 1),
            manual_promotion: node.manual_promotion,
        },
        None => {
            NextId::New { id: first_raft_id(new.node_id, members, now_ms), manual_promotion: false }
        }
    }
}

/// The voters after the first learner in `ready` that may vote has replaced its predecessors.
fn promoted(
    voters: &BTreeSet<RaftId>,
    mut ready: impl Iterator<Item = RaftId>,
) -> Option<BTreeSet<RaftId>> {
    let newer = |id: &RaftId| voters.iter().all(|v| v.node_id() != id.node_id() || v < id);
    let id = ready.find(newer)?;
    let stay = voters.iter().copied().filter(|v| v.node_id() != id.node_id());
    Some(stay.chain([id]).collect())
}

/// Learners that were replaced by a newer voter with the same node ID, and never come back. A
/// learner without such a voter stays, so that its Raft ID is not reused.
fn replaced(voters: &BTreeSet<RaftId>, learners: &BTreeSet<RaftId>) -> BTreeSet<RaftId> {
    let newer = |id: &RaftId| voters.iter().any(|v| v.node_id() == id.node_id() && v > id);
    learners.iter().copied().filter(newer).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::NodeId;

    const NOW: u64 = 1_800_000_000_000;

    fn ids(numbers: &[u64]) -> BTreeSet<RaftId> {
        numbers.iter().copied().map(RaftId).collect()
    }

    fn member(number: u64, incarnation: u8) -> (RaftId, Member) {
        let raft_id = RaftId(number);
        let incarnation = Some([incarnation; 16]);
        (raft_id, Member { raft_id, node_id: raft_id.node_id(), incarnation, ..Member::default() })
    }

    #[test]
    fn a_replacement_server_gets_the_next_raft_id_and_keeps_it() {
        let members = BTreeMap::from([member(1, 1), member(2, 2), member(1002, 3)]);
        let next = |raft_id, incarnation| next_id(&members, &member(raft_id, incarnation).1, NOW);
        let new = |id| NextId::New { id: RaftId(id), manual_promotion: false };
        assert_eq!(next(1, 9), new(1001));
        assert_eq!(next(2, 9), new(2002));
        assert_eq!(next(2, 3), NextId::Existing(RaftId(1002)));
        assert_eq!(next(3, 9), new(3 + 1000 * NOW));
        let later = BTreeMap::from([member(1 + 1000 * (NOW + 5), 1)]);
        let id = next_id(&later, &member(3, 9).1, NOW);
        assert_eq!(id, new(3 + 1000 * (NOW + 6)), "also where the clock is behind");
    }

    #[test]
    fn a_reserved_membership_goes_only_to_its_server() {
        let added = |incarnation| Member {
            node_id: NodeId(4),
            manual_promotion: true,
            incarnation,
            ..Member::default()
        };
        let next = |old: Member| next_id(&[(RaftId(7004), old)].into(), &member(4, 9).1, NOW);
        assert_eq!(next(added(None)), NextId::Reserved(RaftId(7004)));
        assert_eq!(next(added(Some([9; 16]))), NextId::Existing(RaftId(7004)));
        assert_eq!(
            next(added(Some([8; 16]))),
            NextId::New { id: RaftId(8004), manual_promotion: true }
        );
    }

    #[test]
    fn a_learner_is_removed_once_its_successor_votes() {
        let voters = ids(&[1, 1002]);
        let gone = |learners: &[u64]| replaced(&voters, &ids(learners));
        assert_eq!(gone(&[2, 3]), ids(&[2]));
        assert_eq!(gone(&[2002, 3]), BTreeSet::new());
    }

    #[test]
    fn a_learner_takes_the_place_of_its_predecessor_and_no_other() {
        let voters = ids(&[1, 2, 3]);
        let after = promoted(&voters, [RaftId(1002)].into_iter());
        assert_eq!(after, Some(ids(&[1, 3, 1002])));
        assert_eq!(promoted(&ids(&[1, 3, 2002]), [RaftId(1002)].into_iter()), None);
        assert_eq!(promoted(&voters, std::iter::empty()), None);
    }
}
