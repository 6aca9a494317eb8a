//! The subscriptions and urgent messages of a cluster, as they follow from its log.

mod calls;
mod facts;

pub(crate) use calls::Step;
pub(crate) use facts::{Change, Facts, Level, Marker, Place, Record, Topic};

use super::names::Person;
use super::verdict::Verdict;
use calls::Calls;
use facts::Device;
use std::collections::{BTreeMap, BTreeSet};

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

#[derive(Clone, Default)]
pub(crate) struct Push {
    pub subscriptions: BTreeMap<Topic, Subscription>,
    pub calls: Calls,
    /// The entry since which push is paused.
    pub paused: Option<u64>,
    /// The entries of resumptions.
    pub(super) resumed: Vec<u64>,
    /// The first entry after the last restore or recovery.
    pub(super) began: u64,
    /// By person and conversation, each with its entry.
    markers: BTreeMap<(Person, u64), Vec<(u64, Marker)>>,
    granted: BTreeSet<[u8; 16]>,
    cluster: Option<[u8; 16]>,
    generation: u64,
}

impl Push {
    pub(super) fn append(&mut self, step: &Step<'_>) -> Verdict {
        let Step { index, facts, .. } = *step;
        let is_restored = self.cluster.replace(facts.cluster).is_some_and(|it| it != facts.cluster);
        if is_restored {
            self.change(index, Change::Pause(true));
        }
        if is_restored || self.generation != facts.generation {
            self.generation = facts.generation;
            self.began = index;
            self.calls.call_off_all();
        }
        let requests = facts.requests.iter().filter(|(id, _)| self.granted.insert(*id));
        let changes: Vec<_> = requests.map(|(_, it)| it).chain(&facts.changes).copied().collect();
        changes.iter().for_each(|change| self.change(index, *change));
        for (person, conversation, marker) in &facts.markers {
            self.markers.entry((*person, *conversation)).or_default().push((index, *marker));
        }
        for disabled in
            self.subscriptions.values_mut().filter(|it| !step.active.contains(&it.person))
        {
            disabled.ended.get_or_insert(index);
        }
        self.calls.append(step, &changes)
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
            Change::Acknowledge(..) | Change::CallOff(_) => {}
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
