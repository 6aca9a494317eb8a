//! The protocol of one connection between two servers, without I/O: messages are cut into
//! fragments, sent in the order of their lanes' urgency and as far as the other side has space, and
//! put together again. The time is passed in.
//!
//! Questions cost credit: each lane has a window of bytes that may be in flight or wait for the
//! handler. The receiver returns credit when the handler takes a message, so a slow handler stops
//! only its own lane, and memory is bounded. Answers travel in their question's lane, ahead of its
//! questions, and cost no credit, because the asker accepts them at once. So a lane cannot deadlock
//! when the handlers on both sides wait for space for an answer. The number of answers is bounded
//! by the questions asked, and by the answering side, which takes no further question while it has
//! no space for an answer.

use super::pulse::Pulse;
use bytes::{Bytes, BytesMut};
use rustchat_chat::limits::{
    MESSAGE_PEER, PEER_FRAGMENT, PEER_FRAGMENT_COST, PEER_SLOW_ROUND_TRIP, PEER_SMALL_FRAGMENT,
};
use rustchat_wire::peer::{Credit, Lane, MessageKind, PeerFrame};
use std::collections::VecDeque;
use tokio::time::Instant;

/// The part of its lane's window that a message of this many bytes takes.
pub(super) fn cost(bytes: usize) -> usize {
    bytes + bytes.div_ceil(PEER_FRAGMENT).max(1) * PEER_FRAGMENT_COST
}

/// A complete question.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Question {
    pub kind: MessageKind,
    /// 0: no answer is wanted.
    pub call: u64,
    pub payload: Bytes,
    /// The cost of its fragments.
    cost: usize,
}

/// The result of a frame.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum FrameEffect {
    /// Nothing to pass on yet.
    Nothing,
    /// There is one more question to take from this lane.
    Question(Lane),
    /// The answer to the call with this number.
    Answer(u64, Bytes),
}

/// The other side violated the protocol, so the connection must be closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ProtocolError {
    #[error("it sent more than it was given credit for")]
    Overdrawn,
    #[error("it returned more credit than was used")]
    Overpaid,
    #[error("it mixed the fragments of two messages")]
    Mixed,
    #[error("it sent an answer longer than any message")]
    TooLong,
}

/// One side of a connection. `P` is kept until the last fragment of a message is sent: the caller's
/// permit for the bounded queue.
pub(super) struct Multiplexer<P> {
    out: [Outgoing<P>; Lane::COUNT],
    inn: [Incoming; Lane::COUNT],
    pub pulse: Pulse,
    pong: Option<u64>,
    /// Bytes of payload that were sent since the last ping, and between the last two.
    sent: [usize; 2],
}

struct Outgoing<P> {
    answers: VecDeque<OutgoingMessage<P>>,
    questions: VecDeque<OutgoingMessage<P>>,
    credit: usize,
}

struct OutgoingMessage<P> {
    kind: MessageKind,
    call: u64,
    rest: Bytes,
    /// The length of its fragments; `None` until the first one is sent.
    fragment: Option<usize>,
    _permit: P,
}

impl<P> OutgoingMessage<P> {
    /// The length of its next fragment, if a new message would get fragments of `preferred` bytes.
    fn next_length(&self, preferred: usize) -> usize {
        // The cost of small fragments would not leave a long message enough credit.
        let first = if self.rest.len() > MESSAGE_PEER / 2 { PEER_FRAGMENT } else { preferred };
        self.fragment.unwrap_or(first).min(self.rest.len())
    }
}

#[derive(Default)]
struct Incoming {
    question: Option<Partial>,
    answer: Option<Partial>,
    waiting: VecDeque<Question>,
    /// Cost of the partial question and of the waiting ones.
    buffered: usize,
    /// Cost of the questions that were taken, but whose credit was not returned yet.
    owed: usize,
}

struct Partial {
    kind: MessageKind,
    call: u64,
    data: BytesMut,
    cost: usize,
}

/// The frame that `poll_frame` sends next.
enum NextFrame {
    Pong(u64),
    Grant(Lane),
    Ping,
    Fragment { lane: Lane, answer: bool },
}

impl<P> Multiplexer<P> {
    pub(super) fn new(now: Instant) -> Self {
        let outgoing = |lane: Lane| Outgoing {
            answers: VecDeque::new(),
            questions: VecDeque::new(),
            credit: lane.window(),
        };
        Self {
            out: Lane::ALL.map(outgoing),
            inn: Lane::ALL.map(|_| Incoming::default()),
            pulse: Pulse::new(now),
            pong: None,
            sent: [0; 2],
        }
    }

    /// Queues a question; `call` is 0 if no answer is wanted.
    pub(super) fn ask(&mut self, kind: MessageKind, call: u64, payload: Bytes, permit: P) {
        let message =
            OutgoingMessage { kind, call, rest: payload, fragment: None, _permit: permit };
        self.out[kind.lane() as usize].questions.push_back(message);
    }

    /// Queues the answer to a question.
    pub(super) fn answer(&mut self, kind: MessageKind, call: u64, payload: Bytes, permit: P) {
        let message =
            OutgoingMessage { kind, call, rest: payload, fragment: None, _permit: permit };
        self.out[kind.lane() as usize].answers.push_back(message);
    }

    /// Cancels a call: its question is dropped if nothing of it was sent.
    pub(super) fn forget(&mut self, kind: MessageKind, call: u64) {
        let questions = &mut self.out[kind.lane() as usize].questions;
        questions.retain(|message| message.call != call || message.fragment.is_some());
    }

    /// Takes the lane's next question of a kind that `accepts` accepts. This returns its credit.
    pub(super) fn take(
        &mut self,
        lane: Lane,
        accepts: impl Fn(MessageKind) -> bool,
    ) -> Option<Question> {
        let lane = &mut self.inn[lane as usize];
        let at = lane.waiting.iter().position(|question| accepts(question.kind))?;
        let question = lane.waiting.remove(at)?;
        lane.buffered -= question.cost;
        lane.owed += question.cost;
        Some(question)
    }

    /// Whether there is something to send.
    pub(super) fn has_frame(&self, now: Instant) -> bool {
        self.next(now).is_some()
    }

    pub(super) fn is_slow(&self) -> bool {
        self.pulse.round_trip().is_some_and(|time| time > PEER_SLOW_ROUND_TRIP)
    }

    /// The bytes that a heartbeat may have to wait for: fewer on a slow connection. A narrow line
    /// is quick while it is idle, so it must also have just carried two large fragments in time.
    pub(super) fn fragment(&self) -> usize {
        let is_wide = self.sent.iter().any(|bytes| *bytes >= 2 * PEER_FRAGMENT);
        if is_wide && !self.is_slow() { PEER_FRAGMENT } else { PEER_SMALL_FRAGMENT }
    }

    fn next(&self, now: Instant) -> Option<NextFrame> {
        if let Some(ping) = self.pong {
            return Some(NextFrame::Pong(ping));
        }
        if let Some(lane) =
            Lane::ALL.into_iter().find(|lane| self.inn[*lane as usize].must_grant(*lane))
        {
            return Some(NextFrame::Grant(lane));
        }
        if now >= self.pulse.next_ping() {
            return Some(NextFrame::Ping);
        }
        Lane::BY_PRIORITY.into_iter().find_map(|lane| {
            let out = &self.out[lane as usize];
            if !out.answers.is_empty() {
                return Some(NextFrame::Fragment { lane, answer: true });
            }
            let first = out.questions.front()?;
            let needs = first.next_length(self.fragment()) + PEER_FRAGMENT_COST;
            (needs <= out.credit).then_some(NextFrame::Fragment { lane, answer: false })
        })
    }

    /// The next frame to send, if there is one.
    pub(super) fn poll_frame(&mut self, now: Instant) -> Option<PeerFrame> {
        let empty = PeerFrame {
            lane: Lane::Control,
            kind: None,
            call: 0,
            answer: false,
            more: false,
            credit: None,
            payload: Bytes::new(),
            report: None,
        };
        let mut pays = None;
        let mut frame = match self.next(now)? {
            NextFrame::Pong(ping) => {
                self.pong = None;
                PeerFrame { call: ping, answer: true, ..empty }
            }
            NextFrame::Grant(lane) => {
                pays = Some(lane);
                empty
            }
            NextFrame::Ping => {
                self.sent = [0, self.sent[0]];
                PeerFrame { call: self.pulse.ping(now), ..empty }
            }
            NextFrame::Fragment { lane, answer } => {
                let fragment = self.fragment();
                self.out[lane as usize].cut(lane, answer, fragment)?
            }
        };
        self.sent[0] += frame.payload.len();
        if frame.more {
            self.pulse.on_load(now);
        }
        let owes = |lane: &Lane| self.inn[*lane as usize].owed > 0;
        if let Some(lane) = pays.or_else(|| Lane::ALL.into_iter().find(owes)) {
            frame.credit = self.inn[lane as usize].grant().map(|bytes| Credit { lane, bytes });
        }
        Some(frame)
    }

    /// Handles a frame.
    ///
    /// # Errors
    /// The rule that the other side broke.
    pub(super) fn on_frame(
        &mut self,
        frame: PeerFrame,
        now: Instant,
    ) -> Result<FrameEffect, ProtocolError> {
        if frame.more {
            self.pulse.on_load(now);
        }
        self.pulse.on_frame(now);
        if let Some(Credit { lane, bytes }) = frame.credit {
            let out = &mut self.out[lane as usize];
            out.credit = out.credit.saturating_add(bytes as usize);
            if out.credit > lane.window() {
                return Err(ProtocolError::Overpaid);
            }
        }
        let Some(kind) = frame.kind else {
            self.on_ping(frame.call, frame.answer, now);
            return Ok(FrameEffect::Nothing);
        };
        self.inn[frame.lane as usize].fragment(kind, frame)
    }

    fn on_ping(&mut self, ping: u64, answer: bool, now: Instant) {
        if !answer && ping != 0 {
            self.pong = Some(ping);
        }
        if answer {
            self.pulse.on_answer(ping, now);
        }
    }
}

impl<P> Outgoing<P> {
    /// Cuts the next fragment off the first answer or question.
    fn cut(&mut self, lane: Lane, answer: bool, preferred: usize) -> Option<PeerFrame> {
        let queue = if answer { &mut self.answers } else { &mut self.questions };
        let message = queue.front_mut()?;
        let payload = message.rest.split_to(message.next_length(preferred));
        let more = !message.rest.is_empty();
        let kind = Some(message.kind);
        let call = message.call;
        message.fragment = Some(payload.len());
        if !more {
            queue.pop_front();
        }
        if !answer {
            self.credit -= payload.len() + PEER_FRAGMENT_COST;
        }
        Some(PeerFrame { lane, kind, call, answer, more, credit: None, payload, report: None })
    }
}

impl Incoming {
    /// Whether credit must be sent in a frame of its own, because the other side may be blocked
    /// without it: when much is owed, or when the other side is in the middle of a message and only
    /// this credit lets it continue.
    fn must_grant(&self, lane: Lane) -> bool {
        self.owed >= lane.window() / 8
            || (self.owed > 0 && self.question.is_some() && self.waiting.is_empty())
    }

    fn grant(&mut self) -> Option<u32> {
        let bytes = u32::try_from(self.owed).ok().filter(|bytes| *bytes > 0)?;
        self.owed = 0;
        Some(bytes)
    }

    fn fragment(
        &mut self,
        kind: MessageKind,
        frame: PeerFrame,
    ) -> Result<FrameEffect, ProtocolError> {
        let PeerFrame { lane, call, answer, more, payload, .. } = frame;
        let cost = payload.len() + PEER_FRAGMENT_COST;
        if !answer {
            self.buffered += cost;
            if self.buffered + self.owed > lane.window() {
                return Err(ProtocolError::Overdrawn);
            }
        }
        let open = if answer { &mut self.answer } else { &mut self.question };
        let (payload, cost) = match open.take() {
            None if more => {
                *open = Some(Partial { kind, call, data: payload.into(), cost });
                return Ok(FrameEffect::Nothing);
            }
            None => (payload, cost),
            Some(mut partial) => {
                partial.extend(kind, call, &payload, lane)?;
                if more {
                    *open = Some(partial);
                    return Ok(FrameEffect::Nothing);
                }
                (partial.data.freeze(), partial.cost)
            }
        };
        if answer {
            return Ok(FrameEffect::Answer(call, payload));
        }
        self.waiting.push_back(Question { kind, call, payload, cost });
        Ok(FrameEffect::Question(lane))
    }
}

impl Partial {
    fn extend(
        &mut self,
        kind: MessageKind,
        call: u64,
        payload: &[u8],
        lane: Lane,
    ) -> Result<(), ProtocolError> {
        if self.kind != kind || self.call != call {
            return Err(ProtocolError::Mixed);
        }
        if self.data.len() + payload.len() > lane.window() {
            return Err(ProtocolError::TooLong);
        }
        self.data.extend_from_slice(payload);
        self.cost += payload.len() + PEER_FRAGMENT_COST;
        Ok(())
    }
}

#[cfg(test)]
mod tests;
