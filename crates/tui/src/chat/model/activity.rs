//! Whether the user is at the screen, and what was done to get their attention.

use super::conversation::ChatKey;
use rustchat_chat::ids::{MessageId, Seq};
use std::collections::BTreeMap;

/// Messages that arrive within this time share a notification, in milliseconds.
const GATHER_MS: u64 = 500;

/// Minimum time between two notifications, in milliseconds.
const PAUSE_MS: u64 = 3_000;

/// Urgent messages ring at most this often within [`BURST_MS`], unless the user presses a key.
const BURST: usize = 3;
const BURST_MS: u64 = 60_000;

#[derive(Debug, Default)]
pub(crate) struct Activity {
    /// Whether the terminal has focus; `None` if it never reported that.
    pub focus: Option<bool>,
    /// When it last got the focus.
    pub focus_at_ms: u64,
    pub key_at_ms: u64,
    /// Until when a second Ctrl+C quits.
    pub quit_until_ms: u64,
    pub viewing: Option<Viewing>,
    /// The unread mentions that are on the screen, and since when.
    pub mentions_in_view: BTreeMap<(ChatKey, Seq), u64>,
    /// A key was pressed in the open conversation since the last `settle`.
    pub touched: bool,
}

impl Activity {
    pub(super) fn new(now_ms: u64) -> Self {
        // Starting the program counts as a key press.
        Self { key_at_ms: now_ms, ..Self::default() }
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

/// The last round of an urgent message that has rung here; 0 before the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RungRound {
    pub message: MessageId,
    pub round: u32,
}

#[derive(Debug, Default)]
pub(crate) struct Notifier {
    /// The urgent messages that wait for the user, in the order of their arrival.
    pub rung: Vec<RungRound>,
    /// When urgent messages last rang, the oldest time first.
    rings_ms: [Option<u64>; BURST],
    /// A round has yet to ring.
    has_new_round: bool,
    /// The user's last message in each conversation that nobody acknowledged, until they are told.
    pub unanswered: BTreeMap<ChatKey, Option<MessageId>>,
    /// The title set on the terminal; empty if its original title is shown.
    pub terminal_title: String,
    /// Since when a notification is pending.
    pending_since_ms: Option<u64>,
    /// Time of the last notification.
    last_ms: u64,
}

impl Notifier {
    pub(super) const fn is_pending(&self) -> bool {
        self.pending_since_ms.is_some() || self.has_new_round
    }

    /// Takes the present rounds of all messages that wait. Returns one that has yet to ring.
    pub(crate) fn next_round(&mut self, rounds: &[RungRound]) -> Option<RungRound> {
        self.rung.retain(|rung| rounds.iter().any(|it| it.message == rung.message));
        for present in rounds {
            if !self.rung.iter().any(|rung| rung.message == present.message) {
                self.rung.push(RungRound { round: 0, ..*present });
            }
        }
        let next = rounds.iter().copied().find(|present| !self.rung.contains(present));
        self.has_new_round = next.is_some();
        next
    }

    pub(crate) fn may_ring(&self, now_ms: u64, key_at_ms: u64) -> bool {
        self.rings_ms[0].is_none_or(|at_ms| at_ms + BURST_MS <= now_ms || at_ms < key_at_ms)
    }

    /// Records one notification for all these rounds.
    pub(crate) fn set_rung(&mut self, rounds: &[RungRound], now_ms: u64) {
        for rung in &mut self.rung {
            *rung = rounds.iter().copied().find(|it| it.message == rung.message).unwrap_or(*rung);
        }
        self.has_new_round = false;
        self.rings_ms[0] = Some(now_ms);
        self.rings_ms.rotate_left(1);
    }

    /// Returns true if it is time for a notification, which then counts as given.
    pub(crate) fn poll(&mut self, has_news: bool, now_ms: u64) -> bool {
        if !has_news {
            self.pending_since_ms = None;
            return false;
        }
        let since_ms = *self.pending_since_ms.get_or_insert(now_ms);
        let is_early = now_ms.saturating_sub(since_ms) < GATHER_MS;
        if is_early || now_ms.saturating_sub(self.last_ms) < PAUSE_MS {
            return false;
        }
        self.pending_since_ms = None;
        self.last_ms = now_ms;
        true
    }
}
