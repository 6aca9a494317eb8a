//! The parts of the sender that need no network.

mod notices;
mod schedules;
