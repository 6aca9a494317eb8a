//! Admin commands about members and leadership, as JSON.

use crate::caller::Operator;
use crate::hand_over::{self, HandOver};
use crate::peers;
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::cluster::{OrderKind, OrderRequest};
use rustchat_admin_api::{Answer, ResultCode};
use rustchat_chat::ids::NodeId;
use rustchat_report::NodeReport;
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminState;
use rustchat_server::shards::Shards;
use rustchat_wire::code::Role;
use rustchat_wire::raft::{Member, Order, OrderAnswer, Ordered};
use rustchat_wire::status::MemberView;

/// Executes a command and returns the result.
pub(crate) async fn handle(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<OrderRequest>,
) -> Reply {
    let members = state.node().map(|admin| admin.server.node_status().members).unwrap_or_default();
    let ordered = parse_order(&request, &members).map_err(AdminError::malformed)?;
    let admin = state.ready()?;
    match ordered.order {
        Order::Drain(node_id, true) => drain(&state, &admin.shards, node_id, &request).await,
        Order::Remove(node_id) => remove(&admin.shards, node_id, &request).await,
        order => send(&admin.server, order, ordered.dry_run).await,
    }
}

async fn send(server: &ServerHandle, order: Order, dry_run: bool) -> Reply {
    match server.node.order(Ordered { order, dry_run }).await {
        OrderAnswer::Done(text) => Ok(Answer::done(text)),
        OrderAnswer::Refused(text) => Err(AdminError::refused(text)),
        OrderAnswer::NotNow(text) => Err(AdminError::unavailable(text)),
        OrderAnswer::Unknown(text) => Err(AdminError::unknown(text)),
        OrderAnswer::Leader(_) => Err(AdminError::unavailable("the leader has changed")),
    }
}

async fn drain(
    state: &AdminState,
    shards: &Shards,
    node_id: NodeId,
    request: &OrderRequest,
) -> Reply {
    // Only a server itself knows of its drain.
    let rows = peers::survey(state).await;
    let others: Vec<_> =
        rows.iter().filter_map(NodeReport::fresh).filter(|s| s.node_id != node_id).collect();
    let voters: Vec<_> = others.iter().filter(|s| s.role != Role::Learner).collect();
    if !voters.is_empty() && voters.iter().all(|s| s.draining) {
        return Err(AdminError::refused(format!(
            "all other servers are drained, so the clients of server {node_id} would have nowhere \
             to go: undrain one first"
        )));
    }
    let drained: Vec<NodeId> = others.iter().filter(|s| s.draining).map(|s| s.node_id).collect();
    if !request.force
        && let Some(refusal) = hand_over::drain_refusal(shards, node_id, &drained).await
    {
        // Refusals that --yes does not lift come first.
        send(&shards.server, Order::Drain(node_id, true), true).await?;
        return Err(refusal);
    }
    send(&shards.server, Order::Drain(node_id, true), request.dry_run).await
}

async fn remove(shards: &Shards, node_id: NodeId, request: &OrderRequest) -> Reply {
    // No history moves for a removal that would be refused.
    let outlook = send(&shards.server, Order::Remove(node_id), true).await?.text;
    if request.dry_run {
        let history = hand_over::preview(shards, node_id, request.accept_loss).await?;
        return Ok(Answer::done(
            history.map(|more| format!("{outlook}; {more}")).unwrap_or(outlook),
        ));
    }
    if shards.server.node.read_barrier().await.is_err() {
        return Err(AdminError::no_majority());
    }
    match hand_over::advance(shards, node_id, request.accept_loss).await? {
        HandOver::Done => send(&shards.server, Order::Remove(node_id), false).await,
        HandOver::Moving(text) => {
            Ok(Answer { moving: true, ..Answer::new(ResultCode::NotNow, text) })
        }
    }
}

/// Converts a command. A new address without ports keeps those in `members`.
fn parse_order(request: &OrderRequest, members: &[MemberView]) -> Result<Ordered, String> {
    let node_id = || request.node_id.ok_or_else(|| "no node ID".to_owned());
    let host = || request.host.clone().filter(|host| !host.is_empty()).ok_or("no host");
    let order = match request.order {
        OrderKind::Add => Order::Add(Member {
            node_id: node_id()?,
            host: host()?,
            peer: request.peer.ok_or("no peer port")?,
            client: request.client.ok_or("no client port")?,
            ..Member::default()
        }),
        OrderKind::Address => {
            let node_id = node_id()?;
            let old = members.iter().rfind(|member| member.server.node_id == node_id);
            let port = |given: Option<u16>, old: Option<u16>| given.or(old).unwrap_or_default();
            Order::Address(Member {
                node_id,
                host: host()?,
                peer: port(request.peer, old.map(|old| old.server.peer)),
                client: port(request.client, old.map(|old| old.server.client)),
                ..Member::default()
            })
        }
        OrderKind::Promote => Order::Promote(node_id()?),
        OrderKind::Remove => Order::Remove(node_id()?),
        OrderKind::Transfer => Order::Transfer(request.node_id),
        OrderKind::Drain => Order::Drain(node_id()?, true),
        OrderKind::Undrain => Order::Drain(node_id()?, false),
    };
    Ok(Ordered { order, dry_run: request.dry_run })
}
