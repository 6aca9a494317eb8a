//! Tracks each alert of a webhook from firing to resolved, and pages for it. A webhook's sender cannot
//! act on an error, so no limit rejects an alert: under load, one urgent message pages for several.

use crate::changes::Changes;
use crate::command::HookPost;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, MessageId, Seq};
use crate::limits;
use crate::messages::sends::fits;
use crate::messages::{Body, BodyKind, Metadata};
use crate::push::alert::{Alert, AlertKey, AlertReport, FiringAlert, Omitted, Tally};
use crate::push::audience::Coverage;
use crate::push::urgency::Urgency;
use crate::push::urgent::{HookCalls, Urgent};
use crate::rows::{Device, Token};
use crate::state::State;
use std::collections::{BTreeMap, BTreeSet};

/// The rows of a report's alerts that start paging with this message.
fn tracked(keys: &BTreeSet<AlertKey>, report: &AlertReport, page: &Urgent) -> Vec<FiringAlert> {
    let paging = report.firing().into_iter().filter(|(key, _)| keys.contains(key));
    let rows = paging.map(|(key, details)| {
        let unlisted = report.unlisted.filter(|unlisted| unlisted.id == key.id);
        FiringAlert {
            id: key.id,
            group: report.group,
            seq: page.seq,
            number: page.message.number,
            page: Some(page.seq),
            details: details.clone(),
            has_varied: false,
            tally: unlisted.map(|it| Tally { count: it.count, paged_ms: page.at_ms }),
        }
    });
    rows.collect()
}

/// The number of alerts at the start of the list that exceed a webhook's limits.
fn excess(alerts: &[FiringAlert]) -> usize {
    let mut terms = 0;
    let kept = alerts.iter().rev().take(limits::FIRING_ALERTS).take_while(|alert| {
        terms += alert.details.terms();
        terms <= limits::FIRING_TERMS
    });
    alerts.len() - kept.count()
}

impl Device {
    /// Makes every alert of an urgent webhook new again, even in a copy of its last request. This
    /// follows events after which a known alert may fire without a page, such as a restore.
    pub fn forget_alerts(&mut self) {
        if let Some(token) = self.token.as_mut().filter(|token| token.calls.urgent) {
            token.firing.clear();
            token.posts.iter_mut().for_each(|post| post.until_ms = 0);
        }
    }
}

impl State {
    pub(crate) fn forget_all_alerts(&mut self, changes: &mut Changes) {
        for (_, hook) in &self.room_hooks {
            if self.hook_calls(*hook).is_some_and(|calls| calls.urgent)
                && let Some(device) = self.devices.get_mut(hook)
            {
                device.row.forget_alerts();
                changes.devices.insert(*hook);
            }
        }
    }

    pub(super) fn token_of(&self, hook: DeviceId) -> Option<&Token> {
        self.device(hook)?.row.token.as_deref()
    }

    pub(super) fn firing(&self, hook: DeviceId) -> &[FiringAlert] {
        self.token_of(hook).map_or(&[], |token| &token.firing)
    }

    pub(super) fn firing_in(
        &self,
        hook: DeviceId,
        group: Option<u64>,
    ) -> impl Iterator<Item = &FiringAlert> {
        self.firing(hook).iter().filter(move |alert| alert.group == group)
    }

    fn edit_token(&mut self, changes: &mut Changes, hook: DeviceId, edit: impl FnOnce(&mut Token)) {
        if let Some(token) = self.devices.get_mut(&hook).and_then(|it| it.row.token.as_mut()) {
            edit(token);
            changes.devices.insert(hook);
        }
    }

    pub(super) fn edit_firing(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        edit: impl FnOnce(&mut Vec<FiringAlert>),
    ) {
        self.edit_token(changes, hook, |token| edit(&mut token.firing));
    }

    /// The webhook's open urgent messages, oldest first.
    pub(super) fn open_pages(&self, hook: DeviceId) -> impl Iterator<Item = &Urgent> {
        let room = self.token_of(hook).and_then(|token| token.hook);
        let open = room.into_iter().flat_map(|room| self.open_urgent_in(room));
        open.filter(move |urgent| urgent.message.device == hook && self.is_live(urgent))
    }

    /// Posts a webhook's request, and starts and stops paging for its alerts.
    pub(crate) fn post_alert(
        &mut self,
        changes: &mut Changes,
        room: ConversationId,
        post: &HookPost,
    ) {
        let hook = post.device;
        let Some(bot) = self.owner(hook) else { return };
        let calls = self.token_of(hook).map(|token| token.calls.clone()).unwrap_or_default();
        if !self.supports(Feature::Paging) {
            return self.post_alert_in_format_7(changes, bot, room, &calls, post);
        }
        let single =
            || AlertReport { alerts: Vec::from_iter(post.alert), ..AlertReport::default() };
        let report = post.report.clone().unwrap_or_else(single);
        let plan = self.plan_alerts(hook, &report, self.meta.last_at_ms);
        let caution = self.draft_caution(hook, room, report.group, &plan);
        self.resolve_format_7_alert(changes, room, post);
        self.resolve_alerts(changes, hook, report.group, &plan.resolved);
        self.record_repeats(changes, hook, &report, &plan.paging);
        self.update_tallies(changes, hook, &report);
        if report.omitted == Omitted::ResolvedIfUnmatched
            && report.resolved().keys().any(|key| plan.resolved.contains(key))
        {
            self.edit_token(changes, hook, |token| token.has_stable_ids = true);
        }

        let mut line =
            if report.firing().is_empty() { String::new() } else { self.mention_line(&calls) };
        let mut page = None;
        if !plan.paging.is_empty() {
            let audience = self.hook_audience(bot, room, &calls, self.meta.last_at_ms);
            let people: BTreeSet<_> =
                audience.people.iter().chain(&audience.owners).copied().collect();
            let owners =
                self.mention_line(&HookCalls { people: audience.owners, ..HookCalls::default() });
            line = Urgency::Urgent.mark(format!("{line} {owners}").trim());
            page = Some(Urgent { excluded: audience.excluded, ..self.new_urgent(room, people) });
        }
        // Only the webhook's settings make a message urgent, whatever its text says.
        let with_labels = |body: &Body| {
            let labels = body.metadata().labels.clone();
            body.clone().with_metadata(Metadata { labels, ..Metadata::default() })
        };
        let mut bodies: Vec<_> = post.bodies.iter().map(with_labels).collect();
        Self::put_first(&mut bodies, &line);
        if let Some(first) = bodies.first_mut() {
            first.edit_metadata(|metadata| {
                metadata.urgency = page.is_some().then_some(Urgency::Urgent);
                metadata.alerts.clone_from(&report.alerts);
            });
        }
        let first_seq = self.last_seq(room).unwrap_or_default().next();
        self.post_as(changes, hook, room, &bodies);
        let Some(message) = self.posted_at(hook, room, first_seq) else { return };
        if let Some(caution) = caution {
            self.post_caution(changes, room, message, first_seq, caution);
        }
        if let Some(mut page) = page {
            page.message = message;
            self.merge_if_crowded(changes, bot, &mut page);
            let alerts = tracked(&plan.paging, &report, &page);
            page.cause = alerts.first().map_or(0, FiringAlert::cause);
            self.insert_urgent(changes, page);
            self.track(changes, hook, alerts);
        }
    }

    /// Adds alerts that have started paging. Forgetting others errs towards paging: they count as new
    /// when they are reported again, and their message no longer ends by being resolved.
    fn track(&mut self, changes: &mut Changes, hook: DeviceId, alerts: Vec<FiringAlert>) {
        let open: BTreeMap<_, _> =
            self.open_pages(hook).map(|it| (it.seq, it.conversation)).collect();
        let mut forgotten = BTreeSet::new();
        let is_paging = |it: &FiringAlert| it.page.is_some_and(|page| open.contains_key(&page));
        let mut added: BTreeMap<_, _> =
            alerts.into_iter().map(|it| ((it.group, it.key()), it)).collect();
        for earlier in self.firing(hook) {
            if let Some(alert) = added.get_mut(&(earlier.group, earlier.key())) {
                alert.has_varied = earlier.details.at_ms != alert.details.at_ms;
            }
        }
        self.edit_firing(changes, hook, |firing| {
            // An alert that has escalated or is unlisted can have several open messages, which its
            // recovery must all end.
            firing.retain(|it| is_paging(it) || !added.contains_key(&(it.group, it.key())));
            firing.extend(added.into_values());
            // The sort is stable, so the oldest alerts that no longer page go first.
            firing.sort_by_key(is_paging);
            let excess = excess(firing);
            forgotten.extend(firing.drain(..excess).filter_map(|it| it.page));
        });
        for (seq, room) in open.into_iter().filter(|(seq, _)| forgotten.contains(seq)) {
            self.edit_urgent(changes, room, seq, |urgent, _| urgent.has_untracked = true);
        }
    }

    /// Records how the alerts that do not page again differ from their earlier reports.
    fn record_repeats(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        report: &AlertReport,
        paging: &BTreeSet<AlertKey>,
    ) {
        let mut reported = report.firing();
        reported.retain(|key, _| !paging.contains(key));
        self.edit_firing(changes, hook, |firing| {
            for alert in firing.iter_mut().filter(|it| it.group == report.group) {
                let Some(repeat) = reported.get(&alert.key()) else { continue };
                alert.has_varied |= repeat.measurements != alert.details.measurements
                    || repeat.at_ms != alert.details.at_ms;
                alert.details.at_ms = alert.details.at_ms.max(repeat.at_ms);
            }
        });
    }

    fn resolve_alerts(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        group: Option<u64>,
        keys: &BTreeSet<AlertKey>,
    ) {
        let mut pages = BTreeSet::new();
        self.edit_firing(changes, hook, |firing| {
            let resolved =
                firing.extract_if(.., |it| it.group == group && keys.contains(&it.key()));
            pages.extend(resolved.filter_map(|it| it.page));
        });
        self.follow_alerts(changes, hook, &pages, None);
    }

    /// Stops paging for the alerts of one message, but not for others that were merged with it.
    pub(crate) fn detach_alerts(
        &mut self,
        changes: &mut Changes,
        room: ConversationId,
        message: MessageId,
    ) {
        let hook = message.device;
        if self
            .token_of(hook)
            .is_none_or(|token| token.hook != Some(room) || token.firing.is_empty())
        {
            return;
        }
        let mut pages = BTreeSet::new();
        self.edit_firing(changes, hook, |firing| {
            let deleted = firing.iter_mut().filter(|it| it.number == message.number);
            pages.extend(deleted.filter_map(|it| it.page.take()));
        });
        self.follow_alerts(changes, hook, &pages, Some(message));
    }

    /// Drops the terms of alerts whose message is deleted or has expired, since short hashes would
    /// reveal its words. A recovery with the same description still matches by its digest.
    pub(crate) fn erase_terms(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        is_removed: impl Fn(&FiringAlert) -> bool,
    ) {
        let is_affected = |alert: &FiringAlert| {
            (alert.details.terms() > 1 || alert.details.measurements.is_some()) && is_removed(alert)
        };
        if self.firing(hook).iter().any(is_affected) {
            self.edit_firing(changes, hook, |firing| {
                for alert in firing.iter_mut().filter(|it| is_affected(it)) {
                    alert.details.truncate(1);
                    alert.details.measurements = None;
                }
            });
        }
    }

    /// Ends a message that somebody has taken or cancelled. If it was merged into a later one in the
    /// meantime, that one stops paging for it.
    pub(crate) fn stop_paging(&mut self, changes: &mut Changes, id: ConversationId, seq: Seq) {
        self.end_urgent(changes, id, seq);
        if let Some(message) = self.urgent(id, seq).map(|urgent| urgent.message) {
            self.detach_alerts(changes, id, message);
        }
    }

    /// Pages others for an unanswered alert whose recipients have become unreachable: the webhook's
    /// current recipients, who differ after a shift change, or else the room's owners.
    pub(crate) fn page_stand_ins(&mut self, changes: &mut Changes, id: ConversationId, seq: Seq) {
        let urgent = self.urgent(id, seq).filter(|it| self.is_alert(it) && self.is_live(it));
        let Some(urgent) = urgent.filter(|it| !it.is_acknowledged()) else { return };
        let now_ms = self.meta.last_at_ms;
        let mut coverage = self.coverage(&Vec::from_iter(self.awaited_by(urgent)), id, now_ms);
        if coverage == Coverage::Phones {
            return;
        }
        let hook = urgent.message.device;
        let settings = self.owner(hook).zip(self.hook_calls(hook).filter(|calls| calls.urgent));
        let current =
            settings.map(|(bot, calls)| self.hook_audience(bot, id, calls, now_ms).people);
        let mut added = current.unwrap_or_default();
        added.retain(|user| {
            self.may_see(*user, urgent) && self.coverage(&[*user], id, now_ms) > coverage
        });
        added.truncate(limits::URGENT_RECIPIENTS.saturating_sub(urgent.recipients.len()));
        coverage = coverage.max(self.coverage(&added, id, now_ms));
        let owners = self.fallback_owners(id, coverage, now_ms);
        added.extend(owners.into_iter().filter(|owner| self.may_see(*owner, urgent)));
        self.edit_urgent(changes, id, seq, |urgent, _| urgent.add_recipients(added));
    }

    /// Messages from before the upgrade have no tracked alerts, only the ID of their whole request.
    fn resolve_format_7_alert(
        &mut self,
        changes: &mut Changes,
        room: ConversationId,
        post: &HookPost,
    ) {
        let is_resolved = |it: &&Urgent| {
            self.is_from_format_7(it) && post.alert == Some(Alert::Resolved(it.cause))
        };
        let resolved = self.open_pages(post.device).find(is_resolved).map(|it| it.seq);
        if let Some(seq) = resolved {
            self.end_urgent(changes, room, seq);
        }
    }

    pub(super) fn is_from_format_7(&self, urgent: &Urgent) -> bool {
        !urgent.has_untracked
            && !self.firing(urgent.message.device).iter().any(|it| it.page == Some(urgent.seq))
    }

    /// The line with which a webhook or a drill mentions its recipients.
    pub fn mention_line(&self, calls: &HookCalls) -> String {
        if calls.all {
            return "@all".to_owned();
        }
        let people = calls.people.iter().filter_map(|user| self.active_user(*user).ok());
        let names =
            calls.teams.iter().map(String::as_str).chain(people.map(|user| user.name.as_str()));
        names.take(limits::NOTE_NAMES).map(|name| format!("@{name}")).collect::<Vec<_>>().join(" ")
    }

    /// Puts a line before the text, where no code block that the sender has left open can hide it.
    pub(super) fn put_first(bodies: &mut Vec<Body>, line: &str) {
        let Some(first) = bodies.first_mut().filter(|_| !line.is_empty()) else { return };
        let joined = first.with_data([line.as_bytes(), b"\n", first.data()].concat());
        if first.kind != BodyKind::Text || !fits(&joined) {
            return bodies.insert(0, Body::text(line));
        }
        *first = joined;
        let shift = |offset: usize| offset.saturating_add(line.len() + 1);
        first.edit_metadata(|metadata| {
            for label in &mut metadata.labels {
                label.range = shift(label.range.start)..shift(label.range.end);
            }
        });
    }
}
