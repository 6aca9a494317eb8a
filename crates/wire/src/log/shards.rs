//! The placement of the history, in commands and in its row.

use crate::convert::conversion;
use crate::convert::with::known;
use crate::pb;
use bytes::Bytes;
use rustchat_chat::shards::{Holder, ShardCommand, ShardMap};

conversion!(struct ShardMap = pb::ShardsRow { version, copies, servers: _, incomplete: _ });
conversion!(struct Holder = pb::HolderRow {
    raft_id: _,
    capacity,
    is_away,
    leaving_until_ms,
    planned as wanted: _,
    held: _,
});

conversion!(struct ShardCommand = pb::ChangeShards (change: known("command")));
conversion!(enum ShardCommand = pb::change_shards::Change {
    Plan { version, copies, servers: _ } = Plan(pb::ShardsRow) except { incomplete: Bytes::new() },
    Hold { version, raft_id: _, slots: _ } = Hold(pb::ServerSlots),
    Release { version, slots: _ } = Release(pb::ServerSlots) except { raft_id: 0 },
    Leave { raft_id: _, until_ms } = Leave(pb::LeaveShards),
    Collapse { raft_id: _ } = Collapse,
    Complete { slots: _ } = Complete,
    Lose { slots: _ } = Lose,
});
