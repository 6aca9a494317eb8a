//! Slash commands for rooms. Those that change a room need a connection: unlike messages, they are
//! not queued.

use super::attention;
use super::new_room::NewRoom;
use crate::chat::effect::{Effect, RoleChange, RoomOrder};
use crate::chat::input::{list, navigation, rooms};
use crate::chat::model::commands::{names, words};
use crate::chat::model::overlay::{Confirmation, Layer, Overlay};
use crate::chat::model::{Chat, Model, Scroll};
use rustchat_chat::command::{RoomAction, RoomSetting};
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::name::{RoomName, fold_guest};
use rustchat_chat::note::role_of_word;
use rustchat_chat::write::{Notify, RoomRole};
use rustchat_client::Recipient;
use rustchat_wire::message::RoomInfo;

type CommandResult = Result<(), String>;

pub(super) fn join(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let closed = model.current().filter(|chat| !chat.is_joined()).map(|chat| chat.title.clone());
    let name = match (rest, closed) {
        ("", Some(name)) => name,
        ("", None) => return Err("/join #ROOM: the name is missing. /rooms lists them".to_owned()),
        _ => room_name(rest)?,
    };
    rooms::join(model, &name, effects);
    Ok(())
}

pub(super) fn leave(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let (room, info, name) = open_room(model)?;
    // On IRC, a room and a reason may follow.
    let (named, _) = words(rest);
    if named.starts_with('#') && room_name(named)? != name {
        return Err(format!("This would leave {name}. To leave {named}, /switch to it first"));
    }
    let confirmation = Confirmation::Leave(name.clone());
    if info.private
        && info.role.is_present()
        && model.overlays.confirmation() != Some(&confirmation)
    {
        model.overlays.open(Overlay::Confirmation(confirmation));
        return Err(format!(
            "{name} is private: rejoining needs an invitation. Enter again leaves"
        ));
    }
    model.overlays.close(Layer::Confirmation);
    let action = RoomAction::SetRole { user: UserId::default(), role: RoomRole::None };
    order(model, effects, room, "/leave", RoomOrder::own(action))
}

pub(super) fn list(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    list::open_rooms(model, rest.trim_start_matches('#'), effects);
    Ok(())
}

pub(super) fn create(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let NewRoom { name, private, topic } = NewRoom::parse(rest)?;
    let name = room_name(name)?;
    model.check_ready()?;
    let chat = model.chat_for(&Recipient::Named(name.clone()));
    if model.chat_mut(chat).is_some_and(|chat| chat.room.is_some()) {
        return Err(format!("{name} exists already: /join {name}"));
    }
    navigation::open(model, chat);
    if let Some(unresolved) = model.chat_mut(chat).and_then(|chat| chat.unresolved.as_mut()) {
        unresolved.asked = true;
        unresolved.missing = false;
    }
    effects.push(Effect::Create { chat, name, topic: topic.to_owned(), private });
    Ok(())
}

pub(super) fn who(model: &mut Model, _: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let (room, _, name) = open_room(model)?;
    list::open_members(model, room, &name, effects);
    Ok(())
}

pub(super) fn notify(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    if model.current().is_some_and(|chat| chat.room.is_none()) {
        return attention::notify_direct(model, rest);
    }
    let (room, info, name) = open_room(model)?;
    let choice = match rest {
        "all" => Notify::All,
        "mentions" => Notify::Mentions,
        "none" => Notify::Nothing,
        _ => {
            let now = notify_text(info.notify);
            return Err(format!("{name} notifies you of {now}. Use /notify all, mentions or none"));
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

/// Without a text, puts the topic into the input, where it can be read in full and edited.
pub(super) fn topic(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let (room, info, name) = open_room(model)?;
    if rest.is_empty() {
        if info.topic.is_empty() {
            return Err(format!("{name} has no topic. /topic TEXT sets one"));
        }
        model.editor_mut().set(&format!("/topic {}", info.topic));
        return Ok(());
    }
    let topic = if rest == "-" { String::new() } else { rest.to_owned() };
    let setting = RoomSetting::Topic(topic);
    let version = info.version;
    let action = RoomAction::Set { setting, version };
    order(model, effects, room, "/topic", RoomOrder::own(action))
}

pub(super) fn invite(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let (room, ..) = open_room(model)?;
    let mut invited: Vec<String> = Vec::new();
    for name in names(rest) {
        let name = user_name("/invite", name)?;
        if !invited.contains(&name) {
            invited.push(name);
        }
    }
    if invited.is_empty() {
        return Err("/invite NAME…: the name is missing".to_owned());
    }
    request(model, effects, Effect::Invite { room, names: invited })
}

pub(super) fn kick(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    set_role(model, effects, "/kick", rest, RoleChange::Remove)
}

pub(super) fn ban(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    set_role(model, effects, "/ban", rest, RoleChange::Ban)
}

pub(super) fn unban(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    set_role(model, effects, "/unban", rest, RoleChange::Unban)
}

pub(super) fn role(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let (name, role) = words(rest);
    let role = role_of_word(role).filter(|role| role.is_present());
    let role = role.ok_or("/role NAME owner, moderator or member")?;
    set_role(model, effects, "/role", name, RoleChange::Set(role))
}

fn set_role(
    model: &mut Model,
    effects: &mut Vec<Effect>,
    command: &str,
    name: &str,
    change: RoleChange,
) -> CommandResult {
    let (room, ..) = open_room(model)?;
    let name = user_name(command, name)?;
    let command = format!("{command} {name}");
    let change = RoomOrder::Role { name, change };
    order(model, effects, room, &command, change)
}

pub(super) fn user_name(command: &str, text: &str) -> Result<String, String> {
    if text.starts_with('#') {
        return Err(format!("{text} is a room: {command} needs the name of a user"));
    }
    let name = text.trim_start_matches('@');
    if name.is_empty() {
        return Err(format!("{command} NAME: the name is missing. /who lists the members"));
    }
    fold_guest(name).map_err(|error| format!("{name}: {error}"))
}

fn order(
    model: &mut Model,
    effects: &mut Vec<Effect>,
    room: ConversationId,
    command: &str,
    order: RoomOrder,
) -> CommandResult {
    request(model, effects, Effect::ChangeRoom { room, order, command: command.to_owned() })
}

fn request(model: &mut Model, effects: &mut Vec<Effect>, change: Effect) -> CommandResult {
    model.check_ready()?;
    if let Some(chat) = model.current_mut() {
        // The result appears at the end of the timeline.
        chat.scroll = Scroll::Bottom;
    }
    effects.push(change);
    Ok(())
}

/// The open room: its ID, settings and name.
pub(super) fn open_room(model: &Model) -> Result<(ConversationId, RoomInfo, String), String> {
    let room = |chat: &Chat| Some((chat.id?, chat.room.as_ref()?.info.clone(), chat.title.clone()));
    let found = model.current().and_then(room);
    found.ok_or_else(|| {
        "This works only in a room. /join #ROOM opens one, /rooms lists them".to_owned()
    })
}

fn room_name(text: &str) -> Result<String, String> {
    if text.starts_with('@') {
        return Err(format!("{text} is a user; rooms begin with #. /msg {text} writes to them"));
    }
    RoomName::fold(text).map(|name| name.to_string()).map_err(|error| error.to_string())
}
