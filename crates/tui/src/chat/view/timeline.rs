//! Which rows of a conversation are in view, and scrolling. [`super::blocks`] makes the rows.

use super::blocks::Byline;
use super::frame::{Frame, TAIL};
use super::row::{Row, Sign};
use crate::cells;
use crate::chat::model::{At, Chat, Scroll};
use crate::chat::text::lines::LineKind;
use ratatui::layout::{Position, Rect};
use rustchat_chat::ids::Seq;
use std::sync::Arc;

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
    /// The messages that mention the user, and whose beginning is visible.
    pub mentions: Vec<Seq>,
    /// Whether the very last row is visible.
    pub at_bottom: bool,
}

impl Window {
    /// The screen's row of its first row. A short timeline is aligned to the bottom, next to the
    /// input.
    pub(super) fn first_y(&self, area: Rect) -> u16 {
        area.bottom().saturating_sub(cells::coordinate(self.rows.len()))
    }

    /// Whether it shows that messages after this one are not loaded.
    pub(crate) fn has_gap_after(&self, seq: Seq) -> bool {
        self.rows.iter().any(|row| matches!(row, Row::Gap(_, last) if *last > seq))
    }

    /// Width of the widest block of code in view, in cells.
    fn widest_code(&self) -> usize {
        let widest = |row: &Row| match row {
            Row::Text(row) => match row.line.kind {
                LineKind::Code { widest, .. } => widest,
                LineKind::Prose | LineKind::Link => 0,
            },
            _ => 0,
        };
        self.rows.iter().map(widest).max().unwrap_or(0)
    }
}

impl Frame<'_> {
    pub(crate) fn window(&self, chat: &Chat) -> Window {
        let top = match chat.viewport.scroll {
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
            // The first row of a message may be only a quote, so the next one must fit too.
            let whole = if shown > available { available.saturating_sub(1) } else { shown };
            let is_mention =
                |row: &Row| matches!(row, Row::Text(it) if it.sign == Some(Sign::Mention));
            if rows.iter().skip(skip).take(whole).any(is_mention) {
                out.mentions.push(seq);
            }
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
            let Some(before) = chat.in_view(..seq).next_back() else {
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
        let found = chat.in_view(seq..).next().map_or(TAIL, |(&seq, _)| seq);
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
    fn anchor(&self, chat: &Chat, RowPosition { seq, row }: RowPosition) -> Scroll {
        let lead = self.block(chat, seq).lead;
        let number = |n: usize| i64::try_from(n).unwrap_or(0);
        Scroll::At { seq, line: number(row) - number(lead) }
    }

    /// The scroll position after moving by `lines` rows; negative is up.
    pub(crate) fn scrolled(&self, chat: &Chat, lines: i64) -> Scroll {
        let top = self.window(chat).top;
        let steps = usize::try_from(lines.unsigned_abs()).unwrap_or(usize::MAX);
        let to =
            if lines < 0 { self.back(chat, top, steps) } else { self.forward(chat, top, steps) };
        if lines > 0 && chat.lacks_preview_end() && chat.viewport.scroll != Scroll::Bottom {
            return self.anchor(chat, to.min(self.bottom_top(chat)));
        }
        if lines > 0 && self.fill(chat, to.min(self.bottom_top(chat))).at_bottom {
            return Scroll::Bottom;
        }
        self.anchor(chat, to)
    }

    /// The top rows of the windows that begin and that end with the selected message.
    fn tops_for_selected(&self, chat: &Chat) -> Option<(RowPosition, RowPosition)> {
        let at = chat.selected()?.at;
        let seq = match at {
            At::Committed(seq) => seq,
            At::Unsent(_) => TAIL,
        };
        let rows = self.block(chat, seq).rows;
        let first = rows.iter().position(Row::is_selected)?;
        let end = rows.iter().rposition(Row::is_selected)? + 1 + self.details(chat).len();
        let ending = self.back(chat, RowPosition { seq, row: end }, self.height);
        Some((RowPosition { seq, row: first }, ending))
    }

    /// The scroll position after moving as little as possible to show the selected message.
    pub(crate) fn showing_selected(&self, chat: &Chat) -> Scroll {
        let Some((beginning, ending)) = self.tops_for_selected(chat) else {
            return chat.viewport.scroll;
        };
        let top = self.window(chat).top;
        // If the message is taller than the window, its first lines are shown.
        let to = top.max(ending).min(beginning);
        if to == top { chat.viewport.scroll } else { self.anchor(chat, to) }
    }

    /// The scroll position after moving by at most `lines` rows to a hidden part of the selected
    /// message; `None` if there is none on that side.
    pub(crate) fn scrolled_in_selected(&self, chat: &Chat, lines: i64) -> Option<Scroll> {
        let (beginning, ending) = self.tops_for_selected(chat)?;
        if ending <= beginning {
            return None;
        }
        let top = self.window(chat).top;
        let steps = usize::try_from(lines.unsigned_abs()).ok()?;
        let to = match lines < 0 {
            true if top > beginning => self.back(chat, top, steps),
            false if top < ending => self.forward(chat, top, steps),
            _ => return None,
        };
        Some(self.anchor(chat, to.clamp(beginning, ending)))
    }

    /// Who wrote the message at the top of the window, and when; `None` above the first message.
    pub(super) fn top_byline(&self, chat: &Chat, window: &Window) -> Option<Byline> {
        let mut rows = window.rows.iter().take_while(|row| !matches!(row, Row::Date(_)));
        rows.find(|row| matches!(row, Row::Name { .. } | Row::Text(_) | Row::Note { .. }))?;
        let (_, message) = chat.in_view(..=window.top.seq).next_back()?;
        (window.top.seq != TAIL).then(|| self.byline(chat, message))
    }

    /// How far the code in view can be scrolled sideways, in cells.
    pub(crate) fn code_overflow(&self, chat: &Chat, window: &Window) -> usize {
        window.widest_code().saturating_sub(self.columns(chat).width)
    }

    /// The address of the link at this position of the screen. `area` is that of the timeline.
    pub(crate) fn link_at(&self, chat: &Chat, area: Rect, at: Position) -> Option<Arc<str>> {
        let window = self.window(chat);
        let row = window.rows.get(usize::from(at.y.checked_sub(window.first_y(area))?));
        let Some(Row::Text(row)) = row else { return None };
        let column = usize::from(at.x.checked_sub(area.x)?);
        row.line.link_at(column.checked_sub(self.columns(chat).of(&row.line))?)
    }

    /// The message whose labels are at this position of the screen, if it has a thread.
    pub(crate) fn thread_at(&self, chat: &Chat, area: Rect, at: Position) -> Option<Seq> {
        let window = self.window(chat);
        let index = usize::from(at.y.checked_sub(window.first_y(area))?);
        let Some(Row::Text(row)) = window.rows.get(index) else { return None };
        let column = usize::from(at.x.checked_sub(area.x)?);
        let column = column.checked_sub(self.columns(chat).of(&row.line))?;
        let seq = self.forward(chat, window.top, index).seq;
        let message = chat.messages.get(&seq)?;
        let has_thread = message.is_unquoted() || chat.reply_count(seq, message).replies > 0;
        (has_thread && (row.line.width()..row.used()?).contains(&column)).then_some(seq)
    }

    /// The gap in the window or within one window of it. Of several, the one nearest to the end.
    pub(crate) fn gap(&self, chat: &Chat) -> Option<Gap> {
        let top = self.window(chat).top;
        let from = self.back(chat, top, self.height);
        let wide = Self { height: self.height * 3, ..*self };
        let rows = wide.fill(chat, from).rows;
        let (first, last) = rows.iter().rev().find_map(|row| match row {
            Row::Gap(first, last) => Some((*first, *last)),
            _ => None,
        })?;
        let asked = match chat.viewport.scroll {
            Scroll::At { seq, .. } if (first..=last).contains(&seq) => Some(seq),
            Scroll::At { seq: Seq::ZERO, .. } if first == chat.first() => Some(first),
            Scroll::At { .. } | Scroll::Bottom => None,
        };
        // A view that follows the end may show older messages above the gap. Loading from there
        // would not move the gap out of the window, and so would load all of it. Only plain mode,
        // which prints messages in order, wants that.
        let follows_end = chat.viewport.scroll == Scroll::Bottom && !self.model.terminal.is_plain;
        let from_above = asked.is_some() || (top.seq < first && !follows_end);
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
