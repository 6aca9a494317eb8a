//! Why a login failed at the second factor.

use rustchat_chat::refusal::Refusal;
use rustchat_client_core as inner;

/// Why a login with the right password failed. See
/// [`Client::factor_error`](crate::Client::factor_error).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FactorError {
    /// The user has a second factor, and no [code](crate::StartOptions::code) was given.
    CodeNeeded,
    /// The code is wrong. It counts towards the account's limit of guesses.
    WrongCode,
    /// The code was used before. The next one will work.
    CodeUsed,
    /// After too many wrong codes, only recovery codes are accepted for a while.
    CodeDelayed,
    /// The cluster requires a second factor, and the user must first run `rustchat factor setup`.
    EnrolmentNeeded,
}

impl FactorError {
    pub(crate) fn of(error: &inner::ClientError) -> Option<Self> {
        match error.refusal()? {
            Refusal::CodeNeeded => Some(Self::CodeNeeded),
            Refusal::WrongCode => Some(Self::WrongCode),
            Refusal::CodeUsed => Some(Self::CodeUsed),
            Refusal::CodeDelayed => Some(Self::CodeDelayed),
            Refusal::EnrolmentNeeded => Some(Self::EnrolmentNeeded),
            _ => None,
        }
    }
}
