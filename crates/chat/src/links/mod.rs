//! Linked clusters: trust, exports and imports, and the rooms that they share.

pub(crate) mod exports;
pub(crate) mod imports;
mod link;
mod relayed;
mod remote_names;
mod room_copies;
mod shared_rooms;
mod trust;
mod undelivered;

pub use link::*;
