//! The protocol can be used from another language: the Python example chats with this project's
//! client.

use crate::harness::{Cluster, Person, ends, noise, program, texts, wait_until};
use crate::rooms;
use rustchat_chat::limits;
use serde_json::{Value, json};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

fn project() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// Python with `protobuf`, either installed or where `tests/all` puts it.
fn python() -> Command {
    let mut command = Command::new("python3");
    command.env("PYTHONPATH", project().join("target/python"));
    command
}

fn client(cluster: &Cluster, who: &Person, descriptors: &Path, words: &[&str]) -> Command {
    let mut command = python();
    command.arg(project().join("examples/python/rustchat_client.py"));
    command.arg("--descriptors").arg(descriptors);
    command.args(["--user", &who.name, "--password-file"]);
    command.arg(who.home().join("password"));
    command.arg("--state").arg(who.home().join("device.json"));
    command.args(["--discovery-port", &cluster.discovery().to_string()]);
    command.args(["--ask", "127.255.255.255"]);
    command.arg("--ca").arg(cluster.home().join("keys/cluster.crt")).args(words);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// The protocol's descriptors, as the program prints them.
fn descriptors(cluster: &Cluster) -> PathBuf {
    let file = cluster.home().join("rustchat.fds");
    let printed = program(cluster.home()).arg("proto").output().unwrap();
    std::fs::write(&file, printed.stdout).unwrap();
    file
}

/// Runs the command with this input, to its end.
fn output(mut command: Command, input: &str) -> Output {
    use std::io::Write;
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

#[test]
#[ignore = "needs Python's protobuf: tests/all"]
fn a_client_in_python_talks_with_ours() {
    let found = python().args(["-c", "import google.protobuf"]).output();
    assert!(
        found.is_ok_and(|output| output.status.success()),
        "this test needs python3 with protobuf; to get it for the tests alone:\n  \
         python3 -m pip install --target target/python -r examples/python/requirements.txt"
    );
    let cluster = Cluster::start(3);
    cluster.leader();
    let descriptors = descriptors(&cluster);
    let alice = cluster.person("alice");
    let carol = cluster.person("carol");
    alice.register();

    let sent = output(
        client(&cluster, &carol, &descriptors, &["--register", "send", "alice"]),
        "one\ntwo\n",
    );
    assert!(sent.status.success(), "{}", texts(&sent).1);
    let heard = alice.tail().wait_for(2, Duration::from_secs(15));
    let heard: Vec<_> =
        heard.iter().map(|message| (message.from.as_str(), message.text.as_str())).collect();
    assert_eq!(heard, [("carol", "one"), ("carol", "two")]);

    // The second run uses the same device, and needs no password.
    let device_file = carol.home().join("device.json");
    let mode = std::fs::metadata(&device_file).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600, "the token is for its user alone");
    let carol = carol.with_password("forgotten\n");
    let before = std::fs::read(&device_file).unwrap();
    alice.send("carol", &["three", "four"]);
    let got = output(client(&cluster, &carol, &descriptors, &["tail", "--count", "2"]), "");
    let (out, err) = texts(&got);
    assert!(got.status.success(), "{err}");
    let texts: Vec<String> = out
        .lines()
        .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap())
        .map(|message| message["text"].as_str().unwrap().to_owned())
        .collect();
    assert_eq!(texts, ["three", "four"]);
    assert_eq!(std::fs::read(&device_file).unwrap(), before, "the device and its token stay");
    // The client sends nothing to a server whose certificate is from another authority.
    let other = cluster.home().join("other");
    rustchat_net::tls::make_keys(&other, "test", std::time::SystemTime::now()).unwrap();
    let mut wrong = client(&cluster, &carol, &descriptors, &[]);
    wrong.arg("--server").arg(cluster.address(1).to_string());
    wrong.arg("--ca").arg(other.join("cluster.crt")).args(["tail", "--count", "1"]);
    let refused = output(wrong, "");
    let (_, err) = crate::harness::texts(&refused);
    assert!(!refused.status.success() && err.contains("CERTIFICATE_VERIFY_FAILED"), "{err}");
}

#[test]
#[ignore = "needs Python's protobuf: tests/all"]
fn the_client_in_python_lists_rooms_and_joins_one_to_write_there() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let descriptors = descriptors(&cluster);
    let alice = cluster.person("alice");
    let carol = cluster.person("carol");
    alice.register();
    rooms::create(&cluster, &["ops", "--topic", "outages", "--owner", "alice"]);
    let python = |words: &[&str], input: &str| {
        let ran = output(client(&cluster, &carol, &descriptors, words), input);
        let (out, err) = texts(&ran);
        assert!(ran.status.success(), "{words:?}: {err}");
        out
    };
    let read = |line: &str| serde_json::from_str::<Value>(line).unwrap();
    let listed = read(&python(&["--register", "rooms"], ""));
    assert_eq!(listed, json!({ "members": 1, "room": "#ops", "topic": "outages" }));
    let tail = alice.tail();
    python(&["send", "#ops"], "one\ntwo\n");
    let heard = tail.wait_for(2, Duration::from_secs(15));
    let heard: Vec<_> =
        heard.iter().map(|message| (message.from.as_str(), message.text.as_str())).collect();
    assert_eq!(heard, [("carol", "one"), ("carol", "two")]);
    alice.send("#ops", &["three"]);
    let printed = read(&python(&["tail", "--count", "1"], ""));
    assert_eq!((&printed["room"], &printed["from"]), (&json!("#ops"), &json!("alice")));
    assert_eq!(printed["text"], "three");

    let backlog = Vec::from_iter((0..limits::ROOM_BACKLOG + 60).map(|n| n.to_string()));
    alice.send("#ops", &Vec::from_iter(backlog.iter().map(String::as_str)));
    let first = python(&["tail", "--count", "2"], "");
    // The mark for "three" may have been cut off by the client's exit.
    let mut printed = first.lines().map(|line| read(line)["text"].clone());
    assert_eq!(printed.find(|text| text != "three"), Some(json!("0")));
}

#[test]
#[ignore = "needs Python's protobuf: tests/all"]
fn the_client_in_python_sends_and_fetches_files() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let descriptors = descriptors(&cluster);
    let alice = cluster.person("alice");
    let carol = cluster.person("carol");
    alice.register();
    let python = |words: &[&str]| output(client(&cluster, &carol, &descriptors, words), "");
    let content = noise(600_000);
    ends(&python(&["--register", "send-file", "alice", &carol.file("core", &content)]), 0);
    let heard = alice.tail().wait_for(1, Duration::from_secs(15));
    assert_eq!(heard[0].text, "[file: core, 585.9 KiB]");
    assert!(alice.fetch_file(&heard[0].id) == content);
    let refused = ends(&python(&["send-file", "alice", &carol.file("empty", b"")]), 1);
    assert!(refused.contains("refused: a file is not empty"), "{refused}");

    let content = noise(300_000);
    alice.send_file("carol", "trace", &content);
    let printed: Value = serde_json::from_slice(&python(&["tail", "--count", "1"]).stdout).unwrap();
    let fetched = python(&["fetch-file", printed["id"].as_str().unwrap()]);
    assert!(fetched.status.success() && fetched.stdout == content, "{}", texts(&fetched).1);
}

/// Servers disconnect clients that are silent for a minute, and sockets have a timeout of their
/// own.
#[test]
#[ignore = "needs Python's protobuf: tests/all"]
fn the_client_in_python_pings_while_nothing_comes() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let descriptors = descriptors(&cluster);
    let alice = cluster.person("alice");
    let carol = cluster.person("carol");
    carol.register();
    // The example client with shorter intervals. It prints when it pings.
    let hasty = "import sys, rustchat_client as c\n\
                 c.PING_AFTER = 0.1\n\
                 send = c.Connection.send\n\
                 def told(self, **fields):\n    \
                     print(*fields, file=sys.stderr, flush=True)\n    \
                     send(self, **fields)\n\
                 c.Connection.send = told\n\
                 c.main()\n";
    let script = cluster.home().join("hasty.py");
    std::fs::write(&script, hasty).unwrap();
    let usual = client(&cluster, &carol, &descriptors, &["tail", "--count", "1"]);
    let log = cluster.home().join("hasty.log");
    let mut command = python();
    let modules = std::env::join_paths(
        [project().join("target/python"), project().join("examples/python")].iter(),
    );
    command.env("PYTHONPATH", modules.unwrap()).env("PYTHONDONTWRITEBYTECODE", "1");
    command.arg(&script).args(usual.get_args().skip(1));
    command.stdout(Stdio::piped()).stderr(std::fs::File::create(&log).unwrap());
    let child = command.spawn().unwrap();
    let printed = || std::fs::read_to_string(&log).unwrap();
    wait_until(Duration::from_secs(15), "it pings", || {
        (printed().lines().filter(|line| *line == "ping").count() >= 5).then_some(())
    });
    alice.send("carol", &["still there?"]);
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{}", printed());
    assert!(texts(&output).0.contains("still there?"), "{}", printed());
}
