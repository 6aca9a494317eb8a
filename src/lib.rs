//! rustchat: a chat whose servers form a Raft cluster, so that it stays up when machines fail.
//!
//! ```text
//! socket → wire → session → Command → raft → log → apply (chat) → store
//!                                                     └→ Event → hub → sessions → wire → socket
//! ```
//! Nothing downstream calls upstream. ARCHITECTURE.md lists which module may use which.
//!
//! The library for other programs is [`client`], with every type in its signatures. It is frozen:
//! what compiles against one release compiles against all later ones. The other modules are public
//! for this crate's tests and benchmarks, and may change with every version.

mod bench;
pub mod chat;
pub mod cli;
pub mod client;
mod clock;
pub mod config;
mod demo;
mod discovery;
pub mod federation;
mod hooks;
mod irc;
pub mod limits;
mod priority;
pub mod raft;
pub mod report;
pub mod server;
pub mod store;
pub mod telemetry;
pub mod tls;
mod ui;
mod units;
pub mod wire;

#[cfg(test)]
mod fuzz;
#[cfg(test)]
#[path = "../tests/support/mod.rs"]
#[expect(dead_code, unreachable_pub, reason = "each binary of tests uses a part of it")]
mod support;
