//! Which messages can be selected, and in which order.

use super::{At, Chat, Message, Model, Selection};
use rustchat_chat::ids::Seq;
use rustchat_client_core::LocalId;

/// The position after the last message.
pub(crate) const END: At = At::Unsent(LocalId(u64::MAX));

impl Chat {
    /// The text of a message as it was written or edited; for a note, the topic that it has set.
    /// `None` for other changes of the room, and for changes of messages.
    pub(crate) fn text_at(&self, at: At) -> Option<&str> {
        match at {
            At::Committed(seq) => {
                let message = self.messages.get(&seq)?;
                self.text_of(message).or_else(|| self.topic_of(message))
            }
            At::Unsent(id) => self.own.pending.get(&id).map(|pending| &*pending.text),
        }
    }

    /// The selected message, if it is still there.
    pub(crate) fn selected(&self) -> Option<&Selection> {
        self.viewport.selection.as_ref().filter(|selection| self.text_at(selection.at).is_some())
    }

    /// All that can be selected, the newest first.
    pub(super) fn selectable(&self) -> impl Iterator<Item = At> {
        std::iter::successors(self.above(END), |at| self.above(*at))
    }

    /// The message or topic before this one.
    pub(crate) fn above(&self, at: At) -> Option<At> {
        let (end, unsent) = match at {
            At::Committed(seq) => (seq, None),
            At::Unsent(id) => (Seq::MAX, self.own.pending.range(..id).next_back()),
        };
        let is_text = |(_, message): &(&Seq, &Message)| is_selectable(message);
        let committed = || self.in_view(..end).rev().find(is_text);
        let unsent = unsent.map(|(id, _)| At::Unsent(*id));
        unsent.or_else(|| committed().map(|(seq, _)| At::Committed(*seq)))
    }

    pub(crate) fn below(&self, at: At) -> Option<At> {
        let (committed, first) = match at {
            At::Committed(seq) => {
                let mut later = self.in_view(seq.next()..);
                (later.find(|(_, message)| is_selectable(message)), LocalId(0))
            }
            At::Unsent(id) => (None, LocalId(id.0.saturating_add(1))),
        };
        let unsent = || self.own.pending.range(first..).next();
        let committed = committed.map(|(seq, _)| At::Committed(*seq));
        committed.or_else(|| unsent().map(|(id, _)| At::Unsent(*id)))
    }
}

fn is_selectable(message: &Message) -> bool {
    !message.is_quiet() || message.topic().is_some()
}

/// Goes back to writing.
pub(crate) fn end_selection(model: &mut Model) {
    if let Some(chat) = model.chats.current_mut() {
        chat.viewport.selection = None;
    }
}

impl Model {
    /// Whether a selected message has the focus instead of the input.
    pub(crate) fn is_selecting(&self) -> bool {
        self.chats.current().and_then(Chat::selected).is_some_and(|selection| selection.has_focus)
    }
}
