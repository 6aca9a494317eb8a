//! Recognizes the ordinary states in which a cluster has no leader although nothing is lost. The
//! verdict alone would suggest a failed election or a recovery.

use super::NodeReport;
use super::judge::{Judgement, Verdict};
use super::reason::Reason;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standstill {
    /// No running server has had a cluster yet.
    FirstStart,
    /// With the servers that wait for their database, a majority is running.
    Database { waiting: u32 },
}

impl Standstill {
    pub fn of(rows: &[NodeReport], judgement: &Judgement) -> Option<Self> {
        if judgement.known_leader.is_some() {
            return None;
        }
        let running = || rows.iter().filter_map(NodeReport::fresh);
        let reporting = |reason: Reason| running().filter(|s| reason.is_reported_by(s)).count();
        let needed = judgement.needed()?;
        if reporting(Reason::NotCreated) == running().count() {
            return Some(Self::FirstStart);
        }
        let waiting = u32::try_from(reporting(Reason::StorageUnavailable)).ok()?;
        let is_cause = judgement.verdict == Verdict::NoQuorum && judgement.live + waiting >= needed;
        is_cause.then_some(Self::Database { waiting })
    }

    /// The reason that explains the others.
    pub const fn reason(self) -> Reason {
        match self {
            Self::FirstStart => Reason::NotCreated,
            Self::Database { .. } => Reason::StorageUnavailable,
        }
    }

    /// The cause, and how to end it.
    pub fn text(self, judgement: &Judgement) -> String {
        let voters = judgement.voters.unwrap_or(0);
        match self {
            Self::FirstStart if judgement.live >= voters => {
                "not created yet; all servers have started: if this lasts, compare their nodes.conf"
                    .to_owned()
            }
            Self::FirstStart => format!(
                "not created yet; {} of {voters} servers have started: start the others",
                judgement.live
            ),
            Self::Database { waiting } => format!(
                "no majority while {waiting} of {voters} servers wait for their database; they \
                 continue when it answers, and need no recovery"
            ),
        }
    }
}
