//! The history in words, from hand-written and from random events.

use super::event_words::{self, EventLine, LineTone};
use super::story::Story;
use super::timeline::Timeline;
use super::timeline_tests::{T, answer, election, event, of, row};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rustchat_chat::ids::NodeId;
use rustchat_wire::code::{Cause, EventKind};
use rustchat_wire::status::Event;

fn sentences(story: &Story) -> Vec<String> {
    story.lines().map(|line| format!("{} {}", line.node_id, line.text)).collect()
}

/// The story of one server's events, in a cluster of three.
fn told(events: Vec<Event>) -> Story {
    let mut timeline = Timeline::default();
    timeline.add_events(&row(1, events, 0));
    Story::of(&timeline, 3)
}

/// Server 1 asks servers 2 and 3 for a `prevote` or a `vote`. An empty cause agrees.
fn round(at_ms: u64, term: u64, kind: &str, causes: [&str; 2]) -> Vec<Event> {
    let asked = |peer| of(event(1, at_ms, term, &format!("{kind}_asked")), Some(peer), "", None);
    let answered =
        |peer, cause: &str| answer(event(1, at_ms + 3, term, kind), peer, cause.is_empty(), cause);
    vec![asked(2), asked(3), answered(2, causes[0]), answered(3, causes[1])]
}

#[test]
fn an_election_is_told_in_words() {
    let story = Story::of(&election(0), 3);
    assert_eq!(
        sentences(&story),
        [
            "2 lost the leader: the connection to server 1 broke",
            "3 lost the leader: the connection to server 1 broke",
            "2 asked for votes; server 3 agreed",
            "2 was elected in 6ms, after 1.2s without a leader",
            "3 followed server 2, after 1.2s without a leader",
        ]
    );
    assert_eq!(story.lines().nth(3).unwrap().tone, LineTone::Good);
}

#[test]
fn each_attempt_in_a_term_has_its_own_line() {
    let story = told(
        [
            round(T, 2, "prevote", ["not_answered", "log_behind"]),
            round(T + 1000, 2, "prevote", ["log_behind", "log_behind"]),
            round(T + 300_000, 2, "prevote", ["not_answered", ""]),
            round(T + 300_020, 2, "vote", ["already_voted", ""]),
            vec![event(1, T + 300_040, 2, "elected")],
        ]
        .concat(),
    );
    assert_eq!(
        sentences(&story),
        [
            "1 asked for votes; server 3 refused, its log is newer; server 2 did not answer",
            "1 asked for votes; servers 2 and 3 refused, their logs are newer",
            "1 asked for votes; server 3 agreed; server 2 had voted for another",
            "1 was elected in 40ms",
        ]
    );
    let times: Vec<u64> = story.lines().map(|line| line.at_ms - T).collect();
    assert_eq!(times, [0, 1000, 300_000, 300_040]);
}

#[test]
fn an_attempt_is_told_as_soon_as_its_outcome_is_known() {
    let refused = round(T, 2, "prevote", ["leader_alive", "not_answered"]);
    assert_eq!(told(refused[..3].to_vec()).lines().count(), 0, "an answer is missing");
    assert_eq!(told(refused).lines().count(), 1);
    assert_eq!(told(round(T, 2, "prevote", ["", ""])).lines().count(), 0, "the votes follow");
}

#[test]
fn a_late_answer_does_not_count_for_the_next_attempt() {
    let mut events = round(T, 2, "prevote", ["leader_alive", ""]);
    events.pop();
    events.extend(round(T + 500, 2, "prevote", ["log_behind", "log_behind"]));
    events.push(of(event(1, T + 750, 2, "prevote"), Some(3), "not_answered", Some(750)));
    assert_eq!(
        sentences(&told(events)),
        [
            "1 asked for votes; server 2 refused, there is still a leader",
            "1 asked for votes; servers 2 and 3 refused, their logs are newer",
        ]
    );
}

#[test]
fn a_leader_neither_loses_nor_follows_itself() {
    let again = of(event(1, T + 48_000, 1, "new_leader"), Some(1), "", Some(48_500));
    let story = told(vec![
        of(event(1, T, 1, "lost_leader"), Some(1), "quorum_ack_lost", None),
        Event { same_leader: true, ..again },
        of(event(1, T + 60_000, 2, "stepped_down"), None, "transfer", None),
        of(event(1, T + 60_000, 2, "lost_leader"), Some(1), "transfer", None),
    ]);
    assert_eq!(
        sentences(&story),
        [
            "1 could no longer lead: no majority answered it",
            "1 led again, after 48.5s without a majority",
            "1 stopped leading: it handed over",
        ]
    );
}

#[test]
fn no_known_code_is_shown_and_an_unknown_event_keeps_its_text() {
    let words = |event: &Event| event_words::line(Timeline::default().entry(event)).text;
    for kind in EventKind::ALL {
        for cause in Cause::ALL {
            let mut event = of(event(1, T, 1, kind.code()), Some(2), cause.code(), Some(5));
            event.text = "something".into();
            assert!(!words(&event).contains('_'), "{}", words(&event));
        }
    }
    let new = Event { text: "it floats".into(), ..event(1, T, 0, "levitated") };
    assert_eq!(words(&new), "reported: it floats");
}

/// Events of one server in any order, mostly those of elections, in few terms.
fn random_events(rng: &mut StdRng, node_id: u32) -> Vec<Event> {
    let details: Vec<_> = EventKind::ALL.into_iter().filter(|kind| kind.is_detail()).collect();
    let mut at_ms = T;
    let mut term = 1;
    let mut next = |id| {
        at_ms += [0, 1, 5, 800, 300_000].choose(rng).unwrap();
        term += u64::from(rng.random_bool(0.05));
        let kinds = if rng.random_bool(0.8) { &details[..] } else { &EventKind::ALL };
        Event {
            id,
            peer: Some(NodeId(rng.random_range(1..=3))),
            granted: Some(rng.random_bool(0.3)),
            cause: (*Cause::ALL.choose(rng).unwrap()).into(),
            took_ms: Some(rng.random_range(0..4)),
            ..event(node_id, at_ms, term, kinds.choose(rng).unwrap().code())
        }
    };
    (1..=80).map(&mut next).collect()
}

#[test]
fn past_lines_never_change_however_the_events_arrive() {
    for seed in 0..200 {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut waiting: Vec<_> = (1..=3).map(|id| (id, random_events(&mut rng, id))).collect();
        let mut timeline = Timeline::default();
        let mut story = Story::default();
        while !waiting.is_empty() {
            let index = rng.random_range(0..waiting.len());
            let (node_id, events) = &mut waiting[index];
            let page = events.drain(..rng.random_range(1..=events.len().min(6))).collect();
            // Between two answers, a clock may be set and the members may change.
            let mut report = row(*node_id, Vec::new(), rng.random_range(-500..500));
            report.status.as_mut().unwrap().events = page;
            waiting.retain(|(_, events)| !events.is_empty());

            let before: Vec<EventLine> = story.lines().cloned().collect();
            let new = timeline.add_events(&report);
            story.add(new.iter().map(|event| timeline.entry(event)), rng.random_range(2..=4));
            let mut after = story.lines();
            for line in &before {
                assert!(after.any(|kept| kept == line), "seed {seed}: {line:?} has changed");
            }
        }
        let attempts = story.lines().filter(|line| line.text.starts_with("asked for votes"));
        assert!(attempts.count() > 3, "seed {seed}");

        let before = story.clone();
        story.add(timeline.by_node(), 3);
        assert_eq!(story, before, "seed {seed}: events that arrive again were told again");
    }
}
