//! Logs in messages, in the viewer and in an export without a server.

use super::files::{id, with};
use super::*;
use crate::chat::effect::FileEffect;
use crate::chat::model::pager::Pager;
use crate::chat::model::viewer::Viewed;
use crate::chat::msg::FileMsg;

const COLOURED: &str = "\x1b[01;31m\x1b[KERROR\x1b[m\x1b[K \x1b[3mhost\x1b[0m=db1";

fn viewing(content: Viewed) -> Bench {
    let mut b = with(&["[file: a.log, 1 KiB]"]);
    b.keys("f12");
    b.msg(Msg::File(FileMsg::Content { message: id(1), content }));
    b.effects.clear();
    b
}

#[test]
fn messages_edits_quotes_and_pastes_lose_their_colour_codes() {
    let mut b = with(&[COLOURED, "old"]);
    b.post(1, BOB, 3, vec![Body::edit(COLOURED, id(2)), Body::reply("\x1b[2J", id(1))]);
    b.msg(Msg::Paste(COLOURED.to_owned()));
    let screen = b.screen();
    assert_eq!(screen.matches("ERROR host=db1").count(), 4, "{screen}");
    assert!(screen.contains("␛[2J"), "{screen}");
}

#[test]
fn each_file_names_its_own_way_into_the_viewer() {
    let screen = with(&["[file: a, 1 B]", "[file: b, 1 B]", "later"]).screen();
    assert!(screen.contains("a  1 B · /view 2 shows it"), "{screen}");
    assert!(screen.contains("b  1 B · alt+o shows it"), "{screen}");
}

#[test]
fn a_paste_goes_whole_into_the_search() {
    let mut b = viewing(Viewed::Text(Pager::new(COLOURED, false)));
    b.msg(Msg::Paste("so quiet\nor not\n".to_owned()));
    assert!(b.screen().contains("Search: so quiet or not_"), "{}", b.screen());
    assert_eq!(b.text(), "");
}

#[test]
fn the_viewer_has_the_status_line() {
    let mut b = viewing(Viewed::Text(Pager::new(COLOURED, false)));
    b.say(1, BOB, 2, &["are you there?"]);
    let status = rows(&b.draw()).pop().unwrap();
    assert!(status.contains("connected") && status.contains("unread"), "{status}");
}

#[test]
fn any_file_can_be_shown_as_text() {
    let mut b = viewing(Viewed::Binary);
    b.keys("enter");
    b.effects.retain(|effect| matches!(effect, Effect::File(_)));
    assert_eq!(b.effects, [Effect::File(FileEffect::ViewAsText(id(1)))]);
}

#[test]
fn without_a_server_the_loaded_messages_are_exported_but_no_deleted_text() {
    let mut b = with(&["db1 is down", "secret"]);
    let not_loaded = id(99);
    let changes = [id(2), not_loaded].map(|id| [Body::edit("secret 2", id), Body::deletion(id)]);
    b.post(1, BOB, 3, changes.concat());
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.keys("/export_a.md enter");
    let text = b.requested::<requests::ExportLoaded>().remove(0).text;
    assert!(text.contains("No server answered") && text.contains("**bob**: db1 is down"), "{text}");
    assert!(text.contains("(deleted)") && !text.contains("secret"), "{text}");
}
