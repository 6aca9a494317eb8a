//! Who follows a thread in a room. Everyone who writes in a thread follows it, until they unfollow
//! it.
//!
//! The state holds no messages, so each member's row remembers only their recently active threads.
//! For the others, the server that receives a reply lists the thread's writers in its metadata.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, MessageId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, Run};
use crate::refusal::Refusal;
use crate::rooms::ThreadKey;
use crate::rows::RoomMember;
use crate::state::State;

impl RoomMember {
    /// Whether replies in this thread notify the member.
    pub fn follows(&self, root: MessageId, has_written: bool) -> bool {
        let key = ThreadKey::of(root);
        let attention = self.attention();
        attention.followed.contains(&key) || (has_written && !attention.unfollowed.contains(&key))
    }

    pub(super) fn add_reply(&mut self, seq: Seq) {
        if self.attention().replies.last() != Some(&seq) {
            self.edit_attention(|it| limits::push(&mut it.replies, seq, limits::KEPT_MENTIONS));
        }
    }

    fn set_following(&mut self, key: ThreadKey, on: bool) {
        self.edit_attention(|attention| {
            attention.followed.retain(|other| *other != key);
            attention.unfollowed.retain(|other| *other != key);
            let list = if on { &mut attention.followed } else { &mut attention.unfollowed };
            limits::push(list, key, limits::FOLLOWED_THREADS);
        });
    }
}

impl State {
    pub(crate) fn follow_thread(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        root: MessageId,
        on: bool,
    ) -> Result<(), Refusal> {
        self.visibility(user, id)?;
        // A direct conversation notifies of every message.
        let member = self.rooms.get_mut(&id).and_then(|room| room.member_mut(user));
        member.ok_or(Refusal::NotAllowed)?.set_following(ThreadKey::of(root), on);
        changes.room_members.insert((id, user));
        Ok(())
    }

    /// Lets earlier writers in a thread follow it, unless they have unfollowed it.
    pub(crate) fn add_thread_writers(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        root: MessageId,
        writers: &[UserId],
    ) {
        let key = ThreadKey::of(root);
        for &user in writers {
            if let Some(member) = self.local_reader_mut(id, user)
                && !member.attention().followed.contains(&key)
                && !member.attention().unfollowed.contains(&key)
            {
                member.set_following(key, true);
                changes.room_members.insert((id, user));
            }
        }
    }

    /// Notifies the followers of a reply's thread, and lets its sender follow the thread.
    pub(crate) fn notify_followers(
        &mut self,
        changes: &mut Changes,
        run: &Run,
        seq: Seq,
        body: &Body,
    ) {
        let Some(root) = body.thread_of_text().filter(|_| self.supports(Feature::Threads)) else {
            return;
        };
        let id = run.conversation;
        let key = ThreadKey::of(root);
        self.add_thread_writers(changes, id, root, self.owner(root.device).as_slice());
        if let Some(sender) = self.local_reader_mut(id, run.sender) {
            sender.set_following(key, true);
            changes.room_members.insert((id, run.sender));
        }
        let Some(room) = self.rooms.get_mut(&id) else { return };
        for member in room.members_mut() {
            if member.user != run.sender && member.attention().followed.contains(&key) {
                member.set_following(key, true);
                member.add_reply(seq);
                changes.room_members.insert((id, member.user));
                changes.details.insert((id, Some(member.user)));
            }
        }
    }

    /// Each cluster notifies its own users.
    fn local_reader_mut(&mut self, id: ConversationId, user: UserId) -> Option<&mut RoomMember> {
        let is_local = self.is_local(user);
        self.rooms.get_mut(&id)?.member_mut(user).filter(|member| is_local && member.is_reader())
    }
}
