//! Devices whose messages a restore has lost.

use super::*;
use rustchat_client_core::device::{Device, LocalDevice};

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_known_device_needs_no_code_after_a_restore_and_a_later_one_needs_one() {
    let (mut cluster, laptop) = start(Stores::Embedded, 1);
    let mut app = enrol(&laptop);
    let before = device_of(&laptop);
    let file = cluster.home().join("cluster.backup");
    cluster.done(&["backup", "create", "--out", file.to_str().unwrap()]);
    let desk = cluster.person("alice").elsewhere("desk").known();
    json(&desk, &format!("devices --code {}", app.recovery_code()));
    for machine in [&laptop, &desk] {
        machine.send("alice", &["lost in the restore"]);
    }
    cluster.kill(1);
    assert!(cluster.node(1).restore(&file, &["--successor", "--move-aside"]).status.success());
    cluster.up(1);
    cluster.healthy();

    laptop.send("alice", &["from the laptop"]);
    let after = device_of(&laptop);
    assert_ne!(after, before, "its send numbers must not be used again");
    assert_eq!(command(&desk, "devices").output().unwrap().status.code(), Some(AUTH));
    json(&desk, &format!("devices --code {}", app.recovery_code()));
    desk.send("alice", &["from the desk"]);
    let listed = json(&laptop, "devices")["devices"].take();
    assert_eq!(listed.as_array().unwrap().iter().filter(|it| it["revoked"] == false).count(), 2);

    // The checklist after a restore repeats revocations by the IDs that were known before.
    cluster.done(&["user", "revoke", "alice", &before.to_string()]);
    assert_eq!(command(&laptop, "devices").output().unwrap().status.code(), Some(AUTH));
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn the_public_half_of_a_known_key_does_not_replace_the_code() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    enrol(&laptop);
    let local = LocalDevice::all(&laptop.state(), "alice").remove(0);
    let mut login =
        Credentials { key: Some(local.login_key().unwrap().public()), ..credentials("") };
    for signature in [vec![], vec![7; 64]] {
        login.factor.signature = signature.into();
        let mut raw = connect(&cluster, 1, local.id);
        raw.send(&Request::Login(login.clone()));
        assert_eq!(answer(&mut raw), Err(Refusal::CodeNeeded));
    }
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn the_other_devices_of_a_machine_follow_two_restores_without_a_code() {
    let (mut cluster, laptop) = start(Stores::Embedded, 1);
    // A command takes the first device that no process holds.
    let hold = || Device::take(&laptop.state(), "alice", None).unwrap();
    let first = hold();
    json(&laptop, "devices");
    let second = hold();
    json(&laptop, "devices");
    drop((first, second));
    enrol(&laptop);
    for name in ["first.backup", "second.backup"] {
        let file = cluster.home().join(name);
        cluster.done(&["backup", "create", "--out", file.to_str().unwrap()]);
        laptop.send("alice", &["lost in the restore"]);
        cluster.kill(1);
        assert!(cluster.node(1).restore(&file, &["--successor", "--move-aside"]).status.success());
        cluster.up(1);
        cluster.healthy();
        laptop.send("alice", &["the first device has followed"]);
    }

    let (first, _outbox) = hold();
    json(&laptop, &format!("devices --server {}", cluster.address(1)));
    let _second = hold();
    let id = first.cluster.unwrap().to_string();
    let by_id = laptop.anywhere();
    json(&by_id, &format!("devices --cluster {id}"));
}
