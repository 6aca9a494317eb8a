//! Key handling of the chat screen.

use super::sending::{self, is_bundle_offered, write};
use super::{
    catch_up, choice, commands, completion, help, intent, list, lookups, menu, message_keys,
    navigation, responses, rooms, search, selection, switcher, targets, typing, uploads, urgent,
    viewer,
};
use crate::chat::effect::Effect;
use crate::chat::model::commands::{Call, call};
use crate::chat::model::list::Collection;
use crate::chat::model::overlay::{Confirmation, Layer, Overlay};
use crate::chat::model::search::Toggle;
use crate::chat::model::selection::end_selection;
use crate::chat::model::{Chat, ChatKey, Model, Scroll};
use crate::chat::text::bundle;
use crate::chat::view::layout::input_width;
use crate::editor::{Edit, Editor, is_command, unescaped};
use crate::keymap::{self, Action};
use crossterm::event::KeyEvent;
use rustchat_chat::ids::Seq;
use rustchat_chat::rows::RoomRole;

/// A second Ctrl+C within this time quits, in milliseconds.
const QUIT_MS: u64 = 2_000;

pub(super) fn press(model: &mut Model, key: KeyEvent, effects: &mut Vec<Effect>) {
    model.navigation.cancel_jump();
    let action = model.settings.keymap.action(key);
    if !matches!(action, Some(Action::Interrupt | Action::DeleteOrQuit)) {
        model.activity.quit_until_ms = 0;
    }
    if let Some(c) = keymap::typed(key) {
        return typing::character(model, c);
    }
    if menu::press(model, key, action, effects) {
        return;
    }
    let passes = match model.overlays.front() {
        // The menu passes on only the keys that concern the terminal itself.
        Some(Overlay::Menu(_)) => return action.into_iter().for_each(|it| act(model, it, effects)),
        Some(Overlay::Help(_)) => action.is_some_and(|it| help::press(model, it)),
        Some(Overlay::List(_)) => action.is_some_and(|it| list::press(model, it, effects)),
        Some(Overlay::Viewer(_)) => action.is_some_and(|it| viewer::press(model, it, effects)),
        _ => true,
    };
    if !passes || model.overlays.has(Layer::Search) && !search::press(model, action, effects) {
        return;
    }
    if !choice::press(model, key, action)
        && let Some(action) = action
        && !message_keys::press(model, key, action, effects)
    {
        act(model, action, effects);
    }
}

fn act(model: &mut Model, action: Action, effects: &mut Vec<Effect>) {
    match action {
        Action::Send => enter(model, effects),
        Action::Edit(edit) => change(model, edit),
        Action::Up => {
            let width = input_width(model);
            model.editor_mut().up(width);
        }
        Action::Down => {
            let width = input_width(model);
            model.editor_mut().down(width);
        }
        Action::Complete if model.editor().is_empty() => urgent::open_next(model),
        Action::Complete if is_bundle_offered(model, body(&model.editor().as_typed())) => {
            send_folded(model, effects);
        }
        Action::Complete => completion::complete(model, effects),
        Action::Next => navigation::step(model, 1),
        Action::Previous => navigation::step(model, -1),
        Action::Nth(n) => match model.chats.nth(n.into()) {
            Some(chat) => navigation::open(model, chat.key),
            None => model.show_info(format!("No conversation {n}")),
        },
        Action::Last => match model.chats.previous() {
            Some(key) => navigation::open(model, key),
            None => model.show_info("No other conversation was open"),
        },
        Action::NextUnread => urgent::open_next(model),
        Action::FirstUnread => navigation::first_unread(model),
        Action::PageUp => navigation::scroll_page_up(model),
        Action::PageDown => navigation::scroll(model, navigation::page(model)),
        Action::LineUp => navigation::scroll(model, -1),
        Action::LineDown => navigation::scroll(model, 1),
        Action::Top => navigation::scroll_to(model, Scroll::At { seq: Seq::ZERO, line: 0 }),
        Action::Bottom => navigation::scroll_to(model, Scroll::Bottom),
        Action::End if !model.editor().at_line_end() => change(model, Edit::LineEnd),
        Action::End => navigation::scroll_to(model, Scroll::Bottom),
        Action::Interrupt if forget_intent(model) => {}
        Action::DeleteOrQuit if model.editor().is_empty() => ask_quit(model, effects),
        Action::DeleteOrQuit => change(model, Edit::DeleteForward),
        Action::Interrupt if model.editor().is_empty() => ask_quit(model, effects),
        Action::Interrupt => {
            model.editor_mut().clear();
            model.overlays.close(Layer::Confirmation);
            model.activity.quit_until_ms = 0;
        }
        Action::Escape if model.flash.take().is_some() => {}
        Action::Escape if forget_intent(model) => {}
        Action::Escape if model.close_thread() => {}
        Action::Escape => navigation::scroll_to(model, Scroll::Bottom),
        Action::Help => help::open(model, ""),
        Action::Switcher => switcher::open(model, ""),
        Action::Rooms => list::open_rooms(model, "", effects),
        Action::Mentions => catch_up::open_list(model, Collection::Mentions, effects),
        Action::Search => search::open(model),
        Action::WholeWords => search::toggle(model, Toggle::WholeWords, effects),
        Action::HideBots => search::toggle(model, Toggle::HideBots, effects),
        Action::Select => selection::start(model),
        Action::Attach => uploads::attach(model, effects),
        Action::View => {
            if let Err(why) = viewer::command(model, "") {
                model.show_info(why);
            }
        }
        Action::Bare => navigation::toggle_bare(model),
        Action::Sidebar => {
            let panes = &mut model.settings.panes;
            panes.no_list = !panes.no_list;
        }
        Action::Members => navigation::toggle_members(model),
        Action::CodeLeft => navigation::scroll_code(model, -1),
        Action::CodeRight => navigation::scroll_code(model, 1),
        Action::Compose => sending::compose(model, effects),
        Action::Redraw => effects.push(Effect::Redraw),
        Action::Suspend => effects.push(Effect::Suspend),
    }
}

/// Removes the attachment, or else the intent. Returns false if there was neither.
fn forget_intent(model: &mut Model) -> bool {
    let Some(Chat { draft, .. }) = model.chats.current_mut() else { return false };
    !model.overlays.has(Layer::Search) && (draft.detach() || draft.forget_intent())
}

fn change(model: &mut Model, edit: Edit) {
    let mut cut = std::mem::take(&mut model.input.cut);
    model.editor_mut().edit(edit, &mut cut);
    model.input.cut = cut;
    if edit == Edit::DeleteBack {
        completion::offer(model);
    }
}

fn ask_quit(model: &mut Model, effects: &mut Vec<Effect>) {
    if model.now_ms < model.activity.quit_until_ms {
        effects.push(Effect::Quit);
        return;
    }
    model.activity.quit_until_ms = model.now_ms + QUIT_MS;
    let waiting = match model.chats.unsent().waiting {
        0 => String::new(),
        1 => ". 1 message waits here and goes out next time".to_owned(),
        n => format!(". {n} messages wait here and go out next time"),
    };
    model.show(format!("Press Ctrl+C again to quit{waiting}"), false, QUIT_MS);
}

/// Handles a line typed in plain mode. It replaces the text in the input, but continues one that
/// ends with a line break. An empty line sends the input. After a command, the draft is restored.
/// `previous_ms` is the time of the line before.
pub(super) fn line(model: &mut Model, text: &str, previous_ms: u64, effects: &mut Vec<Effect>) {
    model.overlays.close(Layer::FullScreen);
    model.navigation.cancel_jump();
    let goes_on = model.editor().text().ends_with('\n');
    if is_command(text) && !goes_on {
        sending::set_aside(model);
    }
    if !text.is_empty() && !goes_on {
        model.editor_mut().clear();
        targets::fix(model);
    }
    end_selection(model);
    let editor = model.editor_mut();
    if let Some(begin) = text.strip_suffix('\\') {
        return editor.insert_text(&format!("{begin}\n"));
    }
    editor.insert_text(text);
    if !text.is_empty()
        && let Err(question) = targets::confirm_line(model, previous_ms)
    {
        return model.show_info(question);
    }
    enter(model, effects);
    model.input.restore_draft(&mut model.chats);
}

/// Handles Enter: runs a command or sends the text. On an error, the text stays.
fn enter(model: &mut Model, effects: &mut Vec<Effect>) {
    let text = model.editor().as_typed();
    let has_file = |chat: &Chat| {
        !chat.draft.attached().is_empty()
            || !model.terminal.is_plain && chat.edited_file().is_some()
    };
    if text.trim().is_empty() && !model.chats.current().is_some_and(has_file) {
        if model.terminal.is_plain && forget_intent(model) {
            return model.show_info("Cancelled. Your next line is an ordinary message");
        }
        let invited = |chat: &&Chat| chat.role() == Some(RoomRole::Invited);
        if let Some(name) = model.chats.current().filter(invited).map(|chat| chat.name().to_owned())
        {
            rooms::join(model, &name, effects);
        }
        return;
    }
    if is_command(&text) {
        commands::run(model, &text, effects);
        return;
    }
    if let Some(doubt) = resembles_command(model.editor())
        && !is_confirmed(model, &text)
    {
        model.show_error(format!("{doubt}: Enter again sends it as text"));
        model.overlays.open(Overlay::Confirmation(Confirmation::Command(text)));
        return;
    }
    let Some(key) = model.chats.open_key() else {
        model.show_error("No conversation is open. /msg NAME starts one");
        return;
    };
    if let Some(chat) = model.chats.current().filter(|chat| chat.is_missing()) {
        let title = chat.title.clone();
        model.show_error(if title.starts_with('#') {
            lookups::no_room(&title)
        } else {
            format!("No user {title}. /msg NAME writes to somebody else")
        });
        return;
    }
    if let Some(why) = model.chats.current().and_then(rooms::why_closed) {
        model.show_error(why);
        return;
    }
    if intent::enter(model, body(&text), effects)
        || uploads::enter(model, body(&text), effects)
        || responses::enter(model, body(&text), effects)
    {
        return;
    }
    let texts = match sending::parts(model, body(&text)) {
        Ok(texts) => texts,
        Err(why) => {
            // The offer needs Tab, which plain mode does not handle.
            model.show_error(if model.terminal.is_plain {
                why
            } else {
                bundle::offer(body(&text))
            });
            return;
        }
    };
    send(model, key, texts, effects);
}

/// Why a text may have been meant as a command. A paste is usually a path or code, but a pasted
/// `/msg` is for somebody else.
fn resembles_command(editor: &Editor) -> Option<&'static str> {
    let text = editor.text().trim_start();
    if editor.begins_pasted() {
        matches!(call(text), Some(Call::Msg { .. })).then_some("A pasted command is not run")
    } else {
        (text.starts_with('/') && text != editor.text()).then_some("Space before the slash")
    }
}

/// Whether the user was already asked about this text.
fn is_confirmed(model: &Model, text: &str) -> bool {
    matches!(model.overlays.confirmation(), Some(Confirmation::Command(asked) | Confirmation::Long(asked)) if asked == text)
}

/// The text to send. Two slashes at the start become one, and trailing line ends, as in pasted
/// text, are dropped.
fn body(text: &str) -> &str {
    unescaped(text).trim_end_matches('\n')
}

/// Sends a text that is too long for one message as a [`bundle`] of parts.
fn send_folded(model: &mut Model, effects: &mut Vec<Effect>) {
    let Some(key) = model.chats.open_key() else { return };
    let texts = bundle::split(body(&model.editor().as_typed()));
    send(model, key, texts, effects);
}

fn send(model: &mut Model, key: ChatKey, texts: Vec<String>, effects: &mut Vec<Effect>) {
    model.overlays.close(Layer::Confirmation);
    model.flash = None;
    drop(model.editor_mut().take());
    let bodies = intent::messages(model, key, texts);
    write(model, key, bodies, effects);
}
