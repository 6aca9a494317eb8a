//! Creates a new cluster from a backup: the rows go into an empty store, whose node becomes the
//! cluster's only member.

use crate::check::inspect;
use crate::manifest::{LogPosition, unhex};
use crate::source::meta_of;
use crate::{BackupError, Checked, damaged};
use rustchat_chat::ids::{ClusterId, LogIndex};
use rustchat_chat::limits;
use rustchat_chat::rows::Write;
use rustchat_chat::shards::Slots;
use rustchat_chat::space::Retention;
use rustchat_os::clock::now_ms;
use rustchat_raft::recovery;
use rustchat_server::succession;
use rustchat_store::record::{Row, Table};
use rustchat_store::{Identity, Store, StoreError};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::raft::Member;
use rustchat_wire::stored;
use std::io::Read;
use tokio::runtime::Handle;

/// If the old cluster's time is ahead by more than this, one of its clocks was wrong, and the new
/// cluster starts with the current time.
const AHEAD_MS: u64 = 3600 * 1000;

/// The cluster that a backup becomes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewCluster {
    /// A new ID, so that the cluster is not mistaken for the old one.
    pub id: ClusterId,
    pub name: String,
    /// Its only member.
    pub own: ServerAddress,
    /// How many numbers of users and conversations to skip: the old cluster may have assigned them
    /// after the backup.
    pub skip: u64,
}

/// Restores a backup into an empty store. The next start of its server finds the new cluster there.
/// Must be called within a runtime, and blocks. The backup must have been checked.
///
/// # Errors
/// The backup is damaged or cannot be read, or the store failed. The store shows none of the data
/// then.
#[expect(clippy::disallowed_methods, reason = "it runs offline, outside a server")]
pub fn restore(
    from: impl Read,
    store: &dyn Store,
    new: &NewCluster,
) -> Result<Checked, BackupError> {
    let wait = Handle::current();
    wait.block_on(store.begin_import(true))?;
    let mut state = Vec::new();
    let checked = inspect(from, |_, rows| {
        let (small, history): (Vec<_>, Vec<_>) = rows.into_iter().partition(is_small);
        state.extend(small);
        if history.is_empty() {
            return Ok(());
        }
        Ok(wait.block_on(store.import(history))?)
    })?;
    let hash = unhex(&checked.head.hash).ok_or_else(|| damaged("its hash is unreadable"))?;
    if succession::is_copy(new.id) {
        state.iter_mut().try_for_each(|row| rewrite(row, without_retention))?;
    }
    for row in state.iter_mut().filter(|row| row.table == Table::Shelves) {
        rewrite(row, |write| checked.head.restored(write))?;
    }
    for row in state.iter_mut().filter(|row| row.table == Table::Devices) {
        rewrite(row, without_alerts)?;
    }
    collapse(&mut state, checked.head.slots())?;
    let meta = rename(&mut state, new)?;
    // The state differs from that of the old cluster at this index, and so must the hash.
    let hash = stored::next_hash(&hash, std::slice::from_ref(&meta));
    wait.block_on(found(store, new, checked.head.applied, hash, state))?;
    Ok(checked)
}

pub(crate) const fn is_small(row: &Row) -> bool {
    !matches!(row.table, Table::History | Table::SentIndex | Table::HistoryIndex | Table::Exports)
}

/// Resets the shard map: the old servers are gone, and the new one holds all remaining history.
fn collapse(state: &mut [Row], slots: Slots) -> Result<(), BackupError> {
    if let Some(row) = state.iter_mut().find(|row| row.table == Table::Shards)
        && let Write::Shards(mut shards) = stored::write_of(row).map_err(damaged)?
    {
        shards.collapse(slots);
        let collapsed = stored::rows(LogIndex::ZERO, &Write::Shards(shards)).pop();
        *row = collapsed.ok_or_else(|| damaged("its shards are unreadable"))?;
    }
    Ok(())
}

/// Turns retention off in a copy, which is made to look at old messages.
fn without_retention(mut write: Write) -> Write {
    match &mut write {
        Write::Meta(meta) => {
            meta.space.retention = Retention::default();
            meta.space.files.max_age_s = 0;
        }
        Write::Room(room) => room.space.retention = Retention::default(),
        _ => {}
    }
    write
}

fn without_alerts(mut write: Write) -> Write {
    if let Write::Device(device) = &mut write {
        device.forget_alerts();
    }
    write
}

fn rewrite(row: &mut Row, change: impl FnOnce(Write) -> Write) -> Result<(), BackupError> {
    let write = change(stored::write_of(row).map_err(damaged)?);
    if let Some(changed) = stored::rows(LogIndex::ZERO, &write).pop() {
        *row = changed;
    }
    Ok(())
}

/// Gives the state the new cluster's identity. Returns the changed row.
fn rename(state: &mut [Row], new: &NewCluster) -> Result<Row, BackupError> {
    let row = state.iter_mut().find(|row| row.table == Table::Meta);
    let row = row.ok_or_else(|| damaged("it names no cluster"))?;
    let mut meta = meta_of(row).ok_or_else(|| damaged("it names no cluster"))?;
    if meta.former.len() >= limits::FORMER_CLUSTERS {
        // Forgetting an ID would lock out the users who registered under it.
        return Err(BackupError::Refused(format!(
            "this cluster was restored {} times, which is the most: use an earlier backup",
            meta.former.len()
        )));
    }
    meta.former.push(meta.cluster);
    meta.cluster = new.id;
    new.name.clone_into(&mut meta.name);
    let now_ms = now_ms();
    let after = meta.last_at_ms.saturating_add(1);
    let at_ms = if after > now_ms.saturating_add(AHEAD_MS) { now_ms } else { now_ms.max(after) };
    meta.begin(1, at_ms, new.skip);
    meta.last_at_ms = at_ms;
    if !meta.push.key.0.is_empty() {
        // A trial restore must not ring real phones.
        meta.push.is_paused = true;
        meta.push.since_ms = at_ms;
    }
    let rows = stored::rows(LogIndex::ZERO, &Write::Meta(meta));
    *row = rows.into_iter().next().ok_or_else(|| damaged("it names no cluster"))?;
    Ok(row.clone())
}

async fn found(
    store: &dyn Store,
    new: &NewCluster,
    applied: LogPosition,
    hash: [u8; 32],
    state: Vec<Row>,
) -> Result<(), StoreError> {
    let fresh = store.identity();
    let identity = Identity { cluster: Some(new.id), generation: 1, ..fresh };
    let own = Member {
        raft_id: fresh.raft_id,
        node_id: new.own.node_id,
        host: new.own.host.clone(),
        peer: new.own.peer,
        client: new.own.client,
        incarnation: Some(fresh.incarnation),
        manual_promotion: false,
    };
    recovery::finish_restore(store, identity, own, applied.into(), hash, state).await
}
