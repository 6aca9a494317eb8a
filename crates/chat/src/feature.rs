//! The features that came with each format of the replicated state. A cluster raises its format
//! once all its servers know the new one. Until then no server proposes a feature's commands, which
//! would stop the older ones, and apply follows the earlier rules.

use crate::ids::Format;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Feature {
    Rooms,
    /// A direct conversation has the time of its last message.
    LastMessageTime,
    /// Edits, deletions and reactions.
    Edits,
    /// Bots, and administrators' changes of accounts.
    Administration,
    /// Tokens for bots, webhooks and IRC.
    Tokens,
    /// Retention and quotas.
    Retention,
    /// Voice, reasons for removals, open topics, and who set a topic.
    Moderation,
    /// Servers may hold only a part of the history.
    Shards,
    Files,
    /// Profiles, pins, unread marks and the names of devices.
    Attributes,
    /// A private room hides its earlier history and keeps its former names. Each user has a share
    /// of the limits for rooms.
    StrictRooms,
    /// Deletions reach notes, archived rooms and unread counts. The stores index all changes.
    StrictChanges,
    /// Code and links mention nobody, replies do, and a room decides about `@all`.
    StrictMentions,
    /// Names such as `all` are reserved.
    StrictNames,
    /// A link repairs what a restore of either cluster has lost.
    RestoredLinks,
    /// A sender learns that another cluster has turned a message down.
    Undelivered,
    RoomDeletion,
    /// An administrator adds users.
    AddedUsers,
    InvitationLabels,
    /// A link logs a browser in.
    PairingLinks,
    /// Gaps in an IRC client's replay, and the ends of its connections.
    IrcState,
    /// See [`crate::messages::send_numbers`].
    SkippedSendNumbers,
    /// The state records messages that no holder has.
    RecordedLosses,
    /// Webhooks use [`crate::rows::HookLayout::List`] by default.
    FieldLists,
    /// Deletions reach guests' messages in third clusters, the copies of a deleted room and the
    /// reasons of deletions, and remove a file without another cluster's consent.
    FullDeletions,
    /// See [`crate::command::HookPost::only_if_first`].
    FirstPosts,
    /// Emergency accounts, and the former names and operator role of a user.
    Leavers,
    /// A link lets its user choose a password.
    PasswordLinks,
    Favourites,
    /// Subscriptions, urgent messages and drills.
    Push,
    /// Webhooks use [`crate::rows::HookLayout::Headline`] by default.
    Headlines,
    /// Each webhook stores its layout.
    HookLayouts,
    /// Message metadata, individual alerts, teams, mute, "away until" and proof for drills.
    Paging,
    /// The state records a direct upgrade from 0.3.0.
    UpgradeOrigin,
    /// A reply stores the root of its thread, and notifies the thread's followers.
    Threads,
    /// An invitee reads the room, and can be mentioned and paged.
    ReadingInvitees,
    /// Mentions are resolved in metadata, and stay unread until they are seen. Reading never raises
    /// an unread count.
    SeenMentions,
    Groups,
    /// A server keeps files of a search index, which an older version's scrub would leave behind.
    SearchIndex,
    /// The state remembers the keys of the nightly backups, and the servers that copy them.
    BackupJob,
    /// See [`crate::rows::Account::identity`].
    Identities,
    /// An invitation reaches another cluster even if its user counts as a member here.
    RepeatedInvitations,
    /// Second factors, the login policy, and [`crate::rows::Device::access`].
    SecondFactor,
    /// The push key can be replaced, and each subscription remembers its key.
    PushKeyRotation,
    /// Deletions reach the copy of a room that is no longer shared.
    EndedCopies,
    /// The exported settings of a room are stored without its topic.
    UnstoredTopics,
    /// After a restore, a room's owner and its copies agree again on who is a member.
    RestoredMembers,
    /// The users of other clusters have [`crate::rows::Account::former_names`], too.
    RemoteFormerNames,
    /// An administrator can replace the pinned key of another cluster.
    LinkRekeying,
    /// A sender learns that their recipient in another cluster is disabled.
    DisabledRecipients,
    /// A lost slot gets a new holder only after its parts on different servers are merged.
    MergedRemains,
}

impl Feature {
    /// The first format with this feature.
    pub const fn since(self) -> Format {
        use Feature::*;
        Format(match self {
            Rooms | LastMessageTime => 2,
            Edits => 3,
            Administration | Tokens | Retention | Moderation => 4,
            Shards => 5,
            Files | Attributes | StrictRooms | StrictChanges | StrictMentions | StrictNames
            | RestoredLinks | Undelivered | RoomDeletion | AddedUsers | InvitationLabels
            | PairingLinks | IrcState | SkippedSendNumbers | RecordedLosses | FieldLists => 6,
            FullDeletions | FirstPosts | Leavers | PasswordLinks | Favourites | Push
            | Headlines => 7,
            HookLayouts | Paging | UpgradeOrigin | Threads | ReadingInvitees | SeenMentions
            | Groups | SearchIndex | BackupJob | Identities | RepeatedInvitations
            | SecondFactor | PushKeyRotation | EndedCopies | UnstoredTopics | RestoredMembers
            | RemoteFormerNames | LinkRekeying | DisabledRecipients | MergedRemains => 8,
        })
    }
}

impl Format {
    /// The format after the founding command. It stays 1, so that a log always gives the same
    /// state; the next command raises it.
    pub const FIRST: Self = Self(1);
    /// The highest format that this build can apply.
    pub const CURRENT: Self = Self(8);

    pub const fn supports(self, feature: Feature) -> bool {
        self.0 >= feature.since().0
    }
}
