//! The error of all decoders.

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
