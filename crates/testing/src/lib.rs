//! What the tests of several crates share: a MongoDB, connections that break, are slow or deliver
//! writes late, a scripted server, slow disks, addresses, hostile texts, and the fuzzer.
//!
//! Start at [`wait::wait_until`], since no test sleeps, and at README.md for the faults of MongoDB.

#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking, and says why on standard error"
)]

pub mod fuzz;
pub mod hostile;
#[cfg(feature = "mongodb")]
pub mod late_proxy;
pub mod listener;
pub mod long;
pub mod mongod;
#[cfg(feature = "mongodb")]
pub mod scripted;
pub mod signal;
pub mod slow_fsync;
pub mod subnet;
pub mod tcp_proxy;
pub mod terminal;
pub mod wait;

/// The root of the workspace.
pub fn project() -> &'static std::path::Path {
    let this_crate = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    this_crate.ancestors().nth(2).unwrap()
}
