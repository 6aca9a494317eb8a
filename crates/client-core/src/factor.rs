//! The second factor of a login.

use rustchat_chat::secret::Secret;
use rustchat_wire::message::{FactorInput, FactorOffer};

/// What a login with the password gives as its second factor. The default is nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoginFactor(FactorInput);

impl LoginFactor {
    /// A code from the user's authenticator app, or a recovery code.
    pub fn code(code: impl Into<String>) -> Self {
        Self(FactorInput { code: Secret(code.into()), ..FactorInput::default() })
    }

    /// Enrols the user during the login. `code` is from an app that has scanned the offer.
    pub fn enrolment(offer: &FactorOffer, code: impl Into<String>) -> Self {
        Self(FactorInput { seed: Some(offer.seed.clone()), ..Self::code(code).0 })
    }

    pub(crate) fn input(&self) -> FactorInput {
        self.0.clone()
    }
}
