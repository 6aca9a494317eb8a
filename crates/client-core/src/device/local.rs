//! Reads the user's devices on this machine without taking them, so also while they are in use.

use super::files::{read, read_json, read_token};
use super::identity::StoredIdentity;
use crate::key::DeviceKey;
use rustchat_chat::ids::{ClusterId, DeviceId};
use rustchat_chat::limits;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

/// An empty file, written when a server accepts the device's signature of an operator login.
const SIGNER: &str = "signer";
/// How far the clocks of this machine and of the cluster may differ, in milliseconds.
const CLOCK_SKEW_MS: u64 = 60_000;

/// A device in the state directory that a cluster knows.
#[derive(Clone, Debug)]
pub struct LocalDevice {
    pub id: DeviceId,
    pub cluster: ClusterId,
    dir: PathBuf,
}

impl LocalDevice {
    /// The devices of `user` below `state`. Leaves out those that cannot be read.
    pub fn all(state: &Path, user: &str) -> Vec<Self> {
        let devices = state.join(user).join("devices");
        (1..=limits::DEVICES).filter_map(|n| Self::read(devices.join(n.to_string()))).collect()
    }

    fn read(dir: PathBuf) -> Option<Self> {
        let identity: StoredIdentity = read_json(&dir.join("device.json")).ok()??;
        let id = DeviceId::parse(&identity.device)?;
        let cluster = ClusterId::parse(&identity.cluster?)?;
        Some(Self { id, cluster, dir })
    }

    /// The device's key; `None` unless it is logged in.
    pub fn login_key(&self) -> Option<DeviceKey> {
        read_token(&self.dir.join("token")).ok()??;
        DeviceKey::read(&self.key_file()?)
    }

    /// The device's key in PKCS #8.
    pub(crate) fn key_file(&self) -> Option<Vec<u8>> {
        read(&self.dir.join("key")).ok()?
    }

    /// Records that a server has accepted this device's signature of an operator login.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn mark_as_signer(&self) -> io::Result<()> {
        File::create(self.dir.join(SIGNER)).map(drop)
    }

    /// When [`Self::mark_as_signer`] was last called.
    pub fn marked_as_signer_at(&self) -> Option<SystemTime> {
        self.dir.join(SIGNER).metadata().ok()?.modified().ok()
    }

    /// Whether this machine made the login that gave the device its credentials at this time. The
    /// ID alone does not prove that: anyone with the password can log in with any of the user's IDs.
    pub(crate) fn has_logged_in_at(&self, at_ms: u64) -> bool {
        // A new device saves its identity just before the login, and its token just after it.
        let file = ["token", "device.json"].iter().find_map(|it| self.dir.join(it).metadata().ok());
        let written = file.and_then(|file| file.modified().ok()?.duration_since(UNIX_EPOCH).ok());
        written.is_some_and(|at| at.as_millis().abs_diff(at_ms.into()) <= CLOCK_SKEW_MS.into())
    }
}
