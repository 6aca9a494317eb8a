//! A typed name means the user who has it now.

use super::{ALICE, BOB, Bench, conversation, member, user};
use crate::chat::effect::Effect;
use crate::chat::effects::requests;
use rustchat_chat::ids::Seq;
use rustchat_chat::rows::{Kind, RoomRole};
use rustchat_client_core::{ClientEvent, FoundUser, Recipient};
use rustchat_wire::message::{ConversationInfo, Member};

const CAROL: u64 = 3;

/// Reports the conversation with a user who has this name now.
fn rename(bench: &mut Bench, n: u64, number: u64, name: &str) {
    let other = Member { name: name.to_owned(), ..member(number, RoomRole::None) };
    bench.tell(ClientEvent::Conversation(ConversationInfo {
        id: conversation(n),
        kind: Kind::Direct,
        members: vec![member(ALICE, RoomRole::None), other],
        last_seq: Seq::ZERO,
        title: String::new(),
        last_at_ms: 0,
        removed_upto: Seq::ZERO,
        room: None,
    }));
}

fn pending(bench: &mut Bench) -> [usize; 2] {
    [1, 2].map(|n| bench.model.chats.by_id(conversation(n)).unwrap().own.pending.len())
}

#[test]
fn a_waiting_message_moves_to_the_present_owner_of_its_name() {
    let mut b = Bench::new(80, 24, 0);
    b.talk(2, &[ALICE, CAROL], 0, 0);
    b.keys("/msg_bob_hi enter");
    let by_name = |effect: &Effect| matches!(effect, Effect::Write { to: Recipient::Named(name), .. } if name == "bob");
    assert!(b.effects.iter().any(by_name), "{:?}", b.effects);
    b.write("bob".into(), 1, "hi");
    assert_eq!(pending(&mut b), [1, 0]);
    rename(&mut b, 1, BOB, "former");
    rename(&mut b, 2, CAROL, "bob");
    b.write("bob".into(), 1, "hi");
    assert_eq!(pending(&mut b), [0, 1]);
    b.keys("/msg_bob enter");
    assert_eq!(b.model.chats.current().unwrap().peer, Some(user(CAROL)));
}

#[test]
fn a_message_is_not_shown_in_a_conversation_that_it_did_not_reach() {
    let mut b = Bench::new(80, 24, 0);
    b.write("bob".into(), 1, "hi");
    b.commit(2, 1, 1);
    let chat = b.model.chats.by_id_mut(conversation(1)).unwrap();
    assert!(chat.messages.first_seq().is_none() && chat.own.pending.is_empty());
}

#[test]
fn a_user_without_a_conversation_is_looked_up_each_time() {
    let mut b = Bench::new(80, 24, 0);
    for number in [CAROL, 4] {
        b.keys("/msg_oncall enter");
        let found = FoundUser { user: user(number), name: "oncall".to_owned(), conversation: None };
        b.answer::<requests::Lookup>(Ok(found));
        assert_eq!(b.model.chats.current().unwrap().peer, Some(user(number)));
    }
}
