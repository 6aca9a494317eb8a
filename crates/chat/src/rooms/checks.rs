//! Checks a new or changed room for its name, for contradicting settings, and against the limits.
//! Each limit that all users share has a smaller one per user, so that nobody can use it up.

use crate::command::RoomSetting;
use crate::feature::Feature;
use crate::ids::{ConversationId, UserId};
use crate::limits;
use crate::name::RoomName;
use crate::refusal::Refusal;
use crate::rooms::changes::{check_topic, is_set, local_room_name, set};
use crate::rooms::{RoomState, Switch, Switches};
use crate::rows::Room;
use crate::state::State;

/// Why a room cannot be created or changed. Administrators are told more than the [`Refusal`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The name or the topic breaks its rules.
    Invalid(Refusal),
    NameTaken(RoomName),
    /// A private room had this name.
    FormerName(RoomName),
    /// New users would be in a private room without an invitation.
    PrivateDefault,
    /// See [`limits::DEFAULT_ROOMS`].
    DefaultRooms,
    /// See [`limits::ROOMS`].
    Rooms,
    /// See [`limits::USER_ROOMS`].
    UserRooms,
    /// See [`limits::ROOM_ROWS`].
    MemberRows,
}

impl From<Obstacle> for Refusal {
    fn from(obstacle: Obstacle) -> Self {
        match obstacle {
            Obstacle::Invalid(refusal) => refusal,
            Obstacle::NameTaken(_) | Obstacle::FormerName(_) => Self::RoomNameTaken,
            Obstacle::PrivateDefault => Self::NotAllowed,
            Obstacle::DefaultRooms
            | Obstacle::Rooms
            | Obstacle::UserRooms
            | Obstacle::MemberRows => Self::RoomFull,
        }
    }
}

impl State {
    /// Whether the cluster has as many rooms as it may have.
    pub(crate) fn has_all_rooms(&self) -> bool {
        let rooms = if self.supports(Feature::StrictRooms) {
            self.room_names.len()
        } else {
            self.rooms.len()
        };
        rooms >= limits::ROOMS
    }

    /// The rows of members that count against [`limits::ROOM_ROWS`].
    pub const fn member_rows(&self) -> usize {
        let freed =
            if self.supports(Feature::StrictRooms) { self.room_index.ended_rows } else { 0 };
        self.room_index.rows.saturating_sub(freed)
    }

    /// The private room that had this name before it was renamed.
    pub fn private_room_once_named(&self, name: &RoomName) -> Option<&RoomState> {
        self.rooms
            .get(self.room_index.former_names.get(name)?)
            .filter(|room| room.row.is(Switch::Private))
    }

    /// Checks whether a user, or with `None` an administrator, can create a room.
    pub fn check_new_room(
        &self,
        user: Option<UserId>,
        name: &RoomName,
        private: bool,
    ) -> Result<(), Obstacle> {
        let switches = Switches::default().with(Switch::Private, private);
        self.check_name(user, &Room { switches, ..Room::default() }, name)?;
        if self.has_all_rooms() {
            return Err(Obstacle::Rooms);
        }
        if self.member_rows() >= limits::ROOM_ROWS {
            return Err(Obstacle::MemberRows);
        }
        let created = user.map_or(0, |user| self.room_index.created.of(user));
        if created >= limits::USER_ROOMS { Err(Obstacle::UserRooms) } else { Ok(()) }
    }

    /// The ended room that a user's next room replaces. Rows are never removed, so a user who
    /// creates and leaves rooms would otherwise fill the servers' memory.
    pub(crate) fn room_to_replace(&self, user: UserId) -> Option<ConversationId> {
        if self.room_index.ended_counts.of(user) < limits::USER_ENDED_ROOMS {
            return None;
        }
        let oldest = self.room_index.ended.range((user, 0, ConversationId(0))..).next();
        oldest.map(|(_, _, id)| *id)
    }

    /// Clients and scripts still use a private room's former name, and what they write is not meant
    /// for the public. So the name passes only to another private room, and not to outsiders.
    fn check_name(
        &self,
        user: Option<UserId>,
        row: &Room,
        name: &RoomName,
    ) -> Result<(), Obstacle> {
        if self.room_names.contains_key(name) {
            return Err(Obstacle::NameTaken(name.clone()));
        }
        let may_pass = |holder: &RoomState| {
            let is_insider = user.is_none_or(|user| holder.role(user).is_present());
            holder.row.id == row.id || (row.is(Switch::Private) && is_insider)
        };
        match self.private_room_once_named(name) {
            Some(holder) if !may_pass(holder) => Err(Obstacle::FormerName(name.clone())),
            _ => Ok(()),
        }
    }

    /// Checks whether a room can get this setting, which it does not have yet.
    pub(crate) fn check_setting(
        &self,
        user: Option<UserId>,
        row: &Room,
        setting: &RoomSetting,
    ) -> Result<(), Obstacle> {
        let becomes_default = match setting {
            RoomSetting::Name(name) => {
                let name = local_room_name(name).map_err(Obstacle::Invalid)?;
                return self.check_name(user, row, &name);
            }
            RoomSetting::Topic(topic) => return check_topic(topic).map_err(Obstacle::Invalid),
            RoomSetting::Switch(Switch::Default, true)
                if row.is(Switch::Private) && self.supports(Feature::StrictRooms) =>
            {
                return Err(Obstacle::PrivateDefault);
            }
            RoomSetting::Switch(Switch::Default, on) => *on && !row.is(Switch::Archived),
            RoomSetting::Switch(Switch::Archived, on) => !on && row.is(Switch::Default),
            RoomSetting::Switch(..) => false,
        };
        let is_full = self.default_rooms.len() >= limits::DEFAULT_ROOMS;
        if becomes_default && is_full { Err(Obstacle::DefaultRooms) } else { Ok(()) }
    }

    /// Checks whether an administrator can give a room these settings, one after the other.
    pub fn check_settings(&self, row: &Room, all: &[RoomSetting]) -> Result<(), Obstacle> {
        let mut row = row.clone();
        for setting in all {
            if !is_set(&row, setting) {
                self.check_setting(None, &row, setting)?;
                set(&mut row, setting, self.supports(Feature::StrictRooms));
            }
        }
        Ok(())
    }

    /// The value of `added_by` for the row that a user's invitation or ban of `other` adds to a
    /// room; `None` if it adds none that counts.
    pub(crate) fn check_adding(
        &self,
        user: Option<UserId>,
        room: &RoomState,
        other: UserId,
    ) -> Result<Option<u32>, Refusal> {
        let adds = self.supports(Feature::StrictRooms) && room.member(other).is_none();
        match user.filter(|user| adds && *user != other).map(|user| user.number as u32) {
            Some(own) if self.room_index.added.of(own) >= limits::USER_ADDED_ROWS => {
                Err(Refusal::RoomFull)
            }
            added_by => Ok(added_by),
        }
    }
}
