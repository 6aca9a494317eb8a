//! A cluster's keys: `keys init` creates all of them even if its output is lost, adds missing ones,
//! and certificates are renewed in time.

use crate::harness::{Cluster, program, texts, wait_until};
use rustchat_chat::ids::NodeId;
use rustchat_net::tls::{self, Authority};
use std::fs::{self, File};
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::{Duration, SystemTime};
use tempfile::TempDir;

const SOON: Duration = Duration::from_secs(20);
const DAY: Duration = Duration::from_secs(24 * 3600);

fn keys(home: &Path, words: &[&str]) -> Output {
    program(home).arg("keys").args(words).output().unwrap()
}

#[test]
#[ignore = "slow: tests/all"]
fn all_keys_are_made_even_if_the_output_is_closed() {
    for full in [false, true] {
        let home = TempDir::with_prefix("rustchat-it-").unwrap();
        let home = home.path();
        fs::write(home.join("nodes.conf"), include_str!("../../nodes.conf")).unwrap();
        let mut command = program(home);
        command.args(["keys", "init"]).stderr(Stdio::null());
        let code = if full {
            let disk = File::options().write(true).open("/dev/full").unwrap();
            command.stdout(disk).status().unwrap().code()
        } else {
            let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
            drop(child.stdout.take());
            child.wait().unwrap().code()
        };
        assert_eq!(code, Some(if full { 74 } else { 0 }));
        for node_id in 1..=3 {
            assert!(
                tls::node_file(&home.join("keys"), NodeId(node_id)).is_file(),
                "server {node_id}"
            );
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_rotation_warns_against_the_new_cluster_id() {
    let home = TempDir::with_prefix("rustchat-it-").unwrap();
    let home = home.path();
    let conf = include_str!("../../nodes.conf");
    let warns = |words: &[&str]| texts(&keys(home, words)).1.contains("do not change cluster_id");
    fs::write(home.join("nodes.conf"), conf).unwrap();
    assert!(!warns(&["init"]));
    assert!(warns(&["init", "--keys", "new-keys"]));
    let id = "ab".repeat(16);
    fs::write(home.join("nodes.conf"), format!("cluster_id = \"{id}\"\n{conf}")).unwrap();
    fs::remove_dir_all(home.join("keys")).unwrap();
    assert!(warns(&["init"]));
}

#[test]
#[ignore = "slow: tests/all"]
fn missing_keys_are_added_without_a_second_authority() {
    let home = TempDir::with_prefix("rustchat-it-").unwrap();
    let home = home.path();
    fs::write(home.join("nodes.conf"), include_str!("../../nodes.conf")).unwrap();
    let dir = home.join("keys");
    assert!(keys(home, &["init"]).status.success());
    let key = tls::authority_of(&dir).unwrap();
    for lost in ["node-2.pem", "cluster.crt"] {
        fs::remove_file(dir.join(lost)).unwrap();
        let again = keys(home, &["init"]);
        assert!(again.status.success() && dir.join(lost).is_file(), "{lost}: {again:?}");
        assert_eq!(tls::authority_of(&dir).unwrap(), key);
    }
    assert_eq!(keys(home, &["init"]).status.code(), Some(64), "nothing is missing");
    let other = keys(home, &["init", "--cluster", "east"]);
    assert_eq!(other.status.code(), Some(64));
    assert!(texts(&other).1.contains("the keys of cluster \"west\""), "{other:?}");
    // The administrator has moved the key to a safe place.
    fs::remove_file(dir.join("cluster.key")).unwrap();
    let refused = keys(home, &["init"]);
    assert_eq!(refused.status.code(), Some(78), "{refused:?}");
    assert!(!dir.join("cluster.key").exists() && texts(&refused).1.contains("bring it back"));
}

/// A certificate of node 1, valid for some days and signed by the cluster's own authority.
fn certificate(cluster: &Cluster, made: SystemTime, days: u64) -> String {
    let part = |name: &str| {
        let text = fs::read_to_string(cluster.home().join("keys").join(name)).unwrap();
        pem::parse(&text).unwrap().into_contents()
    };
    let authority = Authority::new(part("cluster.crt"), part("cluster.key")).unwrap();
    authority.node(NodeId(1), made, days).unwrap()
}

#[test]
#[ignore = "slow: tests/all"]
fn a_running_server_keeps_its_certificate_when_a_useless_one_comes() {
    let mut cluster = Cluster::start(1);
    cluster.leader();
    let dir = cluster.home().join("keys");
    let now = SystemTime::now();
    let file = tls::node_file(&dir, NodeId(1));
    let good = fs::read_to_string(&file).unwrap();
    let old = certificate(&cluster, now - 9 * DAY, 3);
    let early = certificate(&cluster, now + 9 * DAY, 3);
    fs::rename(dir.join("cluster.key"), cluster.home().join("safe")).unwrap();
    for (useless, why) in [(old, "expired on"), (early, "begins on")] {
        fs::write(&file, &useless).unwrap();
        wait_until(SOON, "it says why it keeps the old one", || {
            cluster.node(1).wrote("log").contains(why).then_some(())
        });
        cluster.leader();
        let shown = cluster.done(&["keys", "show"]);
        assert!(shown.contains("EXPIRED") || shown.contains("NOT VALID YET"), "{shown}");
        let checked = cluster.rustchat(&["config", "check", "--node", "1"]);
        assert!(texts(&checked).1.contains("certificate"), "{checked:?}");
    }
    fs::write(&file, good).unwrap();
    cluster.leader();
}

/// The authority's key is next to it, so the server can renew its certificate without help.
#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_of_one_renews_its_certificate_by_itself() {
    let mut cluster = Cluster::of(1);
    let file = tls::node_file(&cluster.home().join("keys"), NodeId(1));
    let now = SystemTime::now();
    for (made, days) in [(now - 9 * DAY, 3), (now + 9 * DAY, 90), (now, 30)] {
        fs::write(&file, certificate(&cluster, made, days)).unwrap();
        cluster.up(1);
        cluster.leader();
        cluster.person(&format!("user{days}")).register();
        let until = cluster.status_json()["nodes"][0]["certificate_until_ms"].as_u64().unwrap();
        let year = now + 365 * DAY;
        let year = year.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_millis();
        assert!(u128::from(until) > year, "renewed for a long time");
        cluster.kill(1);
    }
}

/// Otherwise an administrator would believe that a stolen CA has been replaced.
#[test]
#[ignore = "slow: tests/all"]
fn status_reports_a_key_file_that_the_running_server_rejects() {
    let cluster = Cluster::start(1);
    cluster.healthy();
    let file = tls::node_file(&cluster.home().join("keys"), NodeId(1));
    let original = fs::read(&file).unwrap();
    let new_keys = cluster.home().join("new-keys");
    let now = SystemTime::now();
    tls::make_keys(&new_keys, "west", now).unwrap();
    fs::rename(tls::make_node(&new_keys, NodeId(1), false, now).unwrap(), &file).unwrap();
    let is_reported = || {
        let (status, _) = texts(&cluster.rustchat(&["status"]));
        status.contains("tls_renewal_failed") && status.contains("rejected its key file")
    };
    wait_until(SOON, "status reports the file", || is_reported().then_some(()));
    fs::write(&file, original).unwrap();
    wait_until(SOON, "the report ends", || (!is_reported()).then_some(()));
    cluster.healthy();
}
