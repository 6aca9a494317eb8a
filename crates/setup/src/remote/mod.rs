//! Installs, replaces, adds and upgrades servers over SSH.
//!
//! Each command starts the program that it is to install as an agent on the hosts, checks them,
//! shows its steps, and asks. It derives the steps from the state of the hosts and of the cluster,
//! and keeps no record of its own progress. So the same command continues after any failure.

mod backup_key;
mod checks;
pub(super) mod deploy;
mod host;
mod inherit;
pub(super) mod join;
mod program;
mod proposal;
pub(super) mod upgrade;
mod waiting;
