//! Runs slash commands. A command that fails leaves its text in the input.

mod attention;
mod catch_up;
mod guards;
mod intent;
mod named;
mod new_room;
pub(super) mod people;
pub(super) mod preferences;
mod recipient;
mod rooms;
mod text;

use super::intent::edit_unsent;
use super::navigation::{self, open};
use super::rooms::join;
use super::{
    Outcome, downloads, groups, help, list, presence, previews, queue, responses, search, security,
    seen_mentions, sending, switcher, teams, threads, tray, unsent, uploads, urgent, viewer,
};
use crate::chat::effect::{DisplayChange, Effect};
use crate::chat::model::commands::{Call, find, names, words};
use crate::chat::model::list::Collection;
use crate::chat::model::network::Outage;
use crate::chat::model::notices::answer;
use crate::chat::model::overlay::Layer;
use crate::chat::model::targets::{self, Usual};
use crate::chat::model::{Model, Scroll, UnsentCounts};
use crate::chat::view::status;
use rustchat_chat::messages::Body;
use rustchat_chat::name::{FullName, RoomName};
use rustchat_chat::rooms::Switch;
use rustchat_client_core::{Connection, LocalId, Recipient, Via};

/// Runs the command in `text`. If it fails, the text stays in the input and the error is shown.
pub(super) fn run(model: &mut Model, text: &str, effects: &mut Vec<Effect>) {
    let (word, rest) = words(&text[1..]);
    let Some(command) = find(word) else {
        model.show_error(format!(
            "No command /{word}. F1 lists them; to send this as text, start with //"
        ));
        return;
    };
    // Clear the input first: the command may open another conversation, which has its own input.
    let before = model.chats.open_key();
    let written = model.editor_mut().take();
    model.flash = None;
    let done = command.arguments(rest).and_then(|arguments| {
        guards::confirm(model, text, command, &arguments)?;
        execute(model, command.call(&arguments)?, effects)
    });
    if let Err(why) = done {
        model.chats.return_to(before);
        model.editor_mut().set(&written);
        model.show_error(why);
    }
}

fn execute(model: &mut Model, call: Call<'_>, effects: &mut Vec<Effect>) -> Outcome {
    match call {
        Call::Msg { name, text } => msg(model, name, text, effects)?,
        Call::Group { names } => group(model, names, "", effects)?,
        Call::Switch { name } => switch(model, name, effects)?,
        Call::Unread => urgent::open_next(model),
        Call::Older => navigation::scroll_page_up(model),
        Call::MarkUnread { count } => attention::mark_unread(model, count)?,
        Call::Read { all, name } => attention::read(model, all, name, effects)?,
        Call::Close { name } => rooms::close(model, name, effects)?,
        Call::Clear => clear(model, effects),
        Call::Mentions => super::catch_up::open_list(model, Collection::Mentions, effects),
        Call::Dismiss { number } => seen_mentions::dismiss(model, targets::number(number)?)?,
        Call::Thread { number, text } => intent::thread(model, number, text, effects)?,
        Call::Follow { number } => threads::follow(model, number, true, effects)?,
        Call::Unfollow { number } => threads::follow(model, number, false, effects)?,
        Call::Pin { number } => catch_up::pin(model, number, effects)?,
        Call::Unpin { number } => catch_up::unpin(model, number, effects)?,
        Call::Pins => catch_up::pins(model, effects)?,
        Call::MentionAll { switch } => rooms::switch(model, Switch::MentionAll, switch, effects)?,
        Call::Me { text } => intent::me(model, text, effects)?,
        Call::Urgent { text } => urgent::send(model, text, effects)?,
        Call::Ack { code } => responses::acknowledge(model, code, effects)?,
        Call::Take => responses::take(model, effects)?,
        Call::OffDuty { until } => people::go_off_duty(model, until, effects)?,
        Call::Team { team, names } => teams::command(model, team, names, effects)?,
        Call::EndUrgent => urgent::call_off(model, effects)?,
        Call::Push { test } => urgent::push(model, test, effects)?,
        Call::People { search } => people::people(model, search),
        Call::Whois { name } => people::whois(model, name, effects)?,
        Call::Name { text } => people::name(model, text, effects)?,
        Call::Away { text } => people::away(model, text, effects)?,
        Call::Join { room } => rooms::join(model, room, effects)?,
        Call::Leave { room, reason } => rooms::leave(model, room, reason, effects)?,
        Call::Rooms { search } => list::open_rooms(model, search, effects),
        Call::Create { room, kind, topic } => {
            rooms::create(model, &[room, kind, topic].join(" "), effects)?
        }
        Call::Who { room } => rooms::who(model, room, effects)?,
        Call::Notify { room, level } => rooms::notify(model, room, level, effects)?,
        Call::Mute { room, time } => attention::mute(model, room, time, effects)?,
        Call::Topic { room, text } => rooms::topic(model, room, text, effects)?,
        Call::Invite { names, room } => rooms::invite(model, names, room, effects)?,
        Call::Kick { room, name, reason } => rooms::kick(model, room, name, reason, effects)?,
        Call::Ban { room, name } => rooms::ban(model, room, name, effects)?,
        Call::Unban { room, name } => rooms::unban(model, room, name, effects)?,
        Call::Role { room, name, role } => rooms::role(model, room, name, role, effects)?,
        Call::Search { words } => search::run(model, words, effects)?,
        Call::Export { file } => search::export(model, file, effects)?,
        Call::Upload { text } => uploads::command(model, text, effects)?,
        Call::View { number } => viewer::command(model, number)?,
        Call::Save { number, path } => downloads::command(model, number, path, effects)?,
        Call::Queue { action, number } => queue::queue(model, action, number, effects)?,
        Call::Reply { number, text } => intent::reply(model, number, text, effects)?,
        Call::Edit { number } => edit(model, number, effects)?,
        Call::Delete { topic, number } => intent::delete(model, topic, number, effects)?,
        Call::React { number, emoji } => intent::react(model, number, emoji, effects)?,
        Call::Retry => retry(model, effects)?,
        Call::Discard { all } => discard(model, all, effects),
        Call::Presence { switch, whose } => presence::command(model, switch, whose, effects)?,
        Call::Copy { number } => text::copy(model, number, effects)?,
        Call::Link { number } => text::link(model, number, effects)?,
        Call::Url { number } => text::url(model, number, effects)?,
        Call::Open { file, number } => text::open(model, file, number, effects)?,
        Call::Inspect { number } => text::inspect(model, number, effects)?,
        Call::Go { position } => text::go(model, position, effects)?,
        Call::Editor { text } => text::editor(model, text, effects),
        Call::Bare => navigation::toggle_bare(model),
        Call::Raw => text::raw(model),
        Call::Emoji => text::emoji(model),
        Call::Devices => security::devices(model, effects),
        Call::Factor => security::factor(model, effects)?,
        Call::Status => answer(model, sentence(model)),
        Call::Reconnect => effects.push(Effect::Reconnect),
        Call::Star { name } => preferences::favourite(model, name, None)?,
        Call::Favourite { name } => preferences::favourite(model, name, Some(true))?,
        Call::Unfavourite { name } => preferences::favourite(model, name, Some(false))?,
        Call::Members => navigation::toggle_members(model),
        Call::Theme { name } => preferences::theme(model, name, effects),
        Call::Mouse { switch } => preferences::mouse(model, switch, effects),
        Call::Reload => effects.push(Effect::Display(DisplayChange::Reload)),
        Call::Help { subject } => show_help(model, subject),
        Call::Quit => effects.push(Effect::Quit),
    }
    Ok(())
}

fn msg(model: &mut Model, name: &str, text: &str, effects: &mut Vec<Effect>) -> Outcome {
    if name.contains(',') {
        return group(model, name, text, effects);
    }
    let (name, text) = recipient::split(model, name, text)?;
    let is_room = name.starts_with('#');
    let name = name.trim_start_matches('@');
    if name.is_empty() {
        return Err("/msg NAME [TEXT]: the name is missing".to_owned());
    }
    let name = if is_room {
        RoomName::fold(name).map(|name| name.to_string())
    } else {
        FullName::fold(name).map(|name| name.to_string())
    };
    let name = name.map_err(|error| error.to_string())?;
    let texts = sending::parts(model, text)?;
    let away = matches!(model.network.connection, Connection::Away { .. });
    if model.network.outage == Some(Outage::Silence) && !away && !texts.is_empty() {
        model.show_info(format!("Offline: your message to {name} is sent when a server answers"));
    }
    // Open the conversation even if the user is unknown: what is typed next belongs there.
    let key = model.chat_named(&name);
    open(model, key);
    if is_room {
        join(model, &name, effects);
    }
    model.overlays.close(Layer::Confirmation);
    // By name: the conversation's title is old if a rename was missed while offline.
    if !texts.is_empty()
        && let Some(chat) = model.chats.by_key_mut(key)
    {
        chat.viewport.scroll = Scroll::Bottom;
        let bodies = texts.into_iter().map(Body::text).collect();
        effects.push(Effect::Write { chat: key, to: Recipient::Named(name), bodies });
    }
    Ok(())
}

fn group(model: &mut Model, list: &str, text: &str, effects: &mut Vec<Effect>) -> Outcome {
    if list.ends_with(',') {
        return Err("Write the names without spaces, as in /msg ann,ben hello".to_owned());
    }
    let names: Result<_, _> = names(list).map(|name| named::user_name("/group", name)).collect();
    groups::open(model, names?, text, effects)
}

/// A whole name wins, then a number of the list, then the best match of a part. Any other room
/// opens without being joined.
fn switch(model: &mut Model, name: &str, effects: &mut Vec<Effect>) -> Outcome {
    if name.is_empty() {
        switcher::open(model, "");
        return Ok(());
    }
    let user = name.trim_start_matches('@').to_lowercase();
    let key = match named::exact(model, name)? {
        Some(chat) => chat.key,
        None if model.user_named(&user).is_some() => model.chat_named(&user),
        None => {
            let numbered = name.parse().ok().and_then(|number| model.chats.nth(number));
            let found = numbered.map(|chat| chat.key).or_else(|| switcher::best(model, name));
            if found.is_none() && name.starts_with('#') {
                return previews::open_named(model, name, None, effects);
            }
            found.ok_or(format!("No conversation {name:?}. /msg NAME starts one"))?
        }
    };
    open(model, key);
    Ok(())
}

fn clear(model: &mut Model, effects: &mut Vec<Effect>) {
    if let Some(chat) = model.chats.current_mut() {
        chat.notices.clear();
    }
    model.show_info("Cleared the program's own lines. Messages stay; /delete removes one");
    effects.push(Effect::Redraw);
}

fn retry(model: &mut Model, effects: &mut Vec<Effect>) -> Outcome {
    let failed = pending(model, true);
    // Each overdue message needs a decision of its own.
    let mut own = model.chats.current().into_iter().flat_map(|chat| chat.own.pending.values());
    if failed.len() > 1 && own.any(|pending| pending.is_overdue) {
        return queue::queue(model, "", "", effects);
    }
    let has_files = tray::retry(model, effects);
    if !failed.is_empty() {
        effects.push(unsent::retry(failed));
    } else if !has_files {
        model.show_info("No failed messages here");
    }
    Ok(())
}

fn discard(model: &mut Model, all: &str, effects: &mut Vec<Effect>) {
    let failed = pending(model, true);
    let mut waiting = pending(model, false);
    let ids = match all {
        "" if !failed.is_empty() => failed,
        "" => waiting.pop().into_iter().collect(),
        _ => failed.into_iter().chain(waiting).collect(),
    };
    if tray::discard(model, !all.is_empty(), effects) && (all.is_empty() || ids.is_empty()) {
        return;
    }
    if ids.is_empty() {
        model.show_info("No unsent messages here");
    } else {
        effects.push(unsent::discard(ids));
    }
}

/// Runs `/edit`. Without an argument, the last unsent message takes precedence over sent ones.
fn edit(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> Outcome {
    let last = pending(model, false).pop().or_else(|| pending(model, true).pop());
    match last {
        Some(id) if number.is_empty() => edit_unsent(model, id, effects),
        _ => super::intent::edit(model, targets::find(model, number, Usual::Own)?, effects),
    }
}

/// Own messages of the open conversation that failed, or those that still wait on this machine.
fn pending(model: &Model, failed: bool) -> Vec<LocalId> {
    let all = model.chats.current().into_iter().flat_map(|chat| &chat.own.pending);
    let matching = all.filter(|(_, p)| p.refused.is_some() == failed && !p.accepted);
    matching.map(|(id, _)| *id).collect()
}

/// Describes the connection in one sentence.
fn sentence(model: &Model) -> String {
    let server = match &model.network.connection {
        Connection::Ready { server, node_id, cluster, via: Some(via), .. } => {
            let Via { cluster: by, node_id: at } = via;
            format!("connected to n{node_id} of {cluster} via {by} n{at} at {server}")
        }
        Connection::Ready { server, node_id, .. } => {
            format!("connected to n{node_id} at {server}")
        }
        _ => status::connection(model).0,
    };
    let mut parts = vec![server];
    if !model.ready() && !model.network.last_failure.is_empty() {
        parts.push(format!("last attempt: {}", model.network.last_failure));
    }
    if let Some(state) = model.network.cluster {
        parts.push(match state.leader {
            Some(node_id) => format!("n{node_id} leads in term {}", state.term),
            None => "no leader is known".to_owned(),
        });
        parts.push(format!("{} of {} servers are up", state.live, state.voters));
    }
    if !model.network.cluster_name.is_empty() {
        parts.push(format!("cluster {}", model.network.cluster_name));
    }
    let UnsentCounts { waiting, failed } = model.chats.unsent();
    parts.push(format!("{waiting} queued, {failed} failed, {} unread", model.chats.unread()));
    let waits = model.chats.iter().filter(|chat| chat.unsent().waiting > 0);
    let waits: Vec<_> =
        waits.map(|chat| format!("{} for {}", chat.unsent().waiting, chat.title)).collect();
    if !waits.is_empty() {
        parts.push(format!("waiting: {}", waits.join(", ")));
    }
    parts.join(" · ")
}

fn show_help(model: &mut Model, subject: &str) {
    match find(subject.trim_start_matches('/')) {
        Some(command) => help::open(model, &format!("/{}", command.name)),
        None => help::open(model, subject),
    }
}
