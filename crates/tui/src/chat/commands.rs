//! Slash commands. One table serves to find, complete and explain them. A command that fails leaves
//! its text in the input.

use super::completion::Arg;
use super::events::notice;
use super::keys::{self, open};
use super::model::{Chat, Model, Scroll};
use super::rooms::join;
use super::update::Effect;
use super::{attention, intent_commands as intent, preferences, presence, queue, search};
use super::{room_commands as rooms, text_commands as text};
use super::{status, switcher};
use rustchat_chat::message::Body;
use rustchat_chat::name::{FullName, RoomName};
use rustchat_client::{Connection, LocalId, Recipient, Via};

/// Runs a command with the text after it. An error says what to do.
type Run = fn(&mut Model, &str, &mut Vec<Effect>) -> Result<(), String>;

pub(super) struct Command {
    /// Without the slash.
    pub name: &'static str,
    /// The arguments, as the help shows them.
    pub usage: &'static str,
    /// The kinds of the first arguments, for completion.
    pub args: &'static [Arg],
    pub help: &'static str,
    run: Run,
}

const fn command(
    name: &'static str,
    usage: &'static str,
    args: &'static [Arg],
    help: &'static str,
    run: Run,
) -> Command {
    Command { name, usage, args, help, run }
}

/// All commands, in the order of the help.
pub(super) const COMMANDS: &[Command] = &[
    command("msg", "NAME [TEXT]", &[Arg::Name], "write to somebody, or to a #ROOM", msg),
    command("switch", "[NAME|NUMBER]", &[Arg::Name], "open a conversation", switch),
    command("unread", "", &[], "next unread conversation", unread),
    command("older", "", &[], "earlier messages", older),
    command(
        "markunread",
        "[COUNT]",
        &[],
        "count the last messages as unread again, on this machine",
        attention::mark_unread,
    ),
    command("join", "#ROOM", &[Arg::Room], "join a room, or accept an invitation", rooms::join),
    command("leave", "", &[], "leave this room, or decline the invitation", rooms::leave),
    command("rooms", "[SEARCH]", &[Arg::Room], "list rooms, to join them", rooms::list),
    command(
        "create",
        "#ROOM [private|public] [TOPIC]",
        &[Arg::Room, Arg::Word(&["private", "public"])],
        "make a room; private: by invitation only",
        rooms::create,
    ),
    command("who", "", &[], "list the members, to write to them", rooms::who),
    command(
        "notify",
        "all|mentions|none",
        &[Arg::Word(&["all", "mentions", "none"])],
        "choose which messages here notify you",
        rooms::notify,
    ),
    command("mute", "[TIME|off]", &[], "no notifications for 1h, or 30m, 2d …", attention::mute),
    command("topic", "[TEXT]", &[], "edit the topic of this room; -: none", rooms::topic),
    command("invite", "NAME", &[Arg::Name], "invite somebody, or all: *@CLUSTER", rooms::invite),
    command("kick", "NAME", &[Arg::Member], "remove somebody from this room", rooms::kick),
    command("ban", "NAME", &[Arg::Name], "remove somebody, and keep them out", rooms::ban),
    command("unban", "NAME", &[Arg::Name], "lift a ban", rooms::unban),
    command(
        "role",
        "NAME owner|moderator|member",
        &[Arg::Member, Arg::Word(&["owner", "moderator", "member"])],
        "change what a member may do",
        rooms::role,
    ),
    command("search", "[WORDS]", &[], "find messages, also from:bob in:#ops after:2h", search::run),
    command("export", "FILE", &[], "write this conversation to a new file", search::export),
    command("queue", "[edit|drop NUMBER]", &[], "list your queued messages", queue::queue),
    command("reply", "[N] [TEXT]", &[], "answer the last message, or the N-th last", intent::reply),
    command("edit", "[N]", &[], "edit your last message, or the N-th last", edit),
    command(
        "delete",
        "[topic] [N]",
        &[],
        "delete your last message, or the N-th last",
        intent::delete,
    ),
    command("react", "[N] [EMOJI]", &[], "react to the last message, such as :+1:", intent::react),
    command("retry", "", &[], "send failed messages again", retry),
    command(
        "discard",
        "[all]",
        &[Arg::Word(&["all"])],
        "remove failed messages, or the last waiting one (all: every one)",
        discard,
    ),
    command(
        "presence",
        "on|off [me|others]",
        &[Arg::Word(&["on", "off"]), Arg::Word(&["me", "others"])],
        "show or share who is online or writing",
        presence::command,
    ),
    command("copy", "[N]", &[], "copy the last message, or the N-th last", text::copy),
    command("url", "[N]", &[], "copy the last link, or the N-th last", text::url),
    command("open", "[N]", &[], "open that link in the browser", text::open),
    command("inspect", "[N]", &[], "details of the last message, or the N-th last", text::inspect),
    command("go", "[NAME/]NUMBER", &[], "go to a message, such as #ops/812", text::go),
    command("editor", "[TEXT]", &[], "write in your editor (VISUAL or EDITOR)", text::editor),
    command("bare", "", &[], "toggle: only messages, to select with the mouse", text::bare),
    command("raw", "", &[], "toggle: messages as written, or as Markdown", text::raw),
    command("emoji", "", &[], "toggle: emoji as names, or as pictures", text::emoji),
    command("status", "", &[], "connection status", show_status),
    command("nodes", "", &[], "same as /status", show_status),
    command("reconnect", "", &[], "look for another server", reconnect),
    command(
        "theme",
        "NAME",
        &[Arg::Word(&["auto", "dark", "light", "mono", "plain"])],
        "change the colours",
        preferences::theme,
    ),
    command("mouse", "[on|off]", &[Arg::Word(&["on", "off"])], "use the mouse", preferences::mouse),
    command("reload", "", &[], "reload your settings", preferences::reload),
    command("help", "", &[], "keys and commands", help),
    command("quit", "", &[], "quit; unsent messages go out next time", quit),
];

/// Whether the text begins with a command that exists.
#[must_use]
pub(super) fn is_known(text: &str) -> bool {
    let word = text.strip_prefix('/').and_then(|text| text.split(char::is_whitespace).next());
    word.is_some_and(|word| COMMANDS.iter().any(|command| command.name.eq_ignore_ascii_case(word)))
}

/// Runs the command in `text`. If it fails, the text stays in the input and the error is shown.
pub(super) fn run(model: &mut Model, text: &str, effects: &mut Vec<Effect>) {
    let (word, rest) = words(&text[1..]);
    let name = word.to_ascii_lowercase();
    let Some(command) = COMMANDS.iter().find(|command| command.name == name) else {
        model.show_error(format!(
            "No command /{word}. F1 lists them; to send this as text, start with //"
        ));
        return;
    };
    // Clear the input first: the command may open another conversation, which has its own input.
    let before = model.open;
    let written = model.editor_mut().0.take();
    model.flash = None;
    if let Err(why) = (command.run)(model, rest, effects) {
        model.open = before;
        model.editor_mut().0.set(&written);
        model.show_error(why);
    }
}

/// The first word, and what follows it.
pub(super) fn words(text: &str) -> (&str, &str) {
    let (first, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (first, rest.trim())
}

fn msg(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let (name, text) = words(rest);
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
    let texts = keys::parts(model, text)?;
    let away = matches!(model.connection, Connection::Away { .. });
    if model.outage == Some(status::Outage::Silence) && !away && !texts.is_empty() {
        model.show_info(format!("Offline: your message to {name} is sent when a server answers"));
    }
    // Open the conversation even if the user is unknown: what is typed next belongs there.
    let key = model.chat_named(&name);
    open(model, key);
    if is_room {
        join(model, &name, effects);
    }
    model.confirmation = None;
    // By name: the conversation's title is old if a rename was missed while offline.
    if let Some(chat) = model.chat_mut(key).filter(|_| !texts.is_empty()) {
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
    let wanted = rest.trim_start_matches(['#', '@']).to_lowercase();
    let plain = |chat: &Chat| chat.title.trim_start_matches('#').to_lowercase();
    let number = rest.parse().ok().filter(|n: &u32| *n > 0);
    let chats = || model.chats.iter().filter(|chat| switcher::has_sign(&chat.title, rest));
    let mut same = chats().filter(|chat| plain(chat) == wanted);
    let exact = same.next();
    let is_room = |chat: &Chat| chat.title.starts_with('#');
    if exact.is_some_and(|first| same.any(|other| is_room(other) != is_room(first))) {
        return Err(format!("A room and a user have this name: /switch #{wanted} or @{wanted}"));
    }
    let found = number
        .and_then(|number| chats().find(|chat| chat.number == number))
        .or(exact)
        .or_else(|| chats().find(|c| plain(c).starts_with(&wanted)))
        .or_else(|| chats().find(|c| plain(c).contains(&wanted)));
    match found.map(|chat| chat.key).filter(|_| !wanted.is_empty()) {
        Some(key) => {
            open(model, key);
            Ok(())
        }
        None => Err(format!("No conversation {rest:?}. /msg NAME starts one")),
    }
}

fn unread(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    keys::next_unread(model);
    Ok(())
}

fn older(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    keys::scroll_page_up(model);
    Ok(())
}

fn retry(model: &mut Model, _: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let failed = pending(model, true);
    if failed.is_empty() {
        model.show_info("No failed messages here");
    } else {
        effects.push(Effect::Retry(failed));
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
    withdraw(model, ids, false, effects);
    Ok(())
}

/// Runs `/edit`. Without an argument, the last unsent message takes precedence over sent ones.
fn edit(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let last = pending(model, false).pop().or_else(|| pending(model, true).pop());
    match last.filter(|_| rest.is_empty()) {
        Some(id) => withdraw(model, vec![id], true, effects),
        None => intent::edit(model, rest, effects)?,
    }
    Ok(())
}

fn withdraw(model: &mut Model, ids: Vec<LocalId>, edit: bool, effects: &mut Vec<Effect>) {
    if ids.is_empty() {
        model.show_info("No unsent messages here");
    } else {
        effects.push(Effect::Withdraw { ids, edit: model.open.filter(|_| edit) });
    }
}

/// Own messages of the open conversation that failed, or those that still wait on this machine.
fn pending(model: &Model, failed: bool) -> Vec<LocalId> {
    let all = model.current().into_iter().flat_map(|chat| &chat.pending);
    let wanted = all.filter(|(_, p)| p.refused.is_some() == failed && !p.accepted);
    wanted.map(|(id, _)| *id).collect()
}

fn show_status(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    let text = sentence(model);
    let now_ms = model.now_ms;
    match model.current_mut() {
        Some(chat) => {
            notice(chat, now_ms, &text, false);
            // Scroll down to the answer.
            chat.scroll = Scroll::Bottom;
        }
        None => model.show_info(text),
    }
    Ok(())
}

/// Describes the connection in one sentence.
fn sentence(model: &Model) -> String {
    let server = match &model.connection {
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
    if !model.ready() && !model.why.is_empty() {
        parts.push(format!("last attempt: {}", model.why));
    }
    if let Some(state) = model.cluster {
        parts.push(match state.leader {
            Some(node_id) => format!("n{node_id} leads in term {}", state.term),
            None => "no leader is known".to_owned(),
        });
        parts.push(format!("{} of {} servers are up", state.live, state.voters));
    }
    if !model.cluster_name.is_empty() {
        parts.push(format!("cluster {}", model.cluster_name));
    }
    let (waiting, failed) = model.waiting();
    parts.push(format!("{waiting} queued, {failed} failed, {} unread", model.unread()));
    let waits = model.chats.iter().filter(|chat| chat.waiting().0 > 0);
    let waits: Vec<_> =
        waits.map(|chat| format!("{} for {}", chat.waiting().0, chat.title)).collect();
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
    model.help = Some(0);
    Ok(())
}

fn quit(_: &mut Model, _: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    effects.push(Effect::Quit);
    Ok(())
}
