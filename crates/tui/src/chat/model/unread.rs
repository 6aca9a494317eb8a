//! Which messages count as unread, and the line above them.

use super::Model;
use super::attention::UnreadAgain;
use super::conversation::Chat;
use super::message::Message;
use super::parts::{ChatKey, Scroll, UnreadLine};
use rustchat_chat::ids::{Seq, UserId};

/// Unread messages shown when a conversation is opened. `/older` shows the others.
pub(crate) const UNREAD_SHOWN: usize = 50;

/// Ends expired mutes, and clears a conversation's unread mark once the user has seen it. A
/// mark from another device needs a key here, or a screen that was left open would undo it.
pub(crate) fn expire_mutes_and_marks(model: &mut Model) {
    let now_ms = model.now_ms;
    let is_over = |chat: &&mut Chat| (1..=now_ms).contains(&chat.muted_until_ms);
    model.chats.iter_mut().filter(is_over).for_each(|chat| chat.muted_until_ms = 0);
    let key_at_ms = model.activity.key_at_ms;
    if let Some(open) = model.open
        && model.has_seen(open)
        && let Some(chat) = model.chat_mut(open)
        && chat.unread_again.count > 0
        && chat.mark_sync.received_ms.is_none_or(|received_ms| received_ms < key_at_ms)
    {
        chat.set_unread_again(UnreadAgain::default());
        model.mark_unsaved();
    }
}

impl UnreadLine {
    /// The position that shows the line, below one row of what was read.
    pub(crate) const fn scroll(self) -> Scroll {
        Scroll::At { seq: self.first, line: -2 }
    }
}

impl Chat {
    /// The first unread text from this message on, or the first message that is not loaded and so
    /// may be one.
    fn first_unread(&self, me: Option<UserId>, from: Seq) -> Seq {
        let news = self.messages.shown(from..).find(|(_, message)| self.is_news(me, message));
        let news = news.map(|(seq, _)| *seq);
        let gaps = self.messages.gaps(from..news.unwrap_or(self.last_seq.next()));
        gaps.first().map(|gap| gap.start).or(news).unwrap_or(from)
    }

    /// Whether the message is unread while the read marker is before it.
    pub(crate) fn is_news(&self, me: Option<UserId>, message: &Message) -> bool {
        Some(message.sender) != me && !self.is_never_unread(message)
    }

    /// The newest messages from others that the user has read, at most `limit`.
    pub(crate) fn last_read(&self, me: Option<UserId>, limit: usize) -> Option<UnreadAgain> {
        let read = self.messages.shown(..=self.read).rev().filter(|(_, m)| self.is_news(me, m));
        let seqs: Vec<Seq> = read.take(limit).map(|(seq, _)| *seq).collect();
        let count = u64::try_from(seqs.len()).unwrap_or(u64::MAX);
        seqs.last().map(|first| UnreadAgain { first: *first, count })
    }
}

/// Sets the line `── n new ──` above unread messages that arrived unseen. A view that is at the
/// line moves with it, and a covered view stops there, so that no message passes unseen.
pub(crate) fn update_unread_line(model: &mut Model, key: ChatKey) {
    if model.has_seen(key) {
        return;
    }
    let me = model.me;
    let is_covered = model.is_covered() && !model.is_plain;
    let Some(chat) = model.chat_mut(key) else { return };
    let unread = chat.unread();
    if unread == 0 {
        return;
    }
    let known = chat.unread_line.map(|line| line.first).filter(|first| *first > chat.read);
    let first = match chat.unread_again.count {
        0 => chat.first_unread(me, known.unwrap_or(chat.read.next())),
        _ => chat.unread_again.first,
    };
    let line = UnreadLine { first, count: unread };
    let is_at_line = chat.unread_line.is_some_and(|before| before.scroll() == chat.scroll);
    let is_passing = is_covered && chat.scroll == Scroll::Bottom;
    if chat.thread.is_none() && (is_at_line && known.is_some() || is_passing) {
        chat.scroll = line.scroll();
    }
    chat.unread_line = Some(line);
}
