//! Sends the pushes that the state says are due, and keeps the time of urgent messages. Start at
//! `task`.
//!
//! ```text
//! state → task → schedule (sans-IO), with a lane for each host ⇄ takeover: the other servers
//! schedule: a pace for each device, a budget for each lane, and the health of the services
//! schedule → courier: notice, quorum read, payload, request → reports → the log
//! ```

mod budget;
pub(crate) mod config;
mod courier;
mod device;
mod health;
mod job;
mod lane;
mod monitor;
mod notice;
mod pace;
mod payload;
mod pusher;
pub(crate) mod receipt;
mod reports;
mod rounds;
mod schedule;
mod signers;
mod takeover;
mod task;
#[cfg(test)]
mod tests;
mod words;

pub use config::{PushConfig, public_key};
pub use pusher::{PushCounts, Pusher};
pub(crate) use task::start;
