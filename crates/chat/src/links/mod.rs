//! Linked clusters: trust, exports and imports, and the rooms that they share.

mod chain;
mod ended_copies;
pub(crate) mod exports;
pub(crate) mod imports;
mod items;
mod link;
mod relayed;
mod remote_names;
mod restored_members;
mod room_copies;
mod shared_rooms;
mod trust;
mod undelivered;

pub use chain::chain_hash;
pub use ended_copies::RoomMessage;
pub use items::*;
pub use link::*;
