//! Encodes and decodes everything that is sent or stored. Only this module uses the protobuf types
//! and TCP frames; the rest of the program uses the types defined here.
//!
//! `client`, `discovery`, `link`, `log`, `peer` and `types` each have the codec and the conversions
//! for the file of that name in `proto/`.

pub mod certificate;
pub mod client;
pub mod code;
pub mod framing;
pub mod history_filter;
pub mod invitation;
pub mod link;
pub mod log;
pub mod message;
pub mod peer;
pub mod presence;
pub mod proof;
pub mod raft;
pub mod record;
pub mod shard_status;
pub mod space_status;
pub mod status;
pub mod status_details;
pub mod stored;

pub mod convert;
#[cfg(test)]
mod fuzz;
mod irc_access;
pub mod pb;
#[cfg(any(test, feature = "testing"))]
pub mod random;
#[cfg(test)]
mod tests;
mod types;
mod value_limits;

/// The protobuf descriptors of all files in `proto/`, as an encoded `FileDescriptorSet`, for
/// programs in other languages.
#[cfg(test)]
const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/rustchat.fds"));

/// Version of the protocols for clients and discovery.
pub const VERSION: u32 = 1;

/// Version of the protocol between servers, including the commands in the log. Servers with
/// different versions refuse each other, because an unknown command would stop a server.
pub const PEER_VERSION: u32 = 3;

/// Why bytes could not be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// The length prefix exceeds the current limit of the connection.
    #[error("a frame of {length} bytes, where at most {limit} are allowed")]
    TooLong { length: usize, limit: usize },
    /// The bytes are not valid protobuf of the expected type.
    #[error("a frame that cannot be read: {0}")]
    Malformed(String),
    /// A field has an invalid value.
    #[error("a frame with a bad {0}")]
    Field(&'static str),
    /// A kind of message or command that this build does not know.
    #[error("an unknown {0}")]
    Unknown(&'static str),
}
