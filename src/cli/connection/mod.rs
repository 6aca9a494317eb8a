//! Finds the servers for an administrator's command, and talks to their admin API.

pub(super) mod api;
pub(super) mod error;
pub(super) mod failover;
pub(super) mod http;
mod login;
pub(super) mod selection;
mod session;
pub(super) mod ssh;
pub(super) mod targets;
pub(super) mod tunnel;
