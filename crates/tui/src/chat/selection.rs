//! Selecting a message, to copy it, to open its links, or to see what is known about it. While one
//! is selected, some characters are commands for it. Any other one goes back to writing, so that a
//! sentence typed by mistake does not run as a series of commands.

use super::display::Change;
use super::layout::Layout;
use super::model::{Chat, Confirmation, Message, MessageState, Model, Scroll};
use super::timeline::Frame;
use super::update::Effect;
use super::{bundle, clipboard, help, inspect, intent, links};
use crate::keymap::{self, Action};
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use rustchat_chat::text::printable;
use rustchat_client::LocalId;

/// Messages that PgUp and PgDn move by.
const PAGE: usize = 10;
/// The position after the last message.
const END: At = At::Unsent(LocalId(u64::MAX));

/// A message of a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum At {
    /// By its sequence number.
    Committed(u64),
    /// An own message that is queued or has failed.
    Unsent(LocalId),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Selection {
    pub at: At,
    /// Which of its links was copied last, from 1; 0 before the first.
    pub link: usize,
    /// The message's details, once the user has asked for them.
    pub details: Vec<String>,
    /// The message was selected by a search or a command, so typed characters still go to the
    /// input.
    pub is_found: bool,
    /// A letter was pressed since the message was selected. It may have begun a word, so the next
    /// letter cannot ask for a deletion.
    pub has_typed: bool,
}

/// Carries out a key for the selected message.
type Run = fn(&mut Model, At, &mut Vec<Effect>);

pub(super) struct MessageKey {
    pub key: char,
    pub help: &'static str,
    run: Run,
}

const fn key(key: char, help: &'static str, run: Run) -> MessageKey {
    MessageKey { key, help, run }
}

/// The keys for the selected message, in the order of the help. A new one needs only its line here.
pub(super) const KEYS: &[MessageKey] = &[
    key('y', "copy the text as it was written", copy),
    key('u', "copy the link; again: the next link", copy_link),
    key('o', "open the link in the browser", open_link),
    key('r', "answer it with what you write next", reply),
    key('e', "edit it, if it is yours", edit),
    key('d', "delete it for everybody; Enter confirms", delete),
    key('+', "add or remove a reaction, such as :thumbsup:", react),
    key('i', "its ID, its place in the log, and which servers have it", inspect::ask),
    key('R', "send it again, if it failed", retry),
    key('x', "discard it, if it failed or still waits; Enter confirms", discard),
];

impl Chat {
    /// The text of a message as it was written or edited; for a note, the topic that it has set.
    /// `None` for other changes of the room, and for changes of messages.
    #[must_use]
    pub(crate) fn text_at(&self, at: At) -> Option<&str> {
        match at {
            At::Committed(seq) => {
                let message = self.messages.get(&seq)?;
                self.text_of(message).or_else(|| self.topic_of(message))
            }
            At::Unsent(id) => self.pending.get(&id).map(|pending| &*pending.text),
        }
    }

    /// The selected message, if it is still there.
    #[must_use]
    pub(crate) fn selected(&self) -> Option<&Selection> {
        self.selection.as_ref().filter(|selection| self.text_at(selection.at).is_some())
    }

    /// All that can be selected, the newest first.
    pub(super) fn selectable(&self) -> impl Iterator<Item = At> {
        std::iter::successors(self.above(END), |at| self.above(*at))
    }

    /// The message or topic before this one.
    pub(super) fn above(&self, at: At) -> Option<At> {
        let (end, unsent) = match at {
            At::Committed(seq) => (seq, None),
            At::Unsent(id) => (u64::MAX, self.pending.range(..id).next_back()),
        };
        let is_text = |(_, message): &(&u64, &Message)| is_selectable(message);
        let committed = || self.messages.range(..end).rev().find(is_text);
        let unsent = unsent.map(|(id, _)| At::Unsent(*id));
        unsent.or_else(|| committed().map(|(seq, _)| At::Committed(*seq)))
    }

    fn below(&self, at: At) -> Option<At> {
        let (committed, first) = match at {
            At::Committed(seq) => {
                let mut later = self.messages.range(seq.saturating_add(1)..);
                (later.find(|(_, message)| is_selectable(message)), LocalId(0))
            }
            At::Unsent(id) => (None, LocalId(id.0.saturating_add(1))),
        };
        let unsent = || self.pending.range(first..).next();
        let committed = committed.map(|(seq, _)| At::Committed(*seq));
        committed.or_else(|| unsent().map(|(id, _)| At::Unsent(*id)))
    }
}

fn is_selectable(message: &Message) -> bool {
    !message.is_quiet() || message.topic().is_some()
}

/// Selects the last message in view.
pub(super) fn start(model: &mut Model) {
    let Some(layout) = Layout::of(model) else { return };
    let Some(chat) = model.current() else {
        return model.show_info("No conversation is open");
    };
    let newest = || chat.above(END);
    let last = match chat.scroll {
        Scroll::Bottom => newest(),
        Scroll::At { .. } => {
            let last = Frame::new(model, layout.timeline).window(chat).last;
            chat.above(At::Committed(last.saturating_add(1))).or_else(newest)
        }
    };
    match last {
        Some(at) => select(model, at),
        None => model.show_info("No messages here"),
    }
}

/// Selects a message of the open conversation and brings it into view.
pub(super) fn select(model: &mut Model, at: At) {
    if let Some(chat) = model.current_mut() {
        chat.selection =
            Some(Selection { at, link: 0, details: Vec::new(), is_found: false, has_typed: false });
    }
    show(model);
}

/// Marks a message that was found, and shows what was said before and after it.
pub(super) fn select_in_context(model: &mut Model, at: At) {
    let height = Layout::of(model).map_or(0, |layout| layout.timeline.height);
    if let (Some(chat), At::Committed(seq)) = (model.current_mut(), at) {
        chat.scroll = Scroll::At { seq, line: -i64::from(height / 3) };
    }
    point_out(model, at);
}

/// Marks a message for a command or a search. Typed characters still go to the input.
pub(super) fn point_out(model: &mut Model, at: At) {
    select(model, at);
    if let Some(selection) = model.current_mut().and_then(|chat| chat.selection.as_mut()) {
        selection.is_found = true;
    }
}

/// Brings the selected message into view.
pub(super) fn show(model: &mut Model) {
    let Some(layout) = Layout::of(model) else { return };
    let Some(chat) = model.current() else { return };
    let scroll = Frame::new(model, layout.timeline).showing_selected(chat);
    if let Some(chat) = model.current_mut() {
        chat.scroll = scroll;
    }
}

/// Goes back to writing.
pub(super) fn end(model: &mut Model) {
    if let Some(chat) = model.current_mut() {
        chat.selection = None;
    }
}

/// Handles a key while a message is selected. Returns false if the key has its usual meaning.
pub(super) fn press(
    model: &mut Model,
    key: KeyEvent,
    action: Option<Action>,
    effects: &mut Vec<Effect>,
) -> bool {
    let selected = model.current().and_then(Chat::selected);
    let Some((at, is_found)) = selected.map(|selection| (selection.at, selection.is_found)) else {
        end(model);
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
        end(model);
        return false;
    }
    if is_found && action == Some(Action::Select) {
        select(model, at);
        return true;
    }
    if matches!(model.confirmation, Some((Confirmation::Delete, _))) {
        let (asked, run): (char, Run) = match at {
            At::Committed(_) => ('d', delete),
            At::Unsent(_) => ('x', discard),
        };
        if action == Some(Action::Send) {
            run(model, at, effects);
            end(model);
            return true;
        }
        if action.is_none() && typed.is_some() {
            // The letter that asked was the beginning of a word.
            end(model);
            model.editor_mut().0.insert(asked);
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
        (Some(Action::Send), _) => unfold(model, at),
        (Some(Action::Escape | Action::Select | Action::Interrupt), _) => end(model),
        (None, Some('?')) => model.help = Some(help::of_selection(&model.settings.keymap)),
        (None, Some(_)) => match KEYS.iter().find(|known| keymap::typed(key) == Some(known.key)) {
            Some(known) => {
                (known.run)(model, at, effects);
                if let Some(chat) = model.current_mut()
                    && let Some(selection) = &mut chat.selection
                {
                    selection.has_typed = true;
                }
            }
            None => {
                end(model);
                return false;
            }
        },
        // These keys would change the input, which does not have the focus.
        (Some(Action::Edit(_) | Action::Complete | Action::DeleteOrQuit), _) | (None, None) => {}
        (Some(_), _) => return false,
    }
    true
}

fn step(model: &mut Model, from: At, next: fn(&Chat, At) -> Option<At>, most: usize) {
    let Some(chat) = model.current() else { return };
    let passed = std::iter::successors(next(chat, from), |at| next(chat, *at));
    let at = passed.take(most).last().unwrap_or(from);
    select(model, at);
}

/// Shows a long message as a whole, or folds it again.
fn unfold(model: &mut Model, at: At) {
    let Some(chat) = model.current_mut() else { return };
    let parts = bundle::parts(chat, at);
    let is_folded = !chat.unfolded.contains(&at);
    chat.unfolded.retain(|known| !parts.contains(known));
    if is_folded {
        chat.unfolded.extend(parts);
    }
    show(model);
}

fn copy(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let Some(text) = model.current().and_then(|chat| bundle::text(chat, at)) else { return };
    end(model);
    copy_text(model, &text, effects);
}

/// Copies a text as it was written.
pub(super) fn copy_text(model: &mut Model, text: &str, effects: &mut Vec<Effect>) {
    let text = clipboard::clean(text);
    let lines = text.lines().count();
    model.show_info(if lines == 1 { "Copied".to_owned() } else { format!("Copied {lines} lines") });
    effects.push(Effect::Display(Change::Copy(text)));
}

fn copy_link(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let Some(chat) = model.current_mut() else { return };
    let text = chat.text_at(at).unwrap_or_default().to_owned();
    let links = links::find(&text);
    let selection = chat.selection.as_mut().filter(|_| !links.is_empty());
    let Some(selection) = selection else { return model.show_info("That message has no link") };
    let next = selection.link % links.len();
    selection.link = next + 1;
    let link = links.get(next).and_then(|link| text.get(link.clone())).unwrap_or_default();
    effects.push(Effect::Display(Change::Copy(clipboard::clean(link))));
    model.show_info(match links.len() {
        1 => "Copied the link; o opens it".to_owned(),
        all => format!("Copied link {} of {all}; o opens it, u copies the next", next + 1),
    });
}

fn open_link(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let Some(chat) = model.current() else { return };
    let text = chat.text_at(at).unwrap_or_default();
    let number = chat.selected().map_or(0, |selection| selection.link).max(1);
    let link = links::find(text).get(number - 1).and_then(|link| text.get(link.clone()));
    match link.map(str::to_owned) {
        Some(link) => open(model, link, effects),
        None => model.show_info("That message has no link"),
    }
}

/// Opens a link that the user has chosen.
pub(super) fn open(model: &mut Model, link: String, effects: &mut Vec<Effect>) {
    if printable(&link) != link {
        model.show_error("The link has hidden characters and is not opened: copy it instead");
        return;
    }
    end(model);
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
            end(model);
            effects.push(Effect::Withdraw { ids: vec![id], edit: model.open });
            Ok(())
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

/// Fails if the key for a deletion may be the end of a word such as "did", which Enter follows.
fn may_ask(model: &Model, key: char) -> Result<(), String> {
    let selection = model.current().and_then(Chat::selected);
    if model.confirmation.is_none() && selection.is_some_and(|selection| selection.has_typed) {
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
    let confirmation = Some((Confirmation::Delete, id.0.to_string()));
    if model.confirmation == confirmation {
        effects.push(Effect::Withdraw { ids: vec![id], edit: None });
    } else if let Err(why) = may_ask(model, 'x') {
        model.show_info(why);
    } else {
        model.confirmation = confirmation;
        model.show_info("Discards this unsent message: Enter confirms");
    }
}

/// The selected message in words, for the line below the messages.
#[must_use]
pub(crate) fn summary(model: &Model) -> Option<String> {
    let chat = model.current()?;
    let selection = chat.selected()?;
    let at = selection.at;
    let (who, at_ms) = match at {
        At::Committed(seq) => {
            let message = chat.messages.get(&seq)?;
            let is_own = Some(message.sender) == model.me;
            let name = if is_own { model.name.clone() } else { chat.name_of(message.sender) };
            (name, message.at_ms)
        }
        At::Unsent(id) => (model.name.clone(), chat.pending.get(&id)?.at_ms),
    };
    let time = model.settings.clock.text(&model.local(at_ms));
    let state = state(model, chat, at);
    let keys = if selection.is_found { "" } else { " · y copies · ? all keys" };
    Some(format!("{who} {}: {state}{keys}", time.trim_start()))
}

/// The state of a message in words.
#[must_use]
pub(super) fn state(model: &Model, chat: &Chat, at: At) -> String {
    let seq = match at {
        At::Committed(seq) => seq,
        At::Unsent(id) => {
            let pending = chat.pending.get(&id);
            return match pending.map(|p| (&p.refused, p.accepted, p.sent)) {
                Some((Some(why), ..)) => format!("not sent: {why}"),
                Some((None, true, _)) => {
                    "saved by most servers, waits for the room's cluster".to_owned()
                }
                Some((None, false, true)) => "sent, not saved by most servers yet".to_owned(),
                _ => "waits on this machine".to_owned(),
            };
        }
    };
    let is_own = chat.messages.get(&seq).is_some_and(|message| Some(message.sender) == model.me);
    if !is_own {
        return if seq > chat.read { "unread".to_owned() } else { "read".to_owned() };
    }
    let in_room = chat.room.as_ref().and_then(|_| chat.reach(model.me, seq)?.words());
    in_room.unwrap_or_else(|| {
        let words = match chat.state(model.me, seq) {
            MessageState::Read => "read",
            MessageState::Delivered => "delivered",
            _ => "saved by most servers",
        };
        words.to_owned()
    })
}
