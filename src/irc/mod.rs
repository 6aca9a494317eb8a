//! IRC without I/O. The [`Translator`] is the server of an IRC client and the client of a session.
//!
//! ```text
//! IRC client ⇄ lines ⇄ Translator ⇄ ClientMsg, ServerMsg ⇄ Session
//!                          └→ reads the state; asks for history with a Query
//! ```

mod capabilities;
pub(crate) mod input;
mod line;
mod names;
mod numeric;
mod output;
pub(crate) mod query;
mod text;
pub(crate) mod token;
mod translator;

pub(crate) use translator::{Action, Translator, View};
