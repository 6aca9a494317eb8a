//! A preview: a public room that the user reads without joining it. The servers push nothing from
//! such a room, so it is polled while it is open.

/// Time between two polls, in milliseconds.
pub(crate) const POLL_MS: u64 = 3_000;

/// The polling of a preview. By default, a poll is due at once.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Preview {
    is_polling: bool,
    /// Unix time in milliseconds; `None` if the next poll does not wait.
    pub due_ms: Option<u64>,
    /// The last poll has failed, so messages and changes may be missing.
    pub is_stale: bool,
}

impl Preview {
    /// Begins a poll if one is due. Returns whether it has.
    pub(crate) fn begin_poll(&mut self, now_ms: u64) -> bool {
        let is_due = !self.is_polling && self.due_ms.is_none_or(|due_ms| due_ms <= now_ms);
        self.is_polling |= is_due;
        is_due
    }

    pub(crate) const fn after_poll(now_ms: u64, is_stale: bool) -> Self {
        Self { is_polling: false, due_ms: Some(now_ms + POLL_MS), is_stale }
    }
}

/// The label of a room that the user has not joined.
pub(crate) const fn unjoined_label(is_archived: bool) -> &'static str {
    if is_archived { "archived" } else { "not joined" }
}
