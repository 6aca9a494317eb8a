//! Answers the other servers' reads of history.

use super::{History, HistoryError};
use crate::context::ServerContext;
use rustchat_chat::limits;
use rustchat_os::priority::lower_priority;
use rustchat_raft::{PeerRequest, Topic};
use rustchat_store::{Store, StoreError, reactions};
use rustchat_wire::peer::history::{HistoryAnswer, HistoryRequest, Read};
use std::sync::Arc;
use std::thread;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

/// Requests of each topic that are handled at once. Further ones wait in their connections.
const REQUESTS: usize = 32;
/// Threads that search for other servers.
const SEARCH_THREADS: u32 = 4;
/// Leaves room in a message for the last value, which is never split.
const ANSWER_BYTES: usize = limits::MESSAGE_PEER / 4;

/// Runs until the server stops. Nothing reads the store for other servers afterwards.
pub(crate) async fn serve(ctx: Arc<ServerContext>) {
    let threads = Arc::new(Semaphore::new(SEARCH_THREADS as usize));
    tokio::join!(
        serve_topic(&ctx, Topic::Read, &threads),
        serve_topic(&ctx, Topic::Bulk, &threads)
    );
    drop(threads.acquire_many(SEARCH_THREADS).await);
}

async fn serve_topic(ctx: &ServerContext, topic: Topic, threads: &Arc<Semaphore>) {
    let mut requests = ctx.node.requests(topic);
    let mut running = JoinSet::new();
    loop {
        tokio::select! {
            () = ctx.stop.cancelled() => break,
            Some(peer) = requests.recv(), if running.len() < REQUESTS => {
                running.spawn(handle(ctx.history.clone(), peer, Arc::clone(threads)));
            }
            Some(_) = running.join_next() => {}
        }
    }
    running.shutdown().await;
}

async fn handle(history: History, peer: PeerRequest, threads: Arc<Semaphore>) {
    let request = match HistoryRequest::decode(peer.payload.clone()) {
        Ok(request) => request,
        Err(error) => return tracing::warn!(%error, "cannot read a request for history"),
    };
    if !matches!(request.read, Read::Find(..)) {
        return answer(&history, &request, peer).await;
    }
    // Catch up before spawning the thread, because a shutdown has to wait for it.
    let Ok(()) = history.catch_up(request.applied).await else { return };
    let Ok(permit) = threads.acquire_owned().await else { return };
    let runtime = Handle::current();
    let search = move || {
        lower_priority();
        runtime.block_on(answer(&history, &request, peer));
        drop((history, permit));
    };
    if let Err(error) = thread::Builder::new().name("search".to_owned()).spawn(search) {
        tracing::warn!(%error, "cannot start the thread of a search");
    }
}

async fn answer(history: &History, request: &HistoryRequest, peer: PeerRequest) {
    match history.read_here(request).await {
        Ok(answer) => peer.answer(answer.encode()),
        Err(HistoryError::NoHolder) => tracing::debug!("too far behind to serve history"),
        Err(error) => tracing::error!(%error, "the store could not be read for another server"),
    }
}

/// The store's part of an answer.
pub(super) async fn read_store(
    store: &dyn Store,
    read: &Read,
) -> Result<HistoryAnswer, StoreError> {
    let mut answer = HistoryAnswer::default();
    match *read {
        Read::Page(span) => {
            let max_bytes = span.max_bytes.min(ANSWER_BYTES);
            answer.values = store.history(span.conversation, span.from, span.to, max_bytes).await?;
        }
        Read::Find(span, ref probe) => {
            let seqs = (span.from, span.to);
            let max_bytes = span.max_bytes.min(ANSWER_BYTES);
            let found = store.find(span.conversation, seqs, probe, max_bytes).await?;
            (answer.searched_from, answer.searched_at_ms) = (found.from, found.at_ms);
            answer.matches = found.runs;
        }
        Read::Reactions(span, ref messages) => {
            answer.matches =
                reactions(store, span.conversation, (span.from, span.to), messages).await?;
        }
        Read::Sent(device, group, number) => {
            answer.sent = store.sent_index(device, group, number).await?;
        }
    }
    Ok(answer)
}
