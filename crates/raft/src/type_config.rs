//! openraft's type configuration, and conversions between its types and the plain records of
//! `wire`.

use super::timing::Measurement;
use bytes::Bytes;
use openraft::alias;
use openraft::impls::leader_id_std;
use openraft::raft::responder::Responder;
use openraft::raft::{AppendError, AppendResult, ConflictHint};
use openraft::vote::RaftLeaderId;
use rustchat_chat::ids::{LogIndex, RaftId};
use rustchat_wire::raft::{AppendAnswer, Entry, Member, Membership, Payload};
use rustchat_wire::record::{LogId, Vote};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::marker::PhantomData;
use tokio::sync::OwnedSemaphorePermit;

/// An encoded batch: the application data of a log entry.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct LogData(pub Bytes);

impl fmt::Debug for LogData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

impl fmt::Display for LogData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// Type configuration for standard Raft: one leader per term. Raft IDs are never reused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TypeConfig;

impl openraft::RaftTypeConfig for TypeConfig {
    type D = LogData;
    type R = ();
    type NodeId = RaftId;
    type Node = Member;
    type Term = u64;
    type LeaderId = leader_id_std::LeaderId<u64, RaftId>;
    type Vote = openraft::Vote<Self::LeaderId>;
    type Membership = RaftMembership;
    type MembershipEdit = openraft::ChangeMembers<RaftId, Member>;
    type Payload = openraft::EntryPayload<LogData, RaftMembership>;
    type Entry = openraft::Entry<<Self::LeaderId as RaftLeaderId>::Committed, Self::Payload>;
    type Responder<T>
        = ProposalResponder<T>
    where
        T: Send + 'static;
    type Batch<T>
        = openraft::impls::InlineBatch<T>
    where
        T: Send + 'static;
    type AsyncRuntime = openraft_rt_tokio::TokioRuntime;
    type ErrorSource = openraft::impls::BoxedErrorSource;
}

/// Discards the result, because submitters watch what is applied. It is dropped when the entry is
/// applied or has failed, which releases the in-flight permit and records the commit time.
pub(super) struct ProposalResponder<T> {
    _permit: OwnedSemaphorePermit,
    _running: Measurement,
    result: PhantomData<fn(T)>,
}

impl<T> ProposalResponder<T> {
    pub(super) fn new(permit: OwnedSemaphorePermit, running: Measurement) -> Self {
        Self { _permit: permit, _running: running, result: PhantomData }
    }
}

impl<T: Send + 'static> Responder<TypeConfig, T> for ProposalResponder<T> {
    fn on_complete(self, _: T) {}
}

pub(super) type RaftLogId = alias::LogIdOf<TypeConfig>;
pub(super) type RaftVote = alias::VoteOf<TypeConfig>;
pub(super) type RaftEntry = alias::EntryOf<TypeConfig>;
pub(super) type RaftMembership = openraft::Membership<RaftId, Member>;
pub(super) type RaftStoredMembership = alias::StoredMembershipOf<TypeConfig>;
pub(super) type RaftSnapshotMeta = alias::SnapshotMetaOf<TypeConfig>;

pub(super) fn log_id(id: LogId) -> RaftLogId {
    RaftLogId::new_term_index(id.term, id.index.0)
}

pub(super) fn plain_id(id: &RaftLogId) -> LogId {
    LogId { term: id.leader_id.term, index: LogIndex(id.index) }
}

pub(super) fn index_or_zero(id: Option<RaftLogId>) -> LogIndex {
    LogIndex(id.map_or(0, |id| id.index))
}

/// The index of the entry that follows `id`. The log begins at 0.
pub(super) fn index_after(id: Option<LogId>) -> LogIndex {
    id.map_or(LogIndex::ZERO, |id| id.index + 1)
}

pub(super) fn vote(vote: Vote) -> RaftVote {
    let leader_id = leader_id_std::LeaderId::new(vote.term, vote.node);
    RaftVote { leader_id, committed: vote.committed }
}

pub(super) fn plain_vote(vote: &RaftVote) -> Vote {
    Vote { term: vote.leader_id.term, node: vote.leader_id.voted_for, committed: vote.committed }
}

/// Converts to openraft's membership, which has a member's Raft ID only as the key. openraft
/// rejects a voter that is not a member, so such a voter gets an empty, unreachable member, and the
/// conversion cannot fail.
pub(super) fn membership(m: &Membership) -> RaftMembership {
    let configs: Vec<BTreeSet<RaftId>> =
        m.configs.iter().map(|ids| ids.iter().copied().collect()).collect();
    let mut nodes: BTreeMap<RaftId, Member> = m
        .members
        .iter()
        .map(|m| (m.raft_id, Member { raft_id: RaftId::ZERO, ..m.clone() }))
        .collect();
    for id in configs.iter().flatten() {
        nodes.entry(*id).or_default();
    }
    RaftMembership::new(configs, nodes).unwrap_or_default()
}

pub(super) fn plain_membership(m: &RaftMembership) -> Membership {
    let member = |(id, node): (&RaftId, &Member)| Member { raft_id: *id, ..node.clone() };
    Membership {
        configs: m.get_joint_config().iter().map(|ids| ids.iter().copied().collect()).collect(),
        members: m.nodes().map(member).collect(),
    }
}

pub(super) fn entry(entry: Entry) -> RaftEntry {
    let payload = match entry.payload {
        Payload::Blank => openraft::EntryPayload::Blank,
        Payload::Batch(bytes) => openraft::EntryPayload::Normal(LogData(bytes)),
        Payload::Membership(m) => openraft::EntryPayload::Membership(membership(&m)),
    };
    RaftEntry { log_id: log_id(entry.id), payload }
}

pub(super) fn plain_entry(entry: &RaftEntry) -> Entry {
    let payload = match &entry.payload {
        openraft::EntryPayload::Blank => Payload::Blank,
        openraft::EntryPayload::Normal(data) => Payload::Batch(data.0.clone()),
        openraft::EntryPayload::Membership(m) => Payload::Membership(plain_membership(m)),
    };
    Entry { id: plain_id(&entry.log_id), payload }
}

/// Converts the answer to a request with the entries after `prev` up to `last`. Returns `None` for a
/// conflict without `prev`, which no server sends: every log matches at its beginning.
pub(super) fn append_result(
    answer: AppendAnswer,
    prev: Option<RaftLogId>,
    last: Option<RaftLogId>,
) -> Option<AppendResult<TypeConfig>> {
    Some(match answer {
        AppendAnswer::Success => Ok(last),
        AppendAnswer::Partial(id) => Ok(id.map(log_id)),
        AppendAnswer::Conflict { hint } => {
            // To openraft, an empty hint would mean an empty log.
            let hint = (!hint.is_empty())
                .then(|| ConflictHint::new(hint.into_iter().map(log_id).collect()));
            Err(AppendError::Conflict { log_id: prev?, hint })
        }
        AppendAnswer::HigherVote(higher) => Err(AppendError::HigherVote(vote(higher))),
    })
}

pub(super) fn plain_rejection(error: AppendError<TypeConfig>) -> AppendAnswer {
    match error {
        AppendError::Conflict { log_id: _, hint } => {
            let ids = hint.iter().flat_map(|hint| &hint.log_ids);
            AppendAnswer::Conflict { hint: ids.map(plain_id).collect() }
        }
        AppendError::HigherVote(vote) => AppendAnswer::HigherVote(plain_vote(&vote)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_conflict_keeps_its_hint_and_an_earlier_release_gives_none() {
        let id = |term, index| LogId { term, index: LogIndex(index) };
        let prev = Some(log_id(id(3, 9)));
        let rejection = |hint| append_result(AppendAnswer::Conflict { hint }, prev, prev)?.err();
        let hint = vec![id(1, 4), id(2, 7)];
        let converted = rejection(hint.clone()).map(plain_rejection);
        assert_eq!(converted, Some(AppendAnswer::Conflict { hint }));
        assert!(matches!(rejection(Vec::new()), Some(AppendError::Conflict { hint: None, .. })));
    }
}
