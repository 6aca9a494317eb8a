//! Prepares the store of a stopped node so that the node continues as the only voter: after the
//! loss of a majority, when the log is kept and continued, or after a restore from a backup, when
//! there is no log.

use super::log_storage::append_durably;
use super::type_config::index_after;
use bytes::Bytes;
use rustchat_store::format::undecodable_entry;
use rustchat_store::{Identity, Store, StoreError};
use rustchat_wire::raft::{Batch, Member, Membership, Payload};
use rustchat_wire::record::{Checkpoint, LogBounds, LogEntry, LogId, Row, Vote};

/// An incarnation that no data directory has. A server that connects with a Raft ID under which it
/// is recorded is told to rejoin.
const UNUSED_INCARNATION: [u8; 16] = [0; 16];

/// Why a node cannot continue as the only voter.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// The store failed or holds unreadable data.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The log is empty, or the node is not a member.
    #[error("{0}")]
    Refused(String),
}

/// The log after a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Recovered {
    /// The last entry before the recovery.
    pub last: LogId,
    /// Number of entries after the last one known to be committed. They are kept.
    pub uncommitted: u64,
    /// The last entry after the recovery.
    pub end: LogId,
}

/// The effective membership: the last one in the log, or else the one in the checkpoint.
///
/// # Errors
/// A log entry or the membership is unreadable.
pub fn membership<'a>(
    entries: impl DoubleEndedIterator<Item = &'a LogEntry>,
    checkpoint: &Checkpoint,
) -> Result<Membership, StoreError> {
    for entry in entries.rev() {
        let payload = Payload::decode(entry.payload.clone())
            .map_err(|why| undecodable_entry(entry.id.index, &why))?;
        if let Payload::Membership(membership) = payload {
            return Ok(membership);
        }
    }
    if checkpoint.membership_id.is_none() {
        return Ok(Membership::default());
    }
    Membership::decode(checkpoint.membership.clone())
        .map_err(|why| StoreError::corrupt(format!("the membership is unreadable: {why}")))
}

/// Makes the node the only voter of its cluster, in a new generation, which `items` announce to the
/// state machine at `at_ms`. Call it on one node only, before the cluster starts again.
///
/// The log is kept, including entries that may never have been committed. The other members stay as
/// learners, so that their Raft IDs are not reused.
///
/// # Errors
/// See [`RecoveryError`]. After a failure half-way the node starts unchanged or as the only voter.
pub async fn recover(
    store: &dyn Store,
    generation: u64,
    items: Vec<Bytes>,
    at_ms: u64,
) -> Result<Recovered, RecoveryError> {
    let identity = store.identity();
    let last = store.bounds().last;
    let refused = |text: &str| RecoveryError::Refused(text.to_owned());
    let last =
        last.ok_or_else(|| refused("the log is empty: this server has no data to recover"))?;
    let checkpoint = store.checkpoint();
    let old = stored_membership(store).await?;
    if !old.members.iter().any(|member| member.raft_id == identity.raft_id) {
        return Err(refused("this server is not a member of the cluster"));
    }
    let committed = index_after(store.committed().max(checkpoint.applied));
    let uncommitted = (last.index + 1).since(committed);
    let term = store.vote().map_or(0, |vote| vote.term).max(last.term) + 1;
    let id = |offset| LogId { term, index: last.index + offset };
    let payload = Payload::Membership(sole_voter(old, &identity)).encode();
    let batch = Payload::Batch(Batch { at_ms, items }.encode()).encode();
    let entries = vec![LogEntry { id: id(1), payload }, LogEntry { id: id(2), payload: batch }];
    store.save_vote(Vote { term, node: identity.raft_id, committed: false }).await?;
    append_durably(store, entries).await?;
    store.save_identity(Identity { generation, ..identity }).await?;
    Ok(Recovered { last, uncommitted, end: id(2) })
}

async fn stored_membership(store: &dyn Store) -> Result<Membership, StoreError> {
    let LogBounds { purged, last } = store.bounds();
    let checkpoint = store.checkpoint();

    let unapplied = index_after(purged.max(checkpoint.applied).min(last));
    membership(store.read(unapplied, index_after(last)).await?.iter(), &checkpoint)
}

/// The last entry that a stopped node knows to be committed. The stored position lags after a
/// crash, but every entry in the log of the only voter is committed.
pub async fn last_committed(store: &dyn Store) -> Result<Option<LogId>, StoreError> {
    let last = store.bounds().last;
    let is_only_voter = stored_membership(store).await?.configs == [[store.identity().raft_id]];
    Ok(if is_only_voter { last } else { store.committed().min(last) })
}

/// Whether the node is the only voter, and no other server has joined it.
pub async fn is_alone(store: &dyn Store) -> Result<bool, StoreError> {
    let Membership { configs, members } = stored_membership(store).await?;
    let own = store.identity().raft_id;
    let mut others = members.iter().filter(|member| member.raft_id != own);
    Ok(configs == [[own]] && others.all(|member| member.incarnation == Some(UNUSED_INCARNATION)))
}

/// Appends an item, in a term of its own, to the log of a stopped node that [`is_alone`].
pub async fn append_alone(store: &dyn Store, item: Bytes, at_ms: u64) -> Result<(), StoreError> {
    let last = store.bounds().last.unwrap_or_default();
    let term = store.vote().map_or(0, |vote| vote.term).max(last.term) + 1;
    store.save_vote(Vote { term, node: store.identity().raft_id, committed: false }).await?;
    let payload = Payload::Batch(Batch { at_ms, items: vec![item] }.encode()).encode();
    append_durably(store, vec![LogEntry { id: LogId { term, index: last.index + 1 }, payload }])
        .await
}

/// A membership with one voter. The other members keep their addresses, but no data directory
/// matches theirs. So two servers that were both made the only voter by mistake refuse each other.
fn sole_voter(old: Membership, own: &Identity) -> Membership {
    let members = old.members.into_iter().map(|member| {
        let is_own = member.raft_id == own.raft_id;
        Member {
            incarnation: Some(if is_own { own.incarnation } else { UNUSED_INCARNATION }),
            ..member
        }
    });
    Membership { configs: vec![vec![own.raft_id]], members: members.collect() }
}

/// Finishes a restore, after the history was imported: installs `state` at `applied`, and makes
/// `own` the only member of the cluster in `identity`.
///
/// # Errors
/// The store failed. Either nothing of the restore is visible then, or the node can start.
pub async fn finish_restore(
    store: &dyn Store,
    identity: Identity,
    own: Member,
    applied: LogId,
    hash: [u8; 32],
    state: Vec<Row>,
) -> Result<(), StoreError> {
    let configs = vec![vec![own.raft_id]];
    let membership = Membership { configs, members: vec![own] }.encode();
    let membership_id = Some(applied);
    store.save_vote(Vote { term: applied.term, node: identity.raft_id, committed: false }).await?;
    store.save_identity(identity).await?;
    let checkpoint = Checkpoint { applied: membership_id, hash, membership, membership_id };
    store.install(checkpoint, state).await?;
    store.purge(applied).await
}
