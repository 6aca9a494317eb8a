//! Asks the members for their progress, and acts on the answers.

use super::survey::Survey;
use super::{POLL_INTERVAL, planner, submit};
use crate::context::{ServerContext, lock};
use bytes::Bytes;
use futures::future::join_all;
use rustchat_chat::shards::{ShardCommand, ShardMap};
use rustchat_chat::state::{SAFEGUARDS_FORMAT, SHARDS_FORMAT};
use rustchat_raft::Topic;
use rustchat_store::StoreError;
use rustchat_wire::peer::progress::{Progress, ProgressReport};
use rustchat_wire::raft::Membership;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(1);
/// How often the history is synced. The other servers cannot purge their logs until then.
const SYNC_INTERVAL: Duration = Duration::from_secs(2);

/// Syncs a sharded history, so that the others may purge their logs. Runs until the store fails.
pub(super) async fn sync(ctx: &ServerContext) -> StoreError {
    loop {
        let applied = ctx.store.durably_applied();
        let synced = &ctx.shards.synced;
        if applied > synced.load(Ordering::Relaxed) && ctx.shards.map().is_sharded() {
            if let Err(error) = ctx.store.persist().await {
                return error;
            }
            synced.store(applied, Ordering::Relaxed);
        }
        tokio::time::sleep(SYNC_INTERVAL).await;
    }
}

/// Answers the other servers.
pub(super) async fn answer(ctx: &ServerContext) {
    let mut requests = ctx.node.requests(Topic::Progress);
    while let Some(request) = requests.recv().await {
        let others = lock(&ctx.shards.survey).sightings();
        request.answer(ProgressReport { own: progress(ctx), others }.encode());
    }
}

fn progress(ctx: &ServerContext) -> Progress {
    let settings = ctx.shards.settings();
    Progress {
        raft_id: ctx.store.identity().raft_id,
        applied: ctx.store.durably_applied(),
        synced: ctx.shards.synced.load(Ordering::Relaxed),
        purged: ctx.store.bounds().purged.map_or(0, |id| id.index),
        capacity: settings.capacity,
        copies: settings.copies,
    }
}

pub(super) async fn run(ctx: &ServerContext) {
    let status = ctx.node.status();
    let mut survey = Survey::default();
    let mut incomplete = ctx.shards.map().incomplete;
    loop {
        let (map, format, applied) =
            ctx.setup.state.read(|r| (r.state.shards().clone(), r.state.meta().format, r.applied));
        let leads = status.borrow().leads_with_quorum && format >= SHARDS_FORMAT;
        if leads || map.is_sharded() {
            ask(ctx, &mut survey).await;
        } else {
            survey = Survey::default();
        }
        lock(&ctx.shards.survey).clone_from(&survey);
        keep_log(ctx, &map, &survey, applied);
        if format >= SAFEGUARDS_FORMAT {
            record_losses(ctx, &map);
        }
        let slots = (map.incomplete - std::mem::replace(&mut incomplete, map.incomplete)).len();
        if slots > 0 {
            tracing::error!(event = "shards.lost", slots, "a part of the history has no copy left");
        }
        if leads {
            plan(ctx, map, survey.clone()).await;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Runs one round of the survey. Uses the applied membership, which is not older than the map that
/// was read before: an uncommitted removal may be undone, but the server's copies would already be
/// forgotten.
pub(super) async fn ask(ctx: &ServerContext, survey: &mut Survey) {
    let Membership { configs, members } =
        Membership::decode(ctx.store.checkpoint().membership).unwrap_or_default();
    let own = progress(ctx);
    let mut others: BTreeSet<u32> = members.iter().map(|member| member.node_id).collect();
    others.remove(&ctx.setup.node_id);
    let mut asked = Vec::new();
    for node_id in others {
        asked.push(ctx.node.ask(node_id, Topic::Progress, Bytes::new(), TIMEOUT));
    }
    let answers = join_all(asked).await.into_iter().flatten().flat_map(ProgressReport::decode);
    let answers: Vec<_> = answers.chain([ProgressReport { own, others: Vec::new() }]).collect();
    let voters = configs.concat();
    let members = members.iter().map(|member| (member.raft_id, voters.contains(&member.raft_id)));
    survey.on_round(members, &answers, own.applied, Instant::now());
}

/// Keeps the log for the slowest holder. Entries after `applied` are always kept, because they may
/// belong to a later map.
fn keep_log(ctx: &ServerContext, map: &ShardMap, survey: &Survey, applied: u64) {
    let slowest = survey.slowest_keeper(map, ctx.store.identity().raft_id);
    let upto = slowest.map_or(applied, |(index, _)| index.min(applied));
    ctx.node.keep_log_after(map.is_sharded().then_some(upto));
    let is_stalled = |id: &u64| survey.members.get(id).is_some_and(|m| m.stalled_for > TIMEOUT);
    *lock(&ctx.shards.log_held_for) = slowest.map(|(_, raft_id)| raft_id).filter(is_stalled);
}

/// Submits the losses that this server has found, until the map has them.
fn record_losses(ctx: &ServerContext, map: &ShardMap) {
    let mut slots = lock(&ctx.shards.unrecorded_losses);
    *slots = *slots - map.incomplete;
    if !slots.is_empty() {
        submit(ctx, ShardCommand::Lose { slots: *slots });
    }
}

async fn plan(ctx: &ServerContext, map: ShardMap, survey: Survey) {
    let repair_after = ctx.shards.settings().repair_after;
    let now_ms = ctx.node.now_ms();
    let next = move || planner::next(&map, &survey, repair_after, now_ms);
    let Ok(Some(command)) = tokio::task::spawn_blocking(next).await else { return };
    if let ShardCommand::Plan { copies, servers, .. } = &command {
        let to_copy: u32 = servers.iter().map(|server| (server.wanted - server.held).len()).sum();
        tracing::info!(
            event = "shards.planned",
            copies,
            to_copy,
            "the history has a new placement"
        );
    }
    submit(ctx, command);
}
