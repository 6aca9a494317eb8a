//! The input of a conversation: its text and files, and the reply, edit or reaction that it holds.

use super::message::At;
use super::tray::{AttachedFiles, LocalFile, Tray};
use crate::editor::{Editor, escaped, unescaped};
use rustchat_chat::ids::{MessageId, Seq};

/// How the text in the input is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IntentKind {
    Reply,
    Edit,
    React,
}

/// A reply, an edit or a reaction that is being written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Intent {
    pub kind: IntentKind,
    pub message: MessageId,
    /// The draft that an edit or a reaction has replaced in the input.
    pub draft: String,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Draft {
    pub editor: Editor,
    /// Set while the input holds a reply, an edit or a reaction.
    pub intent: Option<Intent>,
    pub tray: Tray,
    /// While the input holds a command: the message that was selected when it was begun.
    pub selected_before: Option<At>,
    /// While the input holds a command: the last message when it was begun. Later messages of
    /// others are not its targets.
    pub targets_upto: Option<Seq>,
}

impl Draft {
    /// Starts a reply, an edit or a reaction. `text` replaces the input, except for a reply.
    pub(crate) fn intend(&mut self, kind: IntentKind, message: MessageId, text: &str) {
        self.forget_intent();
        let mut draft = String::new();
        if kind != IntentKind::Reply {
            draft = self.editor.as_typed();
            self.editor.set_pasted(text);
        }
        self.intent = Some(Intent { kind, message, draft });
    }

    /// Returns the input to writing an ordinary message. Returns false if there was no intent.
    pub(crate) fn forget_intent(&mut self) -> bool {
        let Some(intent) = self.intent.take() else { return false };
        if intent.kind != IntentKind::Reply {
            self.editor.set(&intent.draft);
        }
        true
    }

    /// Whether the input holds an edit or a reaction.
    pub(crate) fn is_changing(&self) -> bool {
        self.intent.as_ref().is_some_and(|intent| intent.kind != IntentKind::Reply)
    }

    /// Cancels an edit or a reaction in progress, but not a reply.
    pub(crate) fn cancel_change(&mut self) {
        if self.is_changing() {
            self.forget_intent();
        }
    }

    /// Prepends a returned text to the draft. An edit or a reaction in progress is unchanged, and
    /// the text appears once it ends.
    pub(crate) fn prepend(&mut self, text: &str) {
        match &mut self.intent {
            Some(intent) if intent.kind != IntentKind::Reply => {
                intent.draft = escaped(&above(text, unescaped(&intent.draft)));
            }
            _ => self.editor.set_pasted(&above(text, unescaped(&self.editor.as_typed()))),
        }
    }

    /// The draft, ignoring any edit or reaction in progress, and the message that it replies to.
    pub(crate) fn saved(&self) -> (String, Option<MessageId>) {
        match &self.intent {
            Some(Intent { kind: IntentKind::Reply, message, .. }) => {
                (self.editor.draft(), Some(*message))
            }
            Some(intent) => (intent.draft.clone(), None),
            None => (self.editor.draft(), None),
        }
    }

    /// Restores a saved draft as an answer to this message.
    pub(crate) fn restore_reply(&mut self, message: Option<MessageId>) {
        self.intent = message.map(|message| Intent {
            kind: IntentKind::Reply,
            message,
            draft: String::new(),
        });
    }

    /// The files that Enter sends: none while the input holds an edit or a reaction.
    pub(crate) fn attached(&self) -> Vec<LocalFile> {
        if self.is_changing() {
            return Vec::new();
        }
        self.tray.attached.iter().flat_map(|it| it.files.clone()).collect()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.editor.is_empty() && self.tray.is_empty()
    }

    /// Removes the last attachment. Returns false if there was none.
    pub(crate) fn detach(&mut self) -> bool {
        if self.is_changing() {
            return false;
        }
        let Some(AttachedFiles { replaced, caption, .. }) = self.tray.attached.pop() else {
            return false;
        };
        match self.editor.text() {
            _ if replaced.is_empty() => {}
            text if text == caption => self.editor.set_pasted(&replaced),
            _ if caption.is_empty() => self.prepend(&replaced),
            // The paths have no place in a caption that was changed.
            _ => {}
        }
        true
    }

    pub(crate) fn append(&mut self, other: Self) {
        self.tray.append(other.tray);
        if self.editor.is_empty() {
            self.editor = other.editor;
        } else if !other.editor.is_empty() {
            self.editor.set(&format!("{}\n{}", self.editor.text(), other.editor.text()));
        }
    }
}

/// A text, followed by the lines that were written already.
pub(crate) fn above(text: &str, written: &str) -> String {
    if written.is_empty() { text.to_owned() } else { format!("{text}\n{written}") }
}
