//! Requests and answers about registration, invitations and users. Times are in RFC 3339.

use super::push::LastDrill;
use super::{Entry, Page};
use rustchat_chat::ids::Seq;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Sets who may register. The answer to a GET has the same field.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct PolicyRequest {
    pub registration: PolicyName,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum PolicyName {
    Open,
    Invite,
    Closed,
}

impl PolicyName {
    pub const fn word(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Invite => "invite",
            Self::Closed => "closed",
        }
    }

    pub const fn meaning(self) -> &'static str {
        match self {
            Self::Open => "anybody may register",
            Self::Invite => "new users need an invitation",
            Self::Closed => "nobody may register",
        }
    }
}

/// A request for an invitation. Its code stays with the administrator who made it.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct InviteRequest {
    /// BLAKE3 of the code, in hexadecimal.
    pub code_hash: String,
    pub valid_s: u64,
    /// The hashes of further invitations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub more: Vec<String>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub label: String,
}

/// The answer to an [`InviteRequest`].
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct Invited {
    /// The address of the page for browsers, if a server has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub web_url: Option<String>,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct RevokeRequest {
    /// The ID, or its start.
    pub id: String,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct InvitationEntry {
    pub id: String,
    pub expires_at: String,
    #[serde(default)]
    pub label: String,
}

impl Entry for InvitationEntry {
    const LIST: &'static str = "invitations";
}

/// Adds all of these users, or none.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct AddUsersRequest {
    pub users: Vec<NewUserRequest>,
    /// If set, the users get links in place of passwords.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub links_valid_s: Option<u64>,
    /// Only checks the request, which then needs no hashes.
    #[serde(default)]
    pub dry_run: bool,
}

/// The query of an [`AddUsersRequest`]. It is not in the body, because servers up to 0.4 would
/// reject it there.
#[derive(Debug, Deserialize, Serialize)]
pub struct AddUsersQuery {
    /// The characters of the shortest password, which the hashes do not reveal. Needed if the
    /// cluster has a minimum length.
    pub shortest_password: Option<usize>,
}

#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct NewUserRequest {
    pub name: String,
    #[serde(default)]
    pub full_name: String,
    /// The caller hashes, because hundreds of passwords would delay a server's logins.
    #[serde(default)]
    pub password_hash: String,
    /// See [`NewLink::code_hash`].
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub code_hash: String,
    /// See [`UserEntry::identity`]. Needs [`Added::stores_identities`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub identity: Vec<String>,
}

/// Replaces the identities of these users.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct IdentitiesRequest {
    pub users: Vec<NewIdentity>,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct NewIdentity {
    pub name: String,
    /// See [`UserEntry::identity`].
    pub identity: Vec<String>,
}

/// The answer to an [`AddUsersRequest`].
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Added {
    /// A 0.3.0 server does not send this.
    pub no_default_room: Option<bool>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub upgraded_from_0_3: bool,
    /// False until all servers run 0.5.0.
    pub stores_identities: bool,
    /// The cluster's minimum length of new passwords.
    pub min_password_chars: u32,
    /// Empty unless the users get links.
    pub target: LinkTarget,
}

impl Added {
    /// Whether the cluster runs 0.3.0, or was upgraded directly from it.
    pub const fn is_from_0_3(&self) -> bool {
        self.upgraded_from_0_3 || self.no_default_room.is_none()
    }
}

/// The addresses that go into a password link.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct LinkTarget {
    /// The page for browsers, if a server has one.
    pub web_url: Option<String>,
    /// `host:port` for terminals.
    pub servers: Vec<String>,
}

/// Gives users links with which they choose a password, and ends their earlier links.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LinksRequest {
    pub users: Vec<NewLink>,
    pub valid_s: u64,
    /// Ends their passwords. Otherwise those who have one are left out.
    #[serde(default)]
    pub reset: bool,
    #[serde(default)]
    pub keep_devices: bool,
    #[serde(default)]
    pub dry_run: bool,
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct NewLink {
    pub name: String,
    /// BLAKE3 of the link's secret, in hexadecimal.
    pub code_hash: String,
}

/// The answer to a [`LinksRequest`].
#[derive(Debug, Deserialize, Serialize)]
pub struct Linked {
    pub target: LinkTarget,
    /// The users who got no link: they have a password, or are disabled or gone.
    pub left_out: Vec<String>,
}

#[derive(Deserialize, Serialize)]
pub struct UserRequest {
    pub user: String,
    #[serde(flatten)]
    pub order: Order,
}

/// Variants without fields have braces, or unknown fields would pass.
#[derive(Deserialize, Serialize)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
pub enum Order {
    Disable {},
    Enable {},
    Delete {},
    Rename {
        name: String,
    },
    ResetPassword {
        password: String,
        #[serde(default)]
        keep_devices: bool,
    },
    /// `device` is a label or the start of an ID.
    Revoke {
        device: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        with_descendants: bool,
    },
    RevokeAll {
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        with_descendants: bool,
    },
    ResetFactor {},
    Operator {
        on: bool,
    },
    Emergency {
        on: bool,
    },
    /// Disables the user, and deletes a page of their messages: see [`Erased`].
    Erase {
        after: Option<String>,
    },
    /// Reads a page of the user's messages: see [`Exported`].
    Export {
        after: Option<String>,
    },
    /// Reads the next bytes of the file of one of these messages: see [`ExportedFile`].
    ExportFile {
        message: String,
        offset: u64,
    },
}

/// Without a user's name, all users are listed.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct UserQuery {
    /// Describe this user.
    pub name: Option<String>,
    /// List the devices of this user.
    pub devices: Option<String>,
    /// List the conversations and rooms of this user.
    pub conversations: Option<String>,
    /// The `next` value of the previous page.
    pub after: Option<String>,
}

/// The answer to [`UserQuery::name`].
#[derive(Debug, Deserialize, Serialize)]
pub struct Described {
    pub user: UserEntry,
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub struct UserEntry {
    pub id: String,
    pub name: String,
    pub status: String,
    pub bot: bool,
    pub operator: bool,
    /// Those that are not revoked.
    pub devices: usize,
    pub bytes: u64,
    pub quota: Option<u64>,
    pub registered_at: Option<String>,
    pub seen_at: Option<String>,
    #[serde(default)]
    pub online: bool,
    #[serde(default)]
    pub full_name: String,
    /// The label of the invitation with which the user has registered.
    #[serde(default)]
    pub invitation: String,
    /// The user was given a link, and has not chosen a password.
    #[serde(default)]
    pub awaits_password: bool,
    /// `None` without a valid link.
    pub link_expires_at: Option<String>,
    #[serde(default)]
    pub emergency: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_names: Vec<String>,
    /// Digests by which an import recognizes the account's owner. `None` until all servers run 0.5.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identity: Option<Vec<String>>,
    /// The devices that get push; `None` in a cluster that has never had it on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subscriptions: Option<usize>,
    /// Those of them whose last push the service has rejected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejected_subscriptions: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_drill: Option<LastDrill>,
    /// `None` unless the user has a second factor.
    #[serde(default)]
    pub second_factor: Option<FactorEntry>,
    /// The login policy requires a second factor of this user.
    #[serde(default)]
    pub second_factor_required: bool,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct FactorEntry {
    pub enrolled_at: String,
    /// How many are unused.
    pub recovery_codes: usize,
    /// The wrong codes since the last right one. Each came with the right password.
    pub wrong_codes: u32,
}

impl Entry for UserEntry {
    const LIST: &'static str = "users";
}

#[derive(Debug, Deserialize, Serialize)]
pub struct DeviceEntry {
    pub id: String,
    /// `login`, `token` or `hook`.
    pub kind: String,
    pub label: String,
    pub revoked: bool,
    /// The room in which a hook posts.
    pub room: Option<String>,
    pub added_at: Option<String>,
    pub seen_at: Option<String>,
    /// The ID of the device that made its token or link, which may be an operator's.
    #[serde(default)]
    pub added_by: Option<String>,
}

impl Entry for DeviceEntry {
    const LIST: &'static str = "devices";
}

#[derive(Debug, Deserialize, Serialize)]
pub struct ConversationEntry {
    pub conversation: String,
    pub name: String,
    pub read: Option<Seq>,
    /// `None` in a direct conversation.
    pub role: Option<String>,
}

impl Entry for ConversationEntry {
    const LIST: &'static str = "conversations";
}

#[derive(Debug, Deserialize, Serialize)]
pub struct Exported {
    #[serde(flatten)]
    pub page: Page<MessageEntry>,
    /// Some messages were lost, so their senders are unknown.
    pub incomplete: bool,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct MessageEntry {
    pub id: String,
    pub conversation: String,
    pub seq: Seq,
    pub at: String,
    pub from: String,
    pub to: String,
    pub kind: String,
    pub refers_to: Option<String>,
    pub text: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<FileEntry>,
}

impl Entry for MessageEntry {
    const LIST: &'static str = "messages";
}

#[derive(Debug, Deserialize, Serialize)]
pub struct FileEntry {
    pub name: String,
    pub size: u64,
    pub sha256: String,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct ExportedFile {
    /// In hexadecimal digits; empty if the file was removed meanwhile.
    pub data: String,
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub struct Erased {
    pub deleted: usize,
    /// Conversations in which only another cluster can delete.
    pub kept_in: BTreeSet<String>,
    /// Rooms whose cluster has not answered the deletions yet.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub waiting_in: BTreeSet<String>,
    /// Warnings about what the deletions may leave behind.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub remnants: BTreeSet<String>,
    pub incomplete: bool,
    pub next: Option<String>,
}
