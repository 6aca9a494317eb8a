//! Sessions on a server without a leader. A known device may log in read-only there, without a log
//! entry. Every session ends once the server's state is too old to be read.

use super::phase::{Attempt, Phase};
use super::{Output, Session};
use crate::read_limit::Outdated;
use rustchat_chat::ids::DeviceId;
use rustchat_wire::message::{ClientFeatures, Reply};
use std::time::Duration;
use tokio::time::Instant;

/// The longest time between two checks of the limit. Timers do not run while a machine sleeps, and
/// do not follow its wall clock.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

impl Session {
    /// Welcomes a device that stays on this server: read-only, if it asks for that and there is no
    /// leader. A guest never is: it would not notice that other servers have a leader.
    pub(super) fn welcome_device(&mut self, device: DeviceId, now: Instant) {
        self.is_read_only = self.client_features.contains(ClientFeatures::READ_ONLY)
            && self.cluster.leader.is_none()
            && self.relayed_for().is_none();
        self.phase = Phase::Login { device, attempt: Attempt::None };
        if self.is_read_only && self.check_read_limit(now).is_err() {
            return;
        }
        self.send_welcome(false);
    }

    /// Follows the server's leader. A read-only session ends once there is one, so that its client
    /// logs in as usual.
    pub(super) fn follow_leader(&mut self, now: Instant) {
        if self.cluster.leader.is_none() {
            self.read_limit_at.get_or_insert(now + CHECK_INTERVAL);
            return;
        }
        self.read_limit_at = None;
        if self.is_read_only {
            let text = "a majority is back".to_owned();
            self.end(Reply::GoAway { retry_after_ms: 0, text });
        }
    }

    /// Whether a login of this device was committed after this read-only session began. That is
    /// usually an attempt that its own client abandoned, and that has waited for the majority.
    pub(super) fn is_overtaken_by_commit(&self) -> bool {
        if !self.is_read_only {
            return false;
        }
        let Some(own) = self.phase.account() else { return false };
        self.context
            .state
            .read(|r| r.state.device(own.device).is_some_and(|it| it.row.epoch > own.epoch))
    }

    /// Ends the session if the state may no longer be read, else schedules the next check.
    pub(super) fn check_read_limit(&mut self, now: Instant) -> Result<(), Outdated> {
        let entry_ms = self.context.state.read(|r| r.state.meta().last_at_ms);
        let left = self.context.read_limit.time_left(entry_ms);
        self.read_limit_at = left.ok().map(|left| now + left.min(CHECK_INTERVAL));
        left.map(drop).inspect_err(|outdated| self.close_with(&outdated.to_string()))
    }

    /// Drops what a read-only session would write. To the rest of the session, that is as if Raft
    /// had lost it: requests time out, and the client sends its messages and markers again.
    pub(super) fn drop_writes(&mut self) {
        if self.is_read_only {
            self.out.retain(|output| !matches!(output, Output::Submit(_) | Output::Marks(_)));
        }
    }
}
