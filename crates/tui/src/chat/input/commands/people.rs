//! Slash commands for the directory: who somebody is, and what it says about the user.

use super::rooms::user_name;
use crate::chat::effect::Effect;
use crate::chat::input::{attributes, switcher};
use crate::chat::model::notices::answer;
use crate::chat::model::people::AWAY;
use crate::chat::model::{Chat, Model};
use crate::chat::view::presence;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::tokens::LABEL_BYTES;

type CommandResult = Result<(), String>;

pub(super) fn people(model: &mut Model, rest: &str, _: &mut Vec<Effect>) -> CommandResult {
    switcher::open_with(model, format!("@{}", rest.trim_start_matches('@')));
    Ok(())
}

pub(super) fn whois(model: &mut Model, rest: &str, _: &mut Vec<Effect>) -> CommandResult {
    let name = match model.current().and_then(|chat| Some(chat.name_of(chat.peer?))) {
        Some(peer) if rest.is_empty() => peer,
        _ => user_name("/whois", rest)?,
    };
    let user = find(model, &name).ok_or(format!("No user {name} is known. /people lists all"))?;
    let mut facts = model.about(Some(user));
    facts.extend(presence::word(model, user).map(str::to_owned));
    let has_user =
        |chat: &&Chat| chat.room.is_some() && chat.members.iter().any(|it| it.user == user);
    let rooms: Vec<_> = model.chats.iter().filter(has_user).map(|it| it.title.as_str()).collect();
    facts.extend((!rooms.is_empty()).then(|| format!("in {}", rooms.join(" "))));
    facts.insert(0, name);
    answer(model, facts.join(" · "));
    Ok(())
}

/// Users of other clusters are not in the directory, but may be in a conversation.
fn find(model: &Model, name: &str) -> Option<UserId> {
    let people = model.people.values().map(|person| (&person.name, person.user));
    let members = model.chats.iter().flat_map(|chat| &chat.members).map(|it| (&it.name, it.user));
    people.chain(members).find(|(known, _)| *known == name).map(|(_, user)| user)
}

/// Without a text, puts the full name into the input, where it can be edited.
pub(super) fn name(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let own = model.me.and_then(|me| model.people.get(&me)).map(|own| own.full_name.clone());
    let (name, done) = match (rest, own.filter(|name| !name.is_empty())) {
        ("", None) => return Err("/name FULL NAME: the name is missing".to_owned()),
        ("", Some(own)) => {
            model.editor_mut().set(&format!("/name {own}"));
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
pub(super) fn away(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let text = if rest.is_empty() && model.away().is_none() { AWAY } else { rest };
    let done = if text.is_empty() { "You are back" } else { "You are away. /away alone ends that" };
    let attribute = Attribute::Away(text.to_owned());
    attribute.check().map_err(|_| one_line("The text", limits::TOPIC_BYTES))?;
    attributes::set(model, attribute, done, effects)
}

fn one_line(what: &str, bytes: usize) -> String {
    format!("{what} must be one line of at most {bytes} bytes")
}
