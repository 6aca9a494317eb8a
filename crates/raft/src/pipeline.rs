//! Sends several append requests to one server at a time, and reports the answers in order.

use super::flow::{OpenCall, Step, Window};
use super::type_config::{RaftLogId, TypeConfig};
use futures::{Stream, StreamExt as _, stream};
use openraft::base::BoxStream;
use openraft::errors::RPCError;
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};
use rustchat_chat::limits::PEER_APPENDS;

type Request = AppendEntriesRequest<TypeConfig>;
type Report = Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>;

pub(super) type AppendCall = OpenCall<Report>;
/// The answers to a stream of requests, in order.
pub(super) type AppendResults<'s> = BoxStream<'s, Report>;

struct Answer {
    /// The server's last entry, if it accepted the whole request.
    last: Option<RaftLogId>,
    report: Report,
}

struct Pipeline<S, A, T> {
    requests: stream::Fuse<S>,
    ask: A,
    tell: T,
    window: Window<Answer>,
    has_asked: bool,
    has_accepted: bool,
    has_ended: bool,
}

/// Stops at the first request that the follower did not accept in full; later ones are void.
///
/// A request that only announces a commit goes to `tell`, which returns whether it was sent. Its
/// answer would repeat that of the request before it, and openraft takes that one for both.
pub(super) fn pipeline<'s>(
    requests: impl Stream<Item = Request> + Send + Unpin + 's,
    ask: impl Fn(&Request) -> AppendCall + Send + 's,
    tell: impl Fn(&Request) -> bool + Send + 's,
) -> AppendResults<'s> {
    let pipeline = Pipeline {
        requests: requests.fuse(),
        ask,
        tell,
        window: Window::new(PEER_APPENDS),
        has_asked: false,
        has_accepted: false,
        has_ended: false,
    };
    Box::pin(stream::unfold(pipeline, |mut pipeline| async {
        Some((pipeline.next_report().await?, pipeline))
    }))
}

impl<S, A, T> Pipeline<S, A, T>
where
    S: Stream<Item = Request> + Unpin,
    A: Fn(&Request) -> AppendCall,
    T: Fn(&Request) -> bool,
{
    async fn next_report(&mut self) -> Option<Report> {
        if self.has_ended {
            return None;
        }
        let Answer { last, report } = loop {
            match self.window.next(self.requests.next()).await {
                Step::Answer(answer) => break answer,
                Step::Send(Some(request)) => self.send(&request),
                Step::Send(None) => break self.window.answer().await?,
            }
        };
        match &report {
            Ok(Ok(accepted)) if *accepted == last => self.has_accepted = true,
            // A server that has just started may handle a later request first. Nothing is lost: the
            // stream ends, and openraft continues after the last accepted entry.
            Ok(Err(AppendError::Conflict { .. })) if self.has_accepted => return None,
            _ => self.has_ended = true,
        }
        Some(report)
    }

    fn send(&mut self, request: &Request) {
        if request.entries.is_empty() && self.has_asked && (self.tell)(request) {
            return;
        }
        self.has_asked = true;
        let last = request.last_log_id();
        self.window.push((self.ask)(request).map(move |report| Answer { last, report }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::type_config;
    use futures::FutureExt as _;
    use rustchat_chat::ids::{LogIndex, RaftId};
    use rustchat_wire::raft::{AppendAnswer, Entry, Payload};
    use rustchat_wire::record::{LogId, Vote};
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tokio_util::sync::CancellationToken;

    fn id(index: u64) -> RaftLogId {
        type_config::log_id(LogId { term: 1, index: LogIndex(index) })
    }

    /// A request with the entries after `prev` up to `last`; without entries if both are equal.
    fn request(prev: u64, last: u64) -> AppendEntriesRequest<TypeConfig> {
        let id_of = |index| LogId { term: 1, index: LogIndex(index) };
        let entry = |index| type_config::entry(Entry { id: id_of(index), payload: Payload::Blank });
        AppendEntriesRequest {
            vote: type_config::vote(Vote { term: 1, node: RaftId(1), committed: true }),
            prev_log_id: Some(id(prev)),
            entries: (prev + 1..=last).map(entry).collect(),
            leader_commit: None,
        }
    }

    fn report(request: &Request, answer: AppendAnswer) -> Report {
        Ok(type_config::append_result(answer, request.prev_log_id, request.last_log_id()).unwrap())
    }

    /// The reported indexes (`Err`: conflicts) if `answer` gets each request's previous index.
    fn reported(
        requests: Vec<AppendEntriesRequest<TypeConfig>>,
        answer: fn(u64) -> AppendAnswer,
    ) -> Vec<Result<u64, u64>> {
        let prev = |request: &AppendEntriesRequest<TypeConfig>| request.prev_log_id.unwrap().index;
        let ask = |request: &_| OpenCall::ended(report(request, answer(prev(request))));
        let answers = pipeline(stream::iter(requests), ask, |_| panic!("all have entries"));
        let answers = answers.collect::<Vec<_>>().now_or_never();
        let index = |answer: Report| match answer.unwrap() {
            Ok(accepted) => Ok(accepted.unwrap().index),
            Err(AppendError::Conflict { log_id, .. }) => Err(log_id.index),
            Err(AppendError::HigherVote(_)) => Err(u64::MAX),
        };
        answers.unwrap().into_iter().map(index).collect()
    }

    #[test]
    fn an_announced_commit_does_not_delay_the_answer_before_it() {
        let arrival = CancellationToken::new();
        let ask = |request: &_| {
            let success = report(request, AppendAnswer::Success);
            let answer = arrival.clone().cancelled_owned().boxed();
            let call = OpenCall { answer, bytes: 0, round_trip: None };
            call.map(|()| success)
        };
        let told = AtomicUsize::new(0);
        let tell = |_: &_| told.fetch_add(1, Ordering::Relaxed) == 0;
        let mut answers = pipeline(stream::iter([request(1, 3), request(3, 3)]), ask, tell);
        assert!(answers.next().now_or_never().is_none());
        assert_eq!(told.load(Ordering::Relaxed), 1);
        arrival.cancel();
        assert_eq!(answers.next().now_or_never().flatten().unwrap().unwrap(), Ok(Some(id(3))));
    }

    #[test]
    fn a_commit_after_the_last_answer_is_announced_without_asking() {
        for (is_connected, expected) in [(true, None), (false, Some(3))] {
            let (requests, mut receiver) = tokio::sync::mpsc::channel(1);
            let told = AtomicUsize::new(0);
            let tell = |_: &_| told.fetch_add(1, Ordering::Relaxed) == 0 && is_connected;
            let ask = |request: &_| OpenCall::ended(report(request, AppendAnswer::Success));
            let mut answers =
                pipeline(stream::poll_fn(move |cx| receiver.poll_recv(cx)), ask, tell);
            let mut answer_to = |request| {
                requests.try_send(request).unwrap();
                Some(answers.next().now_or_never()??.unwrap().unwrap()?.index)
            };
            assert_eq!(answer_to(request(1, 3)), Some(3));
            assert_eq!(answer_to(request(3, 3)), expected);
            assert_eq!(told.load(Ordering::Relaxed), 1);
            assert_eq!(answer_to(request(3, 4)), Some(4));
        }
    }

    #[test]
    fn replies_after_a_rejected_request_are_void() {
        use AppendAnswer::{Conflict, Partial, Success};
        let requests = || vec![request(1, 3), request(3, 6), request(6, 7)];
        assert_eq!(reported(requests(), |_| Conflict { hint: Vec::new() }), [Err(1)]);
        let partly =
            |prev| if prev == 3 { Partial(Some(type_config::plain_id(&id(5)))) } else { Success };
        assert_eq!(reported(requests(), partly), [Ok(3), Ok(5)]);
        let late = |prev| if prev == 3 { Conflict { hint: Vec::new() } } else { Success };
        assert_eq!(reported(requests(), late), [Ok(3)], "it was only out of order");
    }

    #[test]
    fn requests_in_flight_are_bounded() {
        let asked = AtomicUsize::new(0);
        let requests = stream::iter((1..100).map(|n| request(n, n + 1)));
        let ask = |_: &_| {
            asked.fetch_add(1, Ordering::Relaxed);
            OpenCall { answer: std::future::pending().boxed(), bytes: 0, round_trip: None }
        };
        assert!(pipeline(requests, ask, |_| true).next().now_or_never().is_none());
        assert_eq!(asked.into_inner(), PEER_APPENDS);
    }
}
