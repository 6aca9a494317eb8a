//! The server of rustchat: accepts clients, puts their requests through the Raft log, and pushes
//! the results. Start at [`run`]: it opens the store, starts the node, and gives each task a
//! `ServerHandle` and the parts that it uses.
//!
//! ```text
//! run: open the store → node and sessions; while the database is unavailable: unavailable
//! listener → client_port → session::task ⇄ session (sans-IO) → Node::submit
//! web: the page for browsers, and their WebSockets → session::task
//! Node → replica → chat::apply → store, then hub → session::task
//! presence: who is online and who is writing, beside the log
//! acme: orders the gateways' certificate, also beside the log
//! push: posts to push services what the state says is due
//! shards: which part of the history this server holds; history: reads all of it
//! repair: replaces damaged history with the copies of other servers
//! administration: hands the connections of operators to the crate `rustchat-admin`
//! ```

pub mod administration;
pub mod audit;
pub mod device_link;
pub mod gather;
pub mod history;
pub mod integrity;
#[cfg(feature = "simulation")]
pub mod probe;
pub mod push;
pub mod retention;
pub mod shards;
pub mod succession;
pub mod web;

mod acme;
mod bind;
mod certificate_renewal;
mod client_port;
mod cluster_clock;
mod config;
mod disk_full;
mod federation;
mod files;
mod gateway;
mod handle;
mod hooks;
mod hub;
mod irc;
mod listener;
mod liveness;
mod login_limits;
mod open_store;
mod placement;
mod port;
mod presence;
mod propose;
mod qr;
mod read_limit;
mod read_markers;
mod recent_sends;
mod repair;
mod replica;
mod run;
mod search;
mod session;
mod shares;
mod state_reader;
mod status;
mod unavailable;
mod watchers;

#[cfg(test)]
mod tests;

pub use acme::config::AcmeConfig;
pub use acme::files::AcmeFiles;
pub use config::{ServeError, ServerConfig, ShardSettings, StoreSpec};
pub use gateway::GatewayCheck;
pub use handle::ServerHandle;
pub use hub::Hub;
pub use liveness::Liveness;
pub use login_limits::passwords::{hash_password, is_usual_hash};
pub use open_store::keep_local_files;
pub use replica::Replica;
pub use run::run;
pub use state_reader::StateReader;
