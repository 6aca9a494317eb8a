//! Asks the servers which of them have a message.

use super::{Client, lock};
use crate::log_places::LogPlace;
use rustchat_chat::ids::{ClusterId, ConversationId};
use rustchat_net::security::Security;
use rustchat_net::survey;
use rustchat_wire::status::Status;
use std::collections::BTreeSet;
use std::time::Duration;

/// Deadline for the answer of a server.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Where a committed message is saved, as far as the servers have answered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Saved {
    /// Index of its log entry.
    pub index: Option<u64>,
    /// `index` is only an upper bound.
    pub at_most: bool,
    /// Term of its log entry.
    pub term: Option<u64>,
    /// Node IDs of the servers that have it, in order.
    pub on: Vec<u32>,
    /// Number of servers with a vote; 0 if none has answered.
    pub servers: u32,
}

/// The server of this connection.
#[derive(Clone, Debug)]
pub(crate) struct OwnServer {
    pub cluster: ClusterId,
    /// `host:port`.
    pub address: String,
    pub security: Security,
}

impl Client {
    /// Finds out where a committed message is saved. Only the servers of the user's own cluster are
    /// asked, and only if the connection is to one of them.
    pub async fn saved(&self, conversation: ConversationId, seq: u64) -> Saved {
        let place = self.shared.log_places.get(conversation, seq);
        let Some(own) = lock(&self.shared.server).clone() else { return saved(place, 0, &[]) };
        // `ask_all` asks the connected server first, then the members that it reports.
        let asked = vec![own.address.clone()];
        let rows = survey::ask_all(asked, TIMEOUT, None, own.security).await;
        let applied = rows.iter().find(|row| row.addr == own.address).and_then(|row| row.fresh());
        let applied = applied.map_or(u64::MAX, |status| status.applied);
        let statuses = rows.iter().filter_map(|row| row.fresh());
        let statuses: Vec<_> = statuses.filter(|status| status.cluster == own.cluster).collect();
        saved(place, applied, &statuses)
    }
}

/// Servers that have applied an entry have it on disk. If a message's entry is unknown, its index
/// is at most `applied`, because the client's server has delivered it.
fn saved(place: Option<LogPlace>, applied: u64, statuses: &[&Status]) -> Saved {
    let (index, at_most) = place.map(|place| (place.index, place.at_most)).unzip();
    let needed = index.unwrap_or(applied);
    let on: BTreeSet<u32> =
        statuses.iter().filter(|status| status.applied >= needed).map(|s| s.seat).collect();
    let at_most = at_most.unwrap_or_default();
    let last = statuses.iter().find(|status| !at_most && Some(status.last_index) == index);
    Saved {
        index,
        at_most,
        term: last.map(|status| status.last_term),
        on: on.into_iter().collect(),
        servers: statuses.iter().map(|status| status.voters).max().unwrap_or(0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_that_have_applied_the_entry_have_the_message() {
        let server = |seat, applied, last_index| Status {
            seat,
            applied,
            last_index,
            last_term: 7,
            voters: 3,
            ..Status::default()
        };
        let all = [server(1, 48, 50), server(2, 40, 48), server(3, 47, 47)];
        let all: Vec<&Status> = all.iter().collect();
        let place = |at_most| Some(LogPlace { index: 48, at_most });
        let known = saved(place(false), 0, &all);
        assert_eq!((known.on, known.servers, known.term), (vec![1], 3, Some(7)));
        assert_eq!((known.index, known.at_most), (Some(48), false));
        assert_eq!(saved(place(true), 0, &all).term, None, "it may be the term of another entry");
        let old = saved(None, 47, &all);
        assert_eq!((old.index, old.on), (None, vec![1, 3]));
        assert_eq!(saved(None, 0, &[]), Saved::default());
    }
}
