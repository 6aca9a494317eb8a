//! Links to messages are copied, and followed within the chat.

use super::*;
use crate::chat::effect::DisplayChange;
use crate::chat::effects::requests::LinkTarget;
use crate::chat::model::At;
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use rustchat_chat::text::message_link::MessageLink;

const PAGE: &str = "https://chat.example";

fn link(seq: u64) -> MessageLink {
    MessageLink { message: run(2, BOB, seq, &[]).id(0), conversation: Some(conversation(2)) }
}

/// Alice opens bob's link to a message of #ops, of which only the 900th is loaded.
fn following(seq: u64) -> Bench {
    let mut b = Bench::new(80, 24, 0);
    b.tell(ClientEvent::Conversation(room(2, "ops", &[BOB, ALICE], 899, 899)));
    b.post(2, BOB, 900, vec![Body::text("the runbook")]);
    b.say(1, BOB, 1, &[&format!("see {}.", link(seq).url(Some(PAGE)))]);
    b.keys("/switch_bob enter ctrl+o alt+o");
    assert!(b.requested::<requests::OpenLink>().is_empty());
    b
}

fn answer(b: &mut Bench, target: LinkTarget) {
    b.answer::<requests::FollowLink>(Ok(target));
}

fn found(is_deleted: bool) -> LinkTarget {
    LinkTarget::Message { conversation: conversation(2), seq: Seq(7), is_deleted }
}

#[test]
fn a_loaded_message_is_selected_at_once_and_gives_the_same_link() {
    for keys in ["alt+l", "/link enter"] {
        let mut b = following(900);
        assert_eq!(
            b.model.chats.current().unwrap().selected().unwrap().at,
            At::Committed(Seq(900))
        );
        b.keys(&format!("esc ctrl+o {keys}"));
        b.assert_requested(&requests::WebUrl);
        for page in [Some(PAGE), None] {
            b.answer::<requests::WebUrl>(page.map(str::to_owned));
            assert!(b.effects.contains(&Effect::Display(DisplayChange::Copy(link(900).url(page)))));
            assert_eq!(b.flash().contains("only within rustchat"), page.is_none());
        }
    }
}

#[test]
fn the_answer_opens_the_room_unless_the_user_has_begun_to_type() {
    let kind = MouseEventKind::Up(MouseButton::Left);
    for (keys, title) in [("", "#ops"), ("secret", "bob")] {
        let mut b = following(7);
        b.assert_requested(&requests::FollowLink { link: link(7), others: vec![conversation(1)] });
        b.msg(Msg::Mouse(MouseEvent { kind, column: 40, row: 9, modifiers: KeyModifiers::NONE }));
        b.keys(keys);
        answer(&mut b, found(false));
        assert_eq!(b.model.chats.current().unwrap().title, title);
    }
}

#[test]
fn a_link_that_leads_to_no_text_says_why() {
    for (target, words) in [
        (found(true), "was deleted"),
        (LinkTarget::Room("db".into()), "/join #db"),
        (LinkTarget::Missing, "from before you joined, or is private"),
    ] {
        let mut b = following(7);
        answer(&mut b, target);
        assert!(b.screen().contains(words), "{}", b.screen());
    }
    let mut b = following(7);
    b.keys("/go_https://chat.example/#message=0101 enter");
    assert!(b.flash().contains("a part of it is missing") && b.text().starts_with("/go"));
}
