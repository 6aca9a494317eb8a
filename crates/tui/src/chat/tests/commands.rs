//! A command uses its arguments or refuses them.

use super::*;
use crate::chat::effects::requests::{RoleChange, RoomOrder};
use crate::chat::model::commands::{self, COMMANDS};
use crate::chat::text::shared_cases::check;
use crate::editor::is_command;
use rustchat_chat::command::RoomAction;
use serde_json::json;

const OPS: u64 = 7;
const DB: u64 = 8;

/// In #ops, which alice owns alone. She is also a member of #db.
fn owner() -> Bench {
    let mut b = Bench::new(80, 24, 0);
    let mut ops = room(OPS, "ops", &[ALICE, BOB, 3], 0, 0);
    ops.room.as_mut().unwrap().role = RoomRole::Owner;
    let mut db = room(DB, "db", &[BOB, ALICE], 0, 0);
    db.room.as_mut().unwrap().topic = "replica 2".to_owned();
    b.tell(ClientEvent::Conversation(ops));
    b.tell(ClientEvent::Conversation(db));
    b.keys("/switch_ops enter");
    b.effects.clear();
    b
}

fn changes(b: &mut Bench) -> Vec<(u64, RoomOrder)> {
    b.take_requested::<requests::ChangeRoom>().into_iter().map(|it| (it.room.0, it.order)).collect()
}

#[test]
fn commands_are_read_as_on_the_page() {
    check("commands", "parse", |text: String| match commands::parse(&text) {
        None if is_command(&text) => json!("unknown"),
        None => json!("text"),
        Some((command, rest)) => match command.arguments(rest) {
            Ok(arguments) => json!([vec![command.name], arguments].concat()),
            Err(_) => json!("refused"),
        },
    });
    check("commands", "usage", |name: String| json!(commands::find(&name).unwrap().usage()));
}

#[test]
fn no_command_drops_a_word() {
    let words = ["", "bob", "#db", "2", "all", "on", "owner"];
    for command in COMMANDS {
        for (first, second) in words.iter().flat_map(|first| words.map(|second| (first, second))) {
            let text = format!("{first} {second}");
            let Ok(arguments) = command.arguments(text.trim()) else { continue };
            assert!(command.call(&arguments).is_ok());
            let used = arguments.join(" ");
            assert!(
                used.split_whitespace().eq(text.split_whitespace()),
                "/{} {text}",
                command.name
            );
        }
    }
}

#[test]
fn a_refused_command_stays_in_the_input_and_does_nothing() {
    for text in [
        "/close erin",
        "/close o",
        "/leave bob",
        "/topic #1 priority",
        "/kick bob carol",
        "/kick alice",
        "/export #db",
        "/read all #db",
        "/presence me",
        "/save 2",
        "/quit #ops",
    ] {
        let mut b = owner();
        b.keys(&format!("{} enter enter", text.replace(' ', "_")));
        assert_eq!(b.text(), text);
        assert_eq!(b.effects, [], "{text}");
        assert_ne!(b.flash(), "");
    }
}

#[test]
fn a_command_acts_on_the_conversation_that_it_names() {
    let mut b = owner();
    b.keys("/close_bob enter /star_db enter /mute_#db enter /topic_#db enter");
    assert_eq!(changes(&mut b), []);
    let listed = b
        .model
        .chats
        .listed()
        .iter()
        .map(|it| (&*it.title, it.listing.favourite.get(), it.is_muted()));
    assert_eq!(listed.collect::<Vec<_>>(), [("#db", true, true), ("#ops", false, false)]);
    assert!(b.screen().contains("topic of #db: replica 2"));

    b.keys("/kick_#db_bob_spamming enter /part_#db_back_soon enter");
    let change = RoleChange::Remove("spamming".into());
    let kick =
        RoomOrder::Role { name: "bob".into(), change, done: "Done in #db: /kick bob".into() };
    let action = RoomAction::Remove { user: UserId::default(), reason: "back soon".into() };
    let leave = RoomOrder::Action { action, done: "You have left #db".into() };
    assert_eq!(changes(&mut b), [(DB, kick), (DB, leave)]);
    assert_eq!(b.model.chats.current().unwrap().title, "#ops");
}

#[test]
fn a_guarded_command_needs_a_second_enter() {
    for (keys, question, room) in [
        ("/leave", "last owner of #ops", OPS),
        ("/close", "last owner of #ops", OPS),
        ("/switch_bob enter /part_ops", "last owner of #ops", OPS),
        ("/role_@Alice_member", "last owner of #ops", OPS),
        ("/topic_#db_is_slow", "changes #db", DB),
    ] {
        let mut b = owner();
        b.keys(&format!("{keys} enter"));
        assert!(b.flash().contains(question), "{keys}: {}", b.flash());
        assert_eq!(changes(&mut b), []);
        b.keys("enter");
        assert_eq!(changes(&mut b)[0].0, room);
    }
    let mut b = owner();
    b.model.chats.current_mut().unwrap().roster.members[1].role = RoomRole::Owner;
    b.keys("/leave enter");
    assert_eq!(changes(&mut b).len(), 1);
}

#[test]
fn a_whole_name_wins_over_a_longer_one_that_was_used_last() {
    for keys in ["ctrl+g carol enter", "/switch_carol enter", "/people_carol enter enter"] {
        let mut b = owner();
        b.keys(&format!("/msg_carolina enter /switch_ops enter {keys}"));
        assert_eq!(b.model.chats.current().unwrap().title, "carol", "{keys}");
    }
}

#[test]
fn help_and_completion_follow_the_table() {
    let mut b = owner();
    b.keys("/help_part enter");
    let screen = b.screen();
    assert!(screen.contains("/leave [#ROOM] [REASON]") && !screen.contains("/join"), "{screen}");
    b.keys("esc /role_#d tab b tab mo tab");
    assert_eq!(b.text(), "/role #db bob moderator ");
    b.keys("ctrl+u /switch_db enter /topic_ tab");
    assert_eq!(b.text(), "/topic replica 2");
}

#[test]
fn a_pasted_private_message_reaches_the_room_only_after_a_question() {
    let mut b = owner();
    b.msg(Msg::Paste("/msg bob the key".to_owned()));
    b.keys("enter");
    assert_eq!(b.sent(), [""; 0]);
    b.keys("enter");
    assert_eq!(b.sent(), ["/msg bob the key"]);
}
