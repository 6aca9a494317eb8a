//! Tests a live session with frames that are lost, repeated or out of order.

use super::frames::{CLUSTER, DIRECT, ack, committed, conversation, of_bob, push};
use super::login::{let_in, of_first_generation, outputs, sent, waits, welcomed};
use crate::inbox::StartPositions;
use crate::session::{Output, Session};
use crate::{ClientEvent, Outgoing};
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::files::UploadId;
use rustchat_chat::ids::Seq;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Kind, RoomRole};
use rustchat_wire::message::{Ack, ConversationInfo, Ready, Reply, Request, RoomInfo};

const WINDOW: u32 = 3;

/// A session whose user has read all messages, up to `read`.
fn live(read: u64, positions: Option<StartPositions>) -> Session {
    let mut session = of_first_generation(CLUSTER, 0).starting_at(positions);
    welcomed(&mut session, 1, Vec::new());
    let_in(&mut session);
    session.on_reply(4, conversation(read, read));
    let ready = Ready { window: WINDOW, window_bytes: 4096, ..Ready::default() };
    session.on_reply(4, Reply::Ready(ready));
    drop(sent(&mut session));
    session
}

/// The events about messages: by send number, and by seq once they are there.
fn events(session: &mut Session) -> Vec<String> {
    let describe = |output| match output {
        Output::Event(ClientEvent::Queued(message)) => Some(format!("queued {}", message.number)),
        Output::Event(ClientEvent::Refused { number, .. }) => Some(format!("refused {number}")),
        Output::Event(ClientEvent::Committed { first_number, count, .. }) => {
            Some(format!("committed {first_number}-{}", first_number + count - 1))
        }
        Output::Event(ClientEvent::Messages(run)) => {
            Some(format!("there {}-{}", run.first_seq, run.last_seq()))
        }
        _ => None,
    };
    std::iter::from_fn(|| session.pop()).filter_map(describe).collect()
}

fn sent_numbers(session: &mut Session) -> Vec<u64> {
    let runs = sent(session).into_iter().flat_map(|message| match message {
        Request::Send { runs, .. } => runs,
        _ => Vec::new(),
    });
    runs.flat_map(|run| (run.first_number..).take(run.bodies.len())).collect()
}

#[test]
fn own_messages_are_queued_then_settled_once_and_in_order() {
    let mut session = live(0, None);
    (1..=3).for_each(|number| waits(&mut session, number));
    assert_eq!(events(&mut session), ["queued 1", "queued 2", "queued 3"]);
    for _ in 0..2 {
        session.on_reply(5, ack(2, 2, committed(1)));
        session.on_reply(5, ack(1, 1, Outcome::Refused(Refusal::NoSuchUser)));
    }
    assert_eq!(events(&mut session), ["refused 1", "committed 2-3", "there 1-2"]);
}

/// A server forgets a refusal only when the client confirms it.
#[test]
fn outcomes_move_the_window_and_are_confirmed() {
    let mut session = live(0, None);
    (1..=5).for_each(|number| waits(&mut session, number));
    assert_eq!(sent_numbers(&mut session), [1, 2, 3]);
    session.on_reply(5, ack(1, WINDOW, Outcome::Refused(Refusal::NoSuchUser)));
    let frames = sent(&mut session);
    let [Request::Send { runs, confirmed }] = &frames[..] else { panic!("{frames:?}") };
    assert_eq!((*confirmed, runs[0].first_number, runs[0].bodies.len()), (3, 4, 2));
}

#[test]
fn messages_are_sent_again_on_the_same_connection() {
    let busy = Reply::Busy { retry_after_ms: 300 };
    let overloaded = ack(1, 2, Outcome::Refused(Refusal::Overloaded));
    let gap = Reply::Ack(Ack { expected: Some(1), ..Ack::default() });
    let no_answer = Reply::Pong(0);
    for (answer, due_ms) in [(gap, 10), (busy, 310), (overloaded, 510), (no_answer, 2000)] {
        let mut session = live(0, None);
        (1..=2).for_each(|number| waits(&mut session, number));
        assert_eq!(sent_numbers(&mut session), [1, 2]);
        session.on_reply(10, answer);
        if due_ms > 10 {
            session.on_tick(due_ms - 1);
            assert!(sent_numbers(&mut session).is_empty(), "before {due_ms} ms");
            session.on_tick(due_ms);
        }
        assert_eq!(sent_numbers(&mut session), [1, 2], "at {due_ms} ms");
    }
}

#[test]
fn pushes_are_put_in_order_without_repeats() {
    let mut session = live(0, None);
    for seqs in [4..=5, 1..=2, 1..=2, 2..=3] {
        session.on_reply(5, push(of_bob(seqs, 0)));
    }
    assert_eq!(events(&mut session), ["there 1-2", "there 3-3", "there 4-5"]);
    session.on_tick(5_000);
    assert!(!sent(&mut session).iter().any(|message| matches!(message, Request::Fetch(_))));
}

#[test]
fn a_read_only_server_that_missed_a_join_causes_no_repeats() {
    let room = |role, last_seq| {
        Reply::Conversations(vec![ConversationInfo {
            id: DIRECT,
            kind: Kind::Room,
            members: Vec::new(),
            last_seq: Seq(last_seq),
            title: "ops".into(),
            last_at_ms: 1,
            removed_upto: Seq::ZERO,
            room: Some(RoomInfo { role, ..RoomInfo::default() }),
        }])
    };
    for (is_read_only, expected) in [(true, "there 3-3"), (false, "there 1-3")] {
        let mut session = live(0, None);
        session.on_reply(5, room(RoomRole::Member, 2));
        session.on_reply(5, push(of_bob(1..=2, 0)));
        assert_eq!(events(&mut session), ["there 1-2"]);
        session.is_read_only = is_read_only;
        session.on_reply(6, room(RoomRole::Invited, 0));
        session.is_read_only = false;
        session.on_reply(7, room(RoomRole::Member, 3));
        session.on_reply(7, push(of_bob(1..=3, 0)));
        assert_eq!(events(&mut session), [expected]);
    }
}

#[test]
fn a_gap_is_fetched_and_what_waits_behind_it_is_bounded() {
    let mut session = live(0, None);
    for seq in 3..200 {
        session.on_reply(5, push(of_bob(seq..=seq, limits::BODY_BYTES)));
    }
    assert!((1..=limits::CLIENT_REORDER_BYTES).contains(&session.held_bytes()));
    session.on_tick(200);
    let frames = sent(&mut session);
    let [Request::Fetch(fetch)] = &frames[..] else { panic!("{frames:?}") };
    assert_eq!((fetch.from, fetch.to), (Seq(1), Seq(2)));
    let request = fetch.request;
    let runs = vec![of_bob(1..=2, 0)];
    session.on_reply(
        201,
        Reply::History { request, conversation: DIRECT, from: Seq(1), to: Seq(2), runs },
    );
    assert_eq!(events(&mut session)[..2], ["there 1-2", "there 3-3"]);
    assert_eq!(session.held_bytes(), 0);
}

#[test]
fn a_device_with_its_own_position_gets_what_others_have_read() {
    let own = StartPositions { at: [(DIRECT, Seq(2))].into(), complete: true };
    for (positions, expected) in [(None, "there 6-6"), (Some(own), "there 3-6")] {
        let mut session = live(5, positions);
        session.on_reply(5, push(of_bob(1..=6, 0)));
        assert_eq!(events(&mut session), [expected]);
    }
}

#[test]
fn only_for_a_file_a_lost_message_means_a_dropped_upload() {
    let file = Body::of_upload(UploadId([7; 16]), "[file: a, 9 B]", None);
    for (body, refusal) in [(file, Refusal::UploadGone), (Body::text("a"), Refusal::MessageLost)] {
        let mut session = live(0, None);
        session.queue(4, vec![Outgoing { number: 1, to: Target::Conversation(DIRECT), body }]);
        session.on_reply(5, ack(1, 1, Outcome::Refused(Refusal::MessageLost)));
        assert_eq!(
            outputs(&mut session),
            [Output::Refused { number: 1, refusal }, Output::Confirmed(1)]
        );
    }
}

#[test]
fn a_slow_frame_keeps_the_connection_and_repeats_no_question() {
    let mut session = live(0, None);
    session.ask(5, 1, crate::session::Question::Devices);
    assert_eq!(sent(&mut session).len(), 1);
    for now in (2000..=30_000).step_by(2000) {
        session.on_tick(now);
        session.on_partial_frame(now);
    }
    assert!(session.is_live());
    assert!(sent(&mut session).iter().all(|frame| matches!(frame, Request::Ping(_))));
    session.on_tick(31_000);
    session.on_tick(34_000);
    assert!(!session.is_up());
}
