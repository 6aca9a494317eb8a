//! The lines that say who has answered an urgent message, and what pages the user.

use crate::cells;
use crate::chat::model::{Chat, Model};
use crate::chat::text::off_duty;
use crate::chat::view::urgent::{answers, word};
use rustchat_chat::ids::{MessageId, Seq};
use std::collections::BTreeMap;
use std::ops::Range;

/// Maximum width of the message's summary, in cells.
const SUMMARY: usize = 40;
/// The same for a message that the user is to acknowledge.
const BANNER: usize = 200;
/// Longer lists are abridged, because each change prints them again.
const UNFOLDED_NAMES: usize = 100;

/// Stands in for the banner, and for "off duty" in the status line.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct PrintedPaging {
    banner: Option<MessageId>,
    off_duty_until_ms: Option<u64>,
}

impl PrintedPaging {
    pub(super) fn print(&mut self, model: &Model, out: &mut Vec<String>) {
        let first = model.awaiting().first().copied();
        let before = std::mem::replace(&mut self.banner, first.map(|it| it.info.message));
        // A notification names only the first of the messages that arrive together.
        if let Some(next) = first.filter(|_| before.is_some() && before != self.banner) {
            let summary = cells::clip(&next.summary(), BANNER);
            out.push(format!("Next for /ack: {} {summary}", word(next.urgency())));
        }
        let until_ms = model.off_duty_until(model.me);
        if std::mem::replace(&mut self.off_duty_until_ms, until_ms) != until_ms {
            out.push(off_duty::describe(until_ms, model.now_ms, &model.zone));
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct PrintedAnswers(BTreeMap<MessageId, Vec<String>>);

impl PrintedAnswers {
    /// Prints the lists that have changed, for the `written` messages and for earlier open ones.
    pub(super) fn print(
        &mut self,
        model: &Model,
        chat: &Chat,
        written: &Range<Seq>,
        out: &mut Vec<String>,
    ) {
        let before = std::mem::take(&mut self.0);
        for urgent in model.urgent_in(chat) {
            let info = urgent.info;
            let printed = before.get(&info.message);
            let is_old = info.seq < written.start && !info.is_open && printed.is_none();
            if is_old || info.seq >= written.end {
                continue;
            }
            let is_short = info.recipients.len() <= UNFOLDED_NAMES;
            let lists: Vec<_> =
                answers(model, info, is_short).into_iter().map(|it| it.text).collect();
            if printed != Some(&lists) {
                let summary = cells::clip(&urgent.summary(), SUMMARY);
                out.push(format!("{} \"{summary}\". {}", word(urgent.urgency()), lists.join(". ")));
            }
            self.0.insert(info.message, lists);
        }
    }
}
