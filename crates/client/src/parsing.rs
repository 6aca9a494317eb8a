//! Reads names and mentions from texts.

use crate::convert::{Convert, convert};
use crate::messages::Body;
use crate::users::{NameError, UserName};
use rustchat_chat::ids::Format;
use rustchat_chat::name;
use rustchat_chat::text::mentions;
use std::fmt;

/// A valid, lower-case name of a room, without the `#`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RoomName {
    inner: name::RoomName,
}

convert!(handle RoomName = name::RoomName);

impl RoomName {
    /// Removes a `#` at the start, folds ASCII letters to lower case and validates the result.
    pub fn fold(text: &str) -> Result<Self, NameError> {
        name::RoomName::fold(text).convert()
    }

    /// Validates a name without folding.
    pub fn exact(text: &str) -> Result<Self, NameError> {
        name::RoomName::exact(text).convert()
    }

    /// Whether the name can belong to a room of this cluster.
    #[must_use]
    pub fn is_local(&self) -> bool {
        self.inner.is_local()
    }

    #[must_use]
    pub fn as_str(&self) -> &str {
        self.inner.as_str()
    }
}

impl fmt::Display for RoomName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.fmt(f)
    }
}

/// A user name as people write it: `name`, or `name@cluster` for a user of another cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FullName {
    pub name: UserName,
    /// The other cluster's alias; `None` for a local user.
    pub cluster: Option<UserName>,
}

convert!(struct FullName = name::FullName { name, cluster });

impl FullName {
    /// Folds both parts to lower case and validates them.
    pub fn fold(text: &str) -> Result<Self, NameError> {
        name::FullName::fold(text).convert()
    }
}

impl fmt::Display for FullName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.clone().convert().fmt(f)
    }
}

/// Folds and validates the name in an invitation to a room: `bob`, `bob@east` or `*@east`.
pub fn fold_guest(text: &str) -> Result<String, NameError> {
    name::fold_guest(text).convert()
}

/// The mentions in a text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mentions {
    /// The text contains `@all`, whether or not its sender may use it.
    pub all: bool,
    /// Names that may be users of the writer's cluster, each once.
    pub names: Vec<UserName>,
}

convert!(struct Mentions <- mentions::Mentions { all, names });

impl Mentions {
    /// Finds the mentions in a text body, by the rules of a format; other kinds have none.
    #[must_use]
    pub fn in_body(body: &Body, format: u32) -> Self {
        mentions::Mentions::in_body(&body.to_inner(), Format(format)).convert()
    }
}
