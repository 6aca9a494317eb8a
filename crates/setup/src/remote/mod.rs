//! Installs, changes, upgrades and repairs a cluster over SSH.
//!
//! Each command starts the program that it is to install as an agent on the hosts, checks them,
//! shows its steps, and asks. It derives the steps from the state of the hosts and of the cluster,
//! and keeps no record of its progress on the administrator's machine. So the same command
//! continues after any failure, also from another copy of the cluster directory.

mod backup_key;
mod checks;
mod cluster;
pub(super) mod connect;
pub(super) mod deploy;
mod host;
mod inherit;
pub(super) mod join;
mod latest;
mod newcomer;
mod own_certificate;
mod program;
mod proposal;
mod rebuild;
pub(super) mod recover;
pub(super) mod restore;
mod rolling;
pub(super) mod set;
mod survivors;
pub(super) mod upgrade;
mod waiting;
