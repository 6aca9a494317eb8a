//! IRC without I/O. The [`Translator`] is the server of an IRC client and the client of a session.
//!
//! ```text
//! IRC client ⇄ lines ⇄ Translator ⇄ Request, Reply ⇄ Session
//!                          └→ reads the state; asks for history with a Query
//! ```

mod capabilities;
mod identity;
pub mod input;
mod line;
mod model;
mod names;
mod numeric;
mod output;
mod packing;
pub mod push;
pub mod query;
mod text;
pub mod token;
mod translator;

pub use translator::{Action, OnlineCounts, Translator, View};
