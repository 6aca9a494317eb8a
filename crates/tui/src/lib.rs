//! The chat screen and the dashboard. Each has a model, an update function without I/O, and a view
//! that only draws. This module holds what both share.

pub(crate) mod backend;
pub(crate) mod background;
pub(crate) mod cells;
pub mod chat;
pub mod dash;
pub(crate) mod editor;
pub(crate) mod input;
pub mod keymap;
pub(crate) mod paint;
pub(crate) mod terminal;
pub mod theme;
