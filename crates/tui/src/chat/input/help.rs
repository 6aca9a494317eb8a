//! Opens, filters and scrolls the help.

use super::shortcut::Shortcut;
use super::{message_actions, viewer};
use crate::chat::model::Model;
use crate::chat::model::filter::Filter;
use crate::chat::model::overlay::{Help, Layer, Overlay};
use crate::chat::view::help::last_page;
use crate::keymap::Action;

pub(super) fn open(model: &mut Model, filter: &str) {
    let help = Help {
        first_line: 0,
        filter: Filter::new(filter),
        message_actions: describe(model, message_actions::ACTIONS),
        file_actions: describe(model, viewer::ACTIONS),
    };
    model.overlays.open(Overlay::Help(help));
}

fn describe<T>(model: &Model, actions: &[Shortcut<T>]) -> Vec<(String, &'static str)> {
    let key = |name: String| if name.is_empty() { "(menu)".to_owned() } else { name };
    actions.iter().map(|action| (key(action.key_name(model)), action.help)).collect()
}

/// Returns false if the help is not open.
pub(super) fn type_text(model: &mut Model, text: &str) -> bool {
    let Some(Overlay::Help(Help { first_line, filter, .. })) = model.overlays.front_mut() else {
        return false;
    };
    if text == " " && filter.text().is_empty() {
        press(model, Action::PageDown);
    } else {
        filter.push(text);
        *first_line = 0;
    }
    true
}

/// Returns true if the key has its usual meaning.
pub(super) fn press(model: &mut Model, action: Action) -> bool {
    let page = model.terminal.size.1.saturating_sub(4).max(1);
    let last = last_page(model);
    let Some(Overlay::Help(Help { first_line, filter, .. })) = model.overlays.front_mut() else {
        return true;
    };
    let to = match action {
        Action::Up | Action::LineUp => first_line.saturating_sub(1),
        Action::Down | Action::LineDown => first_line.saturating_add(1),
        Action::PageUp => first_line.saturating_sub(page),
        Action::PageDown | Action::Complete => first_line.saturating_add(page),
        Action::Top => 0,
        Action::Bottom | Action::End => last,
        Action::Edit(edit) => {
            filter.edit(edit);
            0
        }
        Action::Send if !filter.text().is_empty() => *first_line,
        Action::Redraw | Action::Suspend => return true,
        _ => {
            model.overlays.close(Layer::FullScreen);
            return !action.cancels() && !matches!(action, Action::Help | Action::Send);
        }
    };
    *first_line = to.min(last);
    false
}
