//! A log entry as the paging rules see it, and whom its messages address.
//!
//! An entry does not tell the order of its commands. A condition is therefore certain only if it
//! holds both before and after the entry.

use super::facts::{Audience, Change, Device, Facts, Place, Teams};
use crate::model::conversation::Conversation;
use crate::model::message::{Kind, Message};
use crate::model::names::Person;
use crate::model::verdict::Sight;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const DRILL: &str = "[!drill] ";

/// The people of a cluster and their settings, between two entries.
#[derive(Clone, Default)]
pub(crate) struct Roster {
    /// The names of all accounts that are not deleted.
    pub names: BTreeMap<Person, String>,
    pub active: BTreeSet<Person>,
    pub away: BTreeSet<Person>,
    /// Empty while push is paused.
    pub subscribed: BTreeSet<Person>,
    /// Each with their room.
    pub owners: BTreeSet<(u64, Person)>,
    pub teams: Teams,
    /// The urgent webhooks that are not revoked.
    pub hooks: BTreeMap<Device, Audience>,
}

impl Roster {
    /// Whether a text mentions the person, by name, through a team or with `@all`.
    fn mentions(&self, text: &str, person: Person) -> bool {
        let mut names = text.split_whitespace().filter_map(|word| word.strip_prefix('@'));
        names.any(|name| name == "all" || self.is_named(name, person))
    }

    pub(super) fn is_named(&self, name: &str, person: Person) -> bool {
        self.names.get(&person).is_some_and(|own| own == name)
            || self.teams.get(name).is_some_and(|team| team.contains(&person))
    }

    pub(crate) fn includes(&self, audience: &Audience, person: Person) -> bool {
        audience.is_everybody
            || audience.people.contains(&person)
            || audience.teams.iter().any(|team| self.is_named(team, person))
    }
}

pub(super) struct Step<'a> {
    pub index: u64,
    pub messages: &'a [Message],
    pub facts: &'a Facts,
    /// Without repeated requests.
    pub changes: &'a [Change],
    pub conversations: &'a BTreeMap<u64, Conversation>,
    pub before: &'a Roster,
    pub after: &'a Roster,
}

#[derive(Debug, Default)]
pub(super) struct Addressed {
    pub certain: BTreeSet<Person>,
    /// Includes `certain`.
    pub possible: BTreeSet<Person>,
}

impl Step<'_> {
    pub(super) fn is_from_hook(&self, message: &Message) -> bool {
        [self.before, self.after].iter().any(|it| it.hooks.contains_key(&message.id.device))
    }

    /// Whether the webhook may have addressed the person at some point of the entry.
    pub(super) fn is_paged_by(&self, hook: Device, person: Person) -> bool {
        let includes = |roster: &&Roster| {
            roster.hooks.get(&hook).is_some_and(|it| roster.includes(it, person))
        };
        self.facts.teams.is_some() || [self.before, self.after].iter().any(includes)
    }

    /// The active members whom a message or an edit addresses. A webhook that addresses none of
    /// them addresses the room's owners.
    pub(super) fn addressed(&self, message: &Message) -> Addressed {
        let conversation = &self.conversations[&message.conversation];
        let is_from_hook = self.is_from_hook(message);
        let mut addressed = self.members(message, |roster, person| {
            if is_from_hook {
                roster.hooks.get(&message.id.device).is_some_and(|it| roster.includes(it, person))
            } else {
                conversation.room.is_none() || roster.mentions(&message.text, person)
            }
        });
        // One entry may change a team several times.
        if self.facts.teams.is_some() {
            addressed =
                Addressed { certain: BTreeSet::new(), ..self.members(message, |_, _| true) };
        }
        if is_from_hook && addressed.possible.is_empty() {
            return self.members(message, |roster, person| {
                roster.owners.contains(&(message.conversation, person)) && self.is_available(person)
            });
        }
        addressed
    }

    fn members(&self, message: &Message, is_meant: impl Fn(&Roster, Person) -> bool) -> Addressed {
        let conversation = &self.conversations[&message.conversation];
        let mut addressed = Addressed::default();
        for &person in self.before.active.union(&self.after.active) {
            if message.sender == Some(person) || !conversation.had_reader(message.seq, person) {
                continue;
            }
            let meant = [self.before, self.after].map(|roster| is_meant(roster, person));
            if meant.contains(&true) {
                addressed.possible.insert(person);
            }
            // A webhook or a drill that pages all members pages no invitee.
            let is_for_members = self.is_from_hook(message) || message.text.starts_with(DRILL);
            let is_certain = conversation.had_member(message.seq, person) || !is_for_members;
            if meant == [true; 2] && is_certain && self.stays_active(person) {
                addressed.certain.insert(person);
            }
        }
        addressed
    }

    fn stays_active(&self, person: Person) -> bool {
        self.before.active.contains(&person) && self.after.active.contains(&person)
    }

    /// Whether the person is active and not away during the whole entry.
    pub(super) fn is_available(&self, person: Person) -> bool {
        self.stays_active(person) && !self.after.away.contains(&person) && !self.sets_away(person)
    }

    pub(super) fn sets_away(&self, person: Person) -> bool {
        self.changes.iter().any(|it| matches!(*it, Change::Quiet { person: by, conversation: None, .. } if by == person))
    }

    /// Why the person cannot read the message after this entry.
    pub(super) fn hides(&self, message: &Message, person: Person) -> Option<&'static str> {
        match self.conversations[&message.conversation].sight(person, message, u64::MAX) {
            Sight::Hidden(why) => Some(why),
            Sight::Shown | Sight::Either => None,
        }
    }

    /// The entry's last edit of the message.
    pub(super) fn edit_of(&self, message: &Message) -> Option<&Message> {
        self.referring_to(message).rfind(|it| it.kind == Kind::Edit)
    }

    pub(super) fn referring_to(
        &self,
        message: &Message,
    ) -> impl DoubleEndedIterator<Item = &Message> + use<'_> {
        let target = (message.conversation, Some(message.id));
        self.messages.iter().filter(move |it| (it.conversation, it.refers_to) == target)
    }

    /// Whether somebody takes or cancels the message. Taking a drill only acknowledges it.
    pub(super) fn stops(&self, place: Place, is_drill: bool) -> bool {
        let stops = |change: &Change| match *change {
            Change::Cancel(it) => it == place,
            Change::Take(it, _) => it == place && !is_drill,
            _ => false,
        };
        self.changes.iter().any(stops)
            || self.acknowledgements().any(|(it, _, is_taken)| it == place && is_taken)
    }

    /// The acknowledgements that the entry writes into the history, and whether each is a take.
    pub(super) fn acknowledgements(&self) -> impl Iterator<Item = (Place, Person, bool)> {
        self.messages.iter().flat_map(|message| {
            let all = message.metadata.acknowledgements.iter();
            all.filter_map(|it| Some(((message.conversation, it.seq), it.person?, it.is_taken)))
        })
    }
}
