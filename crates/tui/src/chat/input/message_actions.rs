//! The actions on a selected message. A row of the table gives one its key and its help.

use super::shortcut::Shortcut;
use super::{
    Outcome, attributes, downloads, inspect, intent, message_links, selection, threads, unsent,
    viewer,
};
use crate::chat::effect::{Destination, DisplayChange, Effect};
use crate::chat::effects::requests::OpenLink;
use crate::chat::model::conversation::bundles;
use crate::chat::model::overlay::{Confirmation, Overlay};
use crate::chat::model::selection::end_selection;
use crate::chat::model::{At, Chat, Model};
use crate::chat::text::{clipboard, links};
use rustchat_chat::text::message_link::MessageLink;
use rustchat_chat::text::printable;

/// In the order of the menu and the help. Actions that the web UI also has use its keys.
pub(super) const ACTIONS: &[Shortcut<At>] = &[
    Shortcut::new('o', "show its file", view).only_if(has_sent_file),
    Shortcut::new('t', "reply in its thread", threads::open).only_if(is_committed),
    Shortcut::new('r', "quote it in what you write next", reply).only_if(is_committed),
    Shortcut::new('+', "add or remove a reaction", react).only_if(is_committed),
    Shortcut::new('e', "edit it, if it is yours", intent::edit),
    Shortcut::new('y', "copy the text as it was written", copy),
    Shortcut::new('l', "copy a permalink to it", message_links::copy).only_if(is_committed),
    Shortcut::new('o', "open its link", open_link).only_if(has_link),
    Shortcut::new('c', "copy its link; again: the next link", copy_link).only_if(has_link),
    Shortcut::new('s', "save its file in Downloads", save).only_if(Model::has_file),
    Shortcut::without_key("open its file on the desktop", open_file).only_if(has_sent_file),
    Shortcut::new('p', "pin it, or unpin it", toggle_pin).only_if(may_pin),
    Shortcut::new('i', "its ID, log index and servers", inspect),
    Shortcut::new('n', "send it now, if it was not sent", retry).only_if(is_unsent),
    Shortcut::new('d', "delete it for everybody; Enter confirms", delete).only_if(is_committed),
    Shortcut::new('x', "discard it, if unsent; Enter confirms", discard).only_if(is_unsent),
];

const fn is_committed(_: &Model, at: At) -> bool {
    matches!(at, At::Committed(_))
}

const fn is_unsent(_: &Model, at: At) -> bool {
    matches!(at, At::Unsent(_))
}

fn may_pin(model: &Model, at: At) -> bool {
    is_committed(model, at) && model.chats.current().is_some_and(Chat::may_pin)
}

fn has_sent_file(model: &Model, at: At) -> bool {
    model.chats.current().is_some_and(|chat| chat.file_at(at).is_some())
}

fn has_link(model: &Model, at: At) -> bool {
    let text = model.chats.current().and_then(|chat| chat.text_at(at));
    text.is_some_and(|text| !links::find(text).is_empty())
}

fn reply(model: &mut Model, at: At, _: &mut Vec<Effect>) -> Outcome {
    intent::reply(model, at)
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
    let link = links.get(next).and_then(|link| text.get(link.clone())).unwrap_or_default();
    effects.push(Effect::Display(DisplayChange::Copy(clipboard::clean(link))));
    model.show_info(match links.len() {
        1 => "Copied the link".to_owned(),
        all => format!("Copied link {} of {all}; again copies the next", next + 1),
    });
    Ok(())
}

fn open_link(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    let Some(chat) = model.chats.current() else { return Ok(()) };
    let text = chat.text_at(at).unwrap_or_default();
    let number = chat.selected().map_or(0, |selection| selection.link).max(1);
    let link = links::find(text).get(number - 1).and_then(|link| text.get(link.clone()));
    match link.map(str::to_owned) {
        Some(link) => open(model, link, effects),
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

fn open_file(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    downloads::save_at(model, at, Destination::Desktop, effects)
}

fn save(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    if !model.has_file(at) {
        return Err("That message has no file".to_owned());
    }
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
