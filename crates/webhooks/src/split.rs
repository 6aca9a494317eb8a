//! Splits a long text into messages, or makes a file of it.

use super::request::{LongText, Request};
use super::secret::redact;
use rustchat_chat::limits;

/// Maximum number of messages in a post. Together with the truncation note they fit into one log
/// entry, so a post is committed whole or not at all.
const MESSAGES: usize = limits::ENTRY_BYTES / limits::BODY_BYTES - 1;

/// Bytes of a file's beginning that its message shows.
const CAPTION_BYTES: usize = 1000;

/// Pieces of at most `bytes` that end with a line or a word where possible.
fn pieces(mut rest: &str, bytes: usize) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let (most, over) = rest.split_at(rest.floor_char_boundary(bytes));
        let after = |end: char| most.rfind(end).filter(|at| *at > most.len() / 2).map(|at| at + 1);
        let end = if over.is_empty() { None } else { after('\n').or_else(|| after(' ')) };
        let piece;
        (piece, rest) = rest.split_at(end.unwrap_or(most.len()));
        (!piece.is_empty()).then_some(piece)
    })
}

/// Parts that fit into a message each. Blank ones are left out.
pub fn parts(text: &str) -> impl Iterator<Item = &str> {
    pieces(text, limits::BODY_BYTES).map(str::trim_end).filter(|part| !part.is_empty())
}

/// The parts that fit into a log entry, without secrets. If the text or its request had more, they
/// end with a note, and there is also a file.
pub(super) fn into_entry(text: &str, request: &Request) -> (Vec<String>, Option<LongText>) {
    let mut parts = parts(text);
    let kept = parts.by_ref().take(MESSAGES);
    let mut texts: Vec<_> = kept.map(|part| redact(part, &request.token)).collect();
    let note = note(parts.map(str::len).sum(), request);
    let has_file = note.is_some() && !texts.is_empty() && request.file_bytes > 0;
    texts.extend(note);
    (texts, has_file.then(|| into_file(text, request)))
}

fn into_file(text: &str, request: &Request) -> LongText {
    let (kept, cut) = text.split_at(text.floor_char_boundary(request.file_bytes - 1));
    // In pieces, because the search needs many times their memory.
    let pieces_of_file = pieces(kept, limits::BODY_BYTES);
    let mut content: String = pieces_of_file.map(|piece| redact(piece, &request.token)).collect();
    content.push('\n');
    let beginning = pieces(&content, CAPTION_BYTES).next().unwrap_or_default().trim_end();
    let end = note(cut.len(), request).map_or_else(String::new, |note| format!("\n{note}"));
    // A block of code that the cut leaves open would hide the rest.
    let fence = if beginning.matches("```").count() % 2 == 1 { "\n```" } else { "" };
    LongText { caption: format!("{beginning}{fence}\n…{end}"), labels: Vec::new(), content }
}

/// Says how much was left out: `cut` bytes of the text, and what the request has dropped.
fn note(cut: usize, request: &Request) -> Option<String> {
    let cut = cut.saturating_add(request.dropped);
    if request.is_partly_unpacked {
        return Some(format!("(cut here: at least {cut} more bytes were left out)"));
    }
    (cut > 0).then(|| format!("(cut here: {cut} more bytes were left out)"))
}
