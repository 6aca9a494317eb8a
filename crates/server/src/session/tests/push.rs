//! Subscriptions, and urgent messages in the details.

use super::fixture::Server;
use super::login::{hello, let_in, server, welcomed_after};
use super::reads::with_a_room;
use crate::hub::Mailbox;
use crate::session::{Output, Session};
use rustchat_chat::command::{
    Attribute, ChangeRoom, Command, Requester, RoomAction, Send, SessionRef, SetAttribute, Target,
};
use rustchat_chat::ids::{ChangeId, ClusterId, ConversationId, DeviceId, Format, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::push::{
    Endpoint, Occasion, PushCommand, PushKind, Reach, Report, Secret, Status,
};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::{
    ClientFeatures, Cursor, Hello, PushState, Reply, Request, ServerFeatures, UrgentInfo,
};
use tokio::time::Instant;

const ROOM: ConversationId = ConversationId(1);
const ALICE: u8 = 1;
const BOB: u8 = 2;
const CAROL: u8 = 3;
const OLD: ClientFeatures = ClientFeatures::ROOMS
    .union(ClientFeatures::EDITS)
    .union(ClientFeatures::ACCOUNTS)
    .union(ClientFeatures::DETAILS);
const NEW: ClientFeatures = OLD.union(ClientFeatures::PUSH);
const TOPIC: &str = "https://ntfy.sh/secret-topic";

fn user(who: u8) -> UserId {
    UserId { cluster: ClusterId([7; 16]), number: who.into() }
}

fn device(who: u8) -> DeviceId {
    DeviceId([who; 16])
}

fn epoch(server: &Server, who: u8) -> u64 {
    server.state.read(|r| r.state.device(device(who)).unwrap().row.epoch)
}

fn requester(server: &Server, who: u8) -> Requester {
    let by = SessionRef { device: device(who), epoch: epoch(server, who) };
    Requester::User { user: user(who), by }
}

fn set(server: &mut Server, who: u8, attribute: Attribute) {
    let by = requester(server, who);
    let change = ChangeId(rand::random());
    server.append(Command::SetAttribute(SetAttribute { by, change, attribute }));
}

fn set_role(server: &mut Server, who: u8, of: u8, role: RoomRole) {
    let by = requester(server, who);
    let action = RoomAction::SetRole { user: user(of), role };
    let change = ChangeId(rand::random());
    server.append(Command::ChangeRoom(ChangeRoom { by, change, room: ROOM, action }));
}

fn subscribe(url: &str) -> Attribute {
    let url = Secret(url.to_owned());
    Attribute::Subscribe(Endpoint { kind: PushKind::Ntfy, url, ..Endpoint::default() })
}

struct Client {
    session: Session,
    mailbox: Mailbox,
}

impl Client {
    fn new(server: &Server, who: u8, features: ClientFeatures) -> Self {
        let mut session = welcomed_after(server, Hello { features, ..hello(who) });
        let_in(server, &mut session, who);
        let mut client = Self { session, mailbox: server.hub.attach() };
        client.mailbox.finish_login(user(who), device(who), epoch(server, who));
        client.ask(Request::Resume { cursor: Cursor::default(), have: Vec::new() });
        client
    }

    fn ask(&mut self, request: Request) -> Vec<Output> {
        self.session.on_frame(request, Instant::now());
        while self.session.advance(Instant::now()) {}
        self.session.outputs()
    }

    /// `Ok` if the attribute is submitted to the log.
    fn set(&mut self, attribute: Attribute) -> Result<(), Refusal> {
        match &self.ask(Request::SetAttribute { request: 1, attribute })[..] {
            [Output::Submit(_)] => Ok(()),
            [Output::Send(Reply::RequestRefused { refusal, .. })] => Err(*refusal),
            other => panic!("{other:?}"),
        }
    }

    /// The urgent messages in each frame of details since the last call.
    fn details(&mut self) -> Vec<Vec<UrgentInfo>> {
        while let Some(events) = self.mailbox.try_next() {
            self.session.on_events(events, Instant::now());
        }
        let urgent = |output| match output {
            Output::Send(Reply::Details(details)) => Some(details.urgent),
            _ => None,
        };
        self.session.outputs().into_iter().filter_map(urgent).collect()
    }
}

/// Alice's urgent message to Bob and Carol.
fn call(server: &mut Server) -> Seq {
    let epoch = epoch(server, ALICE);
    let mut body = Body::text("[!urgent] @bob @carol the disk is full");
    body.interpret(false);
    server.append(Command::Send(Send {
        device: device(ALICE),
        epoch,
        group: 0,
        first_number: 2,
        confirmed: 0,
        to: Target::Conversation(ROOM),
        bodies: vec![body],
    }));
    server.state.read(|r| r.state.open_urgent().next().unwrap().seq)
}

#[test]
fn nothing_of_push_is_submitted_before_the_format_rises_which_clients_are_told() {
    let mut server = server(vec![Command::SetFormat(Format(6))]);
    server.push.is_on = true;
    let mut client = Client::new(&server, ALICE, NEW);
    let attributes = [
        subscribe(TOPIC),
        Attribute::TestPush { device: device(ALICE) },
        Attribute::Unsubscribe { device: device(ALICE) },
        Attribute::Acknowledge { conversation: ROOM, seq: Seq::FIRST },
        Attribute::EndUrgent { conversation: ROOM, seq: Seq::FIRST },
    ];
    for attribute in attributes.clone() {
        assert_eq!(client.set(attribute), Err(Refusal::OldServers));
    }
    server.append(Command::SetFormat(Format::CURRENT));
    let outputs = client.ask(Request::Ping(1));
    let [_, Output::Send(Reply::Features(features))] = outputs[..] else { panic!("{outputs:?}") };
    assert!(features.contains(ServerFeatures::PUSH));
    for attribute in attributes {
        assert_eq!(client.set(attribute), Ok(()));
    }
}

#[test]
fn only_listed_hosts_are_subscribed_or_tested_and_only_while_push_is_on() {
    let unlisted = "https://ntfy.sh.example/topic";
    let test = Attribute::TestPush { device: device(BOB) };
    let mut server = with_a_room();
    set(&mut server, BOB, subscribe(unlisted));
    let mut client = Client::new(&server, BOB, NEW);
    assert_eq!(client.set(subscribe(TOPIC)), Err(Refusal::PushOff));
    assert_eq!(client.set(test.clone()), Err(Refusal::PushOff));
    assert_eq!(client.set(Attribute::Unsubscribe { device: device(BOB) }), Ok(()));

    server.push.is_on = true;
    let mut client = Client::new(&server, BOB, NEW);
    assert_eq!(client.set(subscribe(TOPIC)), Ok(()));
    assert_eq!(client.set(subscribe("http://ntfy.sh/topic")), Err(Refusal::EndpointInvalid));
    assert_eq!(client.set(subscribe(unlisted)), Err(Refusal::PushHost));
    for (features, refusal) in [(NEW, Refusal::PushHost), (OLD, Refusal::NotAllowed)] {
        let request = Request::SetAttribute { request: 1, attribute: test.clone() };
        let text = Refusal::PushHost.to_string();
        let refused = Reply::RequestRefused { request: 1, refusal, text };
        assert_eq!(Client::new(&server, BOB, features).ask(request), [Output::Send(refused)]);
    }
}

#[test]
fn users_learn_only_the_hosts_of_their_own_subscriptions() {
    let mut server = with_a_room();
    set(&mut server, BOB, subscribe(TOPIC));
    for (who, hosts) in [(BOB, &["ntfy.sh"][..]), (ALICE, &[])] {
        let outputs = Client::new(&server, who, NEW).ask(Request::PushInfo { request: 1 });
        let [Output::Send(Reply::PushInfo(info))] = &outputs[..] else { panic!("{outputs:?}") };
        assert_eq!(info.state, PushState::Off);
        assert_eq!(Vec::from_iter(info.subscriptions.iter().map(|it| it.host.as_str())), hosts);
    }
}

#[test]
fn a_round_is_reported_at_once_and_the_progress_of_others_is_collected() {
    let mut server = with_a_room();
    set_role(&mut server, ALICE, CAROL, RoomRole::Invited);
    set_role(&mut server, CAROL, CAROL, RoomRole::Member);
    set(&mut server, CAROL, subscribe(TOPIC));
    let since_ms = server.state.read(|r| r.state.meta().last_at_ms);
    let mut bob = Client::new(&server, BOB, NEW);
    let seq = call(&mut server);
    assert_eq!(bob.details()[0][0].sender, "alice");

    let occasion = Occasion::Urgent { conversation: ROOM, seq, round: 1 };
    for status in [Status::Accepted, Status::Shown] {
        let report = Report { device: device(CAROL), since_ms, occasion, status };
        server.append(Command::Push(PushCommand::Reports(vec![report])));
        assert!(bob.details().is_empty());
    }
    bob.session.on_tick(bob.session.next_tick().unwrap());
    let reaches = Vec::from_iter(bob.details().iter().map(|all| all[0].recipients[1].reach));
    assert_eq!(reaches, [Reach::Shown]);
    assert_eq!(bob.session.details_tick(), None);

    server.append(Command::Push(PushCommand::NextRound { conversation: ROOM, seq, round: 1 }));
    assert_eq!(bob.details()[0][0].recipients[0].round, 2);
    set(&mut server, BOB, Attribute::Acknowledge { conversation: ROOM, seq });
    assert!(!bob.details()[0][0].recipients[0].is_awaited);
}

#[test]
fn older_clients_later_members_and_removed_ones_get_no_urgent_messages() {
    let mut server = with_a_room();
    let mut alice = Client::new(&server, ALICE, OLD);
    let [mut bob, mut carol] = [BOB, CAROL].map(|who| Client::new(&server, who, NEW));
    call(&mut server);
    assert_eq!(bob.details()[0].len(), 1);
    set_role(&mut server, ALICE, BOB, RoomRole::None);
    assert_eq!(bob.details().pop(), Some(Vec::new()));
    // A prompt invitation would include the message that mentions her.
    let late_ms = server.state.read(|r| r.state.meta().last_at_ms) + limits::INVITATION_PROMPT_MS;
    server.state.write(|r| r.state.apply(late_ms, &[]));
    set_role(&mut server, ALICE, CAROL, RoomRole::Invited);
    set_role(&mut server, CAROL, CAROL, RoomRole::Member);
    assert!(alice.details().is_empty() && carol.details().is_empty());
}
