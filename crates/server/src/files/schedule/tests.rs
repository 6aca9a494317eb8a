//! Runs the schedule against a log behind a line of a given length and rate.

use super::*;
use rustchat_chat::command::{SessionRef, Target};
use rustchat_chat::files::{FileInfo, UploadId};
use rustchat_chat::ids::{ConversationId, DeviceId};
use rustchat_chat::limits::FILE_RATE;
use tokio::sync::oneshot::error::TryRecvError;

struct Log {
    schedule: Schedule,
    now: Instant,
    commit_time: Duration,
    bytes_per_second: u32,
    line_free_at: Instant,
    on_line: VecDeque<(Instant, FileCommand)>,
    /// The bytes of each upload.
    stored: [u64; 2],
    /// The longest that a text would have waited behind chunks.
    longest_queue: Duration,
}

impl Log {
    fn new(commit_ms: u64, bytes_per_second: u32) -> Self {
        let now = Instant::now();
        Self {
            schedule: Schedule::new(FILE_RATE, now),
            now,
            commit_time: Duration::from_millis(commit_ms),
            bytes_per_second,
            line_free_at: now,
            on_line: VecDeque::new(),
            stored: [0; 2],
            longest_queue: Duration::ZERO,
        }
    }

    fn add(&mut self, id: u8, chunks: std::ops::Range<u64>, until: Until) -> oneshot::Receiver<()> {
        let upload = Upload {
            by: SessionRef { device: DeviceId::default(), epoch: Default::default() },
            id: UploadId([id; 16]),
            to: Target::Conversation(ConversationId(1)),
            info: FileInfo::default(),
        };
        let (done, answer) = oneshot::channel();
        let offset = chunks.start * FILE_CHUNK;
        let data = vec![0; chunks.count() * FILE_CHUNK as usize].into();
        self.schedule.add(upload, Part { offset, data, until, done }, self.now);
        answer
    }

    /// Milliseconds until the part is answered; `None` if it is dropped.
    fn wait(&mut self, mut answer: oneshot::Receiver<()>) -> Option<u64> {
        for ms in 0..100_000 {
            self.step();
            match answer.try_recv() {
                Ok(()) => return Some(ms),
                Err(TryRecvError::Closed) => return None,
                Err(TryRecvError::Empty) => self.now += Duration::from_millis(1),
            }
        }
        panic!("no answer");
    }

    fn step(&mut self) {
        while self.on_line.front().is_some_and(|(at, _)| *at <= self.now)
            && let Some((_, FileCommand::Chunk { upload, offset, .. })) = self.on_line.pop_front()
        {
            let stored = &mut self.stored[usize::from(upload.0[0])];
            assert_eq!(offset, *stored, "each chunk is submitted once, in order");
            *stored += FILE_CHUNK;
        }
        let stored = |upload: &Upload| Some(self.stored[usize::from(upload.id.0[0])]);
        self.schedule.on_applied(stored, self.now);
        let is_lost = self.schedule.lost_at(true).is_some_and(|at| self.now >= at);
        assert!(!is_lost, "a chunk on the line counts as lost");
        while let Some(chunk) = self.schedule.next_chunk(stored, self.now) {
            let time = Duration::from_secs(FILE_CHUNK) / self.bytes_per_second;
            self.line_free_at = self.line_free_at.max(self.now) + time;
            self.longest_queue = self.longest_queue.max(self.line_free_at - self.now);
            self.on_line.push_back((self.line_free_at + self.commit_time, chunk));
        }
    }
}

#[test]
fn a_distant_leader_costs_a_few_commits_and_the_rate_holds() {
    for (commit_ms, commits) in [(2, 2), (80, 1), (160, 1), (300, 2), (500, 4)] {
        let mut log = Log::new(commit_ms, 100 << 20);
        let file = log.add(0, 0..320, Until::Committed);
        let ms = log.wait(file).unwrap();
        assert!((4980..=5000 + commits * commit_ms).contains(&ms), "{ms} ms at {commit_ms}");
    }
}

#[test]
fn a_thin_line_is_full_and_its_queue_short() {
    for chunk_ms in [25, 100, 500] {
        let mut log = Log::new(80, (FILE_CHUNK * 1000 / chunk_ms) as u32);
        let file = log.add(0, 0..100, Until::Committed);
        let ms = log.wait(file).unwrap();
        assert!(ms < 110 * chunk_ms, "{ms} ms at {chunk_ms}");
        let queue = log.longest_queue;
        assert!(queue <= Duration::from_millis(500 + 2 * chunk_ms), "{queue:?} at {chunk_ms}");
    }
}

#[test]
fn a_congested_line_gets_each_chunk_once_and_mostly_rests() {
    let chunks = 4;
    let chunk_ms = 4000;
    let mut log = Log::new(80, (FILE_CHUNK * 1000 / chunk_ms) as u32);
    let file = log.add(0, 0..chunks, Until::Committed);
    let ms = log.wait(file).unwrap();
    assert!(ms > 2 * chunks * chunk_ms, "{ms} ms");
}

#[test]
fn a_small_file_does_not_wait_for_a_large_one() {
    let mut log = Log::new(2, 100 << 20);
    let _large = log.add(0, 0..100, Until::Committed);
    let small = log.add(1, 0..3, Until::Committed);
    log.wait(small).unwrap();
    assert_eq!(log.stored, [3 * FILE_CHUNK; 2]);
}

#[test]
fn repeats_are_skipped_and_parts_after_a_loss_are_dropped() {
    let mut log = Log::new(160, 100 << 20);
    let first = log.add(0, 0..2, Until::Submitted);
    log.wait(first).unwrap();
    assert_eq!(log.stored[0], FILE_CHUNK);
    let repeat = log.add(0, 0..2, Until::Committed);
    log.wait(repeat).unwrap();
    assert_eq!(log.stored[0], 2 * FILE_CHUNK);

    let lost = log.add(0, 2..3, Until::Submitted);
    log.wait(lost).unwrap();
    log.on_line.clear();
    log.schedule.on_lost();
    let behind_gap = log.add(0, 3..4, Until::Submitted);
    assert_eq!(log.wait(behind_gap), None);
    let again = log.add(0, 2..4, Until::Committed);
    log.wait(again).unwrap();
    assert_eq!(log.stored[0], 4 * FILE_CHUNK);
}
