//! Decides which alerts of a webhook's request start paging, and which ones end.

use crate::ids::DeviceId;
use crate::push::alert::{AlertKey, AlertReport, Caution, FiringAlert, Omitted};
use crate::push::alert_details::{AlertDetails, Severity};
use crate::push::recoveries::{Confidence, match_recovery};
use crate::push::unlisted::UnlistedPlan;
use crate::state::State;
use std::collections::{BTreeMap, BTreeSet};

/// The changes that a report causes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AlertPlan {
    /// These start paging.
    pub paging: BTreeSet<AlertKey>,
    /// These were firing, and have ended.
    pub resolved: BTreeSet<AlertKey>,
    /// Those of `resolved` that were paging, and may not be the ones that the report means.
    pub guessed: BTreeSet<AlertKey>,
    pub caution: Option<Caution>,
}

impl AlertPlan {
    fn warn(&mut self, caution: Caution) {
        self.caution = self.caution.max(Some(caution));
    }
}

/// The combined state of the tracked alerts that have one key.
struct Known {
    is_paging: bool,
    severity: Severity,
}

impl State {
    /// A new alert pages. A known one pages again if its severity has risen, or if its paging has
    /// ended and the report is a reminder, in which nothing else has changed.
    pub fn plan_alerts(&self, hook: DeviceId, report: &AlertReport, now_ms: u64) -> AlertPlan {
        let open: BTreeSet<_> = self.open_pages(hook).map(|urgent| Some(urgent.seq)).collect();
        let recoveries = self.recoveries(hook, report);
        let mut known = BTreeMap::new();
        let mut plan = AlertPlan::default();
        for alert in self.firing_in(hook, report.group) {
            let severity = alert.details.severity;
            let entry = known.entry(alert.key()).or_insert(Known { is_paging: false, severity });
            entry.is_paging |= open.contains(&alert.page);
            entry.severity = entry.severity.max(severity);
        }
        for (key, confidence) in recoveries {
            let is_paging = known.get(&key).is_some_and(|it| it.is_paging);
            match (confidence, is_paging) {
                (Confidence::Unlikely, false) | (Confidence::Omitted, true) => continue,
                (Confidence::Unlikely, true) => {
                    plan.warn(Caution::StillPaging);
                    continue;
                }
                (Confidence::Likely, true) => {
                    plan.warn(Caution::GuessedRecovery);
                    plan.guessed.insert(key);
                }
                (Confidence::Omitted | Confidence::Likely, false) | (Confidence::Certain, _) => {}
            }
            plan.resolved.insert(key);
        }
        if self.leaves_only_untracked(hook, report.group, &plan.resolved) {
            plan.warn(Caution::StillPaging);
        }
        if !self.hook_calls(hook).is_some_and(|calls| calls.urgent) {
            return plan;
        }
        let firing = report.firing();
        let is_reminder = plan.resolved.is_empty()
            && report.resolved().is_empty()
            && firing.keys().all(|key| known.contains_key(key));
        let pages = |(key, details): &(AlertKey, &AlertDetails)| {
            let is_listed = report.unlisted.is_none_or(|unlisted| unlisted.id != key.id);
            let pages_again =
                |it: &Known| details.severity > it.severity || is_reminder && !it.is_paging;
            is_listed && known.get(key).is_none_or(pages_again)
        };
        plan.paging = firing.into_iter().filter(pages).map(|(key, _)| key).collect();
        match self.plan_unlisted(hook, report, now_ms) {
            UnlistedPlan::Page(key) => plan.paging.extend([key]),
            UnlistedPlan::Warn(caution) => plan.warn(caution),
            UnlistedPlan::Nothing => {}
        }
        plan
    }

    /// Whether a message loses its last tracked alerts, but pages on for forgotten ones.
    fn leaves_only_untracked(
        &self,
        hook: DeviceId,
        group: Option<u64>,
        resolved: &BTreeSet<AlertKey>,
    ) -> bool {
        self.open_pages(hook).filter(|page| page.has_untracked).any(|page| {
            let mut alerts =
                self.firing(hook).iter().filter(|it| it.page == Some(page.seq)).peekable();
            alerts.peek().is_some()
                && alerts.all(|it| it.group == group && resolved.contains(&it.key()))
        })
    }

    /// The tracked alerts that the report may have ended.
    fn recoveries(&self, hook: DeviceId, report: &AlertReport) -> BTreeMap<AlertKey, Confidence> {
        let mut by_id = BTreeMap::<_, Vec<&FiringAlert>>::new();
        for alert in self.firing_in(hook, report.group) {
            by_id.entry(alert.id).or_default().push(alert);
        }
        let firing = report.firing();
        let ended = report.resolved();
        let mut found = BTreeMap::new();
        for (recovery, details) in &ended {
            let namesakes = by_id.get(&recovery.id).map_or(&[][..], Vec::as_slice);
            for (key, confidence) in match_recovery(details, namesakes) {
                let best = found.entry(key).or_insert(confidence);
                *best = confidence.max(*best);
            }
        }
        for listed in firing.keys().chain(ended.keys()) {
            by_id.remove(&listed.id);
        }
        let omitted: Vec<_> = by_id.into_values().flatten().collect();
        match report.omitted {
            Omitted::Unchanged => {}
            Omitted::Unknown => found.extend(omitted.iter().map(|alert| {
                // Alerts that were cut off have ended too, unless they are another sender's.
                let may_have_ended = alert.tally.is_some() && firing.is_empty();
                (alert.key(), if may_have_ended { Confidence::Likely } else { Confidence::Omitted })
            })),
            Omitted::Resolved => {
                let details = ended.values().next().unwrap_or(&AlertDetails::NONE);
                found.extend(match_recovery(details, &omitted));
            }
            Omitted::ResolvedIfUnmatched => {
                let has_stable_ids = self.token_of(hook).is_some_and(|token| token.has_stable_ids);
                if !ended.is_empty() && found.is_empty() && !has_stable_ids {
                    found.extend(omitted.iter().map(|alert| (alert.key(), Confidence::Likely)));
                }
            }
        }
        found.retain(|key, _| !firing.contains_key(key));
        found
    }
}
