//! Limits, cuts and counts, with a state and a store in memory.

use super::cuts::{Limits, Planner};
use super::pages::Pages;
use super::recount::Counts;
use super::sizes::Sizes;
use crate::StateReader;
use crate::history::{History, HistoryError, stand_ins};
use async_trait::async_trait;
use futures::FutureExt as _;
use rand::RngExt;
use rustchat_chat::command::{ChangeRoom, Command, Register, Requester, RoomAction, Send, Target};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{
    ChangeId, ConversationId, Format, LogIndex, LoginId, MessageId, NodeId, Seq, SeqRange,
};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::scripts::{CLUSTER, device, seeds, user};
use rustchat_chat::space::{Retention, SpaceCommand, UNLIMITED, counted_bytes};
use rustchat_chat::state::State;
use rustchat_store::memory::Memory;
use rustchat_store::prelude::*;
use rustchat_store::record::{Checkpoint, LogId};
use rustchat_store::{Removals, Sweeper};
use rustchat_wire::{log, stored};
use std::sync::Arc;

const ROOM: ConversationId = ConversationId(1);
const DIRECT: ConversationId = ConversationId(2);

fn block_on<T>(future: impl Future<Output = T>) -> T {
    future.now_or_never().expect("a store in memory never waits")
}

/// Alice writes to Bob and into a room of both. Each entry takes a second.
struct World {
    state: State,
    store: Arc<Memory>,
    index: u64,
    unreachable: Option<ConversationId>,
    /// The messages up to this seq are lost.
    lost_upto: Seq,
}

#[async_trait]
impl Pages for World {
    async fn read(
        &self,
        id: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<Run>, HistoryError> {
        if self.unreachable == Some(id) {
            return Err(HistoryError::NoHolder);
        }
        if seqs.from <= self.lost_upto {
            let lost = SeqRange::new(seqs.from, seqs.to.min(self.lost_upto));
            return Ok(vec![stand_ins(CLUSTER, id, lost, 0)]);
        }
        History::local(self.store.clone(), StateReader::default()).read(id, seqs, max_bytes).await
    }
}

impl World {
    fn new(format: Format) -> Self {
        let mut world = Self {
            state: State::default(),
            store: Arc::new(Memory::new(NodeId(1))),
            index: 1000,
            unreachable: None,
            lost_upto: Seq::ZERO,
        };
        world.apply(Command::InitCluster { cluster: CLUSTER, name: "west".into() });
        world.apply(Command::SetFormat(format));
        let mut actions = Vec::new();
        actions.push(RoomAction::Create { name: "ops".into(), topic: "".into(), private: false });
        for (name, n) in [("alice", 1), ("bob", 2)] {
            world.apply(Command::Register(Register {
                name: name.into(),
                password_hash: "hash".into(),
                device: device(n),
                token_hash: [n; 32],
                device_key: Default::default(),
                session: LoginId([n; 16]),
                invite: None,
                proof: Default::default(),
            }));
            actions.push(RoomAction::SetRole { user: user(n.into()), role: RoomRole::Member });
        }
        for (action, n) in actions.into_iter().zip(1..) {
            let by = Requester::Operator;
            let change = ChangeId([n; 16]);
            world.apply(Command::ChangeRoom(ChangeRoom { by, change, room: ROOM, action }));
        }
        world
    }

    /// Also checks that the command and its rows survive their encoding.
    fn apply(&mut self, command: Command) {
        assert_eq!(log::decode_command(log::encode_command(&command)).unwrap(), command);
        self.index += 1;
        let writes = self.state.apply(self.index * 1000, &[command]).writes;
        let rows =
            writes.iter().flat_map(|write| stored::rows(LogIndex(self.index), write)).collect();
        let applied = Some(LogId { term: 1, index: LogIndex(self.index) });
        let checkpoint = Checkpoint { applied, ..Checkpoint::default() };
        block_on(self.store.commit(checkpoint, writes, rows)).unwrap();
        assert_eq!(block_on(self.store.load()).unwrap(), self.state.rows().collect::<Vec<_>>());
    }

    /// Returns the refusals.
    fn send(&mut self, id: ConversationId, bodies: Vec<Body>) -> Vec<(u64, Refusal)> {
        let to = if id == ROOM { Target::Conversation(id) } else { Target::User(user(2)) };
        let device = device(1);
        let confirmed = self.state.sent(device, 0).map_or(0, |sent| sent.last_number);
        let first_number = confirmed + 1;
        let send = Send { device, epoch: 1, group: 0, first_number, confirmed, to, bodies };
        self.apply(Command::Send(send));
        self.state.sent(device, 0).unwrap().refusals.clone()
    }

    fn limit(&mut self, room: Option<ConversationId>, max_age_s: u64, max_bytes: u64) {
        let settings = self.state.meta().space.settings;
        let retention = Retention { max_age_s, max_bytes };
        self.apply(Command::Space(SpaceCommand::SetRetention { settings, room, retention }));
    }

    fn plan(&self) -> Command {
        self.plan_for(Limits::of(&self.state))
    }

    fn plan_for(&self, limits: Limits) -> Command {
        let plan = block_on(Planner::default().plan(self, limits, self.index * 1000)).unwrap();
        Command::Space(SpaceCommand::Adjust(plan.into_adjustment(&self.state)))
    }

    fn recount(&mut self, counts: Counts) -> Sizes {
        let (corrections, sizes) = block_on(counts.corrections(self)).unwrap();
        for adjustment in corrections {
            self.apply(Command::Space(SpaceCommand::Adjust(adjustment)));
        }
        sizes
    }

    /// Runs one round of the leader and the store. The cut is applied twice.
    fn round(&mut self) {
        if let Some(counts) = Counts::if_stale(&self.state) {
            self.recount(counts);
        }
        let cut = self.plan();
        self.apply(cut.clone());
        self.apply(cut);
        block_on(Sweeper::default().sweep(&*self.store, &Removals::of(&self.state))).unwrap();
    }

    /// All bodies that the store has from a seq on.
    fn stored(&self, id: ConversationId, from: u64) -> Vec<Body> {
        let runs = block_on(self.read(id, SeqRange::new(Seq(from), Seq::MAX), usize::MAX)).unwrap();
        runs.into_iter().flat_map(|run| run.bodies).collect()
    }

    /// The numbers of stored texts in the room and in the direct conversation.
    fn texts(&self) -> [usize; 2] {
        [ROOM, DIRECT]
            .map(|id| self.stored(id, 1).iter().filter(|b| b.kind == BodyKind::Text).count())
    }
}

/// Messages that count 1,000 bytes each and mention Bob.
fn texts(count: usize) -> Vec<Body> {
    vec![Body::text(format!("{:<900}", "@bob")); count]
}

fn message(number: u64) -> MessageId {
    MessageId { origin: CLUSTER, device: device(1), group: 0, number }
}

#[test]
fn a_room_has_the_age_of_the_cluster_unless_it_has_its_own() {
    for (own, left) in [(0, [1, 1]), (UNLIMITED, [3, 1]), (500, [3, 1]), (10, [0, 1])] {
        let mut world = World::new(Feature::Retention.since());
        for (count, pause_s) in [(2, 100), (1, 20)] {
            world.send(ROOM, texts(count));
            world.send(DIRECT, texts(count));
            world.index += pause_s;
        }
        world.limit(None, 60, 0);
        world.limit(Some(ROOM), own, 0);
        world.round();
        assert_eq!(world.texts(), left, "{own}");
        let room = world.state.room(ROOM).unwrap();
        assert_eq!(room.mentions(room.member(user(2)).unwrap()), left[0] as u64);
    }
}

#[test]
fn sizes_remove_the_oldest_messages_and_no_more_than_needed() {
    for (of_room, left) in [(0, [5, 2]), (2500, [2, 5])] {
        let mut world = World::new(Feature::Retention.since());
        world.send(DIRECT, texts(5));
        world.send(ROOM, texts(5));
        world.limit(None, 0, 8000);
        world.limit(Some(ROOM), 0, of_room);
        world.round();
        assert_eq!(world.texts(), left);
    }
}

#[test]
fn a_cut_is_void_once_a_limit_has_changed_and_so_is_a_late_limit() {
    let mut world = World::new(Feature::Retention.since());
    world.send(DIRECT, texts(5));
    world.limit(None, 0, 1);
    let cut = world.plan();
    let retention = world.state.meta().space.retention;
    world.limit(None, 0, 0);
    world.apply(cut);
    world.apply(Command::Space(SpaceCommand::SetRetention { settings: 0, room: None, retention }));
    world.round();
    assert_eq!(world.texts(), [0, 5]);
}

#[test]
fn a_quota_refuses_what_does_not_fit_until_there_is_room_again() {
    let mut world = World::new(Feature::Retention.since());
    world.apply(Command::Space(SpaceCommand::SetQuota { settings: 0, user: None, quota: 2000 }));
    assert_eq!(world.send(DIRECT, texts(3)), [(3, Refusal::OverQuota)]);
    let padded = Body::deletion(message(1)).with_data(vec![0; 500]);
    let deletions = vec![padded, Body::deletion(message(1))];
    assert_eq!(world.send(DIRECT, deletions), [(4, Refusal::OverQuota)]);
    world.round();
    assert_eq!(world.send(ROOM, texts(2)), [(7, Refusal::OverQuota)]);
    let user = Some(user(1));
    world.apply(Command::Space(SpaceCommand::SetQuota { settings: 1, user, quota: UNLIMITED }));
    assert_eq!(world.send(ROOM, texts(9)), []);
}

#[test]
fn bytes_and_unread_messages_are_what_the_store_has() {
    seeds(30, |rng| {
        let mut world = World::new(Feature::Edits.since());
        world.send(DIRECT, texts(3));
        world.limit(None, 1, 1);
        assert_eq!(world.state.meta().space, Default::default(), "not upgraded yet");
        world.apply(Command::SetFormat(Feature::Retention.since()));
        let max_bytes = rng.random_range(1000..20_000);
        world.limit(None, rng.random_range(0..80), max_bytes);
        for step in 0..25 {
            let earlier = message(rng.random_range(1..4 + step));
            let bodies = match rng.random_range(0..5) {
                0 => vec![Body::deletion(earlier)],
                1 => vec![Body::edit("better", earlier)],
                count => texts(count),
            };
            world.send([ROOM, DIRECT][rng.random_range(0..2)], bodies);
            world.round();
            let state = &world.state;
            let all = [world.stored(ROOM, 1), world.stored(DIRECT, 1)].concat();
            let bytes: u64 = all.iter().map(counted_bytes).sum();
            assert!(bytes <= max_bytes);
            assert_eq!(state.meta().space.bytes, bytes);
            let is_note = |body: &&Body| body.kind == rustchat_chat::messages::BodyKind::Note;
            let notes: u64 = all.iter().filter(is_note).map(counted_bytes).sum();
            assert_eq!(state.bytes_of(user(1)), bytes - notes);
            let remaining = world.stored(ROOM, (state.removed_upto(ROOM) + 1).0);
            let unread =
                remaining.iter().filter(|body| !is_note(body) && !body.is_change()).count();
            let room = state.room(ROOM).unwrap();
            assert_eq!(room.unread(room.member(user(2)).unwrap()), unread as u64);
            assert_eq!(state.markers(user(2), DIRECT).unwrap().read, state.removed_upto(DIRECT));
        }
    });
}

#[test]
fn no_message_is_removed_in_place_of_one_that_was_deleted_during_a_count() {
    for (max_bytes, removed) in [(9500, 0), (5500, 4)] {
        let mut world = World::new(Feature::Retention.since());
        let long = "x".repeat(10_000);
        world.send(DIRECT, texts(8));
        world.send(DIRECT, vec![Body::text(long.clone())]);
        world.send(DIRECT, vec![Body::edit(long, message(9))]);
        world.limit(None, 0, max_bytes);
        let mut sizes = world.recount(Counts::of(&world.state));
        assert_eq!(world.send(DIRECT, vec![Body::deletion(message(9))]), []);
        world.send(DIRECT, texts(1));
        let mut limits = Limits::of(&world.state);
        block_on(sizes.lower(&world, &mut limits)).unwrap();
        world.apply(world.plan_for(limits));
        assert_eq!(world.state.removed_upto(DIRECT), Seq(removed));
    }
}

#[test]
fn an_unreachable_conversation_holds_up_only_counts_and_the_size_of_the_cluster() {
    for (max_age_s, of_cluster, of_room, left) in
        [(10, 0, 0, [0, 5]), (0, 0, 2500, [2, 5]), (0, 8000, 0, [5, 5])]
    {
        let mut world = World::new(Feature::Retention.since());
        world.send(DIRECT, texts(5));
        world.send(ROOM, texts(5));
        world.index += 100;
        world.limit(None, max_age_s, of_cluster);
        world.limit(Some(ROOM), 0, of_room);
        world.unreachable = Some(DIRECT);
        assert!(block_on(Counts::of(&world.state).corrections(&world)).is_err());
        world.round();
        world.unreachable = None;
        assert_eq!(world.texts(), left);
    }
}

#[test]
fn lost_messages_that_expire_hide_no_unread_ones() {
    // The room remembers the seqs of 3 reactions, but not those of 30. Then the count may be too
    // high by the 2 lost texts.
    for (kept, expected) in [(3, 3..=3), (30, 30..=32)] {
        let mut world = World::new(Format::CURRENT);
        world.send(ROOM, texts(2));
        world.send(ROOM, vec![Body::reaction("👍", message(1)); 5]);
        world.lost_upto = world.state.last_seq(ROOM).unwrap();
        world.index += 1000;
        for _ in 0..kept {
            world.send(ROOM, vec![Body::text("new"), Body::reaction("👍", message(8))]);
        }
        world.limit(None, 500, 0);
        world.apply(world.plan());
        assert_eq!(world.state.removed_upto(ROOM), world.lost_upto);
        let room = world.state.room(ROOM).unwrap();
        let unread = room.unread(room.member(user(2)).unwrap());
        assert!(expected.contains(&unread), "{unread} of {kept}");
    }
}
