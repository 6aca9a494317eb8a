//! The replicated state: users, devices, conversations and read markers. Message bodies are not
//! part of it, so memory grows with users and conversations but not with messages.

use crate::changes::{Applied, Changes};
use crate::command::Command;
use crate::event::Event;
use crate::feature::Feature;
use crate::files::Shelves;
use crate::ids::{ClusterId, ConversationId, DeviceId, Format, Group, Seq, UserId};
use crate::indexes::{RoomIndex, UserDevices};
use crate::links::{Link, LinkNumber};
use crate::name::{RoomName, UserName};
use crate::push::Teams;
use crate::push::index::PushIndex;
use crate::refusal::Refusal;
use crate::rooms::{ListedRoom, RoomState};
use crate::rows::{self, Conversation, Mark, MarkerPair, Meta, Room, Sent, User, Write};
use crate::shards::ShardMap;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// A device and its send progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Device {
    pub row: rows::Device,
    /// By group.
    pub sent: BTreeMap<Group, Sent>,
}

/// A direct conversation and its members' markers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConversationState {
    pub row: Conversation,
    /// The markers of each member who has any.
    pub marks: BTreeMap<UserId, MarkerPair>,
}

/// An entry in a user's list of conversations.
#[derive(Clone, Copy, Debug)]
pub enum Listed<'a> {
    Direct(&'a ConversationState),
    Room(ListedRoom<'a>),
}

impl Listed<'_> {
    pub const fn id(&self) -> ConversationId {
        match self {
            Self::Direct(direct) => direct.row.id,
            Self::Room(room) => room.id(),
        }
    }
}

/// Everything that apply reads and changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    pub(crate) meta: Meta,
    pub(crate) shards: ShardMap,
    pub(crate) users: BTreeMap<UserId, User>,
    pub(crate) names: BTreeMap<UserName, UserId>,
    pub(crate) devices: BTreeMap<DeviceId, Device>,
    pub(crate) user_devices: BTreeMap<UserId, UserDevices>,
    /// The hooks that are not revoked, by their room.
    pub(crate) room_hooks: BTreeSet<(ConversationId, DeviceId)>,
    pub(crate) conversations: BTreeMap<ConversationId, ConversationState>,
    pub(crate) direct: BTreeMap<(UserId, UserId), ConversationId>,
    pub(crate) rooms: BTreeMap<ConversationId, RoomState>,
    pub(crate) room_names: BTreeMap<RoomName, ConversationId>,
    /// Copies of rooms of other clusters, by the cluster and the room's ID there.
    pub(crate) copies: BTreeMap<(LinkNumber, ConversationId), ConversationId>,
    /// Rooms that new users join automatically.
    pub(crate) default_rooms: BTreeSet<ConversationId>,
    pub(crate) room_index: RoomIndex,
    /// The conversations of each user, and the rooms that they are in or invited to.
    pub(crate) memberships: BTreeMap<UserId, BTreeSet<ConversationId>>,
    pub(crate) links: BTreeMap<LinkNumber, Link>,
    /// Users of other clusters, by cluster and name.
    pub(crate) remote_names: BTreeMap<(ClusterId, UserName), UserId>,
    pub(crate) shelves: Shelves,
    pub(crate) teams: Teams,
    pub(crate) push_index: PushIndex,
}

impl State {
    /// Applies one log entry. `at_ms` is the time that the leader gave it. If the log's time is
    /// already past it, the entry gets the next millisecond, so that log time always increases.
    pub fn apply(&mut self, at_ms: u64, commands: &[Command]) -> Applied {
        let mut changes = Changes::default();
        let at_ms = at_ms.max(self.meta.last_at_ms.saturating_add(1));
        self.meta.last_at_ms = at_ms;
        changes.meta = true;
        self.expire_invitations(at_ms);
        for command in commands {
            match command {
                Command::InitCluster { cluster, name } => {
                    self.init_cluster(&mut changes, *cluster, name)
                }
                Command::Register(register) => self.register(&mut changes, at_ms, register),
                Command::AddDevice(add) => self.add_device(&mut changes, at_ms, add),
                Command::Attach(attach) => self.attach(&mut changes, at_ms, attach),
                Command::RemoveDevice(remove) => self.remove_device(&mut changes, remove),
                Command::SetPassword(set) => self.set_password(&mut changes, set),
                Command::SetRegistration(registration) => self.meta.registration = *registration,
                Command::SetLoginPolicy(policy) => self.set_login_policy(*policy),
                Command::SetBackupRecipients(keys) => self.set_backup_recipients(keys),
                Command::SetBackupCopying { node_id, is_on } => {
                    self.set_backup_copying(*node_id, *is_on);
                }
                Command::Invite(invitation) => self.invite(at_ms, invitation),
                Command::Send(send) => self.send(&mut changes, at_ms, send),
                Command::Files(command) => self.change_files(&mut changes, command),
                Command::Space(command) => self.change_space(&mut changes, command),
                Command::Shards(command) => self.change_shards(&mut changes, command),
                Command::Push(command) => self.change_push(&mut changes, command),
                Command::Marks(marks) => self.advance(&mut changes, marks),
                Command::SetFormat(format) => self.set_format(&mut changes, at_ms, *format),
                Command::ChangeRoom(request) => self.change_room(&mut changes, request),
                Command::SetAttribute(request) => self.set_attribute(&mut changes, request),
                Command::ResolveDeletions(found) => self.resolve_deletions(&mut changes, found),
                Command::DeleteRoom { room, created_by } => {
                    self.delete_room(&mut changes, *room, *created_by);
                }
                Command::Account(command) => self.apply_to_account(&mut changes, command),
                Command::ObserveCluster(observed) => {
                    self.observe_cluster(&mut changes, at_ms, observed)
                }
                Command::Forget { cluster, heard_ms } => {
                    self.forget(&mut changes, *cluster, *heard_ms);
                }
                Command::Trust(decision) => self.trust(&mut changes, decision),
                Command::Distrust { cluster } => self.distrust(&mut changes, *cluster),
                Command::Rekey { cluster, old, new } => {
                    self.rekey(&mut changes, *cluster, *old, *new)
                }
                Command::Resume { cluster } => self.resume(&mut changes, *cluster),
                Command::StopLink { cluster, why } => self.stop_link(&mut changes, *cluster, *why),
                Command::Rewind { cluster, generation } => {
                    self.rewind(&mut changes, *cluster, *generation);
                }
                Command::AddRemoteUser(remote) => self.add_remote_user(&mut changes, at_ms, remote),
                Command::Import(import) => self.import(&mut changes, at_ms, import),
                Command::SetLinkFeatures { cluster, features } => {
                    self.set_link_features(&mut changes, *cluster, *features);
                }
                Command::AddFormerIds { cluster, former } => {
                    self.add_former_ids(&mut changes, *cluster, former);
                }
                Command::Recover { generation, skip } => {
                    self.recover(&mut changes, at_ms, *generation, *skip)
                }
            }
            self.log_new_acknowledgements(&mut changes);
        }
        self.finish(changes)
    }

    /// Returns the rows as they are after the entry.
    fn finish(&self, mut changes: Changes) -> Applied {
        let mut writes = Vec::new();
        if changes.meta {
            writes.push(Write::Meta(self.meta.clone()));
        }
        writes.extend(
            changes.users.iter().filter_map(|id| self.users.get(id)).cloned().map(Write::User),
        );
        let devices = changes.devices.iter().filter_map(|id| self.devices.get(id));
        writes.extend(devices.map(|d| Write::Device(d.row.clone())));
        let conversations =
            changes.conversations.iter().filter_map(|id| self.conversations.get(id));
        writes.extend(conversations.map(|c| Write::Conversation(c.row.clone())));
        writes.extend(changes.marks.iter().filter_map(|(c, u)| self.mark(*c, *u)).map(Write::Mark));
        let sent = changes.sent.iter().filter_map(|(d, g)| self.sent(*d, *g));
        writes.extend(sent.cloned().map(Write::Sent));
        let links = changes.links.iter().filter_map(|number| self.links.get(number));
        writes.extend(links.cloned().map(Write::Link));
        let rooms = changes.rooms.iter().filter_map(|id| self.room(*id));
        writes.extend(rooms.map(|room| Write::Room(Room::clone(&room.row))));
        let members = changes.room_members.iter();
        let members = members.filter_map(|(room, user)| self.room(*room)?.member(*user));
        writes.extend(members.cloned().map(Write::RoomMember));
        writes.extend(changes.shards.then(|| Write::Shards(self.shards.clone())));
        let shelves = changes.shelves.iter().filter_map(|id| self.shelf(*id));
        writes.extend(shelves.cloned().map(Write::Shelf));
        writes.extend(changes.teams.then(|| Write::Teams(self.teams.clone())));
        writes.extend(changes.index.into_iter().map(Write::SentIndex));
        for (link, (before, items)) in changes.exports {
            let first = before.position + 1;
            writes.push(Write::Exports { link, first, before: before.hash, items });
        }
        for (conversation, user) in changes.details {
            changes.events.push(Event::DetailsChanged { conversation, user });
        }
        for (conversation, runs) in changes.runs {
            if !conversation.is_shelf() {
                let answers = runs.iter().filter_map(|run| self.answer_to_absent_author(run));
                changes.events.extend(answers);
                changes.events.push(Event::Posted { conversation, runs: runs.clone() });
            }
            writes.push(Write::History { conversation, runs });
        }
        Applied { writes, events: changes.events }
    }

    /// Loads a row when a server starts or installs a snapshot. Tables must come in the order of
    /// [`Write`]'s variants; within a table, any order works.
    pub fn load(&mut self, row: Write) {
        match row {
            Write::Meta(meta) => self.meta = meta,
            Write::User(user) => self.index_user(user),
            Write::Device(row) => self.add_device_row(row),
            Write::Conversation(row) => self.add_conversation(row),
            Write::Mark(mark) => {
                if let Some(direct) = self.conversations.get_mut(&mark.conversation) {
                    let markers = MarkerPair { delivered: mark.delivered, read: mark.read };
                    direct.marks.insert(mark.user, markers);
                }
            }
            Write::Sent(sent) => self.add_sent(sent),
            Write::Link(link) => {
                self.links.insert(link.number, link);
            }
            Write::Room(row) => self.add_room(row),
            Write::RoomMember(row) => self.index_member(row),
            Write::Shards(row) => self.shards = row,
            Write::Shelf(row) => self.shelves.put(row),
            Write::Teams(row) => self.teams = row,
            Write::History { .. } | Write::SentIndex(_) | Write::Exports { .. } => {}
        }
    }

    /// The state as rows, in the order that [`State::load`] needs.
    pub fn rows(&self) -> impl Iterator<Item = Write> + '_ {
        let sent = self.devices.values().flat_map(|d| d.sent.values());
        let marks = self.conversations.values().flat_map(|direct| {
            let id = direct.row.id;
            direct.marks.iter().map(move |(user, MarkerPair { delivered, read })| Mark {
                conversation: id,
                user: *user,
                delivered: *delivered,
                read: *read,
            })
        });
        let room_members = self.rooms.values().flat_map(|room| room.members().iter().cloned());
        std::iter::once(Write::Meta(self.meta.clone()))
            .chain(self.users.values().cloned().map(Write::User))
            .chain(self.devices.values().map(|d| Write::Device(d.row.clone())))
            .chain(self.conversations.values().map(|c| Write::Conversation(c.row.clone())))
            .chain(marks.map(Write::Mark))
            .chain(sent.cloned().map(Write::Sent))
            .chain(self.links.values().cloned().map(Write::Link))
            .chain(self.rooms.values().map(|room| Write::Room(Room::clone(&room.row))))
            .chain(room_members.map(Write::RoomMember))
            .chain((self.shards.version > 0).then(|| Write::Shards(self.shards.clone())))
            .chain(self.shelves.rows.values().cloned().map(Write::Shelf))
            .chain((self.teams.version > 0).then(|| Write::Teams(self.teams.clone())))
    }

    pub const fn supports(&self, feature: Feature) -> bool {
        self.meta.format.supports(feature)
    }

    /// Whether the cluster ran 0.3.0 and never 0.4.0. Its scripts then expect the behaviour of 0.3.0
    /// where the two releases disagree.
    pub const fn is_from_0_3(&self) -> bool {
        self.meta.upgraded_from_0_3 || self.meta.format.0 == Feature::AddedUsers.since().0
    }

    /// Fails until all servers support the feature.
    pub const fn require(&self, feature: Feature) -> Result<(), Refusal> {
        match feature {
            _ if self.supports(feature) => Ok(()),
            Feature::Rooms => Err(Refusal::NotUpgraded),
            Feature::Edits => Err(Refusal::NoEditsYet),
            _ => Err(Refusal::OldServers),
        }
    }

    pub const fn meta(&self) -> &Meta {
        &self.meta
    }

    pub fn user_named(&self, name: &UserName) -> Option<&User> {
        self.users.get(self.names.get(name)?)
    }

    pub fn user(&self, id: UserId) -> Option<&User> {
        self.users.get(&id)
    }

    /// The known users of a cluster, in order of their numbers.
    pub fn users_of(&self, cluster: ClusterId) -> impl Iterator<Item = UserId> {
        let all = UserId { cluster, number: 0 }..=UserId { cluster, number: u64::MAX };
        self.users.range(all).map(|(id, _)| *id)
    }

    pub fn device(&self, id: DeviceId) -> Option<&Device> {
        self.devices.get(&id)
    }

    /// The devices of a user, in order of their IDs.
    pub fn devices_of(&self, user: UserId) -> impl Iterator<Item = &Device> {
        let ids = self.user_devices.get(&user).into_iter().flat_map(|owned| &owned.all);
        ids.filter_map(|id| self.devices.get(id))
    }

    pub fn conversation(&self, id: ConversationId) -> Option<&ConversationState> {
        self.conversations.get(&id)
    }

    /// The conversations of a user, in order of their IDs.
    pub fn conversations_of(&self, user: UserId) -> impl Iterator<Item = &ConversationState> {
        let ids = self.memberships.get(&user).into_iter().flatten();
        ids.filter_map(|id| self.conversations.get(id))
    }

    /// Seq of the last message of a conversation, room or shelf; `None` if it does not exist.
    pub fn last_seq(&self, id: ConversationId) -> Option<Seq> {
        let direct = self.conversations.get(&id).map(|direct| direct.row.last_seq);
        let room = || self.rooms.get(&id).map(|room| room.row.last_seq);
        direct.or_else(room).or_else(|| Some(self.shelf(id)?.last_seq))
    }

    /// The IDs of all direct conversations and rooms after this one, at most `most`, in order.
    pub fn conversation_ids(
        &self,
        after: Bound<ConversationId>,
        most: usize,
    ) -> Vec<ConversationId> {
        let range = (after, Bound::Unbounded);
        let direct = self.conversations.range(range).map(|(id, _)| *id).take(most);
        let rooms = self.rooms.range(range).map(|(id, _)| *id).take(most);
        let mut ids: Vec<ConversationId> = direct.chain(rooms).collect();
        ids.sort_unstable();
        ids.truncate(most);
        ids
    }

    pub fn room(&self, id: ConversationId) -> Option<&RoomState> {
        self.rooms.get(&id)
    }

    pub fn room_named(&self, name: &RoomName) -> Option<&RoomState> {
        self.rooms.get(self.room_names.get(name)?)
    }

    /// The rooms that have not ended, from this name on, in order of their names.
    pub fn rooms_from(&self, name: Bound<&RoomName>) -> impl Iterator<Item = &RoomState> {
        let names = self.room_names.range::<RoomName, _>((name, Bound::Unbounded));
        names.filter_map(|(_, id)| self.rooms.get(id))
    }

    /// The conversations and rooms of a user from `after` on, in order of their IDs. Rooms that the
    /// user is only invited to are included.
    pub fn listed_after(
        &self,
        user: UserId,
        after: Bound<ConversationId>,
    ) -> impl Iterator<Item = Listed<'_>> {
        let ids = self.memberships.get(&user);
        let ids = ids.into_iter().flat_map(move |ids| ids.range((after, Bound::Unbounded)));
        ids.filter_map(move |id| self.listed(user, *id))
    }

    /// A conversation or room as one of its users sees it.
    pub fn listed(&self, user: UserId, id: ConversationId) -> Option<Listed<'_>> {
        if let Some(direct) = self.conversations.get(&id) {
            return Some(Listed::Direct(direct));
        }
        let room = self.rooms.get(&id)?;
        Some(Listed::Room(ListedRoom { room, member: room.member(user)? }))
    }

    /// The direct conversation of two users, if there is one.
    pub fn direct(&self, a: UserId, b: UserId) -> Option<ConversationId> {
        self.direct.get(&(a.min(b), a.max(b))).copied()
    }

    /// A member's markers; `None` if they were never set.
    pub fn mark(&self, conversation: ConversationId, user: UserId) -> Option<Mark> {
        let MarkerPair { delivered, read } =
            *self.conversations.get(&conversation)?.marks.get(&user)?;
        Some(Mark { conversation, user, delivered, read })
    }

    /// A device's send progress in a group.
    pub fn sent(&self, device: DeviceId, group: Group) -> Option<&Sent> {
        self.devices.get(&device)?.sent.get(&group)
    }

    pub(crate) fn add_conversation(&mut self, row: Conversation) {
        for member in &row.members {
            self.memberships.entry(*member).or_default().insert(row.id);
        }
        if let (Some(&a), Some(&b)) = (row.members.first(), row.members.last()) {
            self.direct.insert((a, b), row.id);
        }
        let marks =
            self.conversations.remove(&row.id).map(|direct| direct.marks).unwrap_or_default();
        self.conversations.insert(row.id, ConversationState { row, marks });
    }

    fn set_format(&mut self, changes: &mut Changes, at_ms: u64, format: Format) {
        // A server stops before it applies a format that it does not know.
        if format > self.meta.format {
            let was_strict = self.supports(Feature::StrictRooms);
            if format.supports(Feature::Paging) && !self.supports(Feature::Paging) {
                // Format 7 may have posted an alert without paging for it.
                self.forget_all_alerts(changes);
            }
            self.begin_counting(format);
            self.keep_hook_layouts(changes, format);
            self.meta.upgraded_from_0_3 =
                self.is_from_0_3() && format.supports(Feature::UpgradeOrigin);
            if format.supports(Feature::Groups) && !self.supports(Feature::Groups) {
                self.adopt_groups(changes);
            }
            self.meta.format = format;
            self.meta.format_since_ms = at_ms;
            if self.supports(Feature::StrictRooms) && !was_strict {
                self.close_private_rooms(changes);
            }
        }
    }

    fn recover(&mut self, changes: &mut Changes, at_ms: u64, generation: u64, skip: u64) {
        if generation > self.meta.generation {
            self.meta.begin(generation, at_ms, skip);
            if self.supports(Feature::Paging) {
                self.forget_all_alerts(changes);
            }
        }
    }

    fn init_cluster(&mut self, changes: &mut Changes, cluster: ClusterId, name: &str) {
        if self.meta.cluster == ClusterId::default() {
            self.meta.cluster = cluster;
            name.clone_into(&mut self.meta.name);
            self.meta.generation = 1;
            self.meta.format = Format::FIRST;
            changes.events.push(Event::Founded);
        }
    }
}
