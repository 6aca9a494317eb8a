//! The key pair of a device.

use crate::convert::{Convert, convert};
use crate::frames::{Challenge, PublicKey};
use crate::shared::{ClusterId, DeviceId};
use bytes::Bytes;
use rustchat_client_core as inner;
use std::{fmt, io};

/// An Ed25519 key pair. Cheap to clone.
#[derive(Clone)]
pub struct DeviceKey {
    inner: inner::key::DeviceKey,
}

convert!(handle DeviceKey = inner::key::DeviceKey);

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
        inner::key::DeviceKey::generate().convert()
    }

    /// Parses a saved key pair; `None` if it is invalid.
    #[must_use]
    pub fn read(pkcs8: &[u8]) -> Option<Self> {
        inner::key::DeviceKey::read(pkcs8).convert()
    }

    /// The key pair in PKCS#8 form, for saving.
    #[must_use]
    pub const fn kept(&self) -> &Bytes {
        self.inner.pkcs8()
    }

    #[must_use]
    pub fn public(&self) -> PublicKey {
        self.inner.public()
    }

    /// Signs the challenge of a login.
    #[must_use]
    pub fn sign(&self, cluster: ClusterId, device: DeviceId, challenge: &Challenge) -> Bytes {
        self.inner.sign(cluster, device, challenge)
    }

    /// Signs the challenge of a server of `cluster`, to connect there as a guest from the cluster
    /// `home`.
    #[must_use]
    pub fn sign_visit(&self, cluster: ClusterId, challenge: &Challenge, home: ClusterId) -> Bytes {
        self.inner.sign_visit(cluster, challenge, home)
    }
}
