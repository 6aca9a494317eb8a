//! The part of a store that messages and exports are read from.

use super::damage::KnownDamage;
use super::record::Row;
use super::{StateStore, StoreError};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, DeviceId, Group, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::messages::Run;
use rustchat_chat::rows::SentIndex;
use rustchat_wire::history_filter::HistoryFilter;
use tokio::time::Instant;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HistoryPosition {
    pub conversation: ConversationId,
    pub seq: Seq,
}

/// The result of [`HistoryStore::find`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Matches {
    /// The messages that match, in order of seq, each as a run of its own.
    pub runs: Vec<Run>,
    /// All messages from this seq on were searched.
    pub from: Seq,
    /// No message before `from` was committed later than this time, in milliseconds of UNIX time.
    pub at_ms: u64,
}

/// The position of an edit or a deletion in the history. One that was written for a room of another
/// cluster is in the exports: then `conversation` represents that cluster, and `seq` is the
/// export's position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChangePosition {
    /// The message that is edited, deleted, or written for that room.
    pub message: MessageId,
    pub conversation: ConversationId,
    pub seq: Seq,
}

impl ChangePosition {
    pub const fn position(&self) -> HistoryPosition {
        HistoryPosition { conversation: self.conversation, seq: self.seq }
    }
}

/// A question for [`HistoryStore::look_up`]. The results have any order.
#[derive(Debug)]
pub enum Lookup {
    /// These messages.
    Messages(Vec<MessageId>),
    /// For each position, the later edits of its message in its conversation. Edits that have lost
    /// their text may be left out, and earlier ones that have not may be added.
    EditsAfter(Vec<ChangePosition>),
    /// For each position, the last earlier deletion of its message in its conversation. A few other
    /// deletions of these messages may be added.
    DeletionBefore(Vec<ChangePosition>),
    /// The exports of those messages that were written for rooms of other clusters.
    Written(Vec<MessageId>),
    /// The reactions to these messages. Those that were deleted may be left out.
    Reactions(Vec<MessageId>),
    /// The messages whose `Body::thread_parent` is one of these, or was before their deletion.
    Replies(Vec<MessageId>),
}

/// Reads the rows that grow with the number of messages, up to the checkpoint.
#[async_trait]
pub trait HistoryStore: StateStore {
    /// Returns the encoded history values (`Runs`) that contain some of `seqs`, in order, each
    /// with its first seq, until `max_bytes` are reached (at least one value). Values are never
    /// split: the first may begin before the range and the last may end after it. Seqs that the
    /// store does not hold are left out. A page may end early, so continue after its last seq.
    async fn history(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<(Seq, Bytes)>, StoreError>;

    /// Finds the matching messages and edits with these seqs. If the matches exceed `max_bytes`,
    /// only the newest part of the range is searched (at least one message). May block the calling
    /// thread while it reads: use one of low priority.
    async fn find(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
        max_bytes: usize,
    ) -> Result<Matches, StoreError>;

    /// Returns encoded exports to another cluster (`ExportsRow`), in order, each with its first
    /// position, until `max_bytes` are reached (at least one value). The first value contains
    /// position `from`, or is the last one before it if `from` does not exist yet.
    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError>;

    /// Finds the conversation and seq of the device's message `number`, if it was committed.
    async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, StoreError>;

    /// Finds the edits of these messages, in any order. For messages that were written for rooms of
    /// other clusters, also finds their exports.
    async fn edits(&self, messages: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError>;

    /// Finds the deletions of these messages, in any order. Fastest for consecutive messages.
    async fn deletions(&self, messages: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError>;

    /// Answers a question of a commit, with work that does not grow with what else refers to the
    /// messages.
    async fn look_up(&self, lookup: Lookup) -> Result<Vec<ChangePosition>, StoreError>;

    /// Returns history values with the messages at these ascending positions, to carry out
    /// deletions on. A store that can change a single message returns each as a value of its own,
    /// without its text.
    async fn outlines(&self, positions: &[HistoryPosition]) -> Result<Vec<Bytes>, StoreError>;

    /// The rows of `Exports` that the log entries with these indexes wrote.
    async fn exports_of(&self, entries: &[LogIndex]) -> Result<Vec<Row>, StoreError>;

    fn damage(&self) -> &KnownDamage;

    /// Stores [`HistoryStore::damage`]; durable on return. The caller holds the lock on old rows.
    async fn save_damage(&self) -> Result<(), StoreError>;

    /// When a write was last given up. It may still arrive, and bring back rows that were removed
    /// since; see [`Recheck`](crate::Recheck). `None` if the backend has no such writes.
    fn abandoned_write(&self) -> Option<Instant> {
        None
    }
}
