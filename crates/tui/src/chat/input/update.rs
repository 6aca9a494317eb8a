//! Updates the chat screen: takes a message, changes the model and returns effects. Pure: even the
//! time arrives as a message.

use super::commands::preferences;
use super::events::{self, members, pages, skips, waiting};
use super::{
    attributes, downloads, groups, jump, keys, list, lookups, mentions, mouse, navigation, notify,
    presence, previews, search, seen_mentions, switcher, targets, teams, threads, tray, typing,
    urgent, viewer,
};
use crate::chat::effect::Effect;
use crate::chat::model::activity::Viewing;
use crate::chat::model::overlay::Layer;
use crate::chat::model::unread::{UNREAD_SHOWN, expire_mutes_and_marks, update_unread_line};
use crate::chat::model::{Chat, Model, Scroll, UnreadLine};
use crate::chat::msg::{FileMsg, Msg};
use crate::chat::text::clipboard;
use crate::chat::view::frame::Frame;
use crate::chat::view::layout::Layout;
use crate::chat::view::timeline::Window;
use crossterm::event::KeyEventKind;
use rustchat_chat::ids::UserId;
use rustchat_client_core::{ClientError, Connection};

/// In plain mode, a question can be answered for this long, in milliseconds.
const PLAIN_QUESTION_MS: u64 = 60_000;

/// Changes the model and returns the effects. Call [`settle`] after each batch of messages.
pub(crate) fn update(model: &mut Model, msg: Msg) -> Vec<Effect> {
    let mut effects = Vec::new();
    if is_input(&msg) {
        effects = confirm_presence(model);
    }
    match msg {
        Msg::Now(now_ms) => model.now_ms = model.now_ms.max(now_ms),
        Msg::Key(key) if key.kind == KeyEventKind::Release => {}
        Msg::Key(key) => {
            let open = model.chats.open_key();
            let length = presence::draft_length(model);
            on_input(model, |model| keys::press(model, key, &mut effects));
            model.activity.touched |= open.is_some() && open == model.chats.open_key();
            effects.extend(presence::on_key(model, open, length));
        }
        Msg::Line(text) => {
            let open = model.chats.open_key();
            let previous_ms = model.activity.key_at_ms;
            on_input(model, |model| keys::line(model, &text, previous_ms, &mut effects));
            model.activity.touched |= open.is_some() && open == model.chats.open_key();
        }
        Msg::Mouse(event) => {
            touch(model);
            mouse::on_mouse(model, event, &mut effects);
        }
        Msg::Paste(text) => {
            model.navigation.cancel_jump();
            model.activity.touched = true;
            on_input(model, |model| typing::paste(model, &text, &mut effects));
        }
        Msg::Resize(columns, rows) => model.terminal.size = (columns, rows),
        Msg::Focus(focused) => {
            if focused {
                navigation::show_missed(model);
            }
            model.activity.focus = Some(focused);
            model.activity.focus_at_ms = model.now_ms;
        }
        Msg::Client(event) => events::on_event(model, event, &mut effects),
        Msg::HasPaging(has_paging) => model.has_paging = has_paging,
        Msg::HasThreads(has_threads) => model.has_threads = has_threads,
        Msg::Answer(answer) => answer.apply(model, &mut effects),
        // A client that fails says why, and then ends.
        Msg::Ended if matches!(model.network.connection, Connection::Failed(_)) => {}
        Msg::Ended => model.network.connection = Connection::Failed(ClientError::Closed),
        Msg::Committed { ids, first, conversation, first_seq, at_ms } => {
            waiting::on_committed(model, &ids, first, conversation, first_seq, at_ms);
        }
        Msg::NotSent { chat, bodies, why } => waiting::not_sent(model, chat, &bodies, &why),
        Msg::Sent(run) => {
            mentions::on_sent(model, &run);
            effects.extend(urgent::on_sent(model, &run));
        }
        Msg::SearchPart { number, part } => search::on_part(model, number, part, &mut effects),
        Msg::File(msg) => on_file(model, msg),
        Msg::SaveFailed(why) => waiting::drafts_not_saved(model, &why),
        Msg::Settings(result) => preferences::on_settings(model, *result, &mut effects),
        Msg::EffectDone(outcome) => model.show_outcome(outcome),
        Msg::Composed(result) => composed(model, result),
    }
    effects
}

fn is_input(msg: &Msg) -> bool {
    match msg {
        Msg::Key(key) => key.kind != KeyEventKind::Release,
        Msg::Line(_) | Msg::Mouse(_) | Msg::Paste(_) | Msg::Focus(true) => true,
        _ => false,
    }
}

/// Lets the messages that have waited for input count as read. This comes before the input is
/// handled, which may open another conversation.
fn confirm_presence(model: &mut Model) -> Vec<Effect> {
    let waiting = model.chats.current().filter(|chat| chat.needs_input(model.me)).map(|it| it.key);
    model.chats.iter_mut().for_each(|chat| chat.attention.input_upto = chat.last_seq);
    let Some(key) = waiting else { return Vec::new() };
    seen_mentions::watch(model, model.has_seen(key));
    update_unread_line(model, key);
    if model.has_seen(key) { settle_view(model) } else { Vec::new() }
}

fn on_file(model: &mut Model, msg: FileMsg) {
    match msg {
        FileMsg::Upload { id, step } => tray::on_step(model, id, step),
        FileMsg::Saving { message, progress } => model.transfers.on_progress(message, progress),
        FileMsg::Saved { message, result } => downloads::on_saved(model, message, result),
        FileMsg::Content { message, content } => viewer::on_content(model, message, content),
        FileMsg::Graphics(graphics) => model.terminal.graphics = graphics,
    }
}

/// Handles a key, a line or a paste. A question can be answered only by the next one of these, and
/// only while it is shown: a later Enter was meant for something else.
fn on_input(model: &mut Model, handle: impl FnOnce(&mut Model)) {
    let is_shown = if model.terminal.is_plain {
        model.now_ms.saturating_sub(model.activity.key_at_ms) < PLAIN_QUESTION_MS
    } else {
        model.flash.is_some()
    };
    if !is_shown {
        model.overlays.close(Layer::Confirmation);
    }
    let asked = model.overlays.confirmation().cloned();
    if asked.is_some() {
        model.flash = None;
    }
    touch(model);
    targets::fix(model);
    handle(model);
    if model.overlays.confirmation() == asked.as_ref() {
        model.overlays.close(Layer::Confirmation);
    }
    targets::fix(model);
}

/// Records user activity. Any key removes a hint; an error stays for a while.
fn touch(model: &mut Model) {
    navigation::show_missed(model);
    model.activity.key_at_ms = model.now_ms;
    model.navigation.is_starting = false;
    model.flash = model.flash.take().filter(|flash| flash.error);
    model.mark_unsaved();
}

/// Puts the text from the user's editor into the input.
fn composed(model: &mut Model, result: Result<String, String>) {
    model.terminal.is_composing = false;
    match result {
        Ok(text) if model.editor().is_command() => {
            model.editor_mut().set(&clipboard::clean(&text));
        }
        Ok(text) => model.editor_mut().set_pasted(&clipboard::clean(&text)),
        Err(why) => model.show_error(why),
    }
    touch(model);
}

/// Runs the housekeeping after updates: removes expired hints, follows the end of the timeline,
/// requests pages, and reports what was read. Messages may arrive in floods, so this runs once per
/// batch.
pub(crate) fn settle(model: &mut Model) -> Vec<Effect> {
    if model.flash.as_ref().is_some_and(|flash| flash.until_ms <= model.now_ms) {
        model.flash = None;
    }
    model.network.watch_outage(model.now_ms);
    let mut effects = Vec::from_iter(previews::settle(model));
    model.chats.arrange();
    navigation::open_at_start(model);
    navigation::settle_sidebar(model);
    effects.extend(lookups::look_up(model));
    groups::settle(model, &mut effects);
    effects.extend(jump::settle(model));
    search::settle(model, &mut effects);
    viewer::settle(model, &mut effects);
    effects.extend(list::request_offers(model).or_else(|| members::request(model)));
    effects.extend(switcher::request_rooms(model));
    effects.extend(pages::check_retention(model));
    effects.extend(urgent::request_text(model));
    effects.extend(teams::refresh(model));
    expire_mutes_and_marks(model);
    effects.extend(attributes::send_changes(model));
    effects.extend(settle_view(model));
    // After the view, which changes what is unread.
    effects.extend(seen_mentions::report(model));
    effects.extend(threads::settle(model));
    effects.extend(skips::request_backfill(model));
    effects.extend(notify::watch(model));
    let paging = model.awaiting().iter().map(|it| it.info.message).collect();
    model.banner.show(paging, model.now_ms);
    if model.saved.poll(model.now_ms) {
        effects.push(Effect::Remember(model.memory()));
    }
    effects
}

/// Follows the end of the timeline, reports what was read there, and requests missing pages.
fn settle_view(model: &mut Model) -> Vec<Effect> {
    let mut effects = Vec::new();
    let touched = std::mem::take(&mut model.activity.touched);
    let Some(layout) = Layout::of(model) else {
        model.activity.viewing = None;
        return effects;
    };
    let watched = model.watched() && !model.is_covered() && !model.navigation.is_starting;
    let now_ms = model.now_ms;
    let ready = model.ready();
    let Some(chat) = model.chats.current() else { return effects };
    let key = chat.key;
    let frame = Frame::new(model, layout.timeline);
    // Unread messages arrive after their count. Until then, the last row is not the end.
    let shows_end = |window: Window| {
        let has_end =
            chat.messages.contains_key(&chat.last_seq) && !window.has_gap_after(chat.read.upto);
        window.at_bottom && !chat.lacks_preview_end() && (chat.unread() == 0 || has_end)
    };
    let bottom = chat.viewport.scroll == Scroll::Bottom || shows_end(frame.window(chat));
    let shows_skipped = chat.read.first_skipped().is_some_and(|seq| {
        let window = frame.window(chat);
        window.top.seq <= seq && !window.has_gap_after(seq.previous()) && !model.is_covered()
    });
    let lacks = ready && !chat.is_fully_loaded();
    let view =
        lacks.then(|| (frame.window(chat), chat.paging.may_fetch(now_ms).then(|| frame.gap(chat))));
    let newest = if model.terminal.is_plain { UNREAD_SHOWN } else { 0 };
    // Passing through a conversation does not count as reading it: the user must stay, or press a
    // key.
    model.activity.viewing = match model.activity.viewing.filter(|viewing| viewing.chat == key) {
        _ if !(watched && bottom) => None,
        _ if touched => Some(Viewing { chat: key, since_ms: 0 }),
        viewing => viewing.or(Some(Viewing { chat: key, since_ms: now_ms })),
    };
    // A message that is to ring stays unread until it has.
    let seen =
        model.has_seen(key) && model.chats.current().is_some_and(|it| !notify::is_due(model, it));
    // Somebody who is typing looks at the input, and not at what has scrolled into view.
    let is_reading = touched && model.editor().text().is_empty();
    seen_mentions::watch(model, is_reading || model.has_seen(key));
    let Some(chat) = model.chats.current_mut() else { return effects };
    if shows_skipped {
        chat.read.on_skipped_shown();
    }
    if bottom {
        chat.viewport.scroll = Scroll::Bottom;
        if seen && !chat.needs_input(model.me) {
            effects.extend(read_to_end(chat, model.me));
        }
    }
    if let Some((window, gap)) = view {
        effects.extend(pages::request(chat, &window, gap.flatten(), newest, now_ms));
    }
    effects
}

/// Moves the read marker to the last message, unless that is not loaded and so was not seen. The
/// marker stops before a mention or a skipped message that the user has not seen.
fn read_to_end(chat: &mut Chat, me: Option<UserId>) -> Option<Effect> {
    let last = chat.last_seq;
    if chat.is_preview() || chat.read.upto >= last || !chat.messages.contains_key(&last) {
        return None;
    }
    // Notes are never unread. Reporting each as read would cost a log entry per viewer.
    if chat.unread() == 0 && chat.messages.shown(chat.read.upto + 1..).all(|(_, m)| m.is_quiet()) {
        return None;
    }
    let unseen = chat.unread_mentions().take(1).chain(chat.read.first_skipped()).min();
    let read = unseen.map_or(last, |seq| seq.previous());
    let has_moved = read > chat.read.upto;
    chat.set_read(me, read);
    if let Some(first) = unseen {
        chat.read.line = Some(UnreadLine { first, count: chat.unread() });
    }
    has_moved.then_some(Effect::Mark { conversation: chat.id?, read })
}
