//! The rules of the chat as a deterministic state machine: commands in, rows and events out. Apply
//! never panics, and servers that applied the same log have the same state. Times, random values
//! and hashes are part of the commands.
//!
//! Start at [`state::State::apply`]. It takes [`command`]s and returns [`rows`] and
//! [`event`]s. Each folder adds the rules of one subject to `State`. The crate also has what
//! all others share: [`ids`], [`limits`] and safe [`text`].

pub mod changes;
pub mod command;
pub mod event;
pub mod feature;
pub mod files;
pub mod ids;
pub mod limits;
pub mod links;
pub mod messages;
pub mod name;
pub mod push;
pub mod refusal;
pub mod rooms;
pub mod rows;
pub mod search;
pub mod secret;
pub mod shards;
pub mod space;
pub mod state;
pub mod text;
pub mod users;

mod backup_job;
mod indexes;
mod numbers;
mod requester;

#[cfg(any(test, feature = "testing"))]
pub mod consistency;
#[cfg(any(test, feature = "testing"))]
pub mod scripts;
#[cfg(test)]
mod tests;
