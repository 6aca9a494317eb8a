//! The parameters of an everyday job.

use crate::sending::Pace;
use crate::verdict::Bounds;
use rustchat_client_core::Finding;
use serde::Serialize;

/// Messages in flight, of all senders together. With more, messages only queue at the servers, and
/// the measured latency is that of the queue.
pub(crate) const IN_FLIGHT: u64 = 16_384;

#[derive(Clone, Debug)]
pub struct Plan {
    pub job: Job,
    /// Total number of messages.
    pub messages: u64,
    /// Bytes of a body; at least 17.
    pub size: usize,
    /// Unacknowledged messages that a sender may have in flight; at most the server's window.
    pub window: u64,
    /// Logins with a wrong password per second during the measurement.
    pub bad_logins: u32,
    /// The servers run on this machine, on loopback addresses. Bad logins come from such addresses
    /// then.
    pub own_servers: bool,
    pub finding: Finding,
    /// Show progress on standard error.
    pub progress: bool,
    /// The limits that the results must meet.
    pub bounds: Bounds,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Job {
    /// One sender, and one receiver on another server, as fast as the window allows.
    Stream,
    /// The same with one message at a time.
    Latency,
    /// The same at a fixed rate, even if the servers do not keep up.
    Rate {
        /// Messages per second; at least 1.
        #[serde(rename = "rate")]
        per_second: u32,
    },
    /// Pairs of a sender and a receiver, on different servers if possible.
    Pairs {
        /// At least 1.
        pairs: u32,
    },
    /// One sender, and one receiver with several devices online.
    Fanout {
        /// At least 1.
        devices: u32,
    },
    /// One sender in a room, and its connected members.
    Room {
        /// Messages per second; `None` for as fast as the window allows.
        #[serde(rename = "rate", skip_serializing_if = "Option::is_none")]
        per_second: Option<u32>,
        /// Members besides the sender.
        members: u32,
        /// How many of them are connected: at least 1.
        connected: u32,
    },
}

impl Job {
    /// The job's name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stream => "stream",
            Self::Latency => "latency",
            Self::Rate { .. } => "rate",
            Self::Pairs { .. } => "pairs",
            Self::Fanout { .. } => "fanout",
            Self::Room { .. } => "rooms",
        }
    }

    pub(crate) const fn senders(self) -> u32 {
        match self {
            Self::Pairs { pairs } => pairs,
            _ => 1,
        }
    }
}

impl Plan {
    /// Each sender's window or rate.
    pub(crate) fn pace(&self) -> Pace {
        let share = IN_FLIGHT / u64::from(self.job.senders().max(1));
        match self.job {
            Job::Latency => Pace::Window(1),
            Job::Rate { per_second } | Job::Room { per_second: Some(per_second), .. } => {
                Pace::Rate(per_second)
            }
            Job::Pairs { .. } => Pace::Window(self.window.min(share).max(1)),
            Job::Stream | Job::Fanout { .. } | Job::Room { per_second: None, .. } => {
                Pace::Window(self.window)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_senders_share_what_may_be_in_flight() {
        let window = |job, window| {
            let plan = Plan {
                job,
                messages: 100_000,
                size: 100,
                window,
                bad_logins: 0,
                own_servers: true,
                finding: Finding::default(),
                progress: false,
                bounds: Bounds::default(),
            };
            plan.pace()
        };
        assert_eq!(window(Job::Stream, 4096), Pace::Window(4096));
        assert_eq!(window(Job::Latency, 4096), Pace::Window(1));
        assert_eq!(window(Job::Rate { per_second: 7 }, 4096), Pace::Rate(7));
        assert_eq!(window(Job::Fanout { devices: 100 }, 64), Pace::Window(64));
        let room = |per_second| Job::Room { members: 9, connected: 3, per_second };
        assert_eq!(window(room(None), 64), Pace::Window(64));
        assert_eq!(window(room(Some(5)), 64), Pace::Rate(5));
        assert_eq!(window(Job::Pairs { pairs: 2 }, 4096), Pace::Window(4096));
        assert_eq!(window(Job::Pairs { pairs: 100 }, 4096), Pace::Window(163));
        assert_eq!(window(Job::Pairs { pairs: 100 }, 20), Pace::Window(20));
        assert_eq!(window(Job::Pairs { pairs: 1_000_000 }, 20), Pace::Window(1));
    }
}
