//! Fuzz tests for the decoders.

mod state;
mod wire;
