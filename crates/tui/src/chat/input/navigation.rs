//! Opens and closes conversations, and scrolls the timeline.

use crate::chat::model::overlay::Layer;
use crate::chat::model::selection::end_selection;
use crate::chat::model::{Answered, Chat, ChatKey, Model, NewGroup, Scroll, UnreadLine};
use crate::chat::view::frame::Frame;
use crate::chat::view::layout::Layout;
use crate::chat::view::sidebar::Sidebar;
use rustchat_chat::rows::RoomRole;

/// Rows that stay visible when scrolling by one screen.
const OVERLAP: i64 = 2;
/// Cells by which a key scrolls code sideways.
const CODE_STEP: isize = 24;

/// Toggles the bare view, which hides everything beside the messages.
pub(super) fn toggle_bare(model: &mut Model) {
    let panes = &mut model.settings.panes;
    panes.bare = !panes.bare;
    if panes.bare {
        model.show_info("The mouse now selects text alone. F5 brings the rest back");
    }
}

pub(super) fn toggle_members(model: &mut Model) {
    let panes = &mut model.settings.panes;
    panes.members = !panes.members;
    if panes.members && Layout::of(model).is_some_and(|layout| layout.members.is_none()) {
        model.show_info("No room for the members here; /who lists them");
    }
}

/// Opens a conversation. If more is unread than fits, it starts at the first unread message.
pub(super) fn open(model: &mut Model, key: ChatKey) {
    if model.chats.is_open(key) {
        return;
    }
    let left = model.chats.open_key();
    if let Some(left) = model.chats.current_mut() {
        // Keep the unread line until everything below it is read.
        if left.unread() == 0 {
            left.read.line = None;
        }
        left.viewport.selection = None;
        if left.draft.intent.is_none() && !left.draft.is_empty() {
            let thread = left.viewport.thread.as_ref();
            left.draft.restore_reply(thread.map(|thread| Answered::Thread(thread.root)));
        }
        left.viewport.close_thread();
        left.viewport.code_column = 0;
    }
    model.overlays.close(Layer::Choice);
    model.navigation.sidebar.scrolled_in = None;
    model.chats.switch_to(Some(key));
    if let Some(left) = left {
        forget_blank(model, left);
    }
    model.overlays.close(Layer::Confirmation);
    show_unread(model);
}

/// Opens the conversation of the last time. Without one, opens the user's only room. Among several
/// the user chooses, because opening one marks it as read.
pub(super) fn open_at_start(model: &mut Model) {
    if !model.navigation.is_starting {
        return;
    }
    let is_ready = model.ready();
    let mut rooms = model.chats.iter().filter(|chat| chat.role().is_some_and(RoomRole::is_present));
    let room = match (rooms.next(), rooms.next()) {
        (only, None) if is_ready => only,
        _ => None,
    };
    let last = model.last_open().filter(|chat| chat.is_readable() && !chat.listing.is_closed);
    // A draft without a conversation would be hidden.
    if model.input.home.is_empty()
        && let Some(chat) = last.or(room)
    {
        open(model, chat.key);
        // The login may have brought unread messages since it was opened.
        show_unread(model);
    }
    model.navigation.is_starting = !is_ready;
}

/// Scrolls to the first unread message, or to the end.
fn show_unread(model: &mut Model) {
    if let Some(chat) = model.chats.current_mut() {
        if chat.unread() == 0 {
            chat.read.line = None;
        }
        chat.viewport.scroll = chat.read.line.map_or(Scroll::Bottom, UnreadLine::scroll);
    }
}

/// Call it before the user's activity is recorded. An unattended chat follows the end, so unread
/// messages may have passed.
pub(super) fn show_missed(model: &mut Model) {
    let has_followed = |chat: &Chat| {
        chat.viewport.scroll == Scroll::Bottom
            && chat.unread() > 0
            && chat.viewport.thread.is_none()
    };
    if !model.watched()
        && !model.terminal.is_plain
        && model.chats.current().is_some_and(has_followed)
    {
        show_unread(model);
    }
}

/// Closes the open conversation.
pub(super) fn close(model: &mut Model) {
    end_selection(model);
    model.close_thread();
    model.chats.switch_to(None);
    model.activity.viewing = None;
}

/// Removes an empty conversation that was started with an unknown name, or a room that the user has
/// left. Text that was written there stays.
pub(super) fn forget_blank(model: &mut Model, key: ChatKey) {
    let gone = |c: &Chat| {
        let missing =
            c.is_empty() && c.is_missing() || c.listing.new_group == Some(NewGroup::Failed);
        let left = c.role().is_some_and(|role| role <= RoomRole::None);
        c.key == key && c.draft.is_empty() && c.own.pending.is_empty() && (missing || left)
    };
    model.chats.retain(|chat| !gone(chat));
}

pub(super) fn step(model: &mut Model, by: isize) {
    let count = isize::try_from(model.chats.listed().len()).unwrap_or(0);
    if count == 0 {
        return;
    }
    let at = model.chats.iter().position(|c| model.chats.is_open(c.key));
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
    let oldest = |chat: &&Chat| {
        let mut above = chat.messages.shown(chat.read.upto + 1..);
        let first =
            above.find(|(_, m)| chat.is_news(model.me, m)).map_or(u64::MAX, |(_, m)| m.at_ms);
        (chat.alerts() == 0, first)
    };
    let is_open = |chat: &Chat| model.chats.is_open(chat.key);
    let has_news = |chat: &Chat| chat.unread() > 0 || chat.mentions() > 0;
    let others = model.chats.iter().filter(|c| has_news(c) && !c.is_muted() && !is_open(c));
    match others.min_by_key(oldest).map(|chat| chat.key) {
        Some(key) => open(model, key),
        None if model.chats.current().is_some_and(|c| c.unread() > 0) => first_unread(model),
        None => model.show_info("No unread messages"),
    }
}

pub(super) fn first_unread(model: &mut Model) {
    model.close_thread();
    match model.chats.current().and_then(|chat| chat.read.line) {
        Some(line) => scroll_to(model, line.scroll()),
        None => model.show_info("No unread messages here"),
    }
}

pub(super) fn page(model: &Model) -> i64 {
    let rows = Layout::of(model).map_or(1, |layout| i64::from(layout.timeline.height));
    (rows - OVERLAP).max(1)
}

pub(super) fn scroll_page_up(model: &mut Model) {
    scroll(model, -page(model));
}

pub(super) fn scroll(model: &mut Model, lines: i64) {
    let Some(layout) = Layout::of(model) else { return };
    let Some(chat) = model.chats.current() else { return };
    let to = Frame::new(model, layout.timeline).scrolled(chat, lines);
    scroll_to(model, to);
}

/// Scrolls the blocks of code sideways; negative is to the left.
pub(super) fn scroll_code(model: &mut Model, steps: isize) {
    let Some((layout, chat)) = Layout::of(model).zip(model.chats.current()) else { return };
    let frame = Frame::new(model, layout.timeline);
    let most = frame.code_overflow(chat, &frame.window(chat));
    if let Some(chat) = model.chats.current_mut() {
        let from = chat.viewport.code_column.min(most);
        chat.viewport.code_column = from.saturating_add_signed(steps * CODE_STEP).min(most);
    }
}

/// Keeps the list of conversations where it is drawn, so that it moves on from there.
pub(super) fn settle_sidebar(model: &mut Model) {
    if let Some(area) = Layout::of(model).and_then(|layout| layout.sidebar) {
        model.navigation.sidebar.top = Sidebar::new(model, area).top;
    }
}

pub(super) fn scroll_to(model: &mut Model, to: Scroll) {
    if let Some(chat) = model.chats.current_mut() {
        chat.viewport.scroll = to;
    }
}
