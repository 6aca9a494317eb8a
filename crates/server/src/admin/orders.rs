//! Admin commands about members and leadership, as JSON.

use super::caller::Operator;
use super::hand_over::{self, HandOver};
use super::reply::{AdminError, AnswerText, answer, document};
use super::state::AdminState;
use crate::context::ServerContext;
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use rustchat_chat::limits;
use rustchat_net::survey::ask_all;
use rustchat_report::NodeReport;
use rustchat_wire::code::Role;
use rustchat_wire::raft::{Member, Order, OrderAnswer, Ordered};
use rustchat_wire::status::MemberView;
use serde::Deserialize;
use serde_json::json;

/// The JSON body of a command.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct OrderRequest {
    order: OrderKind,
    #[serde(rename = "seat")]
    node_id: Option<u32>,
    host: Option<String>,
    client: Option<u16>,
    peer: Option<u16>,
    #[serde(default)]
    dry_run: bool,
    /// Drain a server that has the last live copy of some history.
    #[serde(default)]
    force: bool,
    /// Remove a server although some history may be lost with it.
    #[serde(default)]
    accept_loss: bool,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
enum OrderKind {
    Add,
    Address,
    Promote,
    Remove,
    Transfer,
    Drain,
    Undrain,
}

impl OrderRequest {
    /// The command as an administrator types it.
    fn command_line(&self) -> String {
        let node_id = self.node_id.map_or(String::new(), |node_id| format!(" {node_id}"));
        let host = self.host.as_deref().unwrap_or_default();
        let command = match self.order {
            OrderKind::Add => format!("member add{node_id} {host}"),
            OrderKind::Address => format!("member address{node_id} {host}"),
            OrderKind::Promote => format!("member promote{node_id}"),
            OrderKind::Remove => format!("member remove{node_id}"),
            OrderKind::Transfer => format!("leader transfer{node_id}"),
            OrderKind::Drain => format!("drain{node_id}"),
            OrderKind::Undrain => format!("undrain{node_id}"),
        };
        let flags = [
            (self.force, " --force"),
            (self.accept_loss, " --accept-loss"),
            (self.dry_run, " --dry-run"),
        ];
        flags.into_iter().filter(|(is_set, _)| *is_set).fold(command, |line, (_, flag)| line + flag)
    }
}

/// Executes a command and returns the result.
pub(super) async fn handle(
    State(state): State<AdminState>,
    operator: Operator,
    Json(wanted): Json<OrderRequest>,
) -> Response {
    operator.audited_as(&wanted.command_line(), execute(&state, &wanted).await)
}

async fn execute(state: &AdminState, wanted: &OrderRequest) -> Response {
    let members = state.node().map(|ctx| ctx.status().members).unwrap_or_default();
    let ordered = match parse_order(wanted, &members) {
        Ok(ordered) => ordered,
        Err(text) => return answer(StatusCode::BAD_REQUEST, "malformed", &text),
    };
    let Some(ctx) = state.node() else {
        let text = "this server is not ready yet";
        return answer(StatusCode::SERVICE_UNAVAILABLE, "not_now", text);
    };
    let answer = match ordered.order {
        Order::Drain(node_id, true) => drain(state, &ctx, node_id, wanted).await,
        Order::Remove(node_id) => remove(&ctx, node_id, wanted).await,
        order => send(&ctx, order, ordered.dry_run).await.map(|text| done(&text)),
    };
    answer.unwrap_or_else(Into::into)
}

async fn send(ctx: &ServerContext, order: Order, dry_run: bool) -> Result<String, AdminError> {
    match ctx.node.order(Ordered { order, dry_run }).await {
        OrderAnswer::Done(text) => Ok(text),
        OrderAnswer::Refused(text) => Err(AdminError::refused(text)),
        OrderAnswer::NotNow(text) => Err(AdminError::unavailable(text)),
        OrderAnswer::Unknown(text) => Err(AdminError::unknown(text)),
        OrderAnswer::Leader(_) => Err(AdminError::unavailable("the leader has changed")),
    }
}

fn done(text: &str) -> Response {
    answer(StatusCode::OK, "done", text)
}

async fn drain(
    state: &AdminState,
    ctx: &ServerContext,
    node_id: u32,
    wanted: &OrderRequest,
) -> Result<Response, AdminError> {
    // Only a server itself knows of its drain.
    let own = vec![state.client().to_owned()];
    let rows = ask_all(own, limits::ADMIN_STATUS_TIMEOUT, None, state.security()).await;
    let others: Vec<_> =
        rows.iter().filter_map(NodeReport::fresh).filter(|s| s.seat != node_id).collect();
    let voters: Vec<_> = others.iter().filter(|s| s.role != Role::Learner).collect();
    if !voters.is_empty() && voters.iter().all(|s| s.draining) {
        return Err(AdminError::refused(format!(
            "all other servers are drained, so the clients of server {node_id} would have nowhere \
             to go: undrain one first"
        )));
    }
    let drained: Vec<u32> = others.iter().filter(|s| s.draining).map(|s| s.seat).collect();
    if !wanted.force
        && let Some(refusal) = hand_over::drain_refusal(ctx, node_id, &drained).await
    {
        // Refusals that --force does not lift come first.
        send(ctx, Order::Drain(node_id, true), true).await?;
        return Err(refusal);
    }
    Ok(done(&send(ctx, Order::Drain(node_id, true), wanted.dry_run).await?))
}

async fn remove(
    ctx: &ServerContext,
    node_id: u32,
    wanted: &OrderRequest,
) -> Result<Response, AdminError> {
    // No history moves for a removal that would be refused.
    let outlook = send(ctx, Order::Remove(node_id), true).await?;
    if wanted.dry_run {
        let history = hand_over::preview(ctx, node_id, wanted.accept_loss).await?;
        return Ok(done(&history.map(|more| format!("{outlook}; {more}")).unwrap_or(outlook)));
    }
    if ctx.node.read_barrier().await.is_err() {
        return Err(AdminError::unavailable("no majority answered in time"));
    }
    match hand_over::advance(ctx, node_id, wanted.accept_loss).await? {
        HandOver::Done => Ok(done(&send(ctx, Order::Remove(node_id), false).await?)),
        HandOver::Moving(text) => {
            let body = json!({ "moving": true, "result": "not_now", "text": text });
            let mut response = document(StatusCode::SERVICE_UNAVAILABLE, &body);
            response.extensions_mut().insert(AnswerText(text));
            Ok(response)
        }
    }
}

/// Converts a command. A new address without ports keeps those in `members`.
fn parse_order(wanted: &OrderRequest, members: &[MemberView]) -> Result<Ordered, String> {
    let node_id = || wanted.node_id.ok_or_else(|| "no node ID".to_owned());
    let host = || wanted.host.clone().filter(|host| !host.is_empty()).ok_or("no host");
    let order = match wanted.order {
        OrderKind::Add => Order::Add(Member {
            node_id: node_id()?,
            host: host()?,
            peer: wanted.peer.ok_or("no peer port")?,
            client: wanted.client.ok_or("no client port")?,
            ..Member::default()
        }),
        OrderKind::Address => {
            let node_id = node_id()?;
            let old = members.iter().rfind(|member| member.server.seat == node_id);
            let port = |given: Option<u16>, old: Option<u16>| given.or(old).unwrap_or_default();
            Order::Address(Member {
                node_id,
                host: host()?,
                peer: port(wanted.peer, old.map(|old| old.server.peer)),
                client: port(wanted.client, old.map(|old| old.server.client)),
                ..Member::default()
            })
        }
        OrderKind::Promote => Order::Promote(node_id()?),
        OrderKind::Remove => Order::Remove(node_id()?),
        OrderKind::Transfer => Order::Transfer(wanted.node_id),
        OrderKind::Drain => Order::Drain(node_id()?, true),
        OrderKind::Undrain => Order::Drain(node_id()?, false),
    };
    Ok(Ordered { order, dry_run: wanted.dry_run })
}
