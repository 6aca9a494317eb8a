//! The columns at the sides: the list of conversations on the left, the members on the right.

use super::{Painter, presence};
use crate::chat::model::room::Room;
use crate::chat::model::{Chat, ChatKey, Model, UnsentCounts};
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use rustchat_chat::write::RoomRole;
use rustchat_wire::message::Member;
use std::ops::Range;

/// The conversations, out of `count`, that the list shows; the open one is always among them. Those
/// hidden above and below take one row each, with their number.
fn listed(count: usize, open: usize, rows: usize) -> Range<usize> {
    if count <= rows {
        return 0..count;
    }
    let one = rows.saturating_sub(1);
    if open < one {
        return 0..one;
    }
    if count - open <= one {
        return count - one..count;
    }
    let shown = rows.saturating_sub(2).max(1);
    (open + 1).saturating_sub(shown)..open + 1
}

/// A row of the members' column.
enum Row<'a> {
    Heading(&'static str),
    Member(&'a Member),
    /// The number of members that do not fit on the screen, or are not known.
    More(usize),
}

/// The members by role; `height` rows at most.
fn member_rows(chat: &Chat, height: usize) -> Vec<Row<'_>> {
    let mut rows = Vec::new();
    for group in chat.members.chunk_by(|a, b| a.role == b.role) {
        rows.extend(group.first().map(|member| Row::Heading(heading(member.role))));
        rows.extend(group.iter().map(Row::Member));
    }
    if rows.is_empty() {
        let count = chat.room.as_ref().map_or(0, |room| room.info.members);
        rows.push(Row::Heading("MEMBERS"));
        rows.push(Row::More(usize::try_from(count).unwrap_or(usize::MAX)));
    }
    if rows.len() > height {
        let hidden = rows.split_off(height.saturating_sub(1));
        rows.push(Row::More(hidden.iter().filter(|row| matches!(row, Row::Member(_))).count()));
    }
    rows
}

const fn heading(role: RoomRole) -> &'static str {
    match role {
        RoomRole::Owner => "OWNERS",
        RoomRole::Moderator => "MODERATORS",
        RoomRole::Member | RoomRole::None => "MEMBERS",
        RoomRole::Invited => "INVITED",
        RoomRole::Banned => "BANNED",
    }
}

/// The conversation in this row of the screen, given the area of the list.
pub(crate) fn chat_at(model: &Model, area: Rect, row: u16) -> Option<ChatKey> {
    let chats = &model.chats;
    let open = chats.iter().position(|c| Some(c.key) == model.open).unwrap_or(0);
    let shown = listed(chats.len(), open, usize::from(area.height.saturating_sub(1)));
    let top = area.y + 1 + u16::from(shown.start > 0);
    let at = shown.start + usize::from(row.checked_sub(top)?);
    if shown.contains(&at) { chats.get(at).map(|chat| chat.key) } else { None }
}

impl Painter<'_> {
    pub(crate) fn sidebar(&self, buf: &mut Buffer) {
        let Some(area) = self.layout.sidebar else { return };
        let edge = Rect { x: area.right() - 1, width: 1, ..area };
        paint::side(buf, edge, self.style(Role::Rule));
        let area = Rect { width: area.width - 1, ..area };
        paint::put(buf, area, (area.x + 1, area.y), "rustchat", self.style(Role::Title));
        let list = Rect { y: area.y + 1, height: area.height - 1, ..area };
        let chats = &self.model.chats;
        let open = chats.iter().position(|c| Some(c.key) == self.model.open).unwrap_or(0);
        let shown = listed(chats.len(), open, usize::from(list.height));
        let first = shown.start;
        let last = shown.end;
        let top = list.y + u16::from(first > 0);
        for (y, chat) in (top..list.bottom()).zip(&chats[shown]) {
            self.entry(buf, Rect { y, height: 1, ..list }, chat);
        }
        if first > 0 {
            self.hidden(buf, Rect { height: 1, ..list }, "↑", &chats[..first]);
        }
        if last < chats.len() {
            let row = Rect { y: list.bottom() - 1, height: 1, ..list };
            self.hidden(buf, row, "↓", &chats[last..]);
        }
    }

    /// A row for hidden conversations: their number, and their unread messages that concern the
    /// user.
    fn hidden(&self, buf: &mut Buffer, row: Rect, arrow: &str, chats: &[Chat]) {
        let text = format!(" {arrow} {} more", chats.len());
        paint::put(buf, row, (row.x, row.y), &text, self.style(Role::Dim));
        let unread: u64 = chats.iter().map(Chat::alerts).sum();
        if unread > 0 {
            let right = Rect { width: row.width - 1, ..row };
            paint::put_right(buf, right, row.y, &unread.to_string(), self.style(Role::Unread));
        }
    }

    /// The marks after the name of a conversation, from left to right.
    fn marks(&self, chat: &Chat) -> Vec<(String, Role)> {
        let UnsentCounts { waiting, failed } = chat.unsent();
        let open = Some(chat.key) == self.model.open;
        let pen = if self.theme.letters { "e" } else { "✎" };
        let counted = if chat.alerts() > 0 { Role::Unread } else { Role::Dim };
        let marks = [
            (failed > 0, "!".to_owned(), Role::Error),
            (waiting > 0, ".".to_owned(), Role::Queued),
            (!chat.editor.is_empty() && !open, pen.to_owned(), Role::Dim),
            (chat.role() == Some(RoomRole::Invited), "invited".to_owned(), Role::Unread),
            (chat.unread() > 0, chat.unread().to_string(), counted),
            (chat.mentions > 0, format!("@{}", chat.mentions), counted),
        ];
        let shown = marks.into_iter().filter(|(is_shown, ..)| *is_shown);
        shown.map(|(_, text, role)| (text, role)).collect()
    }

    fn entry(&self, buf: &mut Buffer, area: Rect, chat: &Chat) {
        let open = Some(chat.key) == self.model.open;
        let is_quiet = chat.is_muted() || !chat.is_joined();
        let base = match (open, is_quiet) {
            (true, _) => self.style(Role::Selected),
            (false, true) => self.style(Role::Dim),
            (false, false) => self.style(Role::Text),
        };
        if open {
            paint::fill(buf, area, base);
        }
        let number = match chat.number {
            number @ 1..=9 => number.to_string(),
            _ => " ".to_owned(),
        };
        let pointer = if open { ">" } else { " " };
        let dim = if open { base } else { self.style(Role::Dim) };
        let x = paint::put(buf, area, (area.x, area.y), &format!("{pointer}{number} "), dim);
        let mut right = Rect { x, width: (area.right() - 1).saturating_sub(x), ..area };
        for (text, role) in self.marks(chat).iter().rev() {
            let style = if open { base } else { self.style(*role) };
            let start = paint::put_right(buf, right, area.y, text, style);
            right.width = start.saturating_sub(right.x + 1);
        }
        let name = if chat.alerts() > 0 && !open { self.style(Role::Title) } else { base };
        let mark = chat.peer.and_then(|peer| presence::mark(self.model, peer));
        let available = usize::from(right.width).saturating_sub(if mark.is_some() { 2 } else { 0 });
        let title = cells::clip(&chat.title, available);
        let x = paint::put(buf, right, (x, area.y), &title, name);
        if let Some((mark, role)) = mark {
            let style = if open { base } else { self.style(role) };
            paint::put(buf, right, (x + 1, area.y), mark, style);
        }
    }

    pub(crate) fn members(&self, buf: &mut Buffer) {
        let Some(area) = self.layout.members else { return };
        paint::side(buf, Rect { width: 1, ..area }, self.style(Role::Rule));
        let area = Rect { x: area.x + 2, width: area.width - 2, ..area };
        let Some(chat) = self.model.current() else { return };
        let rows = member_rows(chat, usize::from(area.height));
        // In larger rooms, servers do not report the presence of each member.
        let is_small = chat.room.as_ref().is_none_or(Room::shares_markers);
        for (y, row) in (area.top()..area.bottom()).zip(rows) {
            let mark = match row {
                Row::Member(member) if is_small => presence::mark(self.model, member.user),
                _ => None,
            };
            let (text, style) = match row {
                Row::Heading(text) => (text.to_owned(), self.style(Role::Title)),
                Row::More(count) => (format!("{count}: see /who"), self.style(Role::Dim)),
                Row::Member(member) if Some(member.user) == self.model.me => {
                    (member.name.clone(), self.style(Role::Own))
                }
                Row::Member(member) => (member.name.clone(), self.theme.nick(member.user.number)),
            };
            let available = usize::from(area.width) - if mark.is_some() { 2 } else { 0 };
            let x = paint::put(buf, area, (area.x, y), &cells::clip(&text, available), style);
            if let Some((mark, role)) = mark {
                paint::put(buf, area, (x + 1, y), mark, self.style(role));
            }
        }
    }
}
