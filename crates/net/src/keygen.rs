//! Makes the keys of authorities, servers and devices.

use ring::rand::SystemRandom;
use ring::signature::Ed25519KeyPair;
use std::io;

/// A new Ed25519 key pair, as PKCS #8.
///
/// # Errors
/// The system's random number generator fails.
#[expect(clippy::disallowed_methods, reason = "this is the seam")]
pub fn new_key_pair() -> io::Result<Vec<u8>> {
    let generate = |random: &dyn ring::rand::SecureRandom| {
        Ed25519KeyPair::generate_pkcs8(random)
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
    generate(&SystemRandom::new())
}
