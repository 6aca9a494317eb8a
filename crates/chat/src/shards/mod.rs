//! Which servers hold which part of the history. The leader plans, each server reports the slots
//! that it has copied, and only then are surplus copies released.

mod changes;
mod slots;

pub use slots::{RANGE_MESSAGES, SLOTS, Slot, Slots, range_of, ranges, slot_of};

use crate::feature::Feature;
use crate::ids::{Format, RaftId};

/// The row that records which servers hold which slots.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ShardMap {
    /// Raised by each plan and each loss. A command that was made for an earlier plan has no effect.
    pub version: u64,
    /// The configured number of copies; see [`ShardMap::needed_copies`].
    pub copies: u32,
    /// In order of their Raft IDs. Empty: the history is not sharded, every server has all of it.
    pub servers: Vec<Holder>,
    /// Slots that may lack messages, because all copies of these were lost at some point.
    pub incomplete: Slots,
}

/// A server's part of the history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Holder {
    /// Identifies the data directory: an emptied server gets a new Raft ID, and holds nothing.
    pub raft_id: RaftId,
    pub capacity: u32,
    /// The server has been down for so long that others take over its slots.
    pub is_away: bool,
    /// The server is about to be removed, and hands its slots over until this log time, in
    /// milliseconds of UNIX time. 0: it stays.
    pub leaving_until_ms: u64,
    /// Slots that the plan assigns to it.
    pub planned: Slots,
    /// Slots for which it has every message up to its applied index.
    pub held: Slots,
}

/// No effect before [`Feature::Shards`], or if `version` is not
/// [`ShardMap::version`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShardCommand {
    /// Replaces the servers. Their `held` is used only while the history is not sharded yet.
    Plan { version: u64, copies: u32, servers: Vec<Holder> },
    /// A server has durably copied these slots.
    Hold { version: u64, raft_id: RaftId, slots: Slots },
    /// Drops the surplus copies of these slots.
    Release { version: u64, slots: Slots },
    /// Sets [`Holder::leaving_until_ms`].
    Leave { raft_id: RaftId, until_ms: u64 },
    /// After a recovery: only this server is left, and what it has is the whole history.
    Collapse { raft_id: RaftId },
    /// The messages that these slots had lost were put back from a backup.
    Complete { slots: Slots },
    /// No server has the messages that the holders of these slots missed while they were down. No
    /// effect before [`Feature::RecordedLosses`].
    Lose { slots: Slots },
}

impl ShardMap {
    pub const fn is_sharded(&self) -> bool {
        !self.servers.is_empty()
    }

    pub fn server(&self, raft_id: RaftId) -> Option<&Holder> {
        self.servers.iter().find(|server| server.raft_id == raft_id)
    }

    /// The slots of which a server has every message.
    pub fn held_by(&self, raft_id: RaftId) -> Slots {
        let otherwise = if self.is_sharded() { Slots::NONE } else { Slots::ALL };
        self.server(raft_id).map_or(otherwise, |server| server.held)
    }

    /// The slots whose new messages a server stores: those that it holds or copies.
    pub fn stored_by(&self, raft_id: RaftId) -> Slots {
        self.held_by(raft_id) | self.server(raft_id).map_or(Slots::NONE, |server| server.planned)
    }

    pub fn holders(&self, slot: Slot) -> impl Iterator<Item = &Holder> {
        self.servers.iter().filter(move |server| server.held.contains(slot))
    }

    /// The configured number of copies, or fewer if fewer servers keep history. Servers that are
    /// down count.
    pub fn needed_copies(&self) -> usize {
        let keeps = |server: &&Holder| {
            (server.capacity > 0 && server.leaving_until_ms == 0) || !server.planned.is_empty()
        };
        self.servers.iter().filter(keeps).count().min(self.copies as usize).max(1)
    }

    /// The slots whose surplus copies can be dropped: all their planned copies are complete, and on
    /// servers that are `up`.
    pub fn releasable(&self, up: impl Fn(RaftId) -> bool) -> Slots {
        let mut surplus = Slots::NONE;
        let mut waiting = Slots::NONE;
        for server in &self.servers {
            surplus |= server.held - server.planned;
            waiting |=
                if up(server.raft_id) { server.planned - server.held } else { server.planned };
        }
        let planned_copies =
            |slot| self.servers.iter().filter(|one| one.planned.contains(slot)).count();
        let needed = self.needed_copies();
        (surplus - waiting).iter().filter(|slot| planned_copies(*slot) >= needed).collect()
    }

    /// Ends the sharding for a restore without a log. Slots outside `held` become incomplete.
    pub fn collapse(&mut self, held: Slots) {
        self.incomplete |= !held;
        self.servers.clear();
        self.version = self.version.wrapping_add(1);
    }

    pub fn apply(&mut self, command: &ShardCommand, format: Format) {
        match *command {
            ShardCommand::Plan { version, .. }
            | ShardCommand::Hold { version, .. }
            | ShardCommand::Release { version, .. }
                if version != self.version => {}
            ShardCommand::Plan { copies, ref servers, .. } => {
                self.plan(copies, servers.clone(), format)
            }
            ShardCommand::Hold { raft_id, slots, .. } => {
                if let Some(server) = self.server_mut(raft_id) {
                    server.held |= slots & server.planned;
                }
            }
            ShardCommand::Release { slots, .. } => {
                let stay = !(slots & self.releasable(|_| true));
                self.servers.iter_mut().for_each(|one| one.held = one.held & (one.planned | stay));
            }
            ShardCommand::Leave { raft_id, until_ms } => {
                if let Some(server) = self.server_mut(raft_id) {
                    server.leaving_until_ms = until_ms;
                }
            }
            ShardCommand::Collapse { raft_id } if self.is_sharded() => {
                self.collapse(self.held_by(raft_id));
                // Still sharded: a new server that replays the log does not get every message.
                let planned = Slots::ALL;
                let held = Slots::ALL;
                self.servers.push(Holder {
                    raft_id,
                    capacity: 1,
                    planned,
                    held,
                    ..Holder::default()
                });
            }
            ShardCommand::Collapse { .. } => {}
            ShardCommand::Complete { slots } => self.incomplete = self.incomplete - slots,
            ShardCommand::Lose { slots }
                if self.is_sharded() && !(slots - self.incomplete).is_empty() =>
            {
                self.incomplete |= slots;
                self.version = self.version.wrapping_add(1);
            }
            ShardCommand::Lose { .. } => {}
        }
    }

    fn server_mut(&mut self, raft_id: RaftId) -> Option<&mut Holder> {
        self.servers.iter_mut().find(|server| server.raft_id == raft_id)
    }

    fn plan(&mut self, copies: u32, mut servers: Vec<Holder>, format: Format) {
        servers.sort_by_key(|server| server.raft_id);
        servers.dedup_by_key(|server| server.raft_id);
        if servers.iter().fold(Slots::NONE, |all, server| all | server.planned) != Slots::ALL {
            return;
        }
        if self.is_sharded() {
            for server in &mut servers {
                let before = self.server(server.raft_id).copied().unwrap_or_default();
                server.held = before.held;
                server.leaving_until_ms = before.leaving_until_ms;
            }
        }
        let lost = servers.iter().fold(Slots::ALL, |lost, server| lost - server.held);
        for slot in lost.iter() {
            // Each of these has a different part. They report with `Hold` once they have all parts.
            let copying = servers.iter().filter(|one| self.stored_by(one.raft_id).contains(slot));
            if copying.count() > 1 && format.supports(Feature::MergedRemains) {
                continue;
            }
            // A server that was copying the slot has its newest messages.
            let new_holder = servers.iter_mut().max_by_key(|server| {
                (self.stored_by(server.raft_id).contains(slot), server.planned.contains(slot))
            });
            new_holder.into_iter().for_each(|new_holder| new_holder.held.set(slot, true));
        }
        let version = self.version.wrapping_add(1);
        let incomplete = self.incomplete | lost;
        *self = Self { version, copies, servers, incomplete };
    }
}
