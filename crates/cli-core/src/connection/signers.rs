//! The devices on this machine that can sign an operator's login.

use rustchat_chat::name::UserName;
use rustchat_client_core::device::LocalDevice;
use rustchat_client_core::key::DeviceKey;
use rustchat_wire::message::{FactorInput, Welcome};
use std::cmp::Reverse;
use std::path::Path;

#[derive(Clone, Debug)]
pub(super) struct Signer {
    device: LocalDevice,
    key: DeviceKey,
}

impl Signer {
    /// The devices of this user that are logged in, at any cluster. Needs no server.
    pub(super) fn all(state: &Path, user: &str) -> Vec<Self> {
        let Ok(user) = UserName::fold(user) else { return Vec::new() };
        let mut devices = LocalDevice::all(state, user.as_str());
        devices.sort_by_cached_key(|device| Reverse(device.marked_as_signer_at()));
        let signer = |device: LocalDevice| Some(Self { key: device.login_key()?, device });
        devices.into_iter().filter_map(signer).collect()
    }

    /// Whether the server's cluster may know the device. A restored cluster has a new ID.
    pub(super) fn belongs_to(&self, welcome: &Welcome) -> bool {
        self.device.cluster == welcome.cluster || welcome.former.contains(&self.device.cluster)
    }

    pub(super) fn sign(&self, welcome: &Welcome) -> FactorInput {
        let id = self.device.id;
        let signature = self.key.sign_operator_login(welcome.cluster, id, &welcome.challenge);
        FactorInput { device: Some(id), signature, ..FactorInput::default() }
    }

    /// Makes later commands try this device first, since each rejected login is audited.
    pub(super) fn prefer(&self) {
        if let Err(error) = self.device.mark_as_signer() {
            tracing::debug!(%error, "cannot remember the device that signs operator logins");
        }
    }
}
