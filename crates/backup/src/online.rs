//! Backs up a running node, with the parts of the history that other servers hold.

use crate::source::{BackupOptions, HistorySource, Source};
use crate::{BackupError, BackupRequest};
use rustchat_chat::limits;
use rustchat_chat::shards::Slots;
use rustchat_server::gather::{Holder, Merger, View};

/// Backs up a running node at an index that a majority has confirmed to be current, unless the
/// request accepts a stale one. The node keeps running.
///
/// # Errors
/// `NoQuorum` if no majority answers, or if the node does not catch up within
/// [`limits::READ_TIME`]. `NoHolder` if a part of the history is on no running server. `Refused` if
/// the node is not running, or the cluster is not founded yet.
pub async fn stream(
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
    let about = BackupOptions {
        offline: false,
        stale,
        missing,
        incomplete: view.shards.incomplete,
        shards_version: view.shards.version,
        without_files,
    };
    Source::new(&*own.store, &view.checkpoint, view.state, HistorySource::Gathered(history), &about)
}
