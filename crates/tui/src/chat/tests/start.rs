//! Which conversation is open at the start, and what a chat that stays open learns later.

use super::*;
use crate::chat::model::memory::Memory;
use rustchat_chat::ids::SeqRange;
use rustchat_chat::space::placeholders;

/// A new process, to which the conversations of the last time are reported before the login.
fn start(memory: Memory) -> Bench {
    let mut b = Bench::cold(80, 24);
    b.model.restore(memory);
    b.model.navigation.is_starting = true;
    b.talk(1, &[ALICE, BOB], 0, 0);
    b.tell(ClientEvent::Conversation(room(2, "a", &[ALICE, BOB], 1, 0)));
    b
}

fn title(b: &Bench) -> Option<&str> {
    b.model.chats.current().map(|chat| chat.title.as_str())
}

#[test]
fn the_first_start_opens_the_only_room_unless_the_user_types() {
    let mut b = start(Memory::default());
    b.ready(1);
    assert_eq!(title(&b), Some("#a"));
    let mut b = start(Memory::default());
    b.tell(ClientEvent::Conversation(room(3, "b", &[ALICE, BOB], 1, 0)));
    b.ready(1);
    assert_eq!(title(&b), None);
    let mut b = start(Memory::default());
    b.keys("/ms");
    b.ready(1);
    assert_eq!((title(&b), b.text()), (None, "/ms"));
}

#[test]
fn the_last_conversation_opens_at_once_and_then_at_its_first_unread_message() {
    let mut earlier = start(Memory::default());
    earlier.ready(1);
    earlier.keys("/switch_bob enter");
    let mut b = start(earlier.model.memory());
    assert_eq!(title(&b), Some("bob"), "before any server has answered");
    b.after(5_000);
    b.say(1, BOB, 1, &["while you were away"; 60]);
    b.ready(1);
    b.after(5_000);
    assert!(b.screen().contains("── 60 new ──"), "{}", b.screen());
    assert_eq!(b.model.chats.current().unwrap().unread(), 60);
}

#[test]
fn an_open_chat_drops_what_retention_has_removed() {
    const CUT: u64 = 250;
    let mut b = Bench::new(80, 24, 0);
    b.keys("alt+1");
    b.say(1, BOB, 1, &["old"; 250]);
    b.say(1, BOB, CUT + 1, &["recent"]);
    b.effects.clear();
    b.after(5 * 60_000);
    let mut requests = 0;
    while let Some(requests::History { from, to, .. }) = b.take_requested().pop() {
        requests += 1;
        let seqs = SeqRange::new(from, to.min(Seq(CUT)));
        let answer = match from.0 {
            ..=CUT => placeholders(user(ALICE).cluster, conversation(1), seqs, START_MS),
            _ => run(1, BOB, from.0, &["recent"]),
        };
        b.answer::<requests::History>(Ok(vec![answer]));
    }
    let screen = b.screen();
    assert!(screen.contains("no longer kept") && screen.contains("recent"), "{screen}");
    assert_eq!((screen.contains("old"), requests), (false, 5));
}

#[test]
fn a_queued_message_keeps_its_recipient_although_a_restore_has_lost_the_conversation() {
    let with_unsent = |b: &Bench| -> Vec<String> {
        let chats = b.model.chats.iter().filter(|chat| !chat.own.pending.is_empty());
        chats.map(|chat| chat.title.clone()).collect()
    };
    let mut b = Bench::new(80, 24, 0);
    b.queue(1, 1, "are you there?");
    b.tell(ClientEvent::Restored { backup: true, began_ms: 7, positions: Default::default() });
    b.refuse(1, Refusal::NoSuchConversation);
    assert_eq!(with_unsent(&b), ["bob"]);

    let mut next = Bench::cold(80, 24);
    next.model.restore(b.model.memory());
    next.waiting = b.waiting.clone();
    next.report_waiting();
    next.report_waiting();
    assert_eq!(with_unsent(&next), ["bob"]);
    assert_eq!(next.model.chats.iter().count(), 1);
    let to_bob = Recipient::Known(Target::User(user(BOB)));
    assert_eq!(next.model.chats.iter().next().unwrap().recipient(), Some(to_bob));
}

#[test]
fn a_removal_that_the_server_reports_drops_messages_and_their_edits_at_once() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("alt+1");
    b.say(1, BOB, 1, &["secret", "recent"]);
    b.post(1, BOB, 3, vec![Body::edit("secret 2", run(1, BOB, 1, &["secret"]).id(0))]);
    assert!(b.screen().contains("secret 2"));
    let direct =
        ConversationInfo { kind: Kind::Direct, room: None, ..room(1, "", &[ALICE, BOB], 3, 0) };
    b.tell(ClientEvent::Conversation(ConversationInfo { removed_upto: Seq(1), ..direct }));
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.keys("/export_a.md enter");
    let exported = b.requested::<requests::ExportLoaded>().remove(0).text;
    for text in [b.screen(), exported] {
        assert!(text.contains("recent") && !text.contains("secret"), "{text}");
    }
}
