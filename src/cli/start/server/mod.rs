//! The process of a server: its start, reloads, and systemd.

pub(super) mod open_admin_port;
pub(super) mod prerequisites;
mod reload;
pub(crate) mod serve;
mod systemd;
