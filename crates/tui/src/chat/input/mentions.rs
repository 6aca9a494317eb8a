//! Tells the writer of a message whom its mentions do not reach.

use crate::chat::effect::Effect;
use crate::chat::effects::requests::FindMembers;
use crate::chat::model::notices::notice;
use crate::chat::model::{Chat, ChatKey, Content, Model, Scroll};
use rustchat_chat::ids::Format;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::push::Urgency;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::text::mentions::{self, Mentions};
use rustchat_wire::message::Member;

/// Checks messages that this device has sent, however they were written and however long they
/// waited.
pub(super) fn on_sent(model: &mut Model, run: &Run, effects: &mut Vec<Effect>) {
    // Those that arrive before the login is complete are from an earlier start.
    if !model.ready() {
        return;
    }
    for body in &run.bodies {
        let Some(chat) = model.chats.by_id(run.conversation) else {
            return;
        };
        if is_checked_by_servers(model, chat, body) {
            continue;
        }
        let key = chat.key;
        let mut names = addressed(model, chat, &String::from_utf8_lossy(body.data()));
        let mut remarks = Vec::new();
        if body.kind == BodyKind::Edit {
            remarks.extend(added_by_edit(model, chat, body, names));
        } else if body.kind == BodyKind::Text {
            remarks.extend(take_surplus(model, body, &mut names));
            names.retain(|name| is_disabled(model, name) || !has_member(chat, name));
            // In a room, the servers warn of a team's members who are not notified.
            names.retain(|name| chat.room.is_none() || !model.teams.has(name));
            if chat.room.is_none() {
                remarks = unreached(model, chat, &names, &chat.roster.members);
            } else if !names.is_empty() {
                let rooms = vec![run.conversation];
                let request = FindMembers { rooms, names, skips_teams: true };
                effects.push(Effect::request(request, move |model, (names, found), _| {
                    let members: Option<Vec<_>> =
                        found.ok().map(|all| all.into_iter().map(|(_, member)| member).collect());
                    on_members(model, key, &names, members.as_deref());
                }));
            }
        }
        tell(model, key, &remarks);
    }
}

/// Whether the servers warn of the people whom this urgent message, or this edit of one, leaves out.
fn is_checked_by_servers(model: &Model, chat: &Chat, body: &Body) -> bool {
    let is_urgent = match body.kind {
        BodyKind::Edit => body.refers_to.is_some_and(|id| model.urgent_by_id(id).is_some()),
        _ => Urgency::of(body.data()) == Some(Urgency::Urgent),
    };
    is_urgent && model.has_paging && chat.room.is_some() && !chat.title.contains('@')
}

/// Handles the answer to [`FindMembers`]; `None` if there was none.
fn on_members(model: &mut Model, key: ChatKey, names: &[String], found: Option<&[Member]>) {
    let Some(chat) = model.chats.by_key(key) else { return };
    let remarks = match found {
        Some(members) => unreached(model, chat, names, members),
        None if names.is_empty() => return,
        None => vec![format!("{} may not be in {}: see /who", names.join(", "), chat.title)],
    };
    tell(model, key, &remarks);
}

/// The other people whom a text addresses, each once.
fn addressed(model: &Model, chat: &Chat, text: &str) -> Vec<String> {
    let own_cluster = format!("@{}", model.network.cluster_name);
    let exists = |name: &str| model.user_named(name).is_some();
    let mut names = Vec::new();
    for mention in mentions::find(text).into_iter().filter(|it| !it.is_for_all()) {
        let written = text[mention.range].trim_start_matches('@').to_lowercase();
        // A dot or a dash at the end belongs either to the name or to the sentence.
        let with_end = mention.word.to_lowercase();
        let name = match mention.cluster.is_empty() && exists(&with_end) {
            true => with_end,
            false => written.trim_end_matches(&own_cluster).to_owned(),
        };
        // "note: …" addresses nobody, and "@14:30" is a time.
        let is_name = exists(&name) || mention.has_sign && name.starts_with(char::is_alphabetic);
        // Of another cluster's room, the servers know only the local members.
        let is_beyond_reach = name.contains('@') && chat.room.is_some() && chat.title.contains('@');
        if is_name && !is_beyond_reach && name != model.name && !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Removes the names that are beyond the servers' limit for one message.
fn take_surplus(model: &Model, body: &Body, names: &mut Vec<String>) -> Option<String> {
    let counted = Mentions::in_body(body, Format::CURRENT);
    let is_surplus = |name: &mut String| {
        let mut local = counted.names_in(&model.network.cluster_name, true);
        !name.contains('@') && !local.any(|counted| counted.as_str() == name)
    };
    let surplus = names.extract_if(.., is_surplus).filter(|name| model.user_named(name).is_some());
    let surplus = surplus.collect::<Vec<_>>().join(", ");
    (!surplus.is_empty()).then(|| format!("Too many names for one message. Not told: {surplus}"))
}

fn added_by_edit(
    model: &Model,
    chat: &Chat,
    edit: &Body,
    mut names: Vec<String>,
) -> Option<String> {
    let Content::Text(original) = &chat.messages.by_id(edit.refers_to?)?.content else {
        return None;
    };
    let before = addressed(model, chat, original);
    names.retain(|name| !before.contains(name));
    let names = names.join(", ");
    (!names.is_empty()).then(|| format!("An edit tells nobody: mention {names} in a new message"))
}

/// A sentence for each of `names` that is not told, given their rows in the conversation.
fn unreached(model: &Model, chat: &Chat, names: &[String], members: &[Member]) -> Vec<String> {
    let title = &chat.title;
    let mut remarks = Vec::new();
    let mut outsiders = Vec::new();
    for name in names {
        let guest = format!("{name}@");
        let guest = chat.roster.names().find(|other| other.starts_with(&guest));
        let role = members.iter().find(|member| member.name == *name).map(|member| member.role);
        let is_in_directory = model.people.all().next().is_some() && !name.contains('@');
        remarks.push(match (role, guest) {
            _ if is_disabled(model, name) => format!("{name} is disabled and is not told"),
            _ if model.teams.has(name) => format!("@{name} is a team: mention it in a room"),
            (Some(role), _) if role.is_present() => continue,
            (Some(RoomRole::Invited), _) => {
                format!("{name} is invited to {title}, but has not joined and is not told")
            }
            (Some(RoomRole::Banned), _) => format!("{name} is banned from {title} and is not told"),
            (_, Some(_)) if chat.room.is_none() => continue,
            (_, Some(guest)) => format!("@{name} does not tell {guest}: write @{guest}"),
            _ if is_in_directory && model.user_named(name).is_none() => unknown(model, name),
            _ => {
                outsiders.push(name.as_str());
                continue;
            }
        });
    }
    remarks.extend(outside(chat, &outsiders));
    remarks
}

fn unknown(model: &Model, name: &str) -> String {
    let mut names = model.colleagues().map(|person| &person.name);
    match names.find(|other| strsim::osa_distance(other, name) == 1) {
        Some(similar) => format!("Nobody is called @{name}. Did you mean @{similar}?"),
        None => format!("Nobody is called @{name}. /people lists everybody"),
    }
}

fn outside(chat: &Chat, names: &[&str]) -> Option<String> {
    let first = names.first()?;
    let are = if names.len() == 1 { "is" } else { "are" };
    let invite = format!("/invite {}", names.join(" "));
    let (place, advice) = match &chat.room {
        None => ("this conversation", format!("/msg {first} writes to them")),
        Some(room) if room.is(Switch::Private) && room.info.role < RoomRole::Moderator => {
            (chat.title.as_str(), format!("A moderator can {invite}"))
        }
        Some(_) => (chat.title.as_str(), format!("{invite} invites them")),
    };
    Some(format!("{} {are} not in {place} and {are} not told. {advice}", names.join(", ")))
}

fn has_member(chat: &Chat, name: &str) -> bool {
    chat.roster.members.iter().any(|member| member.name == name)
}

fn is_disabled(model: &Model, name: &str) -> bool {
    model.people.all().any(|person| person.name == name && person.is_disabled)
}

fn tell(model: &mut Model, key: ChatKey, remarks: &[String]) {
    if remarks.is_empty() {
        return;
    }
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    remarks.iter().for_each(|remark| notice(chat, model.now_ms, remark, false));
    let title = chat.title.clone();
    let is_at_end = chat.viewport.scroll == Scroll::Bottom;
    if !model.chats.is_open(key) {
        model.show_error(format!("Not everybody whom you mentioned in {title} is told: see there"));
    } else if !model.terminal.is_plain && (!is_at_end || model.is_covered()) {
        model.show_error(remarks.join(" · "));
    }
}
