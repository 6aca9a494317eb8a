//! What rustchat asks of the operating system besides sockets: [`clock`]s, the [`priority`] of
//! threads, and [`files`] that are replaced as a whole.

pub mod clock;
pub mod files;
pub mod priority;
