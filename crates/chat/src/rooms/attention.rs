//! Tracks a member's mentions in a room, the replies to them, and their invitation.

use crate::changes::Changes;
use crate::ids::{ConversationId, Seq, UserId};
use crate::limits;
use crate::refusal::Refusal;
use crate::rooms::{Attention, RoomInvitation, RoomState};
use crate::rows::{RoomMember, RoomRole};
use crate::state::State;

static NO_ATTENTION: Attention = Attention {
    invitation: None,
    replies: Vec::new(),
    seen: Vec::new(),
    followed: Vec::new(),
    subscribed: Vec::new(),
    unfollowed: Vec::new(),
};

/// Appends to a list of mentions or replies, which grows beyond its usual size while they are unread.
fn push_unread(seqs: &mut Vec<Seq>, seq: Seq, read: Seq) {
    if seqs.last() != Some(&seq) {
        let unread = seqs.len() - seqs.partition_point(|seq| *seq <= read);
        limits::push(seqs, seq, (unread + 1).clamp(limits::KEPT_MENTIONS, limits::UNREAD_MENTIONS));
    }
}

impl RoomMember {
    pub fn attention(&self) -> &Attention {
        self.attention.as_deref().unwrap_or(&NO_ATTENTION)
    }

    pub(crate) fn edit_attention(&mut self, edit: impl FnOnce(&mut Attention)) {
        let mut attention = self.attention.take().unwrap_or_default();
        edit(&mut attention);
        self.attention = (*attention != NO_ATTENTION).then_some(attention);
    }

    pub(super) fn add_mention(&mut self, seq: Seq) {
        let mut mentions = std::mem::take(&mut self.mentions).into_vec();
        push_unread(&mut mentions, seq, self.read);
        self.mentions = mentions.into();
    }

    pub(super) fn add_reply(&mut self, seq: Seq) {
        let read = self.read;
        self.edit_attention(|attention| push_unread(&mut attention.replies, seq, read));
    }

    /// The invitation, until the user joins. Invitations from before format 8 have none.
    pub fn open_invitation(&self) -> Option<&RoomInvitation> {
        if self.role == RoomRole::Invited { self.attention().invitation.as_ref() } else { None }
    }

    /// Whether the user can read the room, be mentioned and be paged: a member or an invitee.
    pub fn is_reader(&self) -> bool {
        self.role.is_present() || self.open_invitation().is_some()
    }

    /// Seq of the first message that was meant for the user.
    pub fn start(&self) -> Seq {
        self.attention().invitation.as_ref().map_or(self.since, |invitation| invitation.from)
    }
}

impl RoomState {
    /// Seqs of the last messages that mention a member or reply in a thread that they follow, in
    /// order.
    pub fn mentioned(&self, member: &RoomMember) -> Vec<Seq> {
        let own = member.mentions.iter().chain(&member.attention().replies);
        let mut seqs: Vec<Seq> = own.chain(&self.row.all_mentions).copied().collect();
        seqs.retain(|seq| *seq >= member.start() && self.shows(member, *seq));
        seqs.sort_unstable();
        seqs.dedup();
        seqs
    }

    /// Those of [`Self::mentioned`] that the member has neither read nor seen.
    pub fn unread_mentions(&self, member: &RoomMember) -> Vec<Seq> {
        let seen = &member.attention().seen;
        let mut seqs = self.mentioned(member);
        seqs.retain(|seq| *seq > member.read && seen.binary_search(seq).is_err());
        seqs
    }

    /// Whether unread mentions or replies may be missing from [`Self::mentioned`], because one of
    /// the lists is full of unread ones. That lasts until the member has read the oldest listed one,
    /// although their read marker may pass the missing ones earlier.
    pub fn has_unlisted_mentions(&self, member: &RoomMember) -> bool {
        let read = self.read_position(member).0.max(member.start().previous());
        let overflows = |seqs: &[Seq], limit: usize| {
            seqs.len() >= limit && seqs.first().is_some_and(|first| *first > read)
        };
        overflows(&member.mentions, limits::UNREAD_MENTIONS)
            || overflows(&member.attention().replies, limits::UNREAD_MENTIONS)
            || overflows(&self.row.all_mentions, limits::KEPT_MENTIONS)
    }

    /// The number of unread mentions, at most `limits::ROOM_MENTIONS`. An invitation counts as one
    /// if there is no other.
    pub fn mentions(&self, member: &RoomMember) -> u64 {
        let unread = if member.is_reader() { self.unread_mentions(member).len() } else { 0 };
        let at_least = usize::from(member.role == RoomRole::Invited);
        unread.clamp(at_least, limits::ROOM_MENTIONS) as u64
    }
}

impl State {
    /// Marks mentions as read without moving the read marker, since earlier messages are unread.
    pub(crate) fn see_mentions(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        seqs: &[Seq],
    ) -> Result<(), Refusal> {
        self.visibility(user, id)?;
        self.retain_seen(changes, user, id, |seq, is_seen| is_seen || seqs.contains(&seq));
        Ok(())
    }

    /// Sets which of a member's mentions after the read marker count as seen. `keep` gets each
    /// mention, and whether it is seen now.
    pub(crate) fn retain_seen(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        keep: impl Fn(Seq, bool) -> bool,
    ) {
        let Some(room) = self.rooms.get_mut(&id) else { return };
        let Some(member) = room.member(user) else { return };
        let before = &member.attention().seen;
        let mut seen = room.mentioned(member);
        seen.retain(|seq| *seq > member.read && keep(*seq, before.binary_search(seq).is_ok()));
        if seen != *before
            && let Some(member) = room.member_mut(user)
        {
            member.edit_attention(|attention| attention.seen = seen);
            changes.room_members.insert((id, user));
            changes.details.insert((id, Some(user)));
        }
    }
}
