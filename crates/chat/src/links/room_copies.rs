//! Copies of rooms that other clusters own. Local users read and join here. Their messages are
//! exported to the owner, which places them (assigns their seqs in the room) and sends them back.

use crate::changes::Changes;
use crate::command::Send;
use crate::event::{Event, Outcome};
use crate::feature::Feature;
use crate::ids::{
    ChangeId, ConversationId, DeviceId, Format, MessageId, ONLY_GROUP, SYSTEM_GROUP, UserId,
};
use crate::limits;
use crate::links::exports::parts;
use crate::links::imports::{LAST_NUMBER, Rejected};
use crate::links::{Link, LinkNumber, RoomExport, RoomUpdate, SharedSettings};
use crate::messages::edits::is_short;
use crate::messages::sends::{Batch, fits};
use crate::messages::{Body, Run};
use crate::name::{FullName, RoomName};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rooms::changes::{Author, check_topic};
use crate::rooms::membership::check;
use crate::rooms::note::Note;
use crate::rows::{OriginalRoom, Room, RoomMember, RoomRole, Sent, Unplaced};
use crate::state::State;
use std::ops::Range;

impl State {
    /// Whether another cluster owns this room.
    pub fn is_copy(&self, id: ConversationId) -> bool {
        self.rooms.get(&id).is_some_and(|room| room.row.original.is_some())
    }

    /// The copy for which a message was accepted, while it has no seq there.
    pub fn unplaced_in(&self, message: MessageId) -> Option<ConversationId> {
        let ranges = &self.sent(message.device, message.group)?.unplaced;
        let range = ranges
            .iter()
            .find(|range| range.refusal.is_none() && range.numbers().contains(&message.number));
        range.map(|range| range.room)
    }

    /// Applies the owner's settings. Creates the copy if there is none; an empty name ends it.
    pub(crate) fn copy_settings(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        original: ConversationId,
        received: &SharedSettings,
    ) -> Result<(), Rejected> {
        let existing = self.copies.get(&(number, original)).copied();
        if received.name.is_empty() {
            if let Some(id) = existing {
                self.end_copy(changes, id);
                if received.archived {
                    self.discard_copy(changes, id);
                }
            }
            return Ok(());
        }
        let alias = self.links.get(&number).map_or("", |link| link.alias.as_str());
        let name = RoomName::exact(&format!("{}@{alias}", received.name)).map_err(|_| Rejected)?;
        check_topic(&received.topic).map_err(|_| Rejected)?;
        let other = self.room_names.get(&name).copied().filter(|other| Some(*other) != existing);
        if let Some(other) = other {
            // The owner was restored to a state without that room, and has reused its name.
            self.end_copy(changes, other);
        }
        let id = match existing {
            Some(id) => id,
            None => self.add_copy(number, original)?,
        };
        self.stop_discarding(changes, id);
        self.edit_room(changes, id, |row| row.name = Some(name));
        if !received.is_open {
            self.remove_unconfirmed(changes, id);
        }
        let room = self.rooms.get_mut(&id).ok_or(Rejected)?;
        let next = room.row.last_seq.next();
        let row = &mut room.row;
        row.topic.clone_from(&received.topic);
        row.switches.set(Switch::Private, !received.is_open);
        row.switches.set(Switch::Moderated, received.moderated);
        row.switches.set(Switch::Archived, received.archived);
        row.shared_from = received.shared_history.then_some(row.shared_from.unwrap_or(next));
        changes.rooms.insert(id);
        changes.events.push(Event::RoomChanged { room: id });
        Ok(())
    }

    /// Undoes the joins that the owner had not seen when it closed the room. It will refuse them,
    /// but only after the messages that were written meanwhile.
    fn remove_unconfirmed(&mut self, changes: &mut Changes, id: ConversationId) {
        let Some(room) = self.room(id).filter(|room| !room.row.is(Switch::Private)) else { return };
        let present = room.present().iter().filter_map(|user| room.member(*user));
        for member in present.filter(|member| member.is_unconfirmed).cloned().collect::<Vec<_>>() {
            let row = RoomMember { role: RoomRole::None, is_unconfirmed: false, ..member };
            self.put_member(changes, row);
        }
    }

    fn set_unconfirmed(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        user: UserId,
        on: bool,
    ) {
        let member = self.rooms.get_mut(&id).and_then(|room| room.member_mut(user));
        if let Some(member) = member.filter(|member| member.is_unconfirmed != on) {
            member.is_unconfirmed = on;
            changes.room_members.insert((id, user));
        }
    }

    fn add_copy(
        &mut self,
        number: LinkNumber,
        original: ConversationId,
    ) -> Result<ConversationId, Rejected> {
        let is_full = self.room_index.copies.of(number) >= limits::LINK_ROOMS_EVER
            || self.room_index.open_copies.of(number) >= limits::LINK_ROOMS;
        if is_full || self.has_all_rooms() {
            return Err(Rejected);
        }
        self.count_row(number)?;
        self.meta.last_conversation = self.meta.last_conversation.saturating_add(1);
        let id = ConversationId::new(ONLY_GROUP, self.meta.last_conversation);
        let original = OriginalRoom { link: number, id: original, members: 0 };
        self.add_room(Room { id, original: Some(original), ..Room::default() });
        Ok(id)
    }

    /// The copy of the room that has the ID `original` in another cluster.
    pub(crate) fn copy_of(
        &self,
        number: LinkNumber,
        original: ConversationId,
    ) -> Result<ConversationId, Rejected> {
        self.copies.get(&(number, original)).copied().ok_or(Rejected)
    }

    /// The room here to which an export of another cluster adds messages, if any.
    pub fn room_of_export(&self, link: LinkNumber, export: &RoomExport) -> Option<ConversationId> {
        match export.update {
            RoomUpdate::Posted { .. } => self.copy_of(link, export.room).ok(),
            RoomUpdate::Written(_) => Some(export.room),
            _ => None,
        }
    }

    /// The copies of a cluster's rooms.
    pub(crate) fn copies_of(&self, number: LinkNumber) -> Vec<ConversationId> {
        let all = (number, ConversationId(0))..=(number, ConversationId(u64::MAX));
        self.copies.range(all).map(|(_, id)| *id).collect()
    }

    /// Gives the copies of a cluster's rooms its new alias.
    pub(crate) fn rename_copies(&mut self, changes: &mut Changes, number: LinkNumber) {
        let alias = self.links.get(&number).map_or_else(String::new, |link| link.alias.clone());
        for id in self.copies_of(number) {
            let name = self.rooms.get(&id).and_then(|room| room.row.name.as_ref());
            let Some((name, _)) = name.and_then(|name| name.as_str().split_once('@')) else {
                continue;
            };
            if let Ok(name) = RoomName::exact(&format!("{name}@{alias}")) {
                self.edit_room(changes, id, |row| row.name = Some(name));
                changes.events.push(Event::RoomChanged { room: id });
            }
        }
    }

    /// Ends a copy, because the room is no longer shared. If it is shared again, new members do not
    /// see the earlier history.
    fn end_copy(&mut self, changes: &mut Changes, id: ConversationId) {
        let forgets_topic = self.supports(Feature::EndedCopies);
        let Some(room) = self.rooms.get_mut(&id) else { return };
        room.row.shared_from = None;
        if forgets_topic {
            // The owner no longer says when the topic is deleted.
            room.row.topic.clear();
        }
        let present = room.members().iter().filter(|member| member.role.is_present());
        for member in present.cloned().collect::<Vec<_>>() {
            self.put_member(changes, RoomMember { role: RoomRole::None, ..member });
        }
        self.end_room(changes, id);
    }

    /// Sets the number of members in all clusters, and returns the copy.
    pub(crate) fn set_copy_size(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        original: ConversationId,
        members: u64,
    ) -> Result<ConversationId, Rejected> {
        let id = self.copy_of(number, original)?;
        let room = self.rooms.get_mut(&id).filter(|room| room.row.name.is_some());
        let original = room.and_then(|room| room.row.original.as_mut()).ok_or(Rejected)?;
        if original.members != members {
            original.members = members;
            changes.rooms.insert(id);
        }
        Ok(id)
    }

    /// Appends messages that the owner has placed; see [`RoomUpdate::Posted`].
    pub(crate) fn copy_run(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        id: ConversationId,
        received: &Run,
        may_mention_all: bool,
        is_relayed: bool,
    ) -> Result<(), Rejected> {
        let at_ms = self.meta.last_at_ms;
        if !is_well_formed(received) {
            return Err(Rejected);
        }
        let is_note = received.bodies.iter().all(|body| self.meta.is_note(received, body));
        let is_own = !is_note && self.is_local(received.sender);
        if is_own && !self.take_unplaced(changes, id, received) {
            // Not sent from here, or already placed. The latter happens when the owner has lost the
            // messages and imported them again.
            return Ok(());
        }
        let is_relayed = is_relayed && !is_own && !is_note && self.supports(Feature::FullDeletions);
        if is_relayed && self.was_relayed(number, received) {
            // The same. A deletion would not reach a second copy.
            return Ok(());
        }
        let first_seq = self.rooms.get(&id).ok_or(Rejected)?.row.last_seq.next();
        let alias = self.links.get(&number).map_or_else(String::new, |link| link.alias.clone());
        let mut run = Run {
            conversation: id,
            first_seq,
            // The owner's clock may be ahead, but no message is newer than its import.
            at_ms: received.at_ms.min(at_ms),
            sender_name: self.sender_name(received, &alias),
            bodies: received
                .bodies
                .iter()
                .map(|body| note_from(&alias, body, self.meta.format))
                .collect(),
            ..*received
        };
        let masked = if is_relayed { self.take_relayed(changes, number, received) } else { None };
        if let Some(device) = masked {
            run.device = device;
        } else if !is_own && !self.keeps_id(changes, number, at_ms, received) {
            // No device here has such an ID, so it is unique.
            run.origin = self.meta.cluster;
            run.device = self.note_device(id);
            run.group = SYSTEM_GROUP;
            run.first_number = first_seq.0;
            if !is_note && self.supports(Feature::StrictChanges) {
                run.device = self.device_at_distance(&run, received.first_seq);
            }
        }
        self.translate_references(number, &mut run.bodies);
        self.refer_to_copied_notes(&mut run, received.first_seq);
        self.resolve_seqs(&mut run, received.first_seq);
        let is_allowed = may_mention_all && self.supports(Feature::StrictMentions);
        self.name_inviter(changes, &run);
        if is_own {
            self.report_remote_mentions(changes, &run);
        }
        self.append_with_right(changes, run, is_allowed);
        // An older owner says it only by this note.
        if is_note && received.bodies.contains(&Note::Deleted.body()) {
            self.discard_copy(changes, id);
        }
        Ok(())
    }

    /// The event for a local author who is not pushed these messages of a copy, because they are
    /// not in the room at the end of the entry.
    pub(crate) fn answer_to_absent_author(&self, run: &Run) -> Option<Event> {
        let is_placed =
            run.is_from_device() && self.is_copy(run.conversation) && self.is_local(run.sender);
        (is_placed && self.visibility(run.sender, run.conversation).is_err()).then(|| {
            Event::Answered {
                device: run.device,
                first_number: run.first_number,
                count: run.count(),
                outcome: Outcome::committed(run.conversation, run.first_seq, run.at_ms),
            }
        })
    }

    /// Whether messages keep the ID that they have in the owner's cluster. Those of its own users
    /// do. IDs from a third cluster cannot be verified here.
    fn keeps_id(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        received: &Run,
    ) -> bool {
        let is_origin = self.links.get(&number).is_some_and(|link| link.is(received.origin));
        let is_theirs =
            received.is_from_device() && is_origin && self.link_owns_user(number, received.sender);
        if !is_theirs
            || self
                .add_user(changes, number, at_ms, received.sender, &received.sender_name)
                .is_err()
        {
            return false;
        }
        self.add_device_of(changes, number, at_ms, received.sender, received.device).is_ok()
            && self.use_numbers(changes, received.device, received)
    }

    /// Records the send numbers of these messages for a device. False unless all are new.
    pub(crate) fn use_numbers(
        &mut self,
        changes: &mut Changes,
        device: DeviceId,
        received: &Run,
    ) -> bool {
        let Some(device_state) = self.devices.get_mut(&device) else { return false };
        let fresh = Sent { device, ..Sent::default() };
        let sent = device_state.sent.entry(ONLY_GROUP).or_insert(fresh);
        if received.first_number <= sent.last_number {
            return false;
        }
        sent.last_number = received.first_number + received.count() - 1;
        changes.sent.insert((device, ONLY_GROUP));
        true
    }

    /// The sender's name as local users see it; `alias` is the owner's. Empty only for an
    /// administrator, who writes nothing but notes.
    fn sender_name(&self, received: &Run, alias: &str) -> String {
        if self.is_local(received.sender) {
            return self.name_of(received.sender);
        }
        let is_note = |body| self.meta.is_note(received, body);
        if received.bodies.iter().all(is_note) && received.sender.number == 0 {
            return String::new();
        }
        let full = FullName::fold(&with_cluster(&received.sender_name, alias));
        let Ok(FullName { name, cluster: Some(theirs) }) = full else {
            // Fall back to the ID. It contains a `/`, so it cannot be mistaken for a name.
            return received.sender.to_string();
        };
        if let Some(link) = self.link_of(received.sender).filter(|link| !link.alias.is_empty()) {
            return format!("{name}@{}", link.alias);
        }
        let is_taken = |name: &str| name == self.meta.name || self.link_by_alias(name).is_some();
        if !is_taken(theirs.as_str()) {
            return format!("{name}@{theirs}");
        }
        // Prevents impersonation of users of the cluster that has this alias here. The longer name
        // may exceed the length limit of an alias.
        let longer = format!("{theirs}.{alias}");
        if is_taken(&longer) { received.sender.to_string() } else { format!("{name}@{longer}") }
    }

    /// Sets the role that the owner has given to a local user.
    pub(crate) fn copy_role(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        original: ConversationId,
        user: UserId,
        role: RoomRole,
        answers: ChangeId,
    ) -> Result<(), Rejected> {
        let id = self.copy_of(number, original)?;
        let room = self.rooms.get(&id).filter(|room| room.row.name.is_some()).ok_or(Rejected)?;
        let is_answer = answers != ChangeId::default();
        // The owner may add a local user only in answer to their join.
        let is_possible = role <= RoomRole::Invited || (role == RoomRole::Member && is_answer);
        if !self.is_local(user) || !self.users.contains_key(&user) || !is_possible {
            return Err(Rejected);
        }
        if !self.exists(user) {
            // The owner did not know of the deletion yet.
            return Ok(());
        }
        // The user may have joined or left again meanwhile. The answer to that is still to come.
        let last = room.member(user).map_or_else(ChangeId::default, |member| member.changes[0]);
        let before = room.role(user);
        let is_late = is_answer && answers != last;
        let is_needless = !is_answer && role == RoomRole::Invited && before > role;
        if is_late {
            self.correct_lost_move(changes, id, user, role, answers);
        } else if is_answer {
            self.set_unconfirmed(changes, id, user, false);
        }
        if is_late || is_needless || before == role {
            return Ok(());
        }
        let changed = if role.is_present() {
            self.join(changes, id, user, role, false)
        } else if role == RoomRole::Invited {
            self.invite_to_room(changes, id, user, None)
        } else {
            self.change_member(changes, id, user, role)
        };
        changed.map_err(|_| Rejected)
    }

    /// Lets a local user join or leave, and exports that to the owner. Only the owner assigns other
    /// roles.
    pub(crate) fn set_role_in_copy(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        user: UserId,
        role: RoomRole,
    ) -> Result<(), Refusal> {
        let room = self.rooms.get(&id).ok_or(Refusal::NoSuchConversation)?;
        let original = room.row.original.ok_or(Refusal::NoSuchConversation)?;
        let before = room.role(user);
        let joins = role == RoomRole::Member;
        let of_self = author.user.is_none_or(|own| own == user);
        if !of_self || !self.is_local(user) || !(joins || role == RoomRole::None) {
            return Err(Refusal::LocalOnly);
        }
        if before == role {
            return Ok(());
        }
        check(room, Some(before), true, before, role)?;
        if joins && room.row.is(Switch::Private) && before != RoomRole::Invited {
            // An administrator here cannot replace the owner's invitation.
            return Err(Refusal::LocalOnly);
        }
        if joins {
            let is_open = self.links.get(&original.link).is_some_and(Link::is_open);
            is_open.then_some(()).ok_or(Refusal::NotLinked)?;
            self.join(changes, id, user, role, false)?;
            let is_uninvited = before != RoomRole::Invited;
            self.set_unconfirmed(
                changes,
                id,
                user,
                is_uninvited && self.supports(Feature::StrictRooms),
            );
        } else {
            self.change_member(changes, id, user, role)?;
        }
        self.record_change(id, user, author.change);
        let name = self.name_of(user);
        let change = author.change;
        let update = RoomUpdate::Moved { user, name, joins, change };
        self.export_update(changes, original.link, original.id, update);
        Ok(())
    }

    /// Accepts messages for a room of another cluster, and exports them to it. Returns how many
    /// have an outcome.
    pub(crate) fn forward(&mut self, changes: &mut Changes, send: &Send, batch: Batch<'_>) -> u64 {
        let Batch { conversation: room, at_ms, sender, first_number, bodies } = batch;
        let device = send.device;
        let group = send.group;
        let count = bodies.len() as u64;
        let row = self.rooms.get(&room).map(|room| &room.row);
        let Some((original, last_seq)) = row.and_then(|r| Some((r.original?, r.last_seq))) else {
            return 0;
        };
        let new = Unplaced { room, first_number, count, at_ms, refusal: None };
        let sent = self.devices.get_mut(&device).and_then(|device| device.sent.get_mut(&group));
        if !sent.is_some_and(|sent| sent.add_unplaced(new)) {
            return self.refuse(changes, send, first_number, count, Refusal::Unreachable);
        }
        self.advance_sent(send, first_number + count - 1, &[]);
        let mut run = Run {
            conversation: original.id,
            first_seq: last_seq.next(),
            at_ms,
            sender,
            sender_name: self.name_of(sender),
            origin: self.meta.cluster,
            device,
            group,
            first_number,
            bodies: bodies.to_vec(),
        };
        self.translate_references(original.link, &mut run.bodies);
        for run in parts(&run) {
            self.export_update(changes, original.link, original.id, RoomUpdate::Written(run));
        }
        let outcome = Outcome::Accepted { conversation: room, at_ms };
        changes.events.push(Event::Outcome { device, group, first_number, count, outcome });
        count
    }

    /// Records that the owner has placed local users' messages. False if they were not pending.
    fn take_unplaced(&mut self, changes: &mut Changes, id: ConversationId, received: &Run) -> bool {
        let device = self.devices.get_mut(&received.device);
        let device =
            device.filter(|device| device.row.user == received.sender && received.is_from_device());
        let sent = device.and_then(|device| device.sent.get_mut(&ONLY_GROUP));
        let taken = sent.and_then(|s| s.take_unplaced(id, received.first_number, received.count()));
        if taken.is_some() {
            changes.sent.insert((received.device, ONLY_GROUP));
        }
        taken.is_some()
    }

    /// Records that the owner has refused messages, and notifies their device. False if they were
    /// not pending.
    pub(crate) fn refuse_unplaced(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        device: DeviceId,
        first_number: u64,
        count: u64,
        refusal: Refusal,
    ) -> bool {
        let sent =
            self.devices.get_mut(&device).and_then(|device| device.sent.get_mut(&ONLY_GROUP));
        let was_pending =
            sent.is_some_and(|sent| sent.refuse_unplaced(id, first_number, count, refusal));
        if was_pending {
            changes.sent.insert((device, ONLY_GROUP));
            let outcome = Outcome::Refused(refusal);
            changes.events.push(Event::Answered { device, first_number, count, outcome });
        }
        was_pending
    }

    /// Counts messages of local users that another cluster has refused.
    pub(crate) fn count_refused(&mut self, number: LinkNumber, count: u64) {
        if self.supports(Feature::Undelivered)
            && let Some(link) = self.links.get_mut(&number)
        {
            link.refused = link.refused.saturating_add(count);
        }
    }
}

impl Unplaced {
    pub(crate) const fn numbers(&self) -> Range<u64> {
        self.first_number..self.first_number + self.count
    }
}

impl Sent {
    /// Adds messages that the owner has yet to place. Returns false if too many ranges are pending.
    fn add_unplaced(&mut self, new: Unplaced) -> bool {
        if let Some(last) = self.unplaced.last_mut()
            && (last.room, last.refusal) == (new.room, None)
            && last.first_number + last.count == new.first_number
        {
            last.count += new.count;
            return true;
        }
        self.join_refused(limits::UNPLACED - 1);
        let fits = self.unplaced.len() < limits::UNPLACED;
        if fits {
            self.unplaced.push(new);
        }
        fits
    }

    /// Removes the next pending messages: the owner answers in the order in which they were sent.
    fn take_unplaced(
        &mut self,
        room: ConversationId,
        first_number: u64,
        count: u64,
    ) -> Option<Unplaced> {
        let is_next = |u: &Unplaced| {
            (u.room, u.first_number, u.refusal) == (room, first_number, None)
                && (1..=u.count).contains(&count)
        };
        let at = self.unplaced.iter().position(is_next)?;
        let range = self.unplaced.get_mut(at)?;
        let taken = Unplaced { count, ..*range };
        range.first_number += count;
        range.count -= count;
        if range.count == 0 {
            self.unplaced.remove(at);
        }
        Some(taken)
    }

    fn refuse_unplaced(
        &mut self,
        room: ConversationId,
        first_number: u64,
        count: u64,
        refusal: Refusal,
    ) -> bool {
        let Some(taken) = self.take_unplaced(room, first_number, count) else { return false };
        let new = Unplaced { refusal: Some(refusal), ..taken };
        match self.unplaced.first_mut() {
            Some(last)
                if (last.room, last.refusal) == (new.room, new.refusal)
                    && last.first_number + last.count == first_number =>
            {
                last.count += count;
            }
            // Inserted at the front, so that it does not separate consecutive messages.
            _ => self.unplaced.insert(0, new),
        }
        self.join_refused(limits::UNPLACED);
        true
    }

    /// Merges the oldest refused ranges while there are more than `most` ranges. Messages between
    /// them were placed, and lookups find them in the room first.
    fn join_refused(&mut self, most: usize) {
        while self.unplaced.len() > most {
            let refused = self.unplaced.iter().enumerate().filter(|(_, u)| u.refusal.is_some());
            let mut oldest = refused.map(|(at, _)| at).rev();
            let (Some(one), Some(other)) = (oldest.next(), oldest.next()) else { return };
            let old = self.unplaced.remove(one);
            let Some(new) = self.unplaced.get_mut(other) else { return };
            let end = (new.first_number + new.count).max(old.first_number + old.count);
            new.first_number = new.first_number.min(old.first_number);
            new.count = end - new.first_number;
        }
    }
}

/// Qualifies a name that the cluster `alias` sent, unless it already has a cluster.
fn with_cluster(name: &str, alias: &str) -> String {
    if name.contains('@') { name.to_owned() } else { format!("{name}@{alias}") }
}

/// A body as the copy stores it: notes name people and rooms as local users see them.
fn note_from(alias: &str, body: &Body, format: Format) -> Body {
    let name = |name: String| with_cluster(&name, alias);
    let reason = Note::reason(body).unwrap_or_default();
    // Older servers parse neither reasons nor voice notes, and all servers must store the same
    // bytes.
    let (note, reason) = match !format.supports(Feature::Moderation) {
        true => (Note::of_whole(body).filter(|note| !matches!(note, Note::Voice(..))), ""),
        false => (Note::of(body), reason),
    };
    let Some(note) = note else { return body.clone() };
    let note = match note {
        Note::Invited(user) => Note::Invited(name(user)),
        Note::Removed(user) => Note::Removed(name(user)),
        Note::Banned(user) => Note::Banned(name(user)),
        Note::Unbanned(user) => Note::Unbanned(name(user)),
        Note::Role(user, role) => Note::Role(name(user), role),
        Note::Voice(user, on) => Note::Voice(name(user), on),
        Note::Renamed(room) => Note::Renamed(name(room)),
        // Older servers do not know these notes and store them unchanged, so all servers must.
        Note::Pinned(_)
        | Note::Unpinned
        | Note::Unanswered(_)
        | Note::Acknowledged(_)
        | Note::Taken(_)
        | Note::Cancelled => return body.clone(),
        note => note,
    };
    note.body_with(reason)
}

/// Whether another cluster's run keeps the limits that apply sets for its own.
fn is_well_formed(received: &Run) -> bool {
    let end = received.first_number.checked_add(received.count());
    received.first_number > 0
        && end.is_some_and(|end| end <= LAST_NUMBER)
        && (1..=limits::EXPORT_MESSAGES).contains(&received.bodies.len())
        && received.bodies.iter().all(|body| fits(body) && is_short(body))
}
