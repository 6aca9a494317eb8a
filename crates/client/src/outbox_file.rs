//! File format of the outbox.

use super::{Outgoing, journal};
use bytes::{Buf, BufMut, Bytes};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, MessageId, UserId};
use rustchat_chat::message::Body;
use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, File};
use std::io;
use std::path::Path;

/// A record of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Record {
    /// The first record: every number up to `done` has its outcome.
    Start {
        done: u64,
        /// Boot ID of the machine when the file was written; 0 if unknown, or if the file is
        /// unsettled.
        boot: u128,
        /// The device that the numbers belong to.
        device: DeviceId,
    },
    /// A message without an outcome.
    Message(Outgoing),
    /// Every number up to this one has its outcome.
    Done(u64),
    /// The process ended properly, and everything before this record is on disk.
    Closed,
}

/// The contents of a file.
#[derive(Debug, Default)]
pub(super) struct Found {
    /// Every number up to this one has its outcome.
    pub done: u64,
    /// Messages without an outcome, numbered from `done + 1` without gaps.
    pub pending: VecDeque<Outgoing>,
    /// Messages after a gap in the numbers. Whether they have an outcome is unknown.
    pub behind: Vec<Outgoing>,
    /// True if no record can be missing.
    pub trusted: bool,
    /// The device that the numbers belong to; all zeros if not noted.
    pub device: DeviceId,
}

/// Reads a file; `None` if there is none.
///
/// # Errors
/// The file cannot be read.
pub(super) fn read(path: &Path) -> io::Result<Option<Found>> {
    match fs::read(path) {
        Err(why) if why.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => Ok(Some(replay(bytes?.into(), boot()))),
    }
}

/// Atomically replaces a file by one with these messages, and syncs it.
///
/// # Errors
/// The file cannot be written.
pub(super) fn create(
    path: &Path,
    device: DeviceId,
    done: u64,
    settled: bool,
    pending: &VecDeque<Outgoing>,
) -> io::Result<File> {
    let mut out = Vec::new();
    put(&mut out, &Record::Start { done, boot: if settled { boot() } else { 0 }, device });
    pending.iter().for_each(|m| put(&mut out, &Record::Message(m.clone())));
    journal::create(path, &out)
}

/// Evaluates the records in `bytes`. `boot` is the machine's current boot ID.
fn replay(bytes: Bytes, boot: u128) -> Found {
    let records = journal::parse(bytes);
    let whole = records.damaged == 0;
    let mut found = Found::default();
    let mut written_by = 0;
    let mut closed = false;
    let mut messages = BTreeMap::new();
    for record in records.payloads.into_iter().filter_map(parse) {
        closed = record == Record::Closed;
        match record {
            Record::Start { done, boot, device } => {
                found.done = done;
                found.device = device;
                written_by = boot;
            }
            Record::Message(message) => drop(messages.insert(message.number, message)),
            Record::Done(upto) => found.done = found.done.max(upto),
            Record::Closed => {}
        }
    }
    for (number, message) in messages.split_off(&(found.done + 1)) {
        if number == found.done + found.pending.len() as u64 + 1 {
            found.pending.push_back(message);
        } else {
            found.behind.push(message);
        }
    }
    let same_boot = written_by != 0 && written_by == boot;
    found.trusted = whole && found.behind.is_empty() && (closed || same_boot);
    found
}

pub(super) fn put(out: &mut Vec<u8>, record: &Record) {
    journal::put(out, |out| match record {
        Record::Start { done, boot, device } => {
            out.put_u8(1);
            out.put_u64(*done);
            out.put_u128(*boot);
            out.put_slice(&device.0);
        }
        Record::Message(message) => {
            out.put_u8(2);
            out.put_u64(message.number);
            put_target(out, message.to);
            put_body(out, &message.body);
        }
        Record::Done(upto) => {
            out.put_u8(3);
            out.put_u64(*upto);
        }
        Record::Closed => out.put_u8(4),
    });
}

pub(super) fn put_target(out: &mut Vec<u8>, to: Target) {
    match to {
        Target::Conversation(id) => {
            out.put_u8(1);
            out.put_u64(id.0);
        }
        Target::User(user) => {
            out.put_u8(2);
            out.put_slice(&user.cluster.0);
            out.put_u64(user.number);
        }
    }
}

/// Writes a body. It must come last in a record, because its length is not stored.
pub(super) fn put_body(out: &mut Vec<u8>, body: &Body) {
    out.put_u32(body.kind);
    match body.refers_to {
        None => out.put_u8(0),
        Some(id) => {
            out.put_u8(1);
            out.put_slice(&id.origin.0);
            out.put_slice(&id.device.0);
            out.put_u16(id.group);
            out.put_u64(id.number);
        }
    }
    out.put_slice(&body.data);
}

fn parse(mut b: Bytes) -> Option<Record> {
    Some(match b.try_get_u8().ok()? {
        1 => Record::Start {
            done: b.try_get_u64().ok()?,
            boot: b.try_get_u128().ok()?,
            device: DeviceId(sixteen(&mut b).unwrap_or_default()),
        },
        2 => Record::Message(Outgoing {
            number: b.try_get_u64().ok()?,
            to: take_target(&mut b)?,
            body: take_body(b)?,
        }),
        3 => Record::Done(b.try_get_u64().ok()?),
        4 => Record::Closed,
        _ => return None,
    })
}

/// Reads what [`put_target`] wrote.
pub(super) fn take_target(b: &mut Bytes) -> Option<Target> {
    Some(match b.try_get_u8().ok()? {
        1 => Target::Conversation(ConversationId(b.try_get_u64().ok()?)),
        2 => {
            Target::User(UserId { cluster: ClusterId(sixteen(b)?), number: b.try_get_u64().ok()? })
        }
        _ => return None,
    })
}

/// Reads what [`put_body`] wrote.
pub(super) fn take_body(mut b: Bytes) -> Option<Body> {
    let kind = b.try_get_u32().ok()?;
    let refers_to = match b.try_get_u8().ok()? {
        0 => None,
        _ => Some(MessageId {
            origin: ClusterId(sixteen(&mut b)?),
            device: DeviceId(sixteen(&mut b)?),
            group: b.try_get_u16().ok()?,
            number: b.try_get_u64().ok()?,
        }),
    };
    Some(Body { kind, data: b, refers_to })
}

fn sixteen(b: &mut Bytes) -> Option<[u8; 16]> {
    b.try_get_u128().ok().map(u128::to_be_bytes)
}

/// Boot ID of this machine; 0 if unknown.
fn boot() -> u128 {
    let text = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    u128::from_str_radix(&text.trim().replace('-', ""), 16).unwrap_or(0)
}
