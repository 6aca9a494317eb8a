//! Rooms: their settings, members, notes and pins.

pub(crate) mod changes;
pub mod checks;
pub mod deleted;
pub(crate) mod deletion;
mod index;
pub(crate) mod membership;
pub mod note;
pub mod note_text;
mod pins;
mod posts;
pub(crate) mod role;
mod room_state;
mod switch;

pub use room_state::{ListedRoom, RoomState};
pub use switch::{Switch, Switches};
