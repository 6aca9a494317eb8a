//! rustchat.

pub mod cli;
pub mod config;
mod demo;
pub mod telemetry;

pub use rustchat_chat as chat;
pub use rustchat_client as client;

#[cfg(test)]
mod fuzz;
