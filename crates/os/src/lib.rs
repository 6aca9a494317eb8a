//! The services of the operating system besides sockets: [`clock`]s, [`threads`] and their
//! [`priority`], and [`files`] that are replaced as a whole. A [`simulation`] replaces the first two.
//! [`background`] work gets a budget of the processor's and the disk's time.

pub mod background;
pub mod clock;
pub mod files;
pub mod priority;
pub mod simulation;
pub mod task_thread;
pub mod threads;
