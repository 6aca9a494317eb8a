//! Asks the servers for their status from the agent's host, since the administrator's machine may
//! reach nothing but SSH.

use crate::protocol::{ClusterView, Gateways, Member, ServerView};
use rustchat_chat::ids::ClusterId;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::outcome::Failure;
use rustchat_cli_core::shared_args::TrustArgs;
use rustchat_net::security::Security;
use rustchat_net::survey::ask_and_confirm;
use rustchat_report::judge::judge;
use rustchat_report::reason::Reason;
use rustchat_report::shards::is_settled;
use rustchat_report::table::table;
use rustchat_report::{NodeReport, health};
use rustchat_wire::code::{GatewayFault, GatewayState, LinkTrust, Role};
use rustchat_wire::status::{MemberView, Status};
use std::time::Duration;

const ANSWER_TIMEOUT: Duration = Duration::from_secs(4);

pub(super) async fn run() -> Result<ClusterView, Failure> {
    let machine = Machine::find(None)?;
    let nodes = machine.nodes()?;
    let own = machine.own(&nodes, None)?;
    let others = nodes.nodes.iter().filter(|node| *node != own);
    let mut targets: Vec<_> = others.map(|node| node.address().for_clients()).collect();
    let own_address = machine.own_address()?;
    targets.push(own_address.clone());
    let security = TrustArgs::default().of_operator(None)?;
    let mut rows = ask_and_confirm(targets, ANSWER_TIMEOUT, None, security).await;
    for row in rows.iter_mut().filter(|row| row.addr == own_address) {
        row.addr = own.address().for_clients();
    }
    Ok(view(&rows, nodes.cluster_id.map(ClusterId)))
}

/// The cluster as this machine sees it.
pub(crate) async fn of(targets: Vec<String>, security: Security) -> ClusterView {
    view(&ask_and_confirm(targets, ANSWER_TIMEOUT, None, security).await, None)
}

/// `cluster` is the one to describe, if servers of a restored cluster's predecessor answer too.
fn view(all: &[NodeReport], cluster: Option<ClusterId>) -> ClusterView {
    let statuses = all.iter().filter_map(NodeReport::fresh);
    let newest = statuses
        .filter(|status| cluster.is_none_or(|id| id == status.cluster))
        .max_by_key(|status| (!status.members.is_empty(), status.generation));
    // A server that has no data yet knows neither its cluster nor its generation.
    let is_current = |status: &Status| {
        status.members.is_empty()
            || newest.is_some_and(|it| {
                (it.cluster, it.generation) == (status.cluster, status.generation)
            })
    };
    let rows: Vec<_> =
        all.iter().filter(|row| row.fresh().is_none_or(is_current)).cloned().collect();
    let leader = judge(&rows).leader.and_then(|index| rows.get(index)?.fresh());
    let members: Vec<_> = leader.iter().flat_map(|leader| &leader.members).map(member).collect();
    let servers: Vec<_> = rows.iter().filter_map(NodeReport::fresh).map(server).collect();
    let is_lost = |member: &Member| servers.iter().all(|server| server.node_id != member.node_id);
    ClusterView {
        table: table(all, &judge(all)),
        cluster: newest.map(|status| status.cluster.to_string()),
        generation: newest.map_or(0, |status| status.generation),
        leader: leader.map(|leader| leader.node_id),
        // It cannot settle while a further member is lost. A recovery makes those learners.
        is_settled: is_settled(&rows) || members.iter().any(is_lost),
        is_upgrading: leader.is_some_and(|leader| leader.format < leader.known_format),
        links: leader.map(trusted_links).unwrap_or_default(),
        members,
        servers,
    }
}

fn trusted_links(leader: &Status) -> Vec<String> {
    let trusted = leader.clusters.iter().filter(|link| link.trust == LinkTrust::Trusted);
    trusted.map(|link| link.name.clone()).collect()
}

fn member(member: &MemberView) -> Member {
    Member {
        node_id: member.server.node_id,
        host: member.server.host.clone(),
        is_voter: member.voter,
    }
}

fn server(status: &Status) -> ServerView {
    let shards = status.shards.as_ref().filter(|shards| shards.is_sharded());
    let own = shards.and_then(|shards| shards.up().find(|it| it.raft_id == status.raft_id));
    let failed = health::ready(status).into_iter().filter(|check| !check.ok);
    ServerView {
        node_id: status.node_id,
        version: status.version.clone(),
        has_joined: health::is_joined(status),
        has_leader: status.leader.is_some(),
        is_voter: status.members.iter().any(|own| own.raft_id == status.raft_id && own.voter),
        obstacles: failed.map(|check| format!("{}: {}", check.name, check.text)).collect(),
        has_all_copies: health::copies(status).ok,
        has_last_copy: shards.is_some_and(|shards| !shards.last_copies(status.node_id).is_empty()),
        is_drained: status.draining && status.sessions == 0 && status.role != Role::Leader,
        has_failed_reload: Reason::ReloadFailed.is_reported_by(status),
        voters: status.members.iter().filter(|it| it.voter).map(|it| it.server.node_id).collect(),
        shards: own.map(|own| own.held.iter().collect()),
        gateways: gateways(status),
    }
}

fn gateways(status: &Status) -> Gateways {
    let has = |fault| status.gateways.iter().any(|gateway| gateway.has(fault));
    if has(GatewayFault::CertificatePending) && !has(GatewayFault::OrderFailed) {
        Gateways::Waiting
    } else if status.gateways.iter().any(|gateway| gateway.state == GatewayState::Unusable) {
        if has(GatewayFault::OrderFailed) { Gateways::OrderFailed } else { Gateways::Unusable }
    } else {
        Gateways::Usable
    }
}
