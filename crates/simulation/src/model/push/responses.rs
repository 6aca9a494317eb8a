//! Checks that an acknowledgement applies only to the message that its author meant.

use super::facts::{Change, Place};
use super::page::{Page, Source};
use super::step::Step;
use crate::model::message::{Acknowledgement, Kind, Message};
use crate::model::names::Person;
use crate::model::verdict::Verdict;
use std::collections::BTreeMap;

/// Users send this as a wrong drill code. They take all other codes from their pushes.
pub(crate) const WRONG_CODE: u32 = 123_456;
/// Nobody has read a message that is younger than this.
const REACTION_MS: u64 = 3000;

/// Checks the acknowledgements that a message records.
pub(super) fn check(step: &Step<'_>, message: &Message, pages: &BTreeMap<Place, Page>) -> Verdict {
    let made = &message.metadata.acknowledgements;
    let (name, words) = split(message);
    // Servers may ignore a name that nobody has.
    let is_from_named = |page: &Page| {
        name.is_none_or(|name| match Person::named(name) {
            Some(person) => {
                page.message.sender == Some(person) || !step.after.is_named(name, person)
            }
            None => page.record.sender == name || pages.values().all(|it| it.record.sender != name),
        })
    };
    for acknowledgement in made {
        let page = pages.get(&(message.conversation, acknowledgement.seq));
        let is_meant = page.zip(acknowledgement.person).is_some_and(|(page, person)| {
            if message.is_from_system() {
                is_requested(step, page, person, acknowledgement)
            } else {
                message.sender == Some(person)
                    && is_from_named(page)
                    && means(step, message, page, acknowledgement)
            }
        });
        if !is_meant {
            return Err(format!("it makes {acknowledgement:?}, which nobody meant"));
        }
    }
    if !matches!(words, "ack" | "take") {
        return Ok(());
    }
    if made.len() > 1 {
        return Err(format!("one response makes {made:?}"));
    }
    // If there is only one candidate, the response cannot have been meant for another.
    let Some(person) = message.sender else { return Ok(()) };
    let candidates = pages.values().filter(|page| {
        page.message.conversation == message.conversation && page.recipients.contains_key(&person)
    });
    let [page] = Vec::from_iter(candidates)[..] else { return Ok(()) };
    let is_due = step.facts.commands == 1
        && name.is_none()
        && page.awaits(person)
        && page.end.is_none()
        && page.message.at_ms + REACTION_MS <= message.at_ms;
    if is_due && made.is_empty() { Err("it acknowledges nothing".to_owned()) } else { Ok(()) }
}

/// Splits a text such as `name: ack`.
fn split(message: &Message) -> (Option<&str>, &str) {
    match message.text.split_once(": ") {
        Some((name, rest)) => (Some(name), rest),
        None => (None, &message.text),
    }
}

fn means(step: &Step<'_>, message: &Message, page: &Page, made: &Acknowledgement) -> bool {
    let (_, words) = split(message);
    match words {
        "take" => true,
        _ if made.is_taken => false,
        "ack" => true,
        "ack all" => page.message.at_ms + REACTION_MS <= message.at_ms,
        _ if message.refers_to == Some(page.message.id) => {
            matches!(message.kind, Kind::Text | Kind::Reaction)
        }
        _ => message.kind == Kind::Text && step.conversations[&message.conversation].room.is_none(),
    }
}

fn is_requested(step: &Step<'_>, page: &Page, person: Person, made: &Acknowledgement) -> bool {
    let place = page.message.place();
    let acknowledges = step.changes.contains(&Change::Acknowledge(place, person))
        || (page.source == Source::Drill && sends_code(step, person));
    step.changes.contains(&Change::Take(place, person)) || (acknowledges && !made.is_taken)
}

fn sends_code(step: &Step<'_>, person: Person) -> bool {
    let own = step.messages.iter().filter(|message| message.sender == Some(person));
    let written = own.filter_map(|message| message.text.strip_prefix("ack ")?.parse().ok());
    let requested = step.changes.iter().filter_map(|change| match *change {
        Change::Confirm(by, code) if by == person => Some(code),
        _ => None,
    });
    written.chain(requested).any(|code| code != WRONG_CODE)
}

/// Only the code from a push proves that a drill has reached a phone.
pub(super) fn check_proofs(step: &Step<'_>, pages: &BTreeMap<Place, Page>) -> Verdict {
    for (place, record) in &step.facts.records {
        let mut new = record.proven.difference(&pages[place].record.proven);
        if let Some(person) = new.find(|person| !sends_code(step, **person)) {
            return Err(format!("paging: {person} passes the drill {place:?} without its code"));
        }
    }
    Ok(())
}
