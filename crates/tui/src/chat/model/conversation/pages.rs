//! Which loaded messages are up to date.
//!
//! A message may be changed by any later one, so what is loaded says nothing about it once there is
//! a gap after it. A page therefore brings the later changes of its messages, and a message is
//! loaded again if a gap has opened since.

use super::Chat;
use super::message::Message;
use super::paging::PageRequest;
use rustchat_chat::ids::{MessageId, Seq, UserId};
use std::collections::BTreeSet;
use std::ops::Range;

impl Chat {
    /// Whether an answer is awaited that may change how these messages or their quotes are shown.
    pub(crate) fn awaits(&self, seqs: Range<Seq>) -> bool {
        let last_missing = if self.paging.is_fetching() { self.last_missing() } else { Seq::ZERO };
        self.messages.range(seqs).any(|(seq, message)| {
            message.about.is_some_and(|id| self.paging.awaits_quote(id))
                || self.messages.is_outdated(*seq, last_missing)
        })
    }

    /// Whether a message is missing, and an answer is awaited that may bring it.
    pub(crate) fn is_loading(&self, seq: Seq) -> bool {
        let exists = (self.first()..=self.last_seq).contains(&seq);
        exists && self.paging.is_fetching() && !self.messages.contains_key(&seq)
    }

    /// The highest sequence number that is not loaded; 0 if all are.
    fn last_missing(&self) -> Seq {
        let gaps = self.messages.gaps(Seq::FIRST..self.last_seq.next());
        gaps.last().map_or(Seq::ZERO, |gap| gap.end.previous())
    }

    /// The newest pin, if its present text is not known.
    pub(crate) fn missing_pin(&self) -> Option<MessageId> {
        let pin = self.pins.last()?;
        let is_current = |seq| !self.messages.is_outdated(seq, self.last_missing());
        (!self.messages.seq_of(pin.message).is_some_and(is_current)).then_some(pin.message)
    }

    /// The outdated ones among these messages and the loaded messages that are shown with them.
    pub(crate) fn outdated(&self, shown: &[Seq]) -> BTreeSet<Seq> {
        let last_missing = self.last_missing();
        let mut seqs = BTreeSet::new();
        for message in shown.iter().filter_map(|seq| self.messages.get(seq)) {
            let ids = [message.id].into_iter().chain(message.about);
            for id in ids {
                seqs.extend(self.messages.seqs_of(id).take_while(|seq| *seq < last_missing));
            }
        }
        seqs.retain(|seq| self.messages.is_outdated(*seq, last_missing));
        seqs
    }

    /// Adds messages of an answer that has all their changes up to `as_of`. Those up to `to` belong
    /// into the timeline. Returns whether anything was new.
    pub(crate) fn put_answer(
        &mut self,
        me: Option<UserId>,
        messages: Vec<(Seq, Message)>,
        PageRequest { to, as_of }: PageRequest,
    ) -> bool {
        let mut is_new = false;
        for (seq, message) in messages {
            if seq < self.first() {
                continue;
            }
            if !message.is_change() {
                self.messages.drop_detached_changes(message.id);
            }
            is_new |= self.messages.set_current(seq, as_of);
            if seq <= to || self.messages.contains_key(&seq) {
                is_new |= self.put(me, seq, message);
            } else {
                self.messages.add_detached(seq, message);
            }
        }
        is_new
    }
}
