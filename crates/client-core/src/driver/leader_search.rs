//! Searches for a server with a leader while the client's own has none. If the whole cluster has
//! lost its majority, the search finds nothing and the client stays connected: it can still read
//! there.

use crate::server_finder::{FindError, FoundServer, ServerFinder};
use futures::future::BoxFuture;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// Delay before the first search. Most elections finish within this time, so most clients need not
/// move.
const ELECTION_TIME: Duration = Duration::from_millis(1000);
/// Random extra delay in milliseconds, so that the clients of one server do not search all at once.
const SPREAD_MS: u32 = 800;
/// The longest pause between two searches.
const PAUSE_MAX: Duration = Duration::from_secs(8);
/// The same while the client has messages to send.
const SENDER_PAUSE_MAX: Duration = Duration::from_millis(1800);

/// The running search, or the time of the next one.
#[derive(Default)]
pub(super) struct LeaderSearch {
    /// When the current pause began; `None` while the server has a leader.
    since: Option<Instant>,
    pause: Duration,
    search: Option<BoxFuture<'static, Result<FoundServer, FindError>>>,
}

impl LeaderSearch {
    /// Starts the search when the server loses its leader, and stops it when there is one again.
    /// `random` is any number.
    pub(super) fn on_leader(&mut self, has_one: bool, random: u32) {
        if has_one {
            *self = Self::default();
        } else if self.since.is_none() {
            let spread = Duration::from_millis(u64::from(random % SPREAD_MS));
            self.pause = ELECTION_TIME + spread;
            self.since = Some(Instant::now());
        }
    }

    /// Resolves when another server reports a leader; pending while the client's own server has
    /// one. Cancel-safe.
    pub(super) async fn find(&mut self, finder: &ServerFinder, has_messages: bool) -> FoundServer {
        loop {
            let Some(since) = self.since else { return std::future::pending().await };
            if self.search.is_none() {
                let longest = if has_messages { SENDER_PAUSE_MAX } else { PAUSE_MAX };
                sleep_until(since + self.pause.min(longest)).await;
            }
            let search = self.search.get_or_insert_with(|| Box::pin(finder.clone().find()));
            let found = search.await;
            self.search = None;
            if let Ok(found) = found {
                self.since = None;
                return found;
            }
            self.pause = (self.pause * 2).min(PAUSE_MAX);
            self.since = Some(Instant::now());
        }
    }
}
