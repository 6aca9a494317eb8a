//! Reports users who cannot be paged. A status is public, so it has only counts. Administrators
//! get the names from the admin API, as [`Gaps`].

use crate::gateways::{Line, LineKind};
use crate::reason::Reason;
use crate::{NodeReport, summary};
use rustchat_chat::push::Unreached;
use rustchat_chat::text::printable;
use rustchat_wire::status::{PagingGap, PushStatus};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::fmt;

/// Explains [`Gap::at_old_limit`].
pub const OLD_LIMIT: &str =
    "it has reached a limit of version 0.4.0, so new alerts only mention: finish the upgrade";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum GapKind {
    Webhook,
    Message,
    Team,
}

impl GapKind {
    pub const ALL: [Self; 3] = [Self::Webhook, Self::Message, Self::Team];

    pub const fn code(self) -> &'static str {
        match self {
            Self::Webhook => "webhook",
            Self::Message => "message",
            Self::Team => "team",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct UnreachedPerson {
    pub name: String,
    /// A stable code.
    pub cause: String,
    pub reason: String,
}

impl From<&Unreached> for UnreachedPerson {
    fn from(person: &Unreached) -> Self {
        let cause = person.cause.code().to_owned();
        Self { name: person.name.clone(), cause, reason: person.reason() }
    }
}

impl fmt::Display for UnreachedPerson {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.name, self.reason)
    }
}

/// An urgent webhook, a team or an open urgent message that addresses somebody who cannot be paged.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Gap {
    pub kind: GapKind,
    /// `None` for a message.
    pub name: Option<String>,
    /// `None` for a team or a direct message.
    pub room: Option<String>,
    pub pages_nobody: bool,
    pub unreached: Vec<UnreachedPerson>,
    /// The number of people that `unreached` leaves out.
    pub more_unreached: usize,
    /// The room's owners or moderators whom a webhook pages instead.
    pub fallback: Vec<String>,
    /// Why a webhook rejects every request.
    pub refused: Option<String>,
    /// A webhook cannot page for another alert while the cluster has data format 7.
    pub at_old_limit: bool,
}

impl Gap {
    pub fn is_silent_webhook(&self) -> bool {
        self.kind == GapKind::Webhook && self.pages_nobody
    }

    /// Describes the gap in one line, with at most `names` people.
    pub fn text(&self, names: usize) -> String {
        let name = self.name.as_deref().unwrap_or_default();
        let room = self.room.as_deref().unwrap_or("a direct conversation");
        let subject = match self.kind {
            GapKind::Webhook => format!("webhook {name} in {room}"),
            GapKind::Message => format!("an urgent message in {room}"),
            GapKind::Team => format!("team {name}"),
        };
        let count = self.unreached.len() + self.more_unreached;
        let people = list(self.unreached.iter().take(names), count);
        let mut text = match (self.pages_nobody, count) {
            (true, 0) => format!("{subject} pages nobody"),
            (true, _) => format!("{subject} pages nobody: {people}"),
            (false, _) => format!("{subject} cannot page {people}"),
        };
        text.extend(self.refused.iter().map(|why| format!(": it cannot post ({why})")));
        if self.at_old_limit {
            text += &format!("; {OLD_LIMIT}");
        }
        if !self.fallback.is_empty() {
            text += &format!("; it falls back on {}", self.fallback.join(", "));
        }
        printable(&text).into_owned()
    }
}

/// Lists the first of `total` items, and counts the rest.
pub fn list(first: impl Iterator<Item = impl ToString>, total: usize) -> String {
    let first: Vec<_> = first.map(|item| item.to_string()).collect();
    match total.saturating_sub(first.len()) {
        0 => first.join(", "),
        rest => format!("{} and {rest} more", first.join(", ")),
    }
}

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Gaps {
    /// The worst first.
    pub gaps: Vec<Gap>,
    /// The number of gaps that are not listed.
    pub more_gaps: usize,
}

impl Gaps {
    /// Describes at most `most` gaps, each with at most as many people.
    pub fn lines(&self, most: usize) -> Vec<String> {
        let mut lines: Vec<_> = self.gaps.iter().take(most).map(|gap| gap.text(most)).collect();
        let rest = self.gaps.len() + self.more_gaps - lines.len();
        lines.extend((rest > 0).then(|| format!("and {rest} more webhooks, messages or teams")));
        lines
    }
}

/// The report of the server with the latest state, among those whose version looks for gaps.
pub(crate) fn reported(rows: &[NodeReport]) -> Option<&PushStatus> {
    let format = rows.iter().filter_map(NodeReport::fresh).map(|s| s.known_format).max()?;
    let current = rows.iter().filter_map(NodeReport::fresh).filter(|s| s.known_format == format);
    let reports = current.filter_map(|s| Some(((s.generation, s.applied), s.push.as_ref()?)));
    reports.max_by_key(|(position, push)| (*position, push.gaps.len())).map(|(_, push)| push)
}

fn gaps(rows: &[NodeReport]) -> &[PagingGap] {
    reported(rows).map_or(&[], |push| &push.gaps)
}

pub fn has_gaps(rows: &[NodeReport]) -> bool {
    !gaps(rows).is_empty()
}

pub(crate) fn reason(rows: &[NodeReport]) -> Option<Reason> {
    // A copy for inspection is meant to stay silent.
    let is_copy = summary::newest(rows).is_some_and(|status| status.is_copy);
    let is_severe = |gap: &PagingGap| gap.pages_nobody && gap.kind == GapKind::Webhook.code();
    (!is_copy && gaps(rows).iter().any(is_severe)).then_some(Reason::HookPagesNobody)
}

pub(crate) fn line(rows: &[NodeReport]) -> Option<Line> {
    let push = reported(rows).filter(|push| !push.gaps.is_empty())?;
    let counted = |kind: GapKind| {
        let noun = if kind == GapKind::Message { "urgent message" } else { kind.code() };
        match push.gaps.iter().filter(|gap| gap.kind == kind.code()).count() {
            0 => None,
            1 => Some(format!("1 {noun}")),
            count => Some(format!("{count} {noun}s")),
        }
    };
    let counts: Vec<_> = GapKind::ALL.into_iter().filter_map(counted).collect();
    let counts = list(counts.iter(), counts.len() + push.more_gaps as usize);
    Some(Line { kind: LineKind::Problem, text: format!("paging: {counts} cannot page everyone") })
}

/// The keys of [`Gaps`], with `null` for the values that only administrators get.
pub(crate) fn document(rows: &[NodeReport]) -> Value {
    let Some(push) = reported(rows) else { return Value::Null };
    let gap = |gap: &PagingGap| {
        json!({
            "at_old_limit": null, "fallback": null, "kind": gap.kind, "more_unreached": null,
            "name": null, "pages_nobody": gap.pages_nobody, "refused": null, "room": null,
            "unreached": null,
        })
    };
    json!({ "gaps": push.gaps.iter().map(gap).collect::<Value>(), "more_gaps": push.more_gaps })
}
