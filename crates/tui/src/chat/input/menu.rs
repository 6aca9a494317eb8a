//! Runs the actions on the viewed file or the selected message: by their Alt keys, or from the
//! action menu, which works in every terminal.

use super::shortcut::Shortcut;
use super::{message_actions, viewer};
use crate::chat::effect::Effect;
use crate::chat::model::Model;
use crate::chat::model::menu::{Menu, MenuEntry, Subject};
use crate::chat::model::overlay::{Layer, Overlay};
use crate::editor::Edit;
use crate::keymap::{self, Action};
use crossterm::event::KeyEvent;

/// Handles a key that types nothing. Returns false if it has its usual meaning.
pub(super) fn press(
    model: &mut Model,
    key: KeyEvent,
    action: Option<Action>,
    effects: &mut Vec<Effect>,
) -> bool {
    let subject = subject(model);
    if let Some((subject, index)) = subject.and_then(|it| Some((it, find(model, it, key)?))) {
        run(model, subject, index, effects);
        return true;
    }
    if model.overlays.has(Layer::Menu) {
        return press_in_menu(model, action, effects);
    }
    // In a selection, Alt+K and Alt+J move instead.
    let opens = action == Some(Action::Select) && keymap::selection_step(key).is_none();
    match subject {
        Some(subject) if opens && (subject == Subject::File || model.is_selecting()) => {
            open(model, subject);
            true
        }
        _ => false,
    }
}

/// Drops typed or pasted text, so that the Enter after it runs nothing. Returns false if no menu is
/// open.
pub(super) fn ignore_text(model: &mut Model) -> bool {
    model.overlays.menu_mut().map(|menu| menu.selected = None).is_some()
}

/// Returns the viewed file or the selected message, if actions can run on it now.
fn subject(model: &Model) -> Option<Subject> {
    let subject = match model.overlays.full_screen() {
        Some(Overlay::Viewer(_)) => Subject::File,
        None if !model.overlays.has(Layer::Search) => {
            Subject::Message(model.chats.current()?.selected()?.at)
        }
        _ => return None,
    };
    // An open menu never passes on to another subject, such as the message behind a deleted file.
    model.overlays.menu().is_none_or(|menu| menu.subject == subject).then_some(subject)
}

/// The index of the action that a key runs.
fn find(model: &Model, subject: Subject, key: KeyEvent) -> Option<usize> {
    fn position<T: Copy>(model: &Model, all: &[Shortcut<T>], on: T, key: char) -> Option<usize> {
        let has_key = |it: &Shortcut<T>| it.key == Some(key);
        let applying = all.iter().position(|it| has_key(it) && (it.applies)(model, on));
        applying.or_else(|| all.iter().rposition(has_key))
    }
    let key = model.settings.keymap.shortcut(key)?;
    match subject {
        Subject::Message(at) => position(model, message_actions::ACTIONS, at, key),
        Subject::File => position(model, viewer::ACTIONS, (), key),
    }
}

fn run(model: &mut Model, subject: Subject, index: usize, effects: &mut Vec<Effect>) {
    model.overlays.close(Layer::Menu);
    model.flash = None;
    let outcome = match subject {
        Subject::Message(at) => (message_actions::ACTIONS[index].run)(model, at, effects),
        Subject::File => (viewer::ACTIONS[index].run)(model, (), effects),
    };
    if let Err(why) = outcome {
        model.show_info(why);
    }
}

fn open(model: &mut Model, subject: Subject) {
    fn entries<T: Copy>(model: &Model, all: &[Shortcut<T>], on: T) -> Vec<MenuEntry> {
        let mut entries: Vec<MenuEntry> = Vec::new();
        for (index, it) in all.iter().enumerate().filter(|(_, it)| (it.applies)(model, on)) {
            let key = it.key_name(model);
            let is_taken = entries.iter().any(|earlier| earlier.key == key);
            let key = if is_taken { String::new() } else { key };
            entries.push(MenuEntry { index, key, text: it.help });
        }
        entries
    }
    let entries = match subject {
        Subject::Message(at) => entries(model, message_actions::ACTIONS, at),
        Subject::File => entries(model, viewer::ACTIONS, ()),
    };
    model.overlays.open(Overlay::Menu(Menu { subject, entries, selected: Some(0) }));
}

fn press_in_menu(model: &mut Model, action: Option<Action>, effects: &mut Vec<Effect>) -> bool {
    let subject = subject(model);
    let Some(menu) = model.overlays.menu_mut() else { return false };
    let last = menu.entries.len().saturating_sub(1);
    match action {
        Some(Action::Up | Action::LineUp | Action::Previous) => {
            menu.selected = Some(menu.selected.and_then(|at| at.checked_sub(1)).unwrap_or(last));
        }
        Some(Action::Down | Action::LineDown | Action::Next) => {
            menu.selected = Some(menu.selected.filter(|at| *at < last).map_or(0, |at| at + 1));
        }
        Some(Action::Top | Action::PageUp | Action::Edit(Edit::LineStart)) => {
            menu.selected = Some(0);
        }
        Some(Action::Bottom | Action::PageDown | Action::End) => menu.selected = Some(last),
        Some(Action::Send) => match (menu.chosen(), subject) {
            (Some(index), Some(subject)) => run(model, subject, index, effects),
            (Some(_), None) => {
                model.overlays.close(Layer::Menu);
                model.show_info("That message has changed meanwhile: select it again");
            }
            (None, _) => {}
        },
        Some(Action::Redraw | Action::Suspend) => return false,
        Some(action) if action.cancels() || action == Action::Select => {
            model.overlays.close(Layer::Menu);
        }
        _ => {}
    }
    true
}
