//! Reads history: pages of a conversation, matches of a search, a device's message by its number,
//! exports to another cluster, and pages of entries for a snapshot.

use super::db::Db;
use super::exports;
use super::fence;
use super::fields::{EXPORTS, FieldReader, HASHES, MESSAGES, WRITTEN, int, ints};
use super::messages::{self, MessagePosition};
use super::retention::may_be_partial;
use bytes::Bytes;
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::{ConversationId, DeviceId, Group};
use rustchat_chat::link::LinkNumber;
use rustchat_chat::message::Run;
use rustchat_chat::search::Pattern;
use rustchat_chat::write::SentIndex;
use rustchat_store::StoreError;
use rustchat_store::record::{Row, Table};
use rustchat_store::tables::Page;
use rustchat_wire::history_filter::Probe;
use rustchat_wire::stored;
use std::collections::BTreeMap;

/// Approximate size of a message in a snapshot besides its text, in bytes.
const MESSAGE_BYTES: usize = 100;
/// Maximum number of messages or log entries that one query names.
pub(super) const IDS_PER_QUERY: usize = 1000;

/// Selects the valid documents of history.
#[derive(Clone, Copy, Debug)]
pub(super) struct ValidRange {
    /// Log index of the last valid entry.
    pub(super) upto: u64,
    /// Number of the first valid write: earlier ones belong to a history that was replaced.
    pub(super) since: u64,
}

impl ValidRange {
    fn includes(&self, document: &Document) -> bool {
        fence::written(document) >= self.since
    }

    /// Restricts a filter to the valid documents.
    pub(super) fn only(&self, mut filter: Document) -> Document {
        filter.insert("entry", doc! { "$lte": int(self.upto) });
        if self.since > 0 {
            filter.insert(WRITTEN, doc! { "$gte": int(self.since) });
        }
        filter
    }

    /// Returns valid documents that `filter` matches, ordered by the field `by`, until `until`
    /// returns true for one, which is left out. Also returns whether it did.
    async fn find(
        &self,
        db: &Db,
        collection: &str,
        filter: Document,
        by: &str,
        mut until: impl FnMut(&Document) -> bool + Send,
    ) -> Result<(Vec<Document>, bool), StoreError> {
        let until = |document: &Document| self.includes(document) && until(document);
        let (mut found, cut) = db.find_until(collection, filter, by, until).await?;
        if cut {
            found.pop();
        }
        found.retain(|document| self.includes(document));
        Ok((found, cut))
    }
}

/// Encoded values, each with its first seq or position, and whether there may be more.
pub(super) type Values = (Vec<(u64, Bytes)>, bool);

/// Returns the valid history values that contain seqs of `from..=to`, until `max_bytes` are reached
/// (at least one). Values are never split. Also returns whether there may be more.
pub(super) async fn history(
    db: &Db,
    valid: ValidRange,
    conversation: ConversationId,
    (from, to): (u64, u64),
    max_bytes: usize,
) -> Result<Values, StoreError> {
    let key = |seq| messages::key(conversation, seq);
    let from_here = doc! { "_id": { "$gte": key(from), "$lte": key(u64::MAX) } };
    let until = past_the_page(to, max_bytes);
    let (mut found, cut) = valid.find(db, MESSAGES, from_here, "_id", until).await?;
    let Some(first) = found.first() else { return Ok((Vec::new(), false)) };
    let first = messages::place(first)?;
    if first.seq > to {
        return Ok((Vec::new(), false));
    }
    if first.first < first.seq {
        // The first value begins before `from`.
        let before = doc! { "_id": { "$gte": key(first.first), "$lt": key(first.seq) } };
        let (mut head, _) = valid.find(db, MESSAGES, before, "_id", |_| false).await?;
        head.append(&mut found);
        found = head;
    }
    let error = match values(&found, valid.upto, to, max_bytes) {
        Ok(page) => return Ok((page, cut)),
        Err(error) => error,
    };
    // A value is incomplete. If it may be partly removed or copied, the page ends before it, or
    // begins after it if it is the first.
    let parts: Vec<_> = found.chunk_by(|a, b| a.get("first") == b.get("first")).collect();
    let mut whole = 0;
    for value in parts {
        if messages::runs(value).is_ok() {
            whole += value.len();
        } else if !may_be_partial(db, value).await? {
            break;
        } else if let (0, Some(last)) = (whole, value.last()) {
            let rest = (messages::place(last)?.seq + 1, to);
            return Box::pin(history(db, valid, conversation, rest, max_bytes)).await;
        } else {
            return Ok((values(&found[..whole], valid.upto, to, max_bytes)?, true));
        }
    }
    Err(error)
}

/// Detects the end of a page: the first document of a new value after the page is full.
fn past_the_page(to: u64, max_bytes: usize) -> impl FnMut(&Document) -> bool + Send {
    let mut bytes = 0;
    let mut value = None;
    move |document| {
        // Ignored here: the error is reported when the values are built.
        let Ok(place) = messages::place(document) else { return false };
        let next = value.replace(place.first).is_some_and(|before| before != place.first);
        let full = place.seq > to || bytes >= max_bytes;
        bytes += body_bytes(document);
        next && full
    }
}

fn body_bytes(document: &Document) -> usize {
    document.get_str("text").or_else(|_| document.get_str("data")).map_or(0, str::len)
}

/// Combines documents into encoded values.
fn values(
    found: &[Document],
    upto: u64,
    to: u64,
    max_bytes: usize,
) -> Result<Vec<(u64, Bytes)>, StoreError> {
    let places: Vec<MessagePosition> =
        found.iter().map(messages::place).collect::<Result<_, _>>()?;
    let mut page = Vec::new();
    let mut bytes = 0;
    let mut at = 0;
    while let Some(place) = places.get(at) {
        let rest = places.get(at..).unwrap_or_default();
        let count = rest.iter().take_while(|other| other.first == place.first).count();
        let full = bytes >= max_bytes && !page.is_empty();
        if place.entry > upto || place.first > to || full {
            break;
        }
        let documents = found.get(at..at + count).unwrap_or_default();
        let value = stored::encode_runs(&messages::runs(documents)?, place.entry);
        bytes += value.len();
        page.push((place.first, value));
        at += count;
    }
    Ok(page)
}

/// Returns the valid messages with seqs of `from..=to` that match, and the first seq that was
/// searched. If they have more than `max_bytes`, only a part of the newest ones is searched.
pub(super) async fn find(
    db: &Db,
    valid: ValidRange,
    conversation: ConversationId,
    (mut from, to): (u64, u64),
    probe: &Probe,
    max_bytes: usize,
) -> Result<(Vec<Run>, u64), StoreError> {
    loop {
        let first = messages::key(conversation, from);
        let last = messages::key(conversation, to);
        let mut filter = doc! {
            "_id": { "$gte": first, "$lte": last }, "entry": { "$lte": int(valid.upto) },
            "text": text_filter(probe.pattern()),
        };
        if let Some(sender) = probe.sender() {
            filter.insert("from_id", sender.to_string());
        }
        let mut bytes = 0;
        let is_alone = from == to;
        let until = |document: &Document| {
            bytes += body_bytes(document) + MESSAGE_BYTES;
            bytes > max_bytes && !is_alone
        };
        let (found, cut) = valid.find(db, MESSAGES, filter, "_id", until).await?;
        if cut {
            // Too many matches: search only the newer half.
            from = to - (to - from) / 2;
            continue;
        }
        let mut runs = Vec::new();
        let mut space = String::new();
        for document in &found {
            runs.extend(probe.matches(messages::alone(document)?, &mut space));
        }
        return Ok((runs, from));
    }
}

/// Lets the database leave out texts without the longest word. Texts with letters beyond ASCII are
/// all returned, because the database does not fold them as [`Pattern`] does.
fn text_filter(pattern: &Pattern) -> Document {
    const BEYOND_ASCII: &str = r"[^\x00-\x7f]";
    match pattern.longest() {
        None => doc! { "$exists": true },
        Some(word) if word.is_ascii() => {
            let literal: String = word.chars().map(literal).collect();
            doc! { "$regex": format!("{literal}|{BEYOND_ASCII}"), "$options": "i" }
        }
        Some(_) => doc! { "$regex": BEYOND_ASCII },
    }
}

/// An ASCII character in a regular expression that matches only itself.
fn literal(c: char) -> String {
    if c.is_ascii_alphanumeric() {
        c.to_string()
    } else if c.is_ascii_control() {
        format!("\\x{:02x}", u32::from(c))
    } else {
        format!("\\{c}")
    }
}

/// The commit time of the first stored message of `from..=to`, in milliseconds of UNIX time.
pub(super) async fn time_of(
    db: &Db,
    conversation: ConversationId,
    seqs: (u64, u64),
) -> Result<Option<u64>, StoreError> {
    let ids = doc! { "_id": messages::keys(conversation, seqs) };
    let found = db.one(MESSAGES, ids, doc! { "_id": 1 }).await?;
    found.map(|document| Ok(messages::alone(&document)?.at_ms)).transpose()
}

/// Returns valid exports to another cluster, starting with the value that contains position `from`,
/// or the last one before it, until `max_bytes` are reached (at least one). Also returns whether
/// there may be more.
pub(super) async fn exports(
    db: &Db,
    valid: ValidRange,
    link: LinkNumber,
    from: u64,
    max_bytes: usize,
) -> Result<Values, StoreError> {
    let key = |position| exports::key(link, position);
    let before = valid.only(doc! { "_id": { "$gte": key(0), "$lte": key(from) } });
    let Some(head) = db.one(EXPORTS, before, doc! { "_id": -1 }).await? else {
        return Ok((Vec::new(), false));
    };
    let first = exports::place(&head)?.first;
    let from_here = doc! { "_id": { "$gte": key(first), "$lte": key(u64::MAX) } };
    let mut bytes = 0;
    let mut value = None;
    let until = |document: &Document| {
        let Ok(place) = exports::place(document) else { return false };
        let next = value.replace(place.first).is_some_and(|before| before != place.first);
        let full = bytes >= max_bytes;
        bytes += export_bytes(document);
        next && full
    };
    let (found, cut) = valid.find(db, EXPORTS, from_here, "_id", until).await?;
    let places = found.iter().map(exports::place).collect::<Result<Vec<_>, _>>()?;
    let mut page = Vec::new();
    let mut at = 0;
    while let Some(place) = places.get(at).filter(|place| place.entry <= valid.upto) {
        let rest = places.iter().skip(at);
        let count = rest.take_while(|other| other.first == place.first).count();
        let rows = exports::rows(found.get(at..at + count).unwrap_or_default())?;
        let value = rows.into_iter().find(|row| row.table == Table::Exports);
        page.extend(value.map(|row| (place.first, row.value)));
        at += count;
    }
    Ok((page, cut))
}

fn export_bytes(document: &Document) -> usize {
    let bodies = document.get_array("bodies").map(Vec::as_slice).unwrap_or_default();
    let bodies = bodies.iter().filter_map(|body| body.as_document()).map(body_bytes);
    // An export about a room has no bodies; it is encoded in one field.
    bodies.sum::<usize>() + body_bytes(document) + MESSAGE_BYTES
}

/// See [`rustchat_store::Store::sent_index`].
pub(super) async fn sent_index(
    db: &Db,
    valid: ValidRange,
    device: DeviceId,
    group: Group,
    number: u64,
) -> Result<Option<SentIndex>, StoreError> {
    let filter = doc! {
        "device": device.to_string(), "group": int(group.into()), "number": int(number),
    };
    let Some(document) = db.one(MESSAGES, filter, doc! {}).await? else { return Ok(None) };
    let there = valid.includes(&document) && messages::place(&document)?.entry <= valid.upto;
    there.then(|| messages::sent_index(&document)).transpose()
}

/// See [`rustchat_store::Store::exports_of`].
pub(super) async fn exports_of(
    db: &Db,
    valid: ValidRange,
    entries: &[u64],
) -> Result<Vec<Row>, StoreError> {
    let mut rows = Vec::new();
    for entries in entries.chunks(IDS_PER_QUERY) {
        let filter = doc! { "entry": { "$in": ints(entries), "$lte": int(valid.upto) } };
        let (found, _) = valid.find(db, EXPORTS, filter, "entry", |_| false).await?;
        for documents in exports::by_link(found)?.values() {
            for row in documents.chunk_by(|a, b| a.get("first") == b.get("first")) {
                rows.extend(exports::rows(row)?);
            }
        }
    }
    rows.retain(|row| row.table == Table::Exports);
    Ok(rows)
}

/// See [`rustchat_store::Store::hash_at`].
pub(super) async fn hash_at(
    db: &Db,
    valid: ValidRange,
    index: u64,
) -> Result<Option<[u8; 32]>, StoreError> {
    let found = db.one(HASHES, doc! { "_id": int(index) }, doc! {}).await?;
    let Some(document) = found.filter(|document| valid.includes(document)) else {
        return Ok(None);
    };
    FieldReader { collection: HASHES, document: &document }.hex("hash").map(Some)
}

/// See [`rustchat_store::Store::export`].
pub(super) async fn export(
    db: &Db,
    valid: ValidRange,
    after: Option<(u64, ConversationId)>,
    max_bytes: usize,
) -> Result<Option<Page>, StoreError> {
    let page = (after, max_bytes);
    let (messages, end) = entries(db, valid, MESSAGES, page, |document| {
        let place = messages::place(document)?;
        Ok((place.entry, place.conversation, body_bytes(document) + MESSAGE_BYTES))
    })
    .await?;
    let (exported, exported_end) = entries(db, valid, EXPORTS, page, |document| {
        let place = exports::place(document)?;
        Ok((place.entry, place.conversation(), export_bytes(document)))
    })
    .await?;
    // Only entries that are complete in both collections.
    pages(db, messages, exported, after, end.min(exported_end)).await
}

/// Documents by log index.
type Entries = BTreeMap<u64, Vec<Document>>;

/// Reads about `max_bytes` of a collection's documents, in log order, starting with the entry of
/// `after`. Also returns the last entry that is complete.
async fn entries(
    db: &Db,
    valid: ValidRange,
    collection: &str,
    (after, max_bytes): (Option<(u64, ConversationId)>, usize),
    place: impl Fn(&Document) -> Result<(u64, ConversationId, usize), StoreError> + Send + Sync + Copy,
) -> Result<(Entries, u64), StoreError> {
    let from = after.map_or(0, |(index, _)| index);
    let filter = doc! { "entry": { "$gte": int(from), "$lte": int(valid.upto) } };
    let mut bytes = 0;
    let mut entry = None;
    // Stops at the first document of a new entry after the page is full.
    let until = |document: &Document| {
        // Ignored here: the error is reported when the rows are built.
        let Ok((at, room, size)) = place(document) else { return false };
        let next = entry.replace(at).is_some_and(|before| before != at);
        let full = bytes >= max_bytes;
        if Some((at, room)) > after {
            bytes += size;
        }
        next && full
    };
    let (found, cut) = valid.find(db, collection, filter, "entry", until).await?;
    let mut all = Entries::new();
    for document in found {
        all.entry(place(&document)?.0).or_default().push(document);
    }
    let end = all.last_key_value().map(|(entry, _)| *entry).filter(|_| cut);
    Ok((all, end.unwrap_or(u64::MAX)))
}

async fn pages(
    db: &Db,
    mut messages: Entries,
    exported: Entries,
    after: Option<(u64, ConversationId)>,
    end: u64,
) -> Result<Option<Page>, StoreError> {
    let mut all: BTreeMap<(u64, ConversationId), Vec<Row>> = BTreeMap::new();
    messages.retain(|entry, _| *entry <= end);
    for (entry, documents) in messages {
        for (conversation, documents) in messages::by_conversation(documents)? {
            if Some((entry, conversation)) > after {
                let rows = messages::rows(&documents, entry);
                let is_gone = rows.is_err() && may_be_partial(db, &documents).await?;
                all.insert((entry, conversation), if is_gone { Vec::new() } else { rows? });
            }
        }
    }
    for (entry, documents) in exported.into_iter().take_while(|(entry, _)| *entry <= end) {
        for (room, documents) in exports::by_link(documents)? {
            if Some((entry, room)) > after {
                all.insert((entry, room), exports::rows(&documents)?);
            }
        }
    }
    let place = all.last_key_value().map(|(place, _)| *place);
    Ok(place.map(|place| (all.into_values().flatten().collect(), place)))
}
