//! Finds edits and deletions, and the messages that they change. Commits wait for these queries, so
//! none transfers a text, and each answer is small enough for one attempt on a slow connection.

use super::db::Db;
use super::documents::exports::{self, WRITTEN_IDS};
use super::documents::{FieldReader, messages};
use super::fence::PORTION;
use super::fields::{CHUNK, EXPORTS, MESSAGES, THREAD, int, ints};
use super::validity::ValidRange;
use bytes::Bytes;
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::messages::BodyKind;
use rustchat_store::{ChangePosition, HistoryPosition, Lookup, StoreError};
use rustchat_wire::stored;
use std::collections::BTreeMap;

/// Maximum number of messages or log entries that one query names.
pub(super) const IDS_PER_QUERY: usize = 1000;

/// The documents that are valid in a database.
#[derive(Clone, Copy)]
pub(super) struct Changes<'a> {
    pub(super) db: &'a Db,
    pub(super) valid: ValidRange,
}

/// An index of the messages that refer to others.
#[derive(Clone, Copy)]
enum Index {
    Changes,
    Threads,
}

impl Index {
    /// The field with the ID of the other message.
    const fn field(self) -> &'static str {
        match self {
            Self::Changes => "refers_to",
            Self::Threads => THREAD,
        }
    }

    /// Its order, ascending (1) or descending (-1).
    fn order(self, direction: i32) -> Document {
        match self {
            Self::Changes => doc! { "refers_to": direction, "kind": direction, "_id": direction },
            Self::Threads => doc! { THREAD: direction, "_id": direction },
        }
    }
}

fn names<'a>(ids: impl IntoIterator<Item = &'a MessageId>) -> Vec<String> {
    ids.into_iter().map(ToString::to_string).collect()
}

/// The position of a message's document, with the message that its `field` names.
fn position_of(document: &Document, field: &str) -> Result<ChangePosition, StoreError> {
    let read = FieldReader { collection: MESSAGES, document };
    Ok(ChangePosition {
        message: read.get(field)?,
        conversation: read.get("conversation")?,
        seq: read.get("seq")?,
    })
}

impl Changes<'_> {
    /// See [`rustchat_store::HistoryStore::look_up`].
    pub(super) async fn look_up(self, lookup: &Lookup) -> Result<Vec<ChangePosition>, StoreError> {
        match lookup {
            Lookup::Messages(ids) => self.messages(ids).await,
            Lookup::EditsAfter(changes) => self.edits_with_text(changes).await,
            Lookup::DeletionBefore(changes) => self.last_deletions(changes).await,
            Lookup::Written(ids) => self.written(ids).await,
            Lookup::Reactions(ids) => self.of_kind(BodyKind::Reaction, ids, None).await,
            Lookup::Replies(ids) => {
                let mut all = self.referring(Index::Threads, doc! {}, ids, None).await?;
                // A text has no field `kind`.
                let without_root = doc! { "kind": null, THREAD: { "$exists": false } };
                all.extend(self.referring(Index::Changes, without_root, ids, None).await?);
                Ok(all)
            }
        }
    }

    /// The first `count` changes that `filter` matches.
    async fn some(
        self,
        index: Index,
        filter: Document,
        direction: i32,
        count: u32,
    ) -> Result<Vec<ChangePosition>, StoreError> {
        let filter = self.valid.only(filter);
        let order = index.order(direction);
        let fields = doc! { "_id": 0, index.field(): 1, "conversation": 1, "seq": 1 };
        let found = self.db.some(MESSAGES, &filter, Some(&order), &fields, count).await?;
        found.iter().map(|document| position_of(document, index.field())).collect()
    }

    /// All bodies of one kind that refer to these messages, in one conversation or in any.
    pub(super) async fn of_kind(
        self,
        kind: BodyKind,
        ids: &[MessageId],
        within: Option<ConversationId>,
    ) -> Result<Vec<ChangePosition>, StoreError> {
        self.referring(Index::Changes, doc! { "kind": int(kind.code().into()) }, ids, within).await
    }

    /// All messages that an index has under these messages, and that meet a condition.
    async fn referring(
        self,
        index: Index,
        condition: Document,
        ids: &[MessageId],
        within: Option<ConversationId>,
    ) -> Result<Vec<ChangePosition>, StoreError> {
        let start = messages::key(within.unwrap_or(ConversationId(0)), Seq::ZERO);
        let end = messages::key(within.unwrap_or(ConversationId(u64::MAX)), Seq::MAX);
        let mut names = names(ids);
        names.sort_unstable();
        names.dedup();
        let mut all = Vec::new();
        let mut rest = names.as_slice();
        // The `_id` of the last change of the first remaining message, if it has more.
        let mut resume: Option<String> = None;
        while !rest.is_empty() {
            let count = if resume.is_some() { 1 } else { rest.len().min(IDS_PER_QUERY) };
            let (asked, later) = rest.split_at(count);
            let after = resume.take().unwrap_or_else(|| start.clone());
            let mut filter = doc! {
                index.field(): { "$in": asked.to_vec() }, "_id": { "$gt": after, "$lte": &end },
            };
            filter.extend(condition.clone());
            let mut found = self.some(index, filter, 1, PORTION).await?;
            match found.last() {
                Some(last) if found.len() == PORTION as usize => {
                    let name = last.message.to_string();
                    rest = rest.split_at(asked.partition_point(|other| *other < name)).1;
                    resume = Some(messages::key(last.conversation, last.seq));
                }
                _ => rest = later,
            }
            all.append(&mut found);
        }
        Ok(all)
    }

    /// An edit that has lost its text has another kind, so no earlier one needs to be skipped.
    async fn edits_with_text(
        self,
        changes: &[ChangePosition],
    ) -> Result<Vec<ChangePosition>, StoreError> {
        let mut by_conversation: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for change in changes {
            by_conversation.entry(change.conversation).or_default().push(change.message);
        }
        let mut all = Vec::new();
        for (conversation, ids) in by_conversation {
            all.extend(self.of_kind(BodyKind::Edit, &ids, Some(conversation)).await?);
        }
        Ok(all)
    }

    /// Asks for all deletions at once, and for each last one only if there are more than messages.
    async fn last_deletions(
        self,
        changes: &[ChangePosition],
    ) -> Result<Vec<ChangePosition>, StoreError> {
        let mut all = Vec::new();
        let kind = int(BodyKind::Deletion.code().into());
        for changes in changes.chunks(IDS_PER_QUERY) {
            let ids = names(changes.iter().map(|change| &change.message));
            let end =
                changes.iter().map(|change| messages::key(change.conversation, change.seq)).max();
            let filter =
                doc! { "refers_to": { "$in": ids }, "kind": kind.clone(), "_id": { "$lt": end } };
            let most = u32::try_from(changes.len() + 1).unwrap_or(u32::MAX);
            let mut found = self.some(Index::Changes, filter, 1, most).await?;
            if found.len() <= changes.len() {
                all.append(&mut found);
                continue;
            }
            for &ChangePosition { message, conversation, seq } in changes {
                let filter = doc! {
                    "refers_to": message.to_string(), "kind": kind.clone(),
                    "_id": messages::keys(conversation, SeqRange::new(Seq::ZERO, seq.previous())),
                };
                all.extend(self.some(Index::Changes, filter, -1, 1).await?);
            }
        }
        Ok(all)
    }

    async fn messages(self, ids: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError> {
        let fields = doc! { "_id": 0, "id": 1, "conversation": 1, "seq": 1 };
        let mut all = Vec::new();
        let by_device = ids.chunk_by(|a, b| (a.device, a.group) == (b.device, b.group));
        for of_device in Vec::from_iter(by_device) {
            for ids in of_device.chunks(IDS_PER_QUERY) {
                let Some(first) = ids.first() else { continue };
                let numbers: Vec<u64> = ids.iter().map(|id| id.number).collect();
                let filter = self.valid.only(doc! {
                    "device": first.device.to_string(), "group": int(first.group.into()),
                    "number": { "$in": ints(&numbers) },
                });
                let order = doc! { "device": 1, "group": 1, "number": 1 };
                let found = self.db.some(MESSAGES, &filter, Some(&order), &fields, PORTION).await?;
                for document in &found {
                    all.push(position_of(document, "id")?);
                }
            }
        }
        Ok(all)
    }

    /// The exports of messages for rooms of other clusters. A message has at most one.
    pub(super) async fn written(
        self,
        ids: &[MessageId],
    ) -> Result<Vec<ChangePosition>, StoreError> {
        let mut all = Vec::new();
        // Most clusters have no exports, and need not send many IDs to learn that.
        let any = doc! {};
        let id = doc! { "_id": 1 };
        if ids.len() > IDS_PER_QUERY && self.db.some(EXPORTS, &any, None, &id, 1).await?.is_empty()
        {
            return Ok(all);
        }
        for ids in ids.chunks(IDS_PER_QUERY) {
            let filter = self.valid.only(doc! { WRITTEN_IDS: { "$in": names(ids) } });
            let fields = doc! {
                "entry": 1, "link": 1, "position": 1, "first": 1,
                WRITTEN_IDS: { "$setIntersection": [format!("${WRITTEN_IDS}"), names(ids)] },
            };
            for document in &self.db.some(EXPORTS, &filter, None, &fields, PORTION).await? {
                let export = exports::position_of(document)?;
                let conversation = export.conversation();
                let seq = Seq(export.position);
                let messages = exports::written(document);
                all.extend(messages.map(|message| ChangePosition { message, conversation, seq }));
            }
        }
        Ok(all)
    }

    /// See [`rustchat_store::HistoryStore::outlines`].
    pub(super) async fn outlines(
        self,
        positions: &[HistoryPosition],
    ) -> Result<Vec<Bytes>, StoreError> {
        let order = doc! { "_id": 1 };
        let fields = doc! { "text": 0, "data": 0, "note": 0, CHUNK: 0 };
        let mut all = Vec::new();
        for positions in positions.chunks(IDS_PER_QUERY) {
            let keys: Vec<_> =
                positions.iter().map(|at| messages::key(at.conversation, at.seq)).collect();
            let filter = self.valid.only(doc! { "_id": { "$in": keys } });
            let found = self.db.some(MESSAGES, &filter, Some(&order), &fields, PORTION).await?;
            for mut document in found {
                // No body is empty.
                document.insert("text", "-");
                let entry = messages::position_of(&document)?.entry;
                all.push(stored::encode_runs(&[messages::alone(&document)?], entry));
            }
        }
        Ok(all)
    }
}
