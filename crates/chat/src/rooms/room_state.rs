//! Rooms: conversations with a name and changing members. Counts of unread messages and mentions
//! are part of the state, so every server and device shows the same ones.

use crate::ids::{ConversationId, Seq, SeqRange, UserId};
use crate::limits;
use crate::rows::{Room, RoomMember, RoomRole};
use std::sync::Arc;

/// A room with everybody who is in it, was in it, or is invited to it or banned from it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoomState {
    /// Boxed, because the nodes of the map of rooms are half empty.
    pub row: Box<Room>,
    /// Sorted by user.
    members: Vec<RoomMember>,
    /// The users who are in the room now, sorted. Events share this list.
    present: Arc<Vec<UserId>>,
    /// The same with the invitees who can read; `None` if there are none.
    readers: Option<Arc<Vec<UserId>>>,
    /// Number of owners, so that a join or leave need not visit the members.
    owners: usize,
}

impl RoomState {
    pub fn new(row: Room) -> Self {
        Self {
            row: Box::new(row),
            members: Vec::new(),
            present: Arc::default(),
            readers: None,
            owners: 0,
        }
    }

    /// A user's row, even if they have left or are only invited.
    pub fn member(&self, user: UserId) -> Option<&RoomMember> {
        let index = self.members.binary_search_by_key(&user, |member| member.user).ok()?;
        self.members.get(index)
    }

    /// The row of a user who is in the room now.
    pub fn present_member(&self, user: UserId) -> Option<&RoomMember> {
        self.member(user).filter(|member| member.role.is_present())
    }

    /// The role of a user; [`RoomRole::None`] if they never had one.
    pub fn role(&self, user: UserId) -> RoomRole {
        self.member(user).map_or(RoomRole::None, |member| member.role)
    }

    /// All rows, sorted by user.
    pub fn members(&self) -> &[RoomMember] {
        &self.members
    }

    /// The users who are in the room now, sorted.
    pub const fn present(&self) -> &Arc<Vec<UserId>> {
        &self.present
    }

    /// The users who can read the room: members and invitees, sorted.
    pub fn readers(&self) -> &Arc<Vec<UserId>> {
        self.readers.as_ref().unwrap_or(&self.present)
    }

    /// The row of a member, or of an invitee who can read.
    pub fn reader(&self, user: UserId) -> Option<&RoomMember> {
        self.member(user).filter(|member| member.is_reader())
    }

    /// Number of members. For a copy, this includes the members in all clusters.
    pub fn size(&self) -> u64 {
        self.row.original.map_or(self.present.len() as u64, |original| original.members)
    }

    /// Messages that retention has kept, without notes and changes.
    pub fn messages(&self) -> u64 {
        let space = &self.row.space;
        let removed = space.removed_upto.0.saturating_sub(space.removed_notes);
        self.row.last_seq.0.saturating_sub(self.row.notes).saturating_sub(removed)
    }

    /// Whether members see each other's read markers. Only in small rooms, because the cost is
    /// quadratic in the number of members.
    pub fn shares_markers(&self) -> bool {
        self.size() <= limits::ROOM_SHARED_MARKERS as u64
    }

    /// The seq after which a member's unread messages begin, and the number of notes up to it.
    pub fn read_position(&self, member: &RoomMember) -> (Seq, u64) {
        let read = member.read.max(member.visible_from.previous());
        let space = &self.row.space;
        match read < space.removed_upto {
            true => (space.removed_upto, space.removed_notes),
            false => (read, member.notes_read),
        }
    }

    /// Messages that a member has not read. Notes about the room and deleted messages do not count.
    pub fn unread(&self, member: &RoomMember) -> u64 {
        let (read, notes_read) = self.read_position(member);
        let notes = self.row.notes.saturating_sub(notes_read);
        let later = |seqs: &SeqRange| seqs.to.since(read.max(seqs.from.previous()));
        let deleted: u64 = self.row.deleted.iter().map(later).sum();
        self.row.last_seq.since(read).saturating_sub(notes).saturating_sub(deleted)
    }

    /// Whether a member may read a message with this seq, as far as the state knows.
    pub(crate) fn shows(&self, member: &RoomMember, seq: Seq) -> bool {
        let row = &self.row;
        let first = member.visible_from.max(row.space.removed_upto.next());
        (first..=row.last_seq).contains(&seq) && !row.deleted.iter().any(|seqs| seqs.contains(seq))
    }

    /// Number of notes up to this seq. An overestimate if the row does not remember all later
    /// notes, which happens only if there are many later messages, too.
    pub fn notes_upto(&self, seq: Seq) -> u64 {
        let later = |notes: &[Seq]| {
            let begin = notes.first().map_or(Seq::ZERO, |first| (*first).max(seq.next()));
            let end = notes.get(1).copied().unwrap_or(self.row.last_seq.next());
            end.since(begin)
        };
        let later: u64 = self.row.recent_notes.chunks(2).map(later).sum();
        self.row.notes.saturating_sub(later)
    }

    /// Whether [`Self::unread`] is exact for a read marker at this seq, without help from the history.
    pub fn knows_notes_upto(&self, seq: Seq) -> bool {
        let first_known = self.row.recent_notes.first().copied().unwrap_or_default();
        seq.next() >= first_known || self.notes_upto(seq) == 0
    }

    /// Counts the next message or note.
    pub(crate) fn count(&mut self, is_note: bool) {
        let row = &mut self.row;
        row.last_seq += 1;
        row.notes += u64::from(is_note);
        let follows_note = !row.recent_notes.len().is_multiple_of(2);
        if is_note != follows_note {
            row.recent_notes.push(row.last_seq);
        }
        if row.recent_notes.len() > limits::ROOM_NOTES {
            row.recent_notes.drain(..2);
        }
    }

    /// Adds a user's row, or replaces it.
    pub(crate) fn put(&mut self, row: RoomMember) {
        let user = row.user;
        let is_present = row.role.is_present();
        let is_reader = row.is_reader();
        if is_reader && !is_present {
            self.readers.get_or_insert_with(|| Arc::clone(&self.present));
        }
        self.owners += usize::from(row.role == RoomRole::Owner);
        self.owners -= usize::from(self.role(user) == RoomRole::Owner);
        match self.members.binary_search_by_key(&user, |member| member.user) {
            Ok(index) => self.members[index] = row,
            Err(index) => insert(&mut self.members, index, row),
        }
        set_listed(&mut self.present, user, is_present);
        if let Some(readers) = &mut self.readers {
            set_listed(readers, user, is_reader);
        }
        self.readers.take_if(|readers| readers.len() == self.present.len());
    }

    /// The rows, for changes that leave roles and invitations alone.
    pub(crate) fn members_mut(&mut self) -> &mut [RoomMember] {
        &mut self.members
    }

    pub(crate) fn member_mut(&mut self, user: UserId) -> Option<&mut RoomMember> {
        let index = self.members.binary_search_by_key(&user, |member| member.user).ok()?;
        self.members.get_mut(index)
    }

    /// The member who takes over if the room has no owner: the moderator who joined first, else the
    /// member who did. `leaving` has just given up the ownership, and is chosen only if there is no
    /// other candidate. Users of other clusters cannot own the room.
    pub(crate) fn successor(
        &self,
        leaving: UserId,
        is_local: impl Fn(UserId) -> bool,
    ) -> Option<UserId> {
        if self.owners > 0 {
            return None;
        }
        let present = self.present.iter().filter_map(|user| self.member(*user));
        let rank = |m: &&RoomMember| (m.user == leaving, m.role != RoomRole::Moderator, m.since);
        present.filter(|member| is_local(member.user)).min_by_key(rank).map(|member| member.user)
    }
}

/// A room as listed for a user, with their row in it.
#[derive(Clone, Copy, Debug)]
pub struct ListedRoom<'a> {
    pub room: &'a RoomState,
    pub member: &'a RoomMember,
}

impl ListedRoom<'_> {
    pub const fn id(&self) -> ConversationId {
        self.room.row.id
    }
}

fn set_listed(users: &mut Arc<Vec<UserId>>, user: UserId, is_listed: bool) {
    match (users.binary_search(&user), is_listed) {
        (Ok(index), false) => drop(Arc::make_mut(users).remove(index)),
        (Err(index), true) => insert(Arc::make_mut(users), index, user),
        _ => {}
    }
}

/// Inserts an item without doubling the list's capacity: all rooms together can have a million
/// members.
fn insert<T>(list: &mut Vec<T>, index: usize, item: T) {
    if list.len() == list.capacity() {
        list.reserve_exact(list.len() / 16 + 1);
    }
    list.insert(index, item);
}
