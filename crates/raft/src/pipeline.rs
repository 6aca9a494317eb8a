//! Sends several append requests to one server at a time, and reports the answers in order.

use super::type_config::{RaftLogId, TypeConfig};
use futures::{Stream, StreamExt as _};
use openraft::base::BoxStream;
use openraft::errors::RPCError;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, StreamAppendError, StreamAppendResult,
};
use rustchat_chat::limits::PEER_APPENDS;
use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The answers to a stream of requests, in order.
pub(super) type AppendResults<'s> =
    BoxStream<'s, Result<StreamAppendResult<TypeConfig>, RPCError<TypeConfig>>>;

struct PipelinedAnswer {
    /// The server's last entry, if it accepted the whole request.
    last: Option<RaftLogId>,
    state: Arc<RequestState>,
    result: StreamAppendResult<TypeConfig>,
}

#[derive(Default)]
struct RequestState {
    /// The next request has no entries and only announces a commit.
    is_repeated: AtomicBool,
    /// The follower has accepted all of it, and openraft was told so.
    is_accepted: AtomicBool,
}

/// Sends up to `limits::PEER_APPENDS` requests at a time. Stops at the first request that the
/// follower did not accept in full; later ones are void.
///
/// A request that only announces a commit goes to `tell` if the follower has accepted all earlier
/// ones: its answer would say nothing new. `tell` returns whether it was sent.
pub(super) fn pipeline<'s, A>(
    requests: impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + 's,
    ask: impl Fn(AppendEntriesRequest<TypeConfig>) -> A + Send + 's,
    tell: impl Fn(&AppendEntriesRequest<TypeConfig>) -> bool + Send + 's,
) -> AppendResults<'s>
where
    A: Future<Output = Result<AppendEntriesResponse<TypeConfig>, RPCError<TypeConfig>>> + Send + 's,
{
    let mut before = None::<Arc<RequestState>>;
    let answers = requests.filter_map(move |request| {
        if request.entries.is_empty()
            && let Some(before) = &before
        {
            if before.is_accepted.load(Ordering::Relaxed) && tell(&request) {
                return ready(None);
            }
            before.is_repeated.store(true, Ordering::Relaxed);
        }
        let state = Arc::clone(before.insert(Arc::default()));
        let prev = request.prev_log_id;
        let last = request.entries.last().map(|entry| entry.log_id).or(prev);
        let answer = ask(request);
        ready(Some(async move {
            let result = answer.await?.into_stream_result(prev, last);
            Ok(PipelinedAnswer { last, state, result })
        }))
    });
    let reported =
        answers.buffered(PEER_APPENDS).scan(PipelineState::default(), |session, answer| {
            ready(match session.ended {
                true => None,
                false => session.on_answer(answer),
            })
        });
    Box::pin(reported.filter_map(ready))
}

#[derive(Default)]
struct PipelineState {
    /// A request was accepted.
    accepted: bool,
    ended: bool,
}

impl PipelineState {
    /// The report for an answer. The inner `None` skips it; the outer `None` ends the stream.
    fn on_answer(
        &mut self,
        answer: Result<PipelinedAnswer, RPCError<TypeConfig>>,
    ) -> Option<Option<Result<StreamAppendResult<TypeConfig>, RPCError<TypeConfig>>>> {
        let PipelinedAnswer { last, state, result } = match answer {
            Ok(answer) => answer,
            Err(error) => {
                self.ended = true;
                return Some(Some(Err(error)));
            }
        };
        match &result {
            Ok(accepted) if *accepted == last => {
                self.accepted = true;
                // Skipped: openraft would also match this answer to the next request, and consider
                // the follower's acknowledgement more recent than it is. The next answer reports
                // the same log position.
                if state.is_repeated.load(Ordering::Relaxed) {
                    return Some(None);
                }
                state.is_accepted.store(true, Ordering::Relaxed);
            }
            // A server that has just started may handle a later request first. Nothing is lost: the
            // stream ends, and openraft continues after the last accepted entry.
            Err(StreamAppendError::Conflict(_)) if self.accepted => return None,
            Ok(_) | Err(_) => self.ended = true,
        }
        Some(Some(Ok(result)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::type_config;
    use futures::{FutureExt as _, stream};
    use rustchat_chat::ids::{LogIndex, RaftId};
    use rustchat_wire::raft::{Entry, Payload};
    use rustchat_wire::record::{LogId, Vote};
    use std::sync::atomic::AtomicUsize;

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

    /// The reported indexes (`Err`: conflicts) if `answer` gets each request's previous index.
    fn reported(
        requests: Vec<AppendEntriesRequest<TypeConfig>>,
        answer: fn(u64) -> AppendEntriesResponse<TypeConfig>,
    ) -> Vec<Result<u64, u64>> {
        let prev = |request: &AppendEntriesRequest<TypeConfig>| request.prev_log_id.unwrap().index;
        let ask = |request| ready(Ok(answer(prev(&request))));
        let answers = pipeline(stream::iter(requests), ask, |_| panic!("it overtakes an answer"));
        let answers = answers.collect::<Vec<_>>().now_or_never();
        let index = |answer: Result<StreamAppendResult<TypeConfig>, _>| match answer.unwrap() {
            Ok(accepted) => Ok(accepted.unwrap().index),
            Err(StreamAppendError::Conflict(at)) => Err(at.index),
            Err(StreamAppendError::HigherVote(_)) => Err(u64::MAX),
        };
        answers.unwrap().into_iter().map(index).collect()
    }

    #[test]
    fn an_answer_counts_for_its_own_request_alone() {
        let requests = vec![request(1, 3), request(3, 4), request(4, 4), request(4, 6)];
        let accepted = reported(requests, |_| AppendEntriesResponse::Success);
        assert_eq!(accepted, [Ok(3), Ok(4), Ok(6)], "a commit announcement is answered once");
    }

    #[test]
    fn a_commit_after_the_last_answer_is_announced_without_asking() {
        for (is_connected, expected) in [(true, None), (false, Some(3))] {
            let (requests, mut receiver) = tokio::sync::mpsc::channel(1);
            let told = AtomicUsize::new(0);
            let tell = |_: &_| told.fetch_add(1, Ordering::Relaxed) == 0 && is_connected;
            let ask = |_| ready(Ok(AppendEntriesResponse::Success));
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
        use AppendEntriesResponse::{Conflict, PartialSuccess, Success};
        let requests = || vec![request(1, 3), request(3, 6), request(6, 7)];
        assert_eq!(reported(requests(), |_| Conflict), [Err(1)]);
        let partly = |prev| if prev == 3 { PartialSuccess(Some(id(5))) } else { Success };
        assert_eq!(reported(requests(), partly), [Ok(3), Ok(5)]);
        let late = |prev| if prev == 3 { Conflict } else { Success };
        assert_eq!(reported(requests(), late), [Ok(3)], "it was only out of order");
    }

    #[test]
    fn requests_in_flight_are_bounded() {
        let asked = AtomicUsize::new(0);
        let requests = stream::iter((1..100).map(|n| request(n, n + 1)));
        let ask = |_| {
            asked.fetch_add(1, Ordering::Relaxed);
            std::future::pending()
        };
        assert!(pipeline(requests, ask, |_| true).next().now_or_never().is_none());
        assert_eq!(asked.into_inner(), PEER_APPENDS);
    }
}
