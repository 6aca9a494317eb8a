//! What a webhook request says about its sender's alerts.

use crate::ids::Seq;
use crate::push::alert_details::AlertDetails;
use std::collections::BTreeMap;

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

/// Identifies a tracked alert within its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AlertKey {
    pub id: u64,
    /// See [`AlertDetails::digest`].
    pub digest: Option<u64>,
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
    pub(crate) fn firing(&self) -> BTreeMap<AlertKey, &AlertDetails> {
        self.keys(Alert::Firing)
    }

    pub(crate) fn resolved(&self) -> BTreeMap<AlertKey, &AlertDetails> {
        self.keys(Alert::Resolved)
    }

    fn keys(&self, with_state: fn(u64) -> Alert) -> BTreeMap<AlertKey, &AlertDetails> {
        let keys = self.alerts.iter().enumerate().filter_map(|(index, alert)| {
            let (Alert::Firing(id) | Alert::Resolved(id)) = *alert;
            let details = self.details.get(index).unwrap_or(AlertDetails::NONE);
            (*alert == with_state(id)).then_some((AlertKey { id, digest: details.digest }, details))
        });
        keys.collect()
    }
}

/// An alert that has paged and is not resolved yet. Stored in its webhook's row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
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
    /// It was repeated with other measurements or another start, so its ID may stand for two alerts.
    pub has_varied: bool,
}

impl FiringAlert {
    /// Two urgent messages with the same cause are about the same alert, so one `ack` may stand for
    /// either. Each page for unlisted alerts may be about another one, and an `ack` for a warning
    /// does not cover its escalation.
    pub(super) fn cause(&self) -> u64 {
        let details = &self.details;
        let variant = self.tally.map_or(details.severity as u64, |_| self.seq.0);
        self.id ^ details.digest.unwrap_or(0) ^ variant
    }

    pub(crate) const fn key(&self) -> AlertKey {
        AlertKey { id: self.id, digest: self.details.digest }
    }
}

/// The progress of a group's unlisted alerts since they paged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tally {
    /// The last reported count.
    pub count: u64,
    pub paged_ms: u64,
}

/// A message that follows a request when paging rests on a guess.
/// If several apply, the greatest is posted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Caution {
    StillPaging,
    Unlisted,
    GuessedRecovery,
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
