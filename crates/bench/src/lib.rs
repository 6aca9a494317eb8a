//! Measures the chat with real clients on a running cluster: how fast messages are stored by a
//! majority, acknowledged, received and marked as delivered. The caller starts the servers.
//! - Everyday jobs (stream, latency, rate, pairs, fanout): start at [`run`], which takes a [`Plan`]
//!   and returns a [`Report`].
//! - [`rooms`]: several such measurements with the members of one room.
//! - [`search`]: searches among the messages of such a measurement.
//! - [`irc`]: idle IRC clients, and a stream to one.
//! - Long jobs (connections, links, failover, history, shards, files): [`trials`].
//! - Shared: `clients`, `sending` and `count` for messages, `report` and `verdict` for results.

mod bad_logins;
mod body;
mod clients;
mod commits;
mod count;
mod figures;
pub mod irc;
mod measure;
mod numbers;
mod participants;
mod plan;
mod progress;
mod report;
mod room_members;
pub mod rooms;
mod schedule;
pub mod search;
mod sending;
mod statuses;
mod steal_time;
mod stream;
#[cfg(test)]
mod testing;
pub mod trials;
mod verdict;

pub use measure::run;
pub use plan::{Job, Plan};
pub use report::Report;
pub use verdict::{Bounds, Verdict};
