//! Whether the user is at the screen, and what was done to get their attention.

use super::overlay::Layer;
use super::{ChatKey, Model};

/// The end of a conversation counts as read after being visible for this long.
const SEEN_MS: u64 = 1_500;
/// The user counts as present for this long after a key. A terminal keeps its focus when they walk
/// away.
const PRESENT_MS: u64 = 60_000;

impl Model {
    /// Whether somebody is at the screen.
    pub(crate) fn watched(&self) -> bool {
        self.activity.focus != Some(false)
            && self.now_ms.saturating_sub(self.activity.present_at_ms()) < PRESENT_MS
    }

    /// Whether something hides the open conversation's timeline.
    pub(crate) fn is_covered(&self) -> bool {
        self.overlays.has(Layer::FullScreen)
            || self.overlays.has(Layer::Search)
            || self.current().is_some_and(|chat| chat.thread.is_some())
            || self.is_composing
    }

    /// Whether the end of this conversation counts as read: it has been in view for long enough, or
    /// a key was pressed there. Cases: `tests/shared/read.json`.
    pub(crate) fn has_seen(&self, key: ChatKey) -> bool {
        let is_long = |since_ms: u64| self.now_ms.saturating_sub(since_ms) >= SEEN_MS;
        self.activity.viewing.is_some_and(|it| it.chat == key && is_long(it.since_ms))
            && self.watched()
            && !self.is_covered()
    }
}

#[derive(Debug)]
pub(crate) struct Activity {
    /// Whether the terminal has focus; `None` if it never reported that.
    pub focus: Option<bool>,
    /// When it last got the focus.
    pub focus_at_ms: u64,
    pub key_at_ms: u64,
    /// Until when a second Ctrl+C quits.
    pub quit_until_ms: u64,
    pub viewing: Option<Viewing>,
    /// A key was pressed in the open conversation since the last `settle`.
    pub touched: bool,
}

impl Activity {
    pub(super) const fn new(now_ms: u64) -> Self {
        Self {
            focus: None,
            focus_at_ms: 0,
            // Starting the program counts as a key press.
            key_at_ms: now_ms,
            quit_until_ms: 0,
            viewing: None,
            touched: false,
        }
    }

    /// When the user last did something at the terminal.
    pub(crate) fn present_at_ms(&self) -> u64 {
        self.key_at_ms.max(self.focus_at_ms)
    }
}

/// The conversation whose end is in view.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Viewing {
    pub chat: ChatKey,
    pub since_ms: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Notifier {
    /// The title set on the terminal; empty if its original title is shown.
    pub terminal_title: String,
    /// Since when a notification is pending.
    pub pending_since_ms: Option<u64>,
    /// Time of the last notification.
    pub last_ms: u64,
}
