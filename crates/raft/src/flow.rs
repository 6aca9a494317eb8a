//! Keeps the line to a distant server full, in order and within bounds.
//!
//! Between near servers, little is in flight: what waits for an answer meanwhile joins one batch,
//! which saves syncs and wake-ups. Between distant ones, that wait would cost a round trip. So
//! messages are spread over the round trip instead. A larger limit alone would not do, since a
//! burst would use it up at the start of each round trip.

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rustchat_chat::limits::{ENTRIES_IN_FLIGHT, ENTRY_BYTES};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// A shorter round trip is about as long as a sync, and counts as none.
const NEAR: Duration = Duration::from_millis(2);
/// A steady flow is sent in at most this many messages per round trip.
const STEPS: u32 = 64;
/// The resolution of timers.
const SHORTEST_STEP: Duration = Duration::from_millis(1);
/// After a pause, this many messages need not keep their distance.
const BURST: u32 = 4;
/// Bytes in flight. They fit into a lane, and carry 50 MB a second over 80 ms.
pub(super) const WINDOW_BYTES: usize = ENTRIES_IN_FLIGHT * ENTRY_BYTES;

/// Says when a message may follow others that are in flight.
#[derive(Default)]
pub(super) struct Pace {
    /// `None` if the receiver is near.
    due: Option<Instant>,
    extra: usize,
}

impl Pace {
    /// Notes a message that is sent now. An unknown round trip counts as short.
    pub(super) fn record(&mut self, round_trip: Option<Duration>) {
        let Some(round_trip) = round_trip.filter(|time| *time >= NEAR) else {
            *self = Self::default();
            return;
        };
        let now = Instant::now();
        let step = (round_trip / STEPS).max(SHORTEST_STEP);
        let earliest = now.checked_sub(step * (BURST - 1)).unwrap_or(now);
        self.due = Some(self.due.unwrap_or(earliest).clamp(earliest, now) + step);
        // The second half is for the time that the receiver takes.
        self.extra = 2 * round_trip.div_duration_f64(step) as usize;
    }

    pub(super) const fn is_distant(&self) -> bool {
        self.due.is_some()
    }

    /// Waits until another message may follow `in_flight` others, of which a near receiver gets
    /// `near_limit`. It waits forever if that takes an answer.
    pub(super) async fn wait(&self, in_flight: usize, near_limit: usize) {
        if in_flight >= near_limit + self.extra {
            std::future::pending().await
        } else if in_flight >= near_limit {
            self.next_step().await
        }
    }

    /// Waits forever if the receiver is near.
    pub(super) async fn next_step(&self) {
        match self.due {
            // Even an elapsed timer may wait for the next millisecond.
            Some(due) if due <= Instant::now() => {}
            Some(due) => sleep_until(due).await,
            None => std::future::pending().await,
        }
    }
}

/// Calls to one server that are answered in order.
pub(super) struct Window<A> {
    open: VecDeque<OpenCall<A>>,
    bytes: usize,
    near_limit: usize,
    pace: Pace,
}

/// A call whose message is on its way.
pub(super) struct OpenCall<A> {
    /// It is first polled when the earlier calls are answered, so its deadline begins then.
    pub answer: BoxFuture<'static, A>,
    pub bytes: usize,
    pub round_trip: Option<Duration>,
}

impl<A: Send + 'static> OpenCall<A> {
    pub(super) fn map<B>(self, convert: impl FnOnce(A) -> B + Send + 'static) -> OpenCall<B> {
        let Self { answer, bytes, round_trip } = self;
        OpenCall { answer: answer.map(convert).boxed(), bytes, round_trip }
    }

    /// A call that has ended before anything was sent.
    pub(super) fn ended(answer: A) -> Self {
        Self { answer: std::future::ready(answer).boxed(), bytes: 0, round_trip: None }
    }
}

pub(super) enum Step<A, I> {
    /// The oldest call has ended.
    Answer(A),
    /// There is something to send, and room for it.
    Send(I),
}

impl<A> Window<A> {
    /// A near server gets `near_limit` calls at a time.
    pub(super) fn new(near_limit: usize) -> Self {
        Self { open: VecDeque::new(), bytes: 0, near_limit, pace: Pace::default() }
    }

    pub(super) fn push(&mut self, call: OpenCall<A>) {
        self.pace.record(call.round_trip);
        self.bytes += call.bytes;
        self.open.push_back(call);
    }

    /// Waits for the oldest call; `None` if there is none.
    pub(super) async fn answer(&mut self) -> Option<A> {
        oldest_answer(&mut self.open, &mut self.bytes).await
    }

    /// Waits for an answer, or for room and then for `input`, which must be safe to cancel.
    pub(super) async fn next<I>(&mut self, input: impl Future<Output = I>) -> Step<A, I> {
        let has_room = self.bytes < WINDOW_BYTES;
        let turn = self.pace.wait(self.open.len(), self.near_limit);
        let input = async {
            turn.await;
            input.await
        };
        tokio::select! {
            biased;
            Some(answer) = oldest_answer(&mut self.open, &mut self.bytes) => Step::Answer(answer),
            input = input, if has_room => Step::Send(input),
        }
    }
}

async fn oldest_answer<A>(open: &mut VecDeque<OpenCall<A>>, bytes: &mut usize) -> Option<A> {
    let answer = open.front_mut()?.answer.as_mut().await;
    *bytes -= open.pop_front()?.bytes;
    Some(answer)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::{pending, ready};
    use tokio::time::timeout;

    #[tokio::test(start_paused = true)]
    async fn a_steady_flow_never_waits_for_a_distant_answer() {
        for ms in [5, 20, 80, 300, 600] {
            let round_trip = Duration::from_millis(ms);
            let mut window = Window::new(1);
            let mut sent = Vec::new();
            let mut answered = 0;
            while answered < 500 {
                match window.next(ready(())).await {
                    Step::Answer(number) => {
                        assert_eq!(number, answered);
                        answered += 1;
                    }
                    Step::Send(()) => {
                        let number = sent.len();
                        let arrival = tokio::time::sleep(round_trip);
                        let answer = Box::pin(async move {
                            arrival.await;
                            number
                        });
                        window.push(OpenCall { answer, bytes: 100, round_trip: Some(round_trip) });
                        sent.push(Instant::now());
                    }
                }
            }
            assert_eq!(sent[0], sent[3], "a few need not wait at all");
            let longest = sent.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap();
            assert!(longest <= round_trip / 64 + SHORTEST_STEP, "{longest:?} at {ms} ms");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn unanswered_calls_are_bounded_in_number_and_bytes() {
        for (ms, bytes, most) in [
            (None, 1, 4),
            (Some(1), 1, 4),
            (Some(10), 1, 24),
            (Some(640), 1, 132),
            (Some(640), ENTRY_BYTES, 16),
            (Some(640), 2 * WINDOW_BYTES, 1),
        ] {
            let round_trip = ms.map(Duration::from_millis);
            let mut window = Window::<()>::new(4);
            while timeout(Duration::from_secs(60), window.next(ready(()))).await.is_ok() {
                window.push(OpenCall { answer: Box::pin(pending()), bytes, round_trip });
            }
            assert_eq!(window.open.len(), most, "{bytes} bytes at {ms:?} ms");
        }
    }
}
