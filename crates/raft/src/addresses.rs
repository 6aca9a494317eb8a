//! The servers' addresses according to the membership, `nodes.conf` and the servers themselves, and
//! warnings for the administrator where these differ. Pure.

use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_wire::message::{ServerAddress, host_port};
use rustchat_wire::raft::Member;
use std::collections::{BTreeMap, BTreeSet};

/// The possible addresses of each server, the most likely first: that of the newest member with its
/// node ID, those of older members, then `nodes.conf` as read at start.
pub(super) fn peer_addresses<'a>(
    members: impl Iterator<Item = (&'a RaftId, &'a Member)>,
    configured: &[ServerAddress],
) -> Vec<ServerAddress> {
    let node = |(id, member): (&RaftId, &Member)| ServerAddress {
        node_id: id.node_id(),
        host: member.host.clone(),
        peer: member.peer,
        client: member.client,
    };
    let members: BTreeMap<&RaftId, &Member> = members.collect();
    let mut all: Vec<ServerAddress> = Vec::new();
    for address in members.into_iter().rev().map(node).chain(configured.iter().cloned()) {
        if address.node_id > NodeId::ZERO && !address.host.is_empty() && !all.contains(&address) {
            all.push(address);
        }
    }
    all
}

/// Warnings by node ID: the membership has another address than the server itself announces or
/// `nodes.conf` has. `announced` holds what connected servers announce.
pub(super) fn address_differences<'a>(
    own: NodeId,
    members: impl Iterator<Item = (&'a RaftId, &'a Member)>,
    configured: &[ServerAddress],
    announced: &BTreeMap<NodeId, ServerAddress>,
) -> BTreeMap<NodeId, String> {
    // The newest member with each node ID.
    let members: BTreeMap<NodeId, &Member> =
        members.map(|(id, node)| (id.node_id(), node)).collect();
    let with_address = members
        .into_iter()
        .filter(|(node_id, node)| *node_id > NodeId::ZERO && !node.host.is_empty());
    let difference = |(node_id, node): (NodeId, &Member)| {
        let recorded = host_port(&node.host, node.peer);
        let correct = |host: &str| format!("`rustchat member address {node_id} {host}`");
        let claimed =
            announced.get(&node_id).filter(|claimed| node_id != own && !claimed.host.is_empty());
        if let Some(claimed) =
            claimed.filter(|claimed| (&claimed.host, claimed.peer) != (&node.host, node.peer))
        {
            let now = host_port(&claimed.host, claimed.peer);
            return Some((
                node_id,
                format!(
                    "server {node_id} announces the address {now}, but the cluster's membership has \
                     {recorded}: if it has moved, run {}",
                    correct(&claimed.host)
                ),
            ));
        }
        let file = configured.iter().find(|other| other.node_id == node_id)?;
        if (&file.host, file.peer) == (&node.host, node.peer) {
            return None;
        }
        let in_file = host_port(&file.host, file.peer);
        let text = if node_id == own {
            format!(
                "this server is at {in_file} in its nodes.conf, but the cluster's membership has \
                 {recorded}: if it has moved, run {}",
                correct(&file.host)
            )
        } else {
            format!(
                "server {node_id} is at {recorded} in the cluster's membership, which is used, but \
                 at {in_file} in nodes.conf: correct that file, or, if it is right, run {}",
                correct(&file.host)
            )
        };
        Some((node_id, text))
    };
    with_address.filter_map(difference).collect()
}

/// Logs each warning once.
pub(super) fn log_differences(
    logged: &mut BTreeSet<String>,
    differences: BTreeMap<NodeId, String>,
) {
    for (node_id, text) in differences {
        if !logged.contains(&text) {
            tracing::warn!(seat = node_id.0, "{text}");
            logged.insert(text);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(id: u64, host: &str) -> (RaftId, Member) {
        let id = RaftId(id);
        let member =
            Member { node_id: id.node_id(), host: host.into(), peer: 7201, ..Member::default() };
        (id, member)
    }

    fn node(node_id: NodeId, host: &str) -> ServerAddress {
        ServerAddress { node_id, host: host.into(), peer: 7201, client: 0 }
    }

    #[test]
    fn addresses_of_the_newest_member_come_first_and_nodes_conf_last() {
        let members = BTreeMap::from([member(2, "old"), member(1002, "new"), member(1, "one")]);
        let all = peer_addresses(
            members.iter(),
            &[node(NodeId(1), "one"), node(NodeId(2), "file"), node(NodeId(3), "three")],
        );
        let hosts = |node_id| -> Vec<_> {
            all.iter().filter(|s| s.node_id == node_id).map(|s| s.host.as_str()).collect()
        };
        assert_eq!(hosts(NodeId(2)), ["new", "old", "file"]);
        assert_eq!((hosts(NodeId(1)), hosts(NodeId(3))), (vec!["one"], vec!["three"]));
    }

    #[test]
    fn an_address_warning_names_the_command_that_fixes_it() {
        let members = BTreeMap::from([member(1, "a"), member(2, "b"), member(3, "c")]);
        let file = [node(NodeId(1), "a"), node(NodeId(2), "b2"), node(NodeId(3), "c2")];
        let warnings = |own, announced| address_differences(own, members.iter(), &file, &announced);
        let none = BTreeMap::new;
        let node_ids =
            |warnings: BTreeMap<NodeId, String>| warnings.into_keys().collect::<Vec<_>>();
        assert_eq!(node_ids(warnings(NodeId(1), none())), [2, 3].map(NodeId));
        assert!(warnings(NodeId(1), none())[&NodeId(2)].contains("correct that file"));
        assert!(
            warnings(NodeId(2), none())[&NodeId(2)]
                .contains("this server is at b2:7201 in its nodes.conf")
        );
        let claimed =
            ServerAddress { node_id: NodeId(3), host: "c3".into(), peer: 7201, client: 0 };
        let found = warnings(NodeId(1), BTreeMap::from([(NodeId(3), claimed)]));
        assert!(found[&NodeId(3)].contains("announces the address c3:7201"), "{found:?}");
        assert!(found[&NodeId(3)].contains("`rustchat member address 3 c3`"), "{found:?}");
    }
}
