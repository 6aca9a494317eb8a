//! Overlays that cover the screen: the help, and lists to choose from.

use super::layout::text_width;
use super::names::Names;
use super::{Painter, help, presence};
use crate::chat::model::list::{Collection, List, ListKind};
use crate::chat::model::overlay::Help;
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

/// Words of a choice that are visible at a time.
const WORDS: usize = 8;

impl Painter<'_> {
    /// Clears the screen except for a title and a footer, and returns the area between them.
    pub(super) fn overlay(&self, buf: &mut Buffer, area: Rect, title: &str, foot: &str) -> Rect {
        paint::fill(buf, area, self.style(Role::Text));
        let line = self.style(Role::Rule);
        paint::rule(buf, area, area.y, title, line, self.style(Role::Title));
        paint::rule(buf, area, area.bottom() - 1, foot, line, self.style(Role::Text));
        let width = text_width(area.width);
        Rect::new((area.width - width) / 2, 1, width, area.height.saturating_sub(2))
    }

    pub(crate) fn help(&self, buf: &mut Buffer, area: Rect, help: &Help) {
        let foot = "Typing filters, Esc closes, PgUp and PgDn scroll";
        let inner = self.overlay(buf, area, &help.filter.after("help"), foot);
        let lines = help::lines(self.model, help);
        for (y, line) in
            (inner.top()..inner.bottom()).zip(lines.iter().skip(help.first_line.into()))
        {
            let role = if line.is_heading { Role::Unread } else { Role::Title };
            paint::put(buf, inner, (inner.x, y), &line.keys, self.style(role));
            let second = inner.x + cells::coordinate(help::key_width(inner.width));
            paint::put(buf, inner, (second, y), &line.text, self.style(Role::Text));
        }
    }

    /// The words to choose from, above the input.
    pub(crate) fn choice(&self, buf: &mut Buffer) {
        let Some(choice) = self.model.overlays.choice() else { return };
        let area = self.layout.timeline;
        let rows = choice.words.len().min(WORDS).min(usize::from(area.height));
        let first = choice.selected.map_or(0, |at| (at + 1).saturating_sub(rows));
        let shown = choice.words.iter().enumerate().skip(first).take(rows);
        let widest = shown.clone().map(|(_, word)| cells::width(&word.shown)).max().unwrap_or(0);
        let width = u16::try_from(widest + 2).unwrap_or(u16::MAX).min(area.width);
        let top = area.bottom() - u16::try_from(rows).unwrap_or(0);
        for (y, (at, word)) in (top..area.bottom()).zip(shown) {
            let is_selected = Some(at) == choice.selected;
            let style = self.style(if is_selected { Role::Selected } else { Role::Title });
            let row = Rect { y, width, height: 1, ..area };
            paint::fill(buf, row, style);
            paint::put(buf, row, (row.x + 1, y), &word.shown, style);
        }
    }

    pub(crate) fn list(&self, buf: &mut Buffer, area: Rect, list: &List) {
        let room_keys = match (list.chosen_unjoined(), self.model.settings.keymap.menu_key()) {
            (Some(room), _) if room.is_archived => "Enter reads, Esc closes".to_owned(),
            (Some(_), Some(key)) => format!("Enter joins, {key} reads without joining, Esc closes"),
            _ => "Enter joins or opens, Esc closes".to_owned(),
        };
        let (foot, none) = match list.kind {
            ListKind::Rooms(_) => (room_keys.as_str(), "No such room. /create #ROOM makes one"),
            ListKind::Members(_) => ("Enter writes to them, Esc closes", "Nobody"),
            ListKind::Switcher { .. } => {
                ("Enter opens, Esc closes", "No match. /msg NAME starts a conversation")
            }
            ListKind::Messages { of: Collection::Mentions, .. } => (
                "Enter goes there, Delete dismisses, Esc closes",
                "Nobody has mentioned or answered you in a room",
            ),
            ListKind::Messages { of: Collection::Pins(room), .. } => {
                let may_pin = self.model.chats.by_id(room).is_some_and(|chat| chat.may_pin());
                let empty = if may_pin { "No pins. /pin pins the last message" } else { "No pins" };
                ("Enter goes there, Esc closes", empty)
            }
            ListKind::Waiting(_) if self.model.chats.unsent().failed > 0 => {
                ("Tab sends, Enter edits, Delete withdraws, Esc closes", "No queued messages")
            }
            ListKind::Waiting(_) => {
                ("Enter edits, Delete withdraws, Esc closes", "No queued messages")
            }
        };
        let inner = self.overlay(
            buf,
            area,
            &list.filter.after(&list.title),
            &format!("Typing filters, {foot}"),
        );
        let entries: Vec<_> = list.shown().into_iter().map(|(_, entry)| entry).collect();
        if entries.is_empty() {
            let text = match (&list.entries, self.model.ready()) {
                (Some(all), _) if !all.is_empty() => "No match",
                (Some(_), _) => list.failure.as_deref().unwrap_or(none),
                (None, true) => "Loading …",
                (None, false) => "Waiting for a server …",
            };
            paint::put(buf, inner, (inner.x + 2, inner.y), text, self.style(Role::Dim));
            return;
        }
        let page = usize::from(inner.height).max(1);
        let first = list.selected / page * page;
        let shown = entries.iter().enumerate().skip(first).take(page);
        let widest = shown.clone().map(|(_, entry)| cells::width(&entry.name)).max().unwrap_or(0);
        let all: Names<'_> = entries.iter().map(|entry| entry.name.as_str()).collect();
        let names = u16::try_from(widest).unwrap_or(u16::MAX).min(inner.width / 2);
        for (y, (at, entry)) in (inner.top()..inner.bottom()).zip(shown) {
            let row = Rect { y, height: 1, ..inner };
            let selected = at == list.selected;
            let style = |role| self.style(if selected { Role::Selected } else { role });
            if selected {
                paint::fill(buf, row, style(Role::Selected));
                paint::put(buf, row, (row.x, y), ">", style(Role::Selected));
            }
            let name = all.shorten(&entry.name, usize::from(names));
            paint::put(buf, row, (row.x + 2, y), &name, style(Role::Title));
            if let Some((mark, role)) = entry.user.and_then(|user| presence::mark(self.model, user))
            {
                paint::put(buf, row, (row.x + names + 3, y), mark, style(role));
            }
            let second = row.x + names + 5;
            let available = usize::from(row.right().saturating_sub(second));
            let detail = cells::clip(&entry.detail, available);
            paint::put(buf, row, (second, y), &detail, style(Role::Text));
        }
    }
}
