//! Reads text line by line from a pipe or a file: in UTF-8 or UTF-16, with any line endings, with
//! invalid bytes, and with lines of any length.

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE};
use rustchat_chat::limits;
use rustchat_chat::push::Urgency;
use std::collections::VecDeque;
use std::io;
use tokio::io::{AsyncBufReadExt, AsyncRead, BufReader};
use unicode_segmentation::GraphemeCursor;

/// Size of the input buffer in bytes.
const INPUT: usize = 64 * 1024;
/// Maximum number of pieces in a batch.
const LINES: usize = 256;
/// The longest piece, followed by a line ending of two bytes.
const WINDOW: usize = limits::BODY_BYTES + 2;
/// More space than the decoder needs for one character.
const SPARE: usize = 16;
const REPLACEMENT: char = '\u{fffd}';

/// A line, or a part of a line that is too long for one message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Piece {
    /// From 1 byte to `limits::BODY_BYTES`.
    pub text: String,
    /// Line number, from 1.
    pub line: u64,
    /// Whether the line continues in the next piece.
    pub continues: bool,
    /// Whether invalid bytes were replaced.
    pub invalid: bool,
}

#[derive(Debug)]
pub(super) struct Batch {
    /// In order, without blank lines.
    pub pieces: Vec<Piece>,
    /// Number of lines read completely so far.
    pub lines: u64,
    /// Whether the input has ended.
    pub last: bool,
}

pub(super) struct Lines<R> {
    input: BufReader<R>,
    /// Chosen by the first bytes of the input.
    decoder: Option<Decoder>,
    /// Decoded text that was not returned yet.
    text: String,
    /// Positions in `text` at which invalid bytes were replaced.
    invalid: VecDeque<usize>,
    /// Number of lines read completely so far.
    lines: u64,
    /// Whether the beginning of the first line in `text` was returned already.
    within: bool,
    ended: bool,
    /// Whether to treat all of the input as one text.
    whole: bool,
    /// Whether the marker of an urgent message has yet to be put before the text.
    needs_marker: bool,
}

/// The end of the next piece of the text.
struct Cut {
    /// Length of the piece in bytes.
    length: usize,
    /// Length of the line ending after it in bytes.
    end: usize,
    continues: bool,
}

impl<R: AsyncRead + Unpin> Lines<R> {
    /// Reads from `input`. With `whole`, treats all of it as one text.
    pub(super) fn new(input: R, whole: bool) -> Self {
        Self {
            input: BufReader::with_capacity(INPUT, input),
            decoder: None,
            text: String::new(),
            invalid: VecDeque::new(),
            lines: 0,
            within: false,
            ended: false,
            whole,
            needs_marker: false,
        }
    }

    /// With `true`, the first piece is an urgent message. The marker counts towards its size.
    pub(super) fn urgent(self, is_urgent: bool) -> Self {
        Self { needs_marker: is_urgent, ..self }
    }

    /// Returns the lines that have arrived, at least one unless the input ends.
    pub(super) async fn next(&mut self) -> io::Result<Batch> {
        loop {
            let pieces = self.take();
            let last = self.ended && self.text.is_empty();
            if last || !pieces.is_empty() {
                return Ok(Batch { pieces, lines: self.lines, last });
            }
            self.read().await?;
        }
    }

    /// Reads and decodes the bytes that have arrived.
    async fn read(&mut self) -> io::Result<()> {
        let bytes = self.input.fill_buf().await?;
        self.ended = bytes.is_empty();
        let decoder = self.decoder.get_or_insert_with(|| encoding(bytes).new_decoder());
        let mut done = 0;
        loop {
            let rest = bytes.get(done..).unwrap_or_default();
            self.text.reserve(rest.len() + SPARE);
            let text = &mut self.text;
            let (result, read) =
                decoder.decode_to_string_without_replacement(rest, text, self.ended);
            done += read;
            match result {
                DecoderResult::InputEmpty => break,
                DecoderResult::OutputFull => {}
                DecoderResult::Malformed(..) => {
                    self.invalid.push_back(text.len());
                    text.push(REPLACEMENT);
                }
            }
        }
        self.input.consume(done);
        if self.needs_marker && !is_blank(&self.text) {
            self.needs_marker = false;
            let marked = Urgency::Urgent.mark(&self.text);
            let added = marked.len().saturating_sub(self.text.len());
            self.invalid.iter_mut().for_each(|offset| *offset += added);
            self.text = marked;
        }
        Ok(())
    }

    /// Removes the complete pieces from the text.
    fn take(&mut self) -> Vec<Piece> {
        let mut pieces = Vec::new();
        let mut at = 0;
        while pieces.len() < LINES {
            let rest = self.text.get(at..).unwrap_or_default();
            if !self.within {
                // A log file that is truncated while it is being written starts with zeros.
                at += rest.len() - rest.trim_start_matches('\0').len();
            }
            let rest = self.text.get(at..).unwrap_or_default();
            let Some(Cut { length, end, continues }) = self.cut(rest) else { break };
            let text = rest.get(..length).unwrap_or_default();
            let text = if self.whole { text.replace("\r\n", "\n") } else { text.to_owned() };
            at += length + end;
            let mut invalid = false;
            while self.invalid.front().is_some_and(|offset| *offset < at) {
                invalid = self.invalid.pop_front().is_some();
            }
            if !is_blank(&text) {
                pieces.push(Piece { text, line: self.lines + 1, continues, invalid });
            }
            self.within = continues;
            self.lines += u64::from(!continues);
        }
        self.text.drain(..at);
        self.invalid.iter_mut().for_each(|offset| *offset -= at);
        pieces
    }

    /// Finds the end of the next piece; `None` if more input is needed.
    fn cut(&self, rest: &str) -> Option<Cut> {
        let window = rest.as_bytes().get(..WINDOW).unwrap_or(rest.as_bytes());
        let end = if self.whole { None } else { window.iter().position(|byte| *byte == b'\n') };
        let over = self.ended && rest.len() == window.len();
        let line = match end {
            Some(end) => window.get(..end).unwrap_or_default(),
            None if over => window,
            None => &[],
        };
        let length = match self.whole {
            true => line.trim_ascii_end().len(),
            false => line.strip_suffix(b"\r").unwrap_or(line).len(),
        };
        if (end.is_some() || over) && length <= limits::BODY_BYTES {
            let end = line.len() - length + usize::from(end.is_some());
            // If the input ends with a line ending, no empty line follows it.
            return (!rest.is_empty()).then_some(Cut { length, end, continues: false });
        }
        let full = end.is_some() || window.len() == WINDOW || over;
        full.then(|| self.fit(rest))
    }

    /// Finds how much of a text that is too long fits into one message, without splitting
    /// characters, or lines if all of the input is one text.
    fn fit(&self, rest: &str) -> Cut {
        let most = rest.floor_char_boundary(limits::BODY_BYTES);
        if self.whole
            && let Some(end) = rest.get(..most).and_then(|text| text.rfind('\n'))
        {
            return Cut { length: end, end: 1, continues: true };
        }
        let mut cursor = GraphemeCursor::new(most, rest.len(), true);
        let before = match cursor.is_boundary(rest, 0) {
            Ok(false) => cursor.prev_boundary(rest, 0).ok().flatten(),
            _ => None,
        };
        let length = before.filter(|at| *at > 0).unwrap_or(most);
        Cut { length, end: 0, continues: true }
    }
}

fn is_blank(text: &str) -> bool {
    text.chars().all(|c| c.is_whitespace() || c == '\0')
}

/// Guesses the encoding of a text without a byte order mark from the zeros that ASCII characters
/// have in UTF-16. If there is a mark, the decoder follows it and strips it.
fn encoding(begin: &[u8]) -> &'static Encoding {
    match begin {
        [a, 0, b, 0, ..] if *a != 0 && *b != 0 => UTF_16LE,
        [0, a, 0, b, ..] if *a != 0 && *b != 0 => UTF_16BE,
        _ => UTF_8,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;

    async fn read(bytes: &[u8], whole: bool) -> Vec<Piece> {
        let mut lines = Lines::new(bytes, whole);
        let mut all = Vec::new();
        loop {
            let batch = lines.next().await.unwrap();
            all.extend(batch.pieces);
            if batch.last {
                return all;
            }
        }
    }

    async fn texts(bytes: &[u8]) -> Vec<String> {
        read(bytes, false).await.into_iter().map(|piece| piece.text).collect()
    }

    #[tokio::test]
    async fn a_line_is_a_message() {
        let lines = ["one", "two, längere Zeile", "last"];
        assert_eq!(texts("one\r\ntwo, längere Zeile\n\n  \nlast".as_bytes()).await, lines);
        assert_eq!(texts(b"").await, [""; 0]);
        assert_eq!(texts(b"\n\n").await, [""; 0]);
        let numbers: Vec<u64> =
            read(b"a\n\nb\nc", false).await.iter().map(|piece| piece.line).collect();
        assert_eq!(numbers, [1, 3, 4]);
    }

    #[tokio::test]
    async fn every_usual_encoding_is_read() {
        let text = "größe\r\n🔑 zwei\r\nlast";
        let lines = ["größe", "🔑 zwei", "last"];
        let units: Vec<u16> = text.encode_utf16().collect();
        let little: Vec<u8> = units.iter().flat_map(|unit| unit.to_le_bytes()).collect();
        let big: Vec<u8> = units.iter().flat_map(|unit| unit.to_be_bytes()).collect();
        for (mark, bytes) in [
            (&b"\xef\xbb\xbf"[..], text.as_bytes()),
            (b"\xff\xfe", &little),
            (b"\xfe\xff", &big),
            (b"", &little),
            (b"", &big),
        ] {
            let read = read(&[mark, bytes].concat(), false).await;
            assert!(read.iter().all(|piece| !piece.invalid), "{mark:?}");
            assert_eq!(read.into_iter().map(|piece| piece.text).collect::<Vec<_>>(), lines);
        }
    }

    #[tokio::test]
    async fn bytes_that_are_no_letters_are_replaced_and_reported() {
        let read = read(b"a\ncaf\xe9 x\n\xef\xbf\xbd\nend \xc3", false).await;
        let found: Vec<_> = read.iter().map(|piece| (piece.text.as_str(), piece.invalid)).collect();
        assert_eq!(
            found,
            [("a", false), ("caf\u{fffd} x", true), ("\u{fffd}", false), ("end \u{fffd}", true)]
        );
        let emptied = [&[0; 200_000][..], b"after\na\0b\n\0\0\n"].concat();
        assert_eq!(texts(&emptied).await, ["after", "a\0b"]);
    }

    /// Texts of any characters and lengths arrive complete, in pieces that fit.
    #[tokio::test]
    async fn long_lines_are_split_between_letters() {
        let letters = ["x", "é", "e\u{301}", "👩‍👩‍👧", "漢", " ", "\t"];
        let near = limits::BODY_BYTES;
        let fixed = [near - 1, near, near + 1, near + 2, 2 * near, 100_000];
        let random = (0..40).map(|_| rand::random_range(1..3 * near));
        for length in fixed.into_iter().chain(random) {
            let mut line = String::from("a");
            while line.len() < length {
                let any = rand::rng().random_range(0..letters.len());
                line.push_str(if length % 2 == 0 { "x" } else { letters[any] });
            }
            // A last piece of nothing but white space is left out, like a blank line.
            if line.ends_with([' ', '\t']) {
                line.push('z');
            }
            let text = format!("first\n{line}\r\nlast");
            let pieces = read(text.as_bytes(), false).await;
            let first = pieces.first().unwrap();
            let last = pieces.last().unwrap();
            assert_eq!((first.text.as_str(), last.text.as_str(), last.line), ("first", "last", 3));
            let parts = &pieces[1..pieces.len() - 1];
            let whole: String = parts.iter().map(|piece| piece.text.as_str()).collect();
            assert_eq!(whole, line);
            assert!(parts.iter().all(|piece| piece.text.len() <= near && piece.line == 2));
            assert!(parts.iter().all(|piece| !piece.text.starts_with(['\u{301}', '\u{200d}'])));
            assert_eq!(parts.iter().filter(|piece| !piece.continues).count(), 1);
        }
    }

    #[tokio::test]
    async fn an_urgent_text_has_one_marker_that_fits_and_a_blank_one_is_not_sent() {
        let read = async |text: &str| {
            let batch = Lines::new(text.as_bytes(), true).urgent(true).next().await.unwrap();
            batch.pieces.into_iter().map(|piece| piece.text).collect::<Vec<_>>()
        };
        assert_eq!(read(" \n").await, [""; 0]);
        assert_eq!(read("\u{feff}a\nb\n").await, ["[!urgent] a\nb"]);
        assert_eq!(read("[!urgent] a").await, ["[!urgent] a"]);
        let full = "x".repeat(limits::BODY_BYTES);
        let first = &Urgency::Urgent.mark(&full)[..limits::BODY_BYTES];
        assert_eq!(read(&full.repeat(2)).await, [first, &full]);
    }

    #[tokio::test]
    async fn all_of_it_can_be_one_message() {
        let read = |text: String| async move { read(text.as_bytes(), true).await };
        let one = read("\u{feff}a stack\r\n  trace\n\n".to_owned()).await;
        assert_eq!(one.len(), 1);
        assert_eq!(one[0].text, "a stack\n  trace");
        let line = "x".repeat(1000);
        let many = read(format!("{line}\n").repeat(40)).await;
        assert!(many.iter().all(|piece| piece.text.lines().all(|part| part == line)));
        assert_eq!(many.iter().map(|piece| piece.text.lines().count()).sum::<usize>(), 40);
    }
}
