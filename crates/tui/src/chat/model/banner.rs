//! Remembers which urgent messages the user has seen, so that a response never hits another one.

use super::conversation::ChatKey;
use rustchat_chat::ids::MessageId;

/// Time to notice that the banner shows another message, in milliseconds.
const NOTICE_MS: u64 = 1_500;
/// For this long, a response may still be meant for a message that has left the banner.
const LINGER_MS: u64 = 10_000;

#[derive(Debug, Default)]
pub(crate) struct Banner {
    /// The messages that paged the user when the screen was last drawn. It showed the first.
    paging: Vec<MessageId>,
    /// The message that last left the banner, and when.
    previous: Option<(MessageId, u64)>,
    /// When the first message appeared, if it took the place of another.
    replaced_ms: Option<u64>,
    seen: Seen,
}

/// The messages that paged the user when they began their input.
#[derive(Debug, Default)]
struct Seen {
    chat: Option<ChatKey>,
    messages: Vec<MessageId>,
    from_ms: u64,
}

impl Banner {
    pub(crate) fn show(&mut self, paging: Vec<MessageId>, now_ms: u64) {
        if paging.first() != self.paging.first() {
            self.previous = self.paging.first().map(|id| (*id, now_ms)).or(self.previous);
            self.replaced_ms = self.just_left(now_ms).map(|_| now_ms);
        }
        self.paging = paging;
    }

    pub(crate) fn just_left(&self, now_ms: u64) -> Option<MessageId> {
        let (message, left_ms) = self.previous?;
        (now_ms < left_ms + LINGER_MS).then_some(message)
    }

    /// Records what the user had seen when they began to type in this conversation.
    pub(crate) fn begin_input(&mut self, chat: Option<ChatKey>, begun_ms: u64) {
        let is_noticed = self.replaced_ms.is_none_or(|at_ms| at_ms + NOTICE_MS <= begun_ms);
        let messages = if is_noticed { self.paging.clone() } else { Vec::new() };
        self.seen = Seen { chat, messages, from_ms: 0 };
    }

    pub(crate) const fn input_chat(&self) -> Option<ChatKey> {
        self.seen.chat
    }

    /// The user was told of the change. An Enter that follows at once is no sign of having read it.
    pub(crate) fn on_pointed_out(&mut self, now_ms: u64) {
        self.seen.messages.clone_from(&self.paging);
        self.seen.from_ms = now_ms + NOTICE_MS / 2;
    }

    pub(super) fn seen(&self, now_ms: u64) -> &[MessageId] {
        if now_ms < self.seen.from_ms { &[] } else { &self.seen.messages }
    }
}
