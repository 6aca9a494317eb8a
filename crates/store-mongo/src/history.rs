//! Reads history: pages of a conversation, matches of a search, a device's message by its number,
//! and exports to another cluster.

use super::batches::PageBudget;
use super::changes::{Changes, IDS_PER_QUERY};
use super::db::Db;
use super::documents::exports;
use super::documents::messages::{self, MessagePosition};
use super::fields::{EXPORTS, MESSAGES, chunk_size, int};
use super::store::Mongo;
use super::validity::{ValidRange, may_be_partial, retry_if_corrupt};
use async_trait::async_trait;
use bytes::Bytes;
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::{ConversationId, DeviceId, Group, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::rows::SentIndex;
use rustchat_chat::search::Pattern;
use rustchat_store::damage::{Damage, KnownDamage};
use rustchat_store::record::{Row, Table};
use rustchat_store::tables::NewestMatches;
use rustchat_store::{
    ChangePosition, HistoryPosition, HistoryStore, Lookup, Matches, StoreError, unreadable,
};
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::stored;
use tokio::time::Instant;

/// Approximate size of a message in a snapshot besides its text, in bytes.
pub(super) const MESSAGE_BYTES: usize = 100;
/// How far the end of a page's last value is first looked for. The database reads whole chunks.
const CHUNKS_AHEAD: u64 = 4;

#[async_trait]
impl HistoryStore for Mongo {
    async fn history(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<(Seq, Bytes)>, StoreError> {
        let (upto, newer) = self.flush.state.history(conversation, seqs);
        let (mut page, more) = match upto {
            Some(upto) if !seqs.is_empty() => {
                let db = &self.flush.db;
                let valid = self.flush.valid_range(upto);
                self.damage.check(
                    retry_if_corrupt(|| history(db, valid, conversation, seqs, max_bytes)).await,
                )?
            }
            _ => (Vec::new(), false),
        };
        if !more || page.is_empty() {
            extend(&mut page, newer, max_bytes);
        }
        Ok(page)
    }

    async fn find(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
        max_bytes: usize,
    ) -> Result<Matches, StoreError> {
        let (upto, newer) = self.flush.state.history(conversation, seqs);
        let SeqRange { from, to } = seqs;
        let mut matches = NewestMatches::new(seqs, max_bytes);
        let mut space = String::new();
        for (_, value) in &newer {
            matches.add(filter.find(value, &mut space).map_err(unreadable)?);
        }
        // The first message is in the backlog or, if it is older, in the database.
        let mut at_ms = match newer.first() {
            Some((_, value)) => {
                let (runs, _) = stored::decode_runs(value.clone()).map_err(unreadable)?;
                runs.first().map_or(0, |run| run.at_ms)
            }
            None => 0,
        };
        let flushed_to = newer.first().map_or(to, |(first, _)| to.min(first.previous()));
        if let Some(upto) = upto
            && from <= flushed_to
        {
            let db = &self.flush.db;
            let valid = self.flush.valid_range(upto);
            let seqs = SeqRange::new(from, flushed_to);
            let (runs, first) =
                self.damage.check(find(db, valid, conversation, seqs, filter, max_bytes).await)?;
            matches.add(runs);
            matches.begin_at(first);
            at_ms = self
                .damage
                .check(time_of(db, conversation, SeqRange::new(first, flushed_to)).await)?
                .unwrap_or(at_ms);
        }
        Ok(matches.finish(at_ms))
    }

    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        let (flushed, newer) = self.flush.state.exports(link, from);
        let (mut page, more) = match flushed {
            Some(upto) => {
                let valid = self.flush.valid_range(upto);
                self.damage.check(exports(&self.flush.db, valid, link, from, max_bytes).await)?
            }
            None => (Vec::new(), false),
        };
        let begins = page.first().or(newer.first()).is_some_and(|(first, _)| *first <= from);
        if begins && !more {
            extend(&mut page, newer, max_bytes);
        }
        Ok(page)
    }

    async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, StoreError> {
        if let Some(found) = self.flush.state.sent_index(device, group, number) {
            return Ok(Some(found));
        }
        match self.flush.state.flushed() {
            Some(upto) => {
                let valid = self.flush.valid_range(upto);
                self.damage.check(sent_index(&self.flush.db, valid, device, group, number).await)
            }
            None => Ok(None),
        }
    }

    async fn edits(&self, messages: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError> {
        let Some(changes) = self.all_changes().await? else { return Ok(Vec::new()) };
        let mut all = self.damage.check(changes.of_kind(BodyKind::Edit, messages, None).await)?;
        all.extend(self.damage.check(changes.written(messages).await)?);
        Ok(all)
    }

    async fn deletions(&self, messages: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError> {
        let (flushed, mut all) = self.flush.state.deletions(messages);
        if let Some(flushed) = flushed {
            all.extend(
                self.damage.check(
                    self.changes(flushed).of_kind(BodyKind::Deletion, messages, None).await,
                )?,
            );
        }
        Ok(all)
    }

    async fn look_up(&self, lookup: Lookup) -> Result<Vec<ChangePosition>, StoreError> {
        let (changes, mut all) = match &lookup {
            // Every edit asks this, so it does not wait for the flush.
            Lookup::DeletionBefore(positions) => {
                let messages: Vec<_> = positions.iter().map(|position| position.message).collect();
                let (flushed, newer) = self.flush.state.deletions(&messages);
                (flushed.map(|flushed| self.changes(flushed)), newer)
            }
            _ => (self.all_changes().await?, Vec::new()),
        };
        if let Some(changes) = changes {
            all.extend(self.damage.check(changes.look_up(&lookup).await)?);
        }
        Ok(all)
    }

    async fn outlines(&self, positions: &[HistoryPosition]) -> Result<Vec<Bytes>, StoreError> {
        let Some(changes) = self.all_changes().await? else { return Ok(Vec::new()) };
        self.damage.check(changes.outlines(positions).await)
    }

    async fn exports_of(&self, entries: &[LogIndex]) -> Result<Vec<Row>, StoreError> {
        self.flush.state.persist().await?;
        match self.flush.state.flushed() {
            Some(upto) => self
                .damage
                .check(exports_of(&self.flush.db, self.flush.valid_range(upto), entries).await),
            None => Ok(Vec::new()),
        }
    }

    fn damage(&self) -> &KnownDamage {
        &self.damage
    }

    async fn save_damage(&self) -> Result<(), StoreError> {
        self.log.save_fields(doc! { "damage": self.damage.get().map(Damage::word) }).await
    }

    fn abandoned_write(&self) -> Option<Instant> {
        Some(*self.flush.db.abandoned_at.lock())
    }
}

impl Mongo {
    /// The changes of the entries up to `flushed`.
    fn changes(&self, flushed: LogIndex) -> Changes<'_> {
        Changes { db: &self.flush.db, valid: self.flush.valid_range(flushed) }
    }

    /// The changes of all committed entries, once they are written; `None` without any entry.
    async fn all_changes(&self) -> Result<Option<Changes<'_>>, StoreError> {
        self.flush.state.persist().await?;
        Ok(self.flush.state.flushed().map(|flushed| self.changes(flushed)))
    }
}

/// Adds values that are not flushed yet, until the page is full.
fn extend<K>(page: &mut Vec<(K, Bytes)>, newer: Vec<(K, Bytes)>, max_bytes: usize) {
    let mut bytes: usize = page.iter().map(|(_, value)| value.len()).sum();
    for (first, value) in newer {
        if bytes >= max_bytes && !page.is_empty() {
            break;
        }
        bytes += value.len();
        page.push((first, value));
    }
}

/// Encoded values, each with its first seq or position, and whether there may be more.
type Values<K> = (Vec<(K, Bytes)>, bool);

/// Returns the valid history values that contain some of `seqs`, until the page is full
/// (at least one). Values are never split. Also returns whether there may be more.
async fn history(
    db: &Db,
    valid: ValidRange,
    conversation: ConversationId,
    seqs: SeqRange,
    max_bytes: usize,
) -> Result<Values<Seq>, StoreError> {
    let SeqRange { from, to } = seqs;
    let key = |seq| messages::key(conversation, seq);
    let read_upto = |end| {
        let filter = doc! { "_id": messages::keys(conversation, SeqRange::new(from, end)) };
        valid.find(db, MESSAGES, filter, "_id", past_the_page(to, max_bytes))
    };
    let end = if conversation.is_shelf() { to.saturating_add(CHUNKS_AHEAD) } else { Seq::MAX };
    let (mut found, mut cut) = read_upto(end).await?;
    if !cut && found.last().is_some_and(|last| last.get_str("_id").is_ok_and(|id| id == key(end))) {
        (found, cut) = read_upto(Seq::MAX).await?;
    }
    let Some(first) = found.first() else { return Ok((Vec::new(), false)) };
    let first = messages::position_of(first)?;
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
        } else if whole == 0
            && let Some(last) = value.last()
        {
            let rest = SeqRange::new(messages::position_of(last)?.seq + 1, to);
            return Box::pin(history(db, valid, conversation, rest, max_bytes)).await;
        } else {
            return Ok((values(&found[..whole], valid.upto, to, max_bytes)?, true));
        }
    }
    Err(error)
}

/// Detects the end of a page: the first document of a new value after the page is full.
fn past_the_page(to: Seq, max_bytes: usize) -> impl FnMut(&Document) -> bool + Send {
    let mut budget = PageBudget::new(max_bytes);
    let mut value = None;
    move |document| {
        // Ignored here: the error is reported when the values are built.
        let Ok(position) = messages::position_of(document) else { return false };
        let next = value.replace(position.first).is_some_and(|before| before != position.first);
        let full = position.seq > to || budget.is_full();
        budget.add(body_bytes(document));
        (next && full) || position.first > to
    }
}

pub(super) fn body_bytes(document: &Document) -> usize {
    let text = document.get_str("text").or_else(|_| document.get_str("data"));
    text.map_or_else(|_| chunk_size(document), str::len)
}

/// Combines documents into encoded values.
fn values(
    found: &[Document],
    upto: LogIndex,
    to: Seq,
    max_bytes: usize,
) -> Result<Vec<(Seq, Bytes)>, StoreError> {
    let positions: Vec<MessagePosition> =
        found.iter().map(messages::position_of).collect::<Result<_, _>>()?;
    let mut page = Vec::new();
    let mut bytes = 0;
    let mut at = 0;
    while let Some(position) = positions.get(at) {
        let rest = positions.get(at..).unwrap_or_default();
        let count = rest.iter().take_while(|other| other.first == position.first).count();
        let full = bytes >= max_bytes && !page.is_empty();
        if position.entry > upto || position.first > to || full {
            break;
        }
        let documents = found.get(at..at + count).unwrap_or_default();
        let value = stored::encode_runs(&messages::runs(documents)?, position.entry);
        bytes += value.len();
        page.push((position.first, value));
        at += count;
    }
    Ok(page)
}

/// Returns the valid messages with these seqs that match, and the first seq that was
/// searched. If they do not fit into a page, only a part of the newest ones is searched.
async fn find(
    db: &Db,
    valid: ValidRange,
    conversation: ConversationId,
    seqs: SeqRange,
    filter: &HistoryFilter,
    max_bytes: usize,
) -> Result<(Vec<Run>, Seq), StoreError> {
    let mut query = valid.only(doc! {
        "_id": messages::keys(conversation, seqs), "text": text_filter(filter.pattern()),
    });
    if let Some(sender) = filter.sender() {
        query.insert("from_id", sender.to_string());
    }
    let mut budget = PageBudget::new(max_bytes);
    let until = |document: &Document| {
        budget.add(body_bytes(document) + MESSAGE_BYTES);
        budget.is_full()
    };
    let (newest_first, cut) = db.find_backwards_until(MESSAGES, query, until).await?;
    let from = match newest_first.last() {
        Some(oldest) if cut => messages::position_of(oldest)?.seq,
        _ => seqs.from,
    };
    let mut runs = Vec::new();
    let mut space = String::new();
    for document in newest_first.iter().rev() {
        runs.extend(filter.matches(messages::alone(document)?, &mut space));
    }
    Ok((runs, from))
}

/// Lets the database leave out texts without a part of the words. Texts with letters beyond ASCII
/// or escapes are all returned, because the database does not fold them as [`Pattern`] does.
fn text_filter(pattern: &Pattern) -> Document {
    const BEYOND_ASCII: &str = r"[^\x00-\x7f]";
    match pattern.required_part() {
        None => doc! { "$exists": true },
        Some(word) if word.is_ascii() => {
            doc! { "$regex": format!("{word}|\\x1b|{BEYOND_ASCII}"), "$options": "i" }
        }
        Some(_) => doc! { "$regex": BEYOND_ASCII },
    }
}

/// The commit time of the first stored message with one of `seqs`, in milliseconds of UNIX time.
async fn time_of(
    db: &Db,
    conversation: ConversationId,
    seqs: SeqRange,
) -> Result<Option<u64>, StoreError> {
    let ids = doc! { "_id": messages::keys(conversation, seqs) };
    let found = db.one(MESSAGES, ids, doc! { "_id": 1 }).await?;
    found.map(|document| Ok(messages::alone(&document)?.at_ms)).transpose()
}

/// Returns valid exports to another cluster, starting with the value that contains position `from`,
/// or the last one before it, until `max_bytes` are reached (at least one). Also returns whether
/// there may be more.
async fn exports(
    db: &Db,
    valid: ValidRange,
    link: LinkNumber,
    from: u64,
    max_bytes: usize,
) -> Result<Values<u64>, StoreError> {
    let key = |position| exports::key(link, position);
    let before = valid.only(doc! { "_id": { "$gte": key(0), "$lte": key(from) } });
    let Some(head) = db.one(EXPORTS, before, doc! { "_id": -1 }).await? else {
        return Ok((Vec::new(), false));
    };
    let first = exports::position_of(&head)?.first;
    let from_here = doc! { "_id": { "$gte": key(first), "$lte": key(u64::MAX) } };
    let mut budget = PageBudget::new(max_bytes);
    let mut value = None;
    let until = |document: &Document| {
        let Ok(position) = exports::position_of(document) else { return false };
        let next = value.replace(position.first).is_some_and(|before| before != position.first);
        let full = budget.is_full();
        budget.add(export_bytes(document));
        next && full
    };
    let (found, cut) = valid.find(db, EXPORTS, from_here, "_id", until).await?;
    let positions = found.iter().map(exports::position_of).collect::<Result<Vec<_>, _>>()?;
    let mut page = Vec::new();
    let mut at = 0;
    while let Some(position) = positions.get(at).filter(|position| position.entry <= valid.upto) {
        let rest = positions.iter().skip(at);
        let count = rest.take_while(|other| other.first == position.first).count();
        let rows = exports::rows(found.get(at..at + count).unwrap_or_default())?;
        let value = rows.into_iter().find(|row| row.table == Table::Exports);
        page.extend(value.map(|row| (position.first, row.value)));
        at += count;
    }
    Ok((page, cut))
}

pub(super) fn export_bytes(document: &Document) -> usize {
    let bodies = document.get_array("bodies").map(Vec::as_slice).unwrap_or_default();
    let bodies = bodies.iter().filter_map(|body| body.as_document()).map(body_bytes);
    // An export about a room has no bodies; it is encoded in one field.
    bodies.sum::<usize>() + body_bytes(document) + MESSAGE_BYTES
}

/// See [`HistoryStore::sent_index`].
async fn sent_index(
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
    let there = valid.includes(&document) && messages::position_of(&document)?.entry <= valid.upto;
    there.then(|| messages::sent_index(&document)).transpose()
}

/// See [`HistoryStore::exports_of`].
async fn exports_of(
    db: &Db,
    valid: ValidRange,
    entries: &[LogIndex],
) -> Result<Vec<Row>, StoreError> {
    let mut rows = Vec::new();
    for entries in entries.chunks(IDS_PER_QUERY) {
        let indexes: Vec<_> = entries.iter().map(|index| int(index.0)).collect();
        let filter = doc! { "entry": { "$in": indexes, "$lte": int(valid.upto.0) } };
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
