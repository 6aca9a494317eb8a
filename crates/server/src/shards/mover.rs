//! Copies the slots that this server shall hold, and drops those that were released. One task does
//! both in turn, so a slot that is planned again while it is dropped is copied afterwards. Only the
//! map records progress: both steps can be repeated.
//!
//! If a slot has no holder left, each server that stores it may have a different part. Copying then
//! means filling the gaps from all these servers.

use super::{POLL_INTERVAL, Shards};
use crate::history::History;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{ConversationId, NodeId, RaftId, SeqRange};
use rustchat_chat::shards::{ShardCommand, ShardMap, Slot, Slots, ranges, slot_of};
use rustchat_chat::state::State;
use rustchat_os::background;
use rustchat_store::shards::{Shed, shed};
use rustchat_store::{Recheck, StoreError};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

/// Fixed cost of a step for the rate limit, in addition to its messages, in bytes.
const STEP_COST: u64 = 512;
/// Dropping is this many times faster than copying, since it only reads the messages.
const DROP_SPEEDUP: u64 = 8;
/// Copied slots are reported this often: each report costs a sync and a log entry.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// A report that is not applied within this time is proposed anew.
const REPORT_TIME: Duration = Duration::from_secs(3);
/// When to try again if the disk was too full or too slow to free the space of dropped messages.
const RECLAIM_RETRY: Duration = Duration::from_secs(60);
/// When to try again after a temporary failure of the store.
const FAILURE_PAUSE: Duration = Duration::from_secs(5);

/// Messages of a conversation in one slot.
struct Range {
    id: ConversationId,
    seqs: SeqRange,
}

/// Runs until the store fails.
pub(super) async fn run(shards: &Shards, history: &History) -> StoreError {
    let mut mover = Mover {
        shards,
        history,
        map: ShardMap::default(),
        dropped: Slots::NONE,
        repaired_damage: 0,
        recheck: Recheck::default(),
        reclaim_at: None,
        due_at: Instant::now(),
    };
    // The last process may have dropped messages without freeing their space.
    mover.reclaim_at = (!mover.has_disk_space()).then(Instant::now);
    loop {
        sleep(POLL_INTERVAL).await;
        match mover.round().await {
            Ok(()) => {}
            Err(error) if error.is_temporary() => {
                tracing::warn!(%error, "moving the history is paused");
                sleep(FAILURE_PAUSE).await;
            }
            Err(error) => return error,
        }
    }
}

struct Mover<'a> {
    shards: &'a Shards,
    history: &'a History,
    /// The map at the start of the round.
    map: ShardMap,
    /// Slots of which the store has nothing to drop under the current plan.
    dropped: Slots,
    /// How often the store had met damage by the end of its last repair.
    repaired_damage: u64,
    recheck: Recheck,
    reclaim_at: Option<Instant>,
    /// When the rate allows the next step.
    due_at: Instant,
}

impl Mover<'_> {
    async fn round(&mut self) -> Result<(), StoreError> {
        let map = self.shards.map();
        if map.version != self.map.version {
            self.dropped = Slots::NONE;
        }
        self.map = map;
        // A repair copies whole pages, also outside the stored slots.
        let damage = self.shards.server.store.damage();
        if damage.get().is_none() && damage.count() != self.repaired_damage {
            self.repaired_damage = damage.count();
            self.dropped = Slots::NONE;
        }
        let Some(&own) = self.map.server(self.shards.server.store.identity().raft_id) else {
            return Ok(());
        };
        self.copy(own.raft_id, own.planned - own.held).await?;
        let stored = own.planned | own.held;
        let began = tokio::time::Instant::now();
        if (stored | self.dropped) == Slots::ALL && self.recheck.is_due(&*self.shards.server.store)
        {
            self.dropped = Slots::NONE;
            self.drop_others(stored).await?;
            self.recheck.done(began);
        } else {
            self.drop_others(stored).await?;
        }
        // Freeing space rewrites the whole history, so it waits for the last surplus copy.
        let is_last = (own.held - own.planned).is_empty() || !self.has_disk_space();
        if is_last && self.reclaim_at.is_some_and(|at| at <= Instant::now()) {
            let is_done = self.shards.server.store.reclaim().await?;
            self.reclaim_at = (!is_done).then(|| Instant::now() + RECLAIM_RETRY);
        }
        Ok(())
    }

    /// The messages in these slots, once the store has caught up with the state. `None` if there is
    /// nothing to do now.
    async fn ranges_in(&self, slots: Slots) -> Option<BTreeMap<Slot, Vec<Range>>> {
        if slots.is_empty() {
            return None;
        }
        let (histories, applied): (Vec<_>, _) =
            self.shards.server.state.read(|r| (r.state.histories().collect(), r.applied));
        let mut all: BTreeMap<Slot, Vec<Range>> = slots.iter().map(|s| (s, Vec::new())).collect();
        for (id, last, space) in histories {
            for seqs in ranges(SeqRange::new(space.removed_upto + 1, last)) {
                all.entry(slot_of(id, seqs.from))
                    .and_modify(|ranges| ranges.push(Range { id, seqs }));
            }
        }
        self.shards.server.node.wait_applied(applied, REPORT_INTERVAL).await.then_some(all)
    }

    /// Copies the messages so far; apply stores the later ones. Slots with few copies come first.
    async fn copy(&mut self, raft_id: RaftId, slots: Slots) -> Result<(), StoreError> {
        let Some(all) = self.ranges_in(slots).await else { return Ok(()) };
        let mut all = Vec::from_iter(all);
        all.sort_by_key(|(slot, _)| self.map.holders(*slot).filter(|one| !one.is_away).count());
        let mut copied = Slots::NONE;
        let mut reported_at = Instant::now();
        for (slot, ranges) in all {
            let is_copied = match self.map.holders(slot).count() {
                0 => self.merge_slot(raft_id, slot, &ranges).await?,
                _ => self.copy_slot(&ranges, None).await?,
            };
            copied.set(slot, is_copied);
            if reported_at.elapsed() >= REPORT_INTERVAL {
                self.report(raft_id, std::mem::take(&mut copied)).await?;
                reported_at = Instant::now();
            }
        }
        self.report(raft_id, copied).await
    }

    /// Copies a slot from any holder, or only what this server lacks from `source`. Returns whether
    /// all was copied. If not, the next round tries again.
    async fn copy_slot(
        &mut self,
        ranges: &[Range],
        source: Option<NodeId>,
    ) -> Result<bool, StoreError> {
        for &Range { id, seqs: SeqRange { mut from, to } } in ranges {
            while from <= to {
                if self.is_outdated() || !self.has_disk_space() {
                    return Ok(false);
                }
                let seqs = SeqRange::new(from, to);
                let step = match source {
                    None => background::step(self.history.copy_page(id, seqs)).await,
                    Some(source) => background::step(self.history.fill_gap(id, seqs, source)).await,
                };
                let Some((next, bytes)) = step? else { return Ok(false) };
                if next > from && source.is_none() {
                    self.shards.copied_bytes.fetch_add(bytes, Ordering::Relaxed);
                }
                from = next;
                self.pace(bytes + STEP_COST).await;
            }
        }
        Ok(true)
    }

    /// Collects the parts of a slot without a holder. Returns whether this server has all of them,
    /// so it waits for a server that is down, until that is back or removed.
    async fn merge_slot(
        &mut self,
        own: RaftId,
        slot: Slot,
        ranges: &[Range],
    ) -> Result<bool, StoreError> {
        let others = self.map.servers.iter().map(|server| server.raft_id).filter(|id| *id != own);
        let sources: Vec<_> = others.filter(|id| self.map.stored_by(*id).contains(slot)).collect();
        if !ranges.is_empty() && !sources.iter().all(|id| self.shards.survey.lock().serves(*id)) {
            return Ok(false);
        }
        for source in sources {
            if !self.copy_slot(ranges, Some(source.node_id())).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Makes copies durable, and waits until the map has them or there is a new plan.
    async fn report(&self, raft_id: RaftId, slots: Slots) -> Result<(), StoreError> {
        if slots.is_empty() {
            return Ok(());
        }
        self.shards.server.store.persist().await?;
        let version = self.map.version;
        let hold = [Command::Shards(ShardCommand::Hold { version, raft_id, slots })];
        let is_settled = |state: &State| {
            let map = state.shards();
            (map.version != version || (slots - map.held_by(raft_id)).is_empty()).then_some(())
        };
        while self.shards.server.propose_until(&hold, REPORT_TIME, is_settled).await.is_none() {}
        Ok(())
    }

    /// Drops the messages that lie in none of these slots.
    async fn drop_others(&mut self, stored: Slots) -> Result<(), StoreError> {
        let Some(all) = self.ranges_in(!stored - self.dropped).await else { return Ok(()) };
        let store = &*self.shards.server.store;
        // Sync first, or after a crash the state could still list the dropped slots as held.
        store.persist().await?;
        for (slot, ranges) in all {
            for Range { id, seqs: SeqRange { mut from, to } } in ranges {
                while from <= to {
                    if self.is_outdated() {
                        return Ok(());
                    }
                    let step = background::step(shed(store, id, SeqRange::new(from, to), stored));
                    let Shed::Step { next, bytes } = step.await? else { return Ok(()) };
                    if bytes > 0 {
                        self.reclaim_at.get_or_insert_with(Instant::now);
                    }
                    from = next;
                    self.pace((bytes + STEP_COST) / DROP_SPEEDUP).await;
                }
            }
            self.dropped.set(slot, true);
        }
        let plan = self.map.version;

        tracing::debug!(
            event = "shards.dropped",
            plan,
            kept = stored.len(),
            "no other slots are stored"
        );
        Ok(())
    }

    fn is_outdated(&self) -> bool {
        self.shards.server.state.read(|r| r.state.shards().version) != self.map.version
    }

    /// Copies must not take the space that new messages need.
    fn has_disk_space(&self) -> bool {
        let disk = self.shards.server.store.usable_disk();
        disk.is_none_or(|disk| disk.free >= disk.kept_from_copies())
    }

    /// Waits for as long as these bytes take at the rate, or until the rate is changed.
    async fn pace(&mut self, bytes: u64) {
        let rate = self.shards.settings().move_rate;
        let time = Duration::from_secs_f64(bytes as f64 / rate.max(1) as f64);
        self.due_at = (self.due_at + time).max(Instant::now());
        while Instant::now() < self.due_at {
            sleep_until(self.due_at.min(Instant::now() + POLL_INTERVAL)).await;
            if self.shards.settings().move_rate != rate {
                self.due_at = Instant::now();
            }
        }
    }
}
