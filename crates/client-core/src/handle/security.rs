//! The user's second factor, and the devices that descend from a device.

use super::Client;
use crate::ClientError;
use crate::requests::{Answer, FactorRequest, Question};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::secret::Secret;
use rustchat_chat::users::password::prepared;
use rustchat_wire::message::{DeviceSummary, FactorOffer, Security};

/// All of these fail with [`Refusal::OldServers`] until every server has version 0.5.0.
impl Client {
    /// The state of the user's second factor, and what the cluster's policy requires.
    pub async fn security(&self) -> Result<Security, ClientError> {
        match self.ask(Question::Security).await? {
            Answer::Security(security) => Ok(security),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    /// Asks for a new secret. Nothing changes until [`Client::change_factor`] enrols with it.
    pub async fn new_factor(&self) -> Result<FactorOffer, ClientError> {
        match self.ask(Question::NewFactor).await? {
            Answer::FactorOffer(offer) => Ok(*offer),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    /// Enrols the user, removes their factor, or confirms this device.
    pub async fn change_factor(&self, change: FactorRequest) -> Result<(), ClientError> {
        let question = |password| {
            Question::ChangeFactor(FactorRequest { password: Secret(password), ..change.clone() })
        };
        self.ask_with_password(&change.password.0, question).await
    }

    /// The valid devices, tokens and links that `device` has added, directly or through others.
    /// Leaves out this client's device and its descendants.
    pub async fn descendants(&self, device: DeviceId) -> Result<Vec<DeviceSummary>, ClientError> {
        match self.ask(Question::Descendants(device)).await? {
            Answer::Descendants(devices) => Ok(devices),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    /// Atomically revokes a device and its [`Client::descendants`].
    pub async fn revoke_with_descendants(&self, device: DeviceId) -> Result<(), ClientError> {
        self.ask(Question::RevokeWithDescendants(device)).await.map(drop)
    }

    /// Asks with the normalized password, and then with the password as it was given: an older
    /// server may have hashed it without normalizing it.
    pub(super) async fn ask_with_password(
        &self,
        password: &str,
        question: impl Fn(String) -> Question,
    ) -> Result<(), ClientError> {
        let normalized = prepared(password);
        let has_another_form = normalized != password;
        match self.ask(question(normalized)).await {
            Err(ClientError::Refused(Refusal::BadCredentials)) if has_another_form => {
                self.ask(question(password.to_owned())).await.map(drop)
            }
            result => result.map(drop),
        }
    }
}
