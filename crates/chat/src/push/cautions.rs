//! Tells a webhook's recipients when paging rests on a guess. The response warns the sender too, but
//! monitoring systems ignore that.

use crate::changes::Changes;
use crate::ids::{ConversationId, DeviceId, MessageId, Seq, UserId};
use crate::messages::{Body, Run};
use crate::push::alert::Caution;
use crate::push::alert_plan::AlertPlan;
use crate::push::occasion::{QueuedKind, QueuedPush};
use crate::state::State;
use std::collections::BTreeSet;

impl Caution {
    /// Apply writes these texts, so they can change only with the format of the state.
    pub const fn text(self) -> &'static str {
        match self {
            Self::StillPaging => {
                "This recovery may not cover every alert that is paging, so paging continues until \
                 you acknowledge."
            }
            Self::Unlisted => {
                "This notification does not list all of its alerts, and did not page. Check at its \
                 source whether one of them is new."
            }
            Self::GuessedRecovery => {
                "A recovery stopped paging for this alert, but may belong to another one. Check \
                 that the alert has ended."
            }
        }
    }
}

/// A caution that is ready to be posted after its request.
pub(super) struct Draft {
    text: String,
    /// The position and send number of the alert that it is about, unless that is the request.
    alert: Option<(Seq, u64)>,
    /// These users get a push, even if they have muted the room.
    users: BTreeSet<UserId>,
}

impl State {
    /// Call this before carrying out the plan.
    pub(super) fn draft_caution(
        &self,
        hook: DeviceId,
        room: ConversationId,
        group: Option<u64>,
        plan: &AlertPlan,
    ) -> Option<Draft> {
        let caution = plan.caution?;
        let calls = self.hook_calls(hook)?;
        let text = format!("[rustchat] {}", caution.text());
        let guessed = || self.firing_in(hook, group).filter(|it| plan.guessed.contains(&it.key()));
        let users = match caution {
            Caution::StillPaging => {
                return Some(Draft { text, alert: None, users: BTreeSet::new() });
            }
            Caution::Unlisted => {
                let audience =
                    self.hook_audience(self.owner(hook)?, room, calls, self.meta.last_at_ms);
                audience.people.into_iter().chain(audience.owners).collect()
            }
            Caution::GuessedRecovery => {
                let pages = self
                    .open_pages(hook)
                    .filter(|page| guessed().any(|it| it.page == Some(page.seq)));
                pages.flat_map(|page| self.awaited_by(page)).collect()
            }
        };
        let text = format!("{}\n{text}", self.mention_line(calls));
        Some(Draft { text, alert: guessed().map(|it| (it.seq, it.number)).max(), users })
    }

    /// A caution replies to its alert instead of quoting it, so it keeps no text of a deleted alert.
    pub(super) fn post_caution(
        &mut self,
        changes: &mut Changes,
        room: ConversationId,
        request: MessageId,
        request_seq: Seq,
        draft: Draft,
    ) {
        let (seq, number) = draft.alert.unwrap_or((request_seq, request.number));
        let body = Body::reply(draft.text.trim_start(), MessageId { number, ..request });
        self.post_as(changes, request.device, room, &[body]);
        let push = QueuedPush { kind: QueuedKind::Caution, conversation: room, seq };
        for user in draft.users {
            if self.away_until(user, self.meta.last_at_ms).is_none() {
                self.queue_push(changes, user, push, |_| true);
            }
        }
    }

    /// A webhook posts no other replies.
    pub(super) fn is_caution(&self, run: &Run, body: &Body) -> bool {
        body.refers_to.is_some()
            && self.device(run.device).is_some_and(|it| it.row.hook().is_some())
    }
}
