//! File format of the unsent messages.

use super::journal;
use super::outbox_file::{put_body, put_target, take_body, take_target};
use super::waiting::{LocalId, Recipient, WaitingMessage, WaitingState};
use bytes::{Buf, BufMut, Bytes};
use rustchat_chat::refusal::Refusal;

/// A record of the file.
#[derive(Debug)]
pub(super) enum Record {
    /// The first record.
    Start {
        /// The last ID that was assigned.
        last: u64,
    },
    /// A message was written, and is held.
    Written(WaitingMessage),
    /// The message with this ID has a new state.
    Became(u64, WaitingState),
    /// The message with this ID has its outcome, or was withdrawn.
    Gone(u64),
}

pub(super) fn put_start(out: &mut Vec<u8>, last: u64) {
    journal::put(out, |out| {
        out.put_u8(1);
        out.put_u64(last);
    });
}

/// Writes a message and its state.
pub(super) fn put_message(out: &mut Vec<u8>, message: &WaitingMessage) {
    journal::put(out, |out| {
        out.put_u8(2);
        out.put_u64(message.id.0);
        out.put_u64(message.written_ms);
        match &message.to {
            Recipient::Known(target) => {
                out.put_u8(0);
                put_target(out, *target);
            }
            Recipient::Named(name) => {
                out.put_u8(u8::try_from(name.len()).unwrap_or(u8::MAX));
                out.put_slice(name.as_bytes());
            }
        }
        put_body(out, &message.body);
    });
    if message.state != WaitingState::Held {
        put_state(out, message.id.0, message.state);
    }
}

pub(super) fn put_state(out: &mut Vec<u8>, id: u64, state: WaitingState) {
    journal::put(out, |out| {
        out.put_u8(3);
        out.put_u64(id);
        match state {
            WaitingState::Held => out.put_u8(1),
            WaitingState::Sent { number } => {
                out.put_u8(2);
                out.put_u64(number);
            }
            WaitingState::Failed(refusal) => {
                out.put_u8(3);
                out.put_u32(refusal.code());
            }
            WaitingState::Accepted { number } => {
                out.put_u8(4);
                out.put_u64(number);
            }
        }
    });
}

pub(super) fn put_gone(out: &mut Vec<u8>, id: u64) {
    journal::put(out, |out| {
        out.put_u8(4);
        out.put_u64(id);
    });
}

/// Parses a record; `None` for a record of a later version.
pub(super) fn parse(mut b: Bytes) -> Option<Record> {
    let kind = b.try_get_u8().ok()?;
    let id = b.try_get_u64().ok()?;
    Some(match kind {
        1 => Record::Start { last: id },
        2 => {
            let written_ms = b.try_get_u64().ok()?;
            let to = match b.try_get_u8().ok()? {
                0 => Recipient::Known(take_target(&mut b)?),
                length if usize::from(length) <= b.len() => {
                    let name = b.split_to(usize::from(length));
                    Recipient::Named(String::from_utf8(name.to_vec()).ok()?)
                }
                _ => return None,
            };
            let id = LocalId(id);
            let state = WaitingState::Held;
            Record::Written(WaitingMessage { id, to, body: take_body(b)?, written_ms, state })
        }
        3 => Record::Became(
            id,
            match b.try_get_u8().ok()? {
                1 => WaitingState::Held,
                2 => WaitingState::Sent { number: b.try_get_u64().ok()? },
                3 => {
                    let refusal = Refusal::from_code(b.try_get_u32().ok()?);
                    WaitingState::Failed(refusal.unwrap_or(Refusal::Protocol))
                }
                4 => WaitingState::Accepted { number: b.try_get_u64().ok()? },
                _ => return None,
            },
        ),
        4 => Record::Gone(id),
        _ => return None,
    })
}
