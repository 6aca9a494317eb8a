//! Slash commands for rooms. Those that change a room need a connection: unlike messages, they are
//! not queued.

use super::attention;
use super::named::{self, NamedRoom, room_name, user_name};
use super::new_room::NewRoom;
use crate::chat::effect::Effect;
use crate::chat::effects::requests::{ChangeRoom, Create, Invite, RoleChange, RoomOrder};
use crate::chat::input::{Outcome, list, lookups, navigation, rooms};
use crate::chat::model::commands::names;
use crate::chat::model::notices::answer;
use crate::chat::model::{Model, Scroll};
use rustchat_chat::command::{RoomAction, RoomSetting};
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits::ROOM_SHARED_MARKERS;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rooms::note::role_of_word;
use rustchat_chat::rows::{Notify, RoomRole};
use rustchat_client_core::Recipient;

pub(super) fn join(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Outcome {
    let closed =
        model.chats.current().filter(|chat| !chat.is_joined()).map(|chat| chat.name().to_owned());
    let name = match (rest, closed) {
        ("", Some(name)) => name,
        ("", None) => return Err("/join #ROOM: the name is missing. /rooms lists them".to_owned()),
        _ => room_name(rest)?,
    };
    rooms::join(model, &name, effects);
    Ok(())
}

pub(super) fn leave(
    model: &mut Model,
    room: &str,
    reason: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let room = named::room(model, room)?;
    let action = RoleChange::Remove(reason.to_owned()).action(UserId::default());
    let done = unless_open(model, &room, format!("You have left {}", room.name));
    order(model, effects, room.id, "/leave", RoomOrder::Action { action, done })
}

pub(super) fn create(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Outcome {
    let NewRoom { name, private, topic } = NewRoom::parse(rest)?;
    let name = room_name(name)?;
    model.check_ready()?;
    let chat = model.chat_for(&Recipient::Named(name.clone()));
    if model.chats.by_key_mut(chat).is_some_and(|chat| chat.room.is_some()) {
        return Err(format!("{name} exists already: /join {name}"));
    }
    navigation::open(model, chat);
    if let Some(unresolved) = model.chats.by_key_mut(chat).and_then(|chat| chat.unresolved.as_mut())
    {
        unresolved.asked = true;
        unresolved.missing = false;
    }
    let done = created(&name, private);
    let request = Create { name, topic: topic.to_owned(), private };
    effects.push(Effect::request(request, move |model, result, effects| match result {
        Ok(()) => model.show_info(done),
        Err(error) => lookups::on_joined(model, chat, Err(error), effects),
    }));
    Ok(())
}

/// Says which kind of room was made.
fn created(name: &str, private: bool) -> String {
    if private {
        format!("Created the private room {name}: only those you /invite can join")
    } else {
        format!("Created the public room {name}: everybody can join and read it")
    }
}

pub(super) fn who(model: &mut Model, room: &str, effects: &mut Vec<Effect>) -> Outcome {
    let room = named::room(model, room)?;
    list::open_members(model, room.id, &room.name, effects);
    Ok(())
}

pub(super) fn notify(
    model: &mut Model,
    room: &str,
    level: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    if room.is_empty() && model.chats.current().is_some_and(|chat| chat.room.is_none()) {
        return attention::notify_direct(model, level, effects);
    }
    let NamedRoom { id: room, info, name } = named::room(model, room)?;
    let choice = match level {
        "all" => Notify::All,
        "mentions" => Notify::Mentions,
        "none" => Notify::Nothing,
        _ => {
            let now = notify_text(info.notify);
            model.show_info(format!(
                "{name} notifies you of {now}. Use /notify all, mentions or none"
            ));
            return Ok(());
        }
    };
    let done = format!("{name} notifies you of {} from now on", notify_text(choice));
    let change = RoomOrder::Action { action: RoomAction::SetNotify(choice), done };
    order(model, effects, room, "/notify", change)
}

const fn notify_text(notify: Notify) -> &'static str {
    match notify {
        Notify::All => "every message",
        Notify::Mentions => "mentions only",
        Notify::Nothing => "nothing",
    }
}

/// Without a text, shows the topic in full.
pub(super) fn topic(
    model: &mut Model,
    room: &str,
    text: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let room = named::room(model, room)?;
    let NamedRoom { name, info, .. } = &room;
    let topic = match text {
        "" if info.topic.is_empty() => {
            answer(model, format!("{name} has no topic. /topic {name} TEXT sets one"));
            return Ok(());
        }
        "" => {
            answer(model, format!("topic of {name}: {}", info.topic));
            return Ok(());
        }
        "-" => String::new(),
        text => text.to_owned(),
    };
    let action = RoomAction::Set { setting: RoomSetting::Topic(topic), version: info.version };
    let done = unless_open(model, &room, format!("Changed the topic of {name}"));
    order(model, effects, room.id, "/topic", RoomOrder::Action { action, done })
}

/// Turns a switch of the open room on or off. Without a choice, shows it. The command is the
/// switch's word without dashes.
pub(super) fn switch(
    model: &mut Model,
    switch: Switch,
    choice: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let NamedRoom { id: room, info, name } = named::room(model, "")?;
    if choice.is_empty() {
        let room = model.chats.current().and_then(|chat| chat.room.as_ref());
        let state = switch_state(switch, room.is_some_and(|room| room.is(switch)));
        let who = if switch.needed_role() == RoomRole::Owner { "Owners" } else { "Moderators" };
        let command = switch.word().replace('-', "");
        model.show_info(format!("In {name}, {state}. {who} change that: /{command} on or off"));
        return Ok(());
    }
    model.check_ready()?;
    let setting = RoomSetting::Switch(switch, choice == "on");
    let action = RoomAction::Set { setting, version: info.version };
    let order = RoomOrder::Action { action, done: String::new() };
    effects.push(change(room, order, "Not changed"));
    Ok(())
}

fn switch_state(switch: Switch, on: bool) -> String {
    match switch {
        Switch::MentionAll if on => "every member may use @all".to_owned(),
        Switch::MentionAll => format!("@all is for moderators above {ROOM_SHARED_MARKERS} members"),
        _ => format!("{} is {}", switch.word(), if on { "on" } else { "off" }),
    }
}

pub(super) fn invite(
    model: &mut Model,
    list: &str,
    room: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let room = named::room(model, room)?.id;
    let mut invited: Vec<String> = Vec::new();
    for name in names(list) {
        let name = user_name("/invite", name)?;
        if !invited.contains(&name) {
            invited.push(name);
        }
    }
    if invited.is_empty() {
        return Err("/invite NAME…: the name is missing".to_owned());
    }
    let invite = Effect::request(Invite { room, names: invited }, |model, outcomes, _| {
        rooms::on_invited(model, outcomes)
    });
    request(model, effects, invite)
}

pub(super) fn kick(
    model: &mut Model,
    room: &str,
    name: &str,
    reason: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let is_user = |word: &str| model.user_named(&word.to_lowercase()).is_some();
    if !reason.is_empty() && names(reason).all(is_user) {
        return Err("/kick takes one name, and then a reason. Repeat it for each".to_owned());
    }
    set_role(model, effects, "/kick", room, name, RoleChange::Remove(reason.to_owned()))
}

pub(super) fn ban(model: &mut Model, room: &str, name: &str, effects: &mut Vec<Effect>) -> Outcome {
    set_role(model, effects, "/ban", room, name, RoleChange::Ban)
}

pub(super) fn unban(
    model: &mut Model,
    room: &str,
    name: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    set_role(model, effects, "/unban", room, name, RoleChange::Unban)
}

pub(super) fn role(
    model: &mut Model,
    room: &str,
    name: &str,
    role: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let role = role_of_word(role).ok_or("/role NAME owner, moderator or member")?;
    set_role(model, effects, "/role", room, name, RoleChange::Set(role))
}

fn set_role(
    model: &mut Model,
    effects: &mut Vec<Effect>,
    command: &str,
    room: &str,
    name: &str,
    change: RoleChange,
) -> Outcome {
    let room = named::room(model, room)?;
    let name = user_name(command, name)?;
    if name == model.name && matches!(change, RoleChange::Remove(_) | RoleChange::Ban) {
        return Err(format!("That is you. /leave {} leaves the room", room.name));
    }
    let command = format!("{command} {name}");
    let done = unless_open(model, &room, format!("Done in {}: {command}", room.name));
    order(model, effects, room.id, &command, RoomOrder::Role { name, change, done })
}

/// The open room shows a change in its timeline, and needs no status text.
fn unless_open(model: &Model, room: &NamedRoom, done: String) -> String {
    if model.chats.current().is_some_and(|chat| chat.id == Some(room.id)) {
        String::new()
    } else {
        done
    }
}

fn order(
    model: &mut Model,
    effects: &mut Vec<Effect>,
    room: ConversationId,
    command: &str,
    order: RoomOrder,
) -> Outcome {
    request(model, effects, change(room, order, command))
}

/// `command` stands before the reason of a failure.
fn change(room: ConversationId, order: RoomOrder, command: &str) -> Effect {
    let command = command.to_owned();
    Effect::request(ChangeRoom { room, order }, move |model, outcome, _| {
        model.show_outcome(outcome.map_err(|why| format!("{command}: {why}")));
    })
}

fn request(model: &mut Model, effects: &mut Vec<Effect>, change: Effect) -> Outcome {
    model.check_ready()?;
    if let Some(chat) = model.chats.current_mut() {
        // The result appears at the end of the timeline.
        chat.viewport.scroll = Scroll::Bottom;
    }
    effects.push(change);
    Ok(())
}

/// Takes a direct conversation or a group off the list. As in IRC clients, closing a room leaves it.
pub(super) fn close(model: &mut Model, name: &str, effects: &mut Vec<Effect>) -> Outcome {
    let me = model.me;
    let chat = named::chat_mut(model, name)?;
    let key = chat.key;
    if !chat.is_group() && chat.role().is_some_and(|role| role > RoomRole::None) {
        return leave(model, name, "", effects);
    }
    if chat.is_preview() && chat.draft.is_empty() && model.chats.is_open(key) {
        navigation::close(model);
        return Ok(());
    }
    let chat = named::chat_mut(model, name)?;
    if !chat.own.pending.is_empty() {
        return Err(format!("Messages to {} are not sent yet. /queue lists them", chat.title));
    }
    attention::mark_read(chat, me, effects);
    chat.listing.is_closed = true;
    let text = format!("{} is off the list until there is a new message", chat.title);
    if model.chats.is_open(key) {
        navigation::close(model);
    }
    model.show_info(text);
    Ok(())
}
