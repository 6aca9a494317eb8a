//! The servers' addresses according to the membership, `nodes.conf` and the servers themselves, and
//! warnings for the administrator where these differ. Pure.

use super::NodeConfig;
use super::context::node_id_of;
use crate::wire::message::{ServerAddress, place};
use crate::wire::raft::Member;
use std::collections::{BTreeMap, BTreeSet};

/// The possible addresses of each server, the most likely first: that of the newest member with its
/// node ID, those of older members, then `nodes.conf` as read at start.
pub(super) fn peer_addresses<'a>(
    members: impl Iterator<Item = (&'a u64, &'a Member)>,
    configured: &[NodeConfig],
) -> Vec<NodeConfig> {
    let node = |(id, member): (&u64, &Member)| NodeConfig {
        node_id: node_id_of(*id),
        host: member.host.clone(),
        peer: member.peer,
        client: member.client,
    };
    let members: BTreeMap<&u64, &Member> = members.collect();
    let mut all: Vec<NodeConfig> = Vec::new();
    for place in members.into_iter().rev().map(node).chain(configured.iter().cloned()) {
        if place.node_id > 0 && !place.host.is_empty() && !all.contains(&place) {
            all.push(place);
        }
    }
    all
}

/// Warnings by node ID: the membership has another address than the server itself announces or
/// `nodes.conf` has. `said` holds what connected servers announce.
pub(super) fn address_differences<'a>(
    own: u32,
    members: impl Iterator<Item = (&'a u64, &'a Member)>,
    configured: &[NodeConfig],
    said: &BTreeMap<u32, ServerAddress>,
) -> BTreeMap<u32, String> {
    // The newest member with each node ID.
    let members: BTreeMap<u32, &Member> =
        members.map(|(id, node)| (node_id_of(*id), node)).collect();
    let known = members.into_iter().filter(|(node_id, node)| *node_id > 0 && !node.host.is_empty());
    let difference = |(node_id, node): (u32, &Member)| {
        let noted = place(&node.host, node.peer);
        let correct = |host: &str| format!("`rustchat member address {node_id} {host}`");
        let word = said.get(&node_id).filter(|word| node_id != own && !word.host.is_empty());
        if let Some(word) = word.filter(|word| (&word.host, word.peer) != (&node.host, node.peer)) {
            let now = place(&word.host, word.peer);
            return Some((
                node_id,
                format!(
                    "server {node_id} announces the address {now}, but the cluster's membership has \
                     {noted}: if it has moved, run {}",
                    correct(&word.host)
                ),
            ));
        }
        let file = configured.iter().find(|other| other.node_id == node_id)?;
        if (&file.host, file.peer) == (&node.host, node.peer) {
            return None;
        }
        let there = place(&file.host, file.peer);
        let text = if node_id == own {
            format!(
                "this server is at {there} in its nodes.conf, but the cluster's membership has \
                 {noted}: if it has moved, run {}",
                correct(&file.host)
            )
        } else {
            format!(
                "server {node_id} is at {noted} in the cluster's membership, which is used, but at \
                 {there} in nodes.conf: correct that file, or, if it is right, run {}",
                correct(&file.host)
            )
        };
        Some((node_id, text))
    };
    known.filter_map(difference).collect()
}

/// Logs each warning once.
pub(super) fn log_differences(told: &mut BTreeSet<String>, differences: BTreeMap<u32, String>) {
    for (node_id, text) in differences {
        if !told.contains(&text) {
            tracing::warn!(seat = node_id, "{text}");
            told.insert(text);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(id: u64, host: &str) -> (u64, Member) {
        let member =
            Member { node_id: node_id_of(id), host: host.into(), peer: 7201, ..Member::default() };
        (id, member)
    }

    fn node(node_id: u32, host: &str) -> NodeConfig {
        NodeConfig { node_id, host: host.into(), peer: 7201, client: 0 }
    }

    #[test]
    fn the_log_is_believed_before_the_file_and_the_newest_member_first() {
        let members = BTreeMap::from([member(2, "old"), member(1002, "new"), member(1, "one")]);
        let all =
            peer_addresses(members.iter(), &[node(1, "one"), node(2, "file"), node(3, "three")]);
        let hosts = |wanted| -> Vec<_> {
            all.iter().filter(|s| s.node_id == wanted).map(|s| s.host.as_str()).collect()
        };
        assert_eq!(hosts(2), ["new", "old", "file"]);
        assert_eq!((hosts(1), hosts(3)), (vec!["one"], vec!["three"]));
    }

    #[test]
    fn a_difference_names_the_command_that_ends_it() {
        let members = BTreeMap::from([member(1, "a"), member(2, "b"), member(3, "c")]);
        let file = [node(1, "a"), node(2, "b2"), node(3, "c2")];
        let told = |own, said| address_differences(own, members.iter(), &file, &said);
        let none = BTreeMap::new;
        let node_ids = |told: BTreeMap<u32, String>| told.into_keys().collect::<Vec<_>>();
        assert_eq!(node_ids(told(1, none())), [2, 3]);
        assert!(told(1, none())[&2].contains("correct that file"));
        assert!(told(2, none())[&2].contains("this server is at b2:7201 in its nodes.conf"));
        let word = ServerAddress { seat: 3, host: "c3".into(), peer: 7201, client: 0 };
        let said = told(1, BTreeMap::from([(3, word)]));
        assert!(said[&3].contains("announces the address c3:7201"), "{said:?}");
        assert!(said[&3].contains("`rustchat member address 3 c3`"), "{said:?}");
    }
}
