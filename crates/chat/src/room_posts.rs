//! Messages in rooms. A message writes the room's row, its sender's row and those of the members
//! that it mentions, however many members there are.

use super::changes::Changes;
use super::command::RoomSetting;
use super::ids::{ChangeId, ConversationId, Seq, UserId};
use super::link::Link;
use super::mentions::Mentions;
use super::message::{KIND_DELETION, Run};
use super::refusal::Refusal;
use super::room_changes::Author;
use super::state::State;
use super::write::{RoomRole, SentIndex};
use crate::limits;

impl State {
    /// Checks whether a user may write in a room.
    pub(super) fn may_post(&self, user: UserId, id: ConversationId) -> Result<(), Refusal> {
        let room = self.rooms.get(&id).ok_or(Refusal::NoSuchConversation)?;
        let role = room.role(user);
        if role == RoomRole::Banned {
            return Err(Refusal::Banned);
        }
        if !role.is_present() {
            let is_visible = room.is_visible_to(user);
            return Err(if is_visible { Refusal::NotMember } else { Refusal::NoSuchConversation });
        }
        if room.row.archived {
            return Err(Refusal::Archived);
        }
        let is_voiced = || room.member(user).is_some_and(|member| member.voiced);
        if room.row.moderated && role < RoomRole::Moderator && !is_voiced() {
            return Err(Refusal::NotAllowed);
        }
        let owner = room.row.original.map(|original| original.link);
        let is_open = |number| self.links.get(&number).is_some_and(Link::is_open);
        if owner.is_none_or(is_open) { Ok(()) } else { Err(Refusal::NotLinked) }
    }

    /// Appends messages or notes to a room.
    pub(super) fn append_to_room(&mut self, changes: &mut Changes, run: Run) {
        let id = run.conversation;
        let sender = run.sender;
        let bytes = self.count_run(changes, &run);
        let now_ms = self.meta.last_at_ms;
        let Some(room) = self.rooms.get_mut(&id) else { return };
        room.row.space.bytes = room.row.space.bytes.saturating_add(bytes);
        // As in direct conversations, senders have read their own messages, unless they have not
        // read what came before.
        let has_read = room.member(sender).is_some_and(|member| room.unread(member) == 0);
        for body in &run.bodies {
            let is_quiet = self.meta.is_note(&run, body) || self.meta.is_change(body);
            room.count(is_quiet);
            if !is_quiet {
                room.row.last_at_ms = now_ms;
            }
        }
        let last_seq = room.row.last_seq;
        let notes = room.row.notes;
        if has_read && let Some(member) = room.member_mut(sender) {
            member.read = last_seq;
            member.notes_read = notes;
            member.delivered = member.delivered.max(last_seq);
            member.mentions = Box::default();
            changes.room_members.insert((id, sender));
        }
        changes.rooms.insert(id);
        changes.index.push(SentIndex::of(&run));
        for (seq, body) in run.messages() {
            let mentions = Mentions::in_body(body, self.meta.format);
            self.mention(changes, id, sender, seq, &mentions);
        }
        self.export_posted(changes, &run);
        let deletes_topic = self.deletes_topic(&run);
        changes.runs.entry(id).or_default().push(run);
        if deletes_topic {
            let author = Author { user: Some(sender), change: ChangeId::default() };
            self.put_setting(changes, author, id, &RoomSetting::Topic(String::new()));
        }
    }

    /// Whether a run deletes the note with the room's present topic, which then must go as well.
    fn deletes_topic(&self, run: &Run) -> bool {
        let deletions = run.bodies.iter().filter(|body| body.kind == KIND_DELETION);
        deletions.filter_map(|body| body.refers_to).any(|note| {
            self.is_deletable_note(run.conversation, note)
                && self
                    .room(run.conversation)
                    .is_some_and(|room| room.row.topic_seq == Seq(note.number))
        })
    }

    fn mention(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        sender: UserId,
        seq: Seq,
        mentions: &Mentions,
    ) {
        let is_local = self.is_local(sender);
        let Some(room) = self.rooms.get_mut(&id) else { return };
        let may_mention_all = room.shares_markers() || room.role(sender) >= RoomRole::Moderator;
        if mentions.all && may_mention_all {
            remember(&mut room.row.all_mentions, seq, limits::ROOM_MENTIONS);
        }
        for name in mentions.names_in(&self.meta.name, is_local) {
            let Some(&user) = self.names.get(name) else { continue };
            if user == sender {
                continue;
            }
            let member = room.member_mut(user).filter(|member| member.role.is_present());
            if let Some(member) = member {
                let mut mentions = std::mem::take(&mut member.mentions).into_vec();
                remember(&mut mentions, seq, limits::ROOM_MENTIONS);
                member.mentions = mentions.into();
                changes.room_members.insert((id, user));
            }
        }
    }
}

/// Appends a seq, and forgets the oldest ones beyond `most`.
fn remember(seqs: &mut Vec<Seq>, seq: Seq, most: usize) {
    seqs.push(seq);
    let extra = seqs.len().saturating_sub(most);
    seqs.drain(..extra);
}
