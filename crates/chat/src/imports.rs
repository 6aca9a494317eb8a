//! Imports the exports of other clusters. A cluster may act only for its own users, its exports are
//! applied in order, and each message is imported once. An export that breaks a rule is rejected
//! and counted, and the import continues. A changed export history stops the link to that cluster
//! only.

use super::changes::Changes;
use super::command::{AddRemoteUser, Advance, Import};
use super::ids::{ConversationId, DeviceId, UserId};
use super::link::{
    Export, KNOWS_ROOMS, Link, LinkNumber, Marks, Messages, RoomExport, RoomExportPosition,
    RoomNews, Stop, Trust, UnseenRun, chain_hash,
};
use super::message::{Body, Run};
use super::name::UserName;
use super::refusal::Refusal;
use super::sends::fits;
use super::state::{ADMIN_FORMAT, Device, ROOMS_FORMAT, SAFEGUARDS_FORMAT, State};
use super::write::{self, Sent, User};
use crate::limits;

/// Higher send numbers are invalid: no device can have counted this far.
pub(super) const LAST_NUMBER: u64 = 1 << 62;

/// The export breaks a rule.
pub(super) struct Rejected;

impl From<Rejected> for Refusal {
    fn from(_: Rejected) -> Self {
        Self::Protocol
    }
}

impl State {
    /// Adds a user of another cluster, with the ID and name that it reported.
    pub(super) fn add_remote_user(
        &mut self,
        changes: &mut Changes,
        at_ms: u64,
        remote: &AddRemoteUser,
    ) {
        let Some(link) = self.link(remote.cluster).filter(|link| link.is_open()) else { return };
        if !link.owns(remote.user) {
            return;
        }
        let number = link.number;
        if self.add_user(changes, number, at_ms, remote.user, &remote.name).is_ok() {
            changes.link(number);
        }
    }

    /// Imports exports that directly follow the last imported one. Any others are late or early and
    /// have no effect.
    pub(super) fn import(&mut self, changes: &mut Changes, at_ms: u64, import: &Import) {
        let Some(link) = self.links.values_mut().find(|link| link.cluster == import.cluster) else {
            return;
        };
        let at = link.imported;
        let follows = import.first == at.position + 1 && import.generation == at.generation;
        if !link.is_trusted() || !follows || import.items.is_empty() {
            return;
        }
        let number = link.number;
        changes.link(number);
        if import.before != at.hash {
            link.trust = Trust::Stopped(Stop::OtherHistory);
            return;
        }
        for item in &import.items {
            let taken = match item {
                Export::Messages(messages) | Export::Deleted { messages, .. } => {
                    self.import_messages(changes, number, at_ms, messages).map_err(|refusal| {
                        self.turn_down(changes, number, messages, refusal);
                        Rejected
                    })
                }
                Export::Marks(marks) => self.import_marks(changes, number, marks),
                Export::Room(room) | Export::DeletedInRoom { room, .. } => {
                    self.import_room_news(changes, number, at_ms, room)
                }
            };
            let Some(link) = self.links.get_mut(&number) else { return };
            link.imported.position += 1;
            link.imported.hash = chain_hash(&link.imported.hash, item);
            if taken.is_err() {
                link.turned_down = link.turned_down.saturating_add(1);
            }
        }
    }

    fn import_messages(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        m: &Messages,
    ) -> Result<(), Refusal> {
        let link = self.links.get(&number).ok_or(Rejected)?;
        let last = m.first_number.checked_add(m.bodies.len() as u64).ok_or(Rejected)?;
        let here = self.is_local(m.to) && self.users.contains_key(&m.to);
        let sound = m.first_number > 0
            && last <= LAST_NUMBER
            && (1..=limits::EXPORT_MESSAGES).contains(&m.bodies.len())
            && m.bodies.iter().all(fits);
        if !sound {
            return Err(Refusal::Protocol);
        }
        if !link.is(m.origin) || !self.link_owns_user(number, m.sender) {
            return Err(Refusal::NotLinked);
        }
        if !here {
            return Err(Refusal::NoSuchUser);
        }
        if self.meta.format >= SAFEGUARDS_FORMAT {
            let sent = self.sent(m.device, 0).filter(|_| self.owner(m.device) == Some(m.sender));
            if sent.is_some_and(|sent| sent.last_number >= last - 1) {
                // A repeat must not bring back its sender's old name or deleted account.
                return Ok(());
            }
            // Deletions still apply to what a deleted user has received.
            if !self.exists(m.to) && !m.bodies.iter().any(Body::is_change) {
                return Err(Refusal::NoSuchUser);
            }
        }
        self.add_user(changes, number, at_ms, m.sender, &m.name)?;
        let known = self.add_device_of(changes, number, at_ms, m.sender, m.device)?;
        let next = known.sent.get(&0).map_or(0, |sent| sent.last_number).saturating_add(1);
        let repeated = next.saturating_sub(m.first_number);
        if next >= last {
            // A repeat: the import was restarted from the first export.
            return Ok(());
        }
        // Fail before the number counts as sent if the conversation cannot be created.
        let conversation = self.conversation_with(changes, number, m.sender, m.to)?;
        let known = self.devices.get_mut(&m.device).ok_or(Rejected)?;
        let fresh = Sent { device: m.device, ..Sent::default() };
        known.sent.entry(0).or_insert(fresh).last_number = last - 1;
        changes.sent.insert((m.device, 0));
        let bodies = m.bodies.get(usize::try_from(repeated).unwrap_or(usize::MAX)..);
        let bodies = bodies.unwrap_or_default().iter();
        let bodies = bodies.map(|body| self.imported_body(m.sender, body)).collect();
        let room = self.conversations.get(&conversation).ok_or(Rejected)?;
        let first_seq = room.row.last_seq + 1;
        let run = Run {
            conversation,
            first_seq,
            // The other cluster's clock may be ahead, but no message is newer than its import.
            at_ms: m.at_ms.min(at_ms),
            sender: m.sender,
            sender_name: String::new(),
            origin: m.origin,
            device: m.device,
            group: 0,
            first_number: m.first_number + repeated,
            bodies,
        };
        self.append(changes, run);
        Ok(())
    }

    fn import_marks(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        m: &Marks,
    ) -> Result<(), Rejected> {
        let link = self.links.get(&number).ok_or(Rejected)?;
        if !link.owns(m.reader) || self.is_local(m.reader) {
            return Err(Rejected);
        }
        let conversation = self.direct(m.reader, m.writer).filter(|_| self.is_local(m.writer));
        let Some(conversation) = conversation else {
            self.report_if_missing(changes, number, m.writer);
            // A restore may have lost the conversation, and then no marker is missed.
            let may_be_lost = self.meta.format >= SAFEGUARDS_FORMAT && self.meta.began_ms > 0;
            return if may_be_lost { Ok(()) } else { Err(Rejected) };
        };
        let room = self.conversations.get(&conversation).ok_or(Rejected)?;
        let seq_of = |place: Option<(DeviceId, u64)>| {
            let (device, number) = place?;
            let own = |s: &&UnseenRun| {
                s.device == device && (s.first_number..s.first_number + s.count).contains(&number)
            };
            let stretch = room.row.trail.iter().find(own)?;
            (self.owner(device) == Some(m.writer))
                .then_some(stretch.first_seq + (number - stretch.first_number))
        };
        let delivered = seq_of(m.delivered);
        let read = seq_of(m.read);
        let delivered = delivered.unwrap_or(0);
        let read = read.unwrap_or(0);
        self.advance(changes, &[Advance { user: m.reader, conversation, delivered, read }]);
        Ok(())
    }

    fn import_room_news(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        export: &RoomExport,
    ) -> Result<(), Rejected> {
        let room = export.room;
        let has_rooms = self.meta.format >= ROOMS_FORMAT;
        let link = self.links.get_mut(&number).filter(|_| has_rooms).ok_or(Rejected)?;
        let position = link.imported.position + 1;
        let place = RoomExportPosition { began_ms: export.began_ms, position };
        // Reimported messages restore old names, so renames are applied again, too.
        if place <= link.room_news && !matches!(export.news, RoomNews::Renamed { .. }) {
            // The import was restarted from the first export.
            return Ok(());
        }
        link.room_news = link.room_news.max(place);
        link.features |= KNOWS_ROOMS;
        match &export.news {
            RoomNews::Settings(settings) => self.copy_settings(changes, number, room, settings),
            RoomNews::Posted { run, members } => {
                let id = self.set_copy_size(changes, number, room, *members)?;
                self.copy_run(changes, number, at_ms, id, run)
            }
            RoomNews::Role { user, role, answers } => {
                self.report_if_missing(changes, number, *user);
                self.copy_role(changes, (number, room), *user, *role, *answers)
            }
            RoomNews::Refused { device, first_number, count, refusal } => {
                let numbers = (*first_number, *count);
                self.refuse_unplaced(changes, (number, room), *device, numbers, *refusal)
            }
            RoomNews::Written(run) => {
                let result = self.post_written(changes, number, at_ms, room, run);
                if result.is_err() {
                    // Without a refusal, the other cluster would wait for these messages forever.
                    self.refuse_written(changes, number, room, run, Refusal::RoomFull);
                }
                result
            }
            RoomNews::Renamed { user, name } => self.import_user(changes, number, *user, name),
            RoomNews::TurnedDown(messages) => self.notify_sender(changes, number, messages),
            RoomNews::Moved { user, name, joins, change } => {
                if !self.link_owns_user(number, *user) {
                    return Err(Rejected);
                }
                self.add_user(changes, number, at_ms, *user, name)?;
                self.move_member(changes, (number, room), *user, *joins, *change);
                Ok(())
            }
        }
    }

    /// Whether another cluster may act for this user.
    pub(super) fn link_owns_user(&self, number: LinkNumber, user: UserId) -> bool {
        self.links.get(&number).is_some_and(|link| link.owns(user)) && !self.is_local(user)
    }

    /// Adds a user of another cluster, if new. Names must be valid and unique there. From
    /// [`ADMIN_FORMAT`] on they may change. From [`SAFEGUARDS_FORMAT`] on, a deleted user may come
    /// back, because a restore or a recovery of their cluster undoes deletions.
    pub(super) fn add_user(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        id: UserId,
        name: &str,
    ) -> Result<(), Rejected> {
        let name = UserName::exact(name).map_err(|_| Rejected)?;
        let stays_deleted = !self.exists(id) && self.meta.format < SAFEGUARDS_FORMAT;
        let since_ms = match self.users.get(&id) {
            Some(known) if known.name == name || stays_deleted => return Ok(()),
            known => known.map(|known| known.registered_at_ms),
        };
        let is_rename =
            since_ms.is_some() || self.remote_names.contains_key(&(id.cluster, name.clone()));
        if id.number == 0 || (is_rename && self.meta.format < ADMIN_FORMAT) {
            return Err(Rejected);
        }
        if since_ms.is_none() {
            self.count_row(number)?;
        }
        self.name_remote_user(changes, User::new(id, name, since_ms.unwrap_or(at_ms)));
        Ok(())
    }

    /// Adds a device of a user of another cluster, if new. It can never log in here.
    pub(super) fn add_device_of(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        user: UserId,
        id: DeviceId,
    ) -> Result<&mut Device, Rejected> {
        if !self.devices.contains_key(&id) {
            self.count_row(number)?;
            self.insert_device(changes, write::Device::without_login(id, user, at_ms));
        }
        self.devices.get_mut(&id).filter(|known| known.row.user == user).ok_or(Rejected)
    }

    fn conversation_with(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        sender: UserId,
        to: UserId,
    ) -> Result<ConversationId, Rejected> {
        if let Some(id) = self.direct(sender, to) {
            return Ok(id);
        }
        self.count_row(number)?;
        Ok(self.open_direct(changes, sender, to))
    }

    /// Counts a new row against the other cluster's limit.
    pub(super) fn count_row(&mut self, number: LinkNumber) -> Result<(), Rejected> {
        let room = |link: &&mut Link| link.rows < limits::LINK_ROWS;
        let link = self.links.get_mut(&number).filter(room).ok_or(Rejected)?;
        link.rows += 1;
        Ok(())
    }
}
