//! Everything that unit tests and scenarios need besides the program itself: a MongoDB, connections
//! that break, are slow or deliver writes late, a scripted server, slow disks, addresses, and
//! hostile texts.

pub mod hostile;
#[cfg(feature = "mongodb")]
pub mod late_proxy;
pub mod long;
pub mod mongod;
#[cfg(feature = "mongodb")]
pub mod scripted;
pub mod signal;
pub mod slow_fsync;
pub mod subnet;
pub mod tcp_proxy;
pub mod terminal;
pub mod wait;
