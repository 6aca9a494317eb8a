//! Removes the GPS location from photos and videos, for the clients and for webhooks. A file needs
//! both steps: [`WithoutPosition`] filters a PNG, whose length may change, and [`remove_position`]
//! edits the other formats in place.

mod png;
mod position;

pub use png::WithoutPosition;
pub use position::remove_position;
