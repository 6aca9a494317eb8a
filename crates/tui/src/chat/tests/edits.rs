//! How edits, deletions and reactions change a message. Cases: `tests/shared/edits.json`.

use super::files::id;
use super::*;
use crate::chat::text::shared_cases::check;
use rustchat_chat::messages::BodyKind;
use serde_json::{Value, json};

/// Returns the first message as it is shown. An entry is `SENDER KIND TARGET_SEQ TEXT`.
fn changed(entries: &[String], is_in_room: bool) -> Value {
    let mut b = Bench::new(80, 24, 0);
    b.tell(ClientEvent::Conversation(room(2, "ops", &[ALICE, BOB], 0, 0)));
    b.keys(if is_in_room { "/switch_#ops enter" } else { "/switch_bob enter" });
    let n = if is_in_room { 2 } else { 1 };
    for (seq, entry) in (1..).zip(entries) {
        let words: Vec<_> = entry.splitn(4, ' ').collect();
        let from = if words[0] == "alice" { ALICE } else { BOB };
        let kind = match words[1] {
            "text" => BodyKind::Text,
            "edit" => BodyKind::Edit,
            "deletion" => BodyKind::Deletion,
            "reaction" => BodyKind::Reaction,
            "deleted" => BodyKind::Deleted,
            other => panic!("{other}"),
        };
        let about = (words[2] != "0").then(|| id(words[2].parse().unwrap()));
        let text = words.get(3).copied().unwrap_or("deleted").to_owned();
        b.post(n, from, seq, vec![Body::new(kind, text, about)]);
    }
    let chat = b.model.chats.by_id(conversation(n)).unwrap();
    let first = chat.messages.by_id(id(1)).unwrap();
    let mut reactions: Vec<_> = chat
        .reactions(first)
        .iter()
        .map(|same| format!("{} {}", same.text, same.by.len()))
        .collect();
    reactions.sort();
    let text = chat.present_text(first).map(|text| String::from(&**text));
    let edited = chat.is_edited(first).then(|| "edited".to_owned());
    let shown: Vec<_> = text.into_iter().chain(edited).chain(reactions).collect();
    if chat.is_deleted(first) && shown.is_empty() { Value::Null } else { json!(shown) }
}

#[test]
fn a_message_changes_as_on_the_page() {
    check("edits", "direct", |entries: Vec<String>| changed(&entries, false));
    check("edits", "room", |entries: Vec<String>| changed(&entries, true));
}
