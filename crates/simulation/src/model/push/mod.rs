//! The subscriptions and urgent messages of a cluster, as they follow from its log.
//!
//! Everyone whom an urgent message addresses is paged until they act on that message, or it ends.
//! Anyone who cannot be paged is named. Load merges pages, and never drops one.

mod alerts;
mod facts;
mod page;
mod pages;
mod responses;
mod step;

pub(crate) use alerts::GroupReport;
pub(crate) use facts::{
    Audience, Change, Cover, Facts, Level, Marker, Place, Record, Teams, Topic,
};
pub(crate) use page::{Page, Source};
pub(crate) use responses::WRONG_CODE;
pub(super) use step::Roster;

use super::conversation::Conversation;
use super::message::Message;
use super::names::Person;
use super::verdict::Verdict;
use facts::Device;
use pages::Pages;
use std::collections::{BTreeMap, BTreeSet};
use step::Step;

/// Its times are log indexes.
#[derive(Clone, Debug)]
pub(crate) struct Subscription {
    pub device: Device,
    pub person: Person,
    pub with_text: bool,
    pub began: u64,
    pub ended: Option<u64>,
    pub tests: Vec<u64>,
    /// It had ended, and a repeated request has begun it again.
    pub is_renewed: bool,
}

/// The end of a mute or an absence, as one entry has set it.
#[derive(Clone, Copy, Default)]
pub(super) struct Quiet {
    pub index: u64,
    pub until_ms: u64,
}

#[derive(Clone, Default)]
pub(crate) struct Push {
    pub subscriptions: BTreeMap<Topic, Subscription>,
    pub pages: Pages,
    pub roster: Roster,
    /// The log time of the last entry.
    pub now_ms: u64,
    /// The entry since which push is paused.
    pub paused: Option<u64>,
    /// The entries of resumptions.
    pub(super) resumed: Vec<u64>,
    /// The first entry after the last restore or recovery.
    pub(super) began: u64,
    /// By person and conversation, each with its entry.
    markers: BTreeMap<(Person, u64), Vec<(u64, Marker)>>,
    /// By person and muted conversation. Absences have no conversation.
    quiet: BTreeMap<(Person, Option<u64>), Vec<Quiet>>,
    granted: BTreeSet<[u8; 16]>,
    cluster: Option<[u8; 16]>,
    generation: u64,
}

impl Push {
    /// `roster` is the previous one with the accounts as they are after the entry.
    pub(super) fn append(
        &mut self,
        index: u64,
        facts: &Facts,
        messages: &[Message],
        conversations: &BTreeMap<u64, Conversation>,
        roster: Roster,
    ) -> Verdict {
        let before = std::mem::replace(&mut self.roster, roster);
        self.now_ms = facts.at_ms;
        let is_restored = self.cluster.replace(facts.cluster).is_some_and(|it| it != facts.cluster);
        if is_restored {
            self.change(index, Change::Pause(true));
        }
        if is_restored || self.generation != facts.generation {
            self.generation = facts.generation;
            self.began = index;
            self.pages.cancel_all();
        }
        let requests = facts.requests.iter().filter(|(id, _)| self.granted.insert(*id));
        let changes: Vec<_> = requests.map(|(_, it)| it).chain(&facts.changes).copied().collect();
        changes.iter().for_each(|change| self.change(index, *change));
        for (person, conversation, marker) in &facts.markers {
            self.markers.entry((*person, *conversation)).or_default().push((index, *marker));
        }
        for disabled in
            self.subscriptions.values_mut().filter(|it| !self.roster.active.contains(&it.person))
        {
            disabled.ended.get_or_insert(index);
        }
        self.update_roster(facts);
        self.pages.append(&Step {
            index,
            messages,
            facts,
            changes: &changes,
            conversations,
            before: &before,
            after: &self.roster,
        })
    }

    fn update_roster(&mut self, facts: &Facts) {
        let is_away = |person: &Person| {
            self.quiet_since(*person, None, u64::MAX).any(|it| facts.at_ms < it.until_ms)
        };
        self.roster.away = self.roster.names.keys().copied().filter(is_away).collect();
        let working =
            self.subscriptions.values().filter(|it| it.ended.is_none() && self.paused.is_none());
        self.roster.subscribed = working.map(|it| it.person).collect();
        self.roster.hooks.extend(facts.hooks.clone());
        if let Some(teams) = &facts.teams {
            self.roster.teams.clone_from(teams);
        }
        for &(person, room, marker) in &facts.markers {
            if marker.is_owner {
                self.roster.owners.insert((room, person));
            } else {
                self.roster.owners.remove(&(room, person));
            }
        }
    }

    /// A person's mute or absence at this entry, and all later ones.
    pub(super) fn quiet_since(
        &self,
        person: Person,
        conversation: Option<u64>,
        index: u64,
    ) -> impl Iterator<Item = Quiet> {
        let all = self.quiet.get(&(person, conversation)).map_or(&[][..], Vec::as_slice);
        let (earlier, later) = all.split_at(all.partition_point(|it| it.index <= index));
        [earlier.last().copied().unwrap_or_default()].into_iter().chain(later.iter().copied())
    }

    fn change(&mut self, index: u64, change: Change) {
        match change {
            Change::Subscribe { device, person, topic, with_text } => {
                // A client repeats its request if the connection ends before the answer.
                let known = self.subscriptions.get(&topic);
                if known.is_some_and(|it| it.device == device && it.ended.is_none()) {
                    return;
                }
                let is_renewed = known.is_some();
                let tests = known.map(|it| it.tests.clone()).unwrap_or_default();
                self.change(index, Change::Unsubscribe(device));
                let new = Subscription {
                    device,
                    person,
                    with_text,
                    began: index,
                    ended: None,
                    tests,
                    is_renewed,
                };
                self.subscriptions.insert(topic, new);
            }
            Change::Unsubscribe(device) => self.of(device).for_each(|it| it.ended = Some(index)),
            Change::Test(device) => self.of(device).for_each(|it| it.tests.push(index)),
            Change::Pause(true) => self.paused = self.paused.or(Some(index)),
            Change::Pause(false) => {
                self.paused = None;
                self.resumed.push(index);
            }
            Change::Replace { old, new } => self.of(old).for_each(|it| it.device = new),
            Change::Revoke(device) => {
                self.roster.hooks.remove(&device);
                self.change(index, Change::Unsubscribe(device));
            }
            Change::Quiet { person, conversation, mut until_ms } => {
                let all = self.quiet.entry((person, conversation)).or_default();
                // A time in the past ends the quiet period now.
                if until_ms <= self.now_ms {
                    until_ms = all.last().map_or(0, |it| it.until_ms.min(self.now_ms));
                }
                all.push(Quiet { index, until_ms });
            }
            Change::Acknowledge(..)
            | Change::Take(..)
            | Change::Cancel(_)
            | Change::Confirm(..) => {}
        }
    }

    fn of(&mut self, device: Device) -> impl Iterator<Item = &mut Subscription> {
        self.subscriptions.values_mut().filter(move |it| it.device == device && it.ended.is_none())
    }

    fn markers(&self, person: Person, conversation: u64) -> &[(u64, Marker)] {
        self.markers.get(&(person, conversation)).map_or(&[], Vec::as_slice)
    }

    /// A person's marker at this entry, and all later ones.
    pub(super) fn markers_since(
        &self,
        person: Person,
        conversation: u64,
        index: u64,
    ) -> impl Iterator<Item = Marker> {
        let all = self.markers(person, conversation);
        let (earlier, later) = all.split_at(all.partition_point(|(at, _)| *at <= index));
        let first = earlier.last().map(|(_, marker)| *marker).unwrap_or_default();
        [first].into_iter().chain(later.iter().map(|(_, marker)| *marker))
    }

    /// The entry that last changed a person's level; 0 if none has.
    pub(super) fn level_changed(&self, person: Person, conversation: u64) -> u64 {
        let mut pairs = self.markers(person, conversation).windows(2);
        pairs.rfind(|pair| pair[0].1.level != pair[1].1.level).map_or(0, |pair| pair[1].0)
    }
}
