//! The requests about the second factor in a log entry, and their answers.

use super::totp::Key;

pub(crate) type DeviceId = [u8; 16];
/// Identifies a login or a change. The log may repeat it.
pub(crate) type RequestId = [u8; 16];
pub(crate) type RecoveryHash = [u8; 32];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Code {
    Totp(u32),
    Recovery(RecoveryHash),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GivenCode {
    pub code: Code,
    /// The clock of the server that received it.
    pub at_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Enrolment {
    pub key: Key,
    pub recovery_hashes: Vec<RecoveryHash>,
    pub code: GivenCode,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Accepted,
    CodeNeeded,
    WrongCode,
    CodeUsed,
    CodeDelayed,
    EnrolmentNeeded,
}

/// A login with the right password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Login {
    pub id: RequestId,
    pub device: DeviceId,
    pub device_key: Vec<u8>,
    /// The login gives its signature in place of a code.
    pub is_signed: bool,
    /// With an enrolment, this is its code.
    pub code: Option<GivenCode>,
    pub enrolment: Option<Enrolment>,
    pub answer: Answer,
}

/// A logged-in device sets, replaces or removes the factor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Change {
    pub id: RequestId,
    pub device: DeviceId,
    /// A code of the present factor.
    pub code: Option<GivenCode>,
    /// `None` removes the factor.
    pub enrolment: Option<Enrolment>,
    pub answer: Answer,
}

/// An administrator's command has a `version`, and counts only if nothing came between.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fact {
    Login(Login),
    Change(Change),
    Reset {
        version: u64,
    },
    SetOperator {
        version: u64,
        is_on: bool,
    },
    SetPolicy {
        version: u64,
        covers_operators: bool,
    },
    /// The key in the account's row after the entry.
    Stored(Option<Key>),
}
