//! Reads pages of this server's history, and keeps it pinned for the servers that ask for them.

use crate::handle::ServerHandle;
use crate::state_reader::StateReader;
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits;
use rustchat_chat::shards::Slots;
use rustchat_chat::state::State;
use rustchat_os::background;
use rustchat_raft::{Node, PeerRequest, Topic};
use rustchat_store::shards::{filter_page, history_values};
use rustchat_store::{HistoryPin, Store, StoreError, clear_deleted};
use rustchat_wire::peer::export::{ExportPage, ExportRange, ExportRequest};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a pin lasts without renewal. A server that dies during a backup delays retention on the
/// others for this long.
pub(super) const LEASE: Duration = Duration::from_secs(20);
/// Snapshots and backups that may run in a cluster at once.
const LEASES: usize = 256;
/// Requests that are answered at once. Each holds a page in memory.
const REQUESTS: usize = 16;

struct Lease {
    /// Shared with the reads in progress.
    pin: Arc<HistoryPin>,
    /// Upper bound of the number of messages that were removed before the pin.
    removed: u64,
    renewed: Instant,
}

type Leases = Mutex<BTreeMap<u64, Lease>>;

/// This server, as one of the holders of the history.
#[derive(Clone)]
pub struct Holder {
    pub node: Node,
    pub store: Arc<dyn Store>,
    pub state: StateReader,
}

/// Number of messages that retention has cut off. It never decreases, so two states with the same
/// number have the same cuts.
pub(super) fn removed(state: &State) -> u64 {
    state.histories().fold(0, |sum, (.., space)| sum.saturating_add(space.removed_upto.0))
}

impl Holder {
    pub fn of(server: &ServerHandle) -> Self {
        Self {
            node: server.node.clone(),
            store: Arc::clone(&server.store),
            state: server.state.clone(),
        }
    }

    /// The slots that the store holds. Waits for the state, because a snapshot reaches the store
    /// first.
    pub(crate) async fn held(&self) -> Slots {
        let stored = self.store.checkpoint().applied.map_or(LogIndex::ZERO, |id| id.index);
        if self.state.read(|r| r.applied) < stored
            && !self.node.wait_applied(stored, limits::READ_TIME).await
        {
            return Slots::NONE;
        }
        self.state.read(|r| r.state.shards().held_by(self.node.raft_id()))
    }

    /// Reads a page. The history must be pinned, and the range applied.
    pub(super) async fn page(&self, range: ExportRange) -> Result<ExportPage, StoreError> {
        let with_common = range.with_common;
        let held = self.held().await;
        let copying =
            || self.state.read(|r| r.state.shards().stored_by(self.node.raft_id())) & range.partial;
        let before = range.slots & (held | copying());
        if before.is_empty() && !with_common {
            return Ok(ExportPage::default());
        }
        self.store.damage().check_reliable()?;
        let page = self.store.export(range.after, range.upto, limits::SNAPSHOT_PAGE).await?;
        let (rows, last) = page.map(|page| (page.rows, page.last)).unzip();
        let mut rows = rows.unwrap_or_default();
        let complete = held - self.state.read(|r| r.state.shards().incomplete);
        clear_deleted(&*self.store, complete, history_values(&mut rows)).await?;
        let rows = filter_page(&*self.store, range.slots, with_common, rows).await?;
        let slots = before & (self.held().await | copying());
        Ok(ExportPage { slots, rows, last, has_common: with_common, ..ExportPage::default() })
    }

    pub(super) async fn serve(self) {
        let leases = Leases::default();
        let mut requests = self.node.requests(Topic::Export);
        let answer = stream::poll_fn(|cx| requests.poll_recv(cx))
            .for_each_concurrent(REQUESTS, |request| self.answer(&leases, request));
        let expire = async {
            loop {
                sleep(LEASE / 4).await;
                leases.lock().retain(|_, lease| lease.renewed.elapsed() < LEASE);
            }
        };
        tokio::select! {
            () = answer => {}
            () = expire => {}
        }
    }

    /// Answers a request. If it is dropped unanswered, the requester asks another holder.
    async fn answer(&self, leases: &Leases, request: PeerRequest) {
        let Ok(asked) = ExportRequest::decode(request.payload.clone()) else { return };
        if asked.release {
            leases.lock().remove(&asked.lease);
            return request.answer(ExportPage::default().encode());
        }
        let Some((pin, removed)) = self.renew(leases, asked.lease).await else { return };
        let mut page = ExportPage::default();
        if let Some(range) = asked.range {
            if removed > range.removed
                || !self.node.wait_applied(range.upto, limits::READ_TIME).await
            {
                return;
            }
            // The server that asks counts this as a step of its own.
            let own = self.clone();
            let read = background::run("export", async move {
                let _pin = pin;
                own.page(range).await
            });
            match read.await.map_err(StoreError::Io).flatten() {
                Ok(read) => page = read,
                Err(error) => {
                    tracing::warn!(%error, "cannot read the history for another server");
                    return;
                }
            }
        }
        request.answer(ExportPage { applied: self.state.read(|r| r.applied), ..page }.encode());
    }

    /// Returns the pin of a lease and [`Lease::removed`]; `None` if there are too many leases.
    async fn renew(&self, leases: &Leases, id: u64) -> Option<(Arc<HistoryPin>, u64)> {
        if !leases.lock().contains_key(&id) {
            let pin = Arc::new(self.store.upkeep().pin().await);
            let removed = self.state.read(|r| removed(&r.state));
            let mut leases = leases.lock();
            if leases.len() < LEASES {
                leases.entry(id).or_insert(Lease { pin, removed, renewed: Instant::now() });
            }
        }
        let mut leases = leases.lock();
        let lease = leases.get_mut(&id)?;
        lease.renewed = Instant::now();
        Some((Arc::clone(&lease.pin), lease.removed))
    }
}
