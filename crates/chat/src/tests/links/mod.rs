//! Federation as far as apply is concerned: whole clusters as pure states with replicas, and a
//! network between them that delays, repeats and reorders.

mod crossing;
mod edits;
mod hostile;
mod orders;
mod rooms;

use super::loaded;
use crate::command::{
    AddRemoteUser, Advance, Command, Import, ObserveCluster, Register, Send, Target, TrustCluster,
};
use crate::event::Event;
use crate::ids::{ClusterId, DeviceId, LoginId, Seq, UserId};
use crate::links::{Export, Imported, Link, Messages, chain_hash};
use crate::messages::{Body, Run};
use crate::rows::Write;
use crate::state::State;
use bytes::Bytes;

/// A cluster: its state, its exports and its messages.
#[derive(Clone, Debug)]
struct Cluster {
    id: ClusterId,
    name: String,
    key: [u8; 32],
    state: State,
    /// The state of a second server, which applies the same log.
    other: State,
    /// The exports to each other cluster, from position 1.
    exports: Vec<Vec<Export>>,
    /// All messages, in the order in which they were posted.
    history: Vec<Run>,
    events: Vec<Event>,
    clock: u64,
}

impl Cluster {
    /// Creates a cluster with users 1 to `users`; user `n` has the device of [`device_of`].
    fn founded(number: u8, users: u64) -> Self {
        let id = ClusterId([number; 16]);
        let name = format!("c{number}");
        let mut new = Self {
            id,
            name: name.clone(),
            key: [number; 32],
            state: State::default(),
            other: State::default(),
            exports: Vec::new(),
            history: Vec::new(),
            events: Vec::new(),
            clock: 1_700_000_000_000,
        };
        let mut commands = vec![Command::InitCluster { cluster: id, name }];
        for n in 1..=users {
            let own = device_of(number, n);
            commands.push(Command::Register(Register {
                name: format!("user{n}"),
                password_hash: "$argon2id$".to_owned(),
                device: own,
                token_hash: own.0.repeat(2).try_into().unwrap(),
                device_key: Bytes::new(),
                session: LoginId(own.0),
                invite: None,
                proof: Default::default(),
            }));
        }
        new.apply(commands);
        new
    }

    fn user(&self, number: u64) -> UserId {
        UserId { cluster: self.id, number }
    }

    /// Applies commands on both servers, and keeps what a store would keep.
    fn apply(&mut self, commands: Vec<Command>) {
        self.clock += 7;
        let applied = self.state.apply(self.clock, &commands);
        assert_eq!(applied, self.other.apply(self.clock, &commands), "{commands:?}");
        assert_eq!(self.state.check(), Ok(()), "after {commands:?}");
        for write in applied.writes {
            match write {
                Write::Exports { link, first, before, items } => {
                    let at = usize::try_from(link.0).unwrap();
                    self.exports.resize(self.exports.len().max(at + 1), Vec::new());
                    let exports = &mut self.exports[at];
                    assert_eq!(first, exports.len() as u64 + 1, "dense");
                    assert_eq!(before, hash_of(exports));
                    exports.extend(items);
                }
                Write::History { runs, .. } => self.history.extend(runs),
                _ => {}
            }
        }
        self.events.extend(applied.events);
        for link in self.state.links() {
            let exports = self.exports.get(usize::try_from(link.number.0).unwrap());
            let exports = exports.map_or(&[][..], Vec::as_slice);
            assert_eq!(link.exported.position, exports.len() as u64);
            assert_eq!(link.exported.hash, hash_of(exports));
        }
    }

    /// Restarts the second server from its rows.
    fn restart(&mut self) {
        self.other = loaded(self.other.rows());
        assert_eq!(self.other, self.state);
    }

    /// Checks that both servers have the same rows.
    fn agrees(&self) {
        assert!(self.state.rows().eq(self.other.rows()));
        assert_eq!(loaded(self.state.rows()), self.state);
    }

    /// Discovers another cluster and trusts it under its own name.
    fn trust(&mut self, other: &Self) {
        let observed = Command::ObserveCluster(other.announcement());
        self.apply(vec![observed, Command::Trust(other.trusted_as(&other.name))]);
    }

    fn announcement(&self) -> ObserveCluster {
        let address = "192.0.2.1:7101".to_owned();
        ObserveCluster { cluster: self.id, name: self.name.clone(), key: self.key, address }
    }

    fn trusted_as(&self, alias: &str) -> TrustCluster {
        TrustCluster { cluster: self.id, key: self.key, alias: alias.to_owned() }
    }

    /// Adds a user of another cluster, as after a lookup there.
    fn add_remote_user(&mut self, other: &Self, number: u64) {
        let cluster = other.id;
        let user = other.user(number);
        self.apply(vec![Command::AddRemoteUser(AddRemoteUser {
            cluster,
            user,
            name: format!("user{number}"),
        })]);
    }

    fn link(&self, other: &Self) -> &Link {
        self.state.link(other.id).unwrap()
    }

    /// The import that the leader proposes after it has pulled at most `count` exports of `other`.
    fn pull(&self, other: &Self, count: usize) -> Option<Command> {
        let link = self.link(other);
        let theirs = other.link(self);
        let Imported { generation, position, .. } = link.imported;
        let exports = other.exports.get(usize::try_from(theirs.number.0).unwrap())?;
        let from = usize::try_from(position).unwrap();
        let before = hash_of(exports.get(..from)?);
        let as_sent =
            |hash: &mut [u8; 32], item: &Export| {
                *hash = chain_hash(hash, item);
                let room = other.state.with_current_topic(theirs.number, item);
                Some(room.map_or_else(
                    || item.clone(),
                    |room| Export::DeletedInRoom { room, hash: *hash },
                ))
            };
        let items: Vec<Export> =
            exports.iter().skip(from).take(count).scan(before, as_sent).collect();
        let import = Import { cluster: other.id, generation, first: position + 1, before, items };
        (!import.items.is_empty()).then_some(Command::Import(import))
    }

    /// Imports everything that `other` has exported.
    fn pull_all(&mut self, other: &Self) {
        while let Some(import) = self.pull(other, 3) {
            self.apply(vec![import]);
        }
    }

    /// Sends messages of a local user.
    fn send(&mut self, device: DeviceId, to: UserId, texts: &[String]) {
        self.send_to(device, Target::User(to), texts);
    }

    fn send_to(&mut self, device: DeviceId, to: Target, texts: &[String]) {
        let epoch = self.state.device(device).map_or(0, |known| known.row.epoch);
        let first_number = self.state.sent(device, 0).map_or(0, |sent| sent.last_number) + 1;
        let bodies = texts.iter().map(Body::text).collect();
        let confirmed = first_number - 1;
        let send = Send { device, epoch, group: 0, first_number, confirmed, to, bodies };
        self.apply(vec![Command::Send(send)]);
    }

    /// Moves the markers of a local user in the direct conversation with another user.
    fn mark(&mut self, user: UserId, with: UserId, delivered: u64, read: u64) {
        let Some(conversation) = self.state.direct(user, with) else { return };
        let advance =
            Advance { user, conversation, delivered: Seq(delivered), read: Seq(read), notes: None };
        self.apply(vec![Command::Marks(vec![advance])]);
    }

    /// The runs in the direct conversation of two users, in order.
    fn between(&self, a: UserId, b: UserId) -> Vec<&Run> {
        let conversation = self.state.direct(a, b);
        self.history.iter().filter(|run| Some(run.conversation) == conversation).collect()
    }
}

fn device_of(cluster: u8, user: u64) -> DeviceId {
    DeviceId([cluster * 16 + u8::try_from(user).unwrap(); 16])
}

fn hash_of(exports: &[Export]) -> [u8; 32] {
    exports.iter().fold([0; 32], |hash, item| chain_hash(&hash, item))
}

/// An import of `items` that continues where the import of `of` from `from` ended.
fn following(of: &Cluster, from: &Cluster, items: Vec<Export>) -> Import {
    let Imported { generation, position, hash } = of.link(from).imported;
    Import { cluster: from.id, generation, first: position + 1, before: hash, items }
}

/// Valid messages from user 1 of `from` to user 1 of `to`.
fn messages(from: &Cluster, to: &Cluster, first_number: u64, texts: &[&str]) -> Messages {
    Messages {
        sender: from.user(1),
        name: "user1".to_owned(),
        to: to.user(1),
        origin: from.id,
        device: device_of(from.id.0[0], 1),
        first_number,
        at_ms: 1_700_000_000_001,
        bodies: texts.iter().map(|text| Body::text(*text)).collect(),
    }
}
