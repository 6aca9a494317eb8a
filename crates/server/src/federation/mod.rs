//! A server's work with other clusters: links, relayed guests, discovery.

pub(super) mod discovery;
pub(super) mod handle;
mod imported_replies;
pub(super) mod links;
pub(super) mod relay;
pub(super) mod remnants;
pub(super) mod status;
