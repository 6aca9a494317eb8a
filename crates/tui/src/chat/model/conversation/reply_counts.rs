//! The numbers of replies that the servers have counted, by blocks of sequence numbers.

use rustchat_chat::ids::{Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_wire::message::ReplyCounts;
use std::collections::BTreeMap;

/// Sequence numbers per request.
const BLOCK: u64 = limits::FETCH_MESSAGES;
/// Minimum time between two requests, so that a flood of replies causes few. In milliseconds.
const PAUSE_MS: u64 = 250;
/// A failed or incomplete count is requested again after this time, in milliseconds.
const RETRY_MS: u64 = 10_000;

#[derive(Clone, Debug)]
struct Block {
    /// [`ThreadSizes::version`] at the time of the request.
    version: u64,
    /// By the sequence number of the root.
    replies: BTreeMap<Seq, u64>,
    /// Set if the counts are only lower bounds.
    retry_ms: Option<u64>,
}

/// The number of replies to a message.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ReplyCount {
    pub replies: u64,
    /// If false, there may be more.
    pub is_exact: bool,
}

impl ReplyCount {
    /// For the screen: `3 replies`, or `3+ replies` if there may be more.
    pub(crate) fn label(self) -> String {
        if self.is_exact { self.exact_words() } else { format!("{}+ replies", self.replies) }
    }

    /// For screen readers, which may skip a `+`: `3 replies`, or `at least 3 replies`.
    pub(crate) fn words(self) -> String {
        let prefix = if self.is_exact { "" } else { "at least " };
        format!("{prefix}{}", self.exact_words())
    }

    fn exact_words(self) -> String {
        format!("{} {}", self.replies, if self.replies == 1 { "reply" } else { "replies" })
    }
}

/// A request for the counts of one block.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CountRequest {
    pub seqs: SeqRange,
    version: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ThreadSizes {
    blocks: BTreeMap<u64, Block>,
    /// Grows whenever a count may have changed.
    version: u64,
    is_asking: bool,
    pause_until_ms: u64,
}

impl ThreadSizes {
    pub(crate) const fn invalidate(&mut self) {
        self.version += 1;
    }

    /// The servers' count. It is exact if no server was missing, and no reply or deletion has
    /// arrived since.
    pub(super) fn of(&self, seq: Seq) -> ReplyCount {
        self.blocks.get(&(seq.0 / BLOCK)).map_or_else(ReplyCount::default, |block| ReplyCount {
            replies: block.replies.get(&seq).copied().unwrap_or(0),
            is_exact: block.retry_ms.is_none() && block.version == self.version,
        })
    }

    pub(super) const fn is_asking(&self) -> bool {
        self.is_asking
    }

    /// The times at which a request may become due.
    pub(crate) fn due_ms(&self) -> impl Iterator<Item = u64> {
        self.blocks.values().filter_map(|block| block.retry_ms).chain([self.pause_until_ms])
    }

    pub(crate) const fn may_ask(&self, now_ms: u64) -> bool {
        !self.is_asking && now_ms >= self.pause_until_ms
    }

    /// Begins a request for the first of these messages whose count is missing or outdated.
    pub(crate) fn ask(
        &mut self,
        shown: &[Seq],
        all: SeqRange,
        now_ms: u64,
    ) -> Option<CountRequest> {
        if !self.may_ask(now_ms) {
            return None;
        }
        let is_due =
            |it: &Block| it.version != self.version || it.retry_ms.is_some_and(|ms| ms <= now_ms);
        let mut blocks = shown.iter().map(|seq| seq.0 / BLOCK);
        let first = Seq(blocks.find(|at| self.blocks.get(at).is_none_or(is_due))? * BLOCK);
        self.is_asking = true;
        let seqs = SeqRange::new(first.max(all.from), first.saturating_add(BLOCK - 1).min(all.to));
        Some(CountRequest { seqs, version: self.version })
    }

    /// `counts` is `None` if the request has failed.
    pub(crate) fn on_answer(
        &mut self,
        request: CountRequest,
        counts: Option<ReplyCounts>,
        now_ms: u64,
    ) {
        // Without a request, the conversation was reset meanwhile.
        if !std::mem::take(&mut self.is_asking) {
            return;
        }
        self.pause_until_ms = now_ms + PAUSE_MS;
        let is_exact = counts.as_ref().is_some_and(|counts| !counts.is_incomplete);
        let threads = counts.into_iter().flat_map(|counts| counts.threads);
        let block = Block {
            version: request.version,
            replies: threads.map(|thread| (thread.seq, thread.replies)).collect(),
            retry_ms: (!is_exact).then_some(now_ms + RETRY_MS),
        };
        self.blocks.insert(request.seqs.from.0 / BLOCK, block);
    }
}
