//! Device links, which log a browser in without the password.

use crate::certificate::PublicKey;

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

/// The hash under which a link is stored as a token. No token has this hash, so the secret is of no
/// use in a login that has no time limit.
pub fn link_hash(secret: &LinkSecret) -> [u8; 32] {
    blake3::derive_key("rustchat device link 1", secret)
}
