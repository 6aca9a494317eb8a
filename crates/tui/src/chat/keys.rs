//! Key handling of the chat screen.

use super::layout::{Layout, input_width};
use super::model::{Chat, ChatKey, Confirmation, Model, Scroll};
use super::timeline::Frame;
use super::update::{Effect, write};
use super::{
    bundle, choice, commands, completion, emoji, help, intent, list, long, rooms, search,
    selection, switcher, targets,
};
use crate::editor::{Edit, is_command, unescaped};
use crate::keymap::{self, Action};
use crossterm::event::{KeyCode, KeyEvent};
use rustchat_chat::write::RoomRole;

/// A second Ctrl+C within this time quits, in milliseconds.
const QUIT_MS: u64 = 2_000;
/// Rows that stay visible when scrolling by one screen.
const OVERLAP: i64 = 2;

pub(super) fn press(model: &mut Model, key: KeyEvent, effects: &mut Vec<Effect>) {
    model.jump = None;
    let action = model.settings.keymap.action(key);
    if !matches!(action, Some(Action::Interrupt | Action::DeleteOrQuit)) {
        model.quit_until_ms = 0;
    }
    if model.help.is_some() && !in_help(model, key, action) {
        return;
    }
    if model.list.is_some() && !list::press(model, key, action, effects) {
        return;
    }
    if model.search.is_open && !search::press(model, action, effects) {
        return;
    }
    if choice::press(model, key, action) || selection::press(model, key, action, effects) {
        return;
    }
    match (action, keymap::typed(key)) {
        (Some(action), _) => act(model, action, effects),
        (None, Some(c)) => insert(model, c),
        (None, None) => {}
    }
}

/// Types a character. The colon after the name of an emoji inserts the emoji; undo restores the
/// name.
fn insert(model: &mut Model, c: char) {
    let editor = model.editor_mut().0;
    editor.insert(c);
    let before = editor.text().get(..editor.cursor()).filter(|_| c == ':');
    if let Some((length, emoji)) = before.and_then(emoji::ending) {
        editor.replace_before(length, emoji);
    }
}

/// Scrolls or closes the help. Returns true if the key types a character, which then goes to the
/// input.
fn in_help(model: &mut Model, key: KeyEvent, action: Option<Action>) -> bool {
    let at = model.help.unwrap_or(0);
    let page = model.size.1.saturating_sub(4).max(1);
    model.help = match action {
        Some(Action::Up | Action::LineUp) => Some(at.saturating_sub(1)),
        Some(Action::Down | Action::LineDown) => Some(at.saturating_add(1)),
        Some(Action::PageUp) => Some(at.saturating_sub(page)),
        Some(Action::PageDown) => Some(at.saturating_add(page)),
        Some(Action::Redraw | Action::Suspend) => Some(at),
        _ if key.code == KeyCode::Char(' ') => Some(at.saturating_add(page)),
        _ => None,
    };
    let last = help::last_page(&model.settings.keymap, model.size.1);
    model.help = model.help.map(|at| at.min(last));
    let goes_on = matches!(action, Some(Action::Redraw | Action::Suspend));
    goes_on || model.help.is_none() && action.is_none() && keymap::typed(key).is_some()
}

fn act(model: &mut Model, action: Action, effects: &mut Vec<Effect>) {
    match action {
        Action::Send => enter(model, effects),
        Action::Edit(edit) => change(model, edit),
        Action::Up => {
            let width = input_width(model);
            model.editor_mut().0.up(width);
        }
        Action::Down => {
            let width = input_width(model);
            model.editor_mut().0.down(width);
        }
        Action::Complete if model.editor().is_empty() => next_unread(model),
        Action::Complete if bundle::is_offered(model, body(&model.editor().as_typed())) => {
            send_folded(model, effects);
        }
        Action::Complete => completion::complete(model, effects),
        Action::Next => step(model, 1),
        Action::Previous => step(model, -1),
        Action::Nth(n) => match model.chats.iter().find(|chat| chat.number == u32::from(n)) {
            Some(chat) => open(model, chat.key),
            None => model.show_info(format!("No conversation {n}")),
        },
        Action::Last => match model.last {
            Some(key) => open(model, key),
            None => model.show_info("No other conversation was open"),
        },
        Action::NextUnread => next_unread(model),
        Action::FirstUnread => first_unread(model),
        Action::PageUp => scroll_page_up(model),
        Action::PageDown => scroll(model, page(model)),
        Action::LineUp => scroll(model, -1),
        Action::LineDown => scroll(model, 1),
        Action::Top => scroll_to(model, Scroll::At { seq: 0, line: 0 }),
        Action::Bottom => scroll_to(model, Scroll::Bottom),
        Action::End if !model.editor().at_line_end() => change(model, Edit::LineEnd),
        Action::End => scroll_to(model, Scroll::Bottom),
        Action::Interrupt if forget_intent(model) => {}
        Action::DeleteOrQuit if model.editor().is_empty() => ask_quit(model, effects),
        Action::DeleteOrQuit => change(model, Edit::DeleteForward),
        Action::Interrupt if model.editor().is_empty() => ask_quit(model, effects),
        Action::Interrupt => {
            model.editor_mut().0.clear();
            (model.confirmation, model.quit_until_ms) = (None, 0);
        }
        Action::Escape if model.flash.take().is_some() => {}
        Action::Escape if forget_intent(model) => {}
        Action::Escape => scroll_to(model, Scroll::Bottom),
        Action::Help => model.help = Some(0),
        Action::Switcher => switcher::open(model),
        Action::Rooms => list::open_rooms(model, "", effects),
        Action::Search => search::open(model),
        Action::Select => selection::start(model),
        Action::Bare => toggle_bare(model),
        Action::Sidebar => {
            let panes = &mut model.settings.panes;
            panes.no_list = !panes.no_list;
        }
        Action::Compose => compose(model, effects),
        Action::Redraw => effects.push(Effect::Redraw),
        Action::Suspend => effects.push(Effect::Suspend),
    }
}

/// Returns the input to writing an ordinary message. Returns false if there was no intent.
fn forget_intent(model: &mut Model) -> bool {
    !model.search.is_open && model.current_mut().is_some_and(Chat::forget_intent)
}

fn change(model: &mut Model, edit: Edit) {
    let (editor, cut) = model.editor_mut();
    editor.edit(edit, cut);
}

fn ask_quit(model: &mut Model, effects: &mut Vec<Effect>) {
    if model.now_ms < model.quit_until_ms {
        effects.push(Effect::Quit);
        return;
    }
    model.quit_until_ms = model.now_ms + QUIT_MS;
    let waiting = match model.waiting().0 {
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
    (model.help, model.list, model.jump) = (None, None, None);
    selection::end(model);
    let goes_on = model.editor().text().ends_with('\n');
    if is_command(text) && !goes_on {
        set_aside(model);
    }
    if !text.is_empty() && !goes_on {
        model.editor_mut().0.clear();
        targets::fix(model);
    }
    let (editor, _) = model.editor_mut();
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
    restore_draft(model);
}

/// Sets the draft aside for a command. Also cancels an edit, or text typed much later would replace
/// the message.
fn set_aside(model: &mut Model) {
    if let Some(chat) = model.current_mut() {
        chat.cancel_change();
    }
    let draft = model.editor().as_typed();
    if draft.is_empty() || is_command(&draft) {
        return;
    }
    model.editor_mut().0.clear();
    let intent = model.current_mut().and_then(|chat| chat.intent.take());
    model.aside = Some((model.open, draft, intent));
}

/// Restores the draft that a command replaced, once the input is empty.
pub(super) fn restore_draft(model: &mut Model) {
    let Some((key, draft, intent)) = model.aside.take() else { return };
    match model.chats.iter_mut().find(|chat| Some(chat.key) == key) {
        Some(chat) if chat.editor.is_empty() && chat.intent.is_none() => {
            chat.editor.set(&draft);
            chat.intent = intent;
        }
        None if model.home.is_empty() => model.home.set(&draft),
        _ => model.aside = Some((key, draft, intent)),
    }
}

/// Handles Enter: runs a command or sends the text. On an error, the text stays.
fn enter(model: &mut Model, effects: &mut Vec<Effect>) {
    let text = model.editor().as_typed();
    if text.trim().is_empty() {
        if model.is_plain && forget_intent(model) {
            return model.show_info("Cancelled. Your next line is an ordinary message");
        }
        let invited = |chat: &&Chat| chat.role() == Some(RoomRole::Invited);
        if let Some(name) = model.current().filter(invited).map(|chat| chat.title.clone()) {
            rooms::join(model, &name, effects);
        }
        return;
    }
    if is_command(&text) {
        commands::run(model, &text, effects);
        return;
    }
    if text.trim_start().starts_with('/')
        && !text.starts_with('/')
        && !model.editor().begins_pasted()
        && model.confirmation.as_ref().is_none_or(|(_, confirmed)| *confirmed != text)
    {
        model.show_error("Space before the slash: Enter again sends it as text");
        model.confirmation = Some((Confirmation::Command, text));
        return;
    }
    let Some(key) = model.open else {
        model.show_error("No conversation is open. /msg NAME starts one");
        return;
    };
    let missing = |chat: &Chat| chat.wanted.as_ref().is_some_and(|wanted| wanted.missing);
    if let Some(chat) = model.current().filter(|chat| missing(chat)) {
        let title = chat.title.clone();
        model.show_error(if title.starts_with('#') {
            rooms::no_room(&title)
        } else {
            format!("No user {title}. /msg NAME writes to somebody else")
        });
        return;
    }
    if let Some(why) = model.current().and_then(rooms::why_closed) {
        model.show_error(why);
        return;
    }
    if intent::enter(model, body(&text), effects) {
        return;
    }
    let texts = match parts(model, body(&text)) {
        Ok(texts) => texts,
        Err(why) => {
            // The offer needs Tab, which plain mode does not handle.
            model.show_error(if model.is_plain { why } else { bundle::offer(body(&text)) });
            return;
        }
    };
    model.confirmation = None;
    model.flash = None;
    drop(model.editor_mut().0.take());
    let bodies = intent::messages(model, key, texts);
    write(model, key, bodies, effects);
}

/// The text to send. Two slashes at the start become one, and trailing line ends, as in pasted
/// text, are dropped.
fn body(text: &str) -> &str {
    unescaped(text).trim_end_matches('\n')
}

/// Sends a text that is too long for one message as a [`bundle`] of parts.
fn send_folded(model: &mut Model, effects: &mut Vec<Effect>) {
    let Some(key) = model.open else { return };
    let texts = bundle::split(body(&model.editor().as_typed()));
    (model.confirmation, model.flash) = (None, None);
    drop(model.editor_mut().0.take());
    let bodies = intent::messages(model, key, texts);
    write(model, key, bodies, effects);
}

/// Opens the input in the user's editor.
pub(super) fn compose(model: &mut Model, effects: &mut Vec<Effect>) {
    model.is_composing = true;
    effects.push(Effect::Compose(unescaped(&model.editor().as_typed()).to_owned()));
}

/// Toggles the bare view, which hides everything beside the messages.
pub(super) fn toggle_bare(model: &mut Model) {
    let panes = &mut model.settings.panes;
    panes.bare = !panes.bare;
    if panes.bare {
        model.show_info("The mouse now selects text alone. F5 brings the rest back");
    }
}

/// Returns the text as messages. Text too long for one message is split only after a second Enter.
pub(super) fn parts(model: &mut Model, text: &str) -> Result<Vec<String>, String> {
    if long::fits(text) {
        return Ok(Some(text.to_owned()).filter(|text| !text.is_empty()).into_iter().collect());
    }
    let long = Some((Confirmation::Long, text.to_owned()));
    if model.confirmation == long {
        return Ok(long::split(text));
    }
    model.confirmation = long;
    Err(long::too_long(text))
}

/// Opens a conversation. If more is unread than fits, it starts at the first unread message.
pub(super) fn open(model: &mut Model, key: ChatKey) {
    if model.open == Some(key) {
        return;
    }
    let left = model.open;
    if let Some(left) = model.current_mut() {
        // Keep the unread line until everything below it is read.
        if left.unread() == 0 {
            left.marker = None;
        }
        left.selection = None;
    }
    model.choice = None;
    model.last = left;
    model.open = Some(key);
    if let Some(left) = left {
        forget_blank(model, left);
    }
    model.confirmation = None;
    if let Some(chat) = model.chat_mut(key) {
        if chat.unread() == 0 {
            chat.marker = None;
        }
        chat.scroll = match chat.marker {
            Some((seq, _)) => Scroll::At { seq, line: -OVERLAP },
            None => Scroll::Bottom,
        };
    }
}

/// Closes the open conversation.
pub(super) fn close(model: &mut Model) {
    selection::end(model);
    model.last = model.open.take();
    model.viewing = None;
}

/// Removes an empty conversation that was started with an unknown name, or a room that the user has
/// left. Text that was written there stays.
pub(super) fn forget_blank(model: &mut Model, key: ChatKey) {
    let gone = |c: &Chat| {
        let missing = c.is_empty() && c.wanted.as_ref().is_some_and(|wanted| wanted.missing);
        let left = c.role().is_some_and(|role| role <= RoomRole::None);
        c.key == key && c.editor.is_empty() && c.pending.is_empty() && (missing || left)
    };
    model.chats.retain(|chat| !gone(chat));
    let there = |key: &ChatKey| model.chats.iter().any(|chat| chat.key == *key);
    model.last = model.last.filter(there);
}

fn step(model: &mut Model, by: isize) {
    let count = isize::try_from(model.chats.len()).unwrap_or(0);
    if count == 0 {
        return;
    }
    let at = model.chats.iter().position(|c| Some(c.key) == model.open);
    let to = match at.and_then(|at| isize::try_from(at).ok()) {
        Some(at) => (at + by).rem_euclid(count),
        None if by > 0 => 0,
        None => count - 1,
    };
    if let Some(chat) = usize::try_from(to).ok().and_then(|to| model.chats.get(to)) {
        open(model, chat.key);
    }
}

/// Opens the conversation with the oldest unread message. Rooms without alerts come last, and muted
/// ones are skipped.
pub(super) fn next_unread(model: &mut Model) {
    let me = model.me;
    let oldest = |chat: &&Chat| {
        let mut above = chat.messages.range(chat.read + 1..);
        let first = above.find(|(_, m)| m.can_be_unread(me)).map_or(u64::MAX, |(_, m)| m.at_ms);
        (chat.alerts() == 0, first)
    };
    let is_open = |chat: &Chat| Some(chat.key) == model.open;
    let others = model.chats.iter().filter(|c| c.unread() > 0 && !c.is_muted() && !is_open(c));
    match others.min_by_key(oldest).map(|chat| chat.key) {
        Some(key) => open(model, key),
        None if model.current().is_some_and(|c| c.unread() > 0) => first_unread(model),
        None => model.show_info("No unread messages"),
    }
}

fn first_unread(model: &mut Model) {
    match model.current().and_then(|chat| chat.marker) {
        Some((seq, _)) => scroll_to(model, Scroll::At { seq, line: -OVERLAP }),
        None => model.show_info("No unread messages here"),
    }
}

fn page(model: &Model) -> i64 {
    let rows = Layout::of(model).map_or(1, |layout| i64::from(layout.timeline.height));
    (rows - OVERLAP).max(1)
}

pub(super) fn scroll_page_up(model: &mut Model) {
    scroll(model, -page(model));
}

pub(super) fn scroll(model: &mut Model, lines: i64) {
    let Some(layout) = Layout::of(model) else { return };
    let Some(chat) = model.current() else { return };
    let to = Frame::new(model, layout.timeline).scrolled(chat, lines);
    scroll_to(model, to);
}

fn scroll_to(model: &mut Model, to: Scroll) {
    if let Some(chat) = model.current_mut() {
        chat.scroll = to;
    }
}
