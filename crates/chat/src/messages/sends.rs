//! Exactly-once sending. A device numbers its messages without gaps. Apply removes duplicates,
//! because only the log's order decides which of two copies came first. The state per device is
//! bounded.

use crate::changes::Changes;
use crate::command::{Send, Target};
use crate::event::{Event, Outcome};
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, ONLY_GROUP, SYSTEM_GROUP, Seq, UserId};
use crate::limits;
use crate::links::Link;
use crate::messages::addressees::Post;
use crate::messages::edits::Sender;
use crate::messages::{Body, BodyKind, Run};
use crate::push::{Paging, Unpaged};
use crate::refusal::Refusal;
use crate::rows::{Conversation, MarkerPair, Sent, SentIndex};
use crate::state::State;
use std::borrow::Cow;

/// Consecutive messages of a `Send` that have passed the checks.
#[derive(Clone, Copy)]
pub(crate) struct Batch<'a> {
    pub conversation: ConversationId,
    pub at_ms: u64,
    pub sender: UserId,
    pub first_number: u64,
    pub bodies: &'a [Body],
}

impl State {
    pub(crate) fn send(&mut self, changes: &mut Changes, at_ms: u64, send: &Send) {
        let device = send.device;
        let group = send.group;
        let Some(device_state) = self.devices.get_mut(&device) else {
            return refuse_unrecorded(changes, send, Refusal::UnknownDevice);
        };
        if device_state.row.revoked || (send.epoch != 0 && send.epoch != device_state.row.epoch) {
            // Stale epoch: ignore it. The device's current session resends.
            return;
        }
        // Accepting other groups would let a device grow its state without bound.
        if group != ONLY_GROUP {
            return refuse_unrecorded(changes, send, Refusal::Protocol);
        }
        let sender = device_state.row.user;
        let fresh = Sent { device, group, ..Sent::default() };
        let sent = device_state.sent.entry(group).or_insert(fresh);
        sent.refusals.retain(|(number, _)| *number > send.confirmed);
        changes.sent.insert((device, group));
        let next = sent.last_number.saturating_add(1);
        let count = send.bodies.len() as u64;
        if send.first_number > next || send.first_number == 0 {
            changes.events.push(Event::Expected { device, group, next });
            return;
        }
        let repeated = (next - send.first_number).min(count);
        if repeated > 0 {
            let first_number = send.first_number;
            changes.events.push(Event::Repeated { device, group, first_number, count: repeated });
        }
        let new = send.bodies.get(usize::try_from(repeated).unwrap_or(usize::MAX)..);
        if let Some(bodies @ [_, ..]) = new {
            let bodies = self.attach_files(changes, device, next, bodies);
            // An urgent message is posted alone, since its limits depend on all before it.
            let has_urgent = self.supports(Feature::Push);
            let is_plain = |body: &Body| !(has_urgent && self.asks_to_page(body));
            let parts: Vec<_> = bodies.chunk_by(|a, b| is_plain(a) && is_plain(b)).collect();
            let mut number = next;
            for part in parts {
                if !self.post(changes, at_ms, send, sender, number, part) {
                    return;
                }
                number += part.len() as u64;
            }
        }
    }

    /// Posts new bodies, numbered from `number`, in runs with the same outcome. Returns whether all
    /// have an outcome.
    fn post(
        &mut self,
        changes: &mut Changes,
        at_ms: u64,
        send: &Send,
        sender: UserId,
        mut number: u64,
        bodies: &[Body],
    ) -> bool {
        let resolved = self.target_conversation(changes, sender, send.to);
        let mut quota = self.quota_left(sender);
        let mut paging = None;
        let check = |(number, body): (u64, &Body)| {
            let from = Sender { user: sender, device: send.device, number };
            let conversation = self.check_body(resolved, send.to, from, body)?;
            quota.take(body)?;
            if self.asks_to_page(body) && self.supports(Feature::Push) {
                paging = Some(self.paging_of(changes, sender, send.device, conversation, body)?);
            } else if self.asks_to_page(body) && !body.must_page {
                // A client that sets `must_page` checks the servers' version itself.
                paging = Some(Paging::Ordinary(Unpaged::OldServers));
            }
            Ok(conversation)
        };
        let results: Vec<_> = (number..).zip(bodies).map(check).collect();
        let mut bodies = Cow::Borrowed(bodies);
        // The warning precedes the outcome, since a script exits as soon as it has the outcome.
        if let Some(Paging::Ordinary(why)) = paging {
            changes.events.push(Event::UrgentIgnored { device: send.device, why });
            for body in bodies.to_mut() {
                body.edit_metadata(|metadata| metadata.urgency = None);
            }
        }
        let mut rest = &*bodies;
        for same in results.chunk_by(|a, b| a == b) {
            let (bodies, later) = rest.split_at(same.len());
            rest = later;
            let count = bodies.len() as u64;
            let has_withdrawn = self.withdraw_files(changes, sender, send.to, bodies);
            let done = match same[0] {
                Ok(conversation) => {
                    let batch = Batch { conversation, at_ms, sender, first_number: number, bodies };
                    self.post_batch(changes, send, batch)
                }
                Err(Refusal::NoSuchConversation) if has_withdrawn => {
                    self.refuse(changes, send, number, count, Refusal::NotShared)
                }
                Err(refusal) => self.refuse(changes, send, number, count, refusal),
            };
            number += done;
            if done < count {
                return false;
            }
        }
        if let Some(Paging::Urgent(call)) = paging {
            self.start_paging(changes, send.device, *call);
        }
        true
    }

    /// Posts bodies under the next send numbers of a device that has no session to assign them. The
    /// caller has checked the permissions.
    pub(crate) fn post_as(
        &mut self,
        changes: &mut Changes,
        device: DeviceId,
        id: ConversationId,
        bodies: &[Body],
    ) {
        self.skip_lost_numbers(changes, device);
        if bodies.is_empty() {
            return;
        }
        let Some(device_state) = self.devices.get_mut(&device) else { return };
        let group = ONLY_GROUP;
        let to = Target::Conversation(id);
        let sent =
            device_state.sent.entry(group).or_insert(Sent { device, group, ..Sent::default() });
        let first_number = sent.last_number.saturating_add(1);
        changes.sent.insert((device, group));
        let sender = device_state.row.user;
        let bodies = &self.attach_files(changes, device, first_number, bodies);
        let at_ms = self.meta.last_at_ms;
        let batch = Batch { conversation: id, at_ms, sender, first_number, bodies };
        let send = Send { device, epoch: 0, group, first_number, confirmed: 0, to, bodies: vec![] };
        self.post_batch(changes, &send, batch);
    }

    /// Commits messages, or forwards them to their room's owner. Returns how many have an outcome.
    fn post_batch(&mut self, changes: &mut Changes, send: &Send, batch: Batch<'_>) -> u64 {
        let bodies = &*self.settle_metadata(changes, send.device, batch);
        let batch = Batch { bodies, ..batch };
        if self.is_copy(batch.conversation) {
            return self.forward(changes, send, batch);
        }
        self.commit(changes, send, batch);
        batch.bodies.len() as u64
    }

    /// Acts on the metadata that the sender's server has added, and returns the bodies to store.
    fn settle_metadata<'a>(
        &self,
        changes: &mut Changes,
        device: DeviceId,
        batch: Batch<'a>,
    ) -> Cow<'a, [Body]> {
        let Batch { conversation, sender, at_ms, .. } = batch;
        if !self.supports(Feature::Threads) || !batch.bodies.iter().any(Body::has_metadata) {
            return Cow::Borrowed(batch.bodies);
        }
        let mut bodies = batch.bodies.to_vec();
        let is_room = self.rooms.contains_key(&conversation);
        let is_delayed = |written_ms: &u64| at_ms.saturating_sub(*written_ms) >= limits::DELAYED_MS;
        for body in bodies.iter_mut().filter(|body| body.has_metadata()) {
            body.edit_metadata(|metadata| {
                if !is_room {
                    metadata.forget_writers();
                }
                metadata.waited_ms = None;
                metadata.written_at_ms = metadata.written_at_ms.filter(is_delayed);
            });
        }
        self.settle_mentions(changes, Post { conversation, sender, device }, &mut bodies);
        Cow::Owned(bodies)
    }

    /// Checks a body and returns its conversation. `resolved` is the result of resolving `to`,
    /// which is the same for all bodies of the command.
    pub(crate) fn check_body(
        &self,
        resolved: Result<ConversationId, Refusal>,
        to: Target,
        from: Sender,
        body: &Body,
    ) -> Result<ConversationId, Refusal> {
        let is_deletion = body.kind == BodyKind::Deletion && self.meta.is_change(body);
        let id = match (resolved, to) {
            (Err(refusal), Target::Conversation(id))
                if is_deletion && self.may_still_delete(refusal) =>
            {
                id
            }
            (resolved, _) => resolved?,
        };
        if !fits(body) {
            return Err(Refusal::BodySize);
        }
        if self.meta.is_upload(body) {
            // The bodies of complete uploads have become texts.
            return Err(Refusal::UploadGone);
        }
        if body.kind == BodyKind::Note && self.rooms.contains_key(&id) {
            // Only apply writes notes.
            return Err(Refusal::Protocol);
        }
        self.may_change(id, from, body).map(|()| id)
    }

    fn commit(&mut self, changes: &mut Changes, send: &Send, batch: Batch<'_>) {
        let Batch { conversation, at_ms, sender, first_number, bodies } = batch;
        let device = send.device;
        let group = send.group;
        let count = bodies.len() as u64;
        let in_room = self.rooms.get(&conversation).map(|room| room.row.last_seq);
        let direct = || self.conversations.get(&conversation).map(|direct| direct.row.last_seq);
        let Some(last_seq) = in_room.or_else(direct) else { return };
        let first_seq = last_seq.next();
        let mut run = Run {
            conversation,
            first_seq,
            at_ms,
            sender,
            sender_name: in_room.map_or_else(String::new, |_| self.name_of(sender)),
            origin: self.meta.cluster,
            device,
            group,
            first_number,
            bodies: bodies.to_vec(),
        };
        self.follow_responses(changes, &mut run);
        let last_number = first_number + count - 1;
        if in_room.is_some() {
            self.append_to_room(changes, run);
        } else {
            self.append(changes, run);
        }
        self.advance_sent(send, last_number, &[]);
        let outcome = Outcome::committed(conversation, first_seq, at_ms);
        changes.events.push(Event::Outcome { device, group, first_number, count, outcome });
    }

    /// Appends a message that apply has written to a direct conversation, in the name of a member.
    pub(crate) fn add_notice(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        sender: UserId,
        body: Body,
    ) {
        let Some(first_seq) = self.last_seq(id).map(Seq::next) else { return };
        let run = Run {
            conversation: id,
            first_seq,
            at_ms: self.meta.last_at_ms,
            sender,
            sender_name: String::new(),
            origin: self.meta.cluster,
            device: self.note_device(id),
            group: SYSTEM_GROUP,
            first_number: first_seq.0,
            bodies: vec![body],
        };
        self.append(changes, run);
    }

    /// Appends messages to their direct conversation.
    pub(crate) fn append(&mut self, changes: &mut Changes, run: Run) {
        let bytes = self.count_run(changes, &run);
        self.follow_files(changes, &run);
        self.follow_urgent_in_format_7(changes, &run);
        let has_new_message = !run.bodies.iter().all(|body| self.meta.is_change(body));
        let Some(direct) = self.conversations.get_mut(&run.conversation) else { return };
        let last_seq = run.last_seq();
        direct.row.last_seq = last_seq;
        direct.row.space.bytes = direct.row.space.bytes.saturating_add(bytes);
        if self.meta.format.supports(Feature::LastMessageTime) && has_new_message {
            direct.row.last_at_ms = self.meta.last_at_ms;
        }
        changes.conversations.insert(run.conversation);
        changes.index.push(SentIndex::of(&run));
        // Senders have read their own messages, unless they have not read what came before. This
        // keeps their own messages from counting as unread.
        let before = direct.marks.get(&run.sender).copied().unwrap_or_default();
        if before.read.next() >= run.first_seq {
            let after = MarkerPair { delivered: before.delivered.max(last_seq), read: last_seq };
            direct.marks.insert(run.sender, after);
            changes.marks.insert((run.conversation, run.sender));
            self.export_marks(changes, run.conversation, run.sender, before);
        }
        self.export_run(changes, &run);
        changes.runs.entry(run.conversation).or_default().push(run);
    }

    /// Refuses up to `count` messages, as many as can be remembered, and returns how many. The
    /// device resends the rest.
    pub(crate) fn refuse(
        &mut self,
        changes: &mut Changes,
        send: &Send,
        first_number: u64,
        count: u64,
        refusal: Refusal,
    ) -> u64 {
        let device = send.device;
        let group = send.group;
        let remembered = self.sent(device, group).map_or(0, |sent| sent.refusals.len());
        let taken = count.min(limits::REFUSALS.saturating_sub(remembered) as u64);
        let refusals: Vec<_> =
            (first_number..).take(taken as usize).map(|n| (n, refusal)).collect();
        if let Some((last_number, _)) = refusals.last() {
            self.advance_sent(send, *last_number, &refusals);
            let outcome = Outcome::Refused(refusal);
            changes.events.push(Event::Outcome {
                device,
                group,
                first_number,
                count: taken,
                outcome,
            });
        }
        if taken < count {
            let next = first_number + taken;
            changes.events.push(Event::Expected { device, group, next });
        }
        taken
    }

    pub(crate) fn advance_sent(
        &mut self,
        send: &Send,
        last_number: u64,
        refusals: &[(u64, Refusal)],
    ) {
        let sent = self.devices.get_mut(&send.device).and_then(|d| d.sent.get_mut(&send.group));
        if let Some(sent) = sent {
            sent.last_number = last_number;
            sent.refusals.extend_from_slice(refusals);
        }
    }

    /// The conversation to post in. The first message creates a direct conversation.
    fn target_conversation(
        &mut self,
        changes: &mut Changes,
        sender: UserId,
        to: Target,
    ) -> Result<ConversationId, Refusal> {
        self.may_send(sender, to)?;
        Ok(match to {
            Target::Conversation(id) => id,
            Target::User(other) => match self.direct(sender, other) {
                Some(id) => id,
                None => self.open_direct(changes, sender, other),
            },
        })
    }

    /// Checks whether a user may write to a target.
    pub(crate) fn may_send(&self, sender: UserId, to: Target) -> Result<(), Refusal> {
        let remote = match to {
            Target::Conversation(id) if self.rooms.contains_key(&id) => {
                return self.may_post(sender, id);
            }
            Target::Conversation(id) => {
                let direct = self.conversations.get(&id).ok_or(Refusal::NoSuchConversation)?;
                if direct.row.members.binary_search(&sender).is_err() {
                    return Err(Refusal::NotMember);
                }
                if !direct.row.members.iter().all(|member| self.exists(*member)) {
                    return Err(Refusal::NoSuchUser);
                }
                self.remote_member(id)
            }
            Target::User(other) if !self.exists(other) => return Err(Refusal::NoSuchUser),
            Target::User(other) => (!self.is_local(other)).then_some(other),
        };
        let is_open = remote.is_none_or(|remote| self.link_of(remote).is_some_and(Link::is_open));
        if is_open { Ok(()) } else { Err(Refusal::NotLinked) }
    }

    pub(crate) fn open_direct(
        &mut self,
        changes: &mut Changes,
        sender: UserId,
        other: UserId,
    ) -> ConversationId {
        self.meta.last_conversation = self.meta.last_conversation.saturating_add(1);
        let id = ConversationId::new(ONLY_GROUP, self.meta.last_conversation);
        let mut members = vec![sender.min(other), sender.max(other)];
        members.dedup();
        let row = Conversation { id, members, ..Conversation::default() };
        self.add_conversation(row);
        changes.conversations.insert(id);
        changes.events.push(Event::Opened { conversation: id });
        id
    }
}

/// Refuses messages without recording the refusal, so their send numbers stay unused.
fn refuse_unrecorded(changes: &mut Changes, send: &Send, refusal: Refusal) {
    changes.events.push(Event::Outcome {
        device: send.device,
        group: send.group,
        first_number: send.first_number,
        count: send.bodies.len() as u64,
        outcome: Outcome::Refused(refusal),
    });
}

/// True if the body has a valid size.
pub(crate) fn fits(body: &Body) -> bool {
    (1..=limits::BODY_BYTES).contains(&body.data().len())
}
