//! Programs written against `rustchat::client` of each release. If one stops compiling, so do the
//! programs of others: change the library, not these files.
//!
//! The file of a release lists everything public in `rustchat::client`, and every type in its
//! signatures. The macros turn the list into code that builds and matches each type exhaustively.
//! From 0.4.0 on, a file lists only what its release added.

#[macro_use]
mod uses;

mod conversation;
mod example;
mod files;
mod helpers;
mod open_types;
mod paths;
mod programs;
mod renamed;
mod v0_1_0;
mod v0_2_0;
mod v0_3_0;
mod v0_4_0;
