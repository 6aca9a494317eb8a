//! Keeps the client's channels the same as the user's rooms, and lists rooms and their members.

use super::{Refusable, Translator};
use crate::capabilities::Cap;
use crate::line::Line;
use crate::model::command::Waiting;
use crate::model::update::{Channel, RoomListing, Update};
use crate::names;
use crate::numeric::*;
use crate::query::Query;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rooms::{RoomState, Switch};
use rustchat_chat::rows::RoomRole;
use rustchat_chat::state::State;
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
            Channel::Hidden(_) | Channel::Invited => None,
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
        let part = |name: &str| self.line_of(state, self.user, "PART").param(name);
        match (self.rooms.get(&id), role.is_present()) {
            (Some(Channel::Shown { name, .. }), true) if *name != channel => {
                let part = part(name).text(&format!("the room is now {channel}"));
                Some([vec![part], self.enter(state, room)?].concat())
            }
            (Some(Channel::Shown { .. } | Channel::Hidden(_)), true) => None,
            (Some(Channel::Invited), true) => {
                let mut lines = self.enter(state, room)?;
                lines.extend(self.report_omitted_on_join(state, id));
                Some(lines)
            }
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
        let mut lines = vec![self.join_line(&self.identity(state, self.user), &name)];
        lines.extend(self.topic(state, room));
        if self.caps.has(Cap::ReadMarker) {
            let time = self.read_time(state, id)?;
            lines.push(self.marker_line(&name, time));
        }
        if !self.caps.has(Cap::NoImplicitNames) && !self.caps.has(Cap::DraftNoImplicitNames) {
            let is_login = matches!(self.waiting, Some(Waiting::Session));
            let most = if is_login { LOGIN_NAMES } else { usize::MAX };
            lines.extend(self.names(state, &name, most));
            lines.push(self.end_of_names(&name));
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

    /// Lists the members of the next channel. Returns whether it was the last.
    pub(super) fn list_names(&mut self, state: &State, channels: &str, listed: &mut usize) -> bool {
        let Some(channel) = channels.split(',').nth(*listed) else {
            self.out.reply(self.end_of_names(channels));
            return true;
        };
        self.reply_all(self.names(state, channel, usize::MAX));
        *listed += 1;
        false
    }

    fn end_of_names(&self, channels: &str) -> Line {
        self.numeric(RPL_ENDOFNAMES, &[channels], "End of NAMES")
    }

    /// Lists the first `most` members, and always the moderators and the user.
    fn names(&self, state: &State, channel: &str, most: usize) -> Vec<Line> {
        let Ok(room) = self.visible_room(state, channel) else { return Vec::new() };
        let members = room.members().iter().filter(|member| member.role.is_present());
        let listed = members.enumerate().filter(|(at, member)| {
            *at < most || member.role >= RoomRole::Moderator || member.user == self.user
        });
        let words = listed.map(|(_, member)| {
            let who = self.identity(state, member.user);
            let name = if self.caps.has(Cap::HostsInNames) { who.source() } else { who.nick };
            [self.prefix(member), &name].concat()
        });
        let kind = if room.row.is(Switch::Private) { "@" } else { "=" };
        self.addressed(RPL_NAMREPLY).params(&[kind, channel]).listing(" ", words)
    }

    pub(super) fn list_invitations(&mut self, state: &State) {
        let invited = self.rooms.iter().filter(|(_, channel)| matches!(channel, Channel::Invited));
        let channels = invited.filter_map(|(id, _)| state.room(*id)).map(names::channel);
        let lines = channels.map(|name| self.addressed(RPL_INVITELIST).param(&name)).collect();
        self.reply_all(lines);
        self.reply(RPL_ENDOFINVITELIST, &[], "End of your invitations");
    }

    pub(super) fn on_list(&mut self, filter: &str) {
        self.updates
            .push_back(Update::Rooms(RoomListing { filter: filter.to_owned(), after: None }));
    }

    pub(super) fn is_listed(&self, room: &RoomState) -> bool {
        room.is_visible_to(self.user) && !room.row.is(Switch::Archived)
    }

    /// Lists the next rooms. Returns whether they were the last.
    pub(super) fn list_rooms(&mut self, state: &State, listing: &mut RoomListing) -> bool {
        let after = listing.after.take();
        let from = after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        for room in state.rooms_from(from).take(LIST_STEP) {
            listing.after.clone_from(&room.row.name);
            let name = names::channel(room);
            let size = room.size();
            if self.is_listed(room) && passes(&listing.filter, &name, size) {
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
