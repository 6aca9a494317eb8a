//! Random values of every encoded type, for tests.
#![allow(clippy::unwrap_used, reason = "only tests use it")]

mod attributes;
mod client;
mod factors;
mod files;
mod links;
mod log;
mod parts;
mod presence;
mod push_frames;
mod push_log;
mod rooms;
mod space;
mod status;
mod threads;

pub use client::{reply, request};
pub use links::{link_answer, link_ask};
pub use log::{checkpoint, command, write};
pub use parts::{addresses, log_index, node_id, runs, seq, small};
pub use presence::peer_presence;
pub use rustchat_chat::scripts::arbitrary::*;
