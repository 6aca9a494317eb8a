//! The lines that say who has answered an urgent message.

use crate::cells;
use crate::chat::model::{Chat, Model};
use crate::chat::view::urgent::{answers, word};
use rustchat_chat::ids::{MessageId, Seq};
use std::collections::BTreeMap;
use std::ops::Range;

/// Maximum width of the message's summary, in cells.
const SUMMARY: usize = 40;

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
            let lists: Vec<_> = answers(model, info, true).into_iter().map(|it| it.text).collect();
            if printed != Some(&lists) {
                let summary = cells::clip(&urgent.summary(), SUMMARY);
                out.push(format!("{} \"{summary}\". {}", word(urgent.urgency()), lists.join(". ")));
            }
            self.0.insert(info.message, lists);
        }
    }
}
