//! Verifies that a device holds its private key.

use ring::signature::{ED25519, UnparsedPublicKey};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::state::State;
use rustchat_wire::message::{Challenge, FactorInput};
use rustchat_wire::proof;

/// Whether `signature` over `text` was made with the private half of `key`. Always true for a
/// device without a key.
pub(super) fn verify(key: &[u8], text: &[u8], signature: &[u8]) -> bool {
    key.is_empty() || UnparsedPublicKey::new(&ED25519, key).verify(text, signature).is_ok()
}

/// The valid device that has signed a login in place of a code, if any. It may be anybody's.
pub(crate) fn signer(
    state: &State,
    challenge: &Challenge,
    input: &FactorInput,
) -> Option<DeviceId> {
    let row = &state.device(input.device?)?.row;
    let text = proof::operator_login(state.meta().cluster, row.id, challenge);
    // Any signature passes for a device without a key.
    let is_signed = !row.key.is_empty() && verify(&row.key, &text, &input.signature);
    (is_signed && !row.revoked).then_some(row.id)
}
