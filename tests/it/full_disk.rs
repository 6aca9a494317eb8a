//! Full disks: new messages wait on the clients' devices, everything else continues, and the
//! cluster recovers once there is space. Uses small file systems inside mount namespaces.

use crate::harness::{Cluster, Person, ends, inside, noise, wait_until};
use crate::irc::{self, socket::Irc};
use rustchat_store::disk::Disk;
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;

/// Time to fill a disk, and to send what had to wait.
const LONG: Duration = Duration::from_secs(90);
const SOON: Duration = Duration::from_secs(20);

/// Mounts a file system of `mib` MiB for a server's data.
pub fn mount(data: &Path, mib: u32) {
    std::fs::create_dir_all(data).unwrap();
    inside::sh(&format!("mount -t tmpfs -o size={mib}m tmpfs {}", data.display()));
}

fn resize(data: &Path, bytes: u64) {
    // The present options name the owner by an ID that a user namespace does not have.
    inside::sh(&format!("mount --options-mode ignore -o remount,size={bytes} {}", data.display()));
}

fn free(data: &Path) -> u64 {
    Disk::of(data).unwrap().free
}

/// Lets another program take all but this many bytes.
pub fn leave(data: &Path, bytes: u64) {
    let taken = free(data) - bytes;
    // The server may have written meanwhile.
    inside::sh(&format!("head -c {taken} /dev/zero >> {}/other || true", data.display()));
}

fn delete(person: &Person, id: &str) {
    ends(&person.run(&["--send", "alice", "--delete", id, "--within", "30s"], &[]), 0);
}

fn is_full(cluster: &Cluster) -> bool {
    let json = cluster.status_json();
    json["reasons"].as_array().unwrap().iter().any(|reason| reason == "disk_full")
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn a_full_disk_keeps_messages_waiting_and_nothing_else() {
    if !inside::is() {
        return inside::run_again("full_disk::a_full_disk_keeps_messages_waiting_and_nothing_else");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut cluster = Cluster::of(1);
    let data = cluster.node(1).data.clone();
    mount(&data, 24);
    cluster.up(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let lines: Vec<_> = (1..=3000).map(|n| format!("{n} {}", "z".repeat(8000))).collect();
    let sending = alice.start_sending("bob", &lines);
    wait_until(LONG, "the disk is full", || is_full(&cluster).then_some(()));
    wait_until(SOON, "alice is told why her messages wait", || {
        let printed = std::fs::read_to_string(alice.home().join("send.log")).unwrap();
        printed.contains("disks are nearly full").then_some(())
    });
    let sent = sending.messages().len();
    assert!(sent > 0 && sent < lines.len(), "{sent}");

    let tail = bob.tail();
    tail.wait_for(sent, SOON);
    cluster.person("carol").register();
    // The server keeps running even if other files take the remaining space.
    let ballast = data.join("ballast");
    inside::sh(&format!("head -c 30m /dev/zero > {} 2>&1 || true", ballast.display()));
    assert!(is_full(&cluster) && cluster.node(1).runs());

    std::fs::remove_file(ballast).unwrap();
    resize(&data, 400 << 20);
    wait_until(LONG, "the server has space again", || {
        assert!(cluster.node(1).runs());
        (!is_full(&cluster)).then_some(())
    });
    assert_eq!(sending.ended(LONG).len(), lines.len());
    let got = tail.wait_for(lines.len(), LONG);
    assert!(got.iter().map(|message| &message.text).eq(&lines), "once, and in order");
    assert!(cluster.node(1).runs() && !is_full(&cluster));
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn a_write_that_finds_no_space_ends_no_server() {
    if !inside::is() {
        return inside::run_again("full_disk::a_write_that_finds_no_space_ends_no_server");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut cluster = Cluster::of(1);
    let data = cluster.node(1).data.clone();
    mount(&data, 1000);
    let hooks = format!("{}:7443", cluster.host(1));
    let accepts_webhooks = || TcpStream::connect(&hooks).is_ok();
    cluster.node(1).start(&["--hooks", &hooks]);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let mut sent = Vec::new();
    // Repeated, since the server may measure the disk before its next write.
    wait_until(LONG, "a write fails", || {
        let line = |n| format!("{n} {}", "z".repeat(8000));
        let lines: Vec<_> = (sent.len()..).take(500).map(line).collect();
        let sending = alice.start_sending("bob", &lines);
        sending.wait_for(1, SOON);
        cluster.signal(1, "STOP");
        std::fs::write(data.join("spare"), "").unwrap();
        let disk = Disk::of(&data).unwrap();
        resize(&data, disk.total - disk.free);
        cluster.signal(1, "CONT");
        wait_until(SOON, "status names the full disk", || {
            assert!(cluster.node(1).runs());
            is_full(&cluster).then_some(())
        });
        let has_failed = cluster.status()[0].role == "down";
        if has_failed {
            wait_until(SOON, "the gateway closes", || (!accepts_webhooks()).then_some(()));
        }
        resize(&data, disk.total);
        assert_eq!(sending.ended(LONG).len(), lines.len());
        wait_until(SOON, "the gateway is open", || accepts_webhooks().then_some(()));
        sent.extend(lines);
        has_failed.then_some(())
    });
    let got = bob.tail().wait_for(sent.len(), LONG);
    assert!(got.iter().map(|message| &message.text).eq(&sent), "once, and in order");
    cluster.done(&["verify"]);
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn a_leader_with_a_full_disk_leaves_it_to_one_with_room() {
    if !inside::is() {
        return inside::run_again(
            "full_disk::a_leader_with_a_full_disk_leaves_it_to_one_with_room",
        );
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut cluster = Cluster::of(3);
    for node_id in cluster.node_ids() {
        let data = cluster.node(node_id).data.clone();
        mount(&data, 60);
    }
    cluster.start_all();
    let full = cluster.healthy().node_id;
    let ballast = cluster.node(full).data.join("ballast");
    inside::sh(&format!("head -c 50m /dev/zero > {}", ballast.display()));
    let other = wait_until(SOON, "another server leads", || {
        cluster.agreed().filter(|leader| leader.node_id != full)
    });
    let alice = cluster.person("alice");
    let to = full.to_string();
    alice.send("alice", &["this goes on"]);
    let why = cluster.fails(5, &["leader", "transfer", &to]);
    assert!(why.contains("nearly full"), "{why}");
    assert_eq!(cluster.leader().node_id, other.node_id);
    std::fs::remove_file(ballast).unwrap();
    wait_until(SOON, "it may lead again", || {
        cluster.rustchat(&["leader", "transfer", &to]).status.success().then_some(())
    });
    cluster.same_state();
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn without_a_free_byte_a_server_starts_and_deleting_heals_it() {
    if !inside::is() {
        return inside::run_again(
            "full_disk::without_a_free_byte_a_server_starts_and_deleting_heals_it",
        );
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut cluster = Cluster::of(1);
    let data = cluster.node(1).data.clone();
    mount(&data, 200);
    cluster.up(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    let kept = alice.send_file("alice", "kept", &noise(1000)).id;
    let large = alice.send_file("alice", "large", &noise(12 << 20)).id;
    // A clean stop writes the state. The small spare file could not hold a replay of the upload.
    cluster.signal(1, "TERM");
    assert!(cluster.node(1).ended(LONG).success());
    cluster.up(1);
    cluster.kill(1);
    // The reserve is now about 16 MiB, and the spare file has half of that.
    let spare = std::fs::File::options().write(true).open(data.join("spare")).unwrap();
    spare.set_len(8 << 20).unwrap();
    resize(&data, 64 << 20);
    leave(&data, 0);
    cluster.up(1);
    cluster.leader();
    assert!(alice.fetch_file(&kept) == noise(1000));

    leave(&data, 0);
    wait_until(SOON, "the server gives up more space", || (free(&data) > 0).then_some(()));
    ends(&alice.run(&["--send", "alice", "--within", "3s"], &["waits before the deletion"]), 75);
    delete(&alice, &large);
    wait_until(LONG, "the server has space again", || (!is_full(&cluster)).then_some(()));
    alice.send("alice", &["texts pass"]);
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn deleting_an_old_file_makes_room_for_one_that_a_server_has_missed() {
    if !inside::is() {
        return inside::run_again(
            "full_disk::deleting_an_old_file_makes_room_for_one_that_a_server_has_missed",
        );
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut cluster = Cluster::of(3);
    let data = cluster.node(3).data.clone();
    mount(&data, 200);
    cluster.start_all();
    cluster.newest_format();
    let alice = cluster.person("alice");
    let old = alice.send_file("alice", "old", &noise(12 << 20)).id;
    cluster.same_state();
    cluster.kill(3);
    let missed = alice.send_file("alice", "missed", &noise(5 << 20)).id;
    std::fs::write(data.join("spare"), "").unwrap();
    leave(&data, 8 << 20);
    cluster.up(3);
    wait_until(LONG, "server 3 refuses the log and a snapshot", || {
        [1, 2].into_iter().find(|id| cluster.log(*id).contains("its disk is too full"))
    });

    // The majority needs it now, but even its reserve is too small.
    let follower = 3 - cluster.leader_among(&[1, 2]).node_id;
    cluster.kill(follower);
    wait_until(LONG, "no server leads", || cluster.status_json()["leader"].is_null().then_some(()));
    assert!(alice.fetch_file(&missed) == noise(5 << 20));
    cluster.up(follower);
    // This one does not know where the log of server 3 ends.
    wait_until(LONG, "the other server leads", || {
        let is_leader = cluster.leader_among(&[1, 2]).node_id == follower;
        let transfer = || cluster.rustchat(&["leader", "transfer", &follower.to_string()]);
        (is_leader || transfer().status.success()).then_some(())
    });

    delete(&alice, &old);
    let applied = |id| cluster.status_of(id).map(|status| status.applied);
    wait_until(LONG, "server 3 catches up", || (applied(3)? == applied(1)?).then_some(()));
    cluster.done(&["verify"]);
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn irc_redacts_behind_a_waiting_text() {
    if !inside::is() {
        return inside::run_again("full_disk::irc_redacts_behind_a_waiting_text");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut cluster = Cluster::of(1);
    let data = cluster.node(1).data.clone();
    mount(&data, 64);
    irc::up(&mut cluster, 1);
    cluster.newest_format();
    let caps = "echo-message message-tags draft/message-redaction";
    let mut bob = Irc::register(irc::address(&cluster, 1), "bob", caps);
    bob.ask("JOIN #ops", " 366 ");
    let id = irc::socket::tag(&bob.ask("PRIVMSG #ops :hunter2", ":hunter2"), "msgid");
    leave(&data, 2 << 20);
    wait_until(SOON, "messages are refused", || {
        cluster.log(1).contains("new messages are refused").then_some(())
    });
    bob.ask("PRIVMSG #ops :oops", "Your messages wait here");
    bob.ask(&format!("REDACT #ops {id}"), &format!(" REDACT #ops {id}"));
}
