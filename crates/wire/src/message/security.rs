//! Second factors, new devices, and the devices that descend from another.

use bytes::Bytes;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::rows::Device;
use rustchat_chat::secret::Secret;
use rustchat_chat::users::factor::FactorSeed;

/// The second factor in a login or registration. All parts are optional.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FactorInput {
    /// A TOTP code or a recovery code, as typed.
    pub code: Secret<String>,
    /// From a [`FactorOffer`], to enrol. The code then belongs to that factor.
    pub seed: Option<FactorSeed>,
    /// For the login of an operator or a spare device: a device that has given a code.
    pub device: Option<DeviceId>,
    /// That device's signature over [`crate::proof::operator_login`]. Without `device`, a signature
    /// over [`crate::proof::login`] with the login's own key.
    pub signature: Bytes,
}

/// A new factor for the user to add to their app. The server does not remember it.
#[derive(Clone, PartialEq, Eq)]
pub struct FactorOffer {
    /// 0 during a login.
    pub request: u32,
    pub seed: FactorSeed,
    /// In base32.
    pub secret: String,
    pub uri: String,
    pub qr_width: u32,
    /// One byte for each module of the URI's QR code, row by row; 1 is dark.
    pub qr: Bytes,
    pub recovery_codes: Vec<String>,
}

impl std::fmt::Debug for FactorOffer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "FactorOffer({})", self.request)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeFactor {
    pub request: u32,
    /// Not needed for [`FactorChange::Confirm`].
    pub password: Secret<String>,
    /// A code of the current factor; empty if there is none.
    pub code: Secret<String>,
    pub action: FactorChange,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FactorChange {
    /// Sets or replaces the factor. The code belongs to the new one.
    Enrol {
        seed: FactorSeed,
        code: Secret<String>,
    },
    Remove,
    /// Lets this device sign the user's logins as an operator.
    Confirm,
}

/// The protection of an account, as one of its devices sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Security {
    /// 0 if the client did not ask.
    pub request: u32,
    pub is_enrolled: bool,
    /// The cluster requires a second factor of this user.
    pub is_required: bool,
    /// How many are unused.
    pub recovery_codes: u32,
    pub is_device_confirmed: bool,
    pub min_password_chars: u32,
    /// 0 unless there were so many that somebody else may know the password.
    pub wrong_codes: u32,
    /// Those that this device has not shown yet, oldest first.
    pub new_devices: Vec<DeviceSummary>,
    /// When an administrator removed the second factor, if this device has not shown that yet.
    pub factor_reset_at_ms: Option<u64>,
    /// When an administrator reset the password and left the devices logged in, likewise.
    pub password_reset_at_ms: Option<u64>,
    /// Only in an answer: revoked devices of this operator have added access to other accounts that
    /// still works.
    pub has_left_access: bool,
}

impl Security {
    /// The warning for [`Self::has_left_access`].
    pub const LEFT_ACCESS: &str = "your revoked devices have added webhooks, links or devices of \
        other users, which still work. If a device was stolen, review them with `rustchat user \
        revoke NAME DEVICE`";

    /// The time of the newest notice, with which a device dismisses them all.
    pub fn newest_notice_ms(&self) -> Option<u64> {
        let added = self.new_devices.iter().map(|it| it.added_at_ms);
        added.chain(self.factor_reset_at_ms).chain(self.password_reset_at_ms).max()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceSummary {
    pub id: DeviceId,
    /// Or the label of its token. It may be empty, and an intruder may have chosen it.
    pub name: String,
    /// Milliseconds of UNIX time.
    pub added_at_ms: u64,
    pub added_by: Option<DeviceId>,
    pub is_token: bool,
    /// A token or link with which nobody has logged in.
    pub is_unused: bool,
    pub is_revoked: bool,
}

impl DeviceSummary {
    pub fn of(row: &Device) -> Self {
        Self {
            id: row.id,
            name: row.name_or_label().to_owned(),
            added_at_ms: row.access.announced_at_ms.unwrap_or(row.added_at_ms),
            added_by: row.access.added_by,
            is_token: row.token.is_some(),
            is_unused: row.is_unused_token(),
            is_revoked: row.revoked,
        }
    }
}
