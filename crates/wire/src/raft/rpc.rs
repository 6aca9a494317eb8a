//! Raft's requests and answers between servers.

use super::entry::{Entry, Member};
use crate::convert::with::required;
use crate::convert::{self, Convert, conversion};
use crate::record::{LogId, Vote};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};

/// AppendEntries (Raft paper, figure 2); a heartbeat has no entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Append {
    /// The leader's vote.
    pub vote: Vote,
    /// The entry before the first one.
    pub prev: Option<LogId>,
    pub entries: Vec<Entry>,
    /// The last committed entry.
    pub commit: Option<LogId>,
}

/// The answer to [`Append`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AppendAnswer {
    /// All entries are stored durably.
    Success,
    /// The log matches up to this entry.
    Partial(Option<LogId>),
    /// `prev` is not in the log. The hint names some entries of the log in ascending order, and ends
    /// with the last. Servers before 0.5.0 send none.
    Conflict { hint: Vec<LogId> },
    /// There is a newer leader or candidate.
    HigherVote(Vote),
}

/// RequestVote, also for a pre-vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AskVote {
    /// The candidate and its term.
    pub vote: Vote,
    /// The candidate's last entry.
    pub last: Option<LogId>,
    /// The leader told the candidate to start the election.
    pub transfer: bool,
}

/// The answer to [`AskVote`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoteAnswer {
    /// The voter's current vote.
    pub vote: Vote,
    pub granted: bool,
    /// The voter's last entry.
    pub last: Option<LogId>,
}

/// Tells a follower to start an election at once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transfer {
    /// The leader's vote.
    pub from: Vote,
    /// Raft ID of the next leader.
    pub to: RaftId,
    /// The next leader must have this entry.
    pub last: Option<LogId>,
}

/// The answer to [`Transfer`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransferAnswer {
    /// The follower starts an election.
    Ok,
    /// The follower has a newer vote.
    VoteChanged(Vote),
    /// The follower's log ends earlier, with this entry.
    LogBehind(Option<LogId>),
}

/// An encoded command on its way to the leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForwardedItem {
    pub bytes: Bytes,
    /// Number of chat messages in it.
    pub messages: u32,
}

/// Items for the leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Forward {
    pub items: Vec<ForwardedItem>,
}

/// The leader's answer to a server that asks to be admitted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdmitAnswer {
    /// The server is now a learner with this Raft ID.
    Admitted(RaftId),
    /// Ask the leader, which has this node ID.
    Leader(NodeId),
    /// Retry later. Holds the reason.
    NotNow(String),
}

conversion!(struct Append = pb::AppendRequest {
    vote: required("vote"),
    prev: _,
    entries: _,
    commit: _,
});
conversion!(struct AskVote = pb::VoteRequest { vote: required("vote"), last: _, transfer });
conversion!(struct VoteAnswer = pb::VoteAnswer { vote: required("vote"), granted, last: _ });
conversion!(struct Transfer = pb::TransferLeader { from: required("vote"), to: _, last: _ });
conversion!(bytes Append = pb::AppendRequest);

impl AppendAnswer {
    pub fn encode(&self) -> Bytes {
        let plain = |result| pb::AppendAnswer { result, ..Default::default() };
        convert::write(&match self {
            Self::Success => plain(1),
            Self::Partial(id) => pb::AppendAnswer { matching: id.to_pb(), ..plain(2) },
            Self::Conflict { hint } => pb::AppendAnswer { hint: hint.to_pb(), ..plain(3) },
            Self::HigherVote(vote) => pb::AppendAnswer { vote: Some(vote.to_pb()), ..plain(4) },
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::AppendAnswer = convert::read(bytes)?;
        match m.result {
            1 => Ok(Self::Success),
            2 => Ok(Self::Partial(Option::from_pb(m.matching)?)),
            3 => Ok(Self::Conflict { hint: Vec::from_pb(m.hint)? }),
            4 => Ok(Self::HigherVote(required::from_pb(m.vote, "vote")?)),
            _ => Err(WireError::Unknown("answer to an append")),
        }
    }
}

conversion!(bytes AskVote = pb::VoteRequest);
conversion!(bytes VoteAnswer = pb::VoteAnswer);
conversion!(bytes Transfer = pb::TransferLeader);

impl TransferAnswer {
    pub fn encode(&self) -> Bytes {
        convert::write(&match self {
            Self::Ok => pb::TransferAnswer { ok: true, vote: None, last: None },
            Self::VoteChanged(vote) => {
                pb::TransferAnswer { ok: false, vote: Some(vote.to_pb()), last: None }
            }
            Self::LogBehind(id) => pb::TransferAnswer { ok: false, vote: None, last: id.to_pb() },
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::TransferAnswer = convert::read(bytes)?;
        Ok(match (m.ok, m.vote) {
            (true, _) => Self::Ok,
            (false, Some(vote)) => Self::VoteChanged(Vote::from_pb(vote)?),
            (false, None) => Self::LogBehind(Option::from_pb(m.last)?),
        })
    }
}

impl Forward {
    pub fn encode(self) -> Bytes {
        let (items, messages) =
            self.items.into_iter().map(|item| (item.bytes, item.messages)).unzip();
        convert::write(&pb::Forward { items, messages })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::Forward = convert::read(bytes)?;
        if m.items.len() != m.messages.len() {
            return Err(WireError::Field("number of messages"));
        }
        let item = |(bytes, messages)| ForwardedItem { bytes, messages };
        Ok(Self { items: m.items.into_iter().zip(m.messages).map(item).collect() })
    }
}

/// Encodes whether forwarded items were queued.
pub fn encode_forward_answer(taken: bool) -> Bytes {
    convert::write(&pb::ForwardAnswer { taken })
}

pub fn decode_forward_answer(bytes: Bytes) -> Result<bool, WireError> {
    Ok(convert::read::<pb::ForwardAnswer>(bytes)?.taken)
}

/// A follower's request for the index of a quorum read. Servers before 0.4.0 leave it empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AskReadIndex {
    pub raft_id: RaftId,
    /// The follower's term after the read began.
    pub term: u64,
}

conversion!(struct AskReadIndex = pb::ReadIndex { raft_id: _, term });
conversion!(bytes AskReadIndex = pb::ReadIndex);

/// Encodes the index of a quorum read; `None` if there was no quorum or no leader.
pub fn encode_read_answer(read: Option<LogIndex>) -> Bytes {
    convert::write(&pb::ReadIndexAnswer {
        ok: read.is_some(),
        read: read.map(|index| pb::LogId { term: 0, index: index.0 }),
    })
}

pub fn decode_read_answer(bytes: Bytes) -> Result<Option<LogIndex>, WireError> {
    let m: pb::ReadIndexAnswer = convert::read(bytes)?;
    Ok(if m.ok { m.read.map(|id| LogIndex(id.index)) } else { None })
}

/// Encodes a request to be admitted. The member's Raft ID does not matter.
pub fn encode_admit(member: &Member) -> Bytes {
    convert::write(&pb::AdmitRequest { node: Some(member.to_pb()) })
}

pub fn decode_admit(bytes: Bytes) -> Result<Member, WireError> {
    required::from_pb(convert::read::<pb::AdmitRequest>(bytes)?.node, "node")
}

impl AdmitAnswer {
    pub fn encode(&self) -> Bytes {
        let (raft_id, leader, error) = match self {
            Self::Admitted(id) => (id.0, 0, String::new()),
            Self::Leader(node_id) => (0, node_id.0, String::new()),
            Self::NotNow(why) => (0, 0, why.clone()),
        };
        convert::write(&pb::AdmitAnswer { raft_id, leader, error })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::AdmitAnswer = convert::read(bytes)?;
        Ok(match (m.raft_id, m.leader) {
            (0, 0) => Self::NotNow(m.error),
            (0, node_id) => Self::Leader(NodeId(node_id)),
            (id, _) => Self::Admitted(RaftId(id)),
        })
    }
}
