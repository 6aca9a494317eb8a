//! Why a command was refused. The codes are stable, because clients receive them and the store
//! keeps them.

use std::fmt;

/// The reason for a refusal. A refusal is a result like any other: applied, replicated and stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Refusal {
    NameTaken,
    /// The name breaks the rules of [`crate::name::UserName`].
    NameInvalid,
    NoSuchUser,
    NoSuchConversation,
    /// The sender is not a member of the conversation.
    NotMember,
    /// The body is empty or larger than `limits::BODY_BYTES`.
    BodySize,
    /// The device is not registered, or it is revoked.
    UnknownDevice,
    /// Wrong name, password or token. Deliberately one answer for all.
    BadCredentials,
    /// The device belongs to another user.
    DeviceTaken,
    /// A queue of the server is full, and nothing was done. The next four have the same code.
    Overloaded,
    /// No majority of the servers answered in time.
    NoMajority,
    /// The server cannot read its store.
    StoreUnavailable,
    /// The server is shutting down.
    Stopping,
    /// The client did not read a search's results in time.
    SlowReader,
    /// Client and server have no protocol version in common.
    Version,
    /// The client expects another cluster.
    WrongCluster,
    /// A message that is not allowed at this point of the protocol. The next three have the same
    /// code.
    Protocol,
    /// A search has too many words, or none that can match.
    SearchInvalid,
    /// The server lacks the keys or the cluster's ID for a device's certificate.
    CannotCertify,
    /// The server does not serve other clusters.
    NoLinks,
    /// Another login of the device was applied first. This one may be proposed again.
    Overtaken,
    /// The user has no device with this ID.
    NoSuchDevice,
    /// Registration requires an invitation.
    InvitationNeeded,
    /// The invitation is unknown, used or expired.
    InvitationInvalid,
    RegistrationClosed,
    /// No trusted cluster has this name.
    NotLinked,
    /// The other cluster does not answer.
    Unreachable,
    /// Another room has this name.
    RoomNameTaken,
    /// The name breaks the rules of [`crate::name::RoomName`].
    RoomNameInvalid,
    /// The user's role in the room does not allow this. The next has the same code.
    NotAllowed,
    /// The user may not give admin commands.
    NotOperator,
    /// The user is banned from the room.
    Banned,
    /// The room, or this cluster, has reached its limit of members or rooms.
    RoomFull,
    /// The topic is longer than `limits::TOPIC_BYTES` or has several lines.
    TopicInvalid,
    /// The room is archived.
    Archived,
    /// Somebody else changed the room at the same time.
    RoomChanged,
    /// This action or role is only for users of the cluster that owns the room.
    LocalOnly,
    /// Rooms work once all servers are upgraded.
    NotUpgraded,
    /// The target of an edit, deletion or reaction does not exist.
    NoSuchMessage,
    /// Only the author may edit a message. In rooms, moderators may delete it, too.
    NotAuthor,
    /// Edits, deletions and reactions work once all servers are upgraded.
    NoEditsYet,
    /// Another cluster in the conversation does not support edits, deletions and reactions.
    NoEditsThere,
    /// The cluster that owns the room no longer shares it.
    NotShared,
    /// The other cluster cannot share rooms yet.
    OldCluster,
    /// The server has reached its limit of concurrent searches.
    SearchBusy,
    /// The target message is from a guest, and a third cluster in the room could not apply the
    /// change: that cluster or the owner is too old, or was when the message arrived.
    ThirdCluster,
    /// The command needs a feature that not all servers have.
    OldServers,
    /// An administrator has disabled the account.
    Disabled,
    /// Another administrator changed the account at the same time.
    UserChanged,
    /// A linked cluster does not support renaming and deleting users.
    NoRenamesThere,
    /// Only bots have hooks.
    NotBot,
    LabelInvalid,
    TooManyTokens,
    /// The sender's messages would take more space than their quota.
    OverQuota,
    /// No server that holds this part of the history answers.
    HistoryUnavailable,
    /// The outcome of a repeated send: it was committed, but all its copies are lost. The next
    /// three have the same code.
    MessageLost,
    /// The message names an upload that is incomplete or has expired.
    UploadGone,
    /// The client has lost its copy of a file that was waiting to be sent.
    CopyLost,
    /// All copies of a part of the file are lost.
    FileLost,
    EndpointInvalid,
    /// Push is off on this server, or paused.
    PushOff,
    /// The server does not list the endpoint's host.
    PushHost,
    TooManySubscriptions,
    NoSubscription,
    TooManyUrgent,
    /// An urgent message would call nobody, or too many.
    UrgentRecipients,
    /// An urgent message is for another cluster's user or room.
    UrgentLinked,
    NoSuchTeam,
    NotTeamManager,
    TeamMemberInvalid,
    TeamTooLarge,
    TooManyMutes,
    WrongDrillCode,
    /// The user has a second factor, and gave no code.
    CodeNeeded,
    WrongCode,
    /// The TOTP code is right, but it or a later one was accepted before.
    CodeUsed,
    /// After several wrong codes, TOTP codes are not checked for a while.
    CodeDelayed,
    /// The user has no second factor, and needs one for this.
    EnrolmentNeeded,
    PasswordTooShort,
    /// An operator's login lacks the signature of a device that has given a code.
    DeviceUnconfirmed,
    /// The policy does not allow the user to remove their second factor.
    FactorRequired,
}

impl Refusal {
    /// Released clients know no other codes, so some refusals share one. It is read as the first.
    const ALL: &[(Self, u32, &str)] = &[
        (Self::NameTaken, 1, "this name is taken"),
        (
            Self::NameInvalid,
            2,
            "a name starts with a–z, and has at most 32 of a–z, 0–9, '.', '_' and '-'",
        ),
        (Self::NoSuchUser, 3, "there is no such user"),
        (Self::NoSuchConversation, 4, "there is no such conversation"),
        (Self::NotMember, 5, "you are not a member of this conversation"),
        (Self::BodySize, 6, "a message has 1 byte to 16 KiB, a reaction at most 64 bytes"),
        (Self::UnknownDevice, 7, "this device is unknown here: log in with the password"),
        (Self::BadCredentials, 8, "wrong name or password"),
        (Self::DeviceTaken, 9, "this device belongs to another user"),
        (Self::Overloaded, 10, "the server is overloaded: try again"),
        (Self::NoMajority, 10, "no majority answered in time: try again"),
        (Self::StoreUnavailable, 10, "this server cannot read its store: try again"),
        (Self::Stopping, 10, "this server is stopping: try again"),
        (Self::SlowReader, 10, "the client did not read the results in time"),
        (Self::Version, 11, "client and server have no protocol version in common"),
        (Self::WrongCluster, 12, "this server belongs to another cluster"),
        (Self::Protocol, 13, "protocol error: a message that is not allowed here"),
        (Self::SearchInvalid, 13, "nothing can match these words"),
        (Self::CannotCertify, 13, "this server cannot certify devices"),
        (Self::NoLinks, 13, "this server has no links to other clusters"),
        (Self::Overtaken, 14, "another login of this device came first: try again"),
        (Self::NoSuchDevice, 15, "you have no such device"),
        (
            Self::InvitationNeeded,
            16,
            "new users need an invitation here: register with --invite CODE",
        ),
        (Self::InvitationInvalid, 17, "this invitation is unknown, used or expired"),
        (Self::RegistrationClosed, 18, "registration is closed"),
        (Self::NotLinked, 19, "this cluster is not linked to the one after the @"),
        (Self::Unreachable, 20, "the other cluster is not answering: try again later"),
        (Self::RoomNameTaken, 21, "another room has this name"),
        (
            Self::RoomNameInvalid,
            22,
            "a room's name starts with a–z or 0–9, and has at most 32 of these, '.', '_' and '-'",
        ),
        (Self::NotAllowed, 23, "only the room's owners or moderators may do this"),
        (Self::NotOperator, 23, "only operators may give admin commands"),
        (Self::Banned, 24, "you are banned from this room: ask one of its moderators"),
        (
            Self::RoomFull,
            25,
            "there are too many members or rooms (10,000 in a room; 5,000 rooms created by one user)",
        ),
        (Self::TopicInvalid, 26, "a topic is one line of at most 400 bytes"),
        (Self::Archived, 27, "this room is archived: it can only be read"),
        (Self::RoomChanged, 28, "somebody else changed the room just now: check it and try again"),
        (Self::LocalOnly, 29, "only users of the room's own cluster may do this or be moderators"),
        (Self::NotUpgraded, 30, "rooms work once all servers are up and have this version"),
        (Self::NoSuchMessage, 31, "this conversation has no such message, or it was deleted"),
        (Self::NotAuthor, 32, "only its author may edit a message; moderators may delete it, too"),
        (
            Self::NoEditsYet,
            33,
            "editing, deleting and reacting work once all servers are up and have this version",
        ),
        (
            Self::NoEditsThere,
            34,
            "the other cluster must be upgraded to support edits, deletions and reactions",
        ),
        (Self::NotShared, 35, "this room is no longer shared with your cluster"),
        (Self::OldCluster, 36, "the other cluster's servers are too old to share rooms"),
        (Self::SearchBusy, 37, "too many searches are running on this server: try again"),
        (
            Self::ThirdCluster,
            38,
            "to change a guest's message, all clusters in this room need version 0.4.0 or later",
        ),
        (Self::OldServers, 39, "this works once all servers are up and have this version"),
        (Self::Disabled, 40, "this account is disabled: ask an administrator"),
        (
            Self::UserChanged,
            41,
            "somebody else changed the account just now: check it and try again",
        ),
        (Self::NoRenamesThere, 42, "a linked cluster is too old for renamed and deleted users"),
        (Self::NotBot, 43, "this name belongs to a person, not to a bot"),
        (Self::LabelInvalid, 44, "a label is one line of at most 64 bytes"),
        (Self::TooManyTokens, 45, "a user has at most 256 tokens: revoke one first"),
        (Self::OverQuota, 46, "your quota is used up: delete messages, or ask an administrator"),
        (
            Self::HistoryUnavailable,
            47,
            "some messages are missing, because the servers that hold them are down or have \
             damaged copies: try again later",
        ),
        (Self::MessageLost, 48, "the servers that held this message have lost it: send it again"),
        (Self::UploadGone, 48, "the servers lack this upload: send the file again"),
        (Self::CopyLost, 48, "this device has lost its copy of the file: send it again"),
        (Self::FileLost, 48, "the servers that held this file have lost it"),
        (Self::EndpointInvalid, 49, "a push address begins with https://, and needs valid keys"),
        (Self::PushOff, 50, "push is off or paused here: ask an administrator"),
        (Self::PushHost, 51, "this push service is not in push_hosts: ask an administrator"),
        (Self::TooManySubscriptions, 52, "at most 10 of your devices get push: turn one off first"),
        (Self::NoSubscription, 53, "this device gets no push: turn it on first"),
        (
            Self::TooManyUrgent,
            54,
            "too many urgent messages (3 open, 20 a day, 16 open in a room): cancel one, or send a plain one",
        ),
        (
            Self::UrgentRecipients,
            55,
            "an urgent message pages 1 to 2,000 other people who are here: name them with @",
        ),
        (Self::UrgentLinked, 56, "urgent messages stay within one cluster: send a plain one"),
        (Self::NoSuchTeam, 57, "there is no such team: an administrator can add it"),
        (Self::NotTeamManager, 58, "you may not change this team: ask an administrator"),
        (Self::TeamMemberInvalid, 59, "a name is unknown, disabled or a bot: check the list"),
        (Self::TeamTooLarge, 60, "a team has at most 50 members, and a cluster 100 teams"),
        (Self::TooManyMutes, 61, "you have muted 500 conversations: unmute one first"),
        (Self::WrongDrillCode, 62, "this is not the code in the drill's push notification"),
        (Self::CodeNeeded, 63, "this needs a code from your authenticator app, or a recovery code"),
        (
            Self::WrongCode,
            64,
            "wrong code: check it and your phone's clock, or try an unused recovery code",
        ),
        (Self::CodeUsed, 65, "this code was already used: wait for the next one"),
        (Self::CodeDelayed, 66, "too many wrong codes: try again later, or use a recovery code"),
        (Self::EnrolmentNeeded, 67, "this needs a second factor: run `rustchat factor setup`"),
        (Self::PasswordTooShort, 68, "this password is too short: choose a longer one"),
        (
            Self::DeviceUnconfirmed,
            69,
            "operators with a second factor need a device that has given a code: run \
             `rustchat factor confirm` on this machine",
        ),
        (Self::FactorRequired, 70, "this cluster requires a second factor: replace it instead"),
    ];

    /// The stable code, from 1.
    pub fn code(self) -> u32 {
        Self::ALL.iter().find(|row| row.0 == self).map_or(0, |row| row.1)
    }

    pub fn from_code(code: u32) -> Option<Self> {
        Self::ALL.iter().find(|row| row.1 == code).map(|row| row.0)
    }

    /// Reads the code in a row or an export. Apply wrote it, which knows of no lost message.
    pub fn from_stored_code(code: u32) -> Option<Self> {
        match Self::from_code(code)? {
            Self::MessageLost => Some(Self::UploadGone),
            refusal => Some(refusal),
        }
    }

    /// Whether this is about a second factor or the login policy.
    pub fn is_about_login_policy(self) -> bool {
        (Self::CodeNeeded..=Self::FactorRequired).contains(&self)
    }

    /// Whether the same request may succeed a moment later, or on another server.
    pub fn is_temporary(self) -> bool {
        self.code() == Self::Overloaded.code()
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Self::ALL.iter().find(|row| row.0 == *self).map_or("refused", |row| row.2))
    }
}

impl std::error::Error for Refusal {}

#[cfg(test)]
mod tests {
    use super::Refusal;

    #[test]
    fn a_code_is_read_as_its_released_refusal() {
        use Refusal::*;
        for &(refusal, code, _) in Refusal::ALL {
            let released = match refusal {
                NoMajority | StoreUnavailable | Stopping | SlowReader => Overloaded,
                SearchInvalid | CannotCertify | NoLinks => Protocol,
                NotOperator => NotAllowed,
                UploadGone | CopyLost | FileLost => MessageLost,
                other => other,
            };
            assert_eq!(refusal.code(), code);
            assert_eq!(Refusal::from_code(code), Some(released));
        }
        assert_eq!(Refusal::from_stored_code(UploadGone.code()), Some(UploadGone));
        assert_eq!(Refusal::from_code(0), None);
    }
}
