//! The commands that can enter the log. A command carries everything that apply needs: random
//! values, hashes and times are determined before it is proposed.

use crate::feature::Feature;
use crate::files::FileCommand;
use crate::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, Group, LogIndex, LoginId, MessageId,
    NodeId, Seq, SeqRange, UserId,
};
use crate::links::{ChainHash, Export, LinkFeatures, Stop};
use crate::messages::Body;
use crate::push::{Alert, AlertReport, Endpoint, HookCalls, PushCommand};
use crate::rooms::Switch;
use crate::rows::{
    HookLayout, Invitation, Notify, PasswordLink, Pin, Registration, RoomRole, UnreadMark,
};
use crate::shards::ShardCommand;
use crate::space::SpaceCommand;
use crate::users::factor::{Enrolment, GivenCode, LoginProof};
use crate::users::irc::{IrcProfile, ReplayGap};
use crate::users::login_policy::LoginPolicy;
use bytes::Bytes;

pub use crate::requester::{Requester, SessionRef, Target};

/// A proposed change. Refused commands are log entries, too: a refusal is a result like any other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Gives the cluster its ID and name. The first one applied wins; later ones have no effect.
    InitCluster {
        cluster: ClusterId,
        /// The cluster name in `nodes.conf`.
        name: String,
    },
    /// Registers a user together with their first device.
    Register(Register),
    /// Adds a device after the user's password was verified, or gives an existing device a new
    /// token.
    AddDevice(AddDevice),
    /// Logs a device in with its token. The new session replaces the device's earlier one.
    Attach(Attach),
    RemoveDevice(RemoveDevice),
    SetPassword(SetPassword),
    /// Sets who may register.
    SetRegistration(Registration),
    /// No effect unless its version is the next one. Proposed from [`Feature::SecondFactor`] on.
    SetLoginPolicy(LoginPolicy),
    /// Sets [`crate::rows::Meta::backup_recipients`]. Proposed from [`Feature::BackupJob`] on.
    SetBackupRecipients(Vec<String>),
    /// Changes [`crate::rows::Meta::backup_copiers`]. Proposed from [`Feature::BackupJob`] on.
    SetBackupCopying {
        node_id: NodeId,
        is_on: bool,
    },
    /// Adds an invitation. No effect if it already exists, has expired, or the maximum is reached.
    Invite(Invitation),
    Send(Send),
    /// Moves delivered and read markers forward; smaller values have no effect.
    Marks(Vec<Advance>),
    /// Records another cluster that was discovered or has answered again.
    ObserveCluster(ObserveCluster),
    /// Removes a cluster that was never trusted, unless it has answered again since `heard_ms`.
    Forget {
        cluster: ClusterId,
        /// The `heard_ms` in the cluster's row when this was proposed.
        heard_ms: u64,
    },
    /// Trusts another cluster, by decision of an administrator.
    Trust(TrustCluster),
    /// Withdraws that trust.
    Distrust {
        cluster: ClusterId,
    },
    /// Resumes a stopped link, by decision of an administrator.
    Resume {
        cluster: ClusterId,
    },
    /// Stops a link, because the other cluster's export history no longer matches the imported one.
    StopLink {
        cluster: ClusterId,
        why: Stop,
    },
    /// Restarts the import from another cluster that continues in a later generation.
    Rewind {
        cluster: ClusterId,
        /// The later generation.
        generation: u64,
    },
    /// Adds a user of another cluster, with the ID and name that it reported.
    AddRemoteUser(AddRemoteUser),
    /// Imports exports of another cluster.
    Import(Import),
    /// Records the feature bits from another cluster's hello. Proposed from
    /// [`Feature::Rooms`] on.
    SetLinkFeatures {
        cluster: ClusterId,
        /// See [`crate::links::Link::features`].
        features: LinkFeatures,
    },
    /// Records IDs that another cluster reports to have had. Proposed from
    /// [`Feature::RestoredLinks`] on.
    AddFormerIds {
        cluster: ClusterId,
        former: Vec<ClusterId>,
    },
    /// Replaces the pinned key of another cluster, if it still is `old`. Proposed from
    /// [`Feature::LinkRekeying`] on.
    Rekey {
        cluster: ClusterId,
        old: [u8; 32],
        new: [u8; 32],
    },
    /// Raises the format of the replicated state. Proposed once all members support the format. A
    /// server that does not support it must stop at this command.
    SetFormat(Format),
    ChangeRoom(ChangeRoom),
    /// Proposed from [`Feature::Attributes`] on, like the next one.
    SetAttribute(SetAttribute),
    ResolveDeletions(ResolveDeletions),
    /// An administrator deletes a room. Proposed from [`Feature::RoomDeletion`] on.
    DeleteRoom {
        room: ConversationId,
        /// See [`crate::rows::Room::created_by`]: a new room may have the ID of an ended one.
        created_by: ChangeId,
    },
    /// Proposed from [`Feature::Files`] on.
    Files(FileCommand),
    /// Retention and quotas.
    Space(SpaceCommand),
    Shards(ShardCommand),
    Account(AccountCommand),
    /// Proposed from [`Feature::Push`] on.
    Push(PushCommand),
    /// Written by an administrator's recovery after a permanent loss of the majority: the cluster
    /// continues with the data of one server. No effect unless the generation is later than the
    /// current one.
    Recover {
        generation: u64,
        /// User and conversation numbers to skip, because the lost servers may have assigned them.
        skip: u64,
    },
}

/// A registration. Repeating it with the same device gives the same answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Register {
    /// Already folded to lower case; apply only validates it.
    pub name: String,
    /// PHC string of Argon2id; never the password.
    pub password_hash: String,
    pub device: DeviceId,
    /// BLAKE3 hash of the device's token.
    pub token_hash: [u8; 32],
    /// Ed25519 public key of the device; empty if it has none.
    pub device_key: Bytes,
    /// The ID of this login.
    pub session: LoginId,
    /// BLAKE3 hash of an invitation's code, if given. If invitations are required, the registration
    /// consumes it.
    pub invite: Option<[u8; 32]>,
    pub proof: LoginProof,
}

/// A login with the password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddDevice {
    pub user: UserId,
    pub device: DeviceId,
    /// BLAKE3 hash of the device's new token.
    pub token_hash: [u8; 32],
    /// Ed25519 public key of the device; empty if it has none.
    pub device_key: Bytes,
    /// The ID of this login.
    pub session: LoginId,
    /// See [`Attach::after`].
    pub after: u64,
    /// The user's number of password changes when the password was verified. If it has changed
    /// since, the command is refused.
    pub passwords: u64,
    pub proof: LoginProof,
}

/// A login with a token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attach {
    pub device: DeviceId,
    /// BLAKE3 hash of the presented token, which must still be the device's token.
    pub token_hash: [u8; 32],
    /// The ID of this login; repeating it has no effect.
    pub session: LoginId,
    /// The device's epoch when this was proposed, 0 if it had none. If another login was applied
    /// since, this one is refused as overtaken and may be proposed again.
    pub after: u64,
}

/// Revokes a device: its row stays, but its token becomes invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveDevice {
    /// The device must belong to this user.
    pub user: UserId,
    pub device: DeviceId,
    /// The requesting session, which must belong to the same user.
    pub by: SessionRef,
    /// Identifies this request in its result.
    pub change: ChangeId,
    /// Also revokes [`crate::state::State::descendants_for`] the requesting device.
    pub with_descendants: bool,
}

/// A user changes their own second factor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeFactor {
    pub user: UserId,
    /// The requesting session, which must belong to this user.
    pub by: SessionRef,
    /// Identifies this request in its result.
    pub change: ChangeId,
    /// See [`AddDevice::passwords`]. Ignored by [`FactorAction::Confirm`].
    pub passwords: u64,
    /// A code of the current factor, if there is one.
    pub code: Option<GivenCode>,
    pub action: FactorAction,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FactorAction {
    /// Sets the factor and its recovery codes, or replaces them.
    Enrol(Box<Enrolment>),
    Remove,
    /// Records that the requesting device has given a code, so that it can sign operator logins.
    Confirm,
}

/// Changes a password after the old one was verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetPassword {
    pub user: UserId,
    /// The requesting session, which must belong to this user.
    pub by: SessionRef,
    /// See [`AddDevice::passwords`].
    pub passwords: u64,
    /// Argon2id PHC string of the new password.
    pub password_hash: String,
    /// If false, every other device of the user is revoked.
    pub keep_devices: bool,
    /// Identifies this request in its result.
    pub change: ChangeId,
}

/// Creates a room, or changes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeRoom {
    pub by: Requester,
    /// Identifies this request in its result, so that a repeated one has no second effect.
    pub change: ChangeId,
    /// Ignored by [`RoomAction::Create`].
    pub room: ConversationId,
    pub action: RoomAction,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoomAction {
    /// Creates a room, with the requester as its owner.
    Create {
        /// Already folded to lower case; apply only validates it.
        name: String,
        topic: String,
        private: bool,
    },
    Set {
        setting: RoomSetting,
        /// The room's [`crate::rows::Room::version`] when this was proposed. If it has changed
        /// since, the command is refused.
        version: u64,
    },
    /// Joining, leaving, inviting, removing, banning, promoting: all give a user a role.
    SetRole { user: UserId, role: RoomRole },
    /// Sets the requester's notification level.
    SetNotify(Notify),
    /// Leaves the room or removes a user, with a reason in the note. The reason has the same limits
    /// as a topic.
    Remove { user: UserId, reason: String },
    /// Lets a member write although the room is moderated.
    SetVoice { user: UserId, on: bool },
    /// Creates a group conversation of the requester and these users, unless they have one.
    CreateGroup(Vec<UserId>),
}

impl RoomAction {
    /// The feature that the action needs.
    pub const fn feature(&self) -> Feature {
        match self {
            Self::Remove { .. } | Self::SetVoice { .. } => Feature::Moderation,
            Self::Set { setting: RoomSetting::Switch(switch, _), .. } => switch.feature(),
            Self::CreateGroup(_) => Feature::Groups,
            _ => Feature::Rooms,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoomSetting {
    /// Already folded to lower case.
    Name(String),
    Topic(String),
    Switch(Switch, bool),
}

/// A user sets an attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetAttribute {
    pub by: Requester,
    /// Identifies this request in its result, so that a repeated one has no second effect.
    pub change: ChangeId,
    pub attribute: Attribute,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Attribute {
    /// See [`crate::rows::Profile`] for this and the next two.
    FullName(String),
    Away(String),
    UnreadMark(UnreadMark),
    Irc(IrcProfile),
    /// The name of one of the requester's devices.
    DeviceName {
        device: DeviceId,
        name: String,
    },
    /// Pins a message or unpins it; for those who may set the topic.
    Pin {
        room: ConversationId,
        pin: Pin,
        on: bool,
    },
    /// Adds a conversation to the requester's favourites, or removes it.
    Favourite {
        conversation: ConversationId,
        on: bool,
    },
    /// Replaces the subscription of the requesting device.
    Subscribe(Endpoint),
    /// This and the next one are for any device of the requester.
    Unsubscribe {
        device: DeviceId,
    },
    TestPush {
        device: DeviceId,
    },
    /// A recipient acknowledges an urgent message, even where they may not write.
    Acknowledge {
        conversation: ConversationId,
        seq: Seq,
    },
    /// For the message's sender, and for moderators.
    EndUrgent {
        conversation: ConversationId,
        seq: Seq,
    },
    /// A recipient acknowledges an urgent message, and stops it from paging the others.
    Take {
        conversation: ConversationId,
        seq: Seq,
    },
    /// Acknowledges the drill whose push had this code.
    ConfirmDrill {
        code: u32,
    },
    /// Stops pushes of a conversation's ordinary messages. A time in the past unmutes it.
    Mute {
        conversation: ConversationId,
        until_ms: u64,
    },
    /// Stops all pushes and pages. A time in the past ends that.
    AwayUntil {
        until_ms: u64,
    },
    /// Replaces the members of a team; for its managers and for operators.
    TeamMembers {
        team: String,
        members: Vec<String>,
    },
    /// These mentions have been on the screen, or were dismissed.
    SeeMentions {
        conversation: ConversationId,
        seqs: Vec<Seq>,
    },
    /// Follows or unfollows a thread in a room.
    FollowThread {
        conversation: ConversationId,
        root: MessageId,
        on: bool,
    },
    /// The requesting device has shown the user's new devices up to this time.
    DevicesSeen {
        upto_ms: u64,
    },
}

/// The leader has looked up the messages that a room's deletions refer to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResolveDeletions {
    pub room: ConversationId,
    /// All deletions up to this seq were looked at.
    pub upto: Seq,
    /// See [`crate::rows::Room::deleted`].
    pub deleted: Vec<SeqRange>,
}

/// Messages of one device with consecutive numbers, all to one target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Send {
    pub device: DeviceId,
    /// The epoch of the session's login. Entries from versions without epochs have 0 and are
    /// accepted.
    pub epoch: u64,
    /// The Raft group to which the send numbers belong.
    pub group: Group,
    /// Number of the first body, from 1.
    pub first_number: u64,
    /// The device knows every outcome up to this number.
    pub confirmed: u64,
    pub to: Target,
    pub bodies: Vec<Body>,
}

/// Another cluster, as announced by its leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObserveCluster {
    pub cluster: ClusterId,
    /// The name that the cluster gives itself.
    pub name: String,
    /// SHA-256 of its certificate authority's key, which signed the announcement or was proven in
    /// TLS.
    pub key: [u8; 32],
    /// `host:port` for clients.
    pub address: String,
}

/// An administrator's decision to trust another cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrustCluster {
    pub cluster: ClusterId,
    /// SHA-256 of its certificate authority's key, as the administrator knows it.
    pub key: [u8; 32],
    /// The name after the `@` in user names here.
    pub alias: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddRemoteUser {
    /// The cluster that reported the user.
    pub cluster: ClusterId,
    pub user: UserId,
    /// The user's name there.
    pub name: String,
}

/// Consecutive exports of another cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Import {
    pub cluster: ClusterId,
    /// The other cluster's generation, to which the positions belong.
    pub generation: u64,
    /// Position of the first item.
    pub first: u64,
    /// Chain hash of all exports before the first item, as reported by the other cluster.
    pub before: ChainHash,
    /// In order, without gaps.
    pub items: Vec<Export>,
}

/// New delivered and read markers of a user in a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Advance {
    pub user: UserId,
    pub conversation: ConversationId,
    /// Highest seq that one of the user's devices has stored.
    pub delivered: Seq,
    /// Highest seq that the user has read.
    pub read: Seq,
    /// The number of notes up to `read`, if the room's row cannot tell and the history could.
    pub notes: Option<u64>,
}

/// Commands about users and their devices. Proposed from [`Feature::Administration`] on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AccountCommand {
    /// Adds a user without a password, who is in no room.
    AddBot {
        /// Already folded to lower case.
        name: String,
        /// The highest user number when this was proposed. No effect if a user was added since.
        after: u64,
    },
    /// Proposed from [`Feature::AddedUsers`] on.
    AddUsers(AddUsers),
    ChangeUser(ChangeUser),
    /// Proposed from [`Feature::PasswordLinks`] on.
    ChoosePassword(ChoosePassword),
    /// Proposed from [`Feature::SecondFactor`] on.
    ChangeFactor(ChangeFactor),
    Erase(Erase),
    /// Marks the invitation whose code has this hash as used.
    RevokeInvitation([u8; 32]),
    AddToken(AddToken),
    HookPost(HookPost),
    /// Moves [`crate::rows::Device::replayed`] of these devices forward.
    Replayed(Vec<(DeviceId, LogIndex)>),
    /// The same for a device that lacks some of these messages. This and the next one are proposed
    /// from [`Feature::IrcState`] on.
    ReplayedExcept {
        device: DeviceId,
        index: LogIndex,
        gaps: Vec<ReplayGap>,
    },
    /// The IRC connection that logged in with this epoch has ended.
    Disconnected {
        device: DeviceId,
        epoch: u64,
    },
    /// Advances the time up to which a member has read.
    ReadTime {
        user: UserId,
        conversation: ConversationId,
        at_ms: u64,
    },
}

/// An administrator adds all of these users, or none. They join the default rooms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddUsers {
    /// The highest user number when this was proposed. No effect if a user was added since.
    pub after: u64,
    pub users: Vec<NewUser>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewUser {
    /// Already folded to lower case.
    pub name: String,
    /// Argon2id PHC string; empty if the user gets a link.
    pub password_hash: String,
    /// See [`crate::rows::Profile::full_name`].
    pub full_name: String,
    pub password_link: PasswordLink,
    /// See [`crate::rows::Account::identity`].
    pub identity: Vec<String>,
}

/// Uses a [`PasswordLink`] up: sets the password and logs a device in, or does neither.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChoosePassword {
    pub login: AddDevice,
    /// BLAKE3 hash of the presented secret.
    pub code_hash: [u8; 32],
    /// Argon2id PHC string.
    pub password_hash: String,
}

/// An administrator's change of an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeUser {
    pub user: UserId,
    /// The user's [`crate::rows::Account::version`] when this was proposed. No effect if it has
    /// changed since.
    pub version: u64,
    pub action: UserAction,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserAction {
    /// Ends the user's sessions and refuses logins and hooks. Rooms and messages stay.
    Disable,
    Enable,
    /// Frees the name, and removes password, tokens and memberships.
    Delete,
    /// Ends the user's sessions, too. The name is already folded to lower case.
    Rename(String),
    ResetPassword {
        /// Argon2id PHC string.
        password_hash: String,
        /// If false, every device and token of the user is revoked. Hooks stay.
        keep_devices: bool,
    },
    /// Replaces the password, or an earlier link. Needs [`Feature::PasswordLinks`].
    ResetWithLink {
        link: PasswordLink,
        keep_devices: bool,
    },
    /// Removes the second factor. This and the next one need [`Feature::SecondFactor`].
    ResetFactor,
    CancelPasswordLink,
    /// Revokes devices, tokens or hooks of the user, and the unused tokens and links that they made.
    Revoke(Vec<DeviceId>),
    SetOperator(bool),
    SetEmergency(bool),
    /// Replaces [`crate::rows::Account::identity`]. Needs [`Feature::Identities`].
    SetIdentity(Vec<String>),
    /// Changes the layout of one of the bot's webhooks. Needs [`Feature::HookLayouts`].
    SetHookLayout {
        hook: DeviceId,
        layout: HookLayout,
    },
    /// Changes whom one of the bot's webhooks pages. Needs [`Feature::Paging`].
    SetHookCalls {
        hook: DeviceId,
        calls: Box<HookCalls>,
    },
}

/// Deletes messages of a disabled user in one conversation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Erase {
    pub user: UserId,
    /// See [`ChangeUser::version`].
    pub version: u64,
    /// Identifies this request in its result.
    pub change: ChangeId,
    /// The device that sends the deletions: a new ID, or the one from
    /// [`crate::state::State::eraser_of`].
    pub device: DeviceId,
    pub conversation: ConversationId,
    pub messages: Vec<MessageId>,
}

/// Adds a device without a key, which logs in or posts with this token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddToken {
    /// Users may add tokens for themselves, but not hooks.
    pub by: Requester,
    /// Identifies a user's request in its result.
    pub change: ChangeId,
    pub user: UserId,
    /// A new ID.
    pub device: DeviceId,
    /// BLAKE3 hash of the token.
    pub token_hash: [u8; 32],
    /// See [`crate::rows::Token`] for this field and the next three.
    pub label: String,
    pub no_replay: bool,
    pub hook: Option<ConversationId>,
    pub calls: HookCalls,
    /// Required of a user with a second factor.
    pub code: Option<GivenCode>,
    /// For [`Requester::Operator`]: the device that signed the operator's login, if any.
    pub operator_device: Option<DeviceId>,
}

/// One request to a webhook. It is dropped if the hook's last post about the same subject had the
/// same key, and that post's window is still open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HookPost {
    pub device: DeviceId,
    /// BLAKE3 hash of the presented token.
    pub token_hash: [u8; 32],
    /// Random for each request, so that submitting the command again has no effect.
    pub id: u64,
    /// Hash of the post's subject, such as a group of alerts.
    pub subject: u64,
    /// Hash of the post's content.
    pub key: u64,
    /// How long later posts with the same subject and key are dropped as duplicates.
    pub window_ms: u64,
    /// It has no effect if the hook remembers a post about the subject. Only such a post could
    /// change its key, so its server needs no quorum read.
    pub only_if_first: bool,
    /// The whole request as one alert, for format 7 and the urgent messages that date from it.
    pub alert: Option<Alert>,
    /// Replaces `alert` from [`Feature::Paging`] on.
    pub report: Option<AlertReport>,
    pub bodies: Vec<Body>,
}
