//! Runs the sessions' searches, and keeps their index up to date. Each search runs on a thread of
//! its own with the lowest priority, because it reads as fast as the CPU allows.

mod finder;
pub(crate) mod indexer;
mod order;
mod queue;
mod reader;

pub(crate) use finder::Finder;
pub(crate) use order::SearchOrder;
pub(crate) use reader::Reader;

use super::history::History;
use super::state_reader::StateReader;
use bytes::Bytes;
use queue::{SearchQueue, Turn};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_os::priority::lower_priority;
use rustchat_os::threads;
use rustchat_wire::client;
use rustchat_wire::message::{Matches, Reply};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

/// Capacity of the channel to the client. One slot is reserved for the final message.
const FRAMES: usize = 4;
/// A search ends if its client reads no frame for this long, so that others can search.
const CLIENT_TIME: Duration = Duration::from_secs(10);
/// How often a search that waits for its turn tells its client so.
const WAITING_PROGRESS: Duration = Duration::from_secs(1);

/// The searches of a server.
#[derive(Debug, Default)]
pub(crate) struct Searches {
    queue: SearchQueue,
}

impl Searches {
    /// Starts a search as soon as it has its turn. Returns the encoded messages for the client:
    /// `Matches` and, at the end, `Searched` or `RequestRefused`. Dropping the receiver ends the
    /// search.
    pub(crate) fn start(
        &self,
        history: History,
        state: StateReader,
        order: SearchOrder,
    ) -> mpsc::Receiver<Bytes> {
        let (out, frames) = mpsc::channel(FRAMES);
        let turn = self.queue.turn(order.user);
        tokio::spawn(async move {
            let request = order.request;
            let features = order.features;
            let Ok(end) = out.clone().reserve_owned().await else { return };
            let Some(turn) = wait_for(turn, &out, request).await else { return };
            let run = async move {
                let reader = Reader::new(history);
                let search = Search { finder: Finder::new(state, order), reader, out, request };
                let last = search.run().await;
                drop(turn);
                last
            };
            let last = match threads::spawn("search", lower_priority, run) {
                Ok(last) => last.await.ok().flatten(),
                Err(error) => {
                    tracing::warn!(%error, "cannot start the thread of a search");
                    let refusal = Refusal::SearchBusy;
                    Some(Reply::RequestRefused { request, refusal, text: String::new() })
                }
            };
            if let Some(last) = last {
                let last = client::with_older_refusals(last, features);
                drop(end.send(client::encode_reply(&last)));
            }
        });
        frames
    }

    /// Resolves when no search runs. Searches end soon after their sessions.
    pub(crate) async fn ended(&self) {
        self.queue.idle().await;
    }
}

/// Waits for a search's turn, and shows the client meanwhile that its request is alive. `None` if
/// the client has ended the search.
async fn wait_for(
    turn: impl Future<Output = Option<Turn>>,
    out: &mpsc::Sender<Bytes>,
    request: u32,
) -> Option<Turn> {
    let mut turn = std::pin::pin!(turn);
    loop {
        tokio::select! {
            () = out.closed() => return None,
            turn = &mut turn => return turn,
            () = sleep(WAITING_PROGRESS) => {
                let progress = Matches { request, ..Matches::default() };
                drop(out.try_send(client::encode_reply(&Reply::Matches(progress))));
            }
        }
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
                rooms: self.finder.unjoined_rooms(&runs),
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
