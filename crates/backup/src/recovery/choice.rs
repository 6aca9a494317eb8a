//! Chooses which of the remaining servers to continue with, and says what may be lost. Does no I/O.

use super::error::PlanError;
use super::history;
use super::plan::Plan;
use rustchat_chat::ids::{LogIndex, RaftId};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The result of comparing plans.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    /// Index of the plan of the server to continue with.
    pub best: usize,
    /// Raft IDs of the voters without a plan.
    pub missing: BTreeSet<RaftId>,
    /// Node IDs of servers from an earlier generation: an earlier recovery left them behind.
    pub outdated: Vec<String>,
    /// Whether the remaining servers are a majority, so that no recovery is needed.
    pub majority: bool,
    /// The missing servers may have acknowledged messages that are in none of the plans.
    pub may_lose: bool,
}

/// Chooses the plan with the latest generation, then with the greatest (last term, last index). A
/// longer log of an earlier term is not newer: its end was overwritten. On a tie the lowest node ID
/// wins, so that every comparison chooses the same server.
///
/// # Errors
///
/// There are no plans, or they belong to several clusters, or two to one server.
pub fn choose(plans: &[Plan]) -> Result<Choice, PlanError> {
    check_belong_together(plans)?;
    let (best, newest) =
        plans.iter().enumerate().max_by_key(|(_, plan)| rank(plan)).ok_or(PlanError::NoPlans)?;
    let (current, outdated): (Vec<_>, Vec<_>) =
        plans.iter().partition(|plan| plan.generation == newest.generation);
    let present: BTreeSet<RaftId> = current.iter().map(|plan| plan.raft_id).collect();
    let voters = &newest.voters;
    let missing = voters.iter().flatten().copied().filter(|id| !present.contains(id)).collect();
    Ok(Choice {
        best,
        outdated: outdated.iter().map(|plan| plan.id.clone()).collect(),
        majority: !voters.is_empty() && can_commit(&present, voters),
        // If the missing servers could not commit alone, a present one has every committed entry.
        may_lose: can_commit(&missing, voters),
        missing,
    })
}

fn check_belong_together(plans: &[Plan]) -> Result<(), PlanError> {
    if plans.windows(2).any(|pair| pair[0].cluster != pair[1].cluster) {
        return Err(PlanError::SeveralClusters);
    }
    let servers: BTreeSet<RaftId> = plans.iter().map(|plan| plan.raft_id).collect();
    if servers.len() < plans.len() { Err(PlanError::SameServer) } else { Ok(()) }
}

fn rank(plan: &Plan) -> impl Ord + use<> {
    // A merge replays the log for holders that were behind, so the longest one is the best.
    let log_start = if plan.history.is_some() { plan.snapshot } else { None };
    (plan.generation, plan.last, Reverse((log_start, plan.raft_id.node_id())))
}

/// An entry is committed only if a majority of each set of voters has it.
fn can_commit(servers: &BTreeSet<RaftId>, voters: &[Vec<RaftId>]) -> bool {
    voters.iter().all(|set| 2 * set.iter().filter(|id| servers.contains(id)).count() > set.len())
}

pub fn chosen<'a>(plans: &'a [Plan], choice: &Choice) -> Result<&'a Plan, PlanError> {
    plans.get(choice.best).ok_or(PlanError::NoPlans)
}

/// For the administrator, before the cluster continues with `best` alone.
pub fn warnings(plans: &[Plan], best: &Plan, choice: &Choice) -> Vec<String> {
    let mut all = Vec::new();
    let missing: Vec<_> = choice.missing.iter().map(|id| id.node_id().to_string()).collect();
    let missing = missing.join(", ");
    let is_whole = history::lost(plans, best).is_empty();
    if choice.majority && !is_whole {
        all.push("these servers are a majority: they can run without a recovery".to_owned());
    } else if choice.majority {
        all.push(
            "these servers are a majority: start them as they are, nothing is lost; a recovery \
             is not needed"
                .to_owned(),
        );
    } else if choice.may_lose {
        all.push(format!(
            "no plan of servers {missing}: together they may have acknowledged messages after \
             entry {}, which will be lost; if one of them can still be read, make its plan first",
            best.last.map_or(LogIndex::ZERO, |at| at.index)
        ));
    } else if !missing.is_empty() && is_whole {
        all.push(format!(
            "no plan of servers {missing}: they were no majority, so every acknowledged message is \
             in one of these plans, and nothing is lost"
        ));
    }
    all.extend(history::warnings(plans, best));
    if best.uncommitted() > 0 {
        all.push(format!(
            "{} entries at the end of the log are kept, although it is unknown whether they were \
             committed",
            best.uncommitted()
        ));
    }
    if !choice.outdated.is_empty() {
        all.push(format!(
            "servers {} are of an earlier generation and were left behind by an earlier recovery",
            choice.outdated.join(", ")
        ));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::super::plan::{HeldHistory, LogPosition};
    use super::*;

    fn plan(node_id: u64, generation: u64, term: u64, index: u64, voters: &[u64]) -> Plan {
        Plan {
            applied: None,
            at: String::new(),
            cluster: "c".into(),
            cluster_name: "west".into(),
            commit: None,
            generation,
            history: None,
            id: node_id.to_string(),
            incarnation: node_id.to_string(),
            last: Some(LogPosition { term, index: LogIndex(index) }),
            members: Vec::new(),
            options: Vec::new(),
            raft_id: RaftId(node_id),
            schema: 1,
            snapshot: None,
            store: "embedded".into(),
            term,
            voters: vec![voters.iter().copied().map(RaftId).collect()],
        }
    }

    #[test]
    fn a_later_term_counts_more_than_a_longer_log() {
        let plans = [plan(1, 1, 3, 900, &[1, 2, 3]), plan(2, 1, 4, 10, &[1, 2, 3])];
        assert_eq!(choose(&plans).unwrap().best, 1);
        let plans = [plan(1, 1, 9, 900, &[1, 2, 3]), plan(2, 2, 4, 10, &[2])];
        let choice = choose(&plans).unwrap();
        assert_eq!((choice.best, choice.outdated), (1, vec!["1".to_owned()]));
    }

    #[test]
    fn of_equals_only_one_is_chosen_whatever_their_order() {
        let one = plan(1, 1, 3, 9, &[1, 2, 3]);
        let two = plan(2, 1, 3, 9, &[1, 2, 3]);
        assert_eq!(choose(&[one.clone(), two.clone()]).unwrap().best, 0);
        assert_eq!(choose(&[two, one]).unwrap().best, 1);
    }

    #[test]
    fn of_equals_the_one_whose_log_reaches_a_holder_that_is_behind_is_chosen() {
        let at = |index| Some(LogPosition { term: 3, index: LogIndex(index) });
        let sharded = |node_id, slots: &[u8], purged, last| Plan {
            applied: at(last),
            history: Some(HeldHistory {
                files: vec![],
                messages: vec![1; 256],
                slots: slots.to_vec(),
            }),
            snapshot: at(purged),
            ..plan(node_id, 1, 3, last, &[1, 2, 3, 4, 5, 6, 7])
        };
        let plans = [sharded(1, &[], 70, 90), sharded(2, &[], 30, 90), sharded(3, &[5], 10, 40)];
        assert_eq!(choose(&plans).unwrap().best, 1);
        let warns = |best| {
            history::warnings(&plans, best).iter().any(|text| text.contains("further behind"))
        };
        assert!(warns(&plans[0]) && !warns(&plans[1]));
    }

    #[test]
    fn possible_loss_is_what_the_missing_servers_could_commit_alone() {
        let look = |node_ids: &[u64], voters: &[u64]| {
            let plans: Vec<_> =
                node_ids.iter().map(|node_id| plan(*node_id, 1, 3, 9, voters)).collect();
            let choice = choose(&plans).unwrap();
            (choice.majority, choice.may_lose, choice.missing.len())
        };
        assert_eq!(look(&[3], &[1, 2, 3]), (false, true, 2));
        assert_eq!(look(&[2, 3], &[1, 2, 3]), (true, false, 1));
        assert_eq!(look(&[1, 2], &[1, 2, 3, 4]), (false, false, 2));
        assert_eq!(look(&[1], &[1, 2, 3, 4]), (false, true, 3));
        assert_eq!(look(&[1, 2], &[1, 2, 3, 4, 5]), (false, true, 3));
    }

    #[test]
    fn plans_that_do_not_belong_together_are_refused() {
        let mut other = plan(2, 1, 3, 9, &[1, 2, 3]);
        other.cluster = "d".into();
        assert!(choose(&[plan(1, 1, 3, 9, &[1, 2, 3]), other]).is_err());
        let twice = plan(1, 1, 3, 9, &[1, 2, 3]);
        assert!(choose(&[twice.clone(), twice]).is_err());
        assert!(choose(&[]).is_err());
    }
}
