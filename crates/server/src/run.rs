//! Runs a server: opens its store and serves clients with a Raft node on it. While the database is
//! unavailable the server waits, then serves again in the same process and on the same port.

use super::administration::{AdminState, Administration, ServerPhase, http};
use super::audit::{self, Audit};
use super::bind::bind;
use super::client_port::ClientPort;
use super::cluster_clock::ClusterClock;
use super::config::{ServeError, ServerConfig};
use super::federation::discovery::{self, DiscoveryConfig};
use super::federation::links;
use super::federation::relay::Relay;
use super::files::{Downloads, Uploads};
use super::gateway::{GatewayReporter, Gateways, hook_ports};
use super::handle::ServerHandle;
use super::history::{self, History};
use super::hub::Hub;
use super::listener::{self, ClientListener};
use super::liveness::{self, Liveness};
use super::login_limits::PendingLogins;
use super::login_limits::passwords::HashQueue;
use super::open_store::{OpenedStore, open, open_replacement, wait_until_dispensable};
use super::presence::{self, Presence};
use super::push::{self, Pusher};
use super::read_limit::{self, ReadLimit};
use super::read_markers::MarkerQueue;
use super::replica::{self, Replica};
use super::search::{
    Searches,
    indexer::{self, Indexer},
};
use super::session::SessionContext;
use super::session::queries::Queries;
use super::session::services::SessionServices;
use super::session::task::ChatSessions;
use super::shards::{self, Shards};
use super::state_reader::StateReader;
use super::status::{self, MessageCounts, StatusReporter};
use super::unavailable::Responder;
use super::web::urls::WebUrls;
use super::{
    acme, certificate_renewal, gather, hooks, integrity, irc, repair, retention, watchers, web,
};
use crate::administration::AdminServices;
use crate::federation::handle::Federation;
use crate::status::backup_job::BackupJob;
use crate::status::commits::CommitProgress;
use crate::status::last_backup::LastBackup;
use crate::status::old_data::{self, OldData};
use parking_lot::Mutex;
use rustchat_chat::ids::{Format, LogIndex, NodeId};
use rustchat_chat::limits;
use rustchat_net::listener::Listener;
use rustchat_net::tls::{self, TlsIdentity};
use rustchat_os::task_thread::TaskThread;
use rustchat_raft::{Node, NodeStatus, RaftConfig, StopReason};
use rustchat_report::reason::Reason;
use rustchat_store::search_index::SearchIndex;
use rustchat_store::{Store, StoreError};
use rustchat_wire::code::EventKind;
use rustchat_wire::message::ServerFeatures;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, sleep_until, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Sessions and other tasks end within this time after the server was told to stop.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);

/// Runs a server until `stop` is cancelled, or until it fails permanently. `ready` is signalled
/// once it listens and its node runs, with or without a leader. From then on neither an unavailable
/// database nor a full disk ends the server: it waits and serves again. `liveness` gets its
/// keepalives. Without an `administration`, it answers no probes and no admin commands.
///
/// # Errors
/// See [`ServeError`]. Nothing is left running then, and the store is closed.
pub async fn run(
    config: ServerConfig,
    administration: Option<Arc<dyn Administration>>,
    stop: CancellationToken,
    ready: oneshot::Sender<()>,
    liveness: watch::Sender<Liveness>,
) -> Result<(), ServeError> {
    let secured = tls(config.keys.as_ref(), tls::Server::new)?;
    let consensus = TaskThread::start("consensus").map_err(|error| {
        ServeError::Failed(format!("cannot start the thread for consensus: {error}"))
    })?;
    // Cancellable: a database that another process holds, or that does not answer, is waited for.
    let Some(opened) = stop.run_until_cancelled(Box::pin(open(&config, false, &liveness))).await
    else {
        return Ok(());
    };
    let OpenedStore { store, fresh } = opened?;
    let Sockets { clients, admin, gateways } = match listeners(&config, &stop, &liveness).await {
        Ok(Some(listeners)) => listeners,
        ended => {
            drop(store.close().await);
            return ended.map(|_| ());
        }
    };
    let listener = ClientListener::new(clients).with_tls(secured);
    let (phase, phases) = watch::channel(ServerPhase::default());
    let done = CancellationToken::new();
    let admin = open_admin(
        &config,
        administration.clone(),
        admin,
        phases,
        liveness.subscribe(),
        done.clone(),
    );
    let mut supervisor = Supervisor {
        config,
        administration,
        consensus,
        stop,
        listener,
        gateways,
        phase,
        ready: Some(ready),
        liveness,
        responder: None,
        started: Instant::now(),
        draining: false,
        pause: limits::REOPEN_MIN,
        fresh,
        refused: false,
        is_corrupt: false,
    };
    let ended = Box::pin(supervisor.run(store)).await;
    if let Some(responder) = supervisor.responder.take() {
        responder.close().await;
    }
    done.cancel();
    if timeout(SHUTDOWN_TIMEOUT, admin).await.is_err() {
        tracing::warn!("some HTTP connections did not end in time");
    }
    ended
}

struct Sockets {
    clients: Listener,
    admin: Option<Listener>,
    gateways: Gateways<ClientListener>,
}

/// Opens all configured sockets. `None` if the server is stopped first.
async fn listeners(
    config: &ServerConfig,
    stop: &CancellationToken,
    liveness: &watch::Sender<Liveness>,
) -> Result<Option<Sockets>, ServeError> {
    // The node opens its own socket on the peer address: this one only checks it and is closed at
    // once. The client socket comes last, because clients wait for an answer once connected.
    if bind("the other servers", &config.peer_listen, stop, liveness).await?.is_none() {
        return Ok(None);
    }
    let admin = match &config.admin_listen {
        None => None,
        Some(address) => match bind("probes and admin commands", address, stop, liveness).await? {
            None => return Ok(None),
            admin => admin,
        },
    };
    let Some(gateways) = Gateways::open(config, stop, liveness).await? else { return Ok(None) };
    let clients = bind("clients", &config.client_listen, stop, liveness).await?;
    Ok(clients.map(|clients| Sockets { clients, admin, gateways }))
}

/// Serves probes, metrics and admin commands, if configured. The returned future resolves when all
/// HTTP connections have ended.
fn open_admin(
    config: &ServerConfig,
    administration: Option<Arc<dyn Administration>>,
    listener: Option<Listener>,
    phase: watch::Receiver<ServerPhase>,
    liveness: watch::Receiver<Liveness>,
    stop: CancellationToken,
) -> impl Future<Output = ()> + use<> {
    let tasks = TaskTracker::new();
    if let (Some(administration), Some(listener)) = (administration, listener) {
        let own = config.nodes.iter().find(|server| server.node_id == config.node_id);
        let client = own.map(|own| own.for_clients()).unwrap_or_default();
        let state = AdminState::new(phase, liveness, client, config.security());
        let loopback = http::bind_loopback(listener.address());
        for listener in loopback.into_iter().chain([listener]).map(ClientListener::new) {
            tasks.spawn(http::serve(
                Arc::clone(&administration),
                listener,
                state.clone(),
                stop.clone(),
            ));
        }
        let upkeep = async move { administration.run_with_port().await };
        tasks.spawn(stop.run_until_cancelled_owned(upkeep));
    }
    tasks.close();
    async move { tasks.wait().await }
}

struct Supervisor {
    config: ServerConfig,
    administration: Option<Arc<dyn Administration>>,
    /// Runs Raft, the connections between the servers, and apply. No load of clients delays them.
    consensus: TaskThread,
    stop: CancellationToken,
    listener: ClientListener,
    gateways: Gateways<ClientListener>,
    phase: watch::Sender<ServerPhase>,
    /// Signalled once.
    ready: Option<oneshot::Sender<()>>,
    liveness: watch::Sender<Liveness>,
    /// Answers clients while an unavailable store leaves the server without a node.
    responder: Option<Responder>,
    started: Instant,
    /// The last node was drained, and so the next one is.
    draining: bool,
    /// Backoff between the starts of two attempts to open the store.
    pause: Duration,
    /// This process created the store.
    fresh: bool,
    /// The data is damaged, or the other servers rejected it before this server had seen a leader.
    refused: bool,
    /// The log or the small state is damaged.
    is_corrupt: bool,
}

impl Supervisor {
    /// Serves; when the store becomes unavailable, waits for it and serves again.
    async fn run(&mut self, mut store: Arc<dyn Store>) -> Result<(), ServeError> {
        loop {
            let begun = Instant::now();
            let served = self.serve(Arc::clone(&store)).await;
            let closed = store.close().await;
            match served {
                Err(ServeError::Unavailable(why)) if self.responder.is_some() => {
                    if begun.elapsed() > limits::REOPEN_MAX {
                        self.pause = limits::REOPEN_MIN;
                    }
                    // Only logged: closing writes what is left, which fails while the store is
                    // unavailable.
                    tracing::debug!(?closed, "closed the unavailable store");
                    let medium = store.medium();
                    drop(store);
                    let Some(back) = Box::pin(self.wait_for_store(medium, why)).await? else {
                        return Ok(());
                    };
                    store = back;
                }
                Err(ServeError::Data(why)) if self.refused && self.config.rejoin && !self.fresh => {
                    tracing::warn!(why, "the data cannot be used");
                    drop(store);
                    if self.is_corrupt {
                        let wait = Box::pin(wait_until_dispensable(&self.config, &self.liveness));
                        let Some(waited) = self.stop.run_until_cancelled(wait).await else {
                            return Ok(());
                        };
                        waited?;
                    }
                    let OpenedStore { store: new, fresh } = open_replacement(&self.config).await?;
                    store = new;
                    self.fresh = fresh;
                }
                // A restart would fail at the same entry. The process keeps running to report that.
                Err(ServeError::Data(why))
                    if self.responder.as_ref().is_some_and(Responder::is_poisoned) =>
                {
                    tracing::error!(why, "poison entry: this server only reports its status now");
                    liveness::alive_during(&self.liveness, self.stop.cancelled()).await;
                    return Err(ServeError::Data(why));
                }
                served => {
                    served?;
                    return Ok(closed?);
                }
            }
        }
    }

    /// Retries until the store opens; `None` if the server is stopped first.
    async fn wait_for_store(
        &mut self,
        medium: &str,
        mut why: String,
    ) -> Result<Option<Arc<dyn Store>>, ServeError> {
        tracing::warn!(%why, "the {medium} is unavailable: clients must use other servers");
        let mut next_attempt = Instant::now() + self.pause;
        loop {
            if let Some(responder) = &self.responder {
                responder.set_why(&why);
            }
            self.pause = (self.pause * 2).min(limits::REOPEN_MAX);
            let again = async {
                sleep_until(next_attempt).await;
                // An attempt waits for the database, and notices its return at once. A pause after
                // it would not, so the time of the attempt counts as part of the pause.
                next_attempt = Instant::now() + self.pause;
                // Boxed, because it holds the whole opening of a database.
                Box::pin(open(&self.config, true, &self.liveness)).await
            };
            let again = liveness::alive_during(&self.liveness, again);
            let Some(opened) = self.stop.run_until_cancelled(again).await else { return Ok(None) };
            match opened {
                Ok(opened) => {
                    tracing::info!("the {medium} is back");
                    return Ok(Some(opened.store));
                }
                Err(ServeError::Unavailable(text)) => {
                    if text != why {
                        tracing::warn!(why = %text, "the {medium} is still unavailable");
                    }
                    why = text;
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Loads the state. Sets `refused` if it is damaged.
    async fn load(
        &mut self,
        store: &Arc<dyn Store>,
        hub: &Hub,
    ) -> Result<(Replica, StateReader), StoreError> {
        let name = self.config.cluster_name.clone();
        let loaded = Replica::load(Arc::clone(store), hub.clone(), name);
        let loaded = liveness::alive_during(&self.liveness, loaded).await;
        self.is_corrupt = matches!(loaded, Err(StoreError::Corrupt(_)));
        self.refused = self.is_corrupt;
        let (mut replica, state) = loaded?;
        replica.configure(&self.config);
        Ok((replica, state))
    }

    /// Serves until the node stops or the server is stopped.
    async fn serve(&mut self, store: Arc<dyn Store>) -> Result<(), ServeError> {
        let hub = Hub::default();
        let (mut replica, state) = self.load(&store, &hub).await?;
        let poison_entries = replica.poison_entries();
        let (hash_queue, password_thread) = HashQueue::start().map_err(|error| {
            ServeError::Failed(format!("cannot start the password thread: {error}"))
        })?;
        let peers = tls(self.config.keys.as_ref(), tls::Peers::new)?;
        let config = RaftConfig { peers, ..self.node_config(&*store) };
        let own = CancellationToken::new();
        let start = || Node::start(config, Arc::clone(&store), Box::new(replica), own);
        let node = self.consensus.enter(start);
        let node =
            node.map_err(|error| ServeError::of_start(error, self.config.peer_listen.current()))?;
        // Keep the whole log until the progress of the history's holders is known.
        node.keep_log_after(Some(LogIndex::ZERO));
        let server = ServerHandle {
            node,
            state,
            store,
            stop: self.stop.child_token(),
            node_id: self.config.node_id,
            cluster_name: self.config.cluster_name.clone(),
            keys: self.config.keys.clone(),
            configured_servers: self.config.nodes.clone(),
        };
        let tasks = TaskTracker::new();
        tasks.spawn(replica::quarantine::run(server.clone(), poison_entries));
        if let Some(responder) = self.responder.take() {
            responder.close().await;
        }
        let running = self.start_tasks(server, hub, hash_queue, tasks);
        if let Some(ready) = self.ready.take()
            && ready.send(()).is_err()
        {
            tracing::debug!("nobody waits for the server to be ready");
        }
        self.until_stopped(running, password_thread).await
    }

    /// Waits until the node stops or the server is stopped, and then ends everything that it runs.
    async fn until_stopped(
        &mut self,
        running: Running,
        password_thread: oneshot::Receiver<()>,
    ) -> Result<(), ServeError> {
        let server = &running.server;
        let node = server.node.clone();
        let reason = tokio::select! {
            () = self.stop.cancelled() => None,
            reason = node.stopping() => Some(reason),
        };
        let outage = match &reason {
            Some(_) if server.state.is_poisoned() => Some(Reason::PoisonEntry),
            Some(StopReason::Unavailable(_)) => Some(Reason::StorageUnavailable),
            Some(StopReason::Disk(_)) if server.store.ran_out_of_space() => Some(Reason::DiskFull),
            _ => None,
        };
        if let Some(outage) = outage {
            server.stop.cancel();
            let last = status::current(&running.reporter);
            let events = Arc::new(node.event_pages());
            self.responder = Some(Responder::open(self.listener.clone(), outage, last, events));
        }
        self.phase.send_replace(match &self.responder {
            Some(responder) => ServerPhase::Unavailable(responder.last_known()),
            None => ServerPhase::Starting,
        });
        self.draining = node.status().borrow().draining;
        self.is_corrupt = matches!(&reason, Some(StopReason::Corrupt(_)));
        // A server that was removed from the cluster while it ran does not rejoin by itself.
        self.refused = matches!(&reason, Some(StopReason::Refused(_) | StopReason::Corrupt(_)))
            && node.status().borrow().elections.changes == 0;
        running.shut_down(password_thread).await;
        if let Some(responder) = &self.responder {
            responder.set_leader(leader_after(&node, self.config.node_id));
            self.gateways.set_closed(true);
        }
        match reason {
            Some(StopReason::Disk(why)) if outage == Some(Reason::DiskFull) => {
                Err(ServeError::Unavailable(why))
            }
            reason => reason.and_then(ServeError::of_stop).map_or(Ok(()), Err),
        }
    }

    /// The configuration of the next node, without its TLS settings.
    fn node_config(&self, store: &dyn Store) -> RaftConfig {
        let config = &self.config;
        let identity = store.identity();
        // Do not rejoin if an earlier node of this process has already joined with this data.
        let has_joined = self.ready.is_none() && store.bounds().last.is_some();
        let rejoin = config.rejoin && !has_joined;
        RaftConfig {
            cluster_name: config.cluster_name.clone(),
            cluster: config.cluster,
            node_id: config.node_id,
            nodes: config.nodes.clone(),
            listen: config.peer_listen.clone(),
            peers: None,
            incarnation: identity.incarnation,
            raft_id: identity.raft_id,
            rejoin: rejoin && self.fresh,
            doubted: rejoin && !self.fresh,
            snapshot_log_bytes: config.snapshot_log_bytes,
            preferred_leader: config.preferred_leader,
            draining: self.draining,
            resumes: self.responder.is_some(),
            dir: config.local_dir().map(Path::to_path_buf),
            founders: config.founders,
            format: Format::CURRENT,
        }
    }

    /// Creates the features, gives each the parts that it uses, and starts their tasks.
    fn start_tasks(
        &self,
        server: ServerHandle,
        hub: Hub,
        hash_queue: HashQueue,
        tasks: TaskTracker,
    ) -> Running {
        let config = &self.config;
        integrity::load_verdict(&server, config.local_dir());
        let gateways = Gateways::of(config);
        let (cluster_state_sender, cluster_state) = watch::channel(server.cluster_state());
        let (dismissal_sender, dismissal) = watch::channel(None);
        let history =
            History::new(Arc::clone(&server.store), server.state.clone(), server.node.clone())
                .with_search_index(SearchIndex::new(config.local_dir()));
        let indexer = Indexer::new(history.clone(), server.state.clone());
        let shards = Arc::new(Shards::new(server.clone(), config.shards.clone()));
        let audit = Arc::new(Audit::new(config.data.join(audit::DIRECTORY), config.audit_days));
        let passwords = Arc::new(hash_queue);
        let old_data = Arc::new(OldData::of(config));
        let markers = Arc::<MarkerQueue>::default();
        let counts = Arc::<MessageCounts>::default();
        let searches = Arc::<Searches>::default();
        let presence = Presence::default();
        let pusher = Arc::new(Pusher::new(config.push.clone()));
        let pending_logins = PendingLogins::default();
        let read_limit = ReadLimit::default();
        let web_urls = Arc::new(WebUrls::new(server.clone(), config, gateways.web));
        let (uploads, submit_uploads) = Uploads::start(server.clone(), config.file_rate);
        tasks.spawn(submit_uploads);
        let (downloads, read_parts) = Downloads::start(server.stop.clone());
        tasks.spawn(read_parts);

        let federation = Arc::new(Federation {
            server: server.clone(),
            history: history.clone(),
            presence: presence.clone(),
            link_statuses: Default::default(),
            downloads: downloads.clone(),
            file_connections: Default::default(),
        });
        let reporter = Arc::new(StatusReporter {
            server: server.clone(),
            hub: hub.clone(),
            shards: Arc::clone(&shards),
            link_statuses: federation.link_statuses.clone(),
            counts: Arc::clone(&counts),
            commit_progress: CommitProgress::default(),
            gaps: Default::default(),
            search_index: indexer.status(),
            backup_job: Arc::new(BackupJob::load(config.local_dir())),
            last_backup: LastBackup::load(config.local_dir(), config.node_id),
            old_data: Arc::clone(&old_data),
            public_certificates: config.public_certificates(),
            gateways: Arc::new(GatewayReporter::new(server.clone(), config, Arc::clone(&web_urls))),
            web_urls: Arc::clone(&web_urls),
            irc_gateway: gateways.irc,
            started: self.started,
            founders: config.founders,
            reload_failed: config.reload_failed.clone(),
            push: Arc::clone(&pusher),
        });
        let admin = Arc::new(AdminServices {
            server: server.clone(),
            reporter: Arc::clone(&reporter),
            audit: Arc::clone(&audit),
            history: history.clone(),
            shards: Arc::clone(&shards),
            presence: presence.clone(),
            passwords: Arc::clone(&passwords),
            push: Arc::clone(&pusher),
            downloads,
            federation: Arc::clone(&federation),
            liveness: self.liveness.subscribe(),
        });
        let queries = Arc::new(Queries {
            server: server.clone(),
            history: history.clone(),
            passwords,
            placement: Mutex::default(),
            reporter: Arc::clone(&reporter),
            federation: Arc::clone(&federation),
            uploads: uploads.clone(),
        });
        let context = SessionContext {
            cluster_name: config.cluster_name.clone(),
            node_id: config.node_id,
            servers: server.configured_servers.clone(),
            features: if config.keys.is_some() {
                ServerFeatures::CERTIFIES
            } else {
                ServerFeatures::empty()
            },
            state: server.state.clone(),
            presence: presence.clone(),
            read_limit: read_limit.clone(),
            push: config.push.clone(),
            clock: ClusterClock::of(server.node.clone()),
        };
        let sessions = Arc::new(SessionServices {
            server: server.clone(),
            context: Mutex::new(Arc::new(context)),
            queries,
            hub: hub.clone(),
            presence: presence.clone(),
            markers: Arc::clone(&markers),
            audit: Arc::clone(&audit),
            counts,
            pending_bytes_by_user: Default::default(),
            sessions_by_user: Default::default(),
            cluster_state,
            dismissal: dismissal.clone(),
        });
        let chat = Arc::new(ChatSessions {
            sessions: Arc::clone(&sessions),
            history: history.clone(),
            searches: Arc::clone(&searches),
            disk_full: Default::default(),
            pending_bytes: Default::default(),
        });
        let client_port = Arc::new(ClientPort {
            chat: Arc::clone(&chat),
            administration: self.administration.clone(),
            admin: Arc::clone(&admin),
            relay: Relay {
                federation: Arc::clone(&federation),
                guests: Default::default(),
                relayed: Default::default(),
                tls: self.listener.tls().cloned(),
                pending_logins: pending_logins.clone(),
                dismissal,
            },
        });

        self.phase.send_replace(ServerPhase::Serving(Arc::clone(&admin)));
        tasks.spawn(listener::accept(
            client_port,
            self.listener.clone(),
            pending_logins.clone(),
            server.stop.clone(),
            tasks.clone(),
        ));
        if let Some(listener) = self.gateways.irc.clone() {
            let name = config.irc_name.clone();
            tasks.spawn(irc::accept(
                sessions,
                history.clone(),
                name,
                listener,
                pending_logins,
                tasks.clone(),
            ));
        }
        let proxies = config.web.as_ref().map(|web| web.proxies.clone()).unwrap_or_default();
        let hooks =
            hooks::new(server.clone(), Arc::clone(&audit), uploads, proxies, config.local_dir());
        if let Some(listener) = self.gateways.hooks.clone() {
            tasks.spawn(hooks::accept(Arc::clone(&hooks), listener, tasks.clone()));
        }
        if let Some((listener, web)) = self.gateways.web.clone().zip(config.web.clone()) {
            let on_page = hook_ports(config).page.is_some();
            tasks.spawn(web::accept(web, chat, web_urls, hooks, on_page, listener, tasks.clone()));
        }
        tasks.spawn(links::pull_all(Arc::clone(&federation), tasks.clone()));
        tasks.spawn(server.until_stop(watchers::marks(server.clone(), history.clone(), markers)));
        tasks.spawn(retention::run(server.clone(), history.clone()));
        tasks.spawn(indexer::run(server.clone(), indexer));
        tasks.spawn(shards::run(Arc::clone(&shards), history.clone()));
        tasks.spawn(repair::run(server.clone(), history.clone()));
        push::start(&server, history.clone(), pusher, &tasks);
        tasks.spawn(history::serve(server.clone(), history));
        tasks.spawn(gather::run(shards));
        tasks.spawn(presence::run(server.clone(), presence, hub));
        tasks.spawn(server.until_stop(liveness::follow(server.clone(), self.liveness.clone())));
        tasks.spawn(server.until_stop(watchers::cluster(server.clone(), cluster_state_sender)));
        tasks.spawn(server.until_stop(read_limit::run(server.clone(), read_limit)));
        tasks.spawn(server.until_stop(certificate_renewal::run(server.clone())));
        for certificate in config.public_certificates() {
            let gateways = Arc::clone(&reporter.gateways);
            tasks.spawn(
                server.until_stop(certificate_renewal::follow_public(certificate, gateways)),
            );
        }
        if let Some(tls) = self.gateways.web.as_ref().and_then(ClientListener::tls) {
            acme::start(&server, config, tls.challenges(), &tasks);
        }
        tasks.spawn(audit::run(server.clone(), audit));
        tasks.spawn(server.until_stop(old_data::watch(old_data)));
        if let Some(administration) = self.administration.clone() {
            let work = async move { administration.run_with_node(&admin).await };
            tasks.spawn(server.until_stop(work));
        }
        tasks.spawn(server.until_stop(integrity::watch(server.clone())));
        tasks.spawn(server.until_stop(watchers::disk(Arc::clone(&reporter))));
        let dismissal =
            watchers::dismissal(server.clone(), dismissal_sender, self.gateways.clone());
        tasks.spawn(server.until_stop(dismissal));
        let discovery_config = DiscoveryConfig {
            port: config.discovery_port,
            addresses: config.links.clone(),
            trust_new: config.trust_new_links,
        };
        tasks.spawn(server.until_stop(discovery::run(federation, discovery_config)));
        if let Some(port) = config.discovery_port {
            tasks.spawn(watchers::discovery(server.clone(), port));
        }
        Running { server, tasks, reporter, searches }
    }
}

/// The tasks around one Raft node.
struct Running {
    server: ServerHandle,
    tasks: TaskTracker,
    reporter: Arc<StatusReporter>,
    searches: Arc<Searches>,
}

impl Running {
    /// Stops the sessions, transfers leadership, and waits until all tasks have ended. The password
    /// thread ends with the last of them.
    async fn shut_down(self, password_thread: oneshot::Receiver<()>) {
        self.server.stop.cancel();
        self.tasks.close();
        let handed_over = self.server.node.shutdown();
        let all = async {
            self.tasks.wait().await;
            self.searches.ended().await;
        };
        let (ended, ()) = tokio::join!(timeout(SHUTDOWN_TIMEOUT, all), handed_over);
        if ended.is_err() {
            tracing::warn!("some clients' connections did not end in time");
        }
        drop(self);
        if !matches!(timeout(SHUTDOWN_TIMEOUT, password_thread).await, Ok(Ok(()))) {
            tracing::warn!("the password thread did not end in time");
        }
    }
}

/// The leader after a node has stopped: the one it followed, or the one it transferred leadership
/// to.
fn leader_after(node: &Node, own: NodeId) -> Option<NodeId> {
    let NodeStatus { leader, term, .. } = *node.status().borrow();
    let given = || {
        let events = node.events();
        let last = events.iter().rev().find(|event| event.kind == EventKind::Transfer)?;
        if last.term + 1 >= term { last.peer } else { None }
    };
    leader.filter(|node_id| *node_id != own).or_else(given)
}

/// Creates a TLS endpoint from the server's keys, if it has any.
fn tls<T>(
    keys: Option<&Arc<TlsIdentity>>,
    make: impl FnOnce(&Arc<TlsIdentity>) -> std::io::Result<T>,
) -> Result<Option<T>, ServeError> {
    let made = keys.map(make).transpose();
    made.map_err(|error| ServeError::Failed(format!("TLS cannot be set up: {error}")))
}
