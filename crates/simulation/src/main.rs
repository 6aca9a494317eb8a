//! Runs whole clusters with their clients on one thread, with simulated network, clocks, randomness
//! and disks. A seed decides everything, so a failure repeats exactly. `tests/simulate` starts it.
//!
//! ```text
//! runner    one process for each seed
//! story     rounds of work and faults, each followed by healing and an audit
//! plan      what the seed chooses; selection, fixed_seeds: its area and features
//! stream    named random streams; chance: those of tasks and operations
//! machines  turmoil's hosts and network; cluster, push_service: the servers on them
//! workload  users, IRC clients, webhooks, administrators
//! faults    what goes wrong
//! observer  the order of the log → model ← what readers get: reader
//! audit     checks during the faults, and once they have ended; round_trips: of speed
//! ```

#![expect(clippy::unwrap_used, clippy::print_stdout, clippy::print_stderr, reason = "it is a test")]

#[macro_use]
mod trace;
#[macro_use]
mod chance;

mod audit;
mod causes;
mod cluster;
mod device;
mod distances;
mod faults;
mod fixed_seeds;
mod http;
mod machines;
mod model;
mod observer;
mod orders;
mod plan;
mod push_service;
mod reader;
mod round_trips;
mod runner;
mod selection;
mod story;
mod stream;
mod summary;
mod tests;
mod wait;
mod workload;
mod world;

fn main() -> std::process::ExitCode {
    runner::main()
}
