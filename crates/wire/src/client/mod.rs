//! Encodes and decodes the messages between clients and servers.

mod bounds;
mod frames;
mod from_client;
mod from_server;
mod history;
mod older_clients;
mod security;
mod status;

pub use frames::*;
pub use history::{Page, cut, encode_history, encode_push};
pub use older_clients::{for_older_client, known_refusal, with_older_refusals};
