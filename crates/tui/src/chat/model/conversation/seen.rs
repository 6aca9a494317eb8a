//! The mentions after the read marker that the user has seen or dismissed.

use rustchat_chat::ids::Seq;
use std::collections::BTreeSet;

/// A failed report is repeated after this time, in milliseconds.
const SEND_AGAIN_MS: u64 = 5_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct SeenMentions {
    /// Those that the servers have stored for all devices.
    reported: BTreeSet<Seq>,
    /// Those that only this device knows of.
    unsent: BTreeSet<Seq>,
    is_sending: bool,
    retry_ms: Option<u64>,
}

impl SeenMentions {
    pub(crate) fn contains(&self, seq: Seq) -> bool {
        self.reported.contains(&seq) || self.unsent.contains(&seq)
    }

    pub(crate) fn add(&mut self, seqs: impl IntoIterator<Item = Seq>) {
        self.unsent.extend(seqs);
    }

    pub(crate) const fn unsent(&self) -> &BTreeSet<Seq> {
        &self.unsent
    }

    pub(crate) const fn retry_ms(&self) -> Option<u64> {
        self.retry_ms
    }

    pub(super) fn on_reported(&mut self, seqs: &[Seq]) {
        self.reported = seqs.iter().copied().collect();
        self.unsent.retain(|seq| !self.reported.contains(seq));
    }

    /// Mentions that the read marker has passed need no report.
    pub(super) fn on_read(&mut self, read: Seq) {
        self.unsent.retain(|seq| *seq > read);
    }

    /// The mentions to report now. Only one report is in flight at a time.
    pub(crate) fn send(&mut self, now_ms: u64) -> Option<Vec<Seq>> {
        if self.is_sending || self.unsent.is_empty() || self.retry_ms > Some(now_ms) {
            return None;
        }
        self.is_sending = true;
        Some(self.unsent.iter().copied().take(rustchat_chat::limits::UNREAD_MENTIONS).collect())
    }

    pub(crate) fn on_sent(&mut self, seqs: &[Seq]) {
        self.is_sending = false;
        self.reported.extend(self.unsent.extract_if(.., |seq| seqs.contains(seq)));
    }

    pub(crate) const fn on_failed(&mut self, now_ms: u64) {
        self.is_sending = false;
        self.retry_ms = Some(now_ms + SEND_AGAIN_MS);
    }
}
