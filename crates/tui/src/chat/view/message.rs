//! Draws the timeline and its rows.

use super::Painter;
use super::frame::Columns;
use super::row::{Author, Row, Sign, TextRow};
use super::timeline::Window;
use crate::cells::{self, coordinate};
use crate::chat::model::{Chat, MessageState};
use crate::chat::text::lines::LineKind;
use crate::chat::text::markdown::Mark;
use crate::paint;
use crate::theme::Role;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use rustchat_chat::ids::UserId;
use rustchat_chat::text::alert_state::AlertState;

impl Painter<'_> {
    pub(super) fn timeline(&self, buf: &mut Buffer, chat: &Chat, window: &Window) {
        let area = self.layout.timeline;
        let columns = self.frame().columns(chat);
        for (y, row) in (window.first_y(area)..area.bottom()).zip(&window.rows) {
            self.row(buf, Rect { y, height: 1, ..area }, chat, row, columns);
        }
    }

    fn row(&self, buf: &mut Buffer, area: Rect, chat: &Chat, row: &Row, columns: Columns) {
        let dim = self.style(Role::Dim);
        let rule = self.style(Role::Rule);
        let at = |column: usize| (area.x + coordinate(column), area.y);
        let inner = Rect { x: area.x + 1, width: area.width - 2, ..area };
        match row {
            Row::Start => {
                let text = cells::clip(&self.start(chat), usize::from(area.width) - 1);
                paint::put(buf, area, at(1), &text, dim);
            }
            Row::Date(date) => paint::rule(buf, inner, area.y, date, rule, dim),
            Row::Unread(n) => {
                let style = self.style(Role::Unread);
                paint::rule(buf, inner, area.y, &format!("{n} new"), style, style);
            }
            Row::Gap(first, last) => {
                let count = last.since(*first) + 1;
                let text = match (count, self.model.ready() && chat.is_readable()) {
                    (1, true) => "loading 1 message".to_owned(),
                    (n, true) => format!("loading {n} messages"),
                    (1, false) => "1 message not loaded".to_owned(),
                    (n, false) => format!("{n} messages not loaded"),
                };
                paint::rule(buf, inner, area.y, &text, rule, dim);
            }
            Row::Notice(text) => {
                paint::put(buf, area, at(1), text, self.style(Role::System));
            }
            Row::Note { time, text } => {
                if columns.text > 0
                    && let Some(time) = time
                {
                    paint::put(buf, area, at(1), time, dim);
                    // No message has this sign, so none can look like a note.
                    paint::put(buf, area, at(columns.text - 2), "*", dim);
                }
                paint::put(buf, area, at(columns.text), text, dim);
            }
            Row::Name { author, time, .. } if columns.name.is_some() => {
                let x = paint::put(buf, area, at(1), time, dim);
                let x = x.max(at(1 + self.model.settings.clock.width()).0);
                self.author(buf, area, x + 1, chat, author);
            }
            Row::Name { author, time, sign, .. } => {
                let x = self.author(buf, area, at(columns.text.min(1)).0, chat, author);
                let x = paint::put(buf, area, (x + 1, area.y), time.trim_start(), dim);
                if let Some((glyph, role)) = sign.map(|sign| self.glyph(sign)) {
                    paint::put(buf, area, (x + 1, area.y), glyph, self.style(role));
                }
            }
            Row::Text(row) => {
                self.beside(buf, area, chat, row, columns);
                self.text(buf, area, row, columns);
            }
        }
    }

    /// Draws the name of a message's author, and returns the column after it.
    pub(super) fn author(
        &self,
        buf: &mut Buffer,
        area: Rect,
        x: u16,
        chat: &Chat,
        author: &Author,
    ) -> u16 {
        let available = usize::from(area.right().saturating_sub(x));
        let name = if cells::width(&author.name) <= available {
            author.name.clone()
        } else {
            super::members::names(chat).shorten(&author.name, available)
        };
        let style = self.name_style(author.user).add_modifier(Modifier::BOLD);
        paint::put(buf, area, (x, area.y), &name, style)
    }

    /// `None` stands for the user.
    pub(super) fn name_style(&self, user: Option<UserId>) -> Style {
        match user {
            Some(user) if Some(user) != self.model.me => self.theme.nick(user),
            _ => self.style(Role::Own),
        }
    }

    /// Draws the columns before the text: time, name and sign.
    fn beside(&self, buf: &mut Buffer, area: Rect, chat: &Chat, row: &TextRow, columns: Columns) {
        if columns.of(&row.line) == 0 {
            return;
        }
        let sign_x = area.x + coordinate(columns.text) - 3;
        paint::put(buf, area, (area.x + 1, area.y), &row.time, self.style(Role::Dim));
        if let Some(author) = &row.author {
            let x = sign_x.saturating_sub(coordinate(cells::width(&author.name) + 1));
            self.author(buf, area, x, chat, author);
        }
        if let Some((glyph, role)) = row.sign.map(|sign| self.glyph(sign)) {
            let cell = Rect { x: sign_x, width: 2, ..area };
            paint::put_right(buf, cell, area.y, glyph, self.style(role));
        }
    }

    fn text(&self, buf: &mut Buffer, area: Rect, row: &TextRow, columns: Columns) {
        let y = area.y;
        let left = area.x + coordinate(columns.of(&row.line));
        let is_code = matches!(row.line.kind, LineKind::Code { .. });
        let base = self.style(match (row.selected, row.is_faint, is_code) {
            (true, ..) => Role::Selected,
            (_, true, _) => Role::Dim,
            (_, _, true) => Role::Block,
            _ => Role::Text,
        });
        // On the background of the selection, only its own colour is known to be readable.
        let on_base = |role| if row.selected { base } else { base.patch(self.style(role)) };
        if row.selected || is_code {
            paint::fill(buf, Rect { x: left, width: area.right() - left, ..area }, base);
        }
        let mut x = left;
        for span in row.line.spans() {
            let style = self.marked(span.mark, row, on_base);
            x = paint::put(buf, area, (x, y), &span.text, style);
        }
        for label in &row.labels {
            x = paint::put(buf, area, (x, y), &label.text, on_base(label.role));
        }
        let inner = Rect { width: area.width - 1, ..area };
        paint::put_right(buf, inner, y, &row.receipt, on_base(Role::Dim));
        if let LineKind::Code { language, .. } = &row.line.kind {
            let (bar, role) =
                if row.has_more_left { ("‹", Role::Unread) } else { ("▎", Role::Dim) };
            paint::put(buf, area, (left.saturating_sub(1), y), bar, on_base(role));
            paint::put_right(buf, inner, y, language, on_base(Role::Dim));
            if row.has_more_right {
                paint::put_right(buf, area, y, "›", on_base(Role::Unread));
            }
        }
    }

    fn marked(&self, mark: Mark, row: &TextRow, on_base: impl Fn(Role) -> Style) -> Style {
        let roles = [
            (mark.has(Mark::DELIMITER), Role::Dim),
            (mark.has(Mark::LINK), Role::Link),
            (mark.has(Mark::MENTION) && row.mention, Role::Mention),
            (mark.has(Mark::RESOLVED), Role::Link),
            (mark.has(Mark::FAILED), Role::Warning),
            (mark.has(Mark::CODE), Role::Code),
            (mark.has(Mark::of_alert(AlertState::Bad)), Role::Error),
            (mark.has(Mark::of_alert(AlertState::Warning)), Role::Warning),
            (mark.has(Mark::of_alert(AlertState::Good)), Role::Good),
            (mark.has(Mark::QUOTE), Role::Dim),
        ];
        let role = roles.iter().find(|(applies, _)| *applies).map_or(Role::Text, |(_, role)| *role);
        let mut style = on_base(role);
        if mark.has(Mark::LINK) {
            style = style.add_modifier(Modifier::UNDERLINED);
        }
        if mark.has(Mark::DELIMITER) {
            return style;
        }
        // A user's text must never have the style of the program's own lines or numbers.
        let is_taken =
            |style| [Role::System, Role::Count].iter().any(|it| self.style(*it) == style);
        if mark.has(Mark::BOLD.with(Mark::RESOLVED)) {
            style = style.add_modifier(Modifier::BOLD);
        }
        if mark.has(Mark::ITALIC) {
            style = style.add_modifier(Modifier::ITALIC);
        }
        if is_taken(style) { style.add_modifier(Modifier::UNDERLINED) } else { style }
    }

    const fn glyph(&self, sign: Sign) -> (&'static str, Role) {
        let letters = self.theme.letters;
        let Sign::State(state) = sign else { return ("@", Role::Unread) };
        match state {
            MessageState::Failed => ("!", Role::Error),
            MessageState::Queued => (".", Role::Queued),
            MessageState::Committed => (if letters { "c" } else { "✓" }, Role::Committed),
            MessageState::Delivered => (if letters { "d" } else { "✓✓" }, Role::Delivered),
            MessageState::Read => (if letters { "r" } else { "✓✓" }, Role::Read),
        }
    }
}
