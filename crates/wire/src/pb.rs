//! The generated protobuf types, private to this crate.
#![expect(unreachable_pub, clippy::all, clippy::pedantic, reason = "generated code")]

include!(concat!(env!("OUT_DIR"), "/rustchat.v1.rs"));
