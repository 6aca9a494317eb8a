//! Timelines built from hand-written events, such as two nodes reporting the loss of their leader.

use super::NodeReport;
use super::timeline::Timeline;
use super::{event_text, event_words};
use rustchat_chat::ids::NodeId;
use rustchat_wire::status::{Event, Status};
use std::time::Duration;

pub(super) const T: u64 = 43_268_000;

pub(super) fn event(node_id: u32, at_ms: u64, term: u64, kind: &str) -> Event {
    Event {
        id: at_ms * 1000 + u64::from(node_id),
        at_ms,
        node_id: NodeId(node_id),
        term,
        kind: kind.into(),
        ..Event::default()
    }
}

pub(super) fn answer(mut e: Event, peer: u32, granted: bool, cause: &str) -> Event {
    e.peer = Some(NodeId(peer));
    e.granted = Some(granted);
    e.cause = cause.into();
    e
}

pub(super) fn of(mut e: Event, peer: Option<u32>, cause: &str, took_ms: Option<u64>) -> Event {
    e.peer = peer.map(NodeId);
    e.cause = cause.into();
    e.took_ms = took_ms;
    e
}

/// A status with these events, from a node whose clock is `skew_ms` ahead.
pub(super) fn row(node_id: u32, events: Vec<Event>, skew_ms: i64) -> NodeReport {
    let mut events = events;
    for (n, event) in events.iter_mut().enumerate() {
        event.at_ms = event.at_ms.saturating_add_signed(skew_ms);
        event.id = event.at_ms * 1000 + n as u64;
    }
    let status = Status { node_id: NodeId(node_id), events, ..Status::default() };
    NodeReport {
        node_id: Some(NodeId(node_id)),
        status: Some(Box::new(status)),
        skew_ms: Some(skew_ms),
        round_trip: Some(Duration::from_millis(2)),
        ..NodeReport::default()
    }
}

/// The leader n1 of term 41 dies; n2 is elected with the vote of n3.
pub(super) fn election(skew_of_3: i64) -> Timeline {
    let n2 = vec![
        of(event(2, T, 41, "lost_leader"), Some(1), "connection_lost", None),
        of(event(2, T + 3, 42, "timeout"), None, "connection_lost", None),
        of(event(2, T + 3, 42, "prevote_asked"), Some(1), "", None),
        of(event(2, T + 3, 42, "prevote_asked"), Some(3), "", None),
        answer(event(2, T + 3, 42, "prevote"), 1, false, "not_answered"),
        answer(event(2, T + 5, 42, "prevote"), 3, true, ""),
        of(event(2, T + 5, 42, "vote_asked"), Some(3), "", None),
        answer(event(2, T + 8, 42, "vote"), 3, true, ""),
        of(event(2, T + 9, 42, "elected"), None, "connection_lost", Some(1210)),
    ];
    let n3 = vec![
        of(event(3, T + 1, 41, "lost_leader"), Some(1), "connection_lost", None),
        answer(event(3, T + 4, 42, "prevoted"), 2, true, ""),
        answer(event(3, T + 7, 42, "voted"), 2, true, ""),
        of(event(3, T + 12, 42, "new_leader"), Some(2), "", Some(1212)),
    ];
    let mut timeline = Timeline::default();
    assert_eq!(timeline.add_events(&row(2, n2.clone(), 0)).len(), 9);
    assert_eq!(timeline.add_events(&row(3, n3, skew_of_3)).len(), 4);
    assert_eq!(timeline.add_events(&row(2, n2, 0)), [], "each counts once");
    timeline
}

#[test]
fn clocks_that_differ_change_nothing() {
    let ordered = |t: &Timeline| {
        t.entries().iter().map(|e| (e.at_ms, e.event.kind.clone())).collect::<Vec<_>>()
    };
    assert_eq!(ordered(&election(5000)), ordered(&election(0)));
    // A difference that the round trip can explain is not a clock difference.
    assert_eq!(election(1).at_ms(&event(3, T, 0, "")), T);
}

#[test]
fn vote_replies_explain_a_failed_election() {
    for (cause, expected) in [
        ("already_voted", "split"),
        ("leader_alive", "partial partition"),
        ("log_behind", "behind"),
        ("not_answered", "does not answer"),
    ] {
        let mut timeline = election(0);
        timeline.add_events(&row(
            2,
            vec![answer(event(2, T + 99, 43, "vote"), 3, false, cause)],
            0,
        ));
        let why = event_words::why_no_leader(&timeline).unwrap();
        assert!(why.contains(expected), "{cause}: {why}");
    }
    assert_eq!(event_words::why_no_leader(&election(0)), None, "somebody is");
}

#[test]
fn the_timeline_is_bounded_and_keeps_the_newest() {
    let mut timeline = Timeline::default();
    for round in 0..20 {
        let at = |n| T + round * 1000 + n;
        timeline.add_events(&row(1, (0..512).map(|n| event(1, at(n), 1, "started")).collect(), 0));
    }
    let all = timeline.entries();
    assert!(all.len() <= 9 * 512, "{}", all.len());
    assert_eq!(all.last().map(|e| e.at_ms), Some(T + 19_511));
    assert_eq!(timeline.last_id(NodeId(1)), all.last().map(|e| e.event.id));
    assert_eq!(timeline.last_id(NodeId(2)), None);
}

#[test]
fn every_event_has_a_text_and_unknown_events_keep_their_own() {
    let mut e = of(event(2, T, 4, "vote"), Some(3), "already_voted", Some(2));
    assert_eq!(event_text::event_text(&e), "vote of n3: no, already_voted");
    e.granted = Some(true);
    assert_eq!(event_text::event_text(&e), "vote of n3: yes in 2ms");
    e.granted = None;
    e.cause = "not_answered".into();
    assert_eq!(event_text::event_text(&e), "vote of n3: it does not answer");
    let mut new = event(1, T, 0, "levitated");
    assert_eq!(event_text::event_text(&new), "levitated");
    new.text = "it floats".into();
    assert_eq!(event_text::event_text(&new), "it floats");
    assert_eq!(event_text::clock(T + 7), "12:01:08.007");
    let times = [0, 999, 1000, 99_999, 100_000, 7_200_000, 200_000_000].map(event_text::time);
    assert_eq!(times, ["0ms", "999ms", "1.0s", "99.9s", "1m", "2h", "2d"]);
}
