//! Resolves whom a message addresses. Each name becomes a recipient, or is listed with the reason
//! why it cannot be one.

use crate::ids::{ConversationId, UserId};
use crate::limits;
use crate::name::UserName;
use crate::push::unreached::{Cause, Unreached};
use crate::push::urgency::Urgency;
use crate::push::urgent::HookCalls;
use crate::rooms::RoomState;
use crate::rows::RoomRole;
use crate::state::State;
use crate::text::mentions::{self, Mention};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(crate) struct Audience<'a> {
    state: &'a State,
    sender: UserId,
    conversation: ConversationId,
    pub people: BTreeSet<UserId>,
    excluded: BTreeMap<String, Cause>,
    /// A team that is named many times is expanded once.
    teams: BTreeSet<&'a str>,
}

impl<'a> Audience<'a> {
    pub(crate) const fn new(
        state: &'a State,
        sender: UserId,
        conversation: ConversationId,
    ) -> Self {
        Self {
            state,
            sender,
            conversation,
            people: BTreeSet::new(),
            excluded: BTreeMap::new(),
            teams: BTreeSet::new(),
        }
    }

    pub(crate) fn add_user(&mut self, user: UserId) {
        match self.state.why_excluded(user, self.conversation) {
            _ if user == self.sender => {}
            Some(cause) => self.exclude(self.state.name_of(user), cause),
            None => drop(self.people.insert(user)),
        }
    }

    /// Adds a user whom the sender did not name, and so does not expect to page if it is a bot or a
    /// closed account.
    pub(crate) fn add_implied(&mut self, user: UserId) {
        if self.state.user(user).is_some_and(|user| user.is_active() && !user.account.bot) {
            self.add_user(user);
        }
    }

    fn add_room(&mut self, users: fn(&RoomState) -> &Arc<Vec<UserId>>) {
        let Some(room) = self.state.room(self.conversation) else { return };
        users(room).iter().for_each(|user| self.add_implied(*user));
    }

    /// Returns whether the team exists.
    pub(crate) fn add_team(&mut self, name: &str) -> bool {
        let Some(team) = self.state.team(name) else { return false };
        if team.members.is_empty() {
            self.exclude(name, Cause::EmptyTeam);
        } else if self.teams.insert(&team.name) {
            team.members.iter().for_each(|user| self.add_user(*user));
        }
        true
    }

    pub(crate) fn add_calls(&mut self, calls: &HookCalls) {
        if calls.all {
            // An invitation that was never accepted must not put somebody on call.
            self.add_room(RoomState::present);
        }
        calls.people.iter().for_each(|user| self.add_user(*user));
        for team in &calls.teams {
            if !self.add_team(team) {
                self.exclude(team, Cause::NoSuchUser);
            }
        }
    }

    /// Adds everybody whom a text mentions, however many names it has.
    pub(crate) fn add_mentions(&mut self, text: &str, may_mention_all: bool) {
        let (_, text) = Urgency::split(text);
        let (all, names): (Vec<_>, Vec<_>) =
            mentions::find(text).into_iter().partition(Mention::is_for_all);
        if may_mention_all && !all.is_empty() {
            self.add_room(RoomState::readers);
        }
        for mention in &names {
            let written =
                text.get(mention.range.clone()).unwrap_or_default().trim_start_matches('@');
            let (name, cluster) =
                written.split_once('@').unwrap_or((written, &self.state.meta.name));
            if !cluster.eq_ignore_ascii_case(&self.state.meta.name) {
                self.exclude(written, Cause::OtherCluster);
                continue;
            }
            // A `.`, `-` or `_` at the end may belong to the name or to the sentence.
            let found = [name, mention.word].map(|name| self.add_name(name));
            // Without the `@`, an unknown word is a label, as in `error: disk full`.
            if mention.has_sign && !found.contains(&true) {
                self.exclude(written, Cause::NoSuchUser);
            }
        }
    }

    /// Returns whether a user or a team has this name.
    fn add_name(&mut self, name: &str) -> bool {
        let Ok(name) = UserName::fold(name) else { return false };
        let Some(user) = self.state.user_named(&name) else { return self.add_team(name.as_str()) };
        self.add_user(user.id);
        true
    }

    fn exclude(&mut self, name: impl Into<String>, cause: Cause) {
        let mut name: String = name.into();
        name.truncate(name.floor_char_boundary(limits::EXCLUDED_NAME_BYTES));
        self.excluded.insert(name, cause);
    }

    /// Those who cannot be recipients. A long list ends with the count of the rest.
    pub(crate) fn excluded(&self) -> Vec<Unreached> {
        let named = self.excluded.iter().take(limits::EXCLUDED_NAMES);
        let named = named.map(|(name, cause)| Unreached::new(name, *cause));
        let rest = self.excluded.len().saturating_sub(limits::EXCLUDED_NAMES)
            + self.people.len().saturating_sub(limits::URGENT_RECIPIENTS);
        named
            .chain((rest > 0).then(|| Unreached::new(format!("{rest} more"), Cause::TooMany)))
            .collect()
    }
}

/// How well a page can reach somebody.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Coverage {
    #[default]
    Nobody,
    OpenClients,
    Phones,
}

/// Whom a webhook's alert pages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HookAudience {
    /// Sorted. Includes those who are away: they are paged if they return while others still are.
    pub people: Vec<UserId>,
    /// The best that a page can do for any of `people`.
    pub coverage: Coverage,
    /// The room's owners who are paged too, because they are easier to reach than all of `people`.
    pub owners: Vec<UserId>,
    /// Everybody who cannot be paged, whether or not they are among `people`.
    pub unreached: Vec<Unreached>,
    pub(crate) excluded: Vec<Unreached>,
}

impl State {
    /// Whom an alert of a webhook with these settings would page at this time.
    pub fn hook_audience(
        &self,
        bot: UserId,
        room: ConversationId,
        calls: &HookCalls,
        now_ms: u64,
    ) -> HookAudience {
        let mut audience = Audience::new(self, bot, room);
        audience.add_calls(calls);
        let excluded = audience.excluded();
        let people: Vec<_> = audience.people.into_iter().take(limits::URGENT_RECIPIENTS).collect();
        let unreached = people.iter().filter_map(|user| self.unreached(*user, room, now_ms));
        let unreached = excluded.iter().cloned().chain(unreached).collect();
        let coverage = self.coverage(&people, room, now_ms);
        let owners = self.fallback_owners(room, coverage, now_ms);
        HookAudience { people, coverage, owners, unreached, excluded }
    }

    pub(crate) fn coverage(&self, people: &[UserId], id: ConversationId, now_ms: u64) -> Coverage {
        let of = |user: &UserId| match self.unreached(*user, id, now_ms) {
            None => Coverage::Phones,
            Some(unreached) if unreached.cause.is_about_push() => Coverage::OpenClients,
            Some(_) => Coverage::Nobody,
        };
        people.iter().map(of).max().unwrap_or_default()
    }

    /// The room's owners whose coverage is better than this; if there are none, such moderators.
    pub(crate) fn fallback_owners(
        &self,
        id: ConversationId,
        coverage: Coverage,
        now_ms: u64,
    ) -> Vec<UserId> {
        if coverage == Coverage::Phones {
            return Vec::new();
        }
        self.owners_or_moderators(id, |user| self.coverage(&[user], id, now_ms) > coverage)
    }

    /// The room's owners who qualify; if there are none, its moderators who do.
    pub(super) fn owners_or_moderators(
        &self,
        id: ConversationId,
        qualifies: impl Fn(UserId) -> bool,
    ) -> Vec<UserId> {
        let Some(room) = self.room(id) else { return Vec::new() };
        let with_role = |role| -> Vec<_> {
            let users = room.members().iter().filter(|it| it.role == role).map(|it| it.user);
            users.filter(|user| qualifies(*user)).take(limits::FALLBACK_OWNERS).collect()
        };
        Some(with_role(RoomRole::Owner))
            .filter(|it| !it.is_empty())
            .unwrap_or_else(|| with_role(RoomRole::Moderator))
    }
}
