//! Draws the chat screen, and only reads the model. All text goes through [`crate::paint`], which
//! makes it printable.

pub(super) mod help;
pub(super) mod hints;
pub(super) mod layout;
mod message;
mod overlay;
pub(super) mod presence;
pub(super) mod search;
pub(super) mod side;
pub(super) mod status;
pub(super) mod timeline;

use super::model::list::members_text;
use super::model::network::Outage;
use super::model::{Chat, Model, Scroll};
use crate::chat::model::overlay::{Layer, Overlay};
use crate::theme::{Role, Theme};
use crate::{cells, paint};
use hints::{command_summary, intent_summary, selection_summary};
use layout::{Layout, PROMPT, SMALLEST};
use ratatui::Frame;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;
use rustchat_chat::ids::Seq;
use rustchat_chat::write::RoomRole;
use timeline::{Row, Window};

pub(super) fn draw(model: &Model, theme: &Theme, frame: &mut Frame<'_>) {
    let area = frame.area();
    let buf = frame.buffer_mut();
    let Some(layout) = Layout::of(model) else {
        too_small(buf, area, theme);
        return;
    };
    let painter = Painter { model, theme, layout };
    painter.sidebar(buf);
    painter.members(buf);
    let window = painter.timeline(buf);
    painter.choice(buf);
    painter.header(buf);
    if model.overlays.has(Layer::Search) {
        painter.search(buf);
    }
    painter.rule(buf, window.as_ref());
    painter.status(buf);
    let cursor = painter.input(buf);
    match model.overlays.front() {
        Some(Overlay::Help { first_line }) => painter.help(buf, area, usize::from(*first_line)),
        Some(Overlay::List(list)) => painter.list(buf, area, list),
        _ => {}
    }
    if theme.ascii {
        paint::ascii(buf);
    }
    let is_typing = model.current().is_none_or(|chat| chat.selected().is_none());
    if !model.overlays.has(Layer::FullScreen) && is_typing && area.contains(cursor) {
        frame.set_cursor_position(cursor);
    }
}

fn too_small(buf: &mut Buffer, area: Rect, theme: &Theme) {
    let (w, h) = SMALLEST;
    paint::put(buf, area, (0, 0), "Terminal too small", theme.style(Role::Warning));
    let hint = format!("needs {w}×{h}");
    paint::put(buf, area, (0, 1), &hint, theme.style(Role::Dim));
}

struct Painter<'a> {
    model: &'a Model,
    theme: &'a Theme,
    layout: Layout,
}

impl Painter<'_> {
    fn style(&self, role: Role) -> Style {
        self.theme.style(role)
    }

    fn header(&self, buf: &mut Buffer) {
        let area = self.layout.header;
        let Some(chat) = self.model.current() else { return };
        let more = match (&chat.room, chat.members.len()) {
            (Some(room), _) => {
                let signs = [(room.info.archived, "archived, "), (room.info.private, "private, ")];
                let signs = signs.into_iter().filter(|(is_so, _)| *is_so).map(|(_, sign)| sign);
                let online = presence::online(self.model, chat);
                let online = online.map(|count| format!(", {count} online")).unwrap_or_default();
                signs.collect::<String>() + &members_text(room.info.members) + &online
            }
            (None, 0..=2) => String::new(),
            (None, n) => format!("{n} members"),
        };
        let available = usize::from(area.width).saturating_sub(cells::width(&more) + 3);
        let title = cells::clip(&chat.title, available);
        let x = paint::put(buf, area, (area.x + 1, area.y), &title, self.style(Role::Title));
        if let Some(info) = chat.room.as_ref().map(|room| &room.info) {
            let left = available.saturating_sub(cells::width(&title) + 2);
            let topic = cells::clip(&info.topic, left);
            paint::put(buf, area, (x + 2, area.y), &topic, self.style(Role::Dim));
        }
        let right = Rect { width: area.width - 1, ..area };
        paint::put_right(buf, right, area.y, &more, self.style(Role::Dim));
    }

    fn timeline(&self, buf: &mut Buffer) -> Option<Window> {
        let area = self.layout.timeline;
        let Some(chat) = self.model.current() else {
            self.welcome(buf, area);
            return None;
        };
        let frame = timeline::Frame::new(self.model, area);
        let window = frame.window(chat);
        let indent = u16::try_from(frame.indent(chat)).unwrap_or(area.width);
        // A short timeline is aligned to the bottom, next to the input.
        let blank = usize::from(area.height).saturating_sub(window.rows.len());
        let top = area.top() + u16::try_from(blank).unwrap_or(0);
        for (y, row) in (top..area.bottom()).zip(&window.rows) {
            self.row(buf, Rect { y, height: 1, ..area }, chat, row, indent);
        }
        Some(window)
    }

    fn row(&self, buf: &mut Buffer, area: Rect, chat: &Chat, row: &Row, indent: u16) {
        let at = (area.x, area.y);
        let dim = self.style(Role::Dim);
        let rule = self.style(Role::Rule);
        match row {
            Row::Start => {
                let text = self.start(chat);
                paint::put(
                    buf,
                    area,
                    (area.x + 1, area.y),
                    &cells::clip(&text, usize::from(area.width)),
                    dim,
                );
            }
            Row::Date(date) => paint::rule(buf, area, area.y, date, rule, dim),
            Row::Unread(n) => {
                let style = self.style(Role::Unread);
                paint::rule(buf, area, area.y, &format!("{n} new"), style, style);
            }
            Row::Gap(first, last) => {
                let count = last.since(*first) + 1;
                let text = match (count, self.model.ready() && chat.is_joined()) {
                    (1, true) => "loading 1 message".to_owned(),
                    (n, true) => format!("loading {n} messages"),
                    (1, false) => "1 message not loaded".to_owned(),
                    (n, false) => format!("{n} messages not loaded"),
                };
                paint::rule(buf, area, area.y, &text, rule, dim);
            }
            Row::Notice(text) => {
                paint::put(buf, area, (at.0 + 1, at.1), text, self.style(Role::System));
            }
            Row::Note { time, text } => {
                if let Some(time) = time {
                    paint::put(buf, area, at, time, dim);
                    // `*` is not a valid user name, so no message can look like a note.
                    paint::put(buf, area, (at.0 + indent.saturating_sub(3), at.1), "*", dim);
                }
                paint::put(buf, area, (at.0 + indent, at.1), text, dim);
            }
            Row::Text { .. } => self.message(buf, area, row, indent),
        }
    }

    /// The text above the first message.
    fn start(&self, chat: &Chat) -> String {
        let notes = chat.peer.is_some() && chat.peer == self.model.me;
        let name = &chat.title;
        // Joining hides only earlier messages. If later ones are missing too, retention removed
        // them.
        let is_cut = chat
            .room
            .as_ref()
            .is_some_and(|room| (Seq::FIRST..chat.first()).contains(&Seq(room.info.since)));
        if chat.is_joined() && (is_cut || chat.removed_upto > Seq::ZERO) {
            return "Earlier messages are no longer kept".to_owned();
        }
        if let Some(room) = &chat.room {
            return match room.info.role {
                RoomRole::Invited => {
                    format!("You are invited to {name}. Enter joins, /leave declines")
                }
                RoomRole::None | RoomRole::Banned => format!("You are not in {name}"),
                RoomRole::Member | RoomRole::Moderator | RoomRole::Owner
                    if chat.first() > Seq::FIRST =>
                {
                    format!("You joined {name} here. Earlier messages are hidden")
                }
                RoomRole::Member | RoomRole::Moderator | RoomRole::Owner => {
                    format!("Start of {name}")
                }
            };
        }
        match &chat.unresolved {
            Some(unresolved) if unresolved.missing && name.starts_with('#') => {
                format!("No room {name}")
            }
            Some(unresolved) if unresolved.missing => format!("No user {name}"),
            _ if notes => "Your notes".to_owned(),
            _ if chat.is_empty() => format!("No messages yet. Write to {name}"),
            _ => format!("Start of your conversation with {name}"),
        }
    }

    fn welcome(&self, buf: &mut Buffer, area: Rect) {
        let model = self.model;
        let unread = model.unread();
        let second = match model.network.outage {
            Some(Outage::Looking) if model.network.node_id.is_none() => "Looking for a server …",
            Some(Outage::Silence) if model.network.node_id.is_none() => {
                "No connection. Name a server with --server HOST:PORT"
            }
            _ => "",
        };
        let hints = [
            "/msg NAME TEXT   write to somebody",
            "/join #ROOM      join a room (F2 lists them)",
            "Ctrl+N  Ctrl+P   next, previous",
            "F1 or /help      keys and commands",
            "/quit            quit",
        ];
        let mut lines =
            vec![(self.unread_summary(), if unread > 0 { Role::Unread } else { Role::Text })];
        lines.push((second.to_owned(), Role::Warning));
        let available = usize::from(area.height).saturating_sub(lines.len() + hints.len() + 1);
        lines.extend(self.offers(available).into_iter().map(|text| (text, Role::Text)));
        lines.extend(hints.map(|hint| (hint.to_owned(), Role::Dim)));
        let top = area.y + area.height.saturating_sub(u16::try_from(lines.len()).unwrap_or(0)) / 3;
        for (y, (text, role)) in (top..area.bottom()).zip(lines) {
            paint::put(buf, area, (area.x + 2, y), &text, self.style(role));
        }
    }

    /// Summarizes the unread messages in one sentence.
    fn unread_summary(&self) -> String {
        let model = self.model;
        let with = model.chats.iter().filter(|c| c.alerts() > 0).count();
        let others: u64 = model.chats.iter().filter(|c| !c.is_muted()).map(Chat::unread).sum();
        match (model.unread(), with, model.chats.len()) {
            (0, _, 0) if model.network.node_id.is_none() => format!("Welcome, {}.", model.name),
            (0, _, 0) => format!("Welcome, {}. No messages yet.", model.name),
            (0, _, _) if others > 0 => format!("{others} unread in rooms: press Tab to read them"),
            (0, _, _) => "No unread messages.".to_owned(),
            (1, ..) => "1 unread: press Tab to read it".to_owned(),
            (n, 1, _) => format!("{n} unread: press Tab to read them"),
            (n, with, _) => {
                format!("{n} unread in {with} conversations: Tab opens the oldest")
            }
        }
    }

    /// Invitations, and rooms for a user without conversations, in at most `most` lines.
    fn offers(&self, most: usize) -> Vec<String> {
        let invited = |chat: &&Chat| chat.role() == Some(RoomRole::Invited);
        let invitations = self.model.chats.iter().filter(invited);
        let mut lines: Vec<String> = invitations
            .map(|chat| format!("You are invited to {0}: /join {0} accepts", chat.title))
            .collect();
        let offers = self.model.offers.iter().flatten();
        let mut rooms = offers.map(|room| format!("  {}  {}", room.name, room.detail)).peekable();
        if self.model.chats.is_empty() && rooms.peek().is_some() {
            lines.push("These rooms are open to you. F2 chooses one:".to_owned());
            lines.extend(rooms);
        }
        lines.truncate(most);
        if !lines.is_empty() {
            lines.push(String::new());
        }
        lines
    }

    /// Draws the line below the timeline, with the current hint or error and the number of new
    /// messages further down.
    fn rule(&self, buf: &mut Buffer, window: Option<&Window>) {
        let area = self.layout.rule;
        paint::rule(buf, area, area.y, "", self.style(Role::Rule), self.style(Role::Rule));
        let joins = [self.layout.sidebar.map(|a| a.right() - 1), self.layout.members.map(|a| a.x)];
        for x in joins.into_iter().flatten() {
            paint::put(buf, area, (x, area.y), "┴", self.style(Role::Rule));
        }
        let mut free = Rect { width: area.width.saturating_sub(2), ..area };
        if let (Some(chat), Some(window)) = (self.model.current(), window)
            && chat.scroll != Scroll::Bottom
        {
            let me = self.model.me;
            let below = chat.messages.range(window.last.max(chat.read).next()..);
            let new = below.filter(|(_, m)| m.can_be_unread(me)).count();
            let (text, role) = match new {
                0 => (" ↓ End ".to_owned(), Role::Dim),
                n => (format!(" ↓ {n} new "), Role::Unread),
            };
            let x = paint::put_right(buf, free, area.y, &text, self.style(role));
            free.width = x.saturating_sub(free.x + 1);
        }
        let hint = match &self.model.flash {
            Some(flash) => Some((flash.text.clone(), flash.error)),
            None => {
                let model = self.model;
                let about = selection_summary(model)
                    .or_else(|| command_summary(model, &model.editor().as_typed()))
                    .or_else(|| intent_summary(model));
                about.map(|text| (text, false))
            }
        };
        if let Some((text, is_error)) = hint {
            let role = if is_error { Role::Error } else { Role::Title };
            let text = cells::clip(&text, usize::from(free.width.saturating_sub(4)));
            paint::put(buf, free, (area.x + 1, area.y), &format!(" {text} "), self.style(role));
        }
    }

    fn status(&self, buf: &mut Buffer) {
        let area = self.layout.status;
        let role = status::connection(self.model).1;
        let (text, items) = status::fit(self.model, usize::from(area.width).saturating_sub(2));
        let mut x = paint::put(buf, area, (area.x + 1, area.y), &text, self.style(role));
        for (text, role) in &items {
            x = paint::put(buf, area, (x, area.y), " │ ", self.style(Role::Rule));
            x = paint::put(buf, area, (x, area.y), text, self.style(*role));
        }
        let hint = "F1 help";
        if usize::from(area.right().saturating_sub(x)) > hint.len() + 2 {
            let right = Rect { width: area.width - 1, ..area };
            paint::put_right(buf, right, area.y, hint, self.style(Role::Dim));
        }
    }

    fn input(&self, buf: &mut Buffer) -> Position {
        let area = self.layout.input;
        let width = usize::from(area.width - PROMPT - 1);
        let (rows, (row, column)) = self.model.editor().rows(width);
        let height = usize::from(area.height);
        let first = (row + 1).saturating_sub(height);
        let above = first;
        let below = rows.len().saturating_sub(first + height);
        let text = Rect { x: area.x + PROMPT, width: area.width - PROMPT, ..area };
        for (y, (at, line)) in (area.y..).zip(rows.iter().enumerate().skip(first).take(height)) {
            // Arrows show that there are more rows above or below.
            let prompt = match at {
                0 if self.model.overlays.has(Layer::Search) => "?",
                0 => ">",
                _ if at == first && above > 0 => "↑",
                _ if at + 1 == first + height && below > 0 => "↓",
                _ => " ",
            };
            paint::put(buf, area, (area.x, y), prompt, self.style(Role::Dim));
            paint::put(buf, text, (text.x, y), line, self.style(Role::Text));
        }
        let cell = |n: usize| u16::try_from(n).unwrap_or(0);
        Position::new((text.x + cell(column)).min(area.right() - 1), area.y + cell(row - first))
    }
}
