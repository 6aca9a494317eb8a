//! A client's numbered messages that have no outcome yet.

use super::command::{Draft, SETTLE_TIME};
use rustchat_chat::command::Target;
use rustchat_chat::ids::ONLY_GROUP;
use rustchat_wire::message::{ClusterState, Request, SendRun};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Limits for the number and bytes of messages without an outcome. At either limit, reading from
/// the client pauses.
const WINDOW: usize = 64;

const WINDOW_BYTES: usize = 32 * 1024;

/// Clients show a line as sent at once, so they are warned of one that waits longer than an
/// election takes.
const WARN_AFTER: Duration = Duration::from_secs(3);

pub(crate) struct Unconfirmed {
    pub number: u64,
    pub to: Target,
    pub draft: Draft,
    pub label: Option<String>,
    pub since: Instant,
}

impl Unconfirmed {
    fn run(&self) -> SendRun {
        let bodies = vec![self.draft.body.clone()];
        SendRun { group: ONLY_GROUP, first_number: self.number, to: self.to, bodies }
    }
}

#[derive(Default)]
pub(crate) struct SendWindow {
    pub cluster: ClusterState,
    /// The device's last send number before this connection. `last` is the current one.
    before: u64,
    pub last: u64,
    pub pending: VecDeque<Unconfirmed>,
    /// When to resend all pending messages, after the session has dropped some.
    pub resend: Option<Instant>,
    pub warned: bool,
}

impl SendWindow {
    pub(crate) const fn begin_after(&mut self, last: u64) {
        self.before = last;
        self.last = last;
    }

    /// Whether this connection sent the device's message with this number.
    pub(crate) const fn is_own(&self, number: u64) -> bool {
        self.before < number && number <= self.last
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    pub(crate) fn is_full(&self) -> bool {
        let bytes: usize = self.pending.iter().map(|sent| sent.draft.body.data().len()).sum();
        self.pending.len() >= WINDOW || bytes >= WINDOW_BYTES
    }

    /// Whether nothing is pending, or the oldest message has waited for [`SETTLE_TIME`].
    pub(crate) fn is_settled(&self, now: Instant) -> bool {
        self.pending.front().is_none_or(|oldest| now >= oldest.since + SETTLE_TIME)
    }

    /// The sentence that names an outage, if there is one.
    pub(crate) fn outage(&self) -> Option<String> {
        let ClusterState { live, voters, .. } = self.cluster;
        let is_down = voters > 0 && live <= voters / 2;
        is_down.then(|| format!("No majority ({live} of {voters} servers up)."))
    }

    pub(crate) const fn resend_at(&mut self, at: Instant) {
        self.resend = Some(at);
    }

    pub(crate) fn warn_at(&self) -> Option<Instant> {
        if self.warned {
            return None;
        }
        self.pending.front().map(|oldest| oldest.since + WARN_AFTER)
    }

    pub(crate) fn next_tick(&self) -> Option<Instant> {
        self.resend.into_iter().chain(self.warn_at()).min()
    }

    /// The message for the session with the pending messages from this offset on.
    pub(crate) fn message(&self, from: usize) -> Request {
        let runs = self.pending.range(from..).map(Unconfirmed::run).collect();
        Request::Send { runs, confirmed: self.last - self.pending.len() as u64 }
    }
}
