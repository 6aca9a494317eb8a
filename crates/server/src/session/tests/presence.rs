//! The presence updates that a client gets, and what it may share.

use super::fixture::Server;
use super::login::{hello, let_in, register, server, welcomed_after};
use super::reads::talk;
use crate::session::{Output, Session};
use rustchat_chat::command::{ChangeRoom, Command, Requester, RoomAction, SessionRef};
use rustchat_chat::ids::{ChangeId, ClusterId, ConversationId, DeviceId, Format, UserId};
use rustchat_chat::limits;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::{ClientFeatures, Cursor, Hello, PresenceNews, Reply, Request};
use std::time::Duration;
use tokio::time::Instant;

/// The conversation of Alice and Bob, or the room of all.
const HERE: ConversationId = ConversationId(1);

fn user(number: u64) -> UserId {
    UserId { cluster: ClusterId([7; 16]), number }
}

/// Alice's session, what it has done, and when it became live. These users are online.
fn alice(
    server: &Server,
    features: ClientFeatures,
    online: &[u64],
) -> (Session, Vec<Output>, Instant) {
    let mut session = welcomed_after(server, Hello { features, ..hello(1) });
    for number in online {
        // They stay online for a while after they have left.
        drop(session.context.presence.enter(user(*number)));
    }
    let_in(server, &mut session, 1);
    let now = Instant::now();
    session.on_frame(Request::Resume { cursor: Cursor::default(), have: Vec::new() }, now);
    while session.advance(now) {}
    let outputs = session.outputs();
    (session, outputs, now)
}

fn updates_in(outputs: &[Output]) -> Vec<&PresenceNews> {
    let updates = outputs.iter().filter_map(|output| match output {
        Output::Send(Reply::Presence(updates)) => Some(updates),
        _ => None,
    });
    updates.collect()
}

/// An update that this user came online or went offline.
fn change(number: u64, online: bool) -> PresenceNews {
    PresenceNews { users: [(user(number), online)].into(), ..PresenceNews::default() }
}

#[test]
fn only_a_client_that_asks_is_told() {
    let server = talk();
    let (mut session, outputs, now) = alice(&server, ClientFeatures::ROOMS, &[2, 3]);
    assert!(!outputs.contains(&Output::WatchPresence(true)));
    session.on_presence(change(2, false), now + Duration::from_secs(60));
    assert!(updates_in(&outputs).is_empty() && session.outputs().is_empty());
    // Carol is in no conversation with Alice.
    let (_, outputs, _) = alice(&server, ClientFeatures::ROOMS | ClientFeatures::PRESENCE, &[2, 3]);
    assert!(outputs.contains(&Output::WatchPresence(true)));
    assert_eq!(updates_in(&outputs), [&change(2, true)]);
    // The first frame comes even if nobody is online.
    let (_, outputs, _) = alice(&server, ClientFeatures::PRESENCE, &[]);
    assert_eq!(updates_in(&outputs), [&PresenceNews::default()]);
}

#[test]
fn a_client_gets_one_frame_a_second() {
    let server = talk();
    let (mut session, _, now) = alice(&server, ClientFeatures::PRESENCE, &[]);
    let soon = now + limits::PRESENCE_INTERVAL / 2;
    for online in [true, false, true] {
        session.on_presence(change(2, online), soon);
    }
    assert!(session.outputs().is_empty());
    let due = now + limits::PRESENCE_INTERVAL;
    assert_eq!(session.presence_tick(), Some(due));
    session.on_tick(due);
    assert_eq!(updates_in(&session.outputs()), [&change(2, true)]);
}

#[test]
fn a_client_changes_its_mind() {
    let server = talk();
    let (mut session, _, now) = alice(&server, ClientFeatures::empty(), &[2]);
    let mut set = |visible, others| -> Vec<Output> {
        session.on_frame(Request::SetPresence { visible, others }, now);
        while session.advance(now) {}
        session.on_tick(now);
        session.outputs()
    };
    let outputs = set(false, true);
    assert!(outputs.contains(&Output::WatchPresence(true)));
    assert_eq!(updates_in(&outputs), [&change(2, true)]);
    assert_eq!(set(true, true), [Output::Show(user(1), true)]);
    assert_eq!(set(true, true), []);
    assert_eq!(set(false, false), [Output::Show(user(1), false), Output::WatchPresence(false)]);
}

#[test]
fn writing_is_passed_on_for_members_who_may_be_seen() {
    let server = talk();
    let (mut session, _, now) = alice(&server, ClientFeatures::empty(), &[]);
    let mut write = |conversation, seconds| {
        session.on_frame(Request::Writing(conversation), now + Duration::from_secs(seconds));
        session.outputs()
    };
    assert_eq!(write(HERE, 0), [], "not visible");
    session.on_frame(Request::SetPresence { visible: true, others: false }, now);
    drop(session.outputs());
    let mut write = |conversation, seconds| {
        session.on_frame(Request::Writing(conversation), now + Duration::from_secs(seconds));
        session.outputs()
    };
    assert_eq!(write(HERE, 1), [Output::Writing((HERE, user(1)))]);
    assert_eq!(write(HERE, 1), [], "too often");
    assert_eq!(write(ConversationId(9), 3), [], "no such conversation");
    assert_eq!(write(HERE, 5), [Output::Writing((HERE, user(1)))]);
}

/// Alice has a room with this many members. The others have no device that a test logs in.
fn crowded(members: u8) -> Server {
    let change = |number: u8, action| {
        let by = SessionRef { device: DeviceId([number; 16]), epoch: 1 };
        let by = Requester::User { user: user(number.into()), by };
        Command::ChangeRoom(ChangeRoom { by, change: ChangeId([number; 16]), room: HERE, action })
    };
    let mut log: Vec<Command> =
        (3..=members).map(|number| register(&format!("user{number}"), number)).collect();
    let name = "ops".to_owned();
    let topic = String::new();
    log.push(Command::SetFormat(Format::CURRENT));
    log.push(change(1, RoomAction::Create { name, topic, private: false }));
    log.extend((2..=members).map(|number| {
        change(number, RoomAction::SetRole { user: user(number.into()), role: RoomRole::Member })
    }));
    server(log)
}

#[test]
fn a_larger_room_is_only_counted_for_clients_without_the_directory() {
    for (members, users) in [(20, 1), (21, 0)] {
        let server = crowded(members);
        let (mut session, outputs, now) =
            alice(&server, ClientFeatures::ROOMS | ClientFeatures::PRESENCE, &[2]);
        assert_eq!(updates_in(&outputs)[0].users.len(), users, "{members} members");
        session.on_frame(Request::SetPresence { visible: true, others: true }, now);
        session.on_frame(Request::Writing(HERE), now);
        let writing = Output::Writing((HERE, user(1)));
        assert!(session.outputs().contains(&writing), "{members} members");
    }
    // A page of the members says who of them is online.
    let server = crowded(21);
    let (mut session, _, now) =
        alice(&server, ClientFeatures::ROOMS | ClientFeatures::PRESENCE, &[2]);
    session.on_frame(Request::Members { request: 5, room: HERE, after: None }, now);
    session.on_tick(now + limits::PRESENCE_INTERVAL);
    let outputs = session.outputs();
    let users = &updates_in(&outputs)[0].users;
    assert_eq!((users.len(), users.values().filter(|online| **online).count()), (20, 1));
}
