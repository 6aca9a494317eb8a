//! A workload for the benchmarks of single components: users who write to each other. It consists
//! of the log entries that a leader would create, and of their effects on a store, computed by the
//! real apply. It is the same in every run.

use bytes::Bytes;
use rustchat_chat::changes::Applied;
use rustchat_chat::command::{Command, Register, Send, Target};
use rustchat_chat::ids::{ClusterId, DeviceId, LogIndex, LoginId, NodeId, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::state::State;
use rustchat_store::record::{Checkpoint, LogEntry, LogId, Row, Table};
use rustchat_store::{Store, embedded};
use rustchat_wire::raft::{Batch, Payload};
use rustchat_wire::{log, stored};
use std::sync::Arc;
use tempfile::TempDir;

/// Messages in an entry: as many as a leader puts into one.
pub(crate) const MESSAGES: usize = limits::ENTRY_MESSAGES;
/// Bytes in a message, as in `rustchat bench`.
pub(crate) const SIZE: usize = 100;

const CLUSTER: ClusterId = ClusterId([1; 16]);
const BEGIN_MS: u64 = 1_700_000_000_000;

/// Senders with a receiver each, and the state of their log.
pub(crate) struct Workload {
    senders: usize,
    state: State,
    checkpoint: Checkpoint,
    number: u64,
}

/// A log entry with the effects of its commands.
pub(crate) struct Step {
    pub(crate) id: LogId,
    pub(crate) at_ms: u64,
    pub(crate) commands: Vec<Command>,
    /// The commands, encoded.
    pub(crate) items: Vec<Bytes>,
    pub(crate) checkpoint: Checkpoint,
    pub(crate) applied: Applied,
    pub(crate) rows: Vec<Row>,
}

impl Workload {
    /// A cluster in which all users are registered, and the entry that registered them.
    pub(crate) fn founded(senders: usize) -> (Self, Step) {
        let mut workload =
            Self { senders, state: State::default(), checkpoint: Checkpoint::default(), number: 0 };
        let mut commands = vec![Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() }];
        commands.extend((0..2 * senders).map(registers));
        let step = workload.step(commands);
        (workload, step)
    }

    /// The state before the next entry.
    pub(crate) fn state(&self) -> &State {
        &self.state
    }

    /// The next entry: `MESSAGES` messages, divided among the senders, each of whom has one
    /// receiver.
    pub(crate) fn next_step(&mut self) -> Step {
        let commands = self.sends();
        self.step(commands)
    }

    /// The commands of the next entry.
    pub(crate) fn sends(&mut self) -> Vec<Command> {
        let share = MESSAGES / self.senders;
        let first_number = self.number + 1;
        self.number += share as u64;
        let send = |sender: usize| {
            let device = device(sender);
            Command::Send(Send {
                device,
                epoch: self.state.device(device).map_or(0, |device| device.row.epoch),
                group: 0,
                first_number,
                confirmed: first_number - 1,
                to: Target::User(user(self.senders + sender)),
                bodies: (first_number..).take(share).map(body).collect(),
            })
        };
        (0..self.senders).map(send).collect()
    }

    /// Applies an entry with these commands.
    fn step(&mut self, commands: Vec<Command>) -> Step {
        let index = self.checkpoint.applied.map_or(LogIndex(1), |id| id.index + 1);
        let id = LogId { term: 1, index };
        let at_ms = BEGIN_MS + index.0;
        let applied = self.state.apply(at_ms, &commands);
        let rows: Vec<Row> = applied.writes.iter().flat_map(|w| stored::rows(index, w)).collect();
        self.checkpoint.hash = stored::next_hash(&self.checkpoint.hash, &rows);
        self.checkpoint.applied = Some(id);
        let items = commands.iter().map(log::encode_command).collect();
        Step { id, at_ms, commands, items, checkpoint: self.checkpoint.clone(), applied, rows }
    }
}

impl Step {
    /// The entry as it is stored in the log.
    pub(crate) fn entry(&self) -> LogEntry {
        let batch = Batch { at_ms: self.at_ms, items: self.items.clone() };
        LogEntry { id: self.id, payload: Payload::Batch(batch.encode()).encode() }
    }

    /// The values that the entry adds to the history.
    pub(crate) fn history(&self) -> impl Iterator<Item = &Bytes> {
        let rows = self.rows.iter().filter(|row| row.table == Table::History);
        rows.map(|row| &row.value)
    }
}

/// Opens an embedded store in a new directory, which is deleted with the returned guard.
pub(crate) fn opened() -> (TempDir, Arc<dyn Store>) {
    let dir = TempDir::with_prefix("rustchat-bench-").unwrap();
    let store = embedded::open(&dir.path().join("data"), NodeId(1), None).unwrap();
    (dir, Arc::new(store))
}

/// Appends entries and waits until they are on disk.
pub(crate) async fn append(store: &dyn Store, entries: Vec<LogEntry>) {
    let (done, wait) = tokio::sync::oneshot::channel();
    store.append(entries, Box::new(move |result| drop(done.send(result)))).await.unwrap();
    wait.await.unwrap().unwrap();
}

/// A tokio runtime configured like a server's.
pub(crate) fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap()
}

fn device(person: usize) -> DeviceId {
    DeviceId((person as u128 + 1).to_be_bytes())
}

fn user(person: usize) -> UserId {
    UserId { cluster: CLUSTER, number: person as u64 + 1 }
}

fn registers(person: usize) -> Command {
    Command::Register(Register {
        name: format!("user-{person}"),
        password_hash: format!("$argon2id$v=19$m=19456,t=2,p=1$c2FsdHNhbHQ${person:043}"),
        device: device(person),
        token_hash: [7; 32],
        device_key: Bytes::from_static(&[8; 32]),
        session: LoginId(device(person).0),
        invite: None,
        proof: Default::default(),
    })
}

fn body(number: u64) -> Body {
    let text = format!("message {number}, and what one says when there is nothing else to say, ");
    Body::text(text.chars().cycle().take(SIZE).collect::<String>())
}
