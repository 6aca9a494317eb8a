//! Messages: their bodies, sending them exactly once, changing them, and who may see them.

mod body;
pub(crate) mod edits;
pub(crate) mod hook_posts;
mod marks;
mod metadata;
mod run;
pub mod send_numbers;
pub(crate) mod sends;
pub mod visibility;

pub use body::{Body, BodyKind};
pub use marks::Markers;
pub use metadata::{Acknowledgement, Metadata, Response};
pub use run::Run;
