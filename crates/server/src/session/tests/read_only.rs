//! Sessions on a server without a leader: who may read, that nothing is written, and the end.

use super::fixture::Server;
use super::login::{hello, server};
use super::reads::{Caller, session, talk};
use crate::hub::Ending;
use crate::placement::Destination;
use crate::session::{Entrance, Output, Query, QueryResult, Session};
use bytes::Bytes;
use rustchat_chat::command::{
    AccountCommand, AddDevice, Attach, ChangeUser, Command, Target, UserAction as Action,
};
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, Format, LogIndex, LoginId, NodeId, Position, Seq, UserId,
};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::key::DeviceKey;
use rustchat_wire::message::{
    ClientFeatures, ClusterState, Credentials, Cursor, Fetch, Hello, MarkEntry, Reply, Request,
    SendRun, ServerFeatures, Welcome,
};
use tokio::time::Instant;

const CLUSTER: ClusterId = ClusterId([7; 16]);
const BOB: UserId = UserId { cluster: CLUSTER, number: 2 };
const DEVICE: DeviceId = DeviceId([2; 16]);
const TALK: ConversationId = ConversationId(1);
const ALONE: ClusterState = ClusterState { leader: None, term: 1, live: 1, voters: 3 };
const LED: ClusterState = ClusterState { leader: Some(NodeId(2)), term: 2, live: 2, voters: 3 };

fn outputs_after(session: &mut Session, message: Request) -> Vec<Output> {
    session.on_frame(message, Instant::now());
    session.outputs()
}

fn new_session(server: &Server, cluster: ClusterState) -> Session {
    Session::new(server.context(1), cluster, [9; 32], Instant::now())
}

fn greet(session: &mut Session, device: u8, features: ClientFeatures) -> Vec<Output> {
    drop(outputs_after(session, Request::Hello(Hello { features, ..hello(device) })));
    session.on_answer(QueryResult::Destination(Destination::Here, None), Instant::now());
    session.outputs()
}

fn welcome(outputs: &[Output]) -> &Welcome {
    let [Output::Send(Reply::Welcome(welcome))] = outputs else { panic!("{outputs:?}") };
    welcome
}

fn token(name: &str, byte: u8) -> Request {
    let token = Bytes::from(vec![byte; 32]);
    Request::Token { name: name.to_owned(), token, signature: Bytes::new() }
}

fn refusal(outputs: &[Output]) -> Option<Refusal> {
    match outputs {
        [
            Output::Send(
                Reply::SessionRefused { refusal, .. } | Reply::RequestRefused { refusal, .. },
            ),
            ..,
        ] => Some(*refusal),
        _ => None,
    }
}

fn is_sent_away(outputs: &[Output]) -> bool {
    matches!(outputs, [.., Output::Send(Reply::GoAway { .. }), Output::Close])
}

/// A read-only session of a client that has seen more of the log than the server.
fn reading(server: &Server, name: &str, device: u8) -> Session {
    let mut session = new_session(server, ALONE);
    drop(greet(&mut session, device, ClientFeatures::READ_ONLY));
    let outputs = outputs_after(&mut session, token(name, device));
    let is_let_in = matches!(outputs[..], [Output::FinishLogin { .. }, Output::Send(_)]);
    assert!(is_let_in, "{outputs:?}");
    let positions = vec![Position { group: 0, index: LogIndex(1000) }];
    let cursor = Cursor { cluster: CLUSTER, generation: 1, positions };
    session.on_frame(Request::Resume { cursor, have: Vec::new() }, Instant::now());
    while session.advance(Instant::now()) {}
    assert!(session.outputs().iter().any(|o| matches!(o, Output::Send(Reply::Ready(_)))));
    session
}

#[test]
fn only_a_client_that_asks_a_server_without_a_leader_is_read_only() {
    let server = talk();
    for (cluster, features, relayed_for, expected) in [
        (ALONE, ClientFeatures::READ_ONLY, None, true),
        (ALONE, ClientFeatures::empty(), None, false),
        (LED, ClientFeatures::READ_ONLY, None, false),
        (ALONE, ClientFeatures::READ_ONLY, Some(BOB), false),
    ] {
        let mut session = new_session(&server, cluster)
            .through(relayed_for.map_or(Entrance::ClientPort, Entrance::RelayedFor));
        let outputs = greet(&mut session, 2, features);
        assert_eq!(welcome(&outputs).features.contains(ServerFeatures::READ_ONLY), expected);
    }
}

#[test]
fn the_local_state_decides_who_may_read() {
    let change = |action| {
        let change = ChangeUser { user: BOB, version: 0, action };
        vec![
            Command::SetFormat(Format::CURRENT),
            Command::Account(AccountCommand::ChangeUser(change)),
        ]
    };
    let with_key = Command::AddDevice(AddDevice {
        user: BOB,
        device: DEVICE,
        token_hash: *blake3::hash(&[2; 32]).as_bytes(),
        device_key: Bytes::copy_from_slice(&DeviceKey::generate().unwrap().public()),
        session: LoginId([8; 16]),
        after: 1,
        passwords: 0,
        proof: Default::default(),
    });
    let log_in = |log: &[Command], device, login| {
        let mut session = new_session(&server(log.to_vec()), ALONE);
        drop(greet(&mut session, device, ClientFeatures::READ_ONLY));
        (outputs_after(&mut session, login), session.is_logged_in())
    };
    assert!(log_in(&[], 2, token("bob", 2)).1);
    for action in [Action::Revoke(vec![DEVICE]), Action::Disable, Action::Delete] {
        let (outputs, is_logged_in) = log_in(&change(action), 2, token("bob", 2));
        assert_eq!((refusal(&outputs), is_logged_in), (Some(Refusal::UnknownDevice), false));
    }
    // Each of these could be a login that this server has missed, so its answer is not final.
    for (log, device, login) in [
        (vec![], 2, token("bob", 1)),
        (vec![], 2, token("alice", 2)),
        (vec![], 9, token("bob", 2)),
        (vec![with_key], 2, token("bob", 2)),
    ] {
        let (outputs, is_logged_in) = log_in(&log, device, login);
        assert!(is_sent_away(&outputs) && refusal(&outputs).is_none(), "{outputs:?}");
        assert!(!is_logged_in);
    }
}

#[test]
fn no_password_is_checked() {
    let name = "bob".to_owned();
    let credentials = Credentials { name, password: "secret".into(), ..Credentials::default() };
    for login in [Request::Login(credentials.clone()), Request::Register(credentials)] {
        let mut session = new_session(&talk(), ALONE);
        drop(greet(&mut session, 2, ClientFeatures::READ_ONLY));
        assert!(is_sent_away(&outputs_after(&mut session, login)));
    }
}

#[test]
fn only_members_read() {
    let server = talk();
    let fetch = Fetch {
        request: 5,
        conversation: TALK,
        from: Seq(1),
        to: Seq(9),
        current: false,
        with_changes: false,
    };
    let of_bob = outputs_after(&mut reading(&server, "bob", 2), Request::Fetch(fetch));
    assert_eq!(of_bob, [Output::Ask(Query::History(ReadAccess::joined(BOB), fetch))]);
    let of_carol = outputs_after(&mut reading(&server, "carol", 3), Request::Fetch(fetch));
    assert_eq!(refusal(&of_carol), Some(Refusal::NotMember));
}

#[test]
fn nothing_is_written() {
    let server = talk();
    let to = Target::Conversation(TALK);
    let runs = vec![SendRun { group: 0, first_number: 1, to, bodies: vec![Body::text("hi")] }];
    let mark = MarkEntry { conversation: TALK, user: None, delivered: Seq(1), read: Seq(1) };
    for write in [
        Request::Send { runs, confirmed: 0 },
        Request::Mark(vec![mark]),
        Request::Revoke { request: 5, device: DEVICE, with_descendants: false },
    ] {
        let ordinary = outputs_after(&mut session(&server, Caller::Resumed(2)), write.clone());
        assert!(matches!(ordinary[..], [Output::Submit(_) | Output::Marks(_)]), "{ordinary:?}");
        let mut session = reading(&server, "bob", 2);
        assert_eq!(outputs_after(&mut session, write), []);
        session.on_tick(session.next_tick().unwrap());
        assert_eq!(session.outputs(), [], "nor is it submitted later");
        session.on_cluster(LED, Instant::now());
        let outputs = session.outputs();
        assert!(is_sent_away(&outputs) && outputs.len() == 3, "{outputs:?}");
    }
    let certify = Request::Certify { request: 5 };
    let outputs = outputs_after(&mut reading(&server, "bob", 2), certify);
    assert_eq!(refusal(&outputs), Some(Refusal::NoMajority));
}

#[test]
fn new_and_open_sessions_end_at_the_limit() {
    let server = talk();
    let mut ordinary = session(&server, Caller::Resumed(1));
    ordinary.on_cluster(ALONE, Instant::now());
    drop(ordinary.outputs());
    let mut open = [reading(&server, "bob", 2), ordinary];
    let limit_ms = u64::try_from(limits::READING_WITHOUT_LEADER.as_millis()).unwrap();
    for (now_ms, is_over) in [(limit_ms - 600_000, false), (limit_ms + 600_000, true)] {
        server.read_limit.on_leader(now_ms);
        for session in &mut open {
            session.on_tick(session.next_tick().unwrap());
            assert_eq!(is_sent_away(&session.outputs()), is_over);
        }
        let greeted = greet(&mut new_session(&server, ALONE), 2, ClientFeatures::READ_ONLY);
        assert_eq!(is_sent_away(&greeted), is_over);
    }
}

#[test]
fn a_login_that_has_waited_for_the_majority_does_not_delay_the_next_one() {
    let delay = |mut session: Session| {
        session.on_ending(Ending::Replaced);
        match session.outputs()[..] {
            [Output::Send(Reply::GoAway { retry_after_ms, .. }), Output::Close] => retry_after_ms,
            ref outputs => panic!("{outputs:?}"),
        }
    };
    let mut server = talk();
    assert_eq!(delay(reading(&server, "bob", 2)), 10_000, "another copy of the device reads");
    let session = reading(&server, "bob", 2);
    server.append(Command::Attach(Attach {
        device: DEVICE,
        token_hash: *blake3::hash(&[2; 32]).as_bytes(),
        session: LoginId([77; 16]),
        after: 1,
    }));
    assert_eq!(delay(session), 0);
}

#[test]
fn a_device_has_one_session_also_with_one_epoch() {
    let server = talk();
    let [older, newer] = [(); 2].map(|()| server.hub.attach());
    older.finish_login(BOB, DEVICE, 1);
    newer.finish_login(BOB, DEVICE, 1);
    assert_eq!((older.ending(), newer.ending()), (Some(Ending::Replaced), None));
}
