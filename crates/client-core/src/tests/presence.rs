//! The user's own presence, and that of others.

use super::frames::{BOB, CLUSTER, welcome};
use super::login::{TOKEN, identity, let_in, sent};
use crate::session::Session;
use crate::{Presence, PresenceSettings};
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_wire::message::{
    ClientFeatures, PresenceNews, Ready, Reply, Request, ServerFeatures, Welcome,
};

const CHAT: ConversationId = ConversationId(1);
const BOTH: PresenceSettings = PresenceSettings { visible: true, others: true };

/// A session that became live at 4 ms. Returns the feature bits of its hello, and what it sent
/// about presence.
fn live(
    server: ServerFeatures,
    settings: PresenceSettings,
) -> (Session, ClientFeatures, Vec<Request>) {
    let mut session = Session::new(identity(Some(TOKEN), None, false));
    session.set_presence(settings);
    session.on_connected(0, "there:1".into(), false);
    let first = sent(&mut session);
    let [Request::Hello(hello)] = &first[..] else { panic!("{first:?}") };
    session.on_reply(1, Reply::Welcome(Welcome { features: server, ..welcome() }));
    let_in(&mut session);
    session.on_reply(4, Reply::Ready(Ready::default()));
    let frames = about_presence(&mut session);
    (session, hello.features, frames)
}

fn about_presence(session: &mut Session) -> Vec<Request> {
    let is_about = |m: &Request| matches!(m, Request::SetPresence { .. } | Request::Writing(_));
    sent(session).into_iter().filter(is_about).collect()
}

fn writing(user: UserId) -> Reply {
    Reply::Presence(PresenceNews { writing: [(CHAT, user)].into(), ..PresenceNews::default() })
}

#[test]
fn the_server_is_told_only_what_it_needs_to_know() {
    for (server, visible, others, hello, says) in [
        (ServerFeatures::PRESENCE, false, false, ClientFeatures::empty(), false),
        (ServerFeatures::PRESENCE, false, true, ClientFeatures::PRESENCE, false),
        (ServerFeatures::PRESENCE, true, true, ClientFeatures::PRESENCE, true),
        (ServerFeatures::PRESENCE, true, false, ClientFeatures::empty(), true),
        (ServerFeatures::empty(), true, true, ClientFeatures::PRESENCE, false),
    ] {
        let (mut session, features, frames) = live(server, PresenceSettings { visible, others });
        let expected = says.then_some(Request::SetPresence { visible, others });
        assert_eq!(
            (features, frames),
            (
                ClientFeatures::ROOMS
                    | ClientFeatures::EDITS
                    | ClientFeatures::ACCOUNTS
                    | ClientFeatures::WARNINGS
                    | ClientFeatures::DETAILS
                    | ClientFeatures::PUSH
                    | ClientFeatures::MUST_PAGE
                    | ClientFeatures::SECOND_FACTOR
                    | hello,
                Vec::from_iter(expected)
            )
        );
        session.set_presence(PresenceSettings { visible, others });
        assert_eq!(about_presence(&mut session), [], "nothing has changed");
    }
}

#[test]
fn news_add_up_until_the_connection_is_lost() {
    let (mut session, ..) = live(ServerFeatures::PRESENCE, BOTH);
    assert_eq!(session.take_presence(), None);
    let update = |online| PresenceNews {
        users: [(BOB, online)].into(),
        rooms: [(CHAT, 30)].into(),
        ..PresenceNews::default()
    };
    for online in [true, false] {
        session.on_reply(5, Reply::Presence(update(online)));
        let online = online.then_some(BOB).into_iter().collect();
        let expected =
            Presence { is_known: true, online, rooms: [(CHAT, 30)].into(), ..Presence::default() };
        assert_eq!(session.take_presence(), Some(expected));
        assert_eq!(session.take_presence(), None, "no further change");
    }
    session.on_lost();
    assert_eq!(session.take_presence(), Some(Presence::default()));
    // An update that was in flight when the user turned presence off is ignored.
    let (mut session, ..) = live(ServerFeatures::PRESENCE, BOTH);
    session.set_presence(PresenceSettings::default());
    session.on_reply(5, Reply::Presence(update(true)));
    assert_eq!(session.take_presence(), None);
}

#[test]
fn writing_ends_with_the_message_or_after_some_seconds() {
    let (mut session, ..) = live(ServerFeatures::PRESENCE, BOTH);
    let mut writes = |now, message| {
        session.on_reply(now, message);
        session.on_tick(now);
        session.take_presence().map(|presence| presence.writing.contains(&(CHAT, BOB)))
    };
    assert_eq!(writes(1_000, writing(BOB)), Some(true));
    assert_eq!(writes(4_000, writing(BOB)), Some(true), "still");
    assert_eq!(writes(9_999, Reply::Pong(1)), None);
    assert_eq!(writes(10_000, Reply::Pong(1)), Some(false), "six seconds after the last report");
    assert_eq!(writes(11_000, writing(BOB)), Some(true));
    let run = Run {
        conversation: CHAT,
        first_seq: Seq(1),
        at_ms: 7,
        sender: BOB,
        sender_name: String::new(),
        origin: CLUSTER,
        device: DeviceId([9; 16]),
        group: 0,
        first_number: 1,
        bodies: vec![Body::text("done")],
    };
    assert_eq!(writes(12_000, Reply::Push { runs: vec![run], index: LogIndex(1) }), Some(false));
    assert_eq!(writes(13_000, writing(BOB)), Some(false), "this report is older than the message");
    assert_eq!(writes(14_000, writing(BOB)), Some(true), "the next message");
}

#[test]
fn keys_are_reported_every_few_seconds() {
    let (mut session, ..) = live(ServerFeatures::PRESENCE, BOTH);
    let other = ConversationId(2);
    for (now, at, reports) in [
        (10_000, CHAT, true),
        (10_100, CHAT, false),
        (12_999, CHAT, false),
        (13_000, CHAT, true),
        (13_100, other, true),
    ] {
        session.on_writing(now, at);
        let expected = reports.then_some(Request::Writing(at));
        assert_eq!(about_presence(&mut session), Vec::from_iter(expected), "{now}");
    }
    session.set_presence(PresenceSettings { visible: false, others: true });
    drop(about_presence(&mut session));
    session.on_writing(20_000, CHAT);
    assert_eq!(about_presence(&mut session), [], "the user does not want to be seen");
}
