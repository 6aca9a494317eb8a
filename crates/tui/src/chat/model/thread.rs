//! A message with all its replies. While a thread is open, the timeline shows nothing else.

use super::conversation::Chat;
use super::message::Message;
use super::parts::Scroll;
use rustchat_chat::ids::{MessageId, Seq};
use std::collections::BTreeSet;
use std::ops::{Range, RangeBounds};

#[derive(Clone, Debug)]
pub(crate) struct Thread {
    /// The message that began it, as far as that is known. What the user writes answers it.
    pub root: MessageId,
    /// The server was asked for the parts that are not loaded.
    pub is_loading: bool,
    /// Its messages, and those that they answer.
    ids: BTreeSet<MessageId>,
    /// Those of them that are loaded.
    seqs: BTreeSet<Seq>,
    /// The position in the conversation to go back to.
    scroll: Scroll,
}

impl Thread {
    /// Adds a loaded message if it belongs here.
    pub(super) fn offer(&mut self, seq: Seq, message: &Message) {
        let belongs = [message.id].iter().chain(&message.about).any(|id| self.ids.contains(id));
        if belongs && !message.is_quiet() {
            self.ids.insert(message.id);
            self.seqs.insert(seq);
        }
    }
}

impl Chat {
    /// Opens the thread of a message with what is loaded of it.
    pub(crate) fn open_thread(&mut self, message: MessageId) {
        let scroll = self.thread.take().map_or(self.scroll, |thread| thread.scroll);
        let mut root = message;
        let mut ids = BTreeSet::from([root]);
        while let Some(parent) = self.seq_of(root).and_then(|seq| self.known(seq)?.about)
            && ids.insert(parent)
        {
            root = parent;
        }
        let mut thread = Thread { root, is_loading: false, ids, seqs: BTreeSet::new(), scroll };
        let later = self.messages.shown(self.seq_of(root).unwrap_or_default()..);
        later.for_each(|(seq, message)| thread.offer(*seq, message));
        self.thread = Some(thread);
        self.scroll = Scroll::Bottom;
        self.selection = None;
    }

    /// Goes back to the conversation. Returns false if no thread was open.
    pub(crate) fn close_thread(&mut self) -> bool {
        let Some(thread) = self.thread.take() else { return false };
        self.scroll = thread.scroll;
        self.selection = None;
        true
    }

    /// Whether the open thread has this message.
    pub(crate) fn is_in_thread(&self, message: MessageId) -> bool {
        self.thread.as_ref().is_some_and(|thread| thread.ids.contains(&message))
    }

    /// The messages of a range that the timeline shows.
    pub(crate) fn in_view(
        &self,
        seqs: impl RangeBounds<Seq>,
    ) -> impl DoubleEndedIterator<Item = (&Seq, &Message)> {
        self.messages.among(self.thread.as_ref().map(|thread| &thread.seqs), seqs)
    }

    /// The parts of a range that the timeline shows as not loaded.
    pub(crate) fn gaps_in_view(&self, seqs: Range<Seq>) -> Vec<Range<Seq>> {
        if self.thread.is_some() { Vec::new() } else { self.messages.gaps(seqs) }
    }
}
