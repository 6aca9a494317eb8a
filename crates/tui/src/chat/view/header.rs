//! The title of the open conversation, its newest pin, and the line below them.

use super::row::Row;
use super::timeline::Window;
use super::{Painter, presence};
use crate::cells::{self, coordinate};
use crate::chat::model::Chat;
use crate::chat::model::list::members_text;
use crate::chat::text::long::one_line;
use crate::paint;
use crate::theme::Role;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use rustchat_chat::rooms::Switch;

/// The title names every other switch that is on.
const UNNAMED: [Switch; 4] =
    [Switch::Moderated, Switch::SharedHistory, Switch::Default, Switch::MentionAll];

impl Painter<'_> {
    pub(super) fn header(&self, buf: &mut Buffer, chat: &Chat, window: &Window) {
        self.title(buf, chat);
        self.pin(buf, chat);
        self.header_rule(buf);
        self.top_byline(buf, chat, window);
    }

    /// The name has priority over the numbers of members, and those over the topic.
    fn title(&self, buf: &mut Buffer, chat: &Chat) {
        let area = self.layout.header;
        let area = Rect { x: area.x + 1, width: area.width - 2, ..area };
        let names: super::names::Names<'_> =
            self.model.chats.iter().map(|chat| chat.title.as_str()).collect();
        let title = names.shorten(&chat.title, usize::from(area.width));
        let x = paint::put(buf, area, (area.x, area.y), &title, self.style(Role::Title)) + 2;
        let mut free = Rect { x, width: area.right().saturating_sub(x), ..area };
        let facts = self.facts(chat);
        if cells::width(&facts) <= usize::from(free.width) {
            let start = paint::put_right(buf, free, area.y, &facts, self.style(Role::Dim));
            free.width = start.saturating_sub(x + 2);
        }
        let about = match &chat.room {
            _ if chat.viewport.thread.is_some() => "› thread".to_owned(),
            Some(room) => room.info.topic.clone(),
            None => self.model.about(chat.peer).join(" · "),
        };
        let about = cells::clip(&about, usize::from(free.width));
        paint::put(buf, free, (x, area.y), &about, self.style(Role::Text));
    }

    fn pin(&self, buf: &mut Buffer, chat: &Chat) {
        let Some((area, (pin, others))) = self.layout.pin.zip(chat.pins.split_last()) else {
            return;
        };
        let area = Rect { x: area.x + 1, width: area.width - 2, ..area };
        let dim = self.style(Role::Dim);
        let x = paint::put(buf, area, (area.x, area.y), "Pinned ", dim);
        let more =
            if others.is_empty() { String::new() } else { format!(" +{} /pins", others.len()) };
        let end = paint::put_right(buf, area, area.y, &more, dim);
        let text = chat.messages.find(pin.seq).and_then(|message| chat.text_of(message));
        let text = cells::clip(&one_line(text.unwrap_or("…")), usize::from(end.saturating_sub(x)));
        paint::put(buf, area, (x, area.y), &text, self.style(Role::Text));
    }

    fn facts(&self, chat: &Chat) -> String {
        let Some(room) = &chat.room else {
            let word = chat.peer.and_then(|peer| presence::word(self.model, peer));
            return word.unwrap_or_default().to_owned();
        };
        let shown = Switch::ALL.iter().rev().filter(|it| room.is(**it) && !UNNAMED.contains(it));
        let signs = shown.flat_map(|switch| [switch.word(), ", "]);
        let members = match presence::online(self.model, chat) {
            Some(online) => format!("{online} of {} online", room.info.members),
            None => members_text(room.info.members),
        };
        let unjoined = if chat.is_preview() { "not joined, " } else { "" };
        format!("{unjoined}{}{members}", signs.collect::<String>())
    }

    pub(super) fn header_rule(&self, buf: &mut Buffer) {
        let Some(area) = self.layout.header_rule else { return };
        let line = self.style(Role::Rule);
        paint::rule(buf, area, area.y, "", line, line);
        if let Some(sidebar) = self.layout.sidebar {
            paint::put(buf, sidebar, (sidebar.right() - 1, area.y), "├", line);
        }
        if let Some(members) = self.layout.members {
            paint::put(buf, members, (members.x, area.y), "┤", line);
        }
    }

    /// Says who wrote the topmost message and when, as far as that has scrolled out of view.
    fn top_byline(&self, buf: &mut Buffer, chat: &Chat, window: &Window) {
        let frame = self.frame();
        let Some(area) = self.layout.header_rule else { return };
        let Some(byline) = frame.top_byline(chat, window) else { return };
        let dim = self.style(Role::Dim);
        let date = frame.date(byline.at_ms);
        let text = format!(" {date} {} ", frame.time(byline.at_ms).trim_start());
        let right = Rect { width: area.width - 1, ..area };
        let end = paint::put_right(buf, right, area.y, &text, dim);
        let is_nameless =
            matches!(window.rows.first(), Some(Row::Text(row)) if row.author.is_none());
        if is_nameless && let Some(author) = byline.author {
            let free = Rect { width: end.saturating_sub(area.x + 1), ..area };
            let blank = Rect { width: coordinate(cells::width(&author.name) + 2), ..area };
            paint::fill(buf, blank.intersection(free), dim);
            self.author(buf, free, area.x + 1, chat, &author);
        }
    }
}
