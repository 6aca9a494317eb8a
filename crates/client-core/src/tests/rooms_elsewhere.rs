//! Messages for rooms of other clusters: accepted first, and appended or refused there later.

use super::frames::{ALICE, CLUSTER};
use super::login::{of_first_generation, outputs, ready, sent, waits, welcomed};
use crate::session::{Output, RoomOutcomes, Session};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, LogIndex, Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{Ack, OutcomeRun, Reply, Request};

const ROOM: ConversationId = ConversationId(7);

/// A session that has sent messages 1 and 2.
fn writing() -> Session {
    let mut session = of_first_generation(CLUSTER, 0);
    welcomed(&mut session, 1, Vec::new());
    ready(&mut session, 0);
    (1..=2).for_each(|number| waits(&mut session, number));
    drop(outputs(&mut session));
    session
}

fn acknowledge(session: &mut Session, run: OutcomeRun) {
    let outcomes = vec![run];
    let ack = Ack { group: 0, upto: 2, outcomes, expected: None, index: LogIndex(8) };
    session.on_reply(6, Reply::Ack(ack));
}

fn accepted() -> OutcomeRun {
    let outcome = Outcome::Accepted { conversation: ROOM, at_ms: 4 };
    OutcomeRun { first_number: 1, count: 2, outcome }
}

#[test]
fn a_message_that_is_placed_before_its_outcome_arrives_is_fetched() {
    let mut session = writing();
    let run = Run {
        conversation: ROOM,
        first_seq: Seq(1),
        at_ms: 4,
        sender: UserId { cluster: CLUSTER, number: 1 },
        sender_name: "alice".into(),
        origin: CLUSTER,
        device: ALICE,
        group: 0,
        first_number: 2,
        bodies: vec![Body::text("waits")],
    };
    session.on_reply(5, Reply::Push { runs: vec![run], index: LogIndex(9) });
    acknowledge(&mut session, accepted());
    assert_eq!(
        outputs(&mut session),
        [Output::Accepted { first_number: 1, count: 2 }, Output::Confirmed(2)]
    );
    session.on_tick(1_600);
    let is_expected = |message: &Request| match message {
        Request::Fetch(fetch) => {
            (fetch.conversation, fetch.from, fetch.to) == (ROOM, Seq(1), Seq(1))
        }
        _ => false,
    };
    let sent = sent(&mut session);
    assert!(sent.iter().any(is_expected), "{sent:?}");
}

#[test]
fn an_outcome_after_the_acceptance_is_passed_on() {
    let placed = Outcome::Committed { conversation: ROOM, first_seq: Seq(9), at_ms: 5 };
    for outcome in [Outcome::Refused(Refusal::Banned), placed] {
        let mut session = writing();
        acknowledge(&mut session, accepted());
        drop(outputs(&mut session));
        let late = OutcomeRun { first_number: 2, count: 1, outcome };
        acknowledge(&mut session, late);
        let reported = RoomOutcomes { outcomes: vec![late], is_complete: false };
        assert_eq!(outputs(&mut session), [Output::RoomOutcomes(reported)]);
    }
}

#[test]
fn a_message_that_waits_among_refused_ones_is_not_refused() {
    let mut session = writing();
    acknowledge(&mut session, accepted());
    drop(outputs(&mut session));
    let refused = OutcomeRun { outcome: Outcome::Refused(Refusal::Banned), ..accepted() };
    let waits = OutcomeRun { first_number: 2, count: 1, ..accepted() };
    let outcomes = vec![refused, waits];
    let ack =
        Ack { group: 0, upto: 2, outcomes: outcomes.clone(), expected: None, index: LogIndex(8) };
    session.on_reply(7, Reply::Ack(ack));
    let reported = RoomOutcomes { outcomes, is_complete: false };
    assert_eq!(outputs(&mut session), [Output::RoomOutcomes(reported)]);
}
