//! Decides when a cluster is founded, and with which members. Pure.

use super::config::{Founders, RaftConfig};
use bytes::Bytes;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::peer::PeerHello;
use rustchat_wire::raft::{Member, Membership};
use std::collections::BTreeMap;

/// A hash of what all servers must agree on before the cluster is founded.
pub(super) fn digest(config: &RaftConfig) -> Bytes {
    let mut hasher = blake3::Hasher::new();
    let mut add = |part: &[u8]| {
        hasher.update(&(part.len() as u64).to_be_bytes());
        hasher.update(part);
    };
    add(config.cluster_name.as_bytes());
    let nodes: BTreeMap<NodeId, &ServerAddress> =
        config.nodes.iter().map(|s| (s.node_id, s)).collect();
    for node in nodes.values() {
        add(&node.node_id.0.to_be_bytes());
        add(node.host.as_bytes());
        add(&node.peer.to_be_bytes());
        add(&node.client.to_be_bytes());
    }
    // Differs from the digests of the other servers, so that they do not found a cluster with this
    // one.
    if config.founders == Founders::Nobody {
        add(b"founded");
    }
    Bytes::copy_from_slice(hasher.finalize().as_bytes())
}

/// Whether a node without data may write the first membership: enough servers of `nodes.conf` are
/// connected, and all connected servers have no data and the same `nodes.conf`. Several nodes that
/// do so write the same membership.
pub(super) fn may_found(config: &RaftConfig, peers: &BTreeMap<NodeId, PeerHello>) -> bool {
    let ours = digest(config);
    let configured = |node_id: &NodeId| config.nodes.iter().any(|s| s.node_id == *node_id);
    let same =
        |hello: &PeerHello| hello.pristine && !hello.rejoin && hello.membership_digest == ours;
    let live = 1 + peers.keys().filter(|node_id| configured(node_id)).count();
    let enough = match config.founders {
        Founders::Majority => config.cluster.is_none() && 2 * live > config.nodes.len(),
        Founders::All => live == config.nodes.len(),
        Founders::Nobody => false,
    };
    enough && !config.rejoin && peers.values().all(same)
}

/// Whether a node without data looks for others to found the cluster with. If `nodes.conf` names a
/// cluster, the node waits for the leader of that cluster instead.
pub(super) fn may_look_for_founders(config: &RaftConfig) -> bool {
    !config.rejoin && (config.cluster.is_none() || config.founders == Founders::All)
}

/// The first membership. Incarnations are left out, so that every founder writes the same.
pub(super) fn first_membership(config: &RaftConfig) -> Membership {
    let member = |node: &ServerAddress| Member {
        raft_id: RaftId::new(node.node_id, 0),
        node_id: node.node_id,
        host: node.host.clone(),
        peer: node.peer,
        client: node.client,
        incarnation: None,
        manual_promotion: false,
    };
    let nodes: BTreeMap<NodeId, &ServerAddress> =
        config.nodes.iter().map(|s| (s.node_id, s)).collect();
    let members: Vec<Member> = nodes.into_values().map(member).collect();
    Membership { configs: vec![members.iter().map(|m| m.raft_id).collect()], members }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::Format;

    fn config(n: u32) -> RaftConfig {
        let node =
            |node_id| ServerAddress { node_id, host: "127.0.0.1".into(), peer: 7200, client: 7100 };
        RaftConfig {
            cluster_name: "west".into(),
            cluster: None,
            node_id: NodeId(1),
            nodes: (1..=n).map(NodeId).map(node).collect(),
            listen: ([127, 0, 0, 1], 7200).into(),
            peers: None,
            incarnation: [1; 16],
            raft_id: RaftId(1),
            rejoin: false,
            snapshot_log_bytes: 1 << 20,
            preferred_leader: false,
            draining: false,
            dir: None,
            founders: Founders::default(),
            doubted: false,
            resumes: false,
            format: Format::FIRST,
        }
    }

    fn peers(config: &RaftConfig, node_ids: &[u32]) -> BTreeMap<NodeId, PeerHello> {
        let hello = |node_id: &NodeId| PeerHello {
            node_id: *node_id,
            raft_id: RaftId::new(*node_id, 0),
            membership_digest: digest(config),
            pristine: true,
            ..PeerHello::default()
        };
        node_ids.iter().copied().map(NodeId).map(|node_id| (node_id, hello(&node_id))).collect()
    }

    #[test]
    fn a_cluster_is_founded_by_a_pristine_majority_that_agrees() {
        let five = config(5);
        assert!(!may_found(&five, &peers(&five, &[2])), "two of five");
        assert!(may_found(&five, &peers(&five, &[2, 4])), "three of five");
        let four = config(4);
        assert!(!may_found(&four, &peers(&four, &[2])), "two of four");
        assert!(may_found(&config(1), &BTreeMap::new()), "one of one");
        let mut mixed = peers(&five, &[2, 3, 4]);
        mixed.get_mut(&NodeId(4)).unwrap().pristine = false;
        assert!(!may_found(&five, &mixed), "one has data");
        mixed = peers(&five, &[2, 3, 4]);
        mixed.get_mut(&NodeId(4)).unwrap().membership_digest = digest(&config(4));
        assert!(!may_found(&five, &mixed), "another nodes.conf");
        let founded = RaftConfig { cluster: Some(Default::default()), ..config(5) };
        assert!(!may_found(&founded, &peers(&founded, &[2, 3])), "the cluster exists");
        let rejoining = RaftConfig { rejoin: true, ..config(5) };
        assert!(!may_found(&rejoining, &peers(&rejoining, &[2, 3])));
    }

    #[test]
    fn possible_data_loss_restricts_bootstrap() {
        let all = RaftConfig { founders: Founders::All, ..config(3) };
        assert!(!may_found(&all, &peers(&all, &[2])), "the third may have data");
        assert!(may_found(&all, &peers(&all, &[2, 3])));
        // `cluster_id` in nodes.conf is made with the keys: it does not prove that the cluster
        // exists.
        let named = RaftConfig { cluster: Some(Default::default()), ..all };
        assert!(may_found(&named, &peers(&named, &[2, 3])) && may_look_for_founders(&named));
        let by_majority = RaftConfig { founders: Founders::Majority, ..named };
        assert!(!may_look_for_founders(&by_majority));
        let knows = RaftConfig { founders: Founders::Nobody, ..config(3) };
        assert!(!may_found(&knows, &peers(&knows, &[2, 3])));
        let others = config(3);
        assert!(
            !may_found(&others, &peers(&knows, &[2])),
            "nor with a server that knows that it exists"
        );
    }

    #[test]
    fn every_founder_writes_the_same_membership() {
        let other = RaftConfig {
            node_id: NodeId(3),
            raft_id: RaftId(3),
            incarnation: [3; 16],
            ..config(3)
        };
        assert_eq!(first_membership(&config(3)), first_membership(&other));
        assert_eq!(digest(&config(3)), digest(&other));
        assert_ne!(digest(&config(3)), digest(&config(5)));
    }
}
