//! Requests and answers about retention and quotas.

use super::{Entry, List};
use rustchat_chat::ids::Seq;
use rustchat_chat::space::UNLIMITED;
use rustchat_report::space::{age, size};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::num::NonZeroU64;

/// A limit in a request: a number, `"none"` or `"default"`.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Limit {
    None,
    /// The cluster's limit applies.
    Default,
    #[serde(untagged)]
    Number(NonZeroU64),
}

impl Limit {
    /// The value in the state. `inherits`: another limit applies where none is set.
    pub const fn stored(self, inherits: bool) -> u64 {
        match self {
            Self::Number(number) if number.get() != UNLIMITED => number.get(),
            Self::None | Self::Number(_) if inherits => UNLIMITED,
            _ => 0,
        }
    }
}

/// A limit that is left out stays as it is.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct RetentionRequest {
    pub room: Option<String>,
    pub max_age_s: Option<Limit>,
    pub max_bytes: Option<Limit>,
    /// The largest file. This and the next two are left out for older servers, which refuse them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file_bytes: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub files_max_bytes: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub files_max_age_s: Option<Limit>,
    /// Confirms that existing messages or files are removed.
    #[serde(default)]
    pub yes: bool,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct QuotaRequest {
    pub user: Option<String>,
    pub max_bytes: Limit,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct UsageQuery {
    /// Only this room or user.
    pub name: Option<String>,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(bound = "T: Entry")]
pub struct Usage<T> {
    /// The largest rooms or users.
    #[serde(flatten)]
    pub entries: List<T>,
    pub left_out: usize,
    /// As in the status: see [`rustchat_report::space::document`].
    pub cluster: Value,
    /// `None` until all servers support files.
    pub files: Option<FileUsage>,
    pub schema: u32,
}

/// The files, with open uploads, and their limits.
#[derive(Debug, Deserialize, Serialize)]
pub struct FileUsage {
    pub count: usize,
    pub bytes: u64,
    pub file_bytes: u64,
    pub max_bytes: Option<u64>,
    pub max_age_s: Option<u64>,
}

impl FileUsage {
    /// The limits in a sentence.
    pub fn rule(&self) -> String {
        let each = size(self.file_bytes);
        let together = self.max_bytes.map_or_else(|| "any size".to_owned(), size);
        let kept = self.max_age_s.map_or_else(
            || "as long as their messages".to_owned(),
            |seconds| format!("for {}", age(seconds)),
        );
        format!("files may have {each} each and {together} together, and are kept {kept}")
    }
}

#[derive(Debug, Deserialize, Serialize)]
pub struct RoomUsage {
    pub room: Option<String>,
    pub bytes: u64,
    pub max_bytes: Option<u64>,
    pub max_age_s: Option<u64>,
    /// The age is set for this room, not for the cluster.
    pub own_age: bool,
    pub removed_messages: Seq,
}

impl Entry for RoomUsage {
    const LIST: &'static str = "rooms";
}

#[derive(Debug, Deserialize, Serialize)]
pub struct UserUsage {
    pub user: String,
    pub bytes: u64,
    pub quota_bytes: Option<u64>,
    pub own_quota: bool,
}

impl Entry for UserUsage {
    const LIST: &'static str = "users";
}
