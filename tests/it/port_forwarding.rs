//! Clients are served even if they reach a cluster only by other addresses than its servers
//! announce, or reach only one server.

use crate::harness::{Cluster, Person, wait_until};
use crate::support::listener::Port;
use crate::support::tcp_proxy::TcpProxy;
use std::net::SocketAddr;
use std::time::Duration;

/// A client finds another server within this time.
const ANOTHER: Duration = Duration::from_secs(5);
const SOON: Duration = Duration::from_secs(20);
const PEER: u16 = 7201;
const TUNNEL: u16 = 17101;

/// Three servers that announce addresses which only work between themselves, and the forwarded
/// ports for these addresses.
fn behind_a_gateway() -> (Cluster, Vec<TcpProxy>) {
    let mut cluster = Cluster::of(3);
    let mut conf = std::fs::read_to_string(cluster.conf()).unwrap();
    let mut ways = Vec::new();
    for node_id in cluster.node_ids() {
        let own = cluster.host(node_id);
        let told = cluster.elsewhere(u8::try_from(node_id).unwrap());
        conf = conf.replace(&format!("host = \"{own}\""), &format!("host = \"{told}\""));
        ways.push(TcpProxy::on(Port::at((told, PEER).into()), (own, PEER).into()));
    }
    std::fs::write(cluster.conf(), conf).unwrap();
    cluster.start_all();
    cluster.healthy();
    (cluster, ways)
}

fn tunnel(cluster: &Cluster, node_id: u32) -> (SocketAddr, TcpProxy) {
    let at = (cluster.elsewhere(10 + u8::try_from(node_id).unwrap()), TUNNEL).into();
    (at, TcpProxy::on(Port::at(at), cluster.address(node_id)))
}

fn send_by(person: &Person, to: &str, ways: &[SocketAddr], line: &str) {
    let ways: Vec<_> = ways.iter().map(SocketAddr::to_string).collect();
    let named = ways.iter().flat_map(|way| ["--server", way.as_str()]);
    let words: Vec<_> = ["--send", to, "--json"].into_iter().chain(named).collect();
    let output = person.run(&words, &[line]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
#[ignore = "slow: tests/all"]
fn one_forwarded_port_is_enough_whichever_server_it_leads_to() {
    let (cluster, _ways) = behind_a_gateway();
    let eve = cluster.person("eve");
    for node_id in cluster.node_ids() {
        let (way, _tunnel) = tunnel(&cluster, node_id);
        send_by(&eve, "eve", &[way], "by way of one port");
    }
}

/// As behind a firewall that passes the client port of one server.
#[test]
#[ignore = "slow: tests/all"]
fn one_announced_address_is_enough_whichever_server_has_it() {
    let (cluster, _ways) = behind_a_gateway();
    let eve = cluster.person("eve");
    for node_id in cluster.node_ids() {
        let server = cluster.address(node_id);
        let announced = (cluster.elsewhere(u8::try_from(node_id).unwrap()), server.port()).into();
        let _open = TcpProxy::on(Port::at(announced), server);
        send_by(&eve, "eve", &[announced], "through the firewall");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_listener_behind_forwarded_ports_has_another_server_at_once() {
    let (mut cluster, _ways) = behind_a_gateway();
    let (ways, tunnels): (Vec<_>, Vec<_>) =
        cluster.node_ids().into_iter().map(|node_id| tunnel(&cluster, node_id)).unzip();
    let alice = cluster.person("alice");
    let eve = cluster.person("eve");
    send_by(&eve, "eve", &ways, "a note");
    send_by(&alice, "eve", &ways, "before");
    let named: Vec<_> = ways.iter().map(|way| format!("--server={way}")).collect();
    let named: Vec<_> = named.iter().map(String::as_str).collect();
    let tail = eve.tail_with(&named);
    tail.wait_for(1, SOON);
    let serving = |cluster: &Cluster| {
        let all = cluster.status();
        all.iter().find(|node| node.json["sessions"].as_u64() > Some(0)).map(|node| node.node_id)
    };
    let first = wait_until(SOON, "a server has the listener", || serving(&cluster));
    cluster.kill(first);
    wait_until(ANOTHER, "another server has the listener", || {
        serving(&cluster).filter(|node_id| *node_id != first)
    });
    send_by(&alice, "eve", &ways, "after");
    tail.wait_for(2, SOON);
    drop(tunnels);
}
