//! The loaded messages of a conversation, indexed so that finding what is on the screen costs the
//! same however many edits, deletions and reactions lie in between.

use super::message::Message;
use rustchat_chat::ids::Seq;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeBounds};

/// Messages by sequence number. There may be gaps.
#[derive(Clone, Debug, Default)]
pub(crate) struct Loaded {
    all: BTreeMap<Seq, Message>,
    /// Those that are not changes of other messages.
    shown: BTreeSet<Seq>,
    /// The first and the last sequence number of each stretch without a gap.
    stretches: BTreeMap<Seq, Seq>,
}

impl Loaded {
    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    pub(crate) fn get(&self, seq: &Seq) -> Option<&Message> {
        count_read();
        self.all.get(seq)
    }

    /// A change must stay a change, and a message a message.
    pub(super) fn get_mut(&mut self, seq: Seq) -> Option<&mut Message> {
        self.all.get_mut(&seq)
    }

    pub(crate) fn contains_key(&self, seq: &Seq) -> bool {
        self.all.contains_key(seq)
    }

    pub(crate) fn first_seq(&self) -> Option<Seq> {
        self.all.keys().next().copied()
    }

    pub(crate) fn last_seq(&self) -> Option<Seq> {
        self.all.keys().next_back().copied()
    }

    /// All messages of a range, also the changes. Not for code that runs for every key or frame.
    pub(crate) fn range(
        &self,
        seqs: impl RangeBounds<Seq>,
    ) -> impl DoubleEndedIterator<Item = (&Seq, &Message)> {
        self.all.range(seqs).inspect(|_| count_read())
    }

    /// The messages of a range that are not changes of others.
    pub(crate) fn shown(
        &self,
        seqs: impl RangeBounds<Seq>,
    ) -> impl DoubleEndedIterator<Item = (&Seq, &Message)> {
        self.among(None, seqs)
    }

    /// The same, or only those of a set.
    pub(super) fn among<'a>(
        &'a self,
        only: Option<&'a BTreeSet<Seq>>,
        seqs: impl RangeBounds<Seq>,
    ) -> impl DoubleEndedIterator<Item = (&'a Seq, &'a Message)> {
        only.unwrap_or(&self.shown).range(seqs).filter_map(|seq| Some((seq, self.get(seq)?)))
    }

    pub(super) fn shown_len(&self) -> usize {
        self.shown.len()
    }

    /// The parts of a range that are not loaded, in order.
    pub(crate) fn gaps(&self, seqs: Range<Seq>) -> Vec<Range<Seq>> {
        let mut gaps = Vec::new();
        let mut end = seqs.end;
        for (first, last) in self.stretches.range(..seqs.end).rev() {
            if last.next().max(seqs.start) < end {
                gaps.push(last.next().max(seqs.start)..end);
            }
            end = *first;
            if end <= seqs.start {
                break;
            }
        }
        if seqs.start < end {
            gaps.push(seqs.start..end);
        }
        gaps.reverse();
        gaps
    }

    /// Adds or replaces a message.
    pub(crate) fn insert(&mut self, seq: Seq, message: Message) {
        if message.is_change() {
            self.shown.remove(&seq);
        } else {
            self.shown.insert(seq);
        }
        if self.all.insert(seq, message).is_some() {
            return;
        }
        let last = self.stretches.remove(&seq.next()).unwrap_or(seq);
        let before = self.stretches.range(..seq).next_back().filter(|(_, last)| last.next() == seq);
        self.stretches.insert(before.map_or(seq, |(first, _)| *first), last);
    }

    /// Drops the messages before a sequence number.
    pub(super) fn unload(&mut self, first: Seq) {
        self.all = self.all.split_off(&first);
        self.shown = self.shown.split_off(&first);
        let mut kept = self.stretches.split_off(&first);
        if let Some((_, last)) = self.stretches.pop_last().filter(|(_, last)| *last >= first) {
            kept.insert(first, last);
        }
        self.stretches = kept;
    }
}

#[cfg(test)]
thread_local! {
    /// How often this thread has looked at a message.
    pub(crate) static READS: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

fn count_read() {
    #[cfg(test)]
    READS.set(READS.get() + 1);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::model::{Change, Content};
    use proptest::prelude::*;
    use rustchat_chat::ids::{ClusterId, DeviceId, MessageId, UserId};

    fn message(is_change: bool) -> Message {
        let cluster = ClusterId([1; 16]);
        Message {
            id: MessageId { origin: cluster, device: DeviceId([1; 16]), group: 0, number: 1 },
            at_ms: 0,
            sender: UserId { cluster, number: 1 },
            about: None,
            content: if is_change { Content::Change(Change::Nothing) } else { Content::Deleted },
        }
    }

    proptest! {
        #[test]
        fn the_indexes_agree_with_the_messages(
            steps in prop::collection::vec((1u64..30, 0..9), 0..60),
            (from, to) in (1u64..32, 1u64..32),
        ) {
            let mut loaded = Loaded::default();
            for (seq, step) in steps {
                match step {
                    0 => loaded.unload(Seq(seq)),
                    _ => loaded.insert(Seq(seq), message(step % 2 == 0)),
                }
            }
            let gaps = loaded.gaps(Seq(from)..Seq(to));
            prop_assert!(gaps.windows(2).all(|pair| pair[0].end < pair[1].start));
            let missing = (from..to).filter(|seq| !loaded.contains_key(&Seq(*seq)));
            prop_assert!(gaps.iter().flat_map(|gap| gap.start.0..gap.end.0).eq(missing));
            prop_assert!(loaded.shown(..).eq(loaded.range(..).filter(|(_, it)| !it.is_change())));
        }
    }
}
