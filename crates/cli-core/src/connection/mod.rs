//! Finds the servers for an administrator's command, and talks to their admin API.

pub mod api;
pub mod error;
pub mod failover;
pub mod http;
pub mod lineage;
mod login;
pub mod own_server;
pub mod selection;
mod session;
mod signers;
mod split_brain;
pub mod ssh;
mod ssh_command;
pub mod targets;
pub mod tunnel;
