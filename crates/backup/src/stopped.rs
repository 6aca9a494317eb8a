//! Backs up a stopped server's store.

use crate::source::{BackupOptions, HistorySource, Source};
use crate::{BackupError, BackupRequest};
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits;
use rustchat_chat::shards::Slots;
use rustchat_raft::{Committed, Machine, recovery};
use rustchat_server::{Hub, Replica, StateReader};
use rustchat_store::record::{LogEntry, LogId};
use rustchat_store::{Store, StoreError, format};
use rustchat_wire::raft::{Batch, Payload};
use std::sync::Arc;

/// Backs up everything that the store knows to be committed. As at a start of the server, committed
/// entries are first applied to the state. Other servers may have more: no majority is asked.
/// Of a sharded history, the backup has only this server's part.
///
/// # Errors
/// The store cannot be read, or the cluster is not founded yet.
pub async fn of_stopped(
    store: Arc<dyn Store>,
    BackupRequest { stale_ok, without_files }: BackupRequest,
) -> Result<Source, BackupError> {
    let (replica, state) = catch_up(&store, stale_ok).await?;
    let shards = state.read(|r| r.state.shards().clone());
    let missing = !shards.held_by(store.identity().raft_id);
    let incomplete = shards.incomplete;
    let about = BackupOptions {
        offline: true,
        stale: true,
        missing,
        incomplete,
        shards_version: shards.version,
        without_files,
    };
    let complete = if store.damage().is_unreliable() { Slots::NONE } else { !missing - incomplete };
    let history = HistorySource::Stored { store: Arc::clone(&store), complete, after: None };
    Source::new(&*store, &replica.checkpoint(), replica.state_rows(), history, &about)
}

/// Applies the committed entries, durably.
pub(crate) async fn catch_up(
    store: &Arc<dyn Store>,
    ends_at_poison: bool,
) -> Result<(Replica, StateReader), StoreError> {
    let (mut replica, state) =
        Replica::load(Arc::clone(store), Hub::default(), String::new()).await?;
    let next = |id: Option<LogId>| id.map_or(LogIndex::ZERO, |id| id.index + 1);
    let mut from = next(replica.checkpoint().applied);
    let to = next(recovery::last_committed(&**store).await?);
    while from < to {
        let until = to.min(from + limits::APPLY_ENTRIES as u64);
        let entries = store.read(from, until).await?;
        let applied =
            replica.apply(entries.into_iter().map(committed).collect::<Result<_, _>>()?).await;
        if ends_at_poison && state.is_poisoned() {
            // The entry may have changed a part of the state in memory.
            replica.reload().await?;
            break;
        }
        applied?;
        from = until;
    }
    store.persist().await?;
    Ok((replica, state))
}

pub(crate) fn committed(entry: LogEntry) -> Result<Committed, StoreError> {
    let id = entry.id;
    let wrong = |why| format::undecodable_entry(id.index, &why);
    let mut committed = Committed { id, at_ms: 0, items: Vec::new(), membership: None };
    match Payload::decode(entry.payload).map_err(wrong)? {
        Payload::Blank => {}
        Payload::Batch(batch) => {
            let batch = Batch::decode(batch).map_err(wrong)?;
            committed.at_ms = batch.at_ms;
            committed.items = batch.items;
        }
        Payload::Membership(membership) => committed.membership = Some(membership.encode()),
    }
    Ok(committed)
}
