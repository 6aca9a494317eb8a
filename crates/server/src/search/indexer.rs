//! Keeps the search index up to date with this server's store, in the background.

use crate::handle::ServerHandle;
use crate::history::History;
use crate::state_reader::StateReader;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, LogIndex, SeqRange};
use rustchat_os::background;
use rustchat_store::StoreError;
use rustchat_store::search_index::{Epoch, FlushError, SearchIndex, SeqSets};
use rustchat_wire::status::SearchIndexStatus;
use std::ops::Bound;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// The time between two passes over the conversations. A search reads the messages of that time
/// from the store.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long to wait before unreadable messages or a failed write are tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// Conversations listed in one read of the state, during which apply waits.
const LISTED: usize = 1024;
/// Bytes of history that one step indexes: a few milliseconds of work.
const STEP_BYTES: usize = 256 * 1024;
/// Messages that are skipped after a damaged row, whose length is unknown.
const SKIPPED_AFTER_DAMAGE: u64 = 256;
/// A step during which a log entry was applied is followed by a pause of this many times its
/// length, so that indexing takes little from a flood of messages, and catches up afterwards.
const PAUSE_FACTOR: u32 = 40;
/// The longest such pause. A longer step has waited for something, not worked.
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// Why the index takes no more messages for now.
#[derive(Debug, thiserror::Error)]
enum Obstacle {
    /// An older version may still run on this data, and its scrub would leave the files behind.
    #[error("not all servers are upgraded")]
    OldFormat,
    #[error(transparent)]
    Flush(#[from] FlushError),
}

pub(crate) struct Indexer {
    history: History,
    state: StateReader,
    /// Messages that the store cannot read, or lacks.
    unreadable: SeqSets,
    /// When `unreadable` and `is_blocked` are reset.
    retry_at: Instant,
    /// The full buffer could not be written.
    is_blocked: bool,
    /// Why the last write of the buffer failed.
    obstacle: Option<Obstacle>,
    was_damaged: bool,
    /// The log index and the epoch at the start of the last pass.
    passed: Option<(LogIndex, Epoch)>,
    /// The messages that the current pass has yet to index.
    remaining: u64,
    status: watch::Sender<Option<SearchIndexStatus>>,
}

/// Runs until the server stops.
pub(crate) async fn run(server: ServerHandle, indexer: Indexer) {
    if let Err(error) = background::run("search-index", server.until_stop(indexer.run())).await {
        tracing::error!(%error, "the search index is not updated any more: searches are slower");
    }
}

impl Indexer {
    pub(crate) fn new(history: History, state: StateReader) -> Self {
        Self {
            history,
            state,
            unreadable: SeqSets::default(),
            retry_at: Instant::now() + RETRY_INTERVAL,
            is_blocked: false,
            obstacle: None,
            was_damaged: false,
            passed: None,
            remaining: 0,
            status: watch::Sender::new(None),
        }
    }

    pub(crate) fn status(&self) -> watch::Receiver<Option<SearchIndexStatus>> {
        self.status.subscribe()
    }

    fn publish(&self) {
        self.status.send_replace(Some(SearchIndexStatus {
            bytes: self.index().bytes(),
            unindexed: self.remaining,
            obstacle: self.obstacle.as_ref().map(Obstacle::to_string).unwrap_or_default(),
        }));
    }

    fn index(&self) -> &SearchIndex {
        self.history.search_index()
    }

    fn applied(&self) -> LogIndex {
        self.state.read(|r| r.applied)
    }

    /// Never returns, and blocks its thread at times. No failure here stops the server, because
    /// searches work without the index.
    async fn run(mut self) {
        let identity = self.history.own_store().identity();
        if let Err(error) = self.index().load(&identity, self.applied()) {
            self.rebuild(&error.to_string());
        }
        loop {
            // The pause comes first, so that a starting server serves its clients before this.
            sleep(INTERVAL).await;
            if let Err(error) = self.update().await {
                tracing::warn!(%error, "the search index waits for the store: searches are slower");
                sleep(RETRY_INTERVAL).await;
            }
        }
    }

    /// Indexes the messages that the store has now, unless the index is blocked.
    pub(crate) async fn update(&mut self) -> Result<(), StoreError> {
        self.maintain();
        let start = (self.applied(), self.index().epoch());
        if self.passed.replace(start) == Some(start) {
            return Ok(());
        }
        let missing = self.all_missing();
        self.remaining = missing.iter().map(|(_, seqs)| seqs.count()).sum();
        self.publish();
        for (id, seqs) in missing {
            // The list is incomplete after a scrub has cleared the index.
            if self.index().epoch() != start.1 {
                break;
            }
            self.add(id, seqs).await?;
        }
        // The last step may have filled the buffer.
        self.make_room();
        self.publish();
        Ok(())
    }

    fn all_missing(&self) -> Vec<(ConversationId, SeqRange)> {
        let mut missing = Vec::new();
        let mut after = Bound::Unbounded;
        loop {
            let ids = self.state.read(|r| r.state.conversation_ids(after, LISTED));
            let Some(last) = ids.last() else { return missing };
            after = Bound::Excluded(*last);
            for id in ids {
                missing.extend(self.missing(id).into_iter().map(|seqs| (id, seqs)));
            }
        }
    }

    fn maintain(&mut self) {
        self.index().expire_lookups();
        let is_damaged = self.history.own_store().damage().get().is_some();
        if std::mem::replace(&mut self.was_damaged, is_damaged) && !is_damaged {
            // The repair may have replaced rows that were indexed with the wrong text.
            self.rebuild("the history was repaired");
        }
        if self.index().takes_reserve() {
            self.rebuild("new messages need its disk space");
        }
        // Each read of known damage would make its repair start over.
        if Instant::now() >= self.retry_at && !is_damaged {
            self.retry();
        }
    }

    fn rebuild(&mut self, why: &str) {
        tracing::warn!(why, "the search index is deleted: searches are slower until it is rebuilt");
        if let Err(error) = self.index().clear() {
            tracing::warn!(%error, "the old search index stays on the disk");
        }
        self.retry();
    }

    fn retry(&mut self) {
        self.unreadable = SeqSets::default();
        self.is_blocked = false;
        self.passed = None;
        self.retry_at = Instant::now() + RETRY_INTERVAL;
    }

    /// The messages of a conversation that this server stores, and has yet to index.
    fn missing(&self, id: ConversationId) -> Vec<SeqRange> {
        let kept = self.state.read(|r| {
            SeqRange::new(r.state.removed_upto(id).next(), r.state.last_seq(id).unwrap_or_default())
        });
        let missing = self.index().missing(id, kept).into_iter();
        let held = missing.flat_map(|seqs| self.history.held_parts(id, seqs));
        held.flat_map(|seqs| self.unreadable.gaps(id, seqs)).collect()
    }

    async fn add(&mut self, id: ConversationId, mut seqs: SeqRange) -> Result<(), StoreError> {
        while !seqs.is_empty() {
            let applied = self.applied();
            let (rest, duration) = background::step(async {
                let start = Instant::now();
                (self.step(id, seqs).await, start.elapsed())
            })
            .await;
            let Some(rest) = rest? else { return Ok(()) };
            self.remaining =
                self.remaining.saturating_sub(seqs.count().saturating_sub(rest.count()));
            self.publish();
            seqs = rest;
            if self.applied() == applied {
                // An embedded store may never make this task wait, but a shutdown has to end it.
                tokio::task::yield_now().await;
            } else {
                sleep((duration * PAUSE_FACTOR).min(LONGEST_PAUSE)).await;
            }
        }
        Ok(())
    }

    /// Indexes the first messages of `seqs`, and returns the others. `None` if the index is blocked.
    async fn step(
        &mut self,
        id: ConversationId,
        seqs: SeqRange,
    ) -> Result<Option<SeqRange>, StoreError> {
        if !self.make_room() {
            return Ok(None);
        }
        let epoch = self.index().epoch();
        let stored = self.history.own_store().checkpoint().applied.map(|id| id.index);
        let is_store_behind = stored < Some(self.applied());
        let read_upto = match self.history.stored_runs(id, seqs, STEP_BYTES).await {
            Ok(runs) => {
                self.index().add(epoch, &runs);
                runs.last().map_or(seqs.to, |run| run.last_seq())
            }
            Err(StoreError::Damaged(_)) => seqs.to.min(seqs.from + (SKIPPED_AFTER_DAMAGE - 1)),
            Err(error) => return Err(error),
        };
        let lacking = self.index().missing(id, SeqRange::new(seqs.from, read_upto));
        if is_store_behind || self.index().epoch() != epoch {
            // The next pass may find them.
            self.passed = self.passed.filter(|_| lacking.is_empty());
        } else {
            lacking.into_iter().for_each(|seqs| self.unreadable.insert(id, seqs));
        }
        Ok(Some(SeqRange::new(read_upto.next(), seqs.to)))
    }

    /// Writes the buffer if it is full. Returns whether it takes more messages.
    fn make_room(&mut self) -> bool {
        if !self.index().is_full() {
            self.obstacle = None;
            return true;
        }
        if self.is_blocked {
            return false;
        }
        let Err(obstacle) = self.flush() else {
            self.obstacle = None;
            return true;
        };
        // Only a write is too costly to try again in each pass.
        self.is_blocked = matches!(obstacle, Obstacle::Flush(FlushError::Io(_)));
        if self.obstacle.is_none() {
            tracing::warn!(%obstacle, "the search index cannot grow: searches are slower");
        }
        self.obstacle = Some(obstacle);
        self.publish();
        false
    }

    fn flush(&self) -> Result<(), Obstacle> {
        if !self.state.supports(Feature::SearchIndex) {
            return Err(Obstacle::OldFormat);
        }
        Ok(self.index().flush(&self.history.own_store().identity(), self.applied())?)
    }
}
