//! `MARKREAD`: IRC's read markers are times, those of the chat are seqs. Each moves the other.

use super::history::timestamp;
use super::{Action, Refusable, Translator, View};
use crate::capabilities::Cap;
use crate::input::Message;
use crate::line::Line;
use crate::model::command::{SETTLE_TIME, Waiting};
use crate::model::update::Update;
use crate::query::Query;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::state::State;
use rustchat_chat::text::time::rfc3339;
use rustchat_wire::message::{MarkEntry, Request};

impl Translator {
    pub(super) fn on_markread(&mut self, view: View<'_>, message: &Message) -> Refusable {
        let usage = "Usage: MARKREAD <target> [timestamp=YYYY-MM-DDThh:mm:ss.sssZ]";
        let refusal = |code: &str| self.fail(&["MARKREAD", code], usage);
        let target = message.params.first().ok_or_else(|| refusal("NEED_MORE_PARAMS"))?;
        let parse = |text: &String| timestamp(text).ok_or_else(|| refusal("INVALID_PARAMS"));
        let time = message.params.get(1).map(parse).transpose()?;
        // A marker never moves back, so one in the future would hide what is yet to be written.
        let time = time.map(|time| time.min(view.now_ms.max(view.state.meta().last_at_ms)));
        let Some(id) = self.conversation(view.state, target) else {
            return Err(self.marker_line(target, 0));
        };
        self.updates.push_back(Update::MarkRead(id, target.clone(), time));
        Ok(())
    }

    pub(super) fn mark_read(
        &mut self,
        view: View<'_>,
        id: ConversationId,
        target: &str,
        time: Option<u64>,
    ) {
        let Some(time) = time else {
            if let Some(time) = self.read_time(view.state, id) {
                self.out.reply(self.marker_line(target, time));
            }
            return;
        };
        let Some(answer) = self.read(Query::SeqAtTime(id, time)) else { return };
        if answer.is_unavailable {
            return self.out.reply(self.unavailable(&["MARKREAD", "INTERNAL_ERROR", target]));
        }
        let mark =
            |(conversation, read)| MarkEntry { conversation, user: None, delivered: read, read };
        self.send(Request::Mark(answer.seqs.into_iter().map(mark).collect()));
        self.raise_read_time(id, time);
        if view.state.supports(Feature::Administration) {
            self.actions.push(Action::ReadTime(self.user, id, time));
            self.waiting = Some(Waiting::ReadTime(id, time, view.now + SETTLE_TIME));
        }
        self.updates.push_front(Update::MarkRead(id, target.to_owned(), None));
    }

    /// Notes that the user's read marker or read time may have moved.
    pub fn on_marker(&mut self, id: ConversationId) {
        if self.caps.has(Cap::ReadMarker) && self.login.is_none() {
            self.updates.push_back(Update::Marker(id));
        }
    }

    pub(super) fn write_marker(&mut self, state: &State, id: ConversationId) {
        let reported = self.read_times.get(&id).copied().unwrap_or(0);
        if let Some(target) = self.target(state, id, self.user)
            && let Some(time) = self.read_time(state, id).filter(|time| *time > reported)
        {
            self.out.push(self.marker_line(&target, time));
        }
    }

    /// The time up to which the user has read, or 0; `None` while a query is pending. The caller
    /// must send it to the client.
    pub(super) fn read_time(&mut self, state: &State, id: ConversationId) -> Option<u64> {
        let has_only_notes = state.room(id).is_some_and(|room| room.row.last_at_ms == 0);
        let mut time = state.read_time(self.user, id);
        if let Some(markers) =
            state.markers(self.user, id).filter(|m| m.read > Seq::ZERO && !has_only_notes)
        {
            let answer =
                self.read(Query::Messages(id, SeqRange::new(markers.read, markers.read)))?;
            time = time.max(answer.runs.first().map(|run| run.at_ms));
        }
        Some(self.raise_read_time(id, time.unwrap_or(0)))
    }

    fn raise_read_time(&mut self, id: ConversationId, time: u64) -> u64 {
        let reported = self.read_times.entry(id).or_default();
        *reported = time.max(*reported);
        *reported
    }

    pub(super) fn marker_line(&self, target: &str, time: u64) -> Line {
        let time = if time == 0 { "*".to_owned() } else { format!("timestamp={}", rfc3339(time)) };
        Line::new(&self.server, "MARKREAD").params(&[target, &time])
    }
}
