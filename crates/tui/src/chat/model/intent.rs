//! The reply, edit or reaction that a conversation's input holds, and the draft behind it.

use super::conversation::Chat;
use super::message::At;
use super::parts::{Intent, IntentKind};
use crate::editor::{escaped, unescaped};
use rustchat_chat::ids::{MessageId, UserId};

impl Chat {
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
    pub(crate) fn prepend_to_draft(&mut self, text: &str) {
        match &mut self.intent {
            Some(intent) if intent.kind != IntentKind::Reply => {
                intent.draft = escaped(&above(text, unescaped(&intent.draft)));
            }
            _ => self.editor.set_pasted(&above(text, unescaped(&self.editor.as_typed()))),
        }
    }

    /// The draft, ignoring any edit or reaction in progress, and the message that it replies to.
    pub(super) fn draft(&self) -> (String, Option<MessageId>) {
        match &self.intent {
            Some(Intent { kind: IntentKind::Reply, message, .. }) => {
                (self.editor.draft(), Some(*message))
            }
            Some(intent) => (intent.draft.clone(), None),
            None => (self.editor.draft(), None),
        }
    }

    /// Restores a saved draft as an answer to this message.
    pub(super) fn restore_reply(&mut self, message: Option<MessageId>) {
        let kind = IntentKind::Reply;
        let draft = String::new();
        self.intent = message.map(|message| Intent { kind, message, draft });
    }

    /// Whether `user` wrote the message at `at`.
    pub(super) fn is_by(&self, user: Option<UserId>, at: At) -> bool {
        match at {
            At::Committed(seq) => {
                self.messages.get(&seq).is_some_and(|message| Some(message.sender) == user)
            }
            At::Unsent(_) => true,
        }
    }
}

/// A text, followed by the lines that were written already.
pub(crate) fn above(text: &str, written: &str) -> String {
    if written.is_empty() { text.to_owned() } else { format!("{text}\n{written}") }
}
