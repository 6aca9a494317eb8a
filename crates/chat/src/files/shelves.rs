//! The rows of files, and what is derived from them.

use super::{FileInfo, UploadId};
use crate::ids::{ConversationId, DeviceId, MessageId, Seq, SeqRange, UserId};
use crate::indexes::Step;
use crate::limits::FILE_CHUNK;
use std::collections::{BTreeMap, BTreeSet};

/// A place for one file at a time. A row is never removed, since it tells every server which chunks
/// to drop. So there are as many as there ever were files at once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shelf {
    /// Of the history with its chunks; see [`ConversationId::of_shelf`].
    pub id: ConversationId,
    /// Seq of the last chunk.
    pub last_seq: Seq,
    /// The chunks up to this seq were those of earlier files.
    pub removed_upto: Seq,
    pub file: Option<Box<StoredFile>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredFile {
    pub user: UserId,
    pub device: DeviceId,
    pub upload: UploadId,
    pub info: FileInfo,
    /// Log time of its message, or else of the upload's last step, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// `None` while the upload is open.
    pub message: Option<MessageId>,
    /// The message's conversation and seq; 0 until it has them.
    pub conversation: ConversationId,
    pub seq: Seq,
}

impl Shelf {
    /// Bytes of the file that are stored.
    pub fn stored(&self) -> u64 {
        let bytes = self.last_seq.since(self.removed_upto).saturating_mul(FILE_CHUNK);
        self.file.as_ref().map_or(0, |file| bytes.min(file.info.size))
    }

    /// The seqs of the stored chunks that have these bytes of the file.
    pub fn chunks(&self, offset: u64, length: u64) -> SeqRange {
        let seq = |chunks| self.removed_upto.saturating_add(chunks);
        let end = offset.saturating_add(length).div_ceil(FILE_CHUNK);
        SeqRange::new(seq(offset / FILE_CHUNK + 1), seq(end).min(self.last_seq))
    }

    /// Removes the file.
    pub fn clear(&mut self) {
        self.removed_upto = self.last_seq;
        self.file = None;
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Shelves {
    pub rows: BTreeMap<ConversationId, Shelf>,
    pub(super) free: BTreeSet<ConversationId>,
    /// The files without a message.
    pub(super) uploads: BTreeMap<(DeviceId, UploadId), ConversationId>,
    pub(super) by_message: BTreeMap<MessageId, ConversationId>,
    /// Sizes of all files, with the bytes that are still to come.
    pub(super) bytes: u64,
    /// The same for each user who has any.
    pub user_bytes: BTreeMap<UserId, u64>,
    /// Bytes that are still to come.
    pub(super) awaited: u64,
    /// Chunks that were ever removed.
    pub removed: u64,
}

impl Shelves {
    /// Adds or replaces a row.
    pub(crate) fn put(&mut self, shelf: Shelf) {
        if let Some(before) = self.rows.remove(&shelf.id) {
            self.index(&before, Step::Remove);
        }
        self.index(&shelf, Step::Add);
        self.rows.insert(shelf.id, shelf);
    }

    fn index(&mut self, shelf: &Shelf, step: Step) {
        step.sum(&mut self.removed, shelf.removed_upto.0);
        let Some(file) = &shelf.file else { return step.set(&mut self.free, shelf.id) };
        match file.message {
            Some(message) => step.map(&mut self.by_message, message, shelf.id),
            None => step.map(&mut self.uploads, (file.device, file.upload), shelf.id),
        }
        step.sum(&mut self.bytes, file.info.size);
        step.sum(&mut self.awaited, file.info.size - shelf.stored());
        let own = self.user_bytes.entry(file.user).or_default();
        step.sum(own, file.info.size);
        if *own == 0 {
            self.user_bytes.remove(&file.user);
        }
    }

    pub(super) fn upload(&self, device: DeviceId, upload: UploadId) -> Option<&Shelf> {
        self.rows.get(self.uploads.get(&(device, upload))?)
    }

    pub(super) fn uploads_of(&self, device: DeviceId) -> impl Iterator<Item = &Shelf> {
        let all = (device, UploadId([0; 16]))..=(device, UploadId([u8::MAX; 16]));
        self.uploads.range(all).filter_map(|(_, id)| self.rows.get(id))
    }

    pub(super) fn count(&self) -> usize {
        self.rows.len() - self.free.len()
    }
}
