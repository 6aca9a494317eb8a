//! Backups are complete and reveal any damage. A restored backup becomes a new cluster, whose old
//! clients neither miss nor repeat a message.

use crate::harness::{Cluster, Person, PrintedMessage, Stores, ends, over_every_store, wait_until};
use serde_json::Value;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    old_clients_resume_on_a_restored_cluster,
    #[ignore = "slow: tests/all"]
    a_stopped_server_is_backed_up_and_nothing_is_overwritten,
    #[ignore = "slow: tests/all"]
    a_running_cluster_is_backed_up,
    a_restore_names_the_access_and_the_old_data_that_it_leaves,
}

/// Exit code: refused by a safety check.
const REFUSED: i32 = 5;
/// Exit code: try again (`EX_TEMPFAIL`).
const AGAIN: i32 = 75;
/// Exit code: damaged data (`EX_DATAERR`).
const DAMAGED: i32 = 65;
const SOON: Duration = Duration::from_secs(20);

fn rustchat(cluster: &Cluster, words: &[&str], file: &Path) -> Output {
    cluster.program().args(words).arg(file).output().unwrap()
}

/// Backs up a stopped server.
#[track_caller]
fn create(cluster: &mut Cluster, node_id: u32, name: &str, code: i32) -> (PathBuf, String) {
    let file = cluster.home().join(name);
    let out = file.to_str().unwrap().to_owned();
    let printed = ends(&cluster.node(node_id).tool(&["backup", "create", "--out", &out]), code);
    (file, printed)
}

/// Stops a server cleanly.
#[track_caller]
fn stop(cluster: &mut Cluster, node_id: u32) {
    cluster.signal(node_id, "TERM");
    assert!(cluster.node(node_id).ended(SOON).success(), "a clean stop");
}

fn inspect(cluster: &Cluster, file: &Path) -> Value {
    let printed = ends(&rustchat(cluster, &["backup", "inspect", "--json"], file), 0);
    serde_json::from_str(&printed).unwrap()
}

fn a_stopped_server_is_backed_up_and_nothing_is_overwritten(stores: Stores) {
    let mut cluster = stores.start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let lines: Vec<_> = (0..300).map(|n| format!("line {n}")).collect();
    alice.send("bob", &lines.iter().map(String::as_str).collect::<Vec<_>>());
    let (running, printed) = create(&mut cluster, 1, "running.backup", REFUSED);
    assert!(!running.exists() && printed.contains("rustchat process"), "{printed}");
    // Everything acknowledged is also there after a server was killed.
    cluster.kill(1);
    let (file, printed) = create(&mut cluster, 1, "cluster.backup", 0);
    assert!(printed.contains(": ok, ") && printed.contains("300 messages"), "{printed}");
    let mode = file.metadata().unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600, "{mode:o}");
    let printed = ends(&rustchat(&cluster, &["backup", "verify"], &file), 0);
    assert!(printed.contains("whole"), "{printed}");
    let head = inspect(&cluster, &file);
    assert_eq!(head["counts"]["messages"], 300);
    assert_eq!((&head["counts"]["users"], &head["offline"]), (&2.into(), &true.into()));
    assert_eq!(head["cluster"]["name"], "test");

    let whole = std::fs::read(&file).unwrap();
    let (_, printed) = create(&mut cluster, 1, "cluster.backup", REFUSED);
    assert!(printed.contains("is not overwritten"), "{printed}");
    assert_eq!(std::fs::read(&file).unwrap(), whole);
    let printed = ends(&cluster.node(1).restore(&file, &[]), REFUSED);
    assert!(printed.contains("--move-aside"), "{printed}");

    let bad = cluster.home().join("bad.backup");
    let step = whole.len() / 12;
    for at in (0..whole.len()).step_by(step).chain([10, 20, 25, whole.len() - 1]) {
        let mut bytes = whole.clone();
        bytes[at] ^= 1 << (at % 8);
        std::fs::write(&bad, bytes).unwrap();
        ends(&rustchat(&cluster, &["backup", "verify"], &bad), DAMAGED);
    }
    for cut in [0, 1, 17, 100, whole.len() / 2, whole.len() - 1] {
        std::fs::write(&bad, &whole[..cut]).unwrap();
        ends(&rustchat(&cluster, &["backup", "verify"], &bad), DAMAGED);
    }
    std::fs::write(&bad, [whole, b"more".to_vec()].concat()).unwrap();
    ends(&rustchat(&cluster, &["backup", "verify"], &bad), DAMAGED);
    ends(&rustchat(&cluster, &["backup", "inspect"], &bad), DAMAGED);
    // A damaged backup is not restored, and the existing data stay in place.
    ends(&cluster.node(1).restore(&bad, &["--move-aside"]), DAMAGED);
    cluster.up(1);
    cluster.leader();
    assert_eq!(bob.tail().wait_for(300, SOON).len(), 300);
}

fn a_restore_names_the_access_and_the_old_data_that_it_leaves(stores: Stores) {
    let mut cluster = stores.start(1);
    cluster.leader();
    cluster.person("bob").register();
    let file = cluster.home().join("cluster.backup");
    cluster.done(&["backup", "create", "--out", file.to_str().unwrap()]);
    cluster.done(&["user", "disable", "bob"]);
    stop(&mut cluster, 1);
    let printed = ends(&cluster.node(1).restore(&file, &["--successor", "--move-aside"]), 0);
    for part in ["can log in: bob", "undone: bob was disabled"] {
        assert!(printed.contains(part), "{printed}");
    }
    cluster.up(1);
    cluster.leader();
    let trail = cluster.done(&["events", "--kind", "admin"]);
    assert!(trail.contains("user disable bob"), "{trail}");
    let old = if stores == Stores::Embedded { ".damaged-1" } else { ".aside_" };
    for command in [&["retention", "scrub"][..], &["status"]] {
        let printed = String::from_utf8(cluster.rustchat(command).stdout).unwrap();
        assert!(printed.contains(old), "{printed}");
    }
}

fn a_running_cluster_is_backed_up(stores: Stores) {
    let mut cluster = stores.start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let lines: Vec<_> = (0..2000).map(|n| format!("line {n}")).collect();
    let talk = alice.start_sending("bob", &lines);
    let acked = talk.wait_for(100, SOON).len();
    let conf = cluster.conf();
    let words = ["backup", "create", "--nodes", conf.to_str().unwrap()];
    let file = cluster.home().join("one.backup");
    let lost = cluster.home().join("two.backup");
    let create = |cluster: &Cluster, more: &[&str], file: &Path| {
        rustchat(cluster, &[&words, more, &["--out"]].concat(), file)
    };
    ends(&create(&cluster, &[], &file), 0);
    let head = inspect(&cluster, &file);
    assert!(head["counts"]["messages"].as_u64().unwrap() >= acked as u64, "{head}");
    assert_eq!((&head["stale"], &head["offline"]), (&false.into(), &false.into()));
    assert_eq!(head["members"].as_array().unwrap().len(), 3);
    talk.ended(SOON);
    cluster.same_state();

    // Without a majority, the server cannot know whether it is up to date.
    cluster.kill(1);
    cluster.kill(2);
    let error = ends(&create(&cluster, &[], &lost), 69);
    assert!(error.contains("--stale-ok"), "{error}");
    let output = ends(&create(&cluster, &["--stale-ok"], &lost), 0);
    assert!(output.contains("may lack recent messages"), "{output}");
    let head = inspect(&cluster, &lost);
    assert_eq!((&head["stale"], &head["seat"]), (&true.into(), &"3".into()));
    ends(&rustchat(&cluster, &["backup", "verify"], &lost), 0);
    cluster.kill(3);
    ends(&create(&cluster, &[], &cluster.home().join("three.backup")), 3);
}

#[test]
#[ignore = "slow: tests/all"]
fn rotation_keeps_the_last_backup_with_files() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let dir = cluster.home().join("rotated");
    let create = |options: &[&str]| {
        let words = ["backup", "create", "--dir", dir.to_str().unwrap(), "--keep", "2"];
        ends(&cluster.rustchat(&[&words, options].concat()), 0)
    };
    let files = || Vec::from_iter(dir.read_dir().unwrap().map(|entry| entry.unwrap().path()));
    create(&["--compress"]);
    let full = files().remove(0);
    let printed = [(); 3].map(|()| create(&["--without-files"]));
    assert!(full.exists() && files().len() == 3, "{:?}", files());
    assert!(printed[2].contains("no later backup has all its files"), "{printed:?}");
    create(&[]);
    assert!(!full.exists() && files().len() == 2, "{:?}", files());
}

/// A fake server whose admin port gives one answer to any request. Returns its address and, later,
/// the request.
fn answers(answer: Vec<u8>) -> (String, std::thread::JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let asked = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut asked = [0; 1024];
        let count = stream.read(&mut asked).unwrap();
        // The client may close the connection as soon as it has read enough.
        drop(stream.write_all(&answer));
        String::from_utf8_lossy(&asked[..count]).into_owned()
    });
    (address, asked)
}

/// `backup create` with different answers of a running server.
#[test]
#[ignore = "slow: tests/all"]
fn an_online_backup_counts_only_when_complete() {
    let mut cluster = Cluster::start(1);
    cluster.leader();
    cluster.person("alice").send("alice", &["a note"]);
    cluster.kill(1);
    let (file, _) = create(&mut cluster, 1, "cluster.backup", 0);
    let whole = std::fs::read(&file).unwrap();
    let ok = [b"HTTP/1.0 200 OK\r\nserver: x\r\n\r\n".as_slice(), &whole].concat();
    let late = b"HTTP/1.1 503 Service Unavailable\r\n\r\nno majority answers".to_vec();
    let cut = ok[..ok.len() - 5].to_vec();
    let fetched = cluster.home().join("fetched.backup");
    for (answer, stale, code) in [(late, false, 69), (cut, true, AGAIN), (ok, true, 0)] {
        let (address, asked) = answers(answer);
        let mut words = vec!["backup", "create", "--node", &address];
        words.extend(stale.then_some("--stale-ok"));
        words.push("--out");
        ends(&rustchat(&cluster, &words, &fetched), code);
        let asked = asked.join().unwrap();
        let query = if stale { "?stale=1" } else { "" };
        assert!(asked.starts_with(&format!("GET /v1/backup{query} HTTP/1.")), "{asked}");
        assert_eq!(fetched.exists(), code == 0);
    }
    assert_eq!(std::fs::read(&fetched).unwrap(), whole);
    let parts = std::fs::read_dir(cluster.home()).unwrap().map(Result::unwrap);
    let parts = parts.filter(|file| file.file_name().to_string_lossy().ends_with(".part"));
    assert_eq!(parts.count(), 0, "nothing half-written is left");
    let nobody = cluster.address(1).to_string();
    let words = ["backup", "create", "--node", &nobody, "--out"];
    ends(&rustchat(&cluster, &words, &cluster.home().join("no.backup")), 3);
}

/// Everything that the user receives, up to `last`.
#[track_caller]
fn hears(person: &Person, last: &str) -> Vec<PrintedMessage> {
    let tail = person.tail();
    let what = format!("{} hears {last:?}", person.name);
    wait_until(SOON, &what, || {
        tail.messages().iter().any(|message| message.text == last).then_some(())
    });
    tail.end()
}

fn texts_of(all: &[PrintedMessage]) -> Vec<&str> {
    all.iter().map(|message| message.text.as_str()).collect()
}

/// Alice sends while every server is killed, so that her later lines stay in the outbox. Returns
/// the number of acknowledged lines.
#[track_caller]
fn interrupted(cluster: &mut Cluster, alice: &Person, lines: &[String]) -> usize {
    let mut command = alice.chat(&["--send", "bob", "--json"]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut stdin = child.stdin.take().unwrap();
    let answers = BufReader::new(child.stdout.take().unwrap());
    let (first, rest) = lines.split_at(lines.len() / 10);
    let first = first.join("\n") + "\n";
    let rest = rest.join("\n") + "\n";
    // In a thread of its own: a client whose output is not read stops reading its input.
    let (go_on, may) = std::sync::mpsc::sync_channel::<()>(1);
    let writer = std::thread::spawn(move || {
        stdin.write_all(first.as_bytes()).unwrap();
        // The client may end before it has read everything.
        if may.recv().is_ok() {
            drop(stdin.write_all(rest.as_bytes()));
        }
    });
    let acked = answers.lines().take(lines.len() / 10).map_while(Result::ok).count();
    cluster.kill_all();
    let before = bytes(alice.home());
    go_on.send(()).unwrap();
    wait_until(SOON, "much waits in the outbox", || {
        (bytes(alice.home()) > before + 200_000).then_some(())
    });
    child.kill().unwrap();
    child.wait().unwrap();
    writer.join().unwrap();
    acked
}

/// Bytes of the files in a directory.
fn bytes(dir: &Path) -> u64 {
    let entries = std::fs::read_dir(dir).into_iter().flatten().map_while(Result::ok);
    let size = |entry: std::fs::DirEntry| match entry.file_type() {
        Ok(kind) if kind.is_dir() => bytes(&entry.path()),
        _ => entry.metadata().map_or(0, |file| file.len()),
    };
    entries.map(size).sum()
}

fn old_clients_resume_on_a_restored_cluster(stores: Stores) {
    let mut cluster = stores.start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    let carol = cluster.person("carol");
    bob.register();
    let before = alice.send("bob", &["before 1", "before 2", "before 3"]);
    assert_eq!(texts_of(&hears(&bob, "before 3")), ["before 1", "before 2", "before 3"]);
    alice.send("bob", &["before 4"]);
    cluster.same_state();
    stop(&mut cluster, 3);
    let (file, _) = create(&mut cluster, 3, "cluster.backup", 0);
    cluster.up(3);

    // Everything after the backup is lost with the old cluster. Bob has printed these messages
    // under sequence numbers that other messages will get, and the ID of carol's conversation will
    // be used again.
    alice.send("bob", &["lost 1", "lost 2"]);
    hears(&bob, "lost 2");
    carol.send("bob", &["lost too"]);
    hears(&bob, "lost too");
    // More than can be acknowledged before the servers die. A database acknowledges fewer.
    let many = if stores == Stores::Embedded { 8000 } else { 2000 };
    let filler = "x".repeat(1000);
    let lines: Vec<_> = (1..=many).map(|n| format!("late {n} {filler}")).collect();
    let acked = interrupted(&mut cluster, &alice, &lines);

    let told = ends(&cluster.node(1).restore(&file, &["--move-aside", "--successor"]), 0);
    let id = told.split("cluster_id = \"").nth(1).unwrap().split('"').next().unwrap().to_owned();
    assert_ne!(inspect(&cluster, &file)["cluster"]["id"], *id, "a new cluster");
    cluster.up(1);
    for node_id in [2, 3] {
        cluster.node(node_id).start(&["--rejoin"]);
    }
    wait_until(SOON, "three voters", || {
        let all = cluster.status();
        let voters = all.iter().filter(|node| node.reachable && node.json["voter"] == true);
        (voters.count() == 3 && cluster.agreed().is_some()).then_some(())
    });
    assert_eq!(cluster.status_json()["cluster"]["id"], *id);
    cluster.same_state();

    // Alice's next run first sends her outbox: each message once, with a new number.
    let sent = alice.send("bob", &["after 1"]);
    assert!(sent[0].id.starts_with(&id), "an id of the new cluster: {sent:?}");
    let heard = hears(&bob, "after 1");
    let log = std::fs::read_to_string(bob.home().join("tail.log")).unwrap();
    assert!(log.contains("restored from a backup"), "{log}");
    let late: Vec<&str> =
        texts_of(&heard).into_iter().filter(|text| text.starts_with("late")).collect();
    // These are all lines that had reached the outbox without an acknowledgement.
    let first = lines.iter().position(|line| Some(line.as_str()) == late.first().copied());
    let first = first.expect("some waited");
    let waited = &lines[first..first + late.len()];
    assert!(late == waited, "what was not acknowledged, in order and once");
    assert!(first >= acked, "{first} of {acked}");
    // Bob has printed `before 4`, which the backup does not record. He does not see it again.
    let others: Vec<&str> =
        texts_of(&heard).into_iter().filter(|text| !text.starts_with("late")).collect();
    assert_eq!(others, ["after 1"], "no lost one comes back, none comes twice");
    assert_eq!(heard[0].seq, before[2].seq + 2, "in the place of a lost one");

    // Carol registers again. Her conversation is not the one that was lost.
    carol.send("bob", &["carol again"]);
    assert_eq!(texts_of(&hears(&bob, "carol again")), ["carol again"]);
}
