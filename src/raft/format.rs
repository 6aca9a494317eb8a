//! Raises the format of the replicated state once every member knows the next one. Servers of
//! different versions can therefore work together during an upgrade, and one of them can go back to
//! its old version until then.

use super::batching::Proposals;
use super::context::{Leader, NodeContext};
use bytes::Bytes;
use std::sync::Arc;
use std::time::Duration;

/// How often the leader checks whether all members know the next format.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Runs until the state has the highest format that this program knows. `item` raises it.
pub(super) async fn raise(ctx: Arc<NodeContext>, item: Bytes, submit: Proposals) {
    let wanted = ctx.config.format;
    // The term in which the format was proposed.
    let mut proposed_in = None;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let (facts, term) = (ctx.applied.facts(), ctx.applied.last().map(|id| id.term));
        if facts.format >= wanted {
            ctx.set_next_format(0);
            return;
        }
        let leads = ctx.leader() == Leader::ThisNode && facts.identity.is_some();
        if !leads || !ctx.all_know_format(wanted) {
            // The proposal is lost if a later term has begun without it.
            if proposed_in.is_none() || term > proposed_in {
                ctx.set_next_format(0);
                proposed_in = None;
            }
            continue;
        }
        if ctx.needed_format() < wanted {
            // From now on, servers that do not know the format are refused. The next round checks
            // the members again, since one may have just been admitted.
            ctx.set_next_format(wanted);
            if let Some(mesh) = ctx.mesh() {
                mesh.recheck();
            }
        } else if submit.submit(item.clone(), 1).is_ok() {
            tracing::info!(format = wanted, "all servers know the new format of the data");
            proposed_in = term;
        }
    }
}
