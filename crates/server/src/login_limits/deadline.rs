//! The time that a client may take to log in. It runs only while the server waits for the client.
//! Sans-IO.

use rustchat_chat::limits;
use std::time::Duration;
use tokio::time::Instant;

/// The client's remaining time.
#[derive(Clone, Copy, Debug)]
pub(super) struct LoginDeadline {
    left: Duration,
    /// Since when the server has been waiting for the client.
    since: Option<Instant>,
}

impl LoginDeadline {
    /// Starts with a new connection, whose client has sent nothing.
    pub(super) const fn new(now: Instant) -> Self {
        Self { left: limits::LOGIN_STEP_TIME, since: Some(now) }
    }

    /// Notes whether the server waits for the client.
    pub(super) fn set_client_turn(&mut self, awaits_client: bool, now: Instant) {
        match (self.since, awaits_client) {
            (Some(since), false) => {
                self.left = self.left.saturating_sub(now.saturating_duration_since(since));
                self.since = None;
            }
            (None, true) => self.since = Some(now),
            (Some(_), true) | (None, false) => {}
        }
    }

    /// The deadline if the client stays silent; `None` while the server works.
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.since.map(|since| since + self.left)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;

    #[test]
    fn the_servers_own_time_is_not_counted() {
        let start = Instant::now();
        let mut owed = LoginDeadline::new(start);
        assert_eq!(owed.deadline(), Some(start + limits::LOGIN_STEP_TIME));
        let spoke_at = start + limits::LOGIN_STEP_TIME / 2;
        owed.set_client_turn(false, spoke_at);
        assert_eq!(owed.deadline(), None);
        let answered = spoke_at + limits::LOGIN_STEP_TIME * 3;
        owed.set_client_turn(true, answered);
        assert_eq!(owed.deadline(), Some(answered + limits::LOGIN_STEP_TIME / 2));
    }

    /// A client that sends something now and then gets no more time in total.
    #[test]
    fn no_sequence_of_frames_exceeds_the_deadline() {
        seeds(200, |rng| {
            let mut now = Instant::now();
            let mut owed = LoginDeadline::new(now);
            let mut took = Duration::ZERO;
            let mut awaits_client = true;
            for _ in 0..200 {
                let passed = Duration::from_millis(rng.random_range(0..300));
                let end = owed.deadline();
                assert_eq!(end.is_some(), awaits_client);
                if end.is_some_and(|end| now + passed >= end) {
                    took += end.unwrap() - now;
                    assert_eq!(took, limits::LOGIN_STEP_TIME);
                    return;
                }
                now += passed;
                if awaits_client {
                    took += passed;
                }
                awaits_client = rng.random_bool(0.6);
                owed.set_client_turn(awaits_client, now);
            }
            assert!(took <= limits::LOGIN_STEP_TIME);
        });
    }
}
