//! A cluster's servers: their disks and processes, and the commands of an administrator.

use crate::chance::{around, pick, scoped, stream};
use crate::http;
use crate::machines::{self, Machine};
use crate::model::Site;
use crate::plan::ClusterPlan;
use crate::push_service;
use crate::wait::until;
use bytes::Bytes;
use futures::FutureExt;
use futures::future::join3;
use rand::RngExt;
use rustchat_chat::files::Shelf;
use rustchat_chat::ids::{ClusterId, ConversationId, NodeId, Seq, SeqRange};
use rustchat_chat::rows::Write;
use rustchat_chat::shards::ShardMap;
use rustchat_net::security::Security;
use rustchat_net::tls::{self, Fingerprint, TlsIdentity};
use rustchat_os::clock::system_time;
use rustchat_raft::Founders;
use rustchat_server::{ServeError, ServerConfig, ShardSettings, StoreSpec};
use rustchat_store::disk::Disk;
use rustchat_store::memory::Memory;
use rustchat_store::{Lifecycle, LogStore, StateStore};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::stored;
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{oneshot, watch};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

pub(crate) const CLIENT_PORT: u16 = 7101;
pub(crate) const PEER_PORT: u16 = 7201;
pub(crate) const IRC_PORT: u16 = 6667;
pub(crate) const HOOK_PORT: u16 = 7443;
const ADMIN_PORT: u16 = 7301;
const ADMIN_TIME: Duration = Duration::from_secs(60);
/// `verify` logs in to the other servers for each of its questions.
const ADMIN_ROUND_TRIPS: u32 = 200;
/// A server with a sound disk does not forget what it has applied this long ago.
pub(crate) const SETTLING: Duration = Duration::from_secs(4);

pub(crate) struct Cluster {
    pub site: Site,
    pub id: Cell<ClusterId>,
    /// The directory of its keys, and their fingerprint.
    pub keys: Option<(PathBuf, Fingerprint)>,
    pub snapshot_log_bytes: u64,
    file_rate: u64,
    has_push: bool,
    pub preferred_leader: Option<NodeId>,
    pub settings: Cell<ShardSettings>,
    pub sync_time: Duration,
    pub is_founded: Cell<bool>,
    /// A fault is waiting for all servers, so no other one gets any.
    pub is_reserved: Cell<bool>,
    /// The losses that it still survives, until the cluster has healed.
    pub margin: Cell<Margin>,
    /// As of the last entry that any server has applied.
    pub shards: RefCell<ShardMap>,
    /// The faults that `status` must report.
    troubles: RefCell<Vec<Weak<Trouble>>>,
    /// Backups of the present data, the oldest first.
    pub backups: RefCell<Vec<Bytes>>,
    servers: RefCell<Vec<&'static Server>>,
    /// Counts the servers, also those that are being set up.
    machines: Cell<u8>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Margin {
    /// The fewest copies that any message may have.
    pub copies: u32,
    /// The fewest voters that the cluster may have.
    pub voters: u32,
    pub lost_disks: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    Member,
    /// It is to become a member, or to become one again.
    Joining,
    /// Its removal was ordered, with any outcome.
    Leaving,
    Removed,
}

pub(crate) struct Server {
    pub id: NodeId,
    pub machine: &'static Machine,
    pub disk: RefCell<Arc<Memory>>,
    pub settings: watch::Sender<ShardSettings>,
    pub standing: Cell<Standing>,
    /// It has had the capacity 0 since the cluster healed, and may not have told the others more.
    pub was_empty: Cell<bool>,
    /// A fault decides when it runs.
    pub is_claimed: Cell<bool>,
    /// For how long it has lacked an entry, while it ran and a majority was healthy.
    pub lag: Cell<Duration>,
    /// It may be drained: an order to end that can fail.
    pub is_drained: Cell<bool>,
    /// Each fault that hinders it while it runs holds a clone.
    hindrances: Rc<()>,
    pub sync_time: Cell<Duration>,
    /// Replaces the random times around `sync_time`.
    pub fixed_sync_time: Cell<Option<Duration>>,
    /// Its disk was told to fail.
    pub is_failing: Cell<bool>,
    /// The servers in its `nodes.conf` when it started.
    pub configured: RefCell<Vec<ServerAddress>>,
    applied_before_crashes: Cell<u64>,
    /// The last entry that it must know after any crash.
    pub settled: Cell<u64>,
    /// The end of its last slow sync.
    slow_until: Cell<Duration>,
    /// Stops the running process.
    process: RefCell<Option<CancellationToken>>,
}

impl Cluster {
    pub(crate) async fn new(site: Site, plan: &ClusterPlan, has_keys: bool) -> &'static Self {
        let directory = PathBuf::from(format!("{site}-keys"));
        let keys = has_keys.then(|| {
            let key = tls::make_keys(&directory, &site.to_string(), system_time()).unwrap();
            (directory.clone(), key)
        });
        let id = tls::origin_of(&directory)
            .map_or_else(|| stream("cluster ID").rng().random(), |origin| origin.cluster);
        let cluster = Self::without_servers(site, ClusterId(id), keys, plan);
        for capacity in &plan.capacities {
            cluster.add_server(*capacity).await.standing.set(Standing::Member);
        }
        for (server, bytes) in cluster.servers().iter().zip(&plan.disk_bytes) {
            server.disk.borrow().set_size(*bytes);
        }
        cluster
    }

    pub(crate) fn without_servers(
        site: Site,
        id: ClusterId,
        keys: Option<(PathBuf, Fingerprint)>,
        plan: &ClusterPlan,
    ) -> &'static Self {
        let ClusterPlan { copies, repair_after, move_rate, .. } = *plan;
        Box::leak(Box::new(Self {
            site,
            id: Cell::new(id),
            keys,
            snapshot_log_bytes: plan.snapshot_log_bytes,
            file_rate: plan.file_rate,
            has_push: plan.has_push,
            preferred_leader: plan.preferred_leader,
            settings: Cell::new(ShardSettings { capacity: 1, copies, repair_after, move_rate }),
            sync_time: plan.sync_time,
            is_founded: Cell::new(false),
            is_reserved: Cell::new(false),
            margin: Cell::default(),
            shards: RefCell::default(),
            troubles: RefCell::default(),
            backups: RefCell::default(),
            servers: RefCell::default(),
            machines: Cell::new(0),
        }))
    }

    /// Sets up a machine for one more server, and does not start it.
    pub(crate) async fn add_server(&self, capacity: u32) -> &'static Server {
        self.machines.update(|count| count + 1);
        let number = self.machines.get();
        let id = NodeId(number.into());
        let name = format!("{}{number}", self.site);
        let machine = Machine::new(name, [10, self.site as u8 + 1, 0, number]).await;
        let server = Box::leak(Box::new(Server {
            id,
            machine,
            disk: RefCell::new(Arc::new(Memory::new(id))),
            settings: watch::Sender::new(ShardSettings { capacity, ..self.settings.get() }),
            standing: Cell::new(Standing::Joining),
            was_empty: Cell::new(false),
            is_claimed: Cell::new(false),
            lag: Cell::default(),
            is_drained: Cell::new(false),
            hindrances: Rc::default(),
            sync_time: Cell::new(self.sync_time),
            fixed_sync_time: Cell::default(),
            is_failing: Cell::new(false),
            configured: RefCell::default(),
            applied_before_crashes: Cell::new(0),
            settled: Cell::new(0),
            slow_until: Cell::default(),
            process: RefCell::default(),
        }));
        self.servers.borrow_mut().push(server);
        server
    }

    /// The servers in `nodes.conf`.
    pub(crate) fn servers(&self) -> Vec<&'static Server> {
        let all = self.servers.borrow();
        all.iter().copied().filter(|server| server.standing.get() != Standing::Removed).collect()
    }

    pub(crate) fn addresses(&self) -> Vec<String> {
        self.servers().iter().map(|server| server.address()).collect()
    }

    /// Also those of removed servers.
    pub(crate) fn all_addresses(&self) -> Vec<std::net::IpAddr> {
        self.servers.borrow().iter().map(|server| server.machine.ip).collect()
    }

    /// The faults that `status` must have reported since this time. While members come and go, a
    /// server may be none.
    pub(crate) fn troubles_since(&self, time: Duration) -> Vec<Rc<Trouble>> {
        let is_steady = self.servers.borrow().iter().all(|it| it.is_member());
        let troubles = self.troubles.borrow();
        troubles.iter().filter_map(Weak::upgrade).filter(|it| is_steady && it.due <= time).collect()
    }

    /// Takes into account that the present settings may ask for fewer copies.
    pub(crate) fn narrow_margin(&self) {
        let servers = self.servers();
        let holders = servers.iter().filter(|server| server.settings.borrow().capacity > 0);
        let holders = match holders.clone().count() {
            0 => servers.len(),
            // One that joins, leaves or has just got a capacity may have no copies.
            _ => holders.filter(|it| it.is_member() && !it.was_empty.get()).count().max(1),
        };
        let copies = self.settings.get().copies.min(u32::try_from(holders).unwrap());
        self.margin.update(|margin| Margin { copies: copies.min(margin.copies), ..margin });
    }

    pub(crate) fn security(&self) -> Security {
        self.keys.as_ref().map_or(Security::PLAIN, |(_, key)| Security::of(Some(*key)))
    }

    pub(crate) fn change_settings(&self, change: impl Fn(&mut ShardSettings)) {
        let mut settings = self.settings.get();
        change(&mut settings);
        self.settings.set(settings);
        self.servers().iter().for_each(|server| server.settings.send_modify(&change));
    }

    /// Starts the servers that should run and do not, as a service manager does.
    pub(crate) async fn supervise(&'static self) {
        loop {
            for server in self.servers() {
                if !server.is_claimed.get() && !server.is_running() {
                    self.start(server);
                }
            }
            sleep(Duration::from_millis(300)).await;
        }
    }

    pub(crate) fn start(&self, server: &'static Server) {
        let disk = Arc::new(server.disk.borrow().reopen());
        server.disk.replace(Arc::clone(&disk));
        let config = self.config(server, &disk);
        server.configured.replace(config.nodes.clone());
        let stop = CancellationToken::new();
        server.process.replace(Some(stop.clone()));
        server.machine.spawn(scoped(&format!("{} syncs", server.machine.name), async move {
            note!("starts{}", if config.rejoin { " with --rejoin" } else { "" });
            let (ready, _) = oneshot::channel();
            let admin = Arc::new(rustchat_admin::Admin::default());
            let run =
                rustchat_server::run(config, Some(admin), stop, ready, watch::Sender::default());
            let result = tokio::select! {
                result = Box::pin(run) => result,
                (never, ..) = join3(server.run_disk(&disk), disk.sync_idle_log(), server.settle()) => never,
            };
            note!("exits: {result:?}");
            match result {
                Ok(()) => {}
                Err(ServeError::Disk(_)) if server.is_failing.get() => server.lose_unsynced(),
                Err(ServeError::Data(_)) if !server.is_member() => {
                    server.on_refused();
                }
                Err(error) => fail!("the server has failed: {error}"),
            }
            server.process.take();
        }));
    }

    fn config(&self, server: &Server, disk: &Arc<Memory>) -> ServerConfig {
        // On loopback, gateways speak no TLS. A simulated listener accepts on all addresses.
        let local = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let keys = self.keys.as_ref().map(|(directory, _)| {
            let file = tls::node_file(directory, server.id);
            if !file.exists() {
                tls::make_node(directory, server.id, false, system_time()).unwrap();
            }
            TlsIdentity::load(&file, server.id).unwrap()
        });
        let is_founded = self.is_founded.get();
        ServerConfig {
            cluster_name: self.site.to_string(),
            cluster: Some(self.id.get()),
            founders: if is_founded { Founders::Nobody } else { Founders::All },
            founding_id: Some(self.id.get()),
            first_commands: Vec::new(),
            node_id: server.id,
            nodes: self.servers().iter().map(|server| server.node()).collect(),
            client_listen: (server.machine.ip, CLIENT_PORT).into(),
            peer_listen: (server.machine.ip, PEER_PORT).into(),
            admin_listen: Some(local(ADMIN_PORT).into()),
            irc_listen: Some(local(IRC_PORT)),
            irc_name: "irc".to_owned(),
            hooks_listen: Some(local(HOOK_PORT)),
            web: None,
            public_certificate: None,
            gateways_off: Vec::new(),
            audit_days: 30,
            keys,
            discovery_port: None,
            links: Vec::new(),
            trust_new_links: false,
            data: PathBuf::from(&server.machine.name),
            store: StoreSpec::Open(Arc::clone(disk) as _),
            rejoin: is_founded && disk.bounds().last.is_none(),
            snapshot_log_bytes: self.snapshot_log_bytes,
            preferred_leader: self.preferred_leader == Some(server.id),
            file_rate: self.file_rate,
            log_file_bytes: 0,
            shards: server.settings.subscribe(),
            reload_failed: watch::channel(false).1,
            push: if self.has_push { push_service::config() } else { Default::default() },
        }
    }

    /// Sends a request to the admin port of any running server, from its own machine.
    pub(crate) async fn request(&self, path: &str, body: Option<Value>) -> Option<(u16, Bytes)> {
        let server = pick(self.servers().into_iter().filter(|server| server.is_running()))?;
        server.request(path, body).await
    }

    /// Gives a command. Returns the answer if it was carried out.
    pub(crate) async fn command(&self, path: &str, body: Value) -> Option<Value> {
        let (status, answer) = self.request(path, Some(body)).await?;
        (status == 200).then(|| serde_json::from_slice(&answer).unwrap())
    }
}

impl Server {
    pub(crate) fn node(&self) -> ServerAddress {
        let host = self.machine.ip.to_string();
        ServerAddress { node_id: self.id, host, peer: PEER_PORT, client: CLIENT_PORT }
    }

    pub(crate) fn address(&self) -> String {
        format!("{}:{CLIENT_PORT}", self.machine.ip)
    }

    pub(crate) fn is_member(&self) -> bool {
        self.standing.get() == Standing::Member
    }

    pub(crate) fn term(&self) -> u64 {
        self.disk.borrow().vote().map_or(0, |vote| vote.term)
    }

    /// The log index of its state.
    pub(crate) fn applied(&self) -> u64 {
        self.disk.borrow().checkpoint().applied.map_or(0, |id| id.index.0)
    }

    pub(crate) fn applied_term(&self) -> Option<u64> {
        self.disk.borrow().checkpoint().applied.map(|id| id.term)
    }

    /// The highest applied index that it has ever had, and so may have told other servers.
    pub(crate) fn highest_applied(&self) -> u64 {
        self.applied().max(self.applied_before_crashes.get())
    }

    /// Whether its history has a message, or a chunk of a file. A damaged row counts.
    pub(crate) fn stores(&self, id: ConversationId, seq: Seq) -> bool {
        let disk = self.disk.borrow();
        let Some(rows) = disk.inspect(id, SeqRange::new(seq, seq)) else { return true };
        let mut runs =
            rows.into_iter().flat_map(|(_, value)| stored::decode_runs(value).unwrap().0);
        runs.any(|run| run.body_at(seq).is_some())
    }

    pub(crate) fn shelves(&self) -> Vec<Shelf> {
        let rows = self.disk.borrow().load().now_or_never().unwrap().unwrap();
        let shelf = |row| if let Write::Shelf(shelf) = row { Some(shelf) } else { None };
        rows.into_iter().filter_map(shelf).collect()
    }

    /// It does not count as healthy while the result lives.
    pub(crate) fn hinder(&self) -> Rc<()> {
        Rc::clone(&self.hindrances)
    }

    /// Whether it runs, and no fault affects it but a partition.
    pub(crate) fn is_healthy(&self) -> bool {
        self.is_running()
            && !self.is_claimed.get()
            && !self.is_drained.get()
            && Rc::strong_count(&self.hindrances) == 1
    }

    pub(crate) fn is_running(&self) -> bool {
        self.process.borrow().is_some()
    }

    pub(crate) async fn request(&self, path: &str, body: Option<Value>) -> Option<(u16, Bytes)> {
        let method = if body.is_some() { "POST" } else { "GET" };
        let request = hyper::Request::builder().method(method).uri(path);
        let request = request.header("content-type", "application/json");
        let path = path.to_owned();
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        let job = async move {
            note!("admin: {path} {body}");
            let to = (Ipv4Addr::LOCALHOST, ADMIN_PORT).into();
            let limit = ADMIN_TIME + ADMIN_ROUND_TRIPS * machines::longest_round_trip();
            let answer = http::request(to, request, body.into_bytes(), limit).await;
            let parsed = |bytes: &Bytes| serde_json::from_slice(bytes).unwrap_or(Value::Null);
            match &answer {
                Some((status, bytes)) => note!("admin: {path} {status} {}", parsed(bytes)["text"]),
                None => note!("admin: {path} has no answer"),
            }
            answer
        };
        self.machine.run(job).await?
    }

    async fn run_disk(&self, disk: &Memory) -> Result<(), ServeError> {
        disk.hold_syncs();
        loop {
            disk.sync_wanted().await;
            let speed = || (self.fixed_sync_time.get(), self.sync_time.get());
            let before = speed();
            let time = self.fixed_sync_time.get().unwrap_or_else(|| around(self.sync_time.get()));
            let mut left = time;
            // A slow sync ends with its fault, since the server then counts as healthy.
            while !left.is_zero() && speed() == before {
                let step = left.min(Duration::from_millis(100));
                if time > SETTLING / 10 {
                    self.slow_until.set(machines::now() + step * 2);
                }
                sleep(step).await;
                left -= step;
            }
            disk.sync_held();
        }
    }

    /// Keeps `settled` up to date while the process runs.
    async fn settle(&self) {
        loop {
            let applied = self.applied();
            let begin = machines::now();
            sleep(SETTLING).await;
            if self.slow_until.get() <= begin && !self.is_failing.get() {
                self.settled.update(|settled| settled.max(applied));
            }
        }
    }

    /// Another program takes all but so many bytes of its disk; `u64::MAX` ends that.
    pub(crate) fn leave_free(&self, bytes: u64) {
        self.disk.borrow().set_free_bytes(bytes);
    }

    pub(crate) fn space(&self) -> Disk {
        self.disk.borrow().disk().unwrap().0
    }

    fn on_refused(&self) {
        if self.standing.get() == Standing::Leaving {
            self.standing.set(Standing::Removed);
        }
        self.replace_disk(Memory::new(self.id));
    }

    fn lose_unsynced(&self) {
        let mut rng = stream(&format!("{} crash", self.machine.name)).rng();
        let disk = self.disk.borrow().crash(&mut rng);
        let settled = self.settled.get();
        self.replace_disk(disk);
        self.settled.set(settled);
    }

    pub(crate) fn replace_disk(&self, disk: Memory) {
        self.applied_before_crashes.set(self.highest_applied());
        self.disk.replace(Arc::new(disk));
        self.settled.set(0);
        self.is_failing.set(false);
    }

    /// Stops the process as a service manager does.
    pub(crate) async fn stop(&self) {
        self.process.borrow().iter().for_each(CancellationToken::cancel);
        let problem = || format!("{} does not stop", self.machine.name);
        until(Duration::from_secs(60), async || self.is_running().then(problem)).await;
    }

    /// Ends the process at once. What it had not synced may be lost.
    pub(crate) async fn kill(&self) {
        self.machine.kill().await;
        self.process.take();
        self.lose_unsynced();
    }

    pub(crate) async fn power_off(&self) {
        self.machine.power_off().await;
        self.process.take();
        self.lose_unsynced();
    }
}

/// A fault that `status` must report while this value lives.
pub(crate) struct Trouble {
    pub text: String,
    /// It must name one of these.
    pub servers: Vec<&'static Server>,
    due: Duration,
}

impl Trouble {
    /// `notice` is the time that the servers have to notice it.
    pub(crate) fn new(
        cluster: &Cluster,
        servers: Vec<&'static Server>,
        text: String,
        notice: Duration,
    ) -> Rc<Self> {
        let trouble = Rc::new(Self { text, servers, due: machines::now() + notice });
        cluster.troubles.borrow_mut().push(Rc::downgrade(&trouble));
        trouble
    }
}
