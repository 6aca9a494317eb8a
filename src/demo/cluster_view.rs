//! What the demo's servers report about Raft at one moment.

use super::servers::Servers;
use futures::future::join_all;
use rustchat_chat::ids::NodeId;
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_report::columns::{Column, lay_out};
use rustchat_wire::code::Role;
use rustchat_wire::status::Status;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for the running servers to agree before showing them as they are.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

enum ServerState {
    Stopped,
    /// The process exists, but is still starting or is frozen.
    NoAnswer,
    Up(Box<Status>),
}

/// The state of each server, in the order of node IDs.
pub(super) struct ClusterView(Vec<ServerState>);

impl ClusterView {
    pub(super) async fn fetch(servers: &Mutex<&mut Servers>) -> Self {
        let mut servers = servers.lock().await;
        let stopped = servers.stopped();
        let addresses = servers.addresses.clone();
        let key = servers.key;
        drop(servers);
        let ask = async |(node_id, address): (NodeId, String)| {
            if stopped.contains(&node_id) {
                return ServerState::Stopped;
            }
            let answer = status(&address, STATUS_TIMEOUT, Security::of(key)).await;
            answer.map_or(ServerState::NoAnswer, |status| ServerState::Up(Box::new(status)))
        };
        Self(join_all((1..).map(NodeId).zip(addresses).map(ask)).await)
    }

    /// Like [`Self::fetch`], but first waits until every running server has applied what the leader
    /// had committed at the start.
    pub(super) async fn settled(servers: &Mutex<&mut Servers>) -> Self {
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        let mut target = None;
        loop {
            let view = Self::fetch(servers).await;
            target = target.or_else(|| Some(view.leader()?.commit));
            let has_caught_up = |server: &ServerState| match server {
                ServerState::Stopped => true,
                ServerState::NoAnswer => false,
                ServerState::Up(status) => Some(status.applied) >= target,
            };
            let is_settled = view.leader().is_some() && view.0.iter().all(has_caught_up);
            if is_settled || Instant::now() >= deadline {
                return view;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// The servers that answered.
    pub(super) fn up(&self) -> impl Iterator<Item = &Status> {
        self.0.iter().filter_map(|server| match server {
            ServerState::Up(status) => Some(&**status),
            ServerState::Stopped | ServerState::NoAnswer => None,
        })
    }

    pub(super) fn leader(&self) -> Option<&Status> {
        self.up().filter(|status| status.role == Role::Leader).max_by_key(|status| status.term)
    }

    /// A Markdown code block with one row for each server.
    pub(super) fn table(&self) -> String {
        let row = |(node_id, server): (u32, &ServerState)| {
            let [role, term, index] = match server {
                ServerState::Stopped => ["stopped", "-", "-"].map(str::to_owned),
                ServerState::NoAnswer => ["no answer", "-", "-"].map(str::to_owned),
                ServerState::Up(status) => [
                    status.role.to_string(),
                    status.term.to_string(),
                    status.last_index.to_string(),
                ],
            };
            [node_id.to_string(), role, term, index]
        };
        let columns = ["SERVER", "ROLE", "TERM", "LOG INDEX"].map(Column::fit);
        format!("```\n{}\n```", lay_out(columns, (1..).zip(&self.0).map(row)).join("\n"))
    }
}
