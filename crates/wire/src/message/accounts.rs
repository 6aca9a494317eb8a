//! Users, their passwords and their devices.

use super::security::FactorInput;
use crate::certificate::PublicKey;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::rows::{User, UserStatus};

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Credentials {
    /// As typed; the server folds it to lower case.
    pub name: String,
    /// `Debug` leaves this out.
    pub password: String,
    /// The device's public key, if it has one. From then on, a login with the token needs a
    /// signature, too.
    pub key: Option<PublicKey>,
    /// For a registration: the code of an invitation; empty if there is none.
    pub invite: String,
    pub factor: FactorInput,
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Credentials({:?})", self.name)
    }
}

#[derive(Clone, PartialEq, Eq)]
pub struct ChangePassword {
    pub request: u32,
    /// `Debug` leaves this out.
    pub old: String,
    /// `Debug` leaves this out.
    pub new: String,
    /// If false, every other device of the user is revoked.
    pub keep_devices: bool,
}

impl std::fmt::Debug for ChangePassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ChangePassword({}, keep {})", self.request, self.keep_devices)
    }
}

/// A device as its user sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeviceInfo {
    pub id: DeviceId,
    /// Its first login, in milliseconds of UNIX time.
    pub added_at_ms: u64,
    /// Its latest login, in milliseconds of UNIX time; 0 if unknown.
    pub seen_at_ms: u64,
    /// The device cannot log in with its token.
    pub revoked: bool,
    /// This is the requesting device.
    pub own: bool,
    /// The device that made its token or link; `None` if there is none, or none was recorded.
    pub added_by: Option<DeviceId>,
}

/// A user of the cluster. All texts come from other people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Person {
    pub user: UserId,
    pub name: String,
    /// Chosen by the user, and not unique; may be empty.
    pub full_name: String,
    /// Why the user is away; empty while they are not.
    pub away: String,
    pub is_bot: bool,
    pub is_disabled: bool,
    /// The user is not paged until then. It may have passed.
    pub away_until_ms: Option<u64>,
}

impl Person {
    pub fn of(user: &User) -> Self {
        Self {
            user: user.id,
            name: if user.has_name() { user.name.to_string() } else { String::new() },
            full_name: user.profile.full_name.clone(),
            away: user.profile.away.clone(),
            is_bot: user.account.bot,
            is_disabled: user.account.status == UserStatus::Disabled,
            away_until_ms: user.profile.away_until_ms,
        }
    }

    /// Whether this entry removes the user from the directory.
    pub const fn is_deleted(&self) -> bool {
        self.name.is_empty()
    }
}
