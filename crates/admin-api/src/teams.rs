//! Requests and answers about teams.

use crate::Entry;
use rustchat_report::paging::UnreachedPerson;
use serde::{Deserialize, Serialize};

#[derive(Debug, Deserialize, Serialize)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
pub enum TeamRequest {
    /// Creates the team, or replaces its members.
    Set {
        team: String,
        members: Vec<String>,
        /// Required with an empty list, which a failed script may produce.
        #[serde(default)]
        empty_ok: bool,
    },
    Delete {
        team: String,
    },
    /// Lets a person or a bot replace the members.
    Allow {
        team: String,
        user: String,
    },
    Disallow {
        team: String,
        user: String,
    },
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub struct TeamChanged {
    /// Human-readable warnings about users who cannot be paged after the change.
    pub warnings: Vec<String>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct TeamEntry {
    pub name: String,
    pub members: Vec<String>,
    /// Those who may replace the members, besides operators.
    pub managers: Vec<String>,
    pub unreached: Vec<UnreachedPerson>,
}

impl Entry for TeamEntry {
    const LIST: &'static str = "teams";
}

/// Formats the output of `team set`, for both administrators and team managers.
pub fn members_text(team: &str, members: &[String]) -> String {
    match members {
        [] => format!("@{team} has no members"),
        _ => format!("@{team} is {}", members.join(", ")),
    }
}
