//! Rooms: their settings, members, notes and pins.

mod attention;
mod attention_rows;
pub(crate) mod changes;
pub mod checks;
pub mod deleted;
pub(crate) mod deletion;
mod groups;
mod index;
mod invitations;
pub(crate) mod membership;
pub mod note;
pub mod note_text;
mod pins;
mod posts;
pub(crate) mod role;
mod room_state;
mod switch;
mod threads;

pub use attention_rows::{Attention, MessageKey, MissedMention, RoomInvitation};
pub use room_state::{ListedRoom, RoomState};
pub use switch::{Switch, Switches};
