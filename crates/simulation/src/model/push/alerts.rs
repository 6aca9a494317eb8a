//! Follows each alert of the urgent webhooks. A new alert pages, and a recovery does not. The servers
//! may move an alert to another urgent message, which must then page the same people.

use super::facts::{Cover, Device, Place};
use super::page::{Page, Source};
use super::step::Step;
use crate::model::message::Message;
use crate::model::names::Person;
use crate::model::verdict::Verdict;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The messages that were open before an entry or began in it, with the people whom they paged.
type Awaited = BTreeMap<Place, BTreeSet<Person>>;

/// A monitor's report on one group of alerts. The monitor repeats it as a word in an
/// annotation, so the model does not depend on how a server reads the request.
#[derive(Clone, Debug, Default)]
pub(crate) struct GroupReport {
    pub group: u32,
    /// No two groups have an alert with the same number.
    pub firing: BTreeSet<u32>,
    pub resolved: BTreeSet<u32>,
}

impl fmt::Display for GroupReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list =
            |alerts: &BTreeSet<u32>| Vec::from_iter(alerts.iter().map(u32::to_string)).join(",");
        write!(f, "report={};{};{}", self.group, list(&self.firing), list(&self.resolved))
    }
}

impl GroupReport {
    pub(crate) fn in_text(text: &str) -> Option<Self> {
        let mut parts =
            text.split_whitespace().find_map(|it| it.strip_prefix("report="))?.split(';');
        let group = parts.next()?.parse().ok()?;
        let mut lists = parts.map(|list| list.split(',').flat_map(str::parse).collect());
        Some(Self { group, firing: lists.next()?, resolved: lists.next()? })
    }
}

#[derive(Clone, Copy, Debug)]
struct Alert {
    group: u32,
    room: u64,
    cover: Cover,
}

impl Alert {
    fn page(self) -> Option<Place> {
        self.cover.page.map(|seq| (self.room, seq))
    }
}

/// The alerts that have paged and still fire, by webhook and number.
#[derive(Clone, Default)]
pub(super) struct Alerts(BTreeMap<Device, BTreeMap<u32, Alert>>);

impl Alerts {
    /// Checks whether a message with a report is rightly urgent or not.
    pub(super) fn report(
        &mut self,
        step: &Step<'_>,
        message: &Message,
        awaited: &Awaited,
    ) -> Verdict {
        let report = step.is_from_hook(message).then(|| GroupReport::in_text(&message.text));
        let Some(GroupReport { group, firing, resolved }) = report.flatten() else { return Ok(()) };
        let known = self.0.entry(message.id.device).or_default();
        let count = known.len();
        let people = |alert: &Alert| alert.page().and_then(|place| awaited.get(&place));
        // An alert whose recovery was lost on the way pages on, and is forgotten afterwards.
        known.retain(|number, alert| {
            let is_paging = people(alert).is_some_and(|it| !it.is_empty());
            alert.group != group
                || firing.contains(number)
                || (is_paging && !resolved.contains(number))
        });
        let is_reminder = known.len() == count
            && resolved.is_empty()
            && firing.iter().all(|it| known.contains_key(it));
        let pages =
            |number: &u32| known.get(number).is_none_or(|it| is_reminder && people(it).is_none());
        let paging = Vec::from_iter(firing.iter().copied().filter(pages));
        if !message.metadata.is_urgent {
            let is_right = paging.is_empty() || step.addressed(message).certain.is_empty();
            return if is_right {
                Ok(())
            } else {
                Err(format!("the alerts {paging:?} do not page"))
            };
        }
        let may_have_ended = |number| {
            step.facts.commands > 1 || people(&known[number]).is_none_or(BTreeSet::is_empty)
        };
        if paging.is_empty() && !(is_reminder && firing.iter().any(may_have_ended)) {
            return Err("it pages, although it has no new alert".to_owned());
        }
        let cover = Cover { origin: message.seq, page: Some(message.seq) };
        let alert = Alert { group, room: message.conversation, cover };
        known.extend(paging.into_iter().map(|number| (number, alert)));
        Ok(())
    }

    /// Checks which message the servers assign to each alert, and ends the messages without one.
    pub(super) fn follow(
        &mut self,
        step: &Step<'_>,
        awaited: &Awaited,
        pages: &mut BTreeMap<Place, Page>,
    ) -> Verdict {
        for (hook, covers) in &step.facts.alerts {
            let alerts = self.0.entry(*hook).or_default();
            for (number, alert) in alerts.iter_mut() {
                let cover = covers.get(number).filter(|it| it.origin >= alert.cover.origin);
                let cover = *cover
                    .ok_or_else(|| format!("paging: alert {number} is dropped: {alert:?}"))?;
                // A reminder has followed the end of its paging within this entry.
                if cover.origin > alert.cover.origin {
                    alert.cover = Cover { page: Some(cover.origin), ..cover };
                }
                check_move(step, *alert, cover, awaited, pages).map_err(|why| {
                    format!("paging: alert {number} {why}: {alert:?}, now {cover:?}")
                })?;
                alert.cover = cover;
            }
            let needed = BTreeSet::from_iter(alerts.values().filter_map(|alert| alert.page()));
            for (place, page) in pages.iter_mut() {
                if page.source == Source::Webhook
                    && page.message.id.device == *hook
                    && !needed.contains(place)
                {
                    page.end = Some("its alerts are resolved or merged");
                }
            }
        }
        Ok(())
    }
}

fn check_move(
    step: &Step<'_>,
    alert: Alert,
    new: Cover,
    awaited: &Awaited,
    pages: &BTreeMap<Place, Page>,
) -> Verdict {
    let page_at = |seq| pages.get(&(alert.room, seq)).ok_or("belongs to no urgent message");
    let conversation = &step.conversations[&alert.room];
    let origin = page_at(new.origin)?;
    let Some(seq) = new.page else {
        let is_stopped = alert.cover.page.is_none()
            || conversation.deletion_of(new.origin).is_some()
            || step.stops(origin.message.place(), false);
        return if is_stopped { Ok(()) } else { Err("has no page".to_owned()) };
    };
    let is_deleted = conversation.deletion_of(seq).is_some();
    if new == alert.cover && !is_deleted {
        return Ok(());
    }
    let page = page_at(seq)?;
    for &person in alert.page().and_then(|place| awaited.get(&place)).into_iter().flatten() {
        let has_acted = origin.recipients.get(&person).is_some_and(|it| it.has_acted)
            || step
                .acknowledgements()
                .any(|(place, by, is_taken)| place.0 == alert.room && (by == person || is_taken));
        let is_waiting = !has_acted
            && step.is_available(person)
            && step.hides(&origin.message, person).is_none();
        let is_paged = !is_deleted
            && page.record.is_open
            && page.record.rounds.contains_key(&person)
            && !page.record.acknowledged.contains(&person);
        if is_waiting && !is_paged {
            return Err(format!("no longer pages {person}"));
        }
    }
    Ok(())
}
