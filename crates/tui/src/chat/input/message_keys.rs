//! Keys for the selected message: to copy it, to open its links, or to see what is known about it.

use super::{attributes, catch_up, downloads, inspect, intent, navigation, selection, viewer};
use crate::chat::effect::{Destination, DisplayChange, Effect};
use crate::chat::model::filter::Filter;
use crate::chat::model::message_keys::{MESSAGE_KEYS, MessageVerb};
use crate::chat::model::overlay::{Confirmation, Overlay};
use crate::chat::model::selection::{end_selection, release_keys};
use crate::chat::model::{At, Chat, Model, bundles};
use crate::chat::text::{clipboard, links};
use crate::chat::view::help;
use crate::chat::view::layout::Layout;
use crate::chat::view::timeline::Frame;
use crate::editor::Edit;
use crate::keymap::Action;
use crossterm::event::{KeyCode, KeyEvent};
use rustchat_chat::text::printable;

/// Messages that PgUp and PgDn move by.
const PAGE: usize = 10;

/// Carries out a key for the selected message.
type Run = fn(&mut Model, At, &mut Vec<Effect>);

/// Handles a key that types nothing, while a message is selected. Returns false if the key has its
/// usual meaning.
pub(super) fn press(
    model: &mut Model,
    key: KeyEvent,
    action: Action,
    effects: &mut Vec<Effect>,
) -> bool {
    let Some(at) = selected(model) else {
        end_selection(model);
        return false;
    };
    let has_keys = model.is_selecting();
    let page = navigation::page(model);
    match action {
        Action::Select if !has_keys => selection::select(model, at),
        Action::Select if key.code == KeyCode::Char('k') => step(model, at, -1, 1),
        Action::Select if key.code == KeyCode::Char('j') => step(model, at, 1, 1),
        Action::Up | Action::LineUp => step(model, at, -1, 1),
        Action::Down | Action::LineDown => step(model, at, 1, 1),
        Action::PageUp => step(model, at, -page, PAGE),
        Action::PageDown => step(model, at, page, PAGE),
        Action::Top => select_next(model, at, Chat::above, usize::MAX),
        Action::Bottom | Action::End => select_next(model, at, Chat::below, usize::MAX),
        Action::Edit(Edit::Left) if has_keys => navigation::scroll_code(model, -1),
        Action::Edit(Edit::Right) if has_keys => navigation::scroll_code(model, 1),
        Action::Send if model.overlays.confirmation() == Some(&Confirmation::Remove(at)) => {
            remove(model, at, effects);
        }
        Action::Send if has_keys || model.editor().is_empty() => unfold(model, at),
        Action::Escape | Action::Select | Action::Interrupt => end_selection(model),
        // These keys would change the input, which is hidden.
        Action::Edit(_) | Action::Complete | Action::DeleteOrQuit if has_keys => {}
        Action::CodeLeft | Action::CodeRight | Action::Redraw => return false,
        _ => {
            end_selection(model);
            return false;
        }
    }
    true
}

fn selected(model: &Model) -> Option<At> {
    Some(model.current()?.selected()?.at)
}

/// The meaning that a letter has for the selected message.
pub(super) fn verb(model: &Model, letter: char) -> Option<MessageVerb> {
    let verb = MESSAGE_KEYS.iter().find(|known| known.key == letter)?.verb;
    let needs_file = matches!(verb, MessageVerb::View | MessageVerb::Save);
    (model.is_selecting() && (!needs_file || model.has_file(selected(model)?))).then_some(verb)
}

/// Runs a letter. After an action, letters are text again, unless it asks for another key.
pub(super) fn letter(model: &mut Model, letter: char, effects: &mut Vec<Effect>) {
    let Some(at) = selected(model) else { return };
    match (letter, verb(model, letter)) {
        ('k', _) => step(model, at, -1, 1),
        ('j', _) => step(model, at, 1, 1),
        (_, Some(verb)) => {
            release_keys(model);
            handler(verb)(model, at, effects);
        }
        (_, None) => {}
    }
}

fn handler(verb: MessageVerb) -> Run {
    match verb {
        MessageVerb::Copy => copy,
        MessageVerb::CopyLink => copy_link,
        MessageVerb::Open => open_link_or_file,
        MessageVerb::View => view,
        MessageVerb::Save => |model, at, effects| save(model, at, Destination::Downloads, effects),
        MessageVerb::Reply => reply,
        MessageVerb::Edit => edit,
        MessageVerb::Delete => delete,
        MessageVerb::React => react,
        MessageVerb::Thread => thread,
        MessageVerb::Pin => pin,
        MessageVerb::Inspect => inspect::ask,
        MessageVerb::Retry => retry,
        MessageVerb::Discard => discard,
        MessageVerb::Help => show_help,
    }
}

/// Scrolls by `rows` within a message that is taller than the screen. At its end, moves on by
/// `messages`.
fn step(model: &mut Model, from: At, rows: i64, messages: usize) {
    let Some((layout, chat)) = Layout::of(model).zip(model.current()) else { return };
    match Frame::new(model, layout.timeline).scrolled_in_selected(chat, rows) {
        Some(scroll) => navigation::scroll_to(model, scroll),
        None if rows < 0 => select_next(model, from, Chat::above, messages),
        None => select_next(model, from, Chat::below, messages),
    }
}

fn select_next(model: &mut Model, from: At, next: fn(&Chat, At) -> Option<At>, most: usize) {
    let Some(chat) = model.current() else { return };
    let passed = std::iter::successors(next(chat, from), |at| next(chat, *at));
    match passed.take(most).last() {
        Some(at) if model.is_selecting() => selection::select(model, at),
        Some(at) => selection::point_out(model, at),
        None => {}
    }
}

fn show_help(model: &mut Model, _: At, _: &mut Vec<Effect>) {
    let first_line = help::of_selection(model);
    model.overlays.open(Overlay::Help { first_line, filter: Filter::default() });
}

/// Shows a long message as a whole, or folds it again.
fn unfold(model: &mut Model, at: At) {
    let Some(chat) = model.current_mut() else { return };
    let parts = bundles::parts(chat, at);
    let is_folded = !chat.unfolded.contains(&at);
    chat.unfolded.retain(|known| !parts.contains(known));
    if is_folded {
        chat.unfolded.extend(parts);
    }
    selection::show(model);
}

fn copy(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let Some(text) = model.current().and_then(|chat| bundles::text(chat, at)) else { return };
    end_selection(model);
    copy_text(model, &text, effects);
}

/// Copies a text as it was written.
pub(super) fn copy_text(model: &mut Model, text: &str, effects: &mut Vec<Effect>) {
    let text = clipboard::clean(text);
    let lines = text.lines().count();
    model.show_info(if lines == 1 { "Copied".to_owned() } else { format!("Copied {lines} lines") });
    effects.push(Effect::Display(DisplayChange::Copy(text)));
}

fn copy_link(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let Some(chat) = model.current_mut() else { return };
    let text = chat.text_at(at).unwrap_or_default().to_owned();
    let links = links::find(&text);
    if links.is_empty() {
        return refuse(model, "That message has no link");
    }
    let Some(selection) = &mut chat.selection else { return };
    let next = selection.link % links.len();
    selection.link = next + 1;
    selection.has_keys = links.len() > 1;
    let link = links.get(next).and_then(|link| text.get(link.clone())).unwrap_or_default();
    effects.push(Effect::Display(DisplayChange::Copy(clipboard::clean(link))));
    model.show_info(match links.len() {
        1 => "Copied the link".to_owned(),
        all => format!("Copied link {} of {all}; o opens it, u copies the next", next + 1),
    });
}

fn open_link_or_file(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let Some(chat) = model.current() else { return };
    let text = chat.text_at(at).unwrap_or_default();
    let number = chat.selected().map_or(0, |selection| selection.link).max(1);
    let link = links::find(text).get(number - 1).and_then(|link| text.get(link.clone()));
    match link.map(str::to_owned) {
        Some(link) => open(model, link, effects),
        None if chat.file_at(at).is_some() => save(model, at, Destination::Desktop, effects),
        None => refuse(model, "That message has no link"),
    }
}

fn view(model: &mut Model, at: At, _: &mut Vec<Effect>) {
    match model.current().and_then(|chat| chat.file_at(at)) {
        Some(file) => viewer::open(model, file),
        None => refuse(model, "That file has not been sent yet"),
    }
}

fn save(model: &mut Model, at: At, to: Destination, effects: &mut Vec<Effect>) {
    let done = downloads::save_at(model, at, to, effects);
    explain(model, done);
}

/// Opens a link that the user has chosen.
pub(super) fn open(model: &mut Model, link: String, effects: &mut Vec<Effect>) {
    if printable(&link) != link {
        model.show_error("The link has hidden characters and is not opened: copy it instead");
        return;
    }
    end_selection(model);
    model.show_info(format!("Opening {link}"));
    effects.push(Effect::OpenLink(link));
}

fn reply(model: &mut Model, at: At, _: &mut Vec<Effect>) {
    let done = intent::reply(model, at);
    explain(model, done);
}

fn edit(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let done = match at {
        At::Committed(_) => intent::edit(model, at),
        At::Unsent(id) => {
            end_selection(model);
            intent::edit_unsent(model, id, effects)
        }
    };
    explain(model, done);
}

fn delete(model: &mut Model, at: At, _: &mut Vec<Effect>) {
    let question = match at {
        At::Committed(_) => intent::deletion_question(model, at, "Enter confirms"),
        At::Unsent(_) => Err("That message has not been sent yet; /discard removes it".to_owned()),
    };
    match question {
        Ok(question) => ask(model, at, question),
        Err(why) => refuse(model, why),
    }
}

fn react(model: &mut Model, at: At, _: &mut Vec<Effect>) {
    let done = intent::react(model, at);
    explain(model, done);
}

fn thread(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let done = catch_up::open_thread(model, at, effects);
    explain(model, done);
}

fn pin(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let is_pinned = |chat: &Chat| matches!(at, At::Committed(seq) if chat.is_pinned(seq));
    let done = attributes::pin(model, at, !model.current().is_some_and(is_pinned), effects);
    end_selection(model);
    explain(model, done);
}

/// Says why a letter does nothing. The next one is still a command.
fn refuse(model: &mut Model, why: impl Into<String>) {
    if let Some(selection) = model.current_mut().and_then(|chat| chat.selection.as_mut()) {
        selection.has_keys = true;
    }
    model.show_info(why);
}

fn explain(model: &mut Model, done: Result<(), String>) {
    if let Err(why) = done {
        refuse(model, why);
    }
}

fn retry(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let failed = |chat: &Chat| match at {
        At::Unsent(id) => chat.pending.get(&id)?.refused.as_ref().map(|_| id),
        At::Committed(_) => None,
    };
    match model.current().and_then(failed) {
        Some(id) => effects.push(Effect::Retry(vec![id])),
        None => refuse(model, "That message has not failed"),
    }
}

fn discard(model: &mut Model, at: At, _: &mut Vec<Effect>) {
    match at {
        At::Unsent(_) => ask(model, at, "Discards this unsent message: Enter confirms".to_owned()),
        At::Committed(_) => refuse(model, "That message was already sent"),
    }
}

fn ask(model: &mut Model, at: At, question: String) {
    selection::select(model, at);
    model.overlays.open(Overlay::Confirmation(Confirmation::Remove(at)));
    model.show_info(question);
}

fn remove(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    end_selection(model);
    if let At::Unsent(id) = at {
        return effects.push(Effect::Withdraw { ids: vec![id], edit: None });
    }
    let done = intent::delete(model, at, effects);
    explain(model, done);
}
