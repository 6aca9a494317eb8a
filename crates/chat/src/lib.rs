//! The chat domain as a deterministic state machine: commands in, row writes and events out. Apply
//! never panics, and servers that applied the same log have the same state. Times, random values
//! and hashes are part of the commands.

pub mod changes;
pub mod command;
pub mod event;
pub mod ids;
pub mod limits;
pub mod link;
pub mod mentions;
pub mod message;
pub mod name;
pub mod note;
pub mod password;
pub mod refusal;
pub mod room_limits;
pub mod rooms;
pub mod search;
pub mod send_numbers;
pub mod shards;
pub mod space;
pub mod state;
pub mod text;
pub mod time;
pub mod tokens;
pub mod units;
pub mod visibility;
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
mod numbers;
mod remote_names;
mod room_changes;
mod room_copies;
mod room_index;
mod room_posts;
mod sends;
mod shared_rooms;
mod undelivered;
mod users;

#[cfg(any(test, feature = "testing"))]
pub mod scripts;
#[cfg(test)]
mod tests;
