//! Keys that move the selection, unfold the selected message, or confirm its removal.

use super::{intent, navigation, selection, unsent};
use crate::chat::effect::Effect;
use crate::chat::model::conversation::bundles;
use crate::chat::model::overlay::Confirmation;
use crate::chat::model::selection::end_selection;
use crate::chat::model::{At, Chat, Model};
use crate::chat::view::frame::Frame;
use crate::chat::view::layout::Layout;
use crate::editor::Edit;
use crate::keymap::{self, Action};
use crossterm::event::KeyEvent;

/// Messages that PgUp and PgDn move by.
const PAGE: usize = 10;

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
    let has_focus = model.is_selecting();
    let page = navigation::page(model);
    match action {
        Action::Select if !has_focus => selection::select(model, at),
        Action::Select => {
            keymap::selection_step(key).into_iter().for_each(|rows| step(model, at, rows, 1))
        }
        Action::Up | Action::LineUp => step(model, at, -1, 1),
        Action::Down | Action::LineDown => step(model, at, 1, 1),
        Action::PageUp => step(model, at, -page, PAGE),
        Action::PageDown => step(model, at, page, PAGE),
        Action::Top => select_next(model, at, Chat::above, usize::MAX),
        Action::Bottom | Action::End => select_next(model, at, Chat::below, usize::MAX),
        Action::Edit(Edit::Left) if has_focus => navigation::scroll_code(model, -1),
        Action::Edit(Edit::Right) if has_focus => navigation::scroll_code(model, 1),
        Action::Send if model.overlays.confirmation() == Some(&Confirmation::Remove(at)) => {
            remove(model, at, effects);
        }
        Action::Send if has_focus || model.editor().is_empty() => unfold(model, at),
        Action::Escape | Action::Interrupt => end_selection(model),
        // These keys would change the input, which is hidden.
        Action::Edit(_) | Action::Complete | Action::DeleteOrQuit if has_focus => {}
        Action::CodeLeft | Action::CodeRight | Action::Redraw => return false,
        _ => {
            end_selection(model);
            return false;
        }
    }
    true
}

fn selected(model: &Model) -> Option<At> {
    Some(model.chats.current()?.selected()?.at)
}

/// Scrolls by `rows` within a message that is taller than the screen. At its end, moves on by
/// `messages`.
fn step(model: &mut Model, from: At, rows: i64, messages: usize) {
    let Some((layout, chat)) = Layout::of(model).zip(model.chats.current()) else { return };
    match Frame::new(model, layout.timeline).scrolled_in_selected(chat, rows) {
        Some(scroll) => navigation::scroll_to(model, scroll),
        None if rows < 0 => select_next(model, from, Chat::above, messages),
        None => select_next(model, from, Chat::below, messages),
    }
}

fn select_next(model: &mut Model, from: At, next: fn(&Chat, At) -> Option<At>, most: usize) {
    let Some(chat) = model.chats.current() else { return };
    let passed = std::iter::successors(next(chat, from), |at| next(chat, *at));
    match passed.take(most).last() {
        Some(at) if model.is_selecting() => selection::select(model, at),
        Some(at) => selection::point_out(model, at),
        None => {}
    }
}

/// Shows a long message as a whole, or folds it again.
fn unfold(model: &mut Model, at: At) {
    let Some(chat) = model.chats.current_mut() else { return };
    chat.viewport.toggle_fold(at, bundles::parts(chat, at));
    selection::show(model);
}

fn remove(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    end_selection(model);
    if let At::Unsent(id) = at {
        return effects.push(unsent::discard(vec![id]));
    }
    if let Err(why) = intent::delete(model, at, effects) {
        model.show_info(why);
    }
}
