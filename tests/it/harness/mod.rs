//! Clusters of real processes for the scenarios: servers, users with home directories of their own,
//! and connections that can be cut. All processes are killed on drop. A test that fails prints the
//! logs of its servers, and how to run it again.

mod channel;
mod cluster;
#[cfg(feature = "mongodb")]
mod database;
mod files;
pub mod help;
mod hung_disks;
pub mod inside;
mod node;
pub mod nonblocking;
mod person;
mod proxy;
mod pty;
mod raw;
mod runtime;
mod stores;

pub use crate::support::signal::signal;
pub use crate::support::tcp_proxy::Flow;
pub use crate::support::wait::{wait_until, watch};
pub use cluster::{Cluster, LEADER, NodeStatus, Setup};
#[cfg(feature = "mongodb")]
pub use database::Documents;
pub use files::noise;
pub use hung_disks::HungDisks;
pub use node::{PROGRAM, copy, program, program_at};
pub use person::{ChatProcess, Guard, Person, PrintedMessage, ends, texts};
#[cfg(feature = "mongodb")]
pub use proxy::UNWATCHED_PORT;
pub use pty::Terminal;
pub use raw::Raw;
pub use runtime::block_on;
pub use stores::Stores;
pub(crate) use stores::over_every_store;
