//! Translates what other programs speak into rustchat's terms, without I/O. The server owns the
//! sockets.
//!
//! Start at [`irc::Translator`] for IRC, and at [`hooks`] for the bodies of webhooks.

pub mod hooks;
pub mod irc;
