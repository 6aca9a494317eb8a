//! The rows that apply writes: the store persists them, snapshots stream them, and a starting
//! server loads them. A row always holds its whole value, so writing it twice does no harm.

use crate::files::Shelf;
use crate::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, Group, LogIndex, LoginId, MessageId,
    NodeId, Seq, SeqRange, UserId,
};
use crate::links::{ChainHash, Export, Link, LinkNumber, UnseenRun};
use crate::messages::Run;
use crate::name::{RoomName, UserName};
use crate::push::{ClusterPush, DrillResult, FiringAlert, HookCalls, Subscription, Teams, Urgent};
use crate::refusal::Refusal;
use crate::rooms::{Attention, MissedMention, Switch, Switches};
use crate::shards::ShardMap;
use crate::space::{ClusterSpace, DeviceSpace, HistorySpace, UserSpace};
use crate::users::device_access::DeviceAccess;
use crate::users::factor::Factor;
use crate::users::irc::{IrcDevice, IrcProfile};
use crate::users::login_policy::LoginPolicy;
use bytes::Bytes;

pub use crate::rooms::role::RoomRole;
pub use crate::users::status::UserStatus;

/// A row of the replicated state, or data that only the store keeps: [`Write::History`],
/// [`Write::SentIndex`] and [`Write::Exports`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    Meta(Meta),
    User(User),
    Device(Device),
    Conversation(Conversation),
    Mark(Mark),
    Sent(Sent),
    Link(Link),
    Room(Room),
    RoomMember(RoomMember),
    Shards(ShardMap),
    Shelf(Shelf),
    Teams(Teams),
    /// The messages of one entry in one conversation.
    History {
        conversation: ConversationId,
        /// In order of seq, without gaps, never empty.
        runs: Vec<Run>,
    },
    SentIndex(SentIndex),
    /// The exports of one entry to one other cluster.
    Exports {
        link: LinkNumber,
        /// Position of the first item.
        first: u64,
        /// Chain hash of all exports before the first item.
        before: ChainHash,
        /// In order, without gaps, never empty.
        items: Vec<Export>,
    },
}

/// The row of the cluster itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Meta {
    /// All zero until [`crate::command::Command::InitCluster`] is applied.
    pub cluster: ClusterId,
    pub name: String,
    /// 1 at first; each recovery raises it.
    pub generation: u64,
    /// Format of the replicated state.
    pub format: Format,
    /// Log time at which this format began, in milliseconds of UNIX time; 0 for the first one.
    pub format_since_ms: u64,
    /// Read it through [`crate::state::State::is_from_0_3`], which also covers older formats.
    pub upgraded_from_0_3: bool,
    /// Number of the last registered user.
    pub last_user: u64,
    /// Counter of the last conversation created.
    pub last_conversation: u64,
    /// Time of the last entry, in milliseconds of UNIX time.
    pub last_at_ms: u64,
    /// Log time at which this generation began, in milliseconds of UNIX time; 0 for the first one.
    pub began_ms: u64,
    /// IDs that the cluster had before it was restored from a backup, oldest first; at most
    /// [`crate::limits::FORMER_CLUSTERS`].
    pub former: Vec<ClusterId>,
    pub registration: Registration,
    /// Invitations that have not expired, in order of creation: at most
    /// [`crate::limits::INVITATIONS`] unused ones and as many used ones.
    pub invitations: Vec<Invitation>,
    pub space: ClusterSpace,
    pub push: ClusterPush,
    /// The public age keys to which the nightly backups were last encrypted. A job that has lost its
    /// settings uses them.
    pub backup_recipients: Vec<String>,
    /// The servers whose nightly job copies its backups off the host, so that a lost setting is
    /// noticed. At most [`crate::limits::NODES`], oldest first.
    pub backup_copiers: Vec<NodeId>,
    pub login_policy: LoginPolicy,
}

/// Who may register.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Registration {
    #[default]
    Open,
    /// Anyone with an invitation.
    Invite,
    Closed,
}

/// Allows one user to register.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Invitation {
    /// BLAKE3 hash of its code.
    pub code_hash: [u8; 32],
    /// Log time from which the invitation is invalid, in milliseconds of UNIX time.
    pub expires_at_ms: u64,
    /// A used invitation stays until it expires, so that a delayed duplicate of its `Invite` cannot
    /// create it again.
    pub used: bool,
    /// For whom it is meant, with the limits of a token's label. Empty once it is used, and before
    /// [`crate::feature::Feature::InvitationLabels`].
    pub label: String,
}

impl Meta {
    /// Begins a new generation at `at_ms` and skips the next `skip` numbers of users and
    /// conversations; at most `crate::limits::RECOVERY_SKIP`, so that numbers never run out.
    pub const fn begin(&mut self, generation: u64, at_ms: u64, skip: u64) {
        let most = crate::limits::RECOVERY_SKIP;
        let skip = if skip < most { skip } else { most };
        self.generation = generation;
        self.began_ms = at_ms;
        self.last_user = self.last_user.saturating_add(skip);
        self.last_conversation = self.last_conversation.saturating_add(skip);
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    pub id: UserId,
    /// Unique within the user's cluster.
    pub name: UserName,
    /// Argon2id PHC string; empty for users of other clusters, for bots with only hooks, and until
    /// a [`PasswordLink`] is used.
    pub password_hash: String,
    /// Milliseconds of UNIX time.
    pub registered_at_ms: u64,
    /// Number of password changes.
    pub passwords: u64,
    pub account: Account,
    pub profile: Profile,
    pub space: UserSpace,
    /// The user's last urgent messages, oldest first.
    pub urgent: Vec<Urgent>,
}

impl User {
    /// A user without a password.
    pub fn new(id: UserId, name: UserName, registered_at_ms: u64) -> Self {
        Self {
            id,
            name,
            password_hash: String::new(),
            registered_at_ms,
            passwords: 0,
            account: Account::default(),
            profile: Profile::default(),
            space: UserSpace::default(),
            urgent: Vec::new(),
        }
    }

    /// Counts a change of the password. Also clears the wrong codes, which needed the old one.
    pub(crate) fn count_new_password(&mut self, at_ms: Option<u64>) {
        self.account.password_changed_at_ms = at_ms;
        self.passwords += 1;
        if let Some(factor) = &mut self.account.factor {
            factor.wrong = None;
        }
    }

    pub fn is_active(&self) -> bool {
        self.account.status == UserStatus::Active
    }

    /// Whether this local user was given a link in place of a password, and has not used it.
    pub const fn awaits_password(&self) -> bool {
        !self.account.bot && self.password_hash.is_empty()
    }

    /// False if the name is a placeholder, which lookups do not find.
    pub const fn has_name(&self) -> bool {
        matches!(self.account.status, UserStatus::Active | UserStatus::Disabled)
    }

    /// A row with a placeholder name, which keeps only the ID and the time of registration.
    pub(crate) fn without_name(&self, status: UserStatus) -> Self {
        let name = UserName::placeholder(status, self.id.number);
        let account = Account { status, ..Account::default() };
        Self { account, ..Self::new(self.id, name, self.registered_at_ms) }
    }
}

/// The administrative part of a user's row. All defaults before
/// [`crate::feature::Feature::Administration`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Account {
    pub status: UserStatus,
    /// The account is for a program, and was added by an administrator.
    pub bot: bool,
    /// May run admin commands.
    pub operator: bool,
    /// Number of changes by administrators, so that a repeated one is not applied over a later one.
    pub version: u64,
    /// Per conversation, the time up to which the user has read, as reported by IRC clients, in
    /// milliseconds of UNIX time. The most recently updated entry is last.
    pub read_times: Vec<(ConversationId, u64)>,
    /// The label of the invitation with which the user has registered; may be empty.
    pub invitation: String,
    /// No import disables the account, so that it outlasts a wrong or forged list.
    pub emergency: bool,
    /// The operator role was withdrawn. The user may still know the secrets that they have made.
    pub was_operator: bool,
    /// Names under which a directory or an IRC client may still know the user, the newest last.
    /// They are not reserved.
    pub former_names: Vec<String>,
    /// Digests by which an import recognizes the account's owner in a directory. Only the import
    /// interprets them. Empty before [`crate::feature::Feature::Identities`].
    pub identity: Vec<String>,
    pub password_link: PasswordLink,
    pub drill: DrillResult,
    /// A new password keeps it, because an intruder may be the one who receives that password.
    pub factor: Option<Box<Factor>>,
    /// Log time of the last change of the password, in milliseconds of UNIX time. `None` if there was
    /// none since [`crate::feature::Feature::SecondFactor`].
    pub password_changed_at_ms: Option<u64>,
    /// When the user became an operator, likewise.
    pub promoted_at_ms: Option<u64>,
    /// When an administrator last removed the user's second factor. A new factor keeps it, because
    /// an intruder may have enrolled.
    pub factor_reset_at_ms: Option<u64>,
    /// When an administrator last reset the password and left the devices logged in.
    pub password_reset_at_ms: Option<u64>,
    /// When the account was disabled. `None` if it is enabled, or was disabled before
    /// [`crate::feature::Feature::DisabledRecipients`].
    pub disabled_at_ms: Option<u64>,
}

/// Lets a user choose a password, once. The default stands for no link, since it has expired.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PasswordLink {
    /// BLAKE3 hash of its secret.
    pub code_hash: [u8; 32],
    /// Log time from which the link is invalid, in milliseconds of UNIX time.
    pub expires_at_ms: u64,
    /// [`Meta::began_ms`] when the link was made. A restore or a recovery ends the link, because
    /// its use may be among the lost entries.
    pub began_ms: u64,
    /// `None` before [`crate::feature::Feature::SecondFactor`].
    pub origin: Option<LinkOrigin>,
}

/// When a [`PasswordLink`] was made, and by whom.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkOrigin {
    /// Milliseconds of UNIX time.
    pub at_ms: u64,
    /// The device that signed the operator's login, if any.
    pub by: Option<DeviceId>,
}

/// A user's own settings. All are defaults before [`crate::feature::Feature::Attributes`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Profile {
    /// One line of at most [`crate::users::tokens::LABEL_BYTES`]; may be empty.
    pub full_name: String,
    /// Why the user is away, with the limits of a topic; empty while they are not.
    pub away: String,
    /// Log time of the last change of the user's entry in the directory, in milliseconds of UNIX
    /// time.
    pub changed_at_ms: u64,
    /// At most one for each conversation, the newest last.
    pub unread_marks: Vec<UnreadMark>,
    /// Only conversations of which the user is a member, the newest last.
    pub favourites: Vec<ConversationId>,
    /// The user's last applied [`crate::command::SetAttribute`] commands, the newest last.
    pub changes: Vec<ChangeId>,
    pub irc: IrcProfile,
    /// Until this time the user gets no pushes and no pages. It may have passed.
    pub away_until_ms: Option<u64>,
    /// Conversations whose ordinary messages are not pushed, each until a time that may have passed.
    pub mutes: Vec<(ConversationId, u64)>,
    /// An administrator or a push service has ended the user's last subscription, and the user has not
    /// turned push on or off since.
    pub has_lost_push: bool,
}

/// Messages that their reader has marked as unread. Read markers never move back, since others see
/// them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnreadMark {
    pub conversation: ConversationId,
    /// Seq of the first one.
    pub first: Seq,
    /// 0 removes the mark.
    pub count: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Device {
    pub id: DeviceId,
    pub user: UserId,
    /// BLAKE3 hash of its token; all zero while the device is revoked.
    pub token_hash: [u8; 32],
    /// Ed25519 public key; if set, a login with the token needs a signature, too. Empty if the
    /// device has none.
    pub key: Bytes,
    /// Milliseconds of UNIX time.
    pub added_at_ms: u64,
    /// Raised by each login and each revocation. Only the session with the current epoch may act
    /// for the device. 0 before the first login.
    pub epoch: u64,
    /// The latest login; all zero while the device is revoked.
    pub session: LoginId,
    /// Time of the latest login, in milliseconds of UNIX time.
    pub seen_at_ms: u64,
    /// A revoked device can log in only with the password.
    pub revoked: bool,
    /// The log index up to which the device got its messages over IRC; 0 if it never did.
    pub replayed: LogIndex,
    pub irc: IrcDevice,
    /// Set if the device was created with its token instead of by a login.
    pub token: Option<Box<Token>>,
    /// The name given by its user, with the limits of a token's label; may be empty.
    pub name: String,
    pub push: Option<Box<Subscription>>,
    pub access: DeviceAccess,
}

/// The settings of a token for a bot, a webhook or an IRC client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Token {
    /// One line of at most [`crate::users::tokens::LABEL_BYTES`].
    pub label: String,
    /// An IRC client with this token gets no replay of missed messages.
    pub no_replay: bool,
    /// Set for a webhook, which only posts into this room and cannot log in.
    pub hook: Option<ConversationId>,
    /// A webhook's last posts, oldest first.
    pub posts: Vec<RecentPost>,
    pub calls: HookCalls,
    pub firing: Vec<FiringAlert>,
    /// A recovery has had the `id` of its alert. See [`crate::push::Omitted::ResolvedIfUnmatched`].
    pub has_stable_ids: bool,
    /// Read it through [`crate::state::State::hook_layout`], which also covers older formats.
    pub layout: HookLayout,
}

/// How a webhook turns requests into messages. Bots parse those messages, so an upgrade must not
/// change a webhook's layout.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HookLayout {
    /// The layout of 0.4.0: unknown JSON gets a headline, and attachments become files.
    #[default]
    Headline,
    /// The layout of 0.3.0: only a list of fields, and no files.
    List,
    /// The layout of 0.2.0: unknown JSON and forms are posted as they are.
    Json,
}

/// A hook's record of a [`crate::command::HookPost`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecentPost {
    pub id: u64,
    pub subject: u64,
    pub key: u64,
    /// Log time, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// The end of its window; 0 once there is a later post about the subject.
    pub until_ms: u64,
}

impl Device {
    /// The room of a webhook; `None` for any other device.
    pub fn hook(&self) -> Option<ConversationId> {
        self.token.as_ref()?.hook
    }

    /// When the device got its current token. A revoked device that logs in again keeps
    /// `added_at_ms`.
    pub fn granted_at_ms(&self) -> u64 {
        self.access.granted_at_ms.unwrap_or(self.added_at_ms)
    }

    /// Whether this is a valid token or device link with which nobody has logged in.
    pub fn is_unused_token(&self) -> bool {
        !self.revoked && self.seen_at_ms == 0 && self.token.is_some() && self.hook().is_none()
    }

    /// Its name, or else the label of its token; may be empty.
    pub fn name_or_label(&self) -> &str {
        if self.name.is_empty() { self.label() } else { &self.name }
    }

    /// Empty if the device has none.
    pub fn label(&self) -> &str {
        self.token.as_ref().map_or("", |token| &token.label)
    }

    /// A device that cannot log in, such as one of a user of another cluster: it is revoked, and
    /// has no token and no key.
    pub fn without_login(id: DeviceId, user: UserId, at_ms: u64) -> Self {
        Self {
            id,
            user,
            token_hash: [0; 32],
            key: Bytes::new(),
            added_at_ms: at_ms,
            epoch: 0,
            session: LoginId::default(),
            seen_at_ms: at_ms,
            revoked: true,
            replayed: LogIndex::ZERO,
            irc: IrcDevice::default(),
            token: None,
            name: String::new(),
            push: None,
            access: DeviceAccess::default(),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Between two users, permanently; the two may be the same.
    Direct,
    /// With a name and changing members, see [`Room`].
    Room,
}

/// A direct conversation without its messages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Conversation {
    pub id: ConversationId,
    /// Sorted, without duplicates.
    pub members: Vec<UserId>,
    /// Seq of the last message, 0 while empty. History beyond it is not visible.
    pub last_seq: Seq,
    /// Log time of the last message, in milliseconds of UNIX time; 0 if it was in format 1. Edits,
    /// deletions and reactions do not count.
    pub last_at_ms: u64,
    /// In a conversation with a user of another cluster: the messages that their recipient has not
    /// read, in order of seq; at most `crate::limits::UNSEEN_RUNS` runs.
    pub trail: Vec<UnseenRun>,
    pub space: HistorySpace,
}

/// A room without its members and messages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Room {
    pub id: ConversationId,
    /// Unique. `None` once the room has ended: its last member left before anybody wrote, it was
    /// deleted, or it is a copy that is no longer shared.
    pub name: Option<RoomName>,
    /// The change that created the room, so that a repeated one finds it.
    pub created_by: ChangeId,
    /// The user against whose limits the room counts. `None` for an administrator, in copies, and
    /// in rooms from before [`crate::feature::Feature::StrictRooms`].
    pub creator: Option<UserId>,
    /// Earlier names that no room has taken since, oldest first; at most
    /// `crate::limits::FORMER_NAMES`. They are reserved while the room is private.
    pub former_names: Vec<RoomName>,
    /// At most [`crate::limits::TOPIC_BYTES`]; one line.
    pub topic: String,
    /// Without [`Switch::SharedHistory`], which is the next field. [`Room::is`] reads both.
    pub switches: Switches,
    /// New members see the history from this seq on; `None`: only messages after they joined.
    pub shared_from: Option<Seq>,
    /// Number of changes of the fields above, so that a repeated change is not applied over a later
    /// one.
    pub version: u64,
    /// Seq of the last message or note, 0 while empty.
    pub last_seq: Seq,
    /// Log time of the last message, in milliseconds of UNIX time. Notes do not count.
    pub last_at_ms: u64,
    /// Number of notes: joins, topics and other changes, which are in the history but never count
    /// as unread. Here and below, this includes edits, deletions and reactions.
    pub notes: u64,
    /// Boundaries of the latest runs of notes, alternating: the seq of a run's first note, then
    /// that of the message after the run. At most `crate::limits::ROOM_NOTES`.
    pub recent_notes: Vec<Seq>,
    /// Seqs of the last messages that mention everybody, at most [`crate::limits::KEPT_MENTIONS`].
    pub all_mentions: Vec<Seq>,
    /// The newest last; at most [`crate::limits::ROOM_PINS`].
    pub pins: Vec<Pin>,
    /// Seqs of the last deleted messages, without notes and changes; see
    /// [`crate::rooms::deleted::merged`].
    pub deleted: Vec<SeqRange>,
    /// From the first to the last deletion whose message is not in `deleted` yet.
    pub unresolved_deletions: Option<SeqRange>,
    /// Other clusters that have a copy of the room.
    pub shared: Vec<LinkNumber>,
    /// Set if this is a copy of another cluster's room.
    pub original: Option<OriginalRoom>,
    /// Milliseconds of UNIX time; 0 in copies, and in rooms from earlier formats.
    pub created_at_ms: u64,
    /// Who set the topic and when, if known. User number 0 is an administrator.
    pub topic_set: Option<(UserId, u64)>,
    /// Seq of the note that has the topic; 0 if there is none, or it is from an earlier format.
    pub topic_seq: Seq,
    /// The room was created as a group conversation, and has stayed private and kept its name.
    pub is_group: bool,
    /// Oldest first; at most [`crate::limits::ROOM_MENTIONS`].
    pub missed_mentions: Vec<MissedMention>,
    pub space: HistorySpace,
}

impl Room {
    pub const fn all_switches(&self) -> Switches {
        self.switches.with(Switch::SharedHistory, self.shared_from.is_some())
    }

    pub const fn is(&self, switch: Switch) -> bool {
        self.all_switches().contains(switch)
    }
}

/// A pinned message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pin {
    pub message: MessageId,
    /// Decides who is told of the pin, and when retention ends it. Not checked against the ID, so
    /// readers fetch the message by its ID.
    pub seq: Seq,
}

/// The room in another cluster of which this cluster has a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OriginalRoom {
    /// The cluster that owns the room.
    pub link: LinkNumber,
    /// The room's ID there.
    pub id: ConversationId,
    /// Number of its members in all clusters.
    pub members: u64,
}

/// A member's notification level for a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Notify {
    All,
    #[default]
    Mentions,
    Nothing,
}

/// A user's row in a room. It stays when they leave.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoomMember {
    pub room: ConversationId,
    pub user: UserId,
    pub role: RoomRole,
    pub notify: Notify,
    /// May write although the room is moderated.
    pub voiced: bool,
    /// Seq at which they joined; 0 if they never have. For `*@cluster`: the seq at which the room
    /// last stopped being shared with that cluster.
    pub since: Seq,
    /// Seq of the first message that they may see.
    pub visible_from: Seq,
    /// Highest seq that one of their devices has stored. Not kept in large rooms.
    pub delivered: Seq,
    /// Highest seq that they have read.
    pub read: Seq,
    /// Notes up to `read`.
    pub notes_read: u64,
    /// Seqs of the last messages that mention them, at most [`crate::limits::KEPT_MENTIONS`] unless
    /// they are unread. Before [`crate::feature::Feature::StrictMentions`], only unread ones.
    pub mentions: Box<[Seq]>,
    /// The last two changes of their role, the latest first, so that a delayed duplicate of one
    /// cannot undo the other. All zero: none.
    pub changes: [ChangeId; 2],
    /// Number of the user whose invitation or ban added this row; 0 if none did, and once its user
    /// has joined. Only the low 32 bits, which fit into the row's padding.
    pub added_by: u32,
    /// In a copy: the user has joined without an invitation, and the owner has not answered yet.
    pub is_unconfirmed: bool,
    /// `None` in place of the default. Read it through [`RoomMember::attention`].
    pub attention: Option<Box<Attention>>,
}

/// How far a member has got in a conversation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MarkerPair {
    pub delivered: Seq,
    pub read: Seq,
}

/// A member's markers in a direct conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    pub conversation: ConversationId,
    pub user: UserId,
    /// Highest seq that one of the user's devices has stored.
    pub delivered: Seq,
    /// Highest seq that the user has read; at most `delivered`.
    pub read: Seq,
}

/// A device's send progress in a group. Bounded in size, however many messages are in flight.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sent {
    pub device: DeviceId,
    /// The Raft group to which the send numbers belong.
    pub group: Group,
    /// Every number up to this one has an outcome.
    pub last_number: u64,
    /// Refused numbers that the device has not confirmed yet, in order; at most `limits::REFUSALS`.
    pub refusals: Vec<(u64, Refusal)>,
    /// Messages for other clusters' rooms that the owner has not posted yet, or has refused; at
    /// most `limits::UNPLACED`.
    pub unplaced: Vec<Unplaced>,
    pub space: DeviceSpace,
}

/// Messages of a device with consecutive numbers that this cluster has accepted for a room of
/// another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unplaced {
    /// The copy of the room.
    pub room: ConversationId,
    pub first_number: u64,
    pub count: u64,
    /// When the first one was accepted, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// Why they were refused there; `None` while that cluster has not answered.
    pub refusal: Option<Refusal>,
}

/// Locates consecutive messages of a device by their send numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SentIndex {
    pub device: DeviceId,
    /// The Raft group to which the send numbers belong.
    pub group: Group,
    pub first_number: u64,
    /// Part of the row's key.
    pub last_number: u64,
    pub conversation: ConversationId,
    /// Seq of the first message.
    pub first_seq: Seq,
    /// Milliseconds of UNIX time.
    pub at_ms: u64,
}

impl SentIndex {
    pub fn of(run: &Run) -> Self {
        Self {
            device: run.device,
            group: run.group,
            first_number: run.first_number,
            last_number: (run.first_number + run.count()).saturating_sub(1),
            conversation: run.conversation,
            first_seq: run.first_seq,
            at_ms: run.at_ms,
        }
    }
}
