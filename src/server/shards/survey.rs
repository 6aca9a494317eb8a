//! Tracks the members: which ones answer, how far they have applied, and how long they have been
//! stalled. Sans-IO.

use crate::chat::shards::ShardMap;
use crate::wire::peer::progress::Progress;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

#[derive(Clone, Copy, Debug)]
pub(super) struct Member {
    pub is_voter: bool,
    /// Its answer in the last round.
    pub answer: Option<Progress>,
    /// It has applied what this server had applied a round before.
    pub is_current: bool,
    /// For how long it was neither current nor catching up.
    pub stalled_for: Duration,
    active_at: Instant,
    /// Its last answer in any round.
    last: Progress,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Survey {
    /// By Raft ID, including this server.
    pub members: BTreeMap<u64, Member>,
    /// This server's applied index in the last round.
    applied: Option<u64>,
}

impl Survey {
    /// Ends a round. `members` are Raft IDs, each with whether it votes.
    pub(super) fn on_round(
        &mut self,
        members: impl IntoIterator<Item = (u64, bool)>,
        answers: &[Progress],
        applied: u64,
        now: Instant,
    ) {
        let earlier = self.applied.replace(applied).unwrap_or(applied);
        let before = std::mem::take(&mut self.members);
        for (raft_id, is_voter) in members {
            let answer = answers.iter().find(|answer| answer.raft_id == raft_id).copied();
            let (active_at, known) =
                before.get(&raft_id).map_or((now, Progress::default()), |m| (m.active_at, m.last));
            let last = answer.unwrap_or(known);
            let is_current = answer.is_some() && last.applied >= earlier;
            let active_at =
                if is_current || last.applied > known.applied { now } else { active_at };
            let stalled_for = now - active_at;
            let member = Member { is_voter, answer, is_current, stalled_for, active_at, last };
            self.members.insert(raft_id, member);
        }
    }

    pub(super) fn answers(&self) -> impl Iterator<Item = Progress> {
        self.members.values().filter_map(|member| member.answer)
    }

    pub(super) fn has_answered(&self, raft_id: u64) -> bool {
        self.members.get(&raft_id).is_some_and(|member| member.answer.is_some())
    }

    pub(super) fn is_current(&self, raft_id: u64) -> bool {
        self.members.get(&raft_id).is_some_and(|member| member.is_current)
    }

    /// The highest setting, so that one server's mistake drops no copies.
    pub(super) fn copies(&self) -> u32 {
        self.answers().map(|answer| answer.copies).max().unwrap_or(1)
    }

    /// Whether a cluster of this many running servers should begin to shard. False until the
    /// settings of all voters are known.
    pub(super) fn calls_for_shards(&self, servers: usize) -> bool {
        let mut voters = self.members.values().filter(|member| member.is_voter).peekable();
        let is_known = voters.peek().is_some() && voters.all(|voter| voter.answer.is_some());
        let has_empty = self.answers().any(|answer| answer.capacity == 0);
        is_known && (has_empty || servers > self.copies() as usize)
    }

    /// The synced index and Raft ID of the slowest server for which `own` must keep its log. The
    /// log is this server's only copy of the messages in slots that it does not hold.
    pub(super) fn slowest_keeper(&self, map: &ShardMap, own: u64) -> Option<(u64, u64)> {
        let others = map.servers.iter().map(|server| server.raft_id).filter(|id| *id != own);
        let keepers = others.filter(|id| !(map.kept_by(*id) - map.held_by(own)).is_empty());
        keepers.map(|id| (self.members.get(&id).map_or(0, |member| member.last.synced), id)).min()
    }
}
