//! Detects that a server's data differs from that of the others, and log entries that cannot be
//! applied.

pub(super) mod compare;
pub(super) mod digest;

use super::context::{ServerContext, lock};
use digest::Digests;
use futures::future::join_all;
use rustchat_net::status::status;
use rustchat_raft::types::EventKind;
use rustchat_report::reason::Reason;
use rustchat_store::StoreError;
use rustchat_wire::message::ServerAddress;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::sleep;

/// How often a server compares its rolling hash with those of the others.
const CHECK_INTERVAL: Duration = Duration::from_secs(15);
/// Time limit for another server's hash, and for catching up with it.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// What is known about this server's data.
#[derive(Debug, Default)]
pub(super) struct Integrity(Mutex<Findings>);

#[derive(Debug, Default)]
struct Findings {
    /// Why an entry cannot be applied.
    poison: Option<String>,
    /// How the data differs, by the check that found it.
    diverged: BTreeMap<Check, String>,
    /// The state at the last marked log entries, by their index.
    digests: BTreeMap<u64, Result<Digests, String>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Check {
    Verify,
    RollingHash,
}

impl Integrity {
    /// Notes that an entry cannot be applied, and returns the error that stops the node.
    pub(super) fn poisoned(&self, error: StoreError) -> StoreError {
        lock(&self.0).poison = Some(error.to_string());
        error
    }

    /// Runs the apply of the entry at `index`. A panic makes it a poison entry.
    pub(super) fn guard<T>(
        &self,
        index: u64,
        apply: impl FnOnce() -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        // A panic may leave the state half changed. None of that is stored.
        catch_unwind(AssertUnwindSafe(apply)).unwrap_or_else(|_| {
            let why = format!("entry {index} of the log hits a bug in this program");
            Err(self.poisoned(StoreError::Corrupt(why)))
        })
    }

    /// Notes that the entry was quarantined, so that apply continues.
    pub(super) fn clear_poison(&self) {
        lock(&self.0).poison = None;
    }

    pub(super) fn poison(&self) -> Option<String> {
        lock(&self.0).poison.clone()
    }

    /// What is wrong, for the server's status.
    pub(super) fn reason(&self) -> Option<(Reason, String)> {
        let found = lock(&self.0);
        let diverged = found.diverged.values().next().map(|how| (Reason::Diverged, how.clone()));
        found.poison.clone().map(|why| (Reason::PoisonEntry, why)).or(diverged)
    }
}

/// Records the result of a check: the parts in which the data differs, if any.
fn set_diverged(ctx: &ServerContext, check: Check, parts: Option<String>) {
    let text = parts.map(|parts| format!("this server's data differs from the others': {parts}"));
    let mut found = lock(&ctx.setup.state.integrity().0);
    let before = found.diverged.remove(&check);
    found.diverged.extend(text.clone().map(|text| (check, text)));
    drop(found);
    if let (None, Some(text)) = (before, text) {
        tracing::error!("{text}");
        ctx.node.note(EventKind::Storage, false, text);
    }
}

/// Compares the rolling hash with those of the other servers, until this one stops.
pub(super) async fn watch(ctx: Arc<ServerContext>) {
    let watch = async {
        loop {
            sleep(CHECK_INTERVAL).await;
            let mut others = ctx.servers();
            let peers = ctx.status().peers;
            others.retain(|other| peers.iter().any(|peer| peer.live && peer.seat == other.seat));
            let answers = join_all(others.iter().map(|other| agrees(&ctx, other))).await;
            let count = |same| answers.iter().filter(|answer| **answer == Some(same)).count();
            if answers.iter().any(Option::is_some) {
                // This server counts too, so it has a majority if the others are split evenly.
                let differs = count(false) > count(true);
                set_diverged(&ctx, Check::RollingHash, differs.then(|| digest::WRITES.to_owned()));
            }
        }
    };
    ctx.stop.run_until_cancelled(watch).await;
}

/// Whether another server had the same hash at the index that it has applied; `None` if unknown.
async fn agrees(ctx: &ServerContext, other: &ServerAddress) -> Option<bool> {
    let theirs = status(&other.for_clients(), CHECK_TIMEOUT, ctx.security()).await.ok()?;
    if ctx.setup.state.identity()? != (theirs.cluster, theirs.generation)
        || !ctx.node.wait_applied(theirs.applied, CHECK_TIMEOUT).await
    {
        return None;
    }
    let own = ctx.store.hash_at(theirs.applied).await.ok()??;
    Some(own[..] == theirs.hash[..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_in_apply_makes_a_poison_entry() {
        let integrity = Integrity::default();
        assert_eq!((integrity.guard(6, || Ok(1)).unwrap(), integrity.reason()), (1, None));
        let stopped = integrity.guard::<()>(7, || panic!("a bug"));
        assert!(matches!(stopped, Err(StoreError::Corrupt(_))));
        let (reason, why) = integrity.reason().unwrap();
        assert!(reason == Reason::PoisonEntry && why.contains("entry 7"), "{why}");
    }
}
