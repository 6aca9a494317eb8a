//! Lets one urgent message of a webhook page for the alerts of several, and separates them again.

use crate::changes::Changes;
use crate::ids::{ConversationId, DeviceId, MessageId, Seq, UserId};
use crate::limits;
use crate::push::alert::FiringAlert;
use crate::push::urgent::{Urgent, set_once};
use crate::state::State;
use std::collections::{BTreeMap, BTreeSet};

impl State {
    /// The recipients of a bot's open messages, which all share its row.
    fn open_recipients(&self, bot: UserId) -> usize {
        self.recent_urgent(bot).filter(|it| it.is_open()).map(|it| it.recipients.len()).sum()
    }

    /// Lets a new message take over from the webhook's newest open one, if it has no room for both.
    /// The older ones stay in place, so that people can acknowledge them during a storm.
    pub(super) fn merge_if_crowded(
        &mut self,
        changes: &mut Changes,
        bot: UserId,
        page: &mut Urgent,
    ) {
        let hook = page.message.device;
        let is_crowded = self.open_pages(hook).count() >= limits::OPEN_ALERTS
            || self.open_recipients(bot) >= limits::URGENT_RECIPIENTS;
        let Some(old) = self.open_pages(hook).last().filter(|_| is_crowded) else { return };
        let waiting = old.recipients.iter().filter(|it| it.acknowledged_ms == 0);
        page.add_recipients(waiting.map(|it| it.user).collect());
        // The paging may return to the old message, whose rounds the devices still remember.
        for recipient in &mut page.recipients {
            recipient.round = old.recipient(recipient.user).map_or(1, |it| it.round);
        }
        page.merged = old.merged.saturating_add(1);
        page.has_untracked = old.has_untracked || self.is_from_format_7(old);
        self.hand_over(changes, old.seq, page);
    }

    /// Ends the message at `old`, whose alerts `new` pages for from now on.
    fn hand_over(&mut self, changes: &mut Changes, old: Seq, new: &Urgent) {
        self.end_urgent(changes, new.conversation, old);
        self.move_alerts(changes, new, |alert| alert.page == Some(old));
    }

    fn move_alerts(
        &mut self,
        changes: &mut Changes,
        to: &Urgent,
        moves: impl Fn(&FiringAlert) -> bool,
    ) {
        self.edit_firing(changes, to.message.device, |firing| {
            firing.iter_mut().filter(|it| moves(it)).for_each(|it| it.page = Some(to.seq));
        });
    }

    /// The messages whose alerts this one pages for, each with one of those alerts.
    fn covered_by(&self, page: &Urgent) -> BTreeMap<Seq, &FiringAlert> {
        let alerts = self.firing(page.message.device).iter();
        alerts.filter(|it| it.page == Some(page.seq)).map(|it| (it.seq, it)).collect()
    }

    /// The record with which one of these merged messages continues the paging of `page` for all of
    /// them. It is the newest that nobody has acknowledged, if there is such a message.
    fn reopened(&self, page: &Urgent, messages: &BTreeMap<Seq, &FiringAlert>) -> Option<Urgent> {
        let record = |seq: Seq| self.urgent(page.conversation, seq);
        let newest_first = || messages.values().rev();
        let unanswered =
            newest_first().find(|it| !record(it.seq).is_some_and(Urgent::is_acknowledged));
        let alert = unanswered.or_else(|| newest_first().next())?;
        let message = MessageId { number: alert.number, ..page.message };
        let merged = messages.len() as u64 - 1;
        let mut new =
            Urgent { seq: alert.seq, message, merged, cause: alert.cause(), ..page.clone() };
        for recipient in &mut new.recipients {
            // An acknowledgement of one message must not silence the others.
            let acknowledged_ms = |seq: &Seq| {
                Some(record(*seq)?.recipient(recipient.user)?.acknowledged_ms).filter(|ms| *ms > 0)
            };
            if messages.keys().all(|seq| acknowledged_ms(seq).is_some())
                && let Some(at_ms) = acknowledged_ms(&alert.seq)
            {
                set_once(&mut recipient.acknowledged_ms, at_ms);
            }
            recipient.is_unlogged = false;
            // A push with an earlier push's round would replace that one silently.
            recipient.round = recipient.round.saturating_add(1);
        }
        Some(new)
    }

    /// Updates the messages that have lost alerts. One without any ends. One that has only merged
    /// alerts left hands over to one of their messages, so that a page quotes a firing alert.
    pub(super) fn follow_alerts(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        pages: &BTreeSet<Seq>,
        detached: Option<MessageId>,
    ) {
        let affected = self.open_pages(hook).filter(|it| pages.contains(&it.seq));
        for old in affected.cloned().collect::<Vec<_>>() {
            let room = old.conversation;
            let messages = self.covered_by(&old);
            let Some(new) = self.reopened(&old, &messages) else {
                if !old.has_untracked {
                    self.end_urgent(changes, room, old.seq);
                }
                continue;
            };
            let has_own_alerts = messages.contains_key(&old.seq);
            // Somebody who joined a private room in between cannot read the earlier message.
            let hides = old
                .recipients
                .iter()
                .any(|it| self.awaits(&old, it) && !self.may_see(it.user, &new));
            if has_own_alerts || hides && detached != Some(old.message) {
                self.edit_urgent(changes, room, old.seq, |urgent, _| {
                    urgent.merged = new.merged + u64::from(!has_own_alerts)
                });
                continue;
            }
            self.hand_over(changes, old.seq, &new);
            self.insert_urgent(changes, new);
        }
    }

    /// Prepares a response to one message: those that were merged into it page on their own, since
    /// the user may not have seen them. Returns the number of messages that could not be separated
    /// without breaking the bounds on the bot's row, and which the response therefore covers too.
    pub(super) fn separate(&mut self, changes: &mut Changes, id: ConversationId, seq: Seq) -> u64 {
        let page = self.urgent(id, seq).filter(|it| it.merged > 0 && self.is_live(it));
        let Some(page) = page else { return 0 };
        let hook = page.message.device;
        let has_room = self.open_pages(hook).count() < limits::SEPARATED_ALERTS
            && self
                .owner(hook)
                .is_some_and(|bot| self.open_recipients(bot) < 2 * limits::URGENT_RECIPIENTS);
        let mut others = self.covered_by(page);
        others.remove(&seq);
        let rest = if has_room { self.reopened(page, &others) } else { None };
        let Some(rest) = rest else { return page.merged };
        self.move_alerts(changes, &rest, |alert| alert.page == Some(seq) && alert.seq != seq);
        self.edit_urgent(changes, id, seq, |urgent, _| urgent.merged = 0);
        self.insert_urgent(changes, rest);
        0
    }
}
