//! Checks which messages page, and whom.

use super::alerts::Alerts;
use super::facts::{Place, Record};
use super::page::{Page, Source};
use super::responses;
use super::step::{DRILL, Step};
use crate::model::message::{Kind, Message};
use crate::model::names::Person;
use crate::model::verdict::Verdict;
use std::collections::{BTreeMap, BTreeSet};

const URGENT: &str = "[!urgent] ";
/// New recipients extend a message to at most twice as many rounds.
const ROUNDS: u32 = 15;
/// The limits of one sender. No run lasts a day.
const OPEN: usize = 3;
const DAILY: usize = 20;
/// A webhook merges beyond 8 messages, and responses separate some again.
const OPEN_PER_WEBHOOK: usize = 24;

#[derive(Clone, Default)]
pub(crate) struct Pages {
    pub all: BTreeMap<Place, Page>,
    alerts: Alerts,
}

impl Pages {
    /// After a restore or a recovery, each alert that still fires must page again.
    pub(super) fn cancel_all(&mut self) {
        self.alerts = Alerts::default();
        self.all.values_mut().for_each(|page| page.end = Some("its cluster was restored"));
    }

    pub(super) fn append(&mut self, step: &Step<'_>) -> Verdict {
        let about = |message: &Message, why| format!("paging: {why}: {message:?}");
        let open = self.all.iter().filter(|(_, page)| page.record.is_open);
        let mut awaited: BTreeMap<_, BTreeSet<_>> =
            open.map(|(place, page)| (*place, page.awaited().collect())).collect();
        for message in step.messages.iter().filter(|message| message.kind == Kind::Text) {
            self.open(step, message).map_err(|why| about(message, why))?;
            self.alerts.report(step, message, &awaited).map_err(|why| about(message, why))?;
            if message.metadata.is_urgent {
                awaited.insert(message.place(), step.addressed(message).certain);
            }
        }
        for (place, record) in &step.facts.records {
            let page = self
                .all
                .get_mut(place)
                .ok_or_else(|| format!("{place:?} pages, but is not urgent"))?;
            if is_reopened(step, page, record) {
                page.open(step.index, record);
            }
        }
        for message in step.messages {
            responses::check(step, message, &self.all).map_err(|why| about(message, why))?;
        }
        responses::check_proofs(step, &self.all)?;
        self.alerts.follow(step, &awaited, &mut self.all)?;
        for page in self.all.values_mut() {
            page.follow(step).map_err(|why| about(&page.message, why))?;
        }
        let mut opened = self.all.values().filter(|page| page.opened == step.index);
        opened.try_for_each(|page| self.check_limits(page))?;
        match step.facts.records.values().find(|it| it.round > it.last_round.min(2 * ROUNDS)) {
            Some(record) => Err(format!("paging: too many rounds: {record:?}")),
            None => Ok(()),
        }
    }

    fn open(&mut self, step: &Step<'_>, message: &Message) -> Verdict {
        let record = step.facts.records.get(&message.place());
        if record.is_some() != message.metadata.is_urgent {
            return Err(format!("its metadata contradicts its record, {record:?}"));
        }
        let source = match &message.text {
            text if text.starts_with(DRILL) => Source::Drill,
            text if !text.starts_with(URGENT) => return Ok(()),
            _ if step.is_from_hook(message) => Source::Webhook,
            _ => Source::Person,
        };
        // Nobody is paged across a federation link.
        let is_linked = step.conversations[&message.conversation].is_copy()
            || message.id.origin != step.facts.cluster;
        let record = match record {
            Some(_) if is_linked => return Err("it pages another cluster".to_owned()),
            Some(record) => record,
            None if is_linked || step.addressed(message).certain.is_empty() => return Ok(()),
            None => return Err("it pages nobody".to_owned()),
        };
        let page = Page::new(message, source, record);
        if step.edit_of(message).is_none() {
            self.check_recipients(step, &page)?;
        }
        self.all.insert(message.place(), page);
        Ok(())
    }

    /// Everybody whom a new message addresses is a recipient, or is named as unreachable.
    fn check_recipients(&self, step: &Step<'_>, page: &Page) -> Verdict {
        let Page { message, record, source, .. } = page;
        let addressed = step.addressed(message);
        let room = step.conversations[&message.conversation].room.as_ref();
        let is_merged = |person| {
            let mut open = self.of_same_sender(page).filter(|it| it.record.is_open);
            open.any(|it| it.recipients.contains_key(person))
        };
        let is_allowed = |person| {
            addressed.possible.contains(person)
                || (*source == Source::Webhook
                    && (room.is_some_and(|it| it.may_moderate(*person)) || is_merged(person)))
        };
        let is_recipient = |person: &Person| record.rounds.contains_key(person);
        if !addressed.certain.iter().all(is_recipient) || !record.rounds.keys().all(is_allowed) {
            return Err(format!("it has {record:?} for {addressed:?}"));
        }
        let unreached = step.facts.open.get(&message.place());
        let Some(unreached) = unreached.filter(|_| room.is_some() && step.facts.teams.is_none())
        else {
            return Ok(());
        };
        let is_named = |person: &&Person| {
            let mut names = message.text.split_whitespace().filter_map(|it| it.strip_prefix('@'));
            message.sender != Some(**person)
                && names.any(|name| step.after.is_named(name, **person))
        };
        match step
            .after
            .names
            .keys()
            .filter(is_named)
            .find(|it| !is_recipient(it) && !unreached.contains(it))
        {
            Some(person) => Err(format!("it leaves out {person}, and does not say so")),
            None => Ok(()),
        }
    }

    fn of_same_sender<'a>(&'a self, page: &'a Page) -> impl Iterator<Item = &'a Page> {
        self.all.values().filter(|other| match page.source {
            Source::Person => other.message.sender == page.message.sender,
            Source::Drill | Source::Webhook => other.message.id.device == page.message.id.device,
        })
    }

    fn check_limits(&self, page: &Page) -> Verdict {
        let all = || self.of_same_sender(page);
        let is_within = match page.source {
            Source::Webhook => {
                all().filter(|it| it.awaited().next().is_some()).count() <= OPEN_PER_WEBHOOK
            }
            _ => all().filter(|it| it.record.is_open).count() <= OPEN && all().count() <= DAILY,
        };
        if is_within && (page.source == Source::Drill || page.record.last_round >= ROUNDS) {
            return Ok(());
        }
        Err(format!("paging: {:?} breaks a limit: {:?}", page.message, page.record))
    }
}

/// Whether a webhook's message has taken back the alerts that were merged into a later one.
fn is_reopened(step: &Step<'_>, page: &Page, new: &Record) -> bool {
    let old = &page.record;
    page.source == Source::Webhook
        && step.facts.alerts.contains_key(&page.message.id.device)
        && (new.began_ms != old.began_ms || (!old.is_open && new.ended_ms != old.ended_ms))
}
