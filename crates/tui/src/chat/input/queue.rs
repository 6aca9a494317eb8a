//! The command `/queue`: lists the uncommitted own messages of all conversations, and sends, edits
//! or withdraws them.

use super::{Outcome, intent, navigation, unsent};
use crate::chat::effect::Effect;
use crate::chat::model::list::{Entry, List, ListKind, QueuedMessage};
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::{Chat, Model, Pending};
use crate::editor::Edit;
use crate::keymap::Action;

/// Lists the waiting messages. With `send N`, `edit N` or `drop N`, acts on one of them.
pub(super) fn queue(
    model: &mut Model,
    action: &str,
    number: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let all = waiting(model);
    if all.is_empty() {
        let text = match model.chats.iter().find(|chat| !chat.draft.tray.uploads.is_empty()) {
            Some(chat) => format!("A file for {} is not read yet. It is shown there", chat.title),
            None => "No queued messages: the servers have everything that you wrote".to_owned(),
        };
        model.show_info(text);
        return Ok(());
    }
    if action.is_empty() && number.is_empty() {
        let entries = all.iter().filter_map(|id| entry(model, *id)).collect();
        let title = "your queued messages".to_owned();
        model.input.queue_listed.clone_from(&all);
        let kind = ListKind::Waiting(all);
        model
            .overlays
            .open(Overlay::List(List { entries: Some(entries), ..List::new(kind, title) }));
        return Ok(());
    }
    let usage = "/queue, /queue send NUMBER, /queue edit NUMBER or /queue drop NUMBER";
    let number: usize = number.parse().map_err(|_| usage)?;
    let listed = if model.input.queue_listed.is_empty() { &all } else { &model.input.queue_listed };
    let chosen = number.checked_sub(1).and_then(|at| listed.get(at)).copied();
    let chosen = chosen.ok_or_else(|| {
        format!("No message {number}: the list had {}. /queue lists them again", listed.len())
    })?;
    if !all.contains(&chosen) {
        return Err(format!("Message {number} no longer waits. /queue lists those that do"));
    }
    match action {
        "send" => send(model, chosen, effects),
        "edit" => withdraw(model, chosen, true, effects),
        "drop" => withdraw(model, chosen, false, effects),
        _ => return Err(usage.to_owned()),
    }
    Ok(())
}

/// Handles a key in the list. Returns false if the key is not for a waiting message.
pub(super) fn press(model: &mut Model, action: Action, effects: &mut Vec<Effect>) -> bool {
    let Some(list @ List { kind: ListKind::Waiting(all), .. }) = model.overlays.list() else {
        return false;
    };
    let act: fn(&mut Model, QueuedMessage, &mut Vec<Effect>) = match action {
        Action::Complete => send,
        Action::Send => |model, chosen, effects| withdraw(model, chosen, true, effects),
        Action::Edit(Edit::DeleteForward) | Action::DeleteOrQuit => {
            |model, chosen, effects| withdraw(model, chosen, false, effects)
        }
        _ => return false,
    };
    if let Some(chosen) = list.chosen().and_then(|at| all.get(at)).copied() {
        act(model, chosen, effects);
        model.overlays.close(Layer::FullScreen);
    }
    true
}

/// Sends a message that is overdue or was rejected.
fn send(model: &mut Model, QueuedMessage { chat, id }: QueuedMessage, effects: &mut Vec<Effect>) {
    let pending = model.chats.by_key(chat).and_then(|chat| chat.own.pending.get(&id));
    if pending.is_some_and(|pending| pending.refused.is_some()) {
        model.flash = None;
        effects.push(unsent::retry(vec![id]));
    } else {
        model.show_info("That message is sent as soon as a server accepts it");
    }
}

/// Withdraws a message. Its text goes into the input if the user wants to change it.
fn withdraw(
    model: &mut Model,
    QueuedMessage { chat, id }: QueuedMessage,
    edits: bool,
    effects: &mut Vec<Effect>,
) {
    if !edits {
        return effects.push(unsent::discard(vec![id]));
    }
    navigation::open(model, chat);
    if let Err(why) = intent::edit_unsent(model, id, effects) {
        model.show_info(why);
    }
}

/// All queued messages, in the order in which they were written.
fn waiting(model: &Model) -> Vec<QueuedMessage> {
    let ids = |chat: &Chat| {
        let waits = chat.own.pending.iter().filter(|(_, pending)| !pending.accepted);
        waits.map(|(id, _)| QueuedMessage { chat: chat.key, id: *id }).collect::<Vec<_>>()
    };
    let mut all: Vec<_> = model.chats.iter().flat_map(ids).collect();
    all.sort_by_key(|message| message.id);
    all
}

fn entry(model: &Model, QueuedMessage { chat: key, id }: QueuedMessage) -> Option<Entry> {
    let chat = model.chats.by_key(key)?;
    let pending = chat.own.pending.get(&id)?;
    let written = written(model, pending.at_ms);
    let text = pending.text.split_whitespace().take(100).collect::<Vec<_>>().join(" ");
    let detail = format!("written {written} · {} · {text}", state(pending));
    Some(Entry { name: chat.title.clone(), detail, user: None })
}

/// The state of a waiting message in words.
fn state(pending: &Pending) -> String {
    match (&pending.refused, pending.sent) {
        _ if pending.is_overdue => "send it?".to_owned(),
        (Some(why), _) => format!("refused: {why}"),
        (None, true) => "on its way".to_owned(),
        (None, false) => "waits here".to_owned(),
    }
}

/// The time of the day, and the date if it was not today.
fn written(model: &Model, at_ms: u64) -> String {
    let at = model.local(at_ms);
    let now = model.local(model.now_ms);
    let time = model.settings.clock.text(&at);
    if at.date() == now.date() { time } else { format!("{} {time}", at.strftime("%a %-d %b")) }
}
