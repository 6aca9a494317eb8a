//! The rounds of an urgent message, and whom each one pages. The leader keeps the time, so without a
//! majority, when nobody could acknowledge, nothing repeats.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, MessageId, Seq, UserId};
use crate::limits;
use crate::name::UserName;
use crate::push::unreached::{Cause, Unreached};
use crate::push::urgent::{Reach, Recipient, Urgent};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole;
use crate::state::State;
use std::collections::{BTreeMap, BTreeSet};

impl State {
    /// Whether the message is open and stored, and neither its sender nor its room has been shut down.
    pub(crate) fn is_live(&self, urgent: &Urgent) -> bool {
        let room = self.room(urgent.conversation);
        let Some(device) = self.device(urgent.message.device).map(|it| &it.row) else {
            return false;
        };
        // A restore or a recovery may have lost acknowledgements.
        let is_of_this_history =
            (self.meta.began_ms..=self.meta.last_at_ms).contains(&urgent.at_ms);
        let may_post = room.is_none_or(|room| {
            !room.row.is(Switch::Archived) && room.role(device.user) != RoomRole::Banned
        });
        urgent.is_open()
            && urgent.seq > self.removed_upto(urgent.conversation)
            && is_of_this_history
            && self.active_user(device.user).is_ok()
            && !(device.revoked && device.hook().is_some())
            && may_post
    }

    /// Whether the message still pages this recipient.
    pub fn awaits(&self, urgent: &Urgent, recipient: &Recipient) -> bool {
        recipient.acknowledged_ms == 0
            && self.is_live(urgent)
            && self.active_user(recipient.user).is_ok()
            && self.away_until(recipient.user, self.meta.last_at_ms).is_none()
            && self.may_see(recipient.user, urgent)
    }

    pub fn is_paging(&self, urgent: &Urgent, user: UserId) -> bool {
        urgent.recipient(user).is_some_and(|recipient| self.awaits(urgent, recipient))
    }

    /// Like [`Self::awaits`], but a drill also waits for the phone of somebody who has acknowledged in
    /// an open client.
    pub(crate) fn rings(&self, urgent: &Urgent, recipient: &Recipient) -> bool {
        let unanswered = Recipient { acknowledged_ms: 0, ..*recipient };
        let is_untried = urgent.is_drill && self.reach(&unanswered) == Reach::NotAccepted;
        let is_pending = is_untried || self.needs_proof(urgent, recipient);
        self.awaits(urgent, if is_pending { &unanswered } else { recipient })
    }

    /// Whether the message is open, but calls nobody. Its next round ends it.
    pub fn is_moot(&self, urgent: &Urgent) -> bool {
        // A webhook cannot turn to somebody else, so its alert waits for a person to page.
        let waits = self.supports(Feature::Paging)
            && self.is_alert(urgent)
            && self.is_live(urgent)
            && !urgent.is_acknowledged();
        urgent.is_open() && !waits && !urgent.recipients.iter().any(|it| self.rings(urgent, it))
    }

    pub fn reach(&self, recipient: &Recipient) -> Reach {
        match recipient {
            Recipient { acknowledged_ms: 1.., .. } => Reach::Acknowledged,
            Recipient { shown_ms: 1.., .. } => Reach::Shown,
            Recipient { accepted_ms: 1.., .. } => Reach::Accepted,
            _ if self.subscriptions_of(recipient.user).next().is_some() => Reach::NotAccepted,
            _ => Reach::NoSubscription,
        }
    }

    pub(crate) fn next_round(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        seq: Seq,
        round: u32,
    ) {
        if !self.urgent(id, seq).is_some_and(|it| it.is_open() && it.round == round) {
            return;
        }
        if !self.supports(Feature::Paging) {
            return self.next_round_in_format_7(changes, id, seq);
        }
        self.log_acknowledgements(changes, id, seq);
        self.page_newcomers(changes, id, seq);
        self.page_stand_ins(changes, id, seq);
        let Some(urgent) = self.urgent(id, seq) else { return };
        if round < urgent.rounds && !self.is_moot(urgent) {
            return self.begin_round(changes, id, seq, &self.awaited_by(urgent));
        }
        self.report_unanswered(changes, &urgent.clone());
        self.end_urgent(changes, id, seq);
    }

    /// Pages those whom the message addresses, and who have joined its room since it was sent.
    fn page_newcomers(&mut self, changes: &mut Changes, id: ConversationId, seq: Seq) {
        let urgent = self.urgent(id, seq).filter(|it| !it.is_drill && self.is_live(it));
        let Some(urgent) = urgent else { return };
        let newcomer = |excluded: &Unreached| {
            let user = self.user_named(&UserName::fold(&excluded.name).ok()?)?.id;
            let has_joined = excluded.cause == Cause::NotInRoom
                && self.why_excluded(user, id).is_none()
                && self.may_see(user, urgent);
            has_joined.then(|| (excluded.name.clone(), user))
        };
        let room_left = limits::URGENT_RECIPIENTS.saturating_sub(urgent.recipients.len());
        let newcomers: BTreeMap<_, _> =
            urgent.excluded.iter().filter_map(newcomer).take(room_left).collect();
        self.edit_urgent(changes, id, seq, |urgent, _| {
            urgent.excluded.retain(|it| !newcomers.contains_key(&it.name));
            urgent.add_recipients(newcomers.into_values().collect());
        });
    }

    pub(super) fn awaited_by(&self, urgent: &Urgent) -> BTreeSet<UserId> {
        urgent.recipients.iter().filter(|it| self.awaits(urgent, it)).map(|it| it.user).collect()
    }

    pub(super) fn begin_round(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        seq: Seq,
        awaited: &BTreeSet<UserId>,
    ) {
        self.edit_urgent(changes, id, seq, |urgent, now_ms| {
            urgent.round += 1;
            urgent.round_ms = now_ms;
            for recipient in urgent.recipients.iter_mut().filter(|it| awaited.contains(&it.user)) {
                recipient.round += 1;
            }
        });
    }

    /// Ends a message for a moderator, or for its sender, who may have left the room.
    pub(crate) fn call_off(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        seq: Seq,
    ) -> Result<(), Refusal> {
        let urgent = self.urgent(id, seq).ok_or(Refusal::NoSuchMessage)?;
        let is_own = self.owner(urgent.message.device) == Some(user);
        if !is_own && !self.may_see(user, urgent) {
            return Err(Refusal::NoSuchMessage);
        }
        if !is_own && self.room(id).is_none_or(|room| room.role(user) < RoomRole::Moderator) {
            return Err(Refusal::NotAllowed);
        }
        // A repeated or late request stops nothing, so it leaves no record.
        if self.supports(Feature::Paging) && (urgent.is_open() || self.is_paged_by_later(urgent)) {
            self.log_cancellation(changes, user, id, seq);
        }
        self.stop_paging(changes, id, seq);
        Ok(())
    }

    /// Whether a webhook's message was merged into a later one that is still open.
    fn is_paged_by_later(&self, urgent: &Urgent) -> bool {
        let MessageId { device, number, .. } = urgent.message;
        let own = self.firing(device).iter().filter(|alert| alert.number == number);
        own.filter_map(|alert| self.urgent(urgent.conversation, alert.page?)).any(Urgent::is_open)
    }
}
