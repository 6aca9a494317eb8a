//! The path of a hook's URL, which is its only credential.

use crate::chat::ids::DeviceId;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

const PREFIX: &str = "/hooks/";

/// The stored form of a hook's path: its device and the hash of its token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Credential {
    pub device: DeviceId,
    pub token_hash: [u8; 32],
}

impl Credential {
    /// The credential with this token, and its path.
    #[must_use]
    pub(crate) fn new(device: DeviceId, token: [u8; 32]) -> (Self, String) {
        let token = URL_SAFE_NO_PAD.encode(token);
        (Self::with_token(device, &token), format!("{PREFIX}{device}/{token}"))
    }

    #[must_use]
    pub(crate) fn of_path(path: &str) -> Option<Self> {
        let (device, token) = path.strip_prefix(PREFIX)?.trim_end_matches('/').split_once('/')?;
        Some(Self::with_token(DeviceId::parse(device)?, token))
    }

    fn with_token(device: DeviceId, token: &str) -> Self {
        Self { device, token_hash: *blake3::hash(token.as_bytes()).as_bytes() }
    }
}
