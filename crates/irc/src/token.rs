//! The tokens of IRC clients, each of which is a device.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use rustchat_chat::ids::DeviceId;

/// The token that an IRC client sends as its password.
pub struct DeviceToken {
    pub device: DeviceId,
    pub secret: [u8; 32],
}

impl DeviceToken {
    /// A token from random bytes. Its text begins with a letter, so that no program mistakes it for
    /// an option.
    pub const fn new(mut device: [u8; 16], secret: [u8; 32]) -> Self {
        device[0] &= 0x7f;
        Self { device: DeviceId(device), secret }
    }

    pub fn parse(text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (device, secret) = bytes.split_first_chunk()?;
        Some(Self { device: DeviceId(*device), secret: secret.try_into().ok()? })
    }

    pub fn text(&self) -> String {
        URL_SAFE_NO_PAD.encode([&self.device.0[..], &self.secret[..]].concat())
    }
}
