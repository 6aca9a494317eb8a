//! Sets of messages, stored as ranges of seqs.

use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use std::collections::BTreeMap;

/// A set of seqs for each conversation. Its ranges ascend, and never touch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SeqSets(BTreeMap<ConversationId, Vec<SeqRange>>);

impl SeqSets {
    pub fn insert(&mut self, conversation: ConversationId, seqs: SeqRange) {
        if seqs.is_empty() {
            return;
        }
        let ranges = self.0.entry(conversation).or_default();
        let start = ranges.partition_point(|range| range.to.next() < seqs.from);
        let end = ranges.partition_point(|range| range.from <= seqs.to.next());
        let merged = ranges.drain(start..end).fold(seqs, |merged, range| {
            SeqRange::new(merged.from.min(range.from), merged.to.max(range.to))
        });
        ranges.insert(start, merged);
    }

    /// The parts of `seqs` that are in the set, in ascending order.
    pub fn within(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
    ) -> impl Iterator<Item = SeqRange> {
        let ranges = self.0.get(&conversation).map_or(&[][..], Vec::as_slice);
        let start = ranges.partition_point(|range| range.to < seqs.from);
        let clipped = ranges
            .iter()
            .skip(start)
            .map(move |range| SeqRange::new(range.from.max(seqs.from), range.to.min(seqs.to)));
        clipped.take_while(|range| !range.is_empty())
    }

    /// The parts of `seqs` that are not in the set, in ascending order.
    pub fn gaps(&self, conversation: ConversationId, seqs: SeqRange) -> Vec<SeqRange> {
        let mut gaps = Vec::new();
        let mut next: Seq = seqs.from;
        for range in self.within(conversation, seqs) {
            if range.from > next {
                gaps.push(SeqRange::new(next, range.from.previous()));
            }
            next = range.to.next();
        }
        gaps.extend(Some(SeqRange::new(next, seqs.to)).filter(|rest| !rest.is_empty()));
        gaps
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rand::rngs::StdRng;
    use rustchat_chat::scripts::seeds;
    use std::collections::BTreeSet;

    fn range(rng: &mut StdRng) -> SeqRange {
        let from = rng.random_range(1..40);
        SeqRange::new(Seq(from), Seq(from + rng.random_range(0..9) - 1))
    }

    #[test]
    fn ranges_hold_the_same_seqs_as_a_plain_set() {
        let id = ConversationId(1);
        seeds(500, |rng| {
            let mut sets = SeqSets::default();
            let mut plain = BTreeSet::new();
            for _ in 0..10 {
                let added = range(rng);
                sets.insert(id, added);
                plain.extend(added.iter());
                let asked = range(rng);
                let (inside, outside): (Vec<Seq>, Vec<Seq>) =
                    asked.iter().partition(|seq| plain.contains(seq));
                let within: Vec<SeqRange> = sets.within(id, asked).collect();
                assert!(within.is_sorted_by(|a, b| a.to.next() < b.from), "{within:?}");
                assert!(within.into_iter().flat_map(SeqRange::iter).eq(inside));
                assert!(sets.gaps(id, asked).into_iter().flat_map(SeqRange::iter).eq(outside));
            }
        });
    }
}
