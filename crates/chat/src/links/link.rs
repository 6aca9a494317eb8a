//! The row of another cluster: trust, features, and the progress of imports and exports.

use crate::feature::Feature;
use crate::ids::{ClusterId, ConversationId, Format, UserId};
use crate::name::UserName;
pub use crate::numbers::LinkNumber;

impl LinkNumber {
    /// See [`ConversationId::of_link`].
    pub const fn conversation(self) -> ConversationId {
        ConversationId::of_link(self.0)
    }

    /// The inverse of [`Self::conversation`].
    pub fn of_conversation(id: ConversationId) -> Option<Self> {
        id.link().map(Self)
    }
}

/// A hash of all exports up to a position, see [`super::chain_hash`]; all zero before the first.
pub type ChainHash = [u8; 32];

bitflags::bitflags! {
    /// The exports that a cluster can import.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct LinkFeatures: u64 {
        const ROOMS = 1;
        /// Edits, deletions and reactions.
        const EDITS = 4;
        /// Renamed and deleted users.
        const RENAMES = 16;
        /// Reports of direct messages that were not imported.
        const TURNED_DOWN = 32;
        /// See [`Feature::FullDeletions`].
        const ALL_DELETIONS = 64;
        /// See [`Feature::EndedCopies`].
        const ERASED = 128;
        /// See [`Feature::RestoredMembers`].
        const ABSENT = 256;
        // The bits of newer versions are kept.
        const _ = !0;
    }
}

impl LinkFeatures {
    /// Those of a cluster with this format.
    pub fn of(format: Format) -> Self {
        let mut features = Self::empty();
        features.set(Self::ROOMS, format.supports(Feature::Rooms));
        features.set(Self::EDITS, format.supports(Feature::Edits));
        features.set(Self::RENAMES, format.supports(Feature::Administration));
        features.set(Self::TURNED_DOWN, format.supports(Feature::Undelivered));
        features.set(Self::ALL_DELETIONS, format.supports(Feature::FullDeletions));
        features.set(Self::ERASED, format.supports(Feature::EndedCopies));
        features.set(Self::ABSENT, format.supports(Feature::RestoredMembers));
        features
    }
}

/// Another cluster, and the progress of the exchange with it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Link {
    pub number: LinkNumber,
    /// All zero if the number is free.
    pub cluster: ClusterId,
    /// IDs that it had before it was restored from a backup; at most
    /// [`crate::limits::FORMER_CLUSTERS`]. Users registered under these IDs keep them.
    pub former: Vec<ClusterId>,
    /// The name that the cluster gives itself.
    pub name: String,
    /// The name after the `@` in user names here, unique; empty until the cluster is trusted.
    pub alias: String,
    /// SHA-256 of its certificate authority's key.
    pub key: [u8; 32],
    /// Client address (`host:port`) of the cluster's server that answered last.
    pub address: String,
    /// Log time of that answer, in milliseconds of UNIX time.
    pub heard_ms: u64,
    pub trust: Trust,
    pub imported: Imported,
    pub exported: Exported,
    /// Number of its exports that broke a rule.
    pub turned_down: u64,
    /// Number of local users' messages that it has turned down.
    pub refused: u64,
    /// Log time at which either cluster last turned down a direct message of the other, in
    /// milliseconds of UNIX time; 0 if neither did.
    pub undelivered_ms: u64,
    /// Users, devices and conversations created here by its exports; at most
    /// `crate::limits::LINK_ROWS`.
    pub rows: u64,
    /// All that the cluster has ever reported.
    pub features: LinkFeatures,
    /// The last imported [`super::Export::Room`].
    pub last_room_export: RoomExportPosition,
}

/// Identifies an [`super::Export::Room`] of a cluster. Later ones compare greater, also after a
/// recovery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RoomExportPosition {
    /// See [`super::RoomExport::began_ms`].
    pub began_ms: u64,
    pub position: u64,
}

/// Whether messages are exchanged with another cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trust {
    /// The cluster was discovered, but never trusted.
    #[default]
    Seen,
    /// Messages are exchanged both ways.
    Trusted,
    /// An administrator has withdrawn the trust.
    Distrusted,
    /// Its export history has changed: nothing is imported until an administrator resumes the link.
    Stopped(Stop),
}

/// Why nothing is imported from a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stop {
    /// An export that was already imported has changed.
    OtherHistory,
    /// The cluster has fewer exports than were already imported.
    RolledBack,
}

/// Import progress from another cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Imported {
    /// The other cluster's generation, to which the positions belong; 0 before the first import.
    pub generation: u64,
    /// Position of the last imported export, from 1; 0 before the first.
    pub position: u64,
    /// Chain hash up to this position.
    pub hash: ChainHash,
}

/// Export progress to another cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Exported {
    /// Position of the last export, from 1; 0 before the first.
    pub position: u64,
    /// Chain hash up to this position.
    pub hash: ChainHash,
}

impl Link {
    /// True if this row's number is free for another cluster.
    pub fn is_free(&self) -> bool {
        self.cluster == ClusterId::default()
    }

    /// True for the cluster's present and former IDs.
    pub fn is(&self, cluster: ClusterId) -> bool {
        self.cluster == cluster || self.former.contains(&cluster)
    }

    /// The cluster's present ID, then its former ones.
    pub fn ids(&self) -> impl Iterator<Item = ClusterId> {
        std::iter::once(self.cluster).chain(self.former.iter().copied())
    }

    /// True for a user that this cluster registered.
    pub fn owns(&self, user: UserId) -> bool {
        self.is(user.cluster)
    }

    /// True if local users may write to users there. While imports are stopped, new exports wait to
    /// be pulled.
    pub const fn is_open(&self) -> bool {
        matches!(self.trust, Trust::Trusted | Trust::Stopped(_))
    }

    pub const fn knows(&self, feature: LinkFeatures) -> bool {
        self.features.contains(feature)
    }

    /// True if its exports are imported.
    pub const fn is_trusted(&self) -> bool {
        matches!(self.trust, Trust::Trusted)
    }

    /// True if the name is valid after an `@`.
    pub fn is_alias(name: &str) -> bool {
        UserName::exact(name).is_ok()
    }
}
