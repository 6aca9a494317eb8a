//! The paths under which releases have exported the other crates. Programs name the types of the
//! client library by them. Everything else in these modules may change with every version.

pub use rustchat_chat as chat;
pub use rustchat_chat::limits;
pub use rustchat_federation as federation;
pub use rustchat_net::tls;
pub use rustchat_raft as raft;
pub use rustchat_report as report;
pub use rustchat_server as server;
pub use rustchat_store as store;

pub mod wire {
    pub use crate::cli::proto::DESCRIPTORS;
    pub use rustchat_net::connection::{self, self as conn};
    pub use rustchat_net::discovery::datagram as discovery;
    pub use rustchat_wire::*;
    pub use rustchat_wire::{history_filter as probe, status as statement};
}
