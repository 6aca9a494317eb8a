//! The HTTP server for probes, metrics and admin commands. It has a listener of its own, by default
//! on loopback only, and stays up while the server waits for its database. Probes never ask other
//! servers. Operators reach the same `routes` over the client port.

pub mod api;

mod access;
mod accounts;
mod audit;
mod backup;
mod backup_notes;
mod caller;
mod command_line;
mod file_limits;
mod hand_over;
mod hooks;
mod http;
mod invitations;
mod links;
mod metrics;
mod new_users;
mod orders;
mod peers;
mod propose;
mod remote;
mod reply;
mod retention;
mod room_deletion;
mod room_members;
mod room_names;
mod rooms;
mod routes;
mod services;
mod shard_metrics;
mod state;
mod user_changes;
mod user_lists;
mod user_messages;
mod users;
mod verify;

#[cfg(test)]
mod tests;

pub(crate) use backup_notes::spread_backup_notes;
pub(crate) use http::{bind_loopback, serve};
pub use metrics::install;
pub(crate) use metrics::run_upkeep;
pub(crate) use remote::serve_remote;
pub(crate) use services::AdminServices;
pub(crate) use state::{AdminState, ServerPhase};
