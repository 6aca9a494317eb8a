//! Records which server each client is on, and since when.

use std::time::{Duration, Instant};

/// The clients, in the order in which they connected.
#[derive(Debug, Default)]
pub(super) struct ServerChanges {
    rows: Vec<ClientServer>,
}

#[derive(Clone, Copy, Debug)]
struct ClientServer {
    /// `None` while the client has no server.
    node_id: Option<u32>,
    /// When that changed last.
    since: Instant,
}

impl ServerChanges {
    /// Adds a client on this server. Returns the client's number.
    pub(super) fn add(&mut self, node_id: u32, now: Instant) -> usize {
        self.rows.push(ClientServer { node_id: Some(node_id), since: now });
        self.rows.len() - 1
    }

    /// Records the client's current server; `None` if it has none.
    pub(super) fn moved(&mut self, number: usize, node_id: Option<u32>, now: Instant) {
        // A client that is still without a server has not changed.
        let news = |row: &&mut ClientServer| row.node_id.is_some() || node_id.is_some();
        if let Some(row) = self.rows.get_mut(number).filter(news) {
            *row = ClientServer { node_id, since: now };
        }
    }

    /// The clients on this server.
    pub(super) fn on(&self, node_id: u32) -> Vec<usize> {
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
        let mut places = ServerChanges::default();
        for node_id in [1, 2, 2] {
            places.add(node_id, start);
        }
        let who = places.on(2);
        let begin = start + second;
        assert_eq!(who, [1, 2]);
        assert!(places.reconnect_times(&who, begin).is_empty(), "nobody has left");
        places.moved(1, None, begin + second);
        assert!(places.reconnect_times(&who, begin).is_empty(), "on the way");
        assert_eq!(places.disturbed(begin), 1);
        places.moved(1, None, begin + second * 2);
        places.moved(1, Some(1), begin + second * 3);
        assert_eq!(places.reconnect_times(&who, begin), [second * 3]);
        places.moved(2, None, begin + second);
        places.moved(2, Some(3), begin + second * 2);
        assert_eq!(places.reconnect_times(&who, begin), [second * 3, second * 2]);
        assert_eq!((places.on(1), places.on(2), places.on(3)), (vec![0, 1], vec![], vec![2]));
        assert_eq!(places.disturbed(begin), 2);
    }
}
