//! The frames between servers of one cluster: the hello, and fragments of messages.

pub mod challenges;
pub mod export;
pub mod history;
mod position;
pub mod progress;
pub mod pushes;
pub mod quarantine;

pub use position::{PeerPosition, Standing};

use super::message::ServerAddress;
use crate::convert::with::{bits, fixed, or_default, or_none};
use crate::convert::{self, Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, Format, LogIndex, NodeId, RaftId};
use rustchat_chat::limits;
use std::fmt;

/// Part of each refusal of a stale data directory. Servers of version 0.1.0 recognise such a
/// refusal by these words, and send no code.
pub const REJOIN_HINT: &str = "start it with --rejoin";

bitflags::bitflags! {
    /// The features in a server's hello. A server closes the connection when it receives a kind of
    /// message that it does not know.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct PeerFeatures: u64 {
        /// It knows [`MessageKind::Presence`].
        const PRESENCE = 1;
        /// It knows [`Lane::Read`], [`Lane::Bulk`] and their messages.
        const REQUESTS = 2;
        /// It knows [`MessageKind::Challenges`].
        const CHALLENGES = 4;
        /// It knows [`MessageKind::Pushes`].
        const PUSHES = 8;
        /// It knows [`MessageKind::TrialCommit`].
        const TRIAL_COMMITS = 16;
    }
}

/// Why a server refuses the connection of another one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HelloRefusal {
    /// For the administrators of both servers.
    pub text: String,
    /// Only a new data directory resolves it, so the refused server stops.
    pub stale_data: bool,
}

impl HelloRefusal {
    /// A refusal that only a new data directory resolves. The text contains [`REJOIN_HINT`].
    pub const fn stale_data(text: String) -> Self {
        Self { text, stale_data: true }
    }

    const fn code(&self) -> u32 {
        if self.stale_data { 2 } else { 1 }
    }

    fn decode(code: u32, text: String) -> Option<Self> {
        let stale_data = match code {
            0 if text.is_empty() => return None,
            0 => text.contains(REJOIN_HINT),
            code => code == 2,
        };
        Some(Self { text, stale_data })
    }
}

impl From<String> for HelloRefusal {
    fn from(text: String) -> Self {
        Self { text, stale_data: false }
    }
}

impl From<&str> for HelloRefusal {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl fmt::Display for HelloRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text.fmt(f)
    }
}

/// The first frame of a connection between servers, in each direction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerHello {
    /// Lowest protocol version that it speaks.
    pub min: u32,
    /// Highest protocol version that it speaks.
    pub max: u32,
    pub features: PeerFeatures,
    /// Highest format of the replicated state that it knows.
    pub format: Format,
    /// `None` while it does not know its cluster.
    pub cluster: Option<ClusterId>,
    /// The cluster's generation; 0 while unknown.
    pub generation: u64,
    /// Its node ID in `nodes.conf`.
    pub node_id: NodeId,
    /// Its Raft ID: node ID + 1000 · g, where g rises with each new data directory.
    pub raft_id: RaftId,
    /// Created with its data directory.
    pub incarnation: [u8; 16],
    /// Hash of its `nodes.conf`: the cluster's name and all servers' addresses.
    pub membership_digest: Bytes,
    /// Its log, vote and state are empty.
    pub pristine: bool,
    pub cluster_name: String,
    /// The node ID that it expects the receiver to have.
    pub to_node_id: NodeId,
    /// Highest log index that the receiver has acknowledged to it.
    pub acknowledged: LogIndex,
    /// The Raft ID under which the receiver did so.
    pub to_raft_id: Option<RaftId>,
    /// Asks to be admitted as a learner under a new Raft ID.
    pub rejoin: bool,
    /// Why it refuses the connection; `None` if it accepts.
    pub refusal: Option<HelloRefusal>,
    pub address: ServerAddress,
}

/// The lanes of a connection. The numbers are part of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lane {
    /// Small and urgent: heartbeats, votes, quorum reads.
    Control = 0,
    /// Log entries.
    Log = 1,
    /// Commands on their way to the leader.
    Forward = 2,
    /// Snapshots, and who is online.
    Snapshot = 3,
    /// Short requests, such as for a page of history.
    Read = 4,
    /// History that is searched or copied.
    Bulk = 5,
}

impl Lane {
    pub const COUNT: usize = 6;
    /// All lanes, in the order of their numbers.
    pub const ALL: [Self; Self::COUNT] =
        [Self::Control, Self::Log, Self::Forward, Self::Snapshot, Self::Read, Self::Bulk];
    /// All lanes, the most urgent first.
    pub const BY_PRIORITY: [Self; Self::COUNT] =
        [Self::Control, Self::Log, Self::Forward, Self::Read, Self::Snapshot, Self::Bulk];

    /// Credit in each direction: bytes of requests that may be in flight or waiting, including
    /// `limits::PEER_FRAGMENT_COST` for each fragment. The longest message fits.
    pub const fn window(self) -> usize {
        match self {
            Self::Control => limits::PEER_CONTROL_BYTES,
            _ => limits::PEER_LANE_BYTES,
        }
    }

    fn from_wire(number: u32) -> Result<Self, WireError> {
        let at = usize::try_from(number).ok().and_then(|n| Self::ALL.get(n));
        at.copied().ok_or(WireError::Unknown("lane"))
    }
}

/// The kind of a message between servers. The numbers are part of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageKind {
    /// Log entries for a follower.
    Append = 1,
    /// An append without entries, in a lane where it does not wait behind entries.
    Heartbeat = 2,
    /// Requests a vote.
    Vote = 3,
    /// Asks whether a vote would be granted.
    PreVote = 4,
    /// Tells a follower to start an election at once, to transfer the leadership.
    TransferLeader = 5,
    /// Requests the index of a quorum read.
    ReadIndex = 6,
    /// Commands for the leader.
    Forward = 7,
    /// Starts the transfer of a snapshot.
    SnapshotOffer = 8,
    /// A page of a snapshot.
    SnapshotRows = 9,
    /// Reserved. No server sends it.
    SnapshotDone = 10,
    /// Asks the leader to admit the sender to the cluster.
    Admit = 11,
    /// A request of an administrator.
    Order = 12,
    /// Who is online at the sender: a [`PeerPresence`](super::presence::PeerPresence), without an
    /// answer. Sent only to servers with [`PeerFeatures::PRESENCE`].
    Presence = 13,
    /// Requests history that a client waits for.
    Read = 14,
    /// Requests history that is searched or copied.
    Bulk = 15,
    /// Requests history for a snapshot or a backup.
    Export = 16,
    /// Asks how far the server has applied the log.
    Progress = 17,
    /// Asks about a log entry that the sender cannot apply.
    Quarantine = 18,
    /// Asks the server to answer the sender's ACME challenges.
    Challenges = 19,
    /// Asks which push notifications the server leaves to the sender.
    Pushes = 20,
    /// Filler, which the server answers after a write to its disk.
    TrialCommit = 21,
}

impl MessageKind {
    pub const ALL: [Self; 21] = [
        Self::Append,
        Self::Heartbeat,
        Self::Vote,
        Self::PreVote,
        Self::TransferLeader,
        Self::ReadIndex,
        Self::Forward,
        Self::SnapshotOffer,
        Self::SnapshotRows,
        Self::SnapshotDone,
        Self::Admit,
        Self::Order,
        Self::Presence,
        Self::Read,
        Self::Bulk,
        Self::Export,
        Self::Progress,
        Self::Quarantine,
        Self::Challenges,
        Self::Pushes,
        Self::TrialCommit,
    ];

    /// The lane in which it is sent.
    pub const fn lane(self) -> Lane {
        match self {
            Self::Heartbeat
            | Self::Vote
            | Self::PreVote
            | Self::TransferLeader
            | Self::ReadIndex
            | Self::Admit
            | Self::Order => Lane::Control,
            Self::Append => Lane::Log,
            Self::Forward => Lane::Forward,
            Self::Read
            | Self::Progress
            | Self::Quarantine
            | Self::Challenges
            | Self::Pushes
            | Self::TrialCommit => Lane::Read,
            Self::Bulk | Self::Export => Lane::Bulk,
            Self::SnapshotOffer | Self::SnapshotRows | Self::SnapshotDone | Self::Presence => {
                Lane::Snapshot
            }
        }
    }

    fn from_wire(number: u32) -> Result<Self, WireError> {
        let kind = Self::ALL.into_iter().find(|kind| *kind as u32 == number);
        kind.ok_or(WireError::Unknown("kind of message between servers"))
    }
}

/// A frame after the hello: a fragment of a message, a ping, its answer, or credit alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerFrame {
    /// `Control` if there is no message.
    pub lane: Lane,
    /// `None` if there is no message; a `call` other than 0 is a ping then.
    pub kind: Option<MessageKind>,
    /// The number of the request; 0 if no answer is wanted.
    pub call: u64,
    /// This is the answer to that request.
    pub answer: bool,
    /// Further fragments of this message follow in this lane.
    pub more: bool,
    pub credit: Option<Credit>,
    /// The fragment.
    pub payload: Bytes,
    /// The condition of the sender, with a ping and its answer. Older versions do not report it.
    pub report: Option<PeerReport>,
}

/// Credit that the sender of a frame returns for a lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Credit {
    pub lane: Lane,
    pub bytes: u32,
}

/// A server's condition, which it reports with every ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerReport {
    /// Its clock, in milliseconds of UNIX time; never 0.
    pub now_ms: u64,
    /// Its disk space: 1 if there is enough, 2 if only the reserve is left, 3 if that is nearly
    /// used up.
    pub disk_space: u32,
    /// Bytes that it has left for files; `None`: no limit.
    pub file_space: Option<u64>,
    /// Servers before version 0.4.0 report none.
    pub position: Option<PeerPosition>,
}

impl PeerHello {
    /// Whether the server knows this kind of message.
    pub fn knows(&self, kind: MessageKind) -> bool {
        match (kind, kind.lane()) {
            (MessageKind::Presence, _) => self.features.contains(PeerFeatures::PRESENCE),
            (MessageKind::Challenges, _) => self.features.contains(PeerFeatures::CHALLENGES),
            (MessageKind::Pushes, _) => self.features.contains(PeerFeatures::PUSHES),
            (MessageKind::TrialCommit, _) => self.features.contains(PeerFeatures::TRIAL_COMMITS),
            (_, Lane::Read | Lane::Bulk) => self.features.contains(PeerFeatures::REQUESTS),
            _ => true,
        }
    }

    pub fn encode(&self) -> Bytes {
        convert::encode::<pb::PeerHello>(self)
    }

    pub fn decode(payload: &[u8]) -> Result<Self, WireError> {
        let hello = Self::from_pb(convert::read::<pb::PeerHello>(payload)?)?;
        // Version 0.1.0 sends no format, and knows the first one.
        Ok(Self { format: hello.format.max(Format::FIRST), ..hello })
    }
}

conversion!(struct PeerHello = pb::PeerHello {
    min,
    max,
    features: bits,
    format: _,
    cluster: or_none,
    generation,
    node_id as seat: _,
    raft_id: _,
    incarnation: fixed("incarnation"),
    membership_digest,
    pristine,
    cluster_name,
    to_node_id as to_seat: _,
    acknowledged: _,
    to_raft_id: or_none,
    rejoin,
    refusal + refusal_code: _,
    address: or_default,
});

impl Convert<(String, u32)> for Option<HelloRefusal> {
    fn to_pb(&self) -> (String, u32) {
        self.as_ref().map(|why| (why.text.clone(), why.code())).unwrap_or_default()
    }

    fn from_pb((text, code): (String, u32)) -> Result<Self, WireError> {
        Ok(HelloRefusal::decode(code, text))
    }
}

impl PeerFrame {
    pub fn encode(self) -> Bytes {
        convert::write(&pb::PeerFrame {
            lane: self.lane as u32,
            kind: self.kind.map_or(0, |kind| kind as u32),
            call: self.call,
            answer: self.answer,
            more: self.more,
            credit_lane: self.credit.map_or(0, |credit| credit.lane as u32),
            credit: self.credit.map_or(0, |credit| credit.bytes),
            payload: self.payload,
            now_ms: self.report.map_or(0, |report| report.now_ms),
            room: self.report.map_or(0, |report| report.disk_space),
            file_space: self.report.and_then(|report| report.file_space),
            position: self.report.and_then(|report| report.position).to_pb(),
        })
    }

    /// Decodes the payload of a frame. Copies the fragment, so that a small message does not keep a
    /// large read buffer in memory.
    pub fn decode(payload: &[u8]) -> Result<Self, WireError> {
        let frame: pb::PeerFrame = convert::read(payload)?;
        let lane = Lane::from_wire(frame.lane)?;
        let kind = match frame.kind {
            0 => None,
            number => Some(MessageKind::from_wire(number)?),
        };
        let expected = kind.map_or(Lane::Control, MessageKind::lane);
        if lane != expected {
            return Err(WireError::Field("lane for its kind"));
        }
        if kind.is_none() && (frame.more || !frame.payload.is_empty()) {
            return Err(WireError::Field("payload without a kind"));
        }
        let credit = match frame.credit {
            0 => None,
            bytes => Some(Credit { lane: Lane::from_wire(frame.credit_lane)?, bytes }),
        };
        Ok(Self {
            lane,
            kind,
            call: frame.call,
            answer: frame.answer,
            more: frame.more,
            credit,
            payload: frame.payload,
            report: (frame.now_ms != 0).then_some(PeerReport {
                now_ms: frame.now_ms,
                disk_space: frame.room,
                file_space: frame.file_space,
                position: Option::from_pb(frame.position)?,
            }),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use prost::Message as _;

    fn hello() -> PeerHello {
        PeerHello {
            min: 1,
            max: 2,
            features: PeerFeatures::from_bits_retain(1027),
            format: Format(2),
            cluster: Some(ClusterId([4; 16])),
            generation: 5,
            node_id: NodeId(6),
            raft_id: RaftId(1006),
            incarnation: [7; 16],
            membership_digest: Bytes::from_static(b"digest"),
            pristine: true,
            cluster_name: "west".into(),
            to_node_id: NodeId(8),
            acknowledged: LogIndex(9),
            to_raft_id: Some(RaftId(1008)),
            rejoin: true,
            refusal: Some("no".into()),
            address: ServerAddress { node_id: NodeId(6), host: "h".into(), client: 10, peer: 11 },
        }
    }

    #[test]
    fn a_hello_is_read_as_written() {
        for hello in [hello(), PeerHello { cluster: None, refusal: None, ..hello() }] {
            let payload = hello.encode();
            assert!(payload.len() < limits::FRAME_BEFORE_LOGIN);
            assert_eq!(PeerHello::decode(&payload), Ok(hello));
        }
    }

    #[test]
    fn a_hello_without_a_format_knows_the_first() {
        let payload = PeerHello { format: Format::ZERO, ..hello() }.encode();
        assert_eq!(PeerHello::decode(&payload).unwrap().format, Format::FIRST);
    }

    #[test]
    fn a_frame_is_read_as_written() {
        for kind in MessageKind::ALL {
            let frame = PeerFrame {
                lane: kind.lane(),
                kind: Some(kind),
                call: u64::MAX,
                answer: true,
                more: true,
                credit: Some(Credit { lane: Lane::Snapshot, bytes: u32::MAX }),
                payload: vec![1; limits::PEER_FRAGMENT].into(),
                report: Some(PeerReport {
                    now_ms: u64::MAX,
                    disk_space: u32::MAX,
                    file_space: Some(u64::MAX),
                    position: Some(PeerPosition {
                        applied: LogIndex::MAX,
                        bytes_ahead: u64::MAX,
                        standing: Standing::CatchingUp,
                        serves: true,
                        preferred: true,
                        write_time: std::time::Duration::from_secs(1),
                        entry_wait: std::time::Duration::from_secs(2),
                        waiting_bytes: u64::MAX,
                        leader_delay: std::time::Duration::from_secs(3),
                        leader_peak: std::time::Duration::from_secs(4),
                        ends_term: Some(u64::MAX),
                        dropped_batches: u32::MAX,
                    }),
                }),
            };
            let payload = frame.clone().encode();
            assert!(payload.len() <= limits::FRAME_PEER);
            assert_eq!(PeerFrame::decode(&payload), Ok(frame));
        }
    }

    #[test]
    fn refusals_of_stale_data_are_understood_with_and_without_a_code() {
        let decoded = |code, text: &str| HelloRefusal::decode(code, text.to_owned());
        assert_eq!(decoded(0, ""), None);
        assert!(decoded(0, "the node was replaced: start it with --rejoin").unwrap().stale_data);
        assert!(!decoded(0, "it belongs to another cluster").unwrap().stale_data);
        assert!(!decoded(1, "do not start it with --rejoin").unwrap().stale_data);
        assert!(decoded(2, "its data is old").unwrap().stale_data);
        let refused =
            PeerHello { refusal: Some(HelloRefusal::stale_data("old".into())), ..hello() };
        assert_eq!(PeerHello::decode(&refused.encode()), Ok(refused));
    }

    #[test]
    fn malformed_input_is_refused() {
        let encoded = |frame: pb::PeerFrame| frame.encode_to_vec();
        let kind = MessageKind::Append as u32;
        for (frame, error) in [
            (pb::PeerFrame { lane: 6, ..Default::default() }, WireError::Unknown("lane")),
            (
                pb::PeerFrame { kind: 99, ..Default::default() },
                WireError::Unknown("kind of message between servers"),
            ),
            (
                pb::PeerFrame { kind, lane: 0, ..Default::default() },
                WireError::Field("lane for its kind"),
            ),
            (
                pb::PeerFrame { more: true, ..Default::default() },
                WireError::Field("payload without a kind"),
            ),
            (
                pb::PeerFrame { credit: 1, credit_lane: 9, ..Default::default() },
                WireError::Unknown("lane"),
            ),
        ] {
            assert_eq!(PeerFrame::decode(&encoded(frame)), Err(error));
        }
        let bad = pb::PeerHello { incarnation: Bytes::from_static(b"short"), ..Default::default() };
        assert_eq!(PeerHello::decode(&bad.encode_to_vec()), Err(WireError::Field("incarnation")));
        assert!(matches!(PeerFrame::decode(&[0xff; 9]), Err(WireError::Malformed(_))));
    }
}
