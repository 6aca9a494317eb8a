//! The part of a server's report about itself that [`Status`](super::status::Status) cannot
//! hold, because the client library has frozen that type.

use super::convert::{all, bytes, cluster, each};
use super::{WireError, pb};
use rustchat_chat::ids::ClusterId;

/// Travels with a status. Servers that do not report a field leave it at its default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatusDetails {
    pub links: Vec<LinkDetails>,
    /// Directories or collections that were moved aside from the server's store.
    pub old_data: Vec<String>,
}

/// Adds to the [`LinkView`](super::status::LinkView) of a cluster. The fields are those of
/// [`Link`](rustchat_chat::link::Link).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkDetails {
    pub cluster: ClusterId,
    pub refused: u64,
    pub undelivered_ms: u64,
}

impl From<&StatusDetails> for pb::StatusDetails {
    fn from(details: &StatusDetails) -> Self {
        Self { links: each(&details.links), old_data: details.old_data.clone() }
    }
}

impl TryFrom<pb::StatusDetails> for StatusDetails {
    type Error = WireError;

    fn try_from(details: pb::StatusDetails) -> Result<Self, WireError> {
        Ok(Self { links: all(details.links)?, old_data: details.old_data })
    }
}

impl From<&LinkDetails> for pb::LinkDetails {
    fn from(link: &LinkDetails) -> Self {
        let LinkDetails { cluster, refused, undelivered_ms } = *link;
        Self { cluster: bytes(&cluster.0), refused, undelivered_ms }
    }
}

impl TryFrom<pb::LinkDetails> for LinkDetails {
    type Error = WireError;

    fn try_from(link: pb::LinkDetails) -> Result<Self, WireError> {
        let refused = link.refused;
        let undelivered_ms = link.undelivered_ms;
        Ok(Self { cluster: cluster(&link.cluster)?, refused, undelivered_ms })
    }
}
