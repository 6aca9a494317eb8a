//! Finds, adds and changes the records of urgent messages.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, MessageId, ONLY_GROUP, Seq, UserId};
use crate::indexes::Step;
use crate::limits;
use crate::push::urgent::{Recipient, Urgent, set_once};
use crate::state::State;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

const fn all_of(id: ConversationId) -> RangeInclusive<(ConversationId, Seq)> {
    (id, Seq::ZERO)..=(id, Seq(u64::MAX))
}

impl State {
    /// `None` also if the message is deleted.
    pub fn urgent(&self, id: ConversationId, seq: Seq) -> Option<&Urgent> {
        let sender = self.user(*self.push_index.senders.get(&(id, seq))?)?;
        sender.urgent.iter().find(|urgent| urgent.conversation == id && urgent.seq == seq)
    }

    pub fn open_urgent(&self) -> impl Iterator<Item = &Urgent> {
        self.push_index.open.iter().filter_map(|(id, seq)| self.urgent(*id, *seq))
    }

    pub(crate) fn open_urgent_in(&self, id: ConversationId) -> impl Iterator<Item = &Urgent> {
        self.push_index.open.range(all_of(id)).filter_map(|(id, seq)| self.urgent(*id, *seq))
    }

    /// The open and the ended ones, in order of seq.
    pub(crate) fn all_urgent_in(
        &self,
        id: ConversationId,
    ) -> impl DoubleEndedIterator<Item = &Urgent> {
        self.push_index
            .senders
            .range(all_of(id))
            .filter_map(|((id, seq), _)| self.urgent(*id, *seq))
    }

    /// The open and the last ended ones that a user may see, in order of seq. If there are too many,
    /// the oldest that page the user come first, and the others follow as those are acknowledged.
    pub fn urgent_in(&self, user: UserId, id: ConversationId) -> Vec<&Urgent> {
        let ended =
            self.all_urgent_in(id).rev().filter(|it| !it.is_open()).take(limits::ENDED_URGENT);
        let mut all: Vec<_> = self.open_urgent_in(id).chain(ended).collect();
        all.retain(|urgent| self.may_see(user, urgent));
        if all.len() > limits::LISTED_URGENT {
            all.sort_by_cached_key(|it| {
                (
                    self.owner(it.message.device) != Some(user),
                    !self.is_paging(it, user),
                    self.is_alert(it),
                )
            });
            all.truncate(limits::LISTED_URGENT);
        }
        all.sort_by_key(|urgent| urgent.seq);
        all
    }

    /// The messages that count against their sender's limits.
    pub(crate) fn recent_urgent(&self, sender: UserId) -> impl Iterator<Item = &Urgent> {
        self.user(sender).into_iter().flat_map(|user| &user.urgent).filter(|urgent| {
            urgent.is_open()
                || self.meta.last_at_ms.abs_diff(urgent.at_ms) < limits::RINGING_WINDOW_MS
        })
    }

    pub(crate) fn may_see(&self, user: UserId, urgent: &Urgent) -> bool {
        let id = urgent.conversation;
        self.visibility(user, id).is_ok_and(|visible| urgent.seq >= visible.first_seq())
            && urgent.seq > self.removed_upto(id)
    }

    /// Whether a webhook sent the message.
    pub fn is_alert(&self, urgent: &Urgent) -> bool {
        self.device(urgent.message.device).is_some_and(|device| device.row.hook().is_some())
    }

    pub(crate) fn urgent_seq(&self, id: ConversationId, message: MessageId) -> Option<Seq> {
        let mut records = self.user(self.owner(message.device)?)?.urgent.iter();
        Some(records.find(|urgent| urgent.conversation == id && urgent.message == message)?.seq)
    }

    /// The record for the conversation's next message, without that message's ID.
    pub(crate) fn new_urgent(
        &self,
        conversation: ConversationId,
        people: BTreeSet<UserId>,
    ) -> Urgent {
        let recipient = |user| Recipient { user, round: 1, ..Recipient::default() };
        Urgent {
            conversation,
            seq: self.last_seq(conversation).unwrap_or_default().next(),
            at_ms: self.meta.last_at_ms,
            round: 1,
            rounds: limits::URGENT_ROUNDS,
            round_ms: self.meta.last_at_ms,
            recipients: people.into_iter().map(recipient).collect(),
            ..Urgent::default()
        }
    }

    /// The ID of the message at `seq`, if it exists. Only this device may have posted there since.
    pub(super) fn posted_at(
        &self,
        device: DeviceId,
        id: ConversationId,
        seq: Seq,
    ) -> Option<MessageId> {
        let later = self.last_seq(id)?.next().since(seq).checked_sub(1)?;
        let number = self.sent(device, ONLY_GROUP)?.last_number.saturating_sub(later);
        Some(MessageId { origin: self.meta.cluster, device, group: ONLY_GROUP, number })
    }

    /// Starts paging for a record from [`Self::new_urgent`], if its message was posted.
    pub(crate) fn start_paging(&mut self, changes: &mut Changes, device: DeviceId, urgent: Urgent) {
        if let Some(message) = self.posted_at(device, urgent.conversation, urgent.seq) {
            self.insert_urgent(changes, Urgent { message, ..urgent });
        }
    }

    pub(crate) fn insert_urgent(&mut self, changes: &mut Changes, urgent: Urgent) {
        let Some(sender) = self.owner(urgent.message.device) else { return };
        let Some(user) = self.users.get_mut(&sender) else { return };
        self.push_index.follow(user, Step::Remove);
        let mut records = std::mem::take(&mut user.urgent);
        if self.supports(Feature::Paging) {
            records.retain(|old| (old.conversation, old.seq) != (urgent.conversation, urgent.seq));
            self.drop_old_records(&mut records);
        } else {
            Self::drop_old_record_in_format_7(&mut records);
        }
        changes.users.insert(sender);
        changes.details.insert((urgent.conversation, None));
        records.push(urgent);
        if let Some(user) = self.users.get_mut(&sender) {
            user.urgent = records;
            self.push_index.follow(user, Step::Add);
        }
    }

    /// Bounds the size of a sender's row by dropping the oldest ended records. Alerts are counted
    /// separately, so that they do not reset the daily limit.
    fn drop_old_records(&self, records: &mut Vec<Urgent>) {
        let mut alerts = 0;
        let mut others = 0;
        let mut names = 0;
        records.reverse();
        records.retain_mut(|record| {
            if record.is_open() || record.recipients.iter().any(|it| it.is_unlogged) {
                return true;
            }
            if names >= limits::URGENT_RECIPIENTS {
                record.is_deleted = true;
                record.recipients = Vec::new();
                record.excluded = Vec::new();
            }
            names += record.recipients.len() + record.excluded.len();
            let count = if self.is_alert(record) { &mut alerts } else { &mut others };
            *count += 1;
            *count < limits::DAILY_URGENT
        });
        records.reverse();
    }

    pub(crate) fn end_urgent(&mut self, changes: &mut Changes, id: ConversationId, seq: Seq) {
        self.edit_urgent(changes, id, seq, |urgent, now_ms| set_once(&mut urgent.ended_ms, now_ms));
    }

    pub(crate) fn delete_urgent(&mut self, changes: &mut Changes, id: ConversationId, seq: Seq) {
        self.end_urgent(changes, id, seq);
        self.edit_urgent(changes, id, seq, |urgent, _| {
            urgent.is_deleted = true;
            // A misspelt name is a part of the text.
            urgent.excluded.clear();
            urgent.recipients.iter_mut().for_each(|it| it.is_unlogged = false);
        });
    }

    pub(crate) fn edit_recipient(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        seq: Seq,
        user: UserId,
        edit: impl FnOnce(&mut Recipient, u64),
    ) {
        self.edit_urgent(changes, id, seq, |urgent, now_ms| {
            if let Some(recipient) = urgent.recipient_mut(user) {
                edit(recipient, now_ms);
            }
        });
    }

    /// `edit` also gets the log's time.
    pub(crate) fn edit_urgent(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        seq: Seq,
        edit: impl FnOnce(&mut Urgent, u64),
    ) {
        let Some(old) = self.urgent(id, seq) else { return };
        let mut new = old.clone();
        edit(&mut new, self.meta.last_at_ms);
        if new == *old {
            return;
        }
        if new.is_drill && !new.is_open() {
            self.record_drill(changes, &new);
        }
        let sender = self.push_index.senders.get(&(id, seq));
        let Some(user) = sender.and_then(|sender| self.users.get_mut(sender)) else { return };
        self.push_index.follow(user, Step::Remove);
        if let Some(old) = user.urgent.iter_mut().find(|it| it.conversation == id && it.seq == seq)
        {
            *old = new;
        }
        self.push_index.follow(user, Step::Add);
        changes.users.insert(user.id);
        changes.urgent.insert((id, seq));
        changes.details.insert((id, None));
    }
}
