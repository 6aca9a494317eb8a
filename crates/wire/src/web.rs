//! Device links, which log a browser in without the password.

use crate::certificate::PublicKey;
use bytes::Bytes;
use rustchat_chat::ids::DeviceId;

/// A login with a link that another device of the user has made.
#[derive(Clone, PartialEq, Eq)]
pub struct Pairing {
    pub secret: LinkSecret,
    pub key: Option<PublicKey>,
}

pub type LinkSecret = [u8; 32];

impl std::fmt::Debug for Pairing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Pairing")
    }
}

/// A link that a server has made for a client.
#[derive(Clone, PartialEq, Eq)]
pub struct DeviceLink {
    pub request: u32,
    pub link: String,
    pub device: DeviceId,
    pub valid_ms: u32,
    pub qr_width: u32,
    /// One byte for each module of the link's QR code, row by row; 1 is dark.
    pub qr: Bytes,
}

impl std::fmt::Debug for DeviceLink {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("DeviceLink")
    }
}

/// The hash under which a link is stored as a token. No token has this hash, so the secret is of no
/// use in a login that has no time limit.
pub fn link_hash(secret: &LinkSecret) -> [u8; 32] {
    blake3::derive_key("rustchat device link 1", secret)
}
