//! The I/O of the chat screen: the client, the terminal, files and other programs.

pub(super) mod display;
pub(super) mod memory_file;
pub(super) mod notifications;
mod programs;
mod rooms;
pub(super) mod runner;
mod search;
