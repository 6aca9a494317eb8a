//! Imports the exports of other clusters. A cluster may act only for its own users, its exports are
//! applied in order, and each message is imported once. An export that breaks a rule is rejected
//! and counted, and the import continues. A changed export history stops the link to that cluster
//! only.

use crate::changes::Changes;
use crate::command::{AddRemoteUser, Advance, Import};
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, ONLY_GROUP, UserId};
use crate::limits;
use crate::links::{
    Export, Link, LinkFeatures, LinkNumber, MarkedMessage, Marks, Messages, RoomExport,
    RoomExportPosition, RoomUpdate, Stop, Trust, UnseenRun, chain_hash,
};
use crate::messages::sends::fits;
use crate::messages::{Body, Run};
use crate::name::UserName;
use crate::refusal::Refusal;
use crate::rows::{self, Sent, User};
use crate::state::{Device, State};

/// Higher send numbers are invalid: no device can have counted this far.
pub(crate) const LAST_NUMBER: u64 = 1 << 62;

/// The export breaks a rule.
pub(crate) struct Rejected;

impl From<Rejected> for Refusal {
    fn from(_: Rejected) -> Self {
        Self::Protocol
    }
}

impl State {
    /// Adds a user of another cluster, with the ID and name that it reported.
    pub(crate) fn add_remote_user(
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
    pub(crate) fn import(&mut self, changes: &mut Changes, at_ms: u64, import: &Import) {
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
            let item = &match item {
                Export::Room(_) | Export::DeletedInRoom { .. } => {
                    item.clone().with_imported_metadata(self.meta.format)
                }
                _ => item.clone().with_portable_metadata(self.meta.format),
            };
            let result = match item {
                Export::Messages(messages) | Export::Deleted { messages, .. } => {
                    self.import_messages(changes, number, at_ms, messages).map_err(|refusal| {
                        self.turn_down(changes, number, messages, refusal);
                        Rejected
                    })
                }
                Export::Marks(marks) => self.import_marks(changes, number, marks),
                Export::Room(room) | Export::DeletedInRoom { room, .. } => {
                    self.import_room_update(changes, number, at_ms, room)
                }
            };
            let Some(link) = self.links.get_mut(&number) else { return };
            link.imported.position += 1;
            link.imported.hash = chain_hash(&link.imported.hash, item);
            if result.is_err() {
                link.turned_down = link.turned_down.saturating_add(1);
            }
        }
    }

    fn import_messages(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        messages: &Messages,
    ) -> Result<(), Refusal> {
        let link = self.links.get(&number).ok_or(Rejected)?;
        let last =
            messages.first_number.checked_add(messages.bodies.len() as u64).ok_or(Rejected)?;
        let has_recipient = self.is_local(messages.to) && self.users.contains_key(&messages.to);
        let is_valid = messages.first_number > 0
            && last <= LAST_NUMBER
            && (1..=limits::EXPORT_MESSAGES).contains(&messages.bodies.len())
            && messages.bodies.iter().all(fits);
        if !is_valid {
            return Err(Refusal::Protocol);
        }
        if !link.is(messages.origin) || !self.link_owns_user(number, messages.sender) {
            return Err(Refusal::NotLinked);
        }
        if !has_recipient {
            return Err(Refusal::NoSuchUser);
        }
        if self.supports(Feature::Undelivered) {
            let is_own = self.owner(messages.device) == Some(messages.sender);
            if is_own
                && self
                    .sent(messages.device, ONLY_GROUP)
                    .is_some_and(|sent| sent.last_number >= last - 1)
            {
                // A repeat must not bring back its sender's old name or deleted account.
                return Ok(());
            }
            // Deletions still apply to what a deleted user has received.
            if !self.exists(messages.to) && !messages.bodies.iter().any(Body::is_change) {
                return Err(Refusal::NoSuchUser);
            }
        }
        self.add_user(changes, number, at_ms, messages.sender, &messages.name)?;
        let device_state =
            self.add_device_of(changes, number, at_ms, messages.sender, messages.device)?;
        let next =
            device_state.sent.get(&ONLY_GROUP).map_or(0, |sent| sent.last_number).saturating_add(1);
        let repeated = next.saturating_sub(messages.first_number);
        if next >= last {
            // A repeat: the import was restarted from the first export.
            return Ok(());
        }
        // Fail before the number counts as sent if the conversation cannot be created.
        let conversation = self.conversation_with(changes, number, messages.sender, messages.to)?;
        let device_state = self.devices.get_mut(&messages.device).ok_or(Rejected)?;
        let fresh = Sent { device: messages.device, ..Sent::default() };
        device_state.sent.entry(ONLY_GROUP).or_insert(fresh).last_number = last - 1;
        changes.sent.insert((messages.device, ONLY_GROUP));
        let bodies = messages.bodies.get(usize::try_from(repeated).unwrap_or(usize::MAX)..);
        let bodies = bodies.unwrap_or_default().iter();
        let bodies = bodies.map(|body| self.imported_body(messages.sender, body)).collect();
        let direct = self.conversations.get(&conversation).ok_or(Rejected)?;
        let first_seq = direct.row.last_seq.next();
        let run = Run {
            conversation,
            first_seq,
            // The other cluster's clock may be ahead, but no message is newer than its import.
            at_ms: messages.at_ms.min(at_ms),
            sender: messages.sender,
            sender_name: String::new(),
            origin: messages.origin,
            device: messages.device,
            group: ONLY_GROUP,
            first_number: messages.first_number + repeated,
            bodies,
        };
        self.report_if_disabled(changes, number, messages.to, &run);
        self.append(changes, run);
        Ok(())
    }

    fn import_marks(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        marks: &Marks,
    ) -> Result<(), Rejected> {
        let link = self.links.get(&number).ok_or(Rejected)?;
        if !link.owns(marks.reader) || self.is_local(marks.reader) {
            return Err(Rejected);
        }
        let conversation = if self.is_local(marks.writer) {
            self.direct(marks.reader, marks.writer)
        } else {
            None
        };
        let Some(conversation) = conversation else {
            self.report_if_missing(changes, number, marks.writer);
            // A restore may have lost the conversation, and then no marker is missed.
            let may_be_lost = self.supports(Feature::RestoredLinks) && self.meta.began_ms > 0;
            return if may_be_lost { Ok(()) } else { Err(Rejected) };
        };
        let direct = self.conversations.get(&conversation).ok_or(Rejected)?;
        let seq_of = |message: Option<MarkedMessage>| {
            let MarkedMessage { device, number } = message?;
            let own = |run: &&UnseenRun| {
                run.device == device
                    && (run.first_number..run.first_number + run.count).contains(&number)
            };
            let run = direct.row.trail.iter().find(own)?;
            (self.owner(device) == Some(marks.writer))
                .then_some(run.first_seq + (number - run.first_number))
        };
        let delivered = seq_of(marks.delivered).unwrap_or_default();
        let read = seq_of(marks.read).unwrap_or_default();
        self.advance(
            changes,
            &[Advance { user: marks.reader, conversation, delivered, read, notes: None }],
        );
        Ok(())
    }

    fn import_room_update(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        export: &RoomExport,
    ) -> Result<(), Rejected> {
        if !self.supports(Feature::Rooms) {
            return Err(Rejected);
        }
        let room = export.room;
        let link = self.links.get_mut(&number).ok_or(Rejected)?;
        let position = link.imported.position + 1;
        let this_export = RoomExportPosition { began_ms: export.began_ms, position };
        // Reimported messages restore old names, so renames are applied again, too.
        if this_export <= link.last_room_export
            && !matches!(export.update, RoomUpdate::Renamed { .. })
        {
            // The import was restarted from the first export.
            return Ok(());
        }
        link.last_room_export = link.last_room_export.max(this_export);
        link.features |= LinkFeatures::ROOMS;
        match &export.update {
            RoomUpdate::Settings(settings) => self.copy_settings(changes, number, room, settings),
            RoomUpdate::Posted { run, members, may_mention_all, is_relayed } => {
                let id = self.set_copy_size(changes, number, room, *members)?;
                self.copy_run(changes, number, id, run, *may_mention_all, *is_relayed)
            }
            RoomUpdate::Role { user, role, answers } => {
                self.report_if_missing(changes, number, *user);
                self.copy_role(changes, number, room, *user, *role, *answers)
            }
            &RoomUpdate::Refused { device, first_number, count, refusal } => {
                let id = self.copy_of(number, room)?;
                if self.refuse_unplaced(changes, id, device, first_number, count, refusal) {
                    self.count_refused(number, count);
                }
                Ok(())
            }
            RoomUpdate::Written(run) => {
                let result = self.post_written(changes, number, at_ms, room, run);
                if result.is_err() {
                    // Without a refusal, the other cluster would wait for these messages forever.
                    self.refuse_written(changes, number, room, run, Refusal::RoomFull);
                }
                result
            }
            RoomUpdate::Renamed { user, name } => self.import_user(changes, number, *user, name),
            RoomUpdate::TurnedDown(messages) => self.notify_sender(changes, number, messages),
            RoomUpdate::Erased { messages } => self.erase_in_copy(changes, number, room, messages),
            RoomUpdate::Absent { users } => self.remove_absent(changes, number, room, users),
            RoomUpdate::Moved { user, name, joins, change } => {
                if !self.link_owns_user(number, *user) {
                    return Err(Rejected);
                }
                self.add_user(changes, number, at_ms, *user, name)?;
                self.move_member(changes, number, room, *user, *joins, *change);
                Ok(())
            }
        }
    }

    /// Whether another cluster may act for this user.
    pub(crate) fn link_owns_user(&self, number: LinkNumber, user: UserId) -> bool {
        self.links.get(&number).is_some_and(|link| link.owns(user)) && !self.is_local(user)
    }

    /// Adds a user of another cluster, if new. Names must be valid and unique there. From
    /// [`Feature::Administration`] on they may change. From [`Feature::RestoredLinks`] on, a
    /// deleted user may come back, because a restore or a recovery of their cluster undoes
    /// deletions.
    pub(crate) fn add_user(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        id: UserId,
        name: &str,
    ) -> Result<(), Rejected> {
        let name = UserName::exact(name).map_err(|_| Rejected)?;
        let stays_deleted = !self.exists(id) && !self.supports(Feature::RestoredLinks);
        let since_ms = match self.users.get(&id) {
            Some(existing) if existing.name == name || stays_deleted => return Ok(()),
            existing => existing.map(|existing| existing.registered_at_ms),
        };
        let is_rename =
            since_ms.is_some() || self.remote_names.contains_key(&(id.cluster, name.clone()));
        if id.number == 0 || (is_rename && !self.supports(Feature::Administration)) {
            return Err(Rejected);
        }
        if since_ms.is_none() {
            self.count_row(number)?;
        }
        self.name_remote_user(changes, User::new(id, name, since_ms.unwrap_or(at_ms)));
        Ok(())
    }

    /// Adds a device of a user of another cluster, if new. It can never log in here.
    pub(crate) fn add_device_of(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        at_ms: u64,
        user: UserId,
        id: DeviceId,
    ) -> Result<&mut Device, Rejected> {
        if !self.devices.contains_key(&id) {
            self.count_row(number)?;
            self.insert_device(changes, rows::Device::without_login(id, user, at_ms));
        }
        self.devices.get_mut(&id).filter(|device| device.row.user == user).ok_or(Rejected)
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
    pub(crate) fn count_row(&mut self, number: LinkNumber) -> Result<(), Rejected> {
        let has_capacity = |link: &&mut Link| link.rows < limits::LINK_ROWS;
        let link = self.links.get_mut(&number).filter(has_capacity).ok_or(Rejected)?;
        link.rows += 1;
        Ok(())
    }
}
