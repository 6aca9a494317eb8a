//! Finds the messages that are the parts of one long text.

use super::Chat;
use super::message::At;
use crate::chat::text::bundle;
use rustchat_chat::ids::Seq;

/// Maximum number of other messages between two parts.
const BETWEEN: usize = 32;

/// The messages of the text to which this one belongs. If a part is missing, only the message
/// itself.
pub(crate) fn parts(chat: &Chat, at: At) -> Vec<At> {
    let alone = vec![at];
    let At::Committed(seq) = at else { return alone };
    let Some((number, all)) = chat.text_at(at).and_then(bundle::part) else { return alone };
    let Some(sender) = chat.messages.get(&seq).map(|message| message.sender) else { return alone };
    let is_part = |seq: Seq, number: u64| {
        chat.messages.get(&seq).is_some_and(|message| message.sender == sender)
            && chat.text_at(At::Committed(seq)).and_then(bundle::part) == Some((number, all))
    };
    let mut seqs = vec![seq];
    for number in (1..number).rev() {
        let first = seqs.first().copied().unwrap_or(seq);
        let mut before = chat.messages.shown(..first).rev().take(BETWEEN);
        let Some((found, _)) = before.find(|(seq, _)| is_part(**seq, number)) else { return alone };
        seqs.insert(0, *found);
    }
    for number in number + 1..=all {
        let last = seqs.last().copied().unwrap_or(seq);
        let mut after = chat.messages.shown(last.next()..).take(BETWEEN);
        let Some((found, _)) = after.find(|(seq, _)| is_part(**seq, number)) else { return alone };
        seqs.push(*found);
    }
    seqs.into_iter().map(At::Committed).collect()
}

/// The text to copy: that of a message, or the whole text of which it is a part. Of a file it is
/// the caption, or else the name.
pub(crate) fn text(chat: &Chat, at: At) -> Option<String> {
    let parts = parts(chat, at);
    if parts.len() == 1 {
        return match chat.attachment_at(at) {
            Some(("", file)) => Some(file.name.clone()),
            Some((caption, _)) => Some(caption.to_owned()),
            None => chat.text_at(at).map(str::to_owned),
        };
    }
    let texts = parts.into_iter().filter_map(|at| chat.text_at(at)?.split_once('\n'));
    Some(texts.map(|(_, part)| part).collect())
}
