//! Searches: each result arrives once, even across reconnects.

use crate::requests::{Answer, Question, Requests, Routed, SearchPart};
use crate::{ClientError, SearchQuery};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::scripts::seeds;
use rustchat_wire::message::{Matches, Reply, Request};
use rustchat_wire::random;

/// The handle of the program's search.
const HANDLE: u64 = 7;

fn looking() -> Question {
    Question::Search(SearchQuery { words: vec!["disk".to_owned()], ..SearchQuery::default() })
}

/// Results of a search in the server's order.
fn results(rng: &mut StdRng) -> Vec<Run> {
    let conversation = |rng: &mut StdRng| ConversationId(rng.random_range(1..4));
    let bodies = || vec![Body::text("disk")];
    let seqs = (1..rng.random_range(2..30)).rev();
    seqs.map(|seq| Run {
        first_seq: Seq(seq),
        conversation: conversation(rng),
        bodies: bodies(),
        ..random::run(rng)
    })
    .collect()
}

#[test]
fn each_result_comes_once_over_connections_that_break() {
    seeds(500, |rng| {
        let all = results(rng);
        let mut requests = Requests::default();
        requests.ask(HANDLE, looking());
        let mut now = 0;
        let mut found = Vec::new();
        // The search that runs on the server, and how many results it has sent.
        let mut running: Option<(u32, usize)> = None;
        loop {
            now += rng.random_range(0..700);
            if rng.random_bool(0.1) {
                requests.lost();
                running = None;
            }
            for frame in requests.pump(now) {
                match frame {
                    Request::Search(search) => running = Some((search.request, 0)),
                    other => panic!("{other:?}"),
                }
            }
            let Some((request, sent)) = running else { continue };
            if rng.random_bool(0.05) {
                let refusal = Refusal::SearchBusy;
                let text = String::new();
                let refused = Reply::RequestRefused { request, refusal, text };
                assert_eq!(requests.answer(now, refused), None);
                running = None;
                continue;
            }
            let upto = all.len().min(sent + rng.random_range(0..5));
            let runs = all[sent..upto].to_vec();
            let searched = upto as u64;
            let part = Matches { request, runs, searched, ..Matches::default() };
            match requests.answer(now, Reply::Matches(part)) {
                Some(Routed::Program(
                    HANDLE,
                    Ok(Answer::Search(SearchPart::Found { runs, .. })),
                )) => {
                    found.extend(runs);
                }
                other => panic!("{other:?}"),
            }
            running = Some((request, upto));
            if upto == all.len() {
                let end = Reply::Searched { request, searched, more: false };
                let end = requests.answer(now, end);
                let expected = SearchPart::End { searched, more: false };
                assert_eq!(end, Some(Routed::Program(HANDLE, Ok(Answer::Search(expected)))));
                break;
            }
        }
        assert_eq!(found, all);
        assert!(!requests.is_waiting());
    });
}

#[test]
fn one_search_runs_at_a_time_and_an_unwanted_one_is_stopped() {
    let mut requests = Requests::default();
    requests.ask(1, looking());
    requests.ask(2, looking());
    let frames = requests.pump(0);
    let [Request::Search(first)] = &frames[..] else { panic!("{frames:?}") };
    assert!(requests.wake().is_some_and(|at| at > 0), "the other one waits");
    let stop = Request::StopSearch { request: first.request };
    assert_eq!(requests.forget(1), Some(stop));
    let at = requests.wake().unwrap();
    assert!(matches!(requests.pump(at)[..], [Request::Search(_)]));
    assert_eq!(requests.forget(3), None);
}

#[test]
fn a_refused_search_ends() {
    let mut requests = Requests::default();
    requests.ask(HANDLE, looking());
    let frames = requests.pump(0);
    let [Request::Search(search)] = &frames[..] else { panic!("{frames:?}") };
    let request = search.request;
    let refusal = Refusal::NoSuchUser;
    let refused = Reply::RequestRefused { request, refusal, text: String::new() };
    let error = ClientError::Refused(refusal);
    assert_eq!(requests.answer(0, refused), Some(Routed::Program(HANDLE, Err(error))));
    assert!(!requests.is_waiting());
}
