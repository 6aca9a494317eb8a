//! rustchat: a chat whose servers form a Raft cluster, so that it stays up when machines fail.
//!
//! This package is the command line, which wires the crates in `crates/` together. Start at `run`
//! in `src/cli/mod.rs`, or at ARCHITECTURE.md for the whole.
//!
//! The library for other programs is [`client`], with every type in its signatures. It is frozen:
//! what compiles against one release compiles against all later ones. A program that needs nothing
//! else builds faster with the crate `rustchat-client`.

#[doc(inline)]
pub use rustchat_client as client;

// Public for `main` and the tests.
#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub use rustchat_cli_core::config;
#[doc(hidden)]
pub use rustchat_cli_core::stores;
#[doc(hidden)]
pub mod telemetry;

mod demo;
#[cfg(test)]
mod fuzz;
mod page;
mod released_paths;

#[doc(hidden)]
pub use released_paths::*;
