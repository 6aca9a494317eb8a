//! Tells a webhook's recipients when a guess keeps an alert from paging them. The response warns the
//! sender too, but monitoring systems ignore that.

use crate::ids::DeviceId;
use crate::messages::Body;
use crate::push::alert::{AlertReport, Omitted};
use crate::push::hook_alerts::AlertPlan;
use crate::state::State;

// Apply writes these texts, so they can change only with the format of the state.
const UNLISTED: &str = "[rustchat] The notification above does not list all of its alerts, and did \
                        not page. Check at its source whether one of them is new.";
const UNMATCHED: &str = "[rustchat] The recovery above has an unknown ID, so paging has stopped for \
                         all alerts with its name. Check that they have ended. An administrator can \
                         prevent this with `hook set --id-field`.";

impl State {
    /// The message that follows a request's own, if any. Call this before carrying out the plan.
    pub(super) fn caution(
        &self,
        hook: DeviceId,
        report: &AlertReport,
        plan: &AlertPlan,
    ) -> Option<Body> {
        let calls = self.hook_calls(hook).filter(|calls| calls.urgent && plan.paging.is_empty())?;
        let alerts = || self.firing(hook).iter().filter(|alert| alert.group == report.group);
        let mut pages =
            self.open_pages(hook).filter(|page| alerts().any(|it| it.page == Some(page.seq)));
        let is_guessed = report.omitted == Omitted::ResolvedIfUnmatched
            && !plan.resolved.is_empty()
            && plan.resolved.is_disjoint(&report.resolved());
        let text = if is_guessed {
            pages.next().map(|_| UNMATCHED)
        } else {
            // While nobody has acknowledged, the group is paging everyone anyway.
            (report.has_unlisted && pages.all(|page| page.is_acknowledged())).then_some(UNLISTED)
        }?;
        Some(Body::text(format!("{}\n{text}", self.mention_line(calls))))
    }
}
