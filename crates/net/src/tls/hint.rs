//! Signed hints: a short signature that proves which node signed a message, such as a discovery
//! answer, and that the authority vouches for that node.
//!
//! ```text
//! signature = authority's key (32) ‖ node's key (32) ‖ voucher (72) ‖ node's signature (64)
//! voucher   = until (u64, seconds of UNIX time, big-endian) ‖ the authority's signature (64) of
//!             "rustchat voucher 1" ‖ node ID (u32, big-endian) ‖ until ‖ node's key
//! ```

use super::Fingerprint;
use ring::signature::{ED25519, Ed25519KeyPair, UnparsedPublicKey};
use rustchat_chat::ids::NodeId;
use std::time::SystemTime;

/// Length of a hint's signature, in bytes.
pub const SIGNATURE_BYTES: usize = HEAD + 64;
/// Length of what precedes the node's own signature.
const HEAD: usize = 32 + 32 + VOUCHER;
const VOUCHER: usize = 8 + 64;
const VOUCHER_CONTEXT: &[u8] = b"rustchat voucher 1";
const HINT_CONTEXT: &[u8] = b"rustchat hint 1";

/// The voucher for the key of the node with the ID `node_id`, signed with the authority's `private`
/// key (PKCS #8). It is valid until `until`, in seconds of UNIX time.
pub(super) fn vouch(
    private: &[u8],
    node_id: NodeId,
    node: &[u8; 32],
    until: u64,
) -> Option<Vec<u8>> {
    let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(private).ok()?;
    let until = until.to_be_bytes();
    let signature = pair.sign(&vouched(node_id, &until, node));
    Some([&until[..], signature.as_ref()].concat())
}

fn vouched(node_id: NodeId, until: &[u8; 8], node: &[u8; 32]) -> Vec<u8> {
    [VOUCHER_CONTEXT, &node_id.0.to_be_bytes(), until, node].concat()
}

/// Until when the authority vouches for the node; `None` if it does not.
fn vouched_until(
    authority: &[u8; 32],
    node_id: NodeId,
    node: &[u8; 32],
    voucher: &[u8; VOUCHER],
) -> Option<u64> {
    let (until, signature) = voucher.split_first_chunk::<8>()?;
    verified(authority, &vouched(node_id, until, node), signature)?;
    Some(u64::from_be_bytes(*until))
}

/// Signs hints for a node.
pub struct Hint {
    pair: Ed25519KeyPair,
    /// Precedes the node's own part in every signature.
    head: [u8; HEAD],
}

impl Hint {
    /// For the node with this ID and private key (PKCS #8); `None` if the voucher is not for it.
    pub(super) fn new(
        private: &[u8],
        node_id: NodeId,
        authority: &[u8; 32],
        voucher: &[u8],
    ) -> Option<Self> {
        use ring::signature::KeyPair as _;
        let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(private).ok()?;
        let node: [u8; 32] = pair.public_key().as_ref().try_into().ok()?;
        vouched_until(authority, node_id, &node, voucher.try_into().ok()?)?;
        let head = [&authority[..], &node, voucher].concat().try_into().ok()?;
        Some(Self { pair, head })
    }

    pub fn sign(&self, text: &[u8]) -> [u8; SIGNATURE_BYTES] {
        let own = self.pair.sign(&[HINT_CONTEXT, text].concat());
        let mut signature = [0; SIGNATURE_BYTES];
        signature[..HEAD].copy_from_slice(&self.head);
        signature[HEAD..].copy_from_slice(own.as_ref());
        signature
    }

    /// Verifies at the time `now` that the node with the ID `node_id` signed `text`. Returns the
    /// authority that vouches for that node; `None` if the signature is not valid.
    pub fn verify(
        text: &[u8],
        node_id: NodeId,
        signature: &[u8],
        now: SystemTime,
    ) -> Option<Fingerprint> {
        let signature: &[u8; SIGNATURE_BYTES] = signature.try_into().ok()?;
        let (authority, rest) = signature.split_first_chunk::<32>()?;
        let (node, rest) = rest.split_first_chunk::<32>()?;
        let (voucher, own) = rest.split_first_chunk::<VOUCHER>()?;
        let until = vouched_until(authority, node_id, node, voucher)?;
        let now = now.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs();
        if now >= until {
            return None;
        }
        verified(node, &[HINT_CONTEXT, text].concat(), own)?;
        Some(Fingerprint::of_key(authority))
    }
}

fn verified(key: &[u8; 32], text: &[u8], signature: &[u8]) -> Option<()> {
    UnparsedPublicKey::new(&ED25519, key).verify(text, signature).ok()
}
