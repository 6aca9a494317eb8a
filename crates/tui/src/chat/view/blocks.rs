//! Lays out messages as rows. A block is a message with the rows before it (a gap, the date, the
//! unread line) and the notices after it. Consecutive notes are one block. The tail is the block
//! after the last message. Changes of messages have no block.

use super::frame::{Frame, TAIL};
use super::hints::{reactions, written_text};
use super::row::{Author, Label, Row, Sign, TextRow};
use super::{files, urgent};
use crate::cells;
use crate::chat::model::conversation::edits::has_failed;
use crate::chat::model::transfers::Progress;
use crate::chat::model::urgent::without_marker;
use crate::chat::model::{At, Chat, Message, MessageState, Notice, Pending, Reach};
use crate::chat::text::emoji;
use crate::chat::text::lines::{self, Format, LineKind, MarkedLine};
use crate::chat::text::markdown::{Mark, MarkedMention};
use crate::keymap::Action;
use crate::theme::Role;
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_chat::messages::MentionSpan;
use rustchat_chat::push::Urgency;
use rustchat_chat::rooms::note_text;
use rustchat_chat::text::alert_state::StateLabel;
use rustchat_chat::text::{markup, mentions};
use rustchat_client_core::{LocalId, WaitingFile};
use std::ops::Range;

/// Messages of the same minute show the time once.
const MINUTE_MS: u64 = 60_000;
/// After a pause of this length, the author's name is shown again.
const PAUSE_MS: u64 = 5 * MINUTE_MS;
/// Time zone offsets are multiples of 15 minutes, so the date never changes within such a period.
const QUARTER_MS: u64 = 15 * MINUTE_MS;
/// A block of notes ends before each sequence number that is a multiple of this. This bounds the
/// search for its first note.
const NOTES: u64 = 512;
/// Different reactions that are shown until the message is unfolded.
const REACTIONS: usize = 5;
/// Different reactions that are shown at most.
const REACTIONS_UNFOLDED: usize = 100;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Block {
    /// Number of rows before the message itself.
    pub lead: usize,
    /// Empty only for a tail.
    pub rows: Vec<Row>,
}

/// Who wrote a message, and when.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Byline {
    /// `None` for a note.
    pub author: Option<Author>,
    pub at_ms: u64,
}

/// A message to be laid out.
struct MessageView<'a> {
    at: At,
    byline: Byline,
    /// Of the message directly above, unless another row is between them.
    above: Option<Byline>,
    /// The message that it quotes.
    about: Option<MessageId>,
    text: &'a str,
    sign: Option<Sign>,
    is_faint: bool,
    /// Each group stays on one row, if it fits into one.
    labels: Vec<Vec<Label>>,
    receipt: Option<String>,
    urgency: Option<Urgency>,
    /// The alert states in `text`; `None` without metadata.
    states: Option<&'a [StateLabel]>,
    /// The mentions that the servers have found in `text`.
    mentions: &'a [MentionSpan],
    /// The lists of an urgent message's recipients. Each begins a new row.
    answers: Vec<Label>,
}

impl Frame<'_> {
    /// The block of a loaded message, or the tail.
    pub(super) fn block(&self, chat: &Chat, seq: Seq) -> Block {
        let Some(message) = chat.messages.get(&seq) else { return self.tail(chat) };
        let before = chat.in_view(..seq).next_back();
        let mut rows = self.lead(chat, seq, message, before);
        let lead = rows.len();
        let above =
            if lead == 0 { before.and_then(|above| self.above(chat, above, seq)) } else { None };
        let next = self.next(chat, seq);
        // A selected topic is shown like a message of the user who set it.
        if message.is_note() && !is_selected(chat, seq) {
            let last = chat.in_view(seq..next).next_back().map_or(message, |(_, last)| last);
            self.push_notes(chat, &mut rows, self.new_time(above.as_ref(), last.at_ms), seq..next);
        } else {
            self.push_message(chat, &mut rows, self.committed(chat, seq, message, above));
        }
        rows.extend(self.notices(chat, seq..next));
        Block { lead, rows }
    }

    /// The byline of a message, unless a notice separates it from the block at `below`.
    fn above(&self, chat: &Chat, (seq, message): (&Seq, &Message), below: Seq) -> Option<Byline> {
        notices_after(chat, *seq..below).next().is_none().then(|| self.byline(chat, message))
    }

    pub(super) fn byline(&self, chat: &Chat, message: &Message) -> Byline {
        let author = (!message.is_note()).then(|| self.author(chat, message));
        Byline { author, at_ms: message.at_ms }
    }

    fn author(&self, chat: &Chat, message: &Message) -> Author {
        let user = Some(message.sender).filter(|sender| Some(*sender) != self.model.me);
        let mut name = self.model.signature(chat, message);
        if self.model.people.is_bot(user) {
            name.push_str(" [bot]");
        }
        Author { user, name }
    }

    /// The time of a message; empty if the one above is of the same minute.
    fn new_time(&self, above: Option<&Byline>, at_ms: u64) -> String {
        let is_shown = above.is_some_and(|above| above.at_ms / MINUTE_MS == at_ms / MINUTE_MS);
        if is_shown { String::new() } else { self.time(at_ms) }
    }

    fn committed<'a>(
        &self,
        chat: &'a Chat,
        seq: Seq,
        message: &'a Message,
        above: Option<Byline>,
    ) -> MessageView<'a> {
        let at = At::Committed(seq);
        let is_own = Some(message.sender) == self.model.me;
        let is_deleted = chat.is_deleted(message);
        // Markers only move forward, so the last own message stands for all before it.
        let is_last_own = is_own && seq == chat.own.last;
        let is_mention = !is_own && !is_deleted && chat.attention.mentioned().contains(&seq);
        let root = chat.viewport.thread.as_ref().map(|thread| thread.root);
        let state = is_last_own.then(|| Sign::State(chat.state(self.model.me, seq)));
        let reach =
            if is_last_own && chat.room.is_some() { chat.reach(self.model.me, seq) } else { None };
        let record =
            self.model.urgent_in(chat).into_iter().find(|it| it.info.message == message.id);
        let is_unfolded = chat.viewport.is_unfolded(at);
        MessageView {
            at,
            byline: Byline { author: Some(self.author(chat, message)), at_ms: message.at_ms },
            above,
            about: message.quoted().filter(|about| !is_deleted && Some(*about) != root),
            text: chat.text_at(at).unwrap_or_default(),
            sign: state.or(is_mention.then_some(Sign::Mention)),
            is_faint: is_deleted,
            labels: self.labels(chat, seq, message),
            receipt: reach.filter(|reach| reach.others > 1).and_then(Reach::words),
            urgency: self.model.urgency_of(chat, message),
            states: chat.labels_of(message),
            mentions: chat.mentions_in(message),
            answers: record
                .map(|it| urgent::answers(self.model, it.info, is_unfolded))
                .unwrap_or_default(),
        }
    }

    fn unsent<'a>(
        &self,
        chat: &Chat,
        id: LocalId,
        pending: &'a Pending,
        above: Option<Byline>,
    ) -> MessageView<'a> {
        let state = match (&pending.refused, pending.accepted) {
            (Some(_), _) => MessageState::Failed,
            (None, true) => MessageState::Committed,
            (None, false) => MessageState::Queued,
        };
        let author = Author { user: None, name: self.model.name.clone() };
        let failure = |why| vec![Label::new(format!("▸ not sent: {why}"), Role::Error)];
        let bar = |file: &WaitingFile| {
            let progress = Progress { done: file.stored, size: file.info.size };
            vec![Label::new(files::bar(progress), Role::Queued)]
        };
        let marker = pending.is_unquoted.then(|| crate::chat::model::IN_THREAD.to_owned());
        let upload = self.model.transfers.upload(id);
        let label = pending.refused.as_ref().map(failure).or_else(|| upload.map(bar));
        MessageView {
            at: At::Unsent(id),
            byline: Byline { author: Some(author), at_ms: pending.at_ms },
            above,
            // A change needs no quote, because its text describes it.
            about: if pending.is_change || pending.is_unquoted { None } else { pending.about },
            text: &pending.text,
            sign: Some(Sign::State(state)),
            is_faint: pending.refused.is_some(),
            labels: thread_label(chat, marker).into_iter().chain(label).collect(),
            receipt: None,
            urgency: if pending.is_change { None } else { Urgency::split(&pending.text).0 },
            states: None,
            mentions: &[],
            answers: Vec::new(),
        }
    }

    /// The gaps before `end`, back to the message `before`, or to the start of the conversation.
    fn gaps(&self, chat: &Chat, before: Option<Seq>, end: Seq) -> Vec<Row> {
        let from = before.map_or(chat.first(), Seq::next);
        let gaps = chat.gaps_in_view(from..end);
        let is_start = before.is_none() && gaps.first().is_none_or(|gap| gap.start > from);
        let mut rows = Vec::from_iter(is_start.then_some(Row::Start));
        rows.extend(gaps.into_iter().map(|gap| Row::Gap(gap.start, gap.end.previous())));
        if before.is_none() {
            rows.extend(self.notices(chat, Seq::ZERO..self.first_block(chat)));
        }
        rows
    }

    fn first_block(&self, chat: &Chat) -> Seq {
        chat.in_view(..).next().map_or(TAIL, |(seq, _)| *seq)
    }

    /// The rows before a message, given the one before it.
    fn lead(
        &self,
        chat: &Chat,
        seq: Seq,
        message: &Message,
        before: Option<(&Seq, &Message)>,
    ) -> Vec<Row> {
        let mut rows = self.gaps(chat, before.map(|(seq, _)| *seq), seq);
        if before.is_none_or(|(_, before)| !self.is_same_day(before.at_ms, message.at_ms)) {
            rows.push(Row::Date(self.date(message.at_ms)));
        }
        let is_here = |first| first <= seq && before.is_none_or(|(last, _)| *last < first);
        let marked = chat.read.line.filter(|line| is_here(line.first));
        rows.extend(marked.map(|line| Row::Unread(line.count)));
        rows
    }

    fn is_same_day(&self, a_ms: u64, b_ms: u64) -> bool {
        a_ms / QUARTER_MS == b_ms / QUARTER_MS
            || self.model.local(a_ms).date() == self.model.local(b_ms).date()
    }

    /// A message's labels: its thread, whether it was edited or pinned, its reactions, and when it was
    /// written if it has waited.
    fn labels(&self, chat: &Chat, seq: Seq, message: &Message) -> Vec<Vec<Label>> {
        let dim = |text: String| vec![Label::new(text, Role::Dim)];
        let mut labels =
            Vec::from_iter(thread_label(chat, self.model.thread_marker(chat, seq, message)));
        labels.extend(chat.is_edited(message).then(|| dim("edited".to_owned())));
        labels.extend(chat.failed_mentions(message).map(|it| vec![Label::new(it, Role::Warning)]));
        labels.extend(chat.pins.has(seq).then(|| dim("pinned".to_owned())));
        let reactions = chat.reactions(message);
        let is_unfolded = chat.viewport.is_unfolded(At::Committed(seq));
        let most = if is_unfolded { REACTIONS_UNFOLDED } else { REACTIONS };
        labels.extend(reactions.iter().take(most).map(|reaction| {
            let is_own = self.model.me.is_some_and(|me| reaction.by.contains_key(&me));
            let edge = if is_own { Role::Good } else { Role::Dim };
            vec![
                Label::new("[", edge),
                Label::new(format!("{} ", self.reaction_text(&reaction.label())), Role::Text),
                Label::new(reaction.by.len().to_string(), Role::Count),
                Label::new("]", edge),
            ]
        }));
        if reactions.len() > most {
            labels.push(dim(format!("▸ {} more", reactions.len() - most)));
        }
        if chat.viewport.thread.is_none() {
            let count = self.model.reply_count(chat, seq, message);
            labels.extend(count.map(|it| vec![Label::new(it.label(), Role::Count)]));
        }
        let written = chat.waited_since(seq).map(|ms| written_text(self.model, ms));
        labels.extend(written.map(|text| vec![Label::new(text, Role::Warning)]));
        labels
    }

    /// Leaves room for the count in the same row.
    fn reaction_text(&self, text: &str) -> String {
        let names = self.reading.emoji_names;
        let text = if names { emoji::spelled(text) } else { text.into() };
        cells::clip(&text, self.width / 3)
    }

    /// Whether two loaded messages are notes on the same line.
    fn is_one_line(&self, chat: &Chat, above: Seq, below: Seq) -> bool {
        let note = |seq| chat.messages.get(&seq).filter(|message| message.is_note());
        let (Some(a), Some(b)) = (note(above), note(below)) else { return false };
        above + 1 == below
            && !is_selected(chat, above)
            && !is_selected(chat, below)
            && !below.0.is_multiple_of(NOTES)
            && chat.read.line.is_none_or(|line| line.first != below)
            && notices_after(chat, above..below).next().is_none()
            && self.is_same_day(a.at_ms, b.at_ms)
    }

    /// The first message of the block that contains a loaded one.
    pub(super) fn start(&self, chat: &Chat, seq: Seq) -> Seq {
        let mut start = seq;
        while self.is_one_line(chat, start.previous(), start) {
            start = start.previous();
        }
        start
    }

    /// The first message of the block after the one that begins with `seq`.
    pub(super) fn next(&self, chat: &Chat, seq: Seq) -> Seq {
        let mut last = seq;
        while self.is_one_line(chat, last, last.next()) {
            last = last.next();
        }
        chat.in_view(last.next()..).next().map_or(TAIL, |(&next, _)| next)
    }

    fn push_notes(&self, chat: &Chat, rows: &mut Vec<Row>, time: String, seqs: Range<Seq>) {
        let notes = chat.in_view(seqs);
        let notes = notes.filter_map(|(_, it)| chat.note_of(it, &self.author(chat, it).name));
        let columns = self.columns(chat);
        let mut text = note_text::line(notes);
        let mut time = Some(time);
        if columns.name.is_none() {
            text = format!("{text}  {}", time.replace(String::new()).unwrap_or_default().trim());
        }
        if self.bare {
            text.insert_str(0, "* ");
        }
        for text in cells::wrap(text.trim_end(), columns.width) {
            rows.push(Row::Note { time: time.take(), text });
        }
    }

    fn tail(&self, chat: &Chat) -> Block {
        let last = chat.in_view(..).next_back();
        let end = if chat.is_readable() { chat.last_seq.next() } else { Seq::ZERO };
        let mut rows = self.gaps(chat, last.map(|(seq, _)| *seq), end);
        let lead = rows.len();
        let mut above =
            if lead == 0 { last.and_then(|last| self.above(chat, last, TAIL)) } else { None };
        let mut above_ms = last.map(|(_, message)| message.at_ms);
        for (id, pending) in &chat.own.pending {
            // A waiting message may be days old.
            if above_ms
                .replace(pending.at_ms)
                .is_some_and(|ms| !self.is_same_day(ms, pending.at_ms))
            {
                rows.push(Row::Date(self.date(pending.at_ms)));
                above = None;
            }
            let view = self.unsent(chat, *id, pending, above.take());
            above = Some(view.byline.clone());
            self.push_message(chat, &mut rows, view);
            for notice in chat.notices.iter().filter(|it| preceding_unsent(chat, it) == Some(*id)) {
                rows.extend(self.notice(&notice.parts.join(" · ")));
                above = None;
            }
        }
        Block { lead, rows }
    }

    fn push_message(&self, chat: &Chat, rows: &mut Vec<Row>, view: MessageView<'_>) {
        let columns = self.columns(chat);
        let selection = chat.selected().filter(|selection| selection.at == view.at);
        let blank = TextRow {
            mention: view.sign == Some(Sign::Mention),
            selected: selection.is_some(),
            is_faint: view.is_faint,
            ..TextRow::default()
        };
        let mut texts = self.text_rows(chat, &view, &blank);
        let Byline { author, at_ms } = view.byline;
        let continues = view.above.as_ref().is_some_and(|above| {
            above.author == author
                && above.at_ms.abs_diff(at_ms) < PAUSE_MS
                // If the time stands beside the name, a long run still needs one now and then.
                && (columns.name.is_some() || above.at_ms / QUARTER_MS == at_ms / QUARTER_MS)
        });
        let sign = if self.bare { view.sign } else { None };
        let mut author = if continues && sign.is_none() { None } else { author };
        let mut time = self.new_time(view.above.as_ref(), at_ms);
        let fits =
            |author: &Author| columns.name.is_some_and(|it| cells::width(&author.name) <= it);
        if let Some(author) = author.take_if(|author| !fits(author)) {
            let time =
                if columns.name.is_some() { std::mem::take(&mut time) } else { self.time(at_ms) };
            rows.push(Row::Name { author, time, sign, selected: blank.selected });
        }
        // A long link takes the columns before the text.
        let is_beside = author.is_some() || view.sign.is_some() && !self.bare;
        if is_beside && texts.first().is_some_and(|first| first.line.kind == LineKind::Link) {
            texts.insert(0, blank.clone());
        }
        if let Some(first) = texts.first_mut() {
            first.time = if columns.name.is_some() { time } else { String::new() };
            first.author = author;
            first.sign = view.sign;
        }
        for group in view.labels {
            push_labels(&mut texts, group, &blank, columns.width);
        }
        // Beside a list of answers, "read by all" would look like one.
        if let Some(receipt) = view.receipt
            && view.answers.is_empty()
        {
            let used = texts.last().and_then(TextRow::used);
            match texts.last_mut() {
                Some(last) if used.is_some_and(|it| it + receipt.len() + 2 <= columns.width) => {
                    last.receipt = receipt;
                }
                _ => texts.push(TextRow { receipt, ..blank.clone() }),
            }
        }
        texts.extend(view.answers.iter().flat_map(|list| label_rows(list, &blank, columns.width)));
        rows.extend(texts.into_iter().map(Row::Text));
        rows.extend(selection.into_iter().flat_map(|_| self.details(chat)));
    }

    /// The rows below the selected message: who has reacted, and what the user has asked about it.
    pub(super) fn details(&self, chat: &Chat) -> Vec<Row> {
        let spelled = |text: String| match self.reading.emoji_names {
            true => emoji::spelled(&text).into_owned(),
            false => text,
        };
        let asked = chat.selected().into_iter().flat_map(|selection| selection.details.clone());
        let texts = reactions(chat, self.model.me).map(spelled).into_iter().chain(asked);
        texts.flat_map(|text| self.notice(&text)).collect()
    }

    /// The badge, the quote of an answer, the text, and the line of its file.
    fn text_rows(&self, chat: &Chat, view: &MessageView<'_>, blank: &TextRow) -> Vec<TextRow> {
        let width = self.columns(chat).width;
        let badge = |urgency| TextRow { labels: vec![urgent::badge(urgency)], ..blank.clone() };
        let mut rows = Vec::from_iter(view.urgency.map(badge));
        if let Some(about) = view.about {
            let quoted = format!("> {}", self.model.quoted(chat, about));
            rows.push(TextRow { line: MarkedLine::quote(&quoted, width), ..blank.clone() });
        }
        let Some((caption, file)) = chat.attachment_at(view.at) else {
            rows.extend(self.lines(chat, view, without_marker(view.urgency, view.text), blank));
            return rows;
        };
        let caption = without_marker(view.urgency, caption);
        if !caption.is_empty() {
            rows.extend(self.lines(chat, view, caption, blank));
        }
        let shown_by = match view.at {
            At::Committed(seq) => files::shown_by(chat, seq, &self.model.settings.keymap),
            At::Unsent(_) => None,
        };
        let labels = files::line(file, shown_by.as_deref(), width);
        rows.push(TextRow { labels, ..blank.clone() });
        rows
    }

    /// The lines of a message's text, as far as they are unfolded.
    fn lines(
        &self,
        chat: &Chat,
        view: &MessageView<'_>,
        text: &str,
        blank: &TextRow,
    ) -> Vec<TextRow> {
        let width = self.columns(chat).width;
        let mut rows = Vec::new();
        let action = if self.reading.markdown { markup::action(text) } else { None };
        let action = action.zip(view.byline.author.as_ref());
        let action = action.map(|(action, author)| format!("* {} {action}", author.name));
        // The marker is hidden, and an action begins with its author's name instead of `/me`.
        let hidden = view.text.len() - without_marker(view.urgency, view.text).len();
        let end = hidden + text.len();
        let text = action.as_deref().unwrap_or(text);
        let moved = |at: usize| at.saturating_add(text.len()).saturating_sub(end);
        let shift = |it: &StateLabel| StateLabel {
            range: moved(it.range.start)..moved(it.range.end),
            state: it.state,
        };
        let states: Vec<_> = view.states.unwrap_or_default().iter().map(shift).collect();
        let format = Format { width, link_width: self.width, reading: self.reading };
        let is_bot = self.model.people.is_bot(view.byline.author.as_ref().and_then(|it| it.user));
        let states = (view.states.is_some() || !is_bot).then_some(states.as_slice());
        let reader = self.model.teams.names_for(&self.model.name);
        let marked = |span: &MentionSpan| MarkedMention {
            range: moved(span.range.start)..moved(span.range.end),
            mark: mention_mark(span, view.text, &reader),
        };
        let mentions: Vec<_> = view.mentions.iter().map(marked).collect();
        let lines = self.model.terminal.lines.lines(text, states, &mentions, format, &reader);
        let is_whole = !self.reading.folds || chat.viewport.is_unfolded(view.at);
        let shown = if is_whole { lines.len() } else { lines::folded(text, lines.len()) };
        rows.extend(lines.iter().take(shown).map(|line| match line.kind {
            LineKind::Code { widest, .. } => {
                let first = chat.viewport.code_column.min(widest.saturating_sub(width));
                TextRow {
                    line: line.slice(first..first + width),
                    has_more_left: first > 0 && line.width() > 0,
                    has_more_right: line.width() > first + width,
                    ..blank.clone()
                }
            }
            LineKind::Prose | LineKind::Link => TextRow { line: line.clone(), ..blank.clone() },
        }));
        if shown < lines.len() {
            let hint = match (chat.selected(), self.model.settings.keymap.first_key(Action::Select))
            {
                (Some(selection), _) if selection.at == view.at => " · enter shows them".to_owned(),
                (None, Some(key)) => format!(" · select it ({key}), enter"),
                _ => String::new(),
            };
            let label =
                Label::new(format!("▸ {} more lines{hint}", lines.len() - shown), Role::Dim);
            rows.push(TextRow { labels: vec![label], ..blank.clone() });
        }
        rows
    }

    /// The notices after the messages of this range, oldest first.
    fn notices(&self, chat: &Chat, after: Range<Seq>) -> Vec<Row> {
        notices_after(chat, after).flat_map(|it| self.notice(&it.parts.join(" · "))).collect()
    }

    pub(super) fn notice(&self, text: &str) -> Vec<Row> {
        let mut lines = cells::wrap(text, self.width.saturating_sub(4)).into_iter();
        let first = lines.next().map(|line| Row::Notice(format!("~ {line}")));
        first.into_iter().chain(lines.map(|line| Row::Notice(format!("  {line}")))).collect()
    }
}

/// `reader` has the names of the user and their teams.
fn mention_mark(span: &MentionSpan, text: &str, reader: &[&str]) -> Mark {
    let login = span.login(text);
    let is_reader =
        |name: &&str| login.split('@').next().is_some_and(|it| it.eq_ignore_ascii_case(name));
    let is_for_all = || mentions::find(&format!("@{login}")).iter().any(|it| it.is_for_all());
    if has_failed(span) {
        Mark::FAILED
    } else if reader.iter().any(is_reader) || is_for_all() {
        Mark::RESOLVED.with(Mark::MENTION)
    } else {
        Mark::RESOLVED
    }
}

/// A reply needs its marker only outside its thread.
fn thread_label(chat: &Chat, marker: Option<String>) -> Option<Vec<Label>> {
    if chat.viewport.thread.is_some() {
        return None;
    }
    marker.map(|it| vec![Label::new(it, Role::Dim)])
}

/// Appends labels to the last row, or to new ones if they do not fit.
fn push_labels(rows: &mut Vec<TextRow>, labels: Vec<Label>, blank: &TextRow, width: usize) {
    let needed: usize = labels.iter().map(|label| cells::width(&label.text)).sum();
    if let Some(last) = rows.last_mut() {
        let space = if last.labels.is_empty() { "  " } else { " " };
        if last.used().is_some_and(|used| used + space.len() + needed <= width) {
            last.labels.push(Label::new(space, Role::Text));
            return last.labels.extend(labels);
        }
    }
    match labels.as_slice() {
        [label] => rows.extend(label_rows(label, blank, width)),
        _ => rows.push(TextRow { labels, ..blank.clone() }),
    }
}

fn label_rows(label: &Label, blank: &TextRow, width: usize) -> Vec<TextRow> {
    let row = |text| TextRow { labels: vec![Label::new(text, label.role)], ..blank.clone() };
    cells::wrap(&label.text, width).into_iter().map(row).collect()
}

fn is_selected(chat: &Chat, seq: Seq) -> bool {
    chat.viewport.selection.as_ref().is_some_and(|selection| selection.at == At::Committed(seq))
}

/// The notices that follow the committed messages of this range.
fn notices_after(chat: &Chat, seqs: Range<Seq>) -> impl Iterator<Item = &Notice> {
    let here = chat.notices.iter().filter(move |notice| seqs.contains(&notice.after));
    here.filter(|notice| preceding_unsent(chat, notice).is_none())
}

/// The unsent own message that the notice follows.
fn preceding_unsent(chat: &Chat, notice: &Notice) -> Option<LocalId> {
    chat.own.pending.range(..=notice.below?).next_back().map(|(id, _)| *id)
}
