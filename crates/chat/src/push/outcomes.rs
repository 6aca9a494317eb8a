//! Writes the outcomes of urgent messages into the history, which outlasts their records, and tells
//! those who must know.

use crate::changes::Changes;
use crate::ids::{ChangeId, ConversationId, MessageId, Seq, UserId};
use crate::limits;
use crate::messages::{Acknowledgement, Body, Metadata};
use crate::push::audience::Coverage;
use crate::push::occasion::{QueuedKind, QueuedPush};
use crate::push::subscription::{Endpoint, PushKind};
use crate::push::urgent::{Recipient, Urgent};
use crate::rooms::changes::Author;
use crate::rooms::note::Note;
use crate::state::State;

// Apply writes these texts, so they can change only with the format of the state. Direct
// conversations have no notes.
const ACKNOWLEDGED: &str = "[rustchat] Acknowledged.";
const CANCELLED: &str = "[rustchat] This urgent message was cancelled.";
const UNANSWERED: &str = "[rustchat] This urgent message was not acknowledged.";
/// Stands in for the names if a message has no recipients: "got no answer from anyone".
const NOBODY: &str = "anyone";

impl State {
    /// Runs after each command, when no message is halfway posted. While a message to many people is
    /// open, its acknowledgements are collected until the next round, so they do not flood the room.
    pub(crate) fn log_new_acknowledgements(&mut self, changes: &mut Changes) {
        while let Some((id, seq)) = changes.urgent.pop_first() {
            let is_due = |it: &Urgent| {
                !it.is_open() || it.recipients.len() <= limits::PROMPT_ACKNOWLEDGEMENTS
            };
            if self.urgent(id, seq).is_some_and(is_due) {
                self.log_acknowledgements(changes, id, seq);
            }
        }
    }

    /// Posts system messages for the acknowledgements that no message records yet.
    pub(crate) fn log_acknowledgements(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        seq: Seq,
    ) {
        let Some(urgent) = self.urgent(id, seq) else { return };
        let Some(first) = urgent.recipients.iter().find(|it| it.is_unlogged) else { return };
        let recipient = first.user;
        let message = urgent.message;
        let all = self.take_unlogged(changes, id, seq, None);
        let kinds = all.chunk_by(|a, b| a.is_taken == b.is_taken);
        for part in kinds.flat_map(|kind| kind.chunks(limits::NOTE_NAMES)) {
            let metadata = Metadata { acknowledgements: part.to_vec(), ..Metadata::default() };
            if self.room(id).is_none() {
                self.add_notice(
                    changes,
                    id,
                    recipient,
                    Body::reply(ACKNOWLEDGED, message).with_metadata(metadata),
                );
                continue;
            }
            let names = part.iter().map(|it| it.name.as_str()).collect::<Vec<_>>().join(" ");
            let note = if part.iter().any(|it| it.is_taken) {
                Note::Taken(names)
            } else {
                Note::Acknowledged(names)
            };
            self.add_note_about(changes, id, message, note.body().with_metadata(metadata));
        }
    }

    /// The acknowledgements, of one user or of all, that the history lacks. The caller stores them.
    pub(crate) fn take_unlogged(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        seq: Seq,
        only: Option<UserId>,
    ) -> Vec<Acknowledgement> {
        let Some(urgent) = self.urgent(id, seq) else { return Vec::new() };
        let is_meant = |it: &Recipient| it.is_unlogged && only.is_none_or(|user| user == it.user);
        let describe = |recipient: &Recipient| {
            let is_taken = urgent.taken_by == Some(recipient.user);
            let at_ms = if is_taken { self.meta.last_at_ms } else { recipient.acknowledged_ms };
            Acknowledgement { seq, name: self.name_of(recipient.user), at_ms, is_taken }
        };
        let mut all: Vec<_> =
            urgent.recipients.iter().filter(|it| is_meant(it)).map(describe).collect();
        all.sort_by_key(|it| it.at_ms);
        self.edit_urgent(changes, id, seq, |urgent, _| {
            urgent
                .recipients
                .iter_mut()
                .filter(|it| is_meant(it))
                .for_each(|it| it.is_unlogged = false);
        });
        all
    }

    /// Names those who have not acknowledged a message that is about to end, after its last round
    /// or through a side effect of something else, such as a revoked webhook or a restore. If nobody
    /// has, its sender gets a push, or for a bot's message the room's owners.
    pub(crate) fn report_unanswered(&mut self, changes: &mut Changes, urgent: &Urgent) {
        let Urgent { conversation: id, seq, message, .. } = *urgent;
        let Some(sender) = self.owner(message.device) else { return };
        if self.room(id).is_some_and(|room| room.row.name.is_none()) {
            return;
        }
        let is_unanswered = !urgent.is_drill && !urgent.is_acknowledged();
        let silent = urgent.recipients.iter().filter(|it| is_unanswered || self.awaits(urgent, it));
        let mut names: Vec<_> = silent.map(|it| self.name_of(it.user)).collect();
        if is_unanswered && names.is_empty() {
            names.push(NOBODY.to_owned());
        }
        for (index, names) in names.chunks(limits::NOTE_NAMES).enumerate() {
            let metadata =
                Metadata { is_unanswered: is_unanswered && index == 0, ..Metadata::default() };
            if self.room(id).is_some() {
                self.add_note_about(
                    changes,
                    id,
                    message,
                    Note::Unanswered(names.join(" ")).body().with_metadata(metadata),
                );
            } else {
                self.add_notice(
                    changes,
                    id,
                    sender,
                    Body::reply(UNANSWERED, message).with_metadata(metadata),
                );
            }
        }
        if !is_unanswered {
            return;
        }
        let mut told = vec![sender];
        if self.is_bot(sender) {
            let reachable = self.fallback_owners(id, Coverage::OpenClients, self.meta.last_at_ms);
            // A queued push waits until its user is back on duty and their push service works.
            let is_subscribed = |user| self.subscriptions_of(user).next().is_some();
            told.extend(match reachable.is_empty() {
                true => self.owners_or_moderators(id, is_subscribed),
                false => reachable,
            });
        }
        for user in told {
            self.queue_push(
                changes,
                user,
                QueuedPush { kind: QueuedKind::Unanswered, conversation: id, seq },
                |_| true,
            );
        }
    }

    /// Records that `user` has cancelled a message, after the acknowledgements that came before.
    pub(super) fn log_cancellation(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        seq: Seq,
    ) {
        self.log_acknowledgements(changes, id, seq);
        let Some(message) = self.urgent(id, seq).map(|urgent| urgent.message) else { return };
        let metadata = Metadata { is_cancelled: true, ..Metadata::default() };
        match self.room(id) {
            None => {
                let notice = Body::reply(CANCELLED, message).with_metadata(metadata);
                self.add_notice(changes, id, user, notice);
            }
            // The room was deleted.
            Some(room) if room.row.name.is_none() => {}
            Some(_) => {
                let author = Author { user: Some(user), change: ChangeId::default() };
                let note = Note::Cancelled.body().referring_to(Some(message));
                self.add_note_body(changes, author, id, note.with_metadata(metadata));
            }
        }
    }

    /// Ends a deleted message, and removes its text from the browsers that were notified of it.
    pub(crate) fn follow_deletion(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        message: MessageId,
    ) {
        self.detach_alerts(changes, id, message);
        // A counted group has the description of its latest message.
        self.erase_terms(changes, message.device, |alert| {
            alert.number == message.number || alert.tally.is_some() && alert.number < message.number
        });
        let Some(urgent) = self.urgent_seq(id, message).and_then(|seq| self.urgent(id, seq)) else {
            return;
        };
        let seq = urgent.seq;
        // The first push to somebody who is still awaited may be on its way.
        let pushed = urgent
            .recipients
            .iter()
            .filter(|it| !urgent.is_drill && (it.accepted_ms > 0 || self.awaits(urgent, it)));
        for user in pushed.map(|it| it.user).collect::<Vec<_>>() {
            let has_text =
                |endpoint: &Endpoint| endpoint.kind == PushKind::Web && endpoint.with_text;
            self.queue_push(
                changes,
                user,
                QueuedPush { kind: QueuedKind::Withdrawn, conversation: id, seq },
                has_text,
            );
        }
        self.delete_urgent(changes, id, seq);
    }

    pub(crate) fn add_note_about(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        message: MessageId,
        note: Body,
    ) {
        let author = Author { user: self.owner(message.device), change: ChangeId::default() };
        self.add_note_body(changes, author, id, note.referring_to(Some(message)));
    }

    pub(super) fn queue_push(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        push: QueuedPush,
        is_meant: impl Fn(&Endpoint) -> bool,
    ) {
        let meant = self.subscriptions_of(user).filter(|(_, it)| is_meant(&it.endpoint));
        for (device, mut subscription) in
            meant.map(|(row, it)| (row.id, it.clone())).collect::<Vec<_>>()
        {
            subscription.queued.retain(|queued| !push.replaces(*queued));
            limits::push(&mut subscription.queued, push, limits::QUEUED_PUSHES);
            self.set_subscription(changes, device, Some(subscription));
        }
    }
}
