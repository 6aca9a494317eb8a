//! Proposes cuts and corrections of the counts while this server leads.

use super::POLL_INTERVAL;
use super::cuts::{Limits, Plan, Planner};
use super::pages::visit;
use super::recount::Counts;
use super::sizes::{Sizes, deletions};
use crate::handle::ServerHandle;
use crate::history::{History, HistoryError};
use rustchat_chat::command::Command;
use rustchat_chat::ids::SeqRange;
use rustchat_chat::space::{Adjustment, SpaceCommand};
use rustchat_chat::state::State;
use std::time::Duration;
use tokio::time::Instant;

/// A command that is not applied after this time is planned again.
const TIMEOUT: Duration = Duration::from_secs(5);
/// A count reads the whole history, so the next one waits this many times as long as it took.
const RECOUNT_PAUSE: u32 = 50;
/// After a count that has failed, mostly by waiting for other servers, the pause is shorter.
const RETRY_PAUSE: u32 = 5;

pub(super) async fn run(server: &ServerHandle, history: &History) {
    let status = server.node.status();
    let mut leader = Leader {
        server,
        history,
        planner: Planner::default(),
        recount_at: Instant::now(),
        counted_losses: None,
    };
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let leads = status.borrow().leads_with_quorum;
        if leads && let Err(error) = leader.round().await {
            tracing::warn!(%error, "retention cannot read the history");
        }
    }
}

struct Leader<'a> {
    server: &'a ServerHandle,
    history: &'a History,
    planner: Planner,
    recount_at: Instant,
    /// The value of [`losses`] at this server's last count.
    counted_losses: Option<u64>,
}

/// Changes whenever messages may have been lost with their last copy. Their bytes still count.
fn losses(state: &State) -> Option<u64> {
    (!state.shards().incomplete.is_empty()).then_some(state.shards().version)
}

impl Leader<'_> {
    async fn round(&mut self) -> Result<(), HistoryError> {
        let settings = self.server.state.read(|r| r.state.meta().space.settings);
        let mut sizes = self.recount().await;
        while settings > 0
            && let Some(plan) = self.plan(sizes.as_mut()).await?
        {
            let messages = plan.messages;
            let has_more = plan.is_full();
            let cut = self.server.state.read(|r| plan.into_adjustment(&r.state));
            sizes.iter_mut().for_each(|sizes| sizes.cut(&cut));
            if !self.propose(cut, settings).await {
                break;
            }
            tracing::info!(event = "retention.cut", messages, "retention has removed messages");
            if !has_more {
                break;
            }
        }
        Ok(())
    }

    /// The next cut, if one is due. `sizes` are those of a count in this round.
    async fn plan(&mut self, sizes: Option<&mut Sizes>) -> Result<Option<Plan>, HistoryError> {
        let (mut limits, space, lost, applied) = self
            .server
            .state
            .read(|r| (Limits::of(&r.state), r.state.meta().space, losses(&r.state), r.applied));
        if !self.server.node.wait_applied(applied, TIMEOUT).await {
            return Ok(None);
        }
        match sizes {
            _ if lost != self.counted_losses => limits.keep_only_ages(),
            _ if space.deletions == 0 => {}
            Some(sizes) => sizes.lower(self.history, &mut limits).await?,
            None => limits.keep_only_ages(),
        }
        let plan = self.planner.plan(self.history, limits, self.server.node.now_ms()).await?;
        Ok((plan.messages > 0 && !self.may_be_too_deep(&plan).await?).then_some(plan))
    }

    /// Whether the plan may cut too much: it does not count the space that was freed by deletions
    /// while it was made.
    async fn may_be_too_deep(&self, plan: &Plan) -> Result<bool, HistoryError> {
        if plan.by_size.is_empty() {
            return Ok(false);
        }
        // The servers that were read may be ahead of this one.
        if self.server.node.read_barrier().await.is_err() {
            return Ok(true);
        }
        let mut deleted = 0;
        for (id, planned) in &plan.by_size {
            let (last, applied) = self.server.state.read(|r| (r.state.last_seq(*id), r.applied));
            if !self.server.node.wait_applied(applied, TIMEOUT).await {
                return Ok(true);
            }
            let new = SeqRange::new(planned.next(), last.unwrap_or_default());
            visit(self.history, *id, new, |run| deleted += deletions(run)).await?;
        }
        Ok(deleted > 0 || self.server.state.read(|r| losses(&r.state)) != self.counted_losses)
    }

    /// Corrects the counts, if that is due and the whole history can be read.
    async fn recount(&mut self) -> Option<Sizes> {
        let begin = Instant::now();
        if begin < self.recount_at {
            return None;
        }
        let (counts, lost, applied) = self.server.state.read(|r| {
            let lost = losses(&r.state);
            let after_loss = || (lost != self.counted_losses).then(|| Counts::of(&r.state));
            Some((Counts::if_stale(&r.state).or_else(after_loss)?, lost, r.applied))
        })?;
        if !self.server.node.wait_applied(applied, TIMEOUT).await {
            return None;
        }
        let settings = counts.cluster.settings;
        let (corrections, sizes) = match counts.corrections(self.history).await {
            Ok(counted) => counted,
            Err(error) => {
                tracing::warn!(%error, "cannot count the messages: size limits are paused");
                self.recount_at = Instant::now() + TIMEOUT.max(begin.elapsed() * RETRY_PAUSE);
                return None;
            }
        };
        let pause = begin.elapsed() * RECOUNT_PAUSE;
        for adjustment in corrections {
            if !self.propose(adjustment, settings).await {
                return None;
            }
        }
        self.recount_at = Instant::now() + pause;
        self.counted_losses = lost;
        Some(sizes)
    }

    /// Returns whether the adjustment was applied before any limit changed.
    async fn propose(&self, adjustment: Adjustment, settings: u64) -> bool {
        let version = adjustment.version;
        let status = self.server.node.status();
        let outcome = |state: &State| match state.meta().space {
            space if space.version != version => Some(space.settings == settings),
            // The next leader plans anew: by now this cut may be too deep.
            _ => (!status.borrow().leads_with_quorum).then_some(false),
        };
        let commands = [Command::Space(SpaceCommand::Adjust(adjustment))];
        self.server.propose_until(&commands, TIMEOUT, outcome).await.unwrap_or(false)
    }
}
