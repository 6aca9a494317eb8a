//! Tests of the store with the real driver over a real socket: killed between any two writes, taken
//! over by another process, read by people, and checked for the commands and queries that it sends.

mod ahead;
mod check;
mod commands;
mod conformance;
mod files;
mod indexes;
mod killed;
mod late;
mod memory;
mod owner;
mod people;
mod random;
mod retention;
mod shards;
