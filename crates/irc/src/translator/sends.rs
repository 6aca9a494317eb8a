//! Submits the client's messages and reports their outcomes. Echoes and labeled answers come from
//! the acknowledgement, so only after a majority has the message.

use super::{Translator, View};
use crate::capabilities::Cap;
use crate::model::command::Draft;
use crate::model::send_window::Unconfirmed;
use crate::numeric::RPL_AWAY;
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ONLY_GROUP, Seq};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_wire::message::{Ack, MarkEntry, Request};

use std::time::Instant;

impl Translator {
    pub(super) fn submit(&mut self, to: Target, draft: Draft, since: Instant) {
        self.sends.last += 1;
        let number = self.sends.last;
        let label = self.out.take_label();
        self.sends.pending.push_back(Unconfirmed { number, to, draft, label, since });
        if self.sends.resend.is_none() {
            self.send(self.sends.message(self.sends.pending.len() - 1));
        }
    }

    /// Returns whether something was due.
    pub(super) fn check_sends(&mut self, now: Instant) -> bool {
        if self.sends.resend.take_if(|at| now >= *at).is_some() {
            self.send(self.sends.message(0));
            return true;
        }
        if self.sends.warn_at().is_none_or(|at| now < at) {
            return false;
        }
        self.sends.warned = true;
        let why = self.sends.outage();
        let why = why.as_deref().unwrap_or("The cluster is busy, or its disks are full.");
        self.notice(&format!("{why} Your messages wait here: stay connected."));
        true
    }

    pub(super) fn warn_of_unconfirmed(&mut self) {
        if !self.sends.is_empty() {
            let count = self.sends.pending.len();
            self.notice(&format!("The last {count} of your messages may not have been stored."));
        }
    }

    pub(super) fn on_ack(&mut self, view: View<'_>, ack: &Ack) {
        for run in &ack.outcomes {
            let numbers = run.first_number..run.first_number + u64::from(run.count);
            let oldest = self.sends.pending.front().map_or(u64::MAX, |oldest| oldest.number);
            if let Outcome::Refused(refusal) = run.outcome
                && self.sends.is_own(numbers.start)
                && numbers.end <= oldest
            {
                self.notice(&format!("A room of another cluster refused your message: {refusal}"));
            }
            let is_meant = |sent: &mut Unconfirmed| numbers.contains(&sent.number);
            while let Some(sent) = self.sends.pending.pop_front_if(is_meant) {
                let offset = sent.number - numbers.start;
                self.on_outcome(view, sent, run.outcome, offset);
            }
        }
        // The session gives no outcome for a message that it has dropped, until it gets it again.
        let is_skipped = self.sends.pending.front().is_some_and(|sent| sent.number <= ack.upto);
        if ack.expected.is_some() || is_skipped {
            self.sends.resend.get_or_insert(view.now);
        }
        if self.sends.is_empty() {
            self.sends.pending.shrink_to_fit();
            if std::mem::take(&mut self.sends.warned) {
                self.notice("The cluster has confirmed your messages.");
            }
        }
    }

    fn on_outcome(&mut self, view: View<'_>, sent: Unconfirmed, outcome: Outcome, offset: u64) {
        let state = view.state;
        let Unconfirmed { number, to, draft, label, .. } = sent;
        let (conversation, seq, at_ms) = match outcome {
            Outcome::Committed { conversation, first_seq, at_ms } => {
                (conversation, first_seq + offset, at_ms)
            }
            Outcome::Accepted { conversation, at_ms } => (conversation, Seq::ZERO, at_ms),
            Outcome::Refused(refusal) => {
                let lines = self.not_sent(&draft, refusal).into_iter().collect();
                return self.out.respond(label, lines);
            }
        };
        self.keepalive.has_new_messages = true;
        // Most clients report no read markers, so sending a message marks the conversation as read.
        // A mention that the client was not sent must stay unread.
        let omitted = self.omitted_mentions(state, conversation);
        let read = omitted.first().map_or(seq, |mention| mention.previous().min(seq));
        let mark = MarkEntry { conversation, user: None, delivered: seq, read };
        self.send(Request::Mark(vec![mark]));
        let mut away = match to {
            Target::User(user) if user != self.user && draft.body.kind == BodyKind::Text => {
                let why = if draft.is_notice { None } else { self.absence(view, user) };
                why.map(|why| self.numeric(RPL_AWAY, &[&draft.target], why))
            }
            _ => None,
        };
        let run = Run {
            conversation,
            first_seq: seq,
            at_ms,
            sender: self.user,
            sender_name: String::new(),
            origin: state.meta().cluster,
            device: self.device,
            group: ONLY_GROUP,
            first_number: number,
            bodies: vec![draft.body],
        };
        let envelope = self.envelope_to(state, &run, draft.target);
        let is_echoed = self.caps.has(Cap::Echo);
        let is_received = to == Target::User(self.user);
        for (label, is_shown) in [(label, is_echoed), (None, is_received)] {
            let mut lines = Vec::new();
            if is_shown {
                self.render(&envelope, number, &run.bodies[0], &mut lines);
            }
            lines.extend(away.take());
            self.out.respond(label, lines);
        }
    }
}
