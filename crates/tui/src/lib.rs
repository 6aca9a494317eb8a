//! The terminal interface of rustchat: the chat screen and the dashboard. Each has a model, an
//! update function without I/O, and a view that only draws.
//!
//! Start at [`chat::run`] or [`dash::run`]. The other modules are what both share: the terminal,
//! keys, themes, the line editor, and the width of text.

mod backend;
mod cells;
pub mod chat;
pub mod dash;
mod editor;
mod input;
pub mod keymap;
mod paint;
mod queries;
mod terminal;
pub mod theme;
