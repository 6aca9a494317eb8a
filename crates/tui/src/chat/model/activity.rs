//! Whether the user is at the screen, and what was done to get their attention.

use super::ChatKey;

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
