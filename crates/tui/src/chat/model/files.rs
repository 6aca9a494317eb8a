//! Finds the files of messages.

use super::transfers::NamedFile;
use super::{At, Chat, IntentKind, Message, Model};
use rustchat_chat::files::Attachment;

impl Model {
    /// Whether a message of the open conversation names a file, or waits with one.
    pub(crate) fn has_file(&self, at: At) -> bool {
        match at {
            At::Committed(_) => self.chats.current().is_some_and(|chat| chat.file_at(at).is_some()),
            At::Unsent(id) => self.transfers.upload(id).is_some(),
        }
    }
}

impl Chat {
    pub(crate) fn file_of(&self, message: &Message) -> Option<NamedFile> {
        let file = self.present_text(message)?.file()?;
        Some(NamedFile { message: message.id, name: file.name.clone() })
    }

    /// `None` also for a file that is not sent yet.
    pub(crate) fn file_at(&self, at: At) -> Option<NamedFile> {
        let At::Committed(seq) = at else { return None };
        self.file_of(self.messages.get(&seq)?)
    }

    /// The caption and the file of a message, also of an unsent one.
    pub(crate) fn attachment_at(&self, at: At) -> Option<(&str, &Attachment)> {
        let text = match at {
            At::Committed(seq) => self.present_text(self.messages.get(&seq)?)?,
            At::Unsent(id) => &self.own.pending.get(&id)?.text,
        };
        Some((text.caption(), text.file()?))
    }

    /// The file of the message that is being edited.
    pub(crate) fn edited_file(&self) -> Option<&Attachment> {
        let intent = self.draft.intent.as_ref().filter(|intent| intent.kind == IntentKind::Edit)?;
        self.present_text(self.messages.by_id(intent.message)?)?.file()
    }
}
