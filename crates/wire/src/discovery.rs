//! Encodes and decodes discovery's question and answer, one datagram each.

use crate::address::ServerAddress;
use crate::convert::with::{fixed, required};
use crate::convert::{self, Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use prost::Message;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::limits;

/// The sender of a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asker {
    /// A client that looks for a server.
    Client,
    /// Another cluster.
    Cluster,
}

/// Asks which server leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Question {
    /// The sender's protocol version.
    pub version: u32,
    /// Random; repeated in the answer.
    pub nonce: [u8; 16],
    pub purpose: Asker,
}

conversion!(numbers Asker, "purpose" { Client = 1, Cluster = 2 });
conversion!(struct Question = pb::Question {
    version,
    purpose: _,
    nonce: fixed("nonce"),
} except { padding: Bytes::new() });

/// The leader's answer. `Signer` is what the verification of its signature yields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer<Signer> {
    /// The sender's protocol version.
    pub version: u32,
    /// Copied from the question.
    pub nonce: [u8; 16],
    pub cluster_name: String,
    pub cluster: ClusterId,
    /// Raised by each recovery of the cluster.
    pub generation: u64,
    pub leader: ServerAddress,
    /// All servers, or as many as fit.
    pub members: Vec<ServerAddress>,
    /// See [`ServerFeatures::FAR_APART`](crate::message::ServerFeatures::FAR_APART).
    pub far_apart: bool,
    /// Set when the answer is decoded; `None` if there is no valid signature.
    pub signer: Option<Signer>,
}

/// Length of an answer's signature.
const SIGNATURE_BYTES: usize = 200;
/// Key and length of the signature's field, in bytes. The signature is the last field and covers
/// everything before it.
const SIGNATURE_HEAD: [u8; 3] = [0x42, 0xc8, 0x01];
const SIGNATURE: usize = SIGNATURE_HEAD.len() + SIGNATURE_BYTES;

/// Encodes a question in exactly [`limits::QUESTION_BYTES`].
pub fn encode_question(question: &Question) -> Bytes {
    let mut message: pb::Question = question.to_pb();
    // The padding's key and length take three bytes, as it is longer than 127 and shorter than
    // 16384.
    let rest = limits::QUESTION_BYTES.saturating_sub(message.encoded_len() + 3);
    message.padding = vec![0; rest].into();
    convert::write(&message)
}

/// Decodes a question. Rejects one that is shorter than [`limits::DISCOVERY_MIN_BYTES`]: its answer
/// could be longer, which would allow amplification attacks with a forged sender address.
pub fn decode_question(datagram: &[u8]) -> Result<Question, WireError> {
    if datagram.len() < limits::DISCOVERY_MIN_BYTES {
        return Err(WireError::Field("padding"));
    }
    convert::decode::<pb::Question, _>(Bytes::copy_from_slice(datagram))
}

/// Encodes an answer in at most `max` bytes, the length of the question, and signs it with `sign`,
/// if given. Leaves out members from the end until it fits, but never the leader.
///
/// # Errors
/// [`WireError::TooLong`] if it does not fit even without members.
pub fn encode_answer<Signer>(
    answer: &Answer<Signer>,
    max: usize,
    sign: Option<impl FnOnce(&[u8]) -> [u8; SIGNATURE_BYTES]>,
) -> Result<Bytes, WireError> {
    let max = max.saturating_sub(if sign.is_some() { SIGNATURE } else { 0 });
    let mut message = pb::Answer {
        version: answer.version,
        nonce: fixed::to_pb(&answer.nonce),
        cluster_name: answer.cluster_name.clone(),
        cluster: answer.cluster.to_pb(),
        generation: answer.generation,
        leader: Some(answer.leader.to_pb()),
        members: answer.members.to_pb(),
        far_apart: answer.far_apart,
        signature: Bytes::new(),
    };
    while message.encoded_len() > max {
        if message.members.pop().is_none() {
            return Err(WireError::TooLong { length: message.encoded_len(), limit: max });
        }
    }
    let text = convert::write(&message);
    Ok(match sign {
        None => text,
        Some(sign) => [&text[..], &SIGNATURE_HEAD, &sign(&text)].concat().into(),
    })
}

/// Decodes an answer. `verify` gets the signed bytes, the leader and the signature. With a `nonce`,
/// rejects answers to other questions first, which is cheaper.
pub fn decode_answer<Signer>(
    datagram: &[u8],
    nonce: Option<[u8; 16]>,
    verify: impl FnOnce(&[u8], NodeId, &[u8]) -> Option<Signer>,
) -> Result<Answer<Signer>, WireError> {
    let a: pb::Answer = convert::read(Bytes::copy_from_slice(datagram))?;
    if nonce.is_some_and(|nonce| a.nonce[..] != nonce) {
        return Err(WireError::Field("nonce"));
    }
    let leader: ServerAddress = required::from_pb(a.leader, "leader")?;
    let signed = datagram.len().checked_sub(SIGNATURE).map(|length| datagram.split_at(length));
    let signer = signed
        .and_then(|(text, last)| verify(text, leader.node_id, last.strip_prefix(&SIGNATURE_HEAD)?));
    Ok(Answer {
        version: a.version,
        nonce: fixed::from_pb(a.nonce, "nonce")?,
        cluster_name: a.cluster_name,
        cluster: ClusterId::from_pb(a.cluster)?,
        generation: a.generation,
        leader,
        members: Vec::from_pb(a.members)?,
        far_apart: a.far_apart,
        signer,
    })
}
