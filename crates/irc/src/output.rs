//! The output buffer of a connection. Frames the answer to a labeled command: `ACK` for no line,
//! the label on a single one, and a batch around more.

use super::line::Line;
use bytes::{Buf, BytesMut};
use std::sync::Arc;

/// The progress of the answer to a command.
#[derive(Debug, Default)]
enum Response {
    #[default]
    Unlabeled,
    Empty(String),
    /// The first line is held back until it is known whether more follow.
    Single(String, Line),
    Batch(u64),
}

/// An idle connection holds no buffer.
#[derive(Debug)]
pub(super) struct Output {
    server: Arc<str>,
    bytes: BytesMut,
    response: Response,
    batches: u64,
}

impl Output {
    pub(super) fn new(server: Arc<str>) -> Self {
        Self { server, bytes: BytesMut::new(), response: Response::Unlabeled, batches: 0 }
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(super) fn consume(&mut self, count: usize) {
        self.bytes.advance(count);
        if self.bytes.is_empty() {
            self.bytes = BytesMut::new();
        }
    }

    /// Writes a line that answers no command.
    pub(super) fn push(&mut self, line: Line) {
        self.flush_first_line();
        line.write(&mut self.bytes);
    }

    pub(super) fn begin_response(&mut self, label: Option<String>) {
        self.response = label.map_or(Response::Unlabeled, Response::Empty);
    }

    /// Takes the label of a command that has no answer yet, for one that is written separately.
    pub(super) fn take_label(&mut self) -> Option<String> {
        let Response::Empty(label) = &mut self.response else { return None };
        let label = std::mem::take(label);
        self.response = Response::Unlabeled;
        Some(label)
    }

    /// Writes a line of the answer to the current command.
    pub(super) fn reply(&mut self, line: Line) {
        self.flush_first_line();
        match (self.take_label(), &self.response) {
            (Some(label), _) => self.response = Response::Single(label, line),
            (None, &Response::Batch(id)) => line.in_batch(Some(id)).write(&mut self.bytes),
            (None, _) => line.write(&mut self.bytes),
        }
    }

    pub(super) fn end_response(&mut self) {
        match std::mem::take(&mut self.response) {
            Response::Unlabeled => {}
            Response::Empty(label) => {
                self.push(Line::new(&self.server, "ACK").tag("label", &label))
            }
            Response::Single(label, line) => self.push(line.tag("label", &label)),
            Response::Batch(id) => self.push(self.batch_end(id)),
        }
    }

    /// Writes the whole answer to an earlier command.
    pub(super) fn respond(&mut self, label: Option<String>, lines: Vec<Line>) {
        self.flush_first_line();
        let current = std::mem::take(&mut self.response);
        self.begin_response(label);
        // An answer that is one batch has the label on its first line.
        let is_batch = lines.get(1).is_some_and(Line::is_in_batch);
        for line in lines {
            self.reply(line);
            if is_batch {
                self.end_response();
            }
        }
        self.end_response();
        self.response = current;
    }

    /// The ID and the first line of a new batch.
    pub(super) fn batch_start(&mut self, source: &str, params: &[&str]) -> (u64, Line) {
        self.batches += 1;
        let start = Line::new(source, "BATCH").param(&format!("+{}", self.batches));
        (self.batches, start.params(params))
    }

    pub(super) fn batch_end(&self, id: u64) -> Line {
        Line::new(&self.server, "BATCH").param(&format!("-{id}"))
    }

    fn flush_first_line(&mut self) {
        self.response = match std::mem::take(&mut self.response) {
            Response::Single(label, line) => {
                let (id, start) =
                    self.batch_start(&Arc::clone(&self.server), &["labeled-response"]);
                start.tag("label", &label).write(&mut self.bytes);
                line.in_batch(Some(id)).write(&mut self.bytes);
                Response::Batch(id)
            }
            other => other,
        };
    }
}
