//! The servers' clocks and free disk space, which they report with every ping. They decide what
//! time entries get and what may be written.

use super::clock::{Clock, ClockReading, TrustedTime};
use super::context::{Leader, NodeContext, node_id_of};
use super::leader_transfer;
use rustchat_os::clock::{now_ms, steady};
use rustchat_store::disk::DiskRoom;
use rustchat_wire::peer::PeerReport;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// A server's clock is not read from an answer that takes longer than this.
const MAX_ROUND_TRIP: Duration = Duration::from_secs(1);
/// Reports older than this many milliseconds (ten pings) are ignored.
const MAX_AGE_MS: i64 = 3_000;
/// How often a leader checks its free disk space.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Delay before a leader retries a failed leadership transfer.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);
/// Bytes of batches per request that a follower accepts although its disk is full. Raft's own
/// entries have no batches, so they always pass.
pub(super) const FULL_DISK_BYTES: usize = 1024;

/// The last report of another server.
#[derive(Clone, Copy, Debug, Default)]
struct LastReport {
    /// When the report arrived, by [`steady`], in milliseconds.
    at: i64,
    room: DiskRoom,
    /// The server's clock, and [`steady`] at that moment, in milliseconds.
    clock: Option<(i64, i64)>,
}

/// Keeps the reports of the other servers.
#[derive(Debug, Default)]
pub(super) struct Conditions {
    reports: Mutex<BTreeMap<u32, LastReport>>,
    clock: Mutex<Clock>,
    /// The [`DiskRoom`] that a majority of the disks has, as a number.
    room: AtomicU32,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn steady_ms() -> i64 {
    i64::try_from(steady().as_millis()).unwrap_or(i64::MAX)
}

fn signed(ms: u64) -> i64 {
    i64::try_from(ms).unwrap_or(i64::MAX)
}

impl Conditions {
    /// This server's report to the others.
    pub(super) fn report(ctx: &NodeContext) -> PeerReport {
        PeerReport { now_ms: now_ms().max(1), room: ctx.own_room() as u32 }
    }

    /// Stores the report of another server. `round_trip` is set if it answers a ping.
    pub(super) fn on_report(&self, node_id: u32, report: PeerReport, round_trip: Option<Duration>) {
        let at = steady_ms();
        let mut heard = lock(&self.reports);
        let heard = heard.entry(node_id).or_default();
        (heard.at, heard.room) = (at, DiskRoom::of_number(report.room));
        if let Some(took) = round_trip.filter(|took| *took <= MAX_ROUND_TRIP) {
            let back = i64::try_from(took.as_millis() / 2).unwrap_or_default();
            heard.clock = Some((signed(report.now_ms).saturating_add(back), at));
        }
    }

    /// What may be written to another server's disk. Without a recent report: everything.
    pub(super) fn room_of(&self, node_id: u32) -> DiskRoom {
        let now = steady_ms();
        let heard = lock(&self.reports).get(&node_id).copied().unwrap_or_default();
        if now - heard.at <= MAX_AGE_MS { heard.room } else { DiskRoom::Enough }
    }

    /// What may be written to the log, as last determined by `update_room`.
    pub(super) fn room(&self) -> DiskRoom {
        DiskRoom::of_number(self.room.load(Ordering::Relaxed))
    }

    /// Determines what may be written to the log: what a majority of the voters has disk space for.
    pub(super) fn update_room(&self, ctx: &NodeContext) {
        let voters = voters(ctx);
        let live: BTreeSet<u32> = ctx.live().into_iter().map(node_id_of).collect();
        let others = voters.iter().filter(|node_id| **node_id != ctx.config.node_id);
        let others =
            others.filter(|node_id| live.contains(node_id)).map(|node_id| self.room_of(*node_id));
        let room = majority(others.chain([ctx.own_room()]).collect(), voters.len());
        if DiskRoom::of_number(self.room.swap(room as u32, Ordering::Relaxed)) != room {
            match room {
                DiskRoom::Enough => tracing::info!("the disks have room for new messages"),
                _ => tracing::warn!("new messages are refused: a majority's disks are nearly full"),
            }
        }
    }

    /// The current time, judged by the clocks of this server and the others.
    pub(super) fn time(&self, ctx: &NodeContext) -> TrustedTime {
        let steady = steady_ms();
        let wall = signed(now_ms());
        let voters = voters(ctx);
        let others = {
            let heard = lock(&self.reports);
            let clocks = heard.iter().filter(|(node_id, _)| voters.contains(node_id));
            let fresh = clocks
                .filter_map(|(_, heard)| heard.clock)
                .filter(|(_, at)| steady - at <= MAX_AGE_MS);
            fresh.map(|(time, at)| time.saturating_add(steady - at).saturating_sub(wall)).collect()
        };
        let past = signed(ctx.applied.facts().time_ms);
        let reading = ClockReading { steady, wall, others, voters: voters.len(), past };
        lock(&self.clock).trusted_time(&reading)
    }
}

/// Node IDs of the voters. Before there is a membership, those of `nodes.conf`.
fn voters(ctx: &NodeContext) -> BTreeSet<u32> {
    let members = ctx.membership();
    let voters = members.iter().flat_map(|members| members.voter_ids().map(node_id_of));
    let voters: BTreeSet<u32> = voters.collect();
    if !voters.is_empty() {
        return voters;
    }
    ctx.config.nodes.iter().map(|node| node.node_id).collect()
}

/// The disk space level that a majority of `voters` reaches, given the levels of those that are up.
/// If no majority is up, nothing is written anyway.
fn majority(mut rooms: Vec<DiskRoom>, voters: usize) -> DiskRoom {
    rooms.sort_unstable();
    rooms.get(voters / 2).copied().unwrap_or_default()
}

/// Moves leadership away from this server when its disk is nearly full, if another server has
/// space.
pub(super) async fn transfer_when_full(ctx: Arc<NodeContext>) {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if ctx.own_room() == DiskRoom::Enough || ctx.leader() != Leader::ThisNode {
            continue;
        }
        let Some(raft) = ctx.raft() else { continue };
        let successor = leader_transfer::next_leader(&ctx, raft, &BTreeSet::new());
        let successor =
            successor.filter(|id| ctx.conditions.room_of(node_id_of(*id)) == DiskRoom::Enough);
        let Some(to) = successor else { continue };
        tracing::warn!(to = node_id_of(to), "the disk is nearly full: transferring leadership");
        if !leader_transfer::transfer_to(&ctx, raft, to).await {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_refused_where_a_majority_has_no_room() {
        let enough = DiskRoom::Enough;
        let reserve = DiskRoom::Reserve;
        let spent = DiskRoom::Spent;
        for (rooms, voters, expected) in [
            (vec![enough], 1, enough),
            (vec![reserve], 1, reserve),
            (vec![reserve, enough, enough], 3, enough),
            (vec![reserve, enough, reserve], 3, reserve),
            (vec![spent, enough, reserve], 3, reserve),
            (vec![reserve, enough], 3, reserve),
            (vec![spent, spent, spent, enough, enough], 5, spent),
            (vec![reserve], 3, enough),
        ] {
            assert_eq!(majority(rooms.clone(), voters), expected, "{rooms:?} of {voters}");
        }
    }
}
