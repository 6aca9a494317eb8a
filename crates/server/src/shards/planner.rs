//! Decides on the leader which servers hold which slots, and when surplus copies are released.
//! Sans-IO.

use super::survey::{Member, Survey};
use super::{backlog, rendezvous};
use rustchat_chat::ids::RaftId;
use rustchat_chat::shards::{Holder, ShardCommand, ShardMap, Slots};
use std::time::Duration;

/// If all holders of a slot are down this long, other servers store its new messages. Long enough
/// for the machines of a cluster to start one after the other.
const STAND_IN_AFTER: Duration = Duration::from_secs(30);

/// The next change of the map, if one is due. `now_ms` is the cluster's time.
pub(super) fn next(
    map: &ShardMap,
    survey: &Survey,
    repair_after: Duration,
    now_ms: u64,
) -> Option<ShardCommand> {
    if !map.is_sharded() && !survey.calls_for_shards(survey.answers().count()) {
        return None;
    }
    if let Some(stays) = map.servers.iter().find(|s| (1..now_ms).contains(&s.leaving_until_ms)) {
        return Some(ShardCommand::Leave { raft_id: stays.raft_id, until_ms: 0 });
    }
    let stranded = backlog::stranded(survey, map);
    let mut servers = servers(map, survey, repair_after, stranded);
    // A server that is down may have the highest setting.
    let all_answer = servers.iter().all(|server| survey.has_answered(server.raft_id));
    let copies = survey.copies().max(if all_answer { 1 } else { map.copies });
    let chosen = chosen(&servers, stranded);
    let version = map.version;
    let is_same = servers == map.servers && copies == map.copies;
    let are_others_idle = servers.iter().all(|one| one.planned.is_empty() || chosen.contains(one));
    if !(is_same && are_others_idle && rendezvous::fits(&chosen, copies as usize)) {
        assign(&mut servers, &chosen, copies, survey);
    }
    if servers == map.servers && copies == map.copies {
        let slots = map.releasable(|raft_id| survey.is_current(raft_id));
        return (!slots.is_empty()).then_some(ShardCommand::Release { version, slots });
    }
    (!chosen.is_empty()).then_some(ShardCommand::Plan { version, copies, servers })
}

/// Plans the slots for the `chosen` servers. In addition, a server keeps a slot that it is copying
/// while no holder can be read, because it may have the only copy of some messages.
fn assign(servers: &mut [Holder], chosen: &[Holder], copies: u32, survey: &Survey) {
    let assigned = rendezvous::assign(chosen, copies as usize);
    let without_holder = |counts: &dyn Fn(RaftId) -> bool| {
        let holders = servers.iter().filter(|server| counts(server.raft_id));
        holders.fold(Slots::ALL, |rest, server| rest - server.held)
    };
    let unreadable = without_holder(&|raft_id| survey.serves(raft_id));
    let lost = without_holder(&|_| true);
    for server in servers {
        // Only the parts of a lost slot can be handed over: no copy of the others can be completed.
        let kept = if server.leaving_until_ms == 0 { unreadable } else { lost };
        let own = chosen.iter().zip(&assigned).find(|(one, _)| one.raft_id == server.raft_id);
        server.planned =
            own.map_or(Slots::NONE, |(_, slots)| *slots) | ((server.planned - server.held) & kept);
    }
}

/// The members that belong in the map, with their current capacity and availability.
fn servers(
    map: &ShardMap,
    survey: &Survey,
    repair_after: Duration,
    stranded: Slots,
) -> Vec<Holder> {
    let up = map.servers.iter().filter(|server| survey.has_answered(server.raft_id));
    let orphaned = up.fold(Slots::ALL, |rest, server| rest - server.held - server.planned);
    let server = |(&raft_id, member): (&RaftId, &Member)| {
        let new = || Holder { raft_id, held: map.held_by(raft_id), ..Holder::default() };
        let listed = map.server(raft_id).copied();
        let before = listed.or_else(|| may_join(survey, raft_id, member).then(new))?;
        let is_needed = !(before.planned & orphaned).is_empty();
        let limit = if is_needed { repair_after.min(STAND_IN_AFTER) } else { repair_after };
        let is_late = member.stalled_for > limit || !(before.held & stranded).is_empty();
        let is_away = if before.is_away { !member.is_current } else { is_late };
        let capacity = member.answer.map_or(before.capacity, |answer| answer.capacity);
        Some(Holder { capacity, is_away, ..before })
    };
    survey.members.iter().filter_map(server).collect()
}

/// A new server gets slots once it has caught up, so that its snapshot has none and they are copied
/// at a bounded rate. One that has rejoined gets them when it takes its predecessor's place.
fn may_join(survey: &Survey, raft_id: RaftId, member: &Member) -> bool {
    let mut earlier = survey.members.range(..raft_id);
    let has_predecessor = earlier.any(|(other, _)| other.node_id() == raft_id.node_id());
    member.answer.is_some() && (member.is_voter || member.is_current) && !has_predecessor
}

/// The servers that get slots, with fallbacks, because some server must hold the history. New
/// messages of `stranded` slots need a running server, even one without capacity.
fn chosen(servers: &[Holder], stranded: Slots) -> Vec<Holder> {
    let rank = |one: &Holder| {
        let is_useless = one.is_away && !stranded.is_empty();
        (one.leaving_until_ms != 0, is_useless, one.capacity == 0, one.is_away)
    };
    let best = servers.iter().map(rank).min();
    let mut chosen: Vec<Holder> = servers.to_vec();
    chosen.retain(|server| Some(rank(server)) == best);
    // The order decides how shares are rounded, and must not change when a server rejoins.
    chosen.sort_by_key(|server| server.raft_id.node_id());
    chosen
}
