//! Slash commands for the directory: who somebody is, and what it says about the user.

use super::named::user_name;
use crate::chat::effect::Effect;
use crate::chat::effects::requests::FindMembers;
use crate::chat::input::{Outcome, attributes, switcher};
use crate::chat::model::notices::answer;
use crate::chat::model::people::AWAY;
use crate::chat::model::{Chat, Model};
use crate::chat::text::off_duty;
use crate::chat::view::presence;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::users::tokens::LABEL_BYTES;

pub(super) fn people(model: &mut Model, search: &str) {
    switcher::open(model, &format!("@{}", search.trim_start_matches('@')));
}

pub(super) fn whois(model: &mut Model, name: &str, effects: &mut Vec<Effect>) -> Outcome {
    let name = match model.chats.current().and_then(|chat| Some(chat.roster.name_of(chat.peer?))) {
        Some(peer) if name.is_empty() => peer,
        _ => user_name("/whois", name)?,
    };
    let user =
        model.user_named(&name).ok_or(format!("No user {name} is known. /people lists all"))?;
    let unloaded = rooms(model).filter(|chat| !chat.has_all_members());
    let rooms: Vec<_> = unloaded.filter_map(|chat| chat.id).collect();
    if rooms.is_empty() {
        describe(model, user, &name, Some(&[]));
    } else if model.ready() {
        let request = FindMembers { rooms, names: vec![name.clone()] };
        effects.push(Effect::request(request, move |model, found, _| {
            let present =
                found.ok().map(|all| all.into_iter().filter(|(_, it)| it.role.is_present()));
            let rooms: Option<Vec<_>> = present.map(|all| all.map(|(room, _)| room).collect());
            describe(model, user, &name, rooms.as_deref());
        }));
    } else {
        describe(model, user, &name, None);
    }
    Ok(())
}

/// Answers `/whois`. `found` has the user's rooms among those whose members are not loaded; `None`
/// if no server has answered.
fn describe(model: &mut Model, user: UserId, name: &str, found: Option<&[ConversationId]>) {
    let has_user = |chat: &&Chat| {
        chat.roster.member(user).is_some()
            || chat.id.is_some_and(|id| found.unwrap_or_default().contains(&id))
    };
    let shared: Vec<_> = rooms(model).filter(has_user).map(|chat| chat.title.as_str()).collect();
    let mut facts = vec![name.to_owned()];
    facts.extend(model.about(Some(user)));
    facts.extend(presence::word(model, user).map(str::to_owned));
    facts.extend((!shared.is_empty()).then(|| format!("in {}", shared.join(" "))));
    facts.extend(found.is_none().then(|| "no answer about large rooms".to_owned()));
    answer(model, facts.join(" · "));
}

fn rooms(model: &Model) -> impl Iterator<Item = &Chat> {
    model.chats.iter().filter(|chat| chat.room.is_some() && chat.is_joined())
}

/// Without a text, shows the full name.
pub(super) fn name(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Outcome {
    let own = model.me.and_then(|me| model.people.get(me)).map(|own| own.full_name.clone());
    let (name, done) = match (rest, own.filter(|name| !name.is_empty())) {
        ("", None) => return Err("/name FULL NAME: the name is missing".to_owned()),
        ("", Some(own)) => {
            model.show_info(format!("Your full name is {own}"));
            return Ok(());
        }
        ("-", _) => ("", "You have no full name now".to_owned()),
        (name, _) => (name, format!("Your full name is {name}")),
    };
    let attribute = Attribute::FullName(name.to_owned());
    attribute.check().map_err(|_| one_line("A full name", LABEL_BYTES))?;
    attributes::set(model, attribute, done, effects)
}

/// Without a text, toggles.
pub(super) fn away(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Outcome {
    let text = if rest.is_empty() && model.away().is_none() { AWAY } else { rest };
    let done = if text.is_empty() { "You are back" } else { "You are away. /away alone ends that" };
    let attribute = Attribute::Away(text.to_owned());
    attribute.check().map_err(|_| one_line("The text", limits::TOPIC_BYTES))?;
    attributes::set(model, attribute, done, effects)
}

/// Runs `/offduty`. Without a time, shows the state.
pub(super) fn go_off_duty(model: &mut Model, until: &str, effects: &mut Vec<Effect>) -> Outcome {
    model.check_ready()?;
    let before_ms = model.off_duty_until(model.me);
    if until.is_empty() {
        let state = off_duty::describe(before_ms, model.now_ms, &model.zone);
        let other = if before_ms.is_some() { "off" } else { "8h" };
        model.show_info(format!("{state}. /offduty {other} changes that"));
        return Ok(());
    }
    let until_ms = off_duty::parse(until, model.now_ms, &model.zone)
        .map_err(|why| format!("/offduty: {why}"))?;
    // Plain mode prints each change of the state anyway.
    let is_printed = model.terminal.is_plain && until_ms != before_ms;
    let done = if is_printed {
        String::new()
    } else {
        off_duty::describe(until_ms, model.now_ms, &model.zone)
    };
    attributes::set(model, Attribute::AwayUntil { until_ms: until_ms.unwrap_or(0) }, done, effects)
}

fn one_line(what: &str, bytes: usize) -> String {
    format!("{what} must be one line of at most {bytes} bytes")
}
