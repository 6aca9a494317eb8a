//! The rows below the messages: hints and errors, the status line, and the input.

use super::hints::{
    attachment_summary, command_summary, command_usage, intent_summary, invitation_summary,
    preview_summary, selection_summary, thread_summary,
};
use super::layout::{PROMPT, input_width, long_hint};
use super::timeline::Window;
use super::{Painter, search, status, tray};
use crate::cells::{self, coordinate};
use crate::chat::model::overlay::Layer;
use crate::chat::model::{Chat, Scroll};
use crate::keymap::Action;
use crate::paint;
use crate::theme::Role;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use rustchat_chat::ids::Seq;

/// Covers the input while it does not have the focus.
const SELECTING: &str = "SELECT · ↑ ↓ move · typing or Esc returns to writing";

impl Painter<'_> {
    /// Draws the line below the timeline: on the left the current hint or error, on the right what
    /// is out of view, as far as that fits.
    pub(super) fn rule(&self, buf: &mut Buffer, window: Option<&Window>) {
        let area = self.layout.rule;
        let line = self.style(Role::Rule);
        paint::rule(buf, area, area.y, "", line, line);
        let joins = [self.layout.sidebar.map(|a| a.right() - 1), self.layout.members.map(|a| a.x)];
        for x in joins.into_iter().flatten() {
            paint::put(buf, area, (x, area.y), "┴", line);
        }
        let start = self.hint(buf) + 1;
        let mut free = Rect { x: start, width: area.right().saturating_sub(start + 2), ..area };
        let Some((chat, window)) = self.model.chats.current().zip(window) else { return };
        for (text, role) in
            [self.above(chat, window), self.below(chat, window), self.sideways(chat, window)]
                .into_iter()
                .flatten()
        {
            if cells::width(&text) + 2 <= usize::from(free.width) {
                let x = paint::put_right(buf, free, area.y, &format!(" {text} "), self.style(role));
                free.width = x.saturating_sub(free.x + 1);
            }
        }
    }

    /// Draws the hint or error, and returns the column of the line after it.
    fn hint(&self, buf: &mut Buffer) -> u16 {
        let model = self.model;
        let rule = self.layout.rule;
        let is_error = model.flash.as_ref().is_some_and(|flash| flash.error);
        let style = self.style(if is_error { Role::Error } else { Role::Title });
        if let Some(area) = self.layout.hint {
            let mut rows = long_hint(model);
            // The end of a message says what to do, so a small screen drops its middle.
            let surplus = rows.len().saturating_sub(usize::from(area.height));
            if surplus > 0 {
                rows.drain(1..=surplus);
                rows[0] = cells::clip(&format!("{} …", rows[0]), usize::from(area.width) - 1);
            }
            for (y, row) in (area.y..).zip(rows) {
                paint::put(buf, area, (area.x + 1, y), &row, style);
            }
            return rule.x;
        }
        let text = model.flash.as_ref().map(|flash| flash.text.clone());
        let text = text
            .or_else(|| search::hint(model))
            .or_else(|| selection_summary(model))
            .or_else(|| command_summary(model, &model.editor().as_typed()))
            .or_else(|| attachment_summary(model))
            .or_else(|| intent_summary(model))
            .or_else(|| thread_summary(model))
            .or_else(|| command_usage(&model.editor().as_typed()))
            .or_else(|| invitation_summary(model))
            .or_else(|| preview_summary(model));
        let Some(text) = text else { return rule.x };
        let text = cells::clip(&text, usize::from(rule.width) - 4);
        paint::put(buf, rule, (rule.x + 1, rule.y), &format!(" {text} "), style)
    }

    /// Points to the unread mentions or skipped messages that are further up.
    fn above(&self, chat: &Chat, window: &Window) -> Option<(String, Role)> {
        let is_above = |seq: &Seq| *seq <= window.top.seq && !window.mentions.contains(seq);
        let count = chat.unread_mentions().filter(is_above).count();
        let key = self.model.settings.keymap.first_key(Action::FirstUnread);
        let key = key.map(|key| format!(": {key}")).unwrap_or_default();
        let count = match count {
            0 => chat.read.first_skipped().filter(is_above).map(|_| chat.unread().to_string())?,
            mentions => format!("@{}", chat.mention_label(mentions as u64)),
        };
        chat.viewport.thread.is_none().then(|| (format!("↑ {count} unread{key}"), Role::Unread))
    }

    /// Says what is further down, while the user has scrolled up.
    fn below(&self, chat: &Chat, window: &Window) -> Option<(String, Role)> {
        if chat.viewport.scroll == Scroll::Bottom {
            return None;
        }
        let first = window.last.max(chat.read.upto).next();
        let below = chat.in_view(first..);
        let is_whole = chat.viewport.thread.is_some()
            || chat.messages.gaps(first..chat.last_seq.next().max(first)).is_empty();
        Some(match below.filter(|(_, message)| chat.is_news(self.model.me, message)).count() {
            0 => ("↓ End".to_owned(), Role::Text),
            new if is_whole => (format!("↓ {new} new"), Role::Unread),
            loaded => (format!("↓ {loaded}+ new"), Role::Unread),
        })
    }

    /// Names the keys that scroll the code in view, if it is too wide.
    fn sideways(&self, chat: &Chat, window: &Window) -> Option<(String, Role)> {
        let (action, side) = match self.frame().code_overflow(chat, window) {
            0 => return None,
            overflow if chat.viewport.code_column < overflow => (Action::CodeRight, "more code"),
            _ => (Action::CodeLeft, "back"),
        };
        Some((format!("{}: {side}", self.model.settings.keymap.first_key(action)?), Role::Text))
    }

    fn tray(&self, buf: &mut Buffer) {
        let area = self.layout.tray;
        let rows = tray::rows(self.model, usize::from(area.width) - 1, area.height.into());
        for (y, (text, role)) in (area.y..).zip(rows) {
            paint::put(buf, area, (area.x + 1, y), &text, self.style(role));
        }
    }

    /// Returns the position of the cursor.
    pub(super) fn input_and_status(&self, buf: &mut Buffer) -> Position {
        let area = self.layout.input;
        let (rows, (row, column)) = self.model.editor().rows(input_width(self.model));
        let height = usize::from(area.height);
        let above = (row + 1).saturating_sub(height);
        let below = rows.len().saturating_sub(above + height);
        let text = Rect { x: area.x + PROMPT, width: area.width - PROMPT, ..area };
        for (y, (at, line)) in (area.y..).zip(rows.iter().enumerate().skip(above).take(height)) {
            let prompt = match at {
                0 if self.model.overlays.has(Layer::Search) => "?",
                0 => ">",
                _ if at == above => "↑",
                _ if at + 1 == above + height && below > 0 => "↓",
                _ => " ",
            };
            paint::put(buf, area, (area.x, y), prompt, self.style(Role::Dim));
            paint::put(buf, text, (text.x, y), line, self.style(Role::Text));
        }
        self.tray(buf);
        if self.model.is_selecting() {
            let style = self.style(Role::Selected);
            paint::fill(buf, area, style);
            paint::put(buf, area, (area.x + 1, area.y), SELECTING, style);
        }
        self.status(buf, hidden_rows(above, below));
        let x = text.x.saturating_add(coordinate(column)).min(area.right() - 1);
        Position::new(x, area.y + coordinate(row - above))
    }

    /// Returns the column after the last item.
    pub(super) fn status_items(&self, buf: &mut Buffer, area: Rect) -> u16 {
        let role = status::connection(self.model).1;
        let (text, items) = status::fit(self.model, usize::from(area.width).saturating_sub(2));
        let mut x = paint::put(buf, area, (area.x + 1, area.y), &text, self.style(role));
        for (text, role) in &items {
            x = paint::put(buf, area, (x, area.y), " │ ", self.style(Role::Rule));
            x = paint::put(buf, area, (x, area.y), text, self.style(*role));
        }
        x
    }

    /// `hidden` says how much of the input is out of view.
    fn status(&self, buf: &mut Buffer, hidden: Option<String>) {
        let area = self.layout.status;
        let x = self.status_items(buf, area);
        let (hint, role) = hidden.map_or(("F1 help".to_owned(), Role::Dim), |it| (it, Role::Text));
        if usize::from(area.right().saturating_sub(x)) > cells::width(&hint) + 2 {
            let right = Rect { width: area.width - 1, ..area };
            paint::put_right(buf, right, area.y, &hint, self.style(role));
        }
    }
}

fn hidden_rows(above: usize, below: usize) -> Option<String> {
    let unit = if above + below == 1 { "line" } else { "lines" };
    match (above, below) {
        (0, 0) => None,
        (_, 0) => Some(format!("↑ {above} more {unit}")),
        (0, _) => Some(format!("↓ {below} more {unit}")),
        _ => Some(format!("↑ {above} ↓ {below} more {unit}")),
    }
}
