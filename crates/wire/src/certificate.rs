//! Certificates for devices, which their own cluster issues for other clusters.

use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, DeviceId, NodeId, UserId};

/// Feature bit in a welcome: the server issues certificates.
pub const CERTIFIES: u64 = 1;
/// Feature bit in a welcome: the cluster was restored from a backup and replaces the clusters in
/// `former`, as its administrator decided.
pub const SUCCEEDS: u64 = 1 << 1;
/// Feature bit in a welcome: the cluster is a copy of the one that was backed up. Clients stay with
/// the original.
pub const COPIES: u64 = 1 << 2;

/// An Ed25519 public key.
pub type PublicKey = [u8; 32];

/// Certifies a device and its owner for other clusters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeviceCertificate {
    /// The issuing cluster.
    pub cluster: ClusterId,
    /// The owner of the device.
    pub user: UserId,
    pub device: DeviceId,
    /// The device's public key.
    pub key: PublicKey,
    /// When the certificate expires, in milliseconds of UNIX time.
    pub until_ms: u64,
    /// Node ID of the signing server.
    pub seat: u32,
    /// That server's signature, see [`super::proof::certificate`].
    pub signature: Bytes,
}

impl DeviceCertificate {
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }
}
