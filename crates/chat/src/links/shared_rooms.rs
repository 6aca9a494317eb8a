//! Rooms of this cluster of which other clusters have a copy. All messages and changes are exported
//! to them. Their users join and write by exports, too, so the room has one order for everybody.

use crate::changes::Changes;
use crate::command::Target;
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, ONLY_GROUP, Seq, UserId};
use crate::limits;
use crate::links::exports::parts;
use crate::links::imports::{LAST_NUMBER, Rejected};
use crate::links::{
    Export, Link, LinkFeatures, LinkNumber, RoomExport, RoomUpdate, SharedSettings,
};
use crate::messages::edits::Sender;
use crate::messages::sends::fits;
use crate::messages::{Body, BodyKind, Run};
use crate::refusal::Refusal;
use crate::rooms::changes::Author;
use crate::rooms::membership::note;
use crate::rooms::note::Note;
use crate::rooms::{RoomState, Switch};
use crate::rows::{RoomMember, RoomRole, Sent};
use crate::state::State;

impl State {
    /// Invites, removes or bans a user of another cluster, or everybody there. The first invitation
    /// gives that cluster a copy of the room.
    pub(crate) fn set_remote_role(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        user: UserId,
        role: RoomRole,
    ) -> Result<(), Refusal> {
        let link = self.link_of(user).ok_or(Refusal::NotLinked)?;
        let room = self.rooms.get(&id).ok_or(Refusal::NoSuchConversation)?;
        let number = link.number;
        let is_everybody = user.number == 0;
        let before = room.role(user);
        let was_empty = room.present().is_empty();
        let role = match role {
            // Administrators add only local users; others join by themselves.
            RoomRole::Member if author.user.is_none() => RoomRole::Invited,
            role => role,
        };
        let needed = if is_everybody { RoomRole::Owner } else { RoomRole::Moderator };
        match role {
            RoomRole::Invited => {
                if author.user.is_some_and(|own| room.role(own) < needed) {
                    return Err(Refusal::NotAllowed);
                }
                self.check_sharing(room, link)?;
                if before >= role {
                    // An administrator adds a user who is already invited.
                    self.change_member(changes, id, user, before)?;
                    self.record_change(id, user, author.change);
                    return self.repeat_invitation(changes, author, id, user);
                }
            }
            RoomRole::None => {}
            RoomRole::Banned if !is_everybody => {}
            _ => return Err(Refusal::LocalOnly),
        }
        self.change_member(changes, id, user, role)?;
        self.record_change(id, user, author.change);
        if role == RoomRole::Invited {
            self.begin_sharing(changes, id, number);
        } else if is_everybody {
            self.remove_users_of(changes, id, number);
        }
        if !is_everybody {
            self.export_role(changes, number, id, user, ChangeId::default());
        }
        if let Some(note) = note(self.name_of(user), false, before, role) {
            self.add_note(changes, author, id, &note);
        }
        self.end_unused_sharing(changes, id, number);
        if !was_empty {
            self.ensure_owner(changes, author, id, user);
        }
        Ok(())
    }

    /// A restore or recovery may have undone a removal here, but not in the user's own cluster. That
    /// cluster ignores the invitation if the user is still a member there.
    pub(crate) fn repeat_invitation(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        user: UserId,
    ) -> Result<(), Refusal> {
        let Some((room, link)) = self.room(id).zip(self.link_of(user)) else { return Ok(()) };
        let number = link.number;
        let role = room.role(user);
        if !room.row.shared.contains(&number) || !self.supports(Feature::RepeatedInvitations) {
            return Ok(());
        }
        self.export_settings_to(changes, id, number);
        if user.number == 0 {
            return Ok(());
        }
        // A retry of the command must not repeat the system message.
        self.change_member(changes, id, user, role)?;
        self.record_change(id, user, author.change);
        let update =
            RoomUpdate::Role { user, role: RoomRole::Invited, answers: ChangeId::default() };
        self.export_update(changes, number, id, update);
        // The other cluster learns the inviter's name from this message, and pushes it.
        self.add_note(changes, author, id, &Note::Invited(self.name_of(user)));
        Ok(())
    }

    /// Checks whether users of another cluster can be invited to a room.
    pub fn check_sharing(&self, room: &RoomState, link: &Link) -> Result<(), Refusal> {
        if !link.is_open() {
            return Err(Refusal::NotLinked);
        }
        if !link.knows(LinkFeatures::ROOMS) {
            return Err(Refusal::OldCluster);
        }
        if room.row.shared.contains(&link.number) {
            return Ok(());
        }
        let shared = || self.shared_with(link.number);
        let creator = room.row.creator;
        let of_creator = shared().filter(|other| creator.is_some() && other.row.creator == creator);
        let is_full =
            shared().count() >= limits::LINK_ROOMS || of_creator.count() >= limits::USER_LINK_ROOMS;
        if is_full { Err(Refusal::RoomFull) } else { Ok(()) }
    }

    fn begin_sharing(&mut self, changes: &mut Changes, id: ConversationId, number: LinkNumber) {
        if self.room(id).is_some_and(|room| !room.row.shared.contains(&number)) {
            self.edit_room(changes, id, |row| row.shared.push(number));
        }
        self.export_settings_to(changes, id, number);
    }

    /// Removes all users of a cluster, and their invitations.
    fn remove_users_of(&mut self, changes: &mut Changes, id: ConversationId, number: LinkNumber) {
        let Some(room) = self.rooms.get(&id) else { return };
        for member in self.guests_of(room, number).cloned().collect::<Vec<_>>() {
            self.put_member(changes, RoomMember { role: RoomRole::None, ..member });
        }
    }

    /// Withdraws the invitations of whole clusters. Their users who have joined stay.
    pub(crate) fn uninvite_everybody(&mut self, changes: &mut Changes, id: ConversationId) {
        for number in self.room(id).map_or_else(Vec::new, |room| room.row.shared.clone()) {
            let guests = self.room(id).into_iter().flat_map(|room| self.guests_of(room, number));
            let everybody = guests.filter(|member| member.user.number == 0);
            for member in everybody.cloned().collect::<Vec<_>>() {
                self.put_member(changes, RoomMember { role: RoomRole::None, ..member });
            }
            self.end_unused_sharing(changes, id, number);
        }
    }

    /// The users of a cluster who are in the room or invited to it.
    pub(crate) fn guests_of<'a>(
        &'a self,
        room: &'a RoomState,
        number: LinkNumber,
    ) -> impl Iterator<Item = &'a RoomMember> {
        self.member_rows_of(room, number).filter(|member| member.role > RoomRole::None)
    }

    /// The rows of a cluster's users in a room, whatever their role.
    pub(crate) fn member_rows_of<'a>(
        &'a self,
        room: &'a RoomState,
        number: LinkNumber,
    ) -> impl Iterator<Item = &'a RoomMember> {
        let ids = self.links.get(&number).into_iter().flat_map(Link::ids);
        ids.flat_map(move |cluster| {
            // The members are sorted by cluster.
            let first = UserId { cluster, number: 0 };
            let begin = room.members().partition_point(|member| member.user < first);
            let members = room.members().iter().skip(begin);
            members.take_while(move |member| member.user.cluster == cluster)
        })
    }

    /// Stops sharing a room with a cluster if none of its users is a member or invited.
    fn end_unused_sharing(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        number: LinkNumber,
    ) {
        let room = self.rooms.get(&id).filter(|room| room.row.shared.contains(&number));
        if room.is_none_or(|room| self.guests_of(room, number).next().is_some()) {
            return;
        }
        self.edit_room(changes, id, |row| row.shared.retain(|shared| *shared != number));
        self.record_end_of_sharing(changes, id, number);
        self.export_end(changes, id, number);
    }

    /// Removes all users of a cluster that is no longer trusted, and stops the exports to it.
    /// Otherwise, once trusted again, it would receive everything written in the meantime.
    pub(crate) fn end_sharing_with(&mut self, changes: &mut Changes, number: LinkNumber) {
        let Some(link) = self.links.get(&number) else { return };
        let everybody = UserId { cluster: link.cluster, number: 0 };
        let author = Author { user: None, change: ChangeId::default() };
        let removed = Note::Removed(self.name_of(everybody));
        let shared = self.shared_with(number).map(|room| (room.row.id, room.present().is_empty()));
        for (id, was_empty) in shared.collect::<Vec<_>>() {
            self.remove_users_of(changes, id, number);
            self.end_unused_sharing(changes, id, number);
            self.add_note(changes, author, id, &removed);
            if !was_empty {
                self.ensure_owner(changes, author, id, everybody);
            }
        }
    }

    /// Stops all exports about a room that has ended.
    pub(crate) fn end_sharing(&mut self, changes: &mut Changes, id: ConversationId) {
        let shared = self.edit_room(changes, id, |row| std::mem::take(&mut row.shared));
        for number in shared.unwrap_or_default() {
            self.export_end(changes, id, number);
        }
    }

    fn export_end(&mut self, changes: &mut Changes, id: ConversationId, number: LinkNumber) {
        self.export_update(changes, number, id, RoomUpdate::Settings(SharedSettings::default()));
    }

    /// Exports a room's settings to all clusters that have a copy.
    pub(crate) fn export_settings(&mut self, changes: &mut Changes, id: ConversationId) {
        for number in self.rooms.get(&id).map_or_else(Vec::new, |room| room.row.shared.clone()) {
            self.export_settings_to(changes, id, number);
        }
    }

    fn export_settings_to(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        number: LinkNumber,
    ) {
        let (Some(room), Some(link)) = (self.rooms.get(&id), self.links.get(&number)) else {
            return;
        };
        let row = &room.row;
        let stores_topic = !self.supports(Feature::UnstoredTopics);
        let settings = SharedSettings {
            name: row.name.as_ref().map_or_else(String::new, |name| name.as_str().to_owned()),
            topic: if stores_topic { row.topic.clone() } else { String::new() },
            moderated: row.is(Switch::Moderated),
            archived: row.is(Switch::Archived),
            shared_history: row.shared_from.is_some(),
            is_open: is_open(room, link),
        };
        self.export_update(changes, number, id, RoomUpdate::Settings(settings));
    }

    /// A stored export of settings as it is sent, if that differs: with the room's present topic, or
    /// with none once the room is no longer shared. A deletion could not find a stored topic.
    pub fn with_current_topic(&self, number: LinkNumber, export: &Export) -> Option<RoomExport> {
        let (Export::Room(export) | Export::DeletedInRoom { room: export, .. }) = export else {
            return None;
        };
        let RoomUpdate::Settings(stored) = &export.update else { return None };
        let is_shared =
            |room: &&RoomState| room.row.shared.contains(&number) && !stored.name.is_empty();
        let topic = self.room(export.room).filter(is_shared).map_or("", |room| &room.row.topic);
        (topic != stored.topic).then(|| {
            let settings = SharedSettings { topic: topic.to_owned(), ..stored.clone() };
            RoomExport { update: RoomUpdate::Settings(settings), ..*export }
        })
    }

    /// Exports new messages and notes to all clusters that have a copy of their room.
    /// `is_allowed` says whether their sender may mention everybody.
    pub(crate) fn export_posted(&mut self, changes: &mut Changes, run: &Run, is_allowed: bool) {
        self.export_erased(changes, run);
        let id = run.conversation;
        let Some(room) = self.rooms.get(&id).filter(|room| !room.row.shared.is_empty()) else {
            return;
        };
        let shared = room.row.shared.clone();
        let members = room.size();
        let may_mention_all = is_allowed && self.supports(Feature::StrictMentions);
        for number in shared {
            let is_relayed = self.relays(run.id(0), number);
            for run in parts(run) {
                let update = RoomUpdate::Posted { run, members, may_mention_all, is_relayed };
                self.export_update(changes, number, id, update);
            }
        }
    }

    fn export_role(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        id: ConversationId,
        user: UserId,
        answers: ChangeId,
    ) {
        let room = self.rooms.get(&id).filter(|room| room.row.shared.contains(&number));
        let Some(role) = room.map(|room| room.role(user)) else { return };
        self.export_update(changes, number, id, RoomUpdate::Role { user, role, answers });
    }

    /// Exports an update of a room. `room` is its ID in the cluster that owns it.
    pub(crate) fn export_update(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        room: ConversationId,
        update: RoomUpdate,
    ) {
        let began_ms = self.meta.began_ms;
        self.export_to(changes, number, Export::Room(RoomExport { began_ms, room, update }));
    }

    /// Posts messages from a user of another cluster. Answers with the placed messages, or with a
    /// refusal.
    pub(crate) fn post_written(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        id: ConversationId,
        received: &Run,
    ) -> Result<(), Rejected> {
        let first = received.first_number;
        let count = received.count();
        let end = first.checked_add(count).ok_or(Rejected)?;
        let is_origin = self.links.get(&number).is_some_and(|link| link.is(received.origin));
        let is_valid = first > 0
            && end <= LAST_NUMBER
            && received.is_from_device()
            && (1..=limits::EXPORT_MESSAGES).contains(&received.bodies.len())
            && received.bodies.iter().all(|body| fits(body) && body.kind != BodyKind::Note);
        if !is_valid || !is_origin || !self.link_owns_user(number, received.sender) {
            return Err(Rejected);
        }
        self.add_user(changes, number, at_ms, received.sender, &received.sender_name)?;
        let device_state =
            self.add_device_of(changes, number, at_ms, received.sender, received.device)?;
        let fresh = Sent { device: received.device, ..Sent::default() };
        let sent = device_state.sent.entry(ONLY_GROUP).or_insert(fresh);
        if first <= sent.last_number {
            // A repeat: the other cluster has lost the first answer.
            self.refuse_written(changes, number, id, received, Refusal::Overtaken);
            return Ok(());
        }
        sent.last_number = end - 1;
        changes.sent.insert((received.device, ONLY_GROUP));
        let room = self.rooms.get(&id).filter(|room| room.row.shared.contains(&number));
        if room.is_none() {
            self.refuse_written(changes, number, id, received, Refusal::NotShared);
            self.export_end(changes, id, number);
            return Ok(());
        }
        self.repeat_lost_join(changes, number, id, received);
        let resolved = self.may_post(received.sender, id).map(|()| id);
        let check = |(number, body): (u64, &Body)| {
            let from = Sender { user: received.sender, device: received.device, number };
            self.check_body(resolved, Target::Conversation(id), from, body).err()
        };
        let results: Vec<_> = (first..).zip(&received.bodies).map(check).collect();
        let mut done = 0;
        for same in results.chunk_by(|a, b| a == b) {
            let part = received.part(done, same.len());
            done += same.len();
            match same[0] {
                Some(refusal) => self.refuse_written(changes, number, id, &part, refusal),
                None => self.append_written(changes, at_ms, id, part),
            }
        }
        Ok(())
    }

    /// Lets a writer join whose join was turned down while the former IDs of their cluster were
    /// unknown here. Their cluster takes them for a member.
    fn repeat_lost_join(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        id: ConversationId,
        written: &Run,
    ) {
        let user = written.sender;
        let is_former = self.links.get(&number).is_some_and(|link| link.cluster != user.cluster);
        let is_unknown = self.rooms.get(&id).is_some_and(|room| room.member(user).is_none());
        if self.supports(Feature::RestoredLinks) && is_former && is_unknown {
            // The other cluster ignores the answer to a change that it does not know.
            self.move_member(changes, number, id, user, true, ChangeId(written.device.0));
        }
    }

    fn append_written(
        &mut self,
        changes: &mut Changes,
        at_ms: u64,
        id: ConversationId,
        written: Run,
    ) {
        let mut run = Run {
            conversation: id,
            first_seq: self.rooms.get(&id).map_or(Seq::FIRST, |room| room.row.last_seq.next()),
            // As in direct conversations: when the message was written, but not in the future.
            at_ms: written.at_ms.min(at_ms),
            sender_name: self.name_of(written.sender),
            ..written
        };
        self.verify_mentions(&mut run);
        self.append_to_room(changes, run);
    }

    /// Exports a refusal of these messages.
    pub(crate) fn refuse_written(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        id: ConversationId,
        received: &Run,
        refusal: Refusal,
    ) {
        let device = received.device;
        let first_number = received.first_number;
        let count = received.count();
        let update = RoomUpdate::Refused { device, first_number, count, refusal };
        self.export_update(changes, number, id, update);
    }

    /// Handles a join or leave by a user of another cluster, and answers with their role.
    pub(crate) fn move_member(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        id: ConversationId,
        user: UserId,
        joins: bool,
        change: ChangeId,
    ) {
        let room = self.rooms.get(&id).filter(|room| room.row.shared.contains(&number));
        let (Some(room), Some(link)) = (room, self.links.get(&number)) else {
            return self.export_end(changes, id, number);
        };
        let before = room.role(user);
        let has_capacity = room.member(user).is_some() || self.member_rows() < limits::GUEST_ROWS;
        let is_allowed = match before {
            RoomRole::Banned => false,
            RoomRole::None => {
                joins && !room.row.is(Switch::Archived) && is_open(room, link) && has_capacity
            }
            RoomRole::Invited => !joins || !room.row.is(Switch::Archived),
            RoomRole::Member | RoomRole::Moderator | RoomRole::Owner => !joins,
        };
        let moved = match (is_allowed, joins) {
            (false, _) => Err(Refusal::NotAllowed),
            (true, true) => self.join(changes, id, user, RoomRole::Member, false),
            (true, false) => self.change_member(changes, id, user, RoomRole::None),
        };
        self.export_role(changes, number, id, user, change);
        let author = Author { user: Some(user), change };
        if moved.is_ok() && (joins || before.is_present()) {
            self.add_note(changes, author, id, if joins { &Note::Joined } else { &Note::Left });
        }
        self.end_unused_sharing(changes, id, number);
        if before.is_present() {
            self.ensure_owner(changes, author, id, user);
        }
    }
}

/// Whether everybody in another cluster may join.
fn is_open(room: &RoomState, link: &Link) -> bool {
    let mut everybody = link.ids().map(|cluster| UserId { cluster, number: 0 });
    everybody.any(|user| room.role(user) == RoomRole::Invited)
}
