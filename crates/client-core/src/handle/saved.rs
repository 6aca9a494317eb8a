//! Asks the servers which of them have a message.

use super::Client;
use crate::log_entries::LogEntry;
use rustchat_chat::ids::{ConversationId, LogIndex, NodeId, Seq};
use rustchat_net::survey;
use rustchat_wire::status::Status;
use std::collections::BTreeSet;
use std::time::Duration;

/// Deadline for the answer of a server.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The servers that have a committed message, as far as they have answered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Saved {
    /// Index of its log entry.
    pub index: Option<LogIndex>,
    /// `index` is only an upper bound.
    pub at_most: bool,
    /// Term of its log entry.
    pub term: Option<u64>,
    /// Node IDs of the servers that have it, in order.
    pub on: Vec<NodeId>,
    /// Number of servers with a vote; 0 if none has answered.
    pub servers: u32,
}

impl Client {
    /// Finds out where a committed message is saved. Only the servers of the user's own cluster are
    /// asked, and only if the connection is to one of them.
    pub async fn saved(&self, conversation: ConversationId, seq: Seq) -> Saved {
        let entry = self.shared.log_entries.get(conversation, seq);
        let Some(own) = self.served_by() else { return saved(entry, LogIndex::ZERO, &[]) };
        // `ask_all` asks the connected server first, then the members that it reports.
        let asked = vec![own.address.clone()];
        let rows = survey::ask_all(asked, TIMEOUT, None, own.security).await;
        let applied = rows.iter().find(|row| row.addr == own.address).and_then(|row| row.fresh());
        let applied = applied.map_or(LogIndex::MAX, |status| status.applied);
        let statuses = rows.iter().filter_map(|row| row.fresh());
        let statuses: Vec<_> = statuses.filter(|status| status.cluster == own.cluster).collect();
        saved(entry, applied, &statuses)
    }
}

/// Servers that have applied an entry have it on disk. If a message's entry is unknown, its index
/// is at most `applied`, because the client's server has delivered it.
fn saved(entry: Option<LogEntry>, applied: LogIndex, statuses: &[&Status]) -> Saved {
    let (index, at_most) = entry.map(|entry| (entry.index, entry.at_most)).unzip();
    let needed = index.unwrap_or(applied);
    let up_to_date = statuses.iter().filter(|status| status.applied >= needed);
    let on: BTreeSet<NodeId> = up_to_date.map(|status| status.node_id).collect();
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
        let server = |node_id, applied, last_index| Status {
            node_id: NodeId(node_id),
            applied: LogIndex(applied),
            last_index: LogIndex(last_index),
            last_term: 7,
            voters: 3,
            ..Status::default()
        };
        let all = [server(1, 48, 50), server(2, 40, 48), server(3, 47, 47)];
        let all: Vec<&Status> = all.iter().collect();
        let entry = |at_most| Some(LogEntry { index: LogIndex(48), at_most });
        let exact = saved(entry(false), LogIndex(0), &all);
        assert_eq!((exact.on, exact.servers, exact.term), (vec![NodeId(1)], 3, Some(7)));
        assert_eq!((exact.index, exact.at_most), (Some(LogIndex(48)), false));
        assert_eq!(
            saved(entry(true), LogIndex(0), &all).term,
            None,
            "it may be the term of another entry"
        );
        let old = saved(None, LogIndex(47), &all);
        assert_eq!((old.index, old.on), (None, vec![NodeId(1), NodeId(3)]));
        assert_eq!(saved(None, LogIndex(0), &[]), Saved::default());
    }
}
