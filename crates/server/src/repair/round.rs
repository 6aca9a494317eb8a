//! One pass over this server's history.

use crate::gather::{Holder, Holders as _, View};
use crate::handle::ServerHandle;
use crate::history::History;
use crate::integrity::statuses_of_others;
use rustchat_chat::ids::{ConversationId, LogIndex, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::rows::Write;
use rustchat_chat::shards::{Slots, ranges};
use rustchat_chat::state::State;
use rustchat_os::background;
use rustchat_report::reason::Reason;
use rustchat_store::StoreError;
use rustchat_store::check::Exports;
use rustchat_store::damage::{Damage, unless_damaged};
use rustchat_store::deletions::carry_out_postponed;
use rustchat_store::disk::DiskSpace;
use rustchat_store::record::Table;
use rustchat_store::{readable_page, repair};
use std::io::ErrorKind;

/// Readable files are given up for space only if this many other servers have them: one of these
/// may have damage that no read has met.
const SPARE_COPIES: usize = 2;

/// Why a round has not ended the repair.
#[derive(Debug, thiserror::Error)]
pub(super) enum Obstacle {
    /// It has met damage, which may be repaired now.
    #[error("the repair does not end: see docs/admin/damaged-data.md")]
    Unconfirmed,
    #[error(
        "no running server has a sound copy: start the others. If none has one, restore a backup \
         with `rustchat backup restore`"
    )]
    NoHolder,
    #[error("there is no other copy: restore a backup with `rustchat backup restore`")]
    OnlyCopy,
    #[error("the repair waits for space on its data disk")]
    DiskFull,
    #[error(transparent)]
    Store(StoreError),
}

impl From<StoreError> for Obstacle {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Damaged(_) => Self::Unconfirmed,
            error => Self::Store(error),
        }
    }
}

pub(super) struct Round<'a> {
    pub server: &'a ServerHandle,
    pub history: &'a History,
}

impl Round<'_> {
    pub(super) async fn run(self) -> Result<(), Obstacle> {
        let store = &*self.server.store;
        repair::remember_damage(store).await?;
        self.salvage().await?;
        let count = repair::remember_damage(store).await?;
        self.messages().await?;
        if !self.is_exportable().await? {
            self.copy_exports().await?;
            return Err(Obstacle::Unconfirmed);
        }
        repair::forget_damage(store, count).await?.then_some(()).ok_or(Obstacle::Unconfirmed)
    }

    async fn salvage(&self) -> Result<(), StoreError> {
        match self.server.store.salvage(false).await {
            Err(StoreError::Io(error))
                if error.kind() == ErrorKind::StorageFull && self.has_spare_copies().await =>
            {
                tracing::warn!(%error, "copying all files from the other servers instead");
                self.server.store.salvage(true).await
            }
            salvaged => salvaged,
        }
    }

    /// A server reports its damage before it asks, so no two rely on each other.
    async fn has_spare_copies(&self) -> bool {
        let server = self.server;
        let mut sound =
            statuses_of_others(&server.servers(), server.node_id, server.security()).await;
        sound.retain(|other| {
            other.ready == Some(true)
                && !Reason::HistoryDamaged.is_reported_by(other)
                && !Reason::Diverged.is_reported_by(other)
        });
        let map = server.state.read(|r| r.state.shards().clone());
        let copies =
            |slot| sound.iter().filter(|other| map.held_by(other.raft_id).contains(slot)).count();
        map.incomplete.is_empty()
            && map.stored_by(server.node.raft_id()).iter().all(|slot| copies(slot) >= SPARE_COPIES)
    }

    fn no_copy(&self) -> Obstacle {
        if self.history.is_alone() { Obstacle::OnlyCopy } else { Obstacle::NoHolder }
    }

    /// Reads a state that has all that is stored now, and waits until the store has all of it.
    async fn stored_state<T>(
        &self,
        read: impl FnOnce(&State) -> T,
    ) -> Result<(T, LogIndex), Obstacle> {
        let stored = self.server.store.checkpoint().applied.map_or(LogIndex::ZERO, |id| id.index);
        let (value, applied) = self.server.state.read(|r| (read(&r.state), r.applied));
        if applied < stored || !self.server.node.wait_applied(applied, limits::READ_TIME).await {
            return Err(Obstacle::Unconfirmed);
        }
        Ok((value, applied))
    }

    /// Repairs messages and chunks. Retention removes those that are cut off, readable or not.
    async fn messages(&self) -> Result<(), Obstacle> {
        let histories: Vec<_> = self.stored_state(|state| state.histories().collect()).await?.0;
        let mut is_complete = true;
        for (id, last, space) in histories {
            for seqs in ranges(SeqRange::new(space.removed_upto + 1, last)) {
                is_complete &= self.range(id, seqs).await?;
            }
        }
        is_complete.then_some(()).ok_or_else(|| self.no_copy())
    }

    /// Returns false if no other server has what is missing.
    async fn range(&self, id: ConversationId, mut seqs: SeqRange) -> Result<bool, Obstacle> {
        let store = &*self.server.store;
        while !seqs.is_empty() {
            let own = background::step(readable_page(store, id, seqs, limits::PAGE_BYTES)).await;
            if let Some(page) = unless_damaged(own)? {
                if let Some(last) = self.history.end_of_own(&page, id, seqs) {
                    if store.damage().is_unreliable() {
                        let removed_upto = self.server.state.read(|r| r.state.removed_upto(id));
                        carry_out_postponed(store, page, removed_upto).await?;
                    }
                    seqs.from = last.next();
                    continue;
                }
                store.damage().note(Damage::Unreliable);
            }
            if store.disk().is_some_and(|(_, space)| space != DiskSpace::Enough) {
                return Err(Obstacle::DiskFull);
            }
            let Some((next, _)) = self.history.copy_page(id, seqs).await? else {
                tracing::warn!(conversation = %id, seq = %seqs.from, "no sound copy is in reach");
                return Ok(false);
            };
            seqs.from = next;
        }
        Ok(true)
    }

    /// Whether everything can be read in the order of the log, and no export is missing.
    async fn is_exportable(&self) -> Result<bool, Obstacle> {
        let store = &*self.server.store;
        let _pin = store.upkeep().pin().await;
        let mut links = State::default();
        let load =
            |state: &State| state.links().for_each(|link| links.load(Write::Link(link.clone())));
        let ((), applied) = self.stored_state(load).await?;
        let mut exports = Exports::default();
        let mut after = None;
        loop {
            let page = background::step(store.export(after, applied, limits::SNAPSHOT_PAGE)).await;
            let Some(page) = unless_damaged(page)? else { return Ok(false) };
            let Some(page) = page else { return Ok(exports.end(&links).is_none()) };
            let mut rows = page.rows.iter().filter(|row| row.table == Table::Exports);
            if rows.any(|row| exports.take(row).is_err()) {
                return Ok(false);
            }
            after = Some(page.last);
        }
    }

    async fn copy_exports(&self) -> Result<(), Obstacle> {
        if self.server.state.read(|r| r.state.links().all(|link| link.exported.position == 0)) {
            return Ok(());
        }
        let view = View::open(Holder::of(self.server)).await.ok_or(Obstacle::Unconfirmed)?;
        let mut after = None;
        for node_id in view.history.others(Slots::NONE) {
            while let Some(page) = view.history.page_of(node_id, Slots::NONE, after, true).await {
                background::step(repair::adopt_exports(&*self.server.store, &page.rows)).await?;
                after = page.last;
                if after.is_none() {
                    return Ok(());
                }
            }
        }
        Err(self.no_copy())
    }
}
