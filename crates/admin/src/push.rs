//! Pauses and resumes push, and reports whether each server reaches the services.

use crate::caller::Operator;
use crate::peers;
use crate::propose::{commit, current_node, noting_no_change};
use crate::push_keys::old_key_users;
use crate::reply::{AdminError, Reply};
use crate::users::lists::recent_node;
use axum::Json;
use axum::extract::State;
use futures::future::join_all;
use rustchat_admin_api::push::{
    FailingService, HostProbe, HostUsage, PagingReport, PauseRequest, PushOverview, Rejection,
    ServerProbes,
};
use rustchat_admin_api::{Answer, Empty, PUSH_PROBES, Request};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::NodeId;
use rustchat_chat::push::PushCommand;
use rustchat_chat::state::State as Chat;
use rustchat_net::push::Host;
use rustchat_server::administration::{AdminServices, AdminState};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Time limit for another server's probes, which run together.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Under a listed `*.HOST`, users can name any number of hosts.
const PROBED_HOSTS: usize = 64;

pub(crate) fn require_format(chat: &Chat) -> Result<(), AdminError> {
    chat.require(Feature::Push).map_err(|why| AdminError::unavailable(why.to_string()))
}

pub(crate) async fn set_paused(
    State(state): State<AdminState>,
    _: Operator,
    Json(PauseRequest { paused }): Json<PauseRequest>,
) -> Reply {
    let admin = current_node(&state).await?;
    let server = &admin.server;
    server.state.read(|r| require_format(&r.state))?;
    let before = server.state.read(|r| r.state.meta().push.clone());
    let command = Command::Push(PushCommand::Pause { on: paused, since_ms: before.since_ms });
    let is_applied = |chat: &Chat| (chat.meta().push.is_paused == paused).then_some(Ok(()));
    commit(server, &[command], is_applied).await?;
    let text = match (paused, admin.push.config.is_on) {
        (true, _) => "push is paused until you run `rustchat push resume`",
        (false, true) => "push is on",
        (false, false) => "push is not paused, but this server lacks the setting push = true",
    };
    Ok(Answer::done(noting_no_change(text.to_owned(), before.is_paused == paused)))
}

pub(crate) async fn overview(State(state): State<AdminState>, _: Operator) -> Reply<PushOverview> {
    let admin = recent_node(&state).await?;
    let members = admin.server.servers();
    let servers = join_all(members.iter().map(|it| probes_of(&admin, it.node_id))).await;
    Ok(Answer::of(admin.check_paging(|check| {
        let chat = check.state;
        let people = || chat.local_users().filter(|user| user.is_active() && !user.account.bot);
        PushOverview {
            paused: chat.meta().push.is_paused,
            people: people().count(),
            subscribed: people().filter_map(|user| chat.subscriptions_of(user.id).next()).count(),
            hosts: hosts(chat).into_iter().map(|(_, usage)| usage).collect(),
            servers,
            rejected: rejections(chat),
            old_key_users: old_key_users(chat),
            paging: check.report(),
        }
    })))
}

/// Asks no other server, because `status` must answer promptly in an outage.
pub(crate) async fn paging(State(state): State<AdminState>) -> Reply<PagingReport> {
    Ok(Answer::of(state.ready()?.check_paging(|check| PagingReport {
        cluster: check.state.meta().cluster.to_string(),
        paging: check.report(),
    })))
}

fn rejections(chat: &Chat) -> Vec<Rejection> {
    let mut all: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (device, subscription) in chat.subscriptions().filter(|(_, it)| it.rejection != 0) {
        let Some(host) = Host::of(&subscription.endpoint.url.0) else { continue };
        let users = all.entry((host.to_string(), subscription.rejection)).or_default();
        users.insert(chat.name_of(device.user));
    }
    let rejection =
        |((host, status), users)| Rejection { host, status, users: Vec::from_iter(users) };
    all.into_iter().map(rejection).collect()
}

/// Answers another server. The hosts come from this server's own state and settings.
pub(crate) async fn probes(State(state): State<AdminState>) -> Reply<ServerProbes> {
    let admin = recent_node(&state).await?;
    Ok(Answer::of(own_probes(&admin).await))
}

async fn probes_of(admin: &AdminServices, node_id: NodeId) -> ServerProbes {
    if node_id == admin.server.node_id {
        return own_probes(admin).await;
    }
    let request = Request::get(PUSH_PROBES, &Empty {});
    let unknown = |_| ServerProbes { node: node_id.to_string(), ..ServerProbes::default() };
    peers::ask(&admin.server, node_id, request, TIMEOUT).await.unwrap_or_else(unknown)
}

async fn own_probes(admin: &AdminServices) -> ServerProbes {
    let config = &admin.push.config;
    let used = if config.is_on { admin.server.state.read(|r| hosts(&r.state)) } else { Vec::new() };
    let probes = used.into_iter().map(|(host, usage)| async move {
        let error = match config.hosts.allows(&host) {
            true => config.probe(&host).await.err().map(|why| why.to_string()),
            false => Some("it is not in push_hosts there".to_owned()),
        };
        HostProbe { host: usage.host, error }
    });
    let hosts = join_all(probes).await;
    let failing = admin.push.failing().into_iter().take(PROBED_HOSTS);
    let failing =
        failing.map(|(host, why)| FailingService { host: host.to_string(), why }).collect();
    ServerProbes {
        node: admin.server.node_id.to_string(),
        push: Some(config.is_on),
        hosts,
        failing,
    }
}

/// The hosts of subscriptions, the most used first.
fn hosts(chat: &Chat) -> Vec<(Host, HostUsage)> {
    let mut all = BTreeMap::new();
    for (_, subscription) in chat.subscriptions() {
        let Some(host) = Host::of(&subscription.endpoint.url.0) else { continue };
        let unused = |host: &Host| HostUsage { host: host.to_string(), ..HostUsage::default() };
        let usage = all.entry(host).or_insert_with_key(unused);
        usage.subscriptions += 1;
        usage.rejected += usize::from(subscription.rejection != 0);
    }
    let mut all = Vec::from_iter(all);
    all.sort_by_key(|(_, usage)| Reverse(usage.subscriptions));
    all.truncate(PROBED_HOSTS);
    all
}
