//! Encodes and decodes everything that rustchat sends or stores, without I/O. Only this crate uses
//! the protobuf types; the others use the types defined here.
//!
//! Start at [`message`], which has the messages between clients and servers, and at [`stored`] for
//! the rows of a store. [`client`], [`discovery`], [`link`], [`log`] and [`peer`] each have the
//! codec for the file of that name in `proto/`.

pub mod certificate;
pub mod client;
pub mod code;
pub mod discovery;
pub mod files;
pub mod framing;
pub mod history_filter;
pub mod invitation;
pub mod javascript;
pub mod link;
pub mod log;
pub mod message;
pub mod peer;
pub mod presence;
pub mod proof;
pub mod raft;
pub mod record;
pub mod status;
pub mod stored;
pub mod web;

mod address;
mod convert;
mod error;
#[cfg(test)]
mod fuzz;
mod irc_access;
mod pb;
#[cfg(any(test, feature = "testing"))]
pub mod random;
#[cfg(test)]
mod tests;
mod types;
mod value_limits;

pub use error::WireError;

/// Version of the protocols for clients and discovery.
pub const VERSION: u32 = 1;

/// Version of the protocol between servers, including the commands in the log. Servers with
/// different versions refuse each other, because an unknown command would stop a server.
pub const PEER_VERSION: u32 = 3;
