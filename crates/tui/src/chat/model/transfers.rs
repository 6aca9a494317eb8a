//! The files that are being uploaded, saved, or loaded for the viewer.

use rustchat_chat::ids::MessageId;
use rustchat_client_core::{LocalId, WaitingFile};
use std::collections::BTreeMap;

/// Files that are saved at the same time.
const DOWNLOADS: usize = 4;

/// The progress of an upload or a download, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    pub done: u64,
    pub size: u64,
}

impl Progress {
    /// The finished part of `whole`, rounded down.
    pub(crate) fn of(self, whole: u64) -> u64 {
        self.done.saturating_mul(whole).checked_div(self.size).unwrap_or(0).min(whole)
    }
}

/// The file that a message names. Only a server knows whether it exists, and its true name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NamedFile {
    pub message: MessageId,
    /// Untrusted text.
    pub name: String,
}

/// A file that is being saved.
#[derive(Clone, Debug)]
pub(crate) struct Download {
    pub name: String,
    pub progress: Progress,
}

#[derive(Debug, Default)]
pub(crate) struct Transfers {
    /// The unsent messages that have a file.
    uploads: BTreeMap<LocalId, WaitingFile>,
    last_upload_id: u64,
    downloads: BTreeMap<MessageId, Download>,
    loading_for_viewer: Option<MessageId>,
}

impl Transfers {
    pub(crate) fn upload(&self, id: LocalId) -> Option<&WaitingFile> {
        self.uploads.get(&id)
    }

    pub(crate) fn set_uploads(&mut self, all: Vec<WaitingFile>) {
        self.uploads = all.into_iter().map(|file| (file.id, file)).collect();
    }

    pub(crate) const fn next_upload_id(&mut self) -> u64 {
        self.last_upload_id += 1;
        self.last_upload_id
    }

    pub(crate) fn downloads(&self) -> impl Iterator<Item = &Download> {
        self.downloads.values()
    }

    pub(crate) fn begin_download(&mut self, file: NamedFile, is_ready: bool) -> Result<(), String> {
        let NamedFile { message, name } = file;
        if self.downloads.contains_key(&message) {
            return Err(format!("{name} is being saved already"));
        }
        if self.downloads.len() >= DOWNLOADS {
            return Err(format!("{DOWNLOADS} files are being saved: wait for one of them"));
        }
        if !is_ready {
            return Err(format!("No server answers now, so {name} cannot be saved"));
        }
        self.downloads.insert(message, Download { name, progress: Progress::default() });
        Ok(())
    }

    pub(crate) fn on_progress(&mut self, message: MessageId, progress: Progress) {
        self.downloads.entry(message).and_modify(|download| download.progress = progress);
    }

    pub(crate) fn end_download(&mut self, message: MessageId) -> Option<Download> {
        self.downloads.remove(&message)
    }

    /// Returns whether that is a change.
    pub(crate) fn load_for_viewer(&mut self, message: Option<MessageId>) -> bool {
        std::mem::replace(&mut self.loading_for_viewer, message) != message
    }
}
