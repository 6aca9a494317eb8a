//! Asks the servers for their status from the agent's host, since the administrator's machine may
//! reach nothing but SSH.

use crate::protocol::{ClusterView, Gateways, Member, ServerView};
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::outcome::Failure;
use rustchat_cli_core::shared_args::TrustArgs;
use rustchat_net::survey::ask_and_confirm;
use rustchat_report::judge::judge;
use rustchat_report::shards::is_settled;
use rustchat_report::table::table;
use rustchat_report::{NodeReport, health};
use rustchat_wire::code::{GatewayFault, GatewayState, Role};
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
    let judgement = judge(&rows);
    let leader = judgement.leader.and_then(|index| rows.get(index)?.fresh());
    Ok(ClusterView {
        table: table(&rows, &judgement),
        leader: leader.map(|leader| leader.node_id),
        members: leader.iter().flat_map(|leader| &leader.members).map(member).collect(),
        servers: rows.iter().filter_map(NodeReport::fresh).map(server).collect(),
        // It cannot settle while a further server is lost.
        is_settled: is_settled(&rows)
            || judgement.voters.is_some_and(|all| judgement.answered < all),
        is_upgrading: leader.is_some_and(|leader| leader.format < leader.known_format),
    })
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
        gateways: gateways(status),
    }
}

fn gateways(status: &Status) -> Gateways {
    let has = |fault| status.gateways.iter().any(|gateway| gateway.has(fault));
    if has(GatewayFault::CertificatePending) && !has(GatewayFault::OrderFailed) {
        Gateways::Waiting
    } else if status.gateways.iter().any(|gateway| gateway.state == GatewayState::Unusable) {
        Gateways::Unusable
    } else {
        Gateways::Usable
    }
}
