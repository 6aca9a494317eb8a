//! Documents of messages, one for each, which people can read and query, and their conversion to
//! and from runs.
//!
//! `_id` consists of the conversation and the seq, so a page of a conversation is a range of IDs.
//! `entry`, `first`, `run_first` and `run_last` record the position in the log: the entry's index,
//! the entry's first `seq` in the conversation, and the first and last send number of the run. With
//! them every row of history can be rebuilt, byte for byte. In rooms, `from` is needed for that
//! too: it is the sender's name as stored in the run.

use super::forms::is_set;
use super::layout::{Layout, to_document};
use super::reader::FieldReader;
use super::values::{BadField, get};
use crate::directory::Directory;
use crate::fields::{self, CHUNK, CHUNK_SIZE, THREAD, bytes, date, int};
use bytes::Bytes;
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::messages::{Body, BodyKind, Metadata, Run};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rows::{SentIndex, Write};
use rustchat_store::StoreError;
use rustchat_store::record::Row;
use rustchat_wire::stored;
use std::collections::BTreeMap;

/// The documents of the messages that the log entry `entry` added to a conversation.
pub(crate) fn documents(runs: &[Run], entry: LogIndex) -> Vec<Document> {
    let first = runs.first().map_or(Seq::ZERO, |run| run.first_seq);
    let run_last = |run: &Run| (run.first_number + run.count()).saturating_sub(1);
    let of_run = |run: &Run| {
        let conversation = run.conversation.to_string();
        let device = run.device.to_string();
        let sender = run.sender.to_string();
        let last = run_last(run);
        let message = |(body, offset): (&Body, u64)| {
            let mut document = doc! {
                "_id": key(run.conversation, run.first_seq + offset),
                "id": run.id(offset).to_string(),
                "conversation": &conversation,
                "seq": int(run.first_seq.0 + offset),
                "at": date(run.at_ms),
                "from_id": &sender,
            };
            if run.is_in_room() {
                document.insert("from", &run.sender_name);
            }
            if run.conversation.is_shelf() && body.has_content() {
                put_chunk(&mut document, body);
            } else {
                put_body(&mut document, body);
            }
            document.extend(doc! {
                "device": &device,
                "group": int(run.group.into()),
                "number": int(run.first_number + offset),
                "entry": int(entry.0),
                "first": int(first.0),
                "run_first": int(run.first_number),
                "run_last": int(last),
            });
            document
        };
        run.bodies.iter().zip(0..).map(message).collect::<Vec<_>>()
    };
    runs.iter().flat_map(of_run).collect()
}

/// The `_id` of a message; sorts by conversation and seq.
pub(crate) fn key(conversation: ConversationId, seq: Seq) -> String {
    format!("{:016x}:{seq:020}", conversation.0)
}

/// Matches the `_id`s of these messages.
pub(crate) fn keys(conversation: ConversationId, seqs: SeqRange) -> Document {
    doc! { "$gte": key(conversation, seqs.from), "$lte": key(conversation, seqs.to) }
}

/// The fields of a body or a chunk.
const BODY: [&str; 9] =
    ["text", "kind", "data", "note", "refers_to", "metadata", THREAD, CHUNK, CHUNK_SIZE];

fn put_chunk(document: &mut Document, body: &Body) {
    document.insert("kind", int(body.kind.code().into()));
    document.insert(CHUNK_SIZE, int(body.data().len() as u64));
    document.insert(CHUNK, bytes(body.data()));
}

/// Stores text as text, also that of edits and reactions, and any other body as its kind and
/// hexadecimal digits. For people, notes are added as text.
fn put_body(document: &mut Document, body: &Body) {
    match std::str::from_utf8(body.data()) {
        Ok(text) if body.kind == BodyKind::Text => {
            document.insert("text", text);
        }
        Ok(text) if matches!(body.kind, BodyKind::Edit | BodyKind::Reaction) => {
            document.insert("kind", int(body.kind.code().into()));
            document.insert("text", text);
        }
        _ => {
            document.insert("kind", int(body.kind.code().into()));
            document.insert("data", hex::encode(body.data()));
            if let Some(note) = Note::of(body) {
                document.insert("note", note.to_string());
            }
        }
    }
    if let Some(id) = body.refers_to {
        document.insert("refers_to", id.to_string());
    }
    if let Some(root) = body.metadata().thread {
        document.insert(THREAD, root.to_string());
    }
    if body.has_metadata() {
        document.insert("metadata", to_document(body.metadata()));
    }
}

impl Layout for Body {
    fn write(&self, (): &()) -> Document {
        let mut document = Document::new();
        put_body(&mut document, self);
        document
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        let code: Option<u32> = get(document, "kind")?;
        let data = match document.get_str("text") {
            Ok(text) => Bytes::copy_from_slice(text.as_bytes()),
            Err(_) if is_set(document, CHUNK_SIZE) => {
                let chunk = document.get_binary_generic(CHUNK);
                Bytes::copy_from_slice(chunk.map_err(|_| BadField::named(CHUNK))?)
            }
            Err(_) => get(document, "data")?,
        };
        let refers_to = document.contains_key("refers_to").then(|| get(document, "refers_to"));
        let kind = code.map_or(BodyKind::Text, BodyKind::from_code);
        let metadata: Option<Metadata> = get(document, "metadata")?;
        let metadata = Metadata { thread: get(document, THREAD)?, ..metadata.unwrap_or_default() };
        Ok(Self::new(kind, data, refers_to.transpose()?).with_metadata(metadata))
    }
}

/// The update that gives a message this body instead of its own.
pub(crate) fn new_body(body: &Body) -> Document {
    let fields = to_document(body);
    let others = BODY.into_iter().filter(|field| !fields.contains_key(field));
    let others: Document = others.map(|field| (field.to_owned(), Bson::from(""))).collect();
    doc! { "$set": fields, "$unset": others }
}

/// Adds fields for people's queries: in a direct conversation the sender, the recipient and whether
/// the message was read; in a room the room's name. Chunks get none.
pub(crate) fn address(
    document: &mut Document,
    conversation: ConversationId,
    sender: UserId,
    names: &Directory,
) {
    document.extend(match names.other(conversation, sender) {
        Some(to) => doc! { "from": names.name(sender), "read": false, "to": names.name(to) },
        None if conversation.is_shelf() => return,
        None => doc! { "room": names.room(conversation) },
    });
}

/// The sender's name in the run. Runs of direct conversations, whose documents have a recipient,
/// have none.
fn sender_name(read: &FieldReader<'_>) -> Result<String, StoreError> {
    if read.has("to") || !read.has("from") {
        return Ok(String::new());
    }
    read.get("from")
}

/// The position of a message in the log and in its conversation.
pub(crate) struct MessagePosition {
    /// Index of its log entry.
    pub entry: LogIndex,
    pub conversation: ConversationId,
    pub seq: Seq,
    /// The entry's first seq in this conversation.
    pub first: Seq,
    pub sender: UserId,
}

const fn reading(document: &Document) -> FieldReader<'_> {
    FieldReader { collection: fields::MESSAGES, document }
}

/// Reads the position of a message.
pub(crate) fn position_of(document: &Document) -> Result<MessagePosition, StoreError> {
    let read = reading(document);
    Ok(MessagePosition {
        entry: read.get("entry")?,
        conversation: read.get("conversation")?,
        seq: read.get("seq")?,
        first: read.get("first")?,
        sender: read.get("from_id")?,
    })
}

/// The row of the send index that covers a message.
pub(crate) fn sent_index(document: &Document) -> Result<SentIndex, StoreError> {
    let read = reading(document);
    let id: MessageId = read.get("id")?;
    let seq: Seq = read.get("seq")?;
    let first_number = read.number("run_first")?;
    let offset = id.number.checked_sub(first_number).ok_or_else(|| read.bad("run_first"))?;
    Ok(SentIndex {
        device: id.device,
        group: id.group,
        first_number,
        last_number: read.number("run_last")?,
        conversation: read.get("conversation")?,
        first_seq: seq.0.checked_sub(offset).map(Seq).ok_or_else(|| read.bad("seq"))?,
        at_ms: read.date("at")?,
    })
}

/// Rebuilds the runs of one entry in one conversation from all their messages, which must be in seq
/// order.
///
/// # Errors
/// `Corrupt` if a field cannot be read or a message is missing.
pub(crate) fn runs(documents: &[Document]) -> Result<Vec<Run>, StoreError> {
    let mut runs: Vec<Run> = Vec::new();
    for document in documents {
        let read = reading(document);
        let id: MessageId = read.get("id")?;
        let position = position_of(document)?;
        let body = read.all()?;
        let next = runs.last().map_or(position.first, |run| run.last_seq() + 1);
        if position.seq != next {
            return Err(read.bad("predecessor"));
        }
        match runs.last_mut() {
            Some(run) if continues(run, &id, read.number("run_first")?) => run.bodies.push(body),
            _ => runs.push(new_run(&read, &position, &id, body)?),
        }
    }
    Ok(runs)
}

/// A run that begins with this message.
fn new_run(
    read: &FieldReader<'_>,
    position: &MessagePosition,
    id: &MessageId,
    body: Body,
) -> Result<Run, StoreError> {
    Ok(Run {
        conversation: position.conversation,
        first_seq: position.seq,
        at_ms: read.date("at")?,
        sender: position.sender,
        sender_name: sender_name(read)?,
        origin: id.origin,
        device: id.device,
        group: id.group,
        first_number: id.number,
        bodies: vec![body],
    })
}

/// A message as a run of its own.
pub(crate) fn alone(document: &Document) -> Result<Run, StoreError> {
    let read = reading(document);
    new_run(&read, &position_of(document)?, &read.get("id")?, read.all()?)
}

fn continues(run: &Run, id: &MessageId, run_first: u64) -> bool {
    (run.device, run.group, run.first_number) == (id.device, id.group, run_first)
        && id.number == run.first_number + run.count()
}

/// The rows of one entry in one conversation, in export order.
///
/// # Errors
/// As [`runs`].
pub(crate) fn rows(documents: &[Document], entry: LogIndex) -> Result<Vec<Row>, StoreError> {
    let runs = runs(documents)?;
    let Some(conversation) = runs.first().map(|run| run.conversation) else { return Ok(vec![]) };
    let index = |run: &Run| stored::rows(entry, &Write::SentIndex(SentIndex::of(run)));
    let indexes: Vec<Row> = runs.iter().flat_map(index).collect();
    let mut rows = stored::rows(entry, &Write::History { conversation, runs });
    rows.extend(indexes);
    Ok(rows)
}

/// Groups the messages of one entry by conversation, in seq order.
pub(crate) fn by_conversation(
    documents: Vec<Document>,
) -> Result<BTreeMap<ConversationId, Vec<Document>>, StoreError> {
    let mut positions = Vec::with_capacity(documents.len());
    for document in documents {
        let position = position_of(&document)?;
        positions.push((position.conversation, position.seq, document));
    }
    positions.sort_by_key(|(conversation, seq, _)| (*conversation, *seq));
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (conversation, _, document) in positions {
        all.entry(conversation).or_default().push(document);
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::scripts;
    use rustchat_chat::state::State;
    use rustchat_store::record::Table;

    #[test]
    fn every_row_of_history_comes_back_from_its_documents() {
        scripts::seeds(200, |rng| {
            let mut state = State::default();
            for (entry, (at_ms, commands)) in (1..).map(LogIndex).zip(scripts::log(rng, 40)) {
                let applied = state.apply(at_ms, &commands);
                let rows = |is_selected: &dyn Fn(&Row) -> bool| {
                    let rows = applied.writes.iter().flat_map(|w| stored::rows(entry, w));
                    let mut rows: Vec<Row> = rows.filter(|row| is_selected(row)).collect();
                    rows.sort_by(|a, b| (a.table, &a.key).cmp(&(b.table, &b.key)));
                    rows
                };
                let of_messages = |row: &Row| match row.table {
                    Table::History | Table::SentIndex => true,
                    Table::HistoryIndex => {
                        stored::parse_history_index_key(&row.key).unwrap().1.link().is_none()
                    }
                    _ => false,
                };
                let expected = rows(&of_messages);
                let mut made = Vec::new();
                for write in &applied.writes {
                    if let Write::History { runs, .. } = write {
                        let documents = documents(runs, entry);
                        for document in &documents {
                            let found = sent_index(document).unwrap();
                            assert!(applied.writes.contains(&Write::SentIndex(found)));
                        }
                        made.extend(self::rows(&documents, entry).unwrap());
                    }
                }
                made.sort_by(|a, b| (a.table, &a.key).cmp(&(b.table, &b.key)));
                assert_eq!(made, expected);
            }
        });
    }
}
