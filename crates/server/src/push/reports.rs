//! Writes the results of pushes into the log, in batches.

use crate::handle::ServerHandle;
use rustchat_chat::command::Command;
use rustchat_chat::push::{Occasion, PushCommand, Report, Status};
use rustchat_chat::state::State;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::sleep;

/// Each report rewrites a device's row, while messages wait.
pub(super) const BATCH: usize = 32;
/// Limits the size of a command, since a merged push has a report for each of its pages.
const COMMAND_REPORTS: usize = 8 * BATCH;
/// Follows each batch. A push keeps its place until it is reported, so this also paces an `@all`.
pub(super) const PAUSE: Duration = Duration::from_millis(50);
const SUBMIT_TIME: Duration = Duration::from_secs(5);

pub(super) struct Reporter(mpsc::Sender<(Vec<Report>, oneshot::Sender<()>)>);

impl Reporter {
    /// Waits until the state has the reports of a push, however long there is no majority.
    pub(super) async fn report(&self, reports: Vec<Report>) {
        let (guard, dropped) = oneshot::channel();
        if self.0.send((reports, guard)).await.is_ok() {
            dropped.await.unwrap_or_default();
        }
    }
}

/// The caller runs the returned future.
pub(super) fn start(server: ServerHandle) -> (Reporter, impl Future<Output = ()>) {
    let (sender, mut receiver) = mpsc::channel(BATCH);
    let reporter = Reporter(sender);
    (reporter, async move {
        let mut batch = Vec::new();
        while receiver.recv_many(&mut batch, BATCH).await > 0 {
            let reports: Vec<Report> =
                batch.iter().flat_map(|(reports, _)| reports).copied().collect();
            for part in reports.chunks(COMMAND_REPORTS) {
                while !submit(&server, part).await {}
            }
            batch.clear();
            sleep(PAUSE).await;
        }
    })
}

/// Returns whether they were recorded in time.
pub(super) async fn submit(server: &ServerHandle, reports: &[Report]) -> bool {
    let command = [Command::Push(PushCommand::Reports(reports.to_vec()))];
    let outcome = |state: &State| reports.iter().all(|it| is_recorded(state, it)).then_some(());
    server.propose_until(&command, SUBMIT_TIME, outcome).await.is_some()
}

/// Whether the report would tell the state nothing new.
pub(super) fn is_recorded(state: &State, report: &Report) -> bool {
    let meant = state.subscription(report.device).filter(|(_, it)| it.since_ms == report.since_ms);
    let Some((device, subscription)) = meant else { return true };
    match (report.occasion, report.status) {
        (_, Status::Gone) => false,
        (occasion, Status::Delayed) => {
            subscription.is_delayed || !state.is_pending(subscription, occasion)
        }
        (
            Occasion::Unanswered { .. } | Occasion::Withdrawn { .. } | Occasion::Caution { .. },
            _,
        ) => subscription.queued.iter().all(|queued| queued.occasion() != report.occasion),
        (Occasion::Test { at_ms }, Status::Shown) => subscription.shown_ms >= at_ms,
        (Occasion::Test { at_ms }, _) => subscription.test_ms != at_ms,
        (Occasion::Unread { conversation, upto }, _) => {
            let mut pushed = subscription.pushed.iter();
            pushed.any(|it| it.conversation == conversation && it.upto >= upto)
                || state
                    .markers(device.user, conversation)
                    .is_none_or(|it| it.read >= upto || it.last < upto)
        }
        (Occasion::Urgent { conversation, seq, round }, status) => {
            let Some(urgent) = state.urgent(conversation, seq) else { return true };
            let is_rung = !urgent.is_open() || subscription.rung_round(conversation, seq) >= round;
            is_rung
                && urgent.recipient(device.user).is_none_or(|recipient| match status {
                    Status::Shown => {
                        recipient.shown_ms > 0 && subscription.shown_ms >= urgent.at_ms
                    }
                    // A user who has left the room can no longer acknowledge.
                    Status::Confirmed => {
                        recipient.proof == Some(device.id) && !state.awaits(urgent, recipient)
                    }
                    Status::Accepted => recipient.accepted_ms > 0,
                    _ => true,
                })
        }
    }
}
