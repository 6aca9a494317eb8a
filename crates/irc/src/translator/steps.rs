//! Runs the client's commands in order, and waits between their steps.

use super::{Refusable, Translator, View};
use crate::capabilities::Cap;
use crate::model::command::{REQUEST, SETTLE_TIME, Step, Waiting};
use crate::names;
use crate::numeric::ERR_NOSUCHNICK;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_wire::message::Request;
use std::collections::VecDeque;
use std::time::Instant;

/// The specification's limit for a label.
const LABEL_BYTES: usize = 64;

impl Translator {
    /// Adds a step at the end of the current command.
    pub(super) fn then(&mut self, step: Step) {
        self.steps.get_or_insert_default().push_back(step);
    }

    /// Adds a step before the other ones.
    pub(super) fn first(&mut self, step: Step) {
        self.steps.get_or_insert_default().push_front(step);
    }

    /// Runs the next step or begins the next command. Returns false if neither is possible.
    pub(super) fn run_command(&mut self, view: View<'_>) -> bool {
        if self.waiting.as_ref().is_some_and(|waiting| !self.is_over(view, waiting)) {
            return false;
        }
        self.waiting = None;
        let Some(steps) = &mut self.steps else { return self.begin_command(view.now) };
        match steps.front() {
            Some(Step::Post(_)) if self.sends.is_full() => return false,
            // Messages that a client sent before it quit are still submitted.
            Some(Step::Quit) if !self.sends.is_empty() => return false,
            _ => {}
        }
        let Some(step) = steps.pop_front() else {
            self.steps = None;
            self.out.end_response();
            return true;
        };
        if let Err(refusal) = self.run_step(view, step) {
            self.out.reply(refusal);
        }
        true
    }

    fn is_over(&self, view: View<'_>, waiting: &Waiting) -> bool {
        let is_stored = matches!(*waiting, Waiting::ReadTime(id, at_ms, _)
            if view.state.read_time(self.user, id) >= Some(at_ms));
        is_stored || waiting.deadline().is_some_and(|until| view.now >= until)
    }

    fn begin_command(&mut self, now: Instant) -> bool {
        let Some(message) = self.input.next_message() else {
            if self.input_ended {
                self.then(Step::Quit);
            }
            return self.input_ended;
        };
        if message.command.is_empty() {
            return true;
        }
        self.keepalive.on_heard(now);
        let has_labels = self.caps.has(Cap::Labels) && self.caps.has(Cap::Batch);
        let is_valid = |label: &String| has_labels && (1..=LABEL_BYTES).contains(&label.len());
        self.out.begin_response(message.tag("label").filter(is_valid));
        let waits = match message.command.as_str() {
            "PRIVMSG" | "NOTICE" | "BATCH" | "PONG" => false,
            "TAGMSG" if message.tag("+draft/unreact").is_none() => false,
            "PING" => self.login.is_none(),
            _ => !self.sends.is_settled(now),
        };
        if waits {
            self.then(Step::Settle);
        }
        self.then(Step::Execute(message));
        true
    }

    fn run_step(&mut self, view: View<'_>, step: Step) -> Refusable {
        match step {
            Step::Settle => self.waiting = Some(Waiting::Outcomes(view.now + SETTLE_TIME)),
            Step::Execute(message) => self.execute(view, &message)?,
            Step::Lookup(nick) => {
                let is_unknown = names::find_user(view.state, &nick).is_none();
                if is_unknown && let Some(name) = names::full_name(&nick) {
                    self.send(Request::Lookup { request: REQUEST, name: name.to_string() });
                    self.waiting = Some(Waiting::Lookup(nick));
                }
            }
            Step::Post(draft) => self.post(view, draft)?,
            Step::Change(request) => self.change_room(view, request)?,
            Step::Profile(change) => self.change_profile(view.state, change),
            Step::Quit => self.close("Goodbye"),
        }
        Ok(())
    }

    /// Why a change is not even tried. It would hold up all later commands until its time is over.
    pub(super) fn refusal_in_outage(&self) -> Option<String> {
        if self.sends.cluster.leader.is_some() {
            return None;
        }
        self.sends.outage().map(|outage| format!("{outage} Try again later."))
    }

    /// Handles the session's answer to the open request.
    pub(super) fn on_result(&mut self, state: &State, mut result: Result<(), (Refusal, String)>) {
        // A request whose time is over gets the refusal for "try again", whatever the cause.
        if let Err((refusal, why)) = &mut result
            && refusal.is_temporary()
            && let Some(outage) = self.sends.outage()
        {
            *why = format!("{outage} Try again later.");
        }
        match (self.waiting.take(), result) {
            (Some(Waiting::Profile(change)), result) => {
                self.on_profile_changed(state, &change, result.map_err(|(_, why)| why));
            }
            (Some(Waiting::Change(request)), result) => self.on_changed(request, result),
            (Some(Waiting::Push(request)), result) => self.on_push_changed(&request, result),
            // The next step reports an unknown user in its own way.
            (Some(Waiting::Lookup(nick)), Err((refusal, why)))
                if refusal != Refusal::NoSuchUser =>
            {
                self.reply(ERR_NOSUCHNICK, &[&nick], &why);
                self.steps = Some(VecDeque::new());
            }
            _ => {}
        }
    }
}
