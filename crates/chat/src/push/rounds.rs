//! The course of an urgent message: rounds, acknowledgements and its end. The leader keeps the
//! time, so without a majority, when nobody could acknowledge, nothing repeats.

use crate::changes::Changes;
use crate::ids::{ChangeId, ConversationId, MessageId, Seq, UserId};
use crate::indexes::Step;
use crate::limits;
use crate::messages::{BodyKind, Run};
use crate::push::command::Status;
use crate::push::urgent::{Reach, Recipient, Urgent};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rooms::changes::Author;
use crate::rooms::note::Note;
use crate::rows::RoomRole;
use crate::state::State;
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

    /// The open and the last ended ones that a user may see, in order of seq.
    pub fn urgent_in(&self, user: UserId, id: ConversationId) -> Vec<&Urgent> {
        let newest = self.push_index.senders.range(all_of(id)).rev();
        let newest = newest.filter_map(|((_, seq), _)| self.urgent(id, *seq));
        let ended = newest.filter(|urgent| !urgent.is_open()).take(limits::ENDED_URGENT);
        let mut all: Vec<_> = ended.chain(self.open_urgent_in(id)).collect();
        all.retain(|urgent| self.may_see(user, urgent));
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

    fn may_see(&self, user: UserId, urgent: &Urgent) -> bool {
        let id = urgent.conversation;
        self.visibility(user, id).is_ok_and(|visible| urgent.seq >= visible.first_seq())
            && urgent.seq > self.removed_upto(id)
    }

    /// Whether the message still calls this recipient.
    pub fn awaits(&self, urgent: &Urgent, recipient: &Recipient) -> bool {
        let room = self.room(urgent.conversation);
        let Some(device) = self.device(urgent.message.device).map(|it| &it.row) else {
            return false;
        };
        urgent.is_open()
            && recipient.acknowledged_ms == 0
            // A restore or a recovery may have lost acknowledgements.
            && (self.meta.began_ms..=self.meta.last_at_ms).contains(&urgent.at_ms)
            && [device.user, recipient.user].iter().all(|user| self.active_user(*user).is_ok())
            && !(device.revoked && device.hook().is_some())
            && room.is_none_or(|room| {
                !room.row.is(Switch::Archived) && room.role(device.user) != RoomRole::Banned
            })
            && self.may_see(recipient.user, urgent)
    }

    /// Like [`Self::awaits`], but a drill also tries the phone of somebody who has acknowledged
    /// before its first push.
    pub(crate) fn rings(&self, urgent: &Urgent, recipient: &Recipient) -> bool {
        let unanswered = Recipient { acknowledged_ms: 0, ..*recipient };
        let is_untried = urgent.is_drill && self.reach(&unanswered) == Reach::NotAccepted;
        self.awaits(urgent, if is_untried { &unanswered } else { recipient })
    }

    /// Whether the message is open, but calls nobody. Its next round ends it.
    pub fn is_moot(&self, urgent: &Urgent) -> bool {
        urgent.is_open() && !urgent.recipients.iter().any(|it| self.rings(urgent, it))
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
        let urgent = self.urgent(id, seq).filter(|it| it.is_open() && it.round == round);
        let Some(urgent) = urgent else { return };
        let Some(sender) = self.owner(urgent.message.device) else { return };
        let awaited = urgent.recipients.iter().filter(|it| self.awaits(urgent, it));
        let mut awaited: Vec<_> = awaited.map(|recipient| recipient.user).collect();
        if awaited.is_empty() {
            return self.end_urgent(changes, id, seq);
        }
        if round >= urgent.rounds {
            let names: Vec<_> = awaited.iter().map(|user| self.name_of(*user)).collect();
            let body = Note::Unanswered(names.join(" ")).body().referring_to(Some(urgent.message));
            let author = Author { user: Some(sender), change: ChangeId::default() };
            self.add_note_body(changes, author, id, body);
            return self.end_urgent(changes, id, seq);
        }
        awaited.retain(|user| {
            let calls = self.recent_urgent(sender).filter_map(|urgent| urgent.recipient(*user));
            let repeats = calls.map(|call| call.round.saturating_sub(1));
            repeats.fold(0, u32::saturating_add) < limits::DAILY_REPEATS
        });
        self.edit_urgent(changes, id, seq, |urgent, now_ms| {
            urgent.round += 1;
            urgent.round_ms = now_ms;
            for recipient in urgent.recipients.iter_mut().filter(|it| awaited.contains(&it.user)) {
                recipient.round += 1;
            }
        });
    }

    pub(crate) fn end_urgent(&mut self, changes: &mut Changes, id: ConversationId, seq: Seq) {
        self.edit_urgent(changes, id, seq, |urgent, now_ms| set_once(&mut urgent.ended_ms, now_ms));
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
        self.end_urgent(changes, id, seq);
        Ok(())
    }

    pub(crate) fn acknowledge(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        seq: Seq,
    ) -> Result<(), Refusal> {
        let urgent = self.urgent(id, seq).filter(|urgent| self.may_see(user, urgent));
        urgent.and_then(|urgent| urgent.recipient(user)).ok_or(Refusal::NoSuchMessage)?;
        self.edit_urgent(changes, id, seq, |urgent, now_ms| {
            if let Some(recipient) = urgent.recipient_mut(user) {
                set_once(&mut recipient.acknowledged_ms, now_ms);
            }
        });
        if self.urgent(id, seq).is_some_and(|urgent| self.is_moot(urgent)) {
            self.end_urgent(changes, id, seq);
        }
        Ok(())
    }

    /// Records that a service has accepted a push, or that a device has also shown it.
    pub(crate) fn record_reach(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        seq: Seq,
        status: Status,
    ) {
        self.edit_urgent(changes, id, seq, |urgent, now_ms| {
            let Some(recipient) = urgent.recipient_mut(user) else { return };
            set_once(&mut recipient.accepted_ms, now_ms);
            if status == Status::Shown {
                set_once(&mut recipient.shown_ms, now_ms);
            }
        });
    }

    /// Follows new messages that acknowledge or delete urgent ones. Every client can write these.
    pub(crate) fn follow_urgent(&mut self, changes: &mut Changes, run: &Run) {
        let id = run.conversation;
        if self.push_index.senders.range(all_of(id)).next().is_none() {
            return;
        }
        for body in &run.bodies {
            let referred = body.refers_to.and_then(|message| self.urgent_seq(id, message));
            let answered = match (body.kind, referred) {
                (BodyKind::Deletion, Some(seq)) => {
                    self.end_urgent(changes, id, seq);
                    self.edit_urgent(changes, id, seq, |urgent, _| urgent.is_deleted = true);
                    continue;
                }
                (BodyKind::Text | BodyKind::Reaction, Some(seq)) => vec![seq],
                (BodyKind::Text, None) => {
                    let upto = match says_ack(body.data()) {
                        true => Seq::MAX,
                        // A direct text may have waited in an outbox, so it answers only what its
                        // author has read.
                        false => self.mark(id, run.sender).map_or(Seq::ZERO, |mark| mark.read),
                    };
                    self.open_urgent_in(id).map(|it| it.seq).filter(|seq| *seq <= upto).collect()
                }
                _ => continue,
            };
            for seq in answered {
                // The answer of somebody who was not called changes nothing.
                self.acknowledge(changes, run.sender, id, seq).unwrap_or_default();
            }
        }
    }

    fn urgent_seq(&self, id: ConversationId, message: MessageId) -> Option<Seq> {
        let mut records = self.user(self.owner(message.device)?)?.urgent.iter();
        Some(records.find(|urgent| urgent.conversation == id && urgent.message == message)?.seq)
    }

    /// `edit` also gets the log's time.
    fn edit_urgent(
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
        changes.details.insert((id, None));
    }
}

const fn set_once(time_ms: &mut u64, now_ms: u64) {
    if *time_ms == 0 {
        *time_ms = now_ms;
    }
}

/// Whether a text is the word `ack`. IRC users put a name before it, and phones add a full stop.
fn says_ack(text: &[u8]) -> bool {
    let text = str::from_utf8(text).unwrap_or_default().trim().trim_end_matches(['.', '!']);
    let word = match text.split_once(' ') {
        Some((name, rest)) if name.starts_with('@') || name.ends_with([':', ',']) => rest,
        _ => text,
    };
    word.trim().eq_ignore_ascii_case("ack")
}
