//! The rows of messages.

use super::Painter;
use super::timeline::{Head, Row, Suffix};
use crate::chat::model::MessageState;
use crate::chat::text::lines::MarkedLine;
use crate::chat::text::markdown::Mark;
use crate::paint;
use crate::theme::Role;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

impl Painter<'_> {
    /// Draws a [`Row::Text`]. Its text begins after `indent` cells.
    pub(crate) fn message(&self, buf: &mut Buffer, area: Rect, row: &Row, indent: u16) {
        let Row::Text { head, text, mention, selected, suffix } = row else { return };
        if let Some(head) = head {
            self.head(buf, area, head);
        }
        let failed = matches!(head, Some(Head { state: Some(MessageState::Failed), .. }));
        let role = match (*selected, failed, *mention) {
            (true, ..) => Role::Selected,
            (_, true, _) => Role::Dim,
            (_, _, true) => Role::Title,
            _ => Role::Text,
        };
        let left = (area.x + indent).min(area.right());
        let column = Rect { x: left, width: area.right() - left, ..area };
        if *selected && !text.is_empty() {
            paint::fill(buf, column, self.style(role));
        }
        let x = self.line(buf, column, text, role);
        let gap = u16::from(!text.is_empty()) * 2;
        let role = match suffix {
            _ if *selected => Role::Selected,
            Suffix::Failure(_) => Role::Error,
            _ => Role::Dim,
        };
        paint::put(buf, area, (x + gap, area.y), suffix.text(), self.style(role));
    }

    /// Draws a line and returns the column after it.
    fn line(&self, buf: &mut Buffer, area: Rect, line: &MarkedLine, role: Role) -> u16 {
        let mut x = area.x;
        for (text, mark) in line.parts() {
            x = paint::put(buf, area, (x, area.y), text, self.marked(mark, role));
        }
        x
    }

    fn marked(&self, mark: Mark, role: Role) -> Style {
        if mark.has(Mark::DELIMITER) {
            return self.style(if role == Role::Selected { role } else { Role::Dim });
        }
        let role = match role {
            Role::Text | Role::Title if mark.has(Mark::CODE) => Role::Code,
            Role::Text if mark.has(Mark::QUOTE) => Role::Dim,
            role => role,
        };
        let mut style = self.style(role);
        if mark.has(Mark::BOLD) {
            style = style.add_modifier(Modifier::BOLD);
        }
        if mark.has(Mark::LINK) {
            style = style.add_modifier(Modifier::UNDERLINED);
        }
        if mark.has(Mark::ITALIC) {
            let italic = style.add_modifier(Modifier::ITALIC);
            // A user's text must never have the style of the program's own lines.
            let is_taken = italic == self.style(Role::System);
            style = if is_taken { style.add_modifier(Modifier::UNDERLINED) } else { italic };
        }
        style
    }

    fn head(&self, buf: &mut Buffer, area: Rect, head: &Head) {
        paint::put(buf, area, (area.x, area.y), &head.time, self.style(Role::Dim));
        let clock = self.model.settings.clock.width();
        let state = area.x + u16::try_from(clock).unwrap_or(0) + 1;
        let sign = head.state.map(|state| self.glyph(state));
        if let Some((glyph, role)) = sign.or(head.mention.then_some(("@", Role::Unread))) {
            paint::put(buf, area, (state, area.y), glyph, self.style(role));
        }
        let own = head.sender.is_none() || head.sender == self.model.me;
        let style = match head.sender {
            Some(user) if !own => self.theme.nick(user.number),
            _ => self.style(Role::Own),
        };
        paint::put(buf, area, (state + 3, area.y), &head.nick, style);
    }

    const fn glyph(&self, state: MessageState) -> (&'static str, Role) {
        let letters = self.theme.letters;
        match state {
            MessageState::Failed => ("!", Role::Error),
            MessageState::Queued => (".", Role::Queued),
            MessageState::Committed => (if letters { "c" } else { "✓" }, Role::Committed),
            MessageState::Delivered => (if letters { "d" } else { "✓✓" }, Role::Delivered),
            MessageState::Read => (if letters { "r" } else { "✓✓" }, Role::Read),
        }
    }
}
