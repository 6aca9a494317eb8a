//! The rest of the cluster: it commits random entries, and knows the history after each of them.

use crate::memory::Memory;
use crate::prelude::*;
use crate::record::LogId;
use crate::samples::{PLACES, Sample, SampleEntry, take};
use crate::{Removals, Sweeper};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::files::FileCommand;
use rustchat_chat::ids::{Format, NodeId, RaftId};
use rustchat_chat::messages::Metadata;
use rustchat_chat::messages::{Body, BodyKind};
use rustchat_chat::rows::Write;
use rustchat_chat::shards::{RANGE_MESSAGES, ShardCommand, Slot, Slots};
use rustchat_chat::state::State;
use std::rc::Rc;

/// The Raft ID of the store under test. Server 2 holds all slots.
pub(super) const SERVER: RaftId = RaftId(1);
/// Part of every text.
pub(super) const WORD: &str = "text";
/// The content of the uploads that get no message.
const CANCELLED: &str = "a cancelled upload";

/// The text of the message with this number.
fn text(number: u64) -> String {
    format!("{WORD} <{number}>")
}

/// The content of the file of the message with this number.
fn file(number: u64) -> String {
    format!("file <{number}>")
}

/// A committed entry, and the cluster after it.
pub(super) struct Moment {
    pub(super) entry: SampleEntry,
    pub(super) state: State,
    /// Has all slots, and the messages that retention has cut off.
    pub(super) store: Memory,
}

impl Moment {
    pub(super) const fn id(&self) -> LogId {
        self.entry.entry.id
    }

    /// The store once retention has removed its messages.
    pub(super) async fn swept(&self) -> Memory {
        let store = self.store.reopen();
        assert!(Sweeper::default().sweep(&store, &Removals::of(&self.state)).await.unwrap());
        store
    }
}

pub(super) struct Cluster {
    pub(super) sample: Sample,
    /// By log index.
    pub(super) log: Vec<Rc<Moment>>,
    /// The numbers of the texts, edits and reactions in each place.
    sent: [Vec<u64>; PLACES],
    /// The place that gets most messages.
    busiest: usize,
    has_files: bool,
    pub(super) timeline: Vec<String>,
}

impl Cluster {
    pub(super) async fn new(rng: &mut StdRng, has_files: bool) -> Self {
        let mut sample = Sample::new();
        let mut entries = sample.secrets();
        let format = if rng.random_bool(0.8) { Format::CURRENT } else { Feature::Shards.since() };
        entries.push(sample.step(&[Command::SetFormat(format)]));
        if rng.random_bool(0.25) {
            sample.skip_to(RANGE_MESSAGES - 6);
            entries.push(sample.send(&["near the end of a slot"]));
        }
        // Every server stores the messages of the last two places, which are exported.
        let busiest = if has_files { 0 } else { *[0, 0, 1, 1, 2, 3].choose(rng).unwrap() };
        let mut cluster = Self {
            sample,
            log: Vec::new(),
            sent: Default::default(),
            busiest,
            has_files,
            timeline: Vec::new(),
        };
        cluster.commit("begin", entries).await;
        if rng.random_bool(0.7) {
            cluster.plan(rng).await;
        }
        cluster
    }

    pub(super) fn now(&self) -> Rc<Moment> {
        Rc::clone(self.log.last().unwrap())
    }

    pub(super) fn at(&self, id: LogId) -> Rc<Moment> {
        Rc::clone(&self.log[id.index.0 as usize])
    }

    pub(super) fn has(&self, id: LogId) -> bool {
        self.log.get(id.index.0 as usize).is_some_and(|moment| moment.id() == id)
    }

    async fn commit(&mut self, what: &str, entries: Vec<SampleEntry>) {
        for entry in entries {
            let store =
                self.log.last().map_or_else(|| Memory::new(NodeId(2)), |m| m.store.reopen());
            take(&store, entry.clone()).await.unwrap();
            let mut state = State::default();
            store.load().await.unwrap().into_iter().for_each(|row| state.load(row));
            // The stores share the code for deletions, so comparing them does not test it.
            for number in deleted_by(&entry) {
                assert!(!store.contains_bytes(text(number).as_bytes()), "{number} is deleted");
            }
            self.log.push(Rc::new(Moment { entry, state, store }));
        }
        assert_eq!(self.now().state, self.sample.state);
        self.timeline.push(format!("  entry {}: {what}", self.now().id().index));
    }

    /// Something that happens while the server is down.
    pub(super) async fn meanwhile(&mut self, rng: &mut StdRng) {
        match rng.random_range(0..8) {
            0 => self.cut(rng).await,
            1 => self.plan(rng).await,
            2..5 => self.regret(rng).await,
            _ => self.talk(rng).await,
        }
    }

    /// Texts, or changes of recent messages, whether these still exist or not.
    pub(super) async fn talk(&mut self, rng: &mut StdRng) {
        if self.has_files && rng.random_bool(0.4) {
            return self.send_file(rng).await;
        }
        let place = if rng.random_bool(0.7) { self.busiest } else { rng.random_range(0..PLACES) };
        let mut bodies = Vec::new();
        let count = if rng.random_bool(0.6) { 1 } else { rng.random_range(2..5) };
        for number in (self.sample.number() + 1..).take(count) {
            let earlier = self.sent[place].iter().rev().nth(rng.random_range(0..4));
            let earlier = earlier.map(|number| self.sample.message(*number));
            let body = match (earlier, rng.random_range(0..10)) {
                (Some(id), 0..3) => Body::edit(text(number), id),
                (Some(id), 3) => Body::deletion(id),
                (Some(id), 4) => Body::deletion(id).with_data(text(number)),
                (Some(id), 5) => Body::reaction("+1", id),
                (Some(id), 6) => Body::reply(text(number), id),
                (Some(id), 7) => {
                    let thread = Metadata { thread: Some(id), ..Metadata::default() };
                    Body::reply(text(number), id).with_metadata(thread)
                }
                _ => Body::text(text(number)),
            };
            if body.has_content() || body.has_reason() {
                self.sent[place].push(number);
            }
            bodies.push(body);
        }
        self.say(place, bodies).await;
    }

    async fn send_file(&mut self, rng: &mut StdRng) {
        let number = self.sample.number() + 1;
        let data = file(number).into();
        let entries = match rng.random_range(0..4) {
            0 => self.sample.replace_file(&CANCELLED.into(), &data),
            per_entry => self.sample.send_file(&data, per_entry),
        };
        self.sent[0].push(number);
        self.commit(&format!("file <{number}>"), entries).await;
    }

    /// Deletes the last messages.
    pub(super) async fn regret(&mut self, rng: &mut StdRng) {
        let last = self.sent[self.busiest].iter().rev().take(rng.random_range(1..5));
        let bodies = last.map(|number| Body::deletion(self.sample.message(*number))).collect();
        self.say(self.busiest, bodies).await;
    }

    async fn say(&mut self, place: usize, bodies: Vec<Body>) {
        let numbered = bodies.iter().zip(self.sample.number() + 1..);
        let what = numbered.map(|(body, number)| match body.refers_to {
            Some(id) => format!(" <{number}> of kind {} for <{}>", body.kind.code(), id.number),
            None => format!(" <{number}>"),
        });
        let what = format!("in place {place}:{}", what.collect::<String>());
        let entries = self.sample.say_in(place, bodies);
        self.commit(&what, entries).await;
    }

    /// Retention cuts off all but the last few messages.
    pub(super) async fn cut(&mut self, rng: &mut StdRng) {
        let kept = if rng.random() { 0 } else { rng.random_range(1..10) };
        let mut entries = vec![self.sample.cut(|_, last| last.saturating_sub(kept))];
        let expired: Vec<_> = self.sample.state.expired_files(0).collect();
        if !expired.is_empty() {
            entries.push(self.sample.step(&[Command::Files(FileCommand::Expire(expired))]));
        }
        self.commit(&format!("cut all but {kept}"), entries).await;
    }

    /// Plans other slots for the server, and mostly releases the rest.
    pub(super) async fn plan(&mut self, rng: &mut StdRng) {
        let (what, slots) = match rng.random_range(0..5) {
            0 | 1 => ("no", Slots::NONE),
            2 | 3 => ("all", Slots::ALL),
            _ => ("some", (0..=Slot::MAX).filter(|_| rng.random()).collect()),
        };
        let entry = self.sample.shard(slots);
        self.commit(&format!("plan {what} slots"), vec![entry]).await;
        if rng.random_bool(0.8) {
            let version = self.sample.state.shards().version;
            self.order("release", ShardCommand::Release { version, slots: Slots::ALL }).await;
        }
    }

    pub(super) async fn order(&mut self, what: &str, command: ShardCommand) {
        let entry = self.sample.step(&[Command::Shards(command)]);
        self.commit(what, vec![entry]).await;
    }

    /// The texts and files that were deleted or removed.
    pub(super) async fn gone_texts(&self) -> Vec<String> {
        let store = self.now().swept().await;
        let numbers = || 1..=self.sample.number();
        let texts = numbers().map(text).filter(|text| !store.contains_bytes(text.as_bytes()));
        let files =
            numbers().filter(|n| self.sample.state.file_of(self.sample.message(*n)).is_none());
        texts.chain(files.map(file)).chain([CANCELLED.to_owned()]).collect()
    }
}

/// The numbers of the messages that an entry deletes.
fn deleted_by(entry: &SampleEntry) -> impl Iterator<Item = u64> {
    let runs = entry.writes.iter().filter_map(|write| match write {
        Write::History { runs, .. } => Some(runs),
        _ => None,
    });
    let bodies = runs.flatten().flat_map(|run| &run.bodies);
    bodies
        .filter(|body| body.kind == BodyKind::Deletion)
        .filter_map(|body| Some(body.refers_to?.number))
}
