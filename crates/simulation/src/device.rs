//! The state of a user's device, and of the client that runs on it.

use crate::cluster::Cluster;
use crate::machines::Machine;
use crate::model::{Floor, History, Person, Token};
use rustchat_chat::ids::{NodeId, UserId};
use rustchat_client_core::Client;
use rustchat_wire::message;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::Notify;

pub(crate) struct Device {
    pub cluster: &'static Cluster,
    pub person: Person,
    /// Among the person's devices.
    pub position: usize,
    pub laptop: &'static Machine,
    pub process: RefCell<Option<Process>>,
    /// The texts that it has stored to send, and for which it has reported no outcome.
    pub unsent: RefCell<BTreeSet<Token>>,
    pub restart: Notify,
    /// Its last failure was a registration that the cluster did not admit.
    pub was_turned_away: Cell<bool>,
    /// The name whose directory has the unsent texts.
    pub name: RefCell<String>,
    /// The position that its server has surely applied.
    pub floor: Cell<Floor>,
}

/// Something that a cluster owes a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Awaited {
    Login,
    Answer(Token),
    Push { conversation: u64, seq: u64 },
}

pub(crate) struct Process {
    pub client: Client,
    pub is_ready: bool,
    /// The node ID of its last server.
    pub node_id: NodeId,
    /// When it became ready at that server.
    pub ready_at: Duration,
    /// The directory, as its client has reported it.
    pub people: BTreeMap<UserId, message::Person>,
    /// The servers in its configuration.
    pub servers: Vec<String>,
    /// The applied position when the process began, and when its connection did.
    pub started: Floor,
    pub connecting: Floor,
    /// By send number.
    pub queued: BTreeMap<u64, Token>,
    /// The last seq that was pushed in each conversation.
    pub pushed: BTreeMap<u64, u64>,
}

impl Device {
    pub(crate) fn new(
        cluster: &'static Cluster,
        person: Person,
        position: usize,
        laptop: &'static Machine,
    ) -> &'static Self {
        Box::leak(Box::new(Self {
            cluster,
            person,
            position,
            laptop,
            process: RefCell::default(),
            unsent: RefCell::default(),
            restart: Notify::new(),
            was_turned_away: Cell::new(false),
            name: RefCell::default(),
            floor: Cell::default(),
        }))
    }

    pub(crate) fn label(&self) -> String {
        format!("{}.{}", self.person, self.position)
    }

    pub(crate) fn client(&self) -> Option<Client> {
        Some(self.process.borrow().as_ref()?.client.clone())
    }

    /// Without UDP discovery, a client needs a new configuration once all its servers are replaced.
    pub(crate) fn restart_if_stranded(&self) {
        let present = self.cluster.addresses();
        let is_stranded = |process: &Process| {
            !process.is_ready && process.servers.iter().all(|server| !present.contains(server))
        };
        if self.process.borrow().as_ref().is_some_and(is_stranded) {
            self.restart.notify_one();
        }
    }
}

impl Process {
    /// The messages after the last push, in the conversations that the person is in.
    pub(crate) fn missing_pushes(&self, history: &History, person: Person) -> Vec<Awaited> {
        let mut missing = Vec::new();
        for (id, last) in &self.pushed {
            let Some(conversation) = history.conversations.get(id) else { continue };
            if !conversation.is_copy() && conversation.has_member(person) {
                let seqs = conversation.cut_upto(u64::MAX).max(*last) + 1..=conversation.last_seq();
                missing.extend(seqs.map(|seq| Awaited::Push { conversation: *id, seq }));
            }
        }
        missing
    }
}
