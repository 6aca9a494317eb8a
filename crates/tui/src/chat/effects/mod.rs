//! The I/O of the chat screen: the client, the terminal, files and other programs.

mod disk;
pub(super) mod display;
mod downloads;
mod images;
mod logs;
pub(super) mod memory_file;
mod message_links;
mod named_files;
pub(super) mod notifications;
mod outgoing;
mod previews;
mod programs;
pub mod push;
pub(super) mod requests;
mod rooms;
pub(super) mod runner;
mod search;
mod teams;
mod unsent;
mod uploads;
