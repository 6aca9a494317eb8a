//! Removes the GPS location from photos and videos, for the clients and for webhooks. A file needs
//! both steps: [`WithoutPosition`] filters a PNG, whose length may change, and [`remove_position`]
//! edits the other formats in place. For files that may keep a location, the sender gets a
//! [`location_warning`].

mod png;
mod position;
mod warning;

pub use png::WithoutPosition;
pub use position::remove_position;
pub use warning::{SNIFFED_BYTES, location_warning};
