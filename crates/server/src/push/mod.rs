//! Sends the pushes that the state says are due, and keeps the time of urgent messages.

pub(crate) mod config;
mod lane;
mod pusher;
mod schedule;

pub use config::{PushConfig, public_key};
pub use pusher::{PushCounts, Pusher};
