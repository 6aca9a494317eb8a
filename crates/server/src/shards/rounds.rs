//! Asks the members for their progress, and acts on the answers.

use super::survey::Survey;
use super::{POLL_INTERVAL, Shards, planner, submit};
use bytes::Bytes;
use futures::future::join_all;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::shards::{ShardCommand, ShardMap};
use rustchat_raft::Topic;
use rustchat_store::StoreError;
use rustchat_wire::code::EventKind;
use rustchat_wire::peer::progress::{Progress, ProgressReport};
use rustchat_wire::raft::Membership;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;

const TIMEOUT: Duration = Duration::from_secs(1);
/// How often the history is synced. The other servers cannot purge their logs until then.
const SYNC_INTERVAL: Duration = Duration::from_secs(2);

/// Syncs a sharded history, so that the others may purge their logs. Runs until the store fails.
pub(super) async fn sync(shards: &Shards) -> StoreError {
    loop {
        let applied = shards.server.store.durably_applied();
        let synced = &shards.synced;
        if applied > LogIndex(synced.load(Ordering::Relaxed)) && shards.map().is_sharded() {
            if let Err(error) = shards.server.store.persist().await {
                return error;
            }
            synced.store(applied.0, Ordering::Relaxed);
        }
        tokio::time::sleep(SYNC_INTERVAL).await;
    }
}

/// Answers the other servers.
pub(super) async fn answer(shards: &Shards) {
    let mut requests = shards.server.node.requests(Topic::Progress);
    while let Some(request) = requests.recv().await {
        let others = shards.survey.lock().sightings();
        request.answer(ProgressReport { own: progress(shards), others }.encode());
    }
}

fn progress(shards: &Shards) -> Progress {
    let settings = shards.settings();
    Progress {
        raft_id: shards.server.store.identity().raft_id,
        applied: shards.server.store.durably_applied(),
        synced: LogIndex(shards.synced.load(Ordering::Relaxed)),
        purged: shards.server.store.bounds().purged.map_or(LogIndex::ZERO, |id| id.index),
        capacity: settings.capacity,
        copies: settings.copies,
    }
}

pub(super) async fn run(shards: &Shards) {
    let status = shards.server.node.status();
    let mut survey = Survey::default();
    let mut incomplete = shards.map().incomplete;
    let mut copies = shards.map().copies;
    loop {
        let (map, format, applied) = shards
            .server
            .state
            .read(|r| (r.state.shards().clone(), r.state.meta().format, r.applied));
        let leads = status.borrow().leads_with_quorum && format.supports(Feature::Shards);
        if leads || map.is_sharded() {
            ask(shards, &mut survey).await;
        } else {
            survey = Survey::default();
        }
        shards.survey.lock().clone_from(&survey);
        keep_log(shards, &map, &survey, applied);
        if format.supports(Feature::RecordedLosses) {
            record_losses(shards, &map);
        }
        let slots = (map.incomplete - std::mem::replace(&mut incomplete, map.incomplete)).len();
        if slots > 0 {
            tracing::error!(event = "shards.lost", slots, "a part of the history has no copy left");
        }
        if std::mem::replace(&mut copies, map.copies) != map.copies && leads && map.is_sharded() {
            record_copies(shards, &map);
        }
        if leads {
            plan(shards, map, survey.clone()).await;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn record_copies(shards: &Shards, map: &ShardMap) {
    let text = format!(
        "the history is sharded: each message is kept on {} of {} servers",
        map.needed_copies(),
        map.servers.len()
    );
    shards.server.node.record_event(EventKind::Member, true, text);
}

/// Runs one round of the survey. Uses the applied membership, which is not older than the map that
/// was read before: an uncommitted removal may be undone, but the server's copies would already be
/// forgotten.
pub(super) async fn ask(shards: &Shards, survey: &mut Survey) {
    let Membership { configs, members } =
        Membership::decode(shards.server.store.checkpoint().membership).unwrap_or_default();
    let own = progress(shards);
    let mut others: BTreeSet<NodeId> = members.iter().map(|member| member.node_id).collect();
    others.remove(&shards.server.node_id);
    let mut asked = Vec::new();
    for node_id in others {
        asked.push(shards.server.node.ask(node_id, Topic::Progress, Bytes::new(), TIMEOUT));
    }
    let answers = join_all(asked).await.into_iter().flatten().flat_map(ProgressReport::decode);
    let answers: Vec<_> = answers.chain([ProgressReport { own, others: Vec::new() }]).collect();
    let voters = configs.concat();
    let members = members.iter().map(|member| (member.raft_id, voters.contains(&member.raft_id)));
    survey.on_round(members, &answers, own.applied, Instant::now());
}

/// Keeps the log for the slowest holder. Entries after `applied` are always kept, because they may
/// belong to a later map.
fn keep_log(shards: &Shards, map: &ShardMap, survey: &Survey, applied: LogIndex) {
    let slowest = survey.slowest_keeper(map, shards.server.store.identity().raft_id);
    let upto = slowest.map_or(applied, |(index, _)| index.min(applied));
    shards.server.node.keep_log_after(map.is_sharded().then_some(upto));
    let is_stalled = |id: &RaftId| survey.members.get(id).is_some_and(|m| m.stalled_for > TIMEOUT);
    *shards.log_held_for.lock() = slowest.map(|(_, raft_id)| raft_id).filter(is_stalled);
}

/// Submits the losses that this server has found, until the map has them.
fn record_losses(shards: &Shards, map: &ShardMap) {
    let mut slots = shards.unrecorded_losses.lock();
    *slots = *slots - map.incomplete;
    if !slots.is_empty() {
        submit(&shards.server, ShardCommand::Lose { slots: *slots });
    }
}

async fn plan(shards: &Shards, map: ShardMap, survey: Survey) {
    let repair_after = shards.settings().repair_after;
    let now_ms = shards.server.node.now_ms();
    let next = move || planner::next(&map, &survey, repair_after, now_ms);
    let Ok(Some(command)) = rustchat_os::threads::spawn_blocking(next).await else { return };
    if let ShardCommand::Plan { copies, servers, .. } = &command {
        let to_copy: u32 = servers.iter().map(|server| (server.planned - server.held).len()).sum();
        tracing::info!(
            event = "shards.planned",
            copies,
            to_copy,
            "the history has a new placement"
        );
    }
    submit(&shards.server, command);
}

/// Whether the leader is about to shard the history. Asks the members, because followers keep no
/// survey before the first plan.
pub async fn is_first_plan_due(shards: &Shards) -> bool {
    if !shards.server.state.supports(Feature::Shards) || shards.map().is_sharded() {
        return false;
    }
    let mut survey = Survey::default();
    ask(shards, &mut survey).await;
    let status = shards.server.node_status();
    let is_member = |node_id| status.members.iter().any(|member| member.server.node_id == node_id);
    let others = status.peers.iter().filter(|peer| peer.live && is_member(peer.node_id)).count();
    survey.calls_for_shards(others + 1)
}
