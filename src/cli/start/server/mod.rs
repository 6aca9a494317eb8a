//! The process of a server: its start, reloads, and systemd.

pub(super) mod prerequisites;
mod reload;
pub(crate) mod serve;
mod systemd;
