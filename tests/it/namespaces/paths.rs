//! The network changes under running servers: a path drops large packets, or an address moves.

use super::{Network, Servers, nodes_conf};
use crate::harness::{ends, inside, wait_until};
use std::fs;
use std::process::Output;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(60);

impl Servers {
    fn command(&self, host: &str, words: &str) -> Output {
        let mut command = Network::inside(host, self.dir.path());
        command.args(words.split(' ')).arg("--nodes").arg(&self.conf).output().unwrap()
    }

    #[track_caller]
    fn wait_until_healthy(&self) {
        wait_until(SOON, "all is well", || {
            self.command("c1", "status").status.success().then_some(())
        });
    }

    #[track_caller]
    fn wait_for_log(&self, server: usize, part: &str) {
        let log = &self.servers[server - 1].log;
        wait_until(SOON, part, || fs::read_to_string(log).unwrap().contains(part).then_some(()));
    }
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn the_selftest_names_the_direction_that_drops_full_packets() {
    if !inside::is() {
        return inside::run_again(
            "namespaces::paths::the_selftest_names_the_direction_that_drops_full_packets",
        );
    }
    let net = Network::new(&["s1", "s2", "s3", "c1"]);
    for host in &net.hosts {
        // With segmentation offload, virtual links ignore the MTU.
        inside::sh(&format!("ip -n {host} link set eth0 gso_max_segs 1"));
    }
    let all = Servers::start(&net);
    all.wait_until_healthy();
    // Server 3 sends small packets, but asks for larger ones than it can receive.
    inside::sh("ip -n s3 link set eth0 mtu 1400");
    inside::sh("ip -n s3 route replace 10.99.0.0/24 dev eth0 advmss 1460");
    for (host, direction, broken) in [("c1", "to", 1), ("s3", "from", 2)] {
        let printed = ends(&all.command(host, "selftest network --duration 100ms --max-p99 1m"), 1);
        let finding = format!("packets {direction} this server are dropped, but packets of 1400");
        assert_eq!(printed.matches(&finding).count(), broken, "{printed}");
        assert_eq!(printed.matches("[+]mtu").count(), 3 - broken, "{printed}");
    }
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn a_server_follows_its_host_name() {
    if !inside::is() {
        return inside::run_again("namespaces::paths::a_server_follows_its_host_name");
    }
    let net = Network::new(&["s1", "s2", "s3", "c1"]);
    let hosts = tempfile::NamedTempFile::new().unwrap();
    fs::write(&hosts, "10.99.0.2 two.test\n").unwrap();
    inside::sh(&format!("mount --bind {} /etc/hosts", hosts.path().display()));
    // Server 2 both dials a peer and is dialed by one.
    let all = Servers::start_with(&net, &nodes_conf().replace("10.99.0.2", "two.test"));
    all.wait_until_healthy();

    fs::write(&hosts, "").unwrap();
    all.wait_for_log(2, "two.test cannot be looked up");
    fs::write(&hosts, "10.99.0.22 two.test\n").unwrap();
    all.wait_for_log(2, "staying on 10.99.0.2:7101");
    let old = ["--server", "10.99.0.2:7101", "--trust-new", "--register", "--send", "alice"];
    ends(&net.chat("c1", all.dir.path(), "alice", &old, "still there\n"), 0);

    inside::sh("ip -n s2 addr flush dev eth0 && ip -n s2 addr add 10.99.0.22/24 dev eth0");
    all.wait_for_log(2, "now listening on 10.99.0.22:7201");
    all.wait_for_log(1, "the address of two.test has changed");
    all.wait_until_healthy();
}
