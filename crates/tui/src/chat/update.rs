//! Updates the chat screen: takes a message, changes the model and returns effects. Pure: even the
//! time arrives as a message.

use super::display::Change;
use super::layout::Layout;
use super::list::{self, RoomsFor};
use super::memory::Memory;
use super::model::{ChatKey, Message, Model, Scroll};
use super::plain::printer::UNREAD_SHOWN;
use super::room_requests::RoomOrder;
use super::search::{SearchEffect, SearchMsg};
use super::settings::Settings;
use super::timeline::Frame;
use super::{attention, clipboard, events, inspect, jump, keys, long, members, mouse, notify};
use super::{pages, preferences, presence, rooms, search, selection, status, targets, waiting};
use crossterm::event::{KeyEvent, KeyEventKind, MouseEvent};
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::limits;
use rustchat_chat::mentions::Mentions;
use rustchat_chat::message::{Body, KIND_DELETION, KIND_TEXT, Run};
use rustchat_chat::name::UserName;
use rustchat_client::{
    ClientError, ClientEvent, Connection, FoundUser, LocalId, Presence, PresenceSettings,
    Recipient, Saved, WaitingMessage,
};
use rustchat_wire::message::{ConversationInfo, Member};

/// Maximum size of the text in the input, in bytes.
pub(super) const PASTE_BYTES: usize = 8 * limits::BODY_BYTES;
/// In plain mode, a question can be answered for this long, in milliseconds.
const PLAIN_QUESTION_MS: u64 = 60_000;

/// Input of [`update`].
#[derive(Clone, Debug)]
pub enum Msg {
    /// The current Unix time in milliseconds.
    Now(u64),
    Key(KeyEvent),
    /// A whole line, typed in plain mode.
    Line(String),
    Mouse(MouseEvent),
    Paste(String),
    /// The terminal's new columns and rows.
    Resize(u16, u16),
    /// Whether the terminal has focus.
    Focus(bool),
    Client(ClientEvent),
    /// The client stopped.
    Ended,
    /// All own messages that are queued or have failed.
    Waiting(Vec<WaitingMessage>),
    /// Own messages were committed, with consecutive sequence numbers.
    Committed {
        ids: Vec<LocalId>,
        /// ID of the first message; the numbers of the others follow on.
        first: MessageId,
        conversation: ConversationId,
        /// Sequence number of the first message.
        first_seq: u64,
        /// Unix time in milliseconds.
        at_ms: u64,
    },
    /// Texts could not be stored in the outbox, and are not sent.
    NotSent {
        chat: ChatKey,
        texts: Vec<String>,
        why: ClientError,
    },
    /// Waiting messages were withdrawn, except those that a server may already have.
    Withdrawn {
        taken: Vec<LocalId>,
        /// How many could not be withdrawn.
        late: usize,
        /// The last one, for the input of this conversation.
        edit: Option<(ChatKey, Body)>,
    },
    /// The server's warning about a message of the user.
    Warning(String),
    /// The answer to [`Effect::Lookup`].
    Found {
        chat: ChatKey,
        result: Result<FoundUser, ClientError>,
    },
    /// The answer to [`Effect::History`].
    Page {
        chat: ChatKey,
        result: Result<Vec<Run>, ClientError>,
    },
    /// The answer to [`Effect::Quote`].
    Quote {
        chat: ChatKey,
        message: MessageId,
        result: Result<Vec<Run>, ClientError>,
    },
    /// The answer to [`Effect::Join`], or why [`Effect::Create`] failed.
    Joined {
        chat: ChatKey,
        result: Result<ConversationId, ClientError>,
    },
    /// The answer to [`Effect::ChangeRoom`].
    RoomChanged {
        command: String,
        /// A status text, which may be empty, or why the change failed.
        result: Result<String, String>,
    },
    /// The answer to [`Effect::Rooms`].
    Rooms {
        search: String,
        purpose: RoomsFor,
        result: Result<Vec<ConversationInfo>, ClientError>,
    },
    /// The answer to [`Effect::Members`].
    Members {
        room: ConversationId,
        result: Result<Vec<Member>, ClientError>,
    },
    /// The answer to [`Effect::Search`].
    Search(SearchMsg),
    /// Who is online and who is writing now.
    Presence(Presence),
    /// Drafts cannot be saved, for this reason.
    SaveFailed(String),
    /// The user's settings were read again.
    Settings(Box<Result<Settings, String>>),
    /// The status text of an effect, which may be empty, or why it failed.
    EffectDone(Result<String, String>),
    /// The answer to [`Effect::Inspect`].
    Inspected {
        chat: ChatKey,
        /// Sequence number of the message.
        seq: u64,
        saved: Saved,
    },
    /// The answer to [`Effect::Compose`]: the new text, or why there is none.
    Composed(Result<String, String>),
}

/// What the program does after an update.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Store messages in the outbox and send them, in this order.
    Write {
        chat: ChatKey,
        to: Recipient,
        bodies: Vec<Body>,
    },
    /// Withdraw waiting messages.
    Withdraw {
        ids: Vec<LocalId>,
        /// Put the text of the last one into the input of this conversation.
        edit: Option<ChatKey>,
    },
    /// Send failed messages again.
    Retry(Vec<LocalId>),
    /// Find out which user has this name.
    Lookup {
        /// Returned with the answer.
        chat: ChatKey,
        /// In lower case.
        name: String,
    },
    Join {
        /// Returned with the answer.
        chat: ChatKey,
        /// With the `#`.
        name: String,
    },
    Create {
        /// Returned with the answer.
        chat: ChatKey,
        /// With the `#`.
        name: String,
        topic: String,
        private: bool,
    },
    ChangeRoom {
        room: ConversationId,
        order: RoomOrder,
        /// The command that requested the change. Returned with the answer.
        command: String,
    },
    /// List the rooms whose names contain `search`.
    Rooms {
        search: String,
        purpose: RoomsFor,
    },
    /// List the members of a room.
    Members {
        room: ConversationId,
    },
    /// Request a page of history, from `from` to `to` inclusive, and its later changes.
    History {
        /// Returned with the page.
        chat: ChatKey,
        conversation: ConversationId,
        from: u64,
        to: u64,
        /// Whether to read through a quorum.
        current: bool,
    },
    /// Request a message that another one refers to, and its changes.
    Quote {
        /// Returned with the answer.
        chat: ChatKey,
        conversation: ConversationId,
        message: MessageId,
    },
    /// Search or export messages.
    Search(SearchEffect),
    /// Report how far the user has read.
    Mark {
        conversation: ConversationId,
        /// Sequence number of the last message read.
        read: u64,
    },
    /// Change the presence settings.
    SetPresence(PresenceSettings),
    /// The user is writing in this conversation.
    Writing(ConversationId),
    /// Save this for the next start.
    Remember(Memory),
    /// Carry out a terminal operation other than drawing.
    Display(Change),
    /// Open this link in the browser.
    OpenLink(String),
    /// Ask the servers where a message is saved.
    Inspect {
        /// Returned with the answer.
        chat: ChatKey,
        conversation: ConversationId,
        seq: u64,
    },
    /// Let the user change this text in their editor.
    Compose(String),
    /// Connect to another server.
    Reconnect,
    /// Redraw every cell.
    Redraw,
    /// Return the terminal to the shell until the user comes back.
    Suspend,
    Quit,
}

/// Changes the model and returns the effects. Call [`settle`] after each batch of messages.
pub fn update(model: &mut Model, msg: Msg) -> Vec<Effect> {
    let mut effects = Vec::new();
    match msg {
        Msg::Now(now_ms) => model.now_ms = model.now_ms.max(now_ms),
        Msg::Key(key) if key.kind == KeyEventKind::Release => {}
        Msg::Key(key) => {
            let open = model.open;
            let length = presence::draft_length(model);
            on_input(model, |model| keys::press(model, key, &mut effects));
            model.touched |= open.is_some() && open == model.open;
            effects.extend(presence::on_key(model, open, length));
        }
        Msg::Line(text) => {
            let open = model.open;
            let previous_ms = model.key_at_ms;
            on_input(model, |model| keys::line(model, &text, previous_ms, &mut effects));
            model.touched |= open.is_some() && open == model.open;
        }
        Msg::Mouse(event) => {
            touch(model);
            mouse::on_mouse(model, event);
        }
        Msg::Paste(text) => {
            model.touched = true;
            on_input(model, |model| paste(model, &text));
        }
        Msg::Resize(columns, rows) => model.size = (columns, rows),
        Msg::Focus(focused) => model.focus = Some(focused),
        Msg::Client(event) => events::on_event(model, event),
        Msg::Ended => model.connection = Connection::Failed(ClientError::Closed),
        Msg::Waiting(all) => waiting::on_waiting(model, all, &mut effects),
        Msg::Committed { ids, first, conversation, first_seq, at_ms } => {
            waiting::on_committed(model, &ids, first, (conversation, first_seq), at_ms);
        }
        Msg::NotSent { chat, texts, why } => waiting::not_sent(model, chat, &texts, &why),
        Msg::Withdrawn { taken, late, edit } => waiting::on_withdrawn(model, &taken, late, edit),
        Msg::Found { chat, result } => waiting::found(model, chat, result, &mut effects),
        Msg::Page { chat, result } => pages::on_page(model, chat, result),
        Msg::Quote { chat, message, result } => pages::on_quote(model, chat, message, &result),
        Msg::Joined { chat, result } => rooms::on_joined(model, chat, result, &mut effects),
        Msg::RoomChanged { command, result } => match result {
            Ok(done) if done.is_empty() => {}
            Ok(done) => model.show_info(done),
            Err(why) => model.show_error(format!("{command}: {why}")),
        },
        Msg::Rooms { search, purpose, result } => list::on_rooms(model, &search, &purpose, result),
        Msg::Members { room, result } => list::on_members(model, room, result),
        Msg::Search(msg) => search::on_msg(model, msg),
        Msg::Warning(text) => events::on_warning(model, text),
        Msg::Presence(presence) => model.presence = presence,
        Msg::SaveFailed(why) => model.show_error(format!("Drafts cannot be saved: {why}")),
        Msg::Settings(result) => preferences::on_settings(model, *result, &mut effects),
        Msg::EffectDone(Ok(done)) if done.is_empty() => {}
        Msg::EffectDone(Ok(done)) => model.show_info(done),
        Msg::EffectDone(Err(why)) => model.show_error(why),
        Msg::Inspected { chat, seq, saved } => inspect::on_answer(model, chat, seq, &saved),
        Msg::Composed(result) => composed(model, result),
    }
    effects
}

/// Handles a key, a line or a paste. A question can be answered only by the next one of these, and
/// only while it is shown: a later Enter was meant for something else.
fn on_input(model: &mut Model, handle: impl FnOnce(&mut Model)) {
    let is_shown = if model.is_plain {
        model.now_ms.saturating_sub(model.key_at_ms) < PLAIN_QUESTION_MS
    } else {
        model.flash.is_some()
    };
    if !is_shown {
        model.confirmation = None;
    }
    let asked = model.confirmation.clone();
    if asked.is_some() {
        model.flash = None;
    }
    touch(model);
    targets::fix(model);
    handle(model);
    if model.confirmation == asked {
        model.confirmation = None;
    }
    targets::fix(model);
}

/// Records user activity. Any key removes a hint; an error stays for a while.
fn touch(model: &mut Model) {
    model.key_at_ms = model.now_ms;
    model.flash = model.flash.take().filter(|flash| flash.error);
    model.change();
}

/// Puts the text from the user's editor into the input.
fn composed(model: &mut Model, result: Result<String, String>) {
    model.is_composing = false;
    match result {
        Ok(text) if model.editor().is_command() => {
            model.editor_mut().0.set(&clipboard::clean(&text));
        }
        Ok(text) => model.editor_mut().0.set_pasted(&clipboard::clean(&text)),
        Err(why) => model.show_error(why),
    }
    touch(model);
}

/// Text that is far too long is rejected: editing it would be slow.
fn paste(model: &mut Model, text: &str) {
    let bytes = text.len().saturating_add(model.editor().text().len());
    if bytes > PASTE_BYTES {
        let (size, most) = (long::size(bytes), long::size(PASTE_BYTES));
        model.show_error(format!("Not pasted: the message would have {size}, the limit is {most}"));
        return;
    }
    selection::end(model);
    model.choice = None;
    model.editor_mut().0.paste(text);
    let text = model.editor().text();
    if !long::fits(text) {
        let (size, most) = (long::size(text.len()), long::size(limits::BODY_BYTES));
        let parts = long::split(text).len();
        model.show_error(format!(
            "Too long: {size}, the limit is {most}. It can be sent as {parts} messages"
        ));
    }
}

/// Runs the housekeeping after updates: removes expired hints, follows the end of the timeline,
/// requests pages, and reports what was read. Messages may arrive in floods, so this runs once per
/// batch.
pub(crate) fn settle(model: &mut Model) -> Vec<Effect> {
    if model.flash.as_ref().is_some_and(|flash| flash.until_ms <= model.now_ms) {
        model.flash = None;
    }
    status::watch(model);
    waiting::expire(model);
    model.arrange();
    let mut effects = waiting::look_up(model);
    effects.extend(jump::settle(model));
    effects.extend(list::request_offers(model).or_else(|| members::request(model)));
    attention::expire(model);
    effects.extend(notify::watch(model));
    effects.extend(model.due().map(Effect::Remember));
    let touched = std::mem::take(&mut model.touched);
    let Some(layout) = Layout::of(model) else {
        model.viewing = None;
        return effects;
    };
    let is_covered =
        model.help.is_some() || model.list.is_some() || model.search.is_open || model.is_composing;
    let watched = model.watched() && !is_covered;
    let me = model.me;
    let now_ms = model.now_ms;
    let ready = model.ready();
    let Some(chat) = model.current() else { return effects };
    let key = chat.key;
    let frame = Frame::new(model, layout.timeline);
    let bottom = chat.scroll == Scroll::Bottom || frame.window(chat).at_bottom;
    let lacks = ready && !chat.is_fully_loaded();
    let view = lacks.then(|| (frame.window(chat), chat.may_fetch(now_ms).then(|| frame.gap(chat))));
    let newest = if model.is_plain { UNREAD_SHOWN } else { 0 };
    // Passing through a conversation does not count as reading it: the user must stay, or press a
    // key.
    model.viewing = match model.viewing.filter(|(at, _)| *at == key) {
        _ if !(watched && bottom) => None,
        _ if touched => Some((key, 0)),
        viewing => viewing.or(Some((key, now_ms))),
    };
    let seen = model.has_seen(key);
    let Some(chat) = model.current_mut() else { return effects };
    if bottom {
        chat.scroll = Scroll::Bottom;
        let last = chat.last_seq;
        // Notes are never unread. Reporting each as read would cost a log entry per viewer.
        let can_be_unread = || chat.messages.range(chat.read + 1..).any(|(_, m)| !m.is_quiet());
        if seen
            && chat.read < last
            && chat.messages.contains_key(&last)
            && (chat.unread() > 0 || can_be_unread())
        {
            chat.set_read(me, last);
            effects.extend(chat.id.map(|conversation| Effect::Mark { conversation, read: last }));
        }
    }
    if let Some((window, gap)) = view {
        effects.extend(pages::request(chat, (&window, gap.flatten()), newest, now_ms));
    }
    effects
}

/// Adds a run of messages to its conversation.
pub(super) fn put_run(model: &mut Model, key: ChatKey, run: &Run) {
    let me = model.me;
    let messages = messages_of(model, key, run);
    let Some(chat) = model.chat_mut(key) else { return };
    for (seq, message) in messages {
        chat.put(me, seq, message);
    }
}

/// The messages of a run, with their sequence numbers. Notes the sender's name, and removes what
/// the run shows as deleted from the input history.
pub(super) fn messages_of(model: &mut Model, key: ChatKey, run: &Run) -> Vec<(u64, Message)> {
    let me = model.me;
    let own = model.name.clone();
    let cluster = model.cluster_name.clone();
    let Some(chat) = model.chat_mut(key) else { return Vec::new() };
    if !run.sender_name.is_empty() && !chat.names.contains_key(&run.sender) {
        chat.names.insert(run.sender, run.sender_name.clone());
    }
    // Users from before and after a restore have different cluster IDs, but names without an `@`.
    let is_same_cluster = me.is_none_or(|me| me.cluster == run.sender.cluster)
        || UserName::exact(&chat.name_of(run.sender)).is_ok();
    let is_named = |found: &Mentions| {
        found.names_in(&cluster, is_same_cluster).any(|name| name.as_str() == own)
    };
    let mut messages = Vec::new();
    let mut deleted = Vec::new();
    for (seq, body) in (run.first_seq..).zip(&run.bodies) {
        let content = chat.content(is_named, run.sender, body);
        let id = run.id(seq - run.first_seq);
        let at_ms = run.at_ms;
        let sender = run.sender;
        let message = Message { id, at_ms, sender, about: body.refers_to, content };
        if let Some(target) = body.refers_to.filter(|_| body.kind == KIND_DELETION) {
            deleted.append(&mut chat.own_texts(me, target));
        } else if body.is_deleted() {
            deleted.append(&mut chat.own_texts(me, id));
        }
        messages.push((seq, message));
    }
    model.forget_sent(&deleted);
    messages
}

/// The text of a message, or a placeholder for a kind that this version does not know.
pub(super) fn text(body: &Body) -> Box<str> {
    if body.kind == KIND_TEXT {
        String::from_utf8_lossy(&body.data).into()
    } else if let Some(words) = body.in_words() {
        words.into()
    } else {
        format!("(message of kind {}: update rustchat to read it)", body.kind).into()
    }
}

/// Sends messages to a conversation, in order.
pub(super) fn write(model: &mut Model, key: ChatKey, bodies: Vec<Body>, out: &mut Vec<Effect>) {
    let Some(chat) = model.chat_mut(key) else { return };
    if bodies.is_empty() {
        return;
    }
    if let Some(to) = chat.recipient() {
        // A change is displayed at its target message, so it does not scroll.
        if !bodies.iter().all(Body::is_change) {
            chat.scroll = Scroll::Bottom;
        }
        out.push(Effect::Write { chat: key, to, bodies });
    }
}
