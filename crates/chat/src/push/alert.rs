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
    /// The details of each of `alerts`. Empty if none has any.
    pub details: Vec<AlertDetails>,
    pub unlisted: Option<Unlisted>,
}

/// Hashes of an alert's description, for an alert whose ID is only its title. They tell apart the
/// alerts that share a title, but a recovery need not repeat them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct AlertDetails {
    /// `None` if the description adds nothing to the ID.
    pub words: Option<u64>,
    /// The numbers without a unit, which may be names or measurements.
    pub numbers: Option<u64>,
    /// The ID names a host, so different alerts rarely share it.
    pub has_host: bool,
}

/// Identifies a tracked alert within its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AlertKey {
    pub id: u64,
    pub details: AlertDetails,
}

/// Alerts that the sender only counts. A new one can replace another without changing the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unlisted {
    /// The report's firing alert that stands for all of them.
    pub id: u64,
    pub count: u64,
    pub kind: UnlistedKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnlistedKind {
    /// The count is that of the firing alerts, as in `[FIRING:3]`.
    Counted,
    /// The count is that of the alerts, firing or resolved, that were cut off the list.
    Truncated,
    /// Like `Truncated`, but the sender reports the group as resolved.
    TruncatedRecovery,
}

/// What a report implies about the alerts of its group that it does not list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Omitted {
    #[default]
    Unchanged,
    /// They have ended or are silenced, unless they belong to another sender whose group has the
    /// same key. So they keep paging, and are forgotten only afterwards.
    Unknown,
    /// The report's recovery is about them too, as far as their details match.
    Resolved,
    /// The report's ID may belong to the request instead of the alert. So if the report resolves an
    /// ID that is not firing, it resolves the whole group, unless such an ID has ever matched for
    /// this webhook.
    ResolvedIfUnmatched,
}

impl AlertReport {
    pub(crate) fn firing(&self) -> BTreeSet<AlertKey> {
        self.keys(Alert::Firing)
    }

    pub(crate) fn resolved(&self) -> BTreeSet<AlertKey> {
        self.keys(Alert::Resolved)
    }

    fn keys(&self, with_state: fn(u64) -> Alert) -> BTreeSet<AlertKey> {
        let keys = self.alerts.iter().enumerate().filter_map(|(index, alert)| {
            let (Alert::Firing(id) | Alert::Resolved(id)) = *alert;
            let details = self.details.get(index).copied().unwrap_or_default();
            (*alert == with_state(id)).then_some(AlertKey { id, details })
        });
        keys.collect()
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
    pub details: AlertDetails,
    /// Set if it stands for [`Unlisted`] alerts.
    pub tally: Option<Tally>,
}

impl FiringAlert {
    pub(crate) const fn key(&self) -> AlertKey {
        AlertKey { id: self.id, details: self.details }
    }
}

/// The progress of a group's unlisted alerts since they paged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tally {
    /// The last reported count.
    pub count: u64,
    pub paged_ms: u64,
    /// The count has changed, so later requests describe the group with other details.
    pub has_changed: bool,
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
