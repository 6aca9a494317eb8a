//! A database whose disk fills.

use crate::full_disk::mount;
use crate::harness::{Cluster, ends, inside, noise, wait_until};
use crate::support::mongod::Server;
use rustchat_store::disk::Disk;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(30);

#[test]
#[ignore = "needs a MongoDB server and namespaces: tests/all"]
fn texts_outlast_files() {
    if !inside::is() {
        return inside::run_again("mongo_faults::full_disk::texts_outlast_files");
    }
    let home = tempfile::tempdir().unwrap();
    inside::sh("mount --make-rprivate / && ip link set lo up");
    // MongoDB's journal takes up to 300 MiB, and it wants 500 MiB free.
    mount(home.path(), 1100);
    let mongod = Server::private_in(home.path());
    let cluster = Cluster::setup().store(1, &mongod.uri()).start(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    let kept = alice.send_file("alice", "core", &noise(600_000)).id;
    let small = alice.file("small", b"small");
    let send = || alice.run(&["--send", "alice", "--file", &small], &[]);

    let ballast = home.path().join("ballast");
    let bytes = Disk::of(home.path()).unwrap().free - (550 << 20);
    inside::sh(&format!("fallocate -l {bytes} {}", ballast.display()));
    let refused = wait_until(SOON, "a file is refused", || {
        Some(send()).filter(|output| !output.status.success())
    });
    assert!(ends(&refused, 5).contains("keep the rest of their disks for texts"));
    alice.send("alice", &["texts pass"]);
    assert!(alice.fetch_file(&kept) == noise(600_000));

    std::fs::remove_file(ballast).unwrap();
    wait_until(SOON, "a file is accepted", || send().status.success().then_some(()));
    drop((cluster, mongod));
    // Else the directory cannot be removed.
    inside::sh(&format!("umount --lazy {}", home.path().display()));
}
