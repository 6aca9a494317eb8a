//! Reminds the recipient of an urgent message in each round, and reports acknowledgements to them
//! and to its sender.

use super::Translator;
use crate::capabilities::Cap;
use crate::line::Line;
use crate::model::calls::Call;
use crate::names;
use rustchat_chat::push::Urgent;
use rustchat_chat::state::State;
use std::collections::BTreeMap;

impl Translator {
    /// Notes that an urgent message may have changed. Its notices wait until the session is idle,
    /// so that they follow the message.
    pub const fn on_details_changed(&mut self) {
        self.calls.is_current = false;
    }

    pub(super) fn write_calls(&mut self, state: &State) {
        let mut before = std::mem::take(&mut self.calls.rounds);
        for (call, (urgent, round)) in self.open_calls(state) {
            self.calls.rounds.insert(call, round);
            if before.remove(&call) != Some(round) && call.recipient == self.user {
                self.write_about(urgent, &self.reminder(state, call, urgent));
            }
        }
        for call in before.into_keys() {
            if let Some(urgent) = state.urgent(call.conversation, call.seq)
                && urgent.recipient(call.recipient).is_some_and(|it| it.acknowledged_ms > 0)
                && state.visibility(self.user, call.conversation).is_ok()
            {
                self.write_about(urgent, &self.confirmation(state, call, urgent));
            }
        }
    }

    fn open_calls<'a>(&self, state: &'a State) -> BTreeMap<Call, (&'a Urgent, u32)> {
        let mut calls = BTreeMap::new();
        for urgent in state.open_urgent() {
            let Some(device) = state.device(urgent.message.device) else { continue };
            let sender = device.row.user;
            let Urgent { conversation, seq, .. } = *urgent;
            for recipient in &urgent.recipients {
                if [sender, recipient.user].contains(&self.user) && state.awaits(urgent, recipient)
                {
                    let call = Call { conversation, seq, sender, recipient: recipient.user };
                    calls.insert(call, (urgent, recipient.round));
                }
            }
        }
        calls
    }

    /// A reminder begins with the nick, so that clients highlight it.
    fn reminder(&self, state: &State, call: Call, urgent: &Urgent) -> String {
        let Urgent { round, rounds, is_drill, .. } = *urgent;
        let kind = if is_drill { "DRILL" } else { "URGENT" };
        let sender = self.nick_of(state, call.sender);
        let target = state.room(call.conversation).map_or_else(|| sender.clone(), names::channel);
        format!(
            "{}: {kind} from {sender} ({round} of {rounds}). To acknowledge, send \"ack\" to {target}",
            self.nick
        )
    }

    fn confirmation(&self, state: &State, call: Call, urgent: &Urgent) -> String {
        let kind = if urgent.is_drill { "drill" } else { "urgent message" };
        if call.recipient == self.user {
            format!("You have acknowledged the {kind} from {}", self.nick_of(state, call.sender))
        } else {
            format!("{} has acknowledged your {kind}", self.nick_of(state, call.recipient))
        }
    }

    /// Writes a notice into the message's channel, if the client is in it.
    fn write_about(&mut self, urgent: &Urgent, text: &str) {
        let target = self.shown(urgent.conversation).map_or(self.nick.as_str(), |(name, _)| name);
        let mut line = Line::new(&self.server, "NOTICE").param(target).text(text);
        if self.caps.has(Cap::Tags) {
            line = line.replying_to(&urgent.message.to_string());
        }
        self.out.push(line);
    }
}
