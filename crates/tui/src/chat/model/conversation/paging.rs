//! The requests of a conversation for pages of its history and for quoted messages.

use rustchat_chat::ids::{MessageId, Seq, SeqRange};
use std::collections::BTreeMap;

/// A failed page or quote is requested again after this time, in milliseconds.
const FETCH_AGAIN_MS: u64 = 1_000;

/// A page that was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PageRequest {
    /// Its last sequence number. Later messages in the answer are changes.
    pub to: Seq,
    /// The conversation's last sequence number at that time. The answer has all changes up to it.
    pub as_of: Seq,
}

/// Servers do not report what retention removes, so the oldest loaded messages are requested again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum RetentionCheck {
    /// Nothing is loaded yet.
    #[default]
    Unplanned,
    /// Due at this Unix time in milliseconds.
    At(u64),
    /// The last answer has removed messages, so the next ones may be gone, too.
    Again,
}

/// The request for a quoted message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum QuoteRequest {
    /// Waits for its answer; the conversation's last sequence number at the time of the request.
    Open(Seq),
    /// It has failed, and is not repeated before this Unix time in milliseconds.
    Failed(u64),
    /// The message does not exist, and is not requested again.
    Missing,
}

/// One page is requested at a time, and each quote once.
#[derive(Clone, Debug, Default)]
pub(crate) struct Paging {
    /// Retention has removed the messages up to this sequence number, as far as pages have shown.
    pub removed_upto: Seq,
    pub retention_check: RetentionCheck,
    /// Skipped messages, the newest of which are to be loaded in the background.
    pub backfill: Option<SeqRange>,
    fetching: Option<PageRequest>,
    /// No page is requested before this time. Unix time in milliseconds.
    fetch_after_ms: u64,
    /// Consecutive page requests that failed.
    failures: u32,
    quotes: BTreeMap<MessageId, QuoteRequest>,
}

impl Paging {
    /// Whether a page may be requested.
    pub(crate) fn may_fetch(&self, now_ms: u64) -> bool {
        self.fetching.is_none() && self.fetch_after_ms <= now_ms
    }

    pub(super) const fn is_fetching(&self) -> bool {
        self.fetching.is_some()
    }

    /// After a failure, every second attempt asks the server alone, which is safe because later
    /// changes arrive like any message.
    pub(crate) const fn tries_quorum(&self) -> bool {
        self.failures.is_multiple_of(2)
    }

    pub(crate) const fn begin_page(&mut self, request: PageRequest) {
        self.fetching = Some(request);
    }

    pub(crate) const fn end_page(&mut self) -> Option<PageRequest> {
        self.fetching.take()
    }

    pub(crate) const fn on_success(&mut self) {
        self.failures = 0;
    }

    /// Returns whether it is the first failure in a row.
    pub(crate) const fn on_failure(&mut self, now_ms: u64) -> bool {
        self.failures = self.failures.saturating_add(1);
        self.fetch_after_ms = now_ms + FETCH_AGAIN_MS;
        self.failures == 1
    }

    pub(crate) fn may_quote(&self, id: MessageId, now_ms: u64) -> bool {
        match self.quotes.get(&id) {
            None => true,
            Some(QuoteRequest::Failed(until_ms)) => *until_ms <= now_ms,
            Some(QuoteRequest::Open(_) | QuoteRequest::Missing) => false,
        }
    }

    pub(super) fn awaits_quote(&self, id: MessageId) -> bool {
        matches!(self.quotes.get(&id), Some(QuoteRequest::Open(_)))
    }

    pub(crate) fn begin_quote(&mut self, id: MessageId, as_of: Seq) {
        self.quotes.insert(id, QuoteRequest::Open(as_of));
    }

    /// Returns the `as_of` of the request, if it is open.
    pub(crate) fn end_quote(&mut self, id: MessageId) -> Option<Seq> {
        let QuoteRequest::Open(as_of) = self.quotes.remove(&id)? else { return None };
        Some(as_of)
    }

    pub(crate) fn on_quote_failed(&mut self, id: MessageId, now_ms: u64) {
        self.quotes.insert(id, QuoteRequest::Failed(now_ms + FETCH_AGAIN_MS));
    }

    pub(crate) fn on_quote_missing(&mut self, id: MessageId) {
        self.quotes.insert(id, QuoteRequest::Missing);
    }

    pub(super) fn forget_quotes(&mut self) {
        self.quotes.clear();
    }

    pub(crate) fn waits_to_retry(&self, now_ms: u64) -> bool {
        let waits = |it: &QuoteRequest| matches!(it, QuoteRequest::Failed(ms) if *ms > now_ms);
        self.fetch_after_ms > now_ms || self.quotes.values().any(waits)
    }
}
