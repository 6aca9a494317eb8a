//! The interface that the buffer and the segments share.
//!
//! A part numbers its messages from 0, in the order of its extents, and its tokens from 0, in the
//! order of its vocabulary.

use rustchat_chat::ids::{ConversationId, SeqRange, UserId};
use std::borrow::Cow;
use std::io;

/// Precedes and follows each token in a vocabulary, so that one substring search finds prefixes,
/// suffixes and whole tokens alike.
pub(super) const SEPARATOR: u8 = b'\n';
/// The first byte of the token that names a message's sender.
pub(super) const SENDER_PREFIX: u8 = 1;
/// The token that every edit has.
pub(super) const EDIT_TOKEN: &[u8] = &[2];

/// Consecutive messages of one conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Extent {
    pub(super) conversation: ConversationId,
    pub(super) seqs: SeqRange,
}

/// Appends an extent, or extends the last one.
pub(super) fn push_extent(extents: &mut Vec<Extent>, next: Extent) {
    match extents.last_mut() {
        Some(last)
            if last.conversation == next.conversation && last.seqs.to.next() == next.seqs.from =>
        {
            last.seqs.to = next.seqs.to;
        }
        _ => extents.push(next),
    }
}

/// The token of a sender. It consists of control characters, so that no word of a query matches it.
pub(super) fn sender_token(user: UserId) -> Vec<u8> {
    let bytes = user.cluster.0.into_iter().chain(user.number.to_be_bytes());
    let nibbles = bytes.flat_map(|byte| [0x10 | byte >> 4, 0x10 | byte & 0xf]);
    std::iter::once(SENDER_PREFIX).chain(nibbles).collect()
}

/// A set of small numbers.
#[derive(Clone, Debug)]
pub(super) struct Bitmap(Vec<u64>);

impl Bitmap {
    /// An empty set for numbers below `count`.
    pub(super) fn empty(count: usize) -> Self {
        Self(vec![0; count.div_ceil(64)])
    }

    /// A set of at least the numbers below `count`.
    pub(super) fn full(count: usize) -> Self {
        Self(vec![u64::MAX; count.div_ceil(64)])
    }

    pub(super) fn insert(&mut self, number: usize) {
        if let Some(word) = self.0.get_mut(number / 64) {
            *word |= 1 << (number % 64);
        }
    }

    pub(super) fn contains(&self, number: usize) -> bool {
        self.0.get(number / 64).is_some_and(|word| word >> (number % 64) & 1 == 1)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.iter().all(|word| *word == 0)
    }

    pub(super) fn intersect(&mut self, other: &Self) {
        self.0.iter_mut().zip(&other.0).for_each(|(word, other)| *word &= other);
    }

    pub(super) fn subtract(&mut self, other: &Self) {
        self.0.iter_mut().zip(&other.0).for_each(|(word, other)| *word &= !other);
    }

    /// The numbers in ascending order.
    pub(super) fn iter(&self) -> impl Iterator<Item = usize> {
        self.0.iter().enumerate().flat_map(|(index, word)| {
            let without_lowest = |rest: &u64| Some(rest & rest.wrapping_sub(1));
            let rests = std::iter::successors(Some(*word), without_lowest);
            let rests = rests.take_while(|rest| *rest != 0);
            rests.map(move |rest| index * 64 + rest.trailing_zeros() as usize)
        })
    }
}

/// An inverted index of some messages.
pub(super) trait Part {
    fn message_count(&self) -> usize;

    /// All tokens, each between two [`SEPARATOR`]s.
    fn vocabulary(&self) -> io::Result<Cow<'_, [u8]>>;

    /// The messages that have any of these tokens, whose numbers ascend.
    fn messages_with(&self, tokens: &[usize]) -> io::Result<Bitmap>;

    fn extents(&self) -> io::Result<Cow<'_, [Extent]>>;
}
