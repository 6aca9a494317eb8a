//! Decides which lines to write: compares the model with what was written before.

use super::answers::{self, PrintedSearch, text_lines};
use super::lines::Typed;
use super::urgent::{PrintedAnswers, PrintedPaging};
use crate::cells;
use crate::chat::model::list::members_text;
use crate::chat::model::network::quorum;
use crate::chat::model::overlay::{Help, Layer, Overlay};
use crate::chat::model::timers::TICK_MS;
use crate::chat::model::unread::UNREAD_SHOWN;
use crate::chat::model::urgent::without_marker;
use crate::chat::model::{
    At, Change, Chat, ChatKey, Content, IntentKind, Message, MessageState, Model, Notice, Reach,
    Scroll, ThreadState, commands,
};
use crate::chat::msg::Msg;
use crate::chat::view::frame::Frame;
use crate::chat::view::hints::{
    intent_summary, missing_replies, overdue_question, preview_summary, reactions, written_text,
};
use crate::chat::view::layout::Layout;
use crate::chat::view::row::Row;
use crate::chat::view::{presence, status, tray, urgent};
use rustchat_chat::ids::Seq;
use rustchat_chat::push::Urgency;
use rustchat_chat::text::markup;
use std::ops::Range;

/// Messages shown when a conversation is opened, if fewer are unread.
const SHOWN: usize = 5;
/// A connection is reported once it has lasted this long, in milliseconds.
const CONNECTION_MS: u64 = 1_000;
/// The state of the last own message is reported once it has lasted this long, in milliseconds.
const STATE_MS: u64 = 500;
/// Cells of a line about a file. The terminal wraps it.
const FILE_LINE: usize = 1_000;
/// Maximum width of a quoted message, in cells.
const QUOTE: usize = 60;

/// Tracks what was printed so far.
#[derive(Debug, Default)]
pub(crate) struct Printer {
    open: Option<ChatKey>,
    /// Sequence numbers of the open conversation's messages that were printed; empty before the
    /// first.
    written: Range<Seq>,
    /// The mentions that were printed in this batch.
    mentions: Vec<Seq>,
    /// How many unread mentions before the printed messages were pointed out.
    earlier_mentions: usize,
    /// The last notice written.
    notice: Option<Notice>,
    /// The date and time of the last message written.
    date: String,
    time: String,
    draft: String,
    tray: PrintedTray,
    urgent: PrintedAnswers,
    paging: PrintedPaging,
    /// The last question about overdue messages.
    overdue: Option<String>,
    /// How many messages the servers have rejected, also in earlier runs.
    rejected: Debounced<usize>,
    /// The last line about reading the open room without having joined it.
    preview: Option<String>,
    connection: Debounced<String>,
    /// The last own message in the open conversation, and its state.
    state: Debounced<(Seq, Option<String>)>,
    /// The selected message, and what was written about it.
    selected: Option<At>,
    details: Vec<String>,
    search: PrintedSearch,
    /// The user wants earlier messages.
    wants_older: bool,
    /// The user has typed something in the open conversation.
    has_typed: bool,
    /// The last input was a paste. If it has no final line break, its last line arrives with the
    /// next Enter.
    has_pasted: bool,
}

/// The lines about the files in the tray.
#[derive(Debug, Default)]
struct PrintedTray {
    attached: Vec<String>,
    uploads: Debounced<Vec<String>>,
}

impl PrintedTray {
    /// Files that the next line would send, and those that are slow to read or have failed.
    fn print(&mut self, model: &Model, out: &mut Vec<String>) {
        let Some(chat) = model.chats.current() else { return };
        let uploads: Vec<_> =
            chat.draft.tray.uploads.iter().map(|upload| tray::upload(upload, FILE_LINE)).collect();
        let after_ms = if uploads.is_empty() { 0 } else { STATE_MS };
        out.extend(self.uploads.report(uploads, model.now_ms, after_ms).unwrap_or_default());
        let attached: Vec<_> =
            chat.draft.attached().iter().map(|file| tray::attached(file, FILE_LINE)).collect();
        if attached != self.attached && !attached.is_empty() {
            out.extend(attached.iter().cloned());
            out.push("Your next line, or an empty one, sends that. /discard removes it".to_owned());
        }
        self.attached = attached;
    }
}

/// A value that is reported only after it has been stable for a while.
#[derive(Debug, Default)]
struct Debounced<T> {
    reported: Option<T>,
    /// The next value, and since when.
    next: Option<(T, u64)>,
}

impl<T: Clone + PartialEq> Debounced<T> {
    /// Returns a new value that has lasted for `after_ms`.
    fn report(&mut self, value: T, now_ms: u64, after_ms: u64) -> Option<T> {
        if self.reported.as_ref() == Some(&value) {
            self.next = None;
            return None;
        }
        let since = match &self.next {
            Some((next, since)) if *next == value => *since,
            _ => now_ms,
        };
        if now_ms.saturating_sub(since) < after_ms {
            self.next = Some((value, since));
            return None;
        }
        self.reported = Some(value.clone());
        self.next = None;
        Some(value)
    }
}

impl Printer {
    /// Converts what was typed.
    pub(crate) fn typed(&mut self, model: &mut Model, typed: Typed) -> Msg {
        let had_pasted = self.has_pasted;
        self.has_pasted = matches!(typed, Typed::Paste(_));
        let text = match typed {
            Typed::Paste(text) => return pasted(model, &text),
            Typed::Line(text)
                if had_pasted && !text.is_empty() && commands::parse(&text).is_none() =>
            {
                return pasted(model, &text);
            }
            Typed::Line(text) => text,
        };
        self.wants_older = text.trim().eq_ignore_ascii_case("/older");
        let first = self.written.start;
        if let Some(chat) = model.chats.current_mut() {
            chat.viewport.scroll = match self.wants_older {
                true if !self.written.is_empty() => Scroll::At { seq: first, line: 0 },
                _ => Scroll::Bottom,
            };
        }
        self.draft.clear();
        self.selected = None;
        self.details = Vec::new();
        self.has_typed = true;
        Msg::Line(text)
    }

    /// The new lines to print. Call it after each batch of messages.
    pub(crate) fn lines(&mut self, model: &mut Model) -> Vec<String> {
        let mut out = Vec::new();
        let now_ms = model.now_ms;
        out.extend(self.connection.report(connection(model), now_ms, CONNECTION_MS));
        // A list stays open until the server has sent its entries.
        if model.overlays.list().is_none_or(|list| list.entries.is_some()) {
            match model.overlays.close(Layer::FullScreen) {
                Some(Overlay::Help(Help { filter, .. })) => out.extend(answers::commands(&filter)),
                Some(Overlay::List(list)) => out.extend(answers::entries(model, &list)),
                _ => {}
            }
        }
        self.search.print(model, &mut out);
        if model.chats.open_key() != self.open {
            self.open(model, &mut out);
        }
        let preview = preview_summary(model);
        if preview != self.preview {
            out.extend(preview.iter().map(|text| text.replace(" · ", ", ")));
            self.preview = preview;
        }
        self.thread(model, &mut out);
        if let Some(chat) = model.chats.current() {
            self.older(model, chat, &mut out);
            self.messages(model, chat, &mut out);
            self.point_to_mentions(chat, &mut out);
            self.urgent.print(model, chat, &self.written, &mut out);
            self.notices(chat, &mut out);
            self.selection(model, chat, &mut out);
            let state = (chat.own.last, own_state(model, chat));
            out.extend(self.state.report(state, now_ms, STATE_MS).and_then(|(_, text)| text));
        }
        for (key, seq) in self.mentions.drain(..).filter_map(|seq| Some((self.open?, seq))) {
            model.activity.mentions_in_view.entry((key, seq)).or_insert(now_ms);
        }
        out.extend(model.flash.take().map(|flash| flash.text));
        let overdue = overdue_question(model);
        if overdue != self.overdue {
            out.extend(overdue.clone());
            self.overdue = overdue;
        }
        self.report_rejected(model, &mut out);
        self.paging.print(model, &mut out);
        self.tray.print(model, &mut out);
        let draft = model.editor().text();
        if draft != self.draft && !draft.ends_with('\n') {
            draft.clone_into(&mut self.draft);
            if !draft.is_empty() {
                out.extend(text_lines("Your draft: ", draft));
                out.push(self.hint(model).to_owned());
            }
        }
        out
    }

    /// As [`Model::next_update_in`], with the lines that wait for a state to last.
    pub(crate) fn next_update_in(&self, model: &Model) -> Option<u64> {
        let waits = self.connection.next.is_some()
            || self.state.next.is_some()
            || self.rejected.next.is_some()
            || self.tray.uploads.next.is_some();
        if waits { Some(TICK_MS) } else { model.next_update_in() }
    }

    /// Prints what the screen's status bar counts. Overdue messages have their own question.
    fn report_rejected(&mut self, model: &Model, out: &mut Vec<String>) {
        let pending = model.chats.iter().flat_map(|chat| chat.own.pending.values());
        let count = pending.filter(|it| it.refused.is_some() && !it.is_overdue).count();
        // A message to a mistyped name is rejected only until it has returned to the input.
        let after_ms = if count == 0 { 0 } else { STATE_MS };
        if let Some(count @ 1..) = self.rejected.report(count, model.now_ms, after_ms) {
            out.push(format!("Messages not sent: {count}. /queue lets you send or discard them"));
        }
    }

    /// A hint about the pending draft.
    fn hint(&self, model: &Model) -> &'static str {
        let intent = model.chats.current().and_then(|chat| chat.draft.intent.as_ref());
        match intent.map(|intent| intent.kind) {
            _ if self.has_pasted => "An empty line sends it, another line is added to it",
            Some(IntentKind::Edit) => {
                "An empty line saves the edit, another line replaces it, a command cancels"
            }
            _ => "An empty line sends it, another line replaces it",
        }
    }

    /// Prints the heading after the open conversation has changed.
    fn open(&mut self, model: &Model, out: &mut Vec<String>) {
        let connection = std::mem::take(&mut self.connection);
        let search = self.search;
        let paging = self.paging;
        let overdue = self.overdue.take();
        let rejected = std::mem::take(&mut self.rejected);
        *self = Self {
            open: model.chats.open_key(),
            connection,
            search,
            paging,
            overdue,
            rejected,
            ..Self::default()
        };
        let Some(chat) = model.chats.current() else {
            return out.push("No conversation is open. /switch lists them".to_owned());
        };
        let unread = match chat.unread() {
            0 => String::new(),
            unread => format!(", {unread} unread"),
        };
        let room = chat.room.as_ref().map_or_else(String::new, |room| {
            let topic =
                if room.info.topic.is_empty() { "no topic" } else { room.info.topic.as_str() };
            format!(", {}, {topic}", members_text(room.info.members))
        });
        let online = match presence::online(model, chat) {
            Some(count) => format!(", {count} online"),
            None => {
                let word = chat.peer.and_then(|peer| presence::word(model, peer));
                word.map_or_else(String::new, |word| format!(", {word}"))
            }
        };
        let about: String = model.about(chat.peer).iter().flat_map(|fact| [", ", fact]).collect();
        let pins = if chat.pins.is_empty() { "" } else { ". /pins lists its pins" };
        out.push(format!("Now in {}{about}{online}{unread}{room}{pins}", chat.title));
        // Announce a reply in progress.
        if chat.draft.editor.is_empty() {
            out.extend(intent_summary(model));
        }
        out.extend(
            chat.invitation_text().map(|it| format!("{it}: /join accepts, /leave declines")),
        );
        // Do not report the state of messages sent before the conversation was opened.
        self.state.reported = Some((chat.own.last, own_state(model, chat)));
        self.notice = answers(chat).next_back().cloned();
    }

    /// New messages, or the last ones of a conversation that was just opened.
    fn messages(&mut self, model: &Model, chat: &Chat, out: &mut Vec<String>) {
        if self.written.is_empty() {
            let is_loaded = chat.messages.contains_key(&chat.last_seq);
            if !is_loaded && model.ready() {
                return;
            }
            let Some(first) = first_shown(chat) else { return };
            self.written = first..first;
        }
        // After joining from a preview, pushed messages overtake those since the last poll.
        if model.ready() && chat.is_loading(self.written.end) {
            return;
        }
        // A line is written once, so it waits for its quote.
        if awaits(model, chat, self.written.end..Seq::MAX) {
            return;
        }
        let is_new = self.written.is_empty() && !self.has_typed;
        for (seq, message) in chat.messages.range(self.written.end..) {
            let is_typed = chat.own.written_ms(*seq).is_some() && chat.waited_since(*seq).is_none();
            // Skip messages that the user has just typed: the terminal has echoed them. In a newly
            // opened conversation, skip changes: its messages are printed in their current form.
            let is_shown = if is_new { !message.is_change() } else { !is_typed };
            if is_shown {
                self.message(model, chat, *seq, message, out);
            }
            self.written.end = *seq + 1;
        }
    }

    /// Points out unread mentions before the printed messages.
    fn point_to_mentions(&mut self, chat: &Chat, out: &mut Vec<String>) {
        let count = chat.unread_mentions().filter(|seq| *seq < self.written.start).count();
        if count > self.earlier_mentions {
            let more = if chat.attention.has_unlisted_mentions { " or more" } else { "" };
            out.push(format!("Earlier unread mentions: {count}{more}. /mentions lists them"));
        }
        self.earlier_mentions = count;
    }

    /// Prints a thread once it is loaded, and closes it.
    fn thread(&mut self, model: &mut Model, out: &mut Vec<String>) {
        let is_loaded = |chat: &&Chat| {
            chat.viewport.thread.as_ref().is_some_and(|it| it.state != ThreadState::Loading)
        };
        let Some(chat) = model.chats.current().filter(is_loaded) else { return };
        out.push("Start of the thread".to_owned());
        chat.in_view(..).for_each(|(seq, message)| self.message(model, chat, *seq, message, out));
        out.extend(missing_replies(chat).map(str::to_owned));
        out.push("End of the thread".to_owned());
        model.close_thread();
    }

    /// Prints earlier messages after `/older`, once they are loaded.
    fn older(&mut self, model: &Model, chat: &Chat, out: &mut Vec<String>) {
        if !self.wants_older {
            return;
        }
        let Some(layout) = Layout::of(model) else { return };
        let window = Frame::new(model, layout.timeline).window(chat);
        let has = |matches: fn(&Row) -> bool| window.rows.iter().any(matches);
        if has(|row| matches!(row, Row::Gap(..))) && model.ready() {
            return;
        }
        let from = window.top.seq.min(self.written.start);
        if awaits(model, chat, from..self.written.start) {
            return;
        }
        self.wants_older = false;
        let earlier = chat.messages.range(from..self.written.start);
        for (seq, message) in earlier.filter(|(_, message)| !message.is_change()) {
            self.message(model, chat, *seq, message, out);
        }
        self.written.start = from;
        if has(|row| matches!(row, Row::Start)) {
            out.push(format!("This is the start of {}", chat.title));
        } else if has(|row| matches!(row, Row::Gap(..))) {
            out.push("Earlier messages cannot be loaded: no server answers".to_owned());
        }
    }

    /// The message that a command has selected, and what is known about it.
    fn selection(&mut self, model: &Model, chat: &Chat, out: &mut Vec<String>) {
        let selection = chat.selected();
        let at = selection.map(|selection| selection.at);
        if at != self.selected {
            if matches!(at, Some(At::Committed(seq)) if awaits(model, chat, seq..seq + 1)) {
                return;
            }
            self.selected = at;
            self.details = Vec::new();
            if let Some(At::Committed(seq)) = at
                && let Some(message) = chat.messages.get(&seq)
            {
                self.message(model, chat, seq, message, out);
            }
        }
        let asked = selection.into_iter().flat_map(|selection| selection.details.clone());
        let details: Vec<_> = reactions(chat, model.me).into_iter().chain(asked).collect();
        let new = details.iter().filter(|text| !self.details.contains(text));
        out.extend(new.map(|text| text.replace(" · ", ", ")));
        self.details = details;
    }

    fn message(
        &mut self,
        model: &Model,
        chat: &Chat,
        seq: Seq,
        message: &Message,
        out: &mut Vec<String>,
    ) {
        let at = model.local(message.at_ms);
        let date = at.strftime("%a %-d %b %Y").to_string();
        let time = model.settings.clock.text(&at);
        if date != self.date {
            out.push(date.clone());
        }
        let stamp = if date == self.date && time == self.time { "" } else { time.trim_start() };
        let stamp = if stamp.is_empty() { String::new() } else { format!("{stamp} ") };
        self.date = date;
        self.time = time;
        let name = model.signature(chat, message);
        let quoted = || {
            let quoted = message.about.map(|id| model.quoted(chat, id));
            cells::clip(&quoted.unwrap_or_default(), QUOTE)
        };
        match &message.content {
            Content::Text(_) | Content::Deleted => {
                let mentions = chat.attention.mentioned().contains(&seq);
                self.mentions.extend(mentions.then_some(seq));
                let why = match (mentions, message.is_unquoted()) {
                    (false, _) => "",
                    // It may only be in a thread that the user follows.
                    (true, true) => ", for you",
                    (true, false) => " mentions you",
                };
                let mut begin = format!("{stamp}{name}{why}");
                let urgency = match &message.content {
                    // Older servers send no metadata, and their record arrives after the message,
                    // when its line is already printed.
                    Content::Text(text) if !model.has_paging && !chat.is_deleted(message) => {
                        Urgency::of(text.as_bytes())
                    }
                    _ => model.urgency_of(chat, message),
                };
                begin.extend(urgency.map(|it| format!(", {}", urgent::word(it))));
                if message.quoted().is_some() {
                    begin.push_str(&format!(", answering \"{}\"", quoted()));
                }
                if chat.viewport.thread.is_none() {
                    begin.extend(
                        model.thread_marker(chat, seq, message).map(|it| format!(", {it}")),
                    );
                    let count = model.reply_count(chat, seq, message);
                    begin.extend(count.map(|it| format!(", {}", it.words())));
                }
                if let Some(ms) = chat.waited_since(seq) {
                    begin.push_str(&format!(", {}", written_text(model, ms)));
                }
                begin.extend(chat.failed_mentions(message).map(|text| format!(" ({text})")));
                if chat.pins.has(seq) {
                    begin.push_str(", pinned");
                }
                if chat.is_edited(message) {
                    begin.push_str(", edited");
                }
                for reaction in chat.reactions(message).iter() {
                    begin.push_str(&format!(", [{} {}]", reaction.label(), reaction.by.len()));
                }
                let text = without_marker(urgency, chat.text_of(message).unwrap_or_default());
                let action = markup::action(text).map(|action| format!("* {name} {action}"));
                out.extend(text_lines(&format!("{begin}: "), action.as_deref().unwrap_or(text)));
            }
            Content::Note { .. } => {
                out.extend(chat.note_of(message, &name).map(|note| format!("{stamp}{note}")));
            }
            Content::Change(Change::Edit(text)) => {
                out.extend(text_lines(&format!("{stamp}{name} edited a message: "), text));
            }
            Content::Change(Change::Reaction(text)) => {
                out.push(format!("{stamp}{name} reacted {text} to \"{}\"", quoted()));
            }
            Content::Change(Change::Deletion) => {
                out.push(format!("{stamp}{name} deleted a message"));
            }
            Content::Change(Change::Nothing) => {}
        }
    }

    /// Prints new answers to commands.
    fn notices(&mut self, chat: &Chat, out: &mut Vec<String>) {
        let is_last = |notice: &&Notice| {
            let last = self.notice.as_ref();
            last.is_some_and(|last| (last.at_ms, &last.parts) == (notice.at_ms, &notice.parts))
        };
        let all: Vec<_> = answers(chat).collect();
        let from = all.iter().rposition(is_last).map_or(0, |at| at + 1);
        for notice in all.iter().skip(from) {
            out.push(notice.parts.join(", "));
            self.notice = Some((*notice).clone());
        }
    }
}

/// Whether an answer is on its way that may change the lines of these messages.
fn awaits(model: &Model, chat: &Chat, seqs: Range<Seq>) -> bool {
    model.ready() && (chat.awaits(seqs.clone()) || chat.awaits_reply_counts(seqs))
}

/// Adds lines to the draft without sending it.
fn pasted(model: &Model, text: &str) -> Msg {
    let draft = model.editor().text();
    let is_begun = draft.is_empty() || draft.ends_with('\n');
    Msg::Paste(if is_begun { text.to_owned() } else { format!("\n{text}") })
}

/// Notices that never change: the answers to commands. The connection has a line of its own.
fn answers(chat: &Chat) -> impl DoubleEndedIterator<Item = &Notice> {
    chat.notices.iter().filter(|notice| !notice.folds)
}

/// The first message to show of a conversation that was just opened. All later ones are loaded.
fn first_shown(chat: &Chat) -> Option<Seq> {
    let unread = chat.read.line.map(|line| line.first);
    let mut first = None;
    for (count, (&seq, _)) in chat.messages.range(..).rev().enumerate() {
        let is_gap = first.is_some_and(|first| seq + 1 != first);
        let is_unread = unread.is_some_and(|unread| seq >= unread);
        if is_gap || count >= UNREAD_SHOWN || count >= SHOWN && !is_unread {
            break;
        }
        first = Some(seq);
    }
    first
}

/// The state of the connection in words.
fn connection(model: &Model) -> String {
    let has_leader = model.network.cluster.is_none_or(|state| state.leader.is_some());
    match model.network.cluster.is_none_or(quorum) {
        true if model.ready() && has_leader => {
            format!("Connected to {}", model.network.cluster_name)
        }
        true if model.ready() => status::ELECTING.to_owned(),
        _ => status::connection(model).0,
    }
}

/// The state of the user's last message in words.
fn own_state(model: &Model, chat: &Chat) -> Option<String> {
    let waiting = chat.unsent().waiting;
    if waiting > 0 {
        let (messages, them) =
            if waiting == 1 { ("message waits", "it") } else { ("messages wait", "them") };
        return Some(format!("Your {messages} here until the servers have saved {them}"));
    }
    if chat.own.pending.values().any(|pending| pending.accepted) {
        let title = &chat.title;
        return Some(format!(
            "Your message is saved by the servers, and waits to appear in {title}"
        ));
    }
    if chat.own.last == Seq::ZERO {
        return None;
    }
    let state = match chat.state(model.me, chat.own.last) {
        MessageState::Read => "read",
        MessageState::Delivered => "delivered",
        _ => "saved by the servers",
    };
    let reach = chat.reach(model.me, chat.own.last).filter(|reach| reach.others > 1);
    Some(format!("Your message is {}", reach.and_then(Reach::words).as_deref().unwrap_or(state)))
}
