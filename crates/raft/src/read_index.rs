//! Finds the log index that a quorum read must see (ReadIndex).
//!
//! It is the leader's commit index, if no later leader was elected before the read began. The proof
//! is a majority that was still in the leader's term afterwards. A follower that asks is part of
//! it, so with three voters the leader answers at once.

use super::consensus::{Consensus, Leader};
use super::context::NodeContext;
use super::election::is_majority;
use super::type_config::plain_vote;
use futures::stream::{FuturesUnordered, StreamExt as _};
use openraft::LinearizerOption;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_wire::peer::MessageKind;
use rustchat_wire::raft::{self, Append, AppendAnswer, AskReadIndex};
use rustchat_wire::record::Vote;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::timeout;

/// Deadline of one round between near servers.
pub(super) const ROUND_TIMEOUT: Duration = Duration::from_secs(1);

/// The commit index of this node, which believes that it leads.
pub(super) struct Unconfirmed {
    index: LogIndex,
    vote: Vote,
    /// Two sets while the voters change.
    voters: Vec<BTreeSet<RaftId>>,
}

impl Unconfirmed {
    /// `None` unless this node leads, and a majority has answered it lately.
    pub(super) async fn of_leader(consensus: &Consensus) -> Option<Self> {
        let raft = consensus.raft()?;
        let within_lease = LinearizerOption::new(None, true).with_wait_timeout(ROUND_TIMEOUT);
        #[expect(clippy::disallowed_methods, reason = "a majority confirms this index afterwards")]
        let (id, _) = raft.get_read_log_id(within_lease).await.ok()?;
        let index = LogIndex(id.index());
        let read = raft.with_raft_state(move |state| Self {
            index,
            vote: plain_vote(state.vote_ref()),
            voters: state.membership_state.effective().get_joint_config().clone(),
        });
        read.await.ok().filter(|read| read.vote.term == id.committed_leader_id().term)
    }

    /// The index, if the leader and this follower are a majority.
    pub(super) fn confirmed_by(&self, asker: AskReadIndex) -> Option<LogIndex> {
        let both = BTreeSet::from([self.vote.node, asker.raft_id]);
        (asker.term == self.vote.term && is_majority(&both, &self.voters)).then_some(self.index)
    }

    /// Asks the other voters until a majority `follows`.
    async fn confirm<F>(&self, follows: impl Fn(RaftId) -> F) -> Option<LogIndex>
    where
        F: Future<Output = Option<RaftId>>,
    {
        let mut confirmed = BTreeSet::from([self.vote.node]);
        let voters: BTreeSet<_> = self.voters.iter().flatten().copied().collect();
        let mut answers: FuturesUnordered<_> =
            voters.difference(&confirmed).copied().map(follows).collect();
        while !is_majority(&confirmed, &self.voters) {
            confirmed.extend(answers.next().await?);
        }
        Some(self.index)
    }
}

/// The distance of those whom [`find`] asks.
pub(super) fn round_trip(consensus: &Consensus, leader: Leader) -> Option<Duration> {
    match leader {
        Leader::ThisNode | Leader::NotReady => consensus.majority_round_trip(),
        Leader::Other(node_id) => consensus.mesh()?.round_trip(node_id),
        Leader::None => None,
    }
}

/// One round; `None` if it has failed.
pub(super) async fn find(ctx: &NodeContext, leader: Leader) -> Option<LogIndex> {
    let consensus = &ctx.consensus;
    let deadline = ROUND_TIMEOUT
        + 2 * round_trip(consensus, leader).unwrap_or_default()
        + consensus.disk_slack();
    let round = async {
        match leader {
            Leader::ThisNode | Leader::NotReady => {
                let read = Unconfirmed::of_leader(consensus).await?;
                read.confirm(|voter| heartbeat(consensus, read.vote, voter, deadline)).await
            }
            Leader::Other(node_id) => tokio::select! {
                index = ask_leader(ctx, node_id, deadline) => index,
                () = consensus.stops_following(node_id) => None,
            },
            Leader::None => None,
        }
    };
    timeout(deadline, round).await.ok()?
}

/// Returns the voter if it accepts this leader. openraft's heartbeats would wait for each other.
async fn heartbeat(
    consensus: &Consensus,
    vote: Vote,
    voter: RaftId,
    deadline: Duration,
) -> Option<RaftId> {
    let empty = Append { vote, prev: None, entries: Vec::new(), commit: None }.encode();
    let mesh = consensus.mesh_to(voter)?;
    let answer = mesh.call(voter.node_id(), MessageKind::Heartbeat, empty, deadline).await.ok()?;
    (AppendAnswer::decode(answer) == Ok(AppendAnswer::Success)).then_some(voter)
}

async fn ask_leader(ctx: &NodeContext, leader: NodeId, deadline: Duration) -> Option<LogIndex> {
    let consensus = &ctx.consensus;
    let vote =
        consensus.raft()?.with_raft_state(|state| plain_vote(state.vote_ref())).await.ok()?;
    // Another process that has taken the data over may have voted since.
    let ask = match ctx.store.owns_data() {
        true => AskReadIndex { raft_id: consensus.raft_id(), term: vote.term },
        false => AskReadIndex::default(),
    };
    let answer =
        consensus.mesh()?.call(leader, MessageKind::ReadIndex, ask.encode(), deadline).await;
    raft::decode_read_answer(answer.ok()?).ok()?
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use std::future::ready;

    /// Server 1 leads in term 7.
    fn read(voters: &[&[u64]]) -> Unconfirmed {
        Unconfirmed {
            index: LogIndex(40),
            vote: Vote { term: 7, node: RaftId(1), committed: true },
            voters: voters.iter().map(|set| set.iter().copied().map(RaftId).collect()).collect(),
        }
    }

    #[test]
    fn an_asker_confirms_only_as_a_voter_of_the_term_that_completes_the_majority() {
        let confirms = |voters, id, term| {
            read(voters).confirmed_by(AskReadIndex { raft_id: RaftId(id), term }).is_some()
        };
        assert!(confirms(&[&[1, 2, 3]], 2, 7));
        assert!(!confirms(&[&[1, 2, 3]], 2, 8), "it may have elected another");
        assert!(!confirms(&[&[1, 2, 3]], 1002, 7), "a learner");
        assert!(!confirms(&[&[1, 2, 3]], 0, 0), "a released server");
        assert!(!confirms(&[&[1, 2, 3, 4]], 2, 7));
        assert!(!confirms(&[&[1, 2, 3], &[2, 3, 4]], 2, 7));
    }

    #[test]
    fn a_leader_needs_a_majority_of_each_set_of_voters() {
        let confirms = |voters, followers: &[u64]| {
            let follows = |voter: RaftId| ready(followers.contains(&voter.0).then_some(voter));
            read(voters).confirm(follows).now_or_never().unwrap().is_some()
        };
        assert!(confirms(&[&[1]], &[]));
        assert!(!confirms(&[&[1, 2, 3]], &[]));
        assert!(confirms(&[&[1, 2, 3]], &[3]));
        assert!(!confirms(&[&[1, 2, 3], &[2, 3, 4]], &[3]));
        assert!(confirms(&[&[1, 2, 3], &[2, 3, 4]], &[3, 4]));
    }
}
