//! Requests and answers about people who leave.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Disables these users. Those who are disabled already are no error.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct DisableRequest {
    pub users: Vec<String>,
    #[serde(default)]
    pub dry_run: bool,
}

/// The answer to each request that disables or deletes users.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct LeftBehind {
    pub may_know: BTreeSet<Access>,
    /// Rooms without another active owner.
    pub ownerless: BTreeSet<String>,
    /// Urgent webhooks that page nobody without these users, each as `NAME in #ROOM`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub pages_nobody: BTreeSet<String>,
}

/// A way into the chat that does not end with a person's account.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub struct Access {
    /// `registration`, `invitation`, `password_link`, `hook` or `bot`.
    pub kind: String,
    /// False if only somebody with a shell on a server had reason to know it.
    pub likely: bool,
    /// Describes it for people.
    pub text: String,
    /// The command that ends it.
    pub revoke: String,
}

impl LeftBehind {
    pub fn paging_warnings(&self, who: &str) -> impl Iterator<Item = String> {
        self.pages_nobody.iter().map(move |hook| {
            format!(
                "warning: without {who}, webhook {hook} pages nobody: see `rustchat hook list`, and \
                 choose recipients with `rustchat team set` or `rustchat hook set`"
            )
        })
    }

    pub fn ownerless_warning(&self) -> Option<String> {
        if self.ownerless.is_empty() {
            return None;
        }
        let rooms: Vec<_> = self.ownerless.iter().map(String::as_str).collect();
        Some(format!(
            "no active owner is left in {}: choose one with `rustchat rooms role ROOM USER owner`",
            rooms.join(", ")
        ))
    }
}
