//! Prints messages, one per line: for people, or as JSON.

use super::session::ScriptClient;
use rustchat_chat::ids::MessageId;
use rustchat_chat::messages::Run;
use rustchat_chat::text::time::rfc3339;
use rustchat_chat::text::{colours, printable, printable_json};
use rustchat_client_core::export::message_object::{FileObject, MessageObject, note_of, text_of};
use rustchat_client_core::paging::is_outcome;
use std::collections::BTreeMap;
use std::io::{self, Write};

/// Like [`print`], after asking the server for the files that `json` describes.
pub(super) async fn describe_and_print(
    out: &mut impl Write,
    session: &mut ScriptClient,
    run: &Run,
    json: bool,
) -> io::Result<()> {
    let files = if json { session.files_of(run).await } else { BTreeMap::new() };
    print(out, session, run, &files, json)
}

/// Prints the messages of a run, and with `json` also changes of the room.
pub(super) fn print(
    out: &mut impl Write,
    session: &ScriptClient,
    run: &Run,
    files: &BTreeMap<MessageId, FileObject>,
    json: bool,
) -> io::Result<()> {
    let from = session.sender(run);
    let room = session.room(run.conversation);
    let to = session.addressee(run.conversation, run.sender);
    let at = rfc3339(run.at_ms);
    let conversation = run.conversation.to_string();
    for (offset, body) in (0..).zip(&run.bodies) {
        // A script that waits for a reply would take this for one.
        if is_outcome(run, body) {
            continue;
        }
        let note = note_of(body);
        // An edit or a reaction that was undone, or that the user may not see, is left out.
        let is_void = body.is_deleted() && body.is_change();
        if (note.is_some() || is_void) && !json {
            continue;
        }
        let words = if json { None } else { body.in_words() };
        let message = MessageObject {
            at: at.clone(),
            conversation: conversation.clone(),
            file: files.get(&run.id(offset)),
            from: &from,
            id: run.id(offset).to_string(),
            note,
            room: room.as_deref(),
            seq: run.first_seq + offset,
            text: words.as_deref().or(text_of(body)),
            to: &to,
            ..MessageObject::default()
        }
        .referring(body);
        if json {
            print_json(out, &message)?;
        } else {
            print_line(out, run.at_ms, &message)?;
        }
    }
    Ok(())
}

/// Prints a message as one line of JSON.
pub(super) fn print_json(out: &mut impl Write, message: &MessageObject<'_>) -> io::Result<()> {
    writeln!(out, "{}", printable_json(&serde_json::to_string(message)?))
}

/// Prints a message for people, on one line, with the date unless that is today.
pub(super) fn print_line(
    out: &mut impl Write,
    at_ms: u64,
    message: &MessageObject<'_>,
) -> io::Result<()> {
    let ms = i64::try_from(at_ms).unwrap_or(i64::MAX);
    let time = jiff::Timestamp::from_millisecond(ms).unwrap_or_default();
    let time = time.to_zoned(jiff::tz::TimeZone::system());
    let today = time.date() == jiff::Zoned::now().date();
    let time = time.strftime(if today { "%H:%M:%S" } else { "%Y-%m-%d %H:%M:%S" });
    let from = printable(message.from);
    let to = printable(message.to);
    let text = colours::strip(message.text.unwrap_or("(not a text)"));
    let text = printable(&text);
    writeln!(out, "{time} {from} → {to}: {text}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::Seq;
    use rustchat_chat::rooms::note::Note;

    fn message(text: Option<&str>) -> MessageObject<'_> {
        let id = "1-2-0-3".to_owned();
        let conversation = "a".to_owned();
        let at = rfc3339(1_700_000_000_123);
        let from = "alice";
        let to = "bob";
        let seq = Seq(4);
        MessageObject { at, conversation, from, id, seq, text, to, ..MessageObject::default() }
    }

    #[test]
    fn only_lines_of_rooms_have_the_keys_of_rooms() {
        let note = Note::Topic("the \"disk\"".to_owned()).body();
        let note = note_of(&note);
        let room = Some("#ops");
        let mut out = Vec::new();
        print_json(&mut out, &MessageObject { note, room, to: "#ops", ..message(None) }).unwrap();
        print_json(&mut out, &message(Some("hello"))).unwrap();
        let out = String::from_utf8(out).unwrap();
        let (first, second) = out.split_once('\n').unwrap();
        let part = r##""note":"topic the \"disk\"","room":"#ops","seq":4,"text":null,"to":"#ops""##;
        assert!(first.contains(part), "{first}");
        assert!(!second.contains("room") && !second.contains("note"), "{second}");
    }

    #[test]
    fn one_line_with_sorted_keys() {
        let mut out = Vec::new();
        print_json(&mut out, &message(Some("a\n\u{1b}[31m"))).unwrap();
        assert_eq!(
            String::from_utf8(out).unwrap(),
            "{\"at\":\"2023-11-14T22:13:20.123Z\",\"conversation\":\"a\",\"from\":\"alice\",\
             \"id\":\"1-2-0-3\",\"seq\":4,\"text\":\"a\\n\\u001b[31m\",\"to\":\"bob\"}\n"
        );
    }

    #[test]
    fn json_cannot_act_on_a_terminal_either() {
        let text = "\u{9b}2J\u{202e}ü\u{e0041}";
        let mut out = Vec::new();
        print_json(&mut out, &message(Some(text))).unwrap();
        let out = String::from_utf8(out).unwrap();
        assert!(out.contains("\"\\u009b2J\\u202eü\\udb40\\udc41\""), "{out}");
        let back: serde_json::Value = serde_json::from_str(&out).unwrap();
        assert_eq!(back["text"], text);
    }

    #[test]
    fn text_output_cannot_control_the_terminal() {
        let mut out = Vec::new();
        print_line(&mut out, 0, &message(Some("a\n\u{1b}[31m\u{1b}c\u{9b}2J"))).unwrap();
        let out = String::from_utf8(out).unwrap();
        assert!(out.ends_with("alice → bob: a␊␛c\u{fffd}2J\n"), "{out:?}");
        assert!(out.starts_with("1970-01-01 ") || out.starts_with("1969-12-31 "), "{out:?}");
        let mut out = Vec::new();
        print_line(&mut out, rustchat_os::clock::now_ms(), &message(Some("now"))).unwrap();
        assert_eq!(out.iter().position(|byte| *byte == b' '), Some("12:34:56".len()));
    }
}
