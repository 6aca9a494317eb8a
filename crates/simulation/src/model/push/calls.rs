//! Checks the recipients, the rounds and the end of each urgent message.

use super::facts::{Change, Facts, Place, Record};
use crate::model::conversation::Conversation;
use crate::model::message::{Kind, Message};
use crate::model::names::Person;
use crate::model::verdict::{Sight, Verdict};
use std::collections::{BTreeMap, BTreeSet};

const URGENT: &str = "[!urgent] ";
const DRILL: &str = "[!drill] ";
const ROUNDS: u32 = 15;
/// The limits of one sender. No run lasts a day.
const OPEN: usize = 3;
const DAILY: usize = 20;
const DAILY_REPEATS: u32 = 60;

/// A log entry, and the cluster after it.
pub(crate) struct Step<'a> {
    pub index: u64,
    pub messages: &'a [Message],
    pub facts: &'a Facts,
    pub conversations: &'a BTreeMap<u64, Conversation>,
    pub active: BTreeSet<Person>,
    pub deleted: BTreeSet<Person>,
}

#[derive(Clone)]
pub(crate) struct Call {
    pub message: Message,
    pub record: Record,
    pub recipients: BTreeMap<Person, Recipient>,
    is_called_off: bool,
    /// The entry that closed its record.
    closed: Option<u64>,
}

#[derive(Clone, Copy)]
pub(crate) struct Recipient {
    /// The entry that began their last round.
    pub rung_at: u64,
    /// The entry since which they are left alone, and why.
    pub silence: Option<(u64, &'static str)>,
    has_answered: bool,
}

#[derive(Clone, Default)]
pub(crate) struct Calls {
    pub all: BTreeMap<Place, Call>,
    /// The people who were active after the previous entry.
    active: BTreeSet<Person>,
}

fn is_urgent(message: &Message) -> bool {
    message.kind == Kind::Text
        && [URGENT, DRILL].iter().any(|marker| message.text.starts_with(marker))
}

impl Calls {
    pub(super) fn call_off_all(&mut self) {
        self.all.values_mut().for_each(|call| call.is_called_off = true);
    }

    pub(super) fn append(&mut self, step: &Step<'_>, changes: &[Change]) -> Verdict {
        for message in step.messages.iter().filter(|message| is_urgent(message)) {
            self.open(step, message)?;
        }
        if let Some(place) = step.facts.records.keys().find(|it| !self.all.contains_key(it)) {
            return Err(format!("{place:?} calls people, but is no urgent message"));
        }
        let mut passed_over = Vec::new();
        for call in self.all.values_mut() {
            let people = call.follow(step, changes);
            let people = people.map_err(|why| format!("urgent: {why}: {:?}", call.message))?;
            passed_over.extend(people.into_iter().map(|person| (call.message.sender, person)));
        }
        self.active.clone_from(&step.active);
        if let Some((sender, person)) =
            passed_over.into_iter().find(|(from, to)| self.repeats(*from, *to) < DAILY_REPEATS)
        {
            return Err(format!("urgent: a round of {sender:?} leaves out {person}"));
        }
        step.facts.records.keys().try_for_each(|place| self.check_limits(&self.all[place]))
    }

    fn open(&mut self, step: &Step<'_>, message: &Message) -> Verdict {
        let place = (message.conversation, message.seq);
        let conversation = &step.conversations[&message.conversation];
        let is_meant = |person: &Person| {
            message.sender != Some(*person) && conversation.addresses(message.seq, *person)
        };
        // An entry does not tell whether an account changed before or after the message.
        let mut certain = self.active.intersection(&step.active).filter(|it| {
            is_meant(it) && !conversation.unsure_mentions.contains(&(message.seq, **it))
        });
        // Nobody is paged across a federation link.
        let is_linked = conversation.is_copy() || message.id.origin != step.facts.cluster;
        let record = match step.facts.records.get(&place) {
            Some(_) if is_linked => return Err(format!("{message:?} pages another cluster")),
            Some(record) => record,
            None if is_linked || certain.next().is_none() => return Ok(()),
            None => return Err(format!("{message:?} calls nobody")),
        };
        let is_possible =
            |it| is_meant(it) && (self.active.contains(it) || step.active.contains(it));
        if !certain.all(|it| record.rings.contains_key(it)) || !record.rings.keys().all(is_possible)
        {
            return Err(format!("{message:?} calls the wrong people: {record:?}"));
        }
        let recipient = Recipient { rung_at: step.index, silence: None, has_answered: false };
        let call = Call {
            message: message.clone(),
            record: Record { is_open: true, acknowledged: BTreeSet::new(), ..record.clone() },
            recipients: record.rings.keys().map(|person| (*person, recipient)).collect(),
            is_called_off: false,
            closed: None,
        };
        self.all.insert(place, call);
        Ok(())
    }

    fn records_of(&self, sender: Option<Person>) -> impl Iterator<Item = &Record> {
        self.all.values().filter(move |it| it.message.sender == sender).map(|it| &it.record)
    }

    fn repeats(&self, sender: Option<Person>, person: Person) -> u32 {
        self.records_of(sender).filter_map(|it| it.rings.get(&person)).map(|rings| rings - 1).sum()
    }

    fn check_limits(&self, Call { message, record, .. }: &Call) -> Verdict {
        let sender = message.sender;
        let is_within = record.round <= record.last_round.min(ROUNDS)
            && record.rings.values().all(|rings| *rings <= record.round)
            && record.rings.keys().all(|person| self.repeats(sender, *person) <= DAILY_REPEATS)
            && self.records_of(sender).filter(|it| it.is_open).count() <= OPEN
            && self.records_of(sender).count() <= DAILY;
        if is_within { Ok(()) } else { Err(format!("{message:?} exceeds a limit: {record:?}")) }
    }
}

impl Call {
    /// How often a device of this person may be rung by a server that has applied `floor`.
    pub(crate) fn allowance(&self, person: Person, floor: u64) -> Result<usize, String> {
        let recipient = self.recipients.get(&person).ok_or(format!("{person} is no recipient"))?;
        let is_open_drill =
            self.message.text.starts_with(DRILL) && self.closed.is_none_or(|index| index > floor);
        match recipient.silence.filter(|(index, _)| *index <= floor) {
            None => Ok(self.record.rings[&person] as usize),
            // A drill also tries the phone of somebody who has answered in an open client.
            Some(_) if is_open_drill && recipient.has_answered => Ok(1),
            Some((index, why)) => {
                Err(format!("it rings {person} after entry {index}, although {why}"))
            }
        }
    }

    /// Judges an entry's change of the record. Returns those whom a new round has left out.
    fn follow(&mut self, step: &Step<'_>, changes: &[Change]) -> Result<Vec<Person>, String> {
        let place = (self.message.conversation, self.message.seq);
        let conversation = &step.conversations[&place.0];
        let old = self.record.clone();
        // The record is part of its sender's account, so it ends when that is deleted.
        let is_removed = self.message.sender.is_some_and(|sender| step.deleted.contains(&sender));
        let unwritten = Record { is_open: old.is_open && !is_removed, ..old.clone() };
        let new = step.facts.records.get(&place).unwrap_or(&unwritten);
        self.is_called_off |= changes.contains(&Change::CallOff(place));
        let mut passed_over = Vec::new();
        for (person, mut recipient) in self.recipients.clone() {
            let answers = changes.contains(&Change::Acknowledge(place, person))
                || step.messages.iter().any(|it| self.is_answer(conversation, it, person));
            // A direct text answers if the message was read, perhaps earlier in this entry.
            let is_theirs = |it: &Message| it.conversation == place.0 && it.sender == Some(person);
            let may_answer = conversation.room.is_none() && step.messages.iter().any(is_theirs);
            let is_recorded = new.acknowledged.contains(&person);
            if is_recorded != old.acknowledged.contains(&person) && !answers && !may_answer {
                return Err(format!("the answer of {person} changes by itself"));
            }
            let hidden = match conversation.sight(person, &self.message, u64::MAX) {
                Sight::Hidden(why) => Some(why),
                Sight::Shown | Sight::Either => None,
            };
            recipient.has_answered |= is_recorded || (answers && hidden.is_none());
            let answered = recipient.has_answered.then_some("they have acknowledged it");
            let reason = answered.or(hidden).or_else(|| self.obstacle(step, person));
            let is_rung = new.rings[&person] > old.rings[&person];
            // If the reason comes or goes in this entry, the order within it is unknown.
            match (recipient.silence, reason) {
                (Some(_), Some(why)) if is_rung => {
                    return Err(format!("a round begins for {person}, although {why}"));
                }
                (None, None) if !new.is_open && new.round < new.last_round => {
                    return Err(format!("it ends early, although {person} has not answered"));
                }
                (None, None) if new.round > old.round && !is_rung => passed_over.push(person),
                _ => {}
            }
            if is_rung {
                recipient.rung_at = step.index;
            }
            let reason = reason.or((!new.is_open).then_some("it has ended"));
            recipient.silence = reason.map(|why| recipient.silence.unwrap_or((step.index, why)));
            self.recipients.insert(person, recipient);
        }
        self.record = new.clone();
        self.closed = self.closed.or((!new.is_open).then_some(step.index));
        Ok(passed_over)
    }

    fn is_answer(&self, conversation: &Conversation, message: &Message, person: Person) -> bool {
        let is_later =
            message.conversation == self.message.conversation && message.seq > self.message.seq;
        if !is_later || message.sender != Some(person) {
            return false;
        }
        let subject = message.refers_to.and_then(|id| conversation.find(id));
        match (message.kind, subject.filter(|subject| is_urgent(subject))) {
            (Kind::Text | Kind::Reaction, Some(subject)) => subject.seq == self.message.seq,
            (Kind::Text, None) => message.text == "ack",
            _ => false,
        }
    }

    /// Why it does not call somebody who may see it and has not answered.
    fn obstacle(&self, step: &Step<'_>, person: Person) -> Option<&'static str> {
        let room = step.conversations[&self.message.conversation].room.as_ref();
        let sender = self.message.sender;
        if self.is_called_off || !self.record.is_open {
            Some("it has ended")
        } else if sender.into_iter().chain([person]).any(|it| !step.active.contains(&it)) {
            Some("they or its sender are disabled")
        } else if room.is_some_and(|room| room.is_archived) {
            Some("its room is archived")
        } else if room.zip(sender).is_some_and(|(room, sender)| room.banned.contains(&sender)) {
            Some("its sender is banned")
        } else {
            None
        }
    }
}
