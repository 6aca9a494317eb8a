//! Adds messages to a conversation and unloads them, and keeps its count of unread ones right.

use super::Chat;
use super::message::{Change, Content, Message};
use super::viewport::Scroll;
use rustchat_chat::ids::{Seq, UserId};

/// Messages kept per conversation. Beyond this, the oldest are unloaded and fetched again when
/// needed.
const LOADED: usize = 20_000;
/// The same with edits, deletions and reactions. Unloading them would also unload the messages that
/// are in view before them.
const LOADED_WITH_CHANGES: usize = 10 * LOADED;

impl Chat {
    /// Adds a message, or replaces it with its tombstone. Returns false if it was loaded already.
    pub(crate) fn put(&mut self, me: Option<UserId>, seq: Seq, message: Message) -> bool {
        if let Some(loaded) = self.messages.get(&seq) {
            if message.is_tombstone() && !loaded.is_tombstone() {
                self.messages.replace(seq, message);
                self.recount(me);
            } else if message.metadata.is_some() && !loaded.is_tombstone() {
                // An own message is added from the outbox first, where it has none.
                self.messages.set_metadata(seq, message);
            }
            return false;
        }
        if seq < self.first() {
            return false;
        }
        self.messages.remove_detached(seq);
        let is_deletion = message.content == Content::Change(Change::Deletion);
        let deleted = if is_deletion { message.about } else { None };
        deleted.into_iter().for_each(|id| self.messages.on_deletion(id));
        if Some(message.sender) == me && !message.is_quiet() {
            self.own.last = self.own.last.max(seq);
            // The servers also list the user's own `@all`.
            if seq > self.read.upto && self.attention.mentioned().contains(&seq) {
                self.attention.seen.add([seq]);
            }
        }
        let is_new = seq > self.last_seq;
        if let Some(thread) = &mut self.viewport.thread
            && thread.offer(seq, &message)
            && (is_new && Some(message.sender) == me)
        {
            // Writing in a thread follows it.
            thread.is_following = thread.is_following.map(|_| true);
        }
        let changed =
            [Some(seq), deleted.and_then(|id| self.messages.seq_of(id))].into_iter().flatten();
        let before = self.count_quiet(me, changed.clone());
        self.messages.add(seq, message);
        self.read.quiet = (self.read.quiet + self.count_quiet(me, changed)).saturating_sub(before);
        self.last_seq = self.last_seq.max(seq);
        true
    }

    /// How many of these messages are loaded and above `read`, but not unread. In a room, the
    /// server has counted those up to `counted_to`.
    fn count_quiet(&self, me: Option<UserId>, seqs: impl Iterator<Item = Seq>) -> u64 {
        let counted_to = self.room.as_ref().map_or(Seq::ZERO, |room| room.counted_to);
        let is_quiet = |seq: &Seq| {
            self.messages.get(seq).is_some_and(|message| match self.is_never_unread(message) {
                true => *seq > counted_to,
                false => Some(message.sender) == me,
            })
        };
        seqs.filter(|seq| *seq > self.read.upto).filter(is_quiet).count() as u64
    }

    /// Whether the message counts as unread for nobody.
    pub(crate) fn is_never_unread(&self, message: &Message) -> bool {
        message.is_quiet() || self.is_gone(message)
    }

    pub(crate) fn set_read(&mut self, me: Option<UserId>, read: Seq) {
        if read <= self.read.upto {
            return;
        }
        if let Some(upto) = self.room.as_ref().map(|room| room.counted_to.min(read)) {
            let passed =
                self.messages.range(self.read.upto.next()..).take_while(|(seq, _)| **seq <= upto);
            let quiet = passed.filter(|(_, message)| self.is_never_unread(message)).count() as u64;
            let mentions = self.mentions_after(self.read.upto) - self.mentions_after(upto);
            self.room.iter_mut().for_each(|room| room.subtract_read(quiet, mentions, read));
        }
        self.read.upto = read;
        self.attention.seen.on_read(read);
        self.recount(me);
    }

    /// Recomputes what depends on the user's ID.
    pub(crate) fn identify(&mut self, me: UserId) {
        let own = |(_, m): &(&Seq, &Message)| m.sender == me && !m.is_quiet();
        self.own.last = self.messages.shown(..).rev().find(own).map_or(Seq::ZERO, |(&seq, _)| seq);
        self.recount(Some(me));
    }

    /// Recomputes `quiet`.
    pub(crate) fn recount(&mut self, me: Option<UserId>) {
        let above = self.messages.range(self.read.upto.next()..).map(|(seq, _)| *seq);
        self.read.quiet =
            self.room.as_ref().map_or(0, |room| room.notes) + self.count_quiet(me, above);
    }

    /// Unloads the oldest messages above the limit, unless the user has scrolled up.
    pub(crate) fn trim(&mut self, me: Option<UserId>) {
        if self.viewport.scroll != Scroll::Bottom || self.viewport.thread.is_some() {
            return;
        }
        // A quarter at once, so that this is rare.
        let keep = if self.messages.shown_len() > LOADED {
            self.messages.shown(..).nth(LOADED / 4)
        } else if self.messages.len() > LOADED_WITH_CHANGES {
            self.messages.range(..).nth(LOADED_WITH_CHANGES / 4)
        } else {
            None
        };
        if let Some((&keep, _)) = keep {
            self.unload(keep);
            self.recount(me);
        }
    }

    /// Drops the messages that the user may no longer see, and their edits and reactions.
    pub(crate) fn unload_hidden(&mut self) {
        if self.messages.clear_changes_before(self.first()) {
            self.unload(self.first());
        }
    }

    /// Drops the messages before a sequence number.
    pub(crate) fn unload(&mut self, first: Seq) {
        self.messages.unload(first);
        self.paging.forget_quotes();
    }
}
