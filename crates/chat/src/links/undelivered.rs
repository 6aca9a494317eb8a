//! Direct messages that another cluster turns down, or stores for a disabled user. That cluster
//! exports the reason, and the sender's cluster answers the message with a notice in its
//! conversation.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, MessageId, ONLY_GROUP, Seq, UserId};
use crate::links::imports::Rejected;
use crate::links::{LinkFeatures, LinkNumber, Messages, RoomUpdate, TurnedDown, UnseenRun};
use crate::messages::{Body, Run};
use crate::refusal::Refusal;
use crate::rows::UserStatus;
use crate::state::State;

/// The senders to a disabled user are warned once in each such period: a day in UTC.
const WARNING_PERIOD_MS: u64 = 86_400_000;
/// The text is stored, so all versions must write the same.
const DISABLED_NOTICE: &str = "[rustchat] This account is disabled, and cannot read your messages \
                               unless an administrator enables it.";

impl State {
    /// Tells another cluster that these messages were not imported.
    pub(crate) fn turn_down(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        messages: &Messages,
        refusal: Refusal,
    ) {
        if !self.supports(Feature::Undelivered) {
            return;
        }
        let Some(link) = self.links.get_mut(&number) else { return };
        link.undelivered_ms = self.meta.last_at_ms;
        if link.knows(LinkFeatures::TURNED_DOWN) {
            let Messages { to, origin, device, first_number, .. } = *messages;
            let count = messages.bodies.len() as u64;
            let turned_down = TurnedDown { to, origin, device, first_number, count, refusal };
            let update = RoomUpdate::TurnedDown(turned_down);
            self.export_update(changes, number, ConversationId::default(), update);
        }
        self.report_if_missing(changes, number, messages.to);
    }

    /// Tells another cluster that the recipient of a run, which is not yet appended, is disabled.
    /// Only the first message since then and the first of each later day are reported. Otherwise a
    /// bot that answers the notice would never stop. An older cluster calls the message undelivered.
    pub(crate) fn report_if_disabled(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        to: UserId,
        run: &Run,
    ) {
        let is_understood = self.supports(Feature::DisabledRecipients)
            && self.links.get(&number).is_some_and(|link| link.knows(LinkFeatures::TURNED_DOWN));
        let Some(account) = self.users.get(&to).map(|user| &user.account) else { return };
        if !is_understood || account.status != UserStatus::Disabled {
            return;
        }
        let Some(direct) = self.conversations.get(&run.conversation) else { return };
        let previous_ms = direct.row.last_at_ms;
        let is_due = direct.row.last_seq == Seq::default()
            || account.disabled_at_ms >= Some(previous_ms)
            || previous_ms / WARNING_PERIOD_MS < self.meta.last_at_ms / WARNING_PERIOD_MS;
        let first_message = run.bodies.iter().position(|body| !self.meta.is_change(body));
        if is_due && let Some(index) = first_message {
            let update = RoomUpdate::TurnedDown(TurnedDown {
                to,
                origin: run.origin,
                device: run.device,
                first_number: run.first_number + index as u64,
                count: 1,
                refusal: Refusal::Disabled,
            });
            self.export_update(changes, number, ConversationId::default(), update);
        }
    }

    /// Exports as deleted a user whom another cluster takes for a local one, but who does not
    /// exist: a restore or a recovery has lost them. That cluster then looks the name up again.
    pub(crate) fn report_if_missing(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        user: UserId,
    ) {
        let has_renames = self.links.get(&number).is_some_and(|l| l.knows(LinkFeatures::RENAMES));
        if self.supports(Feature::Undelivered) && has_renames && self.local_user(user).is_err() {
            let update = RoomUpdate::Renamed { user, name: String::new() };
            self.export_update(changes, number, ConversationId::default(), update);
        }
    }

    /// Tells a local user that another cluster has turned down their messages. The notice is a
    /// text from the recipient, so that every client shows it, on all of the user's devices.
    pub(crate) fn notify_sender(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        turned_down: &TurnedDown,
    ) -> Result<(), Rejected> {
        let TurnedDown { to, origin, device, first_number, refusal, .. } = *turned_down;
        if !self.supports(Feature::Undelivered) || !self.link_owns_user(number, to) {
            return Err(Rejected);
        }
        // A restore may have lost the device or the conversation.
        let sender = self.owner(device).filter(|sender| self.is_local(*sender));
        let Some(id) = sender.and_then(|sender| self.direct(sender, to)) else { return Ok(()) };
        let message = MessageId { origin, device, group: ONLY_GROUP, number: first_number };
        if refusal == Refusal::Disabled && self.supports(Feature::DisabledRecipients) {
            // The message stays unread, and is not counted as refused: it may still be read.
            let trail = &self.conversations.get(&id).ok_or(Rejected)?.row.trail;
            if trail.iter().any(|run| self.owner(run.device) == sender) {
                self.add_notice(changes, id, to, Body::reply(DISABLED_NOTICE, message));
            }
            return Ok(());
        }
        let direct = self.conversations.get_mut(&id).ok_or(Rejected)?;
        let count = take_unread(&mut direct.row.trail, turned_down);
        if count == 0 {
            return Ok(());
        }
        let link = self.links.get_mut(&number).ok_or(Rejected)?;
        link.refused = link.refused.saturating_add(count);
        link.undelivered_ms = self.meta.last_at_ms;
        let body = Body::reply(notice(&link.alias, count, refusal), message);
        self.add_notice(changes, id, to, body);
        Ok(())
    }
}

/// Removes the messages from the unread ones, and returns how many were among them. So each is
/// reported at most once, and never after it was read.
fn take_unread(trail: &mut Vec<UnseenRun>, turned_down: &TurnedDown) -> u64 {
    let end = turned_down.first_number.saturating_add(turned_down.count);
    let mut taken = 0;
    for run in trail.iter_mut().filter(|run| run.device == turned_down.device) {
        let from = run.first_number.max(turned_down.first_number);
        let to = (run.first_number + run.count).min(end);
        if from < to {
            taken += to - from;
            let passed = to - run.first_number;
            run.first_seq += passed;
            run.first_number += passed;
            run.count -= passed;
        }
    }
    trail.retain(|run| run.count > 0);
    taken
}

/// The text is stored, so all versions must write the same. The texts of [`Refusal`] may change.
fn notice(alias: &str, count: u64, refusal: Refusal) -> String {
    let what = if count == 1 { "your message".to_owned() } else { format!("{count} messages") };
    let why = match refusal {
        Refusal::NoSuchUser => "the recipient's account no longer exists there",
        Refusal::NotLinked => "it does not recognize your account. Ask an administrator",
        _ => "a rule or a limit of the link was broken. Ask an administrator",
    };
    format!("[rustchat] Not delivered: {alias} turned down {what}, because {why}.")
}
