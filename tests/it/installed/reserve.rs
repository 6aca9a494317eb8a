//! Commands leave a server the disk space that it needs for messages.

use super::Site;
use crate::full_disk::mount;
use crate::harness::{ends, inside, noise};
use rustchat_store::disk::Disk;
use std::fs;
use std::path::Path;

const MIB: u64 = 1 << 20;

/// Fills a disk until this many bytes are free.
fn leave(disk: &Path, bytes: u64) {
    let ballast = Disk::of(disk).unwrap().free - bytes;
    inside::sh(&format!("fallocate -l {ballast} {}/ballast", disk.display()));
}

/// Makes the plan of the stopped server 1, and returns the command that recovers it.
fn recovery(site: &Site) -> String {
    let cluster = site.json(1, 0, "recover plan --out plan")["cluster"].take();
    format!("recover quorum --plan plan --accept-loss {}", cluster.as_str().unwrap())
}

#[track_caller]
fn assert_refused(site: &Site, words: &str) {
    let printed = site.run(1, 5, words);
    assert!(printed.contains("is too full"), "{words}: {printed}");
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn on_the_data_disk() {
    if !inside::is() {
        return inside::run_again("installed::reserve::on_the_data_disk");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut site = Site::of(1, "0");
    let disk = site.path("disk");
    // The reserve is 16 MiB, so commands leave 24.
    mount(&disk, 64);
    mount(&site.path("stick"), 4);
    site.edit("etc-1/rustchat.toml", "the data", "disk");
    site.start(&[1]);
    let alice = site.person("alice");
    let file = alice.send_file("alice", "core", &noise(3 << 20)).id;
    site.run(1, 0, "backup create --dir disk/all --keep 1");
    leave(&disk, 26 * MIB);

    assert_refused(&site, "backup create --dir disk/all --keep 1");
    assert_eq!(fs::read_dir(disk.join("all")).unwrap().count(), 1, "only the older one stays");
    let mut unknown = site.on(1, "backup create --out disk/b --admin");
    unknown.arg(format!("{}:7301", site.subnet.host(1))).env("RUSTCHAT_CONFIG", "/dev/null");
    ends(&unknown.output().unwrap(), 5);
    site.run(1, 0, "backup create --out disk/texts --without-files");
    site.run(1, 0, "backup create --out stick/b");
    assert_refused(&site, "backup restore stick/b --data disk/drill");
    assert_refused(&site, "user export alice --files disk/files");
    let login = format!(
        "--user alice --password-file home-alice/password --server {}:7101 --trust-new",
        site.subnet.host(1)
    );
    assert_refused(&site, &format!("download {file} --output disk {login}"));
    fs::write(disk.join("more"), noise(3 << 20)).unwrap();
    assert_refused(&site, &format!("export alice --output e --files disk/e {login}"));
    alice.send("alice", &["messages go on"]);

    site.stop(1);
    assert_refused(&site, "backup create --stopped --out disk/b");
    assert_refused(&site, "backup restore stick/b --move-aside");
    assert_refused(&site, "backup merge stick/b");
    assert_refused(&site, &recovery(&site));
    assert_eq!(fs::read_dir(disk.join("west")).unwrap().count(), 1, "nothing was moved or copied");
    inside::sh(&format!("cd {} && umount disk stick", site.home.path().display()));
}

#[cfg(feature = "mongodb")]
#[test]
#[ignore = "needs a MongoDB server and namespaces: tests/all"]
fn on_the_disk_of_mongodb() {
    if !inside::is() {
        return inside::run_again("installed::reserve::on_the_disk_of_mongodb");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut site = Site::of(1, "0");
    let disk = site.path("disk");
    // MongoDB's journal takes up to 300 MiB, and it wants 500 MiB free.
    mount(&disk, 1000);
    let mongod = crate::support::mongod::Server::private_in(&disk);
    site.append("etc-1/rustchat.toml", &format!("store = {:?}", mongod.uri()));
    site.start(&[1]);
    site.run(1, 0, "backup create --out b");
    site.stop(1);
    leave(&disk, 550 * MIB);
    assert_refused(&site, "backup restore b --move-aside");
    assert_refused(&site, &format!("backup restore b --store {}/new", mongod.uri()));
    assert_refused(&site, "backup merge b");
    let recover = recovery(&site);
    assert_refused(&site, &recover);
    fs::remove_file(disk.join("ballast")).unwrap();
    site.run(1, 0, &recover);
    drop(mongod);
    inside::sh(&format!("umount {}", disk.display()));
}
