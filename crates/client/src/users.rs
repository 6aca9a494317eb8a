//! Users: their names, devices and presence.

use crate::convert::{Convert, convert, error_like};
use crate::shared::{ConversationId, DeviceId, UserId};
use rustchat_chat as chat;
use rustchat_client_core as inner;
use rustchat_wire as wire;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// A valid, lower-case user name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UserName {
    inner: chat::name::UserName,
}

convert!(handle UserName = chat::name::UserName);

impl UserName {
    /// Maximum length, in bytes.
    pub const MAX: usize = chat::name::UserName::MAX;

    /// Folds ASCII letters to lower case and validates the result. For names typed by people.
    pub fn fold(text: &str) -> Result<Self, NameError> {
        chat::name::UserName::fold(text).convert()
    }

    /// Validates a name without folding. For names in commands and rows.
    pub fn exact(text: &str) -> Result<Self, NameError> {
        chat::name::UserName::exact(text).convert()
    }

    /// Whether no user may take this name.
    #[must_use]
    pub fn is_reserved(&self) -> bool {
        self.inner.is_reserved()
    }

    #[must_use]
    pub fn as_str(&self) -> &str {
        self.inner.as_str()
    }
}

impl fmt::Display for UserName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Why a text is not a valid user name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameError {
    Empty,
    TooLong,
    /// The first character is not a letter.
    Start,
    /// The first character of a room's name is neither a letter nor a digit.
    RoomStart,
    /// A character that is not allowed.
    Character(char),
}

convert!(enum NameError = chat::name::NameError {
    Empty, TooLong, Start, RoomStart, Character(value),
});

error_like!(NameError, chat::name::NameError);

/// A user found by [`Client::lookup`](crate::Client::lookup).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundUser {
    pub user: UserId,
    /// The user's name in its folded form.
    pub name: String,
    /// The direct conversation with this user, if there is one.
    pub conversation: Option<ConversationId>,
}

convert!(struct FoundUser <- inner::FoundUser { user, name, conversation });

/// A user of the cluster. All texts come from other people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Person {
    pub user: UserId,
    /// Empty only on the wire, for a user who was deleted.
    pub name: String,
    /// Chosen by the user, and not unique; may be empty.
    pub full_name: String,
    /// Why the user is away; empty while they are not.
    pub away: String,
    pub is_bot: bool,
    pub is_disabled: bool,
}

convert!(struct Person <- wire::message::Person {
    user, name, full_name, away, is_bot, is_disabled,
});

/// A change of the user's password.
#[derive(Clone, PartialEq, Eq)]
pub struct NewPassword {
    /// The old password, which `Debug` leaves out.
    pub old: String,
    /// The new password, which `Debug` leaves out.
    pub new: String,
    /// If false, all other devices of the user are revoked.
    pub keep_devices: bool,
}

convert!(struct NewPassword = inner::NewPassword { old, new, keep_devices });

impl std::fmt::Debug for NewPassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "NewPassword(keep {})", self.keep_devices)
    }
}

/// A device as its user sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeviceInfo {
    pub id: DeviceId,
    /// Its first login, in milliseconds of UNIX time.
    pub added_at_ms: u64,
    /// Its latest login, in milliseconds of UNIX time; 0 if unknown.
    pub seen_at_ms: u64,
    /// The device cannot log in with its token.
    pub revoked: bool,
    /// This is the requesting device.
    pub own: bool,
}

convert!(struct DeviceInfo = wire::message::DeviceInfo {
    id, added_at_ms, seen_at_ms, revoked, own,
} and { added_by: None });

/// Who is online and who is writing, of the users with whom this one has a direct conversation or a
/// small room. See [`Client::presence`](crate::Client::presence).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Presence {
    /// False without a connection, if the server has no presence information, or if the client did
    /// not ask. Then everything else is empty.
    pub known: bool,
    /// The users who are online. The others are offline or do not show it.
    pub online: BTreeSet<UserId>,
    /// The number of online members of each larger room.
    pub rooms: BTreeMap<ConversationId, u32>,
    /// The users who are writing a message, and where.
    pub writing: BTreeSet<(ConversationId, UserId)>,
}

convert!(struct Presence <- inner::Presence { known = is_known, online, rooms, writing });

/// Whether a user shares their presence, and receives that of others. By default neither.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PresenceSettings {
    /// Others may see that the user is online, and where they are writing.
    pub visible: bool,
    /// The server reports who else is online and who is writing.
    pub others: bool,
}

convert!(struct PresenceSettings = inner::PresenceSettings {
    visible, others,
} and { ..Default::default() });
