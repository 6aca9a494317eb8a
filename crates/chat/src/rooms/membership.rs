//! Room membership and roles. Joining, leaving, inviting, removing, banning and promoting all set a
//! role.

use crate::changes::Changes;
use crate::event::Event;
use crate::ids::{ChangeId, ConversationId, Seq, UserId};
use crate::limits;
use crate::links::Link;
use crate::refusal::Refusal;
use crate::rooms::changes::Author;
use crate::rooms::note::Note;
use crate::rooms::{RoomState, Switch};
use crate::rows::{RoomMember, RoomRole};
use crate::state::State;

impl State {
    pub(crate) fn set_role(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        user: UserId,
        role: RoomRole,
        reason: &str,
    ) -> Result<(), Refusal> {
        let of_self = author.user == Some(user);
        if self.is_repeated(author, id, user, role) {
            return Ok(());
        }
        let room = self.visible_room(author, id)?;
        if !self.exists(user) && !self.is_everybody(user) {
            return Err(Refusal::NoSuchUser);
        }
        if room.row.original.is_some() {
            return self.set_role_in_copy(changes, author, id, user, role);
        }
        let before = room.role(user);
        let is_unchanged = match role {
            RoomRole::Invited => before >= role && !self.has_old_invitation(room, user),
            _ => self.has_role(room, user, role),
        };
        if is_unchanged && of_self {
            return Ok(());
        }
        // Check permissions first, even for a no-op: only moderators may learn who is banned.
        check(room, author.user.map(|own| room.role(own)), of_self, before, role)?;
        if is_unchanged {
            if role == RoomRole::Invited {
                self.repeat_invitation(changes, author, id, user)?;
            }
            return Ok(());
        }
        let added_by = self.check_adding(author.user, room, user)?;
        if !self.is_local(user) {
            self.set_remote_role(changes, author, id, user, role)?;
            self.record_adder(id, user, added_by);
            return Ok(());
        }
        if before == RoomRole::Owner
            && role.is_present()
            && !self.has_other_local_member(room, user)
        {
            // The owner cannot step down: no other member could own the room.
            return Err(Refusal::NotAllowed);
        }
        let note = note(self.name_of(user), of_self, before, role);
        if role.is_present() && !before.is_present() {
            self.join(changes, id, user, role, of_self)?;
        } else if role == RoomRole::Invited {
            self.invite_to_room(changes, id, user, author.user)?;
        } else {
            self.change_member(changes, id, user, role)?;
        }
        self.record_change(id, user, author.change);
        self.record_adder(id, user, added_by);
        if let Some(note) = note {
            self.add_note_body(changes, author, id, note.body_with(reason));
        }
        if before.is_present() || role.is_present() {
            self.ensure_owner(changes, author, id, user);
        }
        Ok(())
    }

    pub(crate) fn set_voice(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        user: UserId,
        voiced: bool,
    ) -> Result<(), Refusal> {
        let room = self.visible_room(author, id)?;
        if room.row.original.is_some() || !self.is_local(user) {
            return Err(Refusal::LocalOnly);
        }
        if author.user.is_some_and(|own| room.role(own) < RoomRole::Moderator) {
            return Err(Refusal::NotAllowed);
        }
        let member = room.present_member(user).cloned().ok_or(Refusal::NoSuchUser)?;
        if member.voiced != voiced && !member.changes.contains(&author.change) {
            self.put_member(changes, RoomMember { voiced, ..member });
            self.record_change(id, user, author.change);
            self.add_note(changes, author, id, &Note::Voice(self.name_of(user), voiced));
        }
        Ok(())
    }

    /// Remembers the last change of a user's role, so that a delayed duplicate of the command has
    /// no effect.
    pub(crate) fn record_change(&mut self, id: ConversationId, user: UserId, change: ChangeId) {
        if let Some(member) = self.rooms.get_mut(&id).and_then(|room| room.member_mut(user)) {
            member.changes = [change, member.changes[0]];
        }
    }

    /// Counts a row that this entry has added against the limit of the user who caused it.
    fn record_adder(&mut self, id: ConversationId, user: UserId, added_by: Option<u32>) {
        if let Some((added_by, row)) =
            added_by.zip(self.room(id).and_then(|room| room.member(user)))
        {
            self.index_member(RoomMember { added_by, ..row.clone() });
        }
    }

    /// Whether a user has this role. `*@cluster` has no role only if no user of that cluster is in
    /// the room or invited.
    pub(crate) fn has_role(&self, room: &RoomState, user: UserId, role: RoomRole) -> bool {
        let removes_everybody = user.number == 0 && role == RoomRole::None;
        let has_guests = |link: &Link| self.guests_of(room, link.number).next().is_some();
        room.role(user) == role
            && !(removes_everybody && self.link_of(user).is_some_and(has_guests))
    }

    /// Whether another member could own the room. Users of other clusters cannot.
    pub fn has_other_local_member(&self, room: &RoomState, user: UserId) -> bool {
        room.present().iter().any(|other| *other != user && self.is_local(*other))
    }

    /// Whether the change was already applied, or the user repeats their leave. Checked before the
    /// room's visibility, because a private room is invisible to a user who has left.
    pub(crate) fn is_repeated(
        &self,
        author: Author,
        id: ConversationId,
        user: UserId,
        role: RoomRole,
    ) -> bool {
        let Some(member) = self.rooms.get(&id).and_then(|room| room.member(user)) else {
            return false;
        };
        let has_left = role == RoomRole::None && member.role == role && author.user == Some(user);
        has_left || member.changes.contains(&author.change)
    }

    /// Makes a new user a member of the default rooms.
    pub(crate) fn join_default_rooms(&mut self, changes: &mut Changes, user: UserId) {
        let author = Author { user: Some(user), change: ChangeId::default() };
        for id in self.default_rooms.clone() {
            // Full rooms are skipped.
            if self.join(changes, id, user, RoomRole::Member, true).is_ok() {
                self.add_note(changes, author, id, &Note::Joined);
            }
        }
    }

    /// Adds a member. A user who joins by themselves becomes the owner if the room has no local
    /// members.
    pub(crate) fn join(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        user: UserId,
        role: RoomRole,
        of_self: bool,
    ) -> Result<(), Refusal> {
        let room = self.rooms.get(&id).ok_or(Refusal::NoSuchConversation)?;
        let earlier = room.member(user);
        let has_row = earlier.is_some() || self.member_rows() < limits::ROOM_ROWS;
        if room.present().len() >= limits::ROOM_MEMBERS || !has_row {
            return Err(Refusal::RoomFull);
        }
        let is_first = of_self && !self.has_other_local_member(room, user);
        let last = room.row.last_seq;
        let next = room.row.last_seq.next();
        let role = if is_first { RoomRole::Owner } else { role };
        if let Some(invitee) = earlier.filter(|earlier| earlier.open_invitation().is_some()) {
            // The invitee keeps their visible history and their unread messages.
            let row = RoomMember { role, since: next, added_by: 0, ..invitee.clone() };
            self.put_member(changes, row);
            return Ok(());
        }
        let row = RoomMember {
            room: id,
            user,
            role,
            notify: earlier.map_or_else(Default::default, |earlier| earlier.notify),
            voiced: false,
            since: next,
            visible_from: room.row.shared_from.unwrap_or(next).min(next),
            delivered: last,
            read: last,
            notes_read: room.row.notes,
            mentions: Box::default(),
            changes: earlier.map_or_else(Default::default, |earlier| earlier.changes),
            added_by: 0,
            is_unconfirmed: false,
            attention: None,
        };
        self.put_member(changes, row);
        Ok(())
    }

    /// Invites a local user.
    pub(crate) fn invite_to_room(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        user: UserId,
        inviter: Option<UserId>,
    ) -> Result<(), Refusal> {
        let row = self.row_with_role(id, user, RoomRole::Invited)?;
        self.put_member(changes, self.invitee(row, inviter));
        Ok(())
    }

    /// Changes a user's role, for all changes other than a join or a local invitation.
    pub(crate) fn change_member(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        user: UserId,
        role: RoomRole,
    ) -> Result<(), Refusal> {
        self.put_member(changes, self.row_with_role(id, user, role)?);
        Ok(())
    }

    fn row_with_role(
        &self,
        id: ConversationId,
        user: UserId,
        role: RoomRole,
    ) -> Result<RoomMember, Refusal> {
        let room = self.rooms.get(&id).ok_or(Refusal::NoSuchConversation)?;
        let earlier = room.member(user).cloned();
        if earlier.is_none() && self.member_rows() >= limits::ROOM_ROWS {
            return Err(Refusal::RoomFull);
        }
        let fresh = || RoomMember { room: id, user, ..RoomMember::default() };
        let row = earlier.unwrap_or_else(fresh);
        let voiced = row.voiced && role.is_present();
        Ok(RoomMember { role, voiced, is_unconfirmed: false, ..row })
    }

    /// Writes a member's row and keeps the indexes up to date.
    pub(crate) fn put_member(&mut self, changes: &mut Changes, mut row: RoomMember) {
        let room = row.room;
        let user = row.user;
        let before = self.rooms.get(&room).map_or(RoomRole::None, |room| room.role(user));
        let concerns_user = before.max(row.role) > RoomRole::None;
        if !row.is_reader() {
            row.attention = None;
            self.remove_favourite(changes, user, room);
        }
        self.index_member(row);
        changes.room_members.insert((room, user));
        // Banning a user who is neither a member nor invited must not reveal a private room to
        // them.
        if concerns_user {
            changes.events.push(Event::RoleChanged { room, user });
        }
    }

    /// Appoints a new owner if the last one has left. A room without messages ends when its last
    /// member leaves, so that a mistyped name does not stay taken. `user` has just left or got
    /// another role.
    pub(crate) fn ensure_owner(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        user: UserId,
    ) {
        let Some(room) = self.rooms.get(&id) else { return };
        let row = &room.row;
        // Bots and disabled users come last: they would not look after the room.
        let can_act = |id| id != user && self.active_user(id).is_ok() && !self.is_bot(id);
        let anybody = || room.successor(user, |member| self.is_local(member));
        if let Some(next) = room.successor(user, can_act).or_else(anybody) {
            let name = self.name_of(next);
            if self.change_member(changes, id, next, RoomRole::Owner).is_ok() {
                self.add_note(changes, author, id, &Note::Role(name, RoomRole::Owner));
            }
        } else if room.present().is_empty()
            && row.last_seq.since(Seq::ZERO) == row.notes
            && !row.is(Switch::Default)
            && !self.has_hook(id)
        {
            self.end_room(changes, id);
        }
    }

    pub(crate) fn end_room(&mut self, changes: &mut Changes, id: ConversationId) {
        self.end_sharing(changes, id);
        self.edit_room(changes, id, |row| {
            row.name = None;
            row.former_names = Vec::new();
        });
        let Some(room) = self.rooms.get(&id) else { return };
        let invited = room.members().iter().filter(|member| member.role == RoomRole::Invited);
        for member in invited.cloned().collect::<Vec<_>>() {
            self.put_member(changes, RoomMember { role: RoomRole::None, ..member });
        }
    }
}

impl RoomState {
    /// Whether a user may know that the room exists.
    pub fn is_visible_to(&self, user: UserId) -> bool {
        !self.row.is(Switch::Private) || self.role(user) > RoomRole::None
    }
}

/// Checks whether a requester with the role `own` (`None` for an administrator) may change a role
/// from `before` to `role`; `of_self` if it is their own.
pub(crate) fn check(
    room: &RoomState,
    own: Option<RoomRole>,
    of_self: bool,
    before: RoomRole,
    role: RoomRole,
) -> Result<(), Refusal> {
    if room.row.is(Switch::Archived) && role.is_present() && !before.is_present() {
        return Err(Refusal::Archived);
    }
    let Some(own) = own else { return Ok(()) };
    if of_self {
        return match (before, role) {
            (RoomRole::Banned, _) => Err(Refusal::Banned),
            // An invitation, or a public room.
            (RoomRole::None | RoomRole::Invited, RoomRole::Member) => Ok(()),
            // Leaving, declining an invitation, or stepping down.
            (_, RoomRole::None | RoomRole::Member | RoomRole::Moderator) if role < before => Ok(()),
            _ => Err(Refusal::NotAllowed),
        };
    }
    if !own.is_present() {
        return Err(Refusal::NotMember);
    }
    let may = match role {
        // In a public room members may invite, since anyone can join.
        RoomRole::Invited if before != RoomRole::Banned => {
            own >= RoomRole::Moderator || !room.row.is(Switch::Private)
        }
        RoomRole::None | RoomRole::Banned => own >= RoomRole::Moderator && own > before,
        RoomRole::Member | RoomRole::Moderator => {
            own == RoomRole::Owner && own > before && before.is_present()
        }
        RoomRole::Owner => own == RoomRole::Owner && before.is_present(),
        RoomRole::Invited => false,
    };
    may.then_some(()).ok_or(Refusal::NotAllowed)
}

/// The note about a user's new role. `None` if they declined an invitation, since they never
/// joined.
pub(crate) fn note(name: String, of_self: bool, before: RoomRole, role: RoomRole) -> Option<Note> {
    Some(match role {
        RoomRole::None if of_self && !before.is_present() => return None,
        RoomRole::None if of_self => Note::Left,
        RoomRole::None if before == RoomRole::Banned => Note::Unbanned(name),
        RoomRole::None => Note::Removed(name),
        RoomRole::Banned => Note::Banned(name),
        RoomRole::Invited => Note::Invited(name),
        RoomRole::Member if of_self && !before.is_present() => Note::Joined,
        RoomRole::Member | RoomRole::Moderator | RoomRole::Owner => Note::Role(name, role),
    })
}
