//! Files on their way: attached to the input, being uploaded, or being downloaded.

use super::Model;
use super::conversation::Chat;
use super::message::{At, Message};
use super::parts::IntentKind;
use super::tray::{Attachment, LocalFile};
use rustchat_chat::files::FileLine;
use rustchat_chat::ids::MessageId;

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

impl Model {
    /// Whether a message of the open conversation names a file, or waits with one.
    pub(crate) fn has_file(&self, at: At) -> bool {
        match at {
            At::Committed(_) => self.current().is_some_and(|chat| chat.file_at(at).is_some()),
            At::Unsent(id) => self.uploads.contains_key(&id),
        }
    }
}

impl Chat {
    pub(crate) fn file_of(&self, message: &Message) -> Option<NamedFile> {
        let line = FileLine::of(self.text_of(message)?)?;
        Some(NamedFile { message: message.id, name: line.name.to_owned() })
    }

    /// `None` also for a file that is not sent yet.
    pub(crate) fn file_at(&self, at: At) -> Option<NamedFile> {
        let At::Committed(seq) = at else { return None };
        self.file_of(self.messages.get(&seq)?)
    }

    /// The last line of a message that is being edited, if it names a file.
    pub(crate) fn edited_file_line(&self) -> Option<&str> {
        let intent = self.intent.as_ref().filter(|intent| intent.kind == IntentKind::Edit)?;
        let seq = self.seq_of(intent.message)?;
        Some(FileLine::of(self.text_of(self.known(seq)?)?)?.line)
    }

    /// The files that Enter sends: none while the input holds an edit or a reaction.
    pub(crate) fn attached(&self) -> Vec<LocalFile> {
        if self.is_changing() {
            return Vec::new();
        }
        self.tray.attached.iter().flat_map(|it| it.files.clone()).collect()
    }

    pub(crate) fn has_draft(&self) -> bool {
        !self.editor.is_empty() || !self.tray.is_empty()
    }

    /// Removes the last attachment. Returns false if there was none.
    pub(crate) fn detach(&mut self) -> bool {
        if self.is_changing() {
            return false;
        }
        let Some(Attachment { replaced, caption, .. }) = self.tray.attached.pop() else {
            return false;
        };
        match self.editor.text() {
            _ if replaced.is_empty() => {}
            text if text == caption => self.editor.set_pasted(&replaced),
            _ if caption.is_empty() => self.prepend_to_draft(&replaced),
            // The paths have no place in a caption that was changed.
            _ => {}
        }
        true
    }
}

/// A text without the line that names its file.
pub(crate) fn caption(text: &str) -> &str {
    FileLine::of(text).map_or(text, |file| file.caption)
}
