//! Verifies that a device holds its private key.

use ring::signature::{ED25519, UnparsedPublicKey};

/// Whether `signature` over `text` was made with the private half of `key`. Always true for a
/// device without a key.
pub(crate) fn verify(key: &[u8], text: &[u8], signature: &[u8]) -> bool {
    key.is_empty() || UnparsedPublicKey::new(&ED25519, key).verify(text, signature).is_ok()
}
