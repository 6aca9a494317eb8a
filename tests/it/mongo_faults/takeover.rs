//! Two processes with one database: only one of them continues. A process that has ended does not
//! block the database.

use super::fixture::{Chat, Servers};
use super::refused::CONFIG;
use crate::harness::{Setup, UNWATCHED_PORT, program, wait_until};
use crate::support::mongod::{Server, mongo_uri};
use crate::support::subnet::Subnet;
use crate::support::tcp_proxy::Flow;
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::Duration;

/// A silent owner can be replaced after 5 s. The rest allows for a slow machine.
const TAKES: Duration = Duration::from_secs(30);

/// A second process on a server's database, for the same node of the same cluster, as if on another
/// machine. It has its own files and addresses.
struct Second {
    child: Child,
    log: PathBuf,
    _subnet: Subnet,
}

impl Second {
    fn start(servers: &Servers, node_id: u32) -> Self {
        let home = servers.cluster.home().join("second");
        std::fs::create_dir_all(&home).unwrap();
        let subnet = Subnet::take();
        let conf = std::fs::read_to_string(servers.cluster.conf()).unwrap();
        // Its connections pass the proxies, which must not count them as those of the first one.
        let place = |ip, port| format!("listen = \"{ip}\"\nclient = {port}");
        let own = servers.cluster.address(node_id);
        let second = place(subnet.host(node_id).to_string(), UNWATCHED_PORT);
        let conf = conf.replace(&place(own.ip().to_string(), own.port()), &second);
        std::fs::write(home.join("nodes.conf"), conf).unwrap();
        let log = home.join("log");
        let mut command = program(&home);
        command.args(["serve", "--until-stdin-closes", "--insecure-plain"]);
        command.args(["--nodes", "nodes.conf"]);
        command.args(["--node", &node_id.to_string(), "--store", servers.database(node_id)]);
        command.env("RUSTCHAT_LOG", "error,rustchat=debug");
        command.stdin(Stdio::piped()).stdout(Stdio::null());
        command.stderr(std::fs::File::create(&log).unwrap());
        Self { child: command.spawn().unwrap(), log, _subnet: subnet }
    }

    fn wrote(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap()
    }
}

impl Drop for Second {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_second_process_is_refused_and_the_first_goes_on() {
    let mut servers = Servers::start();
    let chat = Chat::start(&servers.cluster);
    let leader = servers.cluster.leader();
    let pid = servers.cluster.node(leader.node_id).pid().to_string();
    let mut second = Second::start(&servers, leader.node_id);
    let code = wait_until(TAKES, "the second one ends", || second.child.try_wait().unwrap()).code();
    let printed = second.wrote();
    assert_eq!(code, Some(CONFIG), "{printed}");
    assert!(printed.contains(&format!("pid {pid}")) && printed.contains("host"), "{printed}");
    chat.flows();
    let now = servers.cluster.leader();
    assert_eq!((now.node_id, now.term), (leader.node_id, leader.term));
    let sent = chat.end();
    servers.hold(&sent);
}

/// A process is paused, and a second one takes over its database. When the first one continues, it
/// ends by itself, and gives none of the answers that the other servers wait for.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_stalled_process_whose_database_was_taken_over_exits_without_answering() {
    let shared = mongo_uri();
    let mut servers = Servers::with([shared; 3], Setup::proxied);
    // The lower node ID connects, and the proxy leads to the first process. So only as server 1 does
    // the second one reach both others.
    let node_id = 1;
    let leader = 2;
    servers.cluster.make_leader(leader);
    let chat = Chat::start(&servers.cluster);
    servers.cluster.signal(node_id, "STOP");
    // Requests that the paused process finds when it continues: entries and votes.
    servers.cluster.kill(leader);
    let mut second = Second::start(&servers, node_id);
    wait_until(TAKES, "the second one takes the database", || {
        second.wrote().contains("taking over the database").then_some(())
    });
    wait_until(TAKES, "the second one takes part", || {
        second.wrote().contains("connected to server").then_some(())
    });
    servers.cluster.up(leader);
    chat.flows();

    // It cannot learn yet that it has lost the database, and requests are waiting all that time.
    let before = servers.cluster.paths().answers_of(node_id);
    servers.way(node_id).set(Flow::Swallow);
    servers.cluster.signal(node_id, "CONT");
    wait_until(TAKES, "the first one gives up", || {
        let log = servers.cluster.node(node_id).wrote("log");
        log.contains("the store has stopped").then_some(())
    });
    servers.way(node_id).set(Flow::Open);
    let code = servers.cluster.node(node_id).ended(TAKES).code();
    let printed = servers.cluster.node(node_id).wrote("log");
    assert_eq!(code, Some(CONFIG), "{printed}");
    assert!(printed.contains("another rustchat process"), "{printed}");
    assert_eq!(servers.cluster.paths().answers_of(node_id), before, "it has answered");

    assert!(second.child.try_wait().unwrap().is_none(), "the second one goes on");
    chat.flows();
    drop(second);
    servers.cluster.up(node_id);
    chat.flows();
    let sent = chat.end();
    servers.hold(&sent);
}

/// One process is killed, then all of them together with their MongoDB, while users chat.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn killed_servers_come_back_at_once_with_everything() {
    let mut private = Server::private();
    let uri = private.uri();
    let mut servers = Servers::on([&uri; 3]);
    let chat = Chat::start(&servers.cluster);
    let leader = servers.cluster.leader().node_id;
    servers.cluster.kill(leader);
    servers.cluster.up(leader);
    servers.comes_back(leader);
    chat.flows();
    servers.cluster.kill_all();
    servers.cluster.start_all();
    servers.cluster.leader();
    chat.flows();
    servers.cluster.kill_all();
    private.kill();
    private.start();
    servers.cluster.start_all();
    servers.cluster.leader();
    chat.flows();
    let sent = chat.end();
    servers.hold(&sent);
}
