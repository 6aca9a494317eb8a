//! `CHATHISTORY`: pages of a conversation, and the conversations with recent messages.

use super::{Refusable, Translator};
use crate::capabilities::Cap;
use crate::input::Message;
use crate::line::Line;
use crate::model::page::PageEnds;
use crate::model::update::Update;
use crate::names;
use crate::query::{Anchor, Query, Selection, is_counted};
use rustchat_chat::ids::MessageId;
use rustchat_chat::messages::Run;
use rustchat_chat::state::{Listed, State};
use rustchat_chat::text::time::rfc3339;
use std::ops::Bound;

/// Maximum number of messages in a page, which is held in memory until it is written.
pub(super) const HISTORY_LIMIT: usize = 200;
const USAGE: &str = "Usage: CHATHISTORY LATEST|BEFORE|AFTER|AROUND|BETWEEN <target> \
                     <msgid=… or timestamp=…, two for BETWEEN> <limit>";

/// Reads `timestamp=…` as milliseconds of UNIX time.
pub(super) fn timestamp(text: &str) -> Option<u64> {
    let time: jiff::Timestamp = text.strip_prefix("timestamp=")?.parse().ok()?;
    Some(u64::try_from(time.as_millisecond()).unwrap_or(0))
}

fn anchor(text: &str) -> Option<Anchor> {
    match text.strip_prefix("msgid=") {
        // IDs are opaque to clients, so a malformed one is merely unknown.
        Some(id) => Some(Anchor::Message(MessageId::parse(id).unwrap_or_default())),
        None => timestamp(text).map(Anchor::Time),
    }
}

/// [`Selection::from`] and [`Selection::towards`].
fn anchors(subcommand: &str, references: &[String]) -> Option<(Anchor, Option<Anchor>)> {
    Some(match (subcommand, references) {
        ("LATEST", [all]) if all == "*" => (Anchor::End, Some(Anchor::Start)),
        ("LATEST", [after]) => (Anchor::End, Some(anchor(after)?)),
        ("BEFORE", [from]) => (anchor(from)?, Some(Anchor::Start)),
        ("AFTER", [from]) => (anchor(from)?, Some(Anchor::End)),
        ("AROUND", [from]) => (anchor(from)?, None),
        ("BETWEEN", [from, to]) => (anchor(from)?, Some(anchor(to)?)),
        _ => return None,
    })
}

impl Translator {
    pub(super) fn on_chathistory(&mut self, state: &State, message: &Message) -> Refusable {
        let subcommand = message.param(0).to_ascii_uppercase();
        let invalid = || self.fail(&["CHATHISTORY", "INVALID_PARAMS", &subcommand], USAGE);
        let [_, target, references @ .., limit] = &message.params[..] else {
            return Err(invalid());
        };
        let limit = limit.parse::<usize>().map_err(|_| invalid())?;
        let limit = if limit == 0 { HISTORY_LIMIT } else { limit.min(HISTORY_LIMIT) };
        if subcommand == "TARGETS" {
            let (from, to) =
                timestamp(target).zip(timestamp(message.param(2))).ok_or_else(invalid)?;
            self.list_targets(state, from, to, limit);
            return Ok(());
        }
        let (from, towards) = anchors(&subcommand, references).ok_or_else(invalid)?;
        if let Some(conversation) = self.conversation(state, target) {
            let events = self.caps.has(Cap::EventPlayback);
            let deletions = self.caps.has(Cap::Redaction);
            let last_page = self.pages.get(&conversation).zip(towards);
            let from = last_page.and_then(|(page, to)| page.continued(from, to)).unwrap_or(from);
            let selection = Selection { conversation, from, towards, limit, events, deletions };
            self.updates.push_back(Update::History(Box::new(selection), target.clone()));
        } else if names::find_user(state, target).is_some() || names::service(target).is_some() {
            self.begin_batch(&["chathistory", target]);
        } else {
            let params = ["CHATHISTORY", "INVALID_TARGET", &subcommand, target];
            return Err(self.fail(&params, "There is no such user, or you are not in this room"));
        }
        Ok(())
    }

    /// Begins a batch that is the whole answer, and puts its end at the front of the queue.
    fn begin_batch(&mut self, params: &[&str]) -> Option<u64> {
        if !self.caps.has(Cap::Batch) {
            return None;
        }
        let (id, start) = self.out.batch_start(&self.server, params);
        self.out.reply(start);
        self.out.end_response();
        self.updates.push_front(Update::Line(self.out.batch_end(id)));
        Some(id)
    }

    pub(super) fn write_history(&mut self, selection: Selection, target: &str) {
        let Some(answer) = self.read(Query::History(selection)) else { return };
        if answer.is_unavailable {
            let params = ["CHATHISTORY", "MESSAGE_ERROR", "*", target];
            return self.out.reply(self.unavailable(&params));
        }
        let counted: Vec<&Run> = answer.runs.iter().filter(|run| is_counted(run)).collect();
        self.pages.remove(&selection.conversation);
        if counted.len() >= selection.limit
            && let Some((oldest, newest)) = counted.first().zip(counted.last())
        {
            self.pages.insert(selection.conversation, PageEnds::new(oldest, newest));
        }
        let batch = self.begin_batch(&["chathistory", target]);
        for run in answer.runs.into_iter().rev() {
            self.updates.push_front(Update::Fetched(run, batch));
        }
    }

    pub(super) fn unavailable(&self, params: &[&str]) -> Line {
        self.fail(params, "The servers that hold these messages are down: try again later")
    }

    pub(super) fn write_fetched(&mut self, state: &State, run: &Run, batch: Option<u64>) {
        let Some((envelope, body)) = self.envelope(state, run).zip(run.bodies.first()) else {
            return;
        };
        let mut lines = Vec::new();
        self.render(&envelope, run.first_number, body, &mut lines);
        lines.into_iter().for_each(|line| self.out.push(line.in_batch(batch)));
    }

    /// Lists the conversations whose last message is between two times, and nearest to the first.
    fn list_targets(&mut self, state: &State, from: u64, to: u64, limit: usize) {
        let found = state.listed_after(self.user, Bound::Unbounded).filter_map(|listed| {
            let time = match listed {
                Listed::Direct(direct) => direct.row.last_at_ms,
                Listed::Room(own) => own.room.row.last_at_ms,
            };
            let id = (from.min(to) < time && time < from.max(to)).then(|| listed.id())?;
            Some((time, self.target(state, id, self.user)?))
        });
        let mut found: Vec<(u64, String)> = found.collect();
        found.sort();
        let skipped = if from > to { found.len().saturating_sub(limit) } else { 0 };
        let batch = self.begin_batch(&["draft/chathistory-targets"]);
        for (time, target) in found.into_iter().skip(skipped).take(limit) {
            let line = Line::new(&self.server, "CHATHISTORY").in_batch(batch);
            self.out.push(line.params(&["TARGETS", &target, &rfc3339(time)]));
        }
    }
}
