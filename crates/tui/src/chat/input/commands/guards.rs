//! Asks the questions that the table of commands declares. A second Enter answers them.

use super::named::{self, NamedRoom};
use crate::chat::input::{Outcome, intent};
use crate::chat::model::commands::{Command, Guard, Kind};
use crate::chat::model::overlay::{Confirmation, Overlay};
use crate::chat::model::{Model, targets};
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::RoomRole;

/// Fails with the command's question, unless it has none or `text` is entered for the second time.
pub(super) fn confirm(
    model: &mut Model,
    text: &str,
    command: &Command,
    arguments: &[&str],
) -> Outcome {
    let confirmation = Confirmation::Command(text.to_owned());
    if model.overlays.confirmation() == Some(&confirmation) {
        return Ok(());
    }
    for guard in command.guards {
        if let Some(question) = question(model, command, *guard, arguments)? {
            model.overlays.open(Overlay::Confirmation(confirmation));
            return Err(question);
        }
    }
    Ok(())
}

fn question(
    model: &Model,
    command: &Command,
    guard: Guard,
    arguments: &[&str],
) -> Result<Option<String>, String> {
    let again = if model.terminal.is_plain { "An empty line" } else { "Enter again" };
    Ok(match (guard, arguments) {
        (Guard::Leaving, [name, ..]) => {
            let takes_room = command.parameters.iter().any(|it| it.kind == Kind::Room);
            if !takes_room && named::chat(model, name)?.room.is_none() {
                return Ok(None);
            }
            let room = named::room(model, name)?;
            let mut losses = Vec::from_iter(last_owner(model, &room));
            if room.info.switches.contains(Switch::Private) && room.info.role.is_present() {
                losses.push(format!("{} is private: rejoining needs an invitation", room.name));
            }
            (!losses.is_empty()).then(|| format!("{}. {again} leaves", losses.join(". ")))
        }
        (Guard::Resigning, [room, name, "moderator" | "member"])
            if named::user_name("/role", name)? == model.name =>
        {
            let loss = last_owner(model, &named::room(model, room)?);
            loss.map(|loss| format!("{loss}. {again} confirms"))
        }
        (Guard::Deleting, [topic, number]) => {
            let at = targets::to_delete(model, topic, number)?;
            let again = if model.terminal.is_plain { "an empty line" } else { again };
            Some(intent::deletion_question(model, at, &format!("{again} deletes it"))?)
        }
        (Guard::Elsewhere, [room, text]) if !text.is_empty() => {
            let room = named::room(model, room)?;
            let is_open = model.chats.current().is_some_and(|chat| chat.id == Some(room.id));
            let name = room.name;
            (!is_open).then(|| format!("This changes {name}, which is not open. {again} confirms"))
        }
        _ => None,
    })
}

/// A warning if no other owner is known. The members of a large room may not be loaded.
fn last_owner(model: &Model, room: &NamedRoom) -> Option<String> {
    let members = &model.chats.by_id(room.id)?.roster.members;
    let mut others = members.iter().filter(|member| Some(member.user) != model.me);
    if room.info.role != RoomRole::Owner || others.any(|other| other.role == RoomRole::Owner) {
        return None;
    }
    let are = if members.is_empty() { "may be" } else { "are" };
    let then = if room.info.members > 1 { ": another member gets it" } else { "" };
    Some(format!("You {are} the last owner of {}{then}", room.name))
}
