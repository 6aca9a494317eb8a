//! Functions of message texts alone, without the model.

pub(super) mod bundle;
pub(super) mod clipboard;
pub mod emoji;
pub(super) mod lines;
pub(super) mod long;
pub(super) mod markdown;
pub(super) mod names;
pub mod off_duty;
pub(super) mod paths;
#[cfg(test)]
pub(super) mod shared_cases;

pub(super) use rustchat_chat::text::links;
