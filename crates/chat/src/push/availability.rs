//! Whether a person can be paged, and their own settings for that: mute and "away until".

use crate::changes::Changes;
use crate::ids::{ConversationId, UserId};
use crate::limits;
use crate::push::unreached::{Cause, Unreached};
use crate::push::urgent::Urgent;
use crate::refusal::Refusal;
use crate::state::State;

impl State {
    /// Whether the user is an active person of this cluster, and in the conversation.
    pub fn can_be_called(&self, user: UserId, conversation: ConversationId) -> bool {
        self.why_excluded(user, conversation).is_none()
    }

    /// Why the user cannot be a recipient of an urgent message in this conversation.
    pub(crate) fn why_excluded(&self, user: UserId, id: ConversationId) -> Option<Cause> {
        match self.active_user(user) {
            _ if !self.is_local(user) => Some(Cause::OtherCluster),
            Err(Refusal::Disabled) => Some(Cause::Disabled),
            Err(_) => Some(Cause::NoSuchUser),
            Ok(user) if user.account.bot => Some(Cause::Bot),
            Ok(_) => self.visibility(user, id).is_err().then_some(Cause::NotInRoom),
        }
    }

    /// Why no push reaches the user; `None` if one of their subscriptions works, as far as is known.
    pub fn push_problem(&self, user: UserId) -> Option<Cause> {
        let mut cause = Cause::NoSubscription;
        for (_, subscription) in self.subscriptions_of(user) {
            if subscription.rejection != 0 {
                cause = cause.max(Cause::PushRejected);
            } else if subscription.is_delayed {
                cause = Cause::PushDelayed;
            } else {
                return self.meta.push.is_paused.then_some(Cause::PushPaused);
            }
        }
        Some(cause)
    }

    /// Why a page in this conversation would not reach the user's phone. The log's time stands
    /// still in an idle cluster, so callers outside apply pass their own.
    pub fn unreached(&self, user: UserId, id: ConversationId, now_ms: u64) -> Option<Unreached> {
        let named = |cause| Unreached::new(self.name_of(user), cause);
        if let Some(cause) = self.why_excluded(user, id) {
            return Some(named(cause));
        }
        match self.away_until(user, now_ms) {
            None => self.push_problem(user).map(named),
            until_ms => Some(Unreached { until_ms, ..named(Cause::Away) }),
        }
    }

    /// Everybody whom the message addresses but does not reach.
    pub fn unreached_by(&self, urgent: &Urgent) -> Vec<Unreached> {
        let waiting = urgent.recipients.iter().filter(|recipient| {
            recipient.acknowledged_ms == 0 && (urgent.is_open() || recipient.accepted_ms == 0)
        });
        let unreached = waiting
            .filter_map(|it| self.unreached(it.user, urgent.conversation, self.meta.last_at_ms));
        urgent.excluded.iter().cloned().chain(unreached).collect()
    }

    /// The end of the user's absence, if they are away at this time.
    pub fn away_until(&self, user: UserId, now_ms: u64) -> Option<u64> {
        self.user(user)?.profile.away_until_ms.filter(|until_ms| now_ms < *until_ms)
    }

    /// The end of the user's last mute of the conversation, which may have passed.
    pub fn muted_until(&self, user: UserId, id: ConversationId) -> Option<u64> {
        let mutes = &self.user(user)?.profile.mutes;
        mutes.iter().find(|(muted, _)| *muted == id).map(|(_, until_ms)| *until_ms)
    }

    /// Ordinary messages from before this time are not pushed to the user.
    pub(crate) fn quiet_until(&self, user: UserId, id: ConversationId) -> Option<u64> {
        self.user(user)?.profile.away_until_ms.max(self.muted_until(user, id))
    }

    /// The end to store when a user asks for `asked_ms`. A time in the past ends the quiet period
    /// now, so that the messages which it held back are not pushed afterwards.
    fn quiet_end(&self, old_ms: Option<u64>, asked_ms: u64) -> Option<u64> {
        let now_ms = self.meta.last_at_ms;
        if asked_ms > now_ms {
            Some(asked_ms.min(limits::FOREVER_MS))
        } else {
            old_ms.map(|old_ms| old_ms.min(now_ms))
        }
    }

    pub(crate) fn set_away_until(&mut self, changes: &mut Changes, user: UserId, until_ms: u64) {
        let end = self.quiet_end(self.user(user).and_then(|it| it.profile.away_until_ms), until_ms);
        self.edit_profile(changes, user, |profile| profile.away_until_ms = end);
        self.announce_person(changes, user);
        self.announce_availability(changes, user);
    }

    pub(crate) fn mute(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        until_ms: u64,
    ) -> Result<(), Refusal> {
        self.visibility(user, id)?;
        let Some(end_ms) = self.quiet_end(self.muted_until(user, id), until_ms) else {
            return Ok(());
        };
        let mut mutes = self.active_user(user)?.profile.mutes.clone();
        mutes.retain(|(other, _)| *other != id && self.visibility(user, *other).is_ok());
        if mutes.len() >= limits::MUTES {
            let expired = mutes.iter().position(|(_, until_ms)| *until_ms <= self.meta.last_at_ms);
            mutes.remove(expired.ok_or(Refusal::TooManyMutes)?);
        }
        mutes.push((id, end_ms));
        self.edit_profile(changes, user, |profile| profile.mutes = mutes);
        changes.details.insert((id, Some(user)));
        Ok(())
    }

    /// Updates the clients that show whether this user can be paged.
    pub(crate) fn announce_availability(&self, changes: &mut Changes, user: UserId) {
        let paging = self.open_urgent().filter(|urgent| urgent.recipient(user).is_some());
        changes.details.extend(paging.map(|urgent| (urgent.conversation, None)));
    }
}
