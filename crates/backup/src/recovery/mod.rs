//! Continues a cluster with one server after a majority is lost. Each stopped server gets a
//! [`plan`]; [`choice`] compares the plans; [`quorum`] changes the chosen server.

pub mod choice;
pub mod entries;
pub mod error;
pub mod history;
pub mod plan;
pub mod quorum;
pub mod rollback;
