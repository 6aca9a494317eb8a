//! Runs the sessions' searches. Each runs on threads of its own with the lowest priority, because
//! it reads as fast as the processor allows.

mod finder;
mod order;
mod reader;

pub(crate) use finder::Finder;
pub(crate) use order::SearchOrder;
pub(crate) use reader::Reader;

use super::history::History;
use super::shares::Shares;
use super::state_reader::StateReader;
use bytes::Bytes;
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_os::priority::lower_priority;
use rustchat_os::threads;
use rustchat_wire::client;
use rustchat_wire::message::{Matches, Reply};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, timeout};

/// Capacity of the channel to the client. One slot is reserved for the final message.
const FRAMES: usize = 4;
/// A search ends if its client reads no frame for this long, so that others can search.
const CLIENT_TIME: Duration = Duration::from_secs(10);

/// The searches that run on a server.
#[derive(Debug)]
pub(crate) struct Searches {
    all: Arc<Semaphore>,
    by_user: Shares,
}

impl Default for Searches {
    fn default() -> Self {
        Self { all: Arc::new(Semaphore::new(limits::SEARCHES)), by_user: Shares::default() }
    }
}

impl Searches {
    /// Starts a search, unless too many run. Returns the encoded messages for the client: `Matches`
    /// and, at the end, `Searched` or `RequestRefused`. Dropping the receiver ends the search.
    pub(crate) fn start(
        &self,
        history: History,
        state: StateReader,
        order: SearchOrder,
    ) -> Option<mpsc::Receiver<Bytes>> {
        let share = self.by_user.take_one(order.user, limits::USER_SEARCHES)?;
        let permit = Arc::clone(&self.all).try_acquire_owned().ok()?;
        let (out, frames) = mpsc::channel(FRAMES);
        let end = out.clone().try_reserve_owned().ok()?;
        let run = async move {
            let request = order.request;
            let features = order.features;
            let reader = Reader::new(history);
            let search = Search { finder: Finder::new(state, order), reader, out, request };
            if let Some(last) = search.run().await {
                let last = client::with_older_refusals(last, features);
                drop(end.send(client::encode_reply(&last)));
            }
            drop((share, permit));
        };
        match threads::spawn("search", lower_priority, run) {
            Ok(_) => Some(frames),
            Err(error) => {
                tracing::warn!(%error, "cannot start the thread of a search");
                None
            }
        }
    }

    /// Resolves when no search runs. Searches end soon after their sessions.
    pub(crate) async fn ended(&self) {
        let all = u32::try_from(limits::SEARCHES).unwrap_or(u32::MAX);
        drop(self.all.acquire_many(all).await);
    }
}

struct Search {
    finder: Finder,
    reader: Reader,
    out: mpsc::Sender<Bytes>,
    request: u32,
}

/// Why a search ends early.
enum EarlyEnd {
    /// The client has ended it, or is gone.
    Cancelled,
    /// The client has stopped reading.
    Stuck,
}

impl Search {
    /// Runs to the end. Returns the last message, unless nobody waits for it.
    async fn run(mut self) -> Option<Reply> {
        let request = self.request;
        let refused = |refusal, text: &str| {
            Some(Reply::RequestRefused { request, refusal, text: text.to_owned() })
        };
        let mut reported = Instant::now();
        loop {
            match self.finder.step(&self.reader).await {
                Ok(true) => {}
                Ok(false) => break,
                // The store is closed after the sessions have ended.
                Err(_) if self.out.is_closed() => return None,
                Err(error) => {
                    tracing::error!(%error, "the store could not be searched");
                    return refused(
                        Refusal::StoreUnavailable,
                        "this server cannot read its store now",
                    );
                }
            }
            let found = self.finder.take();
            if self.out.is_closed() {
                return None;
            }
            if found.is_empty() && reported.elapsed() < limits::SEARCH_PROGRESS {
                continue;
            }
            match self.send(found).await {
                Ok(()) => reported = Instant::now(),
                Err(EarlyEnd::Cancelled) => return None,
                Err(EarlyEnd::Stuck) => {
                    return refused(Refusal::SlowReader, &Refusal::SlowReader.to_string());
                }
            }
        }
        if self.reader.has_skipped() {
            let text = "the results are incomplete: servers that hold history are down";
            return refused(Refusal::HistoryUnavailable, text);
        }
        let searched = self.finder.searched();
        let more = self.finder.has_more();
        Some(Reply::Searched { request, searched, more })
    }

    /// Sends results, or only the progress.
    async fn send(&self, mut runs: Vec<Run>) -> Result<(), EarlyEnd> {
        loop {
            let mut bytes = 0;
            let fitting = runs.iter().take_while(|run| {
                let fits = bytes < limits::SEARCH_FRAME;
                bytes += run.bodies.iter().map(|body| body.data().len()).sum::<usize>();
                fits
            });
            let fitting = fitting.count();
            let rest = runs.split_off(fitting);
            let matches = Reply::Matches(Matches {
                request: self.request,
                runs,
                back_to_ms: self.finder.back_to_ms(),
                searched: self.finder.searched(),
            });
            let frame = client::encode_reply(&matches);
            match timeout(CLIENT_TIME, self.out.send(frame)).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return Err(EarlyEnd::Cancelled),
                Err(_) => return Err(EarlyEnd::Stuck),
            }
            if rest.is_empty() {
                return Ok(());
            }
            runs = rest;
        }
    }
}
