//! Keeps the client's channels the same as the user's rooms, and lists rooms and their members.

use super::{Refusable, Translator};
use crate::irc::capabilities::Cap;
use crate::irc::line::Line;
use crate::irc::model::command::Waiting;
use crate::irc::model::update::{Channel, RoomListing, Update};
use crate::irc::names;
use crate::irc::numeric::*;
use crate::irc::query::Query;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::note::Note;
use rustchat_chat::rooms::RoomState;
use rustchat_chat::state::State;
use rustchat_chat::write::RoomRole;
use std::ops::Bound;

/// Members listed per room at login. Full lists of 200 large rooms would be megabytes.
const LOGIN_NAMES: usize = 100;
/// Rooms or users processed in one step, during which the state is locked.
pub(super) const LIST_STEP: usize = 128;

impl Translator {
    /// See [`Channel::Shown`].
    pub(super) fn shown(&self, id: ConversationId) -> Option<(&str, Seq)> {
        match self.rooms.get(&id)? {
            Channel::Shown { name, seq } => Some((name, *seq)),
            Channel::Hidden | Channel::Invited => None,
        }
    }

    pub(super) fn visible_room<'a>(
        &self,
        state: &'a State,
        channel: &str,
    ) -> Refusable<&'a RoomState> {
        let room = names::find_room(state, channel).filter(|room| room.is_visible_to(self.user));
        room.ok_or_else(|| self.numeric(ERR_NOSUCHCHANNEL, &[channel], "There is no such room"))
    }

    pub(super) fn write_room(&mut self, state: &State, id: ConversationId) {
        let lines = state.room(id).and_then(|room| self.room_update_lines(state, room));
        let is_reply = self.is_changing();
        lines.into_iter().flatten().for_each(|line| self.write(line, is_reply));
    }

    fn room_update_lines(&mut self, state: &State, room: &RoomState) -> Option<Vec<Line>> {
        let id = room.row.id;
        let role = room.role(self.user);
        let channel = names::channel(room);
        let part = |name: &str| Line::new(&names::source(&self.nick), "PART").param(name);
        match (self.rooms.get(&id), role.is_present()) {
            (Some(Channel::Shown { name, .. }), true) if *name != channel => {
                let part = part(name).text(&format!("the room is now {channel}"));
                Some([vec![part], self.enter(state, room)?].concat())
            }
            (Some(Channel::Shown { .. } | Channel::Hidden), true) => None,
            (_, true) => self.enter(state, room),
            (Some(Channel::Shown { name, .. }), false) => {
                let plain = part(name);
                let name = name.clone();
                let lines = self.own_note(state, id, name, false, plain)?;
                self.rooms.remove(&id);
                self.read_times.remove(&id);
                // The user may be invited again by now.
                self.updates.push_front(Update::Room(id));
                Some(lines)
            }
            (Some(Channel::Invited), false) if role == RoomRole::Invited => None,
            (_, false) if role == RoomRole::Invited => {
                let plain = self.addressed("INVITE").param(&channel);
                let lines = self.own_note(state, id, channel, true, plain)?;
                self.rooms.insert(id, Channel::Invited);
                Some(lines)
            }
            (_, false) => self.rooms.remove(&id).and(None),
        }
    }

    /// The lines of the note that invited or removed the user, or `plain` if it is not found. The
    /// session does not push it, because the user is not a member then.
    fn own_note(
        &mut self,
        state: &State,
        id: ConversationId,
        channel: String,
        is_invited: bool,
        plain: Line,
    ) -> Option<Vec<Line>> {
        let mut lines = Vec::new();
        if let Some(run) = self.read(Query::OwnNote(id))?.runs.first()
            && let Some(body) = run.bodies.first()
            && Note::of(body).is_some_and(|note| matches!(note, Note::Invited(_)) == is_invited)
        {
            let envelope = self.envelope_to(state, run, channel);
            self.render(&envelope, run.first_number, body, &mut lines);
        }
        Some(if lines.is_empty() { vec![plain] } else { lines })
    }

    fn enter(&mut self, state: &State, room: &RoomState) -> Option<Vec<Line>> {
        let id = room.row.id;
        let name = names::channel(room);
        let mut lines = vec![Line::new(&names::source(&self.nick), "JOIN").param(&name)];
        lines.extend(self.topic(state, room));
        if self.caps.has(Cap::ReadMarker) {
            let time = self.read_time(state, id)?;
            lines.push(self.marker_line(&name, time));
        }
        if !self.caps.has(Cap::NoImplicitNames) {
            let is_login = matches!(self.waiting, Some(Waiting::Session));
            lines.extend(self.names(state, &name, if is_login { LOGIN_NAMES } else { usize::MAX }));
        }
        self.rooms.insert(id, Channel::Shown { name, seq: room.row.last_seq });
        Some(lines)
    }

    pub(super) fn topic(&self, state: &State, room: &RoomState) -> Vec<Line> {
        if room.row.topic.is_empty() {
            return Vec::new();
        }
        let channel = names::channel(room);
        let mut lines = vec![self.numeric(RPL_TOPIC, &[&channel], &room.row.topic)];
        if let Some((user, at_ms)) = room.row.topic_set {
            let nick = self.nick_of(state, user);
            let seconds = (at_ms / 1000).to_string();
            lines.push(self.addressed(RPL_TOPICWHOTIME).params(&[&channel, &nick, &seconds]));
        }
        lines
    }

    /// Lists the first `most` members, and always the moderators and the user.
    pub(super) fn names(&self, state: &State, channel: &str, most: usize) -> Vec<Line> {
        let mut lines = Vec::new();
        if let Ok(room) = self.visible_room(state, channel) {
            let members = room.members().iter().filter(|member| member.role.is_present());
            let listed = members.enumerate().filter(|(at, member)| {
                *at < most || member.role >= RoomRole::Moderator || member.user == self.user
            });
            let words = listed.map(|(_, member)| {
                let nick = self.nick_of(state, member.user);
                let name =
                    if self.caps.has(Cap::HostsInNames) { names::source(&nick) } else { nick };
                [self.prefix(member), &name].concat()
            });
            let kind = if room.row.private { "@" } else { "=" };
            lines = self.addressed(RPL_NAMREPLY).params(&[kind, channel]).listing(words);
        }
        lines.push(self.numeric(RPL_ENDOFNAMES, &[channel], "End of NAMES"));
        lines
    }

    pub(super) fn list_invitations(&mut self, state: &State) {
        let invited = self.rooms.iter().filter(|(_, known)| matches!(known, Channel::Invited));
        let channels = invited.filter_map(|(id, _)| state.room(*id)).map(names::channel);
        let lines = channels.map(|name| self.addressed(RPL_INVITELIST).param(&name)).collect();
        self.reply_all(lines);
        self.reply(RPL_ENDOFINVITELIST, &[], "End of your invitations");
    }

    pub(super) fn on_list(&mut self, filter: &str) {
        self.updates
            .push_back(Update::Rooms(RoomListing { filter: filter.to_owned(), after: None }));
    }

    /// Lists the next rooms. Returns whether they were the last.
    pub(super) fn list_rooms(&mut self, state: &State, listing: &mut RoomListing) -> bool {
        let after = listing.after.take();
        let from = after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        for room in state.rooms_from(from).take(LIST_STEP) {
            listing.after.clone_from(&room.row.name);
            let name = names::channel(room);
            let size = room.size();
            let is_open = room.is_visible_to(self.user) && !room.row.archived;
            if is_open && passes(&listing.filter, &name, size) {
                self.reply(RPL_LIST, &[&name, &size.to_string()], &room.row.topic);
            }
        }
        if listing.after.is_none() {
            self.reply(RPL_LISTEND, &[], "End of LIST");
        }
        listing.after.is_none()
    }
}

/// Whether a room meets all conditions of a filter (`>5`, `<5`, `!mask`), and one of its masks.
fn passes(filter: &str, name: &str, size: u64) -> bool {
    let mut named = None;
    let meets = filter.split_terminator(',').all(|part| match part.split_at_checked(1) {
        Some((">", count)) => count.parse().is_ok_and(|count: u64| size > count),
        Some(("<", count)) => count.parse().is_ok_and(|count: u64| size < count),
        Some(("!", mask)) => !names::matches(mask, name),
        _ => {
            named = named.max(Some(names::matches(part, name)));
            true
        }
    });
    meets && named != Some(false)
}
