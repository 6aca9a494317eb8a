//! The visible part of a conversation: the scroll position, the selection and the open thread.

use super::loaded::Loaded;
use super::message::{At, Message};
use rustchat_chat::ids::{MessageId, Seq};
use std::collections::BTreeSet;

/// Scroll position of the timeline.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Scroll {
    /// Follows the last message.
    #[default]
    Bottom,
    /// The first visible line is `line` lines below the first line of message `seq`; negative means
    /// above.
    At {
        /// Sequence number of a message, or `Seq::MAX` for the rows after the last one.
        seq: Seq,
        line: i64,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Selection {
    pub at: At,
    /// Which of its links was copied last, from 1; 0 before the first.
    pub link: usize,
    /// The message's details, once the user has asked for them.
    pub details: Vec<String>,
    /// Enter and the editing keys act on it. Otherwise it is only marked, and they go to the input.
    pub has_focus: bool,
}

/// The progress of loading the open thread's replies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ThreadState {
    /// It has only the loaded replies. A server is asked as soon as there is one.
    Unasked,
    Loading,
    Complete,
    /// The request has failed, or servers that store replies did not answer.
    Incomplete,
}

/// A message with all its replies. While a thread is open, the timeline shows nothing else.
#[derive(Clone, Debug)]
pub(crate) struct Thread {
    /// The message that began it, as far as that is known.
    pub root: MessageId,
    /// The message by which the user has opened it.
    pub opened_at: MessageId,
    pub state: ThreadState,
    /// Whether its replies notify the user; `None` if that is unknown, or cannot be changed.
    pub is_following: Option<bool>,
    /// Its messages, and those that they answer.
    ids: BTreeSet<MessageId>,
    /// Those of them that are loaded.
    seqs: BTreeSet<Seq>,
    /// The position in the conversation to go back to.
    scroll: Scroll,
}

impl Thread {
    /// Adds a loaded message if it belongs here. Returns whether it does.
    pub(super) fn offer(&mut self, seq: Seq, message: &Message) -> bool {
        let mut links = [Some(message.id), message.about, message.thread_parent()].into_iter();
        let belongs =
            !message.is_quiet() && links.any(|id| id.is_some_and(|id| self.ids.contains(&id)));
        if belongs {
            self.ids.insert(message.id);
            self.seqs.insert(seq);
        }
        belongs
    }

    /// Adds a message of the thread, and the loaded replies to it.
    pub(crate) fn include(&mut self, messages: &Loaded, id: MessageId) {
        self.seqs.extend(messages.seq_of(id).filter(|seq| messages.contains_key(seq)));
        if self.ids.insert(id) {
            for (seq, reply) in messages.replies_to(id) {
                self.ids.insert(reply.id);
                self.seqs.insert(seq);
            }
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Viewport {
    pub scroll: Scroll,
    /// How far blocks of code are scrolled sideways, in cells.
    pub code_column: usize,
    pub selection: Option<Selection>,
    pub thread: Option<Thread>,
    /// Long messages that the user has unfolded.
    unfolded: BTreeSet<At>,
}

impl Viewport {
    /// Opens the thread of a message with what is loaded of it.
    pub(crate) fn open_thread(&mut self, messages: &Loaded, message: MessageId) {
        let scroll = self.thread.take().map_or(self.scroll, |thread| thread.scroll);
        let root = messages.root_of(message);
        let mut thread = Thread {
            root,
            opened_at: message,
            state: ThreadState::Unasked,
            is_following: None,
            ids: BTreeSet::new(),
            seqs: BTreeSet::new(),
            scroll,
        };
        thread.include(messages, root);
        thread.include(messages, message);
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

    pub(super) fn thread_seqs(&self) -> Option<&BTreeSet<Seq>> {
        self.thread.as_ref().map(|thread| &thread.seqs)
    }

    pub(crate) fn is_unfolded(&self, at: At) -> bool {
        self.unfolded.contains(&at)
    }

    /// The parts of one long text are folded and unfolded together.
    pub(crate) fn toggle_fold(&mut self, at: At, parts: Vec<At>) {
        if self.is_unfolded(at) {
            self.unfolded.retain(|unfolded| !parts.contains(unfolded));
        } else {
            self.unfolded.extend(parts);
        }
    }

    pub(super) fn forget(&mut self) {
        *self = Self { code_column: self.code_column, ..Self::default() };
    }
}
