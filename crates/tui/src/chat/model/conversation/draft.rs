//! The input of a conversation: its text and files, and the reply, edit or reaction that it holds.

use super::message::At;
use super::tray::{AttachedFiles, LocalFile, Tray};
use crate::editor::{Editor, escaped, unescaped};
use rustchat_chat::ids::{MessageId, Seq};

/// How the text in the input is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IntentKind {
    Reply,
    /// A reply in a thread that is not open. It quotes nothing.
    Thread,
    Edit,
    React,
}

impl IntentKind {
    /// Whether the text changes a message, instead of being a new one.
    pub(crate) const fn is_change(self) -> bool {
        matches!(self, Self::Edit | Self::React)
    }
}

/// The target of a reply: a quoted message or a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answered {
    Quote(MessageId),
    /// The root of a thread.
    Thread(MessageId),
}

impl Answered {
    /// From the fields of a file of saved drafts.
    pub(crate) fn parse(id: &str, is_unquoted: bool) -> Option<Self> {
        MessageId::parse(id).map(if is_unquoted { Self::Thread } else { Self::Quote })
    }

    /// The inverse of [`Answered::parse`].
    pub(crate) fn fields(answered: Option<Self>) -> (String, bool) {
        match answered {
            Some(Self::Quote(id)) => (id.to_string(), false),
            Some(Self::Thread(id)) => (id.to_string(), true),
            None => (String::new(), false),
        }
    }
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
        if kind.is_change() {
            draft = self.editor.as_typed();
            self.editor.set_pasted(text);
        }
        self.intent = Some(Intent { kind, message, draft });
    }

    /// Returns the input to writing an ordinary message. Returns false if there was no intent.
    pub(crate) fn forget_intent(&mut self) -> bool {
        let Some(intent) = self.intent.take() else { return false };
        if intent.kind.is_change() {
            self.editor.set(&intent.draft);
        }
        true
    }

    /// Whether the input holds an edit or a reaction.
    pub(crate) fn is_changing(&self) -> bool {
        self.intent.as_ref().is_some_and(|intent| intent.kind.is_change())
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
            Some(intent) if intent.kind.is_change() => {
                intent.draft = escaped(&above(text, unescaped(&intent.draft)));
            }
            _ => self.editor.set_pasted(&above(text, unescaped(&self.editor.as_typed()))),
        }
    }

    /// The draft, ignoring any edit or reaction in progress, and the message that it replies to.
    pub(crate) fn saved(&self) -> (String, Option<Answered>) {
        match &self.intent {
            Some(intent) if intent.kind.is_change() => (intent.draft.clone(), None),
            _ => (self.editor.draft(), self.answered()),
        }
    }

    /// The target of the reply in progress.
    pub(crate) fn answered(&self) -> Option<Answered> {
        let intent = self.intent.as_ref()?;
        match intent.kind {
            IntentKind::Reply => Some(Answered::Quote(intent.message)),
            IntentKind::Thread => Some(Answered::Thread(intent.message)),
            IntentKind::Edit | IntentKind::React => None,
        }
    }

    /// Makes the draft a reply again.
    pub(crate) fn restore_reply(&mut self, answered: Option<Answered>) {
        match answered {
            Some(Answered::Quote(message)) => self.intend(IntentKind::Reply, message, ""),
            Some(Answered::Thread(root)) => self.intend(IntentKind::Thread, root, ""),
            None => {}
        }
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
