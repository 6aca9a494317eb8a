//! A cluster of server processes. They share one `nodes.conf`; each has its own data, log and
//! address.

use super::channel;
use super::node::{Node, program};
use super::person::Person;
use super::proxy::Proxies;
use super::runtime::block_on_thread;
use super::stores::Stores;
use crate::support::subnet::Subnet;
use crate::support::wait::wait_until;
use rustchat_chat::ids::{Format, NodeId};
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_net::survey::ask_all;
use rustchat_net::tls;
use rustchat_os::clock::now_ms;
use rustchat_report::document::document;
use rustchat_report::judge::judge;
use rustchat_wire::message::Status;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::time::{Duration, SystemTime};
use tempfile::TempDir;

/// TCP port for clients, on every server's own address.
const CLIENT: u16 = 7101;
/// TCP port for the other servers.
const PEER: u16 = 7201;
/// HTTP port for probes and administration.
const ADMIN: u16 = 7301;
/// Deadline for an election and for all servers to report its result. A majority needs 1.6 s, but a
/// busy machine and its database are slower.
pub const LEADER: Duration = Duration::from_secs(20);
/// Lines of a server's log that a failing test prints.
const LOG_LINES: usize = 60;

/// The status of one server.
#[derive(Clone, Debug)]
pub struct NodeStatus {
    pub node_id: u32,
    pub reachable: bool,
    /// `follower`, `candidate`, `leader` or `learner`.
    pub role: String,
    /// 0 if the server did not answer.
    pub term: u64,
    /// Index of the last entry applied.
    pub applied: u64,
    /// Everything that was printed about the server.
    pub json: Value,
}

pub struct Cluster {
    nodes: BTreeMap<u32, Node>,
    proxies: Option<Proxies>,
    subnet: Subnet,
    discovery: u16,
    plain: bool,
    name: String,
    home: Option<TempDir>,
}

/// How to create a cluster.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    options: Vec<String>,
    environment: Vec<(String, String)>,
    stores: BTreeMap<u32, String>,
    proxied: bool,
    plain: bool,
    kept_in: Stores,
    name: Option<String>,
    discovery: Option<u16>,
}

impl Setup {
    /// Gives every server another option.
    pub fn option(mut self, name: &str, value: &str) -> Self {
        self.options.extend([name.to_owned(), value.to_owned()]);
        self
    }

    /// Sets an environment variable for every server.
    pub fn variable(mut self, name: &str, value: &str) -> Self {
        self.environment.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Makes password hashes as expensive as on a real server.
    pub fn real_hashes(self) -> Self {
        self.variable("RUSTCHAT_TEST_HASHES", "real")
    }

    /// Gives one server its own store, such as `mongodb://…`.
    pub fn store(mut self, node_id: u32, url: &str) -> Self {
        self.stores.insert(node_id, url.to_owned());
        self
    }

    /// Sets the kind of store for all servers.
    pub fn kept_in(mut self, stores: Stores) -> Self {
        self.kept_in = stores;
        self
    }

    /// Puts a proxy in front of every server, for its peers and its clients. The proxy reads the
    /// traffic, so there is no TLS.
    pub fn proxied(mut self) -> Self {
        self.proxied = true;
        self.plain()
    }

    /// The cluster's name [default: test].
    pub fn named(mut self, name: &str) -> Self {
        self.name = Some(name.to_owned());
        self
    }

    /// Uses another cluster's UDP port for discovery, so that the two find each other. 0 turns
    /// discovery off.
    pub fn discovery(mut self, port: u16) -> Self {
        self.discovery = Some(port);
        self
    }

    /// Turns off TLS for servers and clients.
    pub fn plain(mut self) -> Self {
        self.plain = true;
        self.variable("RUSTCHAT_INSECURE_PLAIN", "true")
    }

    /// Uses the same UDP port for discovery as another cluster, as on one network: the two find
    /// each other.
    pub fn beside(mut self, other: &Cluster) -> Self {
        self.discovery = Some(other.discovery());
        self
    }

    /// Creates `n` servers, but starts none.
    pub fn of(mut self, n: u32) -> Cluster {
        for node_id in 1..=n {
            if let Some(url) = self.kept_in.fresh(node_id) {
                self.stores.entry(node_id).or_insert(url);
            }
        }
        let subnet = Subnet::take();
        let home = TempDir::with_prefix("rustchat-it-").unwrap();
        let conf = home.path().join("nodes.conf");
        let name = self.name.clone().unwrap_or_else(|| "test".to_owned());
        let discovery = self.discovery.unwrap_or(subnet.discovery);
        let mut text = format!("cluster = \"{name}\"\ndiscovery = {discovery}\n");
        for node_id in 1..=n {
            let own = subnet.host(node_id);
            let host = if self.proxied { subnet.front(node_id) } else { own };
            write!(
                text,
                "[[node]]\nid = {node_id}\nhost = \"{host}\"\nlisten = \"{own}\"\n\
                 client = {CLIENT}\npeer = {PEER}\nadmin = {ADMIN}\n"
            )
            .unwrap();
        }
        std::fs::write(&conf, text).unwrap();
        if self.plain {
            channel::without_tls(&subnet);
        } else {
            make_keys(home.path(), &name, n);
        }
        let proxies = self.proxied.then(|| Proxies::start(&subnet, n, PEER, CLIENT));
        let node = |node_id| {
            let mut options = self.options.clone();
            if let Some(url) = self.stores.get(&node_id) {
                options.extend(["--store".to_owned(), url.clone()]);
            }
            (node_id, Node::new(node_id, home.path(), &conf, &options, &self.environment))
        };
        let nodes = (1..=n).map(node).collect();
        let plain = self.plain;
        Cluster { nodes, proxies, subnet, plain, name, discovery, home: Some(home) }
    }

    /// Creates and starts `n` servers.
    pub fn start(self, n: u32) -> Cluster {
        let mut cluster = self.of(n);
        cluster.start_all();
        cluster
    }
}

impl Cluster {
    pub fn setup() -> Setup {
        Setup::default()
    }

    /// Creates `n` servers, but starts none.
    pub fn of(n: u32) -> Self {
        Setup::default().of(n)
    }

    /// Creates and starts `n` servers. They may not have a leader yet.
    pub fn start(n: u32) -> Self {
        Setup::default().start(n)
    }

    /// Adds a server, with its own `nodes.conf` that includes it. The server is not started.
    pub fn extra(&mut self, node_id: u32) -> &mut Node {
        let host = self.subnet.host(node_id);
        let conf = self.home().join(format!("nodes-{node_id}.conf"));
        let mut text = std::fs::read_to_string(self.conf()).unwrap();
        write!(
            text,
            "[[node]]\nid = {node_id}\nhost = \"{host}\"\nclient = {CLIENT}\npeer = {PEER}\n\
             admin = {ADMIN}\n"
        )
        .unwrap();
        std::fs::write(&conf, text).unwrap();
        if !self.plain {
            tls::make_node(&self.home().join("keys"), NodeId(node_id), false, SystemTime::now())
                .unwrap();
        }
        let node = Node::new(node_id, self.home(), &conf, &[], &self.environment());
        self.nodes.entry(node_id).or_insert(node)
    }

    pub fn log(&self, node_id: u32) -> String {
        self.nodes[&node_id].wrote("log")
    }

    /// The lines with exactly this message in a server's log.
    pub fn logged(&self, node_id: u32, message: &str) -> Vec<Value> {
        let log = self.log(node_id);
        let lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        lines.filter(|line| line["msg"] == message).collect()
    }

    /// Writes a `nodes.conf` in which one server has another address.
    pub fn conf_with(&self, node_id: u32, host: Ipv4Addr) -> PathBuf {
        let text = std::fs::read_to_string(self.conf()).unwrap();
        let old = format!("\"{}\"", self.subnet.host(node_id));
        let new = format!("\"{host}\"");
        let conf = self.home().join(format!("nodes-{host}.conf"));
        std::fs::write(&conf, text.replace(&old, &new)).unwrap();
        conf
    }

    /// A server's address for probes and administration.
    pub fn admin(&self, node_id: u32) -> SocketAddr {
        (self.subnet.host(node_id), ADMIN).into()
    }

    /// Runs `rustchat` with the cluster's `nodes.conf`.
    pub fn rustchat(&self, args: &[&str]) -> Output {
        let mut command = self.program();
        command.args(args).env("RUSTCHAT_NODES", self.conf()).stdin(Stdio::null());
        command.output().unwrap()
    }

    /// The program, with the environment that this cluster needs.
    pub fn program(&self) -> Command {
        let mut command = program(self.home());
        command.envs(self.environment());
        command
    }

    fn environment(&self) -> Vec<(String, String)> {
        let plain = ("RUSTCHAT_INSECURE_PLAIN".to_owned(), "true".to_owned());
        self.plain.then_some(plain).into_iter().collect()
    }

    /// Runs `rustchat`, which must succeed. Returns its output.
    #[track_caller]
    pub fn done(&self, args: &[&str]) -> String {
        let output = self.rustchat(args);
        let (out, err) = super::texts(&output);
        assert!(output.status.success(), "{args:?}: {} {out} {err}", output.status);
        out
    }

    /// Runs `rustchat`, which must end with this exit code. Returns its output.
    #[track_caller]
    pub fn fails(&self, code: i32, args: &[&str]) -> String {
        let output = self.rustchat(args);
        let (out, err) = super::texts(&output);
        assert_eq!(output.status.code(), Some(code), "{args:?}: {out} {err}");
        out + &err
    }

    /// Starts every server that is down.
    pub fn start_all(&mut self) {
        for node in self.nodes.values_mut().filter_map(|n| (!n.runs()).then_some(n)) {
            node.start(&[]);
        }
    }

    /// Starts one server.
    pub fn up(&mut self, node_id: u32) {
        self.node(node_id).start(&[]);
    }

    /// Kills one server with SIGKILL.
    pub fn kill(&mut self, node_id: u32) {
        self.node(node_id).kill();
    }

    /// Kills every server with SIGKILL.
    pub fn kill_all(&mut self) {
        self.nodes.values_mut().for_each(Node::kill);
    }

    /// Sends a signal to one server: `TERM`, `STOP`, `CONT`.
    pub fn signal(&mut self, node_id: u32, name: &str) {
        super::signal(self.node(node_id).pid(), name);
    }

    pub fn node(&mut self, node_id: u32) -> &mut Node {
        self.nodes.get_mut(&node_id).unwrap_or_else(|| panic!("no server {node_id}"))
    }

    /// All node IDs, in order.
    pub fn node_ids(&self) -> Vec<u32> {
        self.nodes.keys().copied().collect()
    }

    /// The node IDs of the servers that should be running.
    pub fn running(&self) -> Vec<u32> {
        self.nodes.values().filter(|node| node.is_started()).map(|node| node.node_id).collect()
    }

    pub fn paths(&self) -> &Proxies {
        self.proxies.as_ref().expect("made with Setup::proxied")
    }

    /// The `nodes.conf` that all servers read.
    pub fn conf(&self) -> PathBuf {
        self.home().join("nodes.conf")
    }

    /// The UDP port for discovery.
    pub fn discovery(&self) -> u16 {
        self.discovery
    }

    /// The fingerprint of the cluster's key.
    pub fn fingerprint(&self) -> String {
        tls::authority_of(&self.home().join("keys")).unwrap().to_string()
    }

    /// Trusts the cluster at this address, whose key is known.
    #[track_caller]
    pub fn trusts(&self, address: SocketAddr, key: &str) {
        let address = address.to_string();
        // The other cluster may not be founded yet.
        wait_until(LEADER, "the other cluster can be trusted", || {
            let output = self.rustchat(&["link", "trust", &address, "--fingerprint", key]);
            match output.status.code() {
                Some(0) => Some(()),
                Some(75) => None,
                _ => panic!("{output:?}"),
            }
        });
    }

    /// The entry of another cluster in `rustchat link list --json`, by the name it has here.
    pub fn link(&self, name: &str) -> Option<Value> {
        let json: Value = serde_json::from_str(&self.done(&["link", "list", "--json"])).unwrap();
        json["links"].as_array().unwrap().iter().find(|link| link["cluster"] == name).cloned()
    }

    /// A server's own address for clients, bypassing any proxy.
    pub fn address(&self, node_id: u32) -> SocketAddr {
        (self.subnet.host(node_id), CLIENT).into()
    }

    /// A free address for a client to connect from; `n` is below 40.
    pub fn elsewhere(&self, n: u8) -> Ipv4Addr {
        self.subnet.elsewhere(n)
    }

    /// The address of a server in `nodes.conf`: that of its proxy, if there is one.
    pub fn host(&self, node_id: u32) -> Ipv4Addr {
        if self.proxies.is_some() { self.subnet.front(node_id) } else { self.subnet.host(node_id) }
    }

    /// The directory with the files of all servers.
    pub fn home(&self) -> &std::path::Path {
        self.home.as_ref().map(TempDir::path).expect("present until drop")
    }

    /// A user with a home directory and a password, not registered yet.
    pub fn person(&self, name: &str) -> Person {
        Person::new(name, self.home(), (&self.name, self.discovery), self.plain)
    }

    /// The document of `rustchat status --json`. Tests poll it, so it starts no process.
    pub fn status_json(&self) -> Value {
        // A stopped server takes the whole time.
        let seconds = if self.nodes.values().any(Node::is_stopped) { 1 } else { 5 };
        let servers = self.nodes.keys().map(|node_id| self.address(*node_id).to_string()).collect();
        let limit = Duration::from_secs(seconds);
        let rows = block_on_thread(ask_all(servers, limit, None, self.security()));
        document(&rows, &judge(&rows), now_ms(), None)
    }

    /// One server's own status, if it answers.
    pub fn status_of(&self, node_id: u32) -> Option<Status> {
        let address = self.address(node_id).to_string();
        block_on_thread(status(&address, Duration::from_secs(5), self.security())).ok()
    }

    pub fn security(&self) -> Security {
        Security { plain: self.plain, ..Security::default() }
    }

    /// The status, if the cluster has no problem. The disk of the machine that runs the tests may
    /// be nearly full.
    pub fn status_if_healthy(&self) -> Option<Value> {
        let json = self.status_json();
        let only_disk = json["reasons"] == serde_json::json!(["disk_low"]);
        (json["verdict"] == "healthy" || only_disk).then_some(json)
    }

    /// The status of every server, sorted by node ID.
    pub fn status(&self) -> Vec<NodeStatus> {
        NodeStatus::all(&self.status_json())
    }

    /// The leader that all running servers agree on, if any.
    pub fn agreed(&self) -> Option<NodeStatus> {
        self.agreed_among(&self.node_ids())
    }

    /// Transfers leadership to a server, unless it leads already.
    #[track_caller]
    pub fn make_leader(&self, node_id: u32) {
        wait_until(Duration::from_secs(60), &format!("server {node_id} leads"), || {
            self.rustchat(&["leader", "transfer", &node_id.to_string()]);
            self.agreed().filter(|leader| leader.node_id == node_id)
        });
    }

    /// The leader that the running ones among these servers agree on, if the cluster is founded.
    pub fn agreed_among(&self, node_ids: &[u32]) -> Option<NodeStatus> {
        let json = self.status_json();
        // A cluster is founded a moment after it has elected a leader.
        json["cluster"]["id"].as_str()?;
        let all = self.answers(node_ids, NodeStatus::all(&json))?;
        let leader = all.iter().find(|node| node.role == "leader")?;
        let agree = all.iter().all(|node| {
            node.term == leader.term && (node.role == "leader") == (node.node_id == leader.node_id)
        });
        agree.then(|| leader.clone())
    }

    /// Waits up to [`LEADER`] for a leader that all servers agree on.
    #[track_caller]
    pub fn leader(&self) -> NodeStatus {
        wait_until(LEADER, "the servers agree on a leader", || self.agreed())
    }

    /// Waits until there is a leader and every voter is up and connected, as changes to the cluster
    /// require.
    #[track_caller]
    pub fn healthy(&self) -> NodeStatus {
        wait_until(LEADER, "all is well", || self.status_if_healthy());
        self.leader()
    }

    /// Waits until all servers have raised the format of their state to the newest.
    #[track_caller]
    pub fn newest_format(&self) {
        let is_raised = |node: &NodeStatus| node.json["format"]["current"] == Format::CURRENT.0;
        wait_until(LEADER, "the format is raised", || {
            self.status().iter().all(is_raised).then_some(())
        });
    }

    /// Waits for a leader that these servers agree on.
    #[track_caller]
    pub fn leader_among(&self, node_ids: &[u32]) -> NodeStatus {
        wait_until(LEADER, "these servers agree on a leader", || self.agreed_among(node_ids))
    }

    /// Waits until all running servers have applied the same entries and have the same state.
    #[track_caller]
    pub fn same_state(&self) -> Vec<NodeStatus> {
        wait_until(Duration::from_secs(20), "all servers answer, and have the same state", || {
            let all = self.answers(&self.node_ids(), self.status())?;
            let key = |node: &NodeStatus| (node.applied, node.json["hash"].to_string());
            let same = all.windows(2).all(|two| key(&two[0]) == key(&two[1]));
            (same && all.iter().all(|node| node.json["hash"].is_string())).then_some(all)
        })
    }

    /// The statuses of these servers, once all that are started and not stopped answer.
    fn answers(&self, node_ids: &[u32], mut all: Vec<NodeStatus>) -> Option<Vec<NodeStatus>> {
        all.retain(|node| node.reachable && node_ids.contains(&node.node_id));
        let is_missing = |node_id: &u32| {
            let node = &self.nodes[node_id];
            node.is_started() && !node.is_stopped() && all.iter().all(|it| it.node_id != *node_id)
        };
        (!all.is_empty() && !node_ids.iter().any(is_missing)).then_some(all)
    }

    fn print_logs(&self) {
        for node in self.nodes.values() {
            let log = node.wrote("log");
            let lines: Vec<_> = log.lines().collect();
            let from = lines.len().saturating_sub(LOG_LINES);
            eprintln!("--- server {}: the last lines of its log", node.node_id);
            lines[from..].iter().for_each(|line| eprintln!("{line}"));
        }
    }
}

/// Creates the keys like `rustchat keys init`.
fn make_keys(home: &std::path::Path, name: &str, n: u32) {
    let dir = home.join("keys");
    let now = SystemTime::now();
    tls::make_keys(&dir, name, now).unwrap();
    for node_id in 1..=n {
        tls::make_node(&dir, NodeId(node_id), false, now).unwrap();
    }
}

impl NodeStatus {
    fn all(json: &Value) -> Vec<Self> {
        let nodes = json["nodes"].as_array().unwrap_or_else(|| panic!("no nodes in {json}"));
        let mut all: Vec<_> = nodes.iter().map(Self::read).collect();
        all.sort_by_key(|node| node.node_id);
        all
    }

    fn read(json: &Value) -> Self {
        let number = |key: &str| json[key].as_u64().unwrap_or(0);
        Self {
            node_id: json["id"].as_str().and_then(|id| id.parse().ok()).unwrap_or(0),
            reachable: json["reachable"].as_bool().unwrap_or(false),
            role: json["role"].as_str().unwrap_or("").to_owned(),
            term: number("term"),
            applied: number("applied"),
            json: json.clone(),
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.print_logs();
            let test = std::thread::current().name().unwrap_or("").to_owned();
            eprintln!("run it again: cargo test --test it -- --include-ignored --exact {test}");
            if let Some(home) = self.home.take() {
                eprintln!("the servers' files are kept in {}", home.keep().display());
            }
        }
        self.nodes.clear();
    }
}
