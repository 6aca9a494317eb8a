//! `rustchat proto`: prints the protocol's descriptors, for programs in other languages.

use super::outcome::{End, Failure, Outcome};
use super::output::output;
use std::io::{self, IsTerminal, Write};

/// The protobuf descriptors of all files in `proto/`, as an encoded `FileDescriptorSet`.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/rustchat.fds"));

pub(super) fn run() -> Outcome {
    let mut out = output();
    if io::stdout().is_terminal() {
        return Err(Failure::usage("binary data: write it to a file, `rustchat proto > chat.fds`"));
    }
    out.write_all(DESCRIPTORS)?;
    out.flush()?;
    Ok(End::Done)
}
