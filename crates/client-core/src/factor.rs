//! The second factor of a login.

use crate::device::LocalDevice;
use crate::key::DeviceKey;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::secret::Secret;
use rustchat_wire::message::{Challenge, FactorInput, FactorOffer};

/// The second factor of a login with the password. The default gives none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoginFactor {
    input: FactorInput,
    /// The private key of `input.device`, in PKCS #8.
    parent_key: Option<Secret<Vec<u8>>>,
}

impl LoginFactor {
    /// A code from the user's authenticator app, or a recovery code.
    pub fn code(code: impl Into<String>) -> Self {
        let input = FactorInput { code: Secret(code.into()), ..FactorInput::default() };
        Self { input, parent_key: None }
    }

    /// Logs a spare device in with the signature of `parent`, which has just given a code.
    pub fn spare_of(parent: &LocalDevice) -> Self {
        let input = FactorInput { device: Some(parent.id), ..FactorInput::default() };
        Self { input, parent_key: parent.key_file().map(Secret) }
    }

    /// Enrols the user during the login. `code` is from an app that has scanned the offer.
    pub fn enrolment(offer: &FactorOffer, code: impl Into<String>) -> Self {
        let input = FactorInput { seed: Some(offer.seed.clone()), ..Self::code(code).input };
        Self { input, parent_key: None }
    }

    /// The input for a login at the server of `cluster` that has sent this challenge.
    pub(crate) fn input(&self, cluster: ClusterId, challenge: &Challenge) -> FactorInput {
        let key = self.parent_key.as_ref().and_then(|key| DeviceKey::read(&key.0));
        let sign = |(key, id): (DeviceKey, _)| key.sign_operator_login(cluster, id, challenge);
        let signature = key.zip(self.input.device).map(sign).unwrap_or_default();
        FactorInput { signature, ..self.input.clone() }
    }
}
