//! The cluster's requirements for second factors and new passwords.

use crate::users::password::prepared;

/// The users who must have a second factor. Bots are always exempt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum FactorPolicy {
    #[default]
    Off,
    Operators,
    Everyone,
}

/// The default requires nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LoginPolicy {
    pub second_factor: FactorPolicy,
    /// The minimum length of new passwords. Existing ones keep working.
    pub min_password_chars: u32,
    /// Number of changes, so that a repeated one is not applied over a later one.
    pub version: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this password is too short: choose one with at least {min_chars} characters")]
pub struct PasswordTooShort {
    pub min_chars: u32,
}

/// The length of a password, as the policy counts it.
pub fn password_chars(password: &str) -> usize {
    prepared(password).chars().count()
}

impl LoginPolicy {
    /// Checks a new password. Apply sees only hashes, so those who hash a password call this.
    pub fn check_password(&self, password: &str) -> Result<(), PasswordTooShort> {
        let min_chars = self.min_password_chars;
        let is_long_enough = password_chars(password) >= min_chars as usize;
        is_long_enough.then_some(()).ok_or(PasswordTooShort { min_chars })
    }
}
