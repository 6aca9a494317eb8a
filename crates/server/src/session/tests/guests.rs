//! The allowed uses of relayed connections: those of guests here, and those of local users who
//! connect through another cluster.

use super::fixture::Server;
use super::login::{hello, server};
use crate::placement::Destination;
use crate::session::{Entrance, Output, PeerKind, Query, QueryResult, Session};
use bytes::Bytes;
use rustchat_chat::command::{AddDevice, Command};
use rustchat_chat::ids::{ClusterId, DeviceId, LoginId, NodeId, UserId};
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::key::DeviceKey;
use rustchat_wire::message::{
    Challenge, ClusterState, Credentials, Hello, Purpose, Reply, Request, ServerAddress,
};
use tokio::time::Instant;

const CLUSTER: ClusterId = ClusterId([7; 16]);
const ALICE: UserId = UserId { cluster: CLUSTER, number: 1 };
const DEVICE: DeviceId = DeviceId([1; 16]);

fn session(server: &Server) -> Session {
    let cluster = ClusterState { leader: Some(NodeId(1)), term: 1, live: 1, voters: 1 };
    Session::new(server.context(1), cluster, [9; 32], Instant::now())
}

fn outputs_after(session: &mut Session, message: Request) -> Vec<Output> {
    session.on_frame(message, Instant::now());
    session.outputs()
}

fn refused(outputs: &[Output]) -> Option<Refusal> {
    outputs.iter().find_map(|output| match output {
        Output::Send(Reply::SessionRefused { refusal, .. }) => Some(*refusal),
        _ => None,
    })
}

/// Alice, whose device has a key, and Bob, whose device has none.
fn with_a_key(key: &DeviceKey) -> Server {
    server(vec![Command::AddDevice(AddDevice {
        user: ALICE,
        device: DEVICE,
        token_hash: *blake3::hash(&[1; 32]).as_bytes(),
        device_key: Bytes::copy_from_slice(&key.public()),
        session: LoginId([8; 16]),
        after: 1,
        passwords: 0,
        proof: Default::default(),
    })])
}

/// A connection that another cluster relays for a user, after the welcome.
fn carried(server: &Server, user: UserId, device: u8) -> (Session, Challenge) {
    let mut session = session(server).through(Entrance::RelayedFor(user));
    let asked =
        outputs_after(&mut session, Request::Hello(Hello { placed: false, ..hello(device) }));
    assert_eq!(asked, [Output::Ask(Query::Destination { placed: true })], "it stays here");
    session.on_answer(QueryResult::Destination(Destination::Here, None), Instant::now());
    match &session.outputs()[..] {
        [Output::Send(Reply::Welcome(welcome))] => (session, welcome.challenge),
        other => panic!("{other:?}"),
    }
}

fn shown(name: &str, device: u8, signature: Bytes) -> Request {
    Request::Token { name: name.to_owned(), token: Bytes::from(vec![device; 32]), signature }
}

#[test]
fn a_relayed_client_needs_the_token_of_a_device_with_a_key() {
    let key = DeviceKey::generate().unwrap();
    let server = with_a_key(&key);
    let credentials =
        Credentials { name: "alice".into(), password: "secret".into(), ..Default::default() };
    for message in [Request::Login(credentials.clone()), Request::Register(credentials)] {
        let outputs = outputs_after(&mut carried(&server, ALICE, 1).0, message);
        assert_eq!(refused(&outputs), Some(Refusal::Protocol), "no password is even looked at");
        assert!(outputs.contains(&Output::Close));
    }
    let (mut session, challenge) = carried(&server, ALICE, 1);
    let right = shown("alice", 1, key.sign(CLUSTER, DEVICE, &challenge));
    let outputs = outputs_after(&mut session, right);
    assert!(matches!(outputs.last(), Some(Output::Submit(Command::Attach(_)))), "{outputs:?}");
}

#[test]
fn a_relayed_client_cannot_log_in_as_another_user() {
    let key = DeviceKey::generate().unwrap();
    let server = with_a_key(&key);
    let bob = UserId { number: 2, ..ALICE };
    // Alice's own device on a connection for Bob, and Bob's own device, which has no key.
    for (user, name, device) in [(bob, "alice", 1), (bob, "bob", 2)] {
        let (mut session, challenge) = carried(&server, user, device);
        let signature = key.sign(CLUSTER, DEVICE, &challenge);
        let asked = outputs_after(&mut session, shown(name, device, signature));
        assert_eq!(asked, [Output::Ask(Query::Barrier)]);
        session.on_answer(QueryResult::Barrier(Ok(())), Instant::now());
        assert_eq!(refused(&session.outputs()), Some(Refusal::UnknownDevice), "{name}");
    }
}

#[test]
fn a_relayed_client_only_chats_and_is_never_redirected() {
    let server = server(Vec::new());
    for purpose in [Purpose::Where, Purpose::Status, Purpose::Link, Purpose::Visit] {
        let mut session = session(&server).through(Entrance::RelayedFor(ALICE));
        let outputs = outputs_after(&mut session, Request::Hello(Hello { purpose, ..hello(1) }));
        assert_eq!(refused(&outputs), Some(Refusal::Protocol), "{purpose:?}");
    }
    let mut session = session(&server).through(Entrance::RelayedFor(ALICE));
    outputs_after(&mut session, Request::Hello(hello(1)));
    session.on_answer(
        QueryResult::Destination(Destination::At(NodeId(2)), Some(ServerAddress::default())),
        Instant::now(),
    );
    let outputs = session.outputs();
    assert!(matches!(outputs[0], Output::Send(Reply::GoAway { .. })), "{outputs:?}");
}

#[test]
fn a_guest_is_placed_like_anybody_and_then_handed_over() {
    let server = server(Vec::new());
    let guest = Hello {
        purpose: Purpose::Visit,
        device: None,
        placed: false,
        cluster: Some(ClusterId([8; 16])),
        ..hello(1)
    };
    let placed = |destination, address| {
        let mut session = session(&server);
        let asked = outputs_after(&mut session, Request::Hello(guest.clone()));
        assert_eq!(asked, [Output::Ask(Query::Destination { placed: false })]);
        session.on_answer(QueryResult::Destination(destination, address), Instant::now());
        session.outputs()
    };
    // Another cluster may use any server. Guests are sent to one that has room.
    let mut link = session(&server);
    let outputs =
        outputs_after(&mut link, Request::Hello(Hello { purpose: Purpose::Link, ..hello(1) }));
    assert!(matches!(outputs[1], Output::HandOff { to: PeerKind::Cluster, .. }), "{outputs:?}");
    // A guest is accepted even without a leader here: its home cluster may have one.
    for destination in [Destination::Here, Destination::Nowhere] {
        let outputs = placed(destination, None);
        let [Output::Send(Reply::Welcome(welcome)), Output::HandOff { to, challenge }] =
            &outputs[..]
        else {
            panic!("{outputs:?}")
        };
        assert_eq!((*to, *challenge), (PeerKind::Guest, welcome.challenge));
    }
    let other = ServerAddress { node_id: NodeId(2), ..ServerAddress::default() };
    let outputs = placed(Destination::At(NodeId(2)), Some(other.clone()));
    assert_eq!(outputs, [Output::Send(Reply::Redirect(other)), Output::Close]);
}
