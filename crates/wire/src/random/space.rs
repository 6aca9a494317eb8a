//! Random commands and fields of retention, quotas and the placement of the history.

use super::{conversation, device, files, list, some, user};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::ids::{RaftId, Seq};
use rustchat_chat::shards::{Holder, ShardCommand, ShardMap, Slots};
use rustchat_chat::space::{
    Adjustment, ClusterSpace, DeviceAdjustment, DeviceSpace, HistoryAdjustment, HistorySpace,
    LastRemoved, Retention, SpaceCommand, UserSpace,
};

/// Often 0, which is left out of the encoding.
fn amount(rng: &mut StdRng) -> u64 {
    some(rng, |rng| rng.random()).unwrap_or(0)
}

fn retention(rng: &mut StdRng) -> Retention {
    Retention { max_age_s: amount(rng), max_bytes: amount(rng) }
}

fn last_removed(rng: &mut StdRng) -> LastRemoved {
    let (number, seq, at_ms) = rng.random();
    some(rng, |rng| LastRemoved { number, conversation: conversation(rng), seq: Seq(seq), at_ms })
        .unwrap_or_default()
}

pub(super) fn of_cluster(rng: &mut StdRng) -> ClusterSpace {
    let [quota, bytes, removed, settings, version, deletions] = [(); 6].map(|()| amount(rng));
    let retention = retention(rng);
    let is_partial = rng.random();
    let files = some(rng, files::limits).unwrap_or_default();
    ClusterSpace {
        retention,
        quota,
        files,
        bytes,
        removed,
        settings,
        version,
        deletions,
        is_partial,
    }
}

pub(super) fn of_history(rng: &mut StdRng) -> HistorySpace {
    let [bytes, removed_upto, removed_notes] = [(); 3].map(|()| amount(rng));
    HistorySpace {
        retention: retention(rng),
        bytes,
        removed_upto: Seq(removed_upto),
        removed_notes,
    }
}

pub(super) fn of_user(rng: &mut StdRng) -> UserSpace {
    UserSpace { quota: amount(rng) }
}

pub(super) fn of_device(rng: &mut StdRng) -> DeviceSpace {
    DeviceSpace { bytes: amount(rng), last_removed: last_removed(rng) }
}

pub(super) fn command(rng: &mut StdRng) -> SpaceCommand {
    let settings = amount(rng);
    match rng.random_range(0..4) {
        3 => SpaceCommand::SetFileLimits { settings, limits: files::limits(rng) },
        0 => {
            let room = some(rng, conversation);
            SpaceCommand::SetRetention { settings, room, retention: retention(rng) }
        }
        1 => SpaceCommand::SetQuota { settings, user: some(rng, user), quota: amount(rng) },
        _ => SpaceCommand::Adjust(Adjustment {
            version: amount(rng),
            histories: list(rng, 0, |rng| {
                let (bytes, remove_upto, notes) = rng.random();
                HistoryAdjustment {
                    conversation: conversation(rng),
                    bytes,
                    remove_upto: Seq(remove_upto),
                    notes,
                }
            }),
            devices: list(rng, 0, |rng| DeviceAdjustment {
                device: device(rng),
                bytes: rng.random(),
                last_removed: last_removed(rng),
            }),
            recounted: some(rng, amount),
        }),
    }
}

fn slots(rng: &mut StdRng) -> Slots {
    some(rng, |rng| Slots(rng.random())).unwrap_or_default()
}

pub(super) fn shard_map(rng: &mut StdRng) -> ShardMap {
    let servers = list(rng, 0, |rng| {
        let (raft_id, capacity, is_away, leaving_until_ms) = rng.random();
        let planned = slots(rng);
        let held = slots(rng);
        Holder { raft_id: RaftId(raft_id), capacity, is_away, leaving_until_ms, planned, held }
    });
    ShardMap { version: amount(rng), copies: rng.random(), servers, incomplete: slots(rng) }
}

pub(super) fn shard_command(rng: &mut StdRng) -> ShardCommand {
    let ShardMap { version, copies, servers, incomplete: slots } = shard_map(rng);
    let raft_id = RaftId(rng.random());
    match rng.random_range(0..6) {
        0 => ShardCommand::Plan { version, copies, servers },
        1 => ShardCommand::Hold { version, raft_id, slots },
        2 => ShardCommand::Release { version, slots },
        3 => ShardCommand::Leave { raft_id, until_ms: amount(rng) },
        4 => ShardCommand::Lose { slots },
        _ => ShardCommand::Collapse { raft_id },
    }
}
