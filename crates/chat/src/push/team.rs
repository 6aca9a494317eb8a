//! Teams: named lists of people, such as `@oncall`.

use crate::ids::UserId;

/// The row with all teams. It exists once one was set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Teams {
    /// The number of changes, so that a repeated command is not applied over a later one.
    pub version: u64,
    /// Sorted by name.
    pub teams: Vec<Team>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Team {
    /// Follows the rules for user names, and no user has it.
    pub name: String,
    pub members: Vec<UserId>,
    /// The people and bots who may replace the members, besides operators.
    pub managers: Vec<UserId>,
}

/// An administrator's change of a team.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeTeam {
    /// [`Teams::version`] when this was proposed. No effect if it has changed since.
    pub version: u64,
    pub action: TeamAction,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TeamAction {
    /// Creates or replaces a team.
    Set(Team),
    Delete(String),
}
