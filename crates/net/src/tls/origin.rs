//! Besides the authority, a cluster's keys record the ID that the cluster is founded with, and
//! when the keys were made. Every server's key file has both.

use pem::Pem;
use std::time::{Duration, SystemTime};

const ORIGIN_TAG: &str = "RUSTCHAT CLUSTER";

/// The cluster that keys were made for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyOrigin {
    /// The ID that the cluster is founded with.
    pub cluster: [u8; 16],
    /// When the authority was made, in seconds of UNIX time.
    made: u64,
}

impl KeyOrigin {
    pub(super) fn new(now: SystemTime) -> Self {
        let made = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs();
        Self { cluster: rand::random(), made }
    }

    /// Time since the authority was made; zero if that is in the future.
    pub fn age(&self, now: SystemTime) -> Duration {
        let made = SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(self.made));
        made.and_then(|made| now.duration_since(made).ok()).unwrap_or_default()
    }

    pub(super) fn encode(&self) -> Pem {
        Pem::new(ORIGIN_TAG, [&self.cluster[..], &self.made.to_be_bytes()].concat())
    }

    /// Finds the origin among the PEM blocks of a file. Keys of an earlier version have none.
    pub(super) fn find(parts: &[Pem]) -> Option<Self> {
        let part = parts.iter().find(|part| part.tag() == ORIGIN_TAG)?;
        let (cluster, rest) = part.contents().split_first_chunk()?;
        Some(Self { cluster: *cluster, made: u64::from_be_bytes(rest.try_into().ok()?) })
    }
}
