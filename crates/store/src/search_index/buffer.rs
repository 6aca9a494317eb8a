//! The newest part of the index, in memory. It lists the tokens of each message, and is inverted
//! only when it becomes a segment.

use super::part::{Bitmap, EDIT_TOKEN, Extent, Part, SEPARATOR, push_extent, sender_token};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::search::for_each_token;
use rustchat_wire::history_filter::is_searchable;
use std::borrow::Cow;
use std::collections::HashMap;
use std::io;

/// Bytes that a token takes in the hash map, beside its text.
const MAP_ENTRY_BYTES: usize = 48;

#[derive(Debug)]
pub(super) struct Buffer {
    token_numbers: HashMap<Box<[u8]>, u32>,
    vocabulary: Vec<u8>,
    /// The token numbers of all messages, one message after the other.
    occurrences: Vec<u32>,
    /// For each message, the end of its tokens in `occurrences`.
    ends: Vec<u32>,
    extents: Vec<Extent>,
}

/// The content of a buffer, with its messages in the order of their conversations and seqs.
pub(super) struct Inverted<'a> {
    pub(super) extents: Vec<Extent>,
    pub(super) vocabulary: &'a [u8],
    /// The message numbers of all tokens, one token after the other. They ascend, but may repeat.
    postings: Vec<u32>,
    /// For each token, the end of its messages in `postings`.
    ends: Vec<u32>,
}

impl Inverted<'_> {
    /// The message numbers of each token.
    pub(super) fn postings(&self) -> impl Iterator<Item = &[u32]> {
        slices(&self.postings, &self.ends)
    }
}

fn slices<'a>(all: &'a [u32], ends: &'a [u32]) -> impl Iterator<Item = &'a [u32]> {
    (0..ends.len()).map(|index| slice(all, ends, index))
}

fn slice<'a>(all: &'a [u32], ends: &[u32], index: usize) -> &'a [u32] {
    let end_of = |index: usize| ends.get(index).map_or(0, |end| *end as usize);
    let start = index.checked_sub(1).map_or(0, end_of);
    all.get(start..end_of(index)).unwrap_or_default()
}

impl Default for Buffer {
    fn default() -> Self {
        Self {
            token_numbers: HashMap::new(),
            vocabulary: vec![SEPARATOR],
            occurrences: Vec::new(),
            ends: Vec::new(),
            extents: Vec::new(),
        }
    }
}

impl Buffer {
    /// An estimate of the memory in use, which exceeds the size of the segment.
    pub(super) fn bytes(&self) -> usize {
        let numbers = self.occurrences.len() + self.ends.len();
        self.token_numbers.len() * MAP_ENTRY_BYTES
            + 2 * self.vocabulary.len()
            + numbers * size_of::<u32>()
            + self.extents.len() * size_of::<Extent>()
    }

    pub(super) fn add(&mut self, run: &Run, scratch: &mut String) {
        let sender = self.number_of(&sender_token(run.sender));
        for body in &run.bodies {
            if is_searchable(body.kind, body.refers_to.is_some()) {
                self.occurrences.push(sender);
                if body.kind == BodyKind::Edit {
                    self.add_occurrence(EDIT_TOKEN);
                }
                for_each_token(body.data(), scratch, |token| self.add_occurrence(token.as_bytes()));
            }
            self.ends.push(self.occurrences.len() as u32);
        }
        push_extent(&mut self.extents, Extent { conversation: run.conversation, seqs: run.seqs() });
    }

    fn add_occurrence(&mut self, token: &[u8]) {
        let number = self.number_of(token);
        self.occurrences.push(number);
    }

    fn number_of(&mut self, token: &[u8]) -> u32 {
        if let Some(number) = self.token_numbers.get(token) {
            return *number;
        }
        let number = self.token_numbers.len() as u32;
        self.token_numbers.insert(token.into(), number);
        self.vocabulary.extend_from_slice(token);
        self.vocabulary.push(SEPARATOR);
        number
    }

    /// Groups the occurrences by token, with a counting sort.
    pub(super) fn invert(&self) -> Inverted<'_> {
        let mut counts = vec![0; self.token_numbers.len()];
        for token in &self.occurrences {
            if let Some(count) = counts.get_mut(*token as usize) {
                *count += 1;
            }
        }
        // Each starts at its token's first position, and ends behind the last one.
        let mut positions: Vec<u32> = counts
            .into_iter()
            .scan(0, |total, count| Some(std::mem::replace(total, *total + count)))
            .collect();
        let mut postings = vec![0; self.occurrences.len()];
        let mut extents = Vec::new();
        let mut new_number = 0;
        for (extent, first_number) in self.sorted_extents() {
            push_extent(&mut extents, extent);
            for number in first_number..first_number + extent.seqs.count() as usize {
                for token in slice(&self.occurrences, &self.ends, number) {
                    if let Some(position) = positions.get_mut(*token as usize)
                        && let Some(posting) = postings.get_mut(*position as usize)
                    {
                        *posting = new_number;
                        *position += 1;
                    }
                }
                new_number += 1;
            }
        }
        Inverted { extents, vocabulary: &self.vocabulary, postings, ends: positions }
    }

    /// Each extent with the number of its first message. Messages arrive a few at a time, and
    /// sorting lets those of one conversation share an extent.
    fn sorted_extents(&self) -> Vec<(Extent, usize)> {
        let numbered = self.extents.iter().scan(0, |next, extent| {
            Some((*extent, std::mem::replace(next, *next + extent.seqs.count() as usize)))
        });
        let mut extents: Vec<_> = numbered.collect();
        extents.sort_by_key(|(extent, _)| (extent.conversation, extent.seqs.from));
        extents
    }
}

impl Part for Buffer {
    fn message_count(&self) -> usize {
        self.ends.len()
    }

    fn vocabulary(&self) -> io::Result<Cow<'_, [u8]>> {
        Ok(Cow::Borrowed(&self.vocabulary))
    }

    fn messages_with(&self, tokens: &[usize]) -> io::Result<Bitmap> {
        let mut wanted = Bitmap::empty(self.token_numbers.len());
        tokens.iter().for_each(|token| wanted.insert(*token));
        let mut messages = Bitmap::empty(self.message_count());
        for (number, tokens) in slices(&self.occurrences, &self.ends).enumerate() {
            if tokens.iter().any(|token| wanted.contains(*token as usize)) {
                messages.insert(number);
            }
        }
        Ok(messages)
    }

    fn extents(&self) -> io::Result<Cow<'_, [Extent]>> {
        Ok(Cow::Borrowed(&self.extents))
    }
}
