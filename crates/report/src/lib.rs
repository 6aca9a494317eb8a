//! Derives a report from the status of each node: a verdict on the cluster, the reasons for it, and
//! their forms as text and JSON. Does no I/O; shared by `status`, `dash` and the health probes.
//!
//! Start at [`judge::judge`], which takes a [`NodeReport`] for each node. [`timeline`] merges the
//! nodes' events, and [`story`] tells them in words.

pub mod audit;
mod backup_job;
pub mod columns;
pub mod document;
pub mod event_text;
pub mod event_words;
mod failure;
pub mod format;
pub mod gateways;
pub mod health;
pub mod hook_urls;
pub mod indirect;
pub mod judge;
pub mod links;
mod node_report;
pub mod paging;
pub mod push;
pub mod reason;
mod search;
pub mod shards;
pub mod shell;
pub mod space;
pub mod standstill;
pub mod story;
mod summary;
pub mod table;
pub mod timeline;
mod upgrade;
pub mod verification;

#[cfg(test)]
mod story_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod timeline_tests;

pub use failure::{Failure, FailureCause};
pub use node_report::{NodeReport, STALE};
