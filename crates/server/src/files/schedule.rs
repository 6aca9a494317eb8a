//! Decides which chunk enters the log next, and when. Uploads take turns, at the server's rate and
//! within a window, because every text waits for the chunks before it. Sans-IO.

use bytes::Bytes;
use rustchat_chat::files::{FileCommand, Upload};
use rustchat_chat::limits::FILE_CHUNK;
use rustchat_net::window::{Flight, Window, WindowLimits};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// The largest one carries the default rate while a commit takes a second.
const WINDOW: WindowLimits = WindowLimits {
    first: FILE_CHUNK,
    least: FILE_CHUNK,
    most: 64 * FILE_CHUNK,
    queue_ms: 200..=500,
    idle: Duration::from_secs(30),
};
/// Up to this much time that was lost to the window is made up for, at twice the rate.
const CATCH_UP: Duration = Duration::from_secs(1);
/// A timer may be this late without lowering the rate.
const TIMER_SLACK: Duration = Duration::from_millis(5);
/// Texts and logins wait behind chunks. If one took longer than this, the lines are left to the
/// others for twice that time, up to `LONGEST_REST`.
const CONGESTED: Duration = Duration::from_secs(2);
const LONGEST_REST: Duration = Duration::from_secs(15);
/// How long a command may take. Its sender then learns how far the upload is, and continues there.
pub(super) const COMMIT_TIME: Duration = Duration::from_secs(3);
/// How long chunks may take while the leader and the connections stay the same. They are then
/// hardly ever lost, and on a slow line each repeat would delay all texts further.
pub(super) const CHUNKS_TIME: Duration = Duration::from_secs(20);

/// When a part is answered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Until {
    Submitted,
    Committed,
}

pub(super) struct Part {
    pub offset: u64,
    /// Whole chunks, or the rest of the file.
    pub data: Bytes,
    pub until: Until,
    /// Dropped if these bytes or earlier ones may be lost.
    pub done: oneshot::Sender<()>,
}

/// The waiting parts of one upload.
struct Turn {
    upload: Arc<Upload>,
    parts: VecDeque<Part>,
}

/// A chunk that is not applied yet.
struct Submitted {
    upload: Arc<Upload>,
    end: u64,
    flight: Flight,
    done: Option<oneshot::Sender<()>>,
}

/// Its methods take `stored`, which returns the applied bytes of an upload while it is open.
pub(super) struct Schedule {
    /// In bytes per second.
    rate: u64,
    turns: VecDeque<Turn>,
    /// In the order of the log.
    submitted: VecDeque<Submitted>,
    window: Window,
    /// The time of the next chunk by the rate.
    due_at: Instant,
    /// The same while lost time is made up for.
    earliest_at: Instant,
    /// When a chunk was last applied, or else the first one was submitted.
    progress_at: Instant,
}

impl Schedule {
    pub(super) fn new(rate: u64, now: Instant) -> Self {
        Self {
            rate: rate.max(1),
            turns: VecDeque::new(),
            submitted: VecDeque::new(),
            window: Window::new(&WINDOW, None),
            due_at: now,
            earliest_at: now,
            progress_at: now,
        }
    }

    pub(super) fn waiting_parts(&self) -> usize {
        self.turns.iter().map(|turn| turn.parts.len()).sum()
    }

    pub(super) fn add(&mut self, upload: Upload, part: Part, now: Instant) {
        if self.turns.is_empty() && self.submitted.is_empty() {
            self.due_at = self.due_at.max(now);
        }
        match self.turns.iter_mut().find(|turn| *turn.upload == upload) {
            Some(turn) => turn.parts.push_back(part),
            None => self.turns.push_back(Turn { upload: Arc::new(upload), parts: [part].into() }),
        }
    }

    /// When [`Schedule::next_chunk`] has something to do.
    pub(super) fn next_at(&self) -> Option<Instant> {
        (self.window.is_open() && !self.turns.is_empty()).then(|| self.due_at.max(self.earliest_at))
    }

    /// When the submitted chunks count as lost, unless one is applied first.
    pub(super) fn lost_at(&self, can_commit: bool) -> Option<Instant> {
        let limit = if can_commit { CHUNKS_TIME } else { COMMIT_TIME };
        (!self.submitted.is_empty()).then_some(self.progress_at + limit)
    }

    /// The command to submit.
    pub(super) fn next_chunk(
        &mut self,
        stored: impl Fn(&Upload) -> Option<u64>,
        now: Instant,
    ) -> Option<FileCommand> {
        while self.next_at()? <= now {
            let mut turn = self.turns.pop_front()?;
            let Some(stored) = stored(&turn.upload) else { continue };
            let chunk = self.take_chunk(&mut turn, stored, now);
            if !turn.parts.is_empty() {
                self.turns.push_back(turn);
            }
            if chunk.is_some() {
                return chunk;
            }
        }
        None
    }

    /// Skips a chunk that is stored or on its way, and drops a part that follows a gap.
    fn take_chunk(&mut self, turn: &mut Turn, stored: u64, now: Instant) -> Option<FileCommand> {
        let upload = &turn.upload;
        let mut part = turn.parts.pop_front()?;
        let last = self.submitted.iter().rfind(|chunk| chunk.upload == *upload);
        let expected = last.map_or(stored, |chunk| chunk.end.max(stored));
        let offset = part.offset;
        if offset > expected || part.done.is_closed() {
            return None;
        }
        let data = part.data.split_to(part.data.len().min(FILE_CHUNK as usize));
        part.offset += data.len() as u64;
        let is_new = offset == expected;
        if is_new {
            let flight = self.begin_flight(data.len() as u64, now);
            let upload = Arc::clone(upload);
            self.submitted.push_back(Submitted { upload, end: part.offset, flight, done: None });
        }
        if part.data.is_empty() {
            self.finish(upload, part);
        } else {
            turn.parts.push_front(part);
        }
        is_new.then_some(FileCommand::Chunk { by: upload.by, upload: upload.id, offset, data })
    }

    fn begin_flight(&mut self, length: u64, now: Instant) -> Flight {
        let time = Duration::from_secs_f64(length as f64 / self.rate as f64);
        let ago = |time| now.checked_sub(time).unwrap_or(now);
        self.due_at = self.due_at.max(ago(CATCH_UP)) + time;
        self.earliest_at = self.earliest_at.max(ago(TIMER_SLACK)) + time / 2;
        if self.submitted.is_empty() {
            self.progress_at = now;
        }
        self.window.on_sent(length, now)
    }

    /// Answers a part whose chunks are all submitted, or leaves that to the last of them.
    fn finish(&mut self, upload: &Upload, part: Part) {
        let mut chunks = self.submitted.iter_mut();
        match chunks.rfind(|chunk| chunk.end == part.offset && *chunk.upload == *upload) {
            Some(last) if part.until == Until::Committed => last.done = Some(part.done),
            _ => part.done.send(()).unwrap_or_default(),
        }
    }

    pub(super) fn on_applied(&mut self, stored: impl Fn(&Upload) -> Option<u64>, now: Instant) {
        while let Some(chunk) = self.submitted.pop_front() {
            match stored(&chunk.upload) {
                Some(stored) if stored < chunk.end => return self.submitted.push_front(chunk),
                Some(_) => self.on_stored(chunk, now),
                None => self.window.on_dropped(chunk.flight),
            }
        }
    }

    fn on_stored(&mut self, chunk: Submitted, now: Instant) {
        self.progress_at = now;
        self.window.on_answer(chunk.flight, now);
        let waited = now - chunk.flight.sent_at;
        if waited > CONGESTED {
            self.due_at = self.due_at.max(now + (2 * waited).min(LONGEST_REST));
        }
        if let Some(done) = chunk.done {
            done.send(()).unwrap_or_default();
        }
    }

    /// Gives up the submitted chunks. The parts behind them then follow a gap.
    pub(super) fn on_lost(&mut self) {
        self.submitted.clear();
        self.window = Window::new(&WINDOW, None);
    }
}

#[cfg(test)]
mod tests;
