//! The actions on a selected message. A row of the table gives one its letter and its help.

use super::{
    Outcome, attributes, catch_up, downloads, inspect, intent, message_links, selection, unsent,
    viewer,
};
use crate::chat::effect::{Destination, DisplayChange, Effect};
use crate::chat::effects::requests::OpenLink;
use crate::chat::model::conversation::bundles;
use crate::chat::model::filter::Filter;
use crate::chat::model::overlay::{Confirmation, Help, Overlay};
use crate::chat::model::selection::end_selection;
use crate::chat::model::{At, Chat, Model};
use crate::chat::text::{clipboard, links};
use crate::chat::view;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_chat::text::printable;

type Handler = fn(&mut Model, At, &mut Vec<Effect>) -> Outcome;

pub(super) struct MessageAction {
    key: char,
    help: &'static str,
    needs_file: bool,
    pub run: Handler,
}

const fn action(key: char, help: &'static str, run: Handler) -> MessageAction {
    MessageAction { key, help, needs_file: false, run }
}

impl MessageAction {
    /// On a message without a file, the letter is text.
    const fn for_files(self) -> Self {
        Self { needs_file: true, ..self }
    }
}

/// In the order of the help.
const ACTIONS: &[MessageAction] = &[
    action('y', "copy the text as it was written", copy),
    action('L', "copy a link to this message", message_links::copy),
    action('u', "copy the link; again: the next link", copy_link),
    action('o', "open the link in the browser, or the file on the desktop", open_link_or_file),
    action('v', "show its file", view).for_files(),
    action('s', "save its file in Downloads", save).for_files(),
    action('r', "answer it with what you write next", |model, at, _| intent::reply(model, at)),
    action('e', "edit it, if it is yours", intent::edit),
    action('d', "delete it for everybody; Enter confirms", delete),
    action('+', "add or remove a reaction, such as :thumbsup:", react),
    action('t', "show it with all its replies", catch_up::open_thread),
    // Not a letter, so that no slowly typed word pins it.
    action('^', "pin it, or unpin it", toggle_pin),
    action('i', "its ID, its place in the log, and which servers have it", inspect),
    action('R', "send it again, if it failed", retry),
    action('x', "discard it, if it failed or still waits; Enter confirms", discard),
    action('?', "this help", show_help),
];

/// The action that a letter has for the selected message.
pub(super) fn find(model: &Model, letter: char) -> Option<&'static MessageAction> {
    let action = ACTIONS.iter().find(|action| action.key == letter)?;
    let selection = model.chats.current()?.selected()?;
    (selection.has_keys && (!action.needs_file || model.has_file(selection.at))).then_some(action)
}

/// The help, with the letters of the actions.
pub(super) fn help(filter: &str) -> Help {
    let actions = ACTIONS.iter().map(|action| (action.key.to_string(), action.help)).collect();
    Help { first_line: 0, filter: Filter::new(filter), actions }
}

fn show_help(model: &mut Model, _: At, _: &mut Vec<Effect>) -> Outcome {
    let mut help = help("");
    help.first_line = view::help::of_selection(model, &help);
    model.overlays.open(Overlay::Help(help));
    Ok(())
}

fn copy(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    if let Some(text) = model.chats.current().and_then(|chat| bundles::text(chat, at)) {
        end_selection(model);
        copy_text(model, &text, effects);
    }
    Ok(())
}

/// Copies a text as it was written.
pub(super) fn copy_text(model: &mut Model, text: &str, effects: &mut Vec<Effect>) {
    let text = clipboard::clean(text);
    let lines = text.lines().count();
    model.show_info(if lines == 1 { "Copied".to_owned() } else { format!("Copied {lines} lines") });
    effects.push(Effect::Display(DisplayChange::Copy(text)));
}

fn copy_link(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    let Some(chat) = model.chats.current_mut() else { return Ok(()) };
    let text = chat.text_at(at).unwrap_or_default().to_owned();
    let links = links::find(&text);
    if links.is_empty() {
        return Err("That message has no link".to_owned());
    }
    let Some(selection) = &mut chat.viewport.selection else { return Ok(()) };
    let next = selection.link % links.len();
    selection.link = next + 1;
    selection.has_keys = links.len() > 1;
    let link = links.get(next).and_then(|link| text.get(link.clone())).unwrap_or_default();
    effects.push(Effect::Display(DisplayChange::Copy(clipboard::clean(link))));
    model.show_info(match links.len() {
        1 => "Copied the link".to_owned(),
        all => format!("Copied link {} of {all}; o opens it, u copies the next", next + 1),
    });
    Ok(())
}

fn open_link_or_file(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    let Some(chat) = model.chats.current() else { return Ok(()) };
    let text = chat.text_at(at).unwrap_or_default();
    let number = chat.selected().map_or(0, |selection| selection.link).max(1);
    let link = links::find(text).get(number - 1).and_then(|link| text.get(link.clone()));
    match link.map(str::to_owned) {
        Some(link) => open(model, link, effects),
        None if chat.file_at(at).is_some() => {
            downloads::save_at(model, at, Destination::Desktop, effects)?
        }
        None => return Err("That message has no link".to_owned()),
    }
    Ok(())
}

/// Opens a link that the user has chosen.
pub(super) fn open(model: &mut Model, link: String, effects: &mut Vec<Effect>) {
    if let Some(link) = MessageLink::parse(&link) {
        return message_links::follow(model, link, effects)
            .unwrap_or_else(|why| model.show_error(why));
    }
    if printable(&link) != link {
        model.show_error("The link has hidden characters and is not opened: copy it instead");
        return;
    }
    end_selection(model);
    model.show_info(format!("Opening {link}"));
    effects.push(Effect::request(OpenLink(link), |model, outcome, _| model.show_outcome(outcome)));
}

fn view(model: &mut Model, at: At, _: &mut Vec<Effect>) -> Outcome {
    let file = model.chats.current().and_then(|chat| chat.file_at(at));
    viewer::open(model, file.ok_or("That file has not been sent yet")?);
    Ok(())
}

fn save(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    downloads::save_at(model, at, Destination::Downloads, effects)
}

fn delete(model: &mut Model, at: At, _: &mut Vec<Effect>) -> Outcome {
    if let At::Unsent(_) = at {
        return Err("That message has not been sent yet; /discard removes it".to_owned());
    }
    ask(model, at, intent::deletion_question(model, at, "Enter confirms")?);
    Ok(())
}

fn react(model: &mut Model, at: At, _: &mut Vec<Effect>) -> Outcome {
    intent::react(model, at)
}

fn toggle_pin(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    let is_pinned = |chat: &Chat| matches!(at, At::Committed(seq) if chat.pins.has(seq));
    end_selection(model);
    attributes::pin(model, at, !model.chats.current().is_some_and(is_pinned), effects)
}

fn inspect(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    inspect::ask(model, at, effects);
    Ok(())
}

fn retry(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    let failed = |chat: &Chat| match at {
        At::Unsent(id) => chat.own.pending.get(&id)?.refused.is_some().then_some(id),
        At::Committed(_) => None,
    };
    let id = model.chats.current().and_then(failed).ok_or("That message has not failed")?;
    effects.push(unsent::retry(vec![id]));
    Ok(())
}

fn discard(model: &mut Model, at: At, _: &mut Vec<Effect>) -> Outcome {
    if let At::Committed(_) = at {
        return Err("That message was already sent".to_owned());
    }
    ask(model, at, "Discards this unsent message: Enter confirms".to_owned());
    Ok(())
}

fn ask(model: &mut Model, at: At, question: String) {
    selection::select(model, at);
    model.overlays.open(Overlay::Confirmation(Confirmation::Remove(at)));
    model.show_info(question);
}
