//! TLS between servers and with clients: unknown, changed and renewed keys.

use crate::harness::{Cluster, ends, texts, wait_until};
use crate::operators::{get, probes::alerts_know};
use rustchat_chat::ids::NodeId;
use rustchat_net::tls;
use serde_json::json;
use std::path::Path;
use std::time::{Duration, SystemTime};

const SOON: Duration = Duration::from_secs(20);

/// Replaces the keys by new ones with the same name.
fn other_keys(dir: &Path) {
    std::fs::remove_dir_all(dir).unwrap();
    tls::make_keys(dir, "test", SystemTime::now()).unwrap();
    for node_id in 1..=3 {
        tls::make_node(dir, NodeId(node_id), false, SystemTime::now()).unwrap();
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_changed_key_is_a_hard_stop_until_a_person_forgets_the_old_one() {
    let mut cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let keys = cluster.home().join("keys");
    alice.send("alice", &["before"]);
    let first = tls::authority_of(&keys).unwrap().to_string();
    let known = std::fs::read_to_string(alice.state().join("clusters.json")).unwrap();
    assert!(known.contains(&first), "{known}");

    cluster.kill(1);
    other_keys(&keys);
    let second = tls::authority_of(&keys).unwrap().to_string();
    cluster.up(1);
    cluster.leader();
    let server = cluster.address(1).to_string();
    let printed = ends(&alice.run(&["--send", "alice", "--server", &server], &["no"]), 77);
    assert!(printed.contains("THE KEY HAS CHANGED"), "{printed}");
    assert!(printed.contains(&first) && printed.contains(&second), "{printed}");
    assert!(printed.contains("keys forget"), "it says what to do: {printed}");
    // Another device that names the old key is refused, too.
    let other = alice.elsewhere("tablet");
    let named = ["--send", "alice", "--server", &server, "--fingerprint", &first];
    let printed = ends(&other.run(&named, &["no"]), 77);
    assert!(printed.contains("THE KEY HAS CHANGED"), "{printed}");

    ends(&other.keys(&["forget", "test"]), 64);
    let alice = cluster.person("alice");
    ends(&alice.keys(&["forget", "test"]), 0);
    alice.send("alice", &["after"]);
    let shown = ends(&alice.keys(&["show"]), 0);
    assert!(shown.contains(&second) && !shown.contains(&first), "{shown}");
}

#[test]
#[ignore = "slow: tests/all"]
fn plain_and_tls_peers_refuse_each_other() {
    let mut plain = Cluster::setup().plain().start(1);
    let encrypted = Cluster::start(1);
    plain.leader();
    encrypted.leader();
    let bob = encrypted.person("bob");
    let eve = plain.person("eve");
    let to = plain.address(1).to_string();
    // Commands that wait for a server would keep waiting. `status` asks once, and says why.
    let printed = encrypted.fails(3, &["status", "--node", &to, "--json"]);
    assert!(printed.contains("does not use TLS"), "{printed}");
    let to = encrypted.address(1).to_string();
    let printed = plain.fails(3, &["status", "--node", &to, "--json"]);
    assert!(printed.contains("speaks TLS") && printed.contains("--insecure-plain"), "{printed}");
    bob.send("bob", &["encrypted"]);
    eve.send("eve", &["plain"]);
    let log = plain.node(1).wrote("log");
    assert!(log.contains("no TLS"), "a server without TLS says so: {log}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_with_keys_of_another_cluster_is_refused_by_all() {
    let mut cluster = Cluster::of(3);
    let keys = cluster.home().join("other-keys");
    std::fs::create_dir(&keys).unwrap();
    other_keys(&keys);
    cluster.up(1);
    cluster.up(2);
    let dir = keys.to_str().unwrap().to_owned();
    cluster.node(3).start(&["--keys", &dir]);
    cluster.leader_among(&[1, 2]);
    for node_id in [1, 2] {
        let what = format!("server {node_id} says that it refuses the stranger");
        wait_until(SOON, &what, || {
            let log = cluster.node(node_id).wrote("log");
            log.contains("has no valid certificate of this cluster").then_some(())
        });
    }
    assert_eq!(cluster.node(3).wrote("out").matches("leads in term").count(), 0);
}

#[test]
#[ignore = "slow: tests/all"]
fn servers_at_swapped_addresses_are_not_taken_for_each_other() {
    let mut cluster = Cluster::of(3);
    cluster.up(2);
    cluster.up(3);
    cluster.leader_among(&[2, 3]);
    let text = std::fs::read_to_string(cluster.conf()).unwrap();
    let two = cluster.host(2).to_string();
    let three = cluster.host(3).to_string();
    let text = text.replace(&two, "TWO").replace(&three, &two).replace("TWO", &three);
    std::fs::write(cluster.conf(), text).unwrap();
    cluster.up(1);
    for node_id in [2, 3] {
        wait_until(SOON, "server 1 says whom it does not take for whom", || {
            let log = cluster.node(1).wrote("log");
            log.contains(&format!("server {node_id} has no valid certificate of this cluster"))
                .then_some(())
        });
    }
    cluster.leader_among(&[2, 3]);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_expiry_of_the_gateways_certificate_is_announced_until_it_is_renewed() {
    let mut cluster = Cluster::setup().option("--tls-cert", "crt").option("--tls-key", "key").of(1);
    let home = cluster.home().to_owned();
    let issue = |days: u64| {
        let until = SystemTime::now() + Duration::from_secs(days * 86_400);
        let key = rcgen::KeyPair::generate().unwrap();
        let mut params = rcgen::CertificateParams::new(["chat.example".to_owned()]).unwrap();
        params.not_after = until.into();
        std::fs::write(home.join("key"), key.serialize_pem()).unwrap();
        std::fs::write(home.join("crt"), params.self_signed(&key).unwrap().pem()).unwrap();
        until.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs()
    };
    let until_s = issue(2);
    cluster.start_all();
    cluster.leader();
    let is_announced = || texts(&cluster.rustchat(&["status"])).0.contains("tls_cert_expiring");
    assert!(is_announced());
    let (_, metrics) = get(cluster.admin(1), "/metrics").unwrap();
    let metric = format!("\nrustchat_tls_cert_expiry_timestamp_seconds {until_s}\n");
    assert!(metrics.contains(&metric), "{metrics}");
    alerts_know(&metrics, |name| {
        name.contains("_expiry_") || name.contains("_tls_cert_") || name.contains("_clock_")
    });
    wait_until(SOON, "it is logged", || cluster.log(1).find("(tls_cert) expires on"));
    issue(45);
    wait_until(SOON, "the renewal counts", || (!is_announced()).then_some(()));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_key_is_renewed_while_the_server_runs_and_its_expiry_is_reported() {
    let mut cluster = Cluster::of(3);
    let keys = cluster.home().join("keys");
    let now = SystemTime::now();
    // A certificate of the same authority, valid for nine days.
    let part = |name: &str| {
        let text = std::fs::read_to_string(keys.join(name)).unwrap();
        pem_contents(&text)
    };
    let authority = tls::Authority::new(part("cluster.crt"), part("cluster.key")).unwrap();
    let file = tls::node_file(&keys, NodeId(2));
    std::fs::write(&file, authority.node(NodeId(2), now, 9).unwrap()).unwrap();
    cluster.start_all();
    cluster.leader();
    let is_expiring = |cluster: &Cluster| {
        let json = cluster.status_json();
        json["nodes"][1]["reasons"]
            .as_array()
            .is_some_and(|all| all.contains(&json!("cert_expiring")))
    };
    wait_until(SOON, "the expiry is reported", || is_expiring(&cluster).then_some(()));
    let pid = cluster.node(2).pid();
    cluster.done(&["keys", "renew", "2"]);
    wait_until(SOON, "the renewed key counts", || (!is_expiring(&cluster)).then_some(()));
    assert_eq!(cluster.node(2).pid(), pid);
    // The other servers accept the new certificate, even after their restart.
    cluster.kill(1);
    cluster.kill(3);
    cluster.up(1);
    cluster.up(3);
    cluster.leader();
    wait_until(SOON, "all three are well", || cluster.status_if_healthy());
}

fn pem_contents(text: &str) -> Vec<u8> {
    pem::parse(text).unwrap().into_contents()
}

#[test]
#[ignore = "slow: tests/all"]
fn an_impostor_with_a_known_name_is_sent_nothing() {
    let cluster = Cluster::start(1);
    let other = Cluster::start(1);
    let plain = Cluster::setup().plain().start(1);
    for cluster in [&cluster, &other, &plain] {
        cluster.leader();
    }
    let alice = cluster.person("alice");
    let bob = other.person("bob");
    alice.send("alice", &["known from now on"]);
    let key = tls::authority_of(&cluster.home().join("keys")).unwrap().to_string();
    let state = alice.state();
    let state = state.to_str().unwrap();
    // Another user on the same machine, whose device no cluster knows. The cluster has the same
    // name and another ID.
    let to = other.address(1).to_string();
    for more in [&[][..], &["--trust-new"]] {
        let words = [&["--send", "bob", "--state", state, "--server", &to], more].concat();
        let printed = ends(&bob.run(&words, &["a secret"]), 77);
        assert!(printed.contains("THE KEY HAS CHANGED") && printed.contains(&key), "{printed}");
    }
    let to = plain.address(1).to_string();
    let words = ["--send", "bob", "--state", state, "--server", &to, "--insecure-plain"];
    let printed = ends(&bob.run(&words, &["a secret"]), 77);
    assert!(printed.contains("uses no TLS") && printed.contains(&key), "{printed}");
    for cluster in [other, plain] {
        assert_eq!(cluster.status_json()["nodes"][0]["sessions"], 0);
        let words = ["--send", "bob", "--server", &cluster.address(1).to_string()];
        let printed = cluster.person("eve").run(&words, &["x"]);
        assert_eq!(printed.status.code(), Some(64), "nobody of that name was registered");
    }
}

#[test]
fn only_the_named_key_is_accepted() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let wrong = tls::Authority::make("test", SystemTime::now()).unwrap().fingerprint().to_string();
    let output = alice.run(
        &["--send", "alice", "--server", &cluster.address(1).to_string(), "--fingerprint", &wrong],
        &["x"],
    );
    let printed = ends(&output, 77);
    assert!(printed.contains("THE KEY HAS CHANGED"), "{printed}");
    let right = tls::authority_of(&cluster.home().join("keys")).unwrap().to_string();
    let output = alice.run(&["--send", "alice", "--fingerprint", &right], &["x"]);
    assert!(output.status.success(), "{}", texts(&output).1);
}
