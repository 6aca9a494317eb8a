//! Pages for the alerts that a webhook's sender only counts. Any request may hide a new one, even a
//! request that is identical to the last, so an acknowledgement covers no later request.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::DeviceId;
use crate::limits;
use crate::push::alert::{AlertKey, AlertReport, FiringAlert, Unlisted, UnlistedKind};
use crate::push::cautions::Caution;
use crate::push::urgent::Urgent;
use crate::state::State;
use std::collections::BTreeSet;

pub(super) enum UnlistedPlan {
    Page(AlertKey),
    Warn(Caution),
    Nothing,
}

/// The report's unlisted alerts, and the key under which they are tracked.
fn unlisted_of(report: &AlertReport) -> Option<(Unlisted, AlertKey)> {
    let unlisted = report.unlisted?;
    Some((unlisted, report.firing().into_iter().find(|key| key.id == unlisted.id)?))
}

/// Whether the tracked alert is an earlier state of the group with this key.
fn is_same_group(alert: &FiringAlert, key: AlertKey) -> bool {
    alert.key() == key || alert.id == key.id && alert.tally.is_some_and(|it| it.has_changed)
}

impl State {
    /// Whether one of these alerts is paging, and nobody has acknowledged it.
    fn pages_everyone<'a>(
        &self,
        hook: DeviceId,
        mut alerts: impl Iterator<Item = &'a FiringAlert>,
    ) -> bool {
        let unanswered = self.open_pages(hook).filter(|page| !page.is_acknowledged());
        let unanswered: BTreeSet<_> = unanswered.map(|page| Some(page.seq)).collect();
        alerts.any(|alert| unanswered.contains(&alert.page))
    }

    pub(super) fn plan_unlisted(
        &self,
        hook: DeviceId,
        report: &AlertReport,
        now_ms: u64,
    ) -> UnlistedPlan {
        let Some((Unlisted { id, count, kind }, key)) = unlisted_of(report) else {
            return UnlistedPlan::Nothing;
        };
        let namesakes = || self.firing_in(hook, report.group).filter(|alert| alert.id == id);
        let Some(last) = namesakes().filter_map(|it| it.tally).max_by_key(|it| it.paged_ms) else {
            return UnlistedPlan::Page(key);
        };
        let pages = match kind {
            _ if count > last.count => true,
            UnlistedKind::Truncated => true,
            UnlistedKind::TruncatedRecovery => false,
            UnlistedKind::Counted if count < last.count => {
                now_ms.abs_diff(last.paged_ms) >= limits::COUNTED_RECOVERY_MS
            }
            UnlistedKind::Counted => {
                !self.pages_everyone(hook, namesakes().filter(|it| is_same_group(it, key)))
            }
        };
        if pages {
            UnlistedPlan::Page(key)
        } else if !self.pages_everyone(hook, namesakes()) {
            UnlistedPlan::Warn(Caution::Unlisted)
        } else if kind == UnlistedKind::TruncatedRecovery {
            UnlistedPlan::Warn(Caution::StillPaging)
        } else {
            UnlistedPlan::Nothing
        }
    }

    /// Whether a request that repeats the one posted at `posted_ms` must be posted too, because it
    /// may stand for a new alert that nothing else pages for.
    pub fn may_hide_new_alert(
        &self,
        hook: DeviceId,
        report: &AlertReport,
        posted_ms: u64,
        now_ms: u64,
    ) -> bool {
        let is_urgent = self.hook_calls(hook).is_some_and(|calls| calls.urgent);
        if !is_urgent || !self.supports(Feature::Paging) {
            return false;
        }
        let Some((_, key)) = unlisted_of(report) else { return false };
        let alerts = || self.firing_in(hook, report.group).filter(|it| is_same_group(it, key));
        if self.pages_everyone(hook, alerts()) {
            return false;
        }
        // A recovery starts no page, so only the time tells its copies from a later request.
        let has_response = |page: &Urgent| {
            page.ended_ms >= posted_ms
                || page.recipients.iter().any(|it| it.acknowledged_ms >= posted_ms)
        };
        let room = self.token_of(hook).and_then(|token| token.hook);
        now_ms.saturating_sub(posted_ms) >= limits::RECOVERY_COPY_MS
            || alerts().filter_map(|it| self.urgent(room?, it.seq)).any(has_response)
    }

    /// Records a report's count. After a recovery, the next count must not look like a falling one.
    pub(super) fn update_tallies(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        report: &AlertReport,
    ) {
        let ended: BTreeSet<_> = report.resolved().iter().map(|key| key.id).collect();
        self.edit_firing(changes, hook, |firing| {
            for alert in firing.iter_mut().filter(|it| it.group == report.group) {
                let Some(tally) = &mut alert.tally else { continue };
                if ended.contains(&alert.id) {
                    tally.count = 1;
                } else if let Some(unlisted) = report.unlisted.filter(|it| it.id == alert.id) {
                    tally.has_changed |= tally.count != unlisted.count;
                    tally.count = unlisted.count;
                }
            }
        });
    }
}
