//! Push notifications in a server's status. Anybody may ask for that, so it has no endpoint.

use crate::message::push::UnreachedInfo;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PushStatus {
    /// The server's setting.
    pub is_on: bool,
    /// A pause applies to the whole cluster.
    pub is_paused: bool,
    pub failing: Vec<FailingHost>,
    /// The worst first.
    pub gaps: Vec<PagingGap>,
    /// The number of gaps that are not listed.
    pub more_gaps: u32,
    /// The number of subscriptions that are bound to a replaced VAPID key.
    pub old_key_subscriptions: u32,
}

/// A webhook, team or open urgent message that addresses somebody who cannot be paged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PagingGap {
    /// `webhook`, `team` or `message`.
    pub kind: String,
    pub name: String,
    pub pages_nobody: bool,
    pub unreached: Vec<UnreachedInfo>,
}

/// A push service to which the server's requests fail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailingHost {
    pub host: String,
    /// The reason in words, which is only for display.
    pub why: String,
}
