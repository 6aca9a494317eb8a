//! Finds the servers for an administrator's command, and talks to their admin API.

pub(super) mod api;
pub(super) mod error;
pub(super) mod http;
mod login;
pub(super) mod targets;
