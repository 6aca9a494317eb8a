//! Accepts files, a chunk at a time. The state knows how far each upload is, so it can continue on
//! any server.

use super::{FileCommand, FileRefusal, Shelf, StoredFile, Upload, UploadId};
use crate::changes::Changes;
use crate::command::SessionRef;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, SYSTEM_GROUP, Seq, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind, Run};
use crate::refusal::Refusal;
use crate::rows::{Device, SentIndex};
use crate::space::counted_bytes;
use crate::state::State;
use bytes::Bytes;
use std::cmp::Reverse;

/// The space that removing some open uploads would free.
#[derive(Clone, Copy, Default)]
struct Freed {
    files: usize,
    bytes: u64,
    /// Of the user who begins an upload.
    own_bytes: u64,
    awaited: u64,
}

impl State {
    pub(crate) fn change_files(&mut self, changes: &mut Changes, command: &FileCommand) {
        match command {
            FileCommand::Begin(upload) => self.begin_upload(changes, upload),
            FileCommand::Chunk { by, upload, offset, data } => {
                let next =
                    self.open_upload(*by, *upload).filter(|shelf| is_next(shelf, *offset, data));
                if let Some(id) = next.map(|shelf| shelf.id) {
                    self.add_chunk(changes, id, data);
                }
            }
            FileCommand::Cancel { by, upload } => {
                if let Some(id) = self.open_upload(*by, *upload).map(|shelf| shelf.id) {
                    self.edit_shelf(changes, id, Shelf::clear);
                }
            }
            FileCommand::Expire(shelves) => self.expire_files(changes, shelves),
        }
    }

    /// The stored bytes of an upload; `None` unless it is open.
    pub fn uploaded(&self, device: DeviceId, upload: UploadId) -> Option<u64> {
        self.shelves.upload(device, upload).map(Shelf::stored)
    }

    /// The result of beginning an upload, derived from the state: its stored bytes. `None` while
    /// the command can still be applied.
    pub fn upload_outcome(&self, upload: &Upload) -> Option<Result<u64, FileRefusal>> {
        let Some(shelf) = self.open_upload(upload.by, upload.id) else {
            return self.check_upload(upload, Freed::default()).err().map(Err);
        };
        let is_same = shelf.file.as_ref().is_some_and(|file| file.info == upload.info);
        Some(if is_same { Ok(shelf.stored()) } else { Err(Refusal::Protocol.into()) })
    }

    /// The number of files and open uploads, and their sizes.
    pub fn file_usage(&self) -> (usize, u64) {
        (self.shelves.count(), self.shelves.bytes)
    }

    /// Bytes that the open uploads have yet to send.
    pub const fn awaited_file_bytes(&self) -> u64 {
        self.shelves.awaited
    }

    /// The open uploads that must end before a new one fits, the idlest ones; `None` if that would
    /// not help. The disks have space for `most_awaited` further bytes of the others.
    pub fn uploads_in_the_way(
        &self,
        upload: &Upload,
        most_awaited: u64,
    ) -> Option<Vec<&StoredFile>> {
        let user = self.uploader(upload.by)?.user;
        let shelves = self.shelves.uploads.values().filter_map(|id| self.shelf(*id));
        let mut open: Vec<_> =
            shelves.filter_map(|shelf| Some((shelf.file.as_deref()?, shelf.stored()))).collect();
        open.sort_by_key(|(file, _)| Reverse(file.at_ms));
        let mut freed = Freed::default();
        let mut chosen = Vec::new();
        loop {
            let at = match self.check_upload(upload, freed) {
                Ok(_) if self.shelves.awaited - freed.awaited <= most_awaited => {
                    return Some(chosen);
                }
                Ok(_) => open.iter().rposition(|(file, stored)| *stored < file.info.size),
                Err(FileRefusal::OverQuota { .. }) => {
                    open.iter().rposition(|(file, _)| file.user == user)
                }
                Err(FileRefusal::ClusterFull { .. } | FileRefusal::TooMany) => {
                    open.len().checked_sub(1)
                }
                Err(_) => None,
            };
            let (file, stored) = open.remove(at?);
            freed.files += 1;
            freed.bytes += file.info.size;
            freed.own_bytes += if file.user == user { file.info.size } else { 0 };
            freed.awaited += file.info.size - stored;
            chosen.push(file);
        }
    }

    fn uploader(&self, by: SessionRef) -> Option<&Device> {
        let row = &self.device(by.device)?.row;
        (!row.revoked && row.epoch == by.epoch).then_some(row)
    }

    fn open_upload(&self, by: SessionRef, upload: UploadId) -> Option<&Shelf> {
        self.shelves.upload(self.uploader(by)?.id, upload)
    }

    /// Returns the sender.
    fn check_upload(&self, upload: &Upload, freed: Freed) -> Result<UserId, FileRefusal> {
        self.require(Feature::Files)?;
        let device = self.uploader(upload.by).ok_or(Refusal::UnknownDevice)?;
        let user = device.user;
        let quota = match device.hook() {
            // Like their texts, the files of webhooks have no quota.
            Some(room) => self.may_hook(user, room).map(|()| None)?,
            None => self.may_send(user, upload.to).map(|()| self.quota_of(user))?,
        };
        let size = upload.info.size;
        let limits = self.meta.space.files;
        let text = Body::text(upload.info.text_with(""));
        let used = (self.bytes_of(user) - freed.own_bytes).saturating_add(counted_bytes(&text));
        let exceeded = quota.filter(|quota| size > quota.saturating_sub(used));
        if !upload.info.is_valid() {
            Err(FileRefusal::Invalid)
        } else if size > limits.largest() {
            Err(FileRefusal::TooLarge { limit: limits.largest() })
        } else if let Some(limit) = exceeded {
            Err(FileRefusal::OverQuota { limit })
        } else if size > limits.total().saturating_sub(self.shelves.bytes - freed.bytes) {
            Err(FileRefusal::ClusterFull { limit: limits.total() })
        } else if self.shelves.count() - freed.files >= limits::FILES {
            Err(FileRefusal::TooMany)
        } else {
            Ok(user)
        }
    }

    fn begin_upload(&mut self, changes: &mut Changes, upload: &Upload) {
        let device = upload.by.device;
        let checked = self.check_upload(upload, Freed::default());
        let (None, Ok(user)) = (self.uploaded(device, upload.id), checked) else {
            return;
        };
        // A device that has lost its files must not wait until their uploads expire.
        let open = || self.shelves.uploads_of(device);
        let idlest = open().min_by_key(|shelf| shelf.file.as_ref().map(|file| file.at_ms));
        if let Some(id) = idlest.map(|shelf| shelf.id)
            && open().count() >= limits::DEVICE_UPLOADS
        {
            self.edit_shelf(changes, id, Shelf::clear);
        }
        let new = ConversationId::of_shelf(self.shelves.rows.len() as u64 + 1);
        let id = self.shelves.free.first().copied().unwrap_or(new);
        let file = StoredFile {
            user,
            device,
            upload: upload.id,
            info: upload.info.clone(),
            at_ms: self.meta.last_at_ms,
            message: None,
            conversation: ConversationId::default(),
            seq: Seq::ZERO,
        };
        self.edit_shelf(changes, id, |shelf| shelf.file = Some(Box::new(file)));
    }

    fn add_chunk(&mut self, changes: &mut Changes, id: ConversationId, data: &Bytes) {
        let at_ms = self.meta.last_at_ms;
        let seq = self.last_seq(id).unwrap_or_default().next();
        self.edit_shelf(changes, id, |shelf| {
            shelf.last_seq = seq;
            shelf.file.iter_mut().for_each(|file| file.at_ms = at_ms);
        });
        // Like a note, it is from no device.
        let run = Run {
            conversation: id,
            first_seq: seq,
            at_ms,
            sender: UserId { cluster: self.meta.cluster, number: 0 },
            sender_name: String::new(),
            origin: self.meta.cluster,
            device: self.note_device(id),
            group: SYSTEM_GROUP,
            first_number: seq.0,
            bodies: vec![Body::new(BodyKind::File, data.clone(), None)],
        };
        changes.index.push(SentIndex::of(&run));
        changes.runs.entry(id).or_default().push(run);
    }

    /// Changes a row, or an empty one with this ID.
    pub(super) fn edit_shelf(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        edit: impl FnOnce(&mut Shelf),
    ) {
        let mut shelf = self.shelf(id).cloned().unwrap_or(Shelf { id, ..Shelf::default() });
        edit(&mut shelf);
        self.shelves.put(shelf);
        changes.shelves.insert(id);
    }
}

fn is_next(shelf: &Shelf, offset: u64, data: &[u8]) -> bool {
    let left = shelf.file.as_ref().map_or(0, |file| file.info.size - shelf.stored());
    offset == shelf.stored() && left > 0 && data.len() as u64 == left.min(limits::FILE_CHUNK)
}
