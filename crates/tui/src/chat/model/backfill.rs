//! Paces the requests that load skipped messages in the background. One runs at a time.

use super::conversation::ChatKey;

/// After a skip, the connection is left to the user for this long, in milliseconds.
const START_DELAY_MS: u64 = 5_000;
/// The shortest pause between two requests, in milliseconds.
const PAUSE_MS: u64 = 100;
/// The pause after a failed request, which is also the longest one, in milliseconds.
const RETRY_MS: u64 = 5_000;
/// A pause lasts this many times as long as its request, which keeps a slow connection mostly free.
const PAUSE_FACTOR: u64 = 2;

/// Times are Unix time in milliseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Backfill {
    /// When the next request may begin; `None` if nothing is to be loaded.
    due_ms: Option<u64>,
    /// When the running request began.
    began_ms: Option<u64>,
    /// The conversation of the last request.
    pub turn: ChatKey,
}

impl Backfill {
    pub(crate) fn due_ms(&self) -> Option<u64> {
        self.due_ms.filter(|_| self.began_ms.is_none())
    }

    pub(crate) fn is_due(&self, now_ms: u64) -> bool {
        self.due_ms().is_some_and(|due_ms| due_ms <= now_ms)
    }

    pub(crate) const fn postpone(&mut self, now_ms: u64) {
        self.due_ms = Some(now_ms + START_DELAY_MS);
    }

    pub(crate) const fn begin(&mut self, chat: ChatKey, now_ms: u64) {
        self.turn = chat;
        self.began_ms = Some(now_ms);
    }

    pub(crate) fn end(&mut self, is_success: bool, now_ms: u64) {
        let took_ms = now_ms.saturating_sub(self.began_ms.take().unwrap_or(now_ms));
        let pause_ms =
            if is_success { (PAUSE_FACTOR * took_ms).clamp(PAUSE_MS, RETRY_MS) } else { RETRY_MS };
        self.due_ms = self.due_ms.max(Some(now_ms + pause_ms));
    }

    pub(crate) const fn finish(&mut self) {
        self.due_ms = None;
    }
}
