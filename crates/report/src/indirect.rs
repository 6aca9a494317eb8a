//! What the servers that answer say about those that do not. This separates a server that is down
//! from one that only the caller cannot reach.

use super::NodeReport;
use rustchat_chat::ids::NodeId;
use rustchat_wire::status::{PeerView, Status};
use std::collections::BTreeMap;
use std::time::Duration;

/// Allows for the age of a server's cached view of its peers.
const VIEW_AGE: Duration = Duration::from_millis(150);

/// The answering servers that report a connection to this silent one, each with its view of it.
fn witnesses<'a>(
    rows: &'a [NodeReport],
    silent: &'a NodeReport,
) -> impl Iterator<Item = (&'a NodeReport, &'a PeerView)> {
    // A server can be listed under two addresses, and answer at only one of them.
    let answers = rows.iter().any(|row| row.node_id == silent.node_id && row.fresh().is_some());
    let node_id = silent.node_id.filter(|_| !answers);
    rows.iter().filter_map(move |row| {
        let view = row.fresh()?.peers.iter().find(|peer| Some(peer.node_id) == node_id)?;
        view.live.then_some((row, view))
    })
}

/// Whether the silent server has sent something to the witness after it failed to answer the
/// caller. A connection alone proves nothing, because it outlives a dead server for a moment.
fn proves_alive(witness: &NodeReport, view: &PeerView, silent: &NodeReport) -> bool {
    let in_flight = witness.round_trip.unwrap_or_default()
        + Duration::from_micros(view.round_trip_us.unwrap_or(0));
    let delay = witness.age + in_flight + VIEW_AGE;
    view.heard_ms.is_some_and(|ms| Duration::from_millis(ms) + delay < silent.silent_for)
}

/// Whether later answers would show if a silent server is alive: it is still connected to another
/// server, but has not been heard from since it failed to answer.
pub fn is_undecided(rows: &[NodeReport]) -> bool {
    rows.iter().any(|silent| {
        witnesses(rows, silent).next().is_some()
            && !witnesses(rows, silent).any(|(witness, view)| proves_alive(witness, view, silent))
    })
}

pub(super) fn is_same_cluster(one: &Status, other: &Status) -> bool {
    (one.cluster, one.generation) == (other.cluster, other.generation)
}

/// The voters that are alive but do not answer, each with its index in the rows. `newest` supplies
/// the membership.
pub(super) fn unreachable_voters(rows: &[NodeReport], newest: &Status) -> BTreeMap<NodeId, usize> {
    let is_alive = |silent: &NodeReport| {
        witnesses(rows, silent).any(|(witness, view)| {
            witness.fresh().is_some_and(|status| is_same_cluster(status, newest))
                && proves_alive(witness, view, silent)
        })
    };
    // While a server rejoins, its node ID belongs to both the lost voter and the new learner.
    let is_voter = |node_id: NodeId| {
        let members = || newest.members.iter().filter(|member| member.server.node_id == node_id);
        members().next().is_some() && members().all(|member| member.voter)
    };
    let alive = rows.iter().enumerate().filter(|(_, row)| is_alive(row));
    alive
        .filter_map(|(index, row)| Some((row.node_id.filter(|id| is_voter(*id))?, index)))
        .collect()
}
