//! The payloads of pushes to IRC apps. Each is one `PRIVMSG` without its line end, because Goguma
//! shows no pushed `NOTICE`.

use super::identity::Identity;
use super::line::Line;
use super::names;
use super::text::{relayed_lines, styled};
use bytes::BytesMut;
use rustchat_chat::ids::{Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::state::State;
use rustchat_chat::text::time::rfc3339;

const ELLIPSIS: &str = "…";

/// The message with this seq of a run. `body` is what its recipient may see of it.
pub fn message(state: &State, to: UserId, run: &Run, seq: Seq, body: &Body) -> Vec<u8> {
    let room = state.room(run.conversation);
    let target = room.map_or_else(|| Identity::of(state, to).nick, names::channel);
    let sender = match state.user(run.sender) {
        Some(_) => Identity::of(state, run.sender),
        None => Identity::unknown(&run.sender_name),
    };
    let id = run.id(seq.since(run.first_seq));
    let head = Line::new(&sender.source(), "PRIVMSG").param(&target).tag("msgid", &id.to_string());
    payload(head, &String::from_utf8_lossy(body.data()), run.at_ms)
}

/// A text from the cluster itself.
pub fn notice(state: &State, to: UserId, text: &str, at_ms: u64) -> Vec<u8> {
    let head = Line::new(&names::host(&state.meta().name), "PRIVMSG");
    payload(head.param(&Identity::of(state, to).nick), text, at_ms)
}

fn payload(head: Line, text: &str, at_ms: u64) -> Vec<u8> {
    let (style, text) = styled(text);
    let (before, after) = style.delimiters();
    // The first line alone would not do: that of an alert has only mentions.
    let lines: Vec<_> = relayed_lines(text).filter(|line| !line.is_empty()).collect();
    let mut text = lines.join(" ");
    let max_bytes = head.capacity().saturating_sub(before.len() + after.len());
    if text.len() > max_bytes {
        text.truncate(text.floor_char_boundary(max_bytes.saturating_sub(ELLIPSIS.len())));
        text.push_str(ELLIPSIS);
    }
    let mut bytes = BytesMut::new();
    head.tag("time", &rfc3339(at_ms)).with_printable([before, &text, after]).write(&mut bytes);
    bytes.trim_ascii_end().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::Message;
    use proptest::prelude::*;

    fn pushed(text: &str) -> Vec<u8> {
        payload(Line::new("alice", "PRIVMSG").param("#ops"), text, 0)
    }

    #[test]
    fn lines_are_joined_and_a_long_action_keeps_its_end() {
        let text = |text: &str| Message::parse(&pushed(text)).param(1).to_owned();
        assert_eq!(text("[!urgent] @bob\r\n\ndb1 is down"), "[!urgent] @bob db1 is down");
        let action = text(&format!("/me {}", "é".repeat(8000)));
        assert!(action.starts_with("\x01ACTION é") && action.ends_with("é…\x01"), "{action}");
    }

    proptest! {
        #[test]
        fn any_text_becomes_one_valid_line(text in "[a: \r\n\\x00\\x01\\x1b😃]{0,600}") {
            let line = pushed(&text);
            let message = Message::parse(&line);
            prop_assert!(!line.iter().any(u8::is_ascii_control));
            prop_assert_eq!((message.flaw, message.params.len()), (None, 2));
        }
    }
}
