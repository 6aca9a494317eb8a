//! Files for scripts: `--send --file`, `download`, and what `--json` and exports say about them.

use crate::harness::{Cluster, Guard, Person, ends, noise, texts, wait_until};
use crate::released::{Release, V0_1_0, V0_3_0, per_release};
use crate::rooms::create;
use serde_json::{Value, json};
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(60);
/// The beginning of a GIF of 3 × 2 pixels.
const GIF: &[u8] = b"GIF89a\x03\x00\x02\x00\x00\x00\x00;";

/// Alice and Bob, who are both in #ops.
fn people(cluster: &Cluster) -> (Person, Person) {
    cluster.newest_format();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    create(cluster, &["ops", "--owner", "alice"]);
    bob.send("#ops", &[]);
    (alice, bob)
}

/// The messages among the lines that a command has printed as JSON.
#[track_caller]
fn messages(output: &Output) -> Vec<Value> {
    ends(output, 0);
    let (out, _) = texts(output);
    let lines = out.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    lines.filter(|line| line["text"].is_string()).collect()
}

fn names(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten();
    let mut names: Vec<_> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

fn spool(person: &Person) -> PathBuf {
    person.state().join(&person.name).join("devices/1/files")
}

/// Starts to send a file, and returns once some of its chunks are in the log.
fn send_halfway(cluster: &Cluster, person: &Person, content: &[u8]) -> Guard {
    let applied = || cluster.status().iter().map(|node| node.applied).max().unwrap();
    let before = applied();
    let mut chat = person.chat(&["--send", "#ops", "--file", &person.file("core", content)]);
    let mut sending = Guard(chat.stdin(Stdio::null()).spawn().unwrap());
    wait_until(SOON, "chunks are in the log", || (applied() > before + 8).then_some(()));
    assert_eq!(sending.0.try_wait().unwrap(), None, "the upload is over");
    sending
}

/// Checks that the room has these texts, and that the one about a file has this content.
#[track_caller]
fn assert_room(reader: &Person, expected: &[&str], content: &[u8]) {
    let (out, err) = texts(&reader.command("export", &["#ops", "--json"]));
    let lines = out.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let found: Vec<_> = lines.filter(|line| line["text"].is_string()).collect();
    assert_eq!(found.iter().map(|line| &line["text"]).collect::<Vec<_>>(), expected, "{err}");
    let file = found.iter().find(|line| line["file"].is_object()).unwrap();
    assert!(reader.fetch_file(file["id"].as_str().unwrap()) == content);
}

#[test]
#[ignore = "slow: tests/all"]
fn an_abandoned_upload_gives_way_to_the_next_file() {
    let cluster = Cluster::setup().option("--file-rate", "256KiB/s").start(1);
    let (alice, bob) = people(&cluster);
    cluster.done(&["quota", "set", "8MiB"]);
    drop(send_halfway(&cluster, &alice, &noise((8 << 20) - 10_000)));
    let content = noise(20_000);
    let sent = alice.elsewhere("job").known().send_file("#ops", "report", &content);
    assert!(bob.fetch_file(&sent.id) == content);
}

#[test]
#[ignore = "slow: tests/all"]
fn json_describes_the_files_that_the_cluster_has_and_no_others() {
    let cluster = Cluster::start(1);
    let (alice, bob) = people(&cluster);
    let asked = &bob.send("#ops", &["what does the log say?"])[0].id;
    let options = ["--name", "a.log", "--caption", "see", "--reply-to", asked];
    let words = [&["--send", "#ops", "--json", "--file", "-"], &options[..]].concat();
    let sent = messages(&alice.run(&words, &["abc"])).remove(0);
    let sha256 = "edeaaff3f1774ad2888673770c6d64097e391bc362d7d6fb34982ddf0efd18cb";
    assert_eq!(sent["file"], json!({ "name": "a.log", "sha256": sha256, "size": 4 }));
    assert_eq!(sent["text"], "see\n[file: a.log, 4 B]");
    assert_eq!(sent["reply_to"], **asked);
    let image = alice.send_file("#ops", "graph", GIF);
    let typed = alice.send("#ops", &["[file: a.log, 4 B]"]).remove(0);
    assert_eq!(names(&spool(&alice)), [""; 0]);

    let mut searched = messages(&bob.command("search", &["--json", "[file"]));
    searched.reverse();
    let exported = messages(&bob.command("export", &["#ops", "--json"])).split_off(1);
    let mut tailed = messages(&bob.run(&["--tail", "--json", "--count", "3"], &[]));
    tailed.retain(|line| line["from"] == "alice");
    let mut stored = sent;
    stored["thread"] = json!(asked);
    for lines in [searched, exported, tailed] {
        assert_eq!(lines[0], stored);
        assert_eq!(lines[1]["id"], image.id);
        assert_eq!([&lines[1]["file"]["width"], &lines[1]["file"]["height"]], [3, 2]);
        assert_eq!(lines[2].get("file"), None, "anybody can type that line");
    }
    let printed = ends(&bob.command("download", &[&typed.id]), 64);
    assert!(printed.contains("has no file"), "{printed}");
    let outsider = cluster.person("eve");
    let direct = alice.send_file("bob", "secret", b"for bob");
    let printed = ends(&outsider.command("download", &[&direct.id]), 64);
    assert!(printed.contains("you can read no message with this ID"), "{printed}");
    assert_eq!(bob.fetch_file(&direct.id), b"for bob");
}

/// The client stops reading while its events are not taken, and an answer comes after them.
#[test]
#[ignore = "slow: tests/all"]
fn a_reader_describes_a_file_that_many_unread_messages_follow() {
    let cluster = Cluster::start(1);
    let (alice, bob) = people(&cluster);
    alice.send_file("bob", "first", b"1");
    let line = "x".repeat(16_000);
    alice.send("bob", &vec![line.as_str(); 800]);
    let lines = messages(&bob.run(&["--tail", "--json", "--count", "801"], &[]));
    assert_eq!(lines[0]["file"]["name"], "first");
    assert!(lines.iter().map(|line| line["seq"].as_u64().unwrap()).eq(1..=801));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_file_that_cannot_be_sent_says_why_and_leaves_nothing_behind() {
    let cluster = Cluster::start(1);
    let (alice, _) = people(&cluster);
    let fails = |words: &[&str], code, why: &str| {
        let printed = ends(&alice.run(&[&["--send"], words].concat(), &[]), code);
        assert!(printed.contains(why), "{words:?}: {printed}");
        assert_eq!(names(&spool(&alice)), [""; 0], "{words:?}");
    };
    let file = &alice.file("core", &noise(200_000));
    fails(&["#ops", "--file", "nowhere"], 64, "cannot read nowhere");
    fails(&["#ops", "--file", "."], 64, "it is a directory");
    fails(&["#ops", "--file", &alice.file("empty", b"")], 64, "is empty");
    fails(&["#ops", "--file", "-"], 64, "is empty");
    fails(&["#ops", "--file", file, "--caption", &"x".repeat(16_380)], 64, "caption is too long");
    fails(&["nobody", "--file", file], 64, "there is no user");
    cluster.done(&["quota", "set", "150KiB"]);
    fails(&["#ops", "--file", file], 5, "your quota of 150 KiB");
    cluster.done(&["quota", "set", "1GiB"]);
    cluster.done(&["retention", "set", "--files-size", "128KiB"]);
    fails(&["#ops", "--file", file], 5, "all files together may have 128 KiB");
    cluster.done(&["retention", "set", "--file-size", "100KiB"]);
    fails(&["#ops", "--file", file], 5, "at most 100 KiB");

    // What came from a pipe exists nowhere else.
    let line = "x".repeat(200_000);
    let printed = ends(&alice.run(&["--send", "#ops", "--file", "-"], &[&line]), 5);
    let saved = Path::new(printed.split_once("saved as ").unwrap().1.trim_end());
    assert!(fs::read_to_string(saved).unwrap() == line + "\n");
    fs::remove_dir_all(saved.parent().unwrap()).unwrap();
    assert_eq!(names(&spool(&alice)), [""; 0]);
}

#[test]
#[ignore = "slow: tests/all"]
fn hostile_names_are_saved_within_the_directory_and_replace_nothing() {
    let cluster = Cluster::start(1);
    let (alice, bob) = people(&cluster);
    let dir = bob.home().join("outer/inner");
    fs::create_dir_all(&dir).unwrap();
    fs::write(dir.join("notes.txt"), "mine").unwrap();
    std::os::unix::fs::symlink("../target", dir.join("link")).unwrap();
    let file = alice.file("file", b"theirs");
    let long = "n".repeat(296) + ".txt";
    let mut id = String::new();
    for (name, saved) in [
        ("../x", "x".to_owned()),
        ("/x", "x (1)".to_owned()),
        ("a\u{1b}[2J", "a_[2J".to_owned()),
        (&long, "n".repeat(251) + ".txt"),
        (&long, "n".repeat(247) + " (1).txt"),
        ("notes.txt", "notes (1).txt".to_owned()),
        ("link", "link (1)".to_owned()),
    ] {
        let words = ["--send", "bob", "--json", "--file", &file, "--name", name];
        id = messages(&alice.run(&words, &[]))[0]["id"].as_str().unwrap().to_owned();
        let printed = ends(&bob.command("download", &[&id, "--output", "outer/inner"]), 0);
        assert_eq!(printed, format!("outer/inner/{saved}\n"));
        assert_eq!(fs::read(dir.join(saved)).unwrap(), b"theirs");
    }
    ends(&bob.command("download", &[&id, "--output", "outer/inner/notes.txt"]), 5);
    ends(&bob.command("download", &[&id, "--output", "outer/missing/"]), 74);
    assert_eq!(fs::read(dir.join("notes.txt")).unwrap(), b"mine");
    assert_eq!(names(&bob.home().join("outer")), ["inner"]);
    assert_eq!(names(&dir).len(), 9);
    for (words, path) in [(&[][..], "./link"), (&["--output", "own"], "own")] {
        let output = bob.command("download", &[&[&id, "--json"], words].concat());
        assert_eq!(serde_json::from_str::<Value>(&ends(&output, 0)).unwrap()["path"], path);
        assert_eq!(fs::read(bob.home().join(path)).unwrap(), b"theirs");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn an_export_saves_the_files_beside_the_timeline_and_links_to_them() {
    let cluster = Cluster::start(1);
    let (alice, bob) = people(&cluster);
    alice.send_file("#ops", "a [b].log", b"first");
    alice.send_file("#ops", "a [b].log", b"second");
    alice.send_file("#ops", "graph.gif", GIF);
    alice.send("#ops", &["[file: typed, 1 B]"]);
    let export =
        || bob.command("export", &["#ops", "--output", "outage.md", "--files", "outage.files"]);
    ends(&export(), 0);
    let text = fs::read_to_string(bob.home().join("outage.md")).unwrap();
    for link in [
        "\n  [a \\[b\\].log](outage.files/a%20%5Bb%5D.log)\n",
        "\n  [a \\[b\\].log](outage.files/a%20%5Bb%5D%20%281%29.log)\n",
        "\n  ![graph.gif](outage.files/graph.gif)\n",
    ] {
        assert!(text.contains(link), "{link}{text}");
    }
    assert!(ends(&export(), 5).contains("outage.files exists"));
    let dir = bob.home().join("outage.files");
    assert_eq!(names(&dir), ["a [b] (1).log", "a [b].log", "graph.gif"]);
    assert_eq!(fs::read(dir.join("a [b] (1).log")).unwrap(), b"second");
}

#[test]
#[ignore = "slow: tests/all"]
fn without_a_server_a_file_waits_on_this_machine() {
    let mut cluster = Cluster::start(1);
    let (alice, bob) = people(&cluster);
    cluster.kill_all();
    let content = noise(300_000);
    let file = alice.file("core", &content);
    let output = alice.run(&["--send", "#ops", "--file", &file, "--json", "--within", "2s"], &[]);
    assert!(ends(&output, 75).contains("the file is in the outbox"));
    assert_eq!(texts(&output).0, "{\"committed\":0,\"waiting\":1}\n");
    fs::remove_file(file).unwrap();
    fs::write(spool(&alice).join("left by a crash"), "x").unwrap();
    cluster.start_all();
    cluster.leader();
    alice.send("#ops", &[]);
    assert_room(&bob, &["[file: core, 293 KiB]"], &content);
    assert_eq!(names(&spool(&alice)), [""; 0]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_pipe_that_has_not_ended_in_time_is_not_sent_in_part() {
    let cluster = Cluster::start(1);
    let (alice, bob) = people(&cluster);
    let mut chat = alice.chat(&["--send", "#ops", "--file", "-", "--json", "--within", "3s"]);
    let mut child = chat.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut pipe = child.stdin.take().unwrap();
    pipe.write_all(b"the beginning").unwrap();
    assert_eq!(ends(&child.wait_with_output().unwrap(), 75), "{\"committed\":0,\"waiting\":0}\n");
    alice.send_file("#ops", "next", b"whole");
    assert_room(&bob, &["[file: next, 5 B]"], b"whole");
    assert_eq!(names(&spool(&alice)), [""; 0]);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_next_run_completes_the_file_of_a_killed_one_after_its_own_text() {
    let cluster = Cluster::setup().option("--file-rate", "256KiB/s").start(1);
    let (alice, bob) = people(&cluster);
    let content = noise(3 << 20);
    drop(send_halfway(&cluster, &alice, &content));
    alice.send("#ops", &["later"]);
    assert_room(&bob, &["later", "[file: core, 3 MiB]"], &content);
    assert_eq!(names(&spool(&alice)), [""; 0]);
}

#[test]
#[ignore = "slow: tests/all"]
fn an_upload_outlasts_the_leader() {
    let mut cluster = Cluster::setup().option("--file-rate", "256KiB/s").start(3);
    let (alice, bob) = people(&cluster);
    let leader = cluster.healthy().node_id;
    let content = noise(3 << 20);
    let mut sending = send_halfway(&cluster, &alice, &content);
    cluster.kill(leader);
    assert!(wait_until(SOON, "the file is sent", || sending.0.try_wait().unwrap()).success());
    assert_room(&bob, &["[file: core, 3 MiB]"], &content);
}

per_release!(earlier_releases_show_a_file_as_text_and_lose_no_waiting_one);
fn earlier_releases_show_a_file_as_text_and_lose_no_waiting_one(release: Release) {
    let mut cluster = Cluster::start(1);
    let (alice, bob) = people(&cluster);
    cluster.kill_all();
    let file = alice.file("core", b"content");
    ends(&alice.run(&["--send", "#ops", "--file", &file, "--within", "2s"], &[]), 75);
    cluster.start_all();
    cluster.leader();
    let old = cluster.person("alice").with_program(&release.program());
    if release < V0_3_0 {
        ends(&old.run(&["--send", "bob"], &[]), 74);
        alice.send("#ops", &[]);
    } else {
        old.send("#ops", &[]);
    }
    assert_room(&bob, &["[file: core, 7 B]"], b"content");
    alice.send_file("bob", "core", b"content");
    old.register();
    let heard = bob.with_program(&release.program()).tail().wait_for(1, SOON);
    assert_eq!(heard[0].text, "[file: core, 7 B]");
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_server_of_an_earlier_release_has_no_files() {
    let mut cluster = Cluster::of(1);
    cluster.node(1).runs_on(&V0_1_0.program());
    cluster.start_all();
    let alice = cluster.person("alice");
    let file = alice.file("core", b"content");
    let printed = ends(&alice.run(&["--send", "alice", "--file", &file], &[]), 75);
    assert!(printed.contains("once all servers are up and have this version"), "{printed}");
    alice.register();
    cluster.person("bob").send("alice", &["[file: core, 7 B]"]);
    let lines = messages(&alice.run(&["--tail", "--json", "--count", "1"], &[]));
    assert_eq!(lines[0].get("file"), None);
}
