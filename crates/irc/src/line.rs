//! Builds a line for a client. No text can end it early, add parameters or make it too long.

use super::text::relayed;
use bytes::BytesMut;
use rustchat_chat::text::printable;

/// Maximum bytes of a line, without its tags and line ending.
pub(super) const LINE_BYTES: usize = 510;
/// Longer than any source or message ID, and short enough that its text still fits into a line.
const PARAM_BYTES: usize = 208;

#[derive(Clone, Debug, Default)]
pub(super) struct Line {
    /// The tags, each preceded by `;`.
    tags: String,
    batch: Option<u64>,
    rest: String,
}

impl Line {
    pub(super) fn new(source: &str, command: &str) -> Self {
        Self::bare(&[":", as_word(source), " ", command].concat())
    }

    /// A line without a source.
    pub(super) fn bare(command: &str) -> Self {
        Self { rest: command.to_owned(), ..Self::default() }
    }

    /// Adds a parameter, or `*` if the text cannot be one.
    pub(super) fn param(mut self, param: &str) -> Self {
        self.rest.extend([" ", as_word(param)]);
        self
    }

    pub(super) fn params(self, params: &[&str]) -> Self {
        params.iter().fold(self, |line, param| line.param(param))
    }

    /// Adds the last parameter.
    pub(super) fn text(mut self, text: &str) -> Self {
        self.rest.extend([" :", &*relayed(text)]);
        self
    }

    /// A copy with a last parameter that is made of printable texts and CTCP delimiters.
    pub(super) fn with_printable(&self, [before, text, after]: [&str; 3]) -> Self {
        let rest = [self.rest.as_str(), " :", before, text, after].concat();
        Self { tags: self.tags.clone(), batch: self.batch, rest }
    }

    /// Bytes that are left for the last parameter.
    pub(super) const fn capacity(&self) -> usize {
        LINE_BYTES.saturating_sub(self.rest.len() + 2)
    }

    /// As many copies as are needed to list these words in the last parameter.
    pub(super) fn listing(
        &self,
        separator: &str,
        words: impl Iterator<Item = String>,
    ) -> Vec<Self> {
        let mut lists: Vec<String> = Vec::new();
        for word in words {
            match lists.last_mut().filter(|list| list.len() + word.len() < self.capacity()) {
                Some(list) => list.extend([separator, word.as_str()]),
                None => lists.push(word),
            }
        }
        lists.iter().map(|list| self.clone().text(list)).collect()
    }

    pub(super) fn tag(mut self, name: &str, value: &str) -> Self {
        self.tags.reserve(name.len() + value.len() + 2);
        self.tags.extend([";", name, if value.is_empty() { "" } else { "=" }]);
        for c in value.chars() {
            match c {
                ';' => self.tags.push_str("\\:"),
                ' ' => self.tags.push_str("\\s"),
                '\\' => self.tags.push_str("\\\\"),
                '\r' => self.tags.push_str("\\r"),
                '\n' => self.tags.push_str("\\n"),
                '\0' => {}
                plain => self.tags.push(plain),
            }
        }
        self
    }

    pub(super) fn replying_to(self, id: &str) -> Self {
        self.tag("+draft/reply", id).tag("+reply", id)
    }

    pub(super) fn with_tags_of(mut self, other: &Self) -> Self {
        self.tags.push_str(&other.tags);
        self
    }

    /// Puts the line into a batch, unless it is in an inner one.
    pub(super) fn in_batch(self, batch: Option<u64>) -> Self {
        Self { batch: self.batch.or(batch), ..self }
    }

    pub(super) const fn is_in_batch(&self) -> bool {
        self.batch.is_some()
    }

    pub(super) fn write(mut self, out: &mut BytesMut) {
        if let Some(batch) = self.batch {
            self = self.tag("batch", &batch.to_string());
        }
        if let Some(tags) = self.tags.strip_prefix(';') {
            ["@", tags, " "].iter().for_each(|part| out.extend_from_slice(part.as_bytes()));
        }
        out.extend_from_slice(&self.rest.as_bytes()[..self.rest.floor_char_boundary(LINE_BYTES)]);
        out.extend_from_slice(b"\r\n");
    }
}

fn as_word(text: &str) -> &str {
    let is_word = !text.starts_with(':') && !text.contains(' ') && printable(text) == text;
    if is_word && (1..=PARAM_BYTES).contains(&text.len()) { text } else { "*" }
}
