//! How far the user has read a conversation, and which messages they have marked as unread.

use super::viewport::Scroll;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::rows::UnreadMark;
use serde::{Deserialize, Serialize};

/// A mark that no server has taken is sent again after this time, in milliseconds.
const SEND_AGAIN_MS: u64 = 30_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct ReadState {
    /// The user has read up to this sequence number.
    pub upto: Seq,
    /// Messages above `upto` that do not count as unread: own and deleted ones, notes and changes.
    pub(super) quiet: u64,
    pub line: Option<UnreadLine>,
    pub mark: MarkSync,
}

/// The line `── n new ──`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UnreadLine {
    /// The message below it.
    pub first: Seq,
    pub count: u64,
}

impl UnreadLine {
    /// The position that shows the line, below one row of what was read.
    pub(crate) const fn scroll(self) -> Scroll {
        Scroll::At { seq: self.first, line: -2 }
    }
}

/// Messages that count as unread again. Read markers never move back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnreadAgain {
    /// Sequence number of the first one.
    pub first: Seq,
    pub count: u64,
}

/// An [`UnreadAgain`], and whether the servers have it. Times are Unix time in milliseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct MarkSync {
    again: UnreadAgain,
    /// It was changed here, and is to be sent from this time on.
    due_ms: Option<u64>,
    is_sending: bool,
    /// When it arrived from another device.
    received_ms: Option<u64>,
}

impl MarkSync {
    pub(crate) const fn get(&self) -> UnreadAgain {
        self.again
    }

    /// The mark, while no server has it.
    pub(crate) fn unsent(&self) -> Option<UnreadAgain> {
        (self.due_ms.is_some() || self.is_sending).then_some(self.again)
    }

    /// Marks messages as unread, or removes the mark, on all devices.
    pub(crate) fn set(&mut self, again: UnreadAgain) {
        if self.again != again {
            *self = Self { again, due_ms: Some(0), received_ms: None, ..*self };
        }
    }

    /// An unsent mark is newer than the server's, and stays.
    pub(super) fn on_reported(&mut self, again: UnreadAgain, now_ms: u64) {
        if self.unsent().is_none() && self.again != again {
            self.again = again;
            self.received_ms = Some(now_ms);
        }
    }

    /// A mark from another device needs a later key, or a screen that was left open would undo it.
    pub(crate) fn ends_when_seen(&self, key_at_ms: u64) -> bool {
        self.again.count > 0 && self.received_ms.is_none_or(|received_ms| received_ms < key_at_ms)
    }

    /// The mark to send now. Only one is on its way at a time, so that they stay in order.
    pub(crate) fn send(&mut self, conversation: ConversationId, now_ms: u64) -> Option<UnreadMark> {
        if self.is_sending {
            return None;
        }
        self.due_ms.take_if(|due_ms| *due_ms <= now_ms)?;
        self.is_sending = true;
        Some(UnreadMark { conversation, first: self.again.first, count: self.again.count })
    }

    /// Ends the request for a mark. Unless it is settled, it is sent again later.
    pub(crate) fn on_answered(&mut self, is_settled: bool, now_ms: u64) {
        self.is_sending = false;
        if !is_settled {
            self.due_ms.get_or_insert(now_ms + SEND_AGAIN_MS);
        }
    }
}
