//! Lines from the program in a conversation. Related failover events share one line.

use super::Model;
use super::conversation::Chat;
use super::parts::{Notice, Scroll};

/// Events this close together share one notice, in milliseconds.
const MERGE_WINDOW_MS: u64 = 60_000;
/// Parts shown of such a notice. Longer ones keep the first part and the newest ones.
const MERGED_PARTS: usize = 6;
/// Notices kept per conversation.
const NOTICES: usize = 50;

/// Adds a cluster event to every conversation in use.
pub(crate) fn append_notice(model: &mut Model, part: &str) {
    let now_ms = model.now_ms;
    let open = model.open;
    for chat in &mut model.chats {
        let used = Some(chat.key) == open || !chat.pending.is_empty() || !chat.notices.is_empty();
        if used {
            notice(chat, now_ms, part, true);
        }
    }
}

/// Adds a notice to a conversation, or appends it to the last one if both have `folds` set.
pub(crate) fn notice(chat: &mut Chat, now_ms: u64, part: &str, folds: bool) {
    let after = chat.last_seq;
    let below = chat.pending.keys().next_back().copied();
    if let Some(last) = chat.notices.last_mut()
        && last.folds
        && folds
        && (last.after, last.below) == (after, below)
        && now_ms.saturating_sub(last.at_ms) < MERGE_WINDOW_MS
    {
        if last.parts.last().is_some_and(|known_part| known_part == part) {
            return;
        }
        last.parts.push(part.to_owned());
        if last.parts.len() > MERGED_PARTS {
            last.parts.remove(1);
            if let Some(second) = last.parts.get_mut(1) {
                "…".clone_into(second);
            }
        }
        last.at_ms = now_ms;
        return;
    }
    let parts = vec![part.to_owned()];
    chat.notices.push(Notice { after, below, at_ms: now_ms, parts, folds });
    if chat.notices.len() > NOTICES {
        chat.notices.remove(0);
    }
}

/// Shows the answer to a command at the end of the open conversation.
pub(crate) fn answer(model: &mut Model, text: String) {
    let now_ms = model.now_ms;
    match model.current_mut() {
        Some(chat) => {
            notice(chat, now_ms, &text, false);
            // Scroll down to the answer.
            chat.scroll = Scroll::Bottom;
        }
        None => model.show_info(text),
    }
}
