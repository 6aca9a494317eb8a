//! Data directories that are damaged, emptied, foreign, in use or full. The server exits with a
//! clear error and exit code. It never starts with less data than it had, and never votes.

use crate::harness::{Cluster, copy, program, texts, wait_until};
use std::fs::{File, OpenOptions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// Exit code: damaged data (`EX_DATAERR`).
const DAMAGED: i32 = 65;
/// Exit code: data of another server or cluster (`EX_CONFIG`).
const FOREIGN_DATA: i32 = 78;
/// Time for a server to detect that it must not run.
const DETECTION: Duration = Duration::from_secs(10);

/// The newest file of a server's log.
fn newest_chunk(data: &Path) -> PathBuf {
    let mut files: Vec<_> =
        std::fs::read_dir(data.join("log")).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.is_file() && path.metadata().unwrap().len() > 0);
    files.sort();
    files.pop().expect("a log file")
}

/// A kind of damage: its description, and the function that causes it.
type Damage = (&'static str, fn(&Path));

/// Some ways to damage the newest file of a log. The module `log_damage` covers all.
fn damages() -> [Damage; 3] {
    [
        ("a bit flips in the middle", |path| {
            let mut bytes = std::fs::read(path).unwrap();
            let middle = bytes.len() / 2;
            bytes[middle] ^= 1;
            std::fs::write(path, bytes).unwrap();
        }),
        ("half the file is missing", |path| {
            let length = std::fs::metadata(path).unwrap().len();
            OpenOptions::new().write(true).open(path).unwrap().set_len(length / 2).unwrap();
        }),
        ("the file is gone", |path| std::fs::remove_file(path).unwrap()),
    ]
}

/// Whatever happens to the newest file of a voter's log, the server does not vote with less than it
/// acknowledged. `--rejoin` restores everything.
#[test]
#[ignore = "slow: tests/all"]
fn a_damaged_log_does_not_vote_and_rejoins() {
    let mut cluster = Cluster::setup().proxied().start(3);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    cluster.leader();
    bob.register();
    let mut sent = 0;
    for (what, damage) in damages() {
        let lines = ["before"; 40];
        alice.send("bob", &lines);
        sent += lines.len();
        let leader = cluster.leader().node_id;
        let victim = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
        cluster.same_state();
        // The guard file is written within 100 ms of the last append; a clean stop waits for it.
        cluster.signal(victim, "TERM");
        assert!(cluster.node(victim).ended(DETECTION).success(), "{what}: a clean stop");
        let data = cluster.node(victim).data.clone();
        damage(&newest_chunk(&data));

        let votes = cluster.paths().votes_of(victim);
        cluster.up(victim);
        let status = cluster.node(victim).ended(DETECTION);
        let log = cluster.node(victim).wrote("log");
        assert_eq!(status.code(), Some(DAMAGED), "{what}: {log}");
        assert!(log.contains("--rejoin"), "{what}: the way out is named: {log}");
        assert_eq!(cluster.paths().votes_of(victim), votes, "{what}: no vote");

        cluster.node(victim).start(&["--rejoin"]);
        wait_until(
            Duration::from_secs(20),
            &format!("{what}: the server is a voter again"),
            || {
                let node = cluster.status().into_iter().find(|node| node.node_id == victim)?;
                (node.reachable && node.json["voter"] == true).then_some(())
            },
        );
        assert_eq!(cluster.same_state().len(), 3, "{what}");
    }
    // The majority needs the server that rejoined last, so that server has everything, too.
    assert_eq!(bob.tail().wait_for(sent, Duration::from_secs(20)).len(), sent);
}

#[test]
#[ignore = "slow: tests/all"]
fn damaged_data_stays_until_the_others_have_a_leader() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    cluster.kill(2);
    cluster.kill(3);
    let data = cluster.node(2).data.clone();
    std::fs::write(data.join("guard"), "garbage").unwrap();
    cluster.node(2).start(&["--rejoin"]);
    wait_until(DETECTION, "the server waits", || {
        cluster.log(2).contains("rustchat recover").then_some(())
    });
    assert_eq!(std::fs::read(data.join("guard")).unwrap(), b"garbage");
    cluster.up(3);
    cluster.healthy();
}

/// Collects the paths of all files and directories below `dir`, relative to it.
fn everything(dir: &Path, below: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(dir.join(below)).unwrap().map(Result::unwrap) {
        let path = below.join(entry.file_name());
        found.push(path.clone());
        if entry.file_type().unwrap().is_dir() {
            everything(dir, &path, found);
        }
    }
}

/// Ways to damage any file.
const WAYS: [Damage; 6] = [
    ("empty", |path| std::fs::write(path, "").unwrap()),
    ("missing", |path| std::fs::remove_file(path).unwrap()),
    ("garbage", |path| std::fs::write(path, "garbage ".repeat(200)).unwrap()),
    ("half", |path| {
        let length = std::fs::metadata(path).unwrap().len();
        OpenOptions::new().write(true).open(path).unwrap().set_len(length / 2).unwrap();
    }),
    ("a directory", |path| {
        std::fs::remove_file(path).unwrap();
        std::fs::create_dir(path).unwrap();
    }),
    ("a bit", |path| {
        let mut bytes = std::fs::read(path).unwrap();
        let middle = bytes.len() / 2;
        bytes.iter_mut().skip(middle).take(1).for_each(|byte| *byte ^= 1);
        std::fs::write(path, bytes).unwrap();
    }),
];

/// Damages each file of a data directory in one of these ways. The server either has everything, or
/// exits and explains how to recover. It makes the files that it uses private to their owner,
/// whatever their mode was.
#[test]
#[ignore = "slow: tests/all"]
fn with_any_damage_a_server_has_everything_or_explains_recovery() {
    let mut cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let lines: Vec<_> = (0..100).map(|n| format!("line {n} {}", "x".repeat(500))).collect();
    alice.send("bob", &lines.iter().map(String::as_str).collect::<Vec<_>>());
    cluster.signal(1, "TERM");
    assert!(cluster.node(1).ended(DETECTION).success());
    let data = cluster.node(1).data.clone();
    let pristine = cluster.home().join("kept");
    copy(&data, &pristine);
    let opened = Command::new("chmod").args(["-R", "a+rX"]).arg(&pristine).status().unwrap();
    assert!(opened.success());
    let mut paths = Vec::new();
    everything(&pristine, Path::new(""), &mut paths);
    paths.retain(|path| pristine.join(path).is_file());
    paths.sort();
    let mut refused = 0;
    for (path, (way, damage)) in paths.iter().zip(WAYS.iter().cycle()) {
        std::fs::remove_dir_all(&data).unwrap();
        copy(&pristine, &data);
        damage(&data.join(path));
        let what = format!("{way}: {}", path.display());
        let before = cluster.node(1).wrote("log").len();
        cluster.up(1);
        let serves = wait_until(2 * DETECTION, &what, || {
            let runs = cluster.node(1).runs();
            if runs { cluster.agreed().map(|_| true) } else { Some(false) }
        });
        if serves {
            cluster.signal(1, "TERM");
        }
        let status = cluster.node(1).ended(DETECTION);
        let log = cluster.node(1).wrote("log")[before..].to_owned();
        if !serves {
            refused += 1;
            assert_eq!(status.code(), Some(DAMAGED), "{what}: {log}");
            assert!(log.contains("--rejoin"), "{what}: the way out is named: {log}");
            continue;
        }
        assert!(status.success(), "{what}: {log}");
        let (out, err) = texts(&cluster.node(1).check(&["--dump"]));
        assert!(lines.iter().all(|line| out.contains(line)), "{what}: {err}");
        let mut used = vec![PathBuf::new()];
        everything(&data, Path::new(""), &mut used);
        for path in used {
            let mode = std::fs::metadata(data.join(&path)).unwrap().permissions().mode();
            assert_eq!(mode & 0o077, 0, "{what}: {mode:o} {}", path.display());
        }
    }
    assert!(refused > 3, "{refused} of {} refused", paths.len());
}

/// A voter with an emptied directory is not accepted as a new voter: its peers know its
/// incarnation.
#[test]
#[ignore = "slow: tests/all"]
fn an_emptied_directory_is_refused_and_rejoins() {
    let mut cluster = Cluster::setup().proxied().start(3);
    let bob = cluster.person("bob");
    let leader = cluster.leader().node_id;
    bob.register();
    // The others know a directory only once its server has been connected to them.
    cluster.healthy();
    let victim = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    cluster.kill(victim);
    let data = cluster.node(victim).data.clone();
    std::fs::remove_dir_all(&data).unwrap();
    let votes = cluster.paths().votes_of(victim);
    cluster.up(victim);
    let status = cluster.node(victim).ended(DETECTION);
    let log = cluster.node(victim).wrote("log");
    assert_eq!(status.code(), Some(DAMAGED), "{log}");
    assert!(log.contains("--rejoin"), "{log}");
    assert_eq!(cluster.paths().votes_of(victim), votes);
    cluster.node(victim).start(&["--rejoin"]);
    wait_until(Duration::from_secs(20), "the server is a voter again", || {
        let node = cluster.status().into_iter().find(|node| node.node_id == victim)?;
        (node.reachable && node.json["voter"] == true).then_some(())
    });
    cluster.same_state();
}

/// A server that should refuse to run. It is killed on drop in case it does not.
struct Ended(Child);

impl Drop for Ended {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// Directories of another node or another cluster, and one that is in use.
#[test]
#[ignore = "slow: tests/all"]
fn a_foreign_or_locked_directory_is_refused() {
    let mut cluster = Cluster::start(3);
    cluster.leader();
    let data = cluster.node(1).data.clone();
    wait_until(DETECTION, "the first server has saved its cluster's ID", || {
        let identity = std::fs::read_to_string(data.join("identity")).ok()?;
        (!identity.contains("cluster = -")).then_some(())
    });
    cluster.same_state();
    let home = data.parent().unwrap().to_owned();
    let serve = |node_id: &str, data: &Path, conf: &Path| {
        let mut command = program(&home);
        command.args(["serve", "--node", node_id, "--data"]).arg(data).arg("--nodes").arg(conf);
        let log = home.join("refused.log");
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(File::create(&log).unwrap());
        let mut child = Ended(command.spawn().unwrap());
        let status = wait_until(DETECTION, "it refuses to run", || child.0.try_wait().unwrap());
        (status.code(), std::fs::read_to_string(&log).unwrap())
    };
    let (code, why) = serve("1", &data, &cluster.conf());
    assert_eq!(code, Some(FOREIGN_DATA), "in use: {why}");
    cluster.kill(1);
    cluster.kill(2);
    let (code, why) = serve("2", &data, &cluster.conf());
    assert_eq!(code, Some(FOREIGN_DATA), "of another server: {why}");
    let text = std::fs::read_to_string(cluster.conf()).unwrap();
    let other = home.join("other.conf");
    std::fs::write(&other, format!("cluster_id = \"{}\"\n{text}", "ab".repeat(16))).unwrap();
    let (code, why) = serve("1", &data, &other);
    assert_eq!(code, Some(FOREIGN_DATA), "of another cluster: {why}");
}
