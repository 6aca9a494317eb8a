//! Derives which pushes a subscription has not had. Presence plays no part, since an idle desktop
//! would swallow them.

use crate::ids::{DeviceId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind, Run};
use crate::push::occasion::{Occasion, QueuedKind};
use crate::push::subscription::Subscription;
use crate::push::urgent::{Reach, Urgent};
use crate::rooms::ListedRoom;
use crate::rooms::note::Note;
use crate::rows::{Notify, RoomMember};
use crate::state::{Listed, State};
use std::ops::Bound;

/// A push that stays due until a [`crate::push::Report`] about its occasion is applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Due {
    pub occasion: Occasion,
    /// The unread messages begin after this seq.
    pub after: Seq,
    /// Set if only these of them count, which mention the user.
    pub only: Option<Vec<Seq>>,
    /// Messages from before this time do not count.
    pub since_ms: u64,
    /// Log time of the conversation's last push.
    pub last_ms: u64,
    /// The pause that must follow that push.
    pub gap_ms: u64,
}

impl Due {
    const fn at_once(occasion: Occasion) -> Self {
        Self { occasion, after: Seq::ZERO, only: None, since_ms: 0, last_ms: 0, gap_ms: 0 }
    }
}

impl State {
    /// The pushes that a device has not had, in the order of their occasions.
    pub fn due(&self, device: DeviceId) -> Vec<Due> {
        let Some((row, subscription)) = self.subscription(device) else { return Vec::new() };
        let user = row.user;
        if self.meta.push.is_paused {
            return Vec::new();
        }
        let urgent = self.open_urgent().filter_map(|urgent| {
            let round = urgent.recipient(user).filter(|it| self.rings(urgent, it))?.round;
            let Urgent { conversation, seq, .. } = *urgent;
            let is_new = round > subscription.rung_round(conversation, seq);
            is_new.then_some(Occasion::Urgent { conversation, seq, round })
        });
        let at_ms = subscription.test_ms;
        let test = (at_ms > 0).then_some(Occasion::Test { at_ms });
        let listed = self.listed_after(user, Bound::Unbounded);
        let unread = listed.filter_map(|listed| self.due_in(user, subscription, listed));
        let is_away = self.away_until(user, self.meta.last_at_ms).is_some();
        let queued = subscription.queued.iter().filter(|it| {
            it.kind == QueuedKind::Withdrawn
                || !is_away && self.visibility(user, it.conversation).is_ok()
        });
        urgent
            .chain(queued.map(|it| it.occasion()))
            .chain(test)
            .map(Due::at_once)
            .chain(unread)
            .collect()
    }

    fn due_in(&self, user: UserId, subscription: &Subscription, listed: Listed<'_>) -> Option<Due> {
        let conversation = listed.id();
        let markers = self.markers(user, conversation)?;
        let pushed = subscription.pushed_in(conversation);
        let hidden =
            listed.visibility().first_seq().previous().max(self.removed_upto(conversation));
        let after = markers.read.max(hidden).max(pushed.upto);
        if markers.last <= after {
            return None;
        }
        // A restore may have set the log's time back.
        let own_ms = Some(subscription.since_ms).filter(|ms| *ms <= self.meta.last_at_ms);
        let since_ms = own_ms.unwrap_or(0).max(self.meta.push.since_ms);
        let since_ms = since_ms.max(self.quiet_until(user, conversation).unwrap_or(0));
        let mut only = None;
        let last_at_ms = match listed {
            Listed::Direct(direct) => direct.row.last_at_ms,
            Listed::Room(ListedRoom { room, member }) => {
                let invitation = member.open_invitation();
                match member.notify {
                    Notify::Nothing if invitation.is_none() => return None,
                    Notify::All if room.unread(member) > 0 => {}
                    Notify::All | Notify::Nothing => only = Some(Vec::new()),
                    Notify::Mentions => only = Some(room.unread_mentions(member)),
                }
                if let Some((seqs, invitation)) = only.as_mut().zip(invitation) {
                    seqs.insert(seqs.partition_point(|seq| *seq < invitation.seq), invitation.seq);
                }
                // The room's time ignores system messages.
                if invitation.is_some() { self.meta.last_at_ms } else { room.row.last_at_ms }
            }
        };
        let mut upto = markers.last;
        if let Some(seqs) = &mut only {
            seqs.retain(|seq| *seq > after);
            upto = *seqs.last()?;
        }
        (last_at_ms >= since_ms).then_some(Due {
            occasion: Occasion::Unread { conversation, upto },
            after,
            only,
            since_ms,
            last_ms: pushed.at_ms,
            gap_ms: limits::PUSH_GAP_MS,
        })
    }

    /// Whether this message is a reason for an [`Occasion::Unread`]. The state has no bodies, so
    /// the caller reads it, as the user may see it.
    pub fn is_worth_a_push(
        &self,
        user: UserId,
        due: &Due,
        run: &Run,
        seq: Seq,
        body: &Body,
    ) -> bool {
        // An urgent message that has ended without reaching the user still counts as a plain one.
        let is_rung = self.urgent(run.conversation, seq).is_some_and(|urgent| {
            urgent
                .recipient(user)
                .is_some_and(|it| urgent.is_open() || self.reach(it) >= Reach::Accepted)
        });
        (body.kind == BodyKind::Text || self.is_invitation_of(user, run, seq))
            && run.sender != user
            && run.at_ms >= due.since_ms
            && seq > due.after
            && due.only.as_ref().is_none_or(|only| only.contains(&seq))
            && !is_rung
            // A caution has a push of its own.
            && !self.is_caution(run, body)
    }

    /// Whether this is the system message about the user's open invitation, or its lost-message
    /// marker.
    pub fn is_invitation_of(&self, user: UserId, run: &Run, seq: Seq) -> bool {
        let member = self.room(run.conversation).and_then(|room| room.member(user));
        let invitation = member.and_then(RoomMember::open_invitation);
        // The seq alone is not enough. When a room's owner rejects a join, the copy reopens the
        // invitation without a system message, and any other message can get that seq.
        invitation.is_some_and(|it| it.seq == seq)
            && (run.is_lost()
                || matches!(run.body_at(seq).and_then(Note::of), Some(Note::Invited(_))))
    }
}
