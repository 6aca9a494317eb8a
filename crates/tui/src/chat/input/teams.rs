//! Lists teams, replaces their members, and keeps the screen's list of them current.

use super::Outcome;
use crate::chat::effect::Effect;
use crate::chat::effects::requests::{ReplaceTeam, Teams};
use crate::chat::model::Model;
use crate::chat::model::commands::names;
use crate::chat::model::notices::answer_lines;
use crate::chat::text::lines::LineCache;
use rustchat_client_core::ClientError;
use rustchat_wire::message::TeamInfo;

/// Runs `/team [TEAM] [NAME…]`.
pub(super) fn command(
    model: &Model,
    team: &str,
    members: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    model.check_ready()?;
    let folded = |name: &str| name.trim_start_matches('@').to_lowercase();
    let members: Vec<_> = names(members).map(folded).collect();
    let team = folded(team);
    let only = (!team.is_empty()).then(|| team.clone());
    let show = move |model: &mut Model, result, _: &mut Vec<Effect>| show(model, only, result);
    effects.push(if members.is_empty() {
        Effect::request(Teams, show)
    } else {
        Effect::request(ReplaceTeam { team, members }, show)
    });
    Ok(())
}

pub(super) fn refresh(model: &mut Model) -> Option<Effect> {
    let is_due = model.has_paging && model.ready() && model.teams.poll(model.now_ms);
    is_due.then(|| {
        Effect::request(Teams, |model, result, _| {
            if let Ok(all) = result {
                learn(model, all);
            }
        })
    })
}

fn learn(model: &mut Model, all: Vec<TeamInfo>) {
    if all != model.teams.all {
        model.teams.all = all;
        // The cached lines highlight the user's former teams.
        model.terminal.lines = LineCache::default();
    }
}

/// Shows the team with the name `only`, or all teams.
fn show(model: &mut Model, only: Option<String>, result: Result<Vec<TeamInfo>, ClientError>) {
    match result {
        Ok(all) => learn(model, all),
        Err(why) => return model.show_error(format!("/team: {why}")),
    }
    let shown =
        model.teams.all.iter().filter(|it| only.as_ref().is_none_or(|name| *name == it.name));
    let lines: Vec<_> = shown.map(|team| describe(model, team)).collect();
    match only {
        _ if !lines.is_empty() => answer_lines(model, lines),
        Some(name) => model.show_error(format!("No team @{name}. /team lists them")),
        None => model
            .show_info("There are no teams. An administrator adds one with `rustchat team set`"),
    }
}

fn describe(model: &Model, team: &TeamInfo) -> String {
    let member = |name: &String| match model.off_duty_until(model.user_named(name)) {
        Some(until_ms) => format!("{name} (away {})", model.until(until_ms)),
        None => name.clone(),
    };
    let members = team.members.iter().map(member).collect::<Vec<_>>().join(", ");
    format!("@{}: {}", team.name, if members.is_empty() { "no members" } else { &members })
}
