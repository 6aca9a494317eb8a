//! Makes the keys of authorities, servers and devices.

use ring::error::Unspecified;
use ring::pkcs8::Document;
use ring::rand::{SecureRandom, SystemRandom};
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair};
use std::io;

/// A new Ed25519 key pair, as PKCS #8.
///
/// # Errors
/// The system's random number generator fails.
pub fn new_key_pair() -> io::Result<Vec<u8>> {
    new_key(Ed25519KeyPair::generate_pkcs8)
}

/// The same for P-256, which Web Push demands.
pub fn new_push_key() -> io::Result<Vec<u8>> {
    new_key(|random| EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, random))
}

/// A new key for a certificate that browsers or an ACME authority check. It is P-256, because the
/// library's default, P-384, makes handshakes slower.
///
/// # Errors
/// The system's random number generator fails.
#[expect(clippy::disallowed_methods, reason = "no simulated server makes these keys")]
pub fn new_web_key() -> Result<rcgen::KeyPair, rcgen::Error> {
    rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// A simulation cannot repeat its bytes, so there they must decide nothing, not even a length.
#[expect(clippy::disallowed_methods, reason = "this is the seam")]
pub(crate) fn system_random() -> SystemRandom {
    SystemRandom::new()
}

fn new_key(make: fn(&dyn SecureRandom) -> Result<Document, Unspecified>) -> io::Result<Vec<u8>> {
    let generate = |random: &dyn SecureRandom| {
        make(random)
            .map(|pair| pair.as_ref().to_vec())
            .map_err(|_| io::Error::other("cannot get random bytes for a key from the system"))
    };
    // ring asks the kernel directly, where the seed of a simulation does not reach.
    #[cfg(feature = "simulation")]
    #[expect(deprecated, reason = "ring accepts no generator but its own")]
    if rustchat_os::simulation::is_active() {
        return generate(&ring::test::rand::FixedSliceRandom {
            bytes: &rand::random::<[u8; 32]>(),
        });
    }
    generate(&system_random())
}
