//! A server may start before something that it needs: it waits, says for what, and continues.

use crate::harness::{Cluster, LEADER, inside, program, signal, wait_until};
use std::fs::{self, File};
use std::net::TcpListener;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::{Child, Stdio};
use std::time::Duration;
use tempfile::TempDir;

const SOON: Duration = Duration::from_secs(20);

/// A server started by hand, with its log.
struct Server {
    child: Child,
    log: std::path::PathBuf,
}

impl Server {
    fn start(home: &Path, words: &[&str]) -> Self {
        let log = home.join("server.log");
        let file = File::options().create(true).append(true).open(&log).unwrap();
        let mut command = program(home);
        command.arg("serve").args(words).env("NOTIFY_SOCKET", home.join("notify"));
        command.stdin(Stdio::null()).stdout(file.try_clone().unwrap()).stderr(file);
        Self { child: command.spawn().unwrap(), log }
    }

    #[track_caller]
    fn says(&mut self, part: &str) {
        wait_until(SOON, &format!("it says {part:?}"), || {
            let log = fs::read_to_string(&self.log).unwrap();
            let ended = self.child.try_wait().unwrap();
            assert!(ended.is_none() || log.contains(part), "{ended:?}: {log}");
            log.contains(part).then_some(())
        });
    }

    #[track_caller]
    fn ends_in_order(&mut self) {
        signal(self.child.id(), "TERM");
        let ended = wait_until(SOON, "it ends", || self.child.try_wait().unwrap());
        assert_eq!(ended.code(), Some(0), "{}", fs::read_to_string(&self.log).unwrap());
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

fn write_conf(home: &Path, host: &str) {
    let node = format!("id = 1\nhost = \"{host}\"\nclient = 7101\npeer = 7201\n");
    fs::write(
        home.join("nodes.conf"),
        format!("cluster = \"late\"\ndiscovery = 0\n[[node]]\n{node}"),
    )
    .unwrap();
    let made = program(home).args(["keys", "init"]).output().unwrap();
    assert!(made.status.success(), "{made:?}");
}

/// After a power cut, names and addresses may be available later than the server.
#[test]
#[ignore = "needs namespaces: tests/all"]
fn names_and_addresses_may_come_later() {
    if !inside::is() {
        return inside::run_again("startup::names_and_addresses_may_come_later");
    }
    let home = TempDir::with_prefix("rustchat-it-").unwrap();
    let home = home.path();
    let manager = UnixDatagram::bind(home.join("notify")).unwrap();
    manager.set_nonblocking(true).unwrap();
    let hosts = home.join("hosts");
    let resolver = home.join("resolv.conf");
    fs::write(&hosts, "127.0.0.1 localhost\n").unwrap();
    // No name server answers there.
    fs::write(&resolver, "nameserver 127.0.0.1\n").unwrap();
    for (file, to) in [(&hosts, "/etc/hosts"), (&resolver, "/etc/resolv.conf")] {
        inside::sh(&format!("mount --bind {} $(readlink -f {to})", file.display()));
    }
    inside::sh("ip link set lo up");
    write_conf(home, "chat1.example");
    let mut heard = String::new();
    let mut told = |manager: &UnixDatagram| {
        let mut buffer = [0; 4096];
        while let Ok(length) = manager.recv(&mut buffer) {
            heard.push_str(&String::from_utf8_lossy(&buffer[..length]));
            heard.push('\n');
        }
        heard.clone()
    };
    for words in [&[][..], &["--node", "1"]] {
        let mut server = Server::start(home, words);
        server.says("chat1.example");
        wait_until(SOON, "the manager gives more time", || {
            told(&manager).contains("EXTEND_TIMEOUT_USEC=").then_some(())
        });
        assert!(!told(&manager).contains("READY=1"));
        server.ends_in_order();
        fs::remove_file(&server.log).unwrap();
    }
    // The name can be resolved first, then the address appears.
    let mut server = Server::start(home, &["--node", "1"]);
    server.says("chat1.example");
    fs::write(&hosts, "127.0.0.1 localhost\n10.77.0.1 chat1.example\n").unwrap();
    server.says("does not have the address 10.77.0.1");
    inside::sh("ip addr add 10.77.0.1/32 dev lo");
    server.says("leads in term");
    wait_until(SOON, "the manager hears that it is ready", || {
        told(&manager).contains("READY=1").then_some(())
    });
    server.ends_in_order();

    // The server has to recognize itself by an address that does not exist yet.
    inside::sh("ip addr del 10.77.0.1/32 dev lo");
    fs::remove_file(&server.log).unwrap();
    let mut server = Server::start(home, &[]);
    server.says("is none of the servers");
    inside::sh("ip addr add 10.77.0.1/32 dev lo");
    server.says("leads in term");
}

/// The previous process may take a while to end, and the disk with the keys to be mounted.
#[test]
#[ignore = "slow: tests/all"]
fn a_port_in_use_and_a_key_on_its_way_are_waited_for() {
    let mut cluster = Cluster::of(1);
    let occupant = TcpListener::bind(cluster.address(1)).unwrap();
    cluster.up(1);
    let says = |cluster: &mut Cluster, part: &str| {
        wait_until(SOON, &format!("it says {part:?}"), || {
            assert!(cluster.node(1).runs());
            cluster.node(1).wrote("log").contains(part).then_some(())
        });
    };
    says(&mut cluster, "another process listens on");
    drop(occupant);
    cluster.leader();
    cluster.signal(1, "TERM");
    assert!(cluster.node(1).ended(SOON).success());

    let keys = cluster.home().join("keys");
    let away = cluster.home().join("away");
    fs::rename(&keys, &away).unwrap();
    let conf = fs::read_to_string(cluster.conf()).unwrap();
    let two = conf.split("[[node]]").nth(1).unwrap().replace("id = 1", "id = 2");
    let two = two.replace(&cluster.host(1).to_string(), &cluster.host(2).to_string());
    // A cluster of one would create new keys.
    fs::write(cluster.conf(), format!("{conf}[[node]]{two}")).unwrap();
    cluster.up(1);
    says(&mut cluster, "is its disk mounted?");
    fs::rename(&away, &keys).unwrap();
    wait_until(LEADER, "it leads again", || cluster.agreed());
}

/// A process whose disk hangs survives SIGKILL, and systemd starts the next one after some minutes.
#[test]
#[ignore = "slow: tests/all"]
fn only_a_service_waits_for_data_that_another_process_holds() {
    let mut cluster = Cluster::start(1);
    cluster.leader();
    cluster.signal(1, "STOP");
    let home = cluster.home().to_owned();
    let data = cluster.node(1).data.clone();
    let conf = cluster.conf();
    let words = ["--nodes", conf.to_str().unwrap(), "--data", data.to_str().unwrap()];

    let by_hand = program(&home).arg("serve").args(words).output().unwrap();
    assert_eq!(by_hand.status.code(), Some(78), "{by_hand:?}");
    assert!(String::from_utf8_lossy(&by_hand.stderr).contains("used by another rustchat process"));

    let mut service = Server::start(&home, &words);
    service.says("used by another rustchat process");
    cluster.kill(1);
    service.says("leads in term");
    service.ends_in_order();
}

/// A data directory behind a link to a disk that is not mounted, and paths that can never be one.
#[test]
#[ignore = "slow: tests/all"]
fn an_unusable_data_directory_is_named() {
    let home = TempDir::with_prefix("rustchat-it-").unwrap();
    let home = home.path();
    std::os::unix::fs::symlink(home.join("disk"), home.join("link")).unwrap();
    let mut server = Server::start(home, &["--data", "link"]);
    server.says("is its disk mounted?");
    server.ends_in_order();
    fs::write(home.join("file"), "").unwrap();
    for data in ["file", "file/1"] {
        let output = program(home).args(["serve", "--data", data]).output().unwrap();
        let printed = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(78), "{printed}");
        assert!(printed.contains(data) && printed.contains("is a file"), "{printed}");
    }
}
