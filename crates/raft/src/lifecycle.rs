//! The life cycle of a node: it waits until its cluster is founded or admits it, runs openraft, and
//! stops when it cannot continue.

use super::config::{Founders, RaftConfig};
use super::consensus::{Consensus, Raft};
use super::context::NodeContext;
use super::election::{OPENRAFT_LEASE_MS, OPENRAFT_VOTE_MS};
use super::errors::{StartError, StopReason};
use super::log_storage::{LogStorage, append_durably};
use super::network::Network;
use super::peers::{Handler, Mesh, MeshConfig};
use super::state_machine::StateMachine;
use super::stop::StopSignal;
use super::{bootstrap, handshake};
use bytes::Bytes;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::{Config, SnapshotPolicy, StepDownPolicy};
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_net::dns::Resolver;
use rustchat_store::{Identity, Store, StoreError};
use rustchat_wire::peer::MessageKind;
use rustchat_wire::raft::{self, AdmitAnswer, Member, Payload};
use rustchat_wire::record::{LogEntry, LogId};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

/// Pause before the other servers are asked again for admission.
const ADMIT_PAUSE: Duration = Duration::from_millis(500);
/// Deadline of one admission request.
const ADMIT_TIME: Duration = Duration::from_secs(6);

/// openraft's settings. Times are in milliseconds.
fn settings(name: &str) -> Config {
    Config {
        cluster_name: name.to_owned(),
        // openraft takes these times as the deadlines of heartbeats and votes, too, so they must
        // suit the longest line. `campaign` has the timers.
        enable_heartbeat: false,
        heartbeat_interval: 1900,
        heartbeat_min_interval: Some(0),
        election_timeout_min: OPENRAFT_VOTE_MS,
        election_timeout_max: OPENRAFT_LEASE_MS,
        enable_pre_vote: Some(true),
        // `election` enables elections when a majority is connected.
        enable_elect: false,
        enable_leader_restore: Some(false),
        allow_log_reversion: Some(false),
        // `campaign` withholds heartbeats instead, since it knows who is connected.
        quorum_loss_probe_interval: None,
        install_snapshot_timeout: 60_000,
        // `compaction` triggers snapshots, by the size of the log.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        max_payload_entries: 256,
        api_channel_size: Some(4096),
        broadcast_submitted_on_append: Some(true),
        removed_leader_step_down: StepDownPolicy::After(1500),
        backoff: Some("100ms 200ms ..1s".to_owned()),
        ..Config::default()
    }
}

/// Starts the connections to the other servers.
///
/// # Errors
/// The address cannot be listened on.
pub(super) fn connect(
    ctx: &Arc<NodeContext>,
    resolver: Resolver,
    handler: &Arc<dyn Handler>,
    token: CancellationToken,
) -> Result<Mesh, StartError> {
    let config = MeshConfig {
        node_id: ctx.config().node_id,
        nodes: ctx.config().nodes.clone(),
        listen: ctx.config().listen.clone(),
        resolver,
        peers: ctx.config().peers.clone(),
    };
    let hello = handshake::hello(ctx);
    let accept = handshake::accept(ctx);
    let mesh = Mesh::start(config, hello, accept, Arc::clone(handler), token);
    let mesh = mesh.map_err(StartError::Listen)?;
    ctx.consensus.set_mesh(Some(mesh.clone()));
    Ok(mesh)
}

/// Waits until there is a cluster to belong to. A node without data founds one with the others, or
/// learns of an existing one. Returns at once if the node has data.
///
/// # Errors
/// The store failed.
pub(super) async fn join_cluster(
    consensus: &Consensus,
    store: &dyn Store,
    contacted: &Notify,
) -> Result<(), StoreError> {
    let config = &consensus.config;
    if !handshake::pristine(store) || !bootstrap::may_look_for_founders(config) {
        return Ok(());
    }
    let Some(mesh) = consensus.mesh() else { return Ok(()) };
    match config.founders {
        Founders::Majority => {}
        Founders::All => {
            tracing::info!("the cluster is founded when all servers in nodes.conf are connected");
        }
        Founders::Nobody => tracing::warn!(
            "the cluster exists, but this server has no data: no new cluster is founded. `rustchat \
             serve --rejoin` fetches everything from the other servers; if none has any data, \
             `rustchat serve --new` on all of them starts a new, empty cluster"
        ),
    }
    let mut peers = mesh.peers();
    loop {
        let hellos = peers.borrow_and_update().clone();
        if bootstrap::may_found(config, &hellos) {
            return found_cluster(config, store).await;
        }
        if hellos.values().any(|hello| !hello.pristine) {
            return Ok(());
        }
        tokio::select! {
            changed = peers.changed() => if changed.is_err() { return Ok(()) },
            () = contacted.notified() => return Ok(()),
        }
    }
}

/// Writes the first membership, which is the same for every founder.
async fn found_cluster(config: &RaftConfig, store: &dyn Store) -> Result<(), StoreError> {
    tracing::info!("enough servers in nodes.conf are connected: the cluster is founded");
    let payload = Payload::Membership(bootstrap::first_membership(config)).encode();
    let entry = LogEntry { id: LogId { term: 0, index: LogIndex::ZERO }, payload };
    append_durably(store, vec![entry]).await
}

/// Asks the other servers until the leader admits this data directory under a new Raft ID.
///
/// # Errors
/// The store failed.
pub(super) async fn request_admission(
    consensus: &Consensus,
    store: &dyn Store,
) -> Result<(), StoreError> {
    let Some(mesh) = consensus.mesh() else { return Ok(()) };
    let config = &consensus.config;
    let Some(own) = config.own_address() else { return Ok(()) };
    let request = raft::encode_admit(&Member {
        raft_id: RaftId::ZERO,
        node_id: own.node_id,
        host: own.host,
        peer: own.peer,
        client: own.client,
        incarnation: Some(config.incarnation),
        manual_promotion: false,
    });
    let mut peers = mesh.peers();
    loop {
        let hellos: Vec<_> = peers.borrow_and_update().values().cloned().collect();
        for hello in hellos {
            if let Some(id) = ask_admission(&mesh, hello.node_id, &request).await {
                let generation = hello.generation;
                tracing::info!(id = id.0, generation, "admitted");
                let stored = store.identity();
                // Saved at once, because the state passes through earlier generations while it is
                // replayed.
                let cluster = stored.cluster.or(hello.cluster);
                let identity = Identity { raft_id: id, cluster, generation, ..stored };
                store.save_identity(identity).await?;
                consensus.admit(id);
                return Ok(());
            }
        }
        drop(tokio::time::timeout(ADMIT_PAUSE, peers.changed()).await);
    }
}

async fn ask_admission(mesh: &Mesh, node_id: NodeId, request: &Bytes) -> Option<RaftId> {
    let ask = |node_id| mesh.call(node_id, MessageKind::Admit, request.clone(), ADMIT_TIME);
    let mut answer = AdmitAnswer::decode(ask(node_id).await.ok()?).ok()?;
    if let AdmitAnswer::Leader(leader) = answer {
        answer = AdmitAnswer::decode(ask(leader).await.ok()?).ok()?;
    }
    match answer {
        AdmitAnswer::Admitted(id) => Some(id),
        AdmitAnswer::Leader(_) => None,
        AdmitAnswer::NotNow(why) => {
            tracing::info!(seat = node_id.0, why, "not admitted yet");
            None
        }
    }
}

/// Starts openraft.
///
/// # Errors
/// Why openraft cannot start. If the store failed, `StopSignal` has the exact reason.
pub(super) async fn start_raft(
    ctx: &Arc<NodeContext>,
    machine: StateMachine,
) -> Result<(), String> {
    let settings = settings(&ctx.config().cluster_name).validate().map_err(|e| e.to_string())?;
    let store = Arc::clone(&ctx.store);
    let log_size = Arc::clone(&ctx.log_size);
    let log =
        LogStorage::new(store, log_size, ctx.stop.clone(), ctx.consensus.speed.writes.clone());
    let network = Network::new(Arc::clone(ctx));
    let raft = Raft::new(ctx.consensus.raft_id(), Arc::new(settings), network, log, machine).await;
    ctx.consensus.set_raft(raft.map_err(|e| e.to_string())?);
    Ok(())
}

/// Stops the node when another server refuses its data directory as stale.
pub(super) async fn watch_refusals(mesh: Mesh, stop: StopSignal) {
    let mut refusals = mesh.refusals();
    loop {
        let stale = refusals.borrow_and_update().iter().find_map(|(node_id, refusal)| {
            let ours = !refusal.by_us && refusal.reason.stale_data;
            ours.then(|| format!("server {node_id} refuses this server: {}", refusal.reason))
        });
        if let Some(text) = stale {
            stop.stop(StopReason::Refused(text));
            return;
        }
        if refusals.changed().await.is_err() {
            return;
        }
    }
}

/// Publishes openraft's role, and stops the node when openraft has ended on its own.
pub(super) async fn watch_raft(consensus: Arc<Consensus>, stop: StopSignal) {
    let Some(raft) = consensus.wait_for_raft().await else { return };
    // This channel is closed at the end.
    let mut metrics = raft.server_metrics();
    while metrics.changed().await.is_ok() {
        consensus.publish_role(&metrics.borrow_watched());
    }
    let why = match &raft.metrics().borrow_watched().running_state {
        Ok(()) => "Raft has stopped".to_owned(),
        Err(error) => format!("Raft has stopped: {error}"),
    };
    stop.stop(StopReason::Raft(why));
}

/// Stops the node when its store reports that it cannot continue.
pub(super) async fn watch_store(store: Arc<dyn Store>, stop: StopSignal) {
    let error = store.failed().await;
    drop(stop.stop_for_store(error));
}
