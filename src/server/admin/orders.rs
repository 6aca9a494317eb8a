//! Admin commands about members and leadership, as JSON.

use super::caller::Operator;
use super::reply::answer;
use super::state::AdminState;
use crate::client::status::ask_all;
use crate::limits;
use crate::report::NodeReport;
use crate::wire::code::Role;
use crate::wire::raft::{Member, Order, OrderAnswer, Ordered};
use crate::wire::statement::MemberView;
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;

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
        match self.order {
            OrderKind::Add => format!("member add{node_id} {host}"),
            OrderKind::Address => format!("member address{node_id} {host}"),
            OrderKind::Promote => format!("member promote{node_id}"),
            OrderKind::Remove => format!("member remove{node_id}"),
            OrderKind::Transfer => format!("leader transfer{node_id}"),
            OrderKind::Drain => format!("drain{node_id}"),
            OrderKind::Undrain => format!("undrain{node_id}"),
        }
    }
}

/// Executes a command and returns the result.
pub(super) async fn handle(
    State(state): State<AdminState>,
    operator: Operator,
    Json(wanted): Json<OrderRequest>,
) -> Response {
    let (command, dry_run) = (wanted.command_line(), wanted.dry_run);
    let answer = execute(&state, wanted).await;
    operator.ran(&(command + if dry_run { " --dry-run" } else { "" }), answer)
}

async fn execute(state: &AdminState, wanted: OrderRequest) -> Response {
    let members = state.node().map(|ctx| ctx.status().members).unwrap_or_default();
    let ordered = match parse_order(wanted, &members) {
        Ok(ordered) => ordered,
        Err(text) => return answer(StatusCode::BAD_REQUEST, "malformed", &text),
    };
    let Some(ctx) = state.node() else {
        let text = "this server is not ready yet";
        return answer(StatusCode::SERVICE_UNAVAILABLE, "not_now", text);
    };
    if let Order::Drain(node_id, true) = ordered.order
        && all_others_are_drained(state, node_id).await
    {
        let text = format!(
            "all other servers are drained, so the clients of server {node_id} would have nowhere \
             to go: undrain one first"
        );
        return answer(StatusCode::CONFLICT, "refused", &text);
    }
    match ctx.node.order(ordered).await {
        OrderAnswer::Done(text) => answer(StatusCode::OK, "done", &text),
        OrderAnswer::Refused(text) => answer(StatusCode::CONFLICT, "refused", &text),
        OrderAnswer::NotNow(text) => answer(StatusCode::SERVICE_UNAVAILABLE, "not_now", &text),
        OrderAnswer::Unknown(text) => answer(StatusCode::GATEWAY_TIMEOUT, "unknown", &text),
        OrderAnswer::Leader(_) => {
            answer(StatusCode::SERVICE_UNAVAILABLE, "not_now", "the leader has changed")
        }
    }
}

/// Whether the other voters that answer are all drained. Only a server itself knows of its drain.
async fn all_others_are_drained(state: &AdminState, node_id: u32) -> bool {
    let own = vec![state.client().to_owned()];
    let rows = ask_all(own, limits::ADMIN_ASKS, None, state.security()).await;
    let answers = rows.iter().filter_map(NodeReport::fresh);
    let mut others = answers.filter(|s| s.seat != node_id && s.role != Role::Learner).peekable();
    others.peek().is_some() && others.all(|s| s.draining)
}

/// Converts a command. A new address without ports keeps those in `members`.
fn parse_order(wanted: OrderRequest, members: &[MemberView]) -> Result<Ordered, String> {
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
