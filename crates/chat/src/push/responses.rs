//! Acknowledgements, and the other messages that act on an urgent message.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, Seq, UserId};
use crate::limits;
use crate::messages::{Acknowledgement, Body, BodyKind, Markers, Response, Run};
use crate::name::UserName;
use crate::push::unreached::PagingWarning;
use crate::push::urgent::{Urgent, set_once};
use crate::refusal::Refusal;
use crate::state::State;

/// The author of a response, and where they wrote it.
#[derive(Clone, Copy)]
pub(crate) struct Responder {
    pub user: UserId,
    pub device: DeviceId,
    pub conversation: ConversationId,
}

const fn is_same_alert(one: &Urgent, other: &Urgent) -> bool {
    one.cause != 0 && one.cause == other.cause
}

fn has_arrived(urgent: &Urgent, user: UserId, markers: Markers) -> bool {
    urgent.seq <= markers.delivered || urgent.recipient(user).is_some_and(|it| it.accepted_ms > 0)
}

impl State {
    /// Acknowledges one message, but not those that were merged into it.
    pub(crate) fn acknowledge(
        &mut self,
        changes: &mut Changes,
        by: Responder,
        seq: Seq,
    ) -> Result<(), Refusal> {
        if self.urgent(by.conversation, seq).is_some_and(|it| self.is_paging(it, by.user))
            && let count @ 1.. = self.separate(changes, by.conversation, seq)
        {
            changes.warn(by.device, PagingWarning::AlsoAcknowledged(count));
        }
        self.acknowledge_with_merged(changes, by, seq)
    }

    fn acknowledge_with_merged(
        &mut self,
        changes: &mut Changes,
        by: Responder,
        seq: Seq,
    ) -> Result<(), Refusal> {
        let Responder { user, device, conversation: id } = by;
        let urgent = self.urgent(id, seq).filter(|urgent| self.may_see(user, urgent));
        let urgent = urgent.ok_or(Refusal::NoSuchMessage)?;
        let recipient = urgent.recipient(user).ok_or(Refusal::NoSuchMessage)?;
        if self.needs_proof(urgent, recipient) {
            changes.warn(device, PagingWarning::DrillNeedsCode);
        }
        let is_logged = self.supports(Feature::Paging);
        self.edit_recipient(changes, id, seq, user, |recipient, now_ms| {
            recipient.is_unlogged |= is_logged && recipient.acknowledged_ms == 0;
            set_once(&mut recipient.acknowledged_ms, now_ms);
        });
        if self.urgent(id, seq).is_some_and(|urgent| self.is_moot(urgent)) {
            self.end_urgent(changes, id, seq);
        }
        Ok(())
    }

    /// Acknowledges a message and stops paging the others. A drill tests everybody, so taking one
    /// only acknowledges it.
    pub(crate) fn take(
        &mut self,
        changes: &mut Changes,
        by: Responder,
        seq: Seq,
    ) -> Result<(), Refusal> {
        let id = by.conversation;
        let can_be_taken =
            self.urgent(id, seq).is_some_and(|it| it.taken_by.is_none() && !it.is_drill);
        self.acknowledge(changes, by, seq)?;
        if can_be_taken {
            self.edit_recipient(changes, id, seq, by.user, |it, _| it.is_unlogged = true);
            self.edit_urgent(changes, id, seq, |urgent, _| urgent.taken_by = Some(by.user));
            self.stop_paging(changes, id, seq);
        }
        Ok(())
    }

    /// Applies what the messages of a local device do to urgent messages, and gives them the
    /// metadata with which they are stored.
    pub(crate) fn follow_responses(&mut self, changes: &mut Changes, run: &mut Run) {
        if !self.supports(Feature::Paging) {
            return run.bodies.iter_mut().for_each(Body::remove_metadata);
        }
        let by = Responder { user: run.sender, device: run.device, conversation: run.conversation };
        let has_urgent = self.all_urgent_in(by.conversation).next().is_some();
        for body in &mut run.bodies {
            if has_urgent || body.kind == BodyKind::Deletion || body.metadata().response.is_some() {
                let acknowledgements = self.follow_body(changes, by, body);
                body.edit_metadata(|metadata| {
                    metadata.response = None;
                    metadata.acknowledgements = acknowledgements;
                });
            }
        }
    }

    fn follow_body(
        &mut self,
        changes: &mut Changes,
        by: Responder,
        body: &Body,
    ) -> Vec<Acknowledgement> {
        let id = by.conversation;
        let referred = body.refers_to.and_then(|message| self.urgent_seq(id, message));
        match (body.kind, &body.metadata().response, body.refers_to) {
            (BodyKind::Deletion, _, Some(message)) => self.follow_deletion(changes, id, message),
            (BodyKind::Edit, ..) => {
                if let Some(seq) = referred {
                    self.follow_edit(changes, by.device, id, seq, body);
                }
            }
            (BodyKind::Text, Some(Response::DrillCode(code)), _)
                if self.drills_of(by.user).next().is_some() =>
            {
                let confirmed = self.confirm_drill(changes, by.user, *code);
                if confirmed.is_err() {
                    changes.warn(by.device, PagingWarning::WrongDrillCode);
                }
            }
            (BodyKind::Text, ..) if referred.is_none() => {
                let meant = self.meant_by(by, body);
                self.warn_if_unread(changes, by, &meant);
                return self.respond(changes, by, body, meant);
            }
            (BodyKind::Text | BodyKind::Reaction, ..) => {
                return self.respond(changes, by, body, Vec::from_iter(referred));
            }
            _ => {}
        }
        Vec::new()
    }

    fn respond(
        &mut self,
        changes: &mut Changes,
        by: Responder,
        body: &Body,
        seqs: Vec<Seq>,
    ) -> Vec<Acknowledgement> {
        let response = body.metadata().response.as_ref();
        let act = match response {
            Some(Response::Take { .. }) => Self::take,
            Some(Response::AcknowledgeAll { .. }) => Self::acknowledge_with_merged,
            _ => Self::acknowledge,
        };
        let mut made = Vec::new();
        for seq in seqs {
            // A reply from somebody who was not paged changes nothing.
            if act(self, changes, by, seq).is_ok() {
                made.extend(self.take_unlogged(changes, by.conversation, seq, Some(by.user)));
            }
        }
        if response.is_some() {
            self.warn_if_still_paged(changes, by, 1);
        }
        made
    }

    /// A script may acknowledge a message within milliseconds, so a response to a new one counts. A
    /// person may have written it before that message appeared, so its author is told.
    fn warn_if_unread(&self, changes: &mut Changes, by: Responder, meant: &[Seq]) {
        let read = self.markers(by.user, by.conversation).map_or(Seq::ZERO, |it| it.read);
        let unread = self.awaiting(by).find(|it| {
            meant.contains(&it.seq) && it.seq > read && self.is_too_new(it) && !it.is_drill
        });
        if let Some(sender) = unread.and_then(|it| self.owner(it.message.device)) {
            changes.warn(by.device, PagingWarning::AcknowledgedUnread(self.name_of(sender)));
        }
    }

    /// A client's button responds to one message at a time, which takes too long in a storm.
    pub(crate) fn warn_of_storm(&self, changes: &mut Changes, by: Responder) {
        self.warn_if_still_paged(changes, by, limits::OPEN_ALERTS as u64 + 1);
    }

    fn warn_if_still_paged(&self, changes: &mut Changes, by: Responder, least: u64) {
        let count =
            self.awaiting(by).map(|it| it.merged.saturating_add(1)).fold(0, u64::saturating_add);
        if count >= least && self.supports(Feature::Paging) {
            changes.warn(by.device, PagingWarning::StillPaged(count));
        }
    }

    /// The conversation's messages that page the user, oldest first.
    fn awaiting(&self, by: Responder) -> impl Iterator<Item = &Urgent> {
        self.open_urgent_in(by.conversation).filter(move |urgent| self.is_paging(urgent, by.user))
    }

    /// The urgent messages that a text acknowledges without referring to one. In doubt it is fewer,
    /// since the author is told of the rest.
    fn meant_by(&self, by: Responder, body: &Body) -> Vec<Seq> {
        let Some(markers) = self.markers(by.user, by.conversation) else { return Vec::new() };
        let open = |to| self.addressed(by, body, to).filter(|it| self.is_paging(it, by.user));
        let meant: Vec<&Urgent> = match &body.metadata().response {
            Some(Response::AcknowledgeAll { to }) => open(to)
                .filter(|it| has_arrived(it, by.user, markers) && !self.is_too_new(it))
                .collect(),
            Some(response @ (Response::Acknowledge { to } | Response::Take { to })) => {
                // A user may take a message that they have acknowledged before.
                let is_take = matches!(response, Response::Take { .. });
                let acknowledged =
                    || self.addressed(by, body, to).filter(|it| is_take && it.is_open()).last();
                let Some(next) = open(to).next().or_else(acknowledged) else { return Vec::new() };
                let earlier = self.addressed(by, body, to).take_while(|it| it.seq < next.seq);
                let earlier: Vec<_> = earlier.collect();
                vec![self.likelier_than(next, &earlier, by.user, markers, is_take).unwrap_or(next)]
            }
            _ if self.room(by.conversation).is_some() => Vec::new(),
            // A direct message may have waited in an outbox, so it covers only what its author read.
            _ => self.awaiting(by).filter(|it| it.seq <= markers.read).collect(),
        };
        meant.iter().take(limits::ACKNOWLEDGED_AT_ONCE).map(|urgent| urgent.seq).collect()
    }

    /// The earlier message for which the user has probably written a response, if it is not `next`.
    fn likelier_than<'a>(
        &self,
        next: &Urgent,
        earlier: &[&'a Urgent],
        user: UserId,
        markers: Markers,
        is_take: bool,
    ) -> Option<&'a Urgent> {
        let overtaken = earlier.last().filter(|previous| {
            let is_unanswered = previous.recipient(user).is_some_and(|it| it.acknowledged_ms == 0);
            // A repeated `ack` must not silence a message that has not even arrived.
            (is_unanswered
                || !has_arrived(next, user, markers) && self.is_too_new(next)
                || is_take && previous.is_open())
                && self.was_overtaken(previous, next, markers.read)
        });
        let crossed = || earlier.iter().find(|it| self.ended_during_response(user, it, next));
        overtaken.or_else(crossed).copied()
    }

    /// The urgent messages to the user, oldest first. If their response names a user or replies to
    /// one, only the messages from that user.
    fn addressed(
        &self,
        by: Responder,
        body: &Body,
        to: &str,
    ) -> impl Iterator<Item = &Urgent> + use<'_> {
        let named = UserName::fold(to).ok().and_then(|name| Some(self.user_named(&name)?.id));
        let sender = named.or_else(|| self.owner(body.refers_to?.device));
        let all = move || {
            self.all_urgent_in(by.conversation).filter(move |it| it.recipient(by.user).is_some())
        };
        let sender_of = |urgent: &Urgent| self.owner(urgent.message.device);
        // An unknown name, as in `ok, ack`, may be a misspelt one. That matters only among several.
        let only_sender = all().next().and_then(sender_of);
        let is_unclear =
            !to.is_empty() && sender.is_none() && all().any(|it| sender_of(it) != only_sender);
        all().filter(move |it| !is_unclear && (sender.is_none() || sender_of(it) == sender))
    }

    /// Whether a response was probably written for `previous`, and `next` arrived in the meantime.
    fn was_overtaken(&self, previous: &Urgent, next: &Urgent, read: Seq) -> bool {
        let was_just_open = previous.is_open()
            || self.meta.last_at_ms.abs_diff(previous.ended_ms) < limits::LATE_RESPONSE_MS;
        let has_read_only_previous = (previous.seq..next.seq).contains(&read);
        !is_same_alert(previous, next)
            && (has_read_only_previous || was_just_open && self.is_too_new(next))
    }

    /// Whether `earlier` was paging the user together with `next`, and has only just been taken or
    /// resolved. The user may have written the response while it was still the oldest.
    fn ended_during_response(&self, user: UserId, earlier: &Urgent, next: &Urgent) -> bool {
        earlier.ended_ms > next.at_ms
            && self.meta.last_at_ms.abs_diff(earlier.ended_ms) < limits::CROSSED_RESPONSE_MS
            && earlier.recipient(user).is_some_and(|it| it.acknowledged_ms == 0)
            && self.may_see(user, earlier)
            && !is_same_alert(earlier, next)
    }

    const fn is_too_new(&self, urgent: &Urgent) -> bool {
        self.meta.last_at_ms.abs_diff(urgent.at_ms) < limits::REACTION_TIME_MS
    }
}
