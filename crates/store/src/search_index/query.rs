//! Selects the messages of one part of the index that may match a search.

use super::part::{Bitmap, EDIT_TOKEN, Extent, Part, SENDER_PREFIX, SEPARATOR, sender_token};
use super::seq_sets::SeqSets;
use memchr::{memchr, memchr_iter, memmem};
use rustchat_chat::ids::SeqRange;
use rustchat_wire::history_filter::HistoryFilter;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::io;

/// Terms of a query that are looked up. Each costs a pass over the vocabulary, and a few long ones
/// already leave hardly any candidates.
const TERMS: usize = 12;
/// A term that matches more tokens of a part, as a single letter does, rules out too little to be
/// worth reading its postings.
const TOKENS_PER_TERM: usize = 4096;
/// Candidates with at most this many messages between them are read together, which is cheaper than
/// two requests to the store.
const NEARBY: u64 = 32;

/// Conditions that every matching message fulfils. Ignoring one only adds candidates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Query {
    /// Substrings of the vocabulary. A candidate has a matching token for each.
    required: Vec<Vec<u8>>,
    /// Tokens of senders that no candidate has.
    excluded: BTreeSet<Vec<u8>>,
}

impl Query {
    /// `None` if the filter has no condition that the index can check.
    pub(super) fn of(filter: &HistoryFilter) -> Option<Self> {
        let mut terms = filter.pattern().terms();
        terms.sort_by_key(|term| Reverse(term.text.len()));
        let terms = terms.iter().take(TERMS);
        let mut required: Vec<Vec<u8>> = terms
            .map(|term| needle(term.text.as_bytes(), term.is_prefix, term.is_suffix))
            .collect();
        required.extend(filter.sender().map(|user| needle(&sender_token(user), true, true)));
        required.extend(filter.is_for_edits().then(|| needle(EDIT_TOKEN, true, true)));
        let excluded: BTreeSet<_> =
            filter.excluded_senders().iter().copied().map(sender_token).collect();
        (!required.is_empty() || !excluded.is_empty()).then_some(Self { required, excluded })
    }

    /// Adds the part's messages that may match to `candidates`.
    pub(super) fn select(&self, part: &dyn Part, candidates: &mut SeqSets) -> io::Result<()> {
        let vocabulary = part.vocabulary()?;
        // Look up all terms first: if one is absent, no postings need to be read.
        let mut terms = Vec::new();
        for needle in &self.required {
            let found = matching_tokens(&vocabulary, needle).map(|(number, _)| number);
            let tokens: Vec<usize> = found.take(TOKENS_PER_TERM + 1).collect();
            match tokens.len() {
                0 => return Ok(()),
                1..=TOKENS_PER_TERM => terms.push(tokens),
                _ => {}
            }
        }
        let mut messages = Bitmap::full(part.message_count());
        for tokens in terms {
            messages.intersect(&part.messages_with(&tokens)?);
            if messages.is_empty() {
                return Ok(());
            }
        }
        if !self.excluded.is_empty() {
            let senders = matching_tokens(&vocabulary, &[SEPARATOR, SENDER_PREFIX]);
            let excluded = senders.filter(|(_, token)| self.excluded.contains(*token));
            let tokens: Vec<usize> = excluded.map(|(number, _)| number).collect();
            messages.subtract(&part.messages_with(&tokens)?);
        }
        add_ranges(&messages, &part.extents()?, candidates);
        Ok(())
    }
}

fn needle(text: &[u8], is_prefix: bool, is_suffix: bool) -> Vec<u8> {
    let separator = |is_wanted| if is_wanted { &[SEPARATOR][..] } else { &[] };
    [separator(is_prefix), text, separator(is_suffix)].concat()
}

/// The number and text of each token that contains `needle`, which may start or end with a
/// separator.
fn matching_tokens<'a>(
    vocabulary: &'a [u8],
    needle: &'a [u8],
) -> impl Iterator<Item = (usize, &'a [u8])> {
    let finder = memmem::Finder::new(needle);
    let leading = usize::from(needle.first() == Some(&SEPARATOR));
    // Always starts with the separator before the token `next`.
    let mut rest = vocabulary;
    let mut next = 0;
    std::iter::from_fn(move || {
        let inside = finder.find(rest)? + leading;
        let (before, after) = rest.split_at_checked(inside)?;
        let start = memchr::memrchr(SEPARATOR, before)? + 1;
        let end = inside + memchr(SEPARATOR, after)?;
        let token = rest.get(start..end)?;
        next += memchr_iter(SEPARATOR, before).count();
        rest = rest.get(end..)?;
        Some((next - 1, token))
    })
}

/// Converts message numbers to seqs.
fn add_ranges(messages: &Bitmap, extents: &[Extent], candidates: &mut SeqSets) {
    let mut numbers = messages.iter().map(|number| number as u64).peekable();
    let mut first_number = 0;
    for Extent { conversation, seqs } in extents {
        let end = first_number + seqs.count();
        while let Some(from) = numbers.next_if(|number| *number < end) {
            let mut to = from;
            while let Some(next) = numbers.next_if(|number| *number < end.min(to + NEARBY + 2)) {
                to = next;
            }
            let seq = |number: u64| seqs.from + (number - first_number);
            candidates.insert(*conversation, SeqRange::new(seq(from), seq(to)));
        }
        first_number = end;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_matching_token_is_found_once_with_its_number() {
        let found = |needle: &str| -> Vec<usize> {
            let tokens = matching_tokens(b"\ndb1\ndb17\nmdb1\nx\ndb1db1\n", needle.as_bytes());
            tokens.map(|(number, _)| number).collect()
        };
        assert_eq!(found("db1"), [0, 1, 2, 4]);
        assert_eq!(found("\ndb1"), [0, 1, 4]);
        assert_eq!(found("db1\n"), [0, 2, 4]);
        assert_eq!(found("\ndb1\n"), [0]);
        assert_eq!(found("1x"), [0; 0]);
    }
}
