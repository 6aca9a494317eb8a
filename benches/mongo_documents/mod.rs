//! The documents that the MongoDB store writes for an entry, rebuilt with the same collections,
//! fields, types and sizes, so that the driver alone can write them.
//! docs/internals/mongodb-format.md describes them.

use super::workload::Step;
use mongodb::bson::spec::BinarySubtype;
use mongodb::bson::{Binary, Bson, DateTime, Document, doc};
use rustchat_chat::ids::{LogIndex, Seq, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::{Conversation, Meta, Sent, Write};
use rustchat_store::record::{LogId, Row, Table};
use rustchat_wire::stored;

/// The documents of an entry.
pub(crate) struct Documents {
    /// For the collection `log`.
    pub(crate) log: Document,
    /// The end of the log, for the document in `node`.
    pub(crate) last: Document,
    /// For the collection `messages`.
    pub(crate) messages: Vec<Document>,
    /// For the collection `hashes`.
    pub(crate) hash: Document,
    /// Fields for the document in `applied`.
    pub(crate) applied: Document,
    /// Documents of the small state, each with its collection.
    pub(crate) small: Vec<(&'static str, Document)>,
    /// Bytes of the entry's rows, by which the store limits a flush.
    pub(crate) bytes: usize,
}

pub(crate) fn of(step: &Step) -> Documents {
    let index = step.id.index;
    let history = step.history().flat_map(|value| {
        let (runs, _) = stored::decode_runs(value.clone()).unwrap();
        let first = runs.first().map_or(Seq::ZERO, |run| run.first_seq);
        runs.into_iter().flat_map(move |run| messages(&run, index, first))
    });
    let hash = hex::encode(step.checkpoint.hash);
    let small = step.applied.writes.iter().filter_map(|write| small(write, index));
    let pending = step.rows.iter().filter(|row| of_small_state(row)).map(row);
    Documents {
        log: doc! {
            "_id": int(index.0), "term": int(step.id.term), "epoch": int(1),
            "payload": binary(&step.entry().payload),
        },
        last: log_id(step.id),
        messages: history.collect(),
        hash: doc! { "_id": int(index.0), "term": int(step.id.term), "hash": &hash },
        applied: doc! {
            "applied": log_id(step.id), "hash": hash, "membership": binary(&step.checkpoint.membership),
            "membership_at": Bson::Null, "pending": pending.collect::<Vec<Document>>(),
            "pending_rooms": Vec::<Document>::new(),
        },
        small: small.collect(),
        bytes: step.rows.iter().map(|row| row.key.len() + row.value.len()).sum(),
    }
}

fn of_small_state(row: &Row) -> bool {
    !matches!(row.table, Table::History | Table::SentIndex | Table::HistoryIndex)
}

fn row(row: &Row) -> Document {
    let table = int(u64::from(row.table as u32));
    doc! { "table": table, "key": binary(&row.key), "value": binary(&row.value) }
}

fn messages(run: &Run, entry: LogIndex, first: Seq) -> Vec<Document> {
    let last_number = run.first_number + run.count() - 1;
    let message = |(body, offset): (&rustchat_chat::messages::Body, u64)| {
        let seq = run.first_seq + offset;
        doc! {
            "_id": format!("{:016x}:{seq:020}", run.conversation.0),
            "id": run.id(offset).to_string(),
            "conversation": run.conversation.to_string(),
            "seq": int(seq.0),
            "at": date(run.at_ms),
            "from_id": run.sender.to_string(),
            "text": std::str::from_utf8(body.data()).unwrap(),
            "device": run.device.to_string(),
            "group": int(run.group.into()),
            "number": int(run.first_number + offset),
            "entry": int(entry.0),
            "first": int(first.0),
            "run_first": int(run.first_number),
            "run_last": int(last_number),
            "written": int(1 << 40),
            "from": name(run.sender),
            "read": false,
            "to": "user-1",
        }
    };
    run.bodies.iter().zip(0..).map(message).collect()
}

fn small(write: &Write, entry: LogIndex) -> Option<(&'static str, Document)> {
    let (collection, mut document) = match write {
        Write::Meta(meta) => ("cluster", cluster(meta)),
        Write::Conversation(direct) => ("conversations", conversation(direct)),
        Write::Sent(sent) => ("sends", sends(sent)),
        _ => return None,
    };
    document.insert("entry", int(entry.0));
    Some((collection, document))
}

fn cluster(meta: &Meta) -> Document {
    doc! {
        "_id": "cluster", "cluster": meta.cluster.to_string(), "name": &meta.name,
        "generation": int(meta.generation), "format": int(meta.format.0.into()),
        "format_since": date(meta.format_since_ms),
        "last_user": int(meta.last_user), "last_conversation": int(meta.last_conversation),
        "last_at": date(meta.last_at_ms), "began_at": date(meta.began_ms),
        "former": Vec::<String>::new(), "registration": "open",
        "invitations": Vec::<Document>::new(),
    }
}

fn conversation(direct: &Conversation) -> Document {
    doc! {
        "_id": direct.id.to_string(), "kind": "direct",
        "members": direct.members.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "member_names": direct.members.iter().map(|id| name(*id)).collect::<Vec<_>>(),
        "last_seq": int(direct.last_seq.0), "title": "", "trail": Vec::<Document>::new(),
    }
}

fn sends(sent: &Sent) -> Document {
    doc! {
        "_id": format!("{}:{:x}", sent.device, sent.group), "device": sent.device.to_string(),
        "group": int(sent.group.into()), "last_number": int(sent.last_number),
        "refusals": Vec::<Document>::new(),
    }
}

/// The name of a user of the workload.
fn name(user: UserId) -> String {
    format!("user-{}", user.number - 1)
}

/// A number in the BSON type that the store uses for all numbers.
pub(crate) fn int(number: u64) -> Bson {
    Bson::Int64(number.cast_signed())
}

fn date(ms: u64) -> Bson {
    Bson::DateTime(DateTime::from_millis(ms.cast_signed()))
}

fn binary(bytes: &[u8]) -> Bson {
    Bson::Binary(Binary { subtype: BinarySubtype::Generic, bytes: bytes.to_vec() })
}

fn log_id(id: LogId) -> Document {
    doc! { "term": int(id.term), "index": int(id.index.0) }
}
