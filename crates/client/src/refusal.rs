//! The released refusals. They convert by their codes.

use crate::convert::{Convert, error_like};
use rustchat_chat as chat;
use rustchat_wire::client::known_refusal;
use rustchat_wire::message::ClientFeatures;

/// Declares the variants in the order of their codes.
macro_rules! refusals {
    ($($(#[$doc:meta])* $variant:ident,)*) => {
        /// The reason for a refusal.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Refusal {
            $($(#[$doc])* $variant,)*
        }

        const ALL: &[Refusal] = &[$(Refusal::$variant),*];
    };
}

refusals! {
    NameTaken,
    /// The name breaks the rules of [`crate::UserName`].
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
    /// The server is too busy for the command, and nothing was done.
    Overloaded,
    /// Client and server have no protocol version in common.
    Version,
    /// The client expects another cluster.
    WrongCluster,
    /// A message that is not allowed at this point of the protocol.
    Protocol,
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
    /// The name breaks the rules of rooms' names.
    RoomNameInvalid,
    /// The user's role in the room does not allow this.
    NotAllowed,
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
    /// This works once all servers are upgraded.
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
    /// The outcome of a repeated send: it was committed, but all its copies are lost.
    MessageLost,
}

impl Refusal {
    /// The stable code, from 1.
    #[must_use]
    pub fn code(self) -> u32 {
        self as u32 + 1
    }

    #[must_use]
    pub fn from_code(code: u32) -> Option<Self> {
        ALL.iter().copied().find(|refusal| refusal.code() == code)
    }
}

impl Convert<Refusal> for chat::refusal::Refusal {
    fn convert(self) -> Refusal {
        let known = known_refusal(self, ClientFeatures::ROOMS | ClientFeatures::ACCOUNTS);
        Refusal::from_code(known.code()).unwrap_or(Refusal::Protocol)
    }
}

impl Convert<chat::refusal::Refusal> for Refusal {
    fn convert(self) -> chat::refusal::Refusal {
        chat::refusal::Refusal::from_code(self.code()).unwrap_or(chat::refusal::Refusal::Protocol)
    }
}

error_like!(Refusal, chat::refusal::Refusal);
