//! The messages and files that may be gone after more disks were lost than the copies cover.

use super::conversation::Conversation;
use super::message::Message;
use super::names::Token;
use std::collections::BTreeSet;

/// One such loss. Messages are named by conversation and seq.
#[derive(Clone, Default)]
pub(crate) struct Loss {
    /// The messages that a surviving holder had.
    pub spared: BTreeSet<(u64, u64)>,
    /// Those of whose file the surviving holders had every chunk.
    pub spared_files: BTreeSet<(u64, u64)>,
    /// Until the cluster has healed, new messages may belong to a holder that is gone.
    end: Option<End>,
}

#[derive(Clone, Copy)]
struct End {
    index: u64,
    /// The first text after it. A file's chunks are older than its message.
    token: Token,
}

#[derive(Clone, Default)]
pub(crate) struct Losses(Vec<Loss>);

impl Losses {
    pub(crate) fn add(&mut self, loss: Loss) {
        self.0.push(loss);
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the cluster has yet to heal from one.
    pub(crate) fn is_ongoing(&self) -> bool {
        self.0.iter().any(|loss| loss.end.is_none())
    }

    pub(crate) fn affect(&self, message: &Message) -> bool {
        self.0.iter().any(|loss| {
            loss.end.is_none_or(|end| message.index <= end.index)
                && !loss.spared.contains(&(message.conversation, message.seq))
        })
    }

    pub(crate) fn affect_any_of(&self, conversation: &Conversation) -> bool {
        !self.is_empty() && conversation.messages.iter().any(|message| self.affect(message))
    }

    pub(super) fn affect_file_of(&self, message: &Message) -> bool {
        let affects_chunks = |loss: &Loss| {
            loss.end.is_none_or(|end| Token::of(&message.text) < Some(end.token))
                && !loss.spared_files.contains(&(message.conversation, message.seq))
        };
        self.affect(message) || self.0.iter().any(affects_chunks)
    }

    /// The cluster has healed at `index`, before the text with this token was written.
    pub(super) fn end(&mut self, index: u64, token: Token) {
        for loss in &mut self.0 {
            loss.end.get_or_insert(End { index, token });
        }
    }

    /// The cluster continues from `index`, and uses later indexes and seqs again.
    pub(super) fn rewind(&mut self, index: u64, is_kept: impl Fn(&(u64, u64)) -> bool) {
        for loss in &mut self.0 {
            loss.spared.retain(&is_kept);
            loss.spared_files.retain(&is_kept);
            // A state from before the end may still name holders that are gone.
            loss.end.take_if(|end| index < end.index);
        }
    }
}
