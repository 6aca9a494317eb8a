//! The rules of the chat as a deterministic state machine: commands in, rows and events out. Apply
//! never panics, and servers that applied the same log have the same state. Times, random values
//! and hashes are part of the commands.
//!
//! Start at [`state::State::apply`]. It takes [`command`]s and returns the rows of [`mod@write`] and
//! [`event`]s. Each private module adds the rules of one feature to `State`. The crate also has what
//! all others share: [`ids`], [`limits`], [`units`] and safe [`text`].

pub mod changes;
pub mod command;
pub mod deleted;
pub mod event;
pub mod files;
pub mod ids;
pub mod irc;
pub mod limits;
pub mod link;
pub mod markup;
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
mod accounting;
mod attributes;
mod device_index;
mod devices;
mod edits;
mod erasure;
mod exports;
mod hook_posts;
mod imports;
mod indexes;
mod invitations;
mod links;
mod marks;
mod membership;
mod new_users;
mod numbers;
mod pins;
mod relayed;
mod remote_names;
mod room_changes;
mod room_copies;
mod room_deletion;
mod room_index;
mod room_posts;
mod room_role;
mod sends;
mod shard_changes;
mod shared_rooms;
mod undelivered;
mod user_status;
mod users;

#[cfg(any(test, feature = "testing"))]
pub mod consistency;
#[cfg(any(test, feature = "testing"))]
pub mod scripts;
#[cfg(test)]
mod tests;
