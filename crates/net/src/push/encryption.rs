//! Encrypts a payload for one device, as a single record of RFC 8291.

use crate::keygen::system_random;
use ring::aead::{AES_128_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::agreement::{ECDH_P256, EphemeralPrivateKey, UnparsedPublicKey, agree_ephemeral};
use ring::error::Unspecified;
use ring::hmac;

/// Encryption adds 103 bytes, and Firefox on Android refuses bodies well below the RFC's 4 KiB.
pub const PAYLOAD_BYTES: usize = 2048 - 103;
const RECORD_SIZE: u32 = 4096;
const POINT_BYTES: u8 = 65;
/// The delimiter that follows the plaintext of the last record.
const LAST_RECORD: u8 = 2;

/// `None` if the device's key is no point of P-256, or the payload is too long.
pub fn encrypt(device_key: &[u8], auth: &[u8], payload: &[u8]) -> Option<Vec<u8>> {
    if payload.len() > PAYLOAD_BYTES {
        return None;
    }
    let own = EphemeralPrivateKey::generate(&ECDH_P256, &system_random()).ok()?;
    encrypt_with(own, rand::random(), device_key, auth, payload).ok()
}

pub(super) fn encrypt_with(
    own: EphemeralPrivateKey,
    salt: [u8; 16],
    device_key: &[u8],
    auth: &[u8],
    payload: &[u8],
) -> Result<Vec<u8>, Unspecified> {
    let own_key = own.compute_public_key()?;
    let info = [b"WebPush: info\0", device_key, own_key.as_ref()].concat();
    let device = UnparsedPublicKey::new(&ECDH_P256, device_key);
    let secret = agree_ephemeral(own, &device, |shared| hkdf(auth, shared, &info))?;

    let key = hkdf(&salt, secret.as_ref(), b"Content-Encoding: aes128gcm\0");
    let key = UnboundKey::new(&AES_128_GCM, &key.as_ref()[..AES_128_GCM.key_len()])?;
    let nonce = hkdf(&salt, secret.as_ref(), b"Content-Encoding: nonce\0");
    let nonce = Nonce::try_assume_unique_for_key(&nonce.as_ref()[..NONCE_LEN])?;

    let mut record = [payload, &[LAST_RECORD]].concat();
    LessSafeKey::new(key).seal_in_place_append_tag(nonce, Aad::empty(), &mut record)?;
    Ok([&salt[..], &RECORD_SIZE.to_be_bytes(), &[POINT_BYTES], own_key.as_ref(), &record].concat())
}

/// The first block of HKDF with SHA-256.
fn hkdf(salt: &[u8], secret: &[u8], info: &[u8]) -> hmac::Tag {
    let mac = |key: &[u8], data: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), data);
    mac(mac(salt, secret).as_ref(), &[info, &[1]].concat())
}
