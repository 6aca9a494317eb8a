//! The login: what is refused, what is repeated, and that only unread messages are pushed.

use super::fixture::{Server, block_on};
use crate::hub::{SessionEvent, SessionEvents};
use crate::placement::Destination;
use crate::session::{Entrance, Failure, Output, PeerKind, Query, QueryResult, Session, Verified};
use bytes::Bytes;
use rustchat_chat::command::{AddDevice, Advance, Attach, Command, Register, Send, Target};
use rustchat_chat::event::Event;
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, LogIndex, LoginId, NodeId, Seq, UserId,
};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Registration;
use rustchat_client_core::key::DeviceKey;
use rustchat_wire::client::decode_reply;
use rustchat_wire::message::{
    Challenge, ClientFeatures, ClusterState, Credentials, Cursor, Hello, Purpose, Reply, Request,
    SendRun, ServerAddress,
};
use std::time::Duration;
use tokio::time::Instant;

const CLUSTER: ClusterId = ClusterId([7; 16]);
const ALICE: DeviceId = DeviceId([1; 16]);
const BOB: UserId = UserId { cluster: CLUSTER, number: 2 };

pub(super) fn register(name: &str, device: u8) -> Command {
    Command::Register(Register {
        name: name.to_owned(),
        password_hash: "hash".to_owned(),
        device: DeviceId([device; 16]),
        token_hash: *blake3::hash(&[device; 32]).as_bytes(),
        device_key: Bytes::new(),
        session: LoginId([device; 16]),
        invite: None,
        proof: Default::default(),
    })
}

/// Alice and Bob are registered. `more` commands follow in the log.
pub(super) fn server(more: Vec<Command>) -> Server {
    let mut server = Server::new(1);
    let found = Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() };
    let mut log = vec![vec![found], vec![register("alice", 1), register("bob", 2)]];
    log.extend(more.into_iter().map(|command| vec![command]));
    while server.apply(&log) {}
    server
}

pub(super) fn hello(device: u8) -> Hello {
    Hello {
        min: 1,
        max: 1,
        features: ClientFeatures::empty(),
        purpose: Purpose::Chat,
        device: Some(DeviceId([device; 16])),
        placed: true,
        cluster: None,
        events_after: None,
    }
}

fn session(server: &Server) -> Session {
    let cluster = ClusterState { leader: Some(NodeId(1)), term: 1, live: 1, voters: 1 };
    Session::new(server.context(1), cluster, [9; 32], Instant::now())
}

fn outputs_after(session: &mut Session, message: Request) -> Vec<Output> {
    session.on_frame(message, Instant::now());
    session.outputs()
}

pub(super) fn welcomed(server: &Server, device: u8) -> Session {
    welcomed_after(server, hello(device))
}

pub(super) fn welcomed_after(server: &Server, hello: Hello) -> Session {
    let mut session = session(server);
    let asked = outputs_after(&mut session, Request::Hello(hello));
    assert_eq!(asked, [Output::Ask(Query::Destination { placed: true })]);
    session.on_answer(QueryResult::Destination(Destination::Here, None), Instant::now());
    assert!(matches!(&session.outputs()[..], [Output::Send(Reply::Welcome(_))]));
    session
}

fn credentials(name: &str) -> Credentials {
    let name = name.to_owned();
    let password = "secret".to_owned();
    Credentials { name, password, ..Credentials::default() }
}

pub(super) fn shown(name: &str, token: Bytes) -> Request {
    Request::Token { name: name.to_owned(), token, signature: Bytes::new() }
}

pub(super) fn refusal(outputs: &[Output]) -> Option<(Refusal, bool)> {
    outputs.iter().find_map(|output| match output {
        Output::Send(Reply::SessionRefused { refusal, .. }) => {
            Some((*refusal, outputs.contains(&Output::Close)))
        }
        _ => None,
    })
}

#[test]
fn a_hello_that_does_not_fit_is_refused() {
    let server = server(Vec::new());
    let cases = [
        (Hello { min: 2, max: 3, ..hello(1) }, Refusal::Version),
        (Hello { cluster: Some(ClusterId([8; 16])), ..hello(1) }, Refusal::WrongCluster),
        (Hello { device: None, ..hello(1) }, Refusal::Protocol),
    ];
    for (hello, expected) in cases {
        let outputs = outputs_after(&mut session(&server), Request::Hello(hello.clone()));
        assert_eq!(refusal(&outputs), Some((expected, true)), "{hello:?}");
    }
    let early = outputs_after(&mut session(&server), Request::Login(credentials("alice")));
    assert_eq!(refusal(&early), Some((Refusal::Protocol, true)));
}

#[test]
fn a_browser_may_only_chat() {
    let server = server(Vec::new());
    let greet = |purpose| {
        let hello = Request::Hello(Hello { purpose, ..hello(1) });
        outputs_after(&mut session(&server).through(Entrance::Web), hello)
    };
    for purpose in [Purpose::Where, Purpose::Status, Purpose::Link, Purpose::Visit, Purpose::Admin]
    {
        assert_eq!(refusal(&greet(purpose)), Some((Refusal::Protocol, true)), "{purpose:?}");
    }
    assert_eq!(greet(Purpose::Chat), [Output::Ask(Query::Destination { placed: true })]);
}

/// Another cluster gets a welcome and a challenge. The session ends there.
#[test]
fn another_cluster_is_handed_over() {
    let server = server(Vec::new());
    let mut session = session(&server);
    let outputs =
        outputs_after(&mut session, Request::Hello(Hello { purpose: Purpose::Link, ..hello(1) }));
    let Output::Send(Reply::Welcome(welcome)) = &outputs[0] else { panic!("{outputs:?}") };
    let handed = Output::HandOff { to: PeerKind::Cluster, challenge: welcome.challenge };
    assert_eq!(outputs[1..], [handed]);
    assert!(session.is_closed());
}

#[test]
fn a_client_is_redirected_to_its_assigned_server() {
    let server = server(Vec::new());
    let mut session = session(&server);
    let asked = outputs_after(&mut session, Request::Hello(Hello { placed: false, ..hello(1) }));
    assert_eq!(asked, [Output::Ask(Query::Destination { placed: false })]);
    let address =
        ServerAddress { node_id: NodeId(2), host: "there".to_owned(), client: 1, peer: 2 };
    session.on_answer(
        QueryResult::Destination(Destination::At(NodeId(2)), Some(address.clone())),
        Instant::now(),
    );
    let redirect = Output::Send(Reply::Redirect(address));
    assert_eq!(session.outputs(), [redirect, Output::Close]);
}

#[test]
fn wrong_password_and_unknown_user_get_one_answer() {
    let server = server(Vec::new());
    let mut answers = Vec::new();
    for name in ["alice", "nobody"] {
        let mut session = welcomed(&server, 1);
        let asked = outputs_after(&mut session, Request::Login(credentials(name)));
        assert!(matches!(&asked[..], [Output::Ask(Query::Verify { .. })]), "{name}: {asked:?}");
        session.on_answer(QueryResult::Verified(Ok(None)), Instant::now());
        answers.push(session.outputs());
    }
    assert_eq!(answers[0], answers[1]);
    assert_eq!(refusal(&answers[0]), Some((Refusal::BadCredentials, false)));
}

#[test]
fn who_may_not_register_learns_of_a_name_only_with_its_password() {
    for (policy, invite, expected) in [
        (Registration::Closed, "", Refusal::RegistrationClosed),
        (Registration::Invite, "", Refusal::InvitationNeeded),
        (Registration::Invite, "guessed", Refusal::InvitationInvalid),
    ] {
        let server = server(vec![Command::SetRegistration(policy)]);
        let answer = |name: &str, verified: Option<Verified>| {
            let mut session = welcomed(&server, 9);
            let credentials = Credentials { invite: invite.to_owned(), ..credentials(name) };
            let asked = outputs_after(&mut session, Request::Register(credentials));
            assert_eq!(asked, [Output::Ask(Query::Barrier)], "{name}");
            session.on_answer(QueryResult::Barrier(Ok(())), Instant::now());
            let asked = session.outputs();
            assert!(matches!(&asked[..], [Output::Ask(Query::Verify { .. })]), "{name}: {asked:?}");
            session.on_answer(QueryResult::Verified(Ok(verified)), Instant::now());
            refusal(&session.outputs())
        };
        assert_eq!(answer("bob", None), Some((expected, false)));
        assert_eq!(answer("nobody", None), Some((expected, false)));
        let proven = Verified { user: BOB, passwords: 0, token: [3; 32] };
        assert_eq!(answer("bob", Some(proven)), Some((Refusal::NameTaken, false)));
    }
}

#[test]
fn a_registration_whose_answer_was_lost_becomes_a_login() {
    let server = server(Vec::new());
    // From another device, the name is taken.
    let outputs = outputs_after(&mut welcomed(&server, 9), Request::Register(credentials("alice")));
    assert_eq!(refusal(&outputs), Some((Refusal::NameTaken, false)));
    // From the same device, the password decides.
    let mut session = welcomed(&server, 1);
    let asked = outputs_after(&mut session, Request::Register(credentials("alice")));
    assert!(matches!(&asked[..], [Output::Ask(Query::Verify { .. })]), "{asked:?}");
    session.on_answer(QueryResult::Verified(Ok(None)), Instant::now());
    assert_eq!(refusal(&session.outputs()), Some((Refusal::NameTaken, false)));
    outputs_after(&mut session, Request::Register(credentials("alice")));
    let alice = UserId { number: 1, ..BOB };
    let proven = Verified { user: alice, passwords: 0, token: [3; 32] };
    session.on_answer(QueryResult::Verified(Ok(Some(proven))), Instant::now());
    let outputs = session.outputs();
    let proposed = outputs.iter().any(|o| matches!(o, Output::Submit(Command::AddDevice(_))));
    assert!(proposed, "{outputs:?}");
}

#[test]
fn a_login_gets_the_time_of_the_password_queue_once() {
    let server = server(Vec::new());
    let mut session = welcomed(&server, 1);
    outputs_after(&mut session, Request::Login(credentials("alice")));
    session.on_answer(QueryResult::Verified(Ok(None)), Instant::now());
    outputs_after(&mut session, Request::Login(credentials("alice")));
    session.on_tick(Instant::now() + limits::LOGIN_TIME);
    assert!(!session.is_closed());
    session.on_tick(Instant::now() + limits::LOGIN_TIME + limits::PASSWORD_QUEUE_TIME);
    assert!(session.is_closed());
}

#[test]
fn a_login_that_takes_too_long_or_cannot_be_decided_ends() {
    let server = server(Vec::new());
    let mut session = welcomed(&server, 1);
    assert!(session.next_tick().unwrap() <= Instant::now() + limits::LOGIN_TIME);
    session.on_tick(Instant::now() + limits::LOGIN_TIME);
    assert!(session.is_closed());
    let mut session = welcomed(&server, 1);
    outputs_after(&mut session, Request::Login(credentials("alice")));
    session.on_answer(QueryResult::Verified(Err(Failure::NoQuorum)), Instant::now());
    assert!(session.is_closed());
    let mut session = welcomed(&server, 1);
    outputs_after(&mut session, Request::Login(credentials("alice")));
    session.on_answer(QueryResult::Verified(Err(Failure::Busy(70))), Instant::now());
    assert_eq!(session.outputs(), [Output::Send(Reply::Busy { retry_after_ms: 70 })]);
    assert!(!session.is_closed());
}

#[test]
fn a_lost_registration_is_submitted_again_until_the_state_shows_it() {
    let server = server(Vec::new());
    let mut session = welcomed(&server, 5);
    outputs_after(&mut session, Request::Register(credentials("eve")));
    let hashed = QueryResult::Hashed(Ok(("hash".to_owned(), [5; 32])));
    session.on_answer(hashed, Instant::now());
    let is_register = |o: &Output| matches!(o, Output::Submit(Command::Register(_)));
    assert_eq!(session.outputs().iter().filter(|o| is_register(o)).count(), 1);
    let later = Instant::now() + Duration::from_secs(2);
    session.on_tick(later);
    assert_eq!(session.outputs().iter().filter(|o| is_register(o)).count(), 1);
    session.on_tick(later + Duration::from_secs(1));
    let outputs = applied(&server, &mut session);
    let known = |o: &Output| matches!(o, Output::Send(Reply::Authenticated { .. }));
    assert!(outputs.iter().any(known) && session.is_logged_in(), "{outputs:?}");
}

fn resume() -> Request {
    Request::Resume { cursor: Cursor::default(), have: Vec::new() }
}

#[test]
fn requests_behind_a_login_wait_for_it_and_go_with_a_refused_one() {
    let server = server(Vec::new());
    let mut session = welcomed(&server, 1);
    let now = Instant::now();
    outputs_after(&mut session, Request::Login(credentials("alice")));
    assert_eq!(outputs_after(&mut session, resume()), []);
    session.on_answer(QueryResult::Verified(Ok(None)), now);
    session.on_frame(Request::Devices { request: 1 }, now);
    assert!(!session.advance(now));
    assert_eq!(refusal(&session.outputs()), Some((Refusal::BadCredentials, false)));

    for request in [shown("alice", vec![1; 32].into()), resume(), Request::Devices { request: 2 }] {
        session.on_frame(request, now);
    }
    assert!(!session.advance(now), "the login is not committed");
    applied(&server, &mut session);
    while session.advance(now) {}
    let outputs = session.outputs();
    let mut replies = outputs.iter().filter(|output| matches!(output, Output::Send(_)));
    assert!(matches!(replies.next(), Some(Output::Send(Reply::Ready(_)))), "{outputs:?}");
    assert!(matches!(replies.next(), Some(Output::Send(Reply::Devices { request: 2, .. }))));
    assert_eq!(replies.next(), None);
}

#[test]
fn only_a_few_requests_may_wait_for_a_login() {
    let mut session = welcomed(&server(Vec::new()), 1);
    outputs_after(&mut session, Request::Login(credentials("alice")));
    outputs_after(&mut session, resume());
    assert_eq!(outputs_after(&mut session, Request::Ping(7)), [Output::Send(Reply::Pong(7))]);
    let is_refused = |&request: &u32| {
        refusal(&outputs_after(&mut session, Request::Devices { request })).is_some()
    };
    assert_eq!((1..100).find(is_refused), Some(16));
}

/// Applies what the session submitted, but drops the event. Returns the session's next outputs.
pub(super) fn applied(server: &Server, session: &mut Session) -> Vec<Output> {
    for output in session.outputs() {
        if let Output::Submit(command) = output {
            server.state.write(|r| r.state.apply(9, &[command]));
        }
    }
    session.on_behind(Instant::now());
    session.outputs()
}

/// Logs in as the user of this device, with its token.
pub(super) fn let_in(server: &Server, session: &mut Session, device: u8) {
    let token = Bytes::from(vec![device; 32]);
    let name = ["alice", "bob", "carol"][usize::from(device) - 1];
    session.on_frame(shown(name, token), Instant::now());
    let outputs = applied(server, session);
    let known = |o: &Output| matches!(o, Output::Send(Reply::Authenticated { .. }));
    assert!(outputs.iter().any(known), "{outputs:?}");
}

/// Resumes as the user of this device and returns the seqs of every pushed frame.
fn pushed(server: &Server, device: u8, received: Vec<(ConversationId, u64)>) -> Vec<Vec<u64>> {
    let mut session = welcomed(server, device);
    let_in(server, &mut session, device);
    let cursor = Cursor { cluster: CLUSTER, generation: 1, positions: Vec::new() };
    let have = received.into_iter().map(|(id, seq)| (id, Seq(seq))).collect();
    let mut todo = outputs_after(&mut session, Request::Resume { cursor, have });
    let mut frames = Vec::new();
    loop {
        while let Some(output) = todo.pop() {
            match output {
                Output::Ask(Query::Page(expected)) => {
                    let at = expected.conversation;
                    let page = block_on(server.history.pushes(expected)).unwrap();
                    session.on_answer(QueryResult::Page(at, Ok(page)), Instant::now());
                }
                Output::Encoded(bytes) => match decode_reply(bytes).unwrap() {
                    Reply::Push { runs, .. } => {
                        let seqs = runs.iter().flat_map(|r| r.first_seq.0..=r.last_seq().0);
                        frames.push(seqs.collect());
                    }
                    other => panic!("{other:?}"),
                },
                _ => {}
            }
            todo.splice(0..0, session.outputs().into_iter().rev());
        }
        let more = session.advance(Instant::now());
        todo = session.outputs();
        todo.reverse();
        if !more && todo.is_empty() {
            return frames;
        }
    }
}

#[test]
fn login_pushes_unread_messages_and_no_history() {
    let room = ConversationId(1);
    let read = |read| {
        Command::Marks(vec![Advance {
            user: BOB,
            conversation: room,
            delivered: Seq(100),
            read,
            notes: None,
        }])
    };
    let mut log: Vec<Command> = (0..10).map(|k| sent(run(10 * k + 1, 10))).collect();
    log.push(read(Seq(74)));
    let server = server(log);
    let all = |from: u64| -> Vec<Vec<u64>> {
        let entries = (from - 1) / 10..10;
        entries.map(|e| ((10 * e + 1).max(from)..=10 * e + 10).collect()).collect()
    };
    assert_eq!(pushed(&server, 2, Vec::new()), all(75), "a device that has nothing");
    assert_eq!(pushed(&server, 2, vec![(room, 88)]), all(89), "a device that has some");
    assert_eq!(pushed(&server, 2, vec![(room, 30)]), all(31), "a device that was away");
    assert_eq!(pushed(&server, 2, vec![(room, 100)]), Vec::<Vec<u64>>::new());
    assert_eq!(pushed(&server, 2, vec![(room, 1_000)]), Vec::<Vec<u64>>::new());
    assert_eq!(pushed(&server, 1, vec![(room, 63)]), all(64), "own ones that were not kept");
    assert_eq!(pushed(&server, 1, Vec::new()), Vec::<Vec<u64>>::new(), "who wrote has read");
}

/// A run of messages to Bob.
fn run(first_number: u64, count: usize) -> SendRun {
    SendRun { group: 0, first_number, to: Target::User(BOB), bodies: vec![Body::text("x"); count] }
}

/// Alice's command with this run, as in the log.
fn sent(run: SendRun) -> Command {
    let SendRun { group, first_number, to, bodies } = run;
    Command::Send(Send { device: ALICE, epoch: 0, group, first_number, confirmed: 0, to, bodies })
}

/// A session whose client may send messages.
fn ready(server: &Server, device: u8) -> Session {
    let mut session = welcomed(server, device);
    let_in(server, &mut session, device);
    let cursor = Cursor::default();
    outputs_after(&mut session, Request::Resume { cursor, have: Vec::new() });
    while session.advance(Instant::now()) {}
    drop(session.outputs());
    session
}

/// The client learns from its own messages, which are pushed like all others, that they are
/// committed.
#[test]
fn duplicate_sends_do_not_use_up_the_window() {
    let window = limits::WINDOW_MESSAGES as usize;
    let entries = (1..=window as u64).step_by(limits::ENTRY_MESSAGES);
    let log = entries.map(|first| sent(run(first, limits::ENTRY_MESSAGES))).collect();
    let next = window as u64 + 1;
    let server = server(log);
    let mut session = ready(&server, 1);
    let submits = |outputs: &[Output]| outputs.iter().any(|o| matches!(o, Output::Submit(_)));
    let send = |runs| Request::Send { runs, confirmed: 0 };
    let outputs = outputs_after(&mut session, send(vec![run(1, window)]));
    assert!(!submits(&outputs), "it is known");
    assert!(outputs.iter().any(|o| matches!(o, Output::Ask(Query::Outcomes { .. }))), "looked up");
    let outputs = outputs_after(&mut session, send(vec![run(next, window)]));
    assert!(!session.is_closed() && submits(&outputs), "a whole window more");
    let outputs = outputs_after(&mut session, send(vec![run(next + window as u64, 1)]));
    assert_eq!(refusal(&outputs), Some((Refusal::Protocol, true)));
}

#[test]
fn more_than_the_window_is_refused() {
    let server = server(Vec::new());
    let mut session = ready(&server, 2);
    let window = limits::WINDOW_MESSAGES as usize;
    let send = |runs| Request::Send { runs, confirmed: 0 };
    outputs_after(&mut session, send(vec![run(1, window)]));
    assert!(!session.is_closed());
    outputs_after(&mut session, send(vec![run(1, 10)]));
    assert!(!session.is_closed(), "what is pending already does not count twice");
    let outputs = outputs_after(&mut session, send(vec![run(window as u64 + 1, 1)]));
    assert_eq!(refusal(&outputs), Some((Refusal::Protocol, true)));
}

#[test]
fn a_token_that_is_not_known_is_refused_only_by_a_state_that_is_current() {
    let server = server(Vec::new());
    let mut session = welcomed(&server, 1);
    let newer = Bytes::from(vec![7; 32]);
    let token = shown("alice", newer.clone());
    assert_eq!(outputs_after(&mut session, token.clone()), [Output::Ask(Query::Barrier)]);
    session.on_answer(QueryResult::Barrier(Ok(())), Instant::now());
    assert_eq!(refusal(&session.outputs()), Some((Refusal::BadCredentials, false)));
    assert_eq!(outputs_after(&mut session, token), [Output::Ask(Query::Barrier)]);
    // Alice has logged in with the password elsewhere. This server applies that only now.
    let login = Command::AddDevice(AddDevice {
        user: UserId { number: 1, ..BOB },
        device: ALICE,
        token_hash: *blake3::hash(&newer).as_bytes(),
        device_key: Bytes::new(),
        session: LoginId([8; 16]),
        after: 1,
        passwords: 0,
        proof: Default::default(),
    });
    server.state.write(|r| r.state.apply(9, &[login]));
    session.on_answer(QueryResult::Barrier(Ok(())), Instant::now());
    let outputs = applied(&server, &mut session);
    let joined = |o: &Output| matches!(o, Output::FinishLogin { epoch: 3, .. });
    assert!(outputs.iter().any(joined), "{outputs:?}");
}

#[test]
fn a_token_that_was_replaced_meanwhile_is_refused_by_apply() {
    let server = server(Vec::new());
    let mut session = welcomed(&server, 1);
    let token = Bytes::from(vec![1; 32]);
    let outputs = outputs_after(&mut session, shown("alice", token));
    let [Output::BeginLogin(_), Output::Submit(Command::Attach(own))] = &outputs[..] else {
        panic!("{outputs:?}")
    };
    let mut refused = |session_id, refusal| {
        let refused = Event::DeviceRefused { device: ALICE, session: session_id, refusal };
        let delivery =
            SessionEvents { index: LogIndex(9), events: vec![SessionEvent::Event(refused)] };
        session.on_events(delivery, Instant::now());
        session.outputs()
    };
    assert_eq!(refused(LoginId([1; 16]), Refusal::BadCredentials), [], "another login's answer");
    let outputs = refused(own.session, Refusal::BadCredentials);
    assert_eq!(refusal(&outputs), Some((Refusal::BadCredentials, false)));
    assert!(!session.is_logged_in());
}

#[test]
fn a_session_ends_when_the_state_shows_a_newer_one_of_its_device() {
    let server = server(Vec::new());
    let mut session = welcomed(&server, 1);
    let_in(&server, &mut session, 1);
    session.on_behind(Instant::now());
    assert!(!session.is_closed());
    let attach = Command::Attach(Attach {
        device: ALICE,
        token_hash: *blake3::hash(&[1; 32]).as_bytes(),
        session: LoginId([77; 16]),
        after: 2,
    });
    server.state.write(|r| r.state.apply(9, &[attach]));
    session.on_behind(Instant::now());
    assert!(session.is_closed());
    let refused = |o: &Output| matches!(o, Output::Send(Reply::GoAway { .. }));
    assert!(session.outputs().iter().any(refused));
}

/// A new session, and what its client must sign.
fn challenge_of(server: &Server, seed: u8) -> (Session, Challenge) {
    let cluster = ClusterState { leader: Some(NodeId(1)), term: 1, live: 1, voters: 1 };
    let mut session = Session::new(server.context(1), cluster, [seed; 32], Instant::now());
    outputs_after(&mut session, Request::Hello(hello(1)));
    session.on_answer(QueryResult::Destination(Destination::Here, None), Instant::now());
    match &session.outputs()[..] {
        [Output::Send(Reply::Welcome(welcome))] => (session, welcome.challenge),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_device_with_a_key_must_sign_what_this_connection_wants_signed() {
    let key = DeviceKey::generate().unwrap();
    let other = DeviceKey::generate().unwrap();
    let login = Command::AddDevice(AddDevice {
        user: UserId { number: 1, ..BOB },
        device: ALICE,
        token_hash: *blake3::hash(&[1; 32]).as_bytes(),
        device_key: Bytes::copy_from_slice(&key.public()),
        session: LoginId([8; 16]),
        after: 1,
        passwords: 0,
        proof: Default::default(),
    });
    let server = server(vec![login]);
    let (first, challenge) = challenge_of(&server, 9);
    let right = key.sign(CLUSTER, ALICE, &challenge);
    let mut attempts = vec![Bytes::new(), other.sign(CLUSTER, ALICE, &challenge)];
    attempts.push(key.sign(CLUSTER, DeviceId([2; 16]), &challenge));
    attempts.push(key.sign(ClusterId([8; 16]), ALICE, &challenge));
    let token = |signature| Request::Token {
        name: "alice".to_owned(),
        token: Bytes::from(vec![1; 32]),
        signature,
    };
    let mut session = first;
    for signature in attempts {
        assert_eq!(outputs_after(&mut session, token(signature)), [Output::Ask(Query::Barrier)]);
        session.on_answer(QueryResult::Barrier(Ok(())), Instant::now());
        assert_eq!(refusal(&session.outputs()), Some((Refusal::BadCredentials, false)));
    }
    let captured = token(right);
    let outputs = outputs_after(&mut session, captured.clone());
    assert!(matches!(outputs.last(), Some(Output::Submit(Command::Attach(_)))), "{outputs:?}");
    // An eavesdropper repeats the whole login on a connection of its own.
    let (mut replay, another) = challenge_of(&server, 10);
    assert_ne!(another, challenge);
    assert_eq!(outputs_after(&mut replay, captured), [Output::Ask(Query::Barrier)]);
    replay.on_answer(QueryResult::Barrier(Ok(())), Instant::now());
    assert_eq!(refusal(&replay.outputs()), Some((Refusal::BadCredentials, false)));
}

#[test]
fn a_login_ends_if_the_cluster_was_recovered_after_the_welcome() {
    let mut server = server(Vec::new());
    let mut session = welcomed(&server, 1);
    let outputs = outputs_after(&mut session, shown("alice", vec![1; 32].into()));
    let Some(Output::Submit(login)) = outputs.last() else { panic!("{outputs:?}") };
    let entry = vec![Command::Recover { generation: 2, skip: 0 }, login.clone()];
    assert!(server.apply(&[Vec::new(), Vec::new(), entry]));
    session.on_tick(Instant::now());
    let outputs = session.outputs();
    let is_closed = matches!(outputs[..], [Output::Send(Reply::GoAway { .. }), Output::Close]);
    assert!(is_closed, "{outputs:?}");
}
