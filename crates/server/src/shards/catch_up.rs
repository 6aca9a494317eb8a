//! Decides how a member catches up when the leader's log begins too late for it. Sans-IO.
//!
//! A snapshot ends the member's log, and has only the history that some server can provide. So it
//! is sent only if neither costs a copy, or if no other server can do better.

use super::backlog::Departure;
use super::survey::{Member, Survey};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::shards::{ShardMap, Slots};
use rustchat_raft::node_id_of;

/// The member that needs to catch up.
#[derive(Clone, Copy, Debug)]
pub(super) struct Receiver {
    pub raft_id: u64,
    pub applied: LogIndex,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CatchUp {
    Snapshot(Gaps),
    /// These voters have the log that it needs: one of them should lead.
    FromLog(Vec<NodeId>),
    /// This server may have what it needs, but is down, behind or a learner.
    WaitFor(NodeId),
}

/// The messages that a snapshot lacks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Gaps {
    /// The receiver's slots of which no server has all the messages that it lacks.
    pub lost: Slots,
    /// Those of them whose newest messages are on a server that has begun to copy them.
    pub partial: Slots,
}

/// `emptied` are the node IDs of servers that wait to join with a new data directory.
pub(super) fn decide(
    survey: &Survey,
    map: &ShardMap,
    leader: u64,
    receiver: Receiver,
    emptied: &[NodeId],
) -> CatchUp {
    let node_id = node_id_of(receiver.raft_id);
    let applied = receiver.applied;
    if map.server(receiver.raft_id).is_none() {
        return CatchUp::Snapshot(Gaps::default());
    }
    let Some(own) = survey.members.get(&receiver.raft_id) else { return CatchUp::WaitFor(node_id) };
    let exists =
        |raft_id: u64| !survey.is_replaced(raft_id) && !emptied.contains(&node_id_of(raft_id));
    let mut others: Vec<_> = survey.holders(map).collect();
    others.retain(|(server, _)| server.raft_id != receiver.raft_id && exists(server.raft_id));

    let mut lost = map.stored_by(receiver.raft_id);
    let mut copying = Slots::NONE;
    for (server, _) in others.iter().filter(|(_, member)| member.serves()) {
        lost = lost - server.held;
        copying |= server.planned;
    }
    let snapshot = CatchUp::Snapshot(Gaps { lost, partial: lost & copying });
    let log =
        Departure { node_id, held: Slots::NONE, purged: own.last.purged, applied: Some(applied) };
    let shortfall = log.shortfall(survey, map, Slots::ALL, &[]);
    if lost.is_empty() && shortfall.is_none() {
        return snapshot;
    }

    others.retain(|(server, _)| server.raft_id != leader);
    let has_log = |member: &Member| {
        member.last.purged <= applied && member.applied.is_none_or(|end| end > applied)
    };
    // Without a majority no server becomes current, but the leader's log still reaches some.
    let has_majority = survey.has_majority_without(receiver.raft_id);
    let log_start = survey.members.get(&leader).map_or(LogIndex::MAX, |member| member.last.purged);
    let follows = |member: &Member| {
        let is_in_reach = member.answer.is_some_and(|answer| answer.applied >= log_start);
        member.is_current || is_in_reach && !has_majority
    };
    let can_lead = |member: &Member| member.is_voter && follows(member) && has_log(member);
    let leaders = others.iter().filter(|(_, member)| can_lead(member));
    let leaders: Vec<NodeId> = leaders.map(|(server, _)| node_id_of(server.raft_id)).collect();
    if !leaders.is_empty() {
        return CatchUp::FromLog(leaders);
    }
    let awaited = others.iter().find(|(server, member)| {
        if lost.is_empty() {
            let is_absent = shortfall.is_some_and(|s| s.holder == node_id_of(server.raft_id));
            // A server of which nothing is known is not worth the cluster's majority, and a learner
            // is not promoted without one.
            let can_wait = has_majority || member.is_voter && member.applied.is_some();
            return has_log(member) && !is_absent && can_wait;
        }
        let is_ahead = member.answer.is_none() || member.applied > Some(applied);
        let keeps_lost = !((server.held | server.planned) & lost).is_empty();
        has_log(member) || keeps_lost && is_ahead && !member.serves()
    });
    awaited.map_or(snapshot, |(server, _)| CatchUp::WaitFor(node_id_of(server.raft_id)))
}
