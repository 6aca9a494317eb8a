//! Reads the facts about a stopped server's data that are needed to choose, after a loss of several
//! servers, the one to recover from.

use super::{StoppedStore, StoreSummary, load};
use crate::record::{Checkpoint, LogBounds, LogEntry, LogId, Vote};
use crate::{Identity, StoreError};
use rustchat_chat::rows::Meta;
use rustchat_chat::state::State;

#[derive(Clone, Debug)]
pub struct Survey {
    pub identity: Identity,
    pub bounds: LogBounds,
    /// The last saved vote.
    pub vote: Option<Vote>,
    /// How far the log is known to be committed.
    pub committed: Option<LogId>,
    /// The checkpoint: how far the state has applied the log.
    pub checkpoint: Checkpoint,
    /// The cluster's row in the state.
    pub meta: Meta,
    /// The state at the checkpoint.
    pub state: State,
    pub entries: Vec<LogEntry>,
    /// Why a server would refuse to start with this data.
    pub broken: Option<String>,
}

/// Reads a stopped server's data without changing it. Blocks.
///
/// # Errors
/// As [`super::check`].
pub fn survey(stopped: &dyn StoppedStore) -> Result<Survey, StoreError> {
    let (head, state) = load(stopped)?;
    let StoreSummary { identity, bounds, vote, committed, checkpoint, broken } = head;
    let meta = state.meta().clone();
    let entries = stopped.entries().values().cloned().collect();
    Ok(Survey { identity, bounds, vote, committed, checkpoint, meta, state, entries, broken })
}
