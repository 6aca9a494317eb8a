//! Encodes and decodes commands, the items of a log entry, and converts the rows of the store.

mod accounts;
mod commands;
mod factors;
mod files;
mod push;
mod rows;
mod shards;
mod space;

use super::{WireError, convert, pb};
use bytes::Bytes;
use rustchat_chat::command::Command;

/// Encodes a command. Its bodies are copied only here.
pub fn encode_command(command: &Command) -> Bytes {
    convert::encode::<pb::Command>(command)
}

/// Decodes a command; bodies share `bytes`.
///
/// # Errors
/// [`WireError::Unknown`] for a command of a newer version: the server must stop, not skip it.
pub fn decode_command(bytes: Bytes) -> Result<Command, WireError> {
    convert::decode::<pb::Command, _>(bytes)
}
