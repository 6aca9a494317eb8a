//! Answers the other servers' reads of history.

use super::{History, HistoryError};
use crate::handle::ServerHandle;
use rustchat_os::priority::lower_priority;
use rustchat_os::{background, threads};
use rustchat_raft::{PeerRequest, Topic};
use rustchat_wire::peer::history::{HistoryRequest, Read};
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

/// Requests of each topic that are handled at once. Further ones wait in their connections.
const REQUESTS: usize = 32;
/// Threads that search for other servers.
const SEARCH_THREADS: u32 = 4;

/// Runs until the server stops. Nothing reads the store for other servers afterwards.
pub(crate) async fn serve(server: ServerHandle, history: History) {
    let threads = Arc::new(Semaphore::new(SEARCH_THREADS as usize));
    tokio::join!(
        serve_topic(&server, &history, Topic::Read, &threads),
        serve_topic(&server, &history, Topic::Bulk, &threads)
    );
    drop(threads.acquire_many(SEARCH_THREADS).await);
}

async fn serve_topic(
    server: &ServerHandle,
    history: &History,
    topic: Topic,
    threads: &Arc<Semaphore>,
) {
    let mut requests = server.node.requests(topic);
    let mut running = JoinSet::new();
    loop {
        tokio::select! {
            () = server.stop.cancelled() => break,
            Some(peer) = requests.recv(), if running.len() < REQUESTS => {
                running.spawn(handle(history.clone(), peer, Arc::clone(threads)));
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
    let search = async move {
        background::step(answer(&history, &request, peer)).await;
        drop((history, permit));
    };
    if let Err(error) = threads::spawn("search", lower_priority, search) {
        tracing::warn!(%error, "cannot start the thread of a search");
    }
}

async fn answer(history: &History, request: &HistoryRequest, peer: PeerRequest) {
    match history.read_here(request).await {
        Ok(answer) => peer.answer(answer.encode()),
        Err(HistoryError::NoHolder) => tracing::debug!("the history is behind or damaged"),
        Err(error) => tracing::error!(%error, "the store could not be read for another server"),
    }
}
