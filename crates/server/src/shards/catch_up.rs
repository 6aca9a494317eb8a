//! Decides how a member catches up when the leader's log begins too late for it. Sans-IO.
//!
//! A snapshot ends the member's log, and has only the history that some server can provide. So it
//! is sent only if neither costs a copy, or if no other server can do better:
//!
//! | a snapshot would | another server | decision |
//! |---|---|---|
//! | cost nothing | | `Snapshot` |
//! | lack messages, or end a needed log | has the log, and can lead | `FromLog` |
//! | lack messages | may have the log, or these messages | `WaitFor` |
//! | end a needed log | may have the log, and is worth the wait | `WaitFor` |
//! | lack messages, or end a needed log | cannot help | `Snapshot`, with its gaps |

use super::backlog::{Departure, Shortfall};
use super::survey::{Member, Survey};
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::shards::{Holder, ShardMap, Slots};

/// The member that needs to catch up.
#[derive(Clone, Copy, Debug)]
pub(super) struct Receiver {
    pub raft_id: RaftId,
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
    leader: RaftId,
    receiver: Receiver,
    emptied: &[NodeId],
) -> CatchUp {
    // A server outside the map has neither history nor a log that counts as a copy.
    if map.server(receiver.raft_id).is_none() {
        return CatchUp::Snapshot(Gaps::default());
    }
    let Some(member) = survey.members.get(&receiver.raft_id) else {
        return CatchUp::WaitFor(receiver.raft_id.node_id());
    };
    let case = Case { survey, map, leader, receiver, emptied };
    let gaps = case.gaps();
    let awaited = if !gaps.lost.is_empty() {
        case.awaited_for_messages(gaps.lost)
    } else if let Some(shortfall) = case.shortfall_without_log(member) {
        case.awaited_for_log(shortfall)
    } else {
        return CatchUp::Snapshot(gaps);
    };
    let leaders = case.leaders_with_log();
    if !leaders.is_empty() {
        return CatchUp::FromLog(leaders);
    }
    awaited.map_or(CatchUp::Snapshot(gaps), CatchUp::WaitFor)
}

struct Case<'a> {
    survey: &'a Survey,
    map: &'a ShardMap,
    leader: RaftId,
    receiver: Receiver,
    emptied: &'a [NodeId],
}

impl Case<'_> {
    /// The servers besides the receiver whose data still exists.
    fn others(&self) -> impl Iterator<Item = (&Holder, &Member)> {
        self.survey.holders(self.map).filter(|(server, _)| {
            server.raft_id != self.receiver.raft_id
                && !self.survey.is_replaced(server.raft_id)
                && !self.emptied.contains(&server.raft_id.node_id())
        })
    }

    /// Those that may do better than the leader.
    fn alternatives(&self) -> impl Iterator<Item = (&Holder, &Member)> {
        self.others().filter(|(server, _)| server.raft_id != self.leader)
    }

    /// A snapshot has only the history of the servers that answer and are not behind.
    fn gaps(&self) -> Gaps {
        let mut lost = self.map.stored_by(self.receiver.raft_id);
        let mut copying = Slots::NONE;
        for (server, _) in self.others().filter(|(_, member)| member.serves()) {
            lost = lost - server.held;
            copying |= server.planned;
        }
        Gaps { lost, partial: lost & copying }
    }

    /// The receiver's log may be a needed copy of the messages that an absent holder has missed.
    fn shortfall_without_log(&self, member: &Member) -> Option<Shortfall> {
        let log = Departure {
            node_id: self.receiver.raft_id.node_id(),
            held: Slots::NONE,
            purged: member.last.purged,
            applied: Some(self.receiver.applied),
        };
        log.shortfall(self.survey, self.map, Slots::ALL, &[])
    }

    /// Whether a member's log continues the receiver's. One whose end is unknown may do so.
    fn has_log(&self, member: &Member) -> bool {
        let applied = self.receiver.applied;
        member.last.purged <= applied && member.applied.is_none_or(|end| end > applied)
    }

    /// Only a leader sends its log, and only a voter that follows the present one can take over.
    fn leaders_with_log(&self) -> Vec<NodeId> {
        let able = self.alternatives().filter(|(_, member)| {
            member.is_voter && self.follows_leader(member) && self.has_log(member)
        });
        able.map(|(server, _)| server.raft_id.node_id()).collect()
    }

    /// Without a majority no server becomes current, but the leader's log still reaches some.
    fn follows_leader(&self, member: &Member) -> bool {
        let leader = self.survey.members.get(&self.leader);
        let log_start = leader.map_or(LogIndex::MAX, |leader| leader.last.purged);
        let is_in_reach = member.answer.is_some_and(|answer| answer.applied >= log_start);
        member.is_current || is_in_reach && !self.survey.has_majority_without(self.receiver.raft_id)
    }

    /// Messages are not given up while any server may have them. Of two holders that are behind,
    /// only the one with less waits, or they would wait for each other.
    fn awaited_for_messages(&self, lost: Slots) -> Option<NodeId> {
        let (server, _) = self.alternatives().find(|(server, member)| {
            let is_ahead = member.answer.is_none() || member.applied > Some(self.receiver.applied);
            let keeps_lost = !((server.held | server.planned) & lost).is_empty();
            self.has_log(member) || keeps_lost && is_ahead && !member.serves()
        })?;
        Some(server.raft_id.node_id())
    }

    /// Only a copy is at stake. So a server of which nothing is known is not worth the cluster's
    /// majority; nor is a learner, which is not promoted without one.
    fn awaited_for_log(&self, shortfall: Shortfall) -> Option<NodeId> {
        let has_majority = self.survey.has_majority_without(self.receiver.raft_id);
        let (server, _) = self.alternatives().find(|(server, member)| {
            let is_absent_holder = server.raft_id.node_id() == shortfall.holder;
            let can_wait = has_majority || member.is_voter && member.applied.is_some();
            self.has_log(member) && !is_absent_holder && can_wait
        })?;
        Some(server.raft_id.node_id())
    }
}
