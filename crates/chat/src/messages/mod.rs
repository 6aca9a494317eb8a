//! Messages: their bodies, sending them exactly once, changing them, and who may see them.

mod address;
mod addressees;
mod body;
mod displayed_names;
mod edited_mentions;
pub(crate) mod edits;
pub(crate) mod hook_posts;
mod marks;
mod mention_spans;
mod metadata;
mod run;
pub mod send_numbers;
pub(crate) mod sends;
pub mod visibility;

pub use body::{Body, BodyKind};
pub use displayed_names::{NameResolver, may_mention};
pub use marks::Markers;
pub use mention_spans::{MentionOutcome, MentionSpan, Unnotified};
pub use metadata::{Acknowledgement, Metadata, Response};
pub use run::Run;
