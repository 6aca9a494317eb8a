//! Splits a long text into messages.

use super::request::Request;
use rustchat_chat::limits;

/// Maximum number of messages in a post. Together with the truncation note they fit into one log
/// entry, so a post is committed whole or not at all.
const MESSAGES: usize = limits::ENTRY_BYTES / limits::BODY_BYTES - 1;

/// Parts that fit into a message each, and end with a line or a word where possible. Blank ones are
/// left out.
pub fn parts(mut rest: &str) -> impl Iterator<Item = &str> {
    let all = std::iter::from_fn(move || {
        let (most, over) = rest.split_at(rest.floor_char_boundary(limits::BODY_BYTES));
        let after = |end: char| most.rfind(end).filter(|at| *at > most.len() / 2).map(|at| at + 1);
        let end = if over.is_empty() { None } else { after('\n').or_else(|| after(' ')) };
        let part;
        (part, rest) = rest.split_at(end.unwrap_or(most.len()));
        (!part.is_empty()).then(|| part.trim_end())
    });
    all.filter(|part| !part.is_empty())
}

/// The parts that fit into a log entry, and a note if the text or its request had more.
pub(super) fn into_entry(text: &str, request: &Request) -> Vec<String> {
    let mut parts = parts(text);
    let mut texts: Vec<_> = parts.by_ref().take(MESSAGES).map(str::to_owned).collect();
    let cut = parts.map(str::len).sum::<usize>().saturating_add(request.dropped);
    if request.is_partly_unpacked {
        texts.push(format!("(cut here: at least {cut} more bytes were left out)"));
    } else if cut > 0 {
        texts.push(format!("(cut here: {cut} more bytes were left out)"));
    }
    texts
}
