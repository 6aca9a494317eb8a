//! Certificates for devices, which their own cluster issues for other clusters.

use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, DeviceId, NodeId, UserId};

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
    pub node_id: NodeId,
    /// That server's signature, see [`super::proof::certificate`].
    pub signature: Bytes,
}
