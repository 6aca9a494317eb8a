//! Who is online and who is writing, and what the user shares.

use super::*;
use rustchat_client_core::{Presence, PresenceSettings};

const OPS: u64 = 2;

/// Conversations with bob and carol, and #ops, which is open. Bob is online.
fn together(columns: u16, rows: u16) -> Bench {
    let mut b = Bench::new(columns, rows, 0);
    b.talk(3, &[ALICE, 3], 0, 0);
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[BOB, ALICE, 3], 0, 0)));
    b.keys("/switch_#ops enter");
    tell(&mut b, &[BOB], &[]);
    b
}

/// Reports who is online, and who is writing in #ops.
fn tell(b: &mut Bench, online: &[u64], writing: &[u64]) {
    let online = online.iter();
    let writing = writing.iter();
    let presence = Presence {
        is_known: true,
        online: online.map(|who| user(*who)).collect(),
        rooms: [(conversation(OPS), 31)].into(),
        writing: writing.map(|who| (conversation(OPS), user(*who))).collect(),
    };
    b.tell(ClientEvent::Presence(presence));
}

fn has(b: &Bench, text: &str) -> bool {
    b.screen().contains(text)
}

#[test]
fn marks_show_who_is_online() {
    let mut b = together(120, 24);
    b.keys("f8");
    let screen = b.screen();
    let column = |row: &str| row.chars().skip(102).collect::<String>();
    let column: Vec<String> = screen.lines().take(5).map(column).collect();
    assert_eq!(column, ["OWNERS", "bob ●", "MEMBERS", "alice", "carol ○"], "{screen}");
    for text in ["bob ●  ", "carol ○  ", "2 of 3 online │"] {
        assert!(screen.contains(text), "{text}: {screen}");
    }
    // Without a connection, presence is unknown.
    b.tell(ClientEvent::Presence(Presence::default()));
    let screen = b.screen();
    assert!(!screen.contains(['●', '○']) && screen.contains("3 members │"), "{screen}");
}

#[test]
fn a_long_name_leaves_room_for_the_mark() {
    let mut b = Bench::new(80, 24, 0);
    let named = |name: &str| Member { name: name.into(), ..member(3, RoomRole::None) };
    b.tell(ClientEvent::Conversation(ConversationInfo {
        id: conversation(3),
        kind: Kind::Direct,
        members: vec![member(ALICE, RoomRole::None), named("maximiliane-von-und-zu")],
        last_seq: Seq::ZERO,
        title: String::new(),
        last_at_ms: 0,
        removed_upto: Seq::ZERO,
        room: None,
    }));
    tell(&mut b, &[3], &[]);
    assert!(has(&b, "maximiliane-vo… ● │"), "{}", b.screen());
}

#[test]
fn larger_rooms_have_a_number_and_marks_on_request() {
    let mut b = together(120, 24);
    b.keys("f8");
    let mut ops = room(OPS, "ops", &[], 0, 0);
    ops.room.as_mut().unwrap().members = 50;
    b.tell(ClientEvent::Conversation(ops));
    assert!(has(&b, "31 of 50 online"), "{}", b.screen());
    b.keys("/who enter");
    let members = (1..=50).map(|who| member(who, RoomRole::Member)).collect();
    b.answer::<requests::Members>(Ok(members));
    assert!(has(&b, "bob      ● member") && has(&b, "carol    ○ member"), "{}", b.screen());
    b.keys("esc");
    assert!(has(&b, "│ dave") && !has(&b, "│ dave ○"), "{}", b.screen());
}

#[test]
fn the_status_line_says_who_is_writing_here() {
    let mut b = together(80, 24);
    let cases: [(&[u64], &str); 4] = [
        (&[BOB], "│ bob is writing  "),
        (&[BOB, 3], "│ bob and carol are writing  "),
        (&[BOB, 3, 4], "│ 3 people are writing  "),
        (&[], " connected  "),
    ];
    for (who, says) in cases {
        tell(&mut b, &[BOB], who);
        assert!(has(&b, says), "{says}: {}", b.screen());
    }
    tell(&mut b, &[BOB], &[BOB]);
    b.keys("/switch_carol enter");
    assert!(!has(&b, "is writing"), "{}", b.screen());
}

#[test]
fn keys_that_change_a_message_are_reported() {
    let mut b = together(80, 24);
    let mut reports = |keys: &str| {
        b.effects.clear();
        b.keys(keys);
        let there = |effect: &&Effect| **effect == Effect::Writing(conversation(OPS));
        b.effects.iter().filter(there).count()
    };
    assert_eq!(reports("hey"), 3);
    assert_eq!(reports("left right pgup"), 0, "the text is the same");
    assert_eq!(reports("backspace"), 1);
    assert_eq!(reports("enter"), 0, "it is sent");
    assert_eq!(reports("/status ctrl+u"), 0, "a command");
    assert_eq!(reports("x ctrl+u"), 1);
    assert_eq!(reports("x ctrl+s disk esc ctrl+u"), 1, "a search");
    assert_eq!(reports("/presence_off_me enter hidden"), 0);
}

#[test]
fn presence_can_be_turned_off_both_ways_and_stays_off() {
    let mut b = together(80, 24);
    for (command, visible, others) in [
        ("/presence_off enter", false, false),
        ("/presence_on_others enter", false, true),
        ("/presence_on enter", true, true),
        ("/presence_off_others enter", true, false),
        ("/presence_off_me enter", false, false),
        ("/presence_on_others enter", false, true),
    ] {
        b.effects.clear();
        b.keys(command);
        let settings = Effect::SetPresence(PresenceSettings { visible, others });
        assert!(b.effects.contains(&settings), "{command}: {:?}", b.effects);
        assert!(!b.flash().is_empty(), "{command}");
    }
    b.keys("/presence enter");
    assert_eq!(b.flash(), "You see who is online and who is writing. Others do not see you");
    b.keys("/presence_maybe enter");
    assert!(b.flash().contains("/presence [on|off]"), "{}", b.flash());
    let memory = b.model.memory();
    assert_eq!((memory.hides_presence, memory.ignores_presence), (true, false));
}

#[test]
fn without_unicode_the_marks_are_ascii() {
    let mut b = together(80, 24);
    b.theme = Theme::choose(Some("plain"), |_| None).unwrap();
    let screen = b.screen();
    assert!(screen.contains("bob +") && screen.contains("carol -"), "{screen}");
}
