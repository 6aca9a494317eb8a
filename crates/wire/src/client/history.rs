//! Pushes and pages of history, made from stored values without decoding all of them.

use crate::convert::Convert;
use crate::{WireError, pb, stored};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use prost::Message;
use prost::encoding::{self, DecodeContext, WireType};
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::messages::Run;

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

/// Encodes a push from an encoded `Runs`, as the history stores it, without decoding that.
pub fn encode_push(stored_runs: &Bytes) -> Bytes {
    let mut out = BytesMut::with_capacity(stored_runs.len() + 12);
    put_bytes(&mut out, field::PUSH, stored_runs);
    out.freeze()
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
    let mut to = page.to;
    for (k, (_, value)) in values.iter().enumerate() {
        if k > 0 && k + 1 < values.len() {
            put_stored(&mut runs, value.clone())?;
            continue;
        }
        let (stored, _) = stored::decode_runs(value.clone())?;
        if k + 1 == values.len() {
            to = to.min(stored.last().map_or(Seq::ZERO, Run::last_seq));
        }
        for run in stored.into_iter().filter_map(|run| cut(run, page.from, page.to)) {
            encoding::message::encode(field::HISTORY_RUNS, &run.to_pb(), &mut runs);
        }
    }
    let head = pb::History {
        request: page.request,
        conversation: page.conversation.0,
        from: page.from.0,
        to: to.0,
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
    let first = run.first_seq.max(from);
    let last = run.last_seq().min(to);
    if first > last {
        return None;
    }
    let skip = first.since(run.first_seq);
    let keep = last.since(first) + 1;
    run.bodies.truncate(usize::try_from(skip + keep).unwrap_or(usize::MAX));
    run.bodies.drain(..usize::try_from(skip).unwrap_or(usize::MAX));
    run.first_seq = first;
    run.first_number += skip;
    Some(run)
}
