//! Decides when a leader hands over to a server with the setting `preferred_leader`. Pure.

use rustchat_chat::ids::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// A preferred server must be fit to lead for this long, without a break.
const PROBATION: Duration = Duration::from_secs(5);
/// Each setback doubles that time, up to 21 minutes. So a server that keeps crashing soon does not
/// last through it.
const MAX_DOUBLINGS: u32 = 8;
/// A server's setbacks are forgotten this long after the last one.
const MEMORY: Duration = Duration::from_secs(3600);

#[derive(Clone, Copy, Debug)]
struct Setbacks {
    count: u32,
    last: Instant,
}

/// Every server keeps this record, since any of them may lead next.
#[derive(Debug, Default)]
pub(super) struct Preference {
    leader: Option<NodeId>,
    fit_since: BTreeMap<NodeId, Instant>,
    setbacks: BTreeMap<NodeId, Setbacks>,
}

impl Preference {
    /// Takes the present leader and the preferred servers that are fit to lead. Returns those that
    /// have been so for long enough.
    pub(super) fn on_view(
        &mut self,
        leader: NodeId,
        fit: &BTreeSet<NodeId>,
        now: Instant,
    ) -> BTreeSet<NodeId> {
        self.setbacks.retain(|_, setbacks| now - setbacks.last < MEMORY);
        if let Some(former) = self.leader.replace(leader)
            && former != leader
        {
            self.on_setback(former, now);
            self.fit_since.clear();
        }
        self.fit_since.retain(|node_id, _| fit.contains(node_id));
        let mut proven = BTreeSet::new();
        for node_id in fit {
            let since = *self.fit_since.entry(*node_id).or_insert(now);
            let doublings = self.setbacks.get(node_id).map_or(0, |setbacks| setbacks.count);
            if now - since >= PROBATION * (1 << doublings) {
                proven.insert(*node_id);
            }
        }
        proven
    }

    /// Notes that a server has lost the leadership, or has failed to take it.
    pub(super) fn on_setback(&mut self, node_id: NodeId, now: Instant) {
        let before = self.setbacks.get(&node_id).map_or(0, |setbacks| setbacks.count);
        let count = (before + 1).min(MAX_DOUBLINGS);
        self.setbacks.insert(node_id, Setbacks { count, last: now });
        self.fit_since.remove(&node_id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PREFERRED: NodeId = NodeId(1);
    const OTHER: NodeId = NodeId(2);

    /// The seconds within three hours at which the preferred server gets the leadership.
    fn returns(is_down: fn(u64) -> bool) -> Vec<u64> {
        let start = Instant::now();
        let mut preference = Preference::default();
        let mut leader = OTHER;
        let mut returns = Vec::new();
        for second in 0..3 * 3600 {
            let mut fit = BTreeSet::from([PREFERRED]);
            if is_down(second) {
                fit.clear();
                leader = OTHER;
            }
            let now = start + Duration::from_secs(second);
            if preference.on_view(leader, &fit, now).contains(&PREFERRED) && leader == OTHER {
                leader = PREFERRED;
                returns.push(second);
            }
        }
        returns
    }

    #[test]
    fn a_server_must_be_fit_without_a_break() {
        assert_eq!(returns(|_| false), [5]);
        assert_eq!(returns(|second| second == 4), [10]);
        assert!(returns(|second| second.is_multiple_of(5)).is_empty());
    }

    #[test]
    fn a_server_that_keeps_crashing_gets_another_chance_only_after_an_hour() {
        assert_eq!(returns(|second| second % 30 == 29)[..4], [5, 40, 80, 3695]);
    }

    #[test]
    fn rare_restarts_do_not_add_up() {
        assert_eq!(returns(|second| second % 4000 == 3999), [5, 4010, 8010]);
    }
}
