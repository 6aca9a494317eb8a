//! How a device got its access.

use crate::ids::DeviceId;

/// Part of a device's row. All defaults in rows from before
/// [`crate::feature::Feature::SecondFactor`]. Times are log times, in milliseconds of UNIX time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeviceAccess {
    /// The device that made its token or link. That of an operator may belong to another user.
    pub added_by: Option<DeviceId>,
    /// When it got its current token. Read it through [`crate::rows::Device::granted_at_ms`].
    pub granted_at_ms: Option<u64>,
    /// When it last became a new device to its user: a repeated login with the same key does not
    /// count, but one without a key does.
    pub announced_at_ms: Option<u64>,
    /// It has shown its user the devices that were announced up to this time.
    pub told_upto_ms: Option<u64>,
    pub code: Option<Box<AcceptedCode>>,
}

/// The code with which a device logged in, enrolled or confirmed itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcceptedCode {
    /// Recognizes the code in a repeated login.
    pub digest: [u8; 32],
    /// See [`crate::users::factor::GivenCode::at_ms`].
    pub at_ms: u64,
    /// The factor's [`crate::users::factor::Factor::enrolled_at_ms`], so that the code stops
    /// counting when the factor is replaced.
    pub enrolled_at_ms: u64,
    pub is_recovery: bool,
}

impl DeviceAccess {
    /// Whether `added_by` was recorded. If so, `None` stands for a login with the password.
    pub const fn has_origin(&self) -> bool {
        self.announced_at_ms.is_some()
    }

    /// The access of a device that is new at this time.
    pub(crate) const fn new(added_by: Option<DeviceId>, at_ms: u64) -> Self {
        let at_ms = Some(at_ms);
        Self {
            added_by,
            granted_at_ms: at_ms,
            announced_at_ms: at_ms,
            told_upto_ms: at_ms,
            code: None,
        }
    }
}
