//! Finds clusters on the local network over UDP. The question is broadcast, and only the leader of
//! each cluster answers.

mod allowance;
pub mod answer;
pub mod ask;
pub mod datagram;

#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod tests;
