//! Everything that an update of the dashboard asks the program to do.

use super::admin::ClusterAction;

/// Work for the program after an update.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DashEffect {
    /// Ask the node at this address, and request its events after this ID.
    Ask(String, u64),
    Act(ClusterAction),
    /// Write what is shown to a file.
    Save,
    Play(Play),
    Quit,
}

/// A command to the player.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Play {
    /// Pause or resume.
    Toggle,
    /// One round back.
    Back,
    /// One round forward.
    Forward,
}
