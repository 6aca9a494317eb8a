//! The state of the input that belongs to no conversation.

use super::chats::Chats;
use super::conversation::ChatKey;
use super::conversation::draft::Intent;
use super::list::{ListedMessage, QueuedMessage};
use crate::editor::Editor;

/// The draft that a command replaced in plain mode.
#[derive(Debug)]
struct SetAside {
    chat: Option<ChatKey>,
    draft: String,
    intent: Option<Intent>,
}

#[derive(Debug, Default)]
pub(crate) struct InputState {
    /// The input while no conversation is open.
    pub home: Editor,
    /// The text cut last, from any conversation.
    pub cut: String,
    /// The messages that `/queue` listed last. Their numbers stay valid while others are sent.
    pub queue_listed: Vec<QueuedMessage>,
    /// The entries of the last list of mentions, which `/dismiss` counts.
    pub mentions_listed: Vec<ListedMessage>,
    aside: Option<SetAside>,
}

impl InputState {
    /// Restores the draft that a command replaced, once the input is empty.
    pub(crate) fn restore_draft(&mut self, chats: &mut Chats) {
        let Some(SetAside { chat: key, draft, intent }) = self.aside.take() else { return };
        match chats.iter_mut().find(|chat| Some(chat.key) == key) {
            Some(chat) if chat.draft.editor.is_empty() && chat.draft.intent.is_none() => {
                chat.draft.editor.set(&draft);
                chat.draft.intent = intent;
            }
            None if self.home.is_empty() => self.home.set(&draft),
            _ => self.aside = Some(SetAside { chat: key, draft, intent }),
        }
    }

    pub(crate) fn set_aside(&mut self, draft: String, chats: &mut Chats) {
        let intent = chats.current_mut().and_then(|chat| chat.draft.intent.take());
        self.aside = Some(SetAside { chat: chats.open_key(), draft, intent });
    }
}
