//! Restarts one server while the others keep the chat available.

use super::host::Host;
use super::proposal::Proposal;
use super::waiting::{self, START_TIME};
use crate::protocol::{ClusterView, Request, ServerView};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::outcome::Failure;
use std::slice;
use std::time::Duration;

/// A server that an interrupted run has left drained or stopped comes first, and the leader last.
pub(super) fn sort(hosts: &mut [Host], view: &ClusterView) {
    hosts.sort_by_key(|Host { node, .. }| {
        (view.is_ready(node.node_id), view.leader == Some(node.node_id))
    });
}

pub(super) fn is_back(view: &ClusterView, node_id: NodeId) -> bool {
    let is_learner = |own: &ServerView| own.has_joined && !own.is_voter;
    view.is_ready(node_id) || view.server(node_id).is_some_and(is_learner)
}

fn can_spare_one(view: &ClusterView) -> bool {
    view.members.iter().filter(|member| member.is_voter).count() >= 3
}

/// Says what users will notice of these restarts, and rejects them if the first one is unsafe.
pub(super) fn check(hosts: &[&Host], view: &ClusterView, proposal: &mut Proposal) {
    let Some(first) = hosts.first() else { return };
    proposal.refusals.extend(obstacles(view, first.node.node_id));
    for Host { node, .. } in hosts {
        if view.server(node.node_id).is_some_and(|server| server.has_last_copy) {
            let text = format!("some history cannot be read while {} restarts", node.host);
            proposal.warnings.push(text);
        }
    }
    if !can_spare_one(view) {
        let text = "with fewer than three servers, each restart pauses the chat";
        proposal.warnings.push(text.to_owned());
    }
}

/// The reasons why this server must not be stopped yet.
fn obstacles(view: &ClusterView, node_id: NodeId) -> Vec<String> {
    let Some(own) = view.server(node_id) else { return Vec::new() };
    let others = view.members.iter().filter(|member| member.is_voter && member.node_id != node_id);
    let mut all = Vec::new();
    for other in others.map(|member| member.node_id).filter(|other| !view.is_ready(*other)) {
        let why = view.server(other).map_or("no answer".to_owned(), |it| it.obstacles.join(", "));
        all.push(format!("server {other} is not ready ({why}), so no other one can be restarted safely: bring it \
             back first, or run `rustchat setup replace {other}`"));
    }
    if view.leader.is_none() {
        all.push("the cluster has no leader: see `rustchat status`".to_owned());
    } else if !own.has_all_copies {
        all.push("the history lacks copies: see `rustchat status --wait settled`".to_owned());
    }
    all
}

/// Waits until the server can be spared, and drains it. `planned` is the server as it was when the
/// administrator confirmed.
pub(super) async fn drain(host: &mut Host, planned: Option<&ServerView>) -> Result<(), Failure> {
    let node_id = host.node.node_id;
    // One lost answer of a running server must not count as a stop.
    let may_stop = |view: &ClusterView| {
        obstacles(view, node_id).is_empty() && (planned.is_none() || view.server(node_id).is_some())
    };
    let view =
        waiting::until(slice::from_mut(host), "all are ready", START_TIME, &may_stop).await?;
    if view.server(node_id).is_some() && can_spare_one(&view) {
        let yes = if planned.is_some_and(|own| own.has_last_copy) { " --yes" } else { "" };
        host.rustchat(&format!("drain {node_id}{yes}")).await?;
        let is_drained = |view: &ClusterView| {
            may_stop(view) && view.server(node_id).is_some_and(|own| own.is_drained)
        };
        waiting::until(slice::from_mut(host), "it is drained", START_TIME, &is_drained).await?;
    }
    Ok(())
}

/// Restarts these servers together, and waits until they are back.
pub(super) async fn restart(hosts: &mut [Host], within: Duration) -> Result<(), Failure> {
    for host in &mut *hosts {
        host.report("restarting")?;
        host.execute(Request::Restart).await?;
    }
    let node_ids: Vec<_> = hosts.iter().map(|host| host.node.node_id).collect();
    let have_returned = |view: &ClusterView| node_ids.iter().all(|id| is_back(view, *id));
    waiting::until(hosts, "it is back", within, &have_returned).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::Member;

    #[test]
    fn a_server_is_stopped_only_while_all_others_are_ready() {
        let member = |id| Member { node_id: NodeId(id), host: String::new(), is_voter: true };
        let server = |id| ServerView {
            node_id: NodeId(id),
            has_joined: true,
            has_leader: true,
            is_voter: true,
            has_all_copies: true,
            ..ServerView::default()
        };
        let may_stop = |change: fn(&mut ClusterView)| {
            let mut view = ClusterView {
                leader: Some(NodeId(1)),
                members: [1, 2, 3].map(member).into(),
                servers: [1, 2, 3].map(server).into(),
                ..ClusterView::default()
            };
            change(&mut view);
            [2, 3].map(|id| obstacles(&view, NodeId(id)).is_empty())
        };
        assert_eq!(may_stop(|_| ()), [true, true]);
        assert_eq!(may_stop(|view| view.servers.truncate(2)), [false, true]);
        assert_eq!(
            may_stop(|view| view.servers[2].obstacles.push("drained".into())),
            [false, true]
        );
        assert_eq!(may_stop(|view| view.servers[1].has_all_copies = false), [false, true]);
        assert_eq!(may_stop(|view| view.leader = None), [false, false]);
    }
}
