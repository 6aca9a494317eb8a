//! The roles of users in a room.

/// A user's role in a room. Higher roles may do more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum RoomRole {
    /// Barred from joining until a moderator allows it again.
    Banned,
    /// Has left, or never joined.
    #[default]
    None,
    Invited,
    Member,
    Moderator,
    Owner,
}

impl RoomRole {
    /// Whether the user is in the room and gets its messages.
    pub const fn is_present(self) -> bool {
        matches!(self, Self::Member | Self::Moderator | Self::Owner)
    }
}
