//! Shared code of the `rustchat` commands: settings, exit codes, console output, the
//! server on this machine, and connections to the admin API.
//!
//! Start at [`outcome`] for the result of a command, or at [`config`] for the settings.

pub mod backup_file;
pub mod codes;
pub mod config;
pub mod connection;
pub mod console;
pub mod machine;
pub mod outcome;
pub mod runtime;
pub mod shared_args;
pub mod stores;
