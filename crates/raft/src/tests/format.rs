//! The format of the state, while servers of different versions run.

use super::cluster::{Backend, Cluster};
use super::state_machine::TestMachine;
use crate::config::RaftConfig;
use rustchat_chat::ids::{Format, NodeId};

impl Cluster {
    /// Starts a node whose program knows formats up to this one.
    async fn start_knowing(&mut self, node_id: NodeId, format: u32) {
        let config = RaftConfig { format: Format(format), ..self.config(node_id, false) };
        self.start_as(config).await;
    }

    fn format(&self, node_id: NodeId) -> Format {
        self.node(node_id).inner.ctx.consensus.applied.facts().format
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_format_rises_once_the_last_server_knows_the_next_one() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    for (node_id, format) in [(1, 2), (2, 2), (3, 1)] {
        cluster.start_knowing(NodeId(node_id), format).await;
    }
    cluster.leader().await;
    cluster.until_settled().await;
    assert!(!cluster.node(NodeId(1)).format_rises_soon(), "server 3 does not know it");
    cluster.commit_text(NodeId(3), "an old server takes part").await;
    cluster.agree().await;
    assert_eq!([1, 2, 3].map(NodeId).map(|node_id| cluster.format(node_id)), [Format::FIRST; 3]);

    cluster.kill(NodeId(3)).await;
    cluster.start_knowing(NodeId(3), 2).await;
    let is_raised =
        || [1, 2, 3].map(NodeId).iter().all(|node_id| cluster.format(*node_id) == Format(2));
    cluster.wait("the format is not raised", is_raised).await;
    cluster.agree().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_proposal_to_found_the_cluster_is_repeated_in_the_same_term() {
    let mut cluster = Cluster::new(Backend::Memory, 1);
    let mut machine = TestMachine::load(cluster.store(NodeId(1)).clone()).await;
    machine.misses_founding = true;
    cluster.start_machine(
        RaftConfig { format: Format::FIRST, ..cluster.config(NodeId(1), false) },
        machine,
    );
    cluster.wait("the cluster is not founded", || cluster.format(NodeId(1)) == Format::FIRST).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_new_cluster_begins_with_the_highest_format_of_its_founders() {
    // In the second cluster, server 3 never starts.
    for (founders, expected) in [(&[(1, 3), (2, 2), (3, 3)][..], 2), (&[(1, 3), (2, 3)][..], 3)] {
        let mut cluster = Cluster::new(Backend::Memory, 3);
        for (node_id, format) in founders {
            cluster.start_knowing(NodeId(*node_id), *format).await;
        }
        let is_founded =
            || cluster.node(NodeId(1)).inner.ctx.consensus.applied.facts().identity.is_some();
        cluster.wait("the cluster is not founded", is_founded).await;
        cluster.commit_text(NodeId(1), "the first message").await;
        assert_eq!(cluster.format(NodeId(1)), Format(expected), "{founders:?}");
    }
}
