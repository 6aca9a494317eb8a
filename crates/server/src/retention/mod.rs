//! Retention and quotas on a server. The leader proposes cuts and corrects the counts; every server
//! then removes the messages from its own store.

mod cuts;
mod deletions;
mod files;
mod leader;
mod pages;
mod recount;
mod removal;
mod scrub;
mod sizes;
mod task;
#[cfg(test)]
mod tests;

pub use cuts::{Plan, preview};
pub use scrub::{ScrubError, ScrubStage, scrub};
pub(super) use task::run;

use super::handle::ServerHandle;
use rustchat_chat::feature::Feature;
use rustchat_chat::space::Retention;
use rustchat_chat::state::State;
use rustchat_os::clock::now_ms;
use rustchat_wire::status::SpaceStatus;
use std::ops::Bound;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// How often the state is checked for work.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Conversations, and devices, in one command: it has to fit into a log entry.
const ROWS_PER_COMMAND: usize = 256;

/// `None` until all servers are upgraded, since nothing is counted before.
pub fn status(server: &ServerHandle) -> Option<SpaceStatus> {
    let removal_lag_s = match server.store.upkeep().behind_since_ms.load(Ordering::Relaxed) {
        0 => 0,
        since_ms => now_ms().saturating_sub(since_ms) / 1000 + 1,
    };
    server.state.read(|r| {
        let is_counted = r.state.supports(Feature::Retention);
        is_counted.then(|| SpaceStatus { removal_lag_s, ..status_of(&r.state) })
    })
}

fn status_of(state: &State) -> SpaceStatus {
    let space = state.meta().space;
    let mut status = SpaceStatus {
        bytes: space.bytes,
        max_bytes: space.retention.max_bytes,
        max_age_s: space.retention.max_age_s,
        removed: space.removed,
        quota: space.quota,
        ..SpaceStatus::default()
    };
    if space.settings > 0 {
        let rooms = state.rooms_from(Bound::Unbounded);
        let rooms = rooms.filter(|room| room.row.space.retention != Retention::default());
        status.rooms_with_retention = rooms.count() as u64;
        let usage = state.usage().filter_map(|(_, bytes, quota)| Some((bytes, quota?)));
        let near = usage.filter(|(bytes, quota)| *bytes >= quota - quota / 10);
        status.users_near_quota = near.count() as u64;
    }
    status
}
