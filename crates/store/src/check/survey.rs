//! Reads the facts about a stopped server's data that are needed to choose, after a loss of several
//! servers, the one to recover from.

use super::{StoppedStore, StoreSummary, rows, verify};
use crate::record::{Checkpoint, LogBounds, LogEntry, LogId, Vote};
use crate::{Identity, StoreError};
use rustchat_chat::state::State;
use rustchat_chat::write::Meta;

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
    let head = stopped.head();
    let entries = stopped.entries();
    let (state, contradiction) = rows::load(stopped.load()?);
    let broken = head.broken.clone().or_else(|| verify::log(&head, entries)).or(contradiction);
    let StoreSummary { identity, bounds, vote, committed, checkpoint, .. } = head;
    let meta = state.meta().clone();
    let entries = entries.values().cloned().collect();
    Ok(Survey { identity, bounds, vote, committed, checkpoint, meta, state, entries, broken })
}
