//! Full disks: new messages wait on the clients' devices, everything else continues, and the
//! cluster recovers once there is space. Uses small file systems inside mount namespaces.

use crate::harness::{Cluster, inside, wait_until};
use rustchat_store::disk::Disk;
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
    cluster.up(1);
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
        let disk = Disk::of(&data).unwrap();
        resize(&data, disk.total - disk.free);
        cluster.signal(1, "CONT");
        wait_until(SOON, "status names the full disk", || {
            assert!(cluster.node(1).runs());
            is_full(&cluster).then_some(())
        });
        let has_failed = cluster.status()[0].role == "down";
        resize(&data, disk.total);
        assert_eq!(sending.ended(LONG).len(), lines.len());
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
