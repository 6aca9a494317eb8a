//! Written messages with a file. Such a message is its text, and is held until a majority has the
//! file. Only the body that gets its send number names the upload.
//!
//! How far an upload is, is not recorded: the cluster says that to each process.

use super::record::{Record, SpooledFile};
use super::{Outbox, RemovedFile};
use crate::FileError;
use crate::waiting::{LocalId, Recipient, WaitingFile, WaitingMessage, WaitingState};
use rustchat_chat::files::{FileRefusal, UploadId};
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use std::io;

impl Outbox {
    /// Adds a message with a file. It is on disk when this returns.
    pub(crate) fn write_file(
        &mut self,
        to: Recipient,
        body: Body,
        written_ms: u64,
        file: SpooledFile,
    ) -> io::Result<LocalId> {
        let id = LocalId(self.last_id + 1);
        let message = WaitingMessage { id, to, body, written_ms, state: WaitingState::Held };
        self.commit(vec![Record::File(message, file)], true).map(|()| id)
    }

    pub(crate) fn file(&self, id: LocalId) -> Option<&SpooledFile> {
        self.files.get(&id)
    }

    pub(crate) fn uploads(&self) -> impl Iterator<Item = UploadId> {
        self.files.values().map(|file| file.upload)
    }

    /// Whether the message has a file that the cluster does not have completely.
    pub(crate) fn needs_upload(&self, id: LocalId) -> bool {
        self.file(id).is_some_and(|file| file.stored < file.info.size)
    }

    pub(crate) fn waiting_files(&self) -> Vec<WaitingFile> {
        let describe = |(&id, file): (&LocalId, &SpooledFile)| {
            let message = self.written.get(&id)?;
            let (stored, failure) = match message.state {
                WaitingState::Held => (file.stored, None),
                WaitingState::Sent { .. } | WaitingState::Accepted { .. } => (file.info.size, None),
                WaitingState::Failed(Refusal::CopyLost) => (0, Some(FileError::CopyLost)),
                WaitingState::Failed(why) => (0, Some(file.refusal.unwrap_or(why.into()).into())),
            };
            Some(WaitingFile {
                id,
                to: message.to.clone(),
                info: file.info.clone(),
                stored,
                failure,
            })
        };
        self.files.iter().filter_map(describe).collect()
    }

    /// Records how many bytes of an upload the cluster has.
    pub(crate) fn record_stored(&mut self, id: LocalId, upload: UploadId, stored: u64) {
        match self.files.get_mut(&id) {
            Some(file) => file.stored = stored,
            // It was withdrawn while a part was on its way, which may have begun the upload again.
            None => self.removed_files.push(RemovedFile { upload, is_withdrawn: true }),
        }
    }

    /// Fails a held file.
    pub(crate) fn fail_file(&mut self, id: LocalId, why: FileRefusal) {
        if self.held.contains(&id) {
            self.note_states(vec![Record::FileRefused(id, why)]);
        }
    }

    /// Returns the files that have left the outbox since the last call.
    pub(crate) fn take_removed_files(&mut self) -> Vec<RemovedFile> {
        std::mem::take(&mut self.removed_files)
    }

    /// The body with which a written message is sent.
    pub(super) fn body_to_send(&self, id: LocalId) -> Option<Body> {
        let body = &self.written.get(&id)?.body;
        let Some(file) = self.file(id) else { return Some(body.clone()) };
        let text = String::from_utf8_lossy(body.data());
        let upload = Body::of_upload(file.upload, &text, body.refers_to);
        Some(upload.with_must_page(body.must_page).with_metadata(body.metadata().clone()))
    }

    pub(super) fn refuse_file(&mut self, id: LocalId, why: FileRefusal) {
        // The message's state has the nearest refusal of a text; the file keeps the exact one.
        let nearest = match why {
            FileRefusal::Other(refusal) => refusal,
            FileRefusal::Invalid | FileRefusal::TooLarge { .. } => Refusal::BodySize,
            _ => Refusal::OverQuota,
        };
        self.set(id, WaitingState::Failed(nearest));
        self.files.entry(id).and_modify(|file| file.refusal = Some(why));
    }
}
