//! The queue of updates for the client.

use super::{QueryState, Translator, View, explained};
use crate::line::Line;
use crate::model::update::Update;
use rustchat_chat::ids::Seq;
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::rooms::note::Note;
use rustchat_wire::message::{MarkEntry, Reply, Request};
use std::time::Duration;

impl Translator {
    pub(super) fn queue_update(&mut self, message: Reply) {
        match message {
            Reply::Push { runs, .. } => {
                let runs = runs.into_iter().filter(|run| !run.is_placeholder());
                self.updates.extend(runs.map(|run| Update::Messages(run, 0)));
            }
            Reply::Conversations(infos) => {
                let rooms = infos.iter().filter(|info| info.room.is_some());
                self.updates.extend(rooms.map(|info| Update::Room(info.id)));
            }
            Reply::Marked(marks) => {
                let own = Some(self.user);
                for mark in marks.iter().filter(|mark| mark.user == own) {
                    self.on_marker(mark.conversation);
                }
            }
            other => self.updates.push_back(Update::Session(Box::new(other))),
        }
    }

    /// Writes the first item of the queue. The item is put back if it is unfinished or needs a
    /// read.
    pub(super) fn write_update(&mut self, view: View<'_>, mut update: Update) {
        let state = view.state;
        let mut is_done = true;
        match update {
            Update::Session(message) => return self.on_session(view, *message),
            Update::Line(line) => return self.out.push(line),
            Update::Welcome => self.welcome(view),
            Update::Room(id) => self.write_room(state, id),
            Update::Messages(ref run, ref mut written) => {
                is_done = self.write_messages(view, run, written)
            }
            Update::Skipped(id, seqs) => self.write_skipped(id, seqs),
            Update::Unreact(ref target, to, ref text) => self.unreact(state, target, to, text),
            Update::Marker(id) => self.write_marker(state, id),
            Update::MarkRead(id, ref target, time) => self.mark_read(view, id, target, time),
            Update::History(ref selection, ref target) => self.write_history(**selection, target),
            Update::Fetched(ref run, batch) => self.write_fetched(state, run, batch),
            Update::Rooms(ref mut listing) => is_done = self.list_rooms(state, listing),
            Update::Who(ref mut listing) => is_done = self.list_users(view, listing),
            Update::Names(ref channels, ref mut listed) => {
                is_done = self.list_names(state, channels, listed)
            }
            Update::Presence(ref mut users) => is_done = self.write_presence(view, users),
            Update::Profile(user, text) => self.write_profile(view, user, text),
            Update::Renamed(ref rename) => self.write_rename(state, rename),
            Update::Calls => self.write_calls(state),
            Update::MissedProfiles => self.find_missed_profiles(state),
            Update::Monitored { is_reply } => self.write_monitored(view, is_reply),
        }
        match self.reading {
            QueryState::Asked => is_done = false,
            // The state may have changed meanwhile, so that the answer was not needed.
            QueryState::Answered(_) | QueryState::Idle => self.reading = QueryState::Idle,
        }
        if !is_done {
            self.updates.push_front(update);
        }
    }

    fn on_session(&mut self, view: View<'_>, message: Reply) {
        match message {
            Reply::Welcome(welcome) => {
                self.sends.cluster = welcome.state;
                if let Some(outage) = self.sends.outage() {
                    self.notice(&format!(
                        "{outage} You cannot log in until more servers are back."
                    ));
                }
                self.send_credentials();
            }
            Reply::Authenticated { user, name, .. } => self.on_authenticated(view, user, &name),
            Reply::SessionRefused { refusal, text } => {
                self.on_login_refused(view.state, refusal, &explained(refusal, text));
            }
            Reply::Warning { text, .. } => {
                self.notice(&text);
                self.keepalive.on_warning(view.now);
            }
            Reply::RequestRefused { refusal, text, .. } => {
                self.on_result(view.state, Err((refusal, explained(refusal, text))));
            }
            Reply::Done { .. } | Reply::Found { .. } => self.on_result(view.state, Ok(())),
            Reply::Ready(ready) => {
                self.sends.begin_after(ready.sends.first().map_or(0, |(_, last)| *last));
                self.waiting = None;
                self.report_omitted(view.state);
            }
            Reply::Ack(ack) => self.on_ack(view, &ack),
            // Closes the connection instead of refusing: some clients never retry a refused login.
            Reply::Busy { retry_after_ms } if self.login.is_some() => {
                let seconds = retry_after_ms.div_ceil(1000);
                self.close(&format!("too many logins: try again in {seconds} s"));
            }
            Reply::Busy { retry_after_ms } => {
                self.sends.resend_at(view.now + Duration::from_millis(retry_after_ms.into()));
            }
            Reply::Presence(presence) => {
                for (id, user) in presence.writing {
                    self.write_typing(view.state, id, user);
                }
            }
            _ => {}
        }
    }

    /// Writes messages while the output has capacity. Returns whether all are written.
    fn write_messages(&mut self, view: View<'_>, run: &Run, written: &mut usize) -> bool {
        let conversation = run.conversation;
        let Some(envelope) = self.envelope(view.state, run) else {
            self.skip(run);
            return true;
        };
        if *written == 0 {
            self.warn_of_namesake(view.state, run);
        }
        // The client has the room's state as of this seq. Earlier notes would revert it.
        let shown_upto = self.shown(conversation).map_or(Seq::ZERO, |(_, seq)| seq);
        let mut lines = Vec::new();
        for body in run.bodies.iter().skip(*written) {
            if self.output().len() >= limits::SESSION_OUT_BYTES {
                return false;
            }
            let seq = run.first_seq + *written as u64;
            let number = run.first_number + *written as u64;
            *written += 1;
            let is_note = body.kind == BodyKind::Note;
            let is_echoed = run.device == self.device && self.sends.is_own(number);
            if is_echoed || (is_note && (seq <= shown_upto || self.is_own_membership(run, body))) {
                continue;
            }
            self.keepalive.has_new_messages |= !is_note;
            self.render(&envelope, number, body, &mut lines);
            let is_reply = is_note && run.sender == self.user && self.is_changing();
            lines.drain(..).for_each(|line| self.write(line, is_reply));
            self.highlight(view.state, run, body, run.id(number - run.first_number));
            if is_note && let Some(user) = envelope.joined(body) {
                self.write_absence(view, user);
            }
        }
        if !self.input_ended {
            let mark =
                MarkEntry { conversation, user: None, delivered: run.last_seq(), read: Seq::ZERO };
            self.send(Request::Mark(vec![mark]));
        }
        true
    }

    /// Whether a note says that the user joined or left. [`Update::Room`] reports that, once.
    fn is_own_membership(&self, run: &Run, body: &Body) -> bool {
        match Note::of(body) {
            Some(Note::Joined | Note::Left) => run.sender == self.user,
            Some(Note::Removed(name) | Note::Banned(name)) => name.eq_ignore_ascii_case(&self.nick),
            _ => false,
        }
    }

    pub(super) fn write(&mut self, line: Line, is_reply: bool) {
        if is_reply { self.out.reply(line) } else { self.out.push(line) }
    }
}
