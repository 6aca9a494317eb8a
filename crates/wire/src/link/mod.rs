//! Encodes and decodes the messages between clusters; `proto/link.proto` describes them.

mod records;

use super::files::{FilePart, FileRange, GuestFileRange};
use super::message::Challenge;
use super::presence::LinkPresence;
use super::value_limits::{self, ANY, Bound};
use crate::convert::with::{bits, fixed_or_zero, known};
use crate::convert::{self, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, ConversationId, MessageId, NodeId, UserId};
use rustchat_chat::limits;
use rustchat_chat::links::{ChainHash, Export, LinkFeatures};

/// Version of the protocol between clusters.
pub const VERSION: u32 = 1;

/// No other text that is signed with a server's key starts with this.
const HELLO: &[u8] = b"rustchat link hello 1";

/// A request from the asking cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkAsk {
    /// Identifies the asking cluster; sent once, before anything else.
    Hello(LinkHello),
    /// Requests the exports after a position.
    Pull(Pull),
    /// Looks up a user by name.
    Resolve(String),
    /// Turns the connection into that of a device of this user.
    Relay(UserId),
    /// Asks which users are online.
    Presence,
    /// Requests bytes of the file of an exported message.
    File(FileRange),
    /// The same for a message that has another ID in the asking cluster.
    GuestFile(GuestFileRange),
    /// Asks a room's owner whether a third cluster may keep one of these messages of the asking
    /// cluster's users if they are deleted now.
    CheckDeletions { room: ConversationId, messages: Vec<MessageId> },
}

/// Identifies the asking cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkHello {
    /// Lowest protocol version that it speaks.
    pub min_version: u32,
    /// Highest protocol version that it speaks.
    pub max_version: u32,
    pub cluster: ClusterId,
    pub name: String,
    pub generation: u64,
    pub features: LinkFeatures,
    /// Node ID of the signing server.
    pub node_id: NodeId,
    /// Over [`signed`], see `rustchat_net::tls::Hint`.
    pub signature: Bytes,
}

/// Requests the exports after a position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Pull {
    /// The generation to which the position belongs; 0 before the first import.
    pub generation: u64,
    /// The asking cluster has everything up to here.
    pub position: u64,
    /// Chain hash up to the position.
    pub hash: ChainHash,
    /// How long the answer may wait for the next export, in milliseconds.
    pub wait_ms: u32,
    /// Maximum size of the exports in the answer, in bytes, unless one alone is larger.
    pub max_bytes: u32,
}

/// An answer from the asked cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkAnswer {
    /// Accepts the hello.
    Hello {
        /// The protocol version to use.
        version: u32,
        features: LinkFeatures,
    },
    /// Answer to [`LinkAsk::Pull`].
    Exports(Exports),
    /// Answer to [`LinkAsk::Resolve`].
    Resolved {
        user: UserId,
        /// The user's name there.
        name: String,
    },
    /// Answer to [`LinkAsk::Relay`]: the device's bytes follow.
    Relayed,
    /// Answer to [`LinkAsk::Presence`].
    Presence(LinkPresence),
    /// Answer to [`LinkAsk::File`] and [`LinkAsk::GuestFile`].
    File(FilePart),
    /// Answer to [`LinkAsk::CheckDeletions`].
    DeletionsChecked { may_remain: bool },
    /// Refuses any request.
    Refused(LinkRefused),
}

/// Exports from one position on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Exports {
    /// The generation to which the positions belong.
    pub generation: u64,
    /// Position of the first item.
    pub first: u64,
    /// Chain hash of all exports before the first item.
    pub before: ChainHash,
    /// In order, without gaps.
    pub items: Vec<Export>,
    /// Position of the last export that exists.
    pub last: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkRefused {
    pub reason: LinkReason,
    /// An explanation for people.
    pub text: String,
    /// With [`LinkReason::Busy`]: when to retry, in milliseconds.
    pub retry_ms: u32,
    /// With [`LinkReason::Generation`]: the later generation.
    pub generation: u64,
}

/// Why a request was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkReason {
    /// The asked cluster does not know this kind of request.
    Unknown,
    /// There is no protocol version in common.
    Version,
    /// The asked cluster does not trust the asking one.
    NotTrusted,
    /// The chain hash at this position differs.
    OtherHistory,
    /// There are fewer exports than this position says, or the asked cluster is in an earlier
    /// generation.
    RolledBack,
    /// The asked cluster is in a later generation, in which positions start again.
    Generation,
    /// Retry later.
    Busy,
    NoSuchUser,
    /// The request is invalid.
    Malformed,
}

/// The bytes that a server of cluster `asking` signs for its hello to cluster `asked`, whose server
/// sent this challenge.
pub fn signed(asked: ClusterId, challenge: &Challenge, asking: ClusterId) -> Vec<u8> {
    [HELLO, &asked.0, challenge, &asking.0].concat()
}

/// The ID of a user or a message contains the 16 bytes of a cluster's ID, so no more fit a frame.
const IDS_PER_FRAME: usize = limits::EXPORTS_BYTES as usize / 16;

/// Maximum numbers of values in a request from another cluster.
const ASK_BOUNDS: &[Bound] =
    &[Bound::new(&[7, 2], limits::CHECKED_DELETIONS, "number of deletions")];

/// Maximum numbers of values in an answer from another cluster.
const ANSWER_BOUNDS: &[Bound] = &[
    Bound::new(&[2, 4], limits::EXPORTS_PER_FRAME, "number of exports"),
    Bound::new(&[2, 4, 1, 8], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[2, 4, 3, 4, 1, 9], limits::BODIES_PER_FRAME, "number of messages in rooms"),
    Bound::new(&[2, 4, 3, 7, 9], limits::BODIES_PER_FRAME, "number of messages for rooms"),
    Bound::new(&[2, 4, 20, 1, 8], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[2, 4, 20, 3, 4, 1, 9], limits::BODIES_PER_FRAME, "number of messages in rooms"),
    Bound::new(&[2, 4, 20, 3, 7, 9], limits::BODIES_PER_FRAME, "number of messages for rooms"),
    Bound::new(&[2, 4, 1, 8, 5, ANY], limits::STATUS_ITEMS, "size of metadata"),
    Bound::new(&[2, 4, 3, 4, 1, 9, 5, ANY], limits::STATUS_ITEMS, "size of metadata"),
    Bound::new(&[2, 4, 3, 7, 9, 5, ANY], limits::STATUS_ITEMS, "size of metadata"),
    Bound::new(&[2, 4, 20, 1, 8, 5, ANY], limits::STATUS_ITEMS, "size of metadata"),
    Bound::new(&[2, 4, 20, 3, 4, 1, 9, 5, ANY], limits::STATUS_ITEMS, "size of metadata"),
    Bound::new(&[2, 4, 20, 3, 7, 9, 5, ANY], limits::STATUS_ITEMS, "size of metadata"),
    Bound::new(&[2, 4, 3, 11, 1], IDS_PER_FRAME, "number of erased messages"),
    Bound::new(&[2, 4, 3, 12, 1], IDS_PER_FRAME, "number of absent users"),
    Bound::new(&[2, 4, 20, 3, 11, 1], IDS_PER_FRAME, "number of erased messages"),
    Bound::new(&[2, 4, 20, 3, 12, 1], IDS_PER_FRAME, "number of absent users"),
    Bound::new(&[15, 1], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[15, 2], limits::LINK_PRESENCE, "number of writers"),
];

pub fn encode_ask(ask: &LinkAsk) -> Bytes {
    convert::encode::<pb::LinkAsk>(ask)
}

/// Decodes a request. One of a newer protocol is [`WireError::Unknown`].
pub fn decode_ask(payload: Bytes) -> Result<LinkAsk, WireError> {
    value_limits::check(&payload, ASK_BOUNDS)?;
    convert::decode::<pb::LinkAsk, _>(payload)
}

pub fn encode_answer(answer: &LinkAnswer) -> Bytes {
    convert::encode::<pb::LinkAnswer>(answer)
}

/// Decodes an answer; bodies share `payload`. An answer or export of a newer protocol is
/// [`WireError::Unknown`].
pub fn decode_answer(payload: Bytes) -> Result<LinkAnswer, WireError> {
    value_limits::check(&payload, ANSWER_BOUNDS)?;
    convert::decode::<pb::LinkAnswer, _>(payload)
}

conversion!(struct LinkAsk = pb::LinkAsk (ask: known("ask")));
conversion!(enum LinkAsk = pb::link_ask::Ask {
    Hello(hello: _) = Hello,
    Pull(pull: _) = Pull,
    Resolve(name) = Resolve(pb::Resolve),
    Relay(user: _) = Relay(pb::Relay),
    Presence {} = Presence(pb::AskPresence),
    File(range: _) = File,
    GuestFile(range: _) = GuestFile,
    CheckDeletions { room: _, messages: _ } = CheckDeletions(pb::CheckDeletions),
});
conversion!(struct LinkHello = pb::LinkHello {
    min_version as min,
    max_version as max,
    cluster: _,
    name,
    generation,
    features: bits,
    node_id as seat: _,
    signature,
});
conversion!(struct Pull = pb::Pull {
    generation,
    position,
    hash: fixed_or_zero("hash"),
    wait_ms,
    max_bytes,
});

conversion!(struct LinkAnswer = pb::LinkAnswer (answer: known("answer")));
conversion!(enum LinkAnswer = pb::link_answer::Answer {
    Hello { version, features: bits } = Hello(pb::LinkWelcome),
    Exports(exports: _) = Exports,
    Resolved { user: _, name } = Resolved(pb::Resolved),
    Relayed {} = Relayed(pb::Relayed),
    Presence(presence: _) = Presence,
    File(part: _) = File,
    DeletionsChecked { may_remain } = DeletionsChecked(pb::DeletionsChecked),
    Refused(refused: _) = Refused,
});
conversion!(struct Exports = pb::Exports {
    generation,
    first,
    before: fixed_or_zero("hash"),
    items: _,
    last,
});
conversion!(struct LinkRefused = pb::LinkRefused { reason as code: _, text, retry_ms, generation });
conversion!(numbers LinkReason, "reason" {
    Unknown = 1,
    Version = 2,
    NotTrusted = 3,
    OtherHistory = 4,
    RolledBack = 5,
    Generation = 6,
    Busy = 7,
    NoSuchUser = 8,
    Malformed = 9,
});
