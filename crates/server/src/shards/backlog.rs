//! Counts the copies of a backlog: the messages that a holder lacks because it is down or behind.
//! Sans-IO.
//!
//! A copy is the history of another holder, or the log of a voter that begins early enough for the
//! holder. The log of a learner is none, because only a leader can send its log.

use super::survey::{Member, Survey};
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::shards::{Holder, ShardMap, Slot, Slots};

/// The copies that go when a server is stopped or removed, or a snapshot replaces its log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Departure {
    pub node_id: NodeId,
    /// The slots whose history goes.
    pub held: Slots,
    /// Its log has the entries after this index.
    pub purged: LogIndex,
    /// The end of its log; `None` if it does not answer.
    pub applied: Option<LogIndex>,
}

/// A backlog that would be left with too few copies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Shortfall {
    /// Copies that stay on running servers.
    pub copies: usize,
    pub needed: usize,
    /// Node ID of the holder that is down or behind.
    pub holder: NodeId,
}

impl Departure {
    /// The departure of a whole server. `None` if it is not a member.
    pub(super) fn of(survey: &Survey, map: &ShardMap, node_id: NodeId) -> Option<Self> {
        let (raft_id, member) = survey.members.iter().rfind(|(id, _)| id.node_id() == node_id)?;
        let applied = member.answer.map(|answer| answer.applied);
        let held =
            if applied.is_some() && member.is_behind { Slots::NONE } else { map.held_by(*raft_id) };
        Some(Self { node_id, held, purged: member.last.purged, applied })
    }

    /// The worst shortfall that the departure causes in these slots. Copies on the `stopped`
    /// servers, given by node ID, do not count.
    pub(super) fn shortfall(
        self,
        survey: &Survey,
        map: &ShardMap,
        slots: Slots,
        stopped: &[NodeId],
    ) -> Option<Shortfall> {
        let others =
            || survey.holders(map).filter(|(one, _)| one.raft_id.node_id() != self.node_id);
        let staying: Vec<_> =
            others().filter(|(server, member)| stays(server, member, stopped)).collect();
        let voters = staying.iter().filter(|(_, member)| member.is_voter).count();
        let mut shortfalls = Vec::new();
        for (absent, member) in others().filter(|(_, member)| !member.serves()) {
            let position = member.applied.unwrap_or_else(|| longest_log(survey, absent.raft_id));
            // If nothing is known of either server, a guess must not block the removal of a dead
            // one.
            let is_guess = self.applied.is_none() && member.applied.is_none();
            let needed = if is_guess { 1 } else { map.needed_copies().min(voters).max(1) };
            let holder = absent.raft_id.node_id();
            for slot in (absent.held & slots).iter() {
                let Some(from) = self.part_of_backlog(slot, position) else { continue };
                let copies = count_copies(&staying, slot, from);
                if copies < needed {
                    shortfalls.push(Shortfall { copies, needed, holder });
                }
            }
        }
        shortfalls.into_iter().min()
    }

    /// The index after which this server has what a holder at `position` lacks in a slot, if it has
    /// any of it. Even a part counts: other servers may need it to catch up.
    fn part_of_backlog(self, slot: Slot, position: LogIndex) -> Option<LogIndex> {
        let from = if self.held.contains(slot) { position } else { position.max(self.purged) };
        self.applied.is_none_or(|end| end > from).then_some(from)
    }
}

/// A server that is about to be removed or stopped is no copy to rely on.
fn stays(server: &Holder, member: &Member, stopped: &[NodeId]) -> bool {
    member.serves() && server.leaving_until_ms == 0 && !stopped.contains(&server.raft_id.node_id())
}

/// How many of these servers have a slot's messages after an index, as history or in their log.
fn count_copies(servers: &[(&Holder, &Member)], slot: Slot, from: LogIndex) -> usize {
    let copies = servers.iter().filter(|(server, member)| {
        server.held.contains(slot) || member.is_voter && member.last.purged <= from
    });
    copies.count()
}

/// The longest log's start. A holder that no running server has heard from may need all of it.
fn longest_log(survey: &Survey, holder: RaftId) -> LogIndex {
    let others = survey.members.iter().filter(|(raft_id, _)| **raft_id != holder);
    others.map(|(_, member)| member.last.purged).min().unwrap_or_default()
}

/// The slots whose holders are all down or behind, and out of reach of every running server's log.
/// No log helps their new messages either, so other servers must store them.
pub(super) fn stranded(survey: &Survey, map: &ShardMap) -> Slots {
    let serving = survey.members.values().filter(|member| member.serves() && member.is_voter);
    let Some(log_start) = serving.map(|member| member.last.purged).min() else {
        return Slots::NONE;
    };
    let mut stranded = Slots::NONE;
    let mut safe = Slots::NONE;
    for (server, member) in survey.holders(map) {
        // Without its position, the servers that stand in for it continue to.
        let is_replaced = server.is_away && server.planned.is_empty();
        let is_out_of_reach = member.applied.map_or(is_replaced, |applied| applied < log_start);
        if is_out_of_reach && !member.serves() {
            stranded |= server.held;
        } else {
            safe |= server.held;
        }
    }
    stranded - safe
}
