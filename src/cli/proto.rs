//! `rustchat proto`: prints the protocol's descriptors, for programs in other languages.

use crate::page;
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use std::io::{self, IsTerminal, Write};

/// The protobuf descriptors of all files in `proto/`, as an encoded `FileDescriptorSet`.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/rustchat.fds"));

pub(super) fn run(as_javascript: bool, wants_emoji: bool) -> Outcome {
    let mut out = output();
    if as_javascript {
        out.write_all(page::generated_module(page::release()).as_bytes())?;
    } else if wants_emoji {
        out.write_all(page::emoji_module().as_bytes())?;
    } else if io::stdout().is_terminal() {
        return Err(Failure::usage("binary data: write it to a file, `rustchat proto > chat.fds`"));
    } else {
        out.write_all(DESCRIPTORS)?;
    }
    out.flush()?;
    Ok(End::Done)
}
