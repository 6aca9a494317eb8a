//! An authenticator app, written from RFC 6238 and RFC 4648.

use ring::hmac;

pub(crate) const STEP_MS: u64 = 30_000;

pub(crate) type Key = [u8; 20];

/// Reads a key in the form that users type into an app.
pub(crate) fn key_from_base32(text: &str) -> Key {
    let digit = |char| "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".find(char).unwrap();
    let bits: String = text.chars().map(|char| format!("{:05b}", digit(char))).collect();
    std::array::from_fn(|at| u8::from_str_radix(&bits[at * 8..][..8], 2).unwrap())
}

/// The six digits that an app shows during this time step.
pub(crate) fn code_at_step(key: &Key, step: u64) -> u32 {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key);
    let tag = hmac::sign(&key, &step.to_be_bytes());
    let offset = usize::from(tag.as_ref()[19] & 0xf);
    let word = u32::from_be_bytes(tag.as_ref()[offset..][..4].try_into().unwrap());
    (word & 0x7fff_ffff) % 1_000_000
}

/// The time step of a code; `None` unless it is the one at `at_ms` or a neighbour.
pub(super) fn step_of(key: &Key, code: u32, at_ms: u64) -> Option<u64> {
    let present = at_ms / STEP_MS;
    (present.saturating_sub(1)..=present + 1).find(|step| code_at_step(key, *step) == code)
}
