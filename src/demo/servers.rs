//! Local servers for the demo and the benchmarks: real `serve` processes on free loopback ports,
//! with a temporary directory. They stop when their standard input closes, so they never outlive
//! this process.

use super::ports::Ports;
use anyhow::{Context, bail};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::StoreUrl;
use rustchat_net::tls::{self, Fingerprint};
use rustchat_wire::message::ServerAddress;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs::{self, OpenOptions};
use std::net::UdpSocket;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant, SystemTime};

/// Name of the demo's cluster.
pub(crate) const CLUSTER: &str = "demo";
/// How long a server may take to stop before it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(4);
/// Poll interval while waiting for a server to stop.
const STOP_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Running servers and their directory. Dropping this stops the servers and removes the directory.
pub(crate) struct Servers {
    children: Vec<(NodeId, Child)>,
    /// The store of each server, in the order of node IDs.
    stores: Vec<StoreUrl>,
    dir: PathBuf,
    pub keep: bool,
    /// Client addresses as `host:port`, in the order of node IDs.
    pub addresses: Vec<String>,
    /// Addresses for IRC clients, in the same order; empty unless the layout enables IRC.
    pub irc: Vec<String>,
    /// Addresses for browsers, likewise.
    pub web: Vec<String>,
    /// Addresses of the admin API, likewise.
    pub admin: Vec<String>,
    /// UDP port for discovery.
    pub discovery: u16,
    /// Key of the cluster; `None` without TLS.
    pub key: Option<Fingerprint>,
    layout: Layout,
    ports: Ports,
}

/// Options of a cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Layout {
    pub cluster: String,
    /// Use no TLS.
    pub plain: bool,
    /// UDP port for discovery; `None` for a free one. Clusters with the same port discover each
    /// other.
    pub discovery: Option<u16>,
    /// Trust all other clusters that are discovered.
    pub trust_new_links: bool,
    /// Give each server an admin port, listed in `nodes.conf`.
    pub admin: bool,
    /// Give each server a port for IRC clients, with its own certificate unless `plain` is set.
    pub irc: bool,
    /// Give each server a port for browsers.
    pub web: bool,
    /// The capacity of each server, by node ID. Other servers have the default.
    pub capacities: BTreeMap<NodeId, u32>,
    /// Copies of the history; `None` for the default.
    pub copies: Option<u32>,
    /// Further options for every server.
    pub options: Vec<String>,
}

impl Servers {
    /// Starts one server for each store in a new directory, which is kept at the end if `keep` is
    /// set. Creates keys unless the layout turns off TLS.
    pub(crate) fn start_as(
        layout: &Layout,
        stores: &[StoreUrl],
        keep: bool,
    ) -> anyhow::Result<Self> {
        let dir = std::env::temp_dir().join(format!("rustchat-demo-{:08x}", rand::random::<u32>()));
        create_private(&dir).with_context(|| format!("the directory {}", dir.display()))?;
        let mut servers = Self {
            children: Vec::new(),
            stores: stores.to_vec(),
            dir,
            keep,
            addresses: Vec::new(),
            irc: Vec::new(),
            web: Vec::new(),
            admin: Vec::new(),
            discovery: 0,
            key: None,
            ports: Ports::default(),
            layout: layout.clone(),
        };
        let count = u32::try_from(stores.len())?;
        servers.configure(count).context("choosing free ports")?;
        if !layout.plain {
            servers.key = Some(servers.make_keys(count).context("making keys")?);
        }
        for (node_id, store) in (1..=count).map(NodeId).zip(stores) {
            let child = servers.spawn(node_id, store, &[])?;
            servers.children.push((node_id, child));
        }
        Ok(servers)
    }

    /// Kills a server as `kill -9` does, and waits until its process is gone.
    pub(crate) fn kill(&mut self, node_id: NodeId) -> anyhow::Result<()> {
        let child = self.child(node_id)?;
        child.kill().with_context(|| format!("killing server {node_id}"))?;
        child.wait().with_context(|| format!("waiting for server {node_id}"))?;
        Ok(())
    }

    /// Restarts a server that has stopped, with the same data and ports.
    pub(crate) fn restart(&mut self, node_id: NodeId) -> anyhow::Result<()> {
        if self.child(node_id)?.try_wait()?.is_none() {
            bail!("server {node_id} is still running");
        }
        let position = usize::try_from(node_id.0)?.checked_sub(1);
        let store = position.and_then(|position| self.stores.get(position)).cloned();
        let child = self.spawn(node_id, &store.unwrap_or_default(), &[])?;
        *self.child(node_id)? = child;
        Ok(())
    }

    pub(super) fn restart_stopped(&mut self) -> anyhow::Result<()> {
        self.stopped().into_iter().try_for_each(|node_id| self.restart(node_id))
    }

    /// Gives another server ports and a key. Once it is a member, [`Self::join`] starts it.
    pub(crate) fn prepare(&mut self, capacity: u32) -> anyhow::Result<ServerAddress> {
        self.stores.push(StoreUrl::Embedded);
        let node_id = NodeId(u32::try_from(self.stores.len())?);
        self.layout.capacities.insert(node_id, capacity);
        if self.key.is_some() {
            tls::make_node(&self.dir.join("keys"), node_id, false, SystemTime::now())?;
        }
        let mut text = fs::read_to_string(self.conf())?;
        let address = self.configure_node(node_id, &mut text)?;
        self.ports.hand_over();
        fs::write(self.conf(), text)?;
        Ok(address)
    }

    /// Starts a prepared server.
    pub(crate) fn join(&mut self, node_id: NodeId) -> anyhow::Result<()> {
        let child = self.spawn(node_id, &StoreUrl::Embedded, &["--rejoin"])?;
        self.children.push((node_id, child));
        Ok(())
    }

    fn child(&mut self, node_id: NodeId) -> anyhow::Result<&mut Child> {
        let child = self.children.iter_mut().find(|(of, _)| *of == node_id);
        child.map(|(_, child)| child).with_context(|| format!("no server {node_id}"))
    }

    pub(crate) fn conf(&self) -> PathBuf {
        self.dir.join("nodes.conf")
    }

    pub(crate) fn data(&self, node_id: NodeId) -> PathBuf {
        self.dir.join(format!("server-{node_id}"))
    }

    /// The directory with all files of the demo.
    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    /// Fails if a server has stopped, with the last lines of its log.
    pub(crate) fn check(&mut self) -> anyhow::Result<()> {
        self.check_exits(|_| true)
    }

    /// Like [`Self::check`], but ignores servers that were killed or have stopped cleanly.
    pub(super) fn check_errors(&mut self) -> anyhow::Result<()> {
        self.check_exits(|status| status.code().is_some_and(|code| code != 0))
    }

    fn check_exits(&mut self, is_failure: fn(&ExitStatus) -> bool) -> anyhow::Result<()> {
        for (node_id, child) in &mut self.children {
            if let Some(status) = child.try_wait()?.filter(is_failure) {
                let log = fs::read_to_string(log(&self.dir, *node_id)).unwrap_or_default();
                let lines: Vec<_> = log.lines().rev().take(5).collect();
                let last: Vec<_> = lines.into_iter().rev().collect();
                bail!("server {node_id} stopped ({status}):\n{}", last.join("\n"));
            }
        }
        Ok(())
    }

    /// The process ID of each server, for users who want to kill one.
    pub(crate) fn processes(&self, leader: Option<NodeId>) -> String {
        let each = self.children.iter().map(|(node_id, child)| {
            let leads = if Some(*node_id) == leader { ", leader" } else { "" };
            format!("{} (n{node_id}{leads})", child.id())
        });
        each.collect::<Vec<_>>().join(", ")
    }

    /// The log file of a server.
    pub(crate) fn log(&self, node_id: NodeId) -> PathBuf {
        log(&self.dir, node_id)
    }

    /// The servers whose processes have ended.
    pub(crate) fn stopped(&mut self) -> Vec<NodeId> {
        let ended = |(node_id, child): &mut (NodeId, Child)| {
            (!matches!(child.try_wait(), Ok(None))).then_some(*node_id)
        };
        self.children.iter_mut().filter_map(ended).collect()
    }

    /// Number of servers that are running.
    pub(crate) fn running(&mut self) -> usize {
        self.children.len() - self.stopped().len()
    }

    pub(super) fn has_majority(&mut self) -> bool {
        self.running() > self.children.len() / 2
    }

    /// Finds free ports and writes `nodes.conf`.
    fn configure(&mut self, count: u32) -> anyhow::Result<()> {
        let udp = UdpSocket::bind("127.0.0.1:0")?;
        self.discovery = self.layout.discovery.unwrap_or(udp.local_addr()?.port());
        let name = &self.layout.cluster;
        let mut text = format!("cluster = \"{name}\"\ndiscovery = {}\n", self.discovery);
        for node_id in (1..=count).map(NodeId) {
            self.configure_node(node_id, &mut text)?;
        }
        self.ports.hand_over();
        fs::write(self.conf(), text)?;
        Ok(())
    }

    /// Appends a server to the text of `nodes.conf`.
    fn configure_node(
        &mut self,
        node_id: NodeId,
        text: &mut String,
    ) -> anyhow::Result<ServerAddress> {
        let client_port = self.ports.reserve()?.port();
        let peer_port = self.ports.reserve()?.port();
        write!(
            text,
            "[[node]]\nid = {node_id}\nhost = \"127.0.0.1\"\n\
             client = {client_port}\npeer = {peer_port}\n"
        )?;
        self.addresses.push(format!("127.0.0.1:{client_port}"));
        for (is_on, addresses) in
            [(self.layout.irc, &mut self.irc), (self.layout.web, &mut self.web)]
        {
            if is_on {
                addresses.push(self.ports.reserve()?.to_string());
            }
        }
        if self.layout.admin {
            let admin = self.ports.reserve()?;
            writeln!(text, "admin = {}", admin.port())?;
            self.admin.push(admin.to_string());
        }
        let host = "127.0.0.1".to_owned();
        Ok(ServerAddress { node_id, host, client: client_port, peer: peer_port })
    }

    fn make_keys(&self, count: u32) -> anyhow::Result<Fingerprint> {
        let dir = self.dir.join("keys");
        let now = SystemTime::now();
        let key = tls::make_keys(&dir, &self.layout.cluster, now)?;
        for node_id in (1..=count).map(NodeId) {
            tls::make_node(&dir, node_id, false, now)?;
        }
        Ok(key)
    }

    fn spawn(&self, node_id: NodeId, store: &StoreUrl, options: &[&str]) -> anyhow::Result<Child> {
        let program = std::env::current_exe().context("finding this program")?;
        let mut command = Command::new(program);
        // These servers must not inherit the settings of this machine's server or of this user.
        let ours = |name: &std::ffi::OsString| name.to_string_lossy().starts_with("RUSTCHAT_");
        for (name, _) in
            std::env::vars_os().filter(|(name, _)| ours(name) && name != "RUSTCHAT_LOG")
        {
            command.env_remove(name);
        }
        command.env_remove("NOTIFY_SOCKET").env("RUSTCHAT_CONFIG", "/dev/null");
        // A server records its cluster in the user's state directory, where nothing would remove it.
        command.env("XDG_STATE_HOME", std::path::absolute(&self.dir)?);
        command.args(["serve", "--until-stdin-closes", "--node", &node_id.to_string(), "--nodes"]);
        command.arg(self.conf()).arg("--data").arg(self.data(node_id)).args(options);
        command.args(&self.layout.options);
        if let Some(capacity) = self.layout.capacities.get(&node_id) {
            command.arg("--capacity").arg(capacity.to_string());
        }
        command.args(self.layout.copies.map(|copies| format!("--copies={copies}")));
        if let Some(address) = address_of(&self.web, node_id) {
            command.args(["--web", address]);
        }
        if let Some(address) = address_of(&self.irc, node_id) {
            command.args(["--irc", address]);
            if self.key.is_some() {
                let keys = tls::node_file(&self.dir.join("keys"), node_id);
                command.arg("--tls-cert").arg(&keys).arg("--tls-key").arg(&keys);
            }
        }
        if self.key.is_none() {
            command.arg("--insecure-plain");
        }
        if self.layout.trust_new_links {
            command.env("RUSTCHAT_TRUST_NEW_LINKS", "true");
        }
        if let StoreUrl::Mongo(url) = store {
            command.arg("--store").arg(url);
        }
        command.stdin(Stdio::piped()).stdout(Stdio::null());
        // A restarted server appends to its log.
        let log = log(&self.dir, node_id);
        command.stderr(OpenOptions::new().create(true).append(true).open(log)?);
        // A separate process group: a signal from the terminal reaches only the demo, which then
        // stops its servers in order.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        command.spawn().with_context(|| format!("starting server {node_id}"))
    }

    fn stop(&mut self) {
        for (_, child) in &mut self.children {
            drop(child.stdin.take());
        }
        let deadline = Instant::now() + STOP_TIMEOUT;
        for (_, child) in &mut self.children {
            while Instant::now() < deadline && matches!(child.try_wait(), Ok(None)) {
                std::thread::park_timeout(STOP_POLL_INTERVAL);
            }
            // Killing fails if the server has stopped already.
            drop(child.kill());
            drop(child.wait());
        }
        self.children.clear();
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        self.stop();
        if !self.keep {
            // Ignored: what cannot be removed is left in the system's temporary directory.
            drop(fs::remove_dir_all(&self.dir));
        }
    }
}

/// A server's entry in a list that is in the order of node IDs.
pub(super) fn address_of(addresses: &[String], node_id: NodeId) -> Option<&String> {
    addresses.get(usize::try_from(node_id.0).ok()?.checked_sub(1)?)
}

fn log(dir: &Path, node_id: NodeId) -> PathBuf {
    dir.join(format!("server-{node_id}.log"))
}

/// Creates a directory that only this user can read, since it will hold passwords.
fn create_private(dir: &Path) -> std::io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(dir)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Processes in place of servers. `cat` stops when its standard input closes, as a server does;
    /// `tail -f` does not.
    fn stand_ins() -> Servers {
        let dir = std::env::temp_dir().join(format!("rustchat-demo-{:08x}", rand::random::<u32>()));
        create_private(&dir).unwrap();
        let spawn = |name: &str, word: &str| {
            let mut command = Command::new(name);
            command.arg(word).stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap()
        };
        let children = vec![(NodeId(1), spawn("cat", "-")), (NodeId(2), spawn("tail", "-f"))];
        Servers {
            children,
            stores: Vec::new(),
            dir,
            keep: false,
            addresses: Vec::new(),
            irc: Vec::new(),
            web: Vec::new(),
            admin: Vec::new(),
            discovery: 0,
            key: None,
            ports: Ports::default(),
            layout: Layout::default(),
        }
    }

    #[test]
    fn a_server_is_killed_and_one_that_runs_is_not_started_again() {
        let mut servers = stand_ins();
        assert!(servers.restart(NodeId(1)).is_err(), "it runs");
        servers.kill(NodeId(2)).unwrap();
        assert_eq!(servers.running(), 1);
        assert!(
            servers.kill(NodeId(3)).is_err() && servers.restart(NodeId(3)).is_err(),
            "there is none"
        );
    }

    #[test]
    fn a_panic_stops_the_servers_and_removes_their_directory() {
        let mut servers = stand_ins();
        assert_eq!(servers.running(), 2);
        let dir = servers.dir.clone();
        let pids: Vec<_> = servers.children.iter().map(|(_, child)| child.id()).collect();
        let named = format!("{} (n1), {} (n2, leader)", pids[0], pids[1]);
        assert_eq!(servers.processes(Some(NodeId(2))), named);
        let panicked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(move || {
            let _servers = servers;
            panic!("on purpose");
        }));
        assert!(panicked.is_err());
        assert!(!dir.exists(), "{}", dir.display());
        for pid in pids {
            assert!(!Path::new("/proc").join(pid.to_string()).exists(), "{pid} still runs");
        }
    }
}
