//! Begins drills, and keeps each person's last result.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::limits;
use crate::messages::Body;
use crate::push::command::Drill;
use crate::push::urgent::{DrillResult, HookCalls, Urgency, Urgent};
use crate::refusal::Refusal;
use crate::rows::Device;
use crate::state::State;

/// Apply writes this text, so it can change only with the format of the state.
const TEXT: &str = "This is a drill, not an incident. Please acknowledge it, or answer `ack`.";

impl Drill {
    fn calls(&self) -> HookCalls {
        HookCalls { people: self.people.clone(), all: self.people.is_empty(), urgent: true }
    }
}

impl State {
    /// The drill's record, or why it has none; `None` while it can still be applied.
    pub fn drill_outcome(&self, drill: &Drill) -> Option<Result<&Urgent, Refusal>> {
        let mut records = self.user(drill.bot).into_iter().flat_map(|bot| &bot.urgent);
        match records.find(|urgent| urgent.is_drill && urgent.cause == drill.id) {
            Some(urgent) => Some(Ok(urgent)),
            None => self.call_of_drill(drill).err().map(Err),
        }
    }

    fn call_of_drill(&self, drill: &Drill) -> Result<Urgent, Refusal> {
        self.require(Feature::Push)?;
        if !self.active_user(drill.bot)?.account.bot {
            return Err(Refusal::NotBot);
        }
        if self.eraser_of(drill.bot).is_none() && self.device(drill.device).is_some() {
            return Err(Refusal::DeviceTaken);
        }
        if drill.people.len() > limits::URGENT_RECIPIENTS {
            return Err(Refusal::UrgentRecipients);
        }
        self.may_hook(drill.bot, drill.room)?;
        let rounds = drill.rounds.clamp(1, limits::URGENT_ROUNDS);
        let call = self.call(drill.bot, drill.room, self.named_by(&drill.calls(), drill.room))?;
        Ok(Urgent { is_drill: true, cause: drill.id, rounds, ..call })
    }

    pub(crate) fn begin_drill(&mut self, changes: &mut Changes, drill: &Drill) {
        if self.drill_outcome(drill).is_some() {
            return;
        }
        let Ok(call) = self.call_of_drill(drill) else { return };
        let device = self.eraser_of(drill.bot).unwrap_or(drill.device);
        if self.device(device).is_none() {
            let row = Device::without_login(device, drill.bot, self.meta.last_at_ms);
            self.insert_device(changes, Device { seen_at_ms: 0, ..row });
        }
        let text = Urgency::Drill.mark(&format!("{TEXT} {}", self.mention_line(&drill.calls())));
        self.post_as(changes, device, drill.room, &[Body::text(text)]);
        self.open_call(changes, device, call);
    }

    /// Receipts and acknowledgements that follow the drill's end still count.
    pub(crate) fn record_drill(&mut self, changes: &mut Changes, drill: &Urgent) {
        // A restore may have set the log's time back, so a result from the future is an old one.
        let later_ms = drill.at_ms.saturating_add(1)..=self.meta.last_at_ms;
        for recipient in &drill.recipients {
            let reach = self.reach(recipient);
            let result =
                DrillResult { at_ms: drill.at_ms, reach, was_pushed: recipient.accepted_ms > 0 };
            if let Some(user) = self.users.get_mut(&recipient.user)
                && user.is_active()
                && !later_ms.contains(&user.account.drill.at_ms)
                && user.account.drill != result
            {
                user.account.drill = result;
                changes.users.insert(user.id);
            }
        }
    }
}
