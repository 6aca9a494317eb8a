//! A server: accepts clients, puts their requests through the Raft log, and pushes the results.
//!
//! ```text
//! run: open the store → node and sessions; while the database is unavailable: unavailable
//! listener → session::task ⇄ session (sans-IO) → Node::submit
//! Node → replica → chat::apply → store, then hub → session::task
//! presence: who is online and who is writing, beside the log
//! shards: which part of the history this server holds; history: reads all of it
//! admin: probes, metrics and admin commands over HTTP
//! ```

pub mod admin;
pub mod audit;
pub mod backup;
pub(crate) mod config;
mod federation;
mod hooks;
mod irc;
pub(crate) mod session;

mod bind;
mod certificate_renewal;
mod context;
mod disk_full;
mod gateway;
mod gather;
mod history;
mod hub;
mod integrity;
mod last_backup;
mod listener;
mod liveness;
mod login_limits;
mod old_data;
mod open_store;
mod placement;
mod presence;
mod process;
mod read_markers;
mod readiness;
mod replica;
mod retention;
mod run;
mod search;
mod shard_status;
mod shards;
mod shares;
mod status;
mod unavailable;
mod watchers;

#[cfg(test)]
mod tests;

#[cfg(feature = "mongodb")]
pub use rustchat_store_mongo as mongo;
#[cfg(not(feature = "mongodb"))]
#[path = "without_mongo.rs"]
pub mod mongo;
pub mod stopped_store;

pub use config::{ServeError, ServerConfig, ShardSettings, StoreSpec};
pub use hub::Hub;
pub use liveness::Liveness;
pub use replica::{Replica, StateReader};
pub use run::run;
