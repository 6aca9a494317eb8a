//! Reminds the recipient of an urgent message in each round, and reports acknowledgements to them
//! and to its sender. Also highlights what concerns the user without containing their nick.

use super::Translator;
use crate::capabilities::Cap;
use crate::line::Line;
use crate::model::calls::Call;
use crate::model::update::Channel;
use crate::names;
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::push::{Cause, PagingWarning, Urgent};
use rustchat_chat::state::State;
use rustchat_chat::text::mentions::Mentions;
use std::collections::BTreeMap;

impl Translator {
    /// Notes that an urgent message may have changed. Its notices wait until the session is idle,
    /// so that they follow the message.
    pub const fn on_details_changed(&mut self) {
        self.calls.is_current = false;
    }

    pub(super) fn write_calls(&mut self, state: &State) {
        self.write_mentions_of_invitee(state);
        let mut before = std::mem::take(&mut self.calls.rounds);
        let known = std::mem::take(&mut self.calls.unreached);
        for (call, (urgent, round)) in self.open_calls(state) {
            self.calls.rounds.insert(call, round);
            let last_round = before.remove(&call);
            if call.recipient == self.user {
                if last_round != Some(round) {
                    self.write_about(urgent, &self.reminder(state, call, urgent));
                }
            } else if let Some(unreached) =
                state.unreached(call.recipient, call.conversation, state.meta().last_at_ms)
            {
                self.calls.unreached.insert((call, unreached.cause));
                // The other causes were in the warning that followed the message.
                let is_failure =
                    unreached.cause.is_about_push() && unreached.cause != Cause::NoSubscription;
                let is_news = last_round.is_some() || is_failure;
                if is_news && !known.contains(&(call, unreached.cause)) {
                    let warning = PagingWarning::NotPaged(vec![unreached]);
                    self.write_about(urgent, &format!("{}: {warning}", self.nick));
                }
            }
        }
        for call in before.into_keys() {
            if let Some(urgent) = state.urgent(call.conversation, call.seq)
                && let Some(text) = self.outcome(state, call, urgent)
                && state.visibility(self.user, call.conversation).is_ok()
            {
                self.write_about(urgent, &text);
            }
        }
    }

    /// An IRC client gets a room's messages only after it has joined.
    fn write_mentions_of_invitee(&mut self, state: &State) {
        let told = std::mem::take(&mut self.calls.mentions_of_invitee);
        let invited = self.rooms.iter().filter(|(_, channel)| matches!(channel, Channel::Invited));
        for room in Vec::from_iter(invited.filter_map(|(id, _)| state.room(*id))) {
            let unread = room.reader(self.user).map(|member| room.unread_mentions(member));
            let Some(last) = unread.and_then(|seqs| seqs.last().copied()) else { continue };
            self.calls.mentions_of_invitee.insert(room.row.id, last);
            if told.get(&room.row.id).is_none_or(|told| *told < last) {
                let channel = names::channel(room);
                let nick = &self.nick;
                let text = format!("{nick}: you were mentioned in {channel}. JOIN it to read");
                self.write(Line::new(&self.server, "NOTICE").param(nick).text(&text), false);
            }
        }
    }

    fn open_calls<'a>(&self, state: &'a State) -> BTreeMap<Call, (&'a Urgent, u32)> {
        let mut calls = BTreeMap::new();
        for urgent in state.open_urgent() {
            let Some(device) = state.device(urgent.message.device) else { continue };
            let sender = device.row.user;
            let Urgent { conversation, seq, .. } = *urgent;
            let own = urgent.recipient(self.user).map_or(&[][..], std::slice::from_ref);
            for recipient in if sender == self.user { &urgent.recipients } else { own } {
                // A sender also follows those who have dropped out, and is told of them.
                let is_followed = sender == self.user && recipient.acknowledged_ms == 0;
                if is_followed || state.awaits(urgent, recipient) {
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
        let needs_code =
            urgent.recipient(self.user).is_some_and(|it| state.needs_proof(urgent, it));
        let code = if needs_code { " and the code from the push notification" } else { "" };
        let merged = if urgent.merged > 0 {
            format!(", with {} earlier messages", urgent.merged)
        } else {
            String::new()
        };
        let room = state.room(call.conversation);
        let is_invitee = room.is_some_and(|room| !room.role(self.user).is_present());
        let join = if is_invitee { format!("JOIN {target} and ") } else { String::new() };
        format!(
            "{}: {kind} from {sender} ({round} of {rounds}){merged}. To acknowledge, {join}send \
             \"ack\"{code} to {target}",
            self.nick
        )
    }

    /// Follows a message with a notice that begins with the nick, if it mentions one of the user's
    /// teams, or says that nobody answered their page. Clients highlight only the nick.
    pub(super) fn highlight(&mut self, state: &State, run: &Run, body: &Body, message: MessageId) {
        let text = if run.sender == self.user {
            body.metadata()
                .is_unanswered
                .then(|| "nobody has acknowledged your urgent message".to_owned())
        } else if run.is_in_room()
            && body.metadata().urgency.is_none()
            && !state.teams().teams.is_empty()
        {
            let mentions = Mentions::in_body(body, state.meta().format);
            let team =
                state.teams_in(&mentions, run.sender).find(|it| it.members.contains(&self.user));
            team.map(|team| format!("{} has mentioned your team @{}", run.sender_name, team.name))
        } else {
            None
        };
        if let Some(text) = text {
            self.write_notice(run.conversation, message, &format!("{}: {text}", self.nick));
        }
    }

    /// Why a call has ended, if somebody has responded.
    fn outcome(&self, state: &State, call: Call, urgent: &Urgent) -> Option<String> {
        if urgent.recipient(call.recipient)?.acknowledged_ms > 0 {
            return Some(self.confirmation(state, call, urgent));
        }
        let taker = self.nick_of(state, urgent.taken_by.filter(|_| call.recipient == self.user)?);
        Some(format!(
            "{taker} has taken the urgent message from {}",
            self.nick_of(state, call.sender)
        ))
    }

    fn confirmation(&self, state: &State, call: Call, urgent: &Urgent) -> String {
        let kind = if urgent.is_drill { "drill" } else { "urgent message" };
        if call.recipient == self.user {
            format!("You have acknowledged the {kind} from {}", self.nick_of(state, call.sender))
        } else {
            format!("{} has acknowledged your {kind}", self.nick_of(state, call.recipient))
        }
    }

    fn write_about(&mut self, urgent: &Urgent, text: &str) {
        self.write_notice(urgent.conversation, urgent.message, text);
    }

    /// Writes a notice into the message's channel, if the client is in it.
    fn write_notice(&mut self, conversation: ConversationId, message: MessageId, text: &str) {
        let target = self.shown(conversation).map_or(self.nick.as_str(), |(name, _)| name);
        let mut line = Line::new(&self.server, "NOTICE").param(target).text(text);
        if self.caps.has(Cap::Tags) {
            line = line.replying_to(&message.to_string());
        }
        self.out.push(line);
    }
}
