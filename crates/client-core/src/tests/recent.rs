//! Tests the cache of recent conversations: limited in size, exact about where it ends, and
//! harmless when damaged.

use super::for_seeds;
use crate::recent::{Generation, RecentCache};
use crate::{ClientEvent, Connection, journal};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, NodeId, SYSTEM_GROUP, Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rows::{Kind, RoomRole};
use rustchat_chat::space::LOST_SENDER;
use rustchat_wire::message::{ConversationInfo, MarkEntry, Member, RoomInfo};
use std::path::Path;

const WEST: ClusterId = ClusterId([1; 16]);

fn info(id: u64) -> ClientEvent {
    let member = |number| Member {
        user: UserId { cluster: WEST, number },
        name: format!("user{number}"),
        delivered: Seq(0),
        read: Seq(0),
        role: RoomRole::None,
        since: Seq::ZERO,
    };
    ClientEvent::Conversation(ConversationInfo {
        id: ConversationId(id),
        kind: Kind::Direct,
        members: vec![member(1), member(2)],
        last_seq: Seq(0),
        title: String::new(),
        last_at_ms: 0,
        removed_upto: Seq::ZERO,
        room: None,
    })
}

/// A room with five messages, of which the user has read three.
fn room(id: u64, role: RoomRole) -> ConversationInfo {
    ConversationInfo {
        id: ConversationId(id),
        kind: Kind::Room,
        members: Vec::new(),
        last_seq: Seq(5),
        title: format!("room-{id}"),
        last_at_ms: 500,
        removed_upto: Seq::ZERO,
        room: Some(RoomInfo {
            topic: "what runs".into(),
            members: 30,
            role,
            read: Seq(3),
            unread: 2,
            mentions: 1,
            ..RoomInfo::default()
        }),
    }
}

fn run(id: u64, first_seq: u64, count: u64) -> Run {
    Run {
        conversation: ConversationId(id),
        first_seq: Seq(first_seq),
        at_ms: 1000 * id + first_seq,
        sender: UserId { cluster: WEST, number: 2 },
        sender_name: String::new(),
        origin: WEST,
        device: DeviceId([2; 16]),
        group: 0,
        first_number: first_seq,
        bodies: (first_seq..first_seq + count).map(|n| Body::text(format!("{id}/{n}"))).collect(),
    }
}

fn open(path: &Path, generation: u64) -> RecentCache {
    RecentCache::open(path, Some(Generation { cluster: WEST, number: generation }), None)
}

/// Returns the texts of a conversation, which must not have gaps.
fn texts(recent: &RecentCache, id: u64) -> Vec<String> {
    let mut texts = Vec::new();
    let mut next = None;
    for event in recent.events() {
        let ClientEvent::Messages(run) = event else { continue };
        if run.conversation != ConversationId(id) {
            continue;
        }
        assert_eq!(next.unwrap_or(run.first_seq), run.first_seq, "a gap");
        next = Some(run.last_seq() + 1);
        let text = |body: &Body| String::from_utf8(body.data().to_vec()).unwrap();
        texts.extend(run.bodies.iter().map(text));
    }
    assert_eq!(recent.positions().get(&ConversationId(id)).map(|seq| seq.next()), next);
    texts
}

#[test]
fn the_next_process_finds_the_latest_messages() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let recent = open(&path, 1);
    recent.record(&info(1));
    recent.record(&info(2));
    recent.record(&ClientEvent::Messages(run(1, 41, 3)));
    recent.flush();
    recent.record(&ClientEvent::Messages(run(1, 44, 1)));
    recent.record_history(&[run(1, 30, 5), run(1, 35, 6)]);
    recent.flush();
    // The process is killed here.
    let recent = open(&path, 1);
    let expected = |range: std::ops::RangeInclusive<u64>| -> Vec<String> {
        range.map(|n| format!("1/{n}")).collect()
    };
    assert_eq!(texts(&recent, 1), expected(30..=44), "history that follows on is there");
    assert_eq!(texts(&recent, 2), [""; 0]);
    #[cfg(unix)]
    {
        let mode = std::os::unix::fs::PermissionsExt::mode(
            &std::fs::metadata(&path).unwrap().permissions(),
        );
        assert_eq!(mode & 0o777, 0o600);
    }
    assert_eq!(open(&path, 2).events(), [], "the cluster was recovered meanwhile");
}

#[test]
fn the_cache_is_bounded() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let recent = open(&path, 1);
    for id in 1..=20 {
        recent.record(&info(id));
    }
    for n in 0..4000_u64 {
        let mut run = run(n % 20 + 1, n / 20 + 1, 1);
        run.bodies = vec![Body::text("x".repeat(8000))];
        recent.record(&ClientEvent::Messages(run));
        if n % 100 == 0 {
            recent.flush();
        }
    }
    recent.close();
    let length = std::fs::metadata(&path).unwrap().len();
    assert!(length < 12 * 1024 * 1024, "{length} bytes");
    let events = open(&path, 1).events();
    let bytes: usize = events
        .iter()
        .map(|event| match event {
            ClientEvent::Messages(run) => run.bodies.iter().map(|body| body.data().len()).sum(),
            _ => 0,
        })
        .sum();
    assert!(bytes > 1024 * 1024 && bytes <= 2 * 1024 * 1024, "{bytes} bytes of messages");
}

#[test]
fn damage_costs_only_what_is_damaged() {
    let dir = tempfile::tempdir().unwrap();
    for_seeds(200, |seed| {
        let mut rng = StdRng::seed_from_u64(seed);
        let path = dir.path().join(format!("recent-{seed}"));
        let recent = open(&path, 1);
        recent.record(&info(1));
        for n in 1..=50 {
            recent.record(&ClientEvent::Messages(run(1, n, 1)));
        }
        recent.close();
        let mut bytes = std::fs::read(&path).unwrap();
        let at = rng.random_range(0..bytes.len());
        match rng.random_range(0..3) {
            0 => bytes.truncate(at),
            1 => bytes[at] ^= 1 << rng.random_range(0..8),
            _ => bytes[at..].fill(0),
        }
        std::fs::write(&path, bytes).unwrap();
        let texts = texts(&open(&path, 1), 1);
        let last = texts.last().map_or(0, |text| text["1/".len()..].parse().unwrap());
        let first = last + 1 - texts.len();
        assert_eq!(texts, (first..=last).map(|n| format!("1/{n}")).collect::<Vec<_>>());
    });
}

fn ready() -> ClientEvent {
    ClientEvent::Connection(Connection::Ready {
        server: "127.0.0.1:7101".into(),
        node_id: NodeId(1),
        cluster: "west".into(),
        user: UserId { cluster: WEST, number: 1 },
        via: None,
    })
}

fn infos(recent: &RecentCache) -> Vec<ConversationInfo> {
    let all = recent.events().into_iter().filter_map(|event| match event {
        ClientEvent::Conversation(info) => Some(info),
        _ => None,
    });
    all.collect()
}

#[test]
fn a_room_comes_back_with_its_counts_and_the_names_of_its_senders() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let recent = open(&path, 1);
    let ops = room(1, RoomRole::Member);
    recent.record(&ClientEvent::Conversation(ops.clone()));
    let message = Run { sender_name: "bob".into(), ..run(1, 6, 1) };
    let joined = Run { bodies: vec![Note::Joined.body()], ..run(1, 7, 1) };
    recent.record(&ClientEvent::Messages(message.clone()));
    recent.record(&ClientEvent::Messages(joined.clone()));
    recent.close();
    let recent = open(&path, 1);
    // The counts go up to message 5, and the note does not count as activity.
    let ops = ConversationInfo { last_at_ms: message.at_ms, ..ops };
    let expected = [
        ClientEvent::Conversation(ops.clone()),
        ClientEvent::Messages(message),
        ClientEvent::Messages(joined),
    ];
    assert_eq!(recent.events(), expected);
    // Somebody reads before any server has answered.
    recent.record_markers(ops.id, Seq(4), Seq(4));
    recent.close();
    let read = |recent: &RecentCache| {
        let room = infos(recent).remove(0).room.unwrap();
        (room.read.0, room.unread, room.mentions)
    };
    let recent = open(&path, 1);
    assert_eq!(read(&recent), (4, 1, 1));
    recent.record(&ClientEvent::Conversation(ops.clone()));
    recent.record(&ready());
    let user = Some(UserId { cluster: WEST, number: 1 });
    let mark = MarkEntry { conversation: ops.id, user, delivered: Seq(7), read: Seq(7) };
    recent.record(&ClientEvent::Marked(mark));
    recent.close();
    assert_eq!(read(&open(&path, 1)), (7, 0, 0));
}

#[test]
fn rooms_that_the_user_has_left_are_dropped() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let recent = open(&path, 1);
    for id in 1..=3 {
        recent.record(&ClientEvent::Conversation(room(id, RoomRole::Member)));
        recent.record(&ClientEvent::Messages(run(id, 6, 1)));
    }
    recent.record(&info(4));
    recent.record(&ready());
    recent.record(&ClientEvent::Conversation(room(1, RoomRole::None)));
    let ids = |recent: &RecentCache| infos(recent).iter().map(|info| info.id.0).collect::<Vec<_>>();
    assert_eq!(ids(&recent), [2, 3, 4]);
    recent.close();
    // On another device, the user leaves room 2.
    let recent = open(&path, 1);
    recent.record(&ClientEvent::Connection(Connection::Discovering));
    recent.record(&ClientEvent::Conversation(room(3, RoomRole::Member)));
    assert_eq!(ids(&recent), [2, 3, 4], "the list is not complete yet");
    recent.record(&ready());
    assert_eq!(ids(&recent), [3, 4]);
    recent.close();
    let recent = open(&path, 1);
    assert_eq!(ids(&recent), [3, 4]);
    assert_eq!(texts(&recent, 2), [""; 0]);
}

/// The frames that version 0.1.0 writes for a conversation of two users, and for its messages 2 and
/// 3.
const OLD_FRAMES: [&str; 2] = [
    "424e0a4c080110011a210a140a1001010101010101010101010101010101100112057573657231180320031a210a\
     140a1001010101010101010101010101010101100212057573657232180320012003",
    "4a570a550801100218ea0722140a100101010101010101010101010101010110022a100101010101010101010101\
     010101010132100202020202020202020202020202020240024a0708011203312f324a0708011203312f33",
];

#[test]
fn files_of_the_first_release_are_read() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let mut file = Vec::new();
    journal::put(&mut file, |out| {
        out.push(1);
        out.extend(WEST.0);
        out.extend(1_u64.to_be_bytes());
    });
    for frame in OLD_FRAMES {
        let byte = |at| u8::from_str_radix(&frame[at..at + 2], 16).unwrap();
        journal::put(&mut file, |out| {
            out.push(2);
            out.extend((0..frame.len()).step_by(2).map(byte));
        });
    }
    std::fs::write(&path, file).unwrap();
    let recent = open(&path, 1);
    assert_eq!(texts(&recent, 1), ["1/2", "1/3"]);
    let info = infos(&recent).remove(0);
    let marks: Vec<_> = info.members.iter().map(|m| (m.name.as_str(), m.read.0)).collect();
    assert_eq!(marks, [("user1", 3), ("user2", 1)]);
    assert_eq!((info.last_seq, info.last_at_ms, info.room), (Seq(3), 1002, None));
}

#[test]
fn a_deleted_text_leaves_the_cache_and_its_file() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let recent = open(&path, 1);
    recent.record(&info(1));
    let id = run(1, 1, 1).id(0);
    let note = |seq, sender, body| {
        let sender = UserId { cluster: WEST, number: sender };
        recent.record(&ClientEvent::Messages(Run { sender, bodies: vec![body], ..run(1, seq, 1) }));
    };
    note(1, 2, Body::text("secret"));
    note(2, 2, Body::text("hello"));
    note(3, 2, Body::edit("a better secret", id));
    // Nobody deletes the messages of others.
    note(4, 1, Body::deletion(id));
    recent.flush();
    assert_eq!(texts(&recent, 1)[..3], ["secret", "hello", "a better secret"]);
    note(5, 2, Body::deletion(id));
    assert_eq!(texts(&recent, 1)[..3], ["deleted", "hello", "deleted"]);
    recent.flush();
    let file = std::fs::read(&path).unwrap();
    assert!(!file.windows(6).any(|part| part == b"secret"));
    assert_eq!(texts(&open(&path, 1), 1).len(), 5);
}

#[test]
fn the_file_keeps_no_text_whose_deletion_the_cache_could_miss() {
    type Steps<'a> = &'a dyn Fn(&RecentCache);
    let secret = |id, seq| Run { bodies: vec![Body::text("secret")], ..run(id, seq, 1) };
    let deletion = |seq| Run { bodies: vec![Body::deletion(secret(1, 1).id(0))], ..run(1, seq, 1) };
    let cases: [(&str, Steps<'_>); 6] = [
        ("a page beyond messages whose replicas are down", &|recent| {
            recent.record(&ClientEvent::Messages(secret(1, 1)));
            recent.flush();
            recent.record_history(&[run(1, 500, 1)]);
        }),
        ("messages that are lost on all replicas", &|recent| {
            recent.record(&ClientEvent::Messages(secret(1, 1)));
            recent.flush();
            let sender = UserId { cluster: WEST, number: LOST_SENDER };
            recent.record(&ClientEvent::Messages(Run {
                sender,
                group: SYSTEM_GROUP,
                ..run(1, 2, 1)
            }));
        }),
        ("a room that was not joined", &|recent| recent.record_history(&[secret(2, 1)])),
        ("a room that was left", &|recent| {
            recent.record(&ClientEvent::Messages(secret(1, 1)));
            recent.flush();
            recent.record(&ClientEvent::Conversation(room(1, RoomRole::Banned)));
        }),
        ("a message that newer ones have displaced", &|recent| {
            recent.record(&ClientEvent::Messages(secret(1, 1)));
            recent.record(&ClientEvent::Messages(run(1, 2, 150)));
            recent.flush();
            recent.record(&ClientEvent::Messages(deletion(152)));
        }),
        ("an old page", &|recent| {
            recent.record(&ClientEvent::Messages(run(1, 500, 1)));
            recent.record_history(&[secret(1, 1)]);
            recent.flush();
            recent.record(&ClientEvent::Messages(deletion(501)));
        }),
    ];
    for (case, act) in cases {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("recent");
        let recent = open(&path, 1);
        recent.record(&ClientEvent::Conversation(room(1, RoomRole::Member)));
        recent.flush();
        act(&recent);
        recent.flush();
        let file = std::fs::read(&path).unwrap();
        assert!(!file.windows(6).any(|part| part == b"secret"), "{case}");
    }
}

#[test]
fn messages_that_retention_has_removed_leave_the_file_with_their_edits() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let recent = open(&path, 1);
    recent.record(&info(1));
    let old = Run { bodies: vec![Body::text("secret"), Body::text("kept")], ..run(1, 1, 2) };
    let edit = Run { bodies: vec![Body::edit("secret 2", old.id(0))], ..run(1, 3, 1) };
    recent.record(&ClientEvent::Messages(old));
    recent.record(&ClientEvent::Messages(edit));
    recent.flush();
    let ClientEvent::Conversation(direct) = info(1) else { unreachable!() };
    recent.record(&ClientEvent::Conversation(ConversationInfo { removed_upto: Seq(1), ..direct }));
    recent.flush();
    assert!(!String::from_utf8_lossy(&std::fs::read(&path).unwrap()).contains("secret"));
    assert_eq!(texts(&open(&path, 1), 1), ["kept", "deleted"]);
}
