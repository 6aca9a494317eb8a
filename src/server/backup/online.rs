//! Backs up a running node.

use super::BackupError;
use super::source::{BackupOptions, Source};
use crate::clock::now_ms;
use crate::limits;
use crate::raft::node::Node;
use crate::store::Store;
use std::sync::Arc;

/// Backs up a running node at an index that a majority has confirmed to be current. With `stale`,
/// backs up what the node has, for use without a majority. The node keeps running.
///
/// # Errors
/// `NoQuorum` if no majority answers, or if the node does not catch up within
/// [`limits::READ_TIME`]. `Refused` if the node is not running, or the cluster is not founded yet.
pub(crate) async fn stream(
    node: &Node,
    store: Arc<dyn Store>,
    stale: bool,
) -> Result<Source, BackupError> {
    if !stale {
        let index = node.read_barrier().await.map_err(|_| BackupError::NoQuorum)?;
        if !node.wait_applied(index, limits::READ_TIME).await {
            return Err(BackupError::NoQuorum);
        }
    }
    let pin = store.upkeep().pin().await;
    let state = node.state().await;
    let (mark, rows) =
        state.ok_or_else(|| BackupError::Refused("this server does not run yet".into()))?;
    let about = BackupOptions { at_ms: now_ms(), offline: false, stale };
    let mut source = Source::new(store, &mark, rows, &about)?;
    source.pin = Some(pin);
    Ok(source)
}
