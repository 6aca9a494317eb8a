//! A cluster with a settings file for each server, and what its servers hold.

use super::SOON;
use crate::harness::{Cluster, Setup, ends, wait_until};
use rustchat_chat::ids::{ConversationId, NodeId, Seq};
use rustchat_chat::shards::{Slots, slot_of};
use rustchat_wire::status::{HolderView, ShardStatus};
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

/// Keys of the settings file, with their values without quotes.
pub type Settings<'a> = &'a [(&'a str, &'a str)];

/// The messages in a store, by conversation and seq, as `store check --dump` describes them.
pub type Stored = BTreeMap<(ConversationId, Seq), String>;

pub struct Sharded {
    cluster: Cluster,
    settings: BTreeMap<u32, BTreeMap<String, String>>,
}

impl Sharded {
    /// Starts a server for each capacity, and waits until the history is placed.
    #[track_caller]
    pub fn start(capacities: &[u32], copies: u32) -> Self {
        Self::start_with(Cluster::setup(), capacities, copies, &[])
    }

    /// The same with more settings for all servers.
    #[track_caller]
    pub fn start_with(setup: Setup, capacities: &[u32], copies: u32, more: Settings) -> Self {
        let mut cluster = Self::around(setup.of(capacities.len().try_into().unwrap()));
        for (node_id, capacity) in (1..).zip(capacities) {
            let capacity = capacity.to_string();
            let copies = copies.to_string();
            cluster
                .set(node_id, &[&[("capacity", &*capacity), ("copies", &copies)], more].concat());
        }
        cluster.start_all();
        cluster.settled();
        cluster
    }

    /// Takes over a cluster whose servers have the default settings.
    pub fn around(cluster: Cluster) -> Self {
        Self { cluster, settings: BTreeMap::new() }
    }

    /// Changes a server's settings file. If the server runs, it reloads the file.
    pub fn set(&mut self, node_id: u32, changes: Settings) {
        let file = self.home().join(format!("node-{node_id}.toml"));
        let settings = self.settings.entry(node_id).or_insert_with(|| {
            self.cluster.node(node_id).option("--config", file.to_str().unwrap());
            BTreeMap::new()
        });
        settings.extend(changes.iter().map(|(key, value)| (key.to_string(), value.to_string())));
        let lines = settings.iter().map(|(key, value)| match value.parse::<u64>() {
            Ok(number) => format!("{key} = {number}\n"),
            Err(_) => format!("{key} = {value:?}\n"),
        });
        // The server may still be reading the file for the last change.
        std::fs::write(file.with_extension("new"), lines.collect::<String>()).unwrap();
        std::fs::rename(file.with_extension("new"), file).unwrap();
        if self.node(node_id).runs() {
            wait_until(SOON, "the server handles signals", || self.status_of(node_id));
            self.signal(node_id, "HUP");
        }
    }

    pub fn set_all(&mut self, changes: Settings) {
        self.node_ids().into_iter().for_each(|node_id| self.set(node_id, changes));
    }

    fn setting(&self, node_id: u32, key: &str) -> Option<u32> {
        self.settings.get(&node_id)?.get(key)?.parse().ok()
    }

    /// Adds and promotes a server with the other settings of the first one.
    #[track_caller]
    pub fn add(&mut self, node_id: u32, capacity: u32) {
        self.extra(node_id);
        let first = self.settings[&1].clone();
        self.set(node_id, &first.iter().map(|(key, value)| (&**key, &**value)).collect::<Vec<_>>());
        self.set(node_id, &[("capacity", &capacity.to_string())]);
        let id = node_id.to_string();
        let host = self.host(node_id).to_string();
        self.eventually(&["member", "add", &id, &host]);
        self.node(node_id).start(&["--rejoin"]);
        self.eventually(&["member", "promote", &id]);
    }

    /// Repeats a command while it is refused, there is no leader, or it asks for that. Returns its
    /// output.
    #[track_caller]
    pub fn eventually(&self, words: &[&str]) -> String {
        wait_until(SOON, &format!("{words:?} succeeds"), || {
            let output = self.rustchat(words);
            let is_early = String::from_utf8_lossy(&output.stdout).contains("just now: try again");
            (!is_early && !matches!(output.status.code(), Some(5 | 75))).then(|| ends(&output, 0))
        })
    }

    /// The placement as the server with the most applied entries has it.
    pub fn map(&self) -> ShardStatus {
        wait_until(SOON, "a server reports the placement", || {
            let all = self.running().into_iter().filter_map(|node_id| self.status_of(node_id));
            all.filter(|status| status.shards.is_some()).max_by_key(|status| status.applied)?.shards
        })
    }

    /// The fewest and the most copies that a slot has, also on servers that are down.
    pub fn copies(&self) -> (usize, usize) {
        let servers = self.map().servers;
        let copies = |slot| servers.iter().filter(|one| one.held.contains(slot)).count();
        (Slots::ALL.iter().map(copies).min().unwrap(), Slots::ALL.iter().map(copies).max().unwrap())
    }

    /// A server's part of the history.
    pub fn part(&self, node_id: u32) -> HolderView {
        wait_until(SOON, "the plan has the server", || {
            self.map().servers.into_iter().find(|server| server.node_id == NodeId(node_id))
        })
    }

    /// The servers that hold a message.
    pub fn holders(&self, conversation: ConversationId, seq: u64) -> Vec<u32> {
        let servers = self.map().servers;
        let slot = slot_of(conversation, Seq(seq));
        servers.iter().filter(|one| one.held.contains(slot)).map(|one| one.node_id.0).collect()
    }

    /// Waits until all running servers are ready and agree on a plan for their settings, and each
    /// holds exactly what is planned for it. Surplus rows may still be on the disks.
    #[track_caller]
    pub fn settled(&self) -> ShardStatus {
        let running = self.running();
        let copies = running.iter().map(|id| self.setting(*id, "copies").unwrap_or(3)).max();
        let is_placed = |one: &HolderView| {
            let capacity = self.setting(one.node_id.0, "capacity").unwrap_or(1);
            one.capacity == capacity && one.held == one.wanted && one.is_up && !one.is_away
        };
        let view = |node_id: &u32| {
            let status = self.status_of(*node_id).filter(|status| status.ready == Some(true))?;
            let view = status.shards.filter(|view| Some(view.planned_copies) == copies)?;
            let are_placed =
                running.iter().all(|id| view.server(NodeId(*id)).is_some_and(is_placed));
            (are_placed && view.server(NodeId(*node_id))?.raft_id == status.raft_id).then_some(view)
        };
        wait_until(SOON, "the history lies where it is planned", || {
            let mut views: Vec<_> = running.iter().map(view).collect::<Option<_>>()?;
            views.pop().filter(|last| views.iter().all(|view| view.version == last.version))
        })
    }

    /// Stops a server in order, checks its store, and returns the messages in it.
    #[track_caller]
    pub fn stop_and_dump(&mut self, node_id: u32) -> Stored {
        if self.node(node_id).runs() {
            self.signal(node_id, "TERM");
            assert!(self.node(node_id).ended(SOON).success(), "server {node_id} ends in order");
        }
        let dump = ends(&self.node(node_id).check(&["--dump"]), 0);
        let message = |line: &str| match line.splitn(9, ' ').collect::<Vec<_>>()[..] {
            ["message", _, "conversation", id, "seq", seq, "from", _, content] => {
                Some(((ConversationId::parse(id).unwrap(), seq.parse().ok()?), content.to_owned()))
            }
            _ => None,
        };
        dump.lines().filter_map(message).collect()
    }

    /// The same for all running servers.
    #[track_caller]
    pub fn stop_and_dump_all(&mut self) -> BTreeMap<u32, Stored> {
        let running = self.running();
        running.iter().for_each(|node_id| self.signal(*node_id, "TERM"));
        let dump = |node_id| {
            assert!(self.node(node_id).ended(SOON).success(), "server {node_id} ends in order");
            (node_id, self.stop_and_dump(node_id))
        };
        running.into_iter().map(dump).collect()
    }

    /// Kills a server and deletes its data directory.
    pub fn lose_disk(&mut self, node_id: u32) {
        self.kill(node_id);
        std::fs::remove_dir_all(&self.node(node_id).data).unwrap();
    }
}

impl Deref for Sharded {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

impl DerefMut for Sharded {
    fn deref_mut(&mut self) -> &mut Cluster {
        &mut self.cluster
    }
}
