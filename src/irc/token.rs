//! The devices of IRC clients: one for each token, and a few for logins with the password.

use crate::chat::ids::DeviceId;
use crate::chat::write::User;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

/// Number of devices that a user's password logins rotate through. With a single one, two clients
/// would keep disconnecting each other; a new one for each connection would grow the state.
const PASSWORD_DEVICES: u8 = 8;

/// What an IRC client sends as its password.
pub(crate) struct DeviceToken {
    pub device: DeviceId,
    pub secret: [u8; 32],
}

impl DeviceToken {
    /// A token from random bytes. Its text begins with a letter, so that no program mistakes it for
    /// an option.
    pub(crate) const fn new(mut device: [u8; 16], secret: [u8; 32]) -> Self {
        device[0] &= 0x7f;
        Self { device: DeviceId(device), secret }
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (device, secret) = bytes.split_first_chunk()?;
        Some(Self { device: DeviceId(*device), secret: secret.try_into().ok()? })
    }

    pub(crate) fn text(&self) -> String {
        URL_SAFE_NO_PAD.encode([&self.device.0[..], &self.secret[..]].concat())
    }
}

/// The IDs are derived from the salted password hash, so no other user can claim them first.
pub(super) fn password_devices(user: &User) -> impl Iterator<Item = DeviceId> {
    (0..PASSWORD_DEVICES).map(|slot| {
        let mut hasher = blake3::Hasher::new_derive_key("rustchat 2026 IRC password device v1");
        hasher.update(&[slot]).update(&user.id.number.to_be_bytes());
        let mut id = [0; 16];
        hasher.update(user.password_hash.as_bytes()).finalize_xof().fill(&mut id);
        DeviceId(id)
    })
}
