//! Requests and answers about rooms.

pub use crate::switches::{SwitchValues, switches};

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
#[serde(default)]
pub struct SetRequest {
    pub room: String,
    pub name: Option<String>,
    pub topic: Option<String>,
    #[serde(flatten, deserialize_with = "SwitchValues::of_request")]
    pub switches: SwitchValues,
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
    #[serde(flatten, deserialize_with = "SwitchValues::of_entry")]
    pub switches: SwitchValues,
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
