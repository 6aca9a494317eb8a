//! The parts of the sender that need no network.

mod budgets;
mod failures;
mod notices;
mod schedules;
mod world;
