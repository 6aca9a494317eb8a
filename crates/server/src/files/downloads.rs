//! Reads the parts of files for all who ask. A part that many want is read once and kept for a
//! while, and different parts wait for their turn. Nothing here knows who may read a part, or
//! whether its file still exists: callers check both for each request.
//!
//! The reads run in a task of their own, because a session stops polling its queries while its
//! client does not read, and would hold up all others.

use super::error::FileError;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::limits::FILE_CHUNK;
use rustchat_chat::links::LinkNumber;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::files::FilePart;
use rustchat_wire::link::LinkAsk;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

/// Parts that are read at a time from one cluster, this one or a linked one: enough for one
/// client to fill its line from a distant holder.
const READS: usize = 8;
/// Parts of one cluster that are read or wait for it. Clients ask again for further ones.
const WAITING: usize = 1024;
/// Holds the largest file of the default limits.
const CACHE_BYTES: usize = 32 << 20;
/// The bytes of a deleted file leave the memory within this time.
const CACHE_TIME: Duration = Duration::from_secs(60);

#[derive(Clone, PartialEq, Eq)]
pub(super) enum PartKey {
    /// A shelf never uses a seq twice. `plan` is the version of the shard map: a later one may
    /// record the chunks as lost, and all servers then say so.
    Own {
        shelf: ConversationId,
        first: Seq,
        plan: u64,
    },
    Linked(LinkNumber, LinkAsk),
}

impl PartKey {
    const fn link(&self) -> Option<LinkNumber> {
        match self {
            Self::Own { .. } => None,
            Self::Linked(link, _) => Some(*link),
        }
    }
}

pub(super) struct Fetched {
    pub part: FilePart,
    /// Its read had ended before this request.
    pub is_cached: bool,
}

type ReadResult = Result<FilePart, FileError>;
type Waiter = oneshot::Sender<Result<Fetched, FileError>>;

struct PartRequest {
    key: PartKey,
    read: BoxFuture<'static, ReadResult>,
    reader: Waiter,
}

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Downloads(mpsc::Sender<PartRequest>);

impl Downloads {
    /// Also returns the task, which runs until `stop`.
    pub(crate) fn start(stop: CancellationToken) -> (Self, impl Future<Output = ()>) {
        let (requests, queue) = mpsc::channel(WAITING);
        (Self(requests), stop.run_until_cancelled_owned(Parts::default().serve(queue)).map(drop))
    }

    /// Runs `read`, unless the part is cached or on its way. A read continues without its readers,
    /// so one that has timed out and asks again keeps its place.
    pub(super) async fn fetch(
        &self,
        key: PartKey,
        read: BoxFuture<'static, ReadResult>,
    ) -> Result<Fetched, FileError> {
        let (reader, answer) = oneshot::channel();
        self.0.send(PartRequest { key, read, reader }).await.map_err(|_| Refusal::Stopping)?;
        answer.await.map_err(|_| Refusal::Stopping)?
    }
}

struct Wanted {
    key: PartKey,
    readers: Vec<Waiter>,
}

/// A cluster that parts come from. One that does not answer holds up no other.
struct Source {
    turns: Arc<Semaphore>,
    wanted: Vec<Wanted>,
}

impl Default for Source {
    fn default() -> Self {
        Self { turns: Arc::new(Semaphore::new(READS)), wanted: Vec::new() }
    }
}

struct Cached {
    key: PartKey,
    part: FilePart,
    until: Instant,
}

#[derive(Default)]
struct Parts {
    sources: BTreeMap<Option<LinkNumber>, Source>,
    reads: FuturesUnordered<BoxFuture<'static, (PartKey, ReadResult)>>,
    /// The oldest first.
    cache: VecDeque<Cached>,
}

impl Parts {
    async fn serve(mut self, mut queue: mpsc::Receiver<PartRequest>) {
        loop {
            let expiry = self.cache.front().map(|oldest| oldest.until);
            tokio::select! {
                biased;
                () = sleep_until(expiry.unwrap_or_else(Instant::now)), if expiry.is_some() => {
                    self.cache.pop_front();
                }
                Some((key, result)) = self.reads.next() => self.on_read(key, result),
                Some(request) = queue.recv() => self.on_request(request),
                else => return,
            }
        }
    }

    fn on_request(&mut self, PartRequest { key, read, reader }: PartRequest) {
        let source = self.sources.entry(key.link()).or_default();
        if let Some(cached) = self.cache.iter().find(|cached| cached.key == key) {
            drop(reader.send(Ok(Fetched { part: cached.part.clone(), is_cached: true })));
        } else if let Some(wanted) = source.wanted.iter_mut().find(|wanted| wanted.key == key) {
            wanted.readers.retain(|reader| !reader.is_closed());
            wanted.readers.push(reader);
        } else if source.wanted.len() >= WAITING {
            drop(reader.send(Err(Refusal::Overloaded.into())));
        } else {
            source.wanted.push(Wanted { key: key.clone(), readers: vec![reader] });
            let turns = Arc::clone(&source.turns);
            self.reads.push(Box::pin(async move {
                let _turn = turns.acquire().await;
                (key, read.await)
            }));
        }
    }

    fn on_read(&mut self, key: PartKey, result: ReadResult) {
        let source = self.sources.entry(key.link()).or_default();
        let done = source.wanted.extract_if(.., |wanted| wanted.key == key);
        for reader in done.flat_map(|wanted| wanted.readers) {
            drop(reader.send(result.clone().map(|part| Fetched { part, is_cached: false })));
        }
        // An answer without bytes says whether the file exists, which may change.
        if let Ok(part) = result
            && !part.data.is_empty()
        {
            self.cache.push_back(Cached { key, part, until: Instant::now() + CACHE_TIME });
            while self.cached_bytes() > CACHE_BYTES {
                self.cache.pop_front();
            }
        }
    }

    /// A short part counts as a chunk, which bounds their number.
    fn cached_bytes(&self) -> usize {
        self.cache.iter().map(|cached| cached.part.data.len().max(FILE_CHUNK as usize)).sum()
    }
}

#[cfg(test)]
mod tests;
