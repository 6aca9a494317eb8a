//! Other clusters and what is exchanged with them: trust, import and export progress, and the
//! exports themselves.

use crate::ids::{ChangeId, ClusterId, ConversationId, DeviceId, Seq, UserId};
use crate::messages::{Body, Run};
use crate::name::UserName;
use crate::refusal::Refusal;
use crate::rooms::note::role_word;
use crate::rooms::role::RoomRole;

/// The local number of another cluster, from 1. A cluster that was ever trusted keeps its number.
pub type LinkNumber = u64;

/// A hash of all exports up to a position, see [`chain_hash`]; all zero before the first.
pub type ChainHash = [u8; 32];

/// Feature bit: the cluster supports shared rooms.
pub const KNOWS_ROOMS: u64 = 1;
/// Feature bit: the cluster supports edits, deletions and reactions.
pub const KNOWS_EDITS: u64 = 4;
/// Feature bit: the cluster supports renamed and deleted users.
pub const KNOWS_RENAMES: u64 = 16;
/// Feature bit: the cluster supports [`RoomUpdate::TurnedDown`].
pub const KNOWS_TURNED_DOWN: u64 = 32;
/// Feature bit: the cluster carries out the deletions of [`crate::state::DELETIONS_FORMAT`].
pub const KNOWS_ALL_DELETIONS: u64 = 64;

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
    /// The feature bits that the cluster last reported: [`KNOWS_ROOMS`], [`KNOWS_EDITS`],
    /// [`KNOWS_RENAMES`], [`KNOWS_TURNED_DOWN`], [`KNOWS_ALL_DELETIONS`].
    pub features: u64,
    /// The last imported [`Export::Room`].
    pub last_room_export: RoomExportPosition,
}

/// Identifies an [`Export::Room`] of a cluster. Later ones compare greater, also after a recovery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RoomExportPosition {
    /// See [`RoomExport::began_ms`].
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
    /// The feature bits that a cluster needs to import it, see [`Link::features`].
    pub fn needs(&self) -> u64 {
        let for_changes =
            |bodies: &[Body]| if bodies.iter().any(Body::is_change) { KNOWS_EDITS } else { 0 };
        match self {
            Self::Messages(messages) => for_changes(&messages.bodies),
            Self::Marks(_) => 0,
            Self::Room(RoomExport { update: RoomUpdate::Renamed { .. }, .. }) => KNOWS_RENAMES,
            Self::Room(RoomExport { update: RoomUpdate::TurnedDown(_), .. }) => KNOWS_TURNED_DOWN,
            Self::Room(RoomExport {
                update: RoomUpdate::Posted { is_relayed: true, .. }, ..
            }) => KNOWS_ALL_DELETIONS,
            Self::Room(room) => KNOWS_ROOMS | room.run().map_or(0, |run| for_changes(&run.bodies)),
            Self::Deleted { .. } => KNOWS_EDITS,
            Self::DeletedInRoom { .. } => KNOWS_ROOMS | KNOWS_EDITS,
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
    /// Direct messages were not imported. Concerns no room.
    TurnedDown(TurnedDown),
}

/// Identifies [`Messages`] that their recipient's cluster has turned down.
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
    /// Never empty.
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

    pub const fn knows(&self, feature: u64) -> bool {
        self.features & feature != 0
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

/// Extends the chain hash `before` by one export. Uses BLAKE3 with a key derived for this purpose,
/// over fixed fields and lengths, so that different exports never hash the same bytes:
///
/// ```text
/// before (32) ‖ kind (1) ‖ fields, in the order of the struct; numbers as u64, big-endian;
/// a user as cluster (16) ‖ number; a text and a list with its length before it;
/// a body as kind ‖ length ‖ data ‖ 0, or 1 ‖ origin (16) ‖ device (16) ‖ group ‖ number;
/// a marker's message as 0, or 1 ‖ device (16) ‖ number; a boolean as 1 or 0;
/// a room update with its kind (1) first; a role as its word, a refusal as its code
/// ```
///
/// An export with deleted messages keeps its original hash, so that the chain stays valid.
pub fn chain_hash(before: &ChainHash, export: &Export) -> ChainHash {
    let mut hash = Hasher(blake3::Hasher::new_derive_key("rustchat 2026 chain of exports v1"));
    hash.bytes(before);
    match export {
        Export::Messages(m) => {
            hash.bytes(&[1]);
            hash.user(m.sender);
            hash.text(m.name.as_bytes());
            hash.user(m.to);
            hash.bytes(&m.origin.0);
            hash.bytes(&m.device.0);
            hash.number(m.first_number);
            hash.number(m.at_ms);
            hash.number(m.bodies.len() as u64);
            m.bodies.iter().for_each(|body| hash.body(body));
        }
        Export::Marks(m) => {
            hash.bytes(&[2]);
            hash.user(m.reader);
            hash.user(m.writer);
            hash.marked_message(m.delivered);
            hash.marked_message(m.read);
        }
        Export::Room(room) => {
            hash.bytes(&[3]);
            hash.number(room.began_ms);
            hash.number(room.room.0);
            hash.room_update(&room.update);
        }
        Export::Deleted { hash, .. } | Export::DeletedInRoom { hash, .. } => return *hash,
    }
    *hash.0.finalize().as_bytes()
}

struct Hasher(blake3::Hasher);

impl Hasher {
    fn bytes(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    fn number(&mut self, number: u64) {
        self.bytes(&number.to_be_bytes());
    }

    fn text(&mut self, text: &[u8]) {
        self.number(text.len() as u64);
        self.bytes(text);
    }

    fn user(&mut self, user: UserId) {
        self.bytes(&user.cluster.0);
        self.number(user.number);
    }

    fn marked_message(&mut self, message: Option<MarkedMessage>) {
        self.bytes(&[u8::from(message.is_some())]);
        if let Some(MarkedMessage { device, number }) = message {
            self.bytes(&device.0);
            self.number(number);
        }
    }

    fn room_update(&mut self, update: &RoomUpdate) {
        match update {
            RoomUpdate::Settings(s) => {
                self.bytes(&[1]);
                self.text(s.name.as_bytes());
                self.text(s.topic.as_bytes());
                let switches = [s.moderated, s.archived, s.shared_history, s.is_open];
                self.bytes(&switches.map(u8::from));
            }
            RoomUpdate::Posted { run, members, may_mention_all: _, is_relayed: _ } => {
                self.bytes(&[2]);
                self.run(run);
                self.number(*members);
            }
            RoomUpdate::Role { user, role, answers } => {
                self.bytes(&[3]);
                self.user(*user);
                self.text(role_word(*role).as_bytes());
                self.bytes(&answers.0);
            }
            RoomUpdate::Refused { device, first_number, count, refusal } => {
                self.bytes(&[4]);
                self.bytes(&device.0);
                self.number(*first_number);
                self.number(*count);
                self.number(u64::from(refusal.code()));
            }
            RoomUpdate::Written(run) => {
                self.bytes(&[5]);
                self.run(run);
            }
            RoomUpdate::Renamed { user, name } => {
                self.bytes(&[7]);
                self.user(*user);
                self.text(name.as_bytes());
            }
            RoomUpdate::TurnedDown(messages) => {
                self.bytes(&[8]);
                self.user(messages.to);
                self.bytes(&messages.origin.0);
                self.bytes(&messages.device.0);
                self.number(messages.first_number);
                self.number(messages.count);
                self.number(u64::from(messages.refusal.code()));
            }
            RoomUpdate::Moved { user, name, joins, change } => {
                self.bytes(&[6]);
                self.user(*user);
                self.text(name.as_bytes());
                self.bytes(&[u8::from(*joins)]);
                self.bytes(&change.0);
            }
        }
    }

    fn run(&mut self, run: &Run) {
        self.number(run.conversation.0);
        self.number(run.first_seq);
        self.number(run.at_ms);
        self.user(run.sender);
        self.text(run.sender_name.as_bytes());
        self.bytes(&run.origin.0);
        self.bytes(&run.device.0);
        self.number(u64::from(run.group));
        self.number(run.first_number);
        self.number(run.bodies.len() as u64);
        run.bodies.iter().for_each(|body| self.body(body));
    }

    fn body(&mut self, body: &Body) {
        self.number(u64::from(body.kind));
        self.text(&body.data);
        self.bytes(&[u8::from(body.refers_to.is_some())]);
        if let Some(id) = &body.refers_to {
            self.bytes(&id.origin.0);
            self.bytes(&id.device.0);
            self.number(u64::from(id.group));
            self.number(id.number);
        }
    }
}
