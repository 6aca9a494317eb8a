//! Finds the people whom urgent webhooks, teams and open urgent messages address, but who cannot be
//! paged.

use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::push::{Cause, HookCalls, Team, Unreached, Urgent};
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{Device, User};
use rustchat_chat::state::State;
use rustchat_report::paging::{Gap, GapKind, Gaps, list};
use std::collections::{BTreeMap, BTreeSet};

/// Gaps in one report.
pub(super) const LISTED_GAPS: usize = 100;
/// Names in one report. Beyond them, each gap names only [`FEW_NAMES`].
const LISTED_NAMES: usize = 10_000;
const FEW_NAMES: usize = 10;

/// Checks who could be paged at one moment.
#[derive(Clone, Copy)]
pub struct PagingCheck<'a> {
    pub state: &'a State,
    pub is_push_on: bool,
    pub now_ms: u64,
}

/// An urgent webhook that may post.
struct UrgentHook<'a> {
    row: &'a Device,
    room: ConversationId,
    calls: &'a HookCalls,
}

impl<'a> PagingCheck<'a> {
    /// The gaps with their names, for administrators.
    pub fn report(self) -> Gaps {
        let mut gaps = self.gaps(LISTED_NAMES);
        let more_gaps = gaps.len().saturating_sub(LISTED_GAPS);
        gaps.truncate(LISTED_GAPS);
        Gaps { gaps, more_gaps }
    }

    /// All gaps, the worst first. `names` is the budget for names.
    pub(super) fn gaps(self, mut names: usize) -> Vec<Gap> {
        let mut shorten = |mut gap: Gap| {
            let kept = gap.unreached.len().min(names.max(FEW_NAMES));
            gap.more_unreached += gap.unreached.len() - kept;
            gap.unreached.truncate(kept);
            gap.unreached.shrink_to_fit();
            names = names.saturating_sub(kept);
            gap
        };
        let teams = self.state.teams().teams.iter().map(|team| self.of_team(team));
        let mut gaps: Vec<_> = teams.map(&mut shorten).collect();
        // Many webhooks may page the same large room, which is then checked only once.
        let mut checked = BTreeMap::new();
        for hook in self.urgent_hooks() {
            let key = (hook.room, hook.calls.all, &hook.calls.people, &hook.calls.teams);
            let gap = shorten(checked.remove(&key).unwrap_or_else(|| self.of_hook(&hook)));
            let at_old_limit = self.state.is_at_format_7_limit(hook.row.id);
            gaps.push(Gap {
                name: Some(self.state.name_of(hook.row.user)),
                pages_nobody: gap.pages_nobody || at_old_limit,
                at_old_limit,
                ..gap.clone()
            });
            checked.insert(key, gap);
        }
        gaps.extend(self.of_blocked_hooks());
        // A drill has its own report.
        let messages = self.state.open_urgent().filter(|urgent| !urgent.is_drill);
        gaps.extend(messages.map(|urgent| shorten(self.of_message(urgent))));
        gaps.retain(|gap| gap.pages_nobody || !gap.unreached.is_empty());
        gaps.sort_by(|a, b| {
            (!a.pages_nobody, a.kind, &a.name).cmp(&(!b.pages_nobody, b.kind, &b.name))
        });
        gaps
    }

    /// The warnings for somebody who has set a team's members. A `manager` is not told the names of
    /// private rooms that they are not in; `None` stands for an administrator.
    pub fn team_warnings(self, team: &Team, manager: Option<UserId>) -> Vec<String> {
        let gap = Some(self.of_team(team)).filter(|gap| !gap.unreached.is_empty());
        let mut warnings = Vec::from_iter(gap.map(|gap| gap.text(usize::MAX)));
        let hooks = self.urgent_hooks().filter(|hook| hook.calls.teams.contains(&team.name));
        for room in hooks.map(|hook| hook.room).collect::<BTreeSet<_>>() {
            let absent =
                team.members.iter().filter(|it| self.state.visibility(**it, room).is_err());
            let absent = list(absent.map(|user| self.state.name_of(*user)), 0);
            if absent.is_empty() {
                continue;
            }
            let is_hidden = self.state.room(room).is_some_and(|it| it.row.is(Switch::Private))
                && manager.is_some_and(|user| self.state.visibility(user, room).is_err());
            let name = self.room_name(room).filter(|_| !is_hidden);
            let name = name.as_deref().unwrap_or("a private room");
            warnings.push(format!("a webhook in {name} cannot page {absent} (not in the room)"));
        }
        if !self.is_push_on || self.state.meta().push.is_paused {
            warnings.push("push is off or paused, so only open clients are paged".to_owned());
        }
        warnings
    }

    /// The gaps of the urgent webhooks that name this team, even if it no longer exists.
    pub fn hooks_of_team(self, team: &str) -> Vec<Gap> {
        let hooks = self.urgent_hooks().filter(|it| it.calls.teams.iter().any(|name| name == team));
        hooks.map(|hook| self.of_hook(&hook)).collect()
    }

    /// The urgent webhooks that depend on these users and page nobody without them, each as
    /// `NAME in #ROOM`.
    pub fn hooks_left_by(self, leavers: &[UserId]) -> BTreeSet<String> {
        let is_left = |hook: &UrgentHook<'_>| {
            let remains =
                |user: &UserId| !leavers.contains(user) && self.can_page(*user, hook.room);
            let people = || {
                self.state.hook_audience(hook.row.user, hook.room, hook.calls, self.now_ms).people
            };
            leavers.contains(&hook.row.user)
                || leavers.iter().any(|user| self.addresses(hook, *user))
                    && !people().iter().any(remains)
        };
        let describe = |hook: UrgentHook<'_>| {
            Some(format!("{} in {}", self.state.name_of(hook.row.user), self.room_name(hook.room)?))
        };
        self.urgent_hooks().filter(is_left).filter_map(describe).collect()
    }

    pub fn of_team(self, team: &Team) -> Gap {
        let problem = |user: &UserId| {
            let is_active = self.state.user(*user).is_some_and(User::is_active);
            let until_ms = self.state.away_until(*user, self.now_ms).filter(|_| is_active);
            let cause = match until_ms {
                _ if !is_active => Cause::Disabled,
                Some(_) => Cause::Away,
                None => self.state.push_problem(*user)?,
            };
            self.counts(cause).then(|| Unreached {
                name: self.state.name_of(*user),
                cause,
                until_ms,
            })
        };
        let mut unreached: Vec<_> = team.members.iter().filter_map(problem).collect();
        let pages_nobody = unreached.len() == team.members.len();
        if team.members.is_empty() {
            unreached.push(Unreached {
                name: team.name.clone(),
                cause: Cause::EmptyTeam,
                until_ms: None,
            });
        }
        Gap { name: Some(team.name.clone()), pages_nobody, ..self.gap(GapKind::Team, &unreached) }
    }

    fn of_hook(self, hook: &UrgentHook<'_>) -> Gap {
        let audience = self.state.hook_audience(hook.row.user, hook.room, hook.calls, self.now_ms);
        let owners = audience.owners.iter().filter(|_| self.state.supports(Feature::Paging));
        Gap {
            name: Some(self.state.name_of(hook.row.user)),
            room: self.room_name(hook.room),
            pages_nobody: !audience.people.iter().any(|user| self.can_page(*user, hook.room)),
            fallback: owners.map(|user| self.state.name_of(*user)).collect(),
            ..self.gap(GapKind::Webhook, &audience.unreached)
        }
    }

    /// Their senders get an HTTP error, but only log it.
    fn of_blocked_hooks(self) -> impl Iterator<Item = Gap> {
        self.state.hooks().filter_map(move |(row, room)| {
            self.state.hook_calls(row.id).filter(|calls| calls.urgent)?;
            let refusal = self.state.hook_room(row.id, row.token_hash).err()?;
            Some(Gap {
                name: Some(self.state.name_of(row.user)),
                room: self.room_name(room).or_else(|| Some("a deleted room".to_owned())),
                pages_nobody: true,
                refused: Some(refusal.to_string()),
                ..self.gap(GapKind::Webhook, &[])
            })
        })
    }

    fn of_message(self, urgent: &Urgent) -> Gap {
        let mut unreached = self.state.unreached_by(urgent);
        // A name that matches no local user is a part of the message's text.
        for person in &mut unreached {
            if matches!(person.cause, Cause::NoSuchUser | Cause::OtherCluster) {
                "somebody".clone_into(&mut person.name);
            }
        }
        let pages = urgent.recipients.iter().any(|it| self.can_page(it.user, urgent.conversation));
        Gap {
            room: self.room_name(urgent.conversation),
            pages_nobody: !pages && !urgent.is_acknowledged(),
            ..self.gap(GapKind::Message, &unreached)
        }
    }

    fn gap(self, kind: GapKind, unreached: &[Unreached]) -> Gap {
        let unreached =
            unreached.iter().filter(|it| self.counts(it.cause)).map(Into::into).collect();
        Gap {
            kind,
            name: None,
            room: None,
            pages_nobody: false,
            unreached,
            more_unreached: 0,
            fallback: Vec::new(),
            refused: None,
            at_old_limit: false,
        }
    }

    /// A cluster without push relies on open clients, and a pause has its own reason code.
    fn counts(self, cause: Cause) -> bool {
        cause != Cause::PushPaused && (self.is_push_on || !cause.is_about_push())
    }

    fn can_page(self, user: UserId, id: ConversationId) -> bool {
        self.state.unreached(user, id, self.now_ms).is_none_or(|it| !self.counts(it.cause))
    }

    /// Unlike the webhook's audience, this includes a user who is disabled already.
    fn addresses(self, hook: &UrgentHook<'_>, user: UserId) -> bool {
        let mut teams = hook.calls.teams.iter().filter_map(|name| self.state.team(name));
        hook.calls.people.contains(&user)
            || teams.any(|team| team.members.contains(&user))
            || hook.calls.all && self.state.visibility(user, hook.room).is_ok()
    }

    fn urgent_hooks(self) -> impl Iterator<Item = UrgentHook<'a>> {
        self.state.hooks().filter_map(move |(row, _)| {
            let calls = self.state.hook_calls(row.id).filter(|calls| calls.urgent)?;
            let room = self.state.hook_room(row.id, row.token_hash).ok()?;
            Some(UrgentHook { row, room, calls })
        })
    }

    fn room_name(self, id: ConversationId) -> Option<String> {
        Some(self.state.room(id)?.row.name.as_ref()?.to_string())
    }
}
