//! Messages in rooms. A message writes the room's row, its sender's row and those of the members
//! that it mentions, however many members there are.

use crate::changes::Changes;
use crate::command::RoomSetting;
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, DeviceId, Format, Seq, UserId};
use crate::limits;
use crate::links::Link;
use crate::messages::{Body, BodyKind, Metadata, Run};
use crate::refusal::Refusal;
use crate::rooms::changes::{Author, role_for_topic};
use crate::rooms::{RoomState, Switch};
use crate::rows::{RoomMember, RoomRole, SentIndex};
use crate::state::State;
use crate::text::mentions::Mentions;

impl RoomState {
    /// Checks whether a user's role and the room's settings let them write.
    pub fn may_write(&self, user: UserId) -> Result<(), Refusal> {
        let role = self.role(user);
        if role == RoomRole::Banned {
            return Err(Refusal::Banned);
        }
        if !role.is_present() {
            let is_visible = self.is_visible_to(user);
            return Err(if is_visible { Refusal::NotMember } else { Refusal::NoSuchConversation });
        }
        if self.row.is(Switch::Archived) {
            return Err(Refusal::Archived);
        }
        let is_voiced = || self.member(user).is_some_and(|member| member.voiced);
        if self.row.is(Switch::Moderated) && role < RoomRole::Moderator && !is_voiced() {
            return Err(Refusal::NotAllowed);
        }
        Ok(())
    }

    /// Whether a user may pin messages and set the topic.
    pub fn may_pin(&self, user: UserId) -> bool {
        self.row.original.is_none() && self.role(user) >= role_for_topic(&self.row)
    }
}

impl State {
    /// Checks whether a user may write in a room.
    pub(crate) fn may_post(&self, user: UserId, id: ConversationId) -> Result<(), Refusal> {
        let room = self.rooms.get(&id).ok_or(Refusal::NoSuchConversation)?;
        room.may_write(user)?;
        let owner = room.row.original.map(|original| original.link);
        let is_open = |number| self.links.get(&number).is_some_and(Link::is_open);
        if owner.is_none_or(is_open) { Ok(()) } else { Err(Refusal::NotLinked) }
    }

    /// Appends messages or notes to a room.
    pub(crate) fn append_to_room(&mut self, changes: &mut Changes, run: Run) {
        let has_right = self.has_right_to_all(run.conversation, run.sender, run.device);
        self.append_with_right(changes, run, has_right);
    }

    /// The same; `has_right` says whether the sender may mention everybody in a room of any size.
    pub(crate) fn append_with_right(
        &mut self,
        changes: &mut Changes,
        mut run: Run,
        has_right: bool,
    ) {
        let id = run.conversation;
        let sender = run.sender;
        let bytes = self.count_run(changes, &run);
        self.follow_files(changes, &run);
        self.follow_urgent_in_format_7(changes, &run);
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
            member.forget_read_mentions(self.meta.format);
            changes.room_members.insert((id, sender));
        }
        changes.rooms.insert(id);
        changes.index.push(SentIndex::of(&run));
        for (seq, body) in run.messages() {
            self.mention(changes, &run, seq, body, has_right);
            self.retract_missed_mentions(id, body);
            self.notify_followers(changes, &run, seq, body);
            self.follow_reference(changes, id, seq, body);
        }
        for body in run.bodies.iter_mut().filter(|it| it.metadata().has_writers()) {
            body.edit_metadata(Metadata::forget_writers);
        }
        self.export_posted(changes, &run, has_right);
        let deletes_topic = self.deletes_topic(&run);
        changes.runs.entry(id).or_default().push(run);
        if deletes_topic {
            let author = Author { user: Some(sender), change: ChangeId::default() };
            self.put_setting(changes, author, id, &RoomSetting::Topic(String::new()));
        }
    }

    /// Whether a run deletes the note with the room's present topic, which then must go as well.
    fn deletes_topic(&self, run: &Run) -> bool {
        let deletions = run.bodies.iter().filter(|body| body.kind == BodyKind::Deletion);
        deletions.filter_map(|body| body.refers_to).any(|note| {
            self.is_deletable_note(run.conversation, note)
                && self
                    .room(run.conversation)
                    .is_some_and(|room| room.row.topic_seq == Seq(note.number))
        })
    }

    /// Whether a sender may mention everybody in a room of any size. In a copy, only the
    /// room's owner knows that.
    pub(crate) fn has_right_to_all(
        &self,
        id: ConversationId,
        sender: UserId,
        device: DeviceId,
    ) -> bool {
        let Some(room) = self.room(id) else { return false };
        let is_hook = || self.device(device).is_some_and(|device| device.row.hook().is_some());
        let is_drill = || self.is_bot(sender) && self.eraser_of(sender) == Some(device);
        room.role(sender) >= RoomRole::Moderator
            || room.row.is(Switch::MentionAll)
            || (self.supports(Feature::StrictMentions) && is_hook())
            || (self.supports(Feature::Push) && is_drill())
    }

    /// The local users whom a body names, and the author of the message that it answers.
    pub(crate) fn named_in(&self, mentions: &Mentions, sender: UserId, body: &Body) -> Vec<UserId> {
        let is_reply = self.supports(Feature::StrictMentions) && body.kind == BodyKind::Text;
        let answered = match (is_reply, self.supports(Feature::Threads)) {
            (true, true) => body.quoted(),
            // Before format 8, every reply quotes.
            (true, false) => body.refers_to,
            (false, _) => None,
        };
        let author = answered.and_then(|message| self.owner(message.device));
        let author = author.filter(|author| self.is_local(*author));
        let mut users = self.users_in(mentions, sender);
        users.extend(author.filter(|author| *author != sender));
        users
    }

    /// The local users whom these mentions name, directly or by their team.
    fn users_in(&self, mentions: &Mentions, sender: UserId) -> Vec<UserId> {
        let names = mentions.names_in(&self.meta.name, self.is_local(sender));
        let named = names.filter_map(|name| self.names.get(name).copied());
        let members = self.teams_in(mentions, sender).flat_map(|team| &team.members).copied();
        named.chain(members).filter(|user| *user != sender).collect()
    }

    /// Records who a message mentions.
    fn mention(
        &mut self,
        changes: &mut Changes,
        run: &Run,
        seq: Seq,
        body: &Body,
        has_right: bool,
    ) {
        let id = run.conversation;
        let is_current = self.supports(Feature::StrictMentions);
        let kept = if is_current { limits::KEPT_MENTIONS } else { limits::ROOM_MENTIONS };
        let mentions = Mentions::in_body(body, self.meta.format);
        let is_local = self.is_local(run.sender);
        let named = self.named_in(&mentions, run.sender, body);
        let by_name = self.users_in(&mentions, run.sender);
        self.warn_of_absent_members(changes, run, body, &mentions);
        let keeps_unread = self.supports(Feature::SeenMentions);
        let at_ms = self.meta.last_at_ms;
        let Some(room) = self.rooms.get_mut(&id) else { return };
        room.row.missed_mentions.retain(|missed| missed.is_recent(at_ms));
        if mentions.all && (has_right || room.shares_markers()) {
            limits::push(&mut room.row.all_mentions, seq, kept);
            changes.details.insert((id, None));
        } else if mentions.all && is_local {
            changes.events.push(Event::AllIgnored { device: run.device });
        }
        for user in named {
            let Some(member) = room.member_mut(user).filter(|member| member.is_reader()) else {
                if keeps_unread {
                    room.add_missed_mention(user, run, seq, at_ms);
                }
                continue;
            };
            if member.mentions.last() != Some(&seq) {
                if !keeps_unread {
                    let mut mentions = std::mem::take(&mut member.mentions).into_vec();
                    limits::push(&mut mentions, seq, kept);
                    member.mentions = mentions.into();
                } else if by_name.contains(&user) {
                    member.add_mention(seq);
                } else {
                    member.add_reply(seq);
                }
                changes.room_members.insert((id, user));
                changes.details.insert((id, Some(user)));
            }
        }
    }

    /// Follows a new message that deletes, pins or unpins another one.
    fn follow_reference(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        seq: Seq,
        body: &Body,
    ) {
        if body.refers_to.is_none() || !self.supports(Feature::StrictChanges) {
            return;
        }
        if body.kind == BodyKind::Deletion {
            self.add_deletion(id, seq);
        }
        if self.rooms.get_mut(&id).is_some_and(|room| room.follow_pins(seq, body)) {
            changes.details.insert((id, None));
        }
    }
}

impl RoomMember {
    /// Drops what the read marker has made unnecessary. Earlier formats keep only unread mentions.
    pub(crate) fn forget_read_mentions(&mut self, format: Format) {
        if !format.supports(Feature::StrictMentions) {
            self.mentions = self.mentions.iter().copied().filter(|seq| *seq > self.read).collect();
        }
        if !self.attention().seen.is_empty() {
            let read = self.read;
            self.edit_attention(|attention| attention.seen.retain(|seq| *seq > read));
        }
    }
}
