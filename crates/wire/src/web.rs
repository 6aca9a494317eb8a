//! Device links, which log a browser in without the password, and the feature bit of the page.

use crate::message::PublicKey;

/// Feature bit of a welcome: the server names the URLs of the page, and accepts links.
pub const HAS_WEB: u64 = 2048;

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
