//! Encodes and decodes the messages between clusters; `proto/link.proto` describes them.

pub(super) mod records;

use super::message::Challenge;
use super::presence::LinkPresence;
use super::value_limits::{self, Bound};
use super::{WireError, convert, pb};
use bytes::Bytes;
use pb::link_answer::Answer as AnswerKind;
use pb::link_ask::Ask as AskKind;
use rustchat_chat::ids::{ClusterId, NodeId, UserId};
use rustchat_chat::limits;
use rustchat_chat::link::{ChainHash, Export};

/// Version of the protocol between clusters.
pub const VERSION: u32 = 1;

/// Feature bit of the hello that opens a link: the welcome should have all former IDs.
pub const ALL_FORMER_IDS: u64 = 256;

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
    /// The cluster's feature bits; see [`Link::features`](rustchat_chat::link::Link::features).
    pub features: u64,
    /// Node ID of the signing server.
    pub node_id: NodeId,
    /// Over [`signed`], see [`rustchat_net::tls::Hint`].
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
        /// The asked cluster's feature bits, as in [`LinkHello`].
        features: u64,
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

impl LinkReason {
    const ALL: [(Self, u32); 9] = [
        (Self::Unknown, 1),
        (Self::Version, 2),
        (Self::NotTrusted, 3),
        (Self::OtherHistory, 4),
        (Self::RolledBack, 5),
        (Self::Generation, 6),
        (Self::Busy, 7),
        (Self::NoSuchUser, 8),
        (Self::Malformed, 9),
    ];

    fn code(self) -> u32 {
        Self::ALL.iter().find(|row| row.0 == self).map_or(0, |row| row.1)
    }

    fn from_code(code: u32) -> Result<Self, WireError> {
        let row = Self::ALL.iter().find(|row| row.1 == code);
        row.map(|row| row.0).ok_or(WireError::Unknown("reason"))
    }
}

/// The bytes that a server of cluster `asking` signs for its hello to cluster `asked`, whose server
/// sent this challenge.
#[must_use]
pub fn signed(asked: ClusterId, challenge: &Challenge, asking: ClusterId) -> Vec<u8> {
    [HELLO, &asked.0, challenge, &asking.0].concat()
}

/// Maximum numbers of values in a frame from another cluster.
const ANSWER_BOUNDS: &[Bound] = &[
    Bound::new(&[2, 4], limits::EXPORTS_PER_FRAME, "number of exports"),
    Bound::new(&[2, 4, 1, 8], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[2, 4, 3, 4, 1, 9], limits::BODIES_PER_FRAME, "number of messages in rooms"),
    Bound::new(&[2, 4, 3, 7, 9], limits::BODIES_PER_FRAME, "number of messages for rooms"),
    Bound::new(&[2, 4, 20, 1, 8], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[2, 4, 20, 3, 4, 1, 9], limits::BODIES_PER_FRAME, "number of messages in rooms"),
    Bound::new(&[2, 4, 20, 3, 7, 9], limits::BODIES_PER_FRAME, "number of messages for rooms"),
    Bound::new(&[15, 1], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[15, 2], limits::LINK_PRESENCE, "number of writers"),
];

#[must_use]
pub fn encode_ask(ask: &LinkAsk) -> Bytes {
    let ask = match ask {
        LinkAsk::Hello(h) => AskKind::Hello(pb::LinkHello {
            min: h.min_version,
            max: h.max_version,
            features: h.features,
            cluster: convert::bytes(&h.cluster.0),
            name: h.name.clone(),
            generation: h.generation,
            seat: h.node_id.0,
            signature: h.signature.clone(),
        }),
        LinkAsk::Pull(p) => AskKind::Pull(pb::Pull {
            generation: p.generation,
            position: p.position,
            hash: convert::bytes_or_empty(&p.hash),
            wait_ms: p.wait_ms,
            max_bytes: p.max_bytes,
        }),
        LinkAsk::Resolve(name) => AskKind::Resolve(pb::Resolve { name: name.clone() }),
        LinkAsk::Relay(user) => AskKind::Relay(pb::Relay { user: Some(user.into()) }),
        LinkAsk::Presence => AskKind::Presence(pb::AskPresence {}),
    };
    convert::write(&pb::LinkAsk { ask: Some(ask) })
}

/// Decodes a request. One of a newer protocol is [`WireError::Unknown`].
pub fn decode_ask(payload: Bytes) -> Result<LinkAsk, WireError> {
    let ask: pb::LinkAsk = convert::read(payload)?;
    Ok(match ask.ask.ok_or(WireError::Unknown("ask"))? {
        AskKind::Hello(h) => LinkAsk::Hello(LinkHello {
            min_version: h.min,
            max_version: h.max,
            cluster: convert::cluster(&h.cluster)?,
            name: h.name,
            generation: h.generation,
            features: h.features,
            node_id: NodeId(h.seat),
            signature: h.signature,
        }),
        AskKind::Pull(p) => LinkAsk::Pull(Pull {
            generation: p.generation,
            position: p.position,
            hash: convert::fixed_or_zero(&p.hash, "hash")?,
            wait_ms: p.wait_ms,
            max_bytes: p.max_bytes,
        }),
        AskKind::Resolve(r) => LinkAsk::Resolve(r.name),
        AskKind::Relay(r) => LinkAsk::Relay(convert::user(r.user)?),
        AskKind::Presence(_) => LinkAsk::Presence,
    })
}

#[must_use]
pub fn encode_answer(answer: &LinkAnswer) -> Bytes {
    let answer = match answer {
        LinkAnswer::Hello { version, features } => {
            AnswerKind::Hello(pb::LinkWelcome { version: *version, features: *features })
        }
        LinkAnswer::Exports(e) => AnswerKind::Exports(pb::Exports {
            generation: e.generation,
            first: e.first,
            before: convert::bytes_or_empty(&e.before),
            items: convert::each(&e.items),
            last: e.last,
        }),
        LinkAnswer::Resolved { user, name } => {
            AnswerKind::Resolved(pb::Resolved { user: Some(user.into()), name: name.clone() })
        }
        LinkAnswer::Relayed => AnswerKind::Relayed(pb::Relayed {}),
        LinkAnswer::Presence(presence) => AnswerKind::Presence(presence.into()),
        LinkAnswer::Refused(r) => AnswerKind::Refused(pb::LinkRefused {
            code: r.reason.code(),
            text: r.text.clone(),
            retry_ms: r.retry_ms,
            generation: r.generation,
        }),
    };
    convert::write(&pb::LinkAnswer { answer: Some(answer) })
}

/// Decodes an answer; bodies share `payload`. An answer or export of a newer protocol is
/// [`WireError::Unknown`].
pub fn decode_answer(payload: Bytes) -> Result<LinkAnswer, WireError> {
    value_limits::check(&payload, ANSWER_BOUNDS)?;
    let answer: pb::LinkAnswer = convert::read(payload)?;
    Ok(match answer.answer.ok_or(WireError::Unknown("answer"))? {
        AnswerKind::Hello(h) => LinkAnswer::Hello { version: h.version, features: h.features },
        AnswerKind::Exports(e) => LinkAnswer::Exports(Exports {
            generation: e.generation,
            first: e.first,
            before: convert::fixed_or_zero(&e.before, "hash")?,
            items: convert::all(e.items)?,
            last: e.last,
        }),
        AnswerKind::Resolved(r) => {
            LinkAnswer::Resolved { user: convert::user(r.user)?, name: r.name }
        }
        AnswerKind::Relayed(_) => LinkAnswer::Relayed,
        AnswerKind::Presence(presence) => LinkAnswer::Presence(presence.try_into()?),
        AnswerKind::Refused(r) => LinkAnswer::Refused(LinkRefused {
            reason: LinkReason::from_code(r.code)?,
            text: r.text,
            retry_ms: r.retry_ms,
            generation: r.generation,
        }),
    })
}
