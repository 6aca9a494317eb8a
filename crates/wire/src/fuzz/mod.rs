//! Fuzz tests for the decoders.

mod decoders;
mod state;
