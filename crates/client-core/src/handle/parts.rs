//! Keeps several parts of one file on their way, and returns their answers in order.

use super::{ANSWER, QuestionSender};
use crate::ClientError;
use crate::files::{Direction, Line, Permit};
use crate::requests::{Answer, Question};
use crate::shared::{AnswerSender, PendingQuestion};
use rustchat_chat::limits;
use std::collections::VecDeque;
use std::future::pending;
use std::ops::Range;
use std::pin::pin;
use tokio::sync::oneshot;
use tokio::time::timeout;

struct OpenPart {
    range: Range<u64>,
    answer: oneshot::Receiver<Result<Answer, ClientError>>,
}

pub(super) enum Step {
    /// A further part may be sent.
    Free(Permit),
    Answered(Range<u64>, Answer),
    /// The connection is lost, and with it the open parts.
    Lost,
}

/// All methods are cancel-safe.
pub(super) struct Parts {
    pub questions: QuestionSender,
    direction: Direction,
    /// The offset of the next part.
    next: u64,
    open: VecDeque<OpenPart>,
    /// False for an upload to a server that takes one part at a time.
    pub is_pipelined: bool,
}

impl Parts {
    pub(super) const fn new(questions: QuestionSender, direction: Direction) -> Self {
        Self { questions, direction, next: 0, open: VecDeque::new(), is_pipelined: false }
    }

    /// Gives up the open parts.
    pub(super) fn continue_at(&mut self, offset: u64) {
        self.open.clear();
        self.next = offset;
    }

    pub(super) const fn next_offset(&self) -> u64 {
        self.next
    }

    /// `size` is that of the file.
    pub(super) async fn step(&mut self, size: u64) -> Result<Step, ClientError> {
        let shared = &self.questions.shared;
        let most = if self.is_pipelined { limits::REQUESTS } else { 1 };
        let has_more = self.next < size && self.open.len() < most;
        tokio::select! {
            biased;
            () = shared.ended.cancelled() => Err(shared.why_ended()),
            permit = shared.line.reserve(self.direction, self.next..size), if has_more => {
                Ok(Step::Free(permit))
            }
            step = first_answer(&mut self.open) => step,
        }
    }

    pub(super) async fn send(
        &mut self,
        permit: Permit,
        question: Question,
    ) -> Result<(), ClientError> {
        let range = permit.range.clone();
        self.is_pipelined = permit.has_pieces || self.direction == Direction::Down;
        let (sender, answer) = oneshot::channel();
        let question = PendingQuestion { question, answer: AnswerSender::Part(sender, permit) };
        self.questions.asked.send(question).await.map_err(|_| self.questions.shared.why_ended())?;
        self.next = range.end;
        self.open.push_back(OpenPart { range, answer });
        Ok(())
    }
}

async fn first_answer(open: &mut VecDeque<OpenPart>) -> Result<Step, ClientError> {
    let Some(OpenPart { range, answer }) = open.front_mut() else { return pending().await };
    let step = match answer.await {
        Ok(result) => result.map(|answer| Step::Answered(range.clone(), answer)),
        Err(_) => Ok(Step::Lost),
    };
    open.pop_front();
    step
}

/// Gives `work` the time of an answer, and more while a slow frame keeps arriving.
pub(super) async fn in_time<T>(
    line: &Line,
    work: impl Future<Output = T>,
) -> Result<T, ClientError> {
    let mut work = pin!(work);
    loop {
        match timeout(ANSWER, &mut work).await {
            Ok(result) => return Ok(result),
            Err(_) if line.has_moved_within(ANSWER / 4) => {}
            Err(_) => return Err(ClientError::Timeout),
        }
    }
}
