//! Requests and answers about revoking devices, tokens and login links. Times are in RFC 3339.

use serde::{Deserialize, Serialize};

/// A way into an account.
#[derive(Debug, Deserialize, Serialize)]
pub struct Credential {
    pub user: String,
    /// `login`, `token`, `hook` or `password_link`. An unused device link is a token.
    pub kind: String,
    /// `None` for a password link.
    pub id: Option<String>,
    pub label: String,
    /// When it got its current secret.
    pub granted_at: String,
    /// The ID of the device that has added it.
    pub added_by: Option<String>,
}

/// The answer to the orders `revoke` and `revoke_all`. Servers up to 0.4 send none of these keys.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Revocation {
    /// The full ID of the device, unless all were revoked.
    pub device: Option<String>,
    /// The unused tokens and links that the revoked devices had made.
    pub cancelled: Vec<Credential>,
    /// Everything else that they have added, directly or through other devices.
    pub descendants: Vec<Credential>,
    pub descendants_revoked: bool,
    /// How many of the user's valid devices and tokens are too old to have a recorded origin.
    pub unknown_origin: usize,
    /// The node IDs of the servers that are not known to have applied the revocation.
    pub unapplied_servers: Vec<String>,
}

/// Revokes what all users were granted since a time, one page of users in each request.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct SweepRequest {
    /// In milliseconds of UNIX time.
    pub added_since_ms: u64,
    #[serde(default)]
    pub dry_run: bool,
    /// The `next` value of the previous page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
}

/// The answer to a [`SweepRequest`].
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct Sweep {
    /// The revoked credentials. In a dry run, those that would be revoked.
    pub revoked: Vec<Credential>,
    /// Recent access that the command leaves for the administrator to review.
    pub spared: Vec<Spared>,
    /// The users who lose a push subscription.
    pub lose_push: Vec<String>,
    /// See [`Revocation::unapplied_servers`]. Only the last page has them.
    pub unapplied_servers: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// Something that an administrator has to judge.
#[derive(Debug, Deserialize, Serialize)]
pub struct Spared {
    /// `hook`, `bot`, `user`, `password`, `operator`, `factor`, `password_link`, `invitation`,
    /// `own_device` or `unrecorded`.
    pub kind: String,
    pub text: String,
    /// The command that ends it, or for `unrecorded` shows it.
    pub revoke: String,
}
