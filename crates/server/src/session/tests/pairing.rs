//! Logins with the link that another device has made.

use super::fixture::Server;
use super::login::{hello, refusal, server, shown, welcomed};
use crate::hub::{SessionEvent, SessionEvents};
use crate::placement::Destination;
use crate::session::{Entrance, Output, Query, QueryResult, Session};
use bytes::Bytes;
use rustchat_chat::command::{
    AccountCommand, AddToken, ChangeUser, Command, Requester, UserAction,
};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ChangeId, ClusterId, DeviceId, Format, LogIndex, NodeId, UserId};
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_os::clock::now_ms;
use rustchat_wire::message::{ClientFeatures, ClusterState, Hello, Reply, Request};
use rustchat_wire::web::{LinkSecret, Pairing, link_hash};
use std::time::Duration;
use tokio::time::Instant;

const ALICE: UserId = UserId { cluster: ClusterId([7; 16]), number: 1 };
const PHONE: DeviceId = DeviceId([9; 16]);
const SECRET: LinkSecret = [5; 32];
const INVALID: Option<(Refusal, bool)> = Some((Refusal::UnknownDevice, false));

/// Alice has made a token with this hash for her phone, `age` ago.
fn with_token(format: Format, token_hash: [u8; 32], age: Duration) -> Server {
    let server = server(vec![Command::SetFormat(format)]);
    let add = AccountCommand::AddToken(AddToken {
        by: Requester::Operator,
        change: ChangeId::default(),
        user: ALICE,
        device: PHONE,
        token_hash,
        label: "unused link".to_owned(),
        no_replay: false,
        calls: Default::default(),
        hook: None,
        code: None,
        operator_device: None,
    });
    let at_ms = now_ms() - u64::try_from(age.as_millis()).unwrap();
    server.state.write(|r| r.state.apply(at_ms, &[Command::Account(add)]));
    server
}

fn with_link() -> Server {
    with_token(Format::CURRENT, link_hash(&SECRET), Duration::ZERO)
}

/// The session of a phone that has said hello. Each number gives other random values.
fn phone(server: &Server, number: u8, entrance: Entrance, leader: Option<u32>) -> Session {
    let cluster = ClusterState { leader: leader.map(NodeId), term: 1, live: 1, voters: 3 };
    let now = Instant::now();
    let mut session = Session::new(server.context(1), cluster, [number; 32], now).through(entrance);
    session
        .on_frame(Request::Hello(Hello { features: ClientFeatures::READ_ONLY, ..hello(9) }), now);
    session.on_answer(QueryResult::Destination(Destination::Here, None), now);
    assert!(matches!(session.outputs()[..], [.., Output::Send(Reply::Welcome(_))]));
    session
}

fn send_link(session: &mut Session, secret: LinkSecret) -> Vec<Output> {
    session.on_frame(Request::Pair(Pairing { secret, key: None }), Instant::now());
    session.outputs()
}

/// A login with a link, up to the server's decision.
fn pair(server: &Server, number: u8, secret: LinkSecret) -> (Session, Vec<Output>) {
    let mut session = phone(server, number, Entrance::Web, Some(1));
    assert_eq!(send_link(&mut session, secret), [Output::Ask(Query::Barrier)]);
    session.on_answer(QueryResult::Barrier(Ok(())), Instant::now());
    let outputs = session.outputs();
    (session, outputs)
}

fn refusal_of(server: &Server, secret: LinkSecret) -> Option<(Refusal, bool)> {
    refusal(&pair(server, 0, secret).1)
}

/// Applies the submitted login. Returns the device's new token if it has succeeded.
fn commit(server: &Server, (mut session, outputs): (Session, Vec<Output>)) -> Option<Bytes> {
    let [.., Output::Submit(command)] = &outputs[..] else { panic!("{outputs:?}") };
    let applied = server.state.write(|r| r.state.apply(0, std::slice::from_ref(command)));
    let events = applied.events.into_iter().map(SessionEvent::Event).collect();
    session.on_events(SessionEvents { index: LogIndex(9), events }, Instant::now());
    session.outputs().into_iter().find_map(|output| match output {
        Output::Send(Reply::Authenticated { user: ALICE, token, .. }) => Some(token),
        _ => None,
    })
}

fn refusal_of_token(server: &Server, token: Bytes) -> Option<Refusal> {
    let mut session = welcomed(server, 9);
    session.on_frame(shown("alice", token), Instant::now());
    session.on_answer(QueryResult::Barrier(Ok(())), Instant::now());
    let outputs = session.outputs();
    let is_submitted = matches!(outputs[..], [.., Output::Submit(Command::Attach(_))]);
    (!is_submitted).then(|| refusal(&outputs).unwrap().0)
}

#[test]
fn a_link_works_once_and_gives_a_token() {
    let server = with_link();
    assert_eq!(refusal_of(&server, [6; 32]), INVALID);
    let token = commit(&server, pair(&server, 1, SECRET)).unwrap();
    assert_eq!(refusal_of(&server, SECRET), INVALID);
    assert_eq!(refusal_of_token(&server, token), None);
}

#[test]
fn of_two_logins_at_the_same_time_only_the_first_wins() {
    let server = with_link();
    let first = pair(&server, 1, SECRET);
    let second = pair(&server, 2, SECRET);
    let token = commit(&server, first).unwrap();
    assert_eq!(commit(&server, second), None);
    assert_eq!(refusal_of_token(&server, token), None);
}

#[test]
fn a_link_expires() {
    let at_age = |age| refusal_of(&with_token(Format::CURRENT, link_hash(&SECRET), age), SECRET);
    assert_eq!(at_age(limits::DEVICE_LINK_TIME - Duration::from_secs(60)), None);
    assert_eq!(at_age(limits::DEVICE_LINK_TIME + Duration::from_secs(1)), INVALID);
}

#[test]
fn an_administrator_ends_a_link_even_during_its_login() {
    let reset = UserAction::ResetPassword { password_hash: "new".to_owned(), keep_devices: false };
    for action in [UserAction::Revoke(vec![PHONE]), reset, UserAction::Disable] {
        let server = with_link();
        let begun = pair(&server, 1, SECRET);
        let change = ChangeUser { user: ALICE, version: 0, action: action.clone() };
        let change = Command::Account(AccountCommand::ChangeUser(change));
        server.state.write(|r| r.state.apply(0, &[change]));
        assert_eq!(commit(&server, begun), None, "{action:?}");
        assert_eq!(refusal_of(&server, SECRET), INVALID, "{action:?}");
    }
}

#[test]
fn a_token_is_no_link_and_a_link_no_token() {
    let secret = Bytes::from_static(&SECRET);
    let server = with_token(Format::CURRENT, *blake3::hash(&SECRET).as_bytes(), Duration::ZERO);
    assert_eq!(refusal_of_token(&server, secret.clone()), None);
    assert_eq!(refusal_of(&server, SECRET), INVALID);
    assert_eq!(refusal_of_token(&with_link(), secret), Some(Refusal::BadCredentials));
}

#[test]
fn a_link_needs_a_leader_and_a_direct_connection() {
    let server = with_link();
    let read_only = send_link(&mut phone(&server, 1, Entrance::Web, None), SECRET);
    assert!(matches!(read_only[..], [Output::Send(Reply::GoAway { .. }), Output::Close]));
    let relayed = send_link(&mut phone(&server, 1, Entrance::RelayedFor(ALICE), Some(1)), SECRET);
    assert_eq!(refusal(&relayed), Some((Refusal::Protocol, true)));
}

#[test]
fn a_link_waits_until_all_servers_are_upgraded() {
    let server = with_token(Feature::Shards.since(), link_hash(&SECRET), Duration::ZERO);
    assert_eq!(refusal_of(&server, SECRET), Some((Refusal::OldServers, false)));
}
