//! Chooses which server is asked for history, and skips those that are down or slow.

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use parking_lot::Mutex;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_chat::limits;
use rustchat_chat::shards::{ShardMap, Slot};
use rustchat_raft::{Node, Topic};
use rustchat_wire::peer::history::{HistoryAnswer, HistoryRequest};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// A read is hedged to the next server after this multiple of the usual latency, within these
/// bounds, plus the round trip. A fixed delay would multiply the reads of a merely busy cluster.
const HEDGE_FACTOR: u32 = 3;
const HEDGE_MIN: Duration = Duration::from_millis(3);
const HEDGE_MAX: Duration = Duration::from_millis(200);
/// The usual latency is an average over about this many pages.
const SMOOTHING: u32 = 8;
/// A server that lost to a hedged read is asked last for this long. If it is frozen, its connection
/// has ended by then (`limits::PEER_SILENCE`).
const AVOID_TIME: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Urgency {
    /// A client is waiting for the page.
    Page,
    /// A search or a file, which must not delay pages.
    Bulk,
    Copy,
}

impl Urgency {
    const fn topic(self) -> Topic {
        match self {
            Self::Page => Topic::Read,
            Self::Bulk | Self::Copy => Topic::Bulk,
        }
    }

    /// Generous for low-priority work, which may take long on a busy server. A dead server is
    /// detected by its connection.
    const fn deadline(self) -> Duration {
        Duration::from_secs(match self {
            Self::Page => 4,
            Self::Bulk | Self::Copy => 30,
        })
    }
}

pub(super) struct HolderChooser {
    pub(super) node: Node,
    timings: Mutex<Timings>,
}

#[derive(Default)]
struct Timings {
    usual_page: Duration,
    /// By node ID.
    avoided_until: BTreeMap<NodeId, Instant>,
}

impl Timings {
    fn hedge_delay(&self, urgency: Urgency) -> Duration {
        match urgency {
            Urgency::Page => (self.usual_page * HEDGE_FACTOR).clamp(HEDGE_MIN, HEDGE_MAX),
            Urgency::Bulk => HEDGE_MAX,
            Urgency::Copy => AVOID_TIME,
        }
    }

    /// Orders the connected servers that keep a slot. Those that copy it come last: they may have
    /// the messages already, or hold it by now.
    fn order(
        &self,
        map: &ShardMap,
        slot: Slot,
        mut up: Vec<RaftId>,
        distance: impl Fn(NodeId) -> Duration,
        now: Instant,
    ) -> Vec<NodeId> {
        up.retain(|raft_id| map.stored_by(*raft_id).contains(slot));
        // Spreads the slots over their nearest holders. A slot always starts at the same holder,
        // whose cache is warm.
        let first = usize::from(slot) % up.len().max(1);
        up.rotate_left(first);
        let nearest =
            up.iter().map(|raft_id| distance(raft_id.node_id())).min().unwrap_or_default();
        up.sort_by_cached_key(|raft_id| {
            let detour = distance(raft_id.node_id()).saturating_sub(nearest + limits::NEAR_MARGIN);
            let avoided =
                self.avoided_until.get(&raft_id.node_id()).copied().filter(|until| now < *until);
            (!map.held_by(*raft_id).contains(slot), avoided, detour)
        });
        up.into_iter().map(RaftId::node_id).collect()
    }
}

impl HolderChooser {
    pub(super) fn new(node: Node) -> Self {
        Self { node, timings: Mutex::default() }
    }

    /// Node IDs of the servers to ask for a slot, the best first.
    pub(super) fn candidates(&self, map: &ShardMap, slot: Slot) -> Vec<NodeId> {
        let up = self.node.request_peers();
        self.timings.lock().order(map, slot, up, |node_id| self.distance(node_id), Instant::now())
    }

    fn distance(&self, node_id: NodeId) -> Duration {
        self.node.round_trip(node_id).unwrap_or_default()
    }

    /// The first answer for which `accept` returns a value. The next server is asked when one fails
    /// or is late; a late answer still counts.
    pub(super) async fn ask_in_turn<T>(
        &self,
        servers: Vec<NodeId>,
        request: &HistoryRequest,
        urgency: Urgency,
        accept: &(dyn Fn(HistoryAnswer) -> Option<T> + Sync),
    ) -> Option<T> {
        let delay = self.timings.lock().hedge_delay(urgency);
        let payload = request.encode();
        let mut calls = FuturesUnordered::new();
        let mut asked = 0;
        loop {
            let distance = servers.get(asked).map_or(Duration::ZERO, |next| self.distance(*next));
            if let Some(node_id) = servers.get(asked) {
                let call = self.ask(*node_id, urgency, payload.clone());
                let begin = Instant::now();
                let took = move || begin.elapsed().saturating_sub(distance);
                calls.push(call.map(move |answer| (asked, took(), answer)));
                asked += 1;
            }
            let (turn, took, answer) = tokio::select! {
                biased;
                done = calls.next() => done?,
                () = tokio::time::sleep(distance + delay), if asked < servers.len() => continue,
            };
            if let Some(accepted) = answer.and_then(accept) {
                self.record_answer(servers.get(..turn).unwrap_or_default(), urgency, took);
                return Some(accepted);
            }
        }
    }

    fn record_answer(&self, overtaken: &[NodeId], urgency: Urgency, took: Duration) {
        let mut timings = self.timings.lock();
        let until = Instant::now() + AVOID_TIME;
        timings.avoided_until.extend(overtaken.iter().map(|node_id| (*node_id, until)));
        if urgency == Urgency::Page {
            let earlier = timings.usual_page * (SMOOTHING - 1);
            timings.usual_page = (earlier + took.min(HEDGE_MAX)) / SMOOTHING;
        }
    }

    /// The answers of all connected servers, which are asked when this is first polled.
    pub(super) fn ask_all(
        &self,
        request: &HistoryRequest,
    ) -> FuturesUnordered<BoxFuture<'_, Option<HistoryAnswer>>> {
        let payload = request.encode();
        let up = self.node.request_peers().into_iter();
        up.map(|id| self.ask(id.node_id(), Urgency::Page, payload.clone()).boxed()).collect()
    }

    pub(super) async fn ask(
        &self,
        node_id: NodeId,
        urgency: Urgency,
        payload: Bytes,
    ) -> Option<HistoryAnswer> {
        let answer = self.node.ask(node_id, urgency.topic(), payload, urgency.deadline()).await;
        match answer.map(HistoryAnswer::decode) {
            Ok(Ok(answer)) => return Some(answer),
            Ok(Err(error)) => tracing::warn!(%error, "cannot read history from server {node_id}"),
            Err(error) => tracing::debug!(%error, "no history from server {node_id}"),
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::shards::{Holder, Slots};

    #[test]
    fn near_holders_take_turns_and_a_slow_one_is_asked_last_for_a_while() {
        let server = |raft_id, held| Holder {
            raft_id: RaftId(raft_id),
            held,
            planned: Slots::ALL,
            ..Holder::default()
        };
        let mut servers = vec![server(1, Slots::NONE)];
        servers.extend((2..=5).map(|raft_id| server(raft_id, Slots::ALL)));
        let map = ShardMap { servers, ..ShardMap::default() };
        // 1 copies, 4 has a new data directory, and 5 is down.
        let up = || [1, 2, 3, 1004].map(RaftId).to_vec();
        let mut timings = Timings::default();
        let now = Instant::now();
        let one_site = |node_id: NodeId| Duration::from_millis(node_id.0.into());
        let two_is_far =
            |node_id| Duration::from_millis(if node_id == NodeId(2) { 200 } else { 80 });
        assert_eq!(timings.order(&map, 0, up(), two_is_far, now), [3, 2, 1].map(NodeId));
        assert_eq!(timings.order(&map, 0, up(), one_site, now), [2, 3, 1].map(NodeId));
        assert_eq!(timings.order(&map, 2, up(), one_site, now), [3, 2, 1].map(NodeId));
        timings.avoided_until.insert(NodeId(2), now + AVOID_TIME);
        assert_eq!(timings.order(&map, 0, up(), one_site, now), [3, 2, 1].map(NodeId));
        assert_eq!(timings.order(&map, 0, up(), one_site, now + AVOID_TIME), [2, 3, 1].map(NodeId));
    }
}
