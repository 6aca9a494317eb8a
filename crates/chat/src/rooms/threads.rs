//! Tracks the followers of threads in rooms. Everyone who writes in a thread follows it, until they
//! unfollow it.
//!
//! The state holds no messages, so each member's row remembers only their recently active threads.
//! For the others, the server that receives a reply lists the thread's writers in its metadata.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, MessageId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, Run};
use crate::push::{PagingWarning, Responder};
use crate::refusal::Refusal;
use crate::rooms::{Attention, MessageKey, RoomState};
use crate::rows::RoomMember;
use crate::state::State;

impl RoomMember {
    /// Whether replies in this thread notify the member.
    pub fn follows(&self, root: MessageId, has_written: bool) -> bool {
        let key = MessageKey::of(root);
        self.attention().follows(key)
            || (has_written && !self.attention().unfollowed.contains(&key))
    }
}

impl Attention {
    fn follows(&self, key: MessageKey) -> bool {
        self.followed.contains(&key) || self.subscribed.contains(&key)
    }

    /// Removes a thread from all lists, and appends it to one of them.
    fn move_thread(&mut self, key: MessageKey, list: fn(&mut Self) -> &mut Vec<MessageKey>) {
        for keys in [&mut self.followed, &mut self.subscribed, &mut self.unfollowed] {
            keys.retain(|other| *other != key);
        }
        limits::push(list(self), key, limits::FOLLOWED_THREADS);
    }

    /// Follows a thread, as the most recently active one.
    fn touch_thread(&mut self, key: MessageKey) {
        if self.subscribed.contains(&key) {
            self.move_thread(key, |it| &mut it.subscribed);
        } else {
            self.move_thread(key, |it| &mut it.followed);
        }
    }
}

impl State {
    pub(crate) fn follow_thread(
        &mut self,
        changes: &mut Changes,
        by: Responder,
        root: MessageId,
        on: bool,
    ) -> Result<(), Refusal> {
        let Responder { user, device, conversation: id } = by;
        self.visibility(user, id)?;
        // A direct conversation notifies of every message.
        let member = self.rooms.get_mut(&id).and_then(|room| room.member_mut(user));
        let member = member.ok_or(Refusal::NotAllowed)?;
        let key = MessageKey::of(root);
        let subscribed = &member.attention().subscribed;
        if on && subscribed.len() >= limits::FOLLOWED_THREADS && !subscribed.contains(&key) {
            changes.warn(device, PagingWarning::OldestThreadUnfollowed);
        }
        member.edit_attention(|attention| match on {
            true => attention.move_thread(key, |it| &mut it.subscribed),
            false => attention.move_thread(key, |it| &mut it.unfollowed),
        });
        changes.room_members.insert((id, user));
        Ok(())
    }

    /// Notifies the followers of a reply's thread, and lets its sender follow the thread.
    pub(crate) fn notify_followers(
        &mut self,
        changes: &mut Changes,
        run: &Run,
        seq: Seq,
        body: &Body,
    ) {
        let Some(root) = body.thread_of_text() else { return };
        if !self.supports(Feature::Threads) {
            return;
        }
        let id = run.conversation;
        let key = MessageKey::of(root);
        let earlier = self.earlier_writers(id, body).into_iter().chain(self.owner(root.device));
        for user in earlier.chain([run.sender]) {
            if let Some(member) = self.local_reader_mut(id, user)
                && (user == run.sender || !member.attention().unfollowed.contains(&key))
            {
                member.edit_attention(|attention| attention.touch_thread(key));
                changes.room_members.insert((id, user));
            }
        }
        let Some(room) = self.rooms.get_mut(&id) else { return };
        for member in room.members_mut() {
            if member.user != run.sender && member.attention().follows(key) {
                member.edit_attention(|attention| attention.touch_thread(key));
                member.add_reply(seq);
                changes.room_members.insert((id, member.user));
                changes.details.insert((id, Some(member.user)));
            }
        }
    }

    /// The users who wrote in a reply's thread before, or may have.
    fn earlier_writers(&self, id: ConversationId, reply: &Body) -> Vec<UserId> {
        if !reply.metadata().has_unknown_writers {
            return reply.metadata().thread_writers.clone();
        }
        self.room(id).into_iter().flat_map(RoomState::members).map(|member| member.user).collect()
    }

    /// Each cluster notifies its own users.
    fn local_reader_mut(&mut self, id: ConversationId, user: UserId) -> Option<&mut RoomMember> {
        let is_local = self.is_local(user);
        self.rooms.get_mut(&id)?.member_mut(user).filter(|member| is_local && member.is_reader())
    }
}
