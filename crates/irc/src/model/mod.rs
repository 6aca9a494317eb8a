//! The parts of a connection's state. The translator's files change them.

pub(super) mod calls;
pub(super) mod command;
pub(super) mod keepalive;
pub(super) mod login;
pub(super) mod multiline;
pub(super) mod page;
pub(super) mod people;
pub(super) mod push_key;
pub(super) mod reactions;
pub(super) mod replay;
pub(super) mod send_window;
pub(super) mod update;
