//! Invitations to rooms. An invitee reads the room from the invitation on, or from the mention that
//! prompted it.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind, Run};
use crate::name::UserName;
use crate::rooms::note::Note;
use crate::rooms::{MessageKey, MissedMention, RoomInvitation, RoomState};
use crate::rows::{Notify, RoomMember, RoomRole};
use crate::state::State;

impl RoomState {
    /// Remembers that a message mentions somebody who cannot read it.
    pub(crate) fn add_missed_mention(&mut self, user: UserId, run: &Run, seq: Seq, at_ms: u64) {
        let message = MessageKey::of(run.id(seq.since(run.first_seq)));
        let notes = self.notes_upto(seq);
        let missed = MissedMention { user, sender: run.sender, message, seq, notes, at_ms };
        if !self.row.missed_mentions.contains(&missed) {
            limits::push(&mut self.row.missed_mentions, missed, limits::ROOM_MENTIONS);
        }
    }

    /// The recent mentions that an invitation brings along. In a room that hides its history, only
    /// the inviter's last mention is revealed, and with it the later messages.
    fn prompts(&self, user: UserId, inviter: Option<UserId>, now_ms: u64) -> Vec<MissedMention> {
        let row = &self.row;
        let is_shared = |seq| row.shared_from.is_some_and(|from| from <= seq);
        let is_deleted = |seq| row.deleted.iter().any(|seqs| seqs.contains(seq));
        let missed = row.missed_mentions.iter().copied();
        let mut missed: Vec<_> = missed
            .filter(|it| it.user == user && it.is_recent(now_ms) && !is_deleted(it.seq))
            .collect();
        let own = missed.iter().rfind(|it| Some(it.sender) == inviter).map(|it| it.seq);
        missed.retain(|it| is_shared(it.seq) || own.is_some_and(|own| own <= it.seq));
        missed
    }
}

impl State {
    /// Forgets the missed mentions that an edit removes from its message.
    pub(crate) fn retract_missed_mentions(&mut self, id: ConversationId, edit: &Body) {
        let (BodyKind::Edit, Some(message)) = (edit.kind, edit.refers_to) else { return };
        let text = str::from_utf8(edit.data()).unwrap_or_default();
        let logins = edit.metadata().mentions.iter().map(|span| span.login(text));
        let logins = logins.filter_map(|login| UserName::exact(&login.to_ascii_lowercase()).ok());
        let named: Vec<UserId> = logins.filter_map(|name| self.names.get(&name).copied()).collect();
        if let Some(room) = self.rooms.get_mut(&id) {
            let message = MessageKey::of(message);
            room.row.missed_mentions.retain(|it| it.message != message || named.contains(&it.user));
        }
    }

    /// Whether inviting this user again would let them read: their invitation is from before
    /// format 8.
    pub fn has_old_invitation(&self, room: &RoomState, user: UserId) -> bool {
        self.supports(Feature::ReadingInvitees)
            && self.is_local(user)
            && room.member(user).is_some_and(|it| it.role == RoomRole::Invited && !it.is_reader())
    }

    /// Turns the row of a local user into that of an invitee. If a system message announces the
    /// invitation, it must be the room's next message.
    pub(crate) fn invitee(&self, mut row: RoomMember, inviter: Option<UserId>) -> RoomMember {
        if !self.supports(Feature::ReadingInvitees) {
            return row;
        }
        let Some(room) = self.room(row.room) else { return row };
        let seq = room.row.last_seq.next();
        let prompts = room.prompts(row.user, inviter, self.meta.last_at_ms);
        let (from, notes) = prompts.first().map_or((seq, room.row.notes), |it| (it.seq, it.notes));
        row.visible_from = room.row.shared_from.unwrap_or(from).min(from);
        row.delivered = from.previous();
        row.read = from.previous();
        row.notes_read = notes;
        row.mentions = prompts.iter().map(|it| it.seq).collect();
        if room.row.is_group || self.is_copy_of_group(room, row.user) {
            row.notify = Notify::All;
        }
        let by = inviter.map_or_else(String::new, |inviter| self.name_of(inviter));
        row.attention = None;
        row.edit_attention(|it| it.invitation = Some(RoomInvitation { by, seq, from }));
        row
    }

    /// Names the inviter in the copy of a room. The owner sends that name only with its system
    /// message.
    pub(crate) fn name_inviter(&mut self, changes: &mut Changes, run: &Run) {
        let Some(Note::Invited(_)) = run.bodies.first().and_then(Note::of) else { return };
        let is_about =
            |it: &&RoomMember| it.open_invitation().is_some_and(|it| it.seq == run.first_seq);
        let mut members = self.room(run.conversation).into_iter().flat_map(RoomState::members);
        let Some(mut row) = members.find(is_about).cloned() else { return };
        row.edit_attention(|attention| {
            attention.invitation.iter_mut().for_each(|it| it.by.clone_from(&run.sender_name));
        });
        self.put_member(changes, row);
    }

    /// Takes the history that a room no longer shares away from those who have not joined yet.
    pub(crate) fn hide_history_from_invitees(&mut self, changes: &mut Changes, id: ConversationId) {
        let Some(room) = self.room(id) else { return };
        let restricted = room.members().iter().filter_map(|member| {
            let from = member.open_invitation()?.from;
            let visible_from = room.row.shared_from.unwrap_or(from).min(from);
            (visible_from > member.visible_from)
                .then(|| RoomMember { visible_from, ..member.clone() })
        });
        for row in restricted.collect::<Vec<_>>() {
            self.put_member(changes, row);
        }
    }
}
