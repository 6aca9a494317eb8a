//! Decides whom a user's urgent message pages, when it is sent and when it is edited.

use crate::changes::Changes;
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind};
use crate::push::audience::Audience;
use crate::push::unreached::{Cause, PagingWarning, Unreached};
use crate::push::urgency::Urgency;
use crate::push::urgent::{Paging, Unpaged, Urgent};
use crate::refusal::Refusal;
use crate::state::State;
use std::collections::BTreeSet;

impl Changes {
    pub(crate) fn warn(&mut self, device: DeviceId, warning: PagingWarning) {
        self.events.push(Event::PagingWarning { device, warning });
    }

    fn warn_of_unreached(&mut self, device: DeviceId, unreached: Vec<Unreached>) {
        if !unreached.is_empty() {
            self.warn(device, PagingWarning::NotPaged(unreached));
        }
    }
}

impl State {
    pub(crate) fn asks_to_page(&self, body: &Body) -> bool {
        let urgency = if self.supports(Feature::Paging) {
            body.metadata().urgency
        } else {
            Urgency::of(body.data())
        };
        body.kind == BodyKind::Text && urgency == Some(Urgency::Urgent)
    }

    /// Decides whether a message that asks to page is urgent, ordinary or rejected, and tells its
    /// sender who cannot be paged.
    pub(crate) fn paging_of(
        &self,
        changes: &mut Changes,
        sender: UserId,
        device: DeviceId,
        id: ConversationId,
        body: &Body,
    ) -> Result<Paging, Refusal> {
        if !self.supports(Feature::Paging) {
            return self
                .paging_in_format_7(sender, device, id, body)
                .map(Box::new)
                .map(Paging::Urgent);
        }
        let fall_back =
            |why, refusal| if body.must_page { Err(refusal) } else { Ok(Paging::Ordinary(why)) };
        if self.is_copy(id) || self.remote_member(id).is_some() {
            return fall_back(Unpaged::OtherCluster, Refusal::UrgentLinked);
        }
        let replied_to = body.refers_to.and_then(|message| self.owner(message.device));
        let audience = self.audience_of(sender, device, id, body, replied_to);
        let excluded = audience.excluded();
        if audience.people.is_empty() {
            changes.warn_of_unreached(device, excluded);
            return fall_back(Unpaged::NoRecipient, Refusal::UrgentRecipients);
        }
        let urgent = Urgent { excluded, replied_to, ..self.page(sender, id, audience.people)? };
        changes.warn_of_unreached(device, self.unreached_by(&urgent));
        Ok(Paging::Urgent(Box::new(urgent)))
    }

    fn audience_of(
        &self,
        sender: UserId,
        device: DeviceId,
        id: ConversationId,
        body: &Body,
        replied_to: Option<UserId>,
    ) -> Audience<'_> {
        let mut audience = Audience::new(self, sender, id);
        if let Some(room) = self.room(id) {
            let may_mention_all =
                room.shares_markers() || self.has_right_to_all(id, sender, device);
            audience.add_mentions(&body.text_with_logins().unwrap_or_default(), may_mention_all);
            replied_to.into_iter().for_each(|author| audience.add_implied(author));
        } else if let Some(direct) = self.conversation(id) {
            direct.row.members.iter().for_each(|member| audience.add_user(*member));
        }
        audience
    }

    /// The record for a person's or a script's message, or for a drill. Their senders get an error
    /// if they exceed a limit. Webhooks merge instead, and use up nobody's limits.
    pub(crate) fn page(
        &self,
        sender: UserId,
        id: ConversationId,
        people: BTreeSet<UserId>,
    ) -> Result<Urgent, Refusal> {
        if !(1..=limits::URGENT_RECIPIENTS).contains(&people.len()) {
            return Err(Refusal::UrgentRecipients);
        }
        let recent = || self.recent_urgent(sender).filter(|it| !self.is_alert(it));
        if recent().count() >= limits::DAILY_URGENT
            || recent().filter(|it| it.is_open()).count() >= limits::OPEN_URGENT
            || self.open_urgent_in(id).filter(|it| !self.is_alert(it)).count()
                >= limits::ROOM_URGENT
        {
            return Err(Refusal::TooManyUrgent);
        }
        Ok(self.new_urgent(id, people))
    }

    /// The urgent message at this seq, if its recipients follow its edits.
    fn editable_page(&self, id: ConversationId, seq: Seq) -> Option<&Urgent> {
        self.urgent(id, seq).filter(|it| !it.is_drill && !self.is_alert(it))
    }

    /// Whether this body edits an urgent message, and so pages the people whom it adds.
    pub(crate) fn is_edit_of_page(&self, id: ConversationId, body: &Body) -> bool {
        let seq = body.refers_to.and_then(|message| self.urgent_seq(id, message));
        body.kind == BodyKind::Edit && seq.is_some_and(|seq| self.editable_page(id, seq).is_some())
    }

    /// Makes an edited urgent message page those whom it addresses now. An edit that addresses
    /// nobody leaves the recipients as they are.
    pub(crate) fn follow_edit(
        &mut self,
        changes: &mut Changes,
        device: DeviceId,
        id: ConversationId,
        seq: Seq,
        edit: &Body,
    ) {
        let urgent = self.editable_page(id, seq);
        let (Some(urgent), Some(sender)) = (urgent, self.owner(device)) else { return };
        if urgent.is_acknowledged() {
            changes.warn(device, PagingWarning::EditedAfterAcknowledgement);
        }
        let audience = self.audience_of(sender, device, id, edit, urgent.replied_to);
        let excluded = audience.excluded();
        let people: BTreeSet<_> =
            audience.people.into_iter().take(limits::URGENT_RECIPIENTS).collect();
        if people.is_empty() && excluded.is_empty() {
            return;
        }
        let added = people.iter().copied().filter(|user| urgent.recipient(*user).is_none());
        if !urgent.is_open() {
            let late = added.map(|user| Unreached::new(self.name_of(user), Cause::Ended));
            return changes.warn_of_unreached(device, late.collect());
        }
        // In a private room, somebody who joined after the message cannot read it.
        let (added, outside): (Vec<_>, Vec<_>) =
            added.partition(|user| self.may_see(*user, urgent));
        let outside =
            outside.iter().map(|user| Unreached::new(self.name_of(*user), Cause::NotInRoom));
        let excluded = excluded.into_iter().chain(outside.take(limits::EXCLUDED_NAMES)).collect();
        self.edit_urgent(changes, id, seq, |urgent, _| {
            urgent.recipients.retain(|it| people.contains(&it.user) || it.acknowledged_ms > 0);
            urgent.add_recipients(added);
            urgent.excluded = excluded;
        });
        let unreached = self.urgent(id, seq).map(|urgent| self.unreached_by(urgent));
        changes.warn_of_unreached(device, unreached.unwrap_or_default());
    }
}
