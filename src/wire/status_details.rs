//! The part of a server's report about itself that [`Status`](super::statement::Status) cannot
//! hold, because the client library has frozen that type.

use super::{WireError, pb};

/// Travels with a status. Servers that do not report a field leave it at its default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StatusDetails {}

impl From<&StatusDetails> for pb::StatusDetails {
    fn from(_details: &StatusDetails) -> Self {
        Self {}
    }
}

impl TryFrom<pb::StatusDetails> for StatusDetails {
    type Error = WireError;

    fn try_from(_details: pb::StatusDetails) -> Result<Self, WireError> {
        Ok(Self {})
    }
}
