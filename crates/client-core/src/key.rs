//! Key pair of a device. It is created on this machine, and the private key never leaves it. A
//! signature proves that the client is the device, and not someone who has merely seen the token.

use bytes::Bytes;
use ring::signature::{Ed25519KeyPair, KeyPair};
use rustchat_chat::ids::{ClusterId, DeviceId};
use rustchat_wire::message::{Challenge, PublicKey};
use rustchat_wire::proof;
use std::sync::Arc;
use std::{fmt, io};

/// An Ed25519 key pair. Cheap to clone.
#[derive(Clone)]
pub struct DeviceKey {
    pair: Arc<Ed25519KeyPair>,
    /// The key pair in PKCS#8 form, as it is saved.
    pkcs8: Bytes,
}

impl fmt::Debug for DeviceKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DeviceKey")
    }
}

impl DeviceKey {
    /// Generates a new key pair.
    ///
    /// # Errors
    /// The system's random number generator fails.
    pub fn generate() -> io::Result<Self> {
        let pkcs8 = rustchat_net::keygen::new_key_pair()?;
        Self::read(&pkcs8).ok_or_else(|| io::Error::other("the key is damaged"))
    }

    /// Parses a saved key pair; `None` if it is invalid.
    pub fn read(pkcs8: &[u8]) -> Option<Self> {
        let pair = Ed25519KeyPair::from_pkcs8(pkcs8).ok()?;
        Some(Self { pair: Arc::new(pair), pkcs8: Bytes::copy_from_slice(pkcs8) })
    }

    pub const fn pkcs8(&self) -> &Bytes {
        &self.pkcs8
    }

    pub fn public(&self) -> PublicKey {
        let mut key = PublicKey::default();
        key.iter_mut().zip(self.pair.public_key().as_ref()).for_each(|(to, from)| *to = *from);
        key
    }

    /// Signs the challenge of a login.
    pub fn sign(&self, cluster: ClusterId, device: DeviceId, challenge: &Challenge) -> Bytes {
        let text = proof::login(cluster, device, challenge);
        Bytes::copy_from_slice(self.pair.sign(&text).as_ref())
    }

    /// Signs the challenge of an operator's login.
    pub fn sign_operator_login(
        &self,
        cluster: ClusterId,
        device: DeviceId,
        challenge: &Challenge,
    ) -> Bytes {
        let text = proof::operator_login(cluster, device, challenge);
        Bytes::copy_from_slice(self.pair.sign(&text).as_ref())
    }

    /// Signs the challenge of a server of `cluster`, to connect there as a guest from the cluster
    /// `home`.
    pub fn sign_visit(&self, cluster: ClusterId, challenge: &Challenge, home: ClusterId) -> Bytes {
        let text = proof::visit(cluster, challenge, home);
        Bytes::copy_from_slice(self.pair.sign(&text).as_ref())
    }
}
