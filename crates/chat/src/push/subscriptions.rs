//! Adds and ends subscriptions, and records what was sent to them.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{DeviceId, Seq, UserId};
use crate::limits;
use crate::push::command::{PushCommand, Report, Status};
use crate::push::occasion::Occasion;
use crate::push::responses::Responder;
use crate::push::subscription::{Endpoint, PushKind, Pushed, Subscription};
use crate::push::unreached::{Cause, PagingWarning};
use crate::push::urgent::set_once;
use crate::refusal::Refusal;
use crate::rows::{Device, User};
use crate::state::State;
use std::collections::BTreeSet;

impl State {
    /// All subscriptions, in the order of their users.
    pub fn subscriptions(&self) -> impl Iterator<Item = (&Device, &Subscription)> {
        self.push_index.subscribed.iter().filter_map(|(_, device)| self.subscription(*device))
    }

    pub fn subscriptions_of(&self, user: UserId) -> impl Iterator<Item = (&Device, &Subscription)> {
        let own = (user, DeviceId([0; 16]))..=(user, DeviceId([u8::MAX; 16]));
        self.push_index.subscribed.range(own).filter_map(|(_, device)| self.subscription(*device))
    }

    pub fn subscription(&self, device: DeviceId) -> Option<(&Device, &Subscription)> {
        let row = &self.device(device)?.row;
        Some((row, row.push.as_deref()?))
    }

    pub(crate) fn change_push(&mut self, changes: &mut Changes, command: &PushCommand) {
        if !self.supports(Feature::Push) {
            return;
        }
        let push = &mut self.meta.push;
        match *command {
            PushCommand::SetKey(ref key) if push.key.0.is_empty() => push.key.clone_from(key),
            PushCommand::Pause { on, since_ms }
                if push.since_ms == since_ms && push.is_paused != on =>
            {
                push.is_paused = on;
                push.since_ms = self.meta.last_at_ms;
                changes.details.extend(self.push_index.open.iter().map(|(id, _)| (*id, None)));
            }
            PushCommand::SetKey(_) | PushCommand::Pause { .. } => {}
            PushCommand::Reports(ref reports) => {
                reports.iter().for_each(|report| self.record_push(changes, *report));
                let failed =
                    reports.iter().filter_map(|report| match (report.occasion, report.status) {
                        (
                            Occasion::Urgent { conversation, seq, .. },
                            Status::Rejected(_) | Status::Gone,
                        ) => Some((conversation, seq)),
                        _ => None,
                    });
                for (id, seq) in
                    failed.filter(|_| self.supports(Feature::Paging)).collect::<BTreeSet<_>>()
                {
                    self.page_stand_ins(changes, id, seq);
                }
            }
            PushCommand::NextRound { conversation, seq, round } => {
                self.next_round(changes, conversation, seq, round);
            }
            PushCommand::End { conversation, seq } => self.end_urgent(changes, conversation, seq),
            PushCommand::Drill(ref drill) => self.begin_drill(changes, drill),
            PushCommand::Team(ref change) => self.change_team(changes, change),
            PushCommand::RotateKey(ref new) => self.rotate_push_key(new),
            PushCommand::EndKeys { before } => self.end_push_keys(changes, before),
        }
    }

    pub(crate) fn subscribe(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        device: DeviceId,
        endpoint: &Endpoint,
    ) -> Result<(), Refusal> {
        if self.subscription(device).is_some_and(|(_, old)| old.endpoint == *endpoint) {
            return Ok(());
        }
        let known = self.subscriptions_of(user).find(|(_, old)| old.endpoint.url == endpoint.url);
        let others = self.subscriptions_of(user).filter(|(row, _)| row.id != device).count();
        let mut new = match known.map(|(row, old)| (row.id, old.clone())) {
            // The same URL is the same phone. It keeps its progress, so that no push is lost, and
            // belongs to one device, so that none comes twice.
            Some((holder, old)) => {
                self.set_subscription(changes, holder, None);
                old
            }
            None if others >= limits::SUBSCRIPTIONS => return Err(Refusal::TooManySubscriptions),
            None => Subscription {
                since_ms: self.meta.last_at_ms,
                key_number: self.meta.push.key_number,
                ..Subscription::default()
            },
        };
        if new.endpoint.auth != endpoint.auth {
            // The pushes with the old secret may have been rejected or unreadable.
            new.rejection = 0;
            new.is_delayed = false;
            new.rung.clear();
        }
        new.endpoint.clone_from(endpoint);
        self.forget_lost_push(changes, user);
        self.set_subscription(changes, device, Some(new));
        Ok(())
    }

    pub(crate) fn unsubscribe(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        device: DeviceId,
    ) -> Result<(), Refusal> {
        if self.owner(device) != Some(user) {
            return Err(Refusal::NoSuchDevice);
        }
        self.forget_lost_push(changes, user);
        self.set_subscription(changes, device, None);
        Ok(())
    }

    /// The time of the last restore or recovery, while users should still be told of it.
    pub fn recent_restore_ms(&self, now_ms: u64) -> Option<u64> {
        let began_ms = self.meta.began_ms;
        let is_recent = began_ms > 0 && now_ms.saturating_sub(began_ms) < limits::RESTORE_NOTICE_MS;
        is_recent.then_some(began_ms)
    }

    /// Whether the user has an ntfy topic from before the last restore or recovery, which may have
    /// undone its replacement. Unlike a browser, the ntfy app cannot notice that.
    pub fn has_restored_topic(&self, user: UserId) -> bool {
        self.subscriptions_of(user).any(|(_, subscription)| {
            subscription.endpoint.kind == PushKind::Ntfy
                && subscription.since_ms < self.meta.began_ms
        })
    }

    /// The warning for a user who has turned push on, but whom it does not reach.
    pub fn login_warning(&self, user: UserId) -> Option<PagingWarning> {
        match self.push_problem(user)? {
            Cause::PushRejected => Some(PagingWarning::PushRejected),
            _ => self.has_lost_push(user).then_some(PagingWarning::PushLost),
        }
    }

    fn has_lost_push(&self, user: UserId) -> bool {
        self.user(user).is_some_and(|user| user.profile.has_lost_push)
    }

    /// Tells a user, now and at each login, if someone else has ended their last subscription.
    pub(crate) fn warn_if_push_is_lost(&mut self, changes: &mut Changes, user: UserId) {
        let exists = self.user(user).is_some_and(User::has_name);
        if exists && self.supports(Feature::Paging) && self.subscriptions_of(user).next().is_none()
        {
            self.edit_profile(changes, user, |profile| profile.has_lost_push = true);
            self.valid_devices(user).for_each(|row| changes.warn(row.id, PagingWarning::PushLost));
        }
    }

    fn forget_lost_push(&mut self, changes: &mut Changes, user: UserId) {
        if self.has_lost_push(user) {
            self.edit_profile(changes, user, |profile| profile.has_lost_push = false);
        }
    }

    pub(crate) fn request_test(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        device: DeviceId,
    ) -> Result<(), Refusal> {
        let own = self.subscription(device).filter(|(row, _)| row.user == user);
        let (_, old) = own.ok_or(Refusal::NoSubscription)?;
        if self.meta.push.is_paused {
            return Err(Refusal::PushOff);
        }
        let new = Subscription { test_ms: self.meta.last_at_ms, ..old.clone() };
        self.set_subscription(changes, device, Some(new));
        Ok(())
    }

    pub(crate) fn set_subscription(
        &mut self,
        changes: &mut Changes,
        device: DeviceId,
        subscription: Option<Subscription>,
    ) {
        let before = self.owner(device).map(|user| (user, self.push_problem(user)));
        self.edit_device(device, |row| row.push = subscription.map(Box::new));
        changes.devices.insert(device);
        if let Some((user, problem)) = before
            && problem != self.push_problem(user)
        {
            self.announce_availability(changes, user);
        }
    }

    /// Whether this round of an open urgent message has not been sent to the subscription.
    pub fn is_pending(&self, subscription: &Subscription, occasion: Occasion) -> bool {
        let Occasion::Urgent { conversation, seq, round } = occasion else { return false };
        self.push_index.open.contains(&(conversation, seq))
            && subscription.rung_round(conversation, seq) < round
    }

    /// Records that a service has accepted a page for a device, or that it has also arrived there.
    pub(crate) fn record_reach(
        &mut self,
        changes: &mut Changes,
        by: Responder,
        seq: Seq,
        status: Status,
    ) {
        let id = by.conversation;
        let is_drill =
            self.supports(Feature::Paging) && self.urgent(id, seq).is_some_and(|it| it.is_drill);
        self.edit_recipient(changes, id, seq, by.user, |recipient, now_ms| {
            set_once(&mut recipient.accepted_ms, now_ms);
            if status == Status::Accepted {
                return;
            }
            set_once(&mut recipient.shown_ms, now_ms);
            // The device in the user's hand matters more than one that merely displayed the push.
            if is_drill && (status == Status::Confirmed || recipient.proof.is_none()) {
                recipient.proof = Some(by.device);
            }
        });
        if status == Status::Confirmed {
            // This fails only if the user is no longer a recipient, and so has nothing to acknowledge.
            self.acknowledge(changes, by, seq).unwrap_or_default();
        }
    }

    fn record_push(&mut self, changes: &mut Changes, report: Report) {
        let Report { device, since_ms, occasion, status } = report;
        let Some((row, old)) = self.subscription(device) else { return };
        if old.since_ms != since_ms {
            return;
        }
        let user = row.user;
        let mut new = old.clone();
        let now_ms = self.meta.last_at_ms;
        match status {
            Status::Gone => {
                self.set_subscription(changes, device, None);
                return self.warn_if_push_is_lost(changes, user);
            }
            Status::Rejected(status) => new.rejection = status,
            Status::Delayed => {
                // Another server may have got through in the meantime.
                new.is_delayed |= self.is_pending(old, occasion);
                return self.set_subscription(changes, device, Some(new));
            }
            Status::Shown | Status::Confirmed => new.shown_ms = now_ms,
            Status::Accepted | Status::Skipped => {}
        }
        new.is_delayed &= status == Status::Skipped;
        // A receipt may overtake the sender's report.
        let is_accepted = matches!(status, Status::Accepted | Status::Shown | Status::Confirmed);
        if is_accepted {
            new.accepted_ms = now_ms;
            new.rejection = 0;
        }
        match occasion {
            Occasion::Test { at_ms } if at_ms == new.test_ms => new.test_ms = 0,
            Occasion::Test { .. } => {}
            Occasion::Unanswered { .. } | Occasion::Withdrawn { .. } | Occasion::Caution { .. } => {
                new.queued.retain(|queued| queued.occasion() != occasion)
            }
            Occasion::Urgent { conversation, seq, round } => {
                new.record_round(conversation, seq, round);
                if is_accepted {
                    self.record_reach(
                        changes,
                        Responder { user, device, conversation },
                        seq,
                        status,
                    );
                }
            }
            Occasion::Unread { conversation, upto } => {
                let Some(markers) = self.markers(user, conversation) else { return };
                let sent_ms = (status != Status::Skipped).then_some(now_ms);
                let old = new.pushed_in(conversation);
                new.record_pushed(advanced(old, upto.min(markers.last), markers.read, sent_ms));
            }
        }
        new.rung.retain(|(id, seq, _)| self.push_index.open.contains(&(*id, *seq)));
        new.pushed.retain(|pushed| {
            let is_recent = now_ms.abs_diff(pushed.at_ms) < limits::PUSH_GAP_MS;
            let markers = self.markers(user, pushed.conversation);
            markers.is_some_and(|markers| is_recent || markers.read < pushed.upto)
        });
        self.set_subscription(changes, device, Some(new));
    }
}

/// The progress after a report. `sent_ms` is `None` if the messages were skipped.
fn advanced(old: Pushed, upto: Seq, read: Seq, sent_ms: Option<u64>) -> Pushed {
    if upto <= old.upto {
        return old;
    }
    let at_ms = sent_ms.unwrap_or(old.at_ms);
    let begins_anew = read >= old.upto || at_ms.abs_diff(old.at_ms) >= limits::RINGING_WINDOW_MS;
    let before = if begins_anew { 0 } else { old.count };
    Pushed { upto, at_ms, count: before.saturating_add(sent_ms.is_some().into()), ..old }
}
