//! Which loaded messages are up to date.
//!
//! A message may be changed by any later one, so what is loaded says nothing about it once there is
//! a gap after it. A page therefore brings the later changes of its messages, and a message is
//! loaded again if a gap has opened since.

use super::conversation::Chat;
use super::message::{Change, Content, Message};
use super::parts::{PageRequest, QuoteRequest};
use rustchat_chat::ids::{MessageId, Seq, UserId};
use std::collections::BTreeSet;
use std::ops::Range;

impl Chat {
    /// Whether a page may be requested.
    pub(crate) fn may_fetch(&self, now_ms: u64) -> bool {
        self.fetching.is_none() && self.fetch_after_ms <= now_ms
    }

    /// Whether an answer is awaited that may change how these messages or their quotes are shown.
    pub(crate) fn awaits(&self, seqs: Range<Seq>) -> bool {
        let last_missing = if self.fetching.is_some() { self.last_missing() } else { Seq::ZERO };
        self.messages.range(seqs).any(|(seq, message)| {
            let quote = message.about.and_then(|id| self.quote_requests.get(&id));
            matches!(quote, Some(QuoteRequest::Open(_))) || self.is_outdated(*seq, last_missing)
        })
    }

    /// The highest sequence number that is not loaded; 0 if all are.
    fn last_missing(&self) -> Seq {
        let gaps = self.messages.gaps(Seq::FIRST..self.last_seq.next());
        gaps.last().map_or(Seq::ZERO, |gap| gap.end.previous())
    }

    /// Whether a message that is not loaded may have changed this one unnoticed.
    fn is_outdated(&self, seq: Seq, last_missing: Seq) -> bool {
        self.current_to.get(&seq).copied().unwrap_or(seq) < last_missing
    }

    /// The newest pin, if its present text is not known.
    pub(crate) fn missing_pin(&self) -> Option<MessageId> {
        let pin = self.pins.last()?;
        let is_current = |seq| !self.is_outdated(seq, self.last_missing());
        (!self.seq_of(pin.message).is_some_and(is_current)).then_some(pin.message)
    }

    /// The outdated ones among these messages and the loaded messages that are shown with them.
    pub(crate) fn outdated(&self, shown: &[Seq]) -> BTreeSet<Seq> {
        let last_missing = self.last_missing();
        let mut seqs = BTreeSet::new();
        for message in shown.iter().filter_map(|seq| self.messages.get(seq)) {
            let ids = [message.id].into_iter().chain(message.about);
            let entries =
                ids.flat_map(|id| self.seqs_by_id.range((id, Seq::ZERO)..(id, last_missing)));
            seqs.extend(entries.map(|(_, seq)| *seq));
        }
        seqs.retain(|seq| self.is_outdated(*seq, last_missing));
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
        for (seq, mut message) in messages {
            if seq < self.first() {
                continue;
            }
            if !message.is_change() {
                self.drop_detached_changes(message.id);
            }
            let known = self.current_to.entry(seq).or_insert(seq);
            is_new |= *known < as_of;
            *known = as_of.max(*known);
            if seq <= to || self.messages.contains_key(&seq) {
                is_new |= self.put(me, seq, message);
            } else {
                self.index(seq, &mut message);
                self.detached.insert(seq, message);
            }
        }
        is_new
    }

    /// Drops the changes that an earlier answer has brought: they may have been undone since.
    fn drop_detached_changes(&mut self, id: MessageId) {
        let entries: Vec<_> =
            self.seqs_by_id.range((id, Seq::ZERO)..=(id, Seq::MAX)).copied().collect();
        for entry @ (_, seq) in entries {
            if self.detached.get(&seq).is_some_and(Message::is_change) {
                self.detached.remove(&seq);
                self.changes_cache.clear();
                self.current_to.remove(&seq);
                self.seqs_by_id.remove(&entry);
            }
        }
    }

    /// An answer brings only the last edit of a message. If that edit is deleted, the message is
    /// outdated: an earlier one may apply again.
    pub(super) fn on_deletion(&mut self, deleted: MessageId) {
        let is_edit = |message: &&Message| {
            message.id == deleted && matches!(message.content, Content::Change(Change::Edit(_)))
        };
        let edited = self.detached.values().find(is_edit).and_then(|edit| edit.about);
        if let Some(seq) = edited.and_then(|id| self.seq_of(id)) {
            self.current_to.remove(&seq);
        }
    }
}
