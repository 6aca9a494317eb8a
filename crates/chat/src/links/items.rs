//! The items that a cluster exports to another one.

use super::{ChainHash, LinkFeatures};
use crate::feature::Feature;
use crate::ids::{ChangeId, ClusterId, ConversationId, DeviceId, Format, MessageId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, Metadata, Run};
use crate::refusal::Refusal;
use crate::rooms::role::RoomRole;

/// One item that a cluster exports to another, at one position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Export {
    /// Messages to a user of the importing cluster.
    Messages(Messages),
    /// How far a user of the exporting cluster has read.
    Marks(Marks),
    /// An update of a room that the clusters share.
    Room(RoomExport),
    /// Messages of which some were deleted after they had been exported.
    Deleted {
        /// With tombstones in place of the deleted ones.
        messages: Messages,
        /// Chain hash up to this export, from before the deletion.
        hash: ChainHash,
    },
    /// Like [`Export::Deleted`], for messages in a room.
    DeletedInRoom { room: RoomExport, hash: ChainHash },
}

impl Export {
    /// Removes the metadata that has a meaning only in one cluster, or that this format cannot
    /// store. Metadata is not part of the chain's hash, since older clusters drop it.
    pub(crate) fn with_portable_metadata(self, format: Format) -> Self {
        self.with_metadata(format, Metadata::portable)
    }

    /// Like [`Self::with_portable_metadata`], but keeps the earlier writers of threads, which this
    /// cluster's leader has added.
    pub(crate) fn with_imported_metadata(self, format: Format) -> Self {
        self.with_metadata(format, |metadata| {
            let writers = metadata.thread_writers.iter().take(limits::THREAD_WRITERS);
            Metadata {
                thread_writers: writers.copied().collect(),
                has_unknown_writers: metadata.has_unknown_writers,
                ..metadata.portable()
            }
        })
    }

    fn with_metadata(mut self, format: Format, keep: fn(&Metadata) -> Metadata) -> Self {
        let bodies = match &mut self {
            Self::Messages(messages) | Self::Deleted { messages, .. } => Some(&mut messages.bodies),
            Self::Room(room) | Self::DeletedInRoom { room, .. } => {
                room.run_mut().map(|run| &mut run.bodies)
            }
            Self::Marks(_) => None,
        };
        for body in bodies.into_iter().flatten().filter(|body| body.has_metadata()) {
            if format.supports(Feature::Threads) {
                body.edit_metadata(|metadata| *metadata = keep(metadata));
            } else {
                body.remove_metadata();
            }
        }
        self
    }

    /// The features that a cluster needs to import it.
    pub fn needs(&self) -> LinkFeatures {
        let for_changes = |bodies: &[Body]| {
            if bodies.iter().any(Body::is_change) {
                LinkFeatures::EDITS
            } else {
                LinkFeatures::empty()
            }
        };
        match self {
            Self::Messages(messages) => for_changes(&messages.bodies),
            Self::Marks(_) => LinkFeatures::empty(),
            Self::Room(RoomExport { update: RoomUpdate::Renamed { .. }, .. }) => {
                LinkFeatures::RENAMES
            }
            Self::Room(RoomExport { update: RoomUpdate::TurnedDown(_), .. }) => {
                LinkFeatures::TURNED_DOWN
            }
            Self::Room(RoomExport { update: RoomUpdate::Erased { .. }, .. }) => {
                LinkFeatures::ERASED
            }
            Self::Room(RoomExport { update: RoomUpdate::Absent { .. }, .. }) => {
                LinkFeatures::ABSENT
            }
            Self::Room(RoomExport {
                update: RoomUpdate::Posted { is_relayed: true, .. }, ..
            }) => LinkFeatures::ALL_DELETIONS,
            Self::Room(room) => {
                LinkFeatures::ROOMS
                    | room.run().map(|run| for_changes(&run.bodies)).unwrap_or_default()
            }
            Self::Deleted { .. } => LinkFeatures::EDITS,
            Self::DeletedInRoom {
                room: RoomExport { update: RoomUpdate::Erased { .. }, .. },
                ..
            } => LinkFeatures::ERASED,
            Self::DeletedInRoom { .. } => LinkFeatures::ROOMS | LinkFeatures::EDITS,
        }
    }

    /// The messages that local users have written for a room of the other cluster, if any.
    pub const fn written(&self) -> Option<&Run> {
        match self {
            Self::Room(room) | Self::DeletedInRoom { room, .. } => match &room.update {
                RoomUpdate::Written(run) => Some(run),
                _ => None,
            },
            _ => None,
        }
    }
}

/// An update of a room that two clusters share. The cluster that created the room owns it, and
/// alone orders messages and assigns roles. The other one has a copy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoomExport {
    /// When the exporting cluster's generation began, in milliseconds of UNIX time.
    pub began_ms: u64,
    /// The room's ID in the cluster that owns it.
    pub room: ConversationId,
    pub update: RoomUpdate,
}

impl RoomExport {
    /// The messages in it, if any.
    pub const fn run(&self) -> Option<&Run> {
        match &self.update {
            RoomUpdate::Posted { run, .. } | RoomUpdate::Written(run) => Some(run),
            _ => None,
        }
    }

    /// Like [`Self::run`], for removing the content of deleted messages.
    pub const fn run_mut(&mut self) -> Option<&mut Run> {
        match &mut self.update {
            RoomUpdate::Posted { run, .. } | RoomUpdate::Written(run) => Some(run),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoomUpdate {
    /// From the owner: the room's settings. The first such export creates the copy.
    Settings(SharedSettings),
    /// From the owner: messages and notes that were appended to the room.
    Posted {
        run: Run,
        /// Number of members after them.
        members: u64,
        /// Their sender may mention everybody, whatever that number is. Not part of the chain's
        /// hash, since clusters of earlier versions drop it.
        may_mention_all: bool,
        /// They are from a third cluster, and changes will refer to them by their IDs. Otherwise
        /// the owner names such messages by their seqs. Not part of the chain's hash either.
        is_relayed: bool,
    },
    /// From the owner: the role of a user of the other cluster.
    Role {
        user: UserId,
        role: RoomRole,
        /// The [`RoomUpdate::Moved`] that this answers; all zero: none.
        answers: ChangeId,
    },
    /// From the owner: messages that it has refused.
    Refused { device: DeviceId, first_number: u64, count: u64, refusal: Refusal },
    /// To the owner: messages to append to the room. Their seqs are ignored.
    Written(Run),
    /// To the owner: a user joins or leaves.
    Moved {
        user: UserId,
        /// The user's name there.
        name: String,
        joins: bool,
        change: ChangeId,
    },
    /// A user of the exporting cluster was renamed or deleted. Applies to all rooms and
    /// conversations.
    Renamed {
        user: UserId,
        /// Empty if the user was deleted.
        name: String,
    },
    /// Direct messages were not imported, or their recipient is disabled. Concerns no room.
    TurnedDown(TurnedDown),
    /// From the owner of a room that is no longer shared: messages that were deleted since.
    Erased { messages: Vec<MessageId> },
    /// To the owner: users who are not in the room, although a restore may have made them members
    /// there.
    Absent { users: Vec<UserId> },
}

/// Identifies [`Messages`] that their recipient's cluster has turned down. With
/// [`Refusal::Disabled`], it has stored them, but their recipient cannot read them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TurnedDown {
    pub to: UserId,
    pub origin: ClusterId,
    pub device: DeviceId,
    pub first_number: u64,
    pub count: u64,
    pub refusal: Refusal,
}

/// The settings of a room, as another cluster needs them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SharedSettings {
    /// Empty if the room is no longer shared.
    pub name: String,
    /// Added when the export is sent, see [`crate::state::State::with_current_topic`].
    pub topic: String,
    pub moderated: bool,
    /// With an empty name: the room is deleted.
    pub archived: bool,
    /// New members see earlier messages.
    pub shared_history: bool,
    /// Everybody in the other cluster may join; else only invited users.
    pub is_open: bool,
}

/// Consecutive messages of one device in one conversation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Messages {
    /// A user of the exporting cluster.
    pub sender: UserId,
    /// The sender's name there.
    pub name: String,
    /// A user of the importing cluster.
    pub to: UserId,
    /// The cluster that committed them first: the exporting one, under its present or a former ID.
    pub origin: ClusterId,
    pub device: DeviceId,
    /// Send number of the first message.
    pub first_number: u64,
    /// Commit time there, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// There is always at least one.
    pub bodies: Vec<Body>,
}

/// The message at which a marker stands, as both clusters know it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MarkedMessage {
    pub device: DeviceId,
    /// The device's send number.
    pub number: u64,
}

/// How far a user has received and read another user's messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Marks {
    /// A user of the exporting cluster.
    pub reader: UserId,
    /// A user of the importing cluster.
    pub writer: UserId,
    /// The last message that one of the reader's devices has stored.
    pub delivered: Option<MarkedMessage>,
    /// The last message that the reader has read.
    pub read: Option<MarkedMessage>,
}

/// Consecutive messages in a conversation with a user of another cluster that their recipient has
/// not read. Maps send numbers to seqs and back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnseenRun {
    pub first_seq: Seq,
    /// Number of messages, consecutive by seq and by send number.
    pub count: u64,
    pub device: DeviceId,
    /// Send number of the first message.
    pub first_number: u64,
}

impl UnseenRun {
    pub fn last_seq(&self) -> Seq {
        (self.first_seq + self.count).previous()
    }
}
