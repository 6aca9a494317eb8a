//! Begins drills, checks the proof that their pushes arrived, and keeps each person's last result.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{DeviceId, UserId};
use crate::limits;
use crate::messages::{Body, Metadata};
use crate::push::audience::Audience;
use crate::push::command::{Drill, Status};
use crate::push::format_7;
use crate::push::responses::Responder;
use crate::push::urgency::Urgency;
use crate::push::urgent::{DrillResult, HookCalls, Recipient, Urgent};
use crate::refusal::Refusal;
use crate::rows::Device;
use crate::state::State;

/// Apply writes this text, so it can change only with the format of the state.
const TEXT: &str = "This is a drill, not an incident. Tap its push notification, or answer `ack` \
                    and the code from that notification.";

impl Drill {
    fn calls(&self) -> HookCalls {
        HookCalls {
            people: self.people.clone(),
            all: self.people.is_empty(),
            ..HookCalls::default()
        }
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
        let is_current = self.supports(Feature::Paging);
        if drill.people.len() > self.recipient_limit() {
            return Err(Refusal::UrgentRecipients);
        }
        self.may_hook(drill.bot, drill.room)?;
        let rounds = drill.rounds.clamp(1, limits::URGENT_ROUNDS);
        let call = if is_current {
            let mut audience = Audience::new(self, drill.bot, drill.room);
            audience.add_calls(&drill.calls());
            Urgent {
                excluded: audience.excluded(),
                ..self.page(drill.bot, drill.room, audience.people)?
            }
        } else {
            self.page_in_format_7(drill.bot, drill.room, self.named_by(&drill.calls(), drill.room))?
        };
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
        let text = if self.supports(Feature::Paging) { TEXT } else { format_7::DRILL_TEXT };
        let text = Urgency::Drill.mark(&format!("{text} {}", self.mention_line(&drill.calls())));
        let metadata = Metadata { urgency: Some(Urgency::Drill), ..Metadata::default() };
        self.post_as(changes, device, drill.room, &[Body::text(text).with_metadata(metadata)]);
        self.start_paging(changes, device, call);
    }

    /// The six digits that only this device's push of the drill contains.
    pub fn drill_code(&self, drill: &Urgent, device: DeviceId) -> u32 {
        let key = blake3::derive_key("rustchat drill code 1", &self.meta.push.key.0);
        let input =
            [&device.0[..], &drill.cause.to_be_bytes(), &drill.at_ms.to_be_bytes()].concat();
        let [a, b, c, d, ..] = *blake3::keyed_hash(&key, &input).as_bytes();
        100_000 + u32::from_be_bytes([a, b, c, d]) % 900_000
    }

    /// Whether an open drill lacks proof that a push reached this recipient, and could still get it.
    pub fn needs_proof(&self, urgent: &Urgent, recipient: &Recipient) -> bool {
        self.supports(Feature::Paging)
            && urgent.is_drill
            && urgent.is_open()
            && recipient.proof.is_none()
            && self.subscriptions_of(recipient.user).next().is_some()
    }

    /// Whether a drill's push counts as having reached this recipient.
    pub const fn was_pushed(&self, recipient: &Recipient) -> bool {
        if self.supports(Feature::Paging) {
            recipient.proof.is_some()
        } else {
            recipient.accepted_ms > 0
        }
    }

    /// The user's open drills, and the last one that has ended.
    pub(crate) fn drills_of(&self, user: UserId) -> impl Iterator<Item = &Urgent> {
        let last_ms = self.user(user).map(|user| user.account.drill.at_ms);
        let drills = self.push_index.drills.iter().filter_map(|(id, seq)| self.urgent(*id, *seq));
        drills.filter(move |drill| {
            (drill.is_open() || Some(drill.at_ms) == last_ms) && drill.recipient(user).is_some()
        })
    }

    /// Acknowledges the drill whose push had this code. A push without text does not name its room,
    /// so the code counts in any conversation.
    pub(crate) fn confirm_drill(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        code: u32,
    ) -> Result<(), Refusal> {
        let found = self.drills_of(user).find_map(|drill| {
            let mut devices = self.subscriptions_of(user).map(|(row, _)| row.id);
            let device = devices.find(|device| self.drill_code(drill, *device) == code)?;
            Some((Responder { user, device, conversation: drill.conversation }, drill.seq))
        });
        let (by, seq) = found.ok_or(Refusal::WrongDrillCode)?;
        self.record_reach(changes, by, seq, Status::Confirmed);
        Ok(())
    }

    /// Receipts and acknowledgements that follow the drill's end still count.
    pub(crate) fn record_drill(&mut self, changes: &mut Changes, drill: &Urgent) {
        // A restore may have set the log's time back, so a result from the future is an old one.
        let later_ms = drill.at_ms.saturating_add(1)..=self.meta.last_at_ms;
        for recipient in &drill.recipients {
            if self.away_until(recipient.user, drill.at_ms).is_some()
                && recipient.acknowledged_ms == 0
            {
                continue;
            }
            let reach = self.reach(recipient);
            let result =
                DrillResult { at_ms: drill.at_ms, reach, was_pushed: self.was_pushed(recipient) };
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
