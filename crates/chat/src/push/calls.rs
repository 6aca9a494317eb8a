//! Decides whom an urgent message calls, and opens its record.

use crate::changes::Changes;
use crate::command::HookPost;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, MessageId, ONLY_GROUP, UserId};
use crate::indexes::Step;
use crate::limits;
use crate::messages::sends::fits;
use crate::messages::{Body, BodyKind};
use crate::push::alert::Alert;
use crate::push::urgent::{HookCalls, Paging, Recipient, Unpaged, Urgency, Urgent};
use crate::refusal::Refusal;
use crate::state::State;
use crate::text::mentions::Mentions;
use std::collections::BTreeSet;

impl Body {
    pub(crate) fn is_marked_urgent(&self) -> bool {
        self.kind == BodyKind::Text && Urgency::of(self.data()) == Some(Urgency::Urgent)
    }
}

impl State {
    /// Decides whether a message with the urgent marker is urgent, ordinary or rejected.
    pub(crate) fn paging_of(
        &self,
        sender: UserId,
        device: DeviceId,
        id: ConversationId,
        body: &Body,
    ) -> Result<Paging, Refusal> {
        let may_fall_back = !body.must_page && self.supports(Feature::UrgentFallback);
        if self.is_copy(id) || self.remote_member(id).is_some() {
            let ordinary = Paging::Ordinary(Unpaged::OtherCluster);
            return may_fall_back.then_some(ordinary).ok_or(Refusal::UrgentLinked);
        }
        let page = |users: &[UserId]| {
            if may_fall_back && self.pageable(sender, id, users).next().is_none() {
                return Ok(Paging::Ordinary(Unpaged::NoRecipient));
            }
            self.call(sender, id, users).map(Paging::Urgent)
        };
        let Some(room) = self.room(id) else {
            let members = self.conversation(id).map(|direct| direct.row.members.as_slice());
            return page(members.unwrap_or_default());
        };
        let mentions = Mentions::in_body(body, self.meta.format);
        if mentions.all && (self.has_right_to_all(id, sender, device) || room.shares_markers()) {
            return page(room.present());
        }
        page(&self.named_in(&mentions, sender, body))
    }

    /// Those of `users` whom the sender can page in this conversation.
    fn pageable(
        &self,
        sender: UserId,
        id: ConversationId,
        users: &[UserId],
    ) -> impl Iterator<Item = UserId> {
        users.iter().copied().filter(move |user| *user != sender && self.can_be_called(*user, id))
    }

    /// Whether the user is an active person of this cluster, and in the conversation.
    pub fn can_be_called(&self, user: UserId, conversation: ConversationId) -> bool {
        self.active_user(user).is_ok_and(|user| !user.account.bot)
            && self.visibility(user, conversation).is_ok()
    }

    /// The users whom a hook or a drill names.
    pub(crate) fn named_by<'a>(&'a self, calls: &'a HookCalls, id: ConversationId) -> &'a [UserId] {
        match self.room(id) {
            Some(room) if calls.all => room.present().as_slice(),
            _ => &calls.people,
        }
    }

    /// The record for those of these users who can be called, if the sender may open another.
    pub(crate) fn call(
        &self,
        sender: UserId,
        conversation: ConversationId,
        users: &[UserId],
    ) -> Result<Urgent, Refusal> {
        let people = self.pageable(sender, conversation, users);
        let people: BTreeSet<_> = people.take(limits::URGENT_RECIPIENTS + 1).collect();
        if !(1..=limits::URGENT_RECIPIENTS).contains(&people.len()) {
            return Err(Refusal::UrgentRecipients);
        }
        if self.recent_urgent(sender).count() >= limits::DAILY_URGENT
            || self.recent_urgent(sender).filter(|it| it.is_open()).count() >= limits::OPEN_URGENT
            || self.open_urgent_in(conversation).count() >= limits::ROOM_URGENT
        {
            return Err(Refusal::TooManyUrgent);
        }
        let recipient = |user| Recipient { user, round: 1, ..Recipient::default() };
        Ok(Urgent {
            conversation,
            seq: self.last_seq(conversation).unwrap_or_default().next(),
            at_ms: self.meta.last_at_ms,
            round: 1,
            rounds: limits::URGENT_ROUNDS,
            round_ms: self.meta.last_at_ms,
            recipients: people.into_iter().map(recipient).collect(),
            ..Urgent::default()
        })
    }

    /// Opens a record from [`Self::call`]. Since then, only this device has posted there.
    pub(crate) fn open_call(&mut self, changes: &mut Changes, device: DeviceId, call: Urgent) {
        let id = call.conversation;
        let posted = self.last_seq(id).unwrap_or_default().next().since(call.seq);
        if posted == 0 {
            return;
        }
        let Some(sender) = self.owner(device) else { return };
        let Some(sent) = self.sent(device, ONLY_GROUP) else { return };
        let number = sent.last_number.saturating_sub(posted - 1);
        let message = MessageId { origin: self.meta.cluster, device, group: ONLY_GROUP, number };
        let Some(user) = self.users.get_mut(&sender) else { return };
        self.push_index.follow(user, Step::Remove);
        if user.urgent.len() >= limits::DAILY_URGENT
            && let Some(oldest) = user.urgent.iter().position(|urgent| !urgent.is_open())
        {
            user.urgent.remove(oldest);
        }
        user.urgent.push(Urgent { message, ..call });
        self.push_index.follow(user, Step::Add);
        changes.users.insert(sender);
        changes.details.insert((id, None));
    }

    /// Posts for a hook, and calls its people or ends that call.
    pub(crate) fn post_alert(
        &mut self,
        changes: &mut Changes,
        room: ConversationId,
        post: &HookPost,
    ) {
        let Some(row) = self.device(post.device).map(|device| &device.row) else { return };
        let bot = row.user;
        let calls = row.token.as_ref().map(|token| token.calls.clone()).unwrap_or_default();
        let open = |cause| {
            let is_same = |it: &&Urgent| it.message.device == post.device && it.cause == cause;
            self.open_urgent_in(room).find(is_same).map(|urgent| urgent.seq)
        };
        let mut bodies = post.bodies.clone();
        let mut call = None;
        let alert = if self.supports(Feature::Push) { post.alert } else { None };
        match alert {
            Some(Alert::Firing(cause)) => {
                if calls.urgent && open(cause).is_none() {
                    let people = self.named_by(&calls, room);
                    // An alert is never refused: beyond the limits, it only mentions.
                    call = self.call(bot, room, people).ok().map(|call| Urgent { cause, ..call });
                }
                let line = self.mention_line(&calls);
                let line = if call.is_some() { Urgency::Urgent.mark(&line) } else { line };
                put_first(&mut bodies, &line);
            }
            Some(Alert::Resolved(cause)) => {
                if let Some(seq) = open(cause) {
                    self.end_urgent(changes, room, seq);
                }
            }
            None => {}
        }
        self.post_as(changes, post.device, room, &bodies);
        if let Some(call) = call {
            self.open_call(changes, post.device, call);
        }
    }

    pub(crate) fn mention_line(&self, calls: &HookCalls) -> String {
        if calls.all {
            return "@all".to_owned();
        }
        let people = calls.people.iter().filter_map(|user| self.active_user(*user).ok());
        people.map(|user| format!("@{}", user.name)).collect::<Vec<_>>().join(" ")
    }
}

/// Puts a line before the text, where no code block that the sender has left open can hide it.
fn put_first(bodies: &mut Vec<Body>, line: &str) {
    if line.is_empty() {
        return;
    }
    let Some(first) = bodies.first_mut() else { return };
    let joined = first.with_data([line.as_bytes(), b"\n", first.data()].concat());
    if first.kind == BodyKind::Text && fits(&joined) {
        *first = joined;
    } else {
        bodies.insert(0, Body::text(line));
    }
}
