//! The placement of the history, in commands and in its row.

use crate::convert::{all, bytes_or_empty, each, slots};
use crate::pb::change_shards::Change;
use crate::{WireError, pb};
use rustchat_chat::shards::{Holder, ShardCommand, ShardMap, Slots};

impl From<&Holder> for pb::HolderRow {
    fn from(holder: &Holder) -> Self {
        Self {
            raft_id: holder.raft_id,
            capacity: holder.capacity,
            is_away: holder.is_away,
            leaving_until_ms: holder.leaving_until_ms,
            wanted: bytes_or_empty(&holder.planned.0),
            held: bytes_or_empty(&holder.held.0),
        }
    }
}

impl TryFrom<pb::HolderRow> for Holder {
    type Error = WireError;

    fn try_from(row: pb::HolderRow) -> Result<Self, WireError> {
        Ok(Self {
            raft_id: row.raft_id,
            capacity: row.capacity,
            is_away: row.is_away,
            leaving_until_ms: row.leaving_until_ms,
            planned: slots(&row.wanted)?,
            held: slots(&row.held)?,
        })
    }
}

impl From<&ShardMap> for pb::ShardsRow {
    fn from(map: &ShardMap) -> Self {
        let servers = each(&map.servers);
        let incomplete = bytes_or_empty(&map.incomplete.0);
        Self { version: map.version, copies: map.copies, servers, incomplete }
    }
}

impl TryFrom<pb::ShardsRow> for ShardMap {
    type Error = WireError;

    fn try_from(row: pb::ShardsRow) -> Result<Self, WireError> {
        let servers = all(row.servers)?;
        let incomplete = slots(&row.incomplete)?;
        Ok(Self { version: row.version, copies: row.copies, servers, incomplete })
    }
}

impl From<&ShardCommand> for pb::ChangeShards {
    fn from(command: &ShardCommand) -> Self {
        let of = |version, raft_id, slots: Slots| pb::ServerSlots {
            version,
            raft_id,
            slots: bytes_or_empty(&slots.0),
        };
        let change = match *command {
            ShardCommand::Plan { version, copies, ref servers } => {
                let servers = each(servers);
                Change::Plan(pb::ShardsRow { version, copies, servers, ..Default::default() })
            }
            ShardCommand::Hold { version, raft_id, slots } => {
                Change::Hold(of(version, raft_id, slots))
            }
            ShardCommand::Release { version, slots } => Change::Release(of(version, 0, slots)),
            ShardCommand::Leave { raft_id, until_ms } => {
                Change::Leave(pb::LeaveShards { raft_id, until_ms })
            }
            ShardCommand::Collapse { raft_id } => Change::Collapse(raft_id),
            ShardCommand::Complete { slots } => Change::Complete(bytes_or_empty(&slots.0)),
            ShardCommand::Lose { slots } => Change::Lose(bytes_or_empty(&slots.0)),
        };
        Self { change: Some(change) }
    }
}

impl TryFrom<pb::ChangeShards> for ShardCommand {
    type Error = WireError;

    fn try_from(command: pb::ChangeShards) -> Result<Self, WireError> {
        Ok(match command.change.ok_or(WireError::Unknown("command"))? {
            Change::Plan(p) => {
                Self::Plan { version: p.version, copies: p.copies, servers: all(p.servers)? }
            }
            Change::Hold(h) => {
                Self::Hold { version: h.version, raft_id: h.raft_id, slots: slots(&h.slots)? }
            }
            Change::Release(r) => Self::Release { version: r.version, slots: slots(&r.slots)? },
            Change::Leave(l) => Self::Leave { raft_id: l.raft_id, until_ms: l.until_ms },
            Change::Collapse(raft_id) => Self::Collapse { raft_id },
            Change::Complete(bytes) => Self::Complete { slots: slots(&bytes)? },
            Change::Lose(bytes) => Self::Lose { slots: slots(&bytes)? },
        })
    }
}
