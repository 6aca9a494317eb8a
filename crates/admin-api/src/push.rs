//! Requests and answers about push and drills. None has an endpoint or a key.

use rustchat_chat::push::Reach;
use rustchat_report::paging::Gaps;
use serde::{Deserialize, Serialize};

/// The sender of drills, unless another bot is named.
pub const DRILL_BOT: &str = "drill";

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct PauseRequest {
    pub paused: bool,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
pub enum KeyRequest {
    Rotate {},
    /// Deletes the replaced keys, and ends their subscriptions.
    EndOld {
        #[serde(default)]
        dry_run: bool,
    },
}

/// A user with subscriptions that are bound to a replaced key.
#[derive(Debug, Deserialize, Serialize)]
pub struct OldKeyUser {
    pub user: String,
    pub subscriptions: usize,
    /// The user has no other subscription, so ending the old keys leaves them without push.
    pub has_no_other: bool,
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
    #[serde(default)]
    pub rejected: Vec<Rejection>,
    #[serde(default)]
    pub paging: Gaps,
    #[serde(default)]
    pub old_key_users: Vec<OldKeyUser>,
}

/// The people whose last push a service has rejected with one HTTP status.
#[derive(Debug, Deserialize, Serialize)]
pub struct Rejection {
    pub host: String,
    pub status: u32,
    pub users: Vec<String>,
}

/// The names for the paging gaps that a status only counts.
#[derive(Debug, Deserialize, Serialize)]
pub struct PagingReport {
    /// The cluster's ID, since this machine's server may belong to another one than the status.
    pub cluster: String,
    pub paging: Gaps,
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub struct HostUsage {
    pub host: String,
    pub subscriptions: usize,
    /// Those of them whose last push the service has rejected.
    pub rejected: usize,
}

/// Whether one server reaches the hosts that subscriptions use.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct ServerProbes {
    pub node: String,
    /// The server's setting `push`; `None` if it has not answered.
    pub push: Option<bool>,
    pub hosts: Vec<HostProbe>,
    /// The services that fail, reject or hold up its real pushes, even if a probe reaches them.
    #[serde(default)]
    pub failing: Vec<FailingService>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct FailingService {
    pub host: String,
    pub why: String,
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
    /// Users and teams. If it is empty, the drill pages all people of this cluster in the room.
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
    /// False before data format 8, where a push counts as soon as a service accepts it.
    #[serde(default)]
    pub proves_arrival: bool,
    /// Sorted by name.
    pub people: Vec<DrilledPerson>,
}

/// The times count from the drill's start.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct DrilledPerson {
    pub user: String,
    pub subscriptions: usize,
    #[serde(flatten)]
    pub outcome: DrillOutcome,
    pub accepted_seconds: Option<f64>,
    pub shown_seconds: Option<f64>,
    pub acknowledged_seconds: Option<f64>,
    /// The device on which the push is known to have arrived.
    pub device: Option<ReachedDevice>,
    /// Set if the person was not paged because they are away.
    pub away_until: Option<String>,
    /// Why the drill could not include this member of a team, in words.
    pub excluded: Option<String>,
}

/// `kind` and `service` are `None` if the subscription has ended since.
#[derive(Debug, Deserialize, Serialize)]
pub struct ReachedDevice {
    pub id: String,
    pub name: String,
    pub kind: Option<DeviceKind>,
    pub service: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum DeviceKind {
    Web,
    Ntfy,
    Irc,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct LastDrill {
    pub at: String,
    #[serde(flatten)]
    pub outcome: DrillOutcome,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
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
