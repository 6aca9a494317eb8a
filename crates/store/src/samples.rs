//! Log entries and states for the store tests, produced by the real state machine.

#![allow(clippy::expect_used, clippy::panic, reason = "a test fails by panicking")]

mod files;
mod shards;

pub use files::{chunks, noise};
pub use shards::shed_all;

use super::record::{Checkpoint, LogEntry, LogId, Row, Table};
use super::{LogStore, Store, StoreError};
use bytes::Bytes;
use rustchat_chat::command::{
    AddRemoteUser, Advance, ChangeRoom, Command, Import, ObserveCluster, Register, Requester,
    RoomAction, RoomSetting, Send, SessionRef, Target, TrustCluster,
};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, LogIndex, LoginId, MessageId, Seq,
    SeqRange, UserId,
};
use rustchat_chat::links::{
    Export, LinkFeatures, LinkNumber, Messages, RoomExport, RoomUpdate, SharedSettings,
};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::name::RoomName;
use rustchat_chat::rows::{Meta, RoomRole, Write};
use rustchat_chat::space::{Adjustment, HistoryAdjustment, Retention, SpaceCommand};
use rustchat_chat::state::State;
use rustchat_wire::stored;
use std::ops::Bound;
use std::sync::mpsc;
use std::time::Duration;

/// A log entry whose payload is unique.
pub fn entry(term: u64, index: u64) -> LogEntry {
    let payload = format!("payload {term}/{index} {}", "x".repeat((index % 50) as usize));
    LogEntry { id: LogId { term, index: LogIndex(index) }, payload: Bytes::from(payload) }
}

pub const ALL_SEQS: SeqRange = seqs(1, u64::MAX);

pub const fn seqs(from: u64, to: u64) -> SeqRange {
    SeqRange::new(Seq(from), Seq(to))
}

/// Appends entries and waits until they are durable.
pub async fn append(store: &dyn LogStore, entries: Vec<LogEntry>) -> Result<(), StoreError> {
    let (done, wait) = tokio::sync::oneshot::channel();
    store.append(entries, Box::new(move |result| drop(done.send(result)))).await?;
    wait.await.expect("the callback is called")
}

/// Receives, or panics after a timeout.
pub fn receive<T>(wait: &mpsc::Receiver<T>, what: &str) -> T {
    wait.recv_timeout(Duration::from_secs(10)).unwrap_or_else(|_| panic!("waited for {what}"))
}

pub fn device(user: u8) -> DeviceId {
    DeviceId([user; 16])
}

/// The number of the other cluster after [`Sample::link`].
pub const EAST: LinkNumber = LinkNumber(1);
/// The conversations after [`Sample::secrets`]: with bob, in a room, with carol, and in a room of
/// her cluster.
pub const PLACES: usize = 4;
/// Part of every text that [`Sample::deletions`] deletes.
pub const SECRET: &str = "secret";
/// Number of alice's message with [`SECRET`] in a room of the other cluster.
const ELSEWHERE: u64 = 9;
const EAST_ID: ClusterId = ClusterId([2; 16]);
/// `carol`, a user of the other cluster.
const CAROL: UserId = UserId { cluster: EAST_ID, number: 1 };

/// A user of the sample's own cluster.
fn user(number: u64) -> UserId {
    UserId { cluster: ClusterId([1; 16]), number }
}

/// A cluster with two users that produces log entries.
#[derive(Clone)]
pub struct Sample {
    pub state: State,
    pub checkpoint: Checkpoint,
    pub term: u64,
    number: u64,
    /// Number of changes of the room.
    changes: u8,
}

/// One log entry and its effect on a store.
#[derive(Clone)]
pub struct SampleEntry {
    pub commands: Vec<Command>,
    pub entry: LogEntry,
    pub checkpoint: Checkpoint,
    pub writes: Vec<Write>,
    pub rows: Vec<Row>,
}

impl Default for Sample {
    fn default() -> Self {
        Self::new()
    }
}

impl Sample {
    pub fn new() -> Self {
        Self {
            state: State::default(),
            checkpoint: Checkpoint::default(),
            term: 1,
            number: 0,
            changes: 0,
        }
    }

    /// The first entry: initializes the cluster and registers `alice` (1) and `bob` (2).
    pub fn found(&mut self) -> SampleEntry {
        self.step(&Self::founding())
    }

    pub fn founding() -> Vec<Command> {
        let register = |name: &str, user: u8| {
            Command::Register(Register {
                name: name.to_owned(),
                password_hash: "$argon2id$".to_owned(),
                device: device(user),
                token_hash: [user; 32],
                device_key: Bytes::new(),
                session: LoginId([user; 16]),
                invite: None,
                proof: Default::default(),
            })
        };
        let cluster = Command::InitCluster { cluster: ClusterId([1; 16]), name: "west".to_owned() };
        vec![cluster, register("alice", 1), register("bob", 2)]
    }

    /// An entry with messages from alice to bob.
    pub fn send(&mut self, texts: &[&str]) -> SampleEntry {
        let send = self.command(texts);
        self.number += texts.len() as u64;
        self.step(&[send])
    }

    /// An entry with any bodies from alice to bob.
    pub fn send_bodies(&mut self, bodies: Vec<Body>) -> SampleEntry {
        self.say(Target::User(user(2)), bodies)
    }

    /// An entry that trusts another cluster and adds a user of it.
    pub fn link(&mut self) -> SampleEntry {
        let cluster = EAST_ID;
        let key = [7; 32];
        let name = "east".to_owned();
        let address = "127.0.0.1:7101".to_owned();
        let import_update = ObserveCluster { cluster, name: name.clone(), key, address };
        let meet = AddRemoteUser { cluster, user: CAROL, name: "carol".to_owned() };
        let trust = TrustCluster { cluster, key, alias: name };
        self.step(&[
            Command::ObserveCluster(import_update),
            Command::Trust(trust),
            Command::AddRemoteUser(meet),
        ])
    }

    /// An entry with messages from alice to carol, which become one or more exports.
    pub fn tell(&mut self, texts: &[&str]) -> SampleEntry {
        let mut all = Vec::new();
        for text in texts {
            let Command::Send(send) = self.command(&[text]) else { unreachable!() };
            self.number += 1;
            all.push(Command::Send(Send { to: Target::User(CAROL), ..send }));
        }
        self.step(&all)
    }

    /// An entry in which carol writes to alice and alice reads it, which exports a read marker.
    pub fn answered(&mut self, text: &str) -> SampleEntry {
        let imported = self.state.links().next().expect("a link").imported;
        let messages = Messages {
            sender: CAROL,
            name: "carol".to_owned(),
            to: user(1),
            origin: EAST_ID,
            device: device(9),
            first_number: imported.position + 1,
            at_ms: 900,
            bodies: vec![Body::text(text)],
        };
        let import = Import {
            cluster: EAST_ID,
            generation: 0,
            first: imported.position + 1,
            before: imported.hash,
            items: vec![Export::Messages(messages)],
        };
        let mut after = self.state.clone();
        after.apply(0, &[Command::Import(import.clone())]);
        let conversation = after.direct(user(1), CAROL).expect("they talk");
        let seq = after.conversation(conversation).map_or(Seq::ZERO, |direct| direct.row.last_seq);
        let read = Advance { conversation, user: user(1), delivered: seq, read: seq, notes: None };
        self.step(&[Command::Import(import), Command::Marks(vec![read])])
    }

    /// The last position exported to the other cluster.
    pub fn exported(&self) -> u64 {
        self.state.links().next().map_or(0, |link| link.exported.position)
    }

    /// An entry that moves bob's read marker for alice's messages to `seq`.
    pub fn read_by_bob(&mut self, seq: u64) -> SampleEntry {
        self.bob_reads(self.conversation(), seq)
    }

    fn bob_reads(&mut self, conversation: ConversationId, seq: u64) -> SampleEntry {
        let read = Advance {
            conversation,
            user: user(2),
            delivered: Seq(seq),
            read: Seq(seq),
            notes: None,
        };
        self.step(&[Command::Marks(vec![read])])
    }

    /// An entry in which alice creates the room `#ops` with a topic, and bob joins it: three notes.
    pub fn room(&mut self) -> SampleEntry {
        let room = ConversationId::new(0, self.state.meta().last_conversation + 1);
        let name = "ops".to_owned();
        let topic = "deploys".to_owned();
        let create = RoomAction::Create { name, topic, private: false };
        let topic = RoomSetting::Topic("the database is down".to_owned());
        let topic = RoomAction::Set { setting: topic, version: 0 };
        let join = RoomAction::SetRole { user: user(2), role: RoomRole::Member };
        let commands = [
            Command::SetFormat(Feature::Rooms.since()),
            self.change_room(1, room, create),
            self.change_room(2, room, join),
            self.change_room(1, room, topic),
        ];
        self.step(&commands)
    }

    /// The room, if [`Sample::room`] has created it.
    pub fn room_id(&self) -> Option<ConversationId> {
        self.state.rooms_from(Bound::Unbounded).next().map(|room| room.row.id)
    }

    /// An entry with messages from alice to the room.
    pub fn post(&mut self, texts: &[&str]) -> SampleEntry {
        let Command::Send(send) = self.command(texts) else { unreachable!() };
        self.number += texts.len() as u64;
        let to = Target::Conversation(self.room_id().expect("a room"));
        self.step(&[Command::Send(Send { to, ..send })])
    }

    /// An entry that moves bob's read marker in the room to `seq`.
    pub fn room_read_by_bob(&mut self, seq: u64) -> SampleEntry {
        self.bob_reads(self.room_id().expect("a room"), seq)
    }

    /// An entry in which alice renames the room.
    pub fn rename_room(&mut self, name: &str) -> SampleEntry {
        let room = self.room_id().expect("a room");
        let version = self.state.room(room).map_or(0, |room| room.row.version);
        let setting = RoomSetting::Name(name.to_owned());
        let rename = self.change_room(1, room, RoomAction::Set { setting, version });
        self.step(&[rename])
    }

    fn change_room(&mut self, by: u8, room: ConversationId, action: RoomAction) -> Command {
        self.changes += 1;
        let session = SessionRef { device: device(by), epoch: 1 };
        let by = Requester::User { user: user(by.into()), by: session };
        let change = ChangeId([100 + self.changes; 16]);
        Command::ChangeRoom(ChangeRoom { by, change, room, action })
    }

    /// An entry with an update of a room that the other cluster owns.
    fn import_update(&mut self, update: RoomUpdate) -> SampleEntry {
        let imported = self.state.links().next().expect("a link").imported;
        let import = Import {
            cluster: EAST_ID,
            generation: 0,
            first: imported.position + 1,
            before: imported.hash,
            items: vec![Export::Room(RoomExport { began_ms: 1, room: ConversationId(7), update })],
        };
        self.step(&[Command::Import(import)])
    }

    /// The copy of the room `#ops` of the other cluster, once its settings have arrived.
    fn copy_id(&self) -> ConversationId {
        let name = RoomName::exact("ops@east").expect("a name");
        self.state.room_named(&name).expect("a copy").row.id
    }

    /// Entries in which alice joins that room.
    fn join_elsewhere(&mut self) -> [SampleEntry; 2] {
        let settings =
            SharedSettings { name: "ops".to_owned(), is_open: true, ..SharedSettings::default() };
        let announcement = self.import_update(RoomUpdate::Settings(settings));
        let join = RoomAction::SetRole { user: user(1), role: RoomRole::Member };
        let join = self.change_room(1, self.copy_id(), join);
        [announcement, self.step(&[join])]
    }

    /// Entries in which alice writes there, and her message gets its seq.
    fn say_elsewhere(&mut self, body: Body) -> [SampleEntry; 2] {
        let written = self.say(Target::Conversation(self.copy_id()), vec![body.clone()]);
        let run = Run {
            conversation: ConversationId(7),
            first_seq: Seq(self.number),
            at_ms: 900,
            sender: user(1),
            sender_name: "alice".to_owned(),
            origin: self.state.meta().cluster,
            device: device(1),
            group: 0,
            first_number: self.number,
            bodies: vec![body],
        };
        [
            written,
            self.import_update(RoomUpdate::Posted {
                run,
                members: 2,
                may_mention_all: false,
                is_relayed: false,
            }),
        ]
    }

    /// An entry after which both clusters know rooms, edits and deletions.
    fn upgrade(&mut self) -> SampleEntry {
        let cluster = EAST_ID;
        let features = LinkFeatures::ROOMS | LinkFeatures::EDITS;
        let announcement = Command::SetLinkFeatures { cluster, features };
        self.step(&[Command::SetFormat(Feature::Edits.since()), announcement])
    }

    /// The ID of alice's message with this number.
    pub fn message(&self, number: u64) -> MessageId {
        let origin = self.state.meta().cluster;
        let device = device(1);
        MessageId { origin, device, group: 0, number }
    }

    fn say(&mut self, to: Target, bodies: Vec<Body>) -> SampleEntry {
        let Command::Send(send) = self.command(&[]) else { unreachable!() };
        self.number += bodies.len() as u64;
        self.step(&[Command::Send(Send { to, bodies, ..send })])
    }

    /// The number of alice's last message.
    pub const fn number(&self) -> u64 {
        self.number
    }

    /// Entries in which alice writes in one of the [`PLACES`].
    pub fn say_in(&mut self, place: usize, bodies: Vec<Body>) -> Vec<SampleEntry> {
        let to = match place {
            0 => Target::User(user(2)),
            1 => Target::Conversation(self.room_id().expect("a room")),
            2 => Target::User(CAROL),
            _ => return bodies.into_iter().flat_map(|body| self.say_elsewhere(body)).collect(),
        };
        if bodies.is_empty() { Vec::new() } else { vec![self.say(to, bodies)] }
    }

    /// The first entries, with messages of alice to bob, carol and two rooms, and edits of them.
    /// Some contain [`SECRET`].
    pub fn secrets(&mut self) -> Vec<SampleEntry> {
        let mut steps = vec![self.found(), self.send(&["secret", "hello"])];
        steps.extend([self.link(), self.room(), self.upgrade()]);
        steps.extend([self.tell(&["secret", "hello"]), self.post(&["secret"])]);
        for (to, number) in self.secret_targets() {
            let edit = Body::edit("a better secret", self.message(number));
            steps.push(self.say(to, vec![edit]));
        }
        steps.extend(self.join_elsewhere());
        steps.extend(self.say_elsewhere(Body::text("secret")));
        steps.extend(self.say_elsewhere(Body::edit("a better secret", self.message(ELSEWHERE))));
        steps
    }

    /// The locations of the first messages with [`SECRET`], and their numbers.
    fn secret_targets(&self) -> [(Target, u64); 3] {
        let room = self.room_id().expect("a room");
        [(Target::User(user(2)), 1), (Target::User(CAROL), 3), (Target::Conversation(room), 5)]
    }

    /// Entries that delete all texts with [`SECRET`].
    pub fn deletions(&mut self) -> Vec<SampleEntry> {
        let mut steps = Vec::new();
        for (to, number) in self.secret_targets() {
            let deletion = Body::deletion(self.message(number));
            steps.push(self.say(to, vec![deletion]));
        }
        steps.extend(self.say_elsewhere(Body::deletion(self.message(ELSEWHERE))));
        // An edit that was on its way, and a message that is deleted in its own entry.
        let late = Body::edit("a late secret", self.message(1));
        let same = Body::deletion(self.message(self.number + 2));
        steps.push(self.say(Target::User(user(2)), vec![late, Body::text("secret"), same]));
        steps
    }

    /// An entry that sets limits, and removes the messages of each conversation up to the seq that
    /// `upto` returns for its last seq.
    pub fn cut(&mut self, upto: impl Fn(ConversationId, u64) -> u64) -> SampleEntry {
        let histories = self.state.message_histories().map(|(conversation, last, _)| {
            let remove_upto = Seq(upto(conversation, last.0));
            HistoryAdjustment { conversation, remove_upto, bytes: 7, notes: 1 }
        });
        let version = self.state.meta().space.version;
        let cut = Adjustment { version, histories: histories.collect(), ..Adjustment::default() };
        let room = self.room_id();
        let retention = Retention { max_age_s: u64::MAX, max_bytes: 9 };
        self.step(&[
            Command::SetFormat(Feature::Retention.since()),
            Command::Space(SpaceCommand::Adjust(cut)),
            Command::Space(SpaceCommand::SetRetention { settings: 0, room, retention }),
            Command::Space(SpaceCommand::SetQuota { settings: 1, user: Some(user(2)), quota: 5 }),
        ])
    }

    /// The command that [`Sample::send`] applies.
    pub fn command(&self, texts: &[&str]) -> Command {
        let bodies: Vec<Body> = texts.iter().map(|text| Body::text(*text)).collect();
        Command::Send(Send {
            device: device(1),
            epoch: 1,
            group: 0,
            first_number: self.number + 1,
            confirmed: self.number,
            to: Target::User(user(2)),
            bodies,
        })
    }

    /// An entry with these commands.
    pub fn step(&mut self, commands: &[Command]) -> SampleEntry {
        let index = self.checkpoint.applied.map_or(LogIndex::ZERO, |applied| applied.index + 1);
        let applied = self.state.apply(1000 + index.0, commands);
        let rows: Vec<Row> =
            applied.writes.iter().flat_map(|write| stored::rows(index, write)).collect();
        self.checkpoint.applied = Some(LogId { term: self.term, index });
        self.checkpoint.hash = stored::next_hash(&self.checkpoint.hash, &rows);
        let checkpoint = self.checkpoint.clone();
        SampleEntry {
            commands: commands.to_vec(),
            entry: entry(self.term, index.0),
            checkpoint,
            writes: applied.writes,
            rows,
        }
    }

    /// The row of the cluster in the next format, and a row that only that format has.
    pub fn newer_rows(&self) -> Vec<Row> {
        let meta = Meta { format: Format(Format::CURRENT.0 + 1), ..self.state.meta().clone() };
        let mut rows = stored::rows(LogIndex::ZERO, &Write::Meta(meta));
        rows.push(Row { table: Table::Users, key: "new".into(), value: "new".into() });
        rows
    }

    /// The rows of the small state.
    pub fn rows(&self) -> Vec<Row> {
        self.state.rows().flat_map(|write| stored::rows(LogIndex::ZERO, &write)).collect()
    }

    pub fn conversation(&self) -> ConversationId {
        ConversationId::new(0, 1)
    }
}

/// Appends the entry of a step durably and commits the step.
pub async fn take(store: &dyn Store, step: SampleEntry) -> Result<(), StoreError> {
    append(store, vec![step.entry]).await?;
    store.commit(step.checkpoint, step.writes, step.rows).await
}

pub async fn take_all(store: &dyn Store, steps: Vec<SampleEntry>) {
    for step in steps {
        take(store, step).await.expect("a store that works");
    }
}

/// The texts in a page of history, with their seqs.
pub fn texts(page: Vec<(Seq, Bytes)>) -> Vec<(u64, String)> {
    let runs = page.into_iter().flat_map(|(first, value)| {
        let runs = stored::decode_runs(value).expect("a history value").0;
        assert_eq!(runs[0].first_seq, first);
        runs
    });
    runs.flat_map(|run| {
        let first = run.first_seq.0;
        run.bodies
            .into_iter()
            .zip(first..)
            .map(|(body, seq)| (seq, String::from_utf8(body.data().to_vec()).expect("text")))
    })
    .collect()
}
