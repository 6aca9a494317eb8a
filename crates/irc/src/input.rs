//! Cuts a client's bytes into lines, and parses them.

use super::line::LINE_BYTES;
use bytes::{Buf, BytesMut};

/// The specification's limit for a client's tags, without the `@` and the space.
const TAG_BYTES: usize = 4094;
/// A client that sends this many bytes without a line end does not speak IRC.
const ENDLESS_BYTES: usize = 16 * 1024;

/// Received bytes. An idle connection holds no buffer.
#[derive(Debug, Default)]
pub(super) struct Input {
    buffer: BytesMut,
    /// There is no line end before this offset.
    searched: usize,
}

impl Input {
    pub(super) fn feed(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
        self.search();
    }

    fn search(&mut self) {
        let rest = &self.buffer[self.searched..];
        self.searched += memchr::memchr2(b'\r', b'\n', rest).unwrap_or(rest.len());
    }

    pub(super) fn has_line(&self) -> bool {
        self.searched < self.buffer.len()
    }

    pub(super) const fn is_endless(&self) -> bool {
        self.searched > ENDLESS_BYTES
    }

    pub(super) fn next_message(&mut self) -> Option<Message> {
        if !self.has_line() {
            return None;
        }
        let (line, rest) = self.buffer.split_at(std::mem::take(&mut self.searched));
        let message = Message::parse(line);
        let used = line.len() + rest.iter().take_while(|byte| b"\r\n".contains(byte)).count();
        self.buffer.advance(used);
        if self.buffer.is_empty() {
            self.buffer = BytesMut::new();
        }
        self.search();
        Some(message)
    }
}

/// Why a line must not be executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    TooLong,
    /// Not UTF-8, or with a NUL.
    Encoding,
}

/// A line from a client. It has no `Debug`, because it may hold a password.
pub struct Message {
    tags: String,
    /// In upper case; empty for an empty line.
    pub command: String,
    pub params: Vec<String>,
    pub flaw: Option<Flaw>,
}

impl Message {
    /// Parses a line without its end. An invalid line is parsed too, because the error reply needs
    /// its label.
    pub fn parse(line: &[u8]) -> Self {
        let text = String::from_utf8_lossy(line);
        let (tags, rest) = text.strip_prefix('@').map_or(("", &*text), word);
        let flaw = if text.as_bytes() != line || line.contains(&0) {
            Some(Flaw::Encoding)
        } else {
            (tags.len() > TAG_BYTES || rest.len() > LINE_BYTES).then_some(Flaw::TooLong)
        };
        let rest = rest.trim_start_matches(' ');
        // A client cannot choose its source.
        let (command, mut rest) = word(if rest.starts_with(':') { word(rest).1 } else { rest });
        let mut params = Vec::new();
        while !rest.is_empty() {
            let (param, later) = rest.strip_prefix(':').map_or_else(|| word(rest), |all| (all, ""));
            params.push(param.to_owned());
            rest = later;
        }
        Self { tags: tags.to_owned(), command: command.to_ascii_uppercase(), params, flaw }
    }

    /// Empty if the parameter is missing.
    pub fn param(&self, at: usize) -> &str {
        self.params.get(at).map_or("", String::as_str)
    }

    pub fn tag(&self, name: &str) -> Option<String> {
        tag_value(&self.tags, name)
    }
}

pub(super) fn tag_value(tags: &str, name: &str) -> Option<String> {
    let mut tags = tags.rsplit(';').map(|tag| tag.split_once('=').unwrap_or((tag, "")));
    tags.find(|(key, _)| *key == name).map(|(_, value)| unescaped(value))
}

/// The first word, and what follows it.
fn word(text: &str) -> (&str, &str) {
    let (first, rest) = text.split_once(' ').unwrap_or((text, ""));
    (first, rest.trim_start_matches(' '))
}

fn unescaped(value: &str) -> String {
    let mut chars = value.chars();
    let next = || match chars.next()? {
        '\\' => chars.next().map(|escaped| match escaped {
            ':' => ';',
            's' => ' ',
            'r' => '\r',
            'n' => '\n',
            other => other,
        }),
        plain => Some(plain),
    };
    std::iter::from_fn(next).collect()
}

#[cfg(test)]
mod tests {
    use super::super::line::Line;
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_line_has_tags_a_command_and_parameters() {
        let message = Message::parse(br"@a=1;b;a=x\sy\ :me!u@h  privmsg  #ops ::) so ");
        assert_eq!(message.command, "PRIVMSG");
        assert_eq!(message.params, ["#ops", ":) so "]);
        assert_eq!(
            ["a", "b", "c"].map(|tag| message.tag(tag)),
            [Some("x y".into()), Some("".into()), None]
        );
        assert_eq!(Message::parse(&[b'a'; 510]).flaw, None);
        assert_eq!(Message::parse(&[b'a'; 511]).flaw, Some(Flaw::TooLong));
        assert_eq!(Message::parse(b"PING \xff").flaw, Some(Flaw::Encoding));
    }

    proptest! {
        #[test]
        fn whatever_is_written_arrives_as_one_valid_line(
            tag in "[a;= \\\\\r\né]{0,20}",
            param in "[a: \r\n\\x00é]{0,4}",
            text in "[a: \r\n\\x00\\x1b😃]{0,400}",
            step in 1..600_usize,
        ) {
            let mut bytes = BytesMut::new();
            Line::new("server", "NOTICE").tag("t", &tag).param(&param).text(&text).write(&mut bytes);
            let mut input = Input::default();
            let mut messages = Vec::new();
            for part in bytes.chunks(step) {
                input.feed(part);
                messages.extend(std::iter::from_fn(|| input.next_message()));
            }
            messages.retain(|message| !message.command.is_empty());
            prop_assert_eq!(messages.len(), 1);
            let message = &messages[0];
            prop_assert_eq!((message.flaw, message.params.len(), message.tag("t")), (None, 2, Some(tag)));
            prop_assert_eq!(input.buffer.capacity(), 0);
        }
    }
}
