//! The plan file: what one stopped server has. The files of all remaining servers are merged and
//! compared.

use super::entries::commands;
use super::error::PlanError;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId, SeqRange};
use rustchat_chat::shards::{SLOTS, Slot, Slots, ranges, slot_of};
use rustchat_raft::recovery;
use rustchat_store::check::{DataLocation, Survey};
use rustchat_store::record::LogId;
use serde::{Deserialize, Serialize};

/// Version of the file format.
pub const SCHEMA: u32 = 1;

/// Position of a log entry, ordered by term first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogPosition {
    /// Compared first: an entry of a later term replaces those of earlier terms.
    pub term: u64,
    pub index: LogIndex,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedMember {
    pub host: String,
    /// Node ID.
    pub id: String,
    pub raft_id: RaftId,
    pub voter: bool,
}

/// A server's part of a sharded history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldHistory {
    /// The cluster's files in each slot; empty without any. The few that reach into a second slot
    /// count there, too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<u64>,
    /// The cluster's messages in each slot, as far as the server has applied them.
    pub messages: Vec<u64>,
    /// The slots that it holds at the end of its log.
    pub slots: Vec<Slot>,
}

impl HeldHistory {
    /// `None` if the history is not sharded.
    pub fn of(survey: &Survey) -> Option<Self> {
        let mut shards = survey.state.shards().clone();
        let pending = survey.entries.iter().filter(|e| Some(e.id) > survey.checkpoint.applied);
        for command in pending.flat_map(|entry| commands(entry).unwrap_or_default().1) {
            if let Command::Shards(command) = command {
                shards.apply(&command, survey.state.meta().format);
            }
        }
        let mut messages = vec![0; SLOTS];
        let mut files = Vec::new();
        for (id, last, space) in survey.state.histories() {
            for range in ranges(SeqRange::new(space.removed_upto + 1, last)) {
                let slot = usize::from(slot_of(id, range.from));
                if id.is_shelf() {
                    files.resize(SLOTS, 0);
                    files[slot] += 1;
                } else {
                    messages[slot] += range.count();
                }
            }
        }
        let slots = shards.held_by(survey.identity.raft_id).iter().collect();
        shards.is_sharded().then_some(Self { files, messages, slots })
    }

    /// The size of these slots, for people.
    pub fn describe(&self, slots: Slots) -> String {
        let share = |counts: &[u64]| {
            let sum = |slots: Slots| {
                let counts = slots.iter().filter_map(|slot| counts.get(usize::from(slot)));
                counts.copied().fold(0, u64::saturating_add)
            };
            format!("{} of {}", sum(slots), sum(Slots::ALL))
        };
        let files = match self.files.as_slice() {
            [] => String::new(),
            files => format!(", {} files", share(files)),
        };
        format!("{} of {SLOTS} slots ({} messages{files})", slots.len(), share(&self.messages))
    }
}

/// The data of a stopped server. Fields are in alphabetical order, as in the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// The last applied entry.
    pub applied: Option<LogPosition>,
    /// Creation time of the plan, RFC 3339 in UTC.
    pub at: String,
    /// Cluster ID.
    pub cluster: String,
    pub cluster_name: String,
    /// The last entry known to be committed.
    pub commit: Option<LogPosition>,
    /// Generation of the cluster; every recovery increases it.
    pub generation: u64,
    /// Absent if every server has all history.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history: Option<HeldHistory>,
    /// Node ID of the server.
    pub id: String,
    /// Random ID of the server's data, which distinguishes it from other data under the same node
    /// ID.
    pub incarnation: String,
    /// The last entry in the log.
    pub last: Option<LogPosition>,
    /// The members of the cluster, as far as this server knows.
    pub members: Vec<PlannedMember>,
    /// Command line options that name the data on its machine. Plans of 0.1.0 have none.
    #[serde(default)]
    pub options: Vec<String>,
    pub raft_id: RaftId,
    /// Version of the file format.
    pub schema: u32,
    /// The last purged entry: it is part of the state, but no longer in the log.
    pub snapshot: Option<LogPosition>,
    /// `embedded` or `mongodb`.
    pub store: String,
    /// The last term in which the server voted.
    pub term: u64,
    /// Raft IDs of the voters; two sets during a membership change.
    pub voters: Vec<Vec<RaftId>>,
}

/// Several plans in one file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MergedPlans {
    pub plans: Vec<Plan>,
    /// Version of the file format.
    pub schema: u32,
}

impl From<LogId> for LogPosition {
    fn from(id: LogId) -> Self {
        Self { term: id.term, index: id.index }
    }
}

impl std::fmt::Display for LogPosition {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} of term {}", self.index, self.term)
    }
}

impl Plan {
    /// Makes the plan from a `survey` of the data at `location`.
    ///
    /// # Errors
    ///
    /// The data is damaged, or belongs to no cluster yet.
    pub fn of(location: &DataLocation, survey: &Survey, at: String) -> Result<Self, PlanError> {
        if let Some(broken) = &survey.broken {
            return Err(PlanError::Damaged(broken.clone()));
        }
        let identity = &survey.identity;
        let cluster = identity.cluster.ok_or(PlanError::NoCluster)?;
        let membership = recovery::membership(survey.entries.iter(), &survey.checkpoint)?;
        let voters = membership.configs;
        let member = |m: rustchat_wire::raft::Member| PlannedMember {
            host: m.host,
            id: m.node_id.to_string(),
            raft_id: m.raft_id,
            voter: voters.iter().any(|set| set.contains(&m.raft_id)),
        };
        let members = membership.members.into_iter().map(member).collect();
        Ok(Self {
            applied: survey.checkpoint.applied.map(Into::into),
            at,
            cluster: cluster.to_string(),
            cluster_name: survey.meta.name.clone(),
            commit: survey.committed.max(survey.checkpoint.applied).map(Into::into),
            generation: identity.generation.max(survey.meta.generation),
            history: HeldHistory::of(survey),
            id: identity.node_id.to_string(),
            incarnation: hex::encode(identity.incarnation),
            last: survey.bounds.last.map(Into::into),
            members,
            options: Vec::new(),
            raft_id: identity.raft_id,
            schema: SCHEMA,
            snapshot: survey.bounds.purged.map(Into::into),
            store: match location {
                DataLocation::Directory(_) => "embedded".to_owned(),
                DataLocation::Database(_) => "mongodb".to_owned(),
            },
            term: survey.vote.map_or(0, |vote| vote.term),
            voters,
        })
    }

    /// The node ID as a number.
    pub fn node_id(&self) -> Result<NodeId, PlanError> {
        self.id.parse().map_err(|_| PlanError::NodeId(self.id.clone()))
    }

    /// Number of entries that are not known to be committed.
    pub fn uncommitted(&self) -> u64 {
        let next = |at: Option<LogPosition>| at.map_or(LogIndex::ZERO, |at| at.index + 1);
        next(self.last).since(next(self.commit))
    }

    /// Whether both plans describe the same data, regardless of when they were made.
    pub fn is_of(&self, other: &Self) -> bool {
        *self == Self { at: self.at.clone(), options: self.options.clone(), ..other.clone() }
    }
}
