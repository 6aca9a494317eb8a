//! Derives a report from the status of each node: a verdict on the cluster, the reasons for it, and
//! their forms as text and JSON. Does no I/O; shared by `status`, `dash` and the health probes.
//!
//! Start at [`judge::judge`], which takes a [`NodeReport`] for each node. [`timeline`] merges the
//! nodes' events, [`story`] tells them in words, and [`transcript`] writes a conversation for an
//! export.

pub mod audit;
pub mod columns;
pub mod document;
pub mod event_text;
pub mod event_words;
mod failure;
mod format;
pub mod gateways;
pub mod health;
pub mod judge;
pub mod links;
mod markdown;
pub mod message_object;
mod node_report;
pub mod note_text;
pub mod reason;
mod row;
pub mod shards;
pub mod shell;
pub mod space;
pub mod standstill;
pub mod story;
mod summary;
pub mod table;
pub mod timeline;
pub mod transcript;
mod upgrade;
pub mod verification;

#[cfg(test)]
mod story_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod timeline_tests;

pub use failure::{FailureCause, FailureCause as Cause};
pub use node_report::{NodeReport, STALE};
pub use row::Row;
