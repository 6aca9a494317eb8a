//! Files with other features: private rooms, links, ages, exports, IRC, upgrades, full disks
//! and other people's messages.

use crate::edits::export;
use crate::harness::{Cluster, Guard, Person, Raw, ends, inside, noise, texts, wait_until};
use crate::irc::socket::Irc;
use crate::rooms::create;
use crate::support::tcp_proxy::{Flow, From, TcpProxy};
use rustchat_chat::command::Target;
use rustchat_chat::limits::FILE_PART;
use rustchat_wire::message::Reply;
use serde_json::Value;
use std::net::SocketAddr;
use std::process::Stdio;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(30);
/// Two parts and a bit.
const SIZE: usize = 600_000;
const NO_MESSAGE: &str = "you can read no message with this ID";

/// Why `download` fails with this exit code.
#[track_caller]
fn refused(person: &Person, message: &str, code: i32) -> String {
    ends(&person.command("download", &[message, "--output", "-", "--within", "5s"]), code)
}

/// Fetches a file once its message has arrived from another cluster.
#[track_caller]
fn fetch_when_there(person: &Person, message: &str) -> Vec<u8> {
    wait_until(SOON, "the file arrives", || {
        let output = person.command("download", &[message, "--output", "-"]);
        output.status.success().then_some(output.stdout)
    })
}

/// The ID that the message with this file has in the person's copy of `#ops`.
#[track_caller]
fn id_of_file(person: &Person, name: &str) -> String {
    wait_until(SOON, "the message arrives", || {
        let exported = export(person, "#ops@west");
        let line = exported.lines().find(|line| line.contains(&format!("[file: {name},")))?;
        serde_json::from_str::<Value>(line).unwrap()["id"].as_str().map(str::to_owned)
    })
}

fn file_usage(cluster: &Cluster) -> Value {
    let usage: Value = serde_json::from_str(&cluster.done(&["retention", "--json"])).unwrap();
    usage["files"].clone()
}

#[test]
#[ignore = "slow: tests/all"]
fn a_file_is_found_by_its_name_after_any_edit() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    alice.register();
    let id = alice.send_file("alice", "trace.txt", b"12345").id;
    let found = |words: &[&str]| texts(&alice.command("search", words)).0;
    ends(&alice.run(&["--send", "alice", "--edit", &id], &["from db2"]), 0);
    assert!(found(&["trace.txt", "db2"]).contains("from db2"));
    // This edit does not repeat the file's line.
    let edit = serde_json::json!({"to": "alice", "edits": id, "text": "from db3"}).to_string();
    ends(&alice.run(&["--tail", "--pipe", "--json"], &[&edit]), 0);
    for word in ["trace.txt", "db3"] {
        let message: Value = serde_json::from_str(&found(&["--json", word])).unwrap();
        assert_eq!(message["text"], "from db3\n[file: trace.txt, 5 B]");
        assert_eq!(message["file"]["name"], "trace.txt");
    }
}

#[test]
fn a_file_is_for_those_who_may_read_its_message() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let [alice, bob, carol] = ["alice", "bob", "carol"].map(|name| cluster.person(name));
    [&alice, &bob, &carol].iter().for_each(|person| person.register());
    create(&cluster, &["board", "--private", "--owner", "alice"]);
    let give = |name, role| cluster.done(&["rooms", "role", "board", name, role]);
    give("bob", "member");
    let early = alice.send_file("#board", "plan.txt", b"early").id;
    assert_eq!(bob.fetch_file(&early), b"early");
    assert!(refused(&carol, &early, 64).contains(NO_MESSAGE));
    give("carol", "member");
    give("bob", "none");
    let late = alice.send_file("#board", "plan.txt", b"late").id;
    assert_eq!(carol.fetch_file(&late), b"late");
    for (person, message) in [(&carol, &early), (&bob, &early), (&bob, &late)] {
        assert!(refused(person, message, 64).contains(NO_MESSAGE));
    }
    ends(&alice.run(&["--send", "#board", "--edit", &late], &["another text"]), 0);
    assert_eq!(carol.fetch_file(&late), b"late");
    ends(&alice.run(&["--send", "#board", "--delete", &late], &[]), 0);
    assert!(refused(&alice, &late, 64).contains(NO_MESSAGE));
    assert_eq!(file_usage(&cluster)["count"], 1);
    cluster.done(&["rooms", "delete", "board", "--yes"]);
    wait_until(SOON, "the file goes", || (file_usage(&cluster)["count"] == 0).then_some(()));
}

#[test]
#[ignore = "slow: tests/all"]
fn files_stay_in_their_cluster_and_are_fetched_through_the_link() {
    let west = Cluster::setup().named("west").start(1);
    let mut east = Cluster::setup().named("east").beside(&west).start(1);
    west.newest_format();
    east.newest_format();
    west.trusts(east.address(1), &east.fingerprint());
    east.trusts(west.address(1), &west.fingerprint());
    let alice = west.person("alice");
    let [bob, eve] = ["bob", "eve"].map(|name| east.person(name));
    [&alice, &bob, &eve].iter().for_each(|person| person.register());
    create(&west, &["ops", "--owner", "alice"]);
    let before = alice.send_file("#ops", "before.txt", b"not shared").id;
    wait_until(SOON, "the east is invited", || {
        west.rustchat(&["rooms", "role", "ops", "*@east", "member"]).status.success().then_some(())
    });
    wait_until(SOON, "bob joins", || {
        bob.run(&["--send", "#ops@west"], &["here"]).status.success().then_some(())
    });
    let content = noise(SIZE);
    let direct = alice.send_file("bob@east", "core", &content).id;
    let of_owner = alice.send_file("#ops", "graph", b"from the west").id;
    let of_guest = bob.send_file("#ops@west", "core", &content).id;
    assert!(fetch_when_there(&bob, &direct) == content);
    assert_eq!(fetch_when_there(&bob, &of_owner), b"from the west");
    assert!(fetch_when_there(&alice, &of_guest) == content);
    for (person, message) in [(&bob, &before), (&eve, &direct), (&eve, &of_owner)] {
        assert!(refused(person, message, 64).contains(NO_MESSAGE));
    }
    assert_eq!([&west, &east].map(|cluster| file_usage(cluster)["count"].clone()), [3, 1]);

    // Both clusters have it in their caches, and the east is not told of the removal.
    let mut readers =
        [(&west, "alice"), (&east, "bob")].map(|(at, name)| Raw::of_person(at.address(1), name));
    let mut read = || readers.each_mut().map(|raw| raw.file_part(&of_owner, 0, FILE_PART).unwrap());
    assert_eq!([read(), read()], [["from the west"; 2]; 2]);
    west.done(&["retention", "set", "--files-age", "1s", "--yes"]);
    wait_until(SOON, "the west's files go", || (file_usage(&west)["count"] == 0).then_some(()));
    assert_eq!(read(), [""; 2]);

    east.kill_all();
    let why = refused(&alice, &of_guest, 75);
    assert!(why.contains("the other cluster is not answering"), "{why}");
    ends(&alice.run(&["--send", "#ops", "--delete", &of_guest], &[]), 0);
    east.start_all();
    east.leader();
    wait_until(SOON, "the guest's file goes", || (file_usage(&east)["count"] == 0).then_some(()));
}

/// Links a cluster to the west, and lets a new user of it join `#ops` there.
pub(crate) fn join(west: &Cluster, guest: &Cluster, name: &str, user: &str) -> Person {
    guest.leader();
    west.trusts(guest.address(1), &guest.fingerprint());
    guest.trusts(west.address(1), &west.fingerprint());
    let person = guest.person(user);
    person.register();
    let invite = ["rooms", "role", "ops", &format!("*@{name}"), "member"];
    wait_until(SOON, "it is invited", || west.rustchat(&invite).status.success().then_some(()));
    wait_until(SOON, "its user joins", || {
        person.run(&["--send", "#ops@west"], &["here"]).status.success().then_some(())
    });
    person
}

/// The guests are not linked to each other, and their copies begin at different seqs of the room.
#[test]
#[ignore = "slow: tests/all"]
fn the_owner_of_a_room_passes_files_from_one_guest_to_another() {
    let west = Cluster::setup().named("west").start(1);
    let [mut east, north] =
        ["east", "north"].map(|name| Cluster::setup().named(name).beside(&west).start(1));
    west.newest_format();
    west.person("alice").register();
    create(&west, &["ops", "--owner", "alice"]);
    let bob = join(&west, &east, "east", "bob");
    bob.send_file("#ops@west", "before.txt", b"before the north came");
    let carol = join(&west, &north, "north", "carol");
    let content = noise(SIZE);
    bob.send_file("#ops@west", "core", &content);
    carol.send_file("#ops@west", "graph", b"from the north");
    let of_bob = id_of_file(&carol, "core");
    assert!(fetch_when_there(&carol, &of_bob) == content);
    assert_eq!(fetch_when_there(&bob, &id_of_file(&bob, "graph")), b"from the north");
    let eve = north.person("eve");
    eve.register();
    assert!(refused(&eve, &of_bob, 64).contains(NO_MESSAGE));
    assert_eq!(file_usage(&west)["count"], 0);

    let answer = north.done(&["user", "delete", "carol", "--messages", "--yes"]);
    assert!(answer.contains("messages deleted: 2"), "{answer}");
    wait_until_gone(&bob, "graph");
    assert_eq!(file_usage(&north)["count"], 0);

    eve.send("#ops@west", &[]);
    east.kill_all();
    refused(&eve, &of_bob, 75);
    west.done(&["rooms", "delete", "ops", "--yes"]);
    east.start_all();
    east.leader();
    wait_until(SOON, "the files go", || (file_usage(&east)["count"] == 0).then_some(()));
}

#[track_caller]
fn wait_until_gone(reader: &Person, text: &str) {
    wait_until(SOON, "the text goes", || {
        // An export fails while a cluster with one of its files is starting.
        let output = reader.command("export", &["#ops@west", "--json"]);
        (output.status.success() && !texts(&output).0.contains(text)).then_some(())
    });
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_guests_file_always_goes_and_commands_say_where_its_message_stays() {
    let mut west = Cluster::setup().named("west").start(1);
    let east = Cluster::setup().named("east").beside(&west).start(1);
    let mut north = Cluster::setup().named("north").beside(&west).of(1);
    north.node(1).runs_on(&crate::released::V0_3_0.program());
    north.start_all();
    west.newest_format();
    west.person("alice").register();
    create(&west, &["ops", "--owner", "alice"]);
    let bob = join(&west, &east, "east", "bob");
    let carol = join(&west, &north, "north", "carol");
    let [first, second, third] =
        ["first", "second", "third"].map(|name| bob.send_file("#ops@west", name, b"secret").id);
    east.person("eve").send("#ops@west", &["hello"]);
    assert_eq!(fetch_when_there(&carol, &id_of_file(&carol, "third")), b"secret");
    let delete = |id: &str| bob.run(&["--send", "#ops@west", "--delete", id], &[]);

    assert!(ends(&delete(&first), 5).contains("need version 0.4.0"));
    assert_eq!(file_usage(&east)["count"], 2);
    let erased = east.rustchat(&["user", "delete", "eve", "--messages", "--yes"]);
    assert!(ends(&erased, 5).contains("#ops@west stay"));
    assert!(texts(&erased).0.contains("messages deleted: 0"));

    north.kill_all();
    north.node(1).runs_on(crate::harness::PROGRAM.as_ref());
    north.start_all();
    wait_until(SOON, "the north is upgraded", || delete(&first).status.success().then_some(()));
    wait_until_gone(&carol, "[file: first");

    west.kill_all();
    assert!(ends(&delete(&second), 75).contains("not deleted yet"));
    assert_eq!(file_usage(&east)["count"], 1);
    west.start_all();
    wait_until_gone(&carol, "[file: second");

    west.done(&["rooms", "role", "ops", "*@east", "none"]);
    wait_until(SOON, "the copy ends", || {
        (!east.done(&["rooms", "list"]).contains("ops@")).then_some(())
    });
    assert!(ends(&delete(&third), 64).contains("the file is removed"));
    assert_eq!(file_usage(&east)["count"], 0);
}

#[test]
#[ignore = "slow: tests/all"]
fn an_age_for_files_removes_them_and_keeps_their_messages() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    let id = alice.send_file("alice", "trace.txt", b"old").id;
    let listed = cluster.done(&["retention"]);
    let rule = "files may have 25 MiB each and 5 GiB together, and are kept as long as their";
    assert!(listed.contains(&format!("files: 1 with 3 B; {rule}")), "{listed}");
    let set = |words: &[&str]| cluster.rustchat(&[&["retention", "set"], words].concat());
    assert!(ends(&set(&["--file-size", "2GiB"]), 5).contains("at most 1 GiB"));
    assert!(ends(&set(&["--room", "ops", "--files-age", "1d"]), 5).contains("leave out --room"));
    let sent_at = std::time::Instant::now();
    wait_until(SOON, "the file is a second old", || {
        (sent_at.elapsed().as_secs() > 0).then_some(())
    });
    assert!(ends(&set(&["--files-age", "1s"]), 5).contains("remove 1 file permanently"));
    ends(&set(&["--files-age", "1s", "--files-size", "none", "--yes"]), 0);
    wait_until(SOON, "the file goes", || (file_usage(&cluster)["count"] == 0).then_some(()));
    assert_eq!(file_usage(&cluster)["max_bytes"], Value::Null);
    assert!(refused(&alice, &id, 64).contains("its file was removed"));
    let (found, _) = texts(&alice.command("search", &["trace.txt"]));
    assert!(found.contains("[file: trace.txt, 3 B]"), "{found}");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_export_of_a_user_has_the_files_of_its_messages() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    create(&cluster, &["ops"]);
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name));
    let content = noise(SIZE);
    let own = alice.send_file("#ops", "core", &content).id;
    let received = bob.send_file("alice", "note.txt", b"for alice").id;
    bob.send_file("#ops", "other.txt", b"not hers");
    let directory = cluster.home().join("export");
    let lines = cluster.done(&["user", "export", "alice", "--files", directory.to_str().unwrap()]);
    let lines = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let sizes: Vec<_> = lines.filter_map(|line| line["file"]["size"].as_u64()).collect();
    assert_eq!(sizes, [SIZE as u64, 9]);
    assert!(std::fs::read(directory.join(own).join("core")).unwrap() == content);
    assert_eq!(std::fs::read(directory.join(received).join("note.txt")).unwrap(), b"for alice");
    assert_eq!(std::fs::read_dir(directory).unwrap().count(), 2);
}

#[test]
fn irc_sees_a_line_that_names_the_file() {
    let mut cluster = Cluster::of(1);
    let address: SocketAddr = (cluster.host(1), 6667).into();
    cluster.node(1).start(&["--irc", &address.to_string()]);
    cluster.newest_format();
    let mut bob = Irc::register(address, "bob", "");
    cluster.person("alice").send_file("bob", "trace.txt", &noise(1234));
    bob.expect("PRIVMSG bob :[file: trace.txt, 1.2 KiB]");
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn files_wait_until_the_last_server_is_upgraded() {
    let mut cluster = Cluster::of(3);
    cluster.node(3).runs_on(&crate::released::V0_2_0.program());
    cluster.start_all();
    cluster.leader();
    let alice = cluster.person("alice");
    let file = alice.file("core", b"content");
    let why = ends(&alice.run(&["--send", "alice", "--file", &file], &[]), 75);
    assert!(why.contains("once all servers are up and have this version"), "{why}");
    cluster.fails(75, &["retention", "set", "--file-size", "1MiB"]);
    alice.send("alice", &["texts pass"]);
    cluster.same_state();
    crate::released::replace(&mut cluster, 3, crate::harness::PROGRAM.as_ref());
    cluster.newest_format();
    assert_eq!(alice.fetch_file(&alice.send_file("alice", "core", b"content").id), b"content");
}

#[test]
#[ignore = "slow: tests/all"]
fn texts_pass_twenty_uploads_and_nobody_is_elected() {
    // Each upload has one part, which takes a quarter of a second.
    let cluster = Cluster::setup().option("--file-rate", "256KiB/s").start(3);
    cluster.newest_format();
    let term = cluster.healthy().term;
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    [&alice, &bob].iter().for_each(|person| person.register());
    let start = |number: usize| {
        let file = alice.file(&number.to_string(), &noise(200_000 + number));
        let mut chat = alice.chat(&["--send", "alice", "--json", "--file", &file]);
        Guard(chat.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap())
    };
    let mut uploads: Vec<_> = (0..20).map(start).collect();
    wait_until(SOON, "uploads are open", || (file_usage(&cluster)["count"] != 0).then_some(()));
    bob.send("bob", &["still here"]);
    assert!(uploads.iter_mut().any(|upload| upload.0.try_wait().unwrap().is_none()));
    for (number, upload) in uploads.iter_mut().enumerate() {
        let printed = std::io::read_to_string(upload.0.stdout.take().unwrap()).unwrap();
        let sent: Value = serde_json::from_str(&printed).unwrap();
        assert!(alice.fetch_file(sent["id"].as_str().unwrap()) == noise(200_000 + number));
    }
    assert_eq!(cluster.healthy().term, term);
    cluster.same_state();
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn texts_outlast_files_when_a_disk_fills() {
    if !inside::is() {
        return inside::run_again("files::texts_outlast_files_when_a_disk_fills");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut cluster = Cluster::of(1);
    let data = cluster.node(1).data.clone();
    // The reserve is a quarter of so small a disk.
    crate::full_disk::mount(&data, 40);
    cluster.up(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    let send = |size| {
        ends(&alice.run(&["--send", "alice", "--file", &alice.file("core", &noise(size))], &[]), 5)
    };
    let kept = alice.send_file("alice", "core", &noise(SIZE)).id;
    assert!(send(11 << 20).contains("keep the rest of their disks for texts"));
    assert_eq!(file_usage(&cluster)["count"], 1, "no byte of it was accepted");
    let ballast = data.join("ballast");
    inside::sh(&format!("head -c 21m /dev/zero > {}", ballast.display()));
    wait_until(SOON, "the server has measured its disk", || {
        let load = cluster.status_of(1)?.load;
        (load.disk_free < load.disk_total / 2).then_some(())
    });
    assert!(send(10).contains("keep the rest of their disks for texts"));
    alice.send("alice", &["texts pass"]);
    assert!(alice.fetch_file(&kept) == noise(SIZE));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_thin_line_gets_small_parts_and_signs_of_life() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let content = noise(SIZE);
    let id = cluster.person("alice").send_file("alice", "core", &content).id;
    let line = TcpProxy::start(cluster.address(1));
    let mut raw = Raw::of_person(line.address(), "alice");
    for (offset, expected) in [(7, 7..107), (262_100, 262_100..262_144), (599_990, 599_990..SIZE)] {
        assert_eq!(raw.file_part(&id, offset, 100).unwrap(), content[expected]);
    }
    assert_eq!(raw.file_part(&id, u64::MAX, 100).unwrap(), "");

    let to = Target::User(raw.lookup("alice"));
    line.set_from(From::Client, Flow::Slow(Duration::from_millis(400)));
    raw.say(to, 1, &["x".repeat(8000).as_str(); 30]);
    raw.until("a pong", |reply| matches!(reply, Reply::Pong(0)).then_some(()));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_script_is_warned_of_gps_data_in_an_archive() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    let archive = alice.home().join("trip");
    std::fs::write(&archive, "PK\x03\x04photos").unwrap();
    let options = ["--send", "alice", "--file", archive.to_str().unwrap()];
    let sent = alice.run(&options, &[]);
    assert!(ends(&sent, 0).contains("GPS data may remain in trip"));
    assert!(!String::from_utf8_lossy(&sent.stdout).contains("GPS"), "scripts parse it");
}
