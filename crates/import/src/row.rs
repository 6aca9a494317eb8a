//! The user in one row of a list, and the ways in which a row can be wrong.

use super::identity::Identity;
use rustchat_chat::limits::PASSWORD_BYTES;
use rustchat_chat::name::{NameError, RoomName, UserName};
use rustchat_chat::users::tokens::LABEL_BYTES;
use std::collections::BTreeSet;

#[derive(Debug, PartialEq, Eq)]
pub struct UserRow {
    pub line: u64,
    pub name: UserName,
    pub full_name: String,
    pub email: String,
    pub password: Password,
    pub rooms: BTreeSet<RoomName>,
    pub invalid_rooms: Vec<(String, NameError)>,
    pub identity: Identity,
}

impl UserRow {
    /// Only an equal address shows that two rows mean one person.
    pub(super) fn repeats(&self, other: &Self) -> bool {
        self.email.contains('@')
            && self.email.eq_ignore_ascii_case(&other.email)
            && self.identity.is_same(&other.identity) != Some(false)
            && self.full_name == other.full_name
            && self.password == other.password
            && self.rooms == other.rooms
            && self.invalid_rooms == other.invalid_rooms
    }
}

/// A row that gets no account.
#[derive(Debug, PartialEq, Eq)]
pub struct SkippedRow {
    pub line: u64,
    /// `None` if the row gives no valid name, or is an outsider's. An active row may have it, too.
    pub name: Option<UserName>,
    pub full_name: String,
    /// The person, as the file names them.
    pub label: String,
    pub reason: SkipReason,
    /// For people: the cell or the option that gave the reason.
    pub cause: String,
    pub(super) identity: Identity,
}

/// If several apply, the first counts.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, thiserror::Error,
)]
#[serde(rename_all = "snake_case")]
pub enum SkipReason {
    #[error("inactive")]
    Inactive,
    #[error("a guest")]
    Guest,
    #[error("not a person")]
    Bot,
    #[error("not active yet")]
    Pending,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Password {
    Missing,
    /// Such as `****` or `n/a`.
    Placeholder,
    Given(String),
}

impl Password {
    pub fn given(&self) -> Option<&str> {
        if let Self::Given(password) = self { Some(password) } else { None }
    }
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    #[error("the row has no user name")]
    NoName,
    #[error("the row has no address, and its name is no first and last name in Latin letters")]
    NoAddress,
    #[error("{0:?} is not one mail address")]
    Address(String),
    #[error("{0:?} is no user name: {1}")]
    Name(String, NameError),
    #[error("the name {0} is reserved: choose another one")]
    Reserved(UserName),
    #[error("{0} is in line {1} already")]
    Twice(UserName, u64),
    #[error("there is a user {0} already; --skip-existing leaves such rows out")]
    Exists(UserName),
    #[error("several rows may own the account {0}: add --rename ADDRESS={0} for its owner")]
    Namesakes(UserName),
    #[error(
        "the account {account} has another full name: add --rename {row}={account} if they are one \
         person, or --rename {row}={row} if not"
    )]
    OtherFullName { row: UserName, account: UserName },
    #[error(
        "the account {account} ({full_name:?}) may be somebody else's: add --same-person ADDRESS \
         for the row that owns it, or --rename ADDRESS=NAME for a newcomer"
    )]
    Unsure { account: String, full_name: String },
    #[error(
        "the account {0} has another address or ID: add --same-person ADDRESS if they are one \
         person (--same-person all after a change of domain or directory), or --rename ADDRESS=NAME \
         for a newcomer"
    )]
    OtherIdentity(String),
    #[error("the account {0} is somebody else's: add --rename ADDRESS=NAME with a free name")]
    Taken(UserName),
    #[error("these are titles of columns: make them the first row, with one for the user name")]
    Titles,
    #[error("the row has more cells than there are columns: add titles, or quote the separator")]
    Cells,
    #[error("a quote is not closed, so the rows below would be lost")]
    Quote,
    #[error("{0:?} has no address, and may be a heading: remove the row, or add --rename")]
    MaybeHeading(String),
    #[error("a full name has at most {LABEL_BYTES} bytes, and no line break or control character")]
    FullName,
    #[error("a password has at most {PASSWORD_BYTES} bytes")]
    Password,
    #[error(
        "the status {value:?} in the column {column} is unclear: add --active {value:?}, \
         --inactive {value:?} or --column ignore={column}"
    )]
    Status { column: String, value: String },
    #[error("{0:?} is no room name: {1}")]
    Room(String, NameError),
    #[error(
        "there is no room {0}: run `rustchat rooms add {name}`, or add --column ignore=TITLE",
        name = .0.as_str()
    )]
    NoRoom(RoomName),
    #[error("{0} is archived, too full or another cluster's: see `rustchat rooms list`")]
    ClosedRoom(RoomName),
}

impl Problem {
    /// Whether the row's cells may be in the wrong columns, or its address may be mistyped.
    pub(super) const fn hides_person(&self) -> bool {
        matches!(self, Self::Quote | Self::Titles | Self::Cells | Self::Address(_))
    }

    /// Whether `--rename` or `--inactive` solves this without a change to the file.
    pub const fn is_about_name(&self) -> bool {
        matches!(
            self,
            Self::NoName
                | Self::MaybeHeading(_)
                | Self::NoAddress
                | Self::Name(..)
                | Self::Reserved(_)
                | Self::Twice(..)
        )
    }
}
