//! Tests the session from the hello to the login, and what a client does when it is refused.

use super::frames::{ALICE, CLUSTER, welcome};
use crate::key::DeviceKey;
use crate::session::{Output, Session, SessionIdentity, StartPositions};
use crate::{Account, ClientError, Outgoing, Via};
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, NodeId, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{
    DeviceCertificate, Hello, Ready, Reply, Request, ServerAddress, ServerFeatures, Welcome,
};
use std::collections::BTreeMap;

pub(super) const TOKEN: Bytes = Bytes::from_static(b"token");

pub(super) fn identity(
    token: Option<Bytes>,
    password: Option<&str>,
    register: bool,
) -> SessionIdentity {
    let password = password.map(str::to_owned);
    SessionIdentity {
        account: Account { name: "alice".into(), password, register, invite: None },
        device: ALICE,
        token,
        key: None,
        cluster: None,
        generation: None,
        done: 0,
        positions: BTreeMap::new(),
    }
}

pub(super) fn sent(session: &mut Session) -> Vec<Request> {
    let all = std::iter::from_fn(|| session.pop());
    all.filter_map(|o| if let Output::Send(message) = o { Some(message) } else { None }).collect()
}

pub(super) fn outputs(session: &mut Session) -> Vec<Output> {
    let all: Vec<_> = std::iter::from_fn(|| session.pop()).collect();
    // The cluster's key must be checked before any credentials are sent.
    let at = |what: fn(&Output) -> bool| all.iter().position(what);
    if let Some(key_check) = at(|o| matches!(o, Output::CheckKey { .. })) {
        let secret = |o: &Output| {
            matches!(
                o,
                Output::Send(Request::Token { .. } | Request::Login(_) | Request::Register(_))
            )
        };
        assert!(at(secret).is_none_or(|secret| key_check < secret), "{all:?}");
    }
    let is_routine =
        |o: &Output| matches!(o, Output::Event(_) | Output::Send(_) | Output::CheckKey { .. });
    all.into_iter().filter(|o| !is_routine(o)).collect()
}

/// Connects a session and answers its hello. Returns the credentials that it sends.
pub(super) fn login_frames(session: &mut Session) -> Vec<Request> {
    session.on_connected(0, "there:1".into(), false);
    assert!(matches!(sent(session).as_slice(), [Request::Hello(_)]));
    session.on_reply(1, Reply::Welcome(welcome()));
    sent(session)
}

fn refused(session: &mut Session, refusal: Refusal) {
    session.on_reply(2, Reply::SessionRefused { refusal, text: String::new() });
}

pub(super) fn let_in(session: &mut Session) {
    let user = UserId { cluster: CLUSTER, number: 1 };
    let name = "alice".to_owned();
    session.on_reply(3, Reply::Authenticated { user, name, token: TOKEN });
}

#[test]
fn a_token_comes_first_then_the_password() {
    let mut session = Session::new(identity(Some(TOKEN), Some("pw"), true));
    assert!(matches!(login_frames(&mut session).as_slice(), [Request::Token { .. }]));
    refused(&mut session, Refusal::UnknownDevice);
    let all: Vec<_> = std::iter::from_fn(|| session.pop()).collect();
    assert_eq!(all[0], Output::SaveToken(None), "a token that is not valid is forgotten");
    assert!(matches!(&all[1], Output::Send(Request::Register(c)) if c.password == "pw"));
    let_in(&mut session);
    assert_eq!(outputs(&mut session), [Output::SaveToken(Some(TOKEN))]);
}

#[test]
fn without_token_and_password_there_is_no_way_in() {
    let mut session = Session::new(identity(None, None, false));
    assert_eq!(login_frames(&mut session), []);
    let mut session = Session::new(identity(None, None, false));
    session.on_connected(0, "there:1".into(), false);
    session.on_reply(1, Reply::Welcome(welcome()));
    assert_eq!(outputs(&mut session).last(), Some(&Output::Failed(ClientError::PasswordNeeded)));
}

#[test]
fn existing_users_log_in_and_a_taken_name_is_reported() {
    let mut session = Session::new(identity(None, Some("pw"), true));
    assert!(matches!(login_frames(&mut session).as_slice(), [Request::Register(_)]));
    refused(&mut session, Refusal::NameTaken);
    assert!(matches!(sent(&mut session).as_slice(), [Request::Login(_)]));
    refused(&mut session, Refusal::BadCredentials);
    let failed = Output::Failed(ClientError::Refused(Refusal::NameTaken));
    assert_eq!(outputs(&mut session), [failed]);
}

#[test]
fn a_wrong_password_ends_the_session() {
    let mut session = Session::new(identity(None, Some("pw"), false));
    assert!(matches!(login_frames(&mut session).as_slice(), [Request::Login(_)]));
    refused(&mut session, Refusal::BadCredentials);
    let failed = Output::Failed(ClientError::Refused(Refusal::BadCredentials));
    assert_eq!(outputs(&mut session), [failed]);
}

#[test]
fn busy_servers_are_left_alone_for_as_long_as_they_say() {
    for welcomed in [false, true] {
        let mut session = Session::new(identity(Some(TOKEN), None, false));
        session.on_connected(0, "there:1".into(), false);
        if welcomed {
            session.on_reply(1, Reply::Welcome(welcome()));
        }
        outputs(&mut session);
        session.on_reply(2, Reply::Busy { retry_after_ms: 1234 });
        let close = |o: &Output| matches!(o, Output::Close { retry_ms: Some(1234), .. });
        let emitted = outputs(&mut session);
        assert!(
            emitted.iter().any(close) && emitted.contains(&Output::ServerFull),
            "{welcomed}: {emitted:?}"
        );
        assert!(!session.is_up());
    }
}

#[test]
fn redirects_are_followed_but_not_for_ever() {
    let mut session = Session::new(identity(Some(TOKEN), None, false));
    session.on_connected(0, "leader:1".into(), false);
    for followed in 0..limits::REDIRECTS {
        let no_redirect = followed > 0;
        let hello = sent(&mut session);
        assert!(
            matches!(hello.as_slice(), [Request::Hello(Hello { placed: p, .. })] if *p == no_redirect)
        );
        session.on_reply(1, Reply::Redirect(ServerAddress::default()));
        assert!(matches!(outputs(&mut session).as_slice(), [Output::Redirect(_)]));
        session.on_connected(2, "other:1".into(), true);
    }
    sent(&mut session);
    session.on_reply(3, Reply::Redirect(ServerAddress::default()));
    assert!(matches!(outputs(&mut session).as_slice(), [Output::Close { .. }]));
}

#[test]
fn a_server_that_says_nothing_is_given_up() {
    let mut session = Session::new(identity(Some(TOKEN), None, false));
    session.on_connected(0, "there:1".into(), false);
    let at = session.wake().unwrap();
    assert!(at <= 5000, "{at}");
    session.on_tick(at);
    assert!(matches!(outputs(&mut session).as_slice(), [Output::Close { .. }]));
}

/// The device waits for its own cluster, keeps everything, and sends the other one nothing.
#[test]
fn a_device_tells_another_cluster_nothing() {
    let elsewhere = Some(ClusterId([9; 16]));
    for unsent in [false, true] {
        let known = identity(Some(TOKEN), Some("pw"), false);
        let mut session = Session::new(SessionIdentity { cluster: elsewhere, ..known });
        if unsent {
            waits(&mut session, 1);
        }
        assert_eq!(login_frames(&mut session), []);
        session.on_connected(0, "there:1".into(), false);
        outputs(&mut session);
        refused(&mut session, Refusal::WrongCluster);
        let emitted = outputs(&mut session);
        assert!(
            matches!(emitted.as_slice(), [Output::WrongCluster, Output::Close { .. }]),
            "{emitted:?}"
        );
    }
    // A restored cluster, but its administrator has not declared it the successor.
    let old = ClusterId([9; 16]);
    let mut session = of_first_generation(old, 3);
    session.on_connected(0, "there:1".into(), false);
    session.on_reply(1, Reply::Welcome(Welcome { former: vec![old], ..welcome() }));
    assert!(matches!(
        outputs(&mut session).as_slice(),
        [Output::WrongCluster, Output::Close { .. }]
    ));
}

/// A device of the cluster's first generation, with messages acknowledged up to number `done`.
pub(super) fn of_first_generation(cluster: ClusterId, done: u64) -> Session {
    let known = identity(Some(TOKEN), Some("pw"), false);
    Session::new(SessionIdentity { cluster: Some(cluster), generation: Some(1), done, ..known })
}

pub(super) fn welcomed(session: &mut Session, generation: u64, former: Vec<ClusterId>) {
    session.on_connected(0, "there:1".into(), false);
    let features =
        if former.is_empty() { ServerFeatures::empty() } else { ServerFeatures::SUCCEEDS };
    let restored = Welcome { generation, former, features, began_ms: 7, ..welcome() };
    session.on_reply(1, Reply::Welcome(restored));
}

pub(super) fn ready(session: &mut Session, last: u64) {
    let_in(session);
    session.on_reply(4, Reply::Ready(Ready { sends: vec![(0, last)], ..Ready::default() }));
}

pub(super) fn waits(session: &mut Session, number: u64) {
    let to = rustchat_chat::command::Target::User(UserId::default());
    session.queue(0, vec![Outgoing { number, to, body: Body::text("waits") }]);
}

#[test]
fn a_restored_cluster_is_known_by_its_former_id_and_takes_what_waits() {
    let old = ClusterId([9; 16]);
    let mut session = of_first_generation(old, 3);
    waits(&mut session, 4);
    welcomed(&mut session, 1, vec![old]);
    assert_eq!(outputs(&mut session), [Output::Restored { backup: true, began_ms: 7 }]);
    ready(&mut session, 3);
    let emitted = std::iter::from_fn(|| session.pop()).collect::<Vec<_>>();
    let at = |what: fn(&Output) -> bool| emitted.iter().position(what).expect("all that is due");
    assert!(at(|o| *o == Output::ClearPositions) < at(|o| matches!(o, Output::SaveCluster(_))));
    let sends = |o: &Output| {
        matches!(o, Output::Send(Request::Send { runs, confirmed: 3 })
        if runs[0].first_number == 4)
    };
    at(sends);
}

#[test]
fn in_a_cluster_that_lost_messages_their_numbers_are_not_used_again() {
    let old = ClusterId([9; 16]);
    for (known, generation, former) in [(CLUSTER, 2, vec![]), (old, 1, vec![old])] {
        numbers_are_not_used_again(known, generation, former);
    }
}

#[test]
fn the_number_of_an_overdue_message_is_not_used_again_after_a_restore() {
    for (last, is_replaced) in [(3, true), (4, false)] {
        let mut session = of_first_generation(CLUSTER, 3);
        waits(&mut session, 4);
        welcomed(&mut session, 2, Vec::new());
        session.set_last_overdue(4);
        ready(&mut session, last);
        assert_eq!(outputs(&mut session).contains(&Output::ReplaceDevice), is_replaced);
    }
}

fn numbers_are_not_used_again(known: ClusterId, generation: u64, former: Vec<ClusterId>) {
    let mut session = of_first_generation(known, 5);
    waits(&mut session, 6);
    let backup = !former.is_empty();
    welcomed(&mut session, generation, former);
    assert_eq!(outputs(&mut session), [Output::Restored { backup, began_ms: 7 }]);
    ready(&mut session, 3);
    assert_eq!(outputs(&mut session).last(), Some(&Output::ReplaceDevice));
    session.replace_device_keeping_messages(DeviceId([5; 16]), None);
    drop(outputs(&mut session));
    session.on_connected(0, "there:1".into(), false);
    session.on_reply(1, Reply::Welcome(Welcome { generation, ..welcome() }));
    assert!(sent(&mut session).iter().any(|m| matches!(m, Request::Login(_))), "no old token");
    ready(&mut session, 0);
    let first = sent(&mut session).into_iter().find_map(|m| match m {
        Request::Send { runs, .. } => Some(runs[0].first_number),
        _ => None,
    });
    assert_eq!(first, Some(1));
}

#[test]
fn a_server_that_a_recovery_left_behind_is_left() {
    let mut session = of_first_generation(CLUSTER, 0);
    welcomed(&mut session, 2, Vec::new());
    ready(&mut session, 0);
    drop(outputs(&mut session));
    welcomed(&mut session, 1, Vec::new());
    assert!(matches!(outputs(&mut session).as_slice(), [Output::Close { .. }]));
}

fn guest(token: Option<Bytes>) -> Session {
    let mut session = Session::new(identity(token, Some("secret"), true));
    session.set_relay(Some(Via { cluster: "west".into(), node_id: NodeId(2) }));
    session
}

#[test]
fn no_password_is_sent_through_another_cluster() {
    let went_home = |session: &mut Session| match outputs(session).pop() {
        Some(Output::Failed(ClientError::GoHome { .. })) => {}
        other => panic!("{other:?}"),
    };
    for refusal in [Refusal::UnknownDevice, Refusal::BadCredentials] {
        let mut session = guest(Some(TOKEN));
        let login_frames = login_frames(&mut session);
        assert!(matches!(login_frames.as_slice(), [Request::Token { .. }]), "{login_frames:?}");
        refused(&mut session, refusal);
        went_home(&mut session);
    }
    let mut session = guest(None);
    session.on_connected(0, "there:1".into(), true);
    session.on_reply(1, Reply::Welcome(welcome()));
    went_home(&mut session);
}

#[test]
fn a_certificate_is_asked_for_where_the_server_gives_any_and_the_device_has_a_key() {
    for (features, key, asks) in [
        (ServerFeatures::CERTIFIES, true, true),
        (ServerFeatures::empty(), true, false),
        (ServerFeatures::CERTIFIES, false, false),
    ] {
        let key = key.then(|| DeviceKey::generate().unwrap());
        let mut session =
            Session::new(SessionIdentity { key, ..identity(Some(TOKEN), None, false) });
        session.on_connected(0, "there:1".into(), false);
        session.on_reply(1, Reply::Welcome(Welcome { features, ..welcome() }));
        let_in(&mut session);
        session.on_reply(4, Reply::Ready(Ready::default()));
        drop(outputs(&mut session));
        session.certify(5);
        session.certify(5);
        let asked = sent(&mut session);
        let certify = |m: &&Request| matches!(m, Request::Certify { .. });
        assert_eq!(asked.iter().filter(certify).count(), usize::from(asks), "{asked:?}");
        if let Some(Request::Certify { request }) = asked.first() {
            let certificate = DeviceCertificate::default();
            let answer = Reply::Certified { request: *request, certificate };
            session.on_reply(6, answer);
            let emitted = outputs(&mut session);
            assert_eq!(emitted, [Output::SaveCertificate(DeviceCertificate::default())]);
        }
    }
}

#[test]
fn the_resume_follows_each_login_at_once_if_the_server_takes_it() {
    for (features, conversations, is_early) in [
        (ServerFeatures::EARLY_RESUME, 10, true),
        (ServerFeatures::EARLY_RESUME, 1000, false),
        (ServerFeatures::empty(), 10, false),
    ] {
        let at = (1..=conversations).map(|id| (ConversationId(id), Seq(5))).collect();
        let mut session = Session::new(identity(Some(TOKEN), Some("pw"), false))
            .starting_at(Some(StartPositions { at, complete: true }));
        let resumes =
            |session: &mut Session| matches!(sent(session).last(), Some(Request::Resume { .. }));
        session.on_connected(0, "there:1".into(), false);
        session.on_reply(1, Reply::Welcome(Welcome { features, ..welcome() }));
        assert_eq!(resumes(&mut session), is_early);
        refused(&mut session, Refusal::UnknownDevice);
        assert_eq!(resumes(&mut session), is_early);
        let user = UserId { cluster: CLUSTER, number: 1 };
        session.on_reply(3, Reply::Authenticated { user, name: "alice".into(), token: TOKEN });
        assert_eq!(resumes(&mut session), !is_early);
    }
}
