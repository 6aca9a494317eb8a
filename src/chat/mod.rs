//! The chat domain as a deterministic state machine: commands in, row writes and events out. Apply
//! never panics, and servers that applied the same log have the same state. Times, random values
//! and hashes are part of the commands.

pub mod changes;
pub mod command;
pub mod event;
pub mod ids;
pub mod link;
pub(crate) mod mentions;
pub mod message;
pub mod name;
pub mod note;
pub(crate) mod password;
pub mod refusal;
pub(crate) mod room_limits;
pub(crate) mod rooms;
pub mod search;
pub(crate) mod send_numbers;
pub mod shards;
pub mod space;
pub mod state;
pub mod text;
pub mod tokens;
pub(crate) mod visibility;
pub mod write;

mod account;
mod device_index;
mod devices;
mod edits;
mod erasure;
mod exports;
mod hook_posts;
mod imports;
mod invitations;
mod links;
mod marks;
mod membership;
mod remote_names;
mod room_changes;
mod room_copies;
mod room_index;
mod room_posts;
mod sends;
mod shared_rooms;
mod undelivered;
mod users;

#[cfg(test)]
pub(crate) mod scripts;
#[cfg(test)]
mod tests;
