//! A cluster is created once. Servers that have lost their data do not create another one.

use crate::harness::{Cluster, LEADER, program, signal, texts, wait_until};
use crate::support::subnet::Subnet;
use rustchat_net::tls;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

const SOON: Duration = Duration::from_secs(20);

#[test]
#[ignore = "slow: tests/all"]
fn two_emptied_servers_of_three_do_not_found_a_second_cluster() {
    let mut cluster = Cluster::start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    alice.send("alice", &["a note"]);
    let id = cluster.status_json()["cluster"]["id"].clone();
    let keys = cluster.home().join("keys");
    let made = tls::origin_of(&keys).unwrap().cluster;
    let made = format!("{:032x}", u128::from_be_bytes(made));
    assert_eq!(id, made, "the id came with the keys");
    for node_id in 1..=3 {
        wait_until(SOON, "each has noted that the cluster exists", || {
            keys.join(format!("node-{node_id}.founded")).exists().then_some(())
        });
    }
    cluster.kill_all();
    for node_id in [1, 2] {
        fs::remove_dir_all(&cluster.node(node_id).data).unwrap();
        cluster.up(node_id);
    }
    for node_id in [1, 2] {
        wait_until(SOON, "it says what it lacks", || {
            let log = cluster.node(node_id).wrote("log");
            (log.contains("no new cluster is founded") && log.contains(&made)).then_some(())
        });
    }
    wait_until(SOON, "they hear each other", || {
        let all = cluster.status();
        let hears = |node_id: usize, peer: &str| all[node_id - 1].json["peers"] == json!([peer]);
        (hears(1, "2") && hears(2, "1")).then_some(())
    });
    assert!(cluster.status().iter().all(|node| node.role != "leader"));
    // The server with all data is back, so the other two are told to rejoin.
    cluster.up(3);
    for node_id in [1, 2] {
        let ended = cluster.node(node_id).ended(SOON);
        assert_eq!(ended.code(), Some(65), "{}", cluster.node(node_id).wrote("log"));
    }
}

/// A cluster of one server with a `nodes.conf`, and its data in the user's directory.
struct One {
    home: TempDir,
    subnet: Subnet,
    child: Option<Child>,
}

impl One {
    fn new(name: &str) -> Self {
        let home = TempDir::with_prefix("rustchat-it-").unwrap();
        let one = Self { home, subnet: Subnet::take(), child: None };
        one.write(name);
        one
    }

    fn write(&self, name: &str) {
        let host = self.subnet.host(1);
        let text = format!(
            "cluster = \"{name}\"\ndiscovery = 0\n[[node]]\nid = 1\nhost = \"{host}\"\n\
             client = 7101\npeer = 7201\n"
        );
        fs::write(self.home.path().join("nodes.conf"), text).unwrap();
    }

    fn data(&self, name: &str) -> PathBuf {
        self.home.path().join("data/rustchat").join(name).join("1")
    }

    fn serve(&self, words: &[&str]) -> Command {
        let mut command = program(self.home.path());
        command.args(["serve", "--node", "1"]).args(words).stdin(Stdio::null());
        command
    }

    fn log(&self) -> String {
        fs::read_to_string(self.home.path().join("log")).unwrap()
    }

    fn start(&mut self, words: &[&str]) {
        let log = fs::File::create(self.home.path().join("log")).unwrap();
        let mut command = self.serve(words);
        command.stdout(log.try_clone().unwrap()).stderr(log);
        self.child = Some(command.spawn().unwrap());
    }

    #[track_caller]
    fn says(&self, part: &str) {
        wait_until(SOON, &format!("it says {part:?}"), || self.log().contains(part).then_some(()));
    }

    /// The ID of the running cluster.
    #[track_caller]
    fn id(&self) -> String {
        wait_until(LEADER, "it leads", || {
            let output = program(self.home.path()).args(["status", "--json"]).output().unwrap();
            let status: serde_json::Value = serde_json::from_slice(&output.stdout).ok()?;
            let led = status["leader"]["id"] == "1" && status["cluster"]["id"].is_string();
            led.then(|| status["cluster"]["id"].as_str().unwrap().to_owned())
        })
    }

    fn stop(&mut self) {
        let mut child = self.child.take().unwrap();
        signal(child.id(), "TERM");
        assert!(child.wait().unwrap().success(), "{}", self.log());
    }
}

impl Drop for One {
    fn drop(&mut self) {
        if let Some(child) = &mut self.child {
            drop(child.kill());
            drop(child.wait());
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_renamed_cluster_is_not_created_again() {
    let mut one = One::new("team");
    one.start(&[]);
    let id = one.id();
    one.says("leads in term");
    one.stop();
    one.write("company");
    let (_, printed) = texts(&one.serve(&[]).output().unwrap());
    let old = one.data("team");
    assert!(
        printed.contains(&old.display().to_string()) && printed.contains("\"team\""),
        "{printed}"
    );
    assert!(!one.data("company").exists());
    one.write("team");
    one.start(&[]);
    assert_eq!(one.id(), id);
}

fn away(dir: &Path) -> PathBuf {
    dir.with_file_name("away")
}

#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_of_one_waits_for_its_data_and_starts_empty_only_when_told() {
    let mut one = One::new("team");
    one.start(&[]);
    let id = one.id();
    let noted = one.home.path().join("keys/node-1.founded");
    wait_until(SOON, "it has noted that the cluster exists", || noted.exists().then_some(()));
    one.stop();
    let data = one.data("team");
    fs::rename(&data, away(&data)).unwrap();
    one.start(&[]);
    one.says("--new");
    assert!(one.log().contains(&data.display().to_string()) && !data.exists(), "{}", one.log());
    fs::rename(away(&data), &data).unwrap();
    assert_eq!(one.id(), id, "the data are there again");
    one.stop();
    fs::remove_dir_all(&data).unwrap();
    one.start(&["--new"]);
    assert_ne!(one.id(), id, "clients can tell the new cluster from the old one");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_id_that_comes_with_the_keys_can_be_in_nodes_conf_at_the_first_start() {
    let mut one = One::new("team");
    let made = program(one.home.path()).args(["keys", "init"]).output().unwrap();
    let (printed, _) = texts(&made);
    let line = printed.lines().last().unwrap().split("nodes.conf: ").nth(1).unwrap().to_owned();
    let conf = one.home.path().join("nodes.conf");
    let text = fs::read_to_string(&conf).unwrap();
    fs::write(&conf, format!("{line}\n{text}")).unwrap();
    one.start(&[]);
    assert!(line.contains(&one.id()), "{line}");
}

/// `--rejoin` may stay in the service unit: after a power cut, healthy data stay in place.
#[test]
#[ignore = "slow: tests/all"]
fn healthy_data_stay_where_they_are_with_rejoin() {
    let mut cluster = Cluster::start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.send("bob", &["before the cut"]);
    cluster.same_state();
    for _ in 0..2 {
        cluster.kill_all();
        for node_id in 1..=3 {
            cluster.node(node_id).start(&["--rejoin"]);
        }
        cluster.leader();
        cluster.same_state();
    }
    assert_eq!(bob.tail().wait_for(1, SOON)[0].text, "before the cut");
    let names = fs::read_dir(cluster.home()).unwrap().map(|entry| entry.unwrap().file_name());
    let aside: Vec<_> = names.filter(|name| name.to_string_lossy().contains("damaged")).collect();
    assert_eq!(aside, [""; 0]);
    // A cluster of one has no other server to ask.
    let mut one = Cluster::start(1);
    one.leader();
    let carol = one.person("carol");
    carol.send("carol", &["a note"]);
    one.kill_all();
    one.node(1).start(&["--rejoin"]);
    one.leader();
    carol.send("carol", &["another"]);
}
