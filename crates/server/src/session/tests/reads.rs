//! Access rights: every request of a client, in every state of login and membership.

use super::fixture::{Server, block_on};
use super::login::{hello, let_in, register, server, welcomed, welcomed_after};
use crate::session::{Output, Query, Session, queries};
use rustchat_chat::command::{
    ChangeRoom, Command, Requester, RoomAction, Send, SessionRef, Target,
};
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, MessageId, Seq, UserId,
};
use rustchat_chat::messages::Body;
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::client::decode_reply;
use rustchat_wire::message::{
    ClientFeatures, Cursor, Fetch, Hello, MarkEntry, Reply, Request, SendRun, ServerFeatures,
};
use tokio::time::Instant;

const ROOM: ConversationId = ConversationId(1);

/// The sender of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Caller {
    /// Welcomed, not logged in.
    Unknown,
    /// Logged in, not resumed.
    LoggedIn,
    /// The user with this device: 1 is Alice, 2 is Bob, 3 is Carol, who is in no conversation.
    Resumed(u8),
}

/// The result of a request.
#[derive(Debug, PartialEq, Eq)]
enum Effect {
    /// The connection ends, because the request breaks the protocol.
    Disconnected,
    Refused(Refusal),
    /// The page is read from the store.
    Page,
    Found(u64),
    /// These devices are listed.
    Devices(Vec<u8>),
    /// The markers of the user with this number move.
    Moves(u64),
    Nothing,
}

pub(super) fn session(server: &Server, who: Caller) -> Session {
    let device = if let Caller::Resumed(device) = who { device } else { 1 };
    let mut session = welcomed(server, device);
    if who == Caller::Unknown {
        return session;
    }
    let_in(server, &mut session, device);
    if who == Caller::LoggedIn {
        return session;
    }
    let cursor = Cursor::default();
    let received = Vec::new();
    session.on_frame(Request::Resume { cursor, have: received }, Instant::now());
    while session.advance(Instant::now()) {}
    drop(session.outputs());
    session
}

fn gets(server: &Server, who: Caller, message: Request) -> Effect {
    let mut session = session(server, who);
    session.on_frame(message, Instant::now());
    let outputs = session.outputs();
    if outputs.contains(&Output::Close) {
        return Effect::Disconnected;
    }
    match outputs.into_iter().next() {
        None => Effect::Nothing,
        Some(Output::Send(Reply::RequestRefused { request: 5, refusal, .. })) => {
            Effect::Refused(refusal)
        }
        Some(Output::Ask(
            Query::History(_, Fetch { conversation: ROOM, .. })
            | Query::Message { conversation: ROOM, .. },
        )) => Effect::Page,
        Some(Output::Ask(Query::Lookup { user, .. })) => Effect::Found(user.number),
        Some(Output::Send(Reply::Devices { devices, .. })) => {
            Effect::Devices(devices.iter().map(|device| device.id.0[0]).collect())
        }
        Some(Output::Marks(advances)) => Effect::Moves(advances[0].user.number),
        Some(other) => panic!("{other:?}"),
    }
}

/// Alice has written to Bob. Carol is in no conversation.
pub(super) fn talk() -> Server {
    let bob = UserId { cluster: ClusterId([7; 16]), number: 2 };
    let send = Send {
        device: DeviceId([1; 16]),
        epoch: 1,
        group: 0,
        first_number: 1,
        confirmed: 0,
        to: Target::User(bob),
        bodies: vec![Body::text("for bob alone")],
    };
    server(vec![register("carol", 3), Command::Send(send)])
}

#[test]
fn everybody_reads_what_the_table_says_and_nothing_else() {
    let server = talk();
    let request = 5;
    let fetch = |conversation, current| {
        Request::Fetch(Fetch {
            request,
            conversation,
            from: Seq(1),
            to: Seq(9),
            current,
            with_changes: false,
        })
    };
    let one = |conversation| {
        let message = MessageId::default();
        Request::FetchMessage { request, conversation, message, with_changes: false }
    };
    let mark = |conversation, user| {
        Request::Mark(vec![MarkEntry { conversation, user, delivered: Seq(1), read: Seq(1) }])
    };
    let bob = Some(UserId { cluster: ClusterId([7; 16]), number: 2 });
    let lookup = Request::Lookup { request, name: "bob".to_owned() };
    let alice = Caller::Resumed(1);
    let other = Caller::Resumed(2);
    let stranger = Caller::Resumed(3);
    let nowhere = Refusal::NoSuchConversation;
    let table = [
        (fetch(ROOM, false), [Effect::Page, Effect::Page, Effect::Refused(Refusal::NotMember)]),
        (fetch(ROOM, true), [Effect::Page, Effect::Page, Effect::Refused(Refusal::NotMember)]),
        (one(ROOM), [Effect::Page, Effect::Page, Effect::Refused(Refusal::NotMember)]),
        (
            fetch(ConversationId(9), false),
            [Effect::Refused(nowhere), Effect::Refused(nowhere), Effect::Refused(nowhere)],
        ),
        (lookup, [Effect::Found(1), Effect::Found(2), Effect::Found(3)]),
        (
            Request::Devices { request },
            [Effect::Devices(vec![1]), Effect::Devices(vec![2]), Effect::Devices(vec![3])],
        ),
        // Alice wrote the message, so it counts as read by her.
        (mark(ROOM, None), [Effect::Nothing, Effect::Moves(2), Effect::Nothing]),
        (mark(ROOM, bob), [Effect::Nothing, Effect::Moves(2), Effect::Nothing]),
    ];
    for (message, expected) in table {
        for who in [Caller::Unknown, Caller::LoggedIn] {
            assert_eq!(
                gets(&server, who, message.clone()),
                Effect::Disconnected,
                "{who:?}: {message:?}"
            );
        }
        for (who, expected) in [alice, other, stranger].into_iter().zip(expected) {
            assert_eq!(gets(&server, who, message.clone()), expected, "{who:?}: {message:?}");
        }
    }
}

#[test]
fn edits_are_accepted_once_all_servers_are_upgraded() {
    let mut server = talk();
    let enter = |server: &Server, device| {
        let hello =
            Hello { features: ClientFeatures::ROOMS | ClientFeatures::EDITS, ..hello(device) };
        let mut session = welcomed_after(server, hello);
        let_in(server, &mut session, device);
        let cursor = Cursor::default();
        let received = Vec::new();
        session.on_frame(Request::Resume { cursor, have: received }, Instant::now());
        while session.advance(Instant::now()) {}
        drop(session.outputs());
        session
    };
    let edit = |first_number| {
        let to = Target::Conversation(ROOM);
        let bodies = vec![Body::edit("x", MessageId::default())];
        let runs = vec![SendRun { group: 0, first_number, to, bodies }];
        Request::Send { runs, confirmed: first_number - 1 }
    };
    let refused = |output: &Output| {
        matches!(output, Output::Send(Reply::SessionRefused { refusal: Refusal::NoEditsYet, .. }))
    };
    let mut early = enter(&server, 1);
    let mut late = enter(&server, 2);
    early.on_frame(edit(2), Instant::now());
    assert!(early.outputs().iter().any(refused));
    let log = [vec![Vec::new(); 4], vec![vec![Command::SetFormat(Format::CURRENT)]]].concat();
    while server.apply(&log) {}
    late.on_frame(Request::Ping(1), Instant::now());
    let announces_edits = |output: &Output| match output {
        Output::Send(Reply::Features(now)) => now.contains(ServerFeatures::EDITS),
        _ => false,
    };
    assert!(late.outputs().iter().any(announces_edits));
    late.on_frame(edit(1), Instant::now());
    let outputs = late.outputs();
    assert!(!outputs.is_empty() && !outputs.iter().any(refused), "{outputs:?}");
}

/// Only members are told about a conversation and get its messages.
#[test]
fn a_stranger_is_told_of_nothing() {
    let server = talk();
    let conversations = |device: u8| {
        let mut session = welcomed(&server, device);
        let_in(&server, &mut session, device);
        let cursor = Cursor::default();
        let received = Vec::new();
        session.on_frame(Request::Resume { cursor, have: received }, Instant::now());
        while session.advance(Instant::now()) {}
        let outputs = session.outputs();
        let announces_edits = outputs.iter().filter(|output| {
            matches!(output, Output::Send(Reply::Conversations(_)) | Output::Ask(Query::Page(_)))
        });
        announces_edits.count()
    };
    assert_eq!((conversations(1), conversations(2), conversations(3)), (1, 2, 0));
}

fn user(number: u64) -> UserId {
    UserId { cluster: ClusterId([7; 16]), number }
}

/// Alice has written in the private room `#ops`, and then Bob has joined it.
pub(super) fn with_a_room() -> Server {
    let change = |number: u8, count: u8, action| {
        let by = SessionRef { device: DeviceId([number; 16]), epoch: 1 };
        let by = Requester::User { user: user(number.into()), by };
        let change = ChangeId([count; 16]);
        Command::ChangeRoom(ChangeRoom { by, change, room: ROOM, action })
    };
    let name = "ops".to_owned();
    let topic = String::new();
    let role = |role| RoomAction::SetRole { user: user(2), role };
    server(vec![
        register("carol", 3),
        Command::SetFormat(Format::CURRENT),
        change(1, 1, RoomAction::Create { name, topic, private: true }),
        Command::Send(Send {
            device: DeviceId([1; 16]),
            epoch: 1,
            group: 0,
            first_number: 1,
            confirmed: 0,
            to: Target::Conversation(ROOM),
            bodies: vec![Body::text("for alice alone")],
        }),
        change(1, 2, role(RoomRole::Invited)),
        change(2, 3, role(RoomRole::Member)),
    ])
}

#[test]
fn a_private_room_is_read_by_its_members_from_their_invitation_on() {
    let server = with_a_room();
    let fetch = Fetch {
        request: 5,
        conversation: ROOM,
        from: Seq(1),
        to: Seq(9),
        current: false,
        with_changes: false,
    };
    let first = |device| {
        let mut session = session(&server, Caller::Resumed(device));
        session.on_frame(Request::Fetch(fetch), Instant::now());
        match &session.outputs()[..] {
            [Output::Ask(Query::History(_, fetch))] => Ok(fetch.from),
            [Output::Send(Reply::RequestRefused { refusal, .. })] => Err(*refusal),
            other => panic!("{other:?}"),
        }
    };
    let joined = server.state.read(|r| r.state.room(ROOM).unwrap().member(user(2)).unwrap().since);
    let invited = joined.previous();
    assert!(invited > Seq(2), "after alice has written");
    assert_eq!([first(1), first(2)], [Ok(Seq::FIRST), Ok(invited)]);
    assert_eq!(first(3), Err(Refusal::NoSuchConversation));
}

/// Alice gives a user this role in her room.
fn set_role(server: &Server, number: u64, role: RoomRole) {
    let by = SessionRef { device: DeviceId([1; 16]), epoch: 1 };
    let by = Requester::User { user: user(1), by };
    let change = ChangeId([9; 16]);
    let action = RoomAction::SetRole { user: user(number), role };
    let command = Command::ChangeRoom(ChangeRoom { by, change, room: ROOM, action });
    server.state.write(|r| r.state.apply(99_000, &[command]));
    assert_eq!(server.state.read(|r| r.state.room(ROOM).unwrap().role(user(number))), role);
}

#[test]
fn a_page_is_refused_if_the_user_was_removed_after_the_request() {
    let server = with_a_room();
    let fetch = Fetch {
        request: 5,
        conversation: ROOM,
        from: Seq(1),
        to: Seq(9),
        current: true,
        with_changes: false,
    };
    let page = || {
        let page =
            queries::history(&server.history, &server.state, ReadAccess::joined(user(2)), fetch);
        decode_reply(block_on(page).unwrap()).unwrap()
    };
    assert!(matches!(page(), Reply::History { runs, .. } if !runs.is_empty()));
    set_role(&server, 2, RoomRole::None);
    assert!(matches!(page(), Reply::RequestRefused { request: 5, .. }));
}

#[test]
fn only_members_are_told_who_else_is_in_a_private_room_and_online() {
    let server = with_a_room();
    for (number, role, members) in [(2, RoomRole::None, 0), (3, RoomRole::Invited, 1)] {
        let features = ClientFeatures::ROOMS | ClientFeatures::PRESENCE;
        let mut session = welcomed_after(&server, Hello { features, ..hello(number) });
        let_in(&server, &mut session, number);
        let cursor = Cursor::default();
        let received = Vec::new();
        session.on_frame(Request::Resume { cursor, have: received }, Instant::now());
        while session.advance(Instant::now()) {}
        drop(session.outputs());
        set_role(&server, number.into(), role);
        session.on_room_changed(ROOM, Some(user(number.into())));
        match &session.outputs()[..] {
            [Output::Send(Reply::Conversations(infos))] => {
                assert_eq!(infos[0].members.len(), members, "{role:?}");
            }
            other => panic!("{other:?}"),
        }
        assert_eq!(session.presence_tick(), None, "{role:?}");
    }
}

#[test]
fn a_private_room_is_listed_for_its_members_alone() {
    let server = with_a_room();
    let listed = |device| {
        let mut session = session(&server, Caller::Resumed(device));
        let search = "#OP".to_owned();
        let after = String::new();
        session.on_frame(Request::Rooms { request: 5, search, after }, Instant::now());
        let [Output::Ask(Query::Rooms(list))] = &session.outputs()[..] else { panic!("no query") };
        match server.state.read(|r| list.answer(&r.state)) {
            Reply::RoomList { rooms, more: false, .. } => rooms.len(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!([listed(1), listed(2), listed(3)], [1, 1, 0]);
}

/// It may have been created on another server a moment ago. A hidden room is treated alike.
#[test]
fn a_room_is_reported_as_missing_only_after_a_quorum_read() {
    let server = with_a_room();
    let waits = |device, search: &str| {
        let mut session = session(&server, Caller::Resumed(device));
        let search = search.to_owned();
        let after = String::new();
        session.on_frame(Request::Rooms { request: 5, search, after }, Instant::now());
        matches!(session.outputs()[..], [Output::Ask(Query::Rooms(_))])
    };
    assert!(waits(1, "new") && waits(3, "ops"));
    assert!(!waits(1, "ops") && !waits(1, ""));
}

#[test]
fn a_client_from_before_rooms_hears_of_none() {
    let server = with_a_room();
    for features in [ClientFeatures::empty(), ClientFeatures::ROOMS] {
        let mut session = welcomed_after(&server, Hello { features, ..hello(2) });
        let_in(&server, &mut session, 2);
        let cursor = Cursor::default();
        let received = Vec::new();
        session.on_frame(Request::Resume { cursor, have: received }, Instant::now());
        while session.advance(Instant::now()) {}
        let announces_edits =
            |output: &Output| matches!(output, Output::Send(Reply::Conversations(_)));
        assert_eq!(
            session.outputs().iter().any(announces_edits),
            features == ClientFeatures::ROOMS
        );
    }
}
