//! What a server does for and with other clusters: links, relayed guests, discovery.

pub(super) mod discovery;
pub(super) mod links;
pub(super) mod relay;
pub(super) mod status;
