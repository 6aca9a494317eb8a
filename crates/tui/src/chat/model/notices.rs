//! Puts events of the cluster and answers to commands into the conversations.

use super::{Chat, Model, Notice, Scroll};

/// Adds a cluster event to every conversation in use.
pub(crate) fn append_notice(model: &mut Model, part: &str) {
    let open = model.chats.open_key();
    for chat in model.chats.iter_mut() {
        let used =
            Some(chat.key) == open || !chat.own.pending.is_empty() || !chat.notices.is_empty();
        if used {
            notice(chat, model.now_ms, part, true);
        }
    }
}

/// Adds a notice to a conversation, or appends it to the last one if both have `folds` set.
pub(crate) fn notice(chat: &mut Chat, now_ms: u64, part: &str, folds: bool) {
    let below = chat.own.pending.keys().next_back().copied();
    let parts = vec![part.to_owned()];
    chat.notices.add(Notice { after: chat.last_seq, below, at_ms: now_ms, parts, folds });
}

/// Like [`answer`], for several lines.
pub(crate) fn answer_lines(model: &mut Model, lines: Vec<String>) {
    if model.chats.current().is_none() && !lines.is_empty() {
        return answer(model, lines.join(". "));
    }
    lines.into_iter().for_each(|line| answer(model, line));
}

/// Shows the answer to a command at the end of the open conversation.
pub(crate) fn answer(model: &mut Model, text: String) {
    match model.chats.current_mut() {
        Some(chat) => {
            notice(chat, model.now_ms, &text, false);
            // Scroll down to the answer.
            chat.viewport.scroll = Scroll::Bottom;
        }
        None => model.show_info(text),
    }
}
