//! Encodes and decodes Raft's messages and log entries. The encoding is our own, so that a new
//! version of openraft changes neither the log on disk nor the protocol between servers.

mod entry;
mod order;
mod rpc;
mod snapshot;
#[cfg(test)]
pub(crate) mod tests;

pub use entry::*;
pub use order::*;
pub use rpc::*;
pub use snapshot::*;
