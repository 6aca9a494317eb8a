//! Group conversations: private rooms that clients list by their people's names, and that notify of
//! every message.

use crate::changes::Changes;
use crate::ids::{ChangeId, ConversationId, UserId};
use crate::limits;
use crate::refusal::Refusal;
use crate::rooms::changes::{Author, local_room_name};
use crate::rooms::{RoomState, Switch};
use crate::rows::{Notify, RoomMember, RoomRole};
use crate::state::{Listed, State};
use std::collections::BTreeSet;
use std::ops::Bound;

/// A group's room name ends with this many random hexadecimal digits. Anybody can test whether a
/// name is taken, and would otherwise learn who talks to whom.
const SUFFIX_DIGITS: usize = 5;
/// Leaves space for a `-` and the suffix.
const STEM_BYTES: usize = 26;

fn is_suffix(text: &str) -> bool {
    text.len() == SUFFIX_DIGITS && text.bytes().all(|c| c.is_ascii_hexdigit())
}

impl RoomState {
    /// Whether clients present the room as a group. They get the members of small rooms only.
    pub fn is_group(&self) -> bool {
        self.row.is_group && self.shares_markers()
    }

    /// The members and the invited users.
    fn people(&self) -> impl Iterator<Item = UserId> {
        self.members().iter().filter(|it| it.role > RoomRole::None).map(|it| it.user)
    }
}

impl State {
    /// The group of exactly these people and `user`, if `user` can write in it.
    pub fn group_of(&self, user: UserId, others: &[UserId]) -> Option<&RoomState> {
        let people: BTreeSet<UserId> = others.iter().copied().chain([user]).collect();
        self.listed_after(user, Bound::Unbounded).find_map(|listed| {
            let Listed::Room(own) = listed else { return None };
            let is_same = own.room.is_group() && own.room.people().eq(people.iter().copied());
            (is_same && self.may_post(user, own.id()).is_ok()).then_some(own.room)
        })
    }

    /// Creates a group unless it exists. Local users become members at once, as in a direct
    /// conversation. Users of other clusters are invited.
    pub(crate) fn create_group(
        &mut self,
        changes: &mut Changes,
        author: Author,
        others: &[UserId],
    ) -> Result<(), Refusal> {
        let creator = author.user.ok_or(Refusal::NotAllowed)?;
        let others: BTreeSet<UserId> = others.iter().copied().filter(|it| *it != creator).collect();
        let others = Vec::from_iter(others);
        self.check_group(&others)?;
        if self.group_of(creator, &others).is_some() {
            return Ok(());
        }
        let name = self.group_name(others.iter().copied().chain([creator]), author.change);
        self.create_room(changes, author, &name, "", true)?;
        let room = self.room_named(&local_room_name(&name)?);
        let id = room.ok_or(Refusal::NoSuchConversation)?.row.id;
        self.edit_room(changes, id, |row| row.switches.set(Switch::OpenTopic, true));
        for user in others {
            if self.is_local(user) {
                self.join(changes, id, user, RoomRole::Member, false)?;
            } else {
                self.set_remote_role(changes, author, id, user, RoomRole::Invited)?;
            }
        }
        self.make_group(changes, id);
        Ok(())
    }

    fn check_group(&self, others: &[UserId]) -> Result<(), Refusal> {
        if others.len() >= limits::ROOM_SHARED_MARKERS
            || self.member_rows() + others.len() >= limits::ROOM_ROWS
        {
            return Err(Refusal::RoomFull);
        }
        if others.is_empty() || !others.iter().all(|user| self.exists(*user)) {
            return Err(Refusal::NoSuchUser);
        }
        let new_room = RoomState::new(crate::rows::Room::default());
        let mut links = others.iter().filter_map(|user| self.link_of(*user));
        links.try_for_each(|link| self.check_sharing(&new_room, link))
    }

    /// Marks a room as a group. Members who have the default notification level get every message.
    fn make_group(&mut self, changes: &mut Changes, id: ConversationId) {
        self.edit_room(changes, id, |row| row.is_group = true);
        let members = self.room(id).into_iter().flat_map(RoomState::members);
        let by_default =
            members.filter(|it| it.role > RoomRole::None && it.notify == Notify::Mentions);
        for member in by_default.cloned().collect::<Vec<_>>() {
            self.put_member(changes, RoomMember { notify: Notify::All, ..member });
        }
    }

    /// Recognises the groups that the web UI of 0.4.0 created, by their names. Runs once.
    pub(crate) fn adopt_groups(&mut self, changes: &mut Changes) {
        let is_named_as_group = |room: &&RoomState| {
            let name = room.row.name.as_ref().map_or("", |name| name.as_str());
            let everybody = room.members().iter().map(|member| member.user);
            name.strip_prefix(&self.group_stem(everybody)).is_some_and(is_suffix)
        };
        let small = self.rooms.values().filter(|room| {
            room.row.is(Switch::Private)
                && (2..=limits::ROOM_SHARED_MARKERS).contains(&room.members().len())
        });
        for id in small.filter(is_named_as_group).map(|room| room.row.id).collect::<Vec<_>>() {
            self.make_group(changes, id);
        }
    }

    /// Whether a room of another cluster is named as a group with this user in it. A copy learns
    /// neither the room's kind nor its members.
    pub(crate) fn is_copy_of_group(&self, room: &RoomState, user: UserId) -> bool {
        let name = room.row.name.as_ref().and_then(|name| name.as_str().split_once('@'));
        let Some((stem, suffix)) = name.and_then(|(name, _)| name.rsplit_once('-')) else {
            return false;
        };
        let own = self.group_stem(std::iter::once(user));
        let is_cut = stem.len() + 1 >= STEM_BYTES;
        let names_user = stem.split('-').any(|part| part == own.trim_end_matches('-'));
        room.row.is(Switch::Private) && is_suffix(suffix) && (names_user || is_cut)
    }

    /// The room name that IRC clients and older clients show, such as `ann-ben-cho-38dfb`.
    fn group_name(&self, people: impl Iterator<Item = UserId>, change: ChangeId) -> String {
        // Change IDs of one session have a common beginning.
        let random = blake3::hash(&change.0).to_hex();
        self.group_stem(people) + &random[..SUFFIX_DIGITS]
    }

    fn group_stem(&self, people: impl Iterator<Item = UserId>) -> String {
        let mut parts: Vec<String> = people.map(|user| self.name_of(user)).collect();
        for part in &mut parts {
            part.truncate(part.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(part.len()));
        }
        parts.retain(|part| !part.is_empty());
        parts.sort_unstable();
        let mut stem = parts.join("-");
        stem.truncate(STEM_BYTES);
        format!("{}-", stem.trim_end_matches('-'))
    }
}
