//! Fuzz tests for the decoders.

pub(crate) mod decoders;
mod state;
