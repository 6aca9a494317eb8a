//! Backs up a running node, with the parts of the history that other servers hold.

use super::source::{BackupOptions, History, Source};
use super::{BackupError, BackupRequest};
use crate::gather::{Holder, Merger, View};
use rustchat_chat::limits;
use rustchat_chat::shards::Slots;
use rustchat_os::clock::now_ms;

/// Backs up a running node at an index that a majority has confirmed to be current, unless the
/// request accepts a stale one. The node keeps running.
///
/// # Errors
/// `NoQuorum` if no majority answers, or if the node does not catch up within
/// [`limits::READ_TIME`]. `NoHolder` if a part of the history is on no running server. `Refused` if
/// the node is not running, or the cluster is not founded yet.
pub(crate) async fn stream(
    own: &Holder,
    BackupRequest { stale_ok: stale, without_files }: BackupRequest,
) -> Result<Source, BackupError> {
    if !stale {
        let index = own.node.read_barrier().await.map_err(|_| BackupError::NoQuorum)?;
        if !own.node.wait_applied(index, limits::READ_TIME).await {
            return Err(BackupError::NoQuorum);
        }
    }
    let view = View::open(own.clone()).await;
    let view = view.ok_or_else(|| BackupError::Refused("this server is not ready yet".into()))?;
    let mut history = Box::new(Merger::new(view.history, Slots::ALL));
    let missing = history.start(None).await?;
    if !stale && !missing.is_empty() {
        return Err(BackupError::NoHolder(missing));
    }
    let incomplete = view.shards.incomplete;
    let about = BackupOptions {
        at_ms: now_ms(),
        offline: false,
        stale,
        missing,
        incomplete,
        without_files,
    };
    Source::new(&*own.store, &view.checkpoint, view.state, History::Gathered(history), &about)
}
