//! Lays out the timeline of a conversation as rows of text, and scrolls it. A block is a message
//! with the rows before it (a gap, the date, the unread line) and the notices after it. Consecutive
//! notes are one block. The tail is the block after the last message.

use crate::cells;
use crate::chat::model::{At, Chat, Content, Message, MessageState, Model, Notice, Reach, Scroll};
use crate::chat::settings::{Clock, Reading};
use crate::chat::text::lines::{self, LineCache, MarkedLine};
use crate::chat::text::notes;
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use ratatui::layout::Rect;
use rustchat_chat::ids::{MessageId, Seq, UserId};
use rustchat_client::LocalId;
use std::ops::Range;

/// Stands in for a sequence number: the block after the last message.
const TAIL: Seq = Seq::MAX;
/// Maximum width of names; narrower if all names are short.
const NICK: usize = 12;
/// Maximum width of names on a narrow screen.
const NICK_NARROW: usize = 8;
/// Cells between time and name: a space, two cells of state, a space.
const AFTER_TIME: usize = 4;
/// Cells between name and text.
const AFTER_NICK: usize = 2;
/// Messages of the same minute show the time once.
const MINUTE_MS: u64 = 60_000;
/// Time zone offsets are multiples of 15 minutes, so the date never changes within such a period.
const QUARTER_MS: u64 = 900_000;
/// A block of notes ends before each sequence number that is a multiple of this. This bounds the
/// search for its first note.
const NOTES: u64 = 512;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Row {
    /// The beginning of the conversation.
    Start,
    /// The beginning of a day.
    Date(String),
    /// The line above the unread messages, with their number.
    Unread(u64),
    /// Messages that are not loaded: first and last sequence number.
    Gap(Seq, Seq),
    /// A line of a message.
    Text {
        /// Only on the first line of the message.
        head: Option<Head>,
        text: MarkedLine,
        /// The message mentions the user.
        mention: bool,
        selected: bool,
        suffix: Suffix,
    },
    /// A line about changes of the room.
    Note {
        /// Only on the first line.
        time: Option<String>,
        text: String,
    },
    /// A line from the program.
    Notice(String),
}

/// Added by the program to the last line of a message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Suffix {
    #[default]
    Nothing,
    /// Why the message failed.
    Failure(String),
    /// How many members have it.
    Reach(String),
    /// How many more lines it has.
    Folded(String),
}

impl Suffix {
    fn with(&self, text: String) -> Self {
        match self {
            Self::Nothing => Self::Nothing,
            Self::Failure(_) => Self::Failure(text),
            Self::Reach(_) => Self::Reach(text),
            Self::Folded(_) => Self::Folded(text),
        }
    }

    #[must_use]
    pub(crate) fn text(&self) -> &str {
        match self {
            Self::Nothing => "",
            Self::Failure(text) | Self::Reach(text) | Self::Folded(text) => text,
        }
    }
}

/// The columns before the first line of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Head {
    /// `14:02`; empty if the message before is of the same minute.
    pub time: String,
    /// Only for own messages.
    pub state: Option<MessageState>,
    /// `None` on an unsent message while the user's ID is unknown.
    pub sender: Option<UserId>,
    /// The sender's name, aligned to the right.
    pub nick: String,
    /// The message mentions the user.
    pub mention: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Block {
    /// Number of rows before the message itself.
    pub lead: usize,
    /// Empty only for a tail, and for changes of other messages.
    pub rows: Vec<Row>,
}

/// What the timeline depends on, besides the conversation.
#[derive(Clone, Copy)]
pub(crate) struct Frame<'a> {
    pub me: Option<UserId>,
    pub name: &'a str,
    pub zone: &'a TimeZone,
    pub clock: &'a Clock,
    /// Cells in a row.
    pub width: usize,
    /// Rows in the window.
    pub height: usize,
    pub reading: Reading,
    pub cache: &'a LineCache,
    /// Shows texts as written and without indentation, for selecting with the mouse.
    pub bare: bool,
}

/// A message to be laid out.
struct MessageView<'a> {
    at: At,
    /// The message that it answers.
    about: Option<MessageId>,
    text: &'a str,
    suffix: Suffix,
}

/// A row of the timeline. Positions are ordered from top to bottom.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RowPosition {
    /// The first message of the block, or [`TAIL`].
    pub seq: Seq,
    /// The row within the block.
    pub row: usize,
}

/// The visible rows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Window {
    /// From top to bottom; fewer than the height if there are no more.
    pub rows: Vec<Row>,
    pub top: RowPosition,
    /// Highest sequence number of which a line is visible.
    pub last: Seq,
    /// Whether the very last row is visible.
    pub at_bottom: bool,
}

impl<'a> Frame<'a> {
    #[must_use]
    pub(crate) fn new(model: &'a Model, area: Rect) -> Self {
        let bare = model.settings.panes.bare;
        let reading = model.settings.reading;
        let written = Reading { markdown: false, folds: false, ..reading };
        Self {
            me: model.me,
            name: &model.name,
            zone: &model.zone,
            clock: &model.settings.clock,
            width: usize::from(area.width).saturating_sub(usize::from(!bare)),
            height: usize::from(area.height),
            reading: if bare { written } else { reading },
            cache: &model.lines,
            bare,
        }
    }

    fn nick_width(&self, chat: &Chat) -> usize {
        let most = if self.width < 50 { NICK_NARROW } else { NICK };
        if chat.room.is_some() {
            // A fixed width, so that texts do not shift when members join or leave.
            return most;
        }
        let names = chat.members.iter().map(|m| m.name.as_str()).chain([self.name]);
        names.map(cells::width).max().unwrap_or(0).clamp(3, most)
    }

    /// Cells before the text of a message.
    #[must_use]
    pub(super) fn indent(&self, chat: &Chat) -> usize {
        let before = self.clock.width() + AFTER_TIME + self.nick_width(chat) + AFTER_NICK;
        if self.bare { 0 } else { before }
    }

    fn local(&self, at_ms: u64) -> Zoned {
        let at = i64::try_from(at_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        at.unwrap_or(Timestamp::UNIX_EPOCH).to_zoned(self.zone.clone())
    }

    /// The block of a loaded message, or the tail.
    #[must_use]
    fn block(&self, chat: &Chat, seq: Seq) -> Block {
        let Some(message) = chat.messages.get(&seq) else { return self.tail(chat) };
        let before = chat.messages.range(..seq).next_back();
        let mut rows = self.lead(chat, seq, message, before);
        let lead = rows.len();
        let minute = |message: &Message| message.at_ms / MINUTE_MS;
        let mut above = chat.messages.range(..seq).rev().map(|(_, message)| message);
        let again = rows.is_empty()
            && !message.is_change()
            && above.find(|m| !m.is_change()).is_some_and(|above| minute(above) == minute(message));
        let at = self.local(message.at_ms);
        let time = if again { String::new() } else { self.clock.text(&at) };
        let next = self.next(chat, seq);
        match &message.content {
            Content::Note(_) if !is_selected(chat, seq) => {
                self.push_notes(chat, &mut rows, time, seq..next);
            }
            Content::Change(_) => {}
            // A selected topic is shown like a message of the user who set it.
            Content::Text(_) | Content::Mention(_) | Content::Deleted | Content::Note(_) => {
                let own = Some(message.sender) == self.me;
                let head = Head {
                    time,
                    state: own.then(|| chat.state(self.me, seq)),
                    sender: Some(message.sender),
                    nick: cells::right(&self.nick(chat, message), self.nick_width(chat)),
                    mention: !own && matches!(message.content, Content::Mention(_)),
                };
                let at = At::Committed(seq);
                let text = chat.text_at(at).unwrap_or_default();
                let suffix = self.suffix(chat, seq, message);
                let about = if chat.is_deleted(message) { None } else { message.about };
                self.push_text(chat, &mut rows, head, &MessageView { at, about, text, suffix });
                rows.extend(self.details(chat, at));
            }
        }
        rows.extend(self.notices(chat, seq..next));
        Block { lead, rows }
    }

    /// The rows before a message, given the loaded one before it.
    fn lead(
        &self,
        chat: &Chat,
        seq: Seq,
        message: &Message,
        before: Option<(&Seq, &Message)>,
    ) -> Vec<Row> {
        let first = chat.first();
        let mut rows = Vec::new();
        match before {
            None if seq <= first => rows.push(Row::Start),
            None => rows.push(Row::Gap(first, seq - 1)),
            Some((&last, _)) if last + 1 < seq => rows.push(Row::Gap(last + 1, seq - 1)),
            Some(_) => {}
        }
        if before.is_none() {
            rows.extend(self.notices(chat, Seq::ZERO..seq));
        }
        let at = self.local(message.at_ms);
        if before.is_none_or(|(_, b)| self.local(b.at_ms).date() != at.date()) {
            rows.push(Row::Date(at.strftime("%a %-d %b %Y").to_string()));
        }
        let marked = chat
            .unread_line
            .filter(|line| line.first <= seq && before.is_none_or(|(last, _)| *last < line.first));
        rows.extend(marked.map(|line| Row::Unread(line.count)));
        rows
    }

    /// The annotations after a message: edits and reactions, when it was written if it has waited,
    /// and how many members have the user's last message in a room.
    fn suffix(&self, chat: &Chat, seq: Seq, message: &Message) -> Suffix {
        let written = chat.waited_since(seq).map(|ms| {
            let at = self.local(ms);
            format!("written {} {}", at.strftime("%a"), self.clock.text(&at).trim_start())
        });
        let is_last = chat.room.is_some() && seq == chat.last_own;
        let reach = if is_last { chat.reach(self.me, seq) } else { None };
        let reach = reach.filter(|reach| reach.others > 1).and_then(Reach::words);
        let annotations = chat.annotations(message).into_iter();
        let parts: Vec<_> = annotations.chain(written).chain(reach).collect();
        if parts.is_empty() { Suffix::Nothing } else { Suffix::Reach(parts.join(" · ")) }
    }

    /// Whether two loaded messages are notes on the same line.
    fn is_one_line(&self, chat: &Chat, above: Seq, below: Seq) -> bool {
        let note = |seq| chat.messages.get(&seq).filter(|message| message.is_note());
        let (Some(a), Some(b)) = (note(above), note(below)) else { return false };
        above + 1 == below
            && !is_selected(chat, above)
            && !is_selected(chat, below)
            && !below.0.is_multiple_of(NOTES)
            && chat.unread_line.is_none_or(|line| line.first != below)
            && (a.at_ms / QUARTER_MS == b.at_ms / QUARTER_MS
                || self.local(a.at_ms).date() == self.local(b.at_ms).date())
    }

    /// The first message of the block that contains a loaded one.
    fn start(&self, chat: &Chat, seq: Seq) -> Seq {
        let mut start = seq;
        while self.is_one_line(chat, start.previous(), start) {
            start = start.previous();
        }
        start
    }

    /// The first message of the block after the one that begins with `seq`.
    fn next(&self, chat: &Chat, seq: Seq) -> Seq {
        let mut last = seq;
        while self.is_one_line(chat, last, last.next()) {
            last = last.next();
        }
        chat.messages.range(last.next()..).next().map_or(TAIL, |(&next, _)| next)
    }

    fn push_notes(&self, chat: &Chat, rows: &mut Vec<Row>, time: String, seqs: Range<Seq>) {
        let notes = chat.messages.range(seqs).filter(|(_, message)| message.is_note());
        let notes: Vec<_> = notes.map(|(_, message)| (message, chat.note_of(message))).collect();
        let notes = notes.iter().map(|(message, note)| (self.nick(chat, message), note.as_deref()));
        let available = self.width.saturating_sub(self.indent(chat)).max(1);
        let mut text = notes::line(notes);
        let mut time = Some(time);
        if self.bare {
            text = format!("{} * {text}", time.take().unwrap_or_default());
        }
        for text in cells::wrap(&text, available) {
            rows.push(Row::Note { time: time.take(), text });
        }
    }

    fn nick(&self, chat: &Chat, message: &Message) -> String {
        if Some(message.sender) == self.me {
            self.name.to_owned()
        } else if message.is_note() && message.sender.number == 0 {
            "an administrator".to_owned()
        } else {
            chat.name_of(message.sender)
        }
    }

    fn tail(&self, chat: &Chat) -> Block {
        let mut rows = Vec::new();
        let last = chat.messages.keys().next_back().copied();
        let next = last.map_or(chat.first(), |last| last + 1);
        if next <= chat.last_seq && chat.is_joined() {
            rows.push(Row::Gap(next, chat.last_seq));
        } else if last.is_none() {
            rows.push(Row::Start);
        }
        if last.is_none() {
            rows.extend(self.notices(chat, Seq::ZERO..TAIL));
        }
        let lead = rows.len();
        let mut minute = None;
        let mut day = chat.messages.values().next_back().map(|m| self.local(m.at_ms).date());
        for (id, pending) in &chat.pending {
            // A waiting message may be days old.
            let at = self.local(pending.at_ms);
            if day.replace(at.date()).is_some_and(|day| day != at.date()) {
                rows.push(Row::Date(at.strftime("%a %-d %b %Y").to_string()));
            }
            let state = match (&pending.refused, pending.accepted) {
                (Some(_), _) => MessageState::Failed,
                (None, true) => MessageState::Committed,
                (None, false) => MessageState::Queued,
            };
            let again = minute == Some(pending.at_ms / MINUTE_MS);
            minute = Some(pending.at_ms / MINUTE_MS);
            let head = Head {
                time: if again { String::new() } else { self.clock.text(&at) },
                state: Some(state),
                sender: self.me,
                nick: cells::right(self.name, self.nick_width(chat)),
                mention: false,
            };
            let suffix = pending.refused.as_ref().map(|why| format!("▸ not sent: {why}"));
            let suffix = suffix.map_or(Suffix::Nothing, Suffix::Failure);
            let at = At::Unsent(*id);
            // A change needs no quote, because its text describes it.
            let about = if pending.is_change { None } else { pending.about };
            self.push_text(
                chat,
                &mut rows,
                head,
                &MessageView { at, about, text: &pending.text, suffix },
            );
            rows.extend(self.details(chat, at));
            let here = chat.notices.iter().filter(|n| preceding_unsent(chat, n) == Some(*id));
            rows.extend(here.flat_map(|n| self.notice(&n.parts.join(" · "))));
        }
        Block { lead, rows }
    }

    fn push_text(&self, chat: &Chat, rows: &mut Vec<Row>, head: Head, view: &MessageView<'_>) {
        let MessageView { at, about, text, suffix } = view;
        let available = self.width.saturating_sub(self.indent(chat)).max(1);
        let selected = chat.selected().is_some_and(|selection| selection.at == *at);
        let mention = head.mention;
        let mut head = Some(head);
        let mut push = |text: MarkedLine, suffix: Suffix| {
            rows.push(Row::Text { head: head.take(), text, mention, selected, suffix });
        };
        if self.bare {
            push(MarkedLine::default(), Suffix::Nothing);
        }
        if let Some(quote) = self.quote(chat, *about, available) {
            push(quote, Suffix::Nothing);
        }
        let lines = self.cache.lines(text, available, self.reading);
        let is_whole = !self.reading.folds || chat.unfolded.contains(at);
        let shown = if is_whole { lines.len() } else { lines::folded(text, lines.len()) };
        for line in lines.iter().take(shown) {
            push(line.clone(), Suffix::Nothing);
        }
        if shown < lines.len() {
            push(
                MarkedLine::default(),
                Suffix::Folded(format!("▸ {} more lines", lines.len() - shown)),
            );
        }
        if *suffix == Suffix::Nothing {
            return;
        }
        if let Some(Row::Text { text, suffix: slot, .. }) = rows.last_mut()
            && *slot == Suffix::Nothing
            && text.width() + cells::width(suffix.text()) + 2 <= available
        {
            suffix.clone_into(slot);
            return;
        }
        for part in cells::wrap(suffix.text(), available) {
            let text = MarkedLine::default();
            let suffix = suffix.with(part);
            rows.push(Row::Text { head: None, text, mention, selected, suffix });
        }
    }

    /// The details of the selected message, if the user has asked for them.
    fn details(&self, chat: &Chat, at: At) -> Vec<Row> {
        let selection = chat.selected().filter(|selection| selection.at == at);
        let details = selection.into_iter().flat_map(|selection| &selection.details);
        details.flat_map(|text| self.notice(text)).collect()
    }

    /// The notices after the messages of this range, oldest first.
    fn notices(&self, chat: &Chat, after: Range<Seq>) -> Vec<Row> {
        let here = chat.notices.iter().filter(|n| after.contains(&n.after));
        let here = here.filter(|n| preceding_unsent(chat, n).is_none());
        here.flat_map(|n| self.notice(&n.parts.join(" · "))).collect()
    }

    fn notice(&self, text: &str) -> Vec<Row> {
        let mut lines = cells::wrap(text, self.width.saturating_sub(4).max(1)).into_iter();
        let first = lines.next().map(|line| Row::Notice(format!("~ {line}")));
        first.into_iter().chain(lines.map(|line| Row::Notice(format!("  {line}")))).collect()
    }

    #[must_use]
    pub(crate) fn window(&self, chat: &Chat) -> Window {
        let top = match chat.scroll {
            Scroll::Bottom => self.bottom_top(chat),
            Scroll::At { seq, line } => {
                let top = self.resolve(chat, seq, line);
                // Near the end, the window still shows as many rows as fit.
                top.min(self.bottom_top(chat))
            }
        };
        self.fill(chat, top)
    }

    fn fill(&self, chat: &Chat, top: RowPosition) -> Window {
        let mut out = Window { top, ..Window::default() };
        let RowPosition { mut seq, row: mut skip } = top;
        loop {
            let rows = self.block(chat, seq).rows;
            let shown = rows.len().saturating_sub(skip);
            let available = self.height - out.rows.len();
            out.rows.extend(rows.into_iter().skip(skip).take(available));
            if seq != TAIL && available > 0 {
                out.last = seq;
            }
            if shown > available || seq == TAIL {
                out.at_bottom = shown <= available;
                return out;
            }
            skip = 0;
            seq = self.next(chat, seq);
        }
    }

    /// The top row when scrolled to the end.
    fn bottom_top(&self, chat: &Chat) -> RowPosition {
        self.back(
            chat,
            RowPosition { seq: TAIL, row: self.block(chat, TAIL).rows.len() },
            self.height,
        )
    }

    /// `lines` rows up from a row.
    fn back(
        &self,
        chat: &Chat,
        RowPosition { mut seq, mut row }: RowPosition,
        lines: usize,
    ) -> RowPosition {
        let mut left = lines;
        while left > row {
            left -= row;
            let Some(before) = chat.messages.range(..seq).next_back() else {
                return RowPosition { seq, row: 0 };
            };
            seq = self.start(chat, *before.0);
            row = self.block(chat, seq).rows.len();
        }
        RowPosition { seq, row: row - left }
    }

    /// `lines` rows down from a row, but not past the end.
    fn forward(
        &self,
        chat: &Chat,
        RowPosition { mut seq, row }: RowPosition,
        lines: usize,
    ) -> RowPosition {
        let mut left = row + lines;
        loop {
            let rows = self.block(chat, seq).rows.len();
            if left < rows || seq == TAIL {
                return RowPosition { seq, row: left.min(rows) };
            }
            left -= rows;
            seq = self.next(chat, seq);
        }
    }

    /// The row of a scroll position. For a message that is not loaded, the next loaded one counts.
    fn resolve(&self, chat: &Chat, seq: Seq, line: i64) -> RowPosition {
        let found = chat.messages.range(seq..).next().map_or(TAIL, |(&seq, _)| seq);
        let is_loaded = found == seq;
        let found = self.start(chat, found);
        let lead = self.block(chat, found).lead;
        let line = if is_loaded { line } else { -i64::try_from(lead).unwrap_or(0) };
        let steps = usize::try_from(line.unsigned_abs()).unwrap_or(0);
        if line < 0 {
            self.back(chat, RowPosition { seq: found, row: lead }, steps)
        } else {
            self.forward(chat, RowPosition { seq: found, row: lead }, steps)
        }
    }

    /// The scroll position of a row. It counts from the message's own first line, so that it stays
    /// when rows before the message change.
    #[must_use]
    fn anchor(&self, chat: &Chat, RowPosition { seq, row }: RowPosition) -> Scroll {
        let lead = self.block(chat, seq).lead;
        let number = |n: usize| i64::try_from(n).unwrap_or(0);
        Scroll::At { seq, line: number(row) - number(lead) }
    }

    /// The scroll position after moving by `lines` rows; negative is up.
    #[must_use]
    pub(crate) fn scrolled(&self, chat: &Chat, lines: i64) -> Scroll {
        let top = self.window(chat).top;
        let steps = usize::try_from(lines.unsigned_abs()).unwrap_or(usize::MAX);
        let to =
            if lines < 0 { self.back(chat, top, steps) } else { self.forward(chat, top, steps) };
        if lines > 0 && self.fill(chat, to.min(self.bottom_top(chat))).at_bottom {
            return Scroll::Bottom;
        }
        self.anchor(chat, to)
    }

    /// The scroll position after moving as little as possible to show the selected message.
    #[must_use]
    pub(crate) fn showing_selected(&self, chat: &Chat) -> Scroll {
        let Some(at) = chat.selected().map(|selection| selection.at) else { return chat.scroll };
        let seq = match at {
            At::Committed(seq) => seq,
            At::Unsent(_) => TAIL,
        };
        let rows = self.block(chat, seq).rows;
        let is_selected = |row: &Row| matches!(row, Row::Text { selected: true, .. });
        let (Some(first), Some(last)) =
            (rows.iter().position(is_selected), rows.iter().rposition(is_selected))
        else {
            return chat.scroll;
        };
        let end = last + 1 + self.details(chat, at).len();
        let top = self.window(chat).top;
        // If the message is taller than the window, its first lines are shown.
        let to = top
            .max(self.back(chat, RowPosition { seq, row: end }, self.height))
            .min(RowPosition { seq, row: first });
        if to == top { chat.scroll } else { self.anchor(chat, to) }
    }

    /// The gap in the window or within one window of it. Of several, the one nearest to the end.
    #[must_use]
    pub(crate) fn gap(&self, chat: &Chat) -> Option<Gap> {
        let top = self.window(chat).top;
        let from = self.back(chat, top, self.height);
        let wide = Self { height: self.height * 3, ..*self };
        let rows = wide.fill(chat, from).rows;
        let (first, last) = rows.iter().rev().find_map(|row| match row {
            Row::Gap(first, last) => Some((*first, *last)),
            _ => None,
        })?;
        let asked = match chat.scroll {
            Scroll::At { seq, .. } if (first..=last).contains(&seq) => Some(seq),
            Scroll::At { seq: Seq::ZERO, .. } if first == chat.first() => Some(first),
            Scroll::At { .. } | Scroll::Bottom => None,
        };
        let from_above = asked.is_some() || top.seq < first;
        Some(Gap { first: asked.unwrap_or(first), last, from_above })
    }
}

/// Messages that are not loaded, from `first` to `last`. If the user has jumped into the middle of
/// them, the gap begins there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Gap {
    pub first: Seq,
    pub last: Seq,
    /// The view approaches the gap from above: load its first messages, not its last.
    pub from_above: bool,
}

fn is_selected(chat: &Chat, seq: Seq) -> bool {
    chat.selection.as_ref().is_some_and(|selection| selection.at == At::Committed(seq))
}

/// The unsent own message that the notice follows.
fn preceding_unsent(chat: &Chat, notice: &Notice) -> Option<LocalId> {
    chat.pending.range(..=notice.below?).next_back().map(|(id, _)| *id)
}

impl Frame<'_> {
    /// The line above an answer, in at most `width` cells.
    #[must_use]
    fn quote(&self, chat: &Chat, about: Option<MessageId>, width: usize) -> Option<MarkedLine> {
        let quoted = chat.quoted(self.me, self.name, about?);
        Some(MarkedLine::quote(&format!("> {quoted}"), width))
    }
}
