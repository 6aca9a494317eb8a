//! The column of members on the right.

use super::names::Names;
use super::{Painter, presence};
use crate::chat::model::{Chat, Room};
use crate::paint;
use crate::theme::Role;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::Member;

/// A row of the members' column.
enum MemberRow<'a> {
    Heading(&'static str),
    Member(&'a Member),
    /// The number of members that do not fit on the screen, or are not known.
    More(usize),
}

/// The members by role; `height` rows at most.
fn member_rows(chat: &Chat, height: usize) -> Vec<MemberRow<'_>> {
    let mut rows = Vec::new();
    for group in chat.roster.members.chunk_by(|a, b| a.role == b.role) {
        rows.extend(group.first().map(|member| MemberRow::Heading(heading(member.role))));
        rows.extend(group.iter().map(MemberRow::Member));
    }
    if rows.is_empty() {
        let count = chat.room.as_ref().map_or(0, |room| room.info.members);
        rows.push(MemberRow::Heading("MEMBERS"));
        rows.push(MemberRow::More(usize::try_from(count).unwrap_or(usize::MAX)));
    }
    if rows.len() > height {
        let hidden = rows.split_off(height.saturating_sub(1));
        rows.push(MemberRow::More(
            hidden.iter().filter(|row| matches!(row, MemberRow::Member(_))).count(),
        ));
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

/// The names of all who are in a conversation or have written there.
pub(super) fn names(chat: &Chat) -> Names<'_> {
    chat.roster.names().map(String::as_str).collect()
}

impl Painter<'_> {
    pub(super) fn members(&self, buf: &mut Buffer) {
        let Some(area) = self.layout.members else { return };
        paint::side(buf, Rect { width: 1, ..area }, self.style(Role::Rule));
        let area = Rect { x: area.x + 2, width: area.width - 2, ..area };
        let Some(chat) = self.model.chats.current() else { return };
        let rows = member_rows(chat, usize::from(area.height));
        let names = names(chat);
        // In larger rooms, servers report the presence only of the users in the directory.
        let is_small = chat.room.as_ref().is_none_or(Room::shares_markers);
        let dim = self.style(Role::Dim);
        for (y, row) in (area.top()..area.bottom()).zip(rows) {
            let at = (area.x, y);
            match row {
                MemberRow::Heading(text) => paint::put(buf, area, at, text, dim),
                MemberRow::More(count) => {
                    paint::put(buf, area, at, &format!("{count}: see /who"), dim)
                }
                MemberRow::Member(member) => {
                    let name = names.shorten(&member.name, usize::from(area.width) - 2);
                    let x = paint::put(buf, area, at, &name, self.name_style(Some(member.user)));
                    let is_known = is_small || self.model.people.get(member.user).is_some();
                    let mark =
                        if is_known { presence::mark(self.model, member.user) } else { None };
                    let (mark, role) = mark.unwrap_or(("", Role::Text));
                    paint::put(buf, area, (x + 1, y), mark, self.style(role))
                }
            };
        }
    }
}
