//! Encodes and decodes the messages between clients and servers.

mod additions;
mod from_client;
mod from_server;
mod status;

pub use additions::{
    decode_client_frame, decode_server_frame, encode_added_request, encode_notice,
};

use super::convert::{self, Convert};
use super::message::{ClientMsg, ServerMsg};
use super::pb::server_frame::Frame;
use super::status::Status;
use super::status_details::StatusDetails;
use super::value_limits::{self, Bound};
use super::{WireError, pb, stored};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use prost::Message;
use prost::encoding::{self, DecodeContext, WireType};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;

/// Field numbers from `proto/client.proto` and `proto/types.proto`, for messages that contain
/// stored values without encoding them again.
mod field {
    /// `ServerFrame.push`.
    pub(super) const PUSH: u32 = 9;
    /// `ServerFrame.history`.
    pub(super) const HISTORY: u32 = 12;
    /// `History.runs`.
    pub(super) const HISTORY_RUNS: u32 = 5;
    /// `Runs.runs`.
    pub(super) const RUNS: u32 = 1;
}

/// Maximum numbers of values in a frame from a client: what a well-behaved client needs.
const CLIENT_BOUNDS: &[Bound] = &[
    Bound::new(&[5, 2], limits::RESUME_CONVERSATIONS, "number of conversations"),
    Bound::new(&[5, 1, 3], limits::CLIENT_POSITIONS, "number of positions"),
    Bound::new(&[6, 1], limits::WINDOW_MESSAGES as usize, "number of runs"),
    Bound::new(&[6, 1, 5], limits::WINDOW_MESSAGES as usize, "number of messages"),
    Bound::new(&[7, 1], limits::MARKS_PER_FRAME, "number of marks"),
    Bound::new(&[19, 2], limits::SEARCH_WORDS, "number of words"),
];

/// Maximum numbers of values in a frame from a server: many times what a server sends.
const SERVER_BOUNDS: &[Bound] = &[
    Bound::new(&[1, 7], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[1, 10], limits::STATUS_ITEMS, "number of former clusters"),
    Bound::new(&[3, 4], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[4, 14], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[4, 28], limits::STATUS_ITEMS, "number of reasons"),
    Bound::new(&[4, 33], limits::STATUS_ITEMS, "number of peers"),
    Bound::new(&[4, 34], limits::STATUS_ITEMS, "number of members"),
    Bound::new(&[4, 37], limits::STATUS_ITEMS, "number of events"),
    Bound::new(&[4, 40], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[4, 70, 6], limits::STATUS_ITEMS, "number of holders"),
    Bound::new(&[4, 80, 10], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[4, 80, 11], limits::STATUS_ITEMS, "number of old copies"),
    Bound::new(&[4, 80, 41], limits::STATUS_ITEMS, "number of URLs"),
    Bound::new(&[4, 80, 42], limits::STATUS_ITEMS, "number of gateways"),
    Bound::new(&[4, 80, 42, 5], limits::STATUS_ITEMS, "number of problems"),
    Bound::new(&[7, 1], limits::STATUS_ITEMS, "number of groups"),
    Bound::new(&[7, 4, 3], limits::CLIENT_POSITIONS, "number of positions"),
    Bound::new(&[8, 1], limits::STATUS_ITEMS, "number of conversations"),
    Bound::new(&[8, 1, 3], limits::RUNS_PER_FRAME, "number of members"),
    Bound::new(&[9, 1], limits::RUNS_PER_FRAME, "number of runs"),
    Bound::new(&[9, 1, 9], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[10, 3], limits::RUNS_PER_FRAME, "number of outcomes"),
    Bound::new(&[11, 1], limits::RUNS_PER_FRAME, "number of marks"),
    Bound::new(&[12, 5], limits::RUNS_PER_FRAME, "number of runs"),
    Bound::new(&[12, 5, 9], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[18, 2], limits::DEVICES_LISTED, "number of devices"),
    Bound::new(&[22, 2], limits::STATUS_ITEMS, "number of rooms"),
    Bound::new(&[22, 2, 3], limits::RUNS_PER_FRAME, "number of members"),
    Bound::new(&[23, 3], limits::STATUS_ITEMS, "number of members"),
    Bound::new(&[24, 2], limits::RUNS_PER_FRAME, "number of runs"),
    Bound::new(&[24, 2, 9], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[28, 1], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[28, 2], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[28, 3], limits::RUNS_PER_FRAME, "number of rooms"),
    Bound::new(&[28, 4], limits::RUNS_PER_FRAME, "number of writers"),
    Bound::new(&[30, 2], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[30, 6], limits::STATUS_ITEMS, "number of tokens"),
    Bound::new(&[32, 3], limits::STATUS_ITEMS, "number of pins"),
    Bound::new(&[33, 1], limits::RUNS_PER_FRAME, "number of people"),
    Bound::new(&[34, 2], limits::DEVICES_LISTED, "number of devices"),
    Bound::new(&[40, 2], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[40, 3], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[41, 2], limits::STATUS_ITEMS, "number of URLs"),
];

/// Decodes a message from a client; bodies share `payload`. A message of a newer protocol is
/// [`WireError::Unknown`].
pub fn decode_client(payload: Bytes) -> Result<ClientMsg, WireError> {
    ClientMsg::from_pb(read_client_frame(payload)?)
}

fn read_client_frame(payload: Bytes) -> Result<pb::ClientFrame, WireError> {
    value_limits::check(&payload, CLIENT_BOUNDS)?;
    convert::read(payload)
}

pub fn encode_client(message: &ClientMsg) -> Bytes {
    encode_request(message, false)
}

/// Like [`encode_client`]. With `with_changes`, a fetch also asks for later changes.
pub fn encode_request(message: &ClientMsg, with_changes: bool) -> Bytes {
    let mut frame: pb::ClientFrame = message.to_pb();
    if let Some(field) = with_changes_of(&mut frame) {
        *field = with_changes;
    }
    convert::write(&frame)
}

fn with_changes_of(frame: &mut pb::ClientFrame) -> Option<&mut bool> {
    match frame.frame.as_mut()? {
        pb::client_frame::Frame::Fetch(fetch) => Some(&mut fetch.with_changes),
        pb::client_frame::Frame::FetchMessage(fetch) => Some(&mut fetch.with_changes),
        _ => None,
    }
}

/// Decodes a message from a server; bodies share `payload`. A message of a newer protocol is
/// [`WireError::Unknown`].
pub fn decode_server(payload: Bytes) -> Result<ServerMsg, WireError> {
    ServerMsg::from_pb(read_server_frame(payload)?)
}

/// Like [`decode_server`], with the details if the message is a status.
pub fn decode_with_details(payload: Bytes) -> Result<(ServerMsg, StatusDetails), WireError> {
    let mut frame = read_server_frame(payload)?;
    let details = match &mut frame.frame {
        Some(Frame::Status(status)) => status.details.take(),
        _ => None,
    };
    Ok((ServerMsg::from_pb(frame)?, StatusDetails::from_pb(details.unwrap_or_default())?))
}

fn read_server_frame(payload: Bytes) -> Result<pb::ServerFrame, WireError> {
    value_limits::check(&payload, SERVER_BOUNDS)?;
    convert::read(payload)
}

pub fn encode_status(status: &Status, details: &StatusDetails) -> Bytes {
    let status = pb::Status { details: Some(details.to_pb()), ..status.to_pb() };
    convert::write(&pb::ServerFrame { frame: Some(Frame::Status(status)) })
}

pub fn encode_server(message: &ServerMsg) -> Bytes {
    convert::encode::<pb::ServerFrame>(message)
}

/// Encodes a push from an encoded `Runs`, as the history stores it, without decoding that.
pub fn encode_push(stored_runs: &Bytes) -> Bytes {
    let mut out = BytesMut::with_capacity(stored_runs.len() + 12);
    put_bytes(&mut out, field::PUSH, stored_runs);
    out.freeze()
}

/// Translates an encoded push or page of history for a client without [`EDITS`]: it gets edits,
/// deletions and reactions as texts. Other messages stay as they are.
///
/// [`EDITS`]: super::message::EDITS
pub fn for_older_client(encoded: Bytes) -> Bytes {
    let Ok(mut message) = decode_server(encoded.clone()) else { return encoded };
    let (ServerMsg::Push { runs, .. } | ServerMsg::History { runs, .. }) = &mut message else {
        return encoded;
    };
    let mut is_changed = false;
    for body in runs.iter_mut().flat_map(|run| &mut run.bodies) {
        if let Some(words) = body.in_words() {
            *body = Body::text(words);
            is_changed = true;
        }
    }
    if is_changed { encode_server(&message) } else { encoded }
}

/// For a client without [`ACCOUNTS`], replaces refusal codes that it cannot decode with older ones
/// that are also permanent.
///
/// [`ACCOUNTS`]: super::message::ACCOUNTS
pub fn with_older_refusals(mut message: ServerMsg) -> ServerMsg {
    let older = |refusal| match refusal {
        Refusal::Disabled => Refusal::BadCredentials,
        Refusal::OverQuota => Refusal::BodySize,
        Refusal::HistoryUnavailable => Refusal::Overloaded,
        Refusal::MessageLost => Refusal::NoSuchConversation,
        known => known,
    };
    match &mut message {
        ServerMsg::Refused { refusal, text, .. } if older(*refusal) != *refusal => {
            *text = refusal.to_string();
            *refusal = older(*refusal);
        }
        ServerMsg::Ack(ack) => {
            for run in &mut ack.outcomes {
                if let Outcome::Refused(refusal) = &mut run.outcome {
                    *refusal = older(*refusal);
                }
            }
        }
        _ => {}
    }
    message
}

/// A requested page of history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Page {
    /// The number of the `Fetch`.
    pub request: u32,
    pub conversation: ConversationId,
    /// First seq requested.
    pub from: Seq,
    /// Last seq requested.
    pub to: Seq,
}

/// Encodes a page of history from stored values, each with its first seq, in order and without
/// gaps. Decodes only the first and the last value, to cut them to `from..=to`. The page covers the
/// seqs up to the end of the last value, or up to `to` if there are no more messages.
pub fn encode_history(page: Page, values: &[(Seq, Bytes)]) -> Result<Bytes, WireError> {
    let mut runs = BytesMut::new();
    let mut to = page.to.0;
    for (k, (_, value)) in values.iter().enumerate() {
        if k > 0 && k + 1 < values.len() {
            put_stored(&mut runs, value.clone())?;
            continue;
        }
        let (stored, _) = stored::decode_runs(value.clone())?;
        if k + 1 == values.len() {
            to = to.min(stored.last().map_or(0, Run::last_seq));
        }
        for run in stored.into_iter().filter_map(|run| cut(run, page.from, page.to)) {
            encoding::message::encode(field::HISTORY_RUNS, &run.to_pb(), &mut runs);
        }
    }
    let head = pb::History {
        request: page.request,
        conversation: page.conversation.0,
        from: page.from.0,
        to,
        runs: Vec::new(),
    };
    let mut out = BytesMut::with_capacity(runs.len() + 64);
    encoding::encode_key(field::HISTORY, WireType::LengthDelimited, &mut out);
    encoding::encode_varint((head.encoded_len() + runs.len()) as u64, &mut out);
    head.encode_raw(&mut out);
    out.put_slice(&runs);
    Ok(out.freeze())
}

fn put_bytes(out: &mut BytesMut, field: u32, value: &[u8]) {
    encoding::encode_key(field, WireType::LengthDelimited, out);
    encoding::encode_varint(value.len() as u64, out);
    out.put_slice(value);
}

/// Appends the runs of an encoded `Runs` as runs of a `History`.
fn put_stored(out: &mut BytesMut, mut value: Bytes) -> Result<(), WireError> {
    let malformed = |e: prost::DecodeError| WireError::Malformed(e.to_string());
    while value.has_remaining() {
        let (number, wire_type) = encoding::decode_key(&mut value).map_err(malformed)?;
        if number == field::RUNS && wire_type == WireType::LengthDelimited {
            let length = encoding::decode_varint(&mut value).map_err(malformed)?;
            let length = usize::try_from(length).unwrap_or(usize::MAX);
            if length > value.len() {
                return Err(WireError::Malformed("a run is truncated".to_owned()));
            }
            put_bytes(out, field::HISTORY_RUNS, &value.split_to(length));
        } else {
            let context = DecodeContext::default();
            encoding::skip_field(wire_type, number, &mut value, context).map_err(malformed)?;
        }
    }
    Ok(())
}

/// The part of a run within `from..=to`.
pub fn cut(mut run: Run, from: Seq, to: Seq) -> Option<Run> {
    let first = run.first_seq.max(from.0);
    let last = run.last_seq().min(to.0);
    if first > last {
        return None;
    }
    let skip = first - run.first_seq;
    let keep = last - first + 1;
    run.bodies.truncate(usize::try_from(skip + keep).unwrap_or(usize::MAX));
    run.bodies.drain(..usize::try_from(skip).unwrap_or(usize::MAX));
    run.first_seq = first;
    run.first_number += skip;
    Some(run)
}
