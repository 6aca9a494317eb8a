//! Runs slash commands. A command that fails leaves its text in the input.

mod attention;
mod catch_up;
mod intent;
mod new_room;
mod people;
pub(super) mod preferences;
mod rooms;
mod text;

use super::intent::edit_unsent;
use super::navigation::{self, open};
use super::rooms::join;
use super::{downloads, presence, queue, search, sending, switcher, tray, uploads, viewer};
use crate::chat::effect::Effect;
use crate::chat::model::commands::{Verb, find, names, words};
use crate::chat::model::network::Outage;
use crate::chat::model::notices::answer;
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::{Chat, Model, Scroll, UnsentCounts};
use crate::chat::view::status;
use rustchat_chat::message::Body;
use rustchat_chat::name::{FullName, RoomName};
use rustchat_client::{Connection, LocalId, Recipient, Via};

/// Runs a command with the text after it. An error says what to do.
type Run = fn(&mut Model, &str, &mut Vec<Effect>) -> Result<(), String>;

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
    let before = model.open;
    let written = model.editor_mut().take();
    model.flash = None;
    if let Err(why) = handler(command.verb)(model, rest, effects) {
        model.open = before;
        model.editor_mut().set(&written);
        model.show_error(why);
    }
}

fn handler(verb: Verb) -> Run {
    match verb {
        Verb::Msg => msg,
        Verb::Switch => switch,
        Verb::Unread => unread,
        Verb::Older => older,
        Verb::MarkUnread => attention::mark_unread,
        Verb::Read => attention::read,
        Verb::Close => attention::close,
        Verb::Mentions => catch_up::mentions,
        Verb::Thread => catch_up::thread,
        Verb::Pin => catch_up::pin,
        Verb::Unpin => catch_up::unpin,
        Verb::Pins => catch_up::pins,
        Verb::MentionAll => catch_up::mention_all,
        Verb::Me => intent::me,
        Verb::People => people::people,
        Verb::Whois => people::whois,
        Verb::Name => people::name,
        Verb::Away => people::away,
        Verb::Join => rooms::join,
        Verb::Leave => rooms::leave,
        Verb::Rooms => rooms::list,
        Verb::Create => rooms::create,
        Verb::Who => rooms::who,
        Verb::Notify => rooms::notify,
        Verb::Mute => attention::mute,
        Verb::Topic => rooms::topic,
        Verb::Invite => rooms::invite,
        Verb::Kick => rooms::kick,
        Verb::Ban => rooms::ban,
        Verb::Unban => rooms::unban,
        Verb::Role => rooms::role,
        Verb::Search => search::run,
        Verb::Export => search::export,
        Verb::Upload => uploads::command,
        Verb::View => viewer::command,
        Verb::Save => downloads::command,
        Verb::Queue => queue::queue,
        Verb::Reply => intent::reply,
        Verb::Edit => edit,
        Verb::Delete => intent::delete,
        Verb::React => intent::react,
        Verb::Retry => retry,
        Verb::Discard => discard,
        Verb::Presence => presence::command,
        Verb::Copy => text::copy,
        Verb::Url => text::url,
        Verb::Open => text::open,
        Verb::Inspect => text::inspect,
        Verb::Go => text::go,
        Verb::Editor => text::editor,
        Verb::Bare => text::bare,
        Verb::Raw => text::raw,
        Verb::Emoji => text::emoji,
        Verb::Status => show_status,
        Verb::Reconnect => reconnect,
        Verb::Star => preferences::star,
        Verb::Members => preferences::members,
        Verb::Theme => preferences::theme,
        Verb::Mouse => preferences::mouse,
        Verb::Reload => preferences::reload,
        Verb::Help => help,
        Verb::Quit => quit,
    }
}

fn msg(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let (name, text) = words(rest);
    if name.contains(',') {
        let all: Vec<_> = names(name).collect();
        return Err(format!(
            "/msg takes one name. For a group: /create #NAME private, then /invite {}",
            all.join(" ")
        ));
    }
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
        && let Some(chat) = model.chat_mut(key)
    {
        chat.scroll = Scroll::Bottom;
        let bodies = texts.into_iter().map(Body::text).collect();
        effects.push(Effect::Write { chat: key, to: Recipient::Named(name), bodies });
    }
    Ok(())
}

fn switch(model: &mut Model, rest: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    if rest.is_empty() {
        switcher::open(model);
        return Ok(());
    }
    let name = rest.trim_start_matches(['#', '@']).to_lowercase();
    let plain = |chat: &Chat| chat.title.trim_start_matches('#').to_lowercase();
    let number = rest.parse().ok();
    let chats = || model.chats.iter().filter(|chat| switcher::has_sign(&chat.title, rest));
    let mut same = chats().filter(|chat| plain(chat) == name);
    let exact = same.next();
    let is_room = |chat: &Chat| chat.title.starts_with('#');
    if exact.is_some_and(|first| same.any(|other| is_room(other) != is_room(first))) {
        return Err(format!("A room and a user have this name: /switch #{name} or @{name}"));
    }
    let found = number
        .and_then(|number| model.nth(number))
        .or(exact)
        .or_else(|| chats().find(|c| plain(c).starts_with(&name)))
        .or_else(|| chats().find(|c| plain(c).contains(&name)));
    match found.map(|chat| chat.key) {
        Some(key) if !name.is_empty() => {
            open(model, key);
            Ok(())
        }
        _ => Err(format!("No conversation {rest:?}. /msg NAME starts one")),
    }
}

fn unread(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    navigation::next_unread(model);
    Ok(())
}

fn older(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    navigation::scroll_page_up(model);
    Ok(())
}

fn retry(model: &mut Model, _: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let failed = pending(model, true);
    let has_files = tray::retry(model, effects);
    if !failed.is_empty() {
        effects.push(Effect::Retry(failed));
    } else if !has_files {
        model.show_info("No failed messages here");
    }
    Ok(())
}

fn discard(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let failed = pending(model, true);
    let mut waiting = pending(model, false);
    let ids = match rest {
        "all" => failed.into_iter().chain(waiting).collect(),
        "" if !failed.is_empty() => failed,
        "" => waiting.pop().into_iter().collect(),
        _ => return Err("/discard [all]: the only argument is \"all\"".to_owned()),
    };
    if tray::discard(model, !rest.is_empty(), effects) && (rest.is_empty() || ids.is_empty()) {
        return Ok(());
    }
    if ids.is_empty() {
        model.show_info("No unsent messages here");
    } else {
        effects.push(Effect::Withdraw { ids, edit: None });
    }
    Ok(())
}

/// Runs `/edit`. Without an argument, the last unsent message takes precedence over sent ones.
fn edit(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let last = pending(model, false).pop().or_else(|| pending(model, true).pop());
    match last {
        Some(id) if rest.is_empty() => edit_unsent(model, id, effects),
        _ => intent::edit(model, rest, effects),
    }
}

/// Own messages of the open conversation that failed, or those that still wait on this machine.
fn pending(model: &Model, failed: bool) -> Vec<LocalId> {
    let all = model.current().into_iter().flat_map(|chat| &chat.pending);
    let matching = all.filter(|(_, p)| p.refused.is_some() == failed && !p.accepted);
    matching.map(|(id, _)| *id).collect()
}

fn show_status(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    answer(model, sentence(model));
    Ok(())
}

/// Describes the connection in one sentence.
fn sentence(model: &Model) -> String {
    let server = match &model.network.connection {
        Connection::Ready { server, seat: node_id, cluster, via: Some(via), .. } => {
            let Via { cluster: by, seat: at } = via;
            format!("connected to n{node_id} of {cluster} via {by} n{at} at {server}")
        }
        Connection::Ready { server, seat: node_id, .. } => {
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
    let UnsentCounts { waiting, failed } = model.unsent();
    parts.push(format!("{waiting} queued, {failed} failed, {} unread", model.unread()));
    let waits = model.chats.iter().filter(|chat| chat.unsent().waiting > 0);
    let waits: Vec<_> =
        waits.map(|chat| format!("{} for {}", chat.unsent().waiting, chat.title)).collect();
    if !waits.is_empty() {
        parts.push(format!("waiting: {}", waits.join(", ")));
    }
    parts.join(" · ")
}

fn reconnect(_: &mut Model, _: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    effects.push(Effect::Reconnect);
    Ok(())
}

fn help(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    model.overlays.open(Overlay::Help { first_line: 0 });
    Ok(())
}

fn quit(_: &mut Model, _: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    effects.push(Effect::Quit);
    Ok(())
}
