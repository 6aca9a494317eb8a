//! Collects the members' URLs of the page. They are not replicated, so this server asks for them.
//! It keeps them on disk: after a restart, it must accept the page of a server that is still down.

use super::config::WebConfig;
use super::origin::Origin;
use super::refused_origins::{self, RefusedOrigins};
use crate::config::ServerConfig;
use crate::gateway::{GatewayAddress, GatewayTls};
use crate::handle::ServerHandle;
use futures::future::join_all;
use parking_lot::Mutex;
use rustchat_chat::ids::NodeId;
use rustchat_chat::rows::Registration;
use rustchat_net::survey;
use rustchat_os::{files, threads};
use rustchat_wire::code::Role;
use rustchat_wire::message::{ClusterState, ServerAddress};
use rustchat_wire::status::{GatewayProblem, Status};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

/// In the data directory. Each line has a node ID and its URLs.
const FILE: &str = "web-urls";
/// Time limit for another server's answer.
const ASK_TIME: Duration = Duration::from_secs(2);
/// The members are asked again after this time, and when one has come or gone.
const ASK_INTERVAL: Duration = Duration::from_secs(30);
/// The least time between two rounds.
const PAUSE: Duration = Duration::from_millis(500);

type Others = BTreeMap<NodeId, Vec<Origin>>;

pub(crate) struct WebUrls {
    server: ServerHandle,
    gateway: Option<GatewayAddress>,
    config: Option<Arc<WebConfig>>,
    refused: Mutex<RefusedOrigins>,
    others: Mutex<Others>,
    file: Option<PathBuf>,
}

pub(crate) struct KnownUrls {
    /// This server's first.
    pub urls: Vec<String>,
    /// The URLs of all members are known.
    pub complete: bool,
}

impl WebUrls {
    pub(crate) fn new(
        server: ServerHandle,
        config: &ServerConfig,
        gateway: Option<GatewayAddress>,
    ) -> Self {
        let file = gateway.and(config.local_dir()).map(|dir| dir.join(FILE));
        let text = file.as_ref().and_then(|file| std::fs::read_to_string(file).ok());
        let others = Mutex::new(decode(&text.unwrap_or_default()));
        Self {
            server,
            gateway,
            config: config.web.clone(),
            refused: Mutex::default(),
            others,
            file,
        }
    }

    /// The addresses of this server.
    pub(crate) fn own(&self) -> Vec<String> {
        self.own_origins().iter().map(ToString::to_string).collect()
    }

    fn own_origins(&self) -> Vec<Origin> {
        let (Some(gateway), Some(config)) = (self.gateway, &self.config) else { return Vec::new() };
        let scheme = if gateway.tls == GatewayTls::Plain { "http" } else { "https" };
        let host = self.server.address(self.server.node_id).map(|own| own.host);
        config.own_urls(scheme, host.as_deref())
    }

    fn origins(&self) -> Vec<Origin> {
        let mut all = self.own_origins();
        for origin in self.others.lock().values().flatten() {
            if !all.contains(origin) {
                all.push(origin.clone());
            }
        }
        all
    }

    /// Whether a member has this address. A refusal is recorded.
    pub(super) fn admit(&self, origin: Origin) -> bool {
        let is_known = self.origins().contains(&origin);
        if !is_known {
            self.refused.lock().record(origin, Instant::now());
        }
        is_known
    }

    /// The recent refusals, unless a member has named their address since.
    pub(crate) fn refusals(&self) -> Vec<GatewayProblem> {
        let admitted = self.origins();
        let refused = self.refused.lock();
        let unknown = refused.recent(Instant::now()).filter(|origin| !admitted.contains(origin));
        unknown.map(refused_origins::problem).collect()
    }

    /// A server without a page asks the members only now.
    pub(crate) async fn current(&self) -> KnownUrls {
        if self.gateway.is_none() {
            self.ask_members().await;
        }
        let urls = self.origins().iter().map(ToString::to_string).collect();
        let members = self.other_members();
        let others = self.others.lock();
        let complete = members.iter().all(|member| others.contains_key(&member.node_id));
        KnownUrls { urls, complete }
    }

    /// A warning if anybody may register, on a page that other machines reach.
    pub(crate) fn open_registration(&self) -> Option<String> {
        let registration = self.server.state.read(|r| r.state.meta().registration);
        let public = self.origins().into_iter().find(|origin| !origin.is_local())?;
        let is_open = self.server.state.identity().is_some() && registration == Registration::Open;
        is_open.then(|| {
            format!(
                "anybody who reaches {public} can register, and read all public rooms; \
                 `rustchat registration invite` ends that"
            )
        })
    }

    /// Keeps the other members' addresses up to date until the server stops.
    pub(super) async fn follow(self: Arc<Self>, mut cluster: watch::Receiver<ClusterState>) {
        let work = async {
            let mut has_warned = false;
            loop {
                cluster.mark_unchanged();
                let before = self.others.lock().clone();
                self.ask_members().await;
                self.save_if_other_than(&before).await;
                tracing::debug!("asked the other servers where they serve the page");
                sleep(PAUSE).await;
                let warning = self.open_registration();
                if let Some(warning) = &warning
                    && !has_warned
                {
                    tracing::warn!("{warning}");
                }
                has_warned = warning.is_some();
                drop(timeout(ASK_INTERVAL, cluster.changed()).await);
            }
        };
        self.server.stop.run_until_cancelled(work).await;
    }

    fn other_members(&self) -> Vec<ServerAddress> {
        let mut members = self.server.servers();
        members.retain(|member| member.node_id != self.server.node_id);
        members
    }

    async fn ask(&self, member: &ServerAddress) -> Option<Status> {
        let report =
            survey::ask(member.for_clients(), ASK_TIME, None, self.server.security()).await;
        let status = report.fresh()?;
        // A server that waits for its database answers without its details.
        (status.role != Role::Down && report.node_id == Some(member.node_id))
            .then(|| status.clone())
    }

    /// The statuses of the other members that answer.
    pub(crate) async fn other_statuses(&self) -> Vec<Status> {
        let members = self.other_members();
        let answers = join_all(members.iter().map(|member| self.ask(member))).await;
        answers.into_iter().flatten().collect()
    }

    async fn ask_members(&self) {
        let members = self.other_members();
        let ask = async |member: &ServerAddress| {
            if let Some(status) = self.ask(member).await {
                let urls = status.web_urls.iter().map(String::as_str);
                self.others.lock().insert(member.node_id, origins(urls));
            }
        };
        join_all(members.iter().map(ask)).await;
        self.others.lock().retain(|id, _| members.iter().any(|member| member.node_id == *id));
    }

    async fn save_if_other_than(&self, before: &Others) {
        let others = self.others.lock().clone();
        let Some(file) = self.file.clone() else { return };
        if others == *before {
            return;
        }
        let save = move || files::replace(&file, encode(&others).as_bytes(), files::PRIVATE);
        if let Ok(Err(error)) = threads::spawn_blocking(save).await {
            tracing::warn!(%error, "cannot save where the other servers serve the page");
        }
    }
}

fn origins<'a>(urls: impl Iterator<Item = &'a str>) -> Vec<Origin> {
    urls.filter_map(|url| Origin::parse(url).ok()).collect()
}

fn encode(others: &Others) -> String {
    let line = |(node_id, urls): (&NodeId, &Vec<Origin>)| {
        urls.iter().fold(node_id.to_string(), |line, url| format!("{line} {url}")) + "\n"
    };
    others.iter().map(line).collect()
}

fn decode(text: &str) -> Others {
    let member = |line: &str| {
        let mut words = line.split(' ');
        Some((NodeId(words.next()?.parse().ok()?), origins(words)))
    };
    text.lines().filter_map(member).collect()
}
