//! Tracks which lines of standard input are committed, which wait in the outbox and which were not
//! read. A script that was interrupted can continue from there without sending a line twice.

use crate::cli::chat::lines::{Batch, Piece};
use serde_json::{Value, json};
use std::collections::VecDeque;

/// Placeholder for message numbers that are not known yet. No device sends this many messages.
const UNNUMBERED: u64 = u64::MAX / 2;

#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    /// Messages without an outcome.
    waiting: VecDeque<QueuedMessage>,
    /// Number of lines in the outbox or committed.
    taken: u64,
    /// Whether a part of the next line is in the outbox, too.
    part: bool,
    /// Whether all of the input is one message.
    whole: bool,
}

#[derive(Clone, Copy, Debug)]
struct QueuedMessage {
    /// Its send number.
    number: u64,
    line: u64,
}

impl Progress {
    pub(super) fn new(whole: bool) -> Self {
        Self { whole, ..Self::default() }
    }

    /// Records that `pieces`, and with them all lines up to `lines`, are in the outbox. `first` is
    /// the number of the first message.
    pub(super) fn record_queued(&mut self, first: u64, pieces: &[Piece], lines: u64) {
        let numbered = (first..).zip(pieces);
        self.waiting
            .extend(numbered.map(|(number, piece)| QueuedMessage { number, line: piece.line }));
        self.taken = lines;
        self.part = pieces.last().map_or(self.part, |piece| piece.continues);
    }

    /// Records that the lines of `batch` are in the outbox, with message numbers not known yet.
    pub(super) fn record_unnumbered(&mut self, batch: &Batch) {
        self.record_queued(UNNUMBERED, &batch.pieces, batch.lines);
    }

    /// The input line of a message without an outcome; `None` if the message is not from this
    /// input.
    pub(super) fn line_of(&self, number: u64) -> Option<u64> {
        let at = self.waiting.binary_search_by_key(&number, |waiting| waiting.number).ok()?;
        self.waiting.get(at).map(|waiting| waiting.line)
    }

    /// Records that all messages up to this number have an outcome.
    pub(super) fn settled(&mut self, upto: u64) {
        while self.waiting.front().is_some_and(|first| first.number <= upto) {
            self.waiting.pop_front();
        }
    }

    /// Number of the last line up to which everything is committed.
    fn committed(&self) -> u64 {
        self.waiting.front().map_or(self.taken, |first| first.line - 1)
    }

    /// The progress as a sentence.
    pub(super) fn text(&self) -> String {
        let done = self.committed();
        let taken = self.taken;
        let outbox = "in the outbox; the next chat of this user on this machine sends";
        if self.whole {
            return match (taken, self.waiting.is_empty()) {
                (0, _) if self.part => {
                    format!("a part of the text is {outbox} it, the rest was not read")
                }
                (0, _) => "nothing was read, so nothing will be sent".to_owned(),
                (_, true) => "the text is committed".to_owned(),
                (_, false) => format!("the text is {outbox} it"),
            };
        }
        let mut clauses = Vec::new();
        if done > 0 {
            clauses.push(format!("{} committed", lines(1, done)));
        }
        if taken > done {
            clauses.push(format!("{} {outbox} them", lines(done + 1, taken)));
        }
        let next = taken + 1;
        clauses.push(match (self.part, taken) {
            (true, _) => format!("line {next} was read in part, the rest was not read"),
            (false, 0) => "no line was read, so none will be sent".to_owned(),
            (false, _) => format!("input from line {next} on was not read"),
        });
        clauses.join("; ")
    }

    /// The progress for `--json`.
    pub(super) fn json(&self) -> Value {
        let done = self.committed();
        json!({ "committed": done, "next_line": self.taken + 1, "waiting": self.taken - done })
    }
}

fn lines(first: u64, last: u64) -> String {
    if first == last { format!("line {first} is") } else { format!("lines {first} to {last} are") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn piece(line: u64, continues: bool) -> Piece {
        Piece { text: "x".to_owned(), line, continues, invalid: false }
    }

    #[test]
    fn every_line_is_accounted_for_once() {
        let mut progress = Progress::new(false);
        assert_eq!(progress.text(), "no line was read, so none will be sent");
        // Line 2 is blank, line 4 has two parts, and only one part of line 6 is there.
        let pieces = [(1, false), (3, false), (4, true), (4, false), (5, false), (6, true)];
        progress.record_queued(11, &pieces.map(|(line, continues)| piece(line, continues)), 5);
        let outbox = "in the outbox; the next chat of this user on this machine sends them";
        let rest = "line 6 was read in part, the rest was not read";
        assert_eq!(progress.text(), format!("lines 1 to 5 are {outbox}; {rest}"));
        assert_eq!([10, 14, 17].map(|number| progress.line_of(number)), [None, Some(4), None]);
        progress.settled(13);
        let text = format!("lines 1 to 3 are committed; lines 4 to 5 are {outbox}; {rest}");
        assert_eq!(progress.text(), text);
        assert_eq!(progress.json(), json!({ "committed": 3, "next_line": 6, "waiting": 2 }));
        progress.settled(16);
        progress.record_queued(17, &[piece(6, false)], 7);
        progress.settled(17);
        assert_eq!(
            progress.text(),
            "lines 1 to 7 are committed; input from line 8 on was not read"
        );
    }
}
