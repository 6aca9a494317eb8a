//! Released binaries create, verify and restore backups of current servers, and the reverse.

use super::{Release, SOON, V0_3_0, V0_4_0, replace};
use crate::harness::{Cluster, PROGRAM, ends, program_at};
use crate::hooks::create_ops;
use rustchat_chat::ids::Format;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

const NEEDS_NEWER: i32 = 5;

fn backup(cluster: &Cluster, binary: &Path, action: &str) -> Command {
    let mut command = program_at(binary, cluster.home());
    command.args(["backup", action]);
    command
}

fn create(cluster: &Cluster, binary: &Path, name: &str) -> (PathBuf, Output) {
    let file = cluster.home().join(name);
    let mut command = backup(cluster, binary, "create");
    command.args(["--admin", &cluster.admin(1).to_string(), "--out"]).arg(&file);
    (file, command.output().unwrap())
}

/// Restores the backup. If that is expected to work, also reads its message from a server.
fn restore(binary: &Path, file: &Path, code: i32) {
    let mut restored = Cluster::of(1);
    let mut command = backup(&restored, binary, "restore");
    command.arg(file).args(["--successor", "--node", "1", "--nodes"]).arg(restored.conf());
    ends(&command.arg("--data").arg(&restored.node(1).data).output().unwrap(), code);
    if code == 0 {
        restored.node(1).runs_on(binary);
        restored.start_all();
        restored.leader();
        assert_eq!(restored.person("bob").known().tail().wait_for(1, SOON)[0].text, "keep this");
    }
}

/// Backs up server 1. Binaries that know `format` can use the backup, and the others ask for a newer one.
fn check_backups(cluster: &Cluster, format: u32) {
    let (file, output) = create(cluster, Path::new(PROGRAM), &format!("format-{format}"));
    ends(&output, 0);
    assert_eq!(format_of(cluster, &file), format);
    restore(Path::new(PROGRAM), &file, 0);
    for (release, known) in [(V0_3_0, 6), (V0_4_0, 7)] {
        let old = release.program();
        let code = if format <= known { 0 } else { NEEDS_NEWER };
        ends(&create(cluster, &old, &format!("format-{format}-by-{release}")).1, code);
        ends(&backup(cluster, &old, "verify").arg(&file).output().unwrap(), code);
        restore(&old, &file, code);
    }
}

fn format_of(cluster: &Cluster, file: &Path) -> Value {
    let output = backup(cluster, Path::new(PROGRAM), "inspect").arg("--json").arg(file).output();
    serde_json::from_str::<Value>(&ends(&output.unwrap(), 0)).unwrap()["format"].take()
}

/// Has two servers, so that server 2 holds the format back when server 1 is upgraded.
fn cluster_of(release: Release) -> Cluster {
    let mut cluster = Cluster::of(2);
    for id in cluster.node_ids() {
        cluster.node(id).runs_on(&release.program());
    }
    cluster.start_all();
    cluster.leader();
    create_ops(&cluster);
    cluster.person("bob").register();
    cluster.person("alice").send("bob", &["keep this"]);
    cluster
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn backups_during_an_upgrade_from_0_3() {
    let mut cluster = cluster_of(V0_3_0);
    replace(&mut cluster, 1, Path::new(PROGRAM));
    check_backups(&cluster, 6);
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn backups_before_during_and_after_an_upgrade_from_0_4() {
    let mut cluster = cluster_of(V0_4_0);
    // The rejection leaves an error code in the state that 0.3.0 cannot decode.
    ends(&cluster.person("alice").run(&["--send", "#ops", "--urgent"], &["pages nobody"]), 5);
    let (mislabelled, output) = create(&cluster, &V0_4_0.program(), "mislabelled");
    ends(&output, 0);
    ends(&backup(&cluster, &V0_3_0.program(), "verify").arg(&mislabelled).output().unwrap(), 65);
    assert_eq!(format_of(&cluster, &mislabelled), 7);
    restore(Path::new(PROGRAM), &mislabelled, 0);

    replace(&mut cluster, 1, Path::new(PROGRAM));
    check_backups(&cluster, 7);
    replace(&mut cluster, 2, Path::new(PROGRAM));
    cluster.newest_format();
    check_backups(&cluster, Format::CURRENT.0);
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn every_release_reads_a_backup_with_a_configuration() {
    let mut cluster = Cluster::of(1);
    cluster.node(1).runs_on(&super::V0_1_0.program());
    cluster.start_all();
    cluster.leader();
    let (file, output) = create(&cluster, Path::new(PROGRAM), "backup");
    ends(&output, 0);
    let mut adder = rustchat_backup::WithConfiguration::new(b"settings".to_vec()).unwrap();
    let start = adder.pass(&std::fs::read(&file).unwrap()).unwrap().to_vec();
    std::fs::write(&file, [start, adder.finish().unwrap()].concat()).unwrap();
    for release in [super::V0_1_0, super::V0_2_0, V0_3_0, V0_4_0] {
        ends(&backup(&cluster, &release.program(), "verify").arg(&file).output().unwrap(), 0);
    }
}

#[test]
#[ignore = "needs released programs: tests/all"]
#[expect(deprecated, reason = "X25519 keys are the ones that Debian's `age-keygen` makes")]
fn a_cluster_restored_from_an_encrypted_backup_of_0_4_keeps_encrypting() {
    use age::secrecy::ExposeSecret;
    let cluster = cluster_of(V0_4_0);
    let key = age::x25519::Identity::generate();
    let [key_file, file] = ["key", "old.age"].map(|name| cluster.home().join(name));
    std::fs::write(&key_file, key.to_string().expose_secret()).unwrap();
    let mut old = backup(&cluster, &V0_4_0.program(), "create");
    old.args(["--admin", &cluster.admin(1).to_string(), "--out"]).arg(&file);
    ends(&old.args(["--recipient", &key.to_public().to_string()]).output().unwrap(), 0);

    let mut restored = Cluster::of(1);
    let identity = ["--successor", "--node", "1", "--identity", key_file.to_str().unwrap()];
    let mut command = backup(&restored, Path::new(PROGRAM), "restore");
    command.arg(&file).args(identity).arg("--nodes").arg(restored.conf());
    let output = command.arg("--data").arg(&restored.node(1).data).output().unwrap();
    assert!(ends(&output, 0).contains("nightly backups stay encrypted"));
    restored.start_all();
    restored.leader();
    let mut nightly = backup(&restored, Path::new(PROGRAM), "create");
    nightly.args(["--admin", &restored.admin(1).to_string(), "--dir", "all", "--keep", "7"]);
    let printed = ends(&nightly.output().unwrap(), 0);
    let (made, _) = printed.split_once(": ok, encrypted").unwrap();
    age::decrypt(&key, &std::fs::read(restored.home().join(made)).unwrap()).unwrap();
}
