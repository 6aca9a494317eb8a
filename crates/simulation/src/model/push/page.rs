//! One urgent message. It pages each recipient until they act on it, or it ends.

use super::facts::{Change, Record};
use super::step::Step;
use crate::model::message::{Kind, Message};
use crate::model::names::Person;
use crate::model::verdict::Verdict;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    Person,
    Drill,
    Webhook,
}

#[derive(Clone)]
pub(crate) struct Page {
    pub message: Message,
    pub source: Source,
    pub record: Record,
    /// Includes former recipients.
    pub recipients: BTreeMap<Person, Recipient>,
    /// The entry that last opened its record. A webhook reopens a merged one if the newer alerts
    /// are resolved first.
    pub opened: u64,
    /// The entries that reported that nobody had acknowledged it.
    pub unanswered: Vec<u64>,
    /// Why it must not page anybody any more.
    pub(super) end: Option<&'static str>,
    /// The entry that closed its record.
    closed: Option<u64>,
    /// Everybody whom it has named as unreachable.
    named: BTreeSet<Person>,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Recipient {
    /// The entry that last made them a recipient.
    pub added: u64,
    /// The entry that began their last round.
    pub paged_at: u64,
    /// The entry since which they are not paged, and why.
    pub silence: Option<(u64, &'static str)>,
    pub(super) has_acted: bool,
    /// The number of rounds that have begun for them.
    rounds: usize,
}

impl Page {
    pub(super) fn new(message: &Message, source: Source, record: &Record) -> Self {
        let mut page = Self {
            message: message.clone(),
            source,
            record: record.clone(),
            recipients: BTreeMap::new(),
            opened: 0,
            unanswered: Vec::new(),
            end: None,
            closed: None,
            named: BTreeSet::new(),
        };
        page.open(message.index, record);
        page
    }

    pub(super) fn open(&mut self, index: u64, record: &Record) {
        self.record = Record { is_open: true, ..record.clone() };
        // The acknowledgements that a merge carries over are checked with the alerts.
        if self.source != Source::Webhook {
            self.record.acknowledged.clear();
        }
        self.opened = index;
        self.end = None;
        self.closed = None;
        record.rounds.keys().for_each(|person| self.add(index, *person));
    }

    fn add(&mut self, index: u64, person: Person) {
        let old = self.recipients.entry(person).or_default();
        *old = Recipient {
            added: index,
            paged_at: index,
            silence: None,
            rounds: old.rounds + 1,
            ..*old
        };
    }

    /// The people whom it pages.
    pub(crate) fn awaited(&self) -> impl Iterator<Item = Person> {
        self.recipients.iter().filter(|(_, it)| it.silence.is_none()).map(|(person, _)| *person)
    }

    pub(crate) fn awaits(&self, person: Person) -> bool {
        self.awaited().any(|it| it == person)
    }

    /// How many pushes a server that has applied `floor` may send to a device of this person.
    pub(crate) fn allowance(&self, person: Person, floor: u64) -> Result<usize, String> {
        let recipient = self.recipients.get(&person).ok_or(format!("{person} is no recipient"))?;
        // A drill also tries the phone of somebody who has acknowledged in an open client.
        let needs_proof = self.source == Source::Drill
            && recipient.has_acted
            && self.closed.is_none_or(|index| index > floor);
        match recipient.silence.filter(|(index, _)| *index <= floor && !needs_proof) {
            None => Ok(recipient.rounds),
            Some((index, why)) => {
                Err(format!("it pages {person} after entry {index}, although {why}"))
            }
        }
    }

    /// Checks an entry's change of the record.
    pub(super) fn follow(&mut self, step: &Step<'_>) -> Verdict {
        let place = self.message.place();
        let written = step.facts.records.get(&place);
        // Servers remove old records. If such a message is reopened, it pages everybody again.
        if !self.record.is_open
            && written.is_none()
            && step.facts.records.values().any(|it| it.sender == self.record.sender)
        {
            self.recipients
                .values_mut()
                .for_each(|it| it.has_acted &= self.source != Source::Webhook);
        }
        if !self.record.is_open && written.is_none_or(|it| *it == self.record) {
            return Ok(());
        }
        // A record may be removed by the entry that closes it.
        let is_open = step.facts.open.contains_key(&place);
        let new = Record { is_open, ..written.unwrap_or(&self.record).clone() };
        if is_open && !self.record.is_open {
            return Err("it starts again".to_owned());
        }
        self.follow_end(step, &new)?;
        self.follow_recipients(step, &new)?;
        for person in Vec::from_iter(self.recipients.keys().copied()) {
            self.follow_acknowledgement(step, &new, person)?;
            self.follow_round(step, &new, person)?;
        }
        self.closed = self.closed.or((!is_open).then_some(step.index));
        self.record = new;
        self.named.extend(step.facts.open.get(&place).into_iter().flatten());
        self.check_unreached(step)
    }

    fn follow_end(&mut self, step: &Step<'_>, new: &Record) -> Verdict {
        let is_stopped = step.stops(self.message.place(), self.source == Source::Drill);
        if is_stopped && !new.is_open {
            self.end = Some("it was taken or cancelled");
        } else if is_stopped && self.opened < step.index {
            return Err("it stays open, although it was taken or cancelled".to_owned());
        }
        if step.referring_to(&self.message).any(|it| it.metadata.is_unanswered) {
            if !self.record.acknowledged.is_empty() {
                return Err("it is reported as unanswered after an acknowledgement".to_owned());
            }
            self.unanswered.push(step.index);
        }
        Ok(())
    }

    /// Only an edit changes the recipients, except that somebody who could not be paged may join the
    /// room, and a webhook may add stand-ins: those whom it addresses by now, or the room's moderators.
    fn follow_recipients(&mut self, step: &Step<'_>, new: &Record) -> Verdict {
        let before = BTreeSet::from_iter(self.record.rounds.keys().copied());
        let after = BTreeSet::from_iter(new.rounds.keys().copied());
        after.difference(&before).for_each(|person| self.add(step.index, *person));
        let room = step.conversations[&self.message.conversation].room.as_ref();
        let is_right = match step.edit_of(&self.message).map(|edit| step.addressed(edit)) {
            Some(addressed) if addressed.certain.is_empty() || !new.is_open => true,
            Some(addressed) => {
                let mut missing = addressed.certain.difference(&after);
                missing.all(|person| step.hides(&self.message, *person).is_some())
                    && after.difference(&addressed.possible).all(|it| new.acknowledged.contains(it))
            }
            None => {
                let is_fallback = |person: &Person| {
                    self.source == Source::Webhook
                        && (room.is_some_and(|it| it.may_moderate(*person))
                            || step.is_paged_by(self.message.id.device, *person))
                };
                let mut added = after.difference(&before);
                before.is_subset(&after)
                    && added.all(|it| self.named.contains(it) || is_fallback(it))
            }
        };
        if is_right {
            Ok(())
        } else {
            Err(format!("its recipients go from {before:?} to {after:?}"))
        }
    }

    /// The record and the history have the same acknowledgements, and lack none that a user made.
    fn follow_acknowledgement(&mut self, step: &Step<'_>, new: &Record, person: Person) -> Verdict {
        let place = self.message.place();
        let is_logged = step.acknowledgements().any(|(it, by, _)| (it, by) == (place, person));
        let is_recorded = new.acknowledged.contains(&person);
        if is_recorded != self.record.acknowledged.contains(&person) && !is_logged {
            return Err(format!("the history lacks the acknowledgement of {person}"));
        }
        let is_reply = |it: &Message| {
            it.sender == Some(person) && matches!(it.kind, Kind::Text | Kind::Reaction)
        };
        let recipient = self.recipients.get_mut(&person).unwrap();
        let replies = step.referring_to(&self.message).any(is_reply)
            && recipient.silence.is_none()
            && recipient.added < step.index
            && step.edit_of(&self.message).is_none()
            && step.hides(&self.message, person).is_none();
        let requests = [Change::Acknowledge(place, person), Change::Take(place, person)];
        recipient.has_acted |= is_recorded
            || is_logged
            || replies
            || requests.iter().any(|it| step.changes.contains(it));
        Ok(())
    }

    fn follow_round(&mut self, step: &Step<'_>, new: &Record, person: Person) -> Verdict {
        let reason = self.obstacle(step, new, person);
        let old = &self.record;
        let recipient = self.recipients.get_mut(&person).unwrap();
        let is_paged = new.rounds.get(&person) > old.rounds.get(&person);
        let has_expired =
            !new.is_open && self.source != Source::Drill && new.acknowledged.is_empty();
        // If the reason comes or goes in this entry, the order within it is unknown.
        match (recipient.silence, reason) {
            _ if step.sets_away(person) || step.edit_of(&self.message).is_some() => {}
            (Some(_), Some(why)) if is_paged => {
                return Err(format!("a round begins for {person}, although {why}"));
            }
            (None, None) if !new.is_open && new.round < new.last_round => {
                return Err(format!("it ends early, although {person} has not acknowledged it"));
            }
            (None, None) if new.round > old.round && !is_paged => {
                return Err(format!("a round leaves out {person}"));
            }
            (None, None) if has_expired && !self.unanswered.contains(&step.index) => {
                return Err("nobody has acknowledged it, and its sender is not told".to_owned());
            }
            _ => {}
        }
        if is_paged && recipient.paged_at < step.index {
            recipient.paged_at = step.index;
            recipient.rounds += 1;
        }
        let reason = reason.or((!new.is_open).then_some("it has ended"));
        recipient.silence = reason.map(|why| recipient.silence.unwrap_or((step.index, why)));
        Ok(())
    }

    /// Why it does not page this person after the entry.
    fn obstacle(&self, step: &Step<'_>, new: &Record, person: Person) -> Option<&'static str> {
        if self.recipients[&person].has_acted || new.acknowledged.contains(&person) {
            Some("they have acknowledged it")
        } else if !new.rounds.contains_key(&person) {
            Some("it no longer addresses them")
        } else if !step.after.active.contains(&person) || step.after.away.contains(&person) {
            Some("they are disabled or away")
        } else {
            step.hides(&self.message, person).or_else(|| self.shutdown(step))
        }
    }

    /// Why it pages nobody, even if its record is still open.
    fn shutdown(&self, step: &Step<'_>) -> Option<&'static str> {
        let room = step.conversations[&self.message.conversation].room.as_ref();
        let sender = self.message.sender;
        if !self.record.is_open {
            Some("it has ended")
        } else if sender.is_some_and(|it| !step.after.active.contains(&it)) {
            Some("its sender is disabled")
        } else if self.source == Source::Webhook
            && !step.after.hooks.contains_key(&self.message.id.device)
        {
            Some("its webhook is revoked")
        } else if room.is_some_and(|room| room.is_archived) {
            Some("its room is archived")
        } else if room.zip(sender).is_some_and(|(room, sender)| room.banned.contains(&sender)) {
            Some("its sender is banned")
        } else {
            self.end
        }
    }

    /// An open message names each recipient whose phone it cannot reach.
    fn check_unreached(&self, step: &Step<'_>) -> Verdict {
        let Some(named) = step.facts.open.get(&self.message.place()) else { return Ok(()) };
        let conversation = &step.conversations[&self.message.conversation];
        for person in self.record.rounds.keys().filter(|it| step.after.names.contains_key(it)) {
            let is_reachable = step.after.subscribed.contains(person)
                && !step.after.away.contains(person)
                && conversation.has_reader(*person);
            if !is_reachable
                && !named.contains(person)
                && !self.record.acknowledged.contains(person)
            {
                return Err(format!("it cannot page {person}, and does not say so"));
            }
        }
        Ok(())
    }
}
