//! Batches queued items into log entries, or has them forwarded to the leader. While nothing is in
//! flight, nothing delays a batch.

use super::conditions::Conditions;
use super::consensus::{Consensus, Leader};
use super::flow::{Pace, WINDOW_BYTES};
use super::forwarding;
use super::proposals::{Proposal, Queue};
use super::stop::StopSignal;
use super::timing::Timing;
use super::type_config::{LogData, ProposalResponder};
use rustchat_chat::limits::ENTRY_BYTES;
use rustchat_wire::raft::Batch;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The least that an entry takes of the window, which limits the number of small ones.
const SMALLEST_SHARE: usize = WINDOW_BYTES / 256;
/// The longest time for which a small entry waits for others, besides the slack for slow disks. The
/// followers may have committed those long ago, if only the leader's disk is slow.
const LONGEST_TURN: Duration = Duration::from_millis(100);

/// The entries that are proposed and not applied yet.
struct InFlight {
    free_bytes: Arc<Semaphore>,
    pace: Pace,
}

impl InFlight {
    /// Waits until a small entry may be written. If the majority is near, all others must be
    /// applied first, as in Nagle's algorithm (RFC 896).
    async fn turn(&self, consensus: &Consensus) {
        tokio::select! {
            biased;
            _ = self.free_bytes.acquire_many(WINDOW_BYTES as u32) => {}
            () = self.pace.next_step() => {}
            () = tokio::time::sleep(LONGEST_TURN + consensus.disk_slack()) => {}
        }
    }

    /// Waits for a batch's share of the window. If the majority is near, every entry counts as a
    /// full one, so that entries grow under load.
    async fn admit(
        &mut self,
        batch: &[Proposal],
        round_trip: Option<Duration>,
    ) -> Option<OwnedSemaphorePermit> {
        self.pace.record(round_trip);
        let least = if self.pace.is_distant() { SMALLEST_SHARE } else { ENTRY_BYTES };
        let bytes: usize = batch.iter().map(|proposal| proposal.item.len()).sum();
        let share = bytes.clamp(least, ENTRY_BYTES) as u32;
        Arc::clone(&self.free_bytes).acquire_many_owned(share).await.ok()
    }
}

/// Batches or forwards queued items for as long as the node runs.
pub(super) async fn run(
    mut queue: Queue,
    consensus: Arc<Consensus>,
    conditions: Arc<Conditions>,
    commits: Timing,
    stop: StopSignal,
) {
    let mut in_flight =
        InFlight { free_bytes: Arc::new(Semaphore::new(WINDOW_BYTES)), pace: Pace::default() };
    let mut at_ms = 0;
    while let Some(first) = queue.first().await {
        if stop.reason().is_some() {
            // Queued items are lost; their submitters retry.
            return;
        }
        match consensus.leader() {
            Leader::ThisNode => {
                let batch = queue.fill(first, in_flight.turn(&consensus)).await;
                let round_trip = consensus.majority_round_trip();
                let permit = tokio::select! {
                    biased;
                    permit = in_flight.admit(&batch, round_trip) => permit,
                    // Behind a hung disk, these commands could otherwise take effect hours later.
                    () = stops_leading(&consensus) => None,
                };
                let Some(permit) = permit else {
                    report_drop(&consensus);
                    continue;
                };
                at_ms = next_time(&consensus, &conditions, at_ms);
                let items = batch.into_iter().map(|p| p.item).collect();
                let data = LogData(Batch { at_ms, items }.encode());
                let Some(raft) = consensus.raft() else { continue };
                if raft
                    .write(data)
                    .responder(ProposalResponder::new(permit, commits.begin()))
                    .await
                    .is_err()
                {
                    return;
                }
            }
            Leader::NotReady => {
                queue.put_back(first);
                wait_for_own_entry(&consensus).await;
            }
            Leader::Other(node_id) => {
                queue.put_back(first);
                forwarding::run(&mut queue, &consensus, &stop, node_id).await;
            }
            Leader::None => {
                drop(queue.gather(first));
                report_drop(&consensus);
            }
        }
    }
}

/// Tells the submitters on all servers to retry.
fn report_drop(consensus: &Consensus) {
    consensus.applied.submissions.on_loss();
    consensus.speed.dropped_batches.fetch_add(1, Ordering::Relaxed);
}

async fn stops_leading(consensus: &Consensus) {
    while consensus.leader() == Leader::ThisNode {
        tokio::time::sleep(LONGEST_TURN).await;
    }
}

/// The time for the next entry, later than that of every earlier entry.
fn next_time(consensus: &Consensus, conditions: &Conditions, last_ms: u64) -> u64 {
    let before = last_ms.max(consensus.applied.facts().time_ms);
    conditions.time().now_ms().max(before.saturating_add(1))
}

async fn wait_for_own_entry(consensus: &Consensus) {
    let applied = consensus.applied.wait(consensus.applied.next_index());
    drop(tokio::time::timeout(Duration::from_millis(50), applied).await);
}
