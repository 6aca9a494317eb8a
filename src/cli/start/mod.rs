//! The commands that set a cluster up and run its servers.

pub(super) mod config;
pub(super) mod demo;
pub(super) mod keys;
pub(super) mod selftest;
pub(super) mod server;
