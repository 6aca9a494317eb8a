//! Values that the arguments of several commands take.

use rustchat_chat::name::{NameError, UserName};

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum OnOff {
    On,
    Off,
}

/// Parses the name of a local user, as `eve` or `@eve`.
pub(super) fn user(name: &str) -> Result<UserName, NameError> {
    UserName::fold(name.strip_prefix('@').unwrap_or(name))
}
