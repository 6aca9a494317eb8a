//! Which messages count as unread, and the line above them.

use super::overlay::Layer;
use super::{Chat, ChatKey, Message, Model, Scroll, UnreadAgain, UnreadLine};
use rustchat_chat::ids::{Seq, UserId};

/// Unread messages shown when a conversation is opened. `/older` shows the others.
pub(crate) const UNREAD_SHOWN: usize = 50;

/// A mention, or the end of a conversation, counts as read after being visible for this long.
pub(crate) const SEEN_MS: u64 = 1_500;

/// The user counts as present for this long after a key. A terminal keeps its focus when they walk
/// away.
const PRESENT_MS: u64 = 60_000;

impl Model {
    /// Whether somebody is at the screen.
    pub(crate) fn watched(&self) -> bool {
        self.activity.focus != Some(false)
            && self.now_ms.saturating_sub(self.activity.present_at_ms()) < PRESENT_MS
    }

    /// Whether something hides the open conversation's timeline.
    pub(crate) fn is_covered(&self) -> bool {
        self.hides_messages()
            || self.chats.current().is_some_and(|chat| chat.viewport.thread.is_some())
    }

    /// Whether something hides both the timeline and an open thread.
    pub(crate) fn hides_messages(&self) -> bool {
        self.overlays.has(Layer::FullScreen)
            || self.overlays.has(Layer::Search)
            || self.terminal.is_composing
    }

    /// Whether the end of this conversation counts as read: it has been in view for long enough, or
    /// a key was pressed there. Cases: `tests/shared/read.json`.
    pub(crate) fn has_seen(&self, key: ChatKey) -> bool {
        let is_long = |since_ms: u64| self.now_ms.saturating_sub(since_ms) >= SEEN_MS;
        self.activity.viewing.is_some_and(|it| it.chat == key && is_long(it.since_ms))
            && self.watched()
            && !self.is_covered()
    }
}

/// Ends expired mutes, and clears a conversation's unread mark once the user has seen it.
pub(crate) fn expire_mutes_and_marks(model: &mut Model) {
    model.chats.iter_mut().for_each(|chat| chat.attention.end_expired_mute(model.now_ms));
    if let Some(open) = model.chats.open_key()
        && model.has_seen(open)
        && let Some(chat) = model.chats.by_key_mut(open)
        && chat.read.mark.ends_when_seen(model.activity.key_at_ms)
    {
        chat.read.mark.set(UnreadAgain::default());
        model.mark_unsaved();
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

    /// Whether a mention or a direct message has arrived since the user's last input. They may have
    /// left, and marking it as read would suppress its push.
    pub(crate) fn needs_input(&self, me: Option<UserId>) -> bool {
        let after = self.attention.input_upto.max(self.read.upto);
        match self.room {
            Some(_) if !self.is_group() => self.mentions_after(after) > 0,
            _ => self.messages.shown(after.next()..).any(|(_, it)| self.is_news(me, it)),
        }
    }

    /// Whether the message is unread while the read marker is before it.
    pub(crate) fn is_news(&self, me: Option<UserId>, message: &Message) -> bool {
        Some(message.sender) != me && !self.is_never_unread(message)
    }

    /// The newest messages from others that the user has read, at most `limit`.
    pub(crate) fn last_read(&self, me: Option<UserId>, limit: usize) -> Option<UnreadAgain> {
        let read =
            self.messages.shown(..=self.read.upto).rev().filter(|(_, m)| self.is_news(me, m));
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
    let is_covered = model.is_covered() && !model.terminal.is_plain;
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    let unread = chat.unread();
    if unread == 0 {
        return;
    }
    let still_unread =
        chat.read.line.map(|line| line.first).filter(|first| *first > chat.read.upto);
    let first = match chat.read.mark.get().count {
        0 => chat.first_unread(model.me, still_unread.unwrap_or(chat.read.upto.next())),
        _ => chat.read.mark.get().first,
    };
    let line = UnreadLine { first, count: unread };
    let is_at_line = chat.read.line.is_some_and(|before| before.scroll() == chat.viewport.scroll);
    let is_passing = is_covered && chat.viewport.scroll == Scroll::Bottom;
    if chat.viewport.thread.is_none() && (is_at_line && still_unread.is_some() || is_passing) {
        chat.viewport.scroll = line.scroll();
    }
    chat.read.line = Some(line);
}
