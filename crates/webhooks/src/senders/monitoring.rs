//! The events of Sentry, PagerDuty and Uptime Kuma.

use super::table::{EMPTY, Event, Sender};

/// An internal or public integration.
pub(super) const SENTRY: Sender = Sender {
    when: "{action}{installation.uuid}",
    facts: &[],
    link: "{.web_url} | {.permalink} | {data.web_url}",
    other: Event { state: "{action}", title: "Sentry {$} | Sentry", ..EMPTY },
    boilerplate: &["installation"],
    events: &[
        Event {
            subject: "data.event | data.error",
            state: "{.level} | {action}",
            title: "{.title} | {.message}",
            facts: &[
                "in {.culprit}",
                "{.environment}",
                "release: {.release}",
                "rule: {data.triggered_rule}",
            ],
            text: "{.message}",
            ..EMPTY
        },
        Event {
            subject: "data.issue",
            state: "{action}",
            title: "{.shortId}: {.title} | {.title}",
            facts: &[
                "{.project.slug}",
                "{.level}",
                "{.substatus}",
                "in {.culprit}",
                "events: {.count}",
                "assignee: {.assignedTo.name}",
                "{actor.type=user}by {actor.name}",
            ],
            ..EMPTY
        },
        Event {
            subject: "data.metric_alert",
            state: "{action}",
            title: "{.alert_rule.name} | {data.description_title}",
            facts: &["{.projects}", "{.alert_rule.environment}"],
            text: "{data.description_text}",
            ..EMPTY
        },
        Event {
            when: "{data.comment}{data.issue_id}",
            state: "{action=created}comment | comment {action}",
            title: "Issue {data.issue_id}",
            facts: &["{data.project_slug}", "by {actor.name}"],
            text: "{data.comment}",
            ..EMPTY
        },
    ],
};

/// The older plugin "WebHooks".
pub(super) const SENTRY_PLUGIN: Sender = Sender {
    when: "{project_name}{url}{event.event_id} | {project_name}{url}{culprit}",
    facts: &["{project_name}"],
    link: "{url}",
    other: EMPTY,
    boilerplate: &[],
    events: &[Event {
        state: "{level}",
        title: "{event.title} | {message} | {culprit}",
        facts: &[
            "in {culprit}",
            "{event.environment}",
            "release: {event.release}",
            "rule: {triggering_rules}",
        ],
        text: "{message}",
        ..EMPTY
    }],
};

/// Version 3 of its webhooks.
pub(super) const PAGERDUTY: Sender = Sender {
    when: "{event.event_type}{event.resource_type}{event.occurred_at}",
    facts: &[],
    link: "{event.data.incident.html_url} | {event.data.html_url}",
    other: Event { state: "{event.event_type}", title: "PagerDuty {event.resource_type}", ..EMPTY },
    boilerplate: &[],
    events: &[
        Event {
            subject: "event.data",
            when: "{.number}{.title}",
            state: "{event.event_type}",
            title: "Incident #{.number}: {.title}",
            facts: &[
                "{.service.summary}",
                "{.status}",
                "{.priority.summary}",
                "urgency: {.urgency}",
                "assignees: {.assignees.summary}",
                "by {event.agent.summary}",
            ],
            text: "conference: {.conference_bridge.conference_url} \
                | conference: {.conference_bridge.conference_number}",
            ..EMPTY
        },
        Event {
            subject: "event.data",
            when: "{.type=incident_note} | {.type=incident_status_update} \
                | {.type=incident_responder}",
            state: "{event.event_type}",
            title: "Incident: {.incident.summary}",
            facts: &["responder: {.user.summary}", "{.state}", "by {event.agent.summary}"],
            text: "{.content} | {.message}",
            ..EMPTY
        },
        Event {
            subject: "event.data",
            when: "{.type=service}",
            state: "{event.event_type}",
            title: "Service {.summary}",
            facts: &["by {event.agent.summary}"],
            ..EMPTY
        },
    ],
};

pub(super) const UPTIME_KUMA: Sender = Sender {
    when: "{heartbeat.status}{monitor.name}",
    facts: &[],
    link: "{monitor.url}",
    other: EMPTY,
    boilerplate: &[],
    events: &[Event {
        subject: "heartbeat",
        state: "{.status=0}down | {.status=1}up | {.status=2}pending | {.status=3}maintenance",
        title: "{monitor.pathName} | {monitor.name}",
        facts: &[
            "{monitor.type}",
            "{monitor.hostname}:{monitor.port} | {monitor.hostname}",
            "{.ping} ms",
            "{.localDateTime} {.timezone} | {.time} UTC",
        ],
        text: "{.msg} | {msg}",
        ..EMPTY
    }],
};
