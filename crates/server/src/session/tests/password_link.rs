//! Choosing a password with a link, and logins with a mail address.

use super::fixture::Server;
use super::login::{refusal, server, welcomed};
use crate::hub::{SessionEvent, SessionEvents};
use crate::session::{Output, Query, QueryResult, Session};
use rustchat_chat::command::{AccountCommand, ChangeUser, Command, UserAction};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ClusterId, Format, LogIndex, UserId};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::PasswordLink;
use rustchat_wire::invitation;
use rustchat_wire::message::{Credentials, Reply, Request};
use tokio::time::Instant;

const ALICE: UserId = UserId { cluster: ClusterId([7; 16]), number: 1 };
const BOBS_DEVICE: u8 = 2;
const FAR_MS: u64 = 1 << 50;
const INVALID: Option<(Refusal, bool)> = Some((Refusal::InvitationInvalid, false));

fn change(version: u64, action: UserAction) -> Command {
    Command::Account(AccountCommand::ChangeUser(ChangeUser { user: ALICE, version, action }))
}

fn reset(version: u64, secret: &str, expires_at_ms: u64) -> Command {
    let link = PasswordLink {
        code_hash: invitation::hash(secret),
        expires_at_ms,
        began_ms: 0,
        origin: None,
    };
    change(version, UserAction::ResetWithLink { link, keep_devices: false })
}

/// Registration is open, so a refusal also shows that a link registers nobody.
fn with_link() -> Server {
    server(vec![Command::SetFormat(Format::CURRENT), reset(0, "secret", FAR_MS)])
}

fn password_hash(server: &Server) -> String {
    server.state.read(|r| r.state.user(ALICE).unwrap().password_hash.clone())
}

/// A use of the link, up to the server's decision.
struct LinkUse {
    session: Session,
    outputs: Vec<Output>,
}

impl LinkUse {
    fn begin(server: &Server, device: u8, hash: &str) -> Self {
        let now = Instant::now();
        let mut session = welcomed(server, device);
        let credentials = Credentials {
            name: "alice".to_owned(),
            password: "chosen".to_owned(),
            key: None,
            invite: "alice/secret".to_owned(),
            factor: Default::default(),
        };
        session.on_frame(Request::Register(credentials), now);
        assert_eq!(session.outputs(), [Output::Ask(Query::Barrier)]);
        session.on_answer(QueryResult::Barrier(Ok(())), now);
        let mut outputs = session.outputs();
        if matches!(outputs[..], [Output::Ask(Query::Hash(_))]) {
            session.on_answer(QueryResult::Hashed(Ok((hash.to_owned(), [device; 32]))), now);
            outputs = session.outputs();
        }
        Self { session, outputs }
    }

    fn command(&self) -> Command {
        let [.., Output::Submit(command)] = &self.outputs[..] else { panic!("{:?}", self.outputs) };
        command.clone()
    }

    fn commit(mut self, server: &Server) -> Vec<Output> {
        let applied = server.state.write(|r| r.state.apply(0, &[self.command()]));
        let events = applied.events.into_iter().map(SessionEvent::Event).collect();
        self.session.on_events(SessionEvents { index: LogIndex(9), events }, Instant::now());
        self.session.outputs()
    }
}

fn is_logged_in(outputs: &[Output]) -> bool {
    outputs.iter().any(|it| matches!(it, Output::Send(Reply::Authenticated { user: ALICE, .. })))
}

#[test]
fn only_the_first_of_two_uses_sets_the_password() {
    let server = with_link();
    let first = LinkUse::begin(&server, 8, "first");
    let second = LinkUse::begin(&server, 9, "second");
    assert!(is_logged_in(&first.commit(&server)));
    assert_eq!(refusal(&second.commit(&server)), INVALID);
    assert_eq!(refusal(&LinkUse::begin(&server, 9, "third").outputs), INVALID);
    assert_eq!(password_hash(&server), "first");
}

#[test]
fn a_device_that_has_lost_the_answer_goes_on_with_its_password() {
    let server = with_link();
    let lost = LinkUse::begin(&server, 8, "first");
    let overtaken = LinkUse::begin(&server, 8, "second");
    server.state.write(|r| r.state.apply(0, &[lost.command()]));
    for outputs in [overtaken.commit(&server), LinkUse::begin(&server, 8, "third").outputs] {
        assert!(matches!(outputs[..], [.., Output::Ask(Query::Verify { .. })]), "{outputs:?}");
    }
    assert!(is_logged_in(&lost.commit(&server)), "a repeat gets the same answer");
}

#[test]
fn a_refused_device_does_not_spend_the_link() {
    let server = with_link();
    let refused = LinkUse::begin(&server, BOBS_DEVICE, "first").commit(&server);
    assert_eq!(refusal(&refused), Some((Refusal::DeviceTaken, false)));
    assert!(is_logged_in(&LinkUse::begin(&server, 8, "second").commit(&server)));
}

#[test]
fn a_link_ends_even_during_its_use() {
    let password = UserAction::ResetPassword { password_hash: "set".into(), keep_devices: true };
    for (at_ms, commands) in [
        (0, vec![change(1, UserAction::Disable), change(2, UserAction::Enable)]),
        (0, vec![change(1, UserAction::Delete)]),
        (0, vec![change(1, UserAction::Rename("alicia".to_owned()))]),
        (0, vec![change(1, password)]),
        (0, vec![reset(1, "newer", FAR_MS)]),
        (0, vec![Command::Recover { generation: 2, skip: 0 }]),
        (FAR_MS, vec![Command::Marks(Vec::new())]),
    ] {
        let server = with_link();
        let begun = LinkUse::begin(&server, 8, "first");
        server.state.write(|r| r.state.apply(at_ms, &commands));
        assert_eq!(refusal(&begun.commit(&server)), INVALID, "{commands:?}");
        assert_eq!(refusal(&LinkUse::begin(&server, 8, "second").outputs), INVALID, "{commands:?}");
    }
}

#[test]
fn a_delayed_new_link_does_not_end_a_chosen_password() {
    let server = with_link();
    LinkUse::begin(&server, 8, "first").commit(&server);
    server.state.write(|r| r.state.apply(0, &[reset(1, "newer", FAR_MS)]));
    assert_eq!(password_hash(&server), "first");
}

#[test]
fn an_earlier_format_stores_no_link() {
    let format = Command::SetFormat(Feature::AddedUsers.since());
    let server = server(vec![format, reset(0, "secret", FAR_MS)]);
    assert_eq!(password_hash(&server), "hash");
    assert_eq!(refusal(&LinkUse::begin(&server, 8, "first").outputs), INVALID);
}

#[test]
fn a_mail_address_stands_for_its_name_but_another_cluster_does_not() {
    let server = server(Vec::new());
    for (typed, meant) in [
        ("Alice@Example.org", Some("alice")),
        ("o'neil@example.org", Some("oneil")),
        ("zoë+chat@example.org", Some("zoe")),
        ("alice@west", Some("alice")),
        ("alice@east", None),
    ] {
        let mut session = welcomed(&server, 1);
        let login = Credentials { name: typed.into(), password: "x".into(), ..Default::default() };
        session.on_frame(Request::Login(login), Instant::now());
        let checked = session.outputs().into_iter().find_map(|output| match output {
            Output::Ask(Query::Verify { name, .. }) => Some(name.to_string()),
            _ => None,
        });
        assert_eq!(checked.as_deref(), meant, "{typed}");
    }
}
