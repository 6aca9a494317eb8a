//! Requests and answers about rooms.

use super::Entry;
use serde::{Deserialize, Serialize};

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct RoomQuery {
    /// List the members of this room instead of all rooms.
    pub members: Option<String>,
    /// The `next` value of the previous page.
    pub after: Option<String>,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(tag = "order", rename_all = "snake_case")]
pub enum RoomRequest {
    Create(CreateRequest),
    Set(SetRequest),
    Role(RoleRequest),
    Join(JoinRequest),
    Delete(DeleteRequest),
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct JoinRequest {
    pub room: String,
    #[serde(default)]
    pub users: Vec<String>,
    /// All people who may log in and are not banned.
    #[serde(default)]
    pub everybody: bool,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct DeleteRequest {
    pub room: String,
    /// Only says what would be deleted.
    #[serde(default)]
    pub dry_run: bool,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct CreateRequest {
    pub room: String,
    #[serde(default)]
    pub topic: String,
    #[serde(default)]
    pub private: bool,
    #[serde(default)]
    pub default: bool,
    /// Name of a user. If unset, the first user to join becomes the owner.
    pub owner: Option<String>,
}

/// Omitted settings stay unchanged.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct SetRequest {
    pub room: String,
    pub name: Option<String>,
    pub topic: Option<String>,
    pub private: Option<bool>,
    pub moderated: Option<bool>,
    pub shared_history: Option<bool>,
    pub default: Option<bool>,
    pub archived: Option<bool>,
    /// Left out unless it is set, since servers before 0.3.0 refuse unknown fields.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mention_all: Option<bool>,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct RoleRequest {
    pub room: String,
    pub user: String,
    /// A role as [`rustchat_chat::rooms::note::role_word`] spells it.
    pub role: String,
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub struct RoomEntry {
    pub conversation: String,
    /// With its `#`.
    pub room: Option<String>,
    pub topic: String,
    pub members: u64,
    pub messages: u64,
    pub last_at: Option<String>,
    pub archived: bool,
    pub default: bool,
    pub moderated: bool,
    pub private: bool,
    pub shared_history: bool,
    #[serde(default)]
    pub mention_all: bool,
}

impl Entry for RoomEntry {
    const LIST: &'static str = "rooms";
}

#[derive(Debug, Deserialize, Serialize)]
pub struct MemberEntry {
    pub user: String,
    pub role: String,
}

impl Entry for MemberEntry {
    const LIST: &'static str = "members";
}
