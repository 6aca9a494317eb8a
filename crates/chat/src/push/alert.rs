//! What a webhook request says about its sender's alerts.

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
    /// The request lists every firing alert of its group, so the group's other alerts have ended.
    pub is_complete: bool,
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
