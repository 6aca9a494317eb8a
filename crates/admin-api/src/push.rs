//! Requests and answers about push and drills. None has an endpoint or a key.

use rustchat_chat::push::Reach;
use serde::{Deserialize, Serialize};

/// The sender of drills, unless another bot is named.
pub const DRILL_BOT: &str = "drill";

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct PauseRequest {
    pub paused: bool,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct PushOverview {
    pub paused: bool,
    /// The users who can log in, without bots.
    pub people: usize,
    /// Those of them who have a subscription.
    pub subscribed: usize,
    pub hosts: Vec<HostUsage>,
    pub servers: Vec<ServerProbes>,
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub struct HostUsage {
    pub host: String,
    pub subscriptions: usize,
    /// Those of them whose last push the service has rejected.
    pub rejected: usize,
}

/// Whether one server reaches the hosts that subscriptions use.
#[derive(Debug, Deserialize, Serialize)]
pub struct ServerProbes {
    pub node: String,
    /// The server's setting `push`; `None` if it has not answered.
    pub push: Option<bool>,
    pub hosts: Vec<HostProbe>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct HostProbe {
    pub host: String,
    pub error: Option<String>,
}

/// Each request can safely be repeated, at any server.
#[derive(Debug, Deserialize, Serialize)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
pub enum DrillRequest {
    Start(NewDrill),
    End(DrillId),
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct NewDrill {
    /// The caller picks it at random, so that a repeated request starts no second drill.
    pub id: u32,
    pub room: String,
    /// If it is empty, the drill calls all people of this cluster in the room.
    #[serde(default)]
    pub people: Vec<String>,
    /// The bot that sends it.
    pub name: String,
    pub within_s: u64,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct DrillId {
    pub id: u32,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct DrillReport {
    pub at: String,
    pub open: bool,
    /// Sorted by name.
    pub people: Vec<DrilledPerson>,
}

/// The times count from the drill's start.
#[derive(Debug, Deserialize, Serialize)]
pub struct DrilledPerson {
    pub user: String,
    pub subscriptions: usize,
    #[serde(flatten)]
    pub outcome: DrillOutcome,
    pub accepted_seconds: Option<f64>,
    pub shown_seconds: Option<f64>,
    pub acknowledged_seconds: Option<f64>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct LastDrill {
    pub at: String,
    #[serde(flatten)]
    pub outcome: DrillOutcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct DrillOutcome {
    #[serde(with = "ReachWord")]
    pub result: Reach,
    pub missing: bool,
}

#[derive(Deserialize, Serialize)]
#[serde(remote = "Reach", rename_all = "snake_case")]
enum ReachWord {
    NoSubscription,
    NotAccepted,
    Accepted,
    Shown,
    Acknowledged,
}

impl DrillOutcome {
    /// An answer from an open chat alone does not show that a closed one would call.
    pub fn new(result: Reach, was_pushed: bool) -> Self {
        Self { result, missing: result != Reach::Acknowledged || !was_pushed }
    }

    pub const fn words(self) -> &'static str {
        match self.result {
            Reach::NoSubscription => "no subscription",
            Reach::NotAccepted => "not accepted",
            Reach::Accepted => "accepted",
            Reach::Shown => "shown",
            Reach::Acknowledged if self.missing => "acknowledged without push",
            Reach::Acknowledged => "acknowledged",
        }
    }
}
