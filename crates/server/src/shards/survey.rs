//! Tracks the members: which ones answer, how far they have applied, and how long they have been
//! stalled. Sans-IO.

use rustchat_chat::ids::{LogIndex, RaftId};
use rustchat_chat::shards::{Holder, ShardMap};
use rustchat_wire::peer::progress::{Progress, ProgressReport, Sighting};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// A member is behind if it lacks entries that this server applied so long ago. Reads of its
/// history have timed out by then.
const BEHIND_AFTER: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug)]
pub(super) struct Member {
    pub is_voter: bool,
    /// Its answer in the last round.
    pub answer: Option<Progress>,
    /// It has applied what this server had applied a round before.
    pub is_current: bool,
    /// See [`BEHIND_AFTER`].
    pub is_behind: bool,
    /// The highest applied index that this server or another one has heard from it.
    pub applied: Option<LogIndex>,
    /// Raft ID of another server that it has answered in that one's last round.
    pub reached_by: Option<RaftId>,
    /// For how long it was neither current nor catching up.
    pub stalled_for: Duration,
    active_at: Instant,
    /// Its last answer in any round.
    pub last: Progress,
}

impl Member {
    /// Whether it answers, and has the newest messages of its slots.
    pub(super) const fn serves(&self) -> bool {
        self.answer.is_some() && !self.is_behind
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Survey {
    /// By Raft ID, including this server.
    pub members: BTreeMap<RaftId, Member>,
    /// This server's applied index in each round since [`BEHIND_AFTER`] ago, oldest first.
    rounds: VecDeque<(Instant, LogIndex)>,
}

impl Survey {
    /// Ends a round. `members` are Raft IDs, each with whether it votes.
    pub(super) fn on_round(
        &mut self,
        members: impl IntoIterator<Item = (RaftId, bool)>,
        reports: &[ProgressReport],
        applied: LogIndex,
        now: Instant,
    ) {
        let earlier = self.rounds.back().map_or(applied, |(_, applied)| *applied);
        self.rounds.push_back((now, applied));
        while self.rounds.get(1).is_some_and(|(at, _)| now - *at >= BEHIND_AFTER) {
            self.rounds.pop_front();
        }
        let overdue = self.rounds.front().map_or(applied, |(_, applied)| *applied);
        let before = std::mem::take(&mut self.members);
        for (raft_id, is_voter) in members {
            let answer = reports.iter().map(|report| report.own).find(|own| own.raft_id == raft_id);
            let (active_at, previous) =
                before.get(&raft_id).map_or((now, Progress::default()), |m| (m.active_at, m.last));
            let last = answer.unwrap_or(previous);
            let is_current = answer.is_some() && last.applied >= earlier;
            let active_at =
                if is_current || last.applied > previous.applied { now } else { active_at };
            let mut applied = before.get(&raft_id).and_then(|member| member.applied);
            let mut reached_by = None;
            for report in reports {
                for seen in report.others.iter().filter(|seen| seen.raft_id == raft_id) {
                    applied = applied.max(Some(seen.applied));
                    reached_by = reached_by.or(seen.answers.then_some(report.own.raft_id));
                }
            }
            let applied = answer.map(|answer| answer.applied).or(applied);
            let member = Member {
                is_voter,
                answer,
                is_current,
                is_behind: applied.unwrap_or_default() < overdue,
                applied,
                reached_by,
                stalled_for: now - active_at,
                active_at,
                last,
            };
            self.members.insert(raft_id, member);
        }
    }

    /// This server's view of the members, for the other servers.
    pub(super) fn sightings(&self) -> Vec<Sighting> {
        let sighting = |(&raft_id, member): (&RaftId, &Member)| {
            Some(Sighting { raft_id, applied: member.applied?, answers: member.answer.is_some() })
        };
        self.members.iter().filter_map(sighting).collect()
    }

    /// The servers of the map that are members.
    pub(super) fn holders<'a>(
        &'a self,
        map: &'a ShardMap,
    ) -> impl Iterator<Item = (&'a Holder, &'a Member)> {
        map.servers.iter().filter_map(|server| Some((server, self.members.get(&server.raft_id)?)))
    }

    /// Whether the server has joined again with a new data directory.
    pub(super) fn is_replaced(&self, raft_id: RaftId) -> bool {
        self.members.keys().any(|id| *id > raft_id && id.node_id() == raft_id.node_id())
    }

    /// Whether entries can be committed without this member.
    pub(super) fn has_majority_without(&self, raft_id: RaftId) -> bool {
        let voters = || self.members.iter().filter(|(_, member)| member.is_voter);
        let serving = voters().filter(|(id, member)| **id != raft_id && member.serves());
        2 * serving.count() > voters().count()
    }

    pub(super) fn answers(&self) -> impl Iterator<Item = Progress> {
        self.members.values().filter_map(|member| member.answer)
    }

    pub(super) fn has_answered(&self, raft_id: RaftId) -> bool {
        self.members.get(&raft_id).is_some_and(|member| member.answer.is_some())
    }

    pub(super) fn serves(&self, raft_id: RaftId) -> bool {
        self.members.get(&raft_id).is_some_and(Member::serves)
    }

    pub(super) fn is_current(&self, raft_id: RaftId) -> bool {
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

    /// The synced index and Raft ID of the slowest server for which `own` must keep its log.
    ///
    /// The log is a server's only copy of the messages in slots that it does not hold. A server
    /// that holds them keeps its log, too: as the leader it would otherwise send snapshots, which
    /// end the logs of the others.
    pub(super) fn slowest_keeper(&self, map: &ShardMap, own: RaftId) -> Option<(LogIndex, RaftId)> {
        let servers = || map.servers.iter().map(|server| server.raft_id);
        let needs_log = |keeper: &RaftId| {
            let mut others = servers().chain([own]).filter(|id| id != keeper);
            *keeper != own
                && others.any(|id| !(map.stored_by(*keeper) - map.held_by(id)).is_empty())
        };
        let synced =
            |id: RaftId| self.members.get(&id).map_or(LogIndex::ZERO, |member| member.last.synced);
        // In an idle cluster, a dead server may be as far as the others.
        let active_at = |id: &RaftId| self.members.get(id).map(|member| member.active_at);
        let keepers = servers().filter(needs_log).map(|id| (synced(id), id));
        keepers.min_by_key(|(index, id)| (*index, active_at(id), *id))
    }
}
