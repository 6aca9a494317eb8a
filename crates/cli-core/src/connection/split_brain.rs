//! Checks that the hosts of a cluster directory form one cluster, before admin commands go to any of
//! them. The directory may be a copy from before a recovery or restore. The servers that were left
//! behind would then accept a command, and the real cluster would never get it.
//!
//! A server reports on the servers that it reaches, so a healthy cluster needs no further login.

use super::http::{self, Endpoint};
use super::ssh::{SshLogin, is_full_screen};
use super::tunnel::Tunnel;
use crate::console::output::warn;
use crate::machine::installed::Machine;
use crate::outcome::{Failure, Kind};
use rustchat_admin_api::{Empty, Request, STATUS};
use rustchat_chat::ids::NodeId;
use rustchat_report::reason::Reason;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::time::Duration;
use tokio::sync::OnceCell;

/// A host that is down delays the command by this time. The command itself waits longer for a host.
const CONNECT_TIME: Duration = Duration::from_secs(4);
const ANSWER_TIME: Duration = Duration::from_secs(10);

static PASSED: OnceCell<()> = OnceCell::const_new();

/// The part of a server's status document that all released versions have.
#[derive(Deserialize)]
struct Report {
    cluster: Identity,
    nodes: Vec<NodeReport>,
}

#[derive(PartialEq, Deserialize)]
struct Identity {
    id: Option<String>,
    generation: Option<u64>,
}

#[derive(Deserialize)]
struct NodeReport {
    id: Option<String>,
    /// `None` if the server was not reached, and empty if it has no data yet.
    members: Option<Vec<IgnoredAny>>,
    reasons: Option<Vec<String>>,
}

impl Report {
    fn reaches(&self, node_id: NodeId) -> bool {
        let node_id = Some(node_id.to_string());
        self.nodes.iter().any(|node| node.id == node_id && node.members.is_some())
    }

    /// A server that is left behind is known to differ, and one without data knows neither its
    /// cluster nor its generation. The identity and the mismatch in the report may be theirs.
    fn is_comparable(&self, left_behind: &[NodeId]) -> bool {
        let is_empty = |node: &NodeReport| node.members.as_ref().is_some_and(Vec::is_empty);
        !self.nodes.iter().any(is_empty) && !left_behind.iter().any(|id| self.reaches(*id))
    }

    fn has_mismatch(&self) -> bool {
        let codes = [Reason::ClusterMismatch.code(), Reason::GenerationMismatch.code()];
        let mut reasons = self.nodes.iter().filter_map(|node| node.reasons.as_ref()).flatten();
        reasons.any(|reason| codes.contains(&reason.as_str()))
    }
}

pub(super) async fn check_once(machine: &Machine, login: &SshLogin) -> Result<(), Failure> {
    let check = || async { check(Tunnel::to_all(machine, login).await?).await };
    PASSED.get_or_try_init(check).await.copied()
}

async fn check(tunnels: Vec<Tunnel>) -> Result<(), Failure> {
    let (left_behind, tunnels): (Vec<_>, Vec<_>) =
        tunnels.into_iter().partition(|tunnel| tunnel.is_left_behind);
    let left_behind: Vec<_> = left_behind.iter().map(|tunnel| tunnel.node_id).collect();
    let mut reports: Vec<Report> = Vec::new();
    for tunnel in &tunnels {
        if reports.iter().any(|report| report.reaches(tunnel.node_id)) {
            continue;
        }
        let tunnel = tunnel.with_connect_time(CONNECT_TIME);
        let request = Request::get(STATUS, &Empty {});
        if let Ok(document) = http::ask(&Endpoint::Ssh(tunnel), &request, ANSWER_TIME).await {
            reports.extend(Report::deserialize(document).ok());
        }
    }
    if is_split(&reports, &left_behind) {
        let text = "nothing was done, because the hosts of this directory form two clusters: a \
                    recovery or restore has left old servers behind. Run `rustchat setup recover` to \
                    stop those, or use the directory in which the recovery or restore ran";
        return Err(Failure::text(Kind::Refused, text));
    }
    reports.retain(|report| report.is_comparable(&left_behind));
    let is_missing = |tunnel: &&Tunnel| !reports.iter().any(|it| it.reaches(tunnel.node_id));
    let missing: Vec<_> = tunnels.iter().filter(is_missing).map(|it| it.host.as_str()).collect();
    if !missing.is_empty() && !is_full_screen() {
        warn(&format!(
            "warning: no usable answer from {}. If someone has recovered or restored the cluster \
             there, this command goes to the old cluster",
            missing.join(", ")
        ));
    }
    Ok(())
}

/// `left_behind` are the servers that are known to differ. Commands never go to those.
fn is_split(reports: &[Report], left_behind: &[NodeId]) -> bool {
    let mut known: Option<&Identity> = None;
    for report in reports.iter().filter(|report| report.is_comparable(left_behind)) {
        if report.has_mismatch() {
            return true;
        }
        if report.cluster.id.is_some() && **known.get_or_insert(&report.cluster) != report.cluster {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn report(id: &str, generation: u64, reached: &[u32], reasons: &[&str]) -> Report {
        let node = |id: &u32| json!({ "id": id.to_string(), "members": [1], "reasons": reasons });
        let nodes = Vec::from_iter(reached.iter().map(node));
        let document = json!({ "cluster": { "id": id, "generation": generation }, "nodes": nodes });
        Report::deserialize(document).unwrap()
    }

    #[test]
    fn only_a_difference_that_nothing_explains_is_a_split() {
        let old = || report("a", 1, &[2, 3], &[]);
        assert!(!is_split(&[old(), report("a", 1, &[1], &[])], &[]), "a partition");
        assert!(is_split(&[old(), report("a", 2, &[1], &[])], &[]), "a recovery");
        assert!(is_split(&[old(), report("b", 1, &[1], &[])], &[]), "a restore");

        let mut mixed = [report("b", 1, &[1, 2, 3], &["cluster_mismatch"])];
        assert!(is_split(&mixed, &[]));
        assert!(!is_split(&mixed, &[NodeId(3)]));
        mixed[0].nodes[2].members = Some(Vec::new());
        assert!(!is_split(&mixed, &[]), "a server that joins");
    }
}
