//! The records of the outbox, and their bytes. Versions 0.1.0 and 0.2.0 know the kinds 1 to 4.

use crate::waiting::{LocalId, Recipient, WaitingMessage, WaitingState};
use crate::{Outgoing, journal};
use bytes::{Buf, BufMut, Bytes};
use rustchat_chat::command::Target;
use rustchat_chat::files::{FileInfo, FileRefusal, UploadId};
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, MessageId, UserId};
use rustchat_chat::messages::{Body, BodyKind};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::client::{decode_file_refusal, encode_file_refusal};

/// The records of the file `unsent` of 0.2.0 have their kind plus this in the outbox.
const UNSENT_KINDS: u8 = 16;

/// Flags of a body. Unless they are 0, a message ID follows, because versions up to 0.4.0 expect one
/// then. Without `HAS_REFERENCE` that ID is only padding.
const HAS_REFERENCE: u8 = 1;
const MUST_PAGE: u8 = 2;
const UNQUOTED: u8 = 4;

/// A change of the outbox.
#[derive(Debug)]
pub(super) enum Record {
    /// The first record.
    Start {
        /// Every number up to this one has its outcome.
        done: u64,
        /// Boot ID of the machine; 0 if unknown, or if the outbox is unsettled.
        boot: u128,
        /// The device that the numbers belong to; all zeros if not noted.
        device: DeviceId,
        last_id: u64,
    },
    /// A message that has only a send number, and is forgotten with its outcome.
    Streamed(Outgoing),
    /// Every number up to this one has its outcome.
    Done(u64),
    /// The process ended properly, and everything before this record is on disk.
    Closed,
    /// A held message got its send number and its target.
    Numbered { id: LocalId, number: u64, to: Target },
    /// A message was written, and is held.
    Written(WaitingMessage),
    /// A written message has a new state.
    Became(LocalId, WaitingState),
    /// No message has this ID any more, and none gets it.
    Gone(LocalId),
    /// A message with a file was written, and is held. One record, so neither is there alone.
    File(WaitingMessage, SpooledFile),
    /// The file of a held message was refused.
    FileRefused(LocalId, FileRefusal),
}

/// The file of a written message.
#[derive(Clone, Debug)]
pub(crate) struct SpooledFile {
    pub upload: UploadId,
    pub info: FileInfo,
    /// Bytes that the cluster has confirmed since the message's state last changed.
    pub stored: u64,
    pub refusal: Option<FileRefusal>,
}

impl SpooledFile {
    pub(crate) const fn new(upload: UploadId, info: FileInfo) -> Self {
        Self { upload, info, stored: 0, refusal: None }
    }
}

impl Record {
    pub(super) fn put(&self, out: &mut Vec<u8>) {
        journal::put(out, |out| match self {
            Self::Start { done, boot, device, last_id } => {
                put_head(out, 1, *done);
                out.put_u128(*boot);
                out.put_slice(&device.0);
                out.put_u64(*last_id);
            }
            Self::Streamed(message) => {
                put_head(out, 2, message.number);
                put_target(out, message.to);
                put_body(out, &message.body);
            }
            Self::Done(upto) => put_head(out, 3, *upto),
            Self::Closed => out.put_u8(4),
            Self::Numbered { id, number, to } => {
                put_head(out, 5, id.0);
                out.put_u64(*number);
                put_target(out, *to);
            }
            Self::File(message, file) => {
                out.put_u8(6);
                put_file(out, file);
                put_written(out, message);
            }
            Self::FileRefused(id, refusal) => {
                put_head(out, 7, id.0);
                put_file_refusal(out, *refusal);
            }
            Self::Written(message) => {
                out.put_u8(UNSENT_KINDS + 2);
                put_written(out, message);
            }
            Self::Became(id, state) => {
                put_head(out, UNSENT_KINDS + 3, id.0);
                put_state(out, *state);
            }
            Self::Gone(id) => put_head(out, UNSENT_KINDS + 4, id.0),
        });
    }

    /// Parses a record of the outbox.
    pub(super) fn parse(mut b: Bytes) -> Option<Self> {
        Some(match b.try_get_u8().ok()? {
            1 => Self::Start {
                done: b.try_get_u64().ok()?,
                boot: b.try_get_u128().ok()?,
                device: DeviceId(sixteen(&mut b).unwrap_or_default()),
                last_id: b.try_get_u64().unwrap_or(0),
            },
            2 => Self::Streamed(Outgoing {
                number: b.try_get_u64().ok()?,
                to: take_target(&mut b)?,
                body: take_body(b)?,
            }),
            3 => Self::Done(b.try_get_u64().ok()?),
            4 => Self::Closed,
            5 => Self::Numbered {
                id: LocalId(b.try_get_u64().ok()?),
                number: b.try_get_u64().ok()?,
                to: take_target(&mut b)?,
            },
            6 => {
                let file = take_file(&mut b)?;
                Self::File(take_message(LocalId(b.try_get_u64().ok()?), b)?, file)
            }
            7 => Self::FileRefused(LocalId(b.try_get_u64().ok()?), take_file_refusal(b)?),
            kind => take_written(kind.checked_sub(UNSENT_KINDS)?, b)?,
        })
    }

    /// Parses a record of the file `unsent` of 0.2.0.
    pub(super) fn parse_unsent(mut b: Bytes) -> Option<Self> {
        take_written(b.try_get_u8().ok()?, b)
    }
}

fn put_head(out: &mut Vec<u8>, kind: u8, number: u64) {
    out.put_u8(kind);
    out.put_u64(number);
}

fn put_written(out: &mut Vec<u8>, message: &WaitingMessage) {
    out.put_u64(message.id.0);
    out.put_u64(message.written_ms);
    put_recipient(out, &message.to);
    put_body(out, &message.body);
}

fn put_file(out: &mut Vec<u8>, SpooledFile { upload, info, .. }: &SpooledFile) {
    out.put_slice(&upload.0);
    out.put_u64(info.size);
    out.put_slice(&info.sha256);
    out.put_u32(info.width);
    out.put_u32(info.height);
    put_name(out, &info.name);
}

/// A lost copy is recorded with the code and the text of a lost message.
fn put_file_refusal(out: &mut Vec<u8>, refusal: FileRefusal) {
    out.put_slice(&encode_file_refusal(match refusal {
        FileRefusal::Other(Refusal::CopyLost) => Refusal::MessageLost.into(),
        other => other,
    }));
}

fn put_name(out: &mut Vec<u8>, name: &str) {
    out.put_u8(u8::try_from(name.len()).unwrap_or(u8::MAX));
    out.put_slice(name.as_bytes());
}

fn put_state(out: &mut Vec<u8>, state: WaitingState) {
    match state {
        WaitingState::Held => out.put_u8(1),
        WaitingState::Sent { number } => put_head(out, 2, number),
        WaitingState::Failed(refusal) => {
            out.put_u8(3);
            out.put_u32(refusal.code());
        }
        WaitingState::Accepted { number } => put_head(out, 4, number),
    }
}

fn put_recipient(out: &mut Vec<u8>, to: &Recipient) {
    match to {
        Recipient::Known(target) => {
            out.put_u8(0);
            put_target(out, *target);
        }
        Recipient::Named(name) => put_name(out, name),
    }
}

fn put_target(out: &mut Vec<u8>, to: Target) {
    match to {
        Target::Conversation(id) => put_head(out, 1, id.0),
        Target::User(user) => {
            out.put_u8(2);
            out.put_slice(&user.cluster.0);
            out.put_u64(user.number);
        }
    }
}

/// Writes a body. It must come last in a record, because its length is not stored.
fn put_body(out: &mut Vec<u8>, body: &Body) {
    out.put_u32(body.kind.code());
    let reference = if body.refers_to.is_some() { HAS_REFERENCE } else { 0 };
    let unquoted = if body.metadata().is_unquoted { UNQUOTED } else { 0 };
    let flags = reference | unquoted | if body.must_page { MUST_PAGE } else { 0 };
    out.put_u8(flags);
    if flags != 0 {
        let id = body.refers_to.unwrap_or_default();
        out.put_slice(&id.origin.0);
        out.put_slice(&id.device.0);
        out.put_u16(id.group);
        out.put_u64(id.number);
    }
    out.put_slice(body.data());
}

fn take_written(kind: u8, mut b: Bytes) -> Option<Record> {
    let id = LocalId(b.try_get_u64().ok()?);
    Some(match kind {
        // Kind 1 begins the file `unsent` with the last ID that was assigned.
        1 | 4 => Record::Gone(id),
        2 => Record::Written(take_message(id, b)?),
        3 => Record::Became(id, take_state(b)?),
        _ => return None,
    })
}

fn take_message(id: LocalId, mut b: Bytes) -> Option<WaitingMessage> {
    Some(WaitingMessage {
        id,
        written_ms: b.try_get_u64().ok()?,
        to: take_recipient(&mut b)?,
        body: take_body(b)?,
        state: WaitingState::Held,
    })
}

fn take_file(b: &mut Bytes) -> Option<SpooledFile> {
    let upload = UploadId(sixteen(b)?);
    let size = b.try_get_u64().ok()?;
    let mut sha256 = [0; 32];
    b.try_copy_to_slice(&mut sha256).ok()?;
    let width = b.try_get_u32().ok()?;
    let height = b.try_get_u32().ok()?;
    let length = b.try_get_u8().ok()?;
    let info = FileInfo { name: take_name(b, length.into())?, size, sha256, width, height };
    Some(SpooledFile::new(upload, info))
}

fn take_file_refusal(b: Bytes) -> Option<FileRefusal> {
    Some(match decode_file_refusal(b).ok()? {
        FileRefusal::Other(Refusal::MessageLost) => Refusal::CopyLost.into(),
        other => other,
    })
}

fn take_name(b: &mut Bytes, length: usize) -> Option<String> {
    if length > b.len() { None } else { String::from_utf8(b.split_to(length).to_vec()).ok() }
}

fn take_state(mut b: Bytes) -> Option<WaitingState> {
    Some(match b.try_get_u8().ok()? {
        1 => WaitingState::Held,
        2 => WaitingState::Sent { number: b.try_get_u64().ok()? },
        3 => {
            let refusal = Refusal::from_code(b.try_get_u32().ok()?);
            WaitingState::Failed(refusal.unwrap_or(Refusal::Protocol))
        }
        4 => WaitingState::Accepted { number: b.try_get_u64().ok()? },
        _ => return None,
    })
}

fn take_recipient(b: &mut Bytes) -> Option<Recipient> {
    match usize::from(b.try_get_u8().ok()?) {
        0 => take_target(b).map(Recipient::Known),
        length => take_name(b, length).map(Recipient::Named),
    }
}

fn take_target(b: &mut Bytes) -> Option<Target> {
    Some(match b.try_get_u8().ok()? {
        1 => Target::Conversation(ConversationId(b.try_get_u64().ok()?)),
        2 => {
            Target::User(UserId { cluster: ClusterId(sixteen(b)?), number: b.try_get_u64().ok()? })
        }
        _ => return None,
    })
}

fn take_body(mut b: Bytes) -> Option<Body> {
    let kind = b.try_get_u32().ok()?;
    let flags = b.try_get_u8().ok()?;
    let id = match flags {
        0 => None,
        _ => Some(MessageId {
            origin: ClusterId(sixteen(&mut b)?),
            device: DeviceId(sixteen(&mut b)?),
            group: b.try_get_u16().ok()?,
            number: b.try_get_u64().ok()?,
        }),
    };
    let refers_to = if flags & HAS_REFERENCE == 0 { None } else { id };
    let body = Body::new(BodyKind::from_code(kind), b, refers_to);
    let body = match refers_to {
        Some(root) if flags & UNQUOTED != 0 => body.in_thread(root),
        _ => body,
    };
    Some(body.with_must_page(flags & MUST_PAGE != 0))
}

fn sixteen(b: &mut Bytes) -> Option<[u8; 16]> {
    b.try_get_u128().ok().map(u128::to_be_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_body_keeps_must_page_and_its_reference() {
        for refers_to in [None, Some(MessageId { number: 7, ..MessageId::default() })] {
            for must_page in [false, true] {
                let body = Body::text("a").referring_to(refers_to).with_must_page(must_page);
                let mut bytes = Vec::new();
                put_body(&mut bytes, &body);
                assert_eq!(take_body(bytes.into()), Some(body));
            }
        }
    }
}
