//! Whole clusters in a deterministic simulation.

fn main() {}
