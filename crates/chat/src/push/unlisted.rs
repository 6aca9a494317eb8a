//! Pages for the alerts that a webhook's sender only counts. Any request may hide a new one, even a
//! request that is identical to the last, so an acknowledgement covers no later request.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::DeviceId;
use crate::limits;
use crate::push::alert::{AlertKey, AlertReport, Caution, FiringAlert, Omitted, UnlistedKind};
use crate::push::alert_details::AlertDetails;
use crate::push::urgent::Urgent;
use crate::state::State;
use std::cmp::Ordering;
use std::collections::BTreeSet;

pub(super) enum UnlistedPlan {
    Page(AlertKey),
    Warn(Caution),
    Nothing,
}

/// A group of unlisted alerts, as one report describes it.
struct Group<'a> {
    key: AlertKey,
    details: &'a AlertDetails,
    count: u64,
    kind: UnlistedKind,
}

impl<'a> Group<'a> {
    fn of(report: &'a AlertReport) -> Option<Self> {
        let unlisted = report.unlisted?;
        let (key, details) = report.firing().into_iter().find(|(key, _)| key.id == unlisted.id)?;
        Some(Self { key, details, count: unlisted.count, kind: unlisted.kind })
    }

    /// Whether the alert is an earlier state of this group, and not another group with its title. A
    /// group's description grows and shrinks with its count.
    fn continues(&self, alert: &FiringAlert) -> bool {
        let Some(tally) = alert.tally else { return false };
        alert.id == self.key.id
            && match self.count.cmp(&tally.count) {
                Ordering::Less => self.details.is_part_of(&alert.details),
                Ordering::Equal => self.key == alert.key(),
                Ordering::Greater => alert.details.is_part_of(self.details),
            }
    }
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
        let Some(group) = Group::of(report) else { return UnlistedPlan::Nothing };
        let Group { key, count, kind, .. } = group;
        let earlier = || self.firing_in(hook, report.group).filter(|it| group.continues(it));
        let pages_everyone = self.pages_everyone(hook, earlier());
        let Some(last) = earlier().filter_map(|it| it.tally).max_by_key(|it| it.paged_ms) else {
            return UnlistedPlan::Page(key);
        };
        let pages = match kind {
            _ if count > last.count => true,
            UnlistedKind::Truncated => true,
            UnlistedKind::TruncatedRecovery => false,
            UnlistedKind::Counted if count < last.count => {
                now_ms.abs_diff(last.paged_ms) >= limits::COUNTED_RECOVERY_MS
            }
            UnlistedKind::Counted => !pages_everyone,
        };
        if pages {
            UnlistedPlan::Page(key)
        } else if !pages_everyone {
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
        let Some(group) = Group::of(report) else { return false };
        let alerts = || self.firing_in(hook, report.group).filter(|it| group.continues(it));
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

    /// Records a group's new count and description.
    pub(super) fn update_tallies(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        report: &AlertReport,
    ) {
        let group = Group::of(report);
        self.edit_firing(changes, hook, |firing| {
            for alert in firing {
                let is_in_group = alert.group == report.group;
                let current = group.as_ref().filter(|it| is_in_group && it.continues(alert));
                let Some(tally) = &mut alert.tally else { continue };
                if let Some(current) = current {
                    tally.count = current.count;
                    alert.details.clone_from(current.details);
                } else if report.omitted == Omitted::Resolved
                    && (is_in_group || alert.details.names.is_empty())
                {
                    // Alertmanager's default title changes as a group shrinks, so this recovery may be
                    // the alert's own. The count of its next incident must not look like a falling one.
                    tally.count = 1;
                }
            }
        });
    }
}
