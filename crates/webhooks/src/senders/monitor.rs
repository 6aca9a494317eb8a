//! The events with which known monitors begin and end an alert.

use super::monitoring::{PAGERDUTY, SENTRY, UPTIME_KUMA};
use super::template::{Extent, Scope};
use crate::hashing::hash;
use crate::reading::ReadAlert;
use crate::value::Value;

/// All strings are [templates](super::template).
#[derive(Clone, Copy)]
pub(crate) struct Monitor {
    when: &'static str,
    id: &'static str,
    fires: &'static str,
    ends: &'static str,
}

const MONITORS: [Monitor; 3] = [
    Monitor {
        when: SENTRY.when,
        id: "{data.issue.id} | {data.event.issue_id} | {data.error.issue_id} \
            | metric {data.metric_alert.id} | rule {data.metric_alert.alert_rule.name}",
        fires: "{action=triggered} | {action=critical} | {action=warning} | {action=unresolved} \
            | {action=created}{data.issue.title} | {action=created}{data.error.title}",
        ends: "{action=resolved} | {action=ignored} | {action=archived}",
    },
    Monitor {
        when: PAGERDUTY.when,
        id: "{event.data.id} | {event.data.number}",
        fires: "{event.event_type=incident.triggered} | {event.event_type=incident.reopened} \
            | {event.event_type=incident.escalated} | {event.event_type=incident.unacknowledged}",
        ends: "{event.event_type=incident.resolved} | {event.event_type=incident.acknowledged}",
    },
    Monitor {
        when: UPTIME_KUMA.when,
        id: "{monitor.id} {monitor.name} | {monitor.name}",
        fires: "{heartbeat.status=0}",
        ends: "{heartbeat.status=1} | {heartbeat.status=3}",
    },
];

const fn scope(document: &Value) -> Scope<'_> {
    Scope { document, subject: document, event_name: "" }
}

impl Monitor {
    pub(crate) fn of(document: &Value) -> Option<Self> {
        MONITORS.into_iter().find(|monitor| scope(document).matches(monitor.when))
    }

    /// The alert's ID and whether it is resolved. `None` for other news, such as a comment.
    pub(crate) fn alert(self, document: &Value) -> Option<ReadAlert> {
        let scope = scope(document);
        let alert = match scope.fill(self.id, Extent::Whole).as_str() {
            "" => ReadAlert::unidentified(document.digest(&[])),
            id => ReadAlert { hash: hash([id]), id: scope.sourced(self.id), ..Default::default() },
        };
        if scope.matches(self.fires) {
            return Some(alert);
        }
        scope.matches(self.ends).then_some(ReadAlert { is_resolved: true, ..alert })
    }
}
