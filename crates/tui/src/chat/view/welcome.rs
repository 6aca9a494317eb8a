//! The texts for a screen with no messages: above the first one, and while no conversation
//! is open.

use super::Painter;
use super::hints::invitation_offer;
use crate::chat::model::network::Outage;
use crate::chat::model::{Chat, ThreadState};
use crate::paint;
use crate::theme::Role;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use rustchat_chat::ids::Seq;
use rustchat_chat::rows::RoomRole;

const CANNOT_LOG_IN: [&str; 3] = [
    "A new device cannot log in without a majority.",
    "The login continues when enough servers are back.",
    "Messages that you write are sent after the login.",
];

impl Painter<'_> {
    /// The text above the first message.
    pub(super) fn start(&self, chat: &Chat) -> String {
        if let Some(thread) = &chat.viewport.thread {
            let text = if thread.state == ThreadState::Loading {
                "Loading the thread …"
            } else {
                "Start of the thread"
            };
            return text.to_owned();
        }
        let notes = chat.peer.is_some() && chat.peer == self.model.me;
        let name = &chat.title;
        // Joining hides only earlier messages. If later ones are missing too, retention removed
        // them.
        let is_cut = chat
            .room
            .as_ref()
            .is_some_and(|room| (Seq::FIRST..chat.first()).contains(&room.info.since));
        if chat.is_readable() && (is_cut || chat.paging.removed_upto > Seq::ZERO) {
            return "Earlier messages are no longer kept".to_owned();
        }
        if let Some(room) = &chat.room {
            return match room.info.role {
                _ if chat.is_preview() && chat.last_seq == Seq::ZERO => {
                    format!("{name} is not loaded yet")
                }
                _ if chat.is_preview() && chat.first() > Seq::FIRST => {
                    "Earlier messages are hidden".to_owned()
                }
                _ if chat.is_preview() => format!("Start of {name}"),
                // Only the system message about its creation is hidden.
                role if role.is_present()
                    && chat.is_group()
                    && chat.first() <= Seq::FIRST.next() =>
                {
                    format!("Start of your conversation with {name}")
                }
                RoomRole::Invited if chat.is_readable() && chat.first() > Seq::FIRST => {
                    "Earlier messages are hidden".to_owned()
                }
                RoomRole::Invited if chat.is_readable() => format!("Start of {name}"),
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

    pub(super) fn welcome(&self, buf: &mut Buffer, area: Rect) {
        let model = self.model;
        let unread = model.chats.unread();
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
        let mut lines = match model.network.outage {
            Some(Outage::NoMajority { .. }) if model.network.is_new_device => {
                CANNOT_LOG_IN.map(|line| (line.to_owned(), Role::Warning)).to_vec()
            }
            _ => vec![(self.unread_summary(), if unread > 0 { Role::Unread } else { Role::Text })],
        };
        lines.push((second.to_owned(), Role::Warning));
        let available = usize::from(area.height).saturating_sub(lines.len() + hints.len() + 1);
        lines.extend(self.offers(available).into_iter().map(|text| (text, Role::Text)));
        lines.extend(hints.map(|hint| (hint.to_owned(), Role::Text)));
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
        match (model.chats.unread(), with, model.chats.len()) {
            (0, _, 0) if model.network.is_new_device => format!("Logging in as {} …", model.name),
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
        let mut lines: Vec<_> = self.model.chats.iter().filter_map(invitation_offer).collect();
        let offers = self.model.navigation.offers.iter().flatten();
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
}
