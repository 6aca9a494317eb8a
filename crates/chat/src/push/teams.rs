//! Changes teams, and expands their names in mentions.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{DeviceId, UserId};
use crate::limits;
use crate::messages::{Body, Run};
use crate::name::UserName;
use crate::push::audience::Audience;
use crate::push::team::{ChangeTeam, Team, TeamAction, Teams};
use crate::push::unreached::PagingWarning;
use crate::refusal::Refusal;
use crate::state::State;
use crate::text::mentions::Mentions;

impl State {
    pub const fn teams(&self) -> &Teams {
        &self.teams
    }

    pub fn team(&self, name: &str) -> Option<&Team> {
        let teams = &self.teams.teams;
        teams.get(teams.binary_search_by(|team| team.name.as_str().cmp(name)).ok()?)
    }

    pub fn may_manage(&self, user: UserId, team: &Team) -> bool {
        self.is_operator(user) || team.managers.contains(&user)
    }

    /// The change's result, derived from the state; `None` while it can still be applied.
    pub fn team_outcome(&self, change: &ChangeTeam) -> Option<Result<(), Refusal>> {
        match &change.action {
            _ if !self.supports(Feature::Paging) => Some(Err(Refusal::OldServers)),
            TeamAction::Set(team) if self.team(&team.name) == Some(team) => Some(Ok(())),
            TeamAction::Delete(name) if self.team(name).is_none() => Some(Ok(())),
            _ if change.version != self.teams.version => Some(Err(Refusal::UserChanged)),
            TeamAction::Set(team) => self.check_team(team).err().map(Err),
            TeamAction::Delete(_) => None,
        }
    }

    fn check_team(&self, team: &Team) -> Result<(), Refusal> {
        let is_new = self.team(&team.name).is_none();
        if is_new {
            self.free_name(&team.name)?;
        }
        if team.members.len().max(team.managers.len()) > limits::TEAM_MEMBERS
            || is_new && self.teams.teams.len() >= limits::TEAMS
        {
            return Err(Refusal::TeamTooLarge);
        }
        let is_person = |user: &UserId| self.local_user(*user).is_ok_and(|it| !it.account.bot);
        if !team.members.iter().all(is_person) {
            return Err(Refusal::TeamMemberInvalid);
        }
        team.managers.iter().try_for_each(|user| self.local_user(*user).map(drop))
    }

    pub(crate) fn change_team(&mut self, changes: &mut Changes, change: &ChangeTeam) {
        match &change.action {
            _ if self.team_outcome(change).is_some() => {}
            TeamAction::Set(team) => self.put_team(changes, team.clone()),
            TeamAction::Delete(name) => self.teams_mut(changes).retain(|team| team.name != *name),
        }
    }

    /// Replaces the members at a manager's request. One bad name leaves the team as it is.
    pub(crate) fn set_team_members(
        &mut self,
        changes: &mut Changes,
        by: UserId,
        device: DeviceId,
        name: &str,
        members: &[String],
    ) -> Result<(), Refusal> {
        let old = UserName::fold(name).ok().and_then(|name| self.team(name.as_str()));
        let old = old.ok_or(Refusal::NoSuchTeam)?;
        if !self.may_manage(by, old) {
            return Err(Refusal::NotTeamManager);
        }
        let mut team = Team { members: Vec::new(), ..old.clone() };
        for name in members {
            let user = UserName::fold(name).ok().and_then(|name| self.user_named(&name));
            let Some(user) = user.filter(|user| user.is_active() && !user.account.bot) else {
                changes.warn(device, PagingWarning::InvalidMember(name.clone()));
                return Err(Refusal::TeamMemberInvalid);
            };
            if !team.members.contains(&user.id) {
                team.members.push(user.id);
            }
        }
        self.check_team(&team)?;
        self.put_team(changes, team);
        Ok(())
    }

    pub(crate) fn leave_all_teams(&mut self, changes: &mut Changes, user: UserId) {
        if self.teams.teams.is_empty() {
            return;
        }
        for team in self.teams_mut(changes) {
            team.members.retain(|member| *member != user);
            team.managers.retain(|manager| *manager != user);
        }
    }

    fn put_team(&mut self, changes: &mut Changes, team: Team) {
        let teams = self.teams_mut(changes);
        teams.retain(|other| other.name != team.name);
        teams.insert(teams.partition_point(|other| other.name < team.name), team);
    }

    const fn teams_mut(&mut self, changes: &mut Changes) -> &mut Vec<Team> {
        changes.teams = true;
        self.teams.version = self.teams.version.saturating_add(1);
        &mut self.teams.teams
    }

    /// The teams that a message mentions. Users of other clusters cannot mention them.
    pub fn teams_in(&self, mentions: &Mentions, sender: UserId) -> impl Iterator<Item = &Team> {
        let names = mentions.names_in(&self.meta.name, true).filter(move |_| self.is_local(sender));
        names.filter_map(|name| self.team(name.as_str()))
    }

    /// Tells the sender of an ordinary message which members of its teams are not notified.
    pub(crate) fn warn_of_absent_members(
        &self,
        changes: &mut Changes,
        run: &Run,
        body: &Body,
        mentions: &Mentions,
    ) {
        if self.teams.teams.is_empty() || body.metadata().urgency.is_some() {
            return;
        }
        let mut audience = Audience::new(self, run.sender, run.conversation);
        for team in self.teams_in(mentions, run.sender) {
            audience.add_team(&team.name);
        }
        let absent = audience.excluded();
        if !absent.is_empty() {
            changes.warn(run.device, PagingWarning::NotNotified(absent));
        }
    }
}
