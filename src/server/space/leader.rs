//! Proposes cuts and corrections of the counts while this server leads.

use super::recount::Counts;
use super::{Limits, POLL_INTERVAL, Planner};
use crate::chat::command::Command;
use crate::chat::space::{Adjustment, SpaceCommand};
use crate::server::context::ServerContext;
use crate::store::StoreError;
use crate::wire::log;
use std::time::{Duration, Instant};

/// A command that is not applied after this time is planned again.
const TIMEOUT: Duration = Duration::from_secs(5);
/// A count reads the whole history, so the next one waits this many times as long as it took.
const RECOUNT_PAUSE: u32 = 50;

pub(super) async fn run(ctx: &ServerContext) {
    let status = ctx.node.status();
    let mut leader = Leader { ctx, planner: Planner::default(), recount_at: Instant::now() };
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let leads = status.borrow().leads_with_quorum;
        if leads && let Err(error) = leader.round().await {
            tracing::warn!(%error, "retention cannot read the history");
        }
    }
}

struct Leader<'a> {
    ctx: &'a ServerContext,
    planner: Planner,
    recount_at: Instant,
}

impl Leader<'_> {
    async fn round(&mut self) -> Result<(), StoreError> {
        let ctx = self.ctx;
        let settings = ctx.setup.state.read(|r| r.state.meta().space.settings);
        let recounts = Instant::now() >= self.recount_at;
        if (recounts && !self.recount().await?) || settings == 0 {
            return Ok(());
        }
        loop {
            let of = if recounts { Limits::of } else { Limits::between_counts };
            let limits = ctx.setup.state.read(|r| of(&r.state));
            let plan = self.planner.plan(&*ctx.store, limits, ctx.node.now_ms()).await?;
            let (messages, has_more) = (plan.messages, plan.is_full());
            if messages == 0 || !self.propose(plan.into_adjustment(), settings).await {
                return Ok(());
            }
            tracing::info!(event = "retention.cut", messages, "retention has removed messages");
            if !has_more {
                return Ok(());
            }
        }
    }

    /// Returns whether the counts are right now.
    async fn recount(&mut self) -> Result<bool, StoreError> {
        let (ctx, begin) = (self.ctx, Instant::now());
        let stale = ctx.setup.state.read(|r| Some((Counts::if_stale(&r.state)?, r.applied)));
        let Some((counts, applied)) = stale else { return Ok(true) };
        if !ctx.node.wait_applied(applied, TIMEOUT).await {
            return Ok(false);
        }
        let settings = counts.cluster.settings;
        let corrections = counts.corrections(&*ctx.store).await?;
        let pause = begin.elapsed() * RECOUNT_PAUSE;
        for adjustment in corrections {
            if !self.propose(adjustment, settings).await {
                return Ok(false);
            }
        }
        self.recount_at = Instant::now() + pause;
        Ok(true)
    }

    /// Returns whether the adjustment was applied before any limit changed.
    async fn propose(&self, adjustment: Adjustment, settings: u64) -> bool {
        let (ctx, version, end) = (self.ctx, adjustment.version, Instant::now() + TIMEOUT);
        let item = log::encode_command(&Command::Space(SpaceCommand::Adjust(adjustment)));
        if ctx.node.submit(item, 1).is_err() {
            return false;
        }
        while Instant::now() < end {
            let (space, applied) = ctx.setup.state.read(|r| (r.state.meta().space, r.applied));
            if space.version != version {
                return space.settings == settings;
            }
            if !ctx.node.wait_applied(applied + 1, TIMEOUT).await {
                break;
            }
        }
        false
    }
}
