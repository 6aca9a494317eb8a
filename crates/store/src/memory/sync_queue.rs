//! The syncs that wait in the store in memory.

use crate::OnDurable;
use std::collections::VecDeque;

#[derive(Default)]
pub(super) struct Syncs {
    pub(super) waiting: VecDeque<WaitingSync>,
    pub(super) is_held: bool,
    /// So many of the waiting syncs may run although syncs are held.
    pub(super) released: usize,
    /// Commits do not wait for the sync of their entry.
    pub(super) commits_run_ahead: bool,
    /// Set while a thread runs callbacks: only one does at a time, which keeps their order.
    pub(super) is_calling: bool,
    /// The number of syncs of the log.
    pub(super) of_log: u64,
}

pub(super) struct WaitingSync {
    /// For a sync of the log: the number of changes that it makes durable.
    pub(super) log_changes: Option<u64>,
    pub(super) fails: bool,
    pub(super) on_durable: OnDurable,
}
