//! Keys for the selected message: to copy it, to open its links, or to see what is known about it.
//! Any other character goes back to writing, so that a sentence typed by mistake does not run as a
//! series of commands.

use super::{attributes, catch_up, downloads, inspect, intent, navigation, selection, viewer};
use crate::chat::effect::{Destination, DisplayChange, Effect};
use crate::chat::model::commands::{MESSAGE_KEYS, MessageVerb};
use crate::chat::model::overlay::{Confirmation, Layer, Overlay};
use crate::chat::model::selection::end_selection;
use crate::chat::model::{At, Chat, Model, bundles};
use crate::chat::text::{clipboard, links};
use crate::chat::view::help;
use crate::editor::Edit;
use crate::keymap::{self, Action};
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use rustchat_chat::text::printable;

/// Messages that PgUp and PgDn move by.
const PAGE: usize = 10;

/// Carries out a key for the selected message.
type Run = fn(&mut Model, At, &mut Vec<Effect>);

/// Handles a key while a message is selected. Returns false if the key has its usual meaning.
pub(super) fn press(
    model: &mut Model,
    key: KeyEvent,
    action: Option<Action>,
    effects: &mut Vec<Effect>,
) -> bool {
    let selected = model.current().and_then(Chat::selected);
    let Some((at, is_found)) = selected.map(|selection| (selection.at, selection.is_found)) else {
        end_selection(model);
        return false;
    };
    let typed = match key.code {
        KeyCode::Char(c) if !key.modifiers.contains(KeyModifiers::CONTROL) => Some(c),
        _ => None,
    };
    let writes = match action {
        None => typed.is_some(),
        Some(action) => {
            matches!(action, Action::Edit(_) | Action::Complete | Action::DeleteOrQuit)
        }
    };
    if is_found && writes {
        end_selection(model);
        return false;
    }
    if is_found && action == Some(Action::Select) {
        selection::select(model, at);
        return true;
    }
    if matches!(
        model.overlays.confirmation(),
        Some(Confirmation::Delete(_) | Confirmation::Discard(_))
    ) {
        let (asked, run): (char, Run) = match at {
            At::Committed(_) => ('d', delete),
            At::Unsent(_) => ('x', discard),
        };
        if action == Some(Action::Send) {
            run(model, at, effects);
            end_selection(model);
            return true;
        }
        if action.is_none() && typed.is_some() {
            // The letter that asked was the beginning of a word.
            end_selection(model);
            model.editor_mut().insert(asked);
            return false;
        }
    }
    match (action, typed) {
        (Some(Action::Up | Action::LineUp), _) | (None | Some(Action::Select), Some('k')) => {
            step(model, at, Chat::above, 1);
        }
        (Some(Action::Down | Action::LineDown), _) | (None | Some(Action::Select), Some('j')) => {
            step(model, at, Chat::below, 1);
        }
        (Some(Action::PageUp), _) => step(model, at, Chat::above, PAGE),
        (Some(Action::PageDown), _) => step(model, at, Chat::below, PAGE),
        (Some(Action::Top), _) => step(model, at, Chat::above, usize::MAX),
        (Some(Action::Bottom | Action::End), _) => step(model, at, Chat::below, usize::MAX),
        (Some(Action::Edit(Edit::Left)), _) => navigation::scroll_code(model, -1),
        (Some(Action::Edit(Edit::Right)), _) => navigation::scroll_code(model, 1),
        (Some(Action::Send), _) => unfold(model, at),
        (Some(Action::Escape | Action::Select | Action::Interrupt), _) => end_selection(model),
        (None, Some('?')) => {
            let first_line = help::of_selection(model);
            model.overlays.open(Overlay::Help { first_line });
        }
        (None, Some(_)) => {
            let known = MESSAGE_KEYS.iter().find(|known| keymap::typed(key) == Some(known.key));
            let has_file = model.has_file(at);
            let needs_file = |verb| matches!(verb, MessageVerb::View | MessageVerb::Save);
            match known.filter(|known| has_file || !needs_file(known.verb)) {
                Some(known) => {
                    handler(known.verb)(model, at, effects);
                    if let Some(chat) = model.current_mut()
                        && let Some(selection) = &mut chat.selection
                    {
                        selection.has_typed = true;
                    }
                }
                None => {
                    end_selection(model);
                    return false;
                }
            }
        }
        // These keys would change the input, which does not have the focus.
        (Some(Action::Edit(_) | Action::Complete | Action::DeleteOrQuit), _) | (None, None) => {}
        (Some(_), _) => return false,
    }
    true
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
    }
}

fn step(model: &mut Model, from: At, next: fn(&Chat, At) -> Option<At>, most: usize) {
    let Some(chat) = model.current() else { return };
    let passed = std::iter::successors(next(chat, from), |at| next(chat, *at));
    let at = passed.take(most).last().unwrap_or(from);
    selection::select(model, at);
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
        return model.show_info("That message has no link");
    }
    let Some(selection) = &mut chat.selection else { return };
    let next = selection.link % links.len();
    selection.link = next + 1;
    let link = links.get(next).and_then(|link| text.get(link.clone())).unwrap_or_default();
    effects.push(Effect::Display(DisplayChange::Copy(clipboard::clean(link))));
    model.show_info(match links.len() {
        1 => "Copied the link; o opens it".to_owned(),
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
        None => model.show_info("That message has no link"),
    }
}

fn view(model: &mut Model, at: At, _: &mut Vec<Effect>) {
    match model.current().and_then(|chat| chat.file_at(at)) {
        Some(file) => viewer::open(model, file),
        None => model.show_info("That file has not been sent yet"),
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

fn delete(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let done = match at {
        At::Committed(_) => {
            may_ask(model, 'd').and_then(|()| intent::delete(model, at, "Enter confirms", effects))
        }
        At::Unsent(_) => Err("That message has not been sent yet; x discards it".to_owned()),
    };
    explain(model, done);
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

/// Fails if the key for a deletion may be the end of a word such as "did", which Enter follows.
fn may_ask(model: &Model, key: char) -> Result<(), String> {
    let selection = model.current().and_then(Chat::selected);
    if !model.overlays.has(Layer::Confirmation)
        && selection.is_some_and(|selection| selection.has_typed)
    {
        return Err(format!("To remove it, select it again and press {key} first"));
    }
    Ok(())
}

/// Says why a key does nothing.
fn explain(model: &mut Model, done: Result<(), String>) {
    if let Err(why) = done {
        model.show_info(why);
    }
}

fn retry(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let failed = |chat: &Chat| match at {
        At::Unsent(id) => chat.pending.get(&id)?.refused.as_ref().map(|_| id),
        At::Committed(_) => None,
    };
    match model.current().and_then(failed) {
        Some(id) => effects.push(Effect::Retry(vec![id])),
        None => model.show_info("That message has not failed"),
    }
}

fn discard(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let At::Unsent(id) = at else { return model.show_info("That message was already sent") };
    let confirmation = Confirmation::Discard(id);
    if model.overlays.confirmation() == Some(&confirmation) {
        effects.push(Effect::Withdraw { ids: vec![id], edit: None });
    } else if let Err(why) = may_ask(model, 'x') {
        model.show_info(why);
    } else {
        model.overlays.open(Overlay::Confirmation(confirmation));
        model.show_info("Discards this unsent message: Enter confirms");
    }
}
