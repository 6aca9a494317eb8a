//! The state at one log index, with pins on all servers that keep its history readable.

use super::holder::{Holder, LEASE, removed};
use super::merger::Holders;
use futures::future::join_all;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::limits;
use rustchat_chat::shards::{ShardMap, Slots};
use rustchat_chat::state::State;
use rustchat_raft::Topic;
use rustchat_store::record::{Checkpoint, Row, Table};
use rustchat_store::{HistoryPin, StoreError};
use rustchat_wire::peer::export::{ExportKey, ExportPage, ExportRange, ExportRequest};
use rustchat_wire::stored;
use std::cmp::Reverse;
use std::time::Duration;
use tokio::time::sleep;
use tokio_util::sync::{CancellationToken, DropGuard};

/// Deadline for a page. Its holder may first have to apply the log.
const PAGE_TIME: Duration = Duration::from_secs(15);
/// Deadline for a lease, short enough that a silent server does not let the other leases expire.
const LEASE_TIME: Duration = Duration::from_secs(3);

pub struct View {
    pub checkpoint: Checkpoint,
    pub state: Vec<Row>,
    pub shards: ShardMap,
    pub history: Pinned,
}

/// The history of a [`View`], on this server and the others.
pub struct Pinned {
    own: Holder,
    lease: u64,
    upto: LogIndex,
    removed: u64,
    /// Raft ID of a server that is known to be behind.
    pub(super) except: Option<RaftId>,
    /// See [`ExportRange::partial`].
    pub(super) partial: Slots,
    _pin: HistoryPin,
    _renewals: DropGuard,
}

impl View {
    /// `None` if the node does not run.
    pub async fn open(own: Holder) -> Option<Self> {
        let lease = rand::random();
        let ended = CancellationToken::new();
        let request = ExportRequest { lease, ..ExportRequest::default() };
        let _pin = own.store.upkeep().pin().await;
        let _renewals = ended.clone().drop_guard();
        tokio::spawn(renew(own.clone(), request, ended));
        // The state must have every cut that a server has carried out before it was pinned.
        if let Some(applied) = ask_all(&own, request).await {
            own.node.wait_applied(applied, limits::READ_TIME).await;
        }
        let (checkpoint, state) = own.node.state().await?;
        let upto = checkpoint.applied?.index;
        let mut part = State::default();
        for row in &state {
            if matches!(
                row.table,
                Table::Conversations | Table::Rooms | Table::Shards | Table::Shelves
            ) {
                part.load(stored::write_of(row).ok()?);
            }
        }
        let removed = removed(&part);
        let shards = part.shards().clone();
        let history = Pinned {
            own,
            lease,
            upto,
            removed,
            except: None,
            partial: Slots::NONE,
            _pin,
            _renewals,
        };
        Some(Self { checkpoint, state, shards, history })
    }
}

/// Renews the leases independently of the pages, because a backup's reader may be slow.
async fn renew(own: Holder, request: ExportRequest, ended: CancellationToken) {
    let keep = async {
        while ended.run_until_cancelled(sleep(LEASE / 4)).await.is_some() {
            ask_all(&own, request).await;
        }
        ask_all(&own, ExportRequest { release: true, ..request }).await;
    };
    tokio::select! {
        () = keep => {}
        _ = own.node.stopping() => {}
    }
}

/// If the history is sharded, sends the request to all other servers. Returns their highest applied
/// index.
async fn ask_all(own: &Holder, request: ExportRequest) -> Option<LogIndex> {
    if !own.state.read(|r| r.state.shards().is_sharded()) {
        return None;
    }
    let asked =
        own.node.request_peers().into_iter().map(|id| ask(own, id.node_id(), request, LEASE_TIME));
    join_all(asked).await.into_iter().flatten().map(|page| page.applied).max()
}

async fn ask(
    own: &Holder,
    node_id: NodeId,
    request: ExportRequest,
    deadline: Duration,
) -> Option<ExportPage> {
    let answer = own.node.ask(node_id, Topic::Export, request.encode(), deadline).await;
    ExportPage::decode(answer.ok()?).ok()
}

impl Pinned {
    const fn range(
        &self,
        slots: Slots,
        after: Option<ExportKey>,
        with_common: bool,
    ) -> ExportRange {
        let Self { upto, removed, partial, .. } = *self;
        ExportRange { slots, after, upto, removed, partial, with_common }
    }
}

impl Holders for Pinned {
    fn others(&self, slots: Slots) -> Vec<NodeId> {
        let shards = self.own.state.read(|r| r.state.shards().clone());
        let mut others = self.own.node.request_peers();
        let has_history = |id| !shards.is_sharded() || shards.server(id).is_some();
        others.retain(|id| Some(*id) != self.except && has_history(*id));
        others.sort_by_key(|id| Reverse((shards.held_by(*id) & slots).len()));
        others.into_iter().map(RaftId::node_id).collect()
    }

    async fn own_page(
        &self,
        slots: Slots,
        after: Option<ExportKey>,
        with_common: bool,
    ) -> Result<ExportPage, StoreError> {
        self.own.page(self.range(slots, after, with_common)).await
    }

    async fn page_of(
        &self,
        node_id: NodeId,
        slots: Slots,
        after: Option<ExportKey>,
        with_common: bool,
    ) -> Option<ExportPage> {
        let range = Some(self.range(slots, after, with_common));
        let request = ExportRequest { lease: self.lease, release: false, range };
        let page = ask(&self.own, node_id, request, PAGE_TIME).await?;
        (page.has_common == with_common).then_some(page)
    }
}
