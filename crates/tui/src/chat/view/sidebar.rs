//! The list of conversations on the left.

use super::names::Names;
use super::{Painter, presence};
use crate::chat::model::chats::Section;
use crate::chat::model::{Chat, ChatKey, Model, UnsentCounts};
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use rustchat_chat::rows::RoomRole;
use std::cmp::Reverse;

/// Cells that a name keeps, however many marks follow it.
const SHORTEST_NAME: usize = 6;
/// A list with fewer rows needs all of them for scrolling.
const LOWEST_WITH_DOCK: u16 = 9;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SidebarRow {
    Blank,
    Heading(&'static str),
    /// A conversation, by its index in the model.
    Chat(usize),
}

/// The rows of the list, and which of them are in view.
pub(crate) struct Sidebar {
    rows: Vec<SidebarRow>,
    /// Index of the first row in view.
    pub top: usize,
    /// The part of the screen in which `rows` scroll.
    area: Rect,
    /// The rows below that part: direct conversations that are scrolled out of view.
    docked: Vec<SidebarRow>,
}

impl Sidebar {
    /// If direct conversations are out of view, up to a third of the rows shows them: first those
    /// with unread messages, then the most recent ones.
    pub(crate) fn new(model: &Model, area: Rect) -> Self {
        let area = Rect { y: area.y + 1, height: area.height - 1, width: area.width - 1, ..area };
        let whole = Self::scrolling(model, area);
        let count = whole.hidden_people(model).len().min(usize::from(area.height / 3));
        if count == 0 || area.height < LOWEST_WITH_DOCK {
            return whole;
        }
        let height = area.height - cells::coordinate(count) - 1;
        let list = Self::scrolling(model, Rect { height, ..area });
        let mut people = list.hidden_people(model);
        people.sort_by_key(|at| {
            let chat = &model.chats[*at];
            Reverse((chat.alerts() > 0, chat.unread() > 0, chat.listing.latest_ms))
        });
        people.truncate(count);
        people.sort_unstable();
        let people = people.into_iter().map(SidebarRow::Chat);
        let docked = [SidebarRow::Heading("RECENT PEOPLE")].into_iter().chain(people).collect();
        Self { docked, ..list }
    }

    /// The indexes of the direct conversations that are scrolled out of view.
    fn hidden_people(&self, model: &Model) -> Vec<usize> {
        let [above, _, below] = self.parts();
        let direct = |row: &SidebarRow| match *row {
            SidebarRow::Chat(at) if !model.chats[at].title.starts_with('#') => Some(at),
            _ => None,
        };
        above.iter().chain(below).filter_map(direct).collect()
    }

    /// The list moves as little as possible to show the open conversation.
    fn scrolling(model: &Model, area: Rect) -> Self {
        let height = usize::from(area.height);
        let mut rows = Vec::new();
        let mut section = None;
        for (at, chat) in model.chats.listed().iter().enumerate() {
            if section.replace(chat.section()) != Some(chat.section()) {
                rows.extend([SidebarRow::Blank, SidebarRow::Heading(heading(chat.section()))]);
            }
            rows.push(SidebarRow::Chat(at));
        }
        if rows.len() > height {
            rows.retain(|row| *row != SidebarRow::Blank);
        }
        let mut top = model.navigation.sidebar.top;
        let is_open =
            |row: &SidebarRow| chat_of(model, *row).is_some_and(|it| model.chats.is_open(it.key));
        if model.navigation.sidebar.scrolled_in != model.chats.open_key()
            && let Some(open) = rows.iter().position(is_open)
        {
            // The first and the last row may say how much is hidden.
            top = top.min(open.saturating_sub(2)).max((open + 2).saturating_sub(height)).min(open);
        }
        Self { top: top.min(rows.len().saturating_sub(height)), rows, area, docked: Vec::new() }
    }

    /// The rows above, in and below the view. Hidden ones are summed up in the first or last row.
    fn parts(&self) -> [&[SidebarRow]; 3] {
        let height = usize::from(self.area.height);
        let has_summaries = height > 2;
        let start = self.top + usize::from(has_summaries && self.top > 0);
        let mut end = (self.top + height).min(self.rows.len());
        end -= usize::from(has_summaries && end < self.rows.len());
        [&self.rows[..start], &self.rows[start..end], &self.rows[end..]]
    }

    /// The rows in view, each with its row of the screen.
    fn visible(&self) -> impl Iterator<Item = (u16, SidebarRow)> {
        let [above, shown, _] = self.parts();
        let first = self.area.y + cells::coordinate(above.len() - self.top);
        let docked = (self.area.bottom()..).zip(self.docked.iter().copied());
        (first..).zip(shown.iter().copied()).chain(docked)
    }

    /// The conversation in this row of the screen.
    pub(crate) fn chat_at(&self, model: &Model, y: u16) -> Option<ChatKey> {
        let (_, row) = self.visible().find(|(at, _)| *at == y)?;
        chat_of(model, row).map(|chat| chat.key)
    }
}

fn chat_of(model: &Model, row: SidebarRow) -> Option<&Chat> {
    let SidebarRow::Chat(at) = row else { return None };
    model.chats.get(at)
}

const fn heading(section: Section) -> &'static str {
    match section {
        Section::Favourites => "FAVOURITES",
        Section::Rooms => "ROOMS",
        Section::People => "PEOPLE",
    }
}

impl Painter<'_> {
    pub(super) fn sidebar(&self, buf: &mut Buffer) {
        let Some(whole) = self.layout.sidebar else { return };
        let model = self.model;
        paint::side(buf, Rect { x: whole.right() - 1, width: 1, ..whole }, self.style(Role::Rule));
        let list = Sidebar::new(model, whole);
        let row_at = |y| Rect { y, height: 1, ..list.area };
        self.account(buf, row_at(whole.y));
        let [above, _, below] = list.parts().map(|rows| {
            rows.iter().copied().filter(|row| !list.docked.contains(row)).collect::<Vec<_>>()
        });
        self.hidden(buf, row_at(list.area.y), "↑", &above);
        self.hidden(buf, row_at(list.area.bottom() - 1), "↓", &below);
        let names = model.chats.iter().map(|chat| chat.title.as_str()).collect();
        for (y, row) in list.visible() {
            let area = row_at(y);
            paint::fill(buf, area, self.style(Role::Text));
            match row {
                SidebarRow::Blank => {}
                SidebarRow::Heading(text) => {
                    paint::put(buf, area, (area.x + 1, y), text, self.style(Role::Dim));
                }
                SidebarRow::Chat(at) => self.entry(buf, area, at + 1, &model.chats[at], &names),
            }
        }
    }

    /// The user's name and cluster.
    fn account(&self, buf: &mut Buffer, row: Rect) {
        let available = usize::from(row.width) - 1;
        let name = cells::clip(&self.model.name, available);
        let x = paint::put(buf, row, (row.x + 1, row.y), &name, self.style(Role::Title));
        let cluster = &self.model.network.cluster_name;
        if !cluster.is_empty() && cells::width(&name) + cells::width(cluster) < available {
            paint::put(buf, row, (x, row.y), &format!("@{cluster}"), self.style(Role::Dim));
        }
    }

    /// A row for hidden conversations: their number, and their unread messages that concern the
    /// user.
    fn hidden(&self, buf: &mut Buffer, area: Rect, arrow: &str, rows: &[SidebarRow]) {
        let chats = || rows.iter().filter_map(|row| chat_of(self.model, *row));
        if chats().next().is_none() {
            return;
        }
        let text = format!(" {arrow} {} more", chats().count());
        paint::put(buf, area, (area.x, area.y), &text, self.style(Role::Dim));
        let unread: u64 = chats().map(Chat::alerts).sum();
        if unread > 0 {
            let right = Rect { width: area.width - 1, ..area };
            paint::put_right(buf, right, area.y, &unread.to_string(), self.style(Role::Unread));
        }
    }

    /// The marks after the name of a conversation, from left to right. Those on the left are
    /// dropped first.
    fn marks(&self, chat: &Chat) -> Vec<(String, Role)> {
        let UnsentCounts { waiting, failed } = chat.unsent();
        let open = self.model.chats.is_open(chat.key);
        let pen = if self.theme.letters { "e" } else { "✎" };
        let counted = if chat.alerts() > 0 { Role::Unread } else { Role::Dim };
        // An invitation counts as a mention, but has a mark of its own.
        let has_mentions = chat.mentions() > 0
            && (chat.is_joined() || chat.is_readable() && chat.unread_mentions().next().is_some());
        let marks = [
            (!chat.draft.is_empty() && !open, pen.to_owned(), Role::Dim),
            (waiting > 0, ".".to_owned(), Role::Queued),
            (failed > 0, "!".to_owned(), Role::Error),
            (chat.role() == Some(RoomRole::Invited), "invited".to_owned(), Role::Unread),
            (chat.unread() > 0, chat.unread().to_string(), counted),
            (has_mentions, format!("@{}", chat.mention_label(chat.mentions())), counted),
        ];
        let shown = marks.into_iter().filter(|(is_shown, ..)| *is_shown);
        shown.map(|(_, text, role)| (text, role)).collect()
    }

    fn entry(&self, buf: &mut Buffer, area: Rect, number: usize, chat: &Chat, names: &Names<'_>) {
        let is_open = self.model.chats.is_open(chat.key);
        let style = |role| self.style(if is_open { Role::Selected } else { role });
        paint::fill(buf, area, style(Role::Text));
        let number = if number <= 9 { number.to_string() } else { " ".to_owned() };
        let pointer = if is_open { ">" } else { " " };
        let before = format!("{pointer}{number} ");
        let x = paint::put(buf, area, (area.x, area.y), &before, style(Role::Dim));
        let presence = chat.peer.and_then(|peer| presence::mark(self.model, peer));
        let after_name = if presence.is_some() { 2 } else { 0 };
        let mut free = Rect { x, width: (area.right() - 1).saturating_sub(x), ..area };
        for (text, role) in self.marks(chat).iter().rev() {
            if usize::from(free.width) > SHORTEST_NAME + after_name + cells::width(text) {
                let start = paint::put_right(buf, free, area.y, text, style(*role));
                free.width = start.saturating_sub(free.x + 1);
            }
        }
        let role = match (chat.is_muted() || !chat.is_live(), chat.unread()) {
            (true, _) => Role::Dim,
            (false, 0) => Role::Text,
            (false, _) => Role::Title,
        };
        let title = names.shorten(&chat.title, usize::from(free.width) - after_name);
        let x = paint::put(buf, free, (x, area.y), &title, style(role));
        if let Some((mark, role)) = presence {
            paint::put(buf, free, (x + 1, area.y), mark, style(role));
        }
    }
}
