//! The paths, requests and answers of the admin API, for the server and the command line. All of it
//! is released: a new key of a request is left out unless it is set, because older servers refuse
//! keys that they do not know, and a new key of an answer needs a default.
//!
//! Every document is written by way of [`Value`], which sorts its keys.

pub mod backup_job;
pub mod cluster;
pub mod hooks;
pub mod leavers;
pub mod login_policy;
pub mod progress;
pub mod push;
pub mod revocation;
pub mod rooms;
pub mod space;
pub mod teams;
pub mod users;

mod response;
mod switches;

pub use response::{AnswerText, document};

use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value, json};

pub const ADD_USERS: &str = "/v1/users/add";
pub const AUDIT: &str = "/v1/audit";
pub const BACKUP: &str = "/v1/backup";
pub const BACKUP_JOB: &str = "/v1/backup/job";
pub const DISABLE_USERS: &str = "/v1/users/disable";
pub const DRILLS: &str = "/v1/drills";
pub const DRILL_PROGRESS: &str = "/v1/drills/progress";
pub const FACTOR_GAPS: &str = "/v1/login-policy/gaps";
pub const HOOKS: &str = "/v1/hooks";
pub const HOOK_TEST: &str = "/v1/hooks/test";
pub const IDENTITIES: &str = "/v1/users/identities";
pub const INVITATIONS: &str = "/v1/invitations";
pub const LINKS: &str = "/v1/links";
pub const LOGIN_POLICY: &str = "/v1/login-policy";
pub const METRICS: &str = "/metrics";
pub const ORDERS: &str = "/v1/orders";
pub const PAGING: &str = "/v1/paging";
pub const PASSWORD_LINKS: &str = "/v1/users/links";
pub const PREFLIGHT: &str = "/v1/preflight";
pub const PUSH: &str = "/v1/push";
pub const PUSH_KEYS: &str = "/v1/push/keys";
pub const QUOTAS: &str = "/v1/quotas";
pub const REGISTRATION: &str = "/v1/registration";
pub const RETENTION: &str = "/v1/retention";
pub const REVOKE_INVITATION: &str = "/v1/invitations/revoke";
pub const REVOKE_RECENT: &str = "/v1/users/revoke";
pub const ROOMS: &str = "/v1/rooms";
pub const SCRUB: &str = "/v1/retention/scrub";
pub const STATUS: &str = "/v1/status";
pub const TEAMS: &str = "/v1/teams";
pub const USERS: &str = "/v1/users";
pub const VERIFY: &str = "/v1/verify";
/// Only for the other servers of the cluster.
pub const DIGESTS: &str = "/v1/digests";
pub const LAST_BACKUP: &str = "/v1/last-backup";
pub const PUSH_PROBES: &str = "/v1/push/probes";

/// The query of a POST whose command was typed with `add`. It only chooses the word in the audit
/// trail, where programs may look for the earlier spelling.
pub const TYPED_ADD: &str = "typed=add";

/// A request that is ready to be sent: a POST if it has a body, else a GET.
pub struct Request {
    /// With the query.
    pub path: String,
    pub body: Option<Value>,
}

impl Request {
    /// The fields of `query` that are set become parameters.
    pub fn get(path: &str, query: &impl Serialize) -> Self {
        let mut parameters = form_urlencoded::Serializer::new(String::new());
        for (key, value) in json!(query).as_object().into_iter().flatten() {
            match value {
                Value::Null => continue,
                Value::String(text) => parameters.append_pair(key, text),
                other => parameters.append_pair(key, &other.to_string()),
            };
        }
        let path = format!("{path}?{}", parameters.finish()).trim_end_matches('?').to_owned();
        Self { path, body: None }
    }

    pub fn post(path: &str, body: &impl Serialize) -> Self {
        Self { path: path.to_owned(), body: Some(json!(body)) }
    }
}

/// A request without parameters, or an answer without fields of its own.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct Empty {}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ResultCode {
    Done,
    /// A person must compare the key of another cluster first.
    Confirm,
    Refused,
    Forbidden,
    /// The user, room or other object that the command names does not exist.
    Missing,
    NotNow,
    /// The command may still take effect.
    Unknown,
    /// Also stands for the codes that this version does not know.
    #[default]
    #[serde(other)]
    Malformed,
}

/// The answer to a command. Only one that is done has `fields`.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct Answer<T = Empty> {
    pub result: ResultCode,
    /// For people. Lists have none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub text: String,
    /// With `not_now`: history is being moved, and the request is to be repeated.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub moving: bool,
    /// With `confirm`: the key to compare.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
    /// A side effect of a command that is done, which its caller may not expect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    #[serde(flatten)]
    pub fields: T,
}

impl Answer {
    pub fn new(result: ResultCode, text: impl Into<String>) -> Self {
        Self { result, text: text.into(), ..Self::default() }
    }

    pub fn done(text: impl Into<String>) -> Self {
        Self::new(ResultCode::Done, text)
    }

    pub fn with<T>(self, fields: T) -> Answer<T> {
        let Self { result, text, moving, fingerprint, warning, .. } = self;
        Answer { result, text, moving, fingerprint, warning, fields }
    }
}

impl<T> Answer<T> {
    /// A successful answer without a text.
    pub fn of(fields: T) -> Self {
        Answer::done("").with(fields)
    }

    /// Adds a sentence to the warning.
    pub fn warn(&mut self, text: String) {
        self.warning = Some(match self.warning.take() {
            Some(earlier) => format!("{earlier}. Also, {text}"),
            None => text,
        });
    }
}

/// An entry of a list.
pub trait Entry: Serialize + DeserializeOwned {
    /// The key of the list in a document.
    const LIST: &'static str;
}

/// Entries, as an object with the key [`Entry::LIST`].
#[derive(Debug)]
pub struct List<T>(pub Vec<T>);

impl<T: Entry> Serialize for List<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map([(T::LIST, &self.0)])
    }
}

impl<'de, T: Entry> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let entries = Map::deserialize(deserializer)?.remove(T::LIST);
        let entries = entries.ok_or_else(|| D::Error::missing_field(T::LIST))?;
        serde_json::from_value(entries).map(Self).map_err(D::Error::custom)
    }
}

/// A part of a long list.
#[derive(Debug, Deserialize, Serialize)]
#[serde(bound = "T: Entry")]
pub struct Page<T> {
    #[serde(flatten)]
    pub entries: List<T>,
    /// The value of `after` that requests the next page.
    pub next: Option<String>,
}

impl<T> Page<T> {
    /// The first `size` rows. `position` is what a list that is sorted by it continues after.
    pub fn of<R>(
        rows: impl Iterator<Item = R>,
        size: usize,
        position: impl FnOnce(&R) -> Option<String>,
        entry: impl FnMut(R) -> T,
    ) -> Self {
        let rows: Vec<R> = rows.take(size).collect();
        let next = rows.get(size - 1).and_then(position);
        Self { entries: List(rows.into_iter().map(entry).collect()), next }
    }
}

#[cfg(test)]
mod tests;
