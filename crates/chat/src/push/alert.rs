//! What a webhook request says about its sender's alerts.

use crate::ids::Seq;
use std::collections::BTreeSet;

/// The state that a request reports for the alert with this ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Alert {
    Firing(u64),
    Resolved(u64),
}

/// All alerts of one request. A request without any, such as a comment, pages nobody.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AlertReport {
    /// At most [`crate::limits::FIRING_ALERTS`].
    pub alerts: Vec<Alert>,
    /// The sender's group of alerts, if it has groups. An ID identifies an alert within its group.
    pub group: Option<u64>,
    pub omitted: Omitted,
    /// The sender only counts some of its alerts, so a new one may look like a known one.
    pub has_unlisted: bool,
}

/// What a report implies about the alerts of its group that it does not list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Omitted {
    #[default]
    Unchanged,
    /// They have ended or are silenced, unless they belong to another sender whose group has the
    /// same key. So they keep paging, and are forgotten only afterwards.
    Unknown,
    Resolved,
    /// The report's ID may belong to the request instead of the alert. So if the report resolves an
    /// ID that is not firing, it resolves the whole group, unless such an ID has ever matched for
    /// this webhook.
    ResolvedIfUnmatched,
}

impl AlertReport {
    pub(crate) fn firing(&self) -> BTreeSet<u64> {
        let firing = |alert: &Alert| if let Alert::Firing(id) = alert { Some(*id) } else { None };
        self.alerts.iter().filter_map(firing).collect()
    }

    pub(crate) fn resolved(&self) -> BTreeSet<u64> {
        let resolved =
            |alert: &Alert| if let Alert::Resolved(id) = alert { Some(*id) } else { None };
        self.alerts.iter().filter_map(resolved).collect()
    }
}

/// An alert that has paged and is not resolved yet. Stored in its webhook's row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FiringAlert {
    pub id: u64,
    pub group: Option<u64>,
    /// The message with which it last started paging.
    pub seq: Seq,
    /// That message's send number.
    pub number: u64,
    /// The urgent message that pages or paged for it: that one, or a later one after a merge. `None`
    /// once its message is deleted, taken or cancelled.
    pub page: Option<Seq>,
}

/// Paths of the fields that describe an alert in a webhook's requests. An empty one is guessed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AlertFields {
    pub id: String,
    pub state: String,
    pub title: String,
    /// The values of the state field that end an alert.
    pub resolved: Vec<String>,
}
