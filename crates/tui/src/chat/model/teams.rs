//! The cluster's teams. Servers do not announce changes, so the list is fetched when it is needed.

use rustchat_wire::message::TeamInfo;

/// Minimum time between two requests, in milliseconds.
const REFRESH_MS: u64 = 10_000;

#[derive(Debug, Default)]
pub(crate) struct Teams {
    pub all: Vec<TeamInfo>,
    /// A mention was typed or has arrived since the last request.
    pub is_needed: bool,
    asked_ms: Option<u64>,
}

impl Teams {
    pub(crate) fn has(&self, name: &str) -> bool {
        self.all.iter().any(|team| team.name == name)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = String> {
        self.all.iter().map(|team| team.name.clone())
    }

    /// The names that mention a user: their own, and those of their teams.
    pub(crate) fn names_for<'a>(&'a self, user: &'a str) -> Vec<&'a str> {
        let teams = self.all.iter().filter(|team| team.members.iter().any(|it| it == user));
        teams.map(|team| team.name.as_str()).chain([user]).collect()
    }

    /// Returns true if it is time for a request, which then counts as made.
    pub(crate) fn poll(&mut self, now_ms: u64) -> bool {
        let is_due =
            self.asked_ms.is_none_or(|at_ms| self.is_needed && at_ms + REFRESH_MS <= now_ms);
        if is_due {
            self.asked_ms = Some(now_ms);
            self.is_needed = false;
        }
        is_due
    }
}
