//! Checks that run during the faults: `status` does not say that all is well while it is not, and
//! each message is on as many disks as the manual promises.

use super::health::status;
use super::progress::healthy_majority;
use crate::chance::{around, pick};
use crate::cluster::{Cluster, Margin, Server, Trouble};
use crate::machines;
use crate::model::Message;
use crate::plan::Fault;
use crate::world::World;
use rustchat_chat::ids::{ConversationId, NodeId, Seq};
use rustchat_chat::shards::Slots;
use rustchat_report::judge::Judgement;
use rustchat_report::reason::Reason;
use rustchat_report::{NodeReport, shards};
use rustchat_store::{HistoryStore, Lifecycle, LogStore};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_millis(200);
/// A holder is behind if it lacks what the leader had applied so many intervals ago: 8 s.
const BEHIND_INTERVALS: usize = 40;
/// `status` names a server that is this far behind.
const REPORTED_LAG: Duration = Duration::from_secs(12);

/// Whether the status says that some history lacks copies or cannot be read.
fn warns_of_history(judgement: &Judgement) -> bool {
    [Reason::CopiesMissing, Reason::HistoryBehind, Reason::HistoryUnreachable]
        .iter()
        .any(|reason| judgement.reasons.contains(reason))
}

/// Whether the status has a reason that concerns this server.
fn names(rows: &[NodeReport], judgement: &Judgement, server: &Server) -> bool {
    let row = rows.iter().position(|row| row.addr == server.address());
    row.is_some_and(|row| !judgement.of_node[&row].is_empty())
}

/// Servers that cannot serve are named, and none reports damage without a cause.
pub(crate) async fn troubles(world: &'static World, cluster: &'static Cluster) {
    loop {
        drop(world.turn(around(Duration::from_secs(2))).await);
        for server in cluster.servers() {
            ensure!(
                server.disk.borrow().damage().count() == 0 || world.plan.faults.has(Fault::Damage),
                "{} takes its sound history for damaged",
                server.machine.name
            );
        }
        let begin = machines::now();
        if cluster.troubles_since(begin).is_empty() {
            continue;
        }
        let (rows, judgement) = status(cluster).await;
        let is_named =
            |trouble: &Trouble| trouble.servers.iter().any(|it| names(&rows, &judgement, it));
        if cluster.troubles_since(begin).iter().all(|trouble| is_named(trouble)) {
            continue;
        }
        // The end of a lag shows only in its next measurement.
        sleep(INTERVAL * 2).await;
        for trouble in cluster.troubles_since(begin) {
            ensure!(
                is_named(&trouble),
                "{}, and status says only {:?}",
                trouble.text,
                judgement.of_node
            );
        }
    }
}

/// A holder that runs and is too far behind to serve its history is reported.
pub(crate) async fn lagging_holders(world: &'static World, cluster: &'static Cluster) {
    // The applied indexes of each server since its start, the newest first.
    let mut progress: BTreeMap<NodeId, VecDeque<u64>> = BTreeMap::new();
    loop {
        sleep(INTERVAL).await;
        let running = Vec::from_iter(cluster.servers().into_iter().filter(|it| it.is_running()));
        progress.retain(|id, _| running.iter().any(|server| server.id == *id));
        for server in &running {
            let indexes = progress.entry(server.id).or_default();
            indexes.push_front(server.applied());
            indexes.truncate(BEHIND_INTERVALS + 1);
        }
        let lags = |server: &Server, leader: NodeId| {
            let earlier = progress.get(&leader).and_then(|indexes| indexes.get(BEHIND_INTERVALS));
            earlier.is_some_and(|earlier| server.highest_applied() < *earlier)
        };
        let is_due = running.iter().any(|it| running.iter().any(|other| lags(it, other.id)))
            && cluster.troubles_since(machines::now()).is_empty()
            && world.model.borrow().at(cluster.site).was_sharded();
        if !is_due {
            continue;
        }
        let (rows, judgement) = status(cluster).await;
        note!("a server lags, and status says {:?}", judgement.reasons);
        let leader = judgement.leader.and_then(|index| rows[index].fresh());
        let Some((leader, shards)) = leader.zip(shards::sharded(&rows)) else { continue };
        let behind = Vec::from_iter(running.iter().filter(|it| lags(it, leader.node_id)));
        let is_behind = |id| behind.iter().any(|server| server.id == id);
        // Others may have copied its slots meanwhile.
        let lacks_copies = |slot| {
            let holders = shards.servers.iter().filter(|it| it.held.contains(slot));
            holders.filter(|it| !is_behind(it.node_id)).count() < shards.needed_copies as usize
        };
        ensure!(
            warns_of_history(&judgement) || !Slots::ALL.iter().any(lacks_copies),
            "status misses no copies, but some are on {:?}, which lag",
            Vec::from_iter(behind.iter().map(|server| &server.machine.name))
        );
    }
}

/// Finds a missing copy without waiting for a seed that loses just the disks with the others.
pub(crate) async fn copies(world: &'static World, cluster: &'static Cluster) {
    loop {
        sleep(INTERVAL).await;
        let model = world.model.borrow();
        let history = model.at(cluster.site);
        let Margin { copies, voters, lost_disks } = cluster.margin.get();
        // A restore or a recovery leaves no margin.
        if history.losses.is_ongoing() || voters == 0 {
            continue;
        }
        let promised = copies.min(voters / 2 + 1).saturating_sub(lost_disks).max(1);
        for conversation in history.conversations.values() {
            let kept = conversation.cut_upto(u64::MAX) + 1..=conversation.last_seq();
            let Some(message) = pick(kept).and_then(|seq| conversation.at(seq)) else { continue };
            let servers = cluster.servers().into_iter().filter(|server| has(server, message));
            let names = Vec::from_iter(servers.map(|server| &server.machine.name));
            ensure!(
                names.len() >= promised as usize || history.losses.affect(message),
                "{message:?} is only on {names:?}, although {promised} copies are promised"
            );
        }
    }
}

/// Whether a server has a message in its log or in its history.
fn has(server: &Server, message: &Message) -> bool {
    let disk = server.disk.borrow();
    let bounds = disk.bounds();
    let [purged, last] = [bounds.purged, bounds.last].map(|id| id.map_or(0, |id| id.index.0));
    (purged + 1..=last).contains(&message.index)
        || server.stores(ConversationId(message.conversation), Seq(message.seq))
}

/// Measures how far each server is behind a healthy majority, and makes a long lag a trouble.
pub(crate) async fn lagging_servers(world: &'static World, cluster: &'static Cluster) {
    // For each server, the last entries of the cluster that it has not reached, with their times.
    let mut missed: BTreeMap<NodeId, VecDeque<(Duration, u64)>> = BTreeMap::new();
    let mut troubles = BTreeMap::new();
    loop {
        sleep(INTERVAL).await;
        let last = world.model.borrow().at(cluster.site).floor().index;
        let majority = healthy_majority(cluster, None);
        for server in cluster.servers() {
            let missed = missed.entry(server.id).or_default();
            missed.push_back((machines::now(), last));
            missed.retain(|(_, index)| *index > server.applied());
            // These are troubles of their own, after which it needs time to learn of its lag.
            let is_cut_off = cluster.servers().iter().any(|other| {
                majority.contains(&other.id) && !other.machine.reaches(server.machine)
            });
            let is_out = !server.is_running() || server.disk.borrow().ran_out_of_space();
            if majority.is_empty() || is_cut_off || is_out {
                missed.clear();
            }
            let lag = missed.front().map_or(Duration::ZERO, |(at, _)| machines::now() - *at);
            server.lag.set(lag);
            if lag < REPORTED_LAG {
                troubles.remove(&server.id);
                continue;
            }
            let text = format!("{} is {REPORTED_LAG:?} behind", server.machine.name);
            troubles
                .entry(server.id)
                .or_insert_with(|| Trouble::new(cluster, vec![server], text, Duration::ZERO));
        }
    }
}

/// Texts outlast files: with the few texts of a seed, only other programs use up a reserve.
pub(crate) async fn reserves(cluster: &'static Cluster) {
    loop {
        sleep(INTERVAL).await;
        for server in cluster.servers().into_iter().filter(|server| !server.is_claimed.get()) {
            let disk = server.space();
            ensure!(
                disk.free >= disk.reserve(),
                "full disk: files have taken the reserve of {}: {disk:?}",
                server.machine.name
            );
        }
    }
}
