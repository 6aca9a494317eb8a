//! Records which server each client is on, and since when.

use rustchat_chat::ids::NodeId;
use std::time::{Duration, Instant};

/// The clients, in the order in which they connected.
#[derive(Debug, Default)]
pub(super) struct ServerChanges {
    rows: Vec<ClientServer>,
}

#[derive(Clone, Copy, Debug)]
struct ClientServer {
    /// `None` while the client has no server.
    node_id: Option<NodeId>,
    /// When that changed last.
    since: Instant,
}

impl ServerChanges {
    /// Adds a client on this server. Returns the client's number.
    pub(super) fn add(&mut self, node_id: NodeId, now: Instant) -> usize {
        self.rows.push(ClientServer { node_id: Some(node_id), since: now });
        self.rows.len() - 1
    }

    /// Records the client's current server; `None` if it has none.
    pub(super) fn moved(&mut self, number: usize, node_id: Option<NodeId>, now: Instant) {
        // A client that is still without a server has not changed.
        let is_change = |row: &&mut ClientServer| row.node_id.is_some() || node_id.is_some();
        if let Some(row) = self.rows.get_mut(number).filter(is_change) {
            *row = ClientServer { node_id, since: now };
        }
    }

    /// The clients on this server.
    pub(super) fn on(&self, node_id: NodeId) -> Vec<usize> {
        let here = self.rows.iter().enumerate().filter(|(_, row)| row.node_id == Some(node_id));
        here.map(|(number, _)| number).collect()
    }

    /// How long each of these clients took to reach a server after `begin`. Omits those that have
    /// not.
    pub(super) fn reconnect_times(&self, who: &[usize], begin: Instant) -> Vec<Duration> {
        let rows = who.iter().filter_map(|number| self.rows.get(*number));
        let back = rows.filter(|row| row.node_id.is_some() && row.since > begin);
        back.map(|row| row.since - begin).collect()
    }

    /// How many clients lost their server after `begin`, whether or not they have another one now.
    pub(super) fn disturbed(&self, begin: Instant) -> usize {
        self.rows.iter().filter(|row| row.since > begin).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_counts_as_reconnected_once_it_has_another_server() {
        let start = Instant::now();
        let second = Duration::from_secs(1);
        let mut changes = ServerChanges::default();
        for node_id in [1, 2, 2] {
            changes.add(NodeId(node_id), start);
        }
        let who = changes.on(NodeId(2));
        let begin = start + second;
        assert_eq!(who, [1, 2]);
        assert!(changes.reconnect_times(&who, begin).is_empty(), "nobody has left");
        changes.moved(1, None, begin + second);
        assert!(changes.reconnect_times(&who, begin).is_empty(), "on the way");
        assert_eq!(changes.disturbed(begin), 1);
        changes.moved(1, None, begin + second * 2);
        changes.moved(1, Some(NodeId(1)), begin + second * 3);
        assert_eq!(changes.reconnect_times(&who, begin), [second * 3]);
        changes.moved(2, None, begin + second);
        changes.moved(2, Some(NodeId(3)), begin + second * 2);
        assert_eq!(changes.reconnect_times(&who, begin), [second * 3, second * 2]);
        assert_eq!(
            (changes.on(NodeId(1)), changes.on(NodeId(2)), changes.on(NodeId(3))),
            (vec![0, 1], vec![], vec![2])
        );
        assert_eq!(changes.disturbed(begin), 2);
    }
}
