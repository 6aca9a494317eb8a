//! Checks a state against itself, for tests and simulations: the indexes are those of the rows, and
//! the rows fit each other.

use crate::ids::{ConversationId, Seq, UserId};
use crate::state::State;
use std::fmt::{self, Debug};

/// A rule that a state breaks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Inconsistency {
    pub rule: &'static str,
    /// The rows or indexes that break it.
    pub found: String,
}

impl fmt::Display for Inconsistency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the state breaks the rule \"{}\": {}", self.rule, self.found)
    }
}

impl std::error::Error for Inconsistency {}

type Checked = Result<(), Inconsistency>;

fn ensure(holds: bool, rule: &'static str, found: impl Debug) -> Checked {
    if holds { Ok(()) } else { Err(Inconsistency { rule, found: format!("{found:?}") }) }
}

impl State {
    /// Finds the first rule that the state breaks. Takes about as long as loading it.
    pub fn check(&self) -> Result<(), Inconsistency> {
        self.check_indexes()?;
        self.check_accounts()?;
        self.check_conversations()?;
        self.check_rooms()?;
        self.check_files()?;
        self.check_space()
    }

    fn check_indexes(&self) -> Checked {
        let mut loaded = Self::default();
        self.rows().for_each(|row| loaded.load(row));
        // The pattern has no `..`, so that a new field does not compile until it is listed.
        macro_rules! compare {
            ($($field:ident)*) => {
                let Self { $($field),* } = self;
                $(ensure(
                    *$field == loaded.$field,
                    concat!(stringify!($field), " is what a restart would load"),
                    ($field, &loaded.$field),
                )?;)*
            };
        }
        compare!(
            meta shards users names devices user_devices room_hooks conversations direct rooms
            room_names copies default_rooms room_index memberships links remote_names shelves
            teams push_index
        );
        Ok(())
    }

    fn check_accounts(&self) -> Checked {
        let named = self.users.values().filter(|user| user.has_name());
        for user in named.filter(|user| user.id.cluster == self.meta.cluster) {
            ensure(self.names.get(&user.name) == Some(&user.id), "a name has one user", user)?;
        }
        for device in self.devices.values() {
            // Number 0 has the devices that another cluster relays.
            let user = device.row.user;
            ensure(
                user.number == 0 || self.users.contains_key(&user),
                "a device has a user",
                device,
            )?;
            let is_valid = !device.row.revoked && self.active_user(user).is_ok();
            ensure(is_valid || device.row.push.is_none(), "only logins get push", device)?;
            for sent in device.sent.values() {
                let numbers = || sent.refusals.iter().map(|(number, _)| *number);
                let holds = numbers().is_sorted_by(|a, b| a < b)
                    && numbers().all(|number| number <= sent.last_number);
                ensure(holds, "refusals are of used numbers, in order", sent)?;
            }
        }
        Ok(())
    }

    fn check_conversations(&self) -> Checked {
        for (id, direct) in &self.conversations {
            let members = &direct.row.members;
            let pair = members.first().zip(members.last());
            let holds = pair.is_some_and(|(a, b)| self.direct(*a, *b) == Some(*id));
            ensure(holds, "two users have one conversation", direct)?;
            ensure(!self.rooms.contains_key(id), "a conversation is not also a room", direct)?;
            let holds = direct.marks.keys().all(|user| members.contains(user));
            ensure(holds, "only members have markers", direct)?;
            for user in members {
                let markers = direct.marks.get(user).copied().unwrap_or_default();
                self.check_member(*id, *user, [markers.read, markers.delivered])?;
            }
        }
        Ok(())
    }

    fn check_rooms(&self) -> Checked {
        for (id, room) in &self.rooms {
            let row = &room.row;
            let holds = row.name.iter().all(|name| self.room_names.get(name) == Some(id));
            ensure(holds, "a name has one room", row)?;
            let mut links = row.shared.iter().chain(row.original.iter().map(|room| &room.link));
            ensure(links.all(|link| self.links.contains_key(link)), "a room's links exist", row)?;
            ensure(row.notes <= row.last_seq.0, "notes have seqs", row)?;
            let holds = row.all_mentions.iter().all(|seq| *seq <= row.last_seq);
            ensure(holds, "mentions are of existing messages", row)?;
            let holds = row.pins.iter().all(|pin| pin.seq <= row.last_seq);
            ensure(holds, "pins are of existing messages", row)?;
            let holds = row.deleted.is_sorted_by(|a, b| a.to.next() < b.from)
                && row.deleted.iter().all(|seqs| seqs.to <= row.last_seq);
            ensure(holds, "deleted messages exist, in order", row)?;
            for member in room.members() {
                self.check_member(*id, member.user, [member.read, member.delivered])?;
                let holds = member.mentions.iter().all(|seq| *seq <= row.last_seq);
                ensure(holds, "mentions are of existing messages", (member, row))?;
                ensure(
                    member.notes_read <= row.notes,
                    "only existing notes are read",
                    (member, row),
                )?;
            }
        }
        Ok(())
    }

    fn check_member(&self, id: ConversationId, user: UserId, markers: [Seq; 2]) -> Checked {
        // Number 0 stands for all users of another cluster.
        let exists = user.number == 0 || self.users.contains_key(&user);
        ensure(exists, "a member is a user", (id, user))?;
        let [read, delivered] = markers;
        let seqs = [read, delivered, self.last_seq(id).unwrap_or_default()];
        ensure(seqs.is_sorted(), "read <= delivered <= last seq", (id, user, seqs))
    }

    fn check_files(&self) -> Checked {
        for shelf in self.shelves.rows.values() {
            let chunks = shelf.last_seq.since(shelf.removed_upto);
            let holds = shelf.removed_upto <= shelf.last_seq
                && chunks == shelf.stored().div_ceil(crate::limits::FILE_CHUNK);
            ensure(holds, "a shelf has the chunks of its file alone", shelf)?;
            let Some(file) = &shelf.file else { continue };
            let holds = file.message.is_none() || shelf.stored() == file.info.size;
            ensure(holds, "the file of a message is complete", shelf)?;
            let holds = file.seq <= self.last_seq(file.conversation).unwrap_or_default();
            ensure(holds, "files are of existing messages", shelf)?;
        }
        Ok(())
    }

    fn check_space(&self) -> Checked {
        let mut bytes = 0_u64;
        for history @ (_, last_seq, space) in self.message_histories() {
            ensure(space.removed_upto <= last_seq, "only existing messages are removed", history)?;
            bytes = bytes.saturating_add(space.bytes);
        }
        let all = &self.meta.space;
        ensure(all.bytes == bytes, "the cluster's bytes are those of its histories", (all, bytes))
    }
}
