//! MongoDB servers for the tests: the one in `MONGODB_URI`, or a `mongod` that is started here.

use super::signal::{alive, signal};
use super::subnet::Subnet;
use super::wait::wait_until;
use std::fs::read_to_string;
use std::io::{BufRead, BufReader};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tempfile::TempDir;

/// The URI of a server that is already running.
const GIVEN: &str = "MONGODB_URI";
/// The usual port, on an address of the server's own.
const PORT: u16 = 27017;
/// Time for a server to start, on a busy machine.
const START: Duration = Duration::from_secs(60);
/// Time for a server to close its files.
const STOP: Duration = Duration::from_secs(20);
/// Runs a server for as long as the script's standard input is open, so that nothing remains even
/// if the test process is killed. Arguments: the log file, a directory to remove at the end (or an
/// empty string), and the command. Prints the server's process ID.
const KEEPER: &str = r#"
log=$1 remove=$2
shift 2
exec 3<&0
"$@" <&3 >>"$log" 2>&1 &
echo $!
cat <&3 >/dev/null
kill $! 2>/dev/null
wait $!
[ -z "$remove" ] || rm -rf "$remove"
"#;

/// The URI of the server that all tests of this process share, without a database.
pub fn mongo_uri() -> &'static str {
    &shared().uri
}

/// The URI of a new database on the shared server.
pub fn fresh_database(what: &str) -> String {
    in_database(mongo_uri(), &fresh_name(what))
}

/// A name for a database that nothing else uses.
pub fn fresh_name(what: &str) -> String {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis();
    let count = NEXT.fetch_add(1, Ordering::Relaxed);
    format!("test_{what}_{}_{count}_{now}", std::process::id())
}

/// Replaces the database in a URI. The options stay.
pub fn in_database(uri: &str, name: &str) -> String {
    let (server, options) = uri.split_once('?').unwrap_or((uri, ""));
    let (scheme, hosts) = server.split_once("://").unwrap_or(("mongodb", server));
    let hosts = hosts.split('/').next().unwrap_or("");
    let options = if options.is_empty() { String::new() } else { format!("?{options}") };
    format!("{scheme}://{hosts}/{name}{options}")
}

/// Replaces the host in a URI, to reach the same server through a proxy.
pub fn through_proxy(uri: &str, address: SocketAddr) -> String {
    let (scheme, rest) = uri.split_once("://").unwrap();
    let (hosts, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let person = hosts.rsplit_once('@').map_or(String::new(), |(person, _)| format!("{person}@"));
    let mark = if path.contains('?') { '&' } else { '?' };
    let slash = if path.is_empty() { "/" } else { "" };
    format!("{scheme}://{person}{address}{slash}{path}{mark}directConnection=true")
}

/// The address of the first server in a URI.
pub fn host_of(uri: &str) -> SocketAddr {
    let rest = uri.split_once("://").unwrap().1;
    let hosts = rest.split(['/', '?']).next().unwrap();
    let host = hosts.rsplit('@').next().unwrap().split(',').next().unwrap();
    let host = if host.contains(':') { host.to_owned() } else { format!("{host}:27017") };
    host.to_socket_addrs().unwrap().next().unwrap()
}

/// The server that the tests of this process share.
struct SharedServer {
    uri: String,
    /// Kept until the process ends. Then the script stops the server and removes its data.
    _process: Option<(Subnet, Running)>,
}

fn shared() -> &'static SharedServer {
    static SHARED: OnceLock<Result<SharedServer, String>> = OnceLock::new();
    let shared = SHARED.get_or_init(|| {
        if let Ok(uri) = std::env::var(GIVEN) {
            return Ok(SharedServer { uri, _process: None });
        }
        let home = in_memory().or_else(|_| TempDir::new()).map_err(|why| why.to_string())?.keep();
        let subnet = Subnet::take();
        let address = (subnet.host(1), PORT).into();
        let running = run(address, &home, true, None)?;
        Ok(SharedServer { uri: uri(address), _process: Some((subnet, running)) })
    });
    shared.as_ref().unwrap_or_else(|why| panic!("{why}"))
}

/// A directory in memory. Hundreds of databases are created there, and none outlives the process.
fn in_memory() -> std::io::Result<TempDir> {
    TempDir::new_in("/dev/shm")
}

/// A server for a single test, which can be stopped and started again.
pub struct Server {
    address: SocketAddr,
    _subnet: Subnet,
    home: TempDir,
    replica_set: Option<&'static str>,
    running: Option<Running>,
}

impl Server {
    /// Starts a new server, never the one in `MONGODB_URI`.
    pub fn private() -> Self {
        Self::private_in(&std::env::temp_dir())
    }

    /// The same, with its data under this directory.
    pub fn private_in(directory: &Path) -> Self {
        Self::new(directory, None)
    }

    /// Starts a new server that waits to be made a member of this replica set.
    pub fn for_replica_set(name: &'static str) -> Self {
        Self::new(&std::env::temp_dir(), Some(name))
    }

    fn new(directory: &Path, replica_set: Option<&'static str>) -> Self {
        let subnet = Subnet::take();
        let address = (subnet.host(1), PORT).into();
        let home = TempDir::new_in(directory).unwrap();
        let mut server = Self { address, _subnet: subnet, home, replica_set, running: None };
        server.start();
        server
    }

    /// The server's address, which stays the same after a restart.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The URI for the driver, without a database.
    pub fn uri(&self) -> String {
        uri(self.address)
    }

    /// Starts the server again, with its old address and data.
    pub fn start(&mut self) {
        assert!(self.running.is_none(), "it runs already");
        let running = run(self.address, self.home.path(), false, self.replica_set);
        self.running = Some(running.unwrap_or_else(|why| panic!("{why}")));
    }

    /// Stops the server cleanly, and waits for its end.
    pub fn stop(&mut self) {
        if let Some(mut running) = self.running.take() {
            running.end();
        }
    }

    /// Kills the server with SIGKILL, and waits for its end.
    pub fn kill(&mut self) {
        if let Some(mut running) = self.running.take() {
            running.kill();
        }
    }

    /// Sends another signal, such as `STOP` or `CONT`.
    pub fn signal(&self, name: &str) {
        signal(self.running.as_ref().map(|running| running.pid).expect("it is down"), name);
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
    }
}

/// The process of a server, and the script that runs it.
struct Running {
    pid: u32,
    keeper: Child,
    /// The server runs while this is open.
    stdin: Option<ChildStdin>,
}

impl Running {
    fn end(&mut self) {
        self.stdin = None;
        let what = "the MongoDB server ends";
        wait_until(STOP, what, || self.keeper.try_wait().unwrap());
    }

    fn kill(&mut self) {
        // A server that has ended by itself cannot be killed.
        if alive(self.pid) {
            signal(self.pid, "KILL");
        }
        self.end();
    }
}

fn uri(address: SocketAddr) -> String {
    format!("mongodb://{address}")
}

/// Starts a server and waits until it listens.
fn run(
    address: SocketAddr,
    home: &Path,
    remove: bool,
    replica_set: Option<&str>,
) -> Result<Running, String> {
    let data = home.join("data");
    std::fs::create_dir_all(&data).map_err(|why| why.to_string())?;
    let log = home.join("log");
    let mut keeper = Command::new("sh");
    keeper.args(["-c", KEEPER, "sh"]).arg(&log);
    keeper.arg(if remove { home } else { Path::new("") });
    // All tests wait while a thread of mongod holds a lock and has no processor, and after 5 s the
    // servers call the database unavailable. Linux gives each session its own share of the
    // processors, or else goes by priority. Without the permission, `nice` only warns.
    keeper.args(["setsid", "nice", "-n", "-10"]);
    // Writes stall while a fifth of the cache is dirty, and hundreds of databases share it.
    keeper.args(["mongod", "--nounixsocket", "--wiredTigerCacheSizeGB", "2"]);
    // A checkpoint of that many tables blocks new collections for seconds. The journal suffices.
    keeper.args(["--syncdelay", "3600"]);
    keeper.args(["--setParameter", "diagnosticDataCollectionEnabled=false", "--bind_ip"]);
    keeper.arg(address.ip().to_string()).args(["--port", &address.port().to_string()]);
    keeper.arg("--dbpath").arg(data);
    if let Some(name) = replica_set {
        keeper.args(["--replSet", name]);
    }
    // In a process group of its own, so that Ctrl+C in the terminal does not stop the script before
    // it has cleaned up.
    keeper.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).process_group(0);
    let mut keeper = keeper.spawn().map_err(|why| format!("sh: {why}"))?;
    let stdin = keeper.stdin.take();
    let mut line = String::new();
    let stdout = keeper.stdout.take().ok_or("no output")?;
    BufReader::new(stdout).read_line(&mut line).map_err(|why| why.to_string())?;
    let pid = line.trim().parse().map_err(|_| format!("no process id but {line:?}"))?;
    let mut running = Running { pid, keeper, stdin };
    let listens = wait_until(START, "the MongoDB server listens", || {
        let reached = TcpStream::connect(address).is_ok();
        (reached || !alive(pid)).then_some(reached)
    });
    if listens && alive(pid) {
        return Ok(running);
    }
    let printed = read_to_string(&log).unwrap_or_default();
    running.end();
    Err(format!(
        "No MongoDB server: `mongod` ended at once. Install MongoDB, or set {GIVEN}=mongodb://… to \
         a server that runs. {}:\n{printed}",
        log.display()
    ))
}
