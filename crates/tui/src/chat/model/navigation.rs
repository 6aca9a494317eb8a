//! How the user gets to a conversation or a message.

use super::conversation::ChatKey;
use super::list::Entry;
use rustchat_chat::ids::{MessageId, Seq};

/// A message that is shown as soon as it is loaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Jump {
    pub chat: ChatKey,
    pub seq: Seq,
}

/// Scroll position of the list of conversations.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SidebarScroll {
    /// Index of the first row in view.
    pub top: usize,
    /// The conversation that was open when the user scrolled. Any other is kept in view.
    pub scrolled_in: Option<ChatKey>,
}

#[derive(Debug, Default)]
pub(crate) struct Navigation {
    pub sidebar: SidebarScroll,
    /// The message to go to once it is loaded.
    pub jump: Option<Jump>,
    /// The message of a link, while the servers look for it.
    pub followed: Option<MessageId>,
    /// The number of the request for a preview that opens when it is answered.
    awaited_preview: Option<u32>,
    /// How many previews were requested.
    previews: u32,
    /// Rooms for a user without conversations; `None` until they were requested.
    pub offers: Option<Vec<Entry>>,
    /// The chat chooses the open conversation until the first login or the first input.
    pub is_starting: bool,
}

impl Navigation {
    /// A late answer must not move the user away from what they have begun since.
    pub(crate) const fn cancel_jump(&mut self) {
        self.jump = None;
        self.followed = None;
        self.awaited_preview = None;
    }

    /// Returns the number of the request.
    pub(crate) const fn begin_preview(&mut self) -> u32 {
        self.previews = self.previews.wrapping_add(1);
        self.awaited_preview = Some(self.previews);
        self.previews
    }

    /// Returns whether the user still waits for this request.
    pub(crate) fn end_preview(&mut self, number: u32) -> bool {
        self.awaited_preview.take_if(|awaited| *awaited == number).is_some()
    }
}
