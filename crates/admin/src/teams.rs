//! Lists and changes teams.

use crate::caller::Operator;
use crate::propose::{commit, current_node, noting_no_change};
use crate::reply::{AdminError, Reply};
use crate::users::changes::{named, new_name, refused};
use crate::users::lists::recent_node;
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::teams::{TeamChanged, TeamEntry, TeamRequest, members_text};
use rustchat_admin_api::{Answer, List};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::UserId;
use rustchat_chat::push::{ChangeTeam, PushCommand, Team, TeamAction};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State as Chat;
use rustchat_server::administration::{AdminState, PagingCheck};

/// Attempts at a change. One fails if any team changes first, as when timers fire together.
const ATTEMPTS: usize = 16;
/// People whom one warning names.
const WARNED_NAMES: usize = 20;

pub(crate) async fn list(State(state): State<AdminState>, _: Operator) -> Reply<List<TeamEntry>> {
    let teams = recent_node(&state).await?.check_paging(|check| {
        let entry = |team: &Team| TeamEntry {
            name: team.name.clone(),
            members: names(check.state, &team.members),
            managers: names(check.state, &team.managers),
            unreached: check.of_team(team).unreached,
        };
        check.state.teams().teams.iter().map(entry).collect()
    });
    Ok(Answer::of(List(teams)))
}

pub(crate) async fn handle(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<TeamRequest>,
) -> Reply<TeamChanged> {
    let admin = current_node(&state).await?;
    let server = &admin.server;
    for _ in 0..ATTEMPTS {
        let (change, text) = server.state.read(|r| plan(&r.state, &request))?;
        let outcome = |chat: &Chat| match chat.team_outcome(&change)? {
            Ok(()) | Err(Refusal::UserChanged) => Some(Ok(())),
            Err(refusal) => Some(Err(refused(chat, refusal))),
        };
        commit(server, &[Command::Push(PushCommand::Team(change.clone()))], outcome).await?;
        if server.state.read(|r| r.state.team_outcome(&change)) == Some(Ok(())) {
            let warnings = admin.check_paging(|check| warnings(check, &request, &change.action));
            return Ok(Answer::done(text).with(TeamChanged { warnings }));
        }
    }
    Err(AdminError::unavailable("many teams are changing just now: try again"))
}

/// The change that carries out a request, and the answer's text.
fn plan(chat: &Chat, request: &TeamRequest) -> Result<(ChangeTeam, String), AdminError> {
    chat.require(Feature::Paging).map_err(|refusal| refused(chat, refusal))?;
    let (action, text) = match request {
        TeamRequest::Set { members, empty_ok: false, .. } if members.is_empty() => {
            return Err(AdminError::malformed("name the members, or set empty_ok"));
        }
        TeamRequest::Set { team, members, .. } => {
            let team = Team { members: people(chat, members)?, ..existing_or_new(chat, team)? };
            let text = members_text(&team.name, &names(chat, &team.members));
            (TeamAction::Set(team), text)
        }
        TeamRequest::Delete { team } => {
            (TeamAction::Delete(existing(chat, team)?.name), format!("@{team} is deleted"))
        }
        TeamRequest::Allow { team: name, user } => {
            let mut team = existing(chat, name)?;
            let manager = named(chat, user)?.id;
            if !team.managers.contains(&manager) {
                team.managers.push(manager);
            }
            (TeamAction::Set(team), format!("{user} may set the members of @{name}"))
        }
        TeamRequest::Disallow { team: name, user } => {
            let mut team = existing(chat, name)?;
            let manager = named(chat, user)?.id;
            team.managers.retain(|other| *other != manager);
            let text = match chat.is_operator(manager) {
                true => format!("{user} may set the members of @{name} only as an operator"),
                false => format!("{user} may not set the members of @{name}"),
            };
            (TeamAction::Set(team), text)
        }
    };
    let change = ChangeTeam { version: chat.teams().version, action };
    let text = noting_no_change(text, chat.team_outcome(&change).is_some());
    Ok((change, text))
}

fn warnings(check: PagingCheck<'_>, request: &TeamRequest, action: &TeamAction) -> Vec<String> {
    match (request, action) {
        (TeamRequest::Set { .. }, TeamAction::Set(team)) => {
            let silent = check.hooks_of_team(&team.name).into_iter().filter(|gap| gap.pages_nobody);
            let mut warnings = check.team_warnings(team, None);
            warnings.extend(silent.map(|gap| gap.text(WARNED_NAMES)));
            warnings
        }
        (_, TeamAction::Delete(name)) => {
            check.hooks_of_team(name).iter().map(|gap| gap.text(WARNED_NAMES)).collect()
        }
        _ => Vec::new(),
    }
}

fn existing(chat: &Chat, name: &str) -> Result<Team, AdminError> {
    let text = || format!("there is no team {name}; `rustchat team list` shows all");
    chat.team(&name.to_ascii_lowercase()).cloned().ok_or_else(|| AdminError::missing(text()))
}

fn existing_or_new(chat: &Chat, name: &str) -> Result<Team, AdminError> {
    if let Ok(team) = existing(chat, name) {
        return Ok(team);
    }
    let name = new_name(chat, name)?;
    if chat.user_named(&name).is_some() {
        return Err(AdminError::refused(format!(
            "{name} is a user: put a name for the team first, as in `rustchat team set oncall {name}`"
        )));
    }
    Ok(Team { name: name.to_string(), ..Team::default() })
}

/// The active people with these names, without repetitions.
fn people(chat: &Chat, names: &[String]) -> Result<Vec<UserId>, AdminError> {
    let mut people = Vec::new();
    for name in names {
        let user = named(chat, name)?;
        if user.account.bot || !user.is_active() {
            let what = if user.account.bot { "a bot" } else { "disabled" };
            return Err(AdminError::refused(format!("{name} is {what}: name somebody else")));
        }
        if !people.contains(&user.id) {
            people.push(user.id);
        }
    }
    Ok(people)
}

fn names(chat: &Chat, users: &[UserId]) -> Vec<String> {
    users.iter().map(|user| chat.name_of(*user)).collect()
}
