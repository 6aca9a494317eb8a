//! Carries out the membership changes that an administrator orders, and words the answers.

use super::consensus::Raft;
use super::type_config::TypeConfig;
use openraft::ChangeMembers;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{ClientWriteError, RaftError};
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_wire::message::host_port;
use rustchat_wire::raft::{Member, OrderAnswer};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Deadline of a change. The change may still be committed later.
pub(super) const CHANGE_TIME: Duration = Duration::from_secs(5);
/// A learner that lacks at most this many entries has caught up.
pub(super) const MAX_LAG: u64 = 64;

type ChangeError = RaftError<TypeConfig, ClientWriteError<TypeConfig>>;

/// The Raft ID for a node ID without members. It may have had some, and Raft IDs must never be
/// reused, but the log does not remember removed members. So its ordinal is the UNIX time in
/// milliseconds, which `--rejoin`, counting up by one, never reaches. It is also higher than that
/// of every member.
pub(super) fn first_raft_id(
    node_id: NodeId,
    members: &BTreeMap<RaftId, Member>,
    now_ms: u64,
) -> RaftId {
    let newest = members.keys().map(|id| id.ordinal()).max().unwrap_or(0);
    RaftId::new(node_id, now_ms.max(newest + 1))
}

/// Adds a learner. It does not vote until an administrator promotes it (`manual_promotion`).
pub(super) async fn add(raft: &Raft, id: RaftId, member: Member) -> OrderAnswer {
    let node_id = member.node_id;
    let node =
        Member { raft_id: RaftId::ZERO, incarnation: None, manual_promotion: true, ..member };
    let text = format!(
        "server {node_id} is a learner: start it (with --rejoin, unless `rustchat setup add` made \
         its archive), then run `rustchat member promote {node_id}`"
    );
    committed(raft.add_learner(id, node, false), text).await
}

/// The answer after a change of address.
pub(super) fn address_text(member: &Member, is_unchanged: bool) -> String {
    let node_id = member.node_id;
    let address = host_port(&member.host, member.peer);
    if is_unchanged {
        format!("server {node_id} is at {address}, as before: nothing was changed")
    } else {
        format!("server {node_id} is now at {address}")
    }
}

/// Changes the address of all members with one node ID; `text` is the answer on success.
pub(super) async fn set_address(
    raft: &Raft,
    nodes: BTreeMap<RaftId, Member>,
    text: String,
) -> OrderAnswer {
    let change = raft.change_membership(ChangeMembers::SetNodes(nodes), true);
    committed(change, text).await
}

/// Makes a learner a voter; `text` is the answer on success.
pub(super) async fn promote(
    raft: &Raft,
    node: Option<&Member>,
    id: RaftId,
    voters: BTreeSet<RaftId>,
    text: String,
) -> OrderAnswer {
    let node = node.map(|node| Member { manual_promotion: false, ..node.clone() });
    let nodes = node.into_iter().map(|node| (id, node)).collect();
    let set = raft.change_membership(ChangeMembers::SetNodes(nodes), true);
    let set = committed(set, String::new()).await;
    if !matches!(set, OrderAnswer::Done(_)) {
        return set;
    }
    let change = raft.change_membership(ChangeMembers::ReplaceAllVoters(voters), false);
    match committed(change, text).await {
        // The learner no longer waits for an administrator, so a leader may still promote it.
        OrderAnswer::NotNow(why) => OrderAnswer::Unknown(why),
        answer => answer,
    }
}

/// Removes the members with these Raft IDs.
pub(super) async fn remove(
    raft: &Raft,
    node_id: NodeId,
    ids: Vec<RaftId>,
    voters: BTreeSet<RaftId>,
) -> OrderAnswer {
    let text = format!("server {node_id} is no longer a member");
    let now: BTreeSet<RaftId> =
        raft.metrics().borrow_watched().membership_config.voter_ids().collect();
    if voters != now {
        let change = raft.change_membership(ChangeMembers::ReplaceAllVoters(voters), false);
        let changed = committed(change, text.clone()).await;
        if !matches!(changed, OrderAnswer::Done(_)) {
            return changed;
        }
    }
    let left: BTreeSet<RaftId> = {
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        let nodes = metrics.membership_config.nodes();
        nodes.map(|(id, _)| *id).filter(|id| ids.contains(id)).collect()
    };
    if left.is_empty() {
        return OrderAnswer::Done(text);
    }
    committed(raft.change_membership(ChangeMembers::RemoveNodes(left), false), text).await
}

/// Waits until a change is committed, then answers with `text`.
async fn committed<T>(
    change: impl Future<Output = Result<T, ChangeError>>,
    text: String,
) -> OrderAnswer {
    match tokio::time::timeout(CHANGE_TIME, change).await {
        Ok(Ok(_)) => OrderAnswer::Done(text),
        Ok(Err(error)) => uncommitted(&error),
        Err(_) => OrderAnswer::Unknown("it was not committed in time, but may still be".into()),
    }
}

/// The answer when a membership change fails.
fn uncommitted(error: &ChangeError) -> OrderAnswer {
    match error {
        // The first of several steps may already be committed.
        RaftError::APIError(
            ClientWriteError::ForwardToLeader(to) | ClientWriteError::LogEntryDiscarded(to),
        ) => {
            let next = to.leader_id.map(|id| format!(", to server {}", id.node_id()));
            OrderAnswer::Unknown(format!(
                "leadership moved meanwhile{}, so the result is unknown: check \
                 `rustchat member list`, and repeat the command if needed",
                next.unwrap_or_default()
            ))
        }
        RaftError::APIError(error) => {
            tracing::debug!(%error, "a membership change was not started");
            OrderAnswer::NotNow("another membership change is in progress: try again".into())
        }
        RaftError::Fatal(_) => OrderAnswer::Unknown("this server has stopped".into()),
    }
}
