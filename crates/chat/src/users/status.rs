//! Whether a user's account is active, and why not.

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum UserStatus {
    #[default]
    Active,
    Disabled,
    Deleted,
    /// A user of another cluster whose name now belongs to another user. Their new name is not
    /// known yet.
    Renamed,
}

impl UserStatus {
    pub const ALL: [Self; 4] = [Self::Active, Self::Disabled, Self::Deleted, Self::Renamed];

    /// The status as written in output and database documents.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Disabled => "disabled",
            Self::Deleted => "deleted",
            Self::Renamed => "renamed",
        }
    }
}
